/* Checks that a leader steps down when it receives nothing from a quorum (thesis 6.2, check-quorum;
 * always on). This needs the true state of the links, which sim/judge/raft does not have. A leader
 * checks once in each election timeout, so it may take two of them to step down. The limit adds a
 * third one, a second and a round trip, for messages in flight. Faults of links, clocks and
 * processors can need more time, so a leader that met one is not judged. */
#include "impl.h"

#include "base/duration.h"

static int64_t longest_delay_ns(const struct journal *journal)
{
    int64_t longest = 0;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        int64_t delay_ns = journal->s->steps[i].action.link.fault.delay_max_ns;
        longest = delay_ns > longest ? delay_ns : longest;
    }
    return longest;
}

/* True if messages may have arrived late, or the leader may have been slow, since this time. */
static bool met_slowness(const struct journal *journal, int64_t from_ns)
{
    int64_t now_ns = journal_now(journal);
    int64_t sent_ns = from_ns - longest_delay_ns(journal);
    for (size_t i = 0; i < journal->faults.count; i++) {
        const struct fault *fault = &journal->faults.items[i];
        if (fault_meets(fault, "link", sent_ns, now_ns) ||
            fault_meets(fault, "clock", from_ns, now_ns) ||
            fault_meets(fault, "cpu", from_ns, now_ns)) {
            return true;
        }
    }
    return false;
}

static bool may_hear(const struct judge *judge, size_t leader, size_t k)
{
    const struct member_view *m = &judge->journal->members[k];
    return k == leader || (m->spec->startable && m->running && !m->paused &&
                           (judge->view->open[k] & bit(leader)) != 0);
}

static bool leads_unheard(const struct judge *judge, size_t i)
{
    const struct member_view *m = &judge->journal->members[i];
    size_t heard = 0;
    if (!m->running || m->paused || m->role != OBS_LEADER || m->config.voter_count == 0) {
        return false;
    }
    for (size_t v = 0; v < m->config.voter_count; v++) {
        size_t k = journal_find_member(judge->journal, m->config.voters[v]);
        /* A voter that the simulator does not know counts as one that the leader hears. */
        heard += k == SIZE_MAX || may_hear(judge, i, k);
    }
    return heard < oracle_quorum(m->config.voter_count);
}

void step_down_end(struct judge *judge, struct member_view *m)
{
    int64_t bound = 3 * judge->journal->oracle.timeouts.election_ns + SEC_NS +
                    judge->journal->oracle.timeouts.round_trip_ns;
    struct judged_member *note = &judge->notes[m->index];
    if (!note->unheard) {
        return;
    }
    note->unheard = false;
    if (journal_now(judge->journal) - note->unheard_ns <= bound) {
        if (m->running && m->role != OBS_LEADER) {
            rule_held(judge->journal, RULE_CHECK_QUORUM);
        }
        return;
    }
    if (met_slowness(judge->journal, note->unheard_ns)) {
        rule_excused(judge->journal, RULE_CHECK_QUORUM, EXCUSE_SLOW_LEADER);
        return;
    }
    struct buf since;
    struct buf now;
    buf_init(&since, judge->journal->mem);
    buf_init(&now, judge->journal->mem);
    format_time(judge->journal, note->unheard_ns, &since);
    format_time(judge->journal, journal_now(judge->journal), &now);
    const char *what = journal_text(
        judge->journal,
        "election: check-quorum\n%s leads in term %llu, though from %s to %s nothing "
        "reached it from a quorum of its voters",
        m->spec->name, (unsigned long long)note->unheard_term, buf_cstr(&since), buf_cstr(&now));
    rule_broken(judge->journal, RULE_CHECK_QUORUM, (struct breach){.what = what});
}

void step_down_update(struct judge *judge)
{
    for (size_t i = 0; i < judge->journal->member_count && judge->follows; i++) {
        struct judged_member *note = &judge->notes[i];
        if (!leads_unheard(judge, i)) {
            step_down_end(judge, &judge->journal->members[i]);
        } else if (!note->unheard) {
            note->unheard = true;
            note->unheard_ns = journal_now(judge->journal);
            note->unheard_term = judge->journal->members[i].term;
        }
    }
}

void judge_step_downs(struct judge *judge)
{
    for (size_t i = 0; i < judge->journal->member_count; i++) {
        step_down_end(judge, &judge->journal->members[i]);
    }
}
