/* When steps fire and finish. */
#include "apps/apps_impl.h"
#include "calls/calls_impl.h"
#include "commands/commands_impl.h"
#include "events/events_impl.h"
#include "steps_impl.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "cluster/states.h"
#include "journal/rule_results.h"
#include "scenario/optional_step.h"
#include "scenario/stated_time.h"
#include "scenario/upgrade.h"

/* How long a timeline without `until` waits for a member that it stops, and for any other step,
 * beyond the times that its file states. */
#define STOP_NS       (300 * SEC_NS)
#define STANDSTILL_NS (60 * MIN_NS)
/* The same for a line that a failed application may never print. */
#define CRASHED_NS (30 * SEC_NS)

/* True if the step can fire more than once, with `every` or `each`. */
static bool recurs(const struct timeline *t, size_t index)
{
    const struct trigger *trigger = &t->s->steps[index].trigger;
    return trigger->kind == TRIGGER_EVERY || trigger->each;
}

static int64_t draw_next_ns(struct timeline *t, size_t index)
{
    const struct range *every = &t->s->steps[index].trigger.every;
    return journal_now(t->journal) + rng_range(&t->rng, every->low, every->high);
}

/* Begins to check the condition of a `when` step. */
static void watch(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    st->record->phase = STEP_WATCHED;
    st->watched_ns = st->record->watched_ns = journal_now(t->journal);
    t->watched++;
    t->changed = true;
    if (t->s->steps[index].trigger.within_ns > 0) {
        engine_set(t->engine, &st->late,
                   journal_now(t->journal) + t->s->steps[index].trigger.within_ns);
    }
}

/* Begins to check the condition of a `when` step whose step before it has now fired. */
static void watch_next(struct timeline *t, size_t index)
{
    if (index < t->s->step_count && t->s->steps[index].trigger.kind == TRIGGER_WHEN &&
        !t->s->steps[index].trigger.dated && t->journal->steps[index].phase == STEP_WAITING) {
        watch(t, index);
    }
}

static void on_trigger(struct engine_event *event)
{
    struct step_state *st = container_of(event, struct step_state, trigger);
    struct timeline *t = st->timeline;
    const struct trigger *trigger = &t->s->steps[st->index].trigger;
    bool under_way = st->record->phase == STEP_FIRED || engine_is_set(&st->undo);
    if (t->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (trigger->dated && st->record->phase == STEP_WAITING) {
        watch(t, st->index);
        return;
    }
    if (command_defer(t, st->index)) {
        return;
    }
    if (trigger->kind == TRIGGER_EVERY) {
        engine_set(t->engine, &st->trigger, draw_next_ns(t, st->index));
    }
    /* A recurring step does not fire again while its previous firing is still in progress. */
    if (!under_way) {
        step_fire(t, st->index);
    } else {
        step_not_done(t, st->index, NOT_DONE_LIMITED,
                      "was skipped once, because its previous firing was still in progress");
        printed_reset(t, trigger->when);
        /* `each`: the event is used up, or its condition would stay true for good. */
        st->watched_ns = journal_now(t->journal);
        t->changed = t->changed || trigger->each;
    }
}

/* Returns when a wait that begins now is given up. A lease may begin again with a new leader, so
 * stated times count twice. */
static int64_t give_up_ns(const struct timeline *t, int64_t patience_ns)
{
    return journal_now(t->journal) + patience_ns + 2 * t->stated_ns;
}

void step_limit_stop(struct timeline *t, size_t index)
{
    if (t->journal->until_ns == INT64_MAX && t->journal->options.console == NULL) {
        engine_set(t->engine, &t->steps[index].late, give_up_ns(t, STOP_NS));
    }
}

bool steps_are_due(const struct timeline *t)
{
    for (size_t i = 0; i < t->s->step_count; i++) {
        if (engine_is_set(&t->steps[i].trigger) || engine_is_set(&t->steps[i].undo) ||
            engine_is_set(&t->steps[i].instances.next) ||
            (engine_is_set(&t->steps[i].restart.next) && !t->steps[i].restart.joining)) {
            return true;
        }
    }
    return false;
}

/* True for a network fault that a `heal` step has ended before its `for`. */
static bool is_healed(const struct timeline *t, size_t index)
{
    const struct step_state *st = &t->steps[index];
    const enum action_kind kind = t->s->steps[index].action.kind;
    return (kind == ACTION_PARTITION || kind == ACTION_LINK) && st->fault_count > 0 &&
           t->journal->faults.items[st->fault].to_ns != NEVER_NS;
}

int64_t steps_next_repair_ns(const struct timeline *t)
{
    int64_t next_ns = INT64_MAX;
    for (size_t i = 0; i < t->s->step_count; i++) {
        const struct step_state *st = &t->steps[i];
        if (engine_is_set(&st->undo) && !is_healed(t, i)) {
            next_ns = MIN(next_ns, st->undo.at_ns);
        }
        if (engine_is_set(&st->restart.next) && !st->restart.joining) {
            next_ns = MIN(next_ns, st->restart.next.at_ns);
        }
    }
    return next_ns;
}

static bool application_has_crashed(const struct timeline *t)
{
    return rule_has_failed(t->journal, RULE_INSTANCE_EXIT);
}

void steps_limit_standstill(struct timeline *t)
{
    int64_t patience_ns = application_has_crashed(t) ? CRASHED_NS : STANDSTILL_NS;
    if (t->journal->until_ns == INT64_MAX && t->journal->options.console == NULL) {
        engine_set(t->engine, &t->standstill, give_up_ns(t, patience_ns));
    }
}

/* True if a step is due, or waits with a deadline of its own. */
static bool has_timer(const struct timeline *t)
{
    for (size_t i = 0; i < t->s->step_count; i++) {
        const struct step_state *st = &t->steps[i];
        /* The timer of step_limit_stop stays set after the members have stopped. */
        bool has_stopped = t->s->steps[i].action.kind == ACTION_STOP &&
                           st->record->phase != STEP_WATCHED && st->pending == 0;
        if (engine_is_set(&st->late) && !has_stopped) {
            return true;
        }
    }
    return steps_are_due(t);
}

void steps_stop_if_blocked(struct timeline *t)
{
    struct journal *journal = t->journal;
    if (journal->until_ns != INT64_MAX || journal->options.console != NULL ||
        !rule_has_failed(journal, RULE_STEP) || t->watched > 0 || has_timer(t)) {
        return;
    }
    bool is_blocked = false;
    bool has_waiting_step = false;
    for (size_t i = 0; i < t->s->step_count; i++) {
        const struct step_record *step = &journal->steps[i];
        bool is_unfinished = step->finished_ns == NEVER_NS || step->phase == STEP_FIRED;
        bool blocks = step->checked && !step->met && is_unfinished;
        if (step->phase == STEP_FIRED && !blocks && !step->endless) {
            return;
        }
        is_blocked |= blocks;
        has_waiting_step |= step->phase == STEP_WAITING;
    }
    journal->stopping |= is_blocked;
    journal->timeline_incomplete |= is_blocked && has_waiting_step;
}

static void on_standstill(struct engine_event *event)
{
    struct timeline *t = container_of(event, struct timeline, standstill);
    /* Clients can make a condition true at any time. */
    bool has_clients = t->probe_count + t->clients.count + t->s->app_count > 0;
    if (t->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (application_has_crashed(t) && !has_timer(t)) {
        t->journal->stopping = t->journal->timeline_incomplete = true;
        return;
    }
    if (has_timer(t) || (t->watched > 0 && has_clients)) {
        steps_limit_standstill(t);
        return;
    }
    journal_add_row(
        t->journal, ROW_PLAIN, "timeline",
        "ends after an hour without a step, beyond the times in the file; `until` allows more");
    t->journal->stopping = true;
}

/* Ends the timeline, unless another step is still due: that may resume the member, for example. */
static void stop_is_late(struct timeline *t, size_t index)
{
    if (steps_are_due(t)) {
        step_limit_stop(t, index);
        return;
    }
    t->steps[index].record->got = "the process still runs, minutes after SIGTERM";
    t->journal->stopping = true;
}

static void skip_because(struct timeline *t, size_t index, const char *why)
{
    struct step_state *st = &t->steps[index];
    struct buf title;
    buf_init(&title, t->mem);
    journal_add_row(
        t->journal, ROW_STORY, "step",
        text_printf(t->journal->mem, "skipped: %s", scenario_step_title(t->s, index, &title)))
        ->event = ROW_SAYS_HARMLESS;
    st->record->phase = STEP_FINISHED;
    st->record->fired_ns = NEVER_NS;
    step_not_done(t, index, NOT_DONE_SKIPPED,
                  text_printf(t->journal->mem, "was skipped, because %s", why));
    step_pass_over(t, index);
}

static void on_late(struct engine_event *event)
{
    struct step_state *st = container_of(event, struct step_state, late);
    struct timeline *t = st->timeline;
    if (t->journal->phase != RUN_TIMELINE || command_extends_wait(t, st->index)) {
        return;
    }
    if (st->record->phase == STEP_FIRED && t->s->steps[st->index].action.kind == ACTION_CALL) {
        call_step_late(t, st->index);
        return;
    }
    const bool has_restarted =
        st->record->phase == STEP_FINISHED && step_watches_start(&t->s->steps[st->index]);
    if (st->record->phase != STEP_WATCHED && t->s->steps[st->index].action.kind == ACTION_STOP &&
        !has_restarted) {
        if (st->pending > 0 && t->journal->until_ns == INT64_MAX) {
            stop_is_late(t, st->index);
        }
        return;
    }
    if (st->record->phase == STEP_WATCHED && t->s->steps[st->index].relay_part == RELAY_WAIT) {
        /* The checkers say why the quorum has no leader, and whether the relay has still worked. */
        journal_add_row(t->journal, ROW_STORY, "step", "the relay continues without a leader");
        t->watched--;
        st->record->phase = STEP_FINISHED;
        step_pass_over(t, st->index);
        return;
    }
    const struct step *step = &t->s->steps[st->index];
    if (st->record->phase == STEP_WATCHED && (step->drawn || step_is_optional(step))) {
        t->watched--;
        skip_because(t, st->index, "its condition never became true");
    } else if (st->record->phase == STEP_WATCHED) {
        st->record->phase = STEP_FINISHED;
        t->watched--;
        st->record->got = "no result: the condition was still false then";
    } else if (!t->s->steps[st->index].expect.ok) {
        st->record->got = "the process still runs";
    }
    step_conclude(t, st->index);
    steps_stop_if_blocked(t);
}

static bool has_served_since(const struct journal *journal, enum service service, int64_t since_ns)
{
    for (size_t i = journal->ops.count; i-- > 0 && journal->ops.items[i].call_ns > since_ns;) {
        if (journal->ops.items[i].service == service && journal->ops.items[i].outcome == LOAD_OK) {
            return true;
        }
    }
    return false;
}

/* The limit leaves time for the failed probes by which the checkers see that recovery is late. */
static bool awaits_recovery(const struct step_state *st)
{
    const struct timeline *t = st->timeline;
    const struct probe_spec *probe = &t->s->probe;
    int64_t since_ns = st->record->fired_ns;
    int64_t limit_ns =
        t->journal->oracle.bound_ns + 5 * MAX(probe->put_ns, probe->get_ns) + OP_TIMEOUT_NS;
    return t->s->steps[st->index].until_recovered &&
           journal_now(t->journal) < since_ns + limit_ns &&
           !(has_served_since(t->journal, SERVICE_WRITES, since_ns) &&
             (probe->get_ns == 0 || has_served_since(t->journal, SERVICE_LINEARIZABLE, since_ns)));
}

static void on_undo(struct engine_event *event)
{
    struct step_state *st = container_of(event, struct step_state, undo);
    if (st->timeline->journal->phase == RUN_TIMELINE && awaits_recovery(st)) {
        st->record->length_ns += SEC_NS;
        engine_set(st->timeline->engine, event, journal_now(st->timeline->journal) + SEC_NS);
    } else if (st->timeline->journal->phase == RUN_TIMELINE) {
        action_undo(st->timeline, st->index);
    }
}

void step_init(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    *st = (struct step_state){.record = &t->journal->steps[index],
                              .timeline = t,
                              .index = index,
                              .watched_ns = NEVER_NS,
                              .fault = SIZE_MAX};
    *st->record = (struct step_record){.fired_ns = NEVER_NS,
                                       .finished_ns = NEVER_NS,
                                       .ended_ns = NEVER_NS,
                                       .op = SIZE_MAX,
                                       .follows = SIZE_MAX,
                                       .leader = SIZE_MAX,
                                       .expect = &t->s->steps[index].expect,
                                       .got = "",
                                       .output = ""};
    st->trigger.run = on_trigger;
    st->late.run = on_late;
    st->undo.run = on_undo;
    st->trigger.kind = ENGINE_STEP;
    st->late.kind = ENGINE_STEP;
    st->undo.kind = ENGINE_STEP;
    t->steps_left++;
    call_conditions_add(t, t->s->steps[index].trigger.when);
    printed_reset(t, t->s->steps[index].trigger.when);
}

void steps_make(struct timeline *t, size_t room)
{
    t->step_room = room;
    t->journal->steps = mem_alloc(t->mem, (room + 1) * sizeof(struct step_record));
    t->steps = mem_alloc(t->mem, (room + 1) * sizeof(t->steps[0]));
    for (size_t i = 0; i < t->s->step_count; i++) {
        step_init(t, i);
    }
}

const char *step_name(struct timeline *t, size_t index)
{
    struct buf name;
    buf_init(&name, t->mem);
    scenario_step_name(t->s, index, &name);
    return buf_cstr(&name);
}

uint64_t step_key(struct timeline *t, size_t index)
{
    const char *name = step_name(t, index);
    return hash64(name, strlen(name), 0);
}

void step_schedule(struct timeline *t, size_t index)
{
    const struct trigger *trigger = &t->s->steps[index].trigger;
    const struct engine_place place = {t->step_places.seq + index, t->step_places.cause};
    struct engine_event *event = &t->steps[index].trigger;
    if (trigger->kind == TRIGGER_AT || (trigger->dated && trigger->point.kind == POINT_ABSOLUTE)) {
        engine_set_in_place(t->engine, event, t->journal->zero_ns + trigger->point.offset_ns,
                            place);
    } else if (trigger->kind == TRIGGER_EVERY) {
        engine_set_in_place(t->engine, event, draw_next_ns(t, index), place);
    }
}

void steps_begin(struct timeline *t)
{
    t->step_places = engine_reserve(t->engine, t->step_room);
    for (size_t i = 0; i < t->s->step_count; i++) {
        step_schedule(t, i);
    }
    t->stated_ns = t->s->until_given ? 0 : scenario_stated_time_ns(t->s);
    t->standstill = (struct engine_event){.run = on_standstill, .kind = ENGINE_STEP};
    steps_limit_standstill(t);
    watch_next(t, 0);
}

static void trace_step(struct timeline *t, size_t index)
{
    struct buf title;
    const enum action_kind kind = t->s->steps[index].action.kind;
    /* A step that waits for a command or a call has its line when it hits. Until then, a fork may
     * replace it. */
    if (!engine_traced(t->engine) || kind == ACTION_RUNBOOK || kind == ACTION_CALL) {
        return;
    }
    buf_init(&title, t->mem);
    engine_trace(t->engine, 0, "step", "%s (step %zu, line %d)",
                 scenario_step_title(t->s, index, &title), index + 1, t->s->steps[index].at.line);
    buf_fini(&title);
}

void step_fire(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    if (st->record->phase == STEP_WATCHED) {
        t->watched -= recurs(t, index) ? 0 : 1;
    }
    if (st->record->firings++ > 0) {
        st->record->checked = false;
        st->record->got = "";
        st->record->victims = 0;
        st->record->op = SIZE_MAX;
    }
    st->record->phase = STEP_FIRED;
    st->record->fired_ns = journal_now(t->journal);
    st->record->leader = journal_leader(t->journal);
    /* `each`: the events before this firing do not count any more */
    t->changed = t->changed || t->s->steps[index].trigger.each;
    printed_reset(t, t->s->steps[index].trigger.when);
    trace_step(t, index);
    if (!action_is_armed_first(&t->s->steps[index].action)) {
        reaches_note_step(t, index);
    }
    steps_limit_standstill(t);
    if (t->s->steps[index].action.restart.kind == RESTART_NONE &&
        t->s->steps[index].action.kind != ACTION_CALL) {
        watch_next(t, index + 1);
    }
    if (t->runbook != NULL || scenario_has_upgrade(t->s)) {
        cluster_keep_whole_state(&t->cluster);
    }
    action_do(t, index);
}

/* Schedules the steps that are to fire a given time after this step has finished, or after its
 * fault has ended. */
static void trigger_dependents(struct timeline *t, size_t index, enum point_kind kind)
{
    for (size_t i = index + 1; i < t->s->step_count; i++) {
        const struct trigger *trigger = &t->s->steps[i].trigger;
        if ((trigger->kind == TRIGGER_AFTER || trigger->dated) && trigger->point.kind == kind &&
            trigger->point.step == index && t->journal->steps[i].phase == STEP_WAITING &&
            !engine_is_set(&t->steps[i].trigger)) {
            int64_t at = journal_now(t->journal) + trigger->point.offset_ns;
            engine_set(t->engine, &t->steps[i].trigger, at);
        }
    }
}

/* Ends a timeline without `until` when every step has finished, and no `start` waits for what it
 * expects. */
static void stop_if_done(struct timeline *t)
{
    bool done = t->steps_left == 0 && t->journal->until_ns == INT64_MAX;
    for (size_t i = 0; i < t->member_count && done; i++) {
        done = t->notes[i].watching_start == SIZE_MAX && t->notes[i].waiting_exit == SIZE_MAX;
    }
    t->journal->stopping = t->journal->stopping || done;
    steps_stop_if_blocked(t);
}

static void step_over(struct timeline *t, size_t index)
{
    if (recurs(t, index)) {
        return; /* a run with a recurring step is ended by `until`, not by its last step */
    }
    ASSERT(t->steps_left > 0);
    t->steps_left--;
    stop_if_done(t);
}

void step_finish(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    const struct step *step = &t->s->steps[index];
    if (t->journal->phase != RUN_TIMELINE || st->record->phase != STEP_FIRED) {
        return;
    }
    st->record->phase = STEP_FINISHED;
    st->record->finished_ns = journal_now(t->journal);
    steps_limit_standstill(t);
    trigger_dependents(t, index, POINT_STEP);
    watch_next(t, index + 1); /* after a restart or a call, which take their time */
    if (step->trigger.kind == TRIGGER_WHEN && step->action.kind != ACTION_CTL &&
        !step->expect.present) {
        step_conclude(t, index); /* all that it expects is its condition */
    }
    if (!step->duration.present) {
        step_over(t, index);
        return;
    }
    int64_t length = rng_range(&t->rng, step->duration.low, step->duration.high);
    st->record->length_ns = length;
    engine_set(t->engine, &st->undo, journal_now(t->journal) + length);
}

void step_undone(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    st->record->ended_ns = journal_now(t->journal);
    steps_limit_standstill(t);
    trigger_dependents(t, index, POINT_STEP_END);
    step_over(t, index);
}

void step_skip(struct timeline *t, size_t index)
{
    skip_because(t, index, "it cannot be carried out in this run");
}

void step_pass_over(struct timeline *t, size_t index)
{
    t->steps[index].record->finished_ns = journal_now(t->journal);
    trigger_dependents(t, index, POINT_STEP);
    if (t->s->steps[index].action.kind == ACTION_CALL) {
        watch_next(t, index + 1);
    }
    step_undone(t, index);
}

void step_watch_start(struct timeline *t, size_t index, const struct member *m)
{
    const struct step_expect *e = &t->s->steps[index].expect;
    const int64_t now_ns = journal_now(t->journal);
    const int64_t usual_ns = MAX(MIN(START_WATCH_NS, t->journal->until_ns - now_ns - 1), 0);
    if (e->present) {
        t->notes[m->index].watching_start = index;
        engine_set(t->engine, &t->steps[index].late,
                   now_ns + (e->within_ns > 0 ? e->within_ns : usual_ns));
    }
}

void step_conclude(struct timeline *t, size_t index)
{
    const struct step *step = &t->s->steps[index];
    struct step_state *st = &t->steps[index];
    enum action_kind kind = step->action.kind;
    const bool is_skipped = st->record->fired_ns == NEVER_NS && step_is_optional(step);
    if (st->record->checked || step->drawn || is_skipped || t->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (kind == ACTION_CTL && st->node != NULL) {
        st->record->exit_code = st->node->exit_code;
        st->record->output = text_copy_slice(t->journal->mem, task_output(st->node, ENV_STDOUT));
        if (step->expect.errors.count > 0 && step->action.ctl.script == NULL) {
            st->record->errors =
                text_copy_slice(t->journal->mem, task_output(st->node, ENV_STDERR));
        }
    } else if (action_names_instances(&step->action)) {
        engine_cancel(t->engine, &st->late);
    } else if (st->record->fired_ns != NEVER_NS &&
               (kind == ACTION_EXIT || step_watches_start(step))) {
        const struct member *m = &t->members[step->action.who.items[0].member];
        struct member_actions *note = &t->notes[m->index];
        size_t *waiting = kind == ACTION_EXIT ? &note->waiting_exit : &note->watching_start;
        st->record->output =
            m->node != NULL ? text_copy_slice(t->journal->mem, task_output(m->node, ENV_STDERR))
                            : "";
        engine_cancel(t->engine, &st->late);
        *waiting = *waiting == index ? SIZE_MAX : *waiting;
        stop_if_done(t);
    }
    expect_fill(t, index);
    t->events->step_ended(t->listener, index);
}
