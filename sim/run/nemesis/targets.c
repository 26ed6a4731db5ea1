/* Whom a random fault hits. The same code draws faults for members and for the instances of one
 * application; this file has what differs.
 *
 * The instances of an application count as clients if the scenario has members, if there is only
 * one, or if they record a `history` and elect no leader. A random partition cuts a client off
 * from its servers. Otherwise they are peers, and are treated like members: several may crash at
 * once or in a loop, and partitions of every kind but `burst` separate them from each other. In
 * half of those partitions, the other applications can still reach all of them.
 *
 * The partition kind `burst`, the crash kinds `call` and `probe`, and `clients: true` need
 * members, and are rejected if a fault hits only instances. `aim` always waits for events of
 * members. */
#include "base/text.h"
#include "impl.h"

#define INSTANCE_PPM 500000 /* share of the faults, if they may hit both */

uint64_t targets_running(const struct nemesis *nemesis)
{
    return nemesis->app != NULL ? app_instances(nemesis->app) & instances_running(nemesis->timeline)
                                : journal_running(nemesis->journal);
}

uint64_t targets_killable(const struct nemesis *nemesis)
{
    return scenario_killable_instances(nemesis->scenario, &nemesis->journal->options.apps);
}

uint64_t targets_allowed(const struct nemesis *nemesis, enum nemesis_kind kind)
{
    if (nemesis->app == NULL) {
        return targets_running(nemesis);
    }
    const bool kills = kind == NEMESIS_CRASH || kind == NEMESIS_POWER_OFF;
    return targets_running(nemesis) & nemesis->scenario->nemesis[kind].instances &
           (kills ? targets_killable(nemesis) : UINT64_MAX);
}

static struct who leader_role(const struct nemesis *nemesis)
{
    return (struct who){.kind = WHO_APP_LEADER,
                        .member = (size_t)(nemesis->app - nemesis->scenario->apps),
                        .word =
                            text_printf(nemesis->journal->mem, "%s.leader", nemesis->app->name)};
}

size_t targets_leader(const struct nemesis *nemesis)
{
    if (nemesis->app == NULL) {
        return journal_leader(nemesis->journal);
    }
    const struct who role = leader_role(nemesis);
    uint64_t set = instance_resolve(nemesis->timeline, &role);
    return set != 0 ? (size_t)__builtin_ctzll(set) : SIZE_MAX;
}

/* Instances are clients if there are members, or if they only record the history of another
 * application. But partitions such as a bridge can only lie among them. */
bool targets_are_clients(const struct nemesis *nemesis, enum nemesis_kind kind)
{
    const struct scenario *s = nemesis->scenario;
    const struct app_spec *app = nemesis->app;
    if (app == NULL) {
        return false;
    }
    bool only_records = app->history && app->patterns[SIGN_LEADS] == NULL && s->app_count > 1;
    bool needs_peers =
        kind == NEMESIS_PARTITION && (s->nemesis[kind].variants & CUTS_OF_CLIENTS) == 0;
    return app->count == 1 || (!needs_peers && (s->member_count > 0 || only_records));
}

uint32_t targets_variants(const struct nemesis *nemesis, enum nemesis_kind kind)
{
    uint32_t variants = nemesis->scenario->nemesis[kind].variants;
    if (nemesis->app != NULL && kind == NEMESIS_CRASH) {
        return variants & CRASHES_OF_INSTANCES;
    }
    if (nemesis->app != NULL && kind == NEMESIS_PARTITION) {
        return variants &
               (targets_are_clients(nemesis, kind) ? CUTS_OF_CLIENTS : CUTS_OF_INSTANCES);
    }
    return variants;
}

bool targets_choose(struct nemesis *nemesis, enum nemesis_kind kind)
{
    const struct scenario *s = nemesis->scenario;
    const struct nemesis_spec *spec = &s->nemesis[kind];
    uint64_t set = 0;
    for (size_t i = 0; i < s->app_count; i++) {
        nemesis->app = &s->apps[i];
        if (spec->variants == 0 || targets_variants(nemesis, kind) != 0) {
            set |= targets_allowed(nemesis, kind);
        }
    }
    nemesis->app = NULL;
    if (set == 0 || (!spec->spares_members && !rng_chance(&nemesis->rng, INSTANCE_PPM))) {
        return !spec->spares_members;
    }
    nemesis->app = &s->apps[s->instances[nemesis_pick(nemesis, set)].app];
    return true;
}

/* A leader that is the only victim is named by its role, so that a recording hits the leader with
 * other seeds, too. */
void targets_release(struct nemesis *nemesis, size_t first)
{
    struct action *a = &nemesis->scenario->steps[first].action;
    if (nemesis->scenario->step_count == first + 1 && a->group_count <= 1) {
        struct who_list *victims = a->group_count == 1 ? &a->groups[0] : &a->who;
        if (victims->count == 1 && victims->items[0].member == targets_leader(nemesis)) {
            victims->items[0] = leader_role(nemesis);
        }
    }
    nemesis->app = NULL;
    nemesis->target = 0; /* it was an instance */
}

void targets_name_client_links(struct nemesis *nemesis, struct action *a, size_t client)
{
    struct rng *rng = &nemesis->rng;
    bool has_members = nemesis->journal->member_count > 0;
    uint64_t instances = UINT64_MAX >> (64 - nemesis->scenario->instance_count);
    uint64_t servers =
        has_members ? journal_running(nemesis->journal) : instances & ~app_instances(nemesis->app);
    size_t side = rng_below(rng, 2);
    servers = rng_chance(rng, 500000) ? servers : bit(nemesis_pick(nemesis, servers));
    a->group_count = 2;
    a->groups = mem_zalloc(nemesis->mem, 2, sizeof(a->groups[0]));
    a->link.both = rng_chance(rng, 500000);
    nemesis_name(nemesis, &a->groups[side], client);
    nemesis_name_all(nemesis, &a->groups[1 - side], servers);
    for (size_t i = 0; i < a->groups[1 - side].count && has_members; i++) {
        a->groups[1 - side].items[i].kind = WHO_MEMBER;
    }
}
