/* Checks that a leader steps down when it receives nothing from a quorum (thesis 6.2, check-quorum;
 * always on). This needs the true state of the links, which sim/raft/invariants does not have. */
#include "base/text.h"
#include "impl.h"
#include "journal/incident.h"

static bool may_hear(const struct service_checkers *checkers, size_t leader, size_t k)
{
    const struct member_view *m = &checkers->journal->members[k];
    return k == leader ||
           (m->spec->startable && m->running && !m->paused && (m->open_to & bit(leader)) != 0);
}

/* A copy of the voter's directory counts as the voter, if it runs in the leader's cluster epoch. A
 * voter that the simulator does not know counts as one that the leader hears. */
static bool may_hear_voter(const struct service_checkers *checkers, size_t leader, member_id_t id)
{
    const struct journal *journal = checkers->journal;
    const size_t voter = journal_find_member(journal, id);
    for (size_t k = 0; k < journal->member_count; k++) {
        const struct member_view *m = &journal->members[k];
        const bool is_copy = m->id == id && m->epoch == journal->members[leader].epoch;
        if ((k == voter || is_copy) && may_hear(checkers, leader, k)) {
            return true;
        }
    }
    return voter == SIZE_MAX;
}

static bool leads_unheard(const struct service_checkers *checkers, size_t i)
{
    const struct member_view *m = &checkers->journal->members[i];
    size_t heard = 0;
    if (!m->running || m->paused || m->role != OBS_LEADER || m->config.voter_count == 0) {
        return false;
    }
    for (size_t v = 0; v < m->config.voter_count; v++) {
        heard += may_hear_voter(checkers, i, m->config.voters[v]);
    }
    /* A member that stops answers no polls, so its role is not known. One that has applied its own
     * removal stops by itself. */
    bool stops = m->stopping || !config_has(&m->config, m->id);
    return heard < oracle_quorum(m->config.voter_count) &&
           rule_needs(checkers->journal, RULE_CHECK_QUORUM, NEED_FRESH_VIEW,
                      !stops || journal_can(checkers->journal, SEES_EVENTS));
}

/* The timers of a leader do not wait for short turns or large data. Those of etcd wait for its
 * disk. */
static bool has_to_step_down(const struct facts *facts, size_t leader, int64_t from_ns,
                             int64_t to_ns)
{
    struct journal *journal = facts->journal;
    bool slow = facts_hit(facts, leader, SLOWS_MEMBER, from_ns - facts->limits.catch_up_ns, to_ns);
    return rule_applies(journal, RULE_CHECK_QUORUM) &&
           rule_needs(journal, RULE_CHECK_QUORUM, NEED_ORDINARY, !slow) &&
           is_free_of_disk(facts, RULE_CHECK_QUORUM, leader, from_ns, to_ns) &&
           rule_needs(journal, RULE_CHECK_QUORUM, NEED_SOUND_LINKS,
                      !facts_delayed(facts, leader, UINT64_MAX, from_ns, to_ns));
}

/* Returns when the member stepped down, or else the present time. Before it serves clients it
 * responds to no poll, so if it is also cut off, only its log shows that. */
static int64_t led_until_ns(const struct journal *journal, const struct member_view *m,
                            int64_t since_ns)
{
    int64_t now_ns = journal_now(journal);
    const struct incident *term =
        m->published
            ? NULL
            : incident_during(journal->incidents, INCIDENT_ELECTED, m->index, INT64_MIN, since_ns);
    return term != NULL ? MIN(term->to_ns, now_ns) : now_ns;
}

void step_down_end(struct service_checkers *checkers, const struct member_view *m)
{
    struct checked_member *note = &checkers->notes[m->index];
    if (!note->unheard) {
        return;
    }
    note->unheard = false;
    const struct facts *facts = checkers->facts;
    int64_t until_ns = led_until_ns(checkers->journal, m, note->unheard_ns);
    int64_t limit_ns = facts->limits.step_down_ns + checkers->journal->platform.slack_ns;
    if (until_ns - note->unheard_ns <= limit_ns) {
        if (journal_now(checkers->journal) - note->unheard_ns > limit_ns) {
            rule_exempted(checkers->journal, RULE_CHECK_QUORUM, EXEMPTION_LOGGED_ROLE);
        } else if (m->running && m->role != OBS_LEADER &&
                   has_to_step_down(facts, m->index, note->unheard_ns, until_ns)) {
            rule_held(checkers->journal, RULE_CHECK_QUORUM);
        }
        return;
    }
    if (!has_to_step_down(facts, m->index, note->unheard_ns, note->unheard_ns + limit_ns) &&
        !has_to_step_down(facts, m->index, until_ns - limit_ns, until_ns)) {
        return;
    }
    const char *what =
        text_printf(checkers->journal->mem,
                    "election: check-quorum\n%s leads in term %llu, though from %s to %s nothing "
                    "reached it from a quorum of its voters",
                    m->spec->name, (unsigned long long)note->unheard_term,
                    failure_time(checkers->journal, note->unheard_ns),
                    failure_time(checkers->journal, until_ns));
    rule_broken(checkers->journal, RULE_CHECK_QUORUM,
                (struct breach){
                    .what = what, .members = bit(m->index), .origin.from_ns = note->unheard_ns});
}

void step_down_update(struct service_checkers *checkers)
{
    for (size_t i = 0;
         i < checkers->journal->member_count && rule_applies(checkers->journal, RULE_CHECK_QUORUM);
         i++) {
        struct checked_member *note = &checkers->notes[i];
        if (!leads_unheard(checkers, i)) {
            step_down_end(checkers, &checkers->journal->members[i]);
        } else if (!note->unheard) {
            note->unheard = true;
            note->unheard_ns = journal_now(checkers->journal);
            note->unheard_term = checkers->journal->members[i].term;
        }
    }
}

void check_step_downs(struct service_checkers *checkers)
{
    for (size_t i = 0; i < checkers->journal->member_count; i++) {
        step_down_end(checkers, &checkers->journal->members[i]);
    }
}
