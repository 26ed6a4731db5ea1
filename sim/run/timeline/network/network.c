/* Begins and ends the network faults of steps, and tells the oracle about them. */
#include "apps/apps_impl.h"
#include "base/each.h"
#include "base/text.h"
#include "events/events_impl.h"
#include "links.h"
#include "network_impl.h"
#include "steps/steps_impl.h"
#include "timeline/instances.h"

#define LIGHT_LOSS_PPM 50000

/* A fault in force on a link of the default machine of commands. */
struct client_fault {
    size_t step;
    const char *label;
    struct machine_pair pair;
    struct net_fault fault;
};

/* False for a link that is unlikely to carry anything, such as one between a probe and an instance.
 */
static bool counts_as_hit(enum machine_use a, enum machine_use b)
{
    return a == USE_MEMBER || b == USE_MEMBER ||
           (a == USE_INSTANCE && (b == USE_INSTANCE || b == USE_LOAD)) ||
           (a == USE_LOAD && b == USE_INSTANCE);
}

static void add_faults(struct timeline *t, size_t index, const char *label,
                       const struct link_list *links, const struct machine_role *roles,
                       const struct net_fault *fault)
{
    bool has_hit = false;
    ARRAY_EACH (pair, links->pairs) {
        machine_link_fault(pair->from, pair->to, label, fault);
        has_hit |= counts_as_hit(roles[pair->from->index].use, roles[pair->to->index].use);
        if (pair->from == t->client_host || pair->to == t->client_host) {
            *PUSH(t, t->client_faults) = (struct client_fault){index, label, *pair, *fault};
        }
    }
    t->journal->steps[index].misses += !has_hit;
}

void network_add_command_host(struct timeline *t, const char *name)
{
    struct machine *host = machine_new(t->platform, name, name);
    ARRAY_EACH (f, t->client_faults) {
        machine_link_fault(f->pair.from == t->client_host ? host : f->pair.from,
                           f->pair.to == t->client_host ? host : f->pair.to, f->label, &f->fault);
    }
}

/* Resets the connections of clients, and then those between the members of both ends. */
static void reset_links(struct timeline *t, const struct action *a, const struct link_list *links,
                        const struct machine_role *roles, const uint64_t *sides)
{
    ARRAY_EACH (pair, links->pairs) {
        const bool from_member = roles[pair->from->index].use == USE_MEMBER;
        if (a->link.clients ? from_member
                            : !from_member || roles[pair->to->index].use != USE_MEMBER) {
            machine_link_reset(pair->from, pair->to);
        }
    }
    for (size_t i = 0; i < t->member_count && !a->link.clients; i++) {
        for (size_t k = 0; k < t->member_count; k++) {
            if ((sides[0] & bit(i)) != 0 && (sides[1] & bit(k)) != 0 && i != k &&
                t->members[i].host != NULL && t->members[k].host != NULL) {
                machine_link_reset(t->members[i].host, t->members[k].host);
            }
        }
    }
}

/* True if the step, with these members on its sides, delays the link from member i to member k. */
static bool delays(const struct timeline *t, size_t index, const uint64_t *sides, size_t i,
                   size_t k)
{
    return ((sides[0] & bit(i)) != 0 && (sides[1] & bit(k)) != 0) ||
           (t->s->steps[index].action.link.both && (sides[0] & bit(k)) != 0 &&
            (sides[1] & bit(i)) != 0);
}

/* True if the oracle allows for the step's fault: it is a delay that, with the known ones in force,
 * stays within known_delay_ns on each link. */
static bool is_known(const struct timeline *t, size_t index, const uint64_t *sides)
{
    int64_t own_ns = scenario_pure_delay_ns(&t->s->steps[index].action);
    bool known = own_ns > 0 && own_ns <= t->s->known_delay_ns && sides[0] != 0;
    for (size_t n = 0; n < t->member_count * t->member_count && known; n++) {
        size_t i = n / t->member_count;
        size_t k = n % t->member_count;
        int64_t sum_ns = own_ns;
        for (size_t other = 0; other < t->s->step_count && i != k && delays(t, index, sides, i, k);
             other++) {
            if (delays(t, other, t->steps[other].delayed, i, k)) {
                sum_ns += scenario_pure_delay_ns(&t->s->steps[other].action);
            }
        }
        known = sum_ns <= t->s->known_delay_ns;
    }
    return known;
}

/* True if the oracle allows for the step's fault: it is light packet loss between members that talk
 * over TCP, and one retransmission cannot cause an election. The oracle learns of longer waits when
 * they happen (fault/tcp.h). The built-in server's messages are lost for good instead, and a site's
 * loss also hits its probes and commands. */
static bool is_light_loss(const struct timeline *t, const struct action *a)
{
    const struct journal *journal = t->journal;
    const struct oracle_timeouts *timeouts = &journal->oracle.timeouts;
    uint32_t loss_ppm = scenario_pure_loss_ppm(a);
    return loss_ppm != 0 && loss_ppm <= LIGHT_LOSS_PPM && journal_can(journal, RUNS_PROGRAM) &&
           journal->system->has_known_timeouts && t->s->site_count == 0 &&
           ELECTION_ROUND_TRIPS * tcp_rto_ns(timeouts->round_trip_ns, 0) <=
               timeouts->election_least_ns;
}

static void begin_link(struct timeline *t, size_t index, const char *label,
                       const struct link_list *links, const struct machine_role *roles,
                       const uint64_t *sides)
{
    const struct action *a = &t->s->steps[index].action;
    struct net_fault fault = a->link.fault;
    fault.key = engine_rng(t->engine, "scenario-link", step_key(t, index)).key;
    /* A step that fires again and again without `for` adds its delay to the last one. */
    bool single = t->journal->steps[index].firings <= 1 || t->s->steps[index].duration.present;
    fault.known = single && is_known(t, index, sides);
    t->steps[index].delayed[0] |= fault.known ? sides[0] : 0;
    t->steps[index].delayed[1] |= fault.known ? sides[1] : 0;
    add_faults(t, index, label, links, roles, &fault);
    if (a->link.reset_now) {
        reset_links(t, a, links, roles, sides);
    }
    if (a->link.clients) {
        return; /* the oracle predicts for `probe` and commands, which this spares */
    }
    size_t bad = fault.known || is_light_loss(t, a) || action_spares_members(a) ? 0 : 1;
    t->journal->bad_link_count += bad;
    t->steps[index].bad_links += bad;
    t->cluster.changed = true;
}

/* Returns the members whose links to clients may have the fault that the action has just begun. */
static uint64_t client_links_of(const struct timeline *t, const struct action *a,
                                const struct link_list *links, const struct machine_role *roles,
                                uint64_t members)
{
    uint64_t set = 0;
    if (action_spares_members(a)) {
        return 0;
    }
    if (a->kind == ACTION_LINK && a->link.clients) {
        return members;
    }
    if (action_names_clients(a)) {
        ARRAY_EACH (pair, links->pairs) {
            const struct machine_role *from = &roles[pair->from->index];
            const struct machine_role *to = &roles[pair->to->index];
            set |= from->use == USE_MEMBER && role_is_client(to) ? bit(from->number) : 0;
            set |= to->use == USE_MEMBER && role_is_client(from) ? bit(to->number) : 0;
        }
        return set;
    }
    if (t->s->site_count > 0) {
        return UINT64_MAX;
    }
    for (size_t i = 0; i < t->member_count && a->kind == ACTION_PARTITION && !a->keep_clients;
         i++) {
        const struct machine *host = t->members[i].host;
        set |= host != NULL && !machine_link_is(t->client_host, host, LINK_IS_PLAIN) ? bit(i) : 0;
    }
    return set;
}

/* Fills in the names and members of the action's ends. */
static void name_ends(struct timeline *t, const struct action *a, struct network_hit *hit)
{
    struct buf target = {.mem = t->mem};
    for (size_t i = 0; i < a->group_count; i++) {
        const struct who_list *list = &a->groups[i];
        const uint64_t members =
            whos_resolve(t, list) | link_end_of(t, a, i, READ_AS_DEFINED).others;
        const char *names = hosts_named(t, members, instances_resolve(t, list, !a->keep_clients));
        buf_printf(&target, "%s%s", i > 0 ? " | " : "", names);
        bool has_names = *names != '\0';
        bool has_clients =
            who_list_has(list, WHO_MACHINES) || who_list_has(list, WHO_OTHER_MACHINES);
        ARRAY_EACH (who, *list) {
            has_clients |= who->kind == WHO_CLIENTS && !who->is_load;
            if (who->is_load) {
                buf_printf(&target, "%s%s", has_names ? ", " : "", who->word);
                has_names = true;
            }
        }
        if (has_clients) {
            buf_add_str(&target, has_names ? ", clients" : "clients");
        }
        hit->members |= members;
    }
    hit->target = buf_cstr(&target);
}

static bool words_tell_links(const struct action *a)
{
    return (a->kind == ACTION_LINK || a->partition == PARTITION_ONE_WAY) && !a->link.clients &&
           !action_has_roles_as_ends(a) && !action_has_end(a, WHO_APP_LEADER) &&
           !action_has_end(a, WHO_APP_FOLLOWER) && !action_has_end(a, WHO_APP_FOLLOWERS) &&
           !action_has_end(a, WHO_APP_SENDER);
}

static uint64_t instances_on(const struct timeline *t, const struct machine *machine)
{
    uint64_t set = 0;
    for (size_t i = 0; i < t->s->instance_count; i++) {
        set |= t->instances[i].machine == machine ? instance_bit(i) : 0;
    }
    if (t->application != NULL && t->application->task->machine == machine) {
        set |= instance_bit(t->s->instance_count);
    }
    return set;
}

static uint64_t instance_links_of(const struct timeline *t, const struct link_list *links,
                                  const struct machine_role *roles)
{
    uint64_t set = 0;
    ARRAY_EACH (pair, links->pairs) {
        set |= roles[pair->to->index].use == USE_MEMBER ? instances_on(t, pair->from) : 0;
        set |= roles[pair->from->index].use == USE_MEMBER ? instances_on(t, pair->to) : 0;
    }
    return set;
}

struct network_hit network_begin(struct timeline *t, size_t index, const char *label)
{
    const struct action *a = &t->s->steps[index].action;
    struct machine_role *roles = machine_roles(t);
    const struct link_list links = links_of_action(t, a, roles, READ_AS_DEFINED);
    struct network_hit hit = {0};
    uint64_t sides[2] = {0};
    name_ends(t, a, &hit);
    link_warnings_begin(t, index, &links, roles);
    if (a->kind == ACTION_PARTITION) {
        add_faults(t, index, label, &links, roles, &(struct net_fault){.blocked = true});
        hit.link_ends[0] = hit.link_ends[1] = UINT64_MAX;
        t->cluster.changed = true;
    } else {
        for (size_t i = 0; i < 2; i++) {
            sides[i] = end_members(link_end_of(t, a, i, READ_AS_DEFINED));
            hit.link_ends[i] = a->link.clients ? 0 : sides[i];
        }
        begin_link(t, index, label, &links, roles, sides);
    }
    hit.client_links = client_links_of(t, a, &links, roles, sides[0] | sides[1]);
    hit.instance_links = instance_links_of(t, &links, roles);
    const char *names = words_tell_links(a) ? "" : links_named(t, &links, roles);
    hit.links = *names != '\0' ? text_printf(t->journal->mem, "hits %s", names) : NULL;
    mem_free(t->mem, links.pairs.items);
    mem_free(t->mem, roles);
    return hit;
}

static void forget_client_faults(struct timeline *t, size_t index)
{
    size_t kept = 0;
    for (size_t i = 0; i < t->client_faults.count; i++) {
        if (t->client_faults.items[i].step != index) {
            t->client_faults.items[kept++] = t->client_faults.items[i];
        }
    }
    t->client_faults.count = kept;
}

void network_heal(struct timeline *t, size_t index, const char *label)
{
    struct step_state *st = &t->steps[index];
    (void)platform_heal_links(t->platform, label);
    protocol_note_healing(t);
    forget_client_faults(t, index);
    link_warnings_end(t, index);
    t->journal->bad_link_count -= st->bad_links;
    st->bad_links = 0;
    st->delayed[0] = 0;
    st->delayed[1] = 0;
    t->cluster.changed = true;
}
