/* The clients of a run with `swarm`: all groups of the scenario with some of their requests, or a
 * group of its own with a few kinds. */
#include "impl.h"

#include "base/duration.h"
#include "scenario/target.h"

#define BYTES_PER_COST 2048
#define SMALL_BYTES    1024
#define REQUESTS_MIN   2 /* of each client in a run, however costly they are */

bool has_op(const struct scenario *s, size_t op)
{
    bool has = false;
    for (size_t i = 0; i < s->load_count; i++) {
        has = has || (s->loads[i].hold == HOLD_NOTHING && s->loads[i].mix[op] != 0);
    }
    return has;
}

static uint64_t ops_of(const struct load_spec *load)
{
    uint64_t ops = 0;
    for (size_t op = 0; op < LOAD_OPS && load->hold == HOLD_NOTHING; op++) {
        ops |= load->mix[op] != 0 ? bit(op) : 0;
    }
    return ops;
}

uint64_t requests_of_newer_etcd(const struct journal *journal)
{
    return target_api_minor(journal->options.target) >= 7 ? workloads_with(WORK_NEWER) : 0;
}

void requests_add_newer(struct nemesis *nemesis)
{
    struct scenario *s = nemesis->scenario;
    uint64_t newer = requests_of_newer_etcd(nemesis->journal);
    uint64_t all = (bit(LOAD_OPS) - 1) & ~workloads_with(WORK_NOT_IN_ALL);
    if (newer == 0) {
        return;
    }
    struct load_spec *loads = mem_zalloc(nemesis->mem, s->load_count + 1, sizeof(loads[0]));
    for (size_t i = 0; i < s->load_count; i++) {
        loads[i] = s->loads[i];
        for (size_t op = 0; op < LOAD_OPS && ops_of(&s->loads[i]) == all; op++) {
            loads[i].mix[op] = (newer & bit(op)) != 0 ? 1 : loads[i].mix[op];
        }
    }
    s->loads = loads;
}

/* Returns those of the group's kinds that a seed may draw. */
static uint64_t drawable_ops(const struct nemesis *nemesis, const struct load_spec *load)
{
    uint64_t ops = ops_of(load);
    if (!journal_can(nemesis->journal, HAS_EXTENSIONS)) {
        ops &= ~workloads_with(WORK_BUILT_IN_ONLY);
    }
    return ops != 0 ? ops : ops_of(load);
}

bool has_random_requests(const struct load_spec *load)
{
    return (ops_of(load) & workloads_with(WORK_SEEDED)) != 0;
}

/* Draws whether a run keeps a group with `hold`. */
static bool keeps_holders(struct rng *rng)
{
    return rng_below(rng, 8) == 0;
}

void requests_thin_out(struct nemesis *nemesis, struct rng *rng)
{
    struct scenario *s = nemesis->scenario;
    struct load_spec *loads = mem_zalloc(nemesis->mem, s->load_count + 1, sizeof(loads[0]));
    size_t count = 0;
    for (size_t i = 0; i < s->load_count; i++) {
        if (s->focused && s->loads[i].hold != HOLD_NOTHING && !keeps_holders(rng)) {
            continue;
        }
        struct load_spec *load = &loads[count++];
        *load = s->loads[i];
        /* Without puts, most rules about the other requests would have nothing to compare. */
        uint64_t ops = draw_most(rng, drawable_ops(nemesis, load)) | bit(LOAD_OP_PUT);
        for (size_t op = 0; op < LOAD_OPS; op++) {
            load->mix[op] = (ops & bit(op)) != 0 ? load->mix[op] : 0;
        }
        load->clients = (size_t)rng_range(rng, 1, (int64_t)load->clients);
        load->keys = (uint64_t)rng_range(rng, 1, (int64_t)load->keys);
    }
    s->loads = loads;
    s->load_count = count;
}

/* Draws a few of the kinds, or `many`. A life cycle has more paths than a single request, and so is
 * drawn more often. */
static uint64_t draw_kinds(struct rng *rng, uint64_t given, bool many)
{
    int64_t all = __builtin_popcountll(given);
    int64_t count = many ? rng_range(rng, all / 5, all * 2 / 5) + 1 : ONE_OF(rng, 1, 2, 2, 3, 3, 4);
    uint64_t weights[LOAD_OPS];
    for (size_t op = 0; op < LOAD_OPS; op++) {
        uint32_t cost = workloads[op].cost;
        uint64_t paths = workload_has(op, WORK_MAJOR) ? 5
                         : cost > LIFE_CYCLE_COST     ? 3
                         : cost > 1                   ? 2
                                                      : 1;
        uint64_t weight = workload_has(op, WORK_SEEDED) ? 2 * paths : paths;
        weights[op] = (given & bit(op)) != 0 ? weight : 0;
    }
    return draw_weighted(rng, weights, LOAD_OPS, (size_t)count);
}

/* Gives each kind about the same CPU time, and adds writes and reads, which give the kinds
 * something to work on and show what they have done. Sets the rate to `puts_per_s` of that time. */
static void draw_mix(struct rng *rng, struct load_spec *load, uint64_t given, uint64_t few,
                     uint64_t puts_per_s)
{
    bool plain = (few & workloads_with(WORK_SEEDED)) == 0;
    uint64_t beside = plain ? bit(LOAD_OP_PUT) | bit(LOAD_OP_GET)
                            : bit(LOAD_OP_RANDOM_PUT) | bit(LOAD_OP_RANDOM_RANGE);
    uint32_t beside_share = (uint32_t)ONE_OF(rng, 60, 200, 600);
    uint64_t requests = 0;
    uint64_t cost = 0;
    for (size_t op = 0; op < LOAD_OPS; op++) {
        load->mix[op] = (few & bit(op)) != 0              ? 1000 / workloads[op].cost
                        : (beside & given & bit(op)) != 0 ? beside_share
                                                          : 0;
        requests += load->mix[op];
        cost += (uint64_t)load->mix[op] * workloads[op].cost;
    }
    cost += cost * load->value_max / 2 / BYTES_PER_COST;
    load->rate_ns = 100 * SEC_NS;
    load->rate = 100 * puts_per_s * requests / cost + 1;
}

void requests_keep_least_rate(struct load_spec *load, int64_t until_ns)
{
    int64_t denser = load->silent_ns > 0 ? 1 + load->silent_ns / load->sending_ns : 1;
    uint64_t least =
        REQUESTS_MIN * load->clients * (uint64_t)(denser * load->rate_ns) / (uint64_t)until_ns + 1;
    load->rate = load->rate > least ? load->rate : least;
}

/* Has the clients send all their requests in a part of the time. In bursts, requests race with each
 * other; between them, no write repairs what a fault has left. */
static void draw_silences(struct rng *rng, struct load_spec *load, int64_t period_ns)
{
    int64_t denser = ONE_OF(rng, 2, 5, 20, 100);
    load->sending_ns = period_ns / denser;
    load->silent_ns = period_ns - load->sending_ns;
    load->rate *= (uint64_t)denser;
}

/* Returns a group that sends one or two of the kinds that only look, also while the others are
 * silent. Its mix is empty if the scenario has no such kind. */
static struct load_spec draw_readers(struct rng *rng, const struct load_spec *like, uint64_t given,
                                     uint64_t puts, int64_t until_ns)
{
    struct load_spec load = {.name = "readers",
                             .clients = 1,
                             .keys = 1,
                             .rate_ns = until_ns,
                             .open = true,
                             .endpoints = like->endpoints,
                             .at = like->at};
    uint64_t looking = given & workloads_with(WORK_READ_ONLY);
    uint64_t cost = 1;
    looking = draw_few(rng, looking, (size_t)ONE_OF(rng, 1, 2));
    for (size_t op = 0; op < LOAD_OPS; op++) {
        load.mix[op] = (looking & bit(op)) != 0;
        cost = load.mix[op] != 0 && workloads[op].cost > cost ? workloads[op].cost : cost;
    }
    load.rate = puts / cost + 1;
    return load;
}

static void draw_sizes(struct nemesis *nemesis, struct rng *rng, struct load_spec *load)
{
    load->clients = (size_t)ONE_OF(rng, 1, 2, 2, 3, 4);
    load->keys = (uint64_t)ONE_OF(rng, 1, 2, 2, 4, 4, 12, 60);
    load->value_min = 10;
    load->value_max =
        (uint64_t)ONE_OF(rng, 20, 20, 100, 100, 100, 100, 1024, 1024, 6000, 6000, 40000, 300000);
    load->open = rng_below(rng, 5) != 0;
    nemesis->has_large_values = load->value_max > SMALL_BYTES;
}

void requests_narrow(struct nemesis *nemesis, struct rng *rng, uint64_t puts, int64_t period_ns)
{
    struct scenario *s = nemesis->scenario;
    struct load_spec *loads = mem_zalloc(nemesis->mem, s->load_count + 2, sizeof(loads[0]));
    uint64_t given = 0;
    size_t count = 0;
    for (size_t i = 0; i < s->load_count; i++) {
        if (given == 0 && ops_of(&s->loads[i]) != 0) {
            loads[count++] = s->loads[i];
        }
        given |= drawable_ops(nemesis, &s->loads[i]);
    }
    if (given != 0) {
        loads[0].name = "focus";
        loads[0].recorded = false;
        draw_sizes(nemesis, rng, &loads[0]);
        uint64_t few = draw_kinds(rng, given, nemesis->journal->drawn.focus == FOCUS_MEDIUM);
        draw_mix(rng, &loads[0], given, few, puts * SEC_NS / (uint64_t)s->until_ns + 1);
        if (period_ns > 0) {
            draw_silences(rng, &loads[0], period_ns);
        }
        requests_keep_least_rate(&loads[0], s->until_ns);
        loads[count] =
            draw_readers(rng, &loads[0], given, (uint64_t)ONE_OF(rng, 40, 100, 200), s->until_ns);
        count += rng_chance(rng, 666667) && ops_of(&loads[count]) != 0;
    }
    for (size_t i = 0; i < s->load_count; i++) {
        if (s->loads[i].hold != HOLD_NOTHING && (given == 0 || keeps_holders(rng))) {
            loads[count++] = s->loads[i];
        }
    }
    s->loads = loads;
    s->load_count = count;
}
