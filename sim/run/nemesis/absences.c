/* Takes a member away for so long that it misses entries, or a snapshot's worth of them. */
#include "impl.h"

#include "base/duration.h"
#include "target/target.h"

static void on_restart_others(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, rounds.restart_others);
    uint64_t others = journal_running(nemesis->journal) & ~nemesis->rounds.absent;
    if (rounds_may_act(nemesis) && others != 0) {
        restart_members(nemesis, ACTION_CRASH, others, SIZE_MAX, 0);
    }
}

static void on_reconnect(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, rounds.reconnect);
    for (uint64_t left = nemesis->rounds.absent; left != 0 && rounds_may_act(nemesis);
         left &= left - 1) {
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
    step->duration = range_between(away_ns, away_ns);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
    return step;
}

void absence_drop_entries(struct nemesis *nemesis)
{
    if (needs_restart_to_compact(nemesis)) {
        nemesis_set_after(nemesis, &nemesis->rounds.restart_others, 0);
    }
}

void absence_end_process(struct nemesis *nemesis, size_t member, enum action_kind how,
                         int64_t away_ns)
{
    nemesis_name(nemesis, &add_absence(nemesis, how, away_ns)->action.who, member);
}

/* Cuts the member off; in a larger cluster often with another, which it still reaches. */
void absence_cut_off(struct nemesis *nemesis, size_t member, bool is_alone, int64_t away_ns)
{
    struct rng *rng = &nemesis->rng;
    uint64_t others = journal_running(nemesis->journal) & ~bit(member);
    struct action *a = &add_absence(nemesis, ACTION_PARTITION, away_ns)->action;
    if (!is_alone && __builtin_popcountll(others) >= 3 && rng_chance(rng, 500000)) {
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
    if (rounds_can_inject(nemesis, NEMESIS_LINK) && rng_chance(rng, 700000)) {
        nemesis_set_after(nemesis, &nemesis->rounds.reconnect, away_ns - 2 * MS_NS);
    }
}

bool absence_can_hold(const struct nemesis *nemesis)
{
    return journal_can(nemesis->journal, HAS_FAILPOINTS) &&
           nemesis->journal->system->has_known_layout;
}

/* Pauses the thread that commits the member's database. The member still votes and appends, but
 * applies no entries. */
void absence_hold(struct nemesis *nemesis, size_t member, int64_t away_ns)
{
    struct action *a = &add_absence(nemesis, ACTION_HOLD, away_ns)->action;
    nemesis_name(nemesis, &a->who, member);
    a->failpoint = (struct failpoint){.op = FILE_OP_SYNC, .file = FILES_OF_DATABASE, .nth = 1};
}

bool absences_are_moves(const struct nemesis *nemesis)
{
    return rounds_can_inject(nemesis, NEMESIS_MEMBERSHIP) &&
           (nemesis->rounds.all[NEMESIS_MEMBERSHIP].variants & 1U << DRAW_MOVE) != 0;
}

/* A member whose move is left half done could never get a snapshot. */
static void on_move(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, rounds.move);
    if (rounds_may_act(nemesis)) {
        move_continue(nemesis);
    }
    if (nemesis->journal->phase == RUN_TIMELINE) {
        nemesis_set_after(nemesis, event, nemesis->rounds.unit_ns);
    }
}

void absence_draw(struct nemesis *nemesis)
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
    int64_t fifths = rng_range(rng, 0, 4);
    if (absences_are_moves(nemesis) &&
        move_slowly(nemesis, member, away_ns + 2 * rounds->unit_ns)) {
        nemesis->change = nemesis->move.last;
    } else if (fifths == 0 && absence_can_hold(nemesis)) {
        absence_hold(nemesis, member, away_ns);
    } else if (fifths <= 1) {
        absence_end_process(nemesis, member, ACTION_CRASH, away_ns);
    } else {
        absence_cut_off(nemesis, member, false, away_ns);
    }
    /* The others get enough writes for a snapshot, even if the clients send few. They are done with
     * those and with their restart before the member returns, so no new entry helps it catch up. */
    if (nemesis->journal->system->has_grpc_clients && rng_chance(rng, 500000)) {
        size_t other = nemesis_pick(nemesis, journal_running(nemesis->journal) & ~rounds->absent);
        send_writes(nemesis, other, ONE_OF(rng, 10, 24), away_ns - 4 * rounds->unit_ns);
    }
    if (rng_chance(rng, needs_restart_to_compact(nemesis) ? 700000 : 200000)) {
        nemesis_set_after(nemesis, &rounds->restart_others, away_ns - 3 * rounds->unit_ns);
    }
}

void absences_begin(struct nemesis *nemesis)
{
    struct rounds *rounds = &nemesis->rounds;
    rounds->restart_others = (struct engine_event){.run = on_restart_others, .kind = ENGINE_STEP};
    rounds->reconnect = (struct engine_event){.run = on_reconnect, .kind = ENGINE_STEP};
    if (absences_are_moves(nemesis)) {
        rounds->move = (struct engine_event){.run = on_move, .kind = ENGINE_STEP};
        nemesis_set_after(nemesis, &rounds->move, rounds->unit_ns);
    }
}
