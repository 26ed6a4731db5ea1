/* The rounds of `swarm: consensus`. Each has three parts, which are drawn independently:
 *
 *   the opening  may take a minority away for most of the attack, so that it misses what follows;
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
    uint64_t others = journal_running(nemesis->journal) & ~nemesis->rounds.absent;
    if (may_act(nemesis) && others != 0) {
        restart_members(nemesis, ACTION_CRASH, others, SIZE_MAX, 0);
    }
}

static void on_reconnect(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, rounds.reconnect);
    for (uint64_t left = nemesis->rounds.absent; left != 0 && may_act(nemesis); left &= left - 1) {
        reset_links_of(nemesis, (size_t)__builtin_ctzll(left));
    }
}

/* True if members drop the entries before their snapshot only when they restart. */
static bool needs_restart_to_compact(const struct nemesis *nemesis)
{
    const struct target *target = nemesis->journal->options.target;
    return target != NULL &&
           target_ignores(target, slice_str("experimental-snapshot-catchup-entries"));
}

static struct step *add_absence(struct nemesis *nemesis, enum action_kind how, int64_t away_ns)
{
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_PARTITION, how, &index);
    step->duration = between(away_ns, away_ns);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
    return step;
}

/* Cuts the member off; in a larger cluster often with another, which it still reaches. */
static void cut_off(struct nemesis *nemesis, size_t member, int64_t away_ns)
{
    struct rng *rng = &nemesis->rng;
    uint64_t others = journal_running(nemesis->journal) & ~bit(member);
    struct action *a = &add_absence(nemesis, ACTION_PARTITION, away_ns)->action;
    if (__builtin_popcountll(others) >= 3 && rng_chance(rng, 500000)) {
        /* The last member is the newest, and so most likely a learner. */
        size_t newest = (size_t)(63 - __builtin_clzll(others));
        nemesis->rounds.absent |=
            bit(rng_chance(rng, 500000) ? newest : nemesis_pick(nemesis, others));
    }
    a->partition = PARTITION_GROUPS;
    a->keep_clients = true;
    a->group_count = 2;
    a->groups = mem_zalloc(nemesis->mem, 2, sizeof(a->groups[0]));
    nemesis_name_all(nemesis, &a->groups[0], others & ~nemesis->rounds.absent);
    nemesis_name_all(nemesis, &a->groups[1], nemesis->rounds.absent);
    if (member == journal_leader(nemesis->journal) && rng_chance(rng, 800000)) {
        send_burst(nemesis, member);
    }
    /* Otherwise the messages that have waited in the connections arrive. */
    if (can_inject(nemesis, NEMESIS_LINK) && rng_chance(rng, 700000)) {
        set_after(nemesis, &nemesis->rounds.reconnect, away_ns - 2 * MS_NS);
    }
}

/* Pauses the thread that commits the member's database. The member goes on taking part in Raft, but
 * applies no entries. */
static void hold_state_machine(struct nemesis *nemesis, size_t member, int64_t away_ns)
{
    struct action *a = &add_absence(nemesis, ACTION_HOLD, away_ns)->action;
    nemesis_name(nemesis, &a->who, member);
    a->failpoint = (struct failpoint){.op = FILE_OP_SYNC, .file = FILES_OF_DATABASE, .nth = 1};
}

static bool members_move(const struct nemesis *nemesis)
{
    return can_inject(nemesis, NEMESIS_MEMBERSHIP) &&
           (nemesis->rounds.all[NEMESIS_MEMBERSHIP].variants & 1U << DRAW_MOVE) != 0;
}

/* A member whose move is left half done could never get a snapshot. */
static void on_move(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, rounds.move);
    if (may_act(nemesis)) {
        move_continue(nemesis);
    }
    if (nemesis->journal->phase == RUN_TIMELINE) {
        set_after(nemesis, event, nemesis->rounds.unit_ns);
    }
}

static void draw_absence(struct nemesis *nemesis)
{
    struct rounds *rounds = &nemesis->rounds;
    struct rng *rng = &nemesis->rng;
    size_t leader = journal_leader(nemesis->journal);
    int64_t tenths = ONE_OF(rng, 4, 6, 8, 12);
    int64_t away_ns = MAX(nemesis->attack_ns / 10 * tenths, 7 * rounds->unit_ns);
    bool leads = leader != SIZE_MAX && rng_chance(rng, 400000);
    size_t member = leads ? leader : nemesis_pick(nemesis, journal_running(nemesis->journal));
    nemesis->target = member;
    rounds->absent = bit(member);
    bool can_hold =
        journal_can(nemesis->journal, HAS_FAILPOINTS) && nemesis->journal->system->has_known_layout;
    int64_t fifths = rng_range(rng, 0, 4);
    if (members_move(nemesis) && move_slowly(nemesis, member, away_ns + 2 * rounds->unit_ns)) {
        nemesis->change = nemesis->move.last;
    } else if (fifths == 0 && can_hold) {
        hold_state_machine(nemesis, member, away_ns);
    } else if (fifths <= 1) {
        nemesis_name(nemesis, &add_absence(nemesis, ACTION_CRASH, away_ns)->action.who, member);
    } else {
        cut_off(nemesis, member, away_ns);
    }
    /* The others get enough writes for a snapshot, even if the clients send few. They are done with
     * those and with their restart before the member returns, so no new entry helps it catch up. */
    if (nemesis->journal->system->has_grpc_clients && rng_chance(rng, 500000)) {
        size_t other = nemesis_pick(nemesis, journal_running(nemesis->journal) & ~rounds->absent);
        send_writes(nemesis, other, ONE_OF(rng, 10, 24), away_ns - 4 * rounds->unit_ns);
    }
    if (rng_chance(rng, needs_restart_to_compact(nemesis) ? 700000 : 200000)) {
        set_after(nemesis, &rounds->restart_others, away_ns - 3 * rounds->unit_ns);
    }
}

static bool wants_absence(struct nemesis *nemesis)
{
    bool is_first = nemesis->rounds.begun == 1;
    if (__builtin_popcountll(journal_running(nemesis->journal)) < 3 ||
        nemesis->scenario->walk.present) {
        return false;
    }
    return (is_first && (members_move(nemesis) || nemesis->rounds.load == LOAD_FLOOD)) ||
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
    if (rounds->load == LOAD_FILLS_WAL) {
        append_to_wal(nemesis, FILL_ROOM + 2, rng_range(&nemesis->rng, 0, rounds->unit_ns));
    } else if (wants_absence(nemesis)) {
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
    if (may_act(nemesis) && (tenths < 2 || nemesis->rounds.load == LOAD_FILLS_WAL)) {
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
    if (rounds->load == LOAD_FILLS_WAL) {
        append_to_wal(
            nemesis, nemesis->journal->system->wal_segment_bytes / FILL_VALUE_BYTES - FILL_ROOM, 0);
    }
    if (members_move(nemesis)) {
        rounds->move = (struct engine_event){.run = on_move, .kind = ENGINE_STEP};
        set_after(nemesis, &rounds->move, rounds->unit_ns);
    }
    set_after(nemesis, &rounds->turn, rounds->first_ns + 1);
}
