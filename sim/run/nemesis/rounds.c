/* The rounds of `swarm: consensus`. Each has three parts, which are drawn independently:
 *
 *   the opening  may take one member away for most of the attack, so that it misses what follows;
 *   the attack   injects the round's few kinds of faults, each at a pace and a length of its own;
 *   the closing  makes harm visible: a restart shows what is not durable, and a fault that lasts
 *                through the respite shows whether the remaining quorum can serve. */
#include "impl.h"

#include "base/duration.h"
#include "target/target.h"

#define FILL_VALUE_BYTES 1000000
#define FILL_ROOM        3 /* such values still fit into the WAL file when the attack begins */

/* Faults of these kinds can last, and then take a member or a link away. */
#define LASTING_KINDS                                                      \
    (1U << NEMESIS_CRASH | 1U << NEMESIS_POWER_OFF | 1U << NEMESIS_PAUSE | \
     1U << NEMESIS_PARTITION | 1U << NEMESIS_LINK | 1U << NEMESIS_DISK)

static bool can_inject(const struct nemesis *nemesis, enum nemesis_kind kind)
{
    return nemesis->rounds.all[kind].mean_ns != 0;
}

static bool may_act(const struct nemesis *nemesis)
{
    return nemesis->journal->phase == RUN_TIMELINE && !nemesis->older &&
           nemesis_has_room(nemesis) && journal_running(nemesis->journal) != 0;
}

static void set_after(struct nemesis *nemesis, struct engine_event *event, int64_t delay_ns)
{
    engine_set(nemesis->journal->engine, event, journal_now(nemesis->journal) + delay_ns);
}

static struct range between(int64_t low_ns, int64_t high_ns)
{
    return (struct range){.present = true, .low = low_ns, .high = high_ns};
}

/* The WAL ---------------------------------------------------------------------------------------*/

/* The values are in a branch that is not taken, so that they fill the WAL but not the database. */
static void append_to_wal(struct nemesis *nemesis, uint64_t values, int64_t delay_ns)
{
    size_t index;
    nemesis_step(nemesis, NEMESIS_COMMANDS, ACTION_CTL, &index);
    scenario_step_calls(
        nemesis->scenario, index,
        journal_text(nemesis->journal,
                     "{Txn: {failure: [{request_put: {key: fill, value: {bytes: %d}}}]}, times: "
                     "%llu, at-once: 2, timeout: 1s}",
                     FILL_VALUE_BYTES, (unsigned long long)values),
        nemesis->mem);
    nemesis_after(nemesis, index, SIZE_MAX, delay_ns);
}

/* The opening -----------------------------------------------------------------------------------*/

static void on_restart_others(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, rounds.restart_others);
    uint64_t others = journal_running(nemesis->journal) & ~bit(nemesis->rounds.absent);
    if (may_act(nemesis) && others != 0) {
        restart_members(nemesis, ACTION_CRASH, others, SIZE_MAX, 0);
    }
}

static void on_reconnect(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, rounds.reconnect);
    if (may_act(nemesis)) {
        reset_links_of(nemesis, nemesis->rounds.absent);
    }
}

/* True if members drop the entries before their snapshot only when they restart. */
static bool needs_restart_to_compact(const struct nemesis *nemesis)
{
    const struct target *target = nemesis->journal->options.target;
    return target != NULL &&
           target_ignores(target, slice_str("experimental-snapshot-catchup-entries"));
}

static void isolate(struct nemesis *nemesis, struct step *step, int64_t away_ns)
{
    size_t absent = nemesis->rounds.absent;
    step->action.partition = PARTITION_ISOLATE;
    step->action.keep_clients = true;
    step->action.group_count = 1;
    step->action.groups = mem_zalloc(nemesis->mem, 1, sizeof(step->action.groups[0]));
    nemesis_name(nemesis, &step->action.groups[0], absent);
    if (absent == journal_leader(nemesis->journal) && rng_chance(&nemesis->rng, 700000)) {
        send_burst(nemesis, absent);
    }
    /* Otherwise the messages that have waited in its connections arrive. */
    if (can_inject(nemesis, NEMESIS_LINK) && rng_chance(&nemesis->rng, 700000)) {
        set_after(nemesis, &nemesis->rounds.reconnect, away_ns - 2 * MS_NS);
    }
}

static void draw_absence(struct nemesis *nemesis)
{
    struct rounds *rounds = &nemesis->rounds;
    struct rng *rng = &nemesis->rng;
    uint64_t running = journal_running(nemesis->journal);
    size_t leader = journal_leader(nemesis->journal);
    int64_t away_ns = MAX(nemesis->attack_ns / 10 * ONE_OF(rng, 4, 6, 8, 12), 5 * rounds->unit_ns);
    enum action_kind how = (enum action_kind)ONE_OF(rng, ACTION_CRASH, ACTION_PARTITION,
                                                    ACTION_PARTITION, ACTION_PARTITION);
    bool leads = leader != SIZE_MAX && rng_chance(rng, 400000);
    size_t index;
    nemesis->target = rounds->absent = leads ? leader : nemesis_pick(nemesis, running);
    struct step *step = nemesis_step(nemesis, NEMESIS_PARTITION, how, &index);
    step->duration = between(away_ns, away_ns);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
    if (how == ACTION_PARTITION) {
        isolate(nemesis, step, away_ns);
    } else {
        nemesis_name(nemesis, &step->action.who, rounds->absent);
    }
    if (rng_chance(rng, needs_restart_to_compact(nemesis) ? 700000 : 200000)) {
        set_after(nemesis, &rounds->restart_others, away_ns - rounds->unit_ns);
    }
}

/* The attack ------------------------------------------------------------------------------------*/

/* Keeps either a few types of messages, or some of the effects on packets. */
static void draw_link_effects(struct rng *rng, struct nemesis_spec *spec)
{
    struct net_fault *worst = &spec->worst;
    spec->resets = rng_chance(rng, 400000);
    if (worst->messages != 0 && rng_chance(rng, 700000)) {
        uint64_t few = draw_few(rng, worst->messages, (size_t)ONE_OF(rng, 2, 4, 6, MESSAGE_KINDS));
        *worst = (struct net_fault){.messages = (uint32_t)few};
        spec->clients = false;
        return;
    }
    worst->messages = 0;
    worst->loss_ppm = rng_chance(rng, 500000) ? worst->loss_ppm : 0;
    worst->bytes_per_second = rng_chance(rng, 150000) ? worst->bytes_per_second : 0;
    spec->clients = rng_chance(rng, 300000);
}

/* Returns how many faults of a kind an attack has. Starts of members take the most CPU time. */
static int64_t draw_count(struct rng *rng, enum nemesis_kind kind)
{
    bool restarts = kind == NEMESIS_CRASH || kind == NEMESIS_POWER_OFF || kind == NEMESIS_DISK;
    return restarts ? ONE_OF(rng, 1, 2, 3) : ONE_OF(rng, 2, 3, 4, 6);
}

static void draw_kind(struct nemesis *nemesis, const struct round *round, enum nemesis_kind kind)
{
    struct nemesis_spec *spec = &nemesis->scenario->nemesis[kind];
    struct rng *rng = &nemesis->rng;
    int64_t unit_ns = nemesis->rounds.unit_ns;
    if (!can_inject(nemesis, kind)) {
        return;
    }
    *spec = nemesis->rounds.all[kind];
    spec->variants = round->variants[kind];
    spec->aims = (uint32_t)draw_few(rng, spec->aims, (size_t)ONE_OF(rng, 0, 0, 3, 6));
    spec->file_ops_ppm = spec->file_ops_ppm / 2 * (uint32_t)ONE_OF(rng, 0, 1, 3);
    int64_t most_ns = ONE_OF(rng, unit_ns / 4, 2 * unit_ns, 4 * unit_ns, 4 * unit_ns, 8 * unit_ns);
    spec->duration = between(most_ns < unit_ns ? MS_NS : most_ns / 8, most_ns);
    if (kind == NEMESIS_LINK) {
        draw_link_effects(rng, spec);
    }
    bool takes_part = (round->kinds & bit(kind)) != 0;
    nemesis_set_pace(nemesis, kind, takes_part ? nemesis->attack_ns / draw_count(rng, kind) : 0);
}

static void begin_attack(struct nemesis *nemesis)
{
    struct rounds *rounds = &nemesis->rounds;
    const struct round *round = &rounds->plan[rounds->begun++];
    rounds->is_attacking = true;
    memset(nemesis->event_counts, 0, sizeof(nemesis->event_counts));
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        draw_kind(nemesis, round, kind);
    }
    if (!may_act(nemesis)) {
        return;
    }
    if (rounds->fills_wal) {
        append_to_wal(nemesis, FILL_ROOM + 2, rng_range(&nemesis->rng, 0, rounds->unit_ns));
    } else if (__builtin_popcountll(journal_running(nemesis->journal)) >= 3 &&
               !nemesis->scenario->walk.present && rng_chance(&nemesis->rng, 450000)) {
        draw_absence(nemesis);
    }
}

/* The closing -----------------------------------------------------------------------------------*/

static void draw_lasting_fault(struct nemesis *nemesis)
{
    static const uint32_t brief[NEMESIS_KINDS] = {
        [NEMESIS_CRASH] = ~(1U << CRASH_ONCE), [NEMESIS_PARTITION] = 1U << CUT_FLAPPING};
    uint64_t kinds = 0;
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        kinds |= can_inject(nemesis, kind) ? bit(kind) & LASTING_KINDS : 0;
    }
    enum nemesis_kind kind = (enum nemesis_kind)nemesis_pick(nemesis, kinds);
    struct nemesis_spec *spec = &nemesis->scenario->nemesis[kind];
    spec->variants = nemesis->rounds.all[kind].variants & ~brief[kind];
    spec->file_ops_ppm = 0;
    spec->duration = between(nemesis->respite_ns / 10 * 9, nemesis->respite_ns);
    nemesis_inject(nemesis, kind, SIZE_MAX);
}

static void draw_restart(struct nemesis *nemesis)
{
    struct rng *rng = &nemesis->rng;
    uint64_t running = journal_running(nemesis->journal);
    size_t leader = journal_leader(nemesis->journal);
    if (leader != SIZE_MAX && rng_chance(rng, 250000)) {
        restart_members(nemesis, ACTION_STOP, bit(leader), SIZE_MAX, 0);
    } else {
        restart_members(nemesis,
                        can_inject(nemesis, NEMESIS_POWER_OFF) ? ACTION_POWER_OFF : ACTION_CRASH,
                        rng_chance(rng, 500000) ? running : draw_most(rng, running), SIZE_MAX, 0);
    }
}

static void end_attack(struct nemesis *nemesis)
{
    int64_t tenths = rng_range(&nemesis->rng, 0, 9);
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        nemesis_set_pace(nemesis, kind, 0);
    }
    if (may_act(nemesis) && (tenths < 2 || nemesis->rounds.fills_wal)) {
        draw_restart(nemesis);
    } else if (may_act(nemesis) && tenths < 7) {
        draw_lasting_fault(nemesis);
    }
    nemesis->rounds.is_attacking = false;
}

static void on_turn(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, rounds.turn);
    if (nemesis->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (nemesis->rounds.is_attacking) {
        end_attack(nemesis);
        set_after(nemesis, event, nemesis->respite_ns);
    } else if (nemesis->rounds.begun < nemesis->rounds.count) {
        begin_attack(nemesis);
        set_after(nemesis, event, nemesis->attack_ns);
    }
}

void rounds_begin(struct nemesis *nemesis)
{
    struct rounds *rounds = &nemesis->rounds;
    if (!nemesis_has_rounds(nemesis)) {
        return;
    }
    rounds->turn = (struct engine_event){.run = on_turn, .kind = ENGINE_STEP};
    rounds->restart_others = (struct engine_event){.run = on_restart_others, .kind = ENGINE_STEP};
    rounds->reconnect = (struct engine_event){.run = on_reconnect, .kind = ENGINE_STEP};
    if (rounds->fills_wal) {
        append_to_wal(
            nemesis, nemesis->journal->system->wal_segment_bytes / FILL_VALUE_BYTES - FILL_ROOM, 0);
    }
    set_after(nemesis, &rounds->turn, rounds->first_ns + 1);
}
