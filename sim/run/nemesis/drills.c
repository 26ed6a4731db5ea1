/* `swarm: drills`: one operation at a time, on a cluster that is otherwise idle.
 *
 * A drill picks a subject, gives it a fault, lets the others work, and has an operator send a
 * command about it. A second fault may interrupt the recovery. Then nothing happens until every
 * member has caught up, or is overdue. Each voter has to serve a read before anybody writes again.
 *
 * Under constant load and faults, the next write or election repairs most harm before a deadline
 * has passed. Requests also take most of the CPU time, and an idle cluster almost none. */
#include "drills.h"

#include "base/assert.h"
#include "base/duration.h"

#define SHORTEST_UNITS 8  /* of an absence that begins with an election and ends with a snapshot */
#define STORE_UNITS    20 /* likewise on a store, which may look for a snapshot only now and then */
#define TAIL_UNITS     22 /* from the end of the last drill's fault to that of the timeline */
#define OVERDUE_UNITS  12 /* beyond the oracle's bound, for the transfer of a snapshot */

enum stage {
    STAGE_BEGIN,
    STAGE_FAULT,
    STAGE_MIDDLE,
    STAGE_COMPACT,
    STAGE_RETURN,
    STAGE_RECOVER,
    STAGE_READ,
    STAGE_AWAIT_READS,
    STAGE_WRITE
};

/* When the operator sends the command. */
enum timing {
    BEFORE_FAULT,
    IN_FAULT,
    AT_RETURN
};

struct drills {
    struct drill drill;
    size_t begun; /* also those for which the time was too short */
    size_t done;
    bool has_flooded;
    enum stage stage;
    enum timing timing;
    int64_t overdue_ns;   /* when the present stage stops waiting */
    size_t first_request; /* the steps of the present stage */
    size_t last_request;
    struct engine_event next;
};

size_t drill_choose(const struct drill *drill, const char *name, const uint8_t *weights,
                    size_t count)
{
    size_t sum = 0;
    size_t row = 0;
    for (size_t i = 0; i < count; i++) {
        sum += weights[i];
    }
    ASSERT(sum > 0 && sum <= 64);
    for (size_t left = draw_at_place(drill->number, name, sum); left >= weights[row]; row++) {
        left -= weights[row];
    }
    return row;
}

static int64_t now_of(const struct nemesis *nemesis)
{
    return journal_now(nemesis->journal);
}

uint64_t drill_members(const struct nemesis *nemesis, bool voters)
{
    const struct journal *journal = nemesis->journal;
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        member_id_t id = journal->members[i].id;
        bool fits =
            config_has(&journal->newest, id) && config_votes(&journal->newest, id) == voters;
        set |= fits ? bit(i) : 0;
    }
    return set & journal_running(journal);
}

static void enter(struct nemesis *nemesis, enum stage stage, int64_t time_ns)
{
    nemesis->drills->stage = stage;
    engine_set(nemesis->journal->engine, &nemesis->drills->next, MAX(time_ns, now_of(nemesis) + 1));
}

static size_t choose_subject(struct nemesis *nemesis, const struct drill *drill)
{
    size_t leader = journal_leader(nemesis->journal);
    uint64_t voters = drill_members(nemesis, true);
    uint64_t followers = voters & ~(leader != SIZE_MAX ? bit(leader) : 0);
    uint64_t learners = drill_members(nemesis, false);
    int64_t fifths = DRILL_ONE_OF(drill, "subject", 0, 1, 2, 3, 4);
    uint64_t set = fifths < 2 ? voters & ~followers : followers;
    set = learners != 0 && (fifths == 4 || rng_chance(&nemesis->rng, 200000)) ? learners : set;
    return nemesis_pick(nemesis, set != 0 ? set : journal_running(nemesis->journal));
}

static enum drill_work choose_work(const struct nemesis *nemesis, const struct drill *drill)
{
    static const uint8_t weights[] = {[DRILL_IDLE] = 2,
                                      [DRILL_WRITES] = 7,
                                      [DRILL_STREAM] = 2,
                                      [DRILL_SNAPSHOT] = 4,
                                      [DRILL_ELECTION] = 2};
    enum drill_work work = (enum drill_work)drill_choose(drill, "work", weights, COUNT(weights));
    size_t others =
        (size_t)__builtin_popcountll(drill_members(nemesis, true) & ~bit(drill->subject));
    bool has_quorum = others >= oracle_quorum(nemesis->journal->newest.voter_count);
    if (work == DRILL_SNAPSHOT && (!has_quorum || nemesis->rounds.keeps_log)) {
        work = DRILL_WRITES;
    }
    bool floods = has_quorum && nemesis->rounds.load == LOAD_FLOOD &&
                  !nemesis->drills->has_flooded &&
                  drill->subject != journal_leader(nemesis->journal);
    return floods ? DRILL_FLOOD : work;
}

/* Half an election timeout passes unnoticed. Eighty outlast etcd's timeouts of 5 s. */
static int64_t choose_length_ns(const struct nemesis *nemesis, const struct drill *drill)
{
    int64_t unit_ns = nemesis->rounds.unit_ns;
    int64_t halves = DRILL_ONE_OF(drill, "length", 1, 1, 3, 6, 6, 12, 12, 12, 16, 16, 16, 160);
    const struct journal *journal = nemesis->journal;
    int64_t last_ns = nemesis->age.restart_ns != 0 ? journal->zero_ns + nemesis->age.quiet_ns
                                                   : journal->until_ns - TAIL_UNITS * unit_ns;
    int64_t left_ns = last_ns - now_of(nemesis);
    int64_t least_ns = drill->work >= DRILL_FLOOD ? SHORTEST_UNITS * unit_ns : 0;
    if (drill->work == DRILL_SNAPSHOT && !nemesis->journal->system->takes_flags) {
        least_ns = STORE_UNITS * unit_ns;
    }
    int64_t length_ns = MAX(MIN(halves * unit_ns / 2, left_ns) / MS_NS * MS_NS, least_ns);
    return length_ns <= left_ns ? length_ns : 0;
}

static void begin(struct nemesis *nemesis)
{
    struct drills *drills = nemesis->drills;
    struct drill *drill = &drills->drill;
    int64_t unit_ns = nemesis->rounds.unit_ns;
    engine_cancel(nemesis->journal->engine, &drill->strike);
    *drill =
        (struct drill){.nemesis = nemesis,
                       .number = (nemesis->journal->options.seed - 1) * DRILLS_MAX + drills->begun};
    drill->subject = choose_subject(nemesis, drill);
    drill->work = choose_work(nemesis, drill);
    drill->away_ns = choose_length_ns(nemesis, drill);
    if (drills->begun++ == DRILLS_MAX) {
        if (drills->done == 0 || drills->done == DRILLS_MAX) {
            journal_not_done(nemesis->journal, NOT_DONE_LIMITED, 0,
                             drills->done == 0
                                 ? "no drill was carried out, because `until` is too short"
                                 : "the run was idle after it had reached its limit of 16 drills");
        }
        return;
    }
    if (drill->away_ns < unit_ns / 4) { /* a shorter one may still fit */
        enter(nemesis, STAGE_BEGIN, 0);
        return;
    }
    drills->done++;
    drills->has_flooded = drills->has_flooded || drill->work == DRILL_FLOOD;
    drills->timing = (enum timing)DRILL_ONE_OF(drill, "timing", BEFORE_FAULT, BEFORE_FAULT,
                                               IN_FAULT, IN_FAULT, AT_RETURN);
    /* Without a quorum, a command would only wait for its timeout. */
    if (nemesis->journal->newest.voter_count <= 2 && drills->timing == IN_FAULT &&
        (drill_members(nemesis, true) & bit(drill->subject)) != 0) {
        drills->timing = BEFORE_FAULT;
    }
    int64_t delay_ns = 0;
    if (drills->timing == BEFORE_FAULT) {
        drill_operate(nemesis, drill);
        delay_ns = rng_chance(&nemesis->rng, 500000)
                       ? 3 * unit_ns
                       : rng_range(&nemesis->rng, 0, nemesis_round_ns(nemesis));
    }
    enter(nemesis, STAGE_FAULT, now_of(nemesis) + delay_ns);
}

static void begin_fault(struct nemesis *nemesis, struct drill *drill)
{
    int64_t unit_ns = nemesis->rounds.unit_ns;
    drill->return_ns = now_of(nemesis) + drill->away_ns;
    if (nemesis->journal->members[drill->subject].running) {
        drill_begin_fault(nemesis, drill);
    }
    drill_plan_setback(nemesis, drill);
    drill_begin_work(nemesis, drill);
    enter(nemesis, STAGE_MIDDLE, now_of(nemesis) + MIN(drill->away_ns / 3, 3 * unit_ns));
}

/* True if a step is yet to fire, or a fault to end. */
static bool steps_go_on(const struct nemesis *nemesis)
{
    for (size_t i = 0; i < nemesis->scenario->step_count; i++) {
        const struct step_state *step = &nemesis->timeline->steps[i];
        if (engine_is_set(&step->trigger) || engine_is_set(&step->undo)) {
            return true;
        }
    }
    return false;
}

static bool has_recovered(const struct nemesis *nemesis)
{
    const struct journal *journal = nemesis->journal;
    uint64_t members = drill_members(nemesis, true) | drill_members(nemesis, false);
    for (size_t i = 0; i < journal->member_count && journal->system->has_revisions; i++) {
        if ((members & bit(i)) != 0 && member_reached(&journal->members[i]) < journal->commit_max) {
            return false;
        }
    }
    return !engine_is_set(&nemesis->drills->drill.strike) && !steps_go_on(nemesis) &&
           (!journal_can(journal, SEES_ROLES) || members_have_joined(nemesis->timeline, members));
}

static bool requests_are_pending(const struct nemesis *nemesis)
{
    for (size_t i = nemesis->drills->first_request; i <= nemesis->drills->last_request; i++) {
        if (nemesis_is_pending(nemesis, i)) {
            return true;
        }
    }
    return false;
}

static void read_at_each_voter(struct nemesis *nemesis)
{
    struct drills *drills = nemesis->drills;
    drills->first_request = drills->last_request = nemesis->scenario->step_count;
    uint64_t voters = drill_members(nemesis, true);
    for (voters = voters != 0 ? voters : journal_running(nemesis->journal); voters != 0;
         voters &= voters - 1) {
        drills->last_request = drill_send_get(nemesis, (size_t)__builtin_ctzll(voters));
    }
}

static void write_at_subject(struct nemesis *nemesis)
{
    struct drills *drills = nemesis->drills;
    size_t subject = drills->drill.subject;
    bool serves = (drill_members(nemesis, true) & bit(subject)) != 0 &&
                  nemesis->journal->system->has_grpc_clients;
    drills->first_request = drills->last_request =
        drill_send_put(nemesis, serves ? subject : SIZE_MAX);
}

/* Returns when the deadlines for what begins now have passed. */
static int64_t overdue_ns(const struct nemesis *nemesis)
{
    return now_of(nemesis) + nemesis->journal->oracle.bound_ns +
           OVERDUE_UNITS * nemesis->rounds.unit_ns;
}

static void on_next(struct engine_event *event)
{
    struct drills *drills = container_of(event, struct drills, next);
    struct drill *drill = &drills->drill;
    struct nemesis *nemesis = drill->nemesis;
    int64_t unit_ns = nemesis->rounds.unit_ns;
    int64_t soon_ns = now_of(nemesis) + unit_ns;
    bool is_overdue = now_of(nemesis) >= drills->overdue_ns;
    if (nemesis->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (!rounds_may_act(nemesis)) {
        enter(nemesis, drills->stage, soon_ns);
        return;
    }
    switch (drills->stage) {
    case STAGE_BEGIN: begin(nemesis); break;
    case STAGE_FAULT: begin_fault(nemesis, drill); break;
    case STAGE_MIDDLE:
        if (drills->timing == IN_FAULT && drill->work == DRILL_SNAPSHOT) {
            drill_operate(nemesis, drill);
        }
        drill_continue_work(nemesis, drill);
        enter(nemesis, STAGE_COMPACT, MIN(soon_ns, now_of(nemesis) + drill->away_ns / 3));
        break;
    case STAGE_COMPACT:
        if (drill->work == DRILL_SNAPSHOT) {
            absence_drop_entries(nemesis);
        } else if (drills->timing == IN_FAULT) {
            drill_operate(nemesis, drill);
        }
        drill_try_on_learner(nemesis, drill);
        enter(nemesis, STAGE_RETURN, drill->return_ns);
        break;
    case STAGE_RETURN:
        drill_note_return(nemesis, drill);
        if (drills->timing == AT_RETURN) {
            drill_operate(nemesis, drill);
        }
        drills->overdue_ns = overdue_ns(nemesis);
        enter(nemesis, STAGE_RECOVER, soon_ns + unit_ns);
        break;
    case STAGE_RECOVER:
        if (steps_go_on(nemesis)) {
            drills->overdue_ns = overdue_ns(nemesis);
        }
        /* A member counts as prompt only some time after it has caught up. */
        enter(nemesis, has_recovered(nemesis) || is_overdue ? STAGE_READ : STAGE_RECOVER,
              soon_ns + unit_ns);
        break;
    case STAGE_READ:
        read_at_each_voter(nemesis);
        drills->overdue_ns = overdue_ns(nemesis);
        enter(nemesis, STAGE_AWAIT_READS, soon_ns);
        break;
    case STAGE_AWAIT_READS:
    case STAGE_WRITE:
        if (requests_are_pending(nemesis)) {
            enter(nemesis, drills->stage, soon_ns);
        } else if (drills->stage == STAGE_AWAIT_READS ||
                   (!nemesis_has_succeeded(nemesis, drills->last_request) && !is_overdue)) {
            write_at_subject(nemesis);
            enter(nemesis, STAGE_WRITE, soon_ns);
        } else {
            enter(nemesis, STAGE_BEGIN, 0);
        }
        break;
    }
}

void drills_note_event(struct nemesis *nemesis, const struct member *m, enum nemesis_aim event)
{
    if (nemesis->drills != NULL) {
        drill_note_event(nemesis, &nemesis->drills->drill, m->index, event);
    }
}

void drills_begin(struct nemesis *nemesis)
{
    struct drills *drills = nemesis->drills = mem_zalloc(nemesis->mem, 1, sizeof(*drills));
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        nemesis_set_pace(nemesis, kind, 0);
    }
    drills->drill.nemesis = nemesis;
    drills->next = (struct engine_event){.run = on_next, .kind = ENGINE_STEP};
    enter(nemesis, STAGE_BEGIN, 0);
}
