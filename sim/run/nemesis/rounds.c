/* The rounds of `swarm: consensus`. Each has three parts, which are drawn independently:
 *
 *   the opening  may take a minority away for most of the attack, so that it misses what follows;
 *   the attack   injects the round's few kinds of faults, each at a pace and a length of its own;
 *   the closing  makes harm visible: a restart shows what is not durable, and a fault that lasts
 *                through the respite shows whether the remaining quorum can serve. */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

#define FILL_VALUE_BYTES 1000000
#define FILL_ROOM        3 /* such values still fit into the WAL file when the attack begins */

/* Faults of these kinds can last, and then take a member or a link away. */
#define LASTING_KINDS                                                      \
    (1U << NEMESIS_CRASH | 1U << NEMESIS_POWER_OFF | 1U << NEMESIS_PAUSE | \
     1U << NEMESIS_PARTITION | 1U << NEMESIS_LINK | 1U << NEMESIS_DISK)

bool rounds_may_act(const struct nemesis *nemesis)
{
    return nemesis->journal->phase == RUN_TIMELINE && !nemesis->older &&
           nemesis_has_room(nemesis) && journal_running(nemesis->journal) != 0;
}

/* The WAL ---------------------------------------------------------------------------------------*/

/* The values are in a branch that is not taken, so that they fill the WAL but not the database. */
static void append_to_wal(struct nemesis *nemesis, uint64_t values, int64_t delay_ns)
{
    size_t index;
    nemesis_step(nemesis, NEMESIS_COMMANDS, ACTION_CTL, &index);
    scenario_step_calls(
        nemesis->scenario, index,
        text_printf(nemesis->journal->mem,
                    "{Txn: {failure: [{request_put: {key: fill, value: {bytes: %d}}}]}, times: "
                    "%llu, at-once: 2, timeout: 1s}",
                    FILL_VALUE_BYTES, (unsigned long long)values),
        nemesis->mem);
    nemesis_after(nemesis, index, SIZE_MAX, delay_ns);
}

/* The opening -----------------------------------------------------------------------------------*/

static bool wants_absence(struct nemesis *nemesis)
{
    bool is_first = nemesis->rounds.begun == 1;
    if (__builtin_popcountll(journal_running(nemesis->journal)) < 3 ||
        nemesis->scenario->walk.present) {
        return false;
    }
    return (is_first && (absences_are_moves(nemesis) || nemesis->rounds.load == LOAD_FLOOD)) ||
           rng_chance(&nemesis->rng, 500000);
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
    if (!rounds_can_inject(nemesis, kind)) {
        return;
    }
    *spec = nemesis->rounds.all[kind];
    spec->variants = round->variants[kind];
    spec->aims = (uint32_t)draw_few(rng, spec->aims, (size_t)ONE_OF(rng, 0, 0, 3, 6));
    spec->file_ops_ppm = spec->file_ops_ppm / 2 * (uint32_t)ONE_OF(rng, 0, 1, 3);
    int64_t most_ns = ONE_OF(rng, unit_ns / 4, 2 * unit_ns, 4 * unit_ns, 4 * unit_ns, 8 * unit_ns);
    spec->duration = range_between(most_ns < unit_ns ? MS_NS : most_ns / 8, most_ns);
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
    if (!rounds_may_act(nemesis)) {
        return;
    }
    if (rounds->load == LOAD_FILLS_WAL) {
        append_to_wal(nemesis, FILL_ROOM + 2, rng_range(&nemesis->rng, 0, rounds->unit_ns));
    } else if (wants_absence(nemesis)) {
        absence_draw(nemesis);
    }
}

/* The closing -----------------------------------------------------------------------------------*/

static void draw_lasting_fault(struct nemesis *nemesis)
{
    static const uint32_t brief[NEMESIS_KINDS] = {
        [NEMESIS_CRASH] = ~(1U << CRASH_ONCE), [NEMESIS_PARTITION] = 1U << CUT_FLAPPING};
    uint64_t kinds = 0;
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        kinds |= rounds_can_inject(nemesis, kind) ? bit(kind) & LASTING_KINDS : 0;
    }
    enum nemesis_kind kind = (enum nemesis_kind)nemesis_pick(nemesis, kinds);
    struct nemesis_spec *spec = &nemesis->scenario->nemesis[kind];
    spec->variants = nemesis->rounds.all[kind].variants & ~brief[kind];
    spec->file_ops_ppm = 0;
    int64_t length_ns = nemesis->age.restart_ns != 0 ? nemesis->age.quiet_ns - nemesis->attack_ns
                                                     : nemesis->respite_ns;
    spec->duration = range_between(length_ns / 10 * 9, length_ns);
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
                        rounds_can_inject(nemesis, NEMESIS_POWER_OFF) ? ACTION_POWER_OFF
                                                                      : ACTION_CRASH,
                        rng_chance(rng, 500000) ? running : draw_most(rng, running), SIZE_MAX, 0);
    }
}

static void end_attack(struct nemesis *nemesis)
{
    int64_t tenths = rng_range(&nemesis->rng, 0, 9);
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        nemesis_set_pace(nemesis, kind, 0);
    }
    if (rounds_may_act(nemesis) && (tenths < 2 || nemesis->rounds.load == LOAD_FILLS_WAL)) {
        draw_restart(nemesis);
    } else if (rounds_may_act(nemesis) && tenths < 7) {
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
        nemesis_set_after(nemesis, event, nemesis->respite_ns);
    } else if (nemesis->rounds.begun < nemesis->rounds.count) {
        begin_attack(nemesis);
        nemesis_set_after(nemesis, event, nemesis->attack_ns);
    }
}

void rounds_begin(struct nemesis *nemesis)
{
    struct rounds *rounds = &nemesis->rounds;
    if (!nemesis_has_rounds(nemesis)) {
        return;
    }
    rounds->turn = (struct engine_event){.run = on_turn, .kind = ENGINE_STEP};
    if (rounds->load == LOAD_FILLS_WAL) {
        append_to_wal(
            nemesis, nemesis->journal->system->wal_segment_bytes / FILL_VALUE_BYTES - FILL_ROOM, 0);
    }
    ageing_begin(nemesis);
    absences_begin(nemesis);
    if (nemesis->scenario->has_drills) {
        drills_begin(nemesis);
    } else {
        nemesis_set_after(nemesis, &rounds->turn, rounds->first_ns + 1);
    }
}
