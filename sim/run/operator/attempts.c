/* The attempts of a runbook, and the steps that wait for its commands. */
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "cluster/states.h"
#include "impl.h"
#include "timeline/instances.h"

/* The timeline goes on for this long after the runbook and the steps, to show what they have left.
 */
#define AFTERMATH_NS (5 * SEC_NS)
#define LOOK_NS      SEC_NS

static struct runbook_attempt *last_attempt(const struct timeline *t)
{
    return &t->journal->runbook->attempts.items[t->journal->runbook->attempts.count - 1];
}

static bool runs(const struct timeline *t)
{
    return t->application->task->state == TASK_RUNNING;
}

static void begin_attempt(struct timeline *t)
{
    *PUSH(t->journal, t->journal->runbook->attempts) =
        (struct runbook_attempt){.from_ns = journal_now(t->journal), .to_ns = INT64_MAX};
    cluster_read_state_before(&t->cluster);
    engine_cancel(t->engine, &t->runbook->look);
    application_start(t);
}

static void run_again(struct timeline *t)
{
    journal_add_step_row(t->journal, ROW_SAYS_HARMLESS, 0, "run the runbook again");
    begin_attempt(t);
}

static void end_attempt(struct timeline *t, enum attempt_end end, int code)
{
    struct runbook_attempt *attempt = last_attempt(t);
    attempt->to_ns = t->runbook->busy_ns = journal_now(t->journal);
    attempt->end = end;
    attempt->exit_code = code;
    runbook_end_commands(t->runbook);
    engine_set(t->engine, &t->runbook->look, attempt->to_ns + LOOK_NS);
}

static void on_look(struct engine_event *event)
{
    struct runbook *r = container_of(event, struct runbook, look);
    struct timeline *t = r->timeline;
    const int64_t now_ns = journal_now(t->journal);
    if (t->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (steps_are_due(t) || t->watched > 0) {
        r->busy_ns = now_ns + LOOK_NS;
    }
    if (now_ns < r->busy_ns + AFTERMATH_NS) {
        engine_set(t->engine, event, now_ns + LOOK_NS);
    } else if (r->retries) {
        run_again(t);
    } else {
        t->journal->stopping = true;
    }
}

/* An operator cannot leave a repair half done, and so tries it once more. */
static void on_exited(struct timeline *t, int code)
{
    struct runbook *r = t->runbook;
    struct runbook_record *record = t->journal->runbook;
    record->met_fault = start_state_is_disturbed(r);
    r->retries =
        code != 0 && record->met_fault && record->start.is_declared && record->attempts.count == 1;
    end_attempt(t, ATTEMPT_EXITED, code);
}

static void kill_script(struct timeline *t)
{
    app_process_stop(t->application, SIGNAL_KILL);
    t->application->view->state = t->application->view->present_state = INSTANCE_DOWN;
    app_process_note(t->application, NULL);
}

/* Steps -----------------------------------------------------------------------------------------*/

/* Returns the action of a step that still waits for its command; else NULL. */
static const struct runbook_action *waiting_action(const struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    const bool waits = a->kind == ACTION_RUNBOOK && t->journal->steps[index].phase == STEP_FIRED;
    return waits ? &a->runbook : NULL;
}

static bool has_hit(const struct journal *journal, enum runbook_fault fault, size_t command)
{
    ARRAY_EACH (hit, journal->runbook->hits) {
        if (hit->fault == fault && hit->command == command) {
            return true;
        }
    }
    return false;
}

bool runbook_is_due(const struct runbook *r, enum runbook_fault fault, size_t command)
{
    const struct timeline *t = r->timeline;
    for (size_t i = 0; i < t->s->step_count; i++) {
        const struct runbook_action *a = waiting_action(t, i);
        if (a != NULL && a->fault == fault && a->command == command + 1) {
            return !has_hit(t->journal, fault, command);
        }
    }
    return false;
}

void runbook_note_hit(struct runbook *r, enum runbook_fault fault, size_t command)
{
    struct timeline *t = r->timeline;
    struct journal *journal = t->journal;
    *PUSH(journal, journal->runbook->hits) =
        (struct runbook_hit){fault, command, journal_now(journal)};
    for (size_t i = 0; i < t->s->step_count; i++) {
        const struct runbook_action *a = waiting_action(t, i);
        if (a == NULL || a->fault != fault || a->command != command + 1) {
            continue;
        }
        struct buf title = {.mem = t->mem};
        struct fault *noted =
            journal_add_fault(journal, step_name(t, i), runbook_fault_keys[fault], COMMAND_NAME);
        noted->title = journal->steps[i].title = scenario_step_title(t->s, i, &title);
        noted->step = i + 1;
        noted->once = true;
        noted->to_ns = noted->from_ns;
        journal_add_step_row(journal, ROW_SAYS_ACTION, 0, noted->title)->step = i;
    }
    runbook_wake_steps(r);
}

/* Returns true if the step is done with its command. */
static bool carry_out(struct runbook *r, const struct runbook_action *a)
{
    struct timeline *t = r->timeline;
    const struct runbook_record *record = t->journal->runbook;
    const size_t command = (size_t)a->command - 1;
    if (a->fault == RUNBOOK_BEGIN && record->attempts.count == 0) {
        start_state_declare(r);
        begin_attempt(t);
        runbook_wake_steps(r);
    }
    if (a->command == 0) {
        return record->attempts.count > 0;
    }
    if (a->fault != RUNBOOK_NO_FAULT && a->fault != RUNBOOK_INTERRUPT) {
        return has_hit(t->journal, a->fault, command);
    }
    if (command >= record->commands.count || record->commands.items[command].to_ns == INT64_MAX) {
        return false;
    }
    if (a->fault == RUNBOOK_INTERRUPT) {
        runbook_note_hit(r, RUNBOOK_INTERRUPT, command);
        logins_hang_up(r, command);
        /* A script may end in the same instant as its last command. It is run again even so. */
        if (runs(t)) {
            kill_script(t);
            end_attempt(t, ATTEMPT_INTERRUPTED, 0);
        }
    }
    return true;
}

static void on_steps_due(struct engine_event *event)
{
    struct runbook *r = container_of(event, struct runbook, steps_due);
    struct timeline *t = r->timeline;
    for (size_t i = 0; i < t->s->step_count && t->journal->phase == RUN_TIMELINE; i++) {
        const struct runbook_action *a = waiting_action(t, i);
        if (a != NULL && carry_out(r, a)) {
            step_finish(t, i);
        }
    }
}

void runbook_wake_steps(struct runbook *r)
{
    engine_set(r->timeline->engine, &r->steps_due, journal_now(r->timeline->journal));
}

static void begin_step(struct timeline *t, size_t index)
{
    (void)index;
    if (t->runbook != NULL) {
        runbook_wake_steps(t->runbook);
    }
}

static void end_step(struct timeline *t, size_t index)
{
    if (t->journal->phase == RUN_TIMELINE && t->journal->steps[index].finished_ns != NEVER_NS &&
        !runs(t)) {
        run_again(t);
    }
}

/* The beginning and the end ---------------------------------------------------------------------*/

static void begin(struct timeline *t)
{
    struct runbook *r = mem_alloc(t->mem, sizeof(*r));
    *r = (struct runbook){.timeline = t,
                          .steps_due = {.run = on_steps_due, .kind = ENGINE_STEP},
                          .look = {.run = on_look, .kind = ENGINE_STEP}};
    t->runbook = r;
    runbook_watch_commands(r);
    if (runbook_begin_step(t->s) == SIZE_MAX) {
        begin_attempt(t);
    }
    runbook_wake_steps(r);
}

void runbook_attach(struct timeline *t)
{
    static const struct runbook_delegate delegate = {
        .begin = begin, .exited = on_exited, .step_begin = begin_step, .step_end = end_step};
    t->runbook_delegate = &delegate;
}

static void note_missed_input(struct timeline *t)
{
    const char *host = t->platform->host_of_missed_input;
    if (host != NULL) {
        const char *text = text_printf(t->journal->mem,
                                       "an ssh to %s has taken lines of an input that the script "
                                       "read afterwards, so a loop or "
                                       "a shell has missed them; pass -n to ssh",
                                       app_shown(t, slice_str(host)));
        journal_add_caveat(t->journal, CAVEAT_DISCARDED_INPUT, text, 1);
    }
}

void runbook_end(struct timeline *t)
{
    if (t->runbook == NULL) {
        return;
    }
    start_state_keep(t->runbook);
    if (runs(t)) {
        last_attempt(t)->waits = waits_describe(t->runbook);
        kill_script(t);
        struct row *row =
            journal_add_row(t->journal, ROW_PLAIN, COMMAND_NAME, "still runs, and is killed");
        const char *tail = app_process_tail(t->application);
        row->detail = *tail != '\0' ? tail : NULL;
    } else {
        waits_note_leftover(t->runbook);
        note_missed_input(t);
    }
    for (size_t i = 0; i < t->s->step_count; i++) {
        const struct runbook_action *a = waiting_action(t, i);
        if (a != NULL) {
            t->journal->steps[i].got = a->command > t->journal->runbook->commands.count
                                           ? "the runbook had fewer commands that changed something"
                                           : "that fault does not fit the command";
        }
    }
}
