/* The trait slow-catch-up: again and again, a follower misses so many entries that it needs a
 * snapshot, returns with a slow disk, and the leader changes while it catches up. Otherwise only a
 * few milliseconds lie between the offer of a snapshot and its last key, so that hardly anything
 * else happens meanwhile. */
#include "impl.h"

#include "base/duration.h"

#define WRITES         8 /* enough for a snapshot, with the flags of this trait */
#define LEADER_CHANGES 3 /* while one follower catches up */
#define DISK_REQUESTS  8 /* about so many of the slow disk lie between two changes */

/* True if the scenario has this variant of a kind of fault, even if the focus has left it out. */
static bool allows(const struct nemesis *nemesis, enum nemesis_kind kind, unsigned variant)
{
    return nemesis_allows(nemesis, kind) &&
           (nemesis->journal->given->nemesis[kind].variants & bit(variant)) != 0;
}

bool draw_slow_catch_up(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    enum focus_kind focus = nemesis->journal->drawn.focus;
    if ((focus != FOCUS_MEDIUM && focus != FOCUS_NARROW) || s->listed_count < 3 ||
        !allows(nemesis, NEMESIS_CRASH, CRASH_ONCE) ||
        !allows(nemesis, NEMESIS_DISK, DISK_FAULT_SLOW) ||
        !allows(nemesis, NEMESIS_MEMBERSHIP, DRAW_TRANSFER)) {
        return false;
    }
    nemesis->catch_up.disk_ns = ONE_OF(rng, 20, 40) * MS_NS;
    swarm_set_flag(nemesis, "snapshot-count", "5");
    swarm_set_flag(nemesis, "experimental-snapshot-catchup-entries", "1");
    return true;
}

static void take_away(struct nemesis *nemesis, size_t leader)
{
    uint64_t followers = journal_running(nemesis->journal) & ~bit(leader);
    if (followers != 0) {
        nemesis->catch_up.member = nemesis_target(nemesis, followers);
        nemesis->catch_up.is_away = true;
        restart_members(nemesis, ACTION_CRASH, bit(nemesis->catch_up.member), SIZE_MAX, 0);
        send_writes(nemesis, leader, WRITES, MS_NS);
    }
}

static void slow_down_disk(struct nemesis *nemesis)
{
    const struct catch_up *self = &nemesis->catch_up;
    int64_t length_ns = (LEADER_CHANGES + 1) * DISK_REQUESTS * self->disk_ns;
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_DISK, ACTION_DISK, &index);
    struct disk_fault_spec *spec =
        disk_action_edit(&step->action.disk, DISK_FAULT_SLOW, nemesis->mem);
    *spec = (struct disk_fault_spec){
        .present = true, .at = step->at, .fault = draw_disk_fault(&nemesis->rng, DISK_FAULT_SLOW)};
    spec->fault.high_ns = 2 * self->disk_ns;
    step->duration = range_between(length_ns, length_ns);
    nemesis_name(nemesis, &step->action.who, self->member);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

/* After the writes, the next leader offers another snapshot than this one. */
static void change_leader(struct nemesis *nemesis, size_t leader)
{
    uint64_t others = journal_running(nemesis->journal) & ~bit(leader);
    others &= ~bit(nemesis->catch_up.member);
    if (others != 0) {
        send_writes(nemesis, leader, WRITES, 0);
        change_draw_command(nemesis, "move-leader", nemesis_pick(nemesis, others));
    }
}

static void on_next(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, catch_up.next);
    struct catch_up *self = &nemesis->catch_up;
    size_t leader = journal_leader(nemesis->journal);
    if (nemesis->journal->phase != RUN_TIMELINE || !nemesis_has_room(nemesis)) {
        return;
    }
    int64_t pause_ns = rng_range(&nemesis->rng, 1, 2 * DISK_REQUESTS) * self->disk_ns;
    nemesis_set_after(nemesis, event, pause_ns);
    if (leader == SIZE_MAX || !nemesis_may_attack(nemesis)) {
        return;
    }
    if (self->changes_left > 0) {
        self->changes_left--;
        change_leader(nemesis, leader);
    } else if (!self->is_away) {
        take_away(nemesis, leader);
    }
}

void catch_up_begin(struct nemesis *nemesis)
{
    struct catch_up *self = &nemesis->catch_up;
    if (self->disk_ns != 0) {
        self->next.run = on_next;
        self->next.kind = ENGINE_STEP;
        nemesis_set_after(nemesis, &self->next, self->disk_ns);
    }
}

void catch_up_note_start(struct nemesis *nemesis, size_t member)
{
    struct catch_up *self = &nemesis->catch_up;
    if (!self->is_away || member != self->member) {
        return;
    }
    self->is_away = false;
    if (nemesis_has_room(nemesis) && nemesis_may_attack(nemesis)) {
        self->changes_left = LEADER_CHANGES;
        slow_down_disk(nemesis);
    }
}
