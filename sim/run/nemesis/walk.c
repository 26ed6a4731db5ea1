/* The quorum walk. The safety of consensus rests on the overlap of successive quorums. So only a
 * bare quorum runs and is connected. It serves for a while, and gives way to another that mostly
 * shares just one member with it, the pivot. The pivot has mostly just come back, and often fails
 * at one of its first file operations. Whatever it forgets is then lost to the whole cluster.
 *
 * A member is away by a step whose `for` is set when it returns, so a recording has only ordinary
 * faults. */
#include "impl.h"

#include "base/duration.h"
#include "base/macros.h"
#include "timeline/failpoints.h"

#define FRESH_PIVOT_PPM 800000
#define OVERLAP_PPM     200000 /* chance that another member of the last quorum stays */
#define RETRY_PPM       250000 /* chance that a failed pivot restarts in the same quorum */
#define BRIEF_PPM       200000 /* chance that a quorum serves for almost no time */
#define ELECTED_PPM     150000 /* chance that it gives way as soon as it has elected a leader */
#define LOOK_NS         (10 * MS_NS)
#define BRIEF_NS        (100 * MS_NS)

static int64_t now_of(const struct nemesis *nemesis)
{
    return journal_now(nemesis->journal);
}

static void enter(struct nemesis *nemesis, enum walk_stage stage, int64_t length_ns)
{
    nemesis->walk.stage = stage;
    nemesis->walk.stage_end_ns = now_of(nemesis) + length_ns;
}

/* Returns the voters that can be part of a quorum. */
static uint64_t started_voters(const struct nemesis *nemesis)
{
    const struct journal *journal = nemesis->journal;
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        bool votes = journal->newest.voter_count == 0 ? m->spec->listed
                                                      : config_votes(&journal->newest, m->id);
        set |= votes && m->ever_started ? bit(i) : 0;
    }
    return set;
}

static size_t quorum_size(const struct nemesis *nemesis)
{
    size_t voters = nemesis->journal->newest.voter_count;
    return oracle_quorum(voters != 0 ? voters : nemesis->scenario->listed_count);
}

/* Leaving and returning -------------------------------------------------------------------------*/

static struct step *add_open_step(struct nemesis *nemesis, enum action_kind kind, size_t *index)
{
    struct step *step = nemesis_step(nemesis, NEMESIS_CRASH, kind, index);
    int64_t until_ns = nemesis->scenario->until_ns;
    step->at = step->action.at = nemesis->scenario->walk.at;
    step->duration = (struct range){.present = true, .low = until_ns, .high = until_ns};
    return step;
}

static void end_open_step(struct nemesis *nemesis, size_t index, int64_t delay_ns)
{
    struct step_state *st = &nemesis->timeline->steps[index];
    int64_t end_ns = now_of(nemesis) + delay_ns + 1;
    if (engine_is_set(&st->undo)) {
        st->record->length_ns = end_ns - st->record->finished_ns;
        engine_set(nemesis->journal->engine, &st->undo, end_ns);
    }
}

static void send_away(struct nemesis *nemesis, size_t member)
{
    static const enum action_kind actions[WALK_EXITS] = {[WALK_CRASH] = ACTION_CRASH,
                                                         [WALK_POWER_OFF] = ACTION_POWER_OFF,
                                                         [WALK_ISOLATE] = ACTION_PARTITION};
    struct walk *walk = &nemesis->walk;
    enum action_kind kind = actions[nemesis_pick(nemesis, nemesis->scenario->walk.exits)];
    struct action *a = &add_open_step(nemesis, kind, &walk->steps[member])->action;
    if (kind == ACTION_PARTITION) {
        a->partition = PARTITION_ISOLATE;
        a->keep_clients = true;
        a->group_count = 1;
        a->groups = mem_zalloc(nemesis->mem, 1, sizeof(a->groups[0]));
    }
    nemesis_name(nemesis, kind == ACTION_PARTITION ? &a->groups[0] : &a->who, member);
    nemesis_after(nemesis, walk->steps[member], SIZE_MAX, 0);
    walk->away |= bit(member);
}

static void bring_back(struct nemesis *nemesis, uint64_t set)
{
    struct walk *walk = &nemesis->walk;
    for (uint64_t left = set & walk->away; left != 0; left &= left - 1) {
        size_t member = (size_t)__builtin_ctzll(left);
        size_t index = walk->steps[member];
        if (nemesis->scenario->steps[index].action.kind == ACTION_PARTITION &&
            nemesis_has_room(nemesis) && rng_chance(&nemesis->rng, 500000)) {
            reset_links_of(nemesis, member);
        }
        end_open_step(nemesis, index, US_NS);
    }
    walk->away &= ~set;
}

/* The failure of the pivot ----------------------------------------------------------------------*/

static void arm_trap(struct nemesis *nemesis)
{
    struct walk *walk = &nemesis->walk;
    uint32_t exits = nemesis->scenario->walk.exits & ~(1U << WALK_ISOLATE);
    bool loses_power = exits != 0 && nemesis_pick(nemesis, exits) == WALK_POWER_OFF;
    struct step *step =
        add_open_step(nemesis, loses_power ? ACTION_POWER_OFF : ACTION_CRASH, &walk->trap);
    nemesis_name(nemesis, &step->action.who, walk->pivot);
    wait_for_file_operation(nemesis, walk->trap, true);
    nemesis_after(nemesis, walk->trap, SIZE_MAX, 2 * US_NS);
}

static bool is_trap_reached(const struct nemesis *nemesis)
{
    const struct walk *walk = &nemesis->walk;
    return walk->trap != SIZE_MAX && engine_is_set(&nemesis->timeline->steps[walk->trap].undo) &&
           !nemesis->journal->members[walk->pivot].running;
}

static void disarm_trap(struct nemesis *nemesis)
{
    size_t index = nemesis->walk.trap;
    if (index != SIZE_MAX) {
        end_open_step(nemesis, index, 0);
        failpoint_step_withdraw(nemesis->timeline, index);
    }
    nemesis->walk.trap = SIZE_MAX;
}

/* The stages ------------------------------------------------------------------------------------*/

static uint64_t draw_quorum(struct nemesis *nemesis, uint64_t voters)
{
    const struct walk *walk = &nemesis->walk;
    uint64_t next = voters & bit(walk->pivot);
    while (next != voters && (size_t)__builtin_popcountll(next) < quorum_size(nemesis)) {
        uint64_t outside = voters & ~walk->quorum & ~next;
        bool overlaps = outside == 0 || rng_chance(&nemesis->rng, OVERLAP_PPM);
        uint64_t inside = voters & walk->quorum & ~next;
        next |= bit(nemesis_pick(nemesis, overlaps && inside != 0 ? inside : outside));
    }
    return next;
}

static void give_way(struct nemesis *nemesis)
{
    struct walk *walk = &nemesis->walk;
    uint64_t voters = started_voters(nemesis);
    disarm_trap(nemesis);
    walk->quorum = draw_quorum(nemesis, voters);
    uint64_t leaving = voters & ~walk->quorum & ~walk->away;
    for (; leaving != 0 && nemesis_has_room(nemesis); leaving &= leaving - 1) {
        send_away(nemesis, (size_t)__builtin_ctzll(leaving));
    }
    /* Removed members are no part of the walk. */
    bring_back(nemesis, ~voters);
    int64_t most_ns = MAX(nemesis->scenario->walk.duration.high / 4, 2 * MS_NS);
    enter(nemesis, WALK_WAITING, draw_magnitude(&nemesis->rng, MS_NS, most_ns));
}

static void form_quorum(struct nemesis *nemesis)
{
    struct walk *walk = &nemesis->walk;
    const struct walk_spec *spec = &nemesis->scenario->walk;
    struct rng *rng = &nemesis->rng;
    uint64_t fresh = walk->quorum & walk->away;
    bool is_fresh = fresh != 0 && rng_chance(rng, FRESH_PIVOT_PPM);
    walk->pivot = walk->quorum != 0 ? nemesis_pick(nemesis, is_fresh ? fresh : walk->quorum) : 0;
    bring_back(nemesis, walk->quorum);
    if (is_fresh && nemesis_has_room(nemesis) && rng_chance(rng, spec->file_ops_ppm)) {
        arm_trap(nemesis);
    }
    walk->ends_at_election = rng_chance(rng, ELECTED_PPM);
    enter(nemesis, WALK_FORMING, spec->patience_ns);
}

static bool has_formed(const struct nemesis *nemesis)
{
    uint64_t quorum = nemesis->walk.quorum & started_voters(nemesis);
    size_t leader = journal_leader(nemesis->journal);
    return leader != SIZE_MAX && (nemesis->walk.away & bit(leader)) == 0 &&
           members_have_joined(nemesis->timeline, quorum);
}

static void serve(struct nemesis *nemesis)
{
    const struct range *length = &nemesis->scenario->walk.duration;
    struct rng *rng = &nemesis->rng;
    bool is_brief = rng_chance(rng, BRIEF_PPM);
    enter(nemesis, WALK_SERVING,
          is_brief ? draw_magnitude(rng, MS_NS, BRIEF_NS)
                   : rng_range(rng, length->low, length->high));
}

static void advance(struct nemesis *nemesis)
{
    struct walk *walk = &nemesis->walk;
    if (is_trap_reached(nemesis)) {
        walk->steps[walk->pivot] = walk->trap;
        walk->away |= bit(walk->pivot);
        walk->trap = SIZE_MAX;
        bool retries = rng_chance(&nemesis->rng, RETRY_PPM);
        enter(nemesis, retries ? WALK_WAITING : WALK_SERVING,
              draw_magnitude(&nemesis->rng, MS_NS, BRIEF_NS));
    } else if (walk->stage == WALK_FORMING && has_formed(nemesis)) {
        serve(nemesis);
    } else if (now_of(nemesis) < walk->stage_end_ns) {
        return;
    } else if (walk->stage == WALK_WAITING) {
        form_quorum(nemesis);
    } else if (walk->stage == WALK_FORMING && !journal_can(nemesis->journal, SEES_ROLES)) {
        serve(nemesis);
    } else {
        give_way(nemesis);
    }
}

static void set_look(struct nemesis *nemesis)
{
    struct walk *walk = &nemesis->walk;
    int64_t at_ns = MIN(walk->stage_end_ns, now_of(nemesis) + LOOK_NS);
    engine_set(nemesis->journal->engine, &walk->look, MAX(at_ns, now_of(nemesis) + 4 * US_NS));
}

static void on_look(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, walk.look);
    if (nemesis->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (nemesis_is_calm(nemesis)) {
        disarm_trap(nemesis);
        bring_back(nemesis, UINT64_MAX);
        return;
    }
    advance(nemesis);
    set_look(nemesis);
}

void walk_note_election(struct nemesis *nemesis)
{
    struct walk *walk = &nemesis->walk;
    if (engine_is_set(&walk->look) && walk->stage == WALK_FORMING && walk->ends_at_election) {
        enter(nemesis, WALK_SERVING, rng_range(&nemesis->rng, 0, nemesis_round_ns(nemesis)));
        set_look(nemesis);
    }
}

void walk_begin(struct nemesis *nemesis)
{
    struct walk *walk = &nemesis->walk;
    uint64_t voters = started_voters(nemesis);
    if (!nemesis->scenario->walk.present) {
        return;
    }
    *walk = (struct walk){.look = {.run = on_look, .kind = ENGINE_STEP},
                          .quorum = voters,
                          .pivot = voters != 0 ? nemesis_pick(nemesis, voters) : 0,
                          .trap = SIZE_MAX};
    enter(nemesis, WALK_SERVING, rng_range(&nemesis->rng, 0, nemesis->scenario->walk.duration.low));
    set_look(nemesis);
}
