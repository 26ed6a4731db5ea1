/* The times in which the cluster had one leader, no faults and no large data. Leases must expire
 * then, watches must get their events, and no member lags. */
#include "impl.h"

static void add_track(const struct journal *journal, struct periods *troubles,
                      const struct oracle_track *track)
{
    for (size_t i = 0; i < track->count; i++) {
        if (track->spans[i].state != ORACLE_MUST) {
            periods_add(troubles, journal->mem, track->spans[i].from_ns, track->spans[i].to_ns);
        }
    }
}

/* Adds the times in which the oracle does not predict that all running members serve. */
static void add_predictions(const struct journal *journal, struct periods *troubles)
{
    const struct prediction *oracle = &journal->oracle;
    add_track(journal, troubles, &oracle->writes);
    add_track(journal, troubles, &oracle->predicted);
    for (size_t i = 0; i < oracle->samples.count; i++) {
        const struct oracle_sample *s = &oracle->samples.items[i];
        if (((s->running | s->paused) & ~(s->answer.set & s->published)) != 0) {
            periods_add(troubles, journal->mem, s->time_ns,
                        i + 1 < oracle->samples.count ? s[1].time_ns + oracle->bound_ns
                                                      : INT64_MAX);
        }
    }
}

/* No member lags while none runs, so a member that has exited by itself shows only here. */
static void add_lost_quorums(const struct journal *journal, struct periods *troubles)
{
    const struct oracle_track *track = &journal->oracle.writes;
    for (size_t i = 0; i < track->count; i++) {
        if (track->spans[i].state == ORACLE_CANNOT) {
            periods_add(troubles, journal->mem, track->spans[i].from_ns, track->spans[i].to_ns);
        }
    }
}

/* An unmodified server can need longer than the oracle's bound to recover, which other rules
 * report. So its troubles last until all running members are seen to be prompt. */
static void add_lags(const struct facts *facts, struct periods *troubles)
{
    const struct journal *journal = facts->journal;
    ARRAY_EACH (p, facts->following->lagging) {
        periods_add(troubles, journal->mem, p->from_ns - journal->platform.slack_ns,
                    MIN(p->to_ns, journal->end_ns) + facts->limits.state_known_ns);
    }
}

/* Adds faults, from which members need `recovery_ns` to recover, and changes of roles. */
static void add_events(const struct journal *journal, struct periods *troubles, int64_t recovery_ns)
{
    const struct prediction *oracle = &journal->oracle;
    /* The effects that the oracle's samples do not show, or not for all clients. */
    unsigned lasting =
        CUTS_LINKS | DELAYS_MESSAGES | SHIFTS_CLOCK | (journal->s->tcp_backoff ? SILENCES_HOST : 0);
    ARRAY_EACH (fault, journal->faults) {
        if ((fault->effects & lasting) != 0) {
            periods_add(troubles, journal->mem, fault->from_ns,
                        fault_silence_end_ns(journal, fault) + recovery_ns);
        }
    }
    for (size_t i = 0; i < journal->roles.count; i++) {
        int64_t time_ns = journal->roles.items[i].time_ns;
        periods_add(troubles, journal->mem, time_ns, time_ns + oracle->timeouts.election_ns);
    }
}

bool facts_settled(const struct facts *facts, struct period *settled)
{
    const struct journal *journal = facts->journal;
    int64_t to_ns = journal->audit.began_ns != 0 ? journal->audit.began_ns : journal_now(journal);
    *settled = (struct period){journal->end_ns, to_ns};
    /* A leader can stay paused until the phase needs it for a quorum. */
    if (journal->settle.leader_healed_ns > settled->from_ns) {
        settled->from_ns = journal->settle.leader_healed_ns;
    }
    ARRAY_EACH (change, journal->roles) {
        if (change->role == OBS_LEADER && change->time_ns > settled->from_ns &&
            change->time_ns <= to_ns) {
            settled->from_ns = change->time_ns;
        }
    }
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->route->client->source == SOURCE_SETTLE && call->method == METHOD_ALARM &&
            call->end != CALL_END_NONE && call->end_ns > settled->from_ns) {
            settled->from_ns = call->end_ns;
        }
    }
    return journal->settle.done && journal->settle.healed != 0 &&
           journal_leader(journal) != SIZE_MAX;
}

struct periods facts_calm(const struct facts *facts)
{
    const struct journal *journal = facts->journal;
    struct periods troubles = {0};
    struct periods calm = {0};
    if (!journal_can(journal, HAS_VIRTUAL_TIME) || journal->end_ns <= journal->zero_ns) {
        return calm;
    }
    if (facts_are_polled(facts)) {
        add_lags(facts, &troubles);
        add_lost_quorums(journal, &troubles);
        add_events(journal, &troubles,
                   facts->limits.steady_ns + facts_lag_ns(facts, journal->end_ns));
    } else {
        add_predictions(journal, &troubles);
        add_events(journal, &troubles, journal->oracle.bound_ns);
    }
    ARRAY_EACH (p, facts->following->unusual) {
        periods_add(&troubles, journal->mem, p->from_ns,
                    p->to_ns < journal->end_ns ? p->to_ns + facts->limits.catch_up_ns : NOT_YET_NS);
    }
    for (size_t i = 0; i < facts->corrupt.count; i++) {
        periods_add(&troubles, journal->mem, facts->corrupt.items[i].from_ns,
                    facts->corrupt.items[i].to_ns);
    }
    periods_add(&troubles, journal->mem, journal->end_ns, NOT_YET_NS);
    periods_order(&troubles, journal->mem);
    int64_t from_ns = journal->zero_ns;
    ARRAY_EACH (trouble, troubles) {
        if (trouble->from_ns > from_ns) {
            periods_add(&calm, journal->mem, from_ns, trouble->from_ns);
        }
        from_ns = trouble->to_ns > from_ns ? trouble->to_ns : from_ns;
    }
    mem_free(journal->mem, troubles.items);
    return calm;
}
