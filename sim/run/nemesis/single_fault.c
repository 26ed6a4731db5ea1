/* One fault within one operation (`once` of `failpoints`). In a run with many faults, later writes,
 * restarts and snapshots repair what one of them has left, before anything reads it.
 *
 * The operation is whatever the members execute in the given interval, and have not executed in the
 * time just before it. A share of these failpoints gets a trap, and the first that is reached gets
 * the fault. If none is, a member ends when the interval does, right after the operation. */
#include "base/duration.h"
#include "impl.h"
#include "timeline/failpoints.h"

#define ORDINARY_NS  (500 * MS_NS) /* the time before the interval that shows what is ordinary */
#define FILE_FACTOR  4             /* of the chance; there are few calls on files */
#define AIMED_PPM    800000        /* for each file, if only one kind of call gets traps */
#define FILE_OPS_MAX 10
#define ENDINGS      (1U << FAILPOINT_CRASH | 1U << FAILPOINT_POWER_OFF)

/* When a crash or a power failure happens. */
enum ending {
    END_AT_TRAP,
    END_AFTER_HOLD, /* the other threads get time to make half of the operation durable */
    END_AT_FILE_OP, /* before one of the next writes or syncs, which every request has too */
    ENDING_COUNT
};

struct single_trap {
    struct step_trap step;
    struct single_fault *fault;
    bool is_armed;
};

struct single_fault {
    struct nemesis *nemesis;
    struct rng rng;
    uint32_t kinds; /* from which it is picked */
    enum failpoint_kind kind;
    enum ending ending;
    /* The only kind of call that gets traps, for an I/O error; FILE_OP_ANY: all failpoints do. */
    enum file_op op;
    struct engine_event next;
    /* For each member, the spells of its failpoints when the ordinary time began. */
    struct {
        const struct failpoint_use *uses;
        uint32_t *spells;
    } before[SCENARIO_MEMBERS_MAX];
    int64_t armed_ns;
    ARRAY(struct single_trap *) traps;
    bool has_happened;
};

static void arm(struct single_fault *f, struct member *m, struct failpoint at,
                void (*reached)(struct failpoint_trap *trap))
{
    struct single_trap *trap = mem_alloc(f->nemesis->mem, sizeof(*trap));
    *trap = (struct single_trap){.step = {.trap = {.at = at, .reached = reached},
                                          .timeline = f->nemesis->timeline,
                                          .member = m},
                                 .fault = f,
                                 .is_armed = true};
    *ARRAY_PUSH(f->nemesis->mem, f->traps) = trap;
    task_add_trap(m->node, &trap->step.trap);
}

static void disarm_all(struct single_fault *f)
{
    for (size_t i = 0; i < f->traps.count; i++) {
        struct single_trap *trap = f->traps.items[i];
        if (trap->is_armed) {
            trap->is_armed = false;
            task_remove_trap(trap->step.member->node, &trap->step.trap);
        }
    }
}

static struct step *add_step(struct single_fault *f, enum action_kind kind, size_t member,
                             size_t *index)
{
    const struct who who = {.kind = WHO_MEMBER, .member = member};
    return failpoint_add_step(f->nemesis, &f->rng, kind, who, index);
}

/* Makes a step of the trap that was reached, and removes the others. Returns NULL if it is too late
 * for a fault. */
static struct step *take(struct single_trap *trap, enum action_kind kind)
{
    struct single_fault *f = trap->fault;
    bool is_late = f->nemesis->timeline->failpoints_ended;
    trap->is_armed = is_late;
    disarm_all(f);
    if (is_late) {
        return NULL;
    }
    struct step *step = add_step(f, kind, trap->step.member->index, &trap->step.step);
    failpoint_set_armed(f->nemesis, step, &trap->step.trap.at, f->armed_ns);
    return step;
}

/* The faults ------------------------------------------------------------------------------------*/

/* Half of the power failures hit all members, so that none can restore what the others lose. */
static void end_member(struct single_fault *f, size_t member, size_t after, int64_t delay_ns)
{
    size_t index;
    bool crashes = f->kind == FAILPOINT_CRASH;
    struct step *step = add_step(f, crashes ? ACTION_CRASH : ACTION_POWER_OFF, member, &index);
    if (!crashes && rng_chance(&f->rng, 500000)) {
        uint64_t others = journal_running(f->nemesis->journal) & ~bit(member);
        nemesis_name_all(f->nemesis, &step->action.who, others);
    }
    nemesis_after(f->nemesis, index, after, delay_ns);
}

static enum disk_op draw_failing_op(struct single_fault *f, const struct failpoint *at)
{
    switch (at->function == NULL ? at->op : FILE_OP_ANY) {
    case FILE_OP_CREATE: return DISK_OPEN;
    case FILE_OP_WRITE: return DISK_WRITE;
    case FILE_OP_SYNC: return DISK_SYNC;
    case FILE_OP_ALLOCATE: return DISK_ALLOCATE;
    case FILE_OP_TRUNCATE: return DISK_TRUNCATE;
    case FILE_OP_REMOVE: return DISK_REMOVE;
    case FILE_OP_RENAME: return DISK_RENAME;
    default:
        return (enum disk_op)ONE_OF(&f->rng, DISK_WRITE, DISK_WRITE, DISK_SYNC, DISK_SYNC,
                                    DISK_OPEN);
    }
}

/* Lets the call at the failpoint fail, or else one of the member's next calls on files. A call that
 * needs space fails for the lack of it in half of the runs: once, or as long as the disk is full.
 */
static void fail_disk(struct single_fault *f, size_t member, const struct failpoint *at,
                      int64_t duration_ns)
{
    size_t index;
    struct step *step = add_step(f, ACTION_DISK, member, &index);
    struct disk_fault fault = draw_disk_fault(&f->rng, DISK_FAULT_FAIL);
    fault.op = draw_failing_op(f, at);
    fault.file = at->file;
    if (fault.op != DISK_REMOVE && fault.op != DISK_TRUNCATE && rng_chance(&f->rng, 500000)) {
        fault.err = ERR_NO_SPACE;
        if (fault.op != DISK_SYNC && fault.op != DISK_RENAME && rng_chance(&f->rng, 500000)) {
            fault = draw_disk_fault(&f->rng, DISK_FAULT_FULL);
        }
    }
    step->duration.low = step->duration.high = duration_ns;
    *disk_action_edit(&step->action.disk, fault.kind, f->nemesis->mem) =
        (struct disk_fault_spec){.present = true, .at = step->at, .fault = fault};
    nemesis_after(f->nemesis, index, SIZE_MAX, 0);
}

static void on_end_reached(struct failpoint_trap *reached)
{
    struct single_trap *trap = container_of(reached, struct single_trap, step.trap);
    struct single_fault *f = trap->fault;
    if (take(trap, f->kind == FAILPOINT_CRASH ? ACTION_CRASH_AT : ACTION_POWER_OFF_AT) != NULL) {
        f->has_happened = true;
        failpoint_step_adopt(&trap->step, f->armed_ns);
    }
}

static void on_hold_reached(struct failpoint_trap *reached)
{
    struct single_trap *trap = container_of(reached, struct single_trap, step.trap);
    struct single_fault *f = trap->fault;
    struct step *hold = take(trap, ACTION_HOLD);
    int64_t armed_ns = f->armed_ns;
    if (hold == NULL) {
        return;
    }
    f->has_happened = true;
    if (f->kind == FAILPOINT_IO_ERROR) {
        hold->duration.low = hold->duration.high = MS_NS;
        fail_disk(f, trap->step.member->index, &trap->step.trap.at, ORDINARY_NS);
    } else if (f->kind != FAILPOINT_PAUSE && f->ending == END_AFTER_HOLD) {
        int64_t delay_ns = rng_range(&f->rng, 20, 250) * MS_NS;
        hold->duration.low = hold->duration.high = delay_ns + MS_NS;
        end_member(f, trap->step.member->index, trap->step.step, delay_ns);
    } else if (f->kind != FAILPOINT_PAUSE) {
        hold->duration.low = hold->duration.high = MS_NS;
        f->has_happened = false;
        f->armed_ns = journal_now(f->nemesis->journal);
        uint64_t nth = 1 + rng_below(&f->rng, FILE_OPS_MAX);
        arm(f, trap->step.member, (struct failpoint){.op = FILE_OP_ANY, .nth = nth},
            on_end_reached);
    }
    failpoint_step_adopt(&trap->step, armed_ns);
}

/* The interval ----------------------------------------------------------------------------------*/

static void set_next(struct single_fault *f, int64_t time_ns,
                     void (*run)(struct engine_event *event))
{
    struct journal *journal = f->nemesis->journal;
    f->next = (struct engine_event){.run = run, .kind = ENGINE_STEP};
    engine_set(journal->engine, &f->next, journal->zero_ns + time_ns);
}

static void on_interval_end(struct engine_event *event)
{
    struct single_fault *f = container_of(event, struct single_fault, next);
    struct nemesis *nemesis = f->nemesis;
    uint32_t endings = f->kinds & ENDINGS;
    uint64_t running = journal_running(nemesis->journal);
    disarm_all(f);
    if (f->has_happened) {
        return;
    }
    if (endings == 0 || running == 0 || nemesis->journal->phase != RUN_TIMELINE) {
        journal_not_done(nemesis->journal, NOT_DONE_NOT_DRAWN,
                         nemesis->scenario->failpoints.at.line,
                         "`once` has injected no fault, because no member reached a failpoint");
        return;
    }
    f->kind = (enum failpoint_kind)draw_element(&f->rng, endings);
    end_member(f, draw_element(&f->rng, running), SIZE_MAX, 0);
}

/* Reads the counters of all members, which those with the same binary share. */
static void look_at_members(struct timeline *t)
{
    const struct failpoint_use *uses;
    for (size_t i = 0; i < t->member_count; i++) {
        if (t->members[i].node != NULL) {
            platform_failpoints(t->platform, t->members[i].node, &uses);
        }
    }
}

static void draw_traps(struct single_fault *f, struct member *m, uint32_t chance_ppm)
{
    const struct failpoint_draws *draws = &f->nemesis->scenario->failpoints;
    const struct failpoint_use *uses;
    size_t count = platform_failpoints(f->nemesis->timeline->platform, m->node, &uses);
    bool holds = (ENDINGS & bit(f->kind)) == 0 || f->ending != END_AT_TRAP;
    bool is_same_binary = uses == f->before[m->index].uses;
    for (size_t i = 0; i < count; i++) {
        struct failpoint at = uses[i].at;
        bool is_ordinary = is_same_binary && uses[i].spells != f->before[m->index].spells[i];
        uint32_t ppm = chance_ppm * (at.function == NULL ? FILE_FACTOR : 1);
        if (f->op != FILE_OP_ANY) {
            ppm = at.function == NULL && at.op == f->op ? AIMED_PPM : 0;
        }
        if (!is_ordinary && failpoint_is_wanted(draws, &uses[i]) && rng_chance(&f->rng, ppm)) {
            at.nth = (uint64_t)ONE_OF(&f->rng, 1, 1, 1, 1, 1, 2, 3, 5);
            arm(f, m, at, holds ? on_hold_reached : on_end_reached);
        }
    }
}

/* An offline tool has no failpoints, so the disk of a stopped member fails without a trap. */
static void fail_stopped_member(struct single_fault *f)
{
    const struct timeline *t = f->nemesis->timeline;
    const struct range *once = &t->s->failpoints.once;
    for (size_t i = 0; i < t->member_count && !f->has_happened; i++) {
        if (t->members[i].view->stopping && !t->members[i].view->running) {
            fail_disk(f, i, &(struct failpoint){.op = f->op}, once->high - once->low);
            f->has_happened = true;
        }
    }
}

static void on_interval(struct engine_event *event)
{
    struct single_fault *f = container_of(event, struct single_fault, next);
    const struct failpoint_draws *draws = &f->nemesis->scenario->failpoints;
    struct timeline *t = f->nemesis->timeline;
    /* With many traps the fault comes early in the operation, and with few also late. */
    uint32_t chance_ppm = 2 * draws->chance_ppm / (uint32_t)ONE_OF(&f->rng, 1, 2, 4);
    f->armed_ns = journal_now(t->journal);
    look_at_members(t);
    if (f->op != FILE_OP_ANY && !t->failpoints_ended) {
        fail_stopped_member(f);
    }
    for (size_t i = 0; i < t->member_count && !t->failpoints_ended; i++) {
        if (t->members[i].node != NULL && !f->has_happened) {
            draw_traps(f, &t->members[i], chance_ppm);
        }
    }
    set_next(f, draws->once.high, on_interval_end);
}

static void on_ordinary(struct engine_event *event)
{
    struct single_fault *f = container_of(event, struct single_fault, next);
    struct timeline *t = f->nemesis->timeline;
    look_at_members(t);
    for (size_t i = 0; i < t->member_count; i++) {
        if (t->members[i].node == NULL) {
            continue;
        }
        size_t count = platform_failpoints(t->platform, t->members[i].node, &f->before[i].uses);
        f->before[i].spells = mem_zalloc(t->mem, count + 1, sizeof(uint32_t));
        for (size_t k = 0; k < count; k++) {
            f->before[i].spells[k] = f->before[i].uses[k].spells;
        }
    }
    set_next(f, t->s->failpoints.once.low, on_interval);
}

static bool has_downgrade(const struct nemesis *nemesis)
{
    const struct scenario *s = nemesis->scenario;
    for (const struct step *step = s->steps; step < s->steps + s->step_count; step++) {
        if (step->action.kind == ACTION_CTL &&
            scenario_tool_command(&step->action.ctl) == TOOL_DOWNGRADE) {
            return true;
        }
    }
    return false;
}

void single_fault_begin(struct nemesis *nemesis)
{
    const struct failpoint_draws *draws = &nemesis->scenario->failpoints;
    if (!draws->once.present || draws->chance_ppm == 0) {
        return;
    }
    struct single_fault *f = mem_zalloc(nemesis->mem, 1, sizeof(*f));
    f->nemesis = nemesis;
    f->rng = engine_rng(nemesis->journal->engine, "failpoints", 0);
    f->kinds = draws->kinds;
    if (nemesis_avoids(nemesis, AVOID_EXIT_IN_DOWNGRADE) && has_downgrade(nemesis) &&
        (draws->kinds & bit(FAILPOINT_PAUSE)) != 0) {
        f->kinds = 1U << FAILPOINT_PAUSE;
    }
    f->kind = (enum failpoint_kind)draw_element(&f->rng, f->kinds);
    f->ending = (enum ending)rng_below(&f->rng, ENDING_COUNT);
    /* Calls on files are few, so a function would nearly always be reached before them. */
    if (f->kind == FAILPOINT_IO_ERROR && draws->prefixes.count == 0 &&
        rng_chance(&f->rng, 666666)) {
        f->op = (enum file_op)ONE_OF(&f->rng, FILE_OP_CREATE, FILE_OP_CREATE, FILE_OP_WRITE,
                                     FILE_OP_WRITE, FILE_OP_SYNC, FILE_OP_SYNC, FILE_OP_RENAME,
                                     FILE_OP_RENAME, FILE_OP_REMOVE, FILE_OP_ALLOCATE,
                                     FILE_OP_TRUNCATE);
    }
    set_next(f, draws->once.low > ORDINARY_NS ? draws->once.low - ORDINARY_NS : 0, on_ordinary);
}

/* Each run has a part of the requests. In most runs the clients stop before the operation or right
 * after it, so that no later write hides its result. */
void single_fault_draw_clients(struct nemesis *nemesis, struct rng *rng)
{
    struct scenario *s = nemesis->scenario;
    const struct range *once = &s->failpoints.once;
    if (!once->present) {
        return;
    }
    requests_thin_out(nemesis, rng);
    int64_t stop_ns = ONE_OF(rng, once->low, once->low, once->high, once->high, 0);
    for (size_t i = 0; i < s->load_count && stop_ns > 0; i++) {
        s->loads[i].sending_ns = stop_ns;
        s->loads[i].silent_ns = 24 * 60 * MIN_NS;
    }
}
