/* Checks that a removed member exits. It learns of its removal from the log, or when the leader
 * refuses its connection. If it did not exit, its clients would get no answers. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/incident.h"

/* Returns the member's configuration. A restarted etcd reports none until it has a leader, which a
 * removed one never gets. Its disk may then have any configuration of its earlier processes, so the
 * last of these counts, unless one lacks the leader. */
static const struct oracle_config *config_of(const struct journal *journal,
                                             const struct member_view *m, member_id_t leader)
{
    const struct oracle_config *last = &m->config;
    if (m->config.voter_count > 0 || !m->running || m->wiped || m->copied || m->forced ||
        m->on_damaged_disk || !journal->system->has_revisions || journal->epochs.count > 1) {
        return &m->config;
    }
    ARRAY_EACH (change, journal->configs) {
        if (change->member == m->index && change->id == m->id) {
            if (!config_has(&change->config, leader)) {
                return &m->config;
            }
            last = &change->config;
        }
    }
    return last;
}

static bool can_learn_removal(const struct journal *journal, const struct member_view *m,
                              const struct member_view *leader)
{
    const struct oracle_config *config = config_of(journal, m, leader->id);
    bool removed = config_has(config, m->id) && !config_has(&leader->config, m->id) &&
                   leader->config.index > config->index && m->epoch == leader->epoch;
    bool well = m->running && !m->paused && !m->foreign && m->disk_is_well && !leader->paused &&
                m->held_threads == 0 && leader->held_threads == 0 && m->cpu_slow_ns == 0 &&
                leader->cpu_slow_ns == 0;
    return removed && well && config_has(config, leader->id) &&
           (m->plain_to & bit(leader->index)) != 0 && (leader->plain_to & bit(m->index)) != 0;
}

/* True if a polled member has applied its own removal, and no fault keeps it from exiting. */
static bool has_applied_removal(const struct facts *facts, const struct member_view *m,
                                const struct member_view *leader)
{
    return facts_are_polled(facts) && is_well(m) && m->published && m->epoch == leader->epoch &&
           m->config.voter_count > 0 && !config_has(&m->config, m->id) &&
           !config_has(&leader->config, m->id) && leader->config.index >= m->config.index &&
           (m->plain_to & bit(leader->index)) != 0 && (leader->plain_to & bit(m->index)) != 0;
}

/* True if the URL that the member has for the leader certainly works. A removed member receives no
 * further `member update`, and after a restart it may not apply the last one again. */
static bool knows_address(const struct facts *facts, const struct member_view *m,
                          const struct member_view *leader)
{
    const struct journal *journal = facts->journal;
    const struct member_facts *known = &facts->members[m->index];
    if (journal_can(journal, SEES_EVENTS) && m->applied == 0) {
        return false; /* a power failure has undone the configuration that it had reported */
    }
    if (journal->s->dns.count > 0 || leader->moved_to == NULL || known->prompt.count == 0) {
        return journal->s->dns.count == 0 && leader->moved_to == NULL;
    }
    const struct prompt_time *last = &known->prompt.items[known->prompt.count - 1];
    int64_t since_ns = last->to_ns - facts->limits.state_known_ns;
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method == METHOD_MEMBER_UPDATE &&
            (call->end != CALL_END_OK || call->end_ns >= since_ns)) {
            return false;
        }
    }
    return last->from_ns <= since_ns && !periods_meet(&known->closed, since_ns, NOT_YET_NS) &&
           !periods_meet(&facts->members[leader->index].misaddressed, since_ns, NOT_YET_NS);
}

/* True if the member may notice late that its link to the leader is broken: it has not heard of
 * that leader, and in a large cluster it seldom pings the others. */
static bool seldom_pings(const struct member_view *m, const struct member_view *leader)
{
    return m->config.voter_count + m->config.learner_count > PINGS_PAUSE_ABOVE && m->leader != 0 &&
           m->leader != leader->id;
}

static bool has_to_end(const struct facts *facts, const struct member_view *m, size_t leader,
                       int64_t from_ns)
{
    struct journal *journal = facts->journal;
    return deadline_applies_to(facts, RULE_REMOVED_ENDS, bit(m->index) | bit(leader), from_ns,
                               journal_now(journal)) &&
           has_live_streams(facts, RULE_REMOVED_ENDS, m->index, leader, from_ns,
                            journal_now(journal)) &&
           rule_needs(journal, RULE_REMOVED_ENDS, NEED_ADDRESSES,
                      knows_address(facts, m, &journal->members[leader]));
}

/* True if an etcd has learned of its removal soon after a fault of links. It exits only when its
 * requests to its peers have ended, and those of that time may wait for their timeouts. */
static bool awaits_requests(const struct facts *facts, size_t member, int64_t removed_ns)
{
    const struct journal *journal = facts->journal;
    return incident_during(journal->incidents, INCIDENT_LEAVING, member, removed_ns,
                           journal_now(journal)) != NULL &&
           facts_meet(facts, CUTS_LINKS | DELAYS_MESSAGES,
                      removed_ns - facts->limits.etcd_stream_ns, removed_ns);
}

/* Returns the deadline for the member's exit, with the time that each exemption adds once the
 * deadline before it has passed. */
static int64_t exit_due_ns(struct service_checkers *checkers, const struct member_view *m)
{
    const struct facts *facts = checkers->facts;
    struct journal *journal = checkers->journal;
    struct checked_member *note = &checkers->notes[m->index];
    int64_t due_ns = note->removed_ns + journal->oracle.bound_ns;
    if (m->config.voter_count > 0 && !config_has(&m->config, m->id)) {
        due_ns += facts->limits.removed_exit_ns;
    }
    if (journal_now(journal) < due_ns) {
        return due_ns;
    }
    const struct {
        enum exemption_name exemption;
        bool applies;
        int64_t more_ns;
    } delays[] = {
        {EXEMPTION_PAUSED_PINGS, note->seldom_pings, facts->limits.pings_pause_ns},
        {EXEMPTION_CLIENT_DRAIN, m->stopping && facts_are_polled(facts), facts->limits.drain_ns},
        {EXEMPTION_PEER_REQUESTS, awaits_requests(facts, m->index, note->removed_ns),
         facts->limits.request_timeout_ns}};
    for (size_t i = 0; i < COUNT(delays) && journal_now(journal) >= due_ns; i++) {
        due_ns += delays[i].applies ? delays[i].more_ns : 0;
        if (delays[i].applies && due_ns > note->extended_ns) {
            note->extended_ns = due_ns;
            rule_exempted(journal, RULE_REMOVED_ENDS, delays[i].exemption);
        }
    }
    return due_ns;
}

void removed_update(struct service_checkers *checkers)
{
    struct journal *journal = checkers->journal;
    size_t leader = journal_leader(journal);
    int64_t now_ns = journal_now(journal);
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        struct checked_member *note = &checkers->notes[i];
        if (leader == SIZE_MAX ||
            !(can_learn_removal(journal, m, &journal->members[leader]) ||
              has_applied_removal(checkers->facts, m, &journal->members[leader]))) {
            if (note->removed_ns != NOT_YET_NS && !m->running && leader != SIZE_MAX &&
                has_to_end(checkers->facts, m, leader, note->removed_ns)) {
                rule_held(journal, RULE_REMOVED_ENDS);
            }
            note->removed_ns = NOT_YET_NS;
            continue;
        }
        if (note->removed_ns == NOT_YET_NS) {
            note->removed_ns = now_ns;
            note->seldom_pings = seldom_pings(m, &journal->members[leader]);
            note->extended_ns = 0;
        }
        int64_t due_ns = exit_due_ns(checkers, m);
        if (now_ns < due_ns) {
            facts_due_at(checkers->facts, due_ns);
            continue;
        }
        if (!has_to_end(checkers->facts, m, leader, note->removed_ns)) {
            note->removed_ns = NOT_YET_NS;
            continue;
        }
        const char *what =
            text_printf(journal->mem, "%s still runs although it was removed", m->spec->name);
        const char *text = text_printf(journal->mem, "it has been able to reach %s since %s",
                                       journal->members[leader].spec->name,
                                       failure_time(journal, note->removed_ns));
        rule_broken(journal, RULE_REMOVED_ENDS,
                    (struct breach){.what = what,
                                    .details = text,
                                    .members = bit(m->index) | bit(leader),
                                    .origin.from_ns = note->removed_ns});
        note->removed_ns = NOT_YET_NS;
    }
}
