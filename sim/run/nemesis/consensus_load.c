/* The clients of `swarm: consensus`. Plain writes and reads show what the cluster has kept, and a
 * few rows of the table of workloads give its state machine other things to keep. Rates are low,
 * because requests take CPU time from faults, and each write repairs what a fault has left. */
#include "impl.h"

#include "base/duration.h"

#define GROUPS_MAX (4 + HOLD_KINDS)
#define FLOOD_PUTS 700
#define OTHER_PUTS 60 /* the other workloads take the CPU time of so many puts in a run */

/* The workloads that take no part. */
static uint64_t left_out(void)
{
    /* Authentication would reject the clients that show whether the cluster serves. */
    uint64_t locking_out = bit(LOAD_OP_RANDOM_AUTH) | bit(LOAD_OP_RANDOM_LOGIN);
    /* These test the API and its clients, in part with malformed requests. */
    uint64_t of_the_api = workloads_with(WORK_NOT_IN_ALL | WORK_BUILT_IN_ONLY) |
                          bit(LOAD_OP_RANDOM_MAINTENANCE) | bit(LOAD_OP_RANDOM_RESET);
    return locking_out | of_the_api;
}

static uint64_t other_workloads(const struct journal *journal)
{
    uint64_t set = (bit(LOAD_OPS) - 1) & ~left_out() & ~bit(LOAD_OP_PUT) & ~bit(LOAD_OP_GET);
    set |= requests_of_newer_etcd(journal);
    set &= journal->system->has_grpc_clients ? UINT64_MAX : workloads_with(WORK_ANY_STORE);
    return set & (journal_can(journal, HAS_CAS) ? UINT64_MAX : ~workloads_with(WORK_NEEDS_CAS));
}

/* Returns the election timeout, scaled up if the pauses between rounds are longer than usual. */
static int64_t stretched_unit_ns(const struct nemesis *nemesis)
{
    int64_t unit_ns = nemesis->rounds.unit_ns;
    return unit_ns * MAX(nemesis->respite_ns / unit_ns / USUAL_RESPITE, 1);
}

/* Adds a group that sends so many requests in each election timeout. */
static struct load_spec *add_group(struct nemesis *nemesis, const char *name, uint64_t rate)
{
    struct scenario *s = nemesis->scenario;
    struct load_spec *load = &s->loads[s->load_count++];
    *load = (struct load_spec){.name = name,
                               .clients = 1,
                               .keys = 2,
                               .rate = rate,
                               .rate_ns = nemesis->rounds.unit_ns,
                               .timeout_ns = 2 * nemesis->rounds.unit_ns,
                               .open = true,
                               .at = s->walk.at};
    return load;
}

/* Returns for how long the clients write in each round. In a quiet period, a member has to catch up
 * and serve reads without the help of a further entry. */
static int64_t draw_writing_ns(const struct nemesis *nemesis)
{
    int64_t per_cent = IN_TURN(nemesis, "writing", 0, 0, 0, 0, 100, 70, 70, 30);
    switch (nemesis->rounds.load) {
    case LOAD_FILLS_WAL: return 0;
    case LOAD_FLOOD: return 4 * nemesis->rounds.unit_ns;
    case LOAD_LIGHT: break;
    }
    return nemesis->attack_ns / 100 * per_cent;
}

static void set_silences(const struct nemesis *nemesis, struct load_spec *load, int64_t writing_ns)
{
    if (writing_ns > 0) {
        load->sending_ns = writing_ns;
        load->silent_ns = nemesis->scenario->until_ns / (int64_t)nemesis->rounds.count - writing_ns;
    }
}

static void draw_writers(struct nemesis *nemesis, struct rng *rng, int64_t writing_ns)
{
    bool has_revisions = nemesis->journal->system->has_revisions;
    uint64_t rate = (uint64_t)(writing_ns > 0 ? ONE_OF(rng, 2, 4, 4, 8) : ONE_OF(rng, 1, 2, 2, 4));
    struct load_spec *load = add_group(nemesis, "writers", rate);
    load->clients = (size_t)ONE_OF(rng, 1, 2, 3, 3);
    load->mix[LOAD_OP_PUT] = 4;
    load->mix[LOAD_OP_DELETE] = has_revisions && rng_chance(rng, 300000) ? 1 : 0;
    /* Without revisions, only a key that is written once shows that its write was lost. */
    load->keys = has_revisions ? (uint64_t)ONE_OF(rng, 1, 2, 4, 50) : 100000;
    load->value_min = 10;
    load->value_max = (uint64_t)ONE_OF(rng, 20, 20, 20, 20, 1500, 6000, 6000, 60000);
    if (has_revisions && writing_ns > 0 && rate <= 4 && rng_chance(rng, 100000)) {
        load->value_max = 700000; /* one append has room for only a few of them */
    }
    if (nemesis->rounds.load == LOAD_FLOOD) {
        load->rate = has_revisions ? FLOOD_PUTS : FLOOD_PUTS / 4; /* a driver is slower */
        /* A slow store would work off the queue for seconds, and serve no other client. */
        load->open = has_revisions;
        load->rate_ns = writing_ns;
        load->value_max = 20;
    }
    load->timeout_ns *= ONE_OF(rng, 1, 1, 4);
    nemesis->has_large_values = true; /* so that no flag limits the size of requests */
    set_silences(nemesis, load, writing_ns);
}

/* Readers go on while the writers are silent. Where revisions order all keys, any key will do. */
static void draw_readers(struct nemesis *nemesis, struct rng *rng, int64_t writing_ns)
{
    struct load_spec *load = add_group(nemesis, "readers", (uint64_t)ONE_OF(rng, 1, 1, 2, 4));
    load->clients = (size_t)ONE_OF(rng, 1, 2, 3);
    load->keys = 1;
    load->rate_ns = stretched_unit_ns(nemesis);
    load->mix[LOAD_OP_GET] = 2;
    load->mix[LOAD_OP_PUT] = !nemesis->journal->system->has_revisions && writing_ns == 0;
}

static void draw_others(struct nemesis *nemesis, struct rng *rng, int64_t writing_ns)
{
    uint64_t few =
        draw_few(rng, other_workloads(nemesis->journal), (size_t)ONE_OF(rng, 0, 1, 2, 3));
    uint64_t requests = 0;
    if (few == 0) {
        return;
    }
    struct load_spec *load = add_group(nemesis, "others", 0);
    for (size_t op = 0; op < LOAD_OPS; op++) {
        if ((few & bit(op)) != 0) {
            load->mix[op] =
                OTHER_PUTS / (uint32_t)__builtin_popcountll(few) / workloads[op].cost + 1;
            requests += load->mix[op];
        }
    }
    load->keys = 3;
    load->rate = requests;
    load->rate_ns =
        writing_ns > 0 ? writing_ns * (int64_t)nemesis->rounds.count : nemesis->scenario->until_ns;
    load->timeout_ns *= 3;
    set_silences(nemesis, load, writing_ns);
}

static void draw_holders(struct nemesis *nemesis, struct rng *rng)
{
    struct scenario *s = nemesis->scenario;
    for (enum hold_kind hold = HOLD_LEASE; hold < HOLD_KINDS; hold++) {
        bool competes = hold != HOLD_LEASE && hold != HOLD_WATCH;
        if (!rng_chance(rng, competes ? 60000 : 400000)) {
            continue;
        }
        struct load_spec *load = &s->loads[s->load_count++];
        *load = (struct load_spec){
            .name = scenario_holds[hold], .hold = hold, .clients = 2, .keys = 1, .at = s->walk.at};
        if (hold == HOLD_WATCH) {
            load->needs_leader = rng_chance(rng, 300000);
        } else {
            load->ttl_ns = (2 * nemesis->rounds.unit_ns / SEC_NS + ONE_OF(rng, 1, 2)) * SEC_NS;
            load->renew_ns = load->ttl_ns / 4;
            load->renew_by = rng_chance(rng, 500000) ? RENEW_BY_STREAM : RENEW_BY_CALL;
        }
    }
}

/* Drills send their own requests. A watch adds none. */
static void draw_for_drills(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    s->loads = mem_zalloc(nemesis->mem, 1, sizeof(s->loads[0]));
    if (nemesis->journal->system->has_grpc_clients && rng_chance(rng, 400000)) {
        s->loads[s->load_count++] = (struct load_spec){.name = scenario_holds[HOLD_WATCH],
                                                       .hold = HOLD_WATCH,
                                                       .clients = 2,
                                                       .keys = 1,
                                                       .at = s->walk.at};
    }
    nemesis->has_large_values = true;
    if (s->probe.put_ns == 0 && s->probe.get_ns == 0) {
        s->probe.get_ns = 6 * nemesis->rounds.unit_ns;
    }
}

void consensus_draw_load(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (s->has_drills) {
        draw_for_drills(nemesis, rng, s);
        return;
    }
    int64_t writing_ns = draw_writing_ns(nemesis);
    bool has_quiet_periods = writing_ns > 0;
    if (!has_quiet_periods && nemesis->respite_ns > 2 * USUAL_RESPITE * nemesis->rounds.unit_ns) {
        /* The probe keeps writing. */
        writing_ns = nemesis->rounds.first_ns + nemesis->attack_ns;
    }
    s->loads = mem_zalloc(nemesis->mem, GROUPS_MAX, sizeof(s->loads[0]));
    draw_writers(nemesis, rng, writing_ns);
    draw_readers(nemesis, rng, writing_ns);
    draw_others(nemesis, rng, writing_ns);
    if (nemesis->journal->system->has_grpc_clients) {
        draw_holders(nemesis, rng);
    }
    /* The oracle checks availability by probes. */
    if (s->probe.put_ns == 0 && s->probe.get_ns == 0) {
        *(has_quiet_periods ? &s->probe.get_ns : &s->probe.put_ns) = 2 * stretched_unit_ns(nemesis);
    }
}
