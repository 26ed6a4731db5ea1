/* The links of an arrow, and those that each kind of partition cuts. */
#include <limits.h>

#include "base/each.h"
#include "links.h"
#include "steps/steps_impl.h"
#include "timeline/canaries.h"

struct finding {
    const struct timeline *t;
    const struct action *a;
    const struct machine_role *roles;
    enum link_reading reading;
    size_t count; /* of machines */
    /* For each machine. In a partition: its group, or 0 if it reaches all. At an arrow: its ends.
     */
    uint32_t *marks;
    struct link_list links;
};

static struct link_end end_at(const struct finding *f, size_t group)
{
    return link_end_of(f->t, f->a, group, f->reading);
}

static void add(struct finding *f, size_t from, size_t to)
{
    struct machine **machines = f->t->platform->machines.items;
    if (!canaries_have_machine(f->t, machines[from]) &&
        !canaries_have_machine(f->t, machines[to])) {
        *ARRAY_PUSH(f->t->mem, f->links.pairs) =
            (struct machine_pair){machines[from], machines[to]};
    }
}

static bool is_in(const struct finding *f, size_t machine, enum machine_use use, uint64_t set)
{
    return f->roles[machine].use == use && (set & bit(f->roles[machine].number)) != 0;
}

/* True if the machine is a client in a site that the list names. */
static bool is_site_client(const struct finding *f, size_t machine, const struct who_list *list)
{
    const struct machine_role *role = &f->roles[machine];
    bool is_first = f->reading == READ_FIRST_SITE && role->site == NO_SITE && role_is_client(role);
    ARRAY_EACH (who, *list) {
        if (who->kind == WHO_SITE && who->member == (is_first ? 0 : role->site)) {
            return true;
        }
    }
    return false;
}

/* Partitions into groups ------------------------------------------------------------------------*/

static void set_group(struct finding *f, enum machine_use use, uint64_t set, uint32_t number)
{
    for (size_t i = 0; i < f->count; i++) {
        f->marks[i] = is_in(f, i, use, set) ? number : f->marks[i];
    }
}

/* Puts every machine that belongs to no member into the group `number`. */
static void set_clients(struct finding *f, uint32_t number)
{
    for (size_t i = 0; i < f->count; i++) {
        f->marks[i] = f->roles[i].use != USE_MEMBER ? number : f->marks[i];
    }
}

static void set_site_clients(struct finding *f, const struct who_list *list, uint32_t number)
{
    for (size_t i = 0; i < f->count; i++) {
        f->marks[i] = is_site_client(f, i, list) ? number : f->marks[i];
    }
}

/* Returns all instances of the applications that the step names. They are the servers of its
 * partition, and the instances of other applications are clients. */
static uint64_t peer_instances(const struct finding *f)
{
    uint64_t named = 0;
    uint64_t peers = 0;
    for (size_t i = 0; i < f->a->group_count; i++) {
        named |= instances_resolve(f->t, &f->a->groups[i], false);
    }
    for (size_t k = 0; k < f->t->s->app_count; k++) {
        uint64_t all = app_instances(&f->t->s->apps[k]);
        peers |= (all & named) != 0 ? all : 0;
    }
    return peers;
}

static void separate_groups(struct finding *f)
{
    for (size_t a = 0; a < f->count; a++) {
        for (size_t b = 0; b < f->count && f->marks[a] != 0; b++) {
            if (f->marks[b] != 0 && f->marks[a] != f->marks[b]) {
                add(f, a, b);
            }
        }
    }
}

/* Returns the number of the group that names the clients, or else of the one that has the remaining
 * machines, or else of the first among the largest. */
static uint32_t group_of_clients(const struct finding *f)
{
    const struct timeline *t = f->t;
    uint32_t group = 1;
    int best = 0;
    for (size_t i = 0; i < f->a->group_count; i++) {
        const struct link_end end = end_at(f, i);
        const struct who_list *list = &f->a->groups[i];
        uint64_t set = t->member_count == 0
                           ? instances_resolve(t, list, true)
                           : whos_resolve(t, list) | (end_members(end) & members_present(t, false));
        int rank = __builtin_popcountll(set);
        if (end.has_clients) {
            rank = INT_MAX;
        } else if (end.has_every_machine || end.has_other_machines) {
            rank = INT_MAX - 1;
        }
        if (rank > best) {
            best = rank;
            group = (uint32_t)i + 1;
        }
    }
    return group;
}

/* A machine that a group names itself stays there, even if another group has `members`. */
static void find_groups(struct finding *f)
{
    const struct action *a = f->a;
    const uint32_t clients = group_of_clients(f);
    if (f->reading == READ_ABSENT) {
        set_group(f, USE_MEMBER, ~members_present(f->t, false), clients);
    }
    for (size_t i = 0; i < a->group_count; i++) {
        set_group(f, USE_MEMBER, end_at(f, i).others, (uint32_t)i + 1);
    }
    for (size_t i = 0; i < a->group_count; i++) {
        set_group(f, USE_MEMBER, end_at(f, i).named, (uint32_t)i + 1);
    }
    set_group(f, USE_INSTANCE, peer_instances(f), clients);
    if (!a->keep_clients) {
        set_clients(f, clients);
        for (size_t i = 0; i < a->group_count; i++) {
            set_site_clients(f, &a->groups[i], (uint32_t)i + 1);
        }
    }
    for (size_t i = 0; i < a->group_count; i++) {
        set_group(f, USE_LOAD, end_at(f, i).loads, (uint32_t)i + 1);
        set_group(f, USE_INSTANCE, instances_resolve(f->t, &a->groups[i], false), (uint32_t)i + 1);
    }
    separate_groups(f);
}

/* Each isolated machine is alone, and each isolated site is alone with its clients. All other
 * machines stay connected. */
static void find_isolated(struct finding *f)
{
    const struct action *a = f->a;
    const struct link_end end = end_at(f, 0);
    const uint64_t instances = instances_resolve(f->t, &a->groups[0], false);
    uint32_t next = 2;
    set_group(f, USE_MEMBER, UINT64_MAX, 1);
    set_group(f, USE_INSTANCE, peer_instances(f), 1);
    if (!a->keep_clients) {
        set_clients(f, 1);
    }
    for (size_t i = 0; i < f->count; i++) {
        if (is_in(f, i, USE_MEMBER, end_members(end)) || end.has_every_machine ||
            is_in(f, i, USE_LOAD, end.loads) || (end.has_clients && role_is_client(&f->roles[i]))) {
            f->marks[i] = next++;
        }
    }
    for (size_t i = 0; i < a->groups[0].count; i++) {
        const struct who_list one = {&a->groups[0].items[i], 1};
        if (one.items->kind == WHO_SITE) {
            set_group(f, USE_MEMBER, whos_placed(f->t, &one), next);
            set_site_clients(f, &one, a->keep_clients ? 0 : next);
            next++;
        }
    }
    for (size_t i = 0; i < f->count; i++) {
        f->marks[i] = is_in(f, i, USE_INSTANCE, instances) ? next++ : f->marks[i];
    }
    separate_groups(f);
}

/* Bridges and rings, in which clients reach all members -----------------------------------------*/

/* Adds the links from one set to another: of instances if the step names any, and else of members.
 */
static void add_between(struct finding *f, uint64_t from, uint64_t to)
{
    const enum machine_use use = action_names_instances(f->a) ? USE_INSTANCE : USE_MEMBER;
    for (size_t i = 0; i < f->count; i++) {
        for (size_t k = 0; k < f->count && is_in(f, i, use, from); k++) {
            if (is_in(f, k, use, to)) {
                add(f, i, k);
            }
        }
    }
}

/* The running members form two halves, in the order of the scenario file, that are only connected
 * through the bridge. */
static void find_bridged(struct finding *f)
{
    const struct timeline *t = f->t;
    const uint64_t bridge = end_members(end_at(f, 0));
    uint64_t rest = journal_running(t->journal) & ~bridge;
    if (action_names_instances(f->a)) {
        rest = peer_instances(f) & instances_running(t) &
               ~instances_resolve(t, &f->a->groups[0], false);
    }
    size_t half = (size_t)__builtin_popcountll(rest) / 2;
    uint64_t left = 0;
    for (size_t i = 0; half > 0; i++) {
        if ((rest & bit(i)) != 0) {
            left |= bit(i);
            half--;
        }
    }
    if (f->reading == READ_ABSENT && !action_names_instances(f->a)) {
        rest = ~bridge;
        left = left != 0 ? left : journal_running(t->journal) & rest;
    }
    add_between(f, left, rest & ~left);
    add_between(f, rest & ~left, left);
}

/* Each reaches only those before and after it in the scenario file, and the last one the first. */
static void find_ring(struct finding *f)
{
    const struct who_list *list = &f->a->groups[0];
    const uint64_t set = action_names_instances(f->a)
                             ? instances_resolve(f->t, list, false)
                             : whos_resolve(f->t, list) | end_at(f, 0).others;
    size_t ring[SCENARIO_INSTANCES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < SCENARIO_INSTANCES_MAX; i++) {
        if ((set & bit(i)) != 0) {
            ring[count++] = i;
        }
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t near =
            bit(ring[i]) | bit(ring[(i + 1) % count]) | bit(ring[(i + count - 1) % count]);
        add_between(f, bit(ring[i]), set & ~near);
    }
    if (f->reading == READ_ABSENT && who_list_has(list, WHO_ALL)) {
        add_between(f, ~set, set);
        add_between(f, set, ~set);
    }
}

/* Arrows ----------------------------------------------------------------------------------------*/

static void mark_end(struct finding *f, size_t side)
{
    const struct who_list *list = &f->a->groups[side];
    const struct link_end end = end_at(f, side);
    const uint64_t instances = instances_resolve(f->t, list, false);
    for (size_t i = 0; i < f->count; i++) {
        if (is_in(f, i, USE_MEMBER, end_members(end)) || is_in(f, i, USE_INSTANCE, instances) ||
            is_in(f, i, USE_LOAD, end.loads) || end.has_every_machine ||
            (end.has_clients && role_is_client(&f->roles[i])) ||
            (!f->a->keep_clients && is_site_client(f, i, list))) {
            f->marks[i] |= 1U << side;
        }
    }
}

static void find_arrow(struct finding *f)
{
    mark_end(f, 0);
    mark_end(f, 1);
    for (size_t side = 0; side < 2; side++) {
        const bool has_rest = end_at(f, side).has_other_machines;
        for (size_t i = 0; i < f->count && has_rest; i++) {
            f->marks[i] = f->marks[i] == 0 ? 1U << side : f->marks[i];
        }
    }
    for (size_t i = 0; i < f->count; i++) {
        for (size_t k = 0; k < f->count && f->marks[i] != 0; k++) {
            bool is_forward = (f->marks[i] & 1) != 0 && (f->marks[k] & 2) != 0;
            bool is_back = (f->marks[i] & 2) != 0 && (f->marks[k] & 1) != 0;
            if (i != k && (is_forward || (is_back && f->a->link.both)) &&
                roles_talk(&f->roles[i], &f->roles[k])) {
                add(f, i, k);
            }
        }
    }
}

/* `clients: true` means the links between the members of both ends and the clients of `load` or
 * instances, in both directions. */
static void find_client_links(struct finding *f)
{
    const uint64_t members = end_members(end_at(f, 0)) | end_members(end_at(f, 1));
    const bool has_all = f->reading == READ_CLIENTS_KEY;
    for (size_t i = 0; i < f->count; i++) {
        for (size_t k = 0; k < f->count && is_in(f, i, USE_MEMBER, members); k++) {
            const struct machine_role *role = &f->roles[k];
            if (role->use == USE_LOAD || role->use == USE_INSTANCE ||
                (has_all && role_is_client(role))) {
                add(f, i, k);
                add(f, k, i);
            }
        }
    }
}

struct link_list links_of_action(const struct timeline *t, const struct action *a,
                                 const struct machine_role *roles, enum link_reading reading)
{
    struct finding f = {.t = t, .a = a, .roles = roles, .reading = reading};
    f.count = t->platform->machines.count;
    f.marks = mem_zalloc(t->mem, f.count, sizeof(f.marks[0]));
    switch (a->kind == ACTION_LINK ? PARTITION_ONE_WAY : a->partition) {
    case PARTITION_GROUPS: find_groups(&f); break;
    case PARTITION_ISOLATE: find_isolated(&f); break;
    case PARTITION_ONE_WAY: (a->link.clients ? find_client_links : find_arrow)(&f); break;
    case PARTITION_BRIDGE: find_bridged(&f); break;
    case PARTITION_RING: find_ring(&f); break;
    }
    mem_free(t->mem, f.marks);
    return f.links;
}
