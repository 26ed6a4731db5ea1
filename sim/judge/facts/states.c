/* The periods of each member: in which state its process and disk were, and which role it had. */
#include "impl.h"

static bool lists(const struct journal *journal, const member_id_t *ids, size_t count,
                  size_t member)
{
    for (size_t i = 0; i < count; i++) {
        if (journal_find_ever(journal, ids[i]) == member) {
            return true;
        }
    }
    return false;
}

void states_survey(struct facts *facts)
{
    const struct journal *journal = facts->journal;
    struct mem *mem = journal->mem;
    int64_t now_ns = journal_now(journal);
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        struct member_facts *known = &facts->members[i];
        bool removed = journal->newest.voter_count > 0 && !config_has(&journal->newest, m->id);
        periods_note(&known->paused, mem, now_ns, m->running && m->paused);
        periods_note(&known->leaving, mem, now_ns, m->running && (m->stopping || removed));
        periods_note(&known->unreached, mem, now_ns, !m->reached);
        periods_note(&known->bad_disk, mem, now_ns, !m->disk_is_well || m->on_damaged_disk);
    }
}

void states_observed(struct facts *facts, const struct member_view *m, const struct obs_event *e)
{
    int64_t now_ns = journal_now(facts->journal);
    if (e->kind == OBS_SNAPSHOT && e->snapshot.what == OBS_SNAPSHOT_INSTALLED) {
        periods_add(&facts->members[m->index].installs, facts->journal->mem, now_ns, now_ns);
    }
}

void states_finish(struct facts *facts)
{
    const struct journal *journal = facts->journal;
    struct mem *mem = journal->mem;
    for (size_t i = 0; i < journal->member_count; i++) {
        periods_note(&facts->members[i].leaderless, mem, INT64_MIN, true);
        periods_note(&facts->members[i].down, mem, INT64_MIN, true);
    }
    for (size_t i = 0; i < journal->roles.count; i++) {
        const struct role_change *c = &journal->roles.items[i];
        struct member_facts *m = &facts->members[c->member];
        periods_note(&m->leaderless, mem, c->time_ns, c->down || c->leader == 0);
        periods_note(&m->down, mem, c->time_ns, c->down);
    }
    for (size_t i = 0; i < journal->configs.count; i++) {
        const struct config_change *c = &journal->configs.items[i];
        periods_note(&facts->members[c->member].learner, mem, c->time_ns,
                     lists(journal, c->config.learners, c->config.learner_count, c->member) &&
                         !lists(journal, c->config.voters, c->config.voter_count, c->member));
    }
}
