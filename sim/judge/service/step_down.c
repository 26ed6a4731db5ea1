/* Checks that a leader steps down when it receives nothing from a quorum (thesis 6.2, check-quorum;
 * always on). This needs the true state of the links, which sim/judge/raft does not have. */
#include "impl.h"

/* Two checks of the quorum, and the turns in which a message is sent and read, may each be late. */
#define LATE_STAGES 4

static bool may_hear(const struct service_judges *judges, size_t leader, size_t k)
{
    const struct member_view *m = &judges->journal->members[k];
    return k == leader ||
           (m->spec->startable && m->running && !m->paused && (m->open_to & bit(leader)) != 0);
}

static bool leads_unheard(const struct service_judges *judges, size_t i)
{
    const struct member_view *m = &judges->journal->members[i];
    size_t heard = 0;
    if (!m->running || m->paused || m->role != OBS_LEADER || m->config.voter_count == 0) {
        return false;
    }
    for (size_t v = 0; v < m->config.voter_count; v++) {
        size_t k = journal_find_member(judges->journal, m->config.voters[v]);
        /* A voter that the simulator does not know counts as one that the leader hears. */
        heard += k == SIZE_MAX || may_hear(judges, i, k);
    }
    return heard < oracle_quorum(m->config.voter_count);
}

void step_down_end(struct service_judges *judges, const struct member_view *m)
{
    struct judged_member *note = &judges->notes[m->index];
    if (!note->unheard) {
        return;
    }
    note->unheard = false;
    if (journal_now(judges->journal) - note->unheard_ns <= judges->facts->limits.step_down_ns) {
        if (m->running && m->role != OBS_LEADER) {
            rule_held(judges->journal, RULE_CHECK_QUORUM);
        }
        return;
    }
    int64_t late_ns = facts_backlog_ns(judges->facts, note->unheard_ns,
                                       journal_now(judges->journal), LATE_STAGES);
    if (journal_now(judges->journal) - note->unheard_ns - late_ns <=
        judges->facts->limits.step_down_ns) {
        rule_excused(judges->journal, RULE_CHECK_QUORUM, EXCUSE_SLOW_LEADER);
        return;
    }
    struct buf since;
    struct buf now;
    buf_init(&since, judges->journal->mem);
    buf_init(&now, judges->journal->mem);
    format_time(judges->journal, note->unheard_ns, &since);
    format_time(judges->journal, journal_now(judges->journal), &now);
    const char *what = journal_text(
        judges->journal,
        "election: check-quorum\n%s leads in term %llu, though from %s to %s nothing "
        "reached it from a quorum of its voters",
        m->spec->name, (unsigned long long)note->unheard_term, buf_cstr(&since), buf_cstr(&now));
    rule_broken(judges->journal, RULE_CHECK_QUORUM, (struct breach){.what = what});
}

void step_down_update(struct service_judges *judges)
{
    for (size_t i = 0;
         i < judges->journal->member_count && rule_applies(judges->journal, RULE_CHECK_QUORUM);
         i++) {
        struct judged_member *note = &judges->notes[i];
        if (!leads_unheard(judges, i)) {
            step_down_end(judges, &judges->journal->members[i]);
        } else if (!note->unheard) {
            note->unheard = true;
            note->unheard_ns = journal_now(judges->journal);
            note->unheard_term = judges->journal->members[i].term;
        }
    }
}

void judge_step_downs(struct service_judges *judges)
{
    for (size_t i = 0; i < judges->journal->member_count; i++) {
        step_down_end(judges, &judges->journal->members[i]);
    }
}
