/* When members were down, were learners, and knew no leader. */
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

void roles_find(struct facts *facts)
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
