/* Random crashes, partitions, and faults of clocks and processors. */
#include "impl.h"

#include "base/duration.h"
#include "base/hash.h"
#include "base/probe.h"
#include "base/text.h"

#define REPEATS_MAX 5
#define CALLS_BITS  12 /* a busy member makes about 2^12 env calls in a second */
#define HELD_MAX    6  /* links */
#define BURST_MAX   12
#define CUT_SPREAD  (2 * SEC_NS)

/* Has the fault of a step begin and end several times, with short pauses. */
static void repeat(struct nemesis *nemesis, enum nemesis_kind kind, size_t first)
{
    struct step *steps = nemesis->scenario->steps;
    struct rng *rng = &nemesis->rng;
    const struct range brief = {.present = true,
                                .low = 20 * MS_NS,
                                .high = 20 * MS_NS + nemesis_paced(nemesis, 980 * MS_NS)};
    size_t last = first;
    steps[first].duration = brief;
    for (int64_t left = rng_range(rng, 1, REPEATS_MAX); left > 0; left--) {
        size_t index;
        struct step *step = nemesis_step(nemesis, kind, steps[first].action.kind, &index);
        step->action = steps[first].action;
        step->duration = brief;
        nemesis_after(nemesis, index, last, rng_range(rng, 0, 1000) * MS_NS);
        step->trigger.point.kind = POINT_STEP_END;
        last = index;
    }
}

/* Returns the name of a probe that a member has passed in this run; NULL: there is none. The choice
 * does not depend on the order of the probes in the program. */
static const char *draw_probe(struct nemesis *nemesis)
{
    const struct probe_site *sites = probe_sites();
    uint64_t seed = rng_u64(&nemesis->rng);
    uint64_t least = UINT64_MAX;
    const char *name = NULL;
    for (size_t i = 0; i < probe_count(); i++) {
        uint64_t hash = hash64(sites[i].name, strlen(sites[i].name), seed);
        if (nemesis->timeline->platform->probe_hits[i] > 0 && hash < least) {
            least = hash;
            name = sites[i].name;
        }
    }
    return name;
}

/* Draws how the members of a crash step crash. */
static void draw_crash(struct nemesis *nemesis, size_t index)
{
    struct action *a = &nemesis->scenario->steps[index].action;
    struct rng *rng = &nemesis->rng;
    enum nemesis_crash how =
        (enum nemesis_crash)nemesis_pick(nemesis, targets_variants(nemesis, NEMESIS_CRASH));
    switch (how) {
    case CRASH_ONCE:
        /* A regular stop ends every open request, and shows memory that was never freed. */
        if ((nemesis_explores(nemesis) || nemesis_has_rounds(nemesis)) && nemesis->app == NULL &&
            rng_chance(rng, 500000)) {
            a->kind = ACTION_STOP;
        }
        break;
    case CRASH_LOOP: repeat(nemesis, NEMESIS_CRASH, index); break;
    case CRASH_CALL:
        /* Small numbers of calls are as likely as large ones, because bugs are likely soon after
         * the event at which a crash is aimed. */
        a->crash_call = 1 + rng_below(rng, UINT64_C(2) << rng_below(rng, CALLS_BITS));
        break;
    case CRASH_PROBE: a->crash_probe = draw_probe(nemesis); break;
    }
    if (a->crash_call != 0 || a->crash_probe != NULL) {
        a->kind = ACTION_TRAP;
    }
}

/* Returns the lengths of a fault that takes these members away. With `swarm` it is short if the
 * others are no quorum: what matters then is how the members come back. */
static struct range length_of(const struct nemesis *nemesis, enum nemesis_kind kind, uint64_t away)
{
    const struct journal *journal = nemesis->journal;
    struct range length = nemesis->scenario->nemesis[kind].duration;
    uint64_t left = journal_running(journal) & ~away;
    size_t voters = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        voters += (left & bit(i)) != 0 && config_votes(&journal->newest, journal->members[i].id);
    }
    if (nemesis->scenario->swarm && nemesis->app == NULL && kind != NEMESIS_PAUSE &&
        journal->drawn.focus != FOCUS_LONG && voters < oracle_quorum(journal->newest.voter_count)) {
        length.high = length.low + (length.high - length.low) / 8;
    }
    return length;
}

/* Draws which shares of their unsynced writes and names the disks lose in the next moment. */
static void draw_power_shares(struct nemesis *nemesis, uint64_t set)
{
    struct rng *rng = &nemesis->rng;
    struct disk_fault fault = {.kind = DISK_FAULT_POWER, .count = DISK_FOR_EVER};
    uint32_t *shares[] = {&fault.drop_ppm, &fault.tear_ppm, &fault.trash_ppm};
    size_t first = rng_below(rng, 3);
    size_t index;
    for (size_t i = 0, left = 4; i < 3; i++) {
        size_t quarters = rng_below(rng, left + 1);
        *shares[(first + i) % 3] = (uint32_t)quarters * 250000;
        left -= quarters;
    }
    if (nemesis->journal->system->needs_zeroed_tears && !nemesis->scenario->unbounded) {
        fault.tear_ppm += fault.trash_ppm;
        fault.trash_ppm = 0;
    }
    fault.name_drop_ppm = (uint32_t)ONE_OF(rng, 0, 500000, 1000000);
    struct step *step = nemesis_step(nemesis, NEMESIS_POWER_OFF, ACTION_DISK, &index);
    step->duration = (struct range){.present = true, .low = MS_NS, .high = MS_NS};
    *disk_action_edit(&step->action.disk, DISK_FAULT_POWER, nemesis->mem) =
        (struct disk_fault_spec){.present = true, .at = step->at, .fault = fault};
    nemesis_name_all(nemesis, &step->action.who, set);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

void attack_members(struct nemesis *nemesis, struct attack *attack)
{
    static const enum action_kind actions[] = {[NEMESIS_CRASH] = ACTION_CRASH,
                                               [NEMESIS_POWER_OFF] = ACTION_POWER_OFF,
                                               [NEMESIS_PAUSE] = ACTION_PAUSE};
    struct rng *rng = &nemesis->rng;
    uint64_t running = targets_allowed(nemesis, attack->kind);
    uint64_t set = bit(nemesis_victim(nemesis, attack));
    uint32_t file_ops_ppm = nemesis->scenario->nemesis[attack->kind].file_ops_ppm;
    bool at_file = file_ops_ppm != 0 && nemesis->app == NULL && rng_chance(rng, file_ops_ppm);
    uint64_t more = at_file ? UINT64_MAX : rng_below(rng, 10);
    size_t index;
    if (more == 0) {
        set = running;
    } else if (more <= 2) {
        set |= bit(nemesis_pick(nemesis, running));
    }
    if (attack->kind == NEMESIS_POWER_OFF && nemesis_explores(nemesis) && nemesis->app == NULL &&
        rng_chance(rng, 500000)) {
        draw_power_shares(nemesis, set);
    }
    struct step *step = nemesis_step(nemesis, attack->kind, actions[attack->kind], &index);
    step->duration = length_of(nemesis, attack->kind, set);
    nemesis_name_all(nemesis, &step->action.who, set);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
    if (at_file) {
        wait_for_file_operation(nemesis, index, false);
    } else if (attack->kind == NEMESIS_CRASH) {
        draw_crash(nemesis, index);
    }
}

/* Returns a random part of the set that contains `member` and, if possible, leaves out another
 * member. */
static uint64_t draw_side(struct nemesis *nemesis, uint64_t set, size_t member)
{
    uint64_t side = bit(member);
    size_t count =
        nemesis->app != NULL ? nemesis->scenario->instance_count : nemesis->journal->member_count;
    for (size_t i = 0; i < count; i++) {
        side |= rng_chance(&nemesis->rng, 400000) ? set & bit(i) : 0;
    }
    return side == set ? bit(member) : side;
}

/* Draws a partition between the sets `from` and `to`, or around `from` if `to` is empty. Returns
 * the number of its step. */
static size_t cut(struct nemesis *nemesis, enum partition_kind kind, uint64_t from, uint64_t to,
                  int64_t delay_ns)
{
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_PARTITION, ACTION_PARTITION, &index);
    struct action *a = &step->action;
    step->duration = nemesis->scenario->nemesis[NEMESIS_PARTITION].duration;
    a->partition = kind;
    a->keep_clients = rng_chance(&nemesis->rng, 500000);
    a->group_count = to != 0 ? 2 : 1;
    a->groups = mem_zalloc(nemesis->mem, 2, sizeof(a->groups[0]));
    nemesis_name_all(nemesis, &a->groups[0], from);
    nemesis_name_all(nemesis, &a->groups[1], to);
    nemesis_after(nemesis, index, SIZE_MAX, delay_ns);
    return index;
}

/* Cuts the links between the member and the others one after the other. */
static void stagger(struct nemesis *nemesis, uint64_t running, size_t victim)
{
    for (size_t i = 0, cuts = 0; i < 64; i++) {
        if ((running & bit(i)) != 0 && i != victim &&
            (nemesis->app == NULL || cuts++ < BURST_MAX)) {
            bool in = rng_chance(&nemesis->rng, 500000);
            cut(nemesis, PARTITION_ONE_WAY, bit(in ? i : victim), bit(in ? victim : i),
                rng_range(&nemesis->rng, 0, CUT_SPREAD));
        }
    }
}

/* Has the links from or to the member hold their bytes, each for its own time. So messages arrive
 * long after they were sent, and in another order than that. */
static void hold(struct nemesis *nemesis, uint64_t others, size_t victim, bool inwards)
{
    for (size_t n = 0; n < HELD_MAX && others != 0; n++) {
        size_t other = nemesis_pick(nemesis, others);
        size_t index;
        struct step *step = nemesis_step(nemesis, NEMESIS_PARTITION, ACTION_LINK, &index);
        struct action *a = &step->action;
        step->duration = nemesis->scenario->nemesis[NEMESIS_PARTITION].duration;
        a->link.fault.hang = true;
        a->group_count = 2;
        a->groups = mem_zalloc(nemesis->mem, 2, sizeof(a->groups[0]));
        nemesis_name(nemesis, &a->groups[inwards ? 1 : 0], victim);
        nemesis_name(nemesis, &a->groups[inwards ? 0 : 1], other);
        nemesis_after(nemesis, index, SIZE_MAX, 0);
        others &= ~bit(other);
    }
}

void send_writes(struct nemesis *nemesis, size_t member, int64_t count, int64_t delay_ns)
{
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_PARTITION, ACTION_CTL, &index);
    const char *calls =
        text_printf(nemesis->journal->mem,
                    "{Put: {key: burst-%zu, value: x}, times: %d, at-once: %d, timeout: 200ms}",
                    index + 1, (int)count, (int)count);
    scenario_step_calls(nemesis->scenario, index, calls, nemesis->mem);
    nemesis_name(nemesis, &step->action.ctl.via, member);
    nemesis_after(nemesis, index, SIZE_MAX, delay_ns);
}

void send_burst(struct nemesis *nemesis, size_t leader)
{
    size_t index;
    if (nemesis_has_rounds(nemesis) && nemesis->journal->system->has_grpc_clients) {
        send_writes(nemesis, leader, ONE_OF(&nemesis->rng, 3, 12, 40, 100), MS_NS);
        return;
    }
    for (int64_t left = rng_range(&nemesis->rng, 2, BURST_MAX); left > 0; left--) {
        const char *text = text_printf(nemesis->journal->mem, "put burst-%zu x",
                                       nemesis->scenario->step_count + 1);
        index = command_line(nemesis, NEMESIS_PARTITION, text, SIZE_MAX, MS_NS);
        nemesis_name(nemesis, &nemesis->scenario->steps[index].action.ctl.via, leader);
    }
}

static void burst(struct nemesis *nemesis, size_t leader)
{
    size_t index = cut(nemesis, PARTITION_ISOLATE, bit(leader), 0, 0);
    nemesis->scenario->steps[index].action.keep_clients = true;
    send_burst(nemesis, leader);
}

/* Cuts a client from its servers. It is a minority of its own, so a split isolates it, too. */
static void cut_client(struct nemesis *nemesis, size_t variant, size_t client)
{
    size_t index = cut(nemesis, PARTITION_ISOLATE, bit(client), 0, 0);
    struct action *a = &nemesis->scenario->steps[index].action;
    a->keep_clients = false;
    if (variant == PARTITION_ONE_WAY) {
        a->partition = PARTITION_ONE_WAY;
        targets_name_client_links(nemesis, a, client);
    } else if (variant == CUT_FLAPPING) {
        repeat(nemesis, NEMESIS_PARTITION, index);
    }
}

void attack_connections(struct nemesis *nemesis, struct attack *attack)
{
    uint64_t running = targets_running(nemesis);
    size_t victim = nemesis_victim(nemesis, attack);
    size_t variant = nemesis_pick(nemesis, targets_variants(nemesis, NEMESIS_PARTITION));
    bool swap = rng_chance(&nemesis->rng, 500000);
    if (targets_are_clients(nemesis, NEMESIS_PARTITION)) {
        cut_client(nemesis, variant, victim);
        return;
    }
    if (__builtin_popcountll(running) < 2) {
        return;
    }
    if (variant == CUT_STAGGERED) {
        stagger(nemesis, running, victim);
        return;
    }
    if (variant == CUT_HELD) {
        hold(nemesis, running & ~bit(victim), victim, swap);
        return;
    }
    if (variant == CUT_BURST) {
        size_t leader = journal_leader(nemesis->journal);
        burst(nemesis, leader != SIZE_MAX ? leader : victim);
        return;
    }
    bool flapping = variant == CUT_FLAPPING;
    enum partition_kind kind = flapping ? PARTITION_GROUPS : (enum partition_kind)variant;
    size_t index;
    if (kind == PARTITION_GROUPS || kind == PARTITION_ONE_WAY) {
        uint64_t side = draw_side(nemesis, running, victim);
        uint64_t rest = running & ~side;
        index = cut(nemesis, kind, swap ? rest : side, swap ? side : rest, 0);
    } else {
        index = cut(nemesis, kind, kind == PARTITION_RING ? running : bit(victim), 0, 0);
    }
    if (flapping) {
        repeat(nemesis, NEMESIS_PARTITION, index);
    }
}

static int64_t either_way(struct rng *rng, int64_t worst)
{
    worst = worst < 0 ? -worst : worst;
    return rng_range(rng, -worst, worst);
}

void attack_clock(struct nemesis *nemesis, struct attack *attack)
{
    const struct nemesis_spec *spec = &nemesis->scenario->nemesis[NEMESIS_CLOCK];
    const struct clock_action *worst = &spec->clock;
    struct rng *rng = &nemesis->rng;
    size_t victim = nemesis_victim(nemesis, attack);
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_CLOCK, ACTION_CLOCK, &index);
    struct clock_action *clock = &step->action.clock;
    clock->has_drift = worst->has_drift && rng_chance(rng, 500000);
    clock->has_offset = worst->has_offset && rng_chance(rng, 500000);
    clock->drift_ppm = clock->has_drift ? (int32_t)either_way(rng, worst->drift_ppm) : 0;
    clock->offset_ns = clock->has_offset ? either_way(rng, worst->offset_ns / MS_NS) * MS_NS : 0;
    if (rng_chance(rng, 500000) || !(clock->has_drift || clock->has_offset)) {
        clock->jump_ns = either_way(rng, worst->jump_ns / MS_NS) * MS_NS;
        clock->forward_ns = rng_range(rng, 0, worst->forward_ns / MS_NS) * MS_NS;
    }
    if (!clock->has_drift && !clock->has_offset && clock->jump_ns == 0 && clock->forward_ns == 0) {
        /* A step that does nothing could not be written into a recorded run. */
        *clock = *worst;
    }
    if (clock->has_drift || clock->has_offset) {
        step->duration = spec->duration;
    }
    nemesis_name(nemesis, &step->action.who, victim);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

void attack_cpu(struct nemesis *nemesis, struct attack *attack)
{
    const struct nemesis_spec *spec = &nemesis->scenario->nemesis[NEMESIS_CPU];
    struct rng *rng = &nemesis->rng;
    size_t victim = nemesis_victim(nemesis, attack);
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_CPU, ACTION_CPU, &index);
    step->duration = spec->duration;
    step->action.cpu_slow_ns = rng_range(rng, 1, spec->cpu_slow_ns / US_NS) * US_NS;
    nemesis_name(nemesis, &step->action.who, victim);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}
