/* The two faults of a drill. The first hits its subject. The second, the setback, waits for a step
 * of the recovery, so that members act on a state that is only half rebuilt. */
#include "drills.h"

#include "base/duration.h"

#define ALL_PPM       1000000
#define HEARTBEATS    (1U << MSG_HEARTBEAT | 1U << MSG_HEARTBEAT_RESPONSE)
#define NARROW_UNITS  10 /* that a large snapshot needs on a narrow link */
#define STRIKES_AGAIN 3  /* an interrupted snapshot is sent again, and can be interrupted again */

void drill_inject(struct nemesis *nemesis, enum nemesis_kind kind, uint32_t variants, size_t victim,
                  int64_t length_ns)
{
    struct nemesis_spec *spec = &nemesis->scenario->nemesis[kind];
    if (!rounds_can_inject(nemesis, kind) || !rounds_may_act(nemesis)) {
        return;
    }
    *spec = nemesis->rounds.all[kind];
    spec->mean_ns = 0;
    spec->variants &= variants;
    spec->file_ops_ppm = 0;
    spec->duration = range_between(length_ns, length_ns);
    spec->worst.messages = 0;         /* disturb_messages has those */
    spec->worst.bytes_per_second = 0; /* it turns off deadlines for the rest of the run */
    if (spec->variants == 0 && nemesis->rounds.all[kind].variants != 0) {
        return;
    }
    nemesis->target = victim;
    nemesis->again_ppm = ALL_PPM;
    nemesis->rounds.is_attacking = true;
    nemesis_inject(nemesis, kind, victim);
    nemesis->rounds.is_attacking = false;
}

/* The first fault -------------------------------------------------------------------------------*/

enum fault_row {
    FAULT_NONE = NEMESIS_KINDS, /* the rows before it are the kinds of the table */
    FAULT_CUT_OFF,
    FAULT_LOST_MESSAGES,
    FAULT_LATE_MESSAGES,
    FAULT_STATE_MACHINE,
    FAULT_ROWS
};

/* Changes, commands and recoveries are the operations of a drill, and not its faults. */
static const uint8_t any_fault[FAULT_ROWS] = {
    [NEMESIS_CRASH] = 5,      [NEMESIS_POWER_OFF] = 2,   [NEMESIS_PAUSE] = 1,
    [NEMESIS_PARTITION] = 2,  [NEMESIS_LINK] = 1,        [NEMESIS_DISK] = 3,
    [NEMESIS_CLOCK] = 1,      [NEMESIS_CPU] = 1,         [FAULT_NONE] = 3,
    [FAULT_CUT_OFF] = 5,      [FAULT_LOST_MESSAGES] = 5, [FAULT_LATE_MESSAGES] = 2,
    [FAULT_STATE_MACHINE] = 1};

/* Some kinds of work change what a member goes through only together with these faults. */
static const uint8_t before_snapshot[FAULT_ROWS] = {[NEMESIS_CRASH] = 1, [FAULT_CUT_OFF] = 1};
static const uint8_t in_stream[FAULT_ROWS] = {
    [FAULT_LATE_MESSAGES] = 3, [FAULT_LOST_MESSAGES] = 1, [NEMESIS_DISK] = 1};
static const uint8_t in_flood[FAULT_ROWS] = {[FAULT_LOST_MESSAGES] = 3, [NEMESIS_PAUSE] = 1};

static size_t choose_fault(const struct drill *drill)
{
    switch (drill->work) {
    case DRILL_SNAPSHOT: return drill_choose(drill, "fault", before_snapshot, FAULT_ROWS);
    case DRILL_STREAM: return drill_choose(drill, "fault", in_stream, FAULT_ROWS);
    case DRILL_FLOOD: return drill_choose(drill, "fault", in_flood, FAULT_ROWS);
    default: return drill_choose(drill, "fault", any_fault, FAULT_ROWS);
    }
}

/* Returns the message types that a link fault affects. Most draws leave out heartbeats: an election
 * or a reconnection would resend the lost messages, and hide a missing retry. */
static uint32_t draw_messages(struct nemesis *nemesis)
{
    uint32_t all = nemesis->rounds.all[NEMESIS_LINK].worst.messages;
    switch (rng_below(&nemesis->rng, 6)) {
    case 0: return (uint32_t)draw_most(&nemesis->rng, all);
    case 1: return (uint32_t)draw_few(&nemesis->rng, all, 3);
    default: return all & ~HEARTBEATS;
    }
}

/* Loses or delays messages to the subject, from it, or both. */
static void disturb_messages(struct nemesis *nemesis, const struct drill *drill, bool loses)
{
    struct rng *rng = &nemesis->rng;
    uint64_t subject = bit(drill->subject);
    uint64_t others = journal_running(nemesis->journal) & ~subject;
    int64_t way = rng_range(rng, 0, 2);
    size_t index;
    if (others == 0) {
        return;
    }
    struct step *step =
        link_step_add(nemesis, way == 0 ? subject : others, way == 0 ? others : subject, &index);
    struct net_fault *fault = &step->action.link.fault;
    step->duration = range_between(drill->away_ns, drill->away_ns);
    step->action.link.both = way == 2;
    fault->messages = draw_messages(nemesis);
    if (drill->work == DRILL_FLOOD) { /* a single response would end the flood's effect */
        fault->messages = nemesis->rounds.all[NEMESIS_LINK].worst.messages & ~HEARTBEATS;
        fault->loss_ppm = ALL_PPM;
    } else if (loses) {
        fault->loss_ppm = (uint32_t)ONE_OF(rng, ALL_PPM / 2, ALL_PPM, ALL_PPM, ALL_PPM);
    } else {
        int64_t unit_ms = nemesis->rounds.unit_ns / MS_NS;
        fault->delay_max_ns = ONE_OF(rng, unit_ms / 4, unit_ms, unit_ms, 4 * unit_ms) * MS_NS;
        fault->delay_min_ns = rng_chance(rng, 200000) ? fault->delay_max_ns : 0;
    }
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

static bool is_possible(const struct nemesis *nemesis, size_t row)
{
    switch (row) {
    case FAULT_NONE:
    case FAULT_CUT_OFF: return true;
    case FAULT_LOST_MESSAGES:
    case FAULT_LATE_MESSAGES: return nemesis->rounds.all[NEMESIS_LINK].worst.messages != 0;
    case FAULT_STATE_MACHINE: return absence_can_hold(nemesis);
    default: return rounds_can_inject(nemesis, (enum nemesis_kind)row);
    }
}

void drill_begin_fault(struct nemesis *nemesis, struct drill *drill)
{
    size_t row = choose_fault(drill);
    row = is_possible(nemesis, row) ? row : FAULT_CUT_OFF;
    bool is_alone = journal_running(nemesis->journal) == bit(drill->subject);
    bool needs_links = row == NEMESIS_PARTITION || row == NEMESIS_LINK || row == FAULT_CUT_OFF ||
                       row == FAULT_LOST_MESSAGES || row == FAULT_LATE_MESSAGES;
    if (is_alone && needs_links) {
        row = NEMESIS_CRASH;
    }
    nemesis->rounds.absent = bit(drill->subject);
    drill->is_absent = row <= NEMESIS_PAUSE || row == FAULT_CUT_OFF;
    switch (row) {
    case FAULT_NONE: break;
    case FAULT_CUT_OFF:
        absence_cut_off(nemesis, drill->subject, drill->work == DRILL_SNAPSHOT, drill->away_ns);
        break;
    case FAULT_LOST_MESSAGES: disturb_messages(nemesis, drill, true); break;
    case FAULT_LATE_MESSAGES: disturb_messages(nemesis, drill, false); break;
    case FAULT_STATE_MACHINE: absence_hold(nemesis, drill->subject, drill->away_ns); break;
    case NEMESIS_CRASH:
    case NEMESIS_POWER_OFF: {
        bool stops = row == NEMESIS_CRASH && rng_chance(&nemesis->rng, 400000);
        absence_end_process(nemesis, drill->subject,
                            stops                  ? ACTION_STOP
                            : row == NEMESIS_CRASH ? ACTION_CRASH
                                                   : ACTION_POWER_OFF,
                            drill->away_ns);
        break;
    }
    default:
        drill_inject(nemesis, (enum nemesis_kind)row, UINT32_MAX, drill->subject, drill->away_ns);
    }
}

/* The setback -----------------------------------------------------------------------------------*/

static enum action_kind draw_ending(struct nemesis *nemesis)
{
    bool loses_power =
        rounds_can_inject(nemesis, NEMESIS_POWER_OFF) && rng_chance(&nemesis->rng, 500000);
    return loses_power ? ACTION_POWER_OFF : ACTION_CRASH;
}

static void end_at_file_operation(struct nemesis *nemesis, const struct drill *drill)
{
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_CRASH, draw_ending(nemesis), &index);
    step->duration = range_between(5 * MS_NS, nemesis->rounds.unit_ns);
    nemesis_name(nemesis, &step->action.who, drill->victim);
    wait_for_file_operation(nemesis, index, drill->work != DRILL_SNAPSHOT);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

static void fail_disk(struct nemesis *nemesis, const struct drill *drill)
{
    drill_inject(nemesis, NEMESIS_DISK, 1U << DISK_FAULT_FAIL, drill->victim,
                 3 * nemesis->rounds.unit_ns);
}

/* The victim stays away until the subject is back, and the others have had time for an election. */
static void take_away(struct nemesis *nemesis, const struct drill *drill)
{
    int64_t left_ns = MAX(drill->return_ns - journal_now(nemesis->journal), 0);
    int64_t away_ns = left_ns + ONE_OF(&nemesis->rng, 1, 5, 5) * nemesis->rounds.unit_ns;
    if (rng_chance(&nemesis->rng, 500000)) {
        absence_end_process(nemesis, drill->victim, draw_ending(nemesis), away_ns);
    } else {
        drill_inject(nemesis, NEMESIS_PARTITION, 1U << PARTITION_ISOLATE, drill->victim, away_ns);
    }
}

/* Ends one side of a transfer, or only its connection. */
static void break_transfer(struct nemesis *nemesis, const struct drill *drill)
{
    int64_t way = rng_range(&nemesis->rng, 0, 3);
    if (way == 0) {
        reset_links_of(nemesis, drill->subject);
    } else {
        restart_members(nemesis, ACTION_CRASH, bit(way == 1 ? drill->subject : drill->victim),
                        SIZE_MAX, 0);
    }
}

static void narrow_links(struct nemesis *nemesis, const struct drill *drill)
{
    int64_t unit_ns = nemesis->rounds.unit_ns;
    uint64_t others = journal_running(nemesis->journal) & ~bit(drill->subject);
    size_t index;
    if (others == 0 || nemesis->rounds.all[NEMESIS_LINK].worst.bytes_per_second == 0) {
        return;
    }
    struct step *step = link_step_add(nemesis, others, bit(drill->subject), &index);
    step->duration = range_between(NARROW_UNITS * unit_ns, NARROW_UNITS * unit_ns);
    step->action.link.fault.bytes_per_second =
        (uint64_t)(LARGE_SNAPSHOT_BYTES * SEC_NS / (NARROW_UNITS * unit_ns)) / 1024 * 1024;
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

struct drill_setback {
    /* AIM_RETURN is the end of the first fault. */
    enum nemesis_aim event;
    bool hits_leader; /* otherwise the member that has the event */
    void (*strike)(struct nemesis *nemesis, const struct drill *drill);
    /* How often a drill has it: with a snapshot, with an absent leader, and otherwise. */
    uint8_t weights[3];
};

static const struct drill_setback setbacks[] = {
    {AIMS, false, NULL, {1, 2, 5}},
    {AIM_RETURN, false, end_at_file_operation, {0, 1, 2}},
    {AIM_RETURN, false, fail_disk, {0, 1, 1}},
    {AIM_RETURN, true, take_away, {0, 1, 2}},
    {AIM_RETURN, true, break_transfer, {5, 0, 0}},
    {AIM_SNAPSHOT, false, end_at_file_operation, {4, 0, 0}},
    {AIM_SNAPSHOT, false, fail_disk, {1, 0, 0}},
    {AIM_SNAPSHOT, true, take_away, {1, 0, 0}},
    {AIM_ELECTION, false, take_away, {0, 4, 1}},
    {AIM_VOTE, false, end_at_file_operation, {0, 1, 0}},
    {AIM_TRUNCATE, false, end_at_file_operation, {0, 2, 0}},
    {AIM_CHANGE, false, end_at_file_operation, {0, 0, 1}},
    {AIM_CHANGE, true, take_away, {0, 0, 1}},
};

static void on_strike(struct engine_event *event)
{
    struct drill *drill = container_of(event, struct drill, strike);
    struct nemesis *nemesis = drill->nemesis;
    if (drill->setback->hits_leader) {
        drill->victim = journal_leader(nemesis->journal);
    }
    if (rounds_may_act(nemesis) && drill->victim != SIZE_MAX &&
        nemesis->journal->members[drill->victim].running) {
        drill->setback->strike(nemesis, drill);
    }
}

void drill_plan_setback(struct nemesis *nemesis, struct drill *drill)
{
    bool lacks_leader = drill->is_absent && drill->subject == journal_leader(nemesis->journal);
    size_t column = drill->work == DRILL_SNAPSHOT ? 0 : lacks_leader ? 1 : 2;
    uint8_t weights[COUNT(setbacks)];
    /* A large database costs CPU time, and after a narrow link some deadlines do not apply. */
    bool is_late =
        nemesis->journal->system->has_grpc_clients &&
        2 * journal_time(nemesis->journal, drill->return_ns) > nemesis->scenario->until_ns;
    for (size_t i = 0; i < COUNT(setbacks); i++) {
        weights[i] =
            setbacks[i].strike != break_transfer || is_late ? setbacks[i].weights[column] : 0;
    }
    drill->setback = &setbacks[drill_choose(drill, "setback", weights, COUNT(setbacks))];
    bool repeats = drill->setback->event == AIM_SNAPSHOT && !drill->setback->hits_leader;
    drill->strikes = repeats ? STRIKES_AGAIN : 1;
    drill->strike.run = on_strike;
    drill->strike.kind = ENGINE_STEP;
}

bool drill_needs_large_snapshot(const struct drill *drill)
{
    return drill->setback->strike == break_transfer;
}

static void arm(struct nemesis *nemesis, struct drill *drill, size_t member, int64_t delay_ns)
{
    drill->strikes--;
    drill->victim = member;
    nemesis_set_after(nemesis, &drill->strike, delay_ns);
}

void drill_note_return(struct nemesis *nemesis, struct drill *drill)
{
    int64_t unit_ns = nemesis->rounds.unit_ns;
    if (drill->setback->event != AIM_RETURN || drill->strikes == 0) {
        return;
    }
    int64_t delay_ns = drill->setback->hits_leader ? rng_range(&nemesis->rng, 0, unit_ns) : MS_NS;
    if (drill_needs_large_snapshot(drill) && rounds_may_act(nemesis)) {
        narrow_links(nemesis, drill);
        delay_ns += ONE_OF(&nemesis->rng, 2, 3, 4) * unit_ns;
    }
    arm(nemesis, drill, drill->subject, delay_ns);
}

void drill_note_event(struct nemesis *nemesis, struct drill *drill, size_t member,
                      enum nemesis_aim event)
{
    /* Each member takes snapshots of its own. */
    bool is_received =
        member == drill->subject && journal_now(nemesis->journal) >= drill->return_ns;
    if (drill->strikes == 0 || event != drill->setback->event || event == AIM_RETURN ||
        (event == AIM_SNAPSHOT && !is_received)) {
        return;
    }
    bool is_late = drill->setback->strike == take_away && rng_chance(&nemesis->rng, 400000);
    arm(nemesis, drill, member,
        is_late ? rng_range(&nemesis->rng, 0, nemesis_round_ns(nemesis)) : 0);
}
