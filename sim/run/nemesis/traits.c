/* Traits: what only some runs with `swarm` have, such as a way in which the cluster begins or in
 * which clients connect. Each row of the table is drawn on its own. */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

#define BIT(n)              (UINT64_C(1) << (n))
#define PROBES              16 /* of each kind in a run */
#define SLOW_TURN_NS        (3 * MS_NS)

#define DISTANT_BURST_BYTES 3000000

struct trait {
    const char *name;
    uint32_t one_in; /* of so many runs has the trait */
    uint64_t needs;  /* the bit of an ability that it needs; 0: none */
    bool needs_grpc; /* it changes how clients connect, which a store leaves to its driver */
    /* Changes the run's scenario. Returns false, without a change, if the trait does not fit it. */
    bool (*draw)(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
};

/* Partitions that heal at once leave time for more elections. */
static bool draw_instant_heal(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    (void)nemesis;
    (void)rng;
    if (s->tcp_backoff_given) {
        return false;
    }
    s->tcp_backoff = false;
    return true;
}

/* Has faults and commands often name the member that the one before has named, so that a member is
 * hit while it recovers, and a command is about a member with a fault. */
static bool draw_same_target(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    (void)s;
    if (nemesis->journal->drawn.focus == FOCUS_CALM) {
        return false;
    }
    nemesis->again_ppm = (uint32_t)ONE_OF(rng, 400000, 700000);
    return true;
}

/* Has faults often begin in pairs, at the same member. Short faults of different kinds seldom
 * overlap by chance. */
static bool draw_fault_pairs(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    size_t kinds = 0;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        kinds += s->nemesis[i].mean_ns != 0;
    }
    if (!s->focused || kinds < 2) {
        return false;
    }
    nemesis->together_ppm = (uint32_t)ONE_OF(rng, 300000, 500000);
    return true;
}

/* Has some members be a little slow for much of the run, and do little in each turn. Otherwise
 * turns take no time, so that a member hardly ever gets a request while it has applied only a part
 * of the committed entries. */
static bool draw_slow_turns(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    struct nemesis_spec *spec = &s->nemesis[NEMESIS_CPU];
    enum focus_kind focus = nemesis->journal->drawn.focus;
    bool fits = focus == FOCUS_MEDIUM || focus == FOCUS_NARROW || focus == FOCUS_STORM;
    if (!fits || !nemesis_allows(nemesis, NEMESIS_CPU)) {
        return false;
    }
    spec->cpu_slow_ns = spec->cpu_slow_ns < SLOW_TURN_NS ? spec->cpu_slow_ns : SLOW_TURN_NS;
    if (focus != FOCUS_STORM) {
        s->latency_max_ns = 450 * US_NS; /* so that a few turns last longer than a round trip */
        s->sync_max_ns = MS_NS;
    }
    spec->mean_ns = s->until_ns / 8;
    spec->duration =
        (struct range){.present = true, .low = s->until_ns / 4, .high = s->until_ns / 2};
    swarm_set_flag(nemesis, "max-turn-keys", rng_chance(rng, 500000) ? "1" : "4");
    return true;
}

/* Has the faults of links also limit their bandwidth. */
static bool draw_narrow_links(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    struct nemesis_spec *spec = &s->nemesis[NEMESIS_LINK];
    (void)nemesis;
    if (!s->focused || spec->mean_ns == 0 || spec->worst.bytes_per_second != 0) {
        return false;
    }
    spec->worst.bytes_per_second = (uint64_t)ONE_OF(rng, 16, 64) * 1024;
    return true;
}

/* Adds probes, whose requests have to succeed whenever the oracle says so. */
static bool draw_probes(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    (void)nemesis;
    if (!s->focused || s->probe.put_ns != 0 || s->probe.get_ns != 0) {
        return false;
    }
    s->probe.get_ns = s->until_ns / PROBES / MS_NS * MS_NS + MS_NS;
    s->probe.put_ns = rng_chance(rng, 500000) ? s->probe.get_ns : 0;
    return true;
}

/* Returns the group of clients that the focus has made; NULL: there is none. */
static struct load_spec *focus_group(const struct nemesis *nemesis, struct scenario *s)
{
    bool made = s->focused && nemesis->journal->drawn.focus != FOCUS_WIDE && s->load_count > 0;
    return made && s->loads[0].hold == HOLD_NOTHING ? &s->loads[0] : NULL;
}

/* Clients give up while members still work on their requests, or wait until members have to end
 * them. */
static bool draw_client_timeout(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    struct load_spec *load = focus_group(nemesis, s);
    if (load == NULL || load->timeout_ns != 0) {
        return false;
    }
    load->timeout_ns = ONE_OF(rng, 300 * MS_NS, SEC_NS, 20 * SEC_NS, 20 * SEC_NS);
    return true;
}

/* Each request opens and closes its connections, which costs as much as a few requests. */
static bool draw_fresh_sessions(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    struct load_spec *load = focus_group(nemesis, s);
    (void)rng;
    if (load == NULL) {
        return false;
    }
    load->fresh = true;
    load->rate = load->rate / 3 + 1;
    requests_keep_least_rate(load, s->until_ns);
    return true;
}

/* Adds a distant client, whose bursts of large values need more than the first window of its
 * connection. */
static bool draw_distant_client(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    enum focus_kind focus = nemesis->journal->drawn.focus;
    const struct scenario *given = nemesis->journal->given;
    const struct load_spec *near = focus_group(nemesis, s);
    if (near == NULL || !has_op(given, LOAD_OP_PUT) || s->site_count > 0 || s->cold ||
        s->discovery > 0 || (focus != FOCUS_CALM && focus != FOCUS_NARROW) ||
        swarm_has_flag(s, "max-request-bytes")) {
        return false;
    }
    int64_t round_trip_ns = ONE_OF(rng, 80, 250) * MS_NS;
    const struct range round_trip = {.present = true, .low = round_trip_ns, .high = round_trip_ns};
    s->site_count = 2;
    s->sites = mem_zalloc(nemesis->mem, s->site_count, sizeof(s->sites[0]));
    s->sites[0] = (struct site){.name = "near", .round_trip = {[1] = round_trip}};
    s->sites[1] = (struct site){.name = "far", .round_trip = {[0] = round_trip}};
    struct load_spec *loads = mem_zalloc(nemesis->mem, s->load_count + 1, sizeof(loads[0]));
    memcpy(loads, s->loads, s->load_count * sizeof(loads[0]));
    uint64_t bytes = (uint64_t)ONE_OF(rng, 20000, 60000, 300000);
    loads[s->load_count++] =
        (struct load_spec){.name = "distant",
                           .clients = 1,
                           .mix = {[LOAD_OP_PUT] = 2, [LOAD_OP_GET] = has_op(given, LOAD_OP_GET)},
                           .keys = 2,
                           .value_min = bytes / 2,
                           .value_max = bytes,
                           .rate = DISTANT_BURST_BYTES / bytes,
                           .rate_ns = SEC_NS / 2,
                           .sending_ns = SEC_NS / 2,
                           .silent_ns = s->until_ns / 2,
                           .site_given = true,
                           .site = 1,
                           .open = true,
                           .endpoints = near->endpoints,
                           .at = near->at};
    s->loads = loads;
    nemesis->has_large_values = true;
    return true;
}

static const struct trait traits[] = {
    {.name = "restart-of-all", .one_in = 4, .draw = draw_restart_of_all},
    {.name = "stop-of-leader", .one_in = 6, .needs = BIT(SEES_EVENTS), .draw = draw_stop_of_leader},
    {.name = "probes", .one_in = 5, .draw = draw_probes},
    {.name = "client-timeout", .one_in = 3, .needs_grpc = true, .draw = draw_client_timeout},
    {.name = "fresh-sessions", .one_in = 12, .needs_grpc = true, .draw = draw_fresh_sessions},
    {.name = "narrow-links", .one_in = 8, .needs = BIT(HAS_CHEAP_RUNS), .draw = draw_narrow_links},
    {.name = "same-target", .one_in = 2, .draw = draw_same_target},
    {.name = "fault-pairs", .one_in = 2, .draw = draw_fault_pairs},
    {.name = "slow-turns", .one_in = 6, .needs = BIT(HAS_EXTENSIONS), .draw = draw_slow_turns},
    {.name = "slow-catch-up",
     .one_in = 10,
     .needs = BIT(HAS_EXTENSIONS),
     .draw = draw_slow_catch_up},
    {.name = "instant-heal", .one_in = 2, .draw = draw_instant_heal},
    {.name = "balancers", .one_in = 4, .needs_grpc = true, .draw = trait_balancers},
    {.name = "retries", .one_in = 10, .needs_grpc = true, .draw = trait_retries},
    {.name = "ipv6", .one_in = 12, .needs = BIT(HAS_IPV6), .draw = trait_ipv6},
    {.name = "names", .one_in = 12, .needs = BIT(HAS_DNS), .draw = trait_names},
    {.name = "discovery", .one_in = 20, .needs = BIT(HAS_DISCOVERY), .draw = trait_discovery},
    {.name = "cold", .one_in = 20, .draw = trait_cold},
    {.name = "older-level", .one_in = 20, .needs = BIT(HAS_EXTENSIONS), .draw = trait_older_level},
    {.name = "moves", .one_in = 25, .draw = trait_moves},
    {.name = "distant-client",
     .one_in = 10,
     .needs = BIT(SEES_EVENTS),
     .draw = draw_distant_client},
};

void traits_draw(struct nemesis *nemesis, struct buf *names)
{
    for (const struct trait *t = traits; t < traits + sizeof(traits) / sizeof(traits[0]); t++) {
        struct rng rng = rng_stream(nemesis->journal->options.seed, t->name, 0);
        bool possible = (t->needs == 0 ||
                         journal_can(nemesis->journal, (enum ability)__builtin_ctzll(t->needs))) &&
                        (!t->needs_grpc || nemesis->journal->system->has_grpc_clients);
        if (possible && rng_below(&rng, t->one_in) == 0 &&
            t->draw(nemesis, &rng, nemesis->scenario)) {
            buf_printf(names, "%s%s", text_comma(names->len), t->name);
        }
    }
}
