#include "oracle/oracle.h"

#include "base/bits.h"

static bool votes(const struct oracle_config *config, member_id_t id)
{
    for (size_t i = 0; i < config->voter_count; i++) {
        if (config->voters[i] == id) {
            return true;
        }
    }
    return false;
}

/* Messages can show that a restarted member leads before a poll shows its configuration. */
static const struct oracle_config *config_of(const struct oracle_view *v, size_t leader)
{
    const struct oracle_config *own = &v->members[leader].config;
    return own->voter_count > 0 ? own : &v->newest;
}

/* Returns the voters whose answers reach the leader; *firm is set to those of them that must answer
 * at once. */
static uint64_t supporters(const struct oracle_view *v, size_t leader, uint64_t *firm)
{
    uint64_t set = 0;
    *firm = 0;
    for (size_t i = 0; i < v->count; i++) {
        const struct oracle_member *m = &v->members[i];
        bool linked =
            i == leader || ((v->open[leader] & bit(i)) != 0 && (v->open[i] & bit(leader)) != 0);
        if (m->running && m->disk_works && linked && votes(config_of(v, leader), m->id)) {
            set |= bit(i);
            *firm |= m->prompt && m->leader == leader ? bit(i) : 0;
        }
    }
    return set;
}

struct oracle_present oracle_present(const struct oracle_view *v)
{
    struct oracle_present present = {ORACLE_NEVER, ORACLE_NOBODY, 0};
    for (size_t i = 0; i < v->count; i++) {
        const struct oracle_member *m = &v->members[i];
        size_t quorum = oracle_quorum(config_of(v, i)->voter_count);
        uint64_t firm;
        if (!m->running || !m->leads ||
            (size_t)__builtin_popcountll(supporters(v, i, &firm)) < quorum) {
            continue;
        }
        if ((firm & bit(i)) != 0 && (size_t)__builtin_popcountll(firm) >= quorum) {
            return (struct oracle_present){ORACLE_SOUND, i, firm};
        }
        present.writes = ORACLE_UNSURE;
    }
    return present;
}

void oracle_sum_add(struct oracle_sum *sum, const struct oracle_view *view)
{
    for (size_t i = 0; i < view->count; i++) {
        const struct oracle_member *m = &view->members[i];
        sum->running |= m->running ? bit(i) : 0;
        sum->disk_works |= m->disk_works ? bit(i) : 0;
        sum->reached |= m->reached ? bit(i) : 0;
        sum->open[i] |= view->open[i];
    }
}

void oracle_sum_swap(struct oracle_sum *sum, struct oracle_view *view)
{
    struct oracle_sum before = {0};
    oracle_sum_add(&before, view);
    for (size_t i = 0; i < view->count; i++) {
        struct oracle_member *m = &view->members[i];
        m->running = (sum->running & bit(i)) != 0;
        m->disk_works = (sum->disk_works & bit(i)) != 0;
        m->reached = (sum->reached & bit(i)) != 0;
        view->open[i] = sum->open[i];
    }
    *sum = before;
}
