/* The instances of applications: their processes, and what their lines say about them. */
#include "apps_impl.h"
#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "faults/faults_impl.h"
#include "journal/fault_ends.h"
#include "timeline/instances.h"

/* A process that has not ended this long after SIGTERM is killed. */
#define STOP_NS (10 * SEC_NS)
/* At the end of the run, its children get SIGTERM only then, and this long to exit. */
#define CHILDREN_STOP_NS (2 * SEC_NS)
/* A leader that was paused has this long to notice it and yield. */
#define WAKING_NS SEC_NS
/* After a pause, it needs at most this long to read a response from before that. */
#define CATCH_UP_NS (100 * MS_NS)
/* A process that exits with an error within this time has failed to start. */
#define START_NS SEC_NS

static const struct app_tools *tools_of(const struct instance *instance)
{
    return instance->process.timeline->journal->system->tools;
}

static struct timeline *timeline_of(const struct instance *instance)
{
    return instance->process.timeline;
}

static void set_timer(struct instance *instance, struct engine_event *event, int64_t wait_ns,
                      void (*run)(struct engine_event *event))
{
    event->run = run;
    event->kind = ENGINE_STEP;
    engine_set(timeline_of(instance)->engine, event,
               journal_now(timeline_of(instance)->journal) + wait_ns);
}

/* States ----------------------------------------------------------------------------------------*/

/* True if changes of the instance's state are recorded now. Two leaders count in the whole run. */
static bool is_followed(const struct instance *instance)
{
    const enum run_phase phase = timeline_of(instance)->journal->phase;
    return phase == RUN_TIMELINE ||
           (phase == RUN_SETTLING && instance->app->patterns[SIGN_LEADS] != NULL);
}

static enum instance_state state_of(const struct instance *instance)
{
    if (!instance_runs(instance)) {
        return INSTANCE_DOWN;
    }
    if (instance->paused) {
        return INSTANCE_PAUSED;
    }
    if (instance->leads && !engine_is_set(&instance->waking)) {
        return INSTANCE_LEADING;
    }
    return instance->ready ? INSTANCE_READY : INSTANCE_STARTING;
}

/* True if another instance of its application leads, or did until a pause in this same moment. */
static bool has_rival(const struct instance *instance)
{
    const struct instance *all = &timeline_of(instance)->instances[instance->app->first];
    const int64_t now_ns = journal_now(timeline_of(instance)->journal);
    bool found = false;
    for (size_t i = 0; i < instance->app->count; i++) {
        const bool has_just_led = all[i].paused && all[i].leads && all[i].paused_ns == now_ns;
        found |= &all[i] != instance && (state_of(&all[i]) == INSTANCE_LEADING || has_just_led);
    }
    return found;
}

/* Brings the view up to date. Returns true if its state has changed. */
static bool update_view(struct instance *instance)
{
    struct instance_view *view = instance->process.view;
    const enum instance_state before = view->present_state;
    view->present_state = state_of(instance);
    if (timeline_of(instance)->journal->phase == RUN_TIMELINE) {
        view->state = view->present_state;
        view->ever_ready = view->ever_ready || instance->ready;
        view->ever_led = view->ever_led || instance->leads;
        timeline_of(instance)->changed = true;
    }
    return view->present_state != before;
}

static void note_state(struct instance *instance)
{
    if (is_followed(instance) && update_view(instance)) {
        app_process_note(&instance->process, NULL);
    }
}

/* The instance has not yielded after its pause, so it has led since the end of that. */
static void confirm_lead(struct instance *instance)
{
    struct timeline *t = timeline_of(instance);
    engine_cancel(t->engine, &instance->waking);
    for (size_t i = instance->resumed; i < t->journal->instance_events.count; i++) {
        struct instance_event *e = &t->journal->instance_events.items[i];
        e->state = &t->instances[e->instance] == instance ? INSTANCE_LEADING : e->state;
    }
}

static void on_awake(struct engine_event *event)
{
    struct instance *instance = container_of(event, struct instance, waking);
    if (instance->process.muted) {
        instance->leads = false; /* it has only been resumed to shut down */
    } else if (is_followed(instance)) {
        confirm_lead(instance);
        (void)update_view(instance);
    }
}

static void begin_waking(struct instance *instance, int64_t grace_ns)
{
    instance->resumed = timeline_of(instance)->journal->instance_events.count;
    instance->caught_up_ns = 0;
    set_timer(instance, &instance->waking, grace_ns, on_awake);
}

static bool says(const struct instance *instance, enum app_sign sign, const char *line)
{
    return instance->app->patterns[sign] != NULL &&
           regexec(&instance->signs[sign], line, 0, NULL, 0) == 0;
}

static bool read_signs(struct instance *instance, const char *line)
{
    struct timeline *t = timeline_of(instance);
    struct instance_view *view = instance->process.view;
    bool ready = instance->ready;
    bool leads = instance->leads;
    bool waking = engine_is_set(&instance->waking);
    instance->ready = ready || says(instance, SIGN_READY, line);
    if (leads && says(instance, SIGN_YIELDS, line)) {
        instance->leads = false;
        engine_cancel(t->engine, &instance->waking);
    } else if ((!leads || waking) && says(instance, SIGN_LEADS, line) &&
               !says(instance, SIGN_YIELDS, line)) {
        instance->ready = instance->leads = true;
        view->led_since_ns = leads ? view->led_since_ns : journal_now(t->journal);
        if (waking) {
            confirm_lead(instance);
        } else if (journal_now(t->journal) < instance->caught_up_ns) {
            /* It may have won just before the pause, and no program can check and print at once. */
            begin_waking(instance, instance->caught_up_ns - CATCH_UP_NS + WAKING_NS -
                                       journal_now(t->journal));
        }
    }
    if (ready == instance->ready && leads == instance->leads &&
        waking == engine_is_set(&instance->waking)) {
        return false;
    }
    (void)update_view(instance);
    return true;
}

static bool read_line(struct app_process *process, const char *line)
{
    struct instance *instance = container_of(process, struct instance, process);
    bool changes = is_followed(instance) && read_signs(instance, line);
    if (process->timeline->journal->phase == RUN_SETTLING && says(instance, SIGN_LEADS, line) &&
        !says(instance, SIGN_YIELDS, line)) {
        takeovers_note_leader(instance);
    }
    app_checks_read(instance, line);
    if (instance->etcdctl != NULL) {
        tools_of(instance)->command_printed(instance, line);
    }
    return changes;
}

/* Processes -------------------------------------------------------------------------------------*/

static void on_restart(struct engine_event *event)
{
    struct instance *instance = container_of(event, struct instance, due);
    struct journal *journal = timeline_of(instance)->journal;
    if (journal->phase != RUN_OVER) {
        journal_add_row(journal, ROW_PLAIN, instance->spec->name, "starts again");
        instance_start(instance);
    }
}

static void on_stop_overdue(struct engine_event *event)
{
    struct instance *instance = container_of(event, struct instance, due);
    struct journal *journal = timeline_of(instance)->journal;
    if (journal->phase != RUN_OVER) {
        journal_add_row(journal, ROW_PLAIN, instance->spec->name,
                        "is killed, because it has not exited after SIGTERM");
    }
    app_process_stop(&instance->process, SIGNAL_KILL);
}

/* `restart` and `exit: any` also accept an application that cannot start at all. */
static void count_start(struct instance *instance)
{
    struct app_process *process = &instance->process;
    const struct compare *allowed = &instance->app->exit;
    int code = app_process_code(process);
    bool allows_any =
        allowed->op != COMPARE_NONE ? scenario_compare(allowed, 0) : instance->app->restarts;
    bool is_brief = journal_now(process->timeline->journal) - process->started_ns < START_NS;
    if (!instance->doomed && allows_any && code != 0 && (is_brief || code == NOT_FOUND)) {
        process->view->failed_starts++;
    } else if (!instance->doomed || !is_brief) {
        process->view->ever_stayed_up = true;
    }
}

static void on_next_command(struct engine_event *event)
{
    instance_start(container_of(event, struct instance, due));
}

/* An instance of etcdctl stays ready between its commands. */
static void on_command_ended(struct app_process *process)
{
    struct instance *instance = container_of(process, struct instance, process);
    int64_t pause_ns = tools_of(instance)->command_ended(instance);
    engine_cancel(process->timeline->engine, &instance->due);
    instance->paused = false;
    if (!instance->doomed || instance->starts_again) {
        set_timer(instance, &instance->due, pause_ns, on_next_command);
    }
    if (instance->doomed && process->timeline->journal->phase == RUN_TIMELINE) {
        note_state(instance);
        instance_tell_end(instance, app_process_code(process));
    }
    instances_look(process->timeline);
}

static void on_ended(struct app_process *process)
{
    struct instance *instance = container_of(process, struct instance, process);
    struct timeline *t = process->timeline;
    /* The SIGKILL after a SIGTERM does not hide a failure of another process in between. */
    bool killed = process->task->state == TASK_KILLED && process->crash.signal == 0 &&
                  process->stop_codes.count == 0;
    engine_cancel(t->engine, &instance->due);
    engine_cancel(t->engine, &instance->waking);
    instance->ready = instance->leads = instance->paused = false;
    overlaps_note_exit(t, HOST_INSTANCE, (size_t)(instance - t->instances));
    instance_end_faults(instance, FAULTS_OF_PROCESS);
    count_start(instance);
    note_state(instance);
    const int64_t retry_ns = supervisor_take_exit(instance);
    if (retry_ns > 0) {
        set_timer(instance, &instance->due, retry_ns, on_restart);
    } else if ((killed || instance_check_end(instance)) &&
               (instance->doomed ? instance->starts_again : instance->app->restarts)) {
        set_timer(instance, &instance->due, instance->doomed ? 0 : instance->app->restart_ns,
                  on_restart);
    }
    if (t->journal->phase == RUN_TIMELINE) {
        instance_tell_end(instance, app_process_code(process));
    }
    instances_look(t);
}

/* True if the shell of the line is to wait for its program after SIGTERM, and to end with its code.
 * A loop or a pipeline has no single program. */
static bool shell_waits(const char *line)
{
    bool loops = false;
    for (struct slice rest = slice_str(line); rest.len > 0 && !loops;) {
        loops = slice_eq_str(text_word(&rest), "do");
    }
    return app_line_needs_shell(line) && !loops && strchr(line, '|') == NULL;
}

/* Without a line, the image has the command. */
static const char *const *arguments_of(struct timeline *t, const char *line,
                                       const struct app_image *image)
{
    if (line == NULL) {
        ASSERT(image != NULL && image->args != NULL);
        return image->args;
    }
    /* child/roles.h recognizes this shell by its trap. */
    return app_line_arguments(
        shell_waits(line) ? text_printf(t->journal->mem, "trap exit TERM; %s", line) : line,
        t->mem);
}

void instance_start(struct instance *instance)
{
    struct timeline *t = timeline_of(instance);
    const struct app_spec *app = instance->app;
    const char *line = app_commands_find(&t->journal->options.apps, app->name);
    const struct app_image *image =
        app->tool == APP_NO_TOOL
            ? app_commands_image(&t->journal->options.apps, slice_str(app->name))
            : NULL;
    const struct who_list *endpoints = &instance->spec->endpoints;
    ARRAY(struct env_var) vars = {0};
    overlaps_note_start(t, HOST_INSTANCE, (size_t)(instance - t->instances));
    instance->starts_again = instance_runs(instance) && instance->doomed;
    if (instance_runs(instance)) {
        return;
    }
    instance_end_faults(instance, FAULT_DOWN | FAULTS_OF_PROCESS);
    const char *const *args = app->tool != APP_NO_TOOL ? tools_of(instance)->arguments(instance)
                                                       : arguments_of(t, line, image);
    if (args == NULL) {
        return;
    }
    *PUSH(t, vars) = (struct env_var){"QUORATE_INSTANCE",
                                      text_printf(t->journal->mem, "%zu", instance->spec->number)};
    *PUSH(t, vars) = (struct env_var){"QUORATE_HOST", instance->machine->address};
    *PUSH(t, vars) = (struct env_var){"QUORATE_DIR", TASK_OWN_DIR};
    if (instance_serves_load(instance)) {
        *PUSH(t, vars) = (struct env_var){"QUORATE_LISTEN", proxy_address(instance)};
        /* It passes on the bytes of clients that have no TLS. */
        instance->process.endpoint = endpoints_of(t, endpoints);
    }
    for (size_t i = 0; i < app->env.count; i++) {
        *PUSH(t, vars) = (struct env_var){app->env.items[i].name, app->env.items[i].value};
    }
    engine_cancel(t->engine, &instance->due);
    machine_power(instance->machine, true);
    instance->doomed = false;
    instance->process.image = image;
    instance->process.shell_waits = app->tool == APP_NO_TOOL && line != NULL && shell_waits(line);
    bool has_endpoints = endpoints->count > 0 || app->tool != APP_NO_TOOL;
    instance->ready = app_process_start(&instance->process, args, has_endpoints ? endpoints : NULL,
                                        vars.items, vars.count) &&
                      app->patterns[SIGN_READY] == NULL;
    note_state(instance);
}

static void doom(struct instance *instance)
{
    engine_cancel(timeline_of(instance)->engine, &instance->due);
    if (!instance->doomed) {
        app_crashes_check(&instance->process);
        instance->process.crash.signal = 0;
    }
    instance->doomed = true;
    instance->starts_again = false;
}

/* A shell runs its trap only after the foreground command, which may never exit by itself. */
static void on_main_overdue(struct engine_event *event)
{
    struct instance *instance = container_of(event, struct instance, due);
    set_timer(instance, &instance->due, CHILDREN_STOP_NS, on_stop_overdue);
    app_process_stop(&instance->process, SIGNAL_STOP);
}

void instance_shut_down(struct instance *instance)
{
    if (instance->doomed || !instance_runs(instance)) {
        instance_hit(instance, ACTION_STOP);
        return;
    }
    doom(instance);
    set_timer(instance, &instance->due, STOP_NS, on_main_overdue);
    app_process_stop(&instance->process, SIGNAL_STOP_MAIN);
}

void instance_hit(struct instance *instance, enum action_kind kind)
{
    struct timeline *t = timeline_of(instance);
    struct task *task = instance->process.task;
    if (t->journal->phase == RUN_TIMELINE && instance_runs(instance)) {
        app_decoder_note_fault(&instance->process.decoder, kind != ACTION_PAUSE);
    }
    if (kind == ACTION_PAUSE) {
        task_signal(task, SIGNAL_PAUSE);
        if (!instance->paused) {
            instance->may_have_won = !has_rival(instance);
            instance->paused_ns = journal_now(t->journal);
        }
        instance->paused = instance_runs(instance);
        if (instance->paused && instance->etcdctl != NULL) {
            tools_of(instance)->command_paused(instance);
        }
        engine_cancel(t->engine, &instance->waking);
        note_state(instance);
        return;
    }
    doom(instance);
    if (kind == ACTION_POWER_OFF) {
        app_decoder_note_power_failure(&instance->process.decoder);
        machine_power(instance->machine, false);
    } else if (kind == ACTION_CRASH) {
        app_process_stop(&instance->process, SIGNAL_KILL);
    } else if (instance_runs(instance)) {
        set_timer(instance, &instance->due, STOP_NS, on_stop_overdue);
        app_process_stop(&instance->process, SIGNAL_STOP);
    }
}

void instance_end_faults(const struct instance *instance, unsigned subjects)
{
    struct timeline *t = instance->process.timeline;
    faults_end(t->journal, subjects, 0, bit((size_t)(instance - t->instances)));
}

void instance_resume(struct instance *instance)
{
    if (!instance->paused) {
        return;
    }
    instance->paused = false;
    instance_end_faults(instance, FAULT_PAUSED);
    if (instance->leads) {
        begin_waking(instance, WAKING_NS);
    } else if (instance->may_have_won) {
        instance->caught_up_ns = journal_now(timeline_of(instance)->journal) + CATCH_UP_NS;
    }
    note_state(instance);
    task_signal(instance->process.task, SIGNAL_RESUME);
}

/* All instances ---------------------------------------------------------------------------------*/

static regex_t *compile_signs(struct timeline *t, const struct app_spec *app)
{
    regex_t *signs = mem_zalloc(t->mem, APP_SIGNS, sizeof(signs[0]));
    for (size_t i = 0; i < APP_SIGNS; i++) {
        int err = app->patterns[i] != NULL
                      ? regcomp(&signs[i], app->patterns[i], REG_EXTENDED | REG_NOSUB)
                      : 0;
        ASSERT(err == 0);
    }
    return signs;
}

void instances_make(struct timeline *t)
{
    size_t count = t->s->instance_count;
    /* The last view is for the command after `--`. */
    t->journal->instances = mem_zalloc(t->mem, count + 1, sizeof(t->journal->instances[0]));
    t->journal->instance_count = count;
    t->instances = mem_zalloc(t->mem, count + 1, sizeof(t->instances[0]));
    for (size_t i = 0; i < count; i++) {
        struct instance *instance = &t->instances[i];
        const struct instance_spec *spec = &t->s->instances[i];
        instance->spec = spec;
        instance->app = &t->s->apps[spec->app];
        instance->signs = spec->number == 1 ? compile_signs(t, instance->app) : instance[-1].signs;
        instance->machine = machine_new(t->platform, spec->name, instance_address(t, i));
        app_process_init(&instance->process, t, i, instance->machine, spec->name);
        instance->process.read = read_line;
        instance->process.app_name = instance->app->name;
        instance->process.ended = instance->app->tool == APP_ETCDCTL ? on_command_ended : on_ended;
        /* The members' flags are checked on the built-in server, which has no tools. */
        if (instance->app->tool != APP_NO_TOOL && tools_of(instance) != NULL) {
            tools_of(instance)->make(instance);
        }
    }
    app_checks_make(t);
}

void instances_free(struct timeline *t)
{
    app_checks_free(t);
    for (size_t k = 0; k < t->s->app_count; k++) {
        const struct app_spec *app = &t->s->apps[k];
        for (size_t i = 0; i < APP_SIGNS; i++) {
            if (app->patterns[i] != NULL) {
                regfree(&t->instances[app->first].signs[i]);
            }
        }
    }
}

void instances_begin(struct timeline *t)
{
    for (size_t i = 0; i < t->s->instance_count; i++) {
        if (t->instances[i].spec->number <= t->instances[i].app->running) {
            instance_start(&t->instances[i]);
        }
    }
}

size_t instance_machine_count(const struct timeline *t)
{
    return t->s->instance_count + (t->command_host != NULL ? 1 : 0);
}

struct machine *instance_machine(const struct timeline *t, size_t index)
{
    return index < t->s->instance_count ? t->instances[index].machine : t->command_host;
}

struct instance *instance_at(const struct timeline *t, size_t index)
{
    return &t->instances[index];
}
