#include "runner/inspection.h"

#include <setjmp.h>

#include "base/duration.h"
#include "run.h"
#include "simulated/inspection.h"
#include "timeline/inspection.h"

#define EXEC_SECONDS 60  /* of virtual time */
#define SIGNALED     128 /* a shell adds this to the number of a signal */

/* run_go would end faults and processes on its way out. It holds nothing but memory of the run. */
static void leave_run(struct run *run, void *target)
{
    (void)run;
    longjmp(*(jmp_buf *)target, 1);
}

bool run_go_until(struct run *run, int64_t at_ns)
{
    jmp_buf target;
    if (setjmp(target) != 0) {
        return true;
    }
    run_pause_at(run, at_ns, leave_run, &target);
    run_go(run);
    return false;
}

/* A command -------------------------------------------------------------------------------------*/

struct execution {
    void (*print)(struct slice line);
};

static void on_printed(struct task *task, struct slice line, void *data)
{
    const struct execution *execution = data;
    (void)task;
    execution->print(line);
}

static void on_ended(struct task *task, void *data)
{
    (void)data;
    engine_stop(task->machine->platform->engine);
}

int run_exec(struct run *run, const char *command, void (*print)(struct slice line),
             struct buf *why)
{
    struct journal *journal = run->journal;
    int64_t deadline_ns = journal_now(journal) + EXEC_SECONDS * SEC_NS;
    if (!export_files(run)) {
        buf_add_str(why, journal->failures.items[journal->failures.count - 1].text);
        return ERR_IO;
    }
    run->engine->sink = NULL;
    run->engine->watch = NULL;
    inspection_freeze(run->timeline);
    struct execution *execution = mem_alloc(run->mem, sizeof(*execution));
    struct task *task = inspection_start(run->timeline, command);
    execution->print = print;
    task->printed = on_printed;
    task->ended = on_ended;
    task->slowed = NULL;
    task->reported = NULL;
    task->data = execution;
    enum engine_end end = ENGINE_STOPPED;
    while (end == ENGINE_STOPPED && task->state == TASK_RUNNING && run->platform->trouble == NULL) {
        end = platform_advance(run->platform, deadline_ns, UINT64_MAX);
    }
    if (run->platform->trouble != NULL) {
        buf_add_str(why, run->platform->trouble);
        return ERR_IO;
    }
    if (task->state == TASK_RUNNING) {
        task_signal(task, SIGNAL_KILL);
        buf_printf(why, "the command was killed after %ds of simulated time", EXEC_SECONDS);
        return ERR_TIMEOUT;
    }
    return task->exit_code >= 0 ? task->exit_code : SIGNALED - task->exit_code;
}

/* gdb -------------------------------------------------------------------------------------------*/

struct debugging {
    struct engine_watch watch;
    struct engine_watch *inner; /* the watch that this one wraps; NULL in the last phases */
    struct run *run;
    const char *name;
    struct debugger debugger;
    struct buf *why;
    int err; /* ERR_NOT_FOUND: the process has not run yet */
};

static struct task *task_named(const struct run *run, const char *name)
{
    for (size_t i = 0; i < run->platform->tasks.count; i++) {
        if (strcmp(run->platform->tasks.items[i]->name, name) == 0) {
            return run->platform->tasks.items[i];
        }
    }
    return NULL;
}

static void try_attach(struct debugging *d)
{
    struct run *run = d->run;
    const struct task *task = task_named(run, d->name);
    struct buf title = {.mem = run->mem};
    if (task != NULL && task->state == TASK_RUNNING) {
        if (run->journal->phase == RUN_BOOTING) {
            buf_printf(&title, "%s in the warm-up", d->name);
        } else {
            buf_printf(&title, "%s at ", d->name);
            format_time(run->journal, journal_now(run->journal), &title);
            buf_add_u8(&title, 's');
        }
        d->err = simulated_debug(task, &d->debugger, buf_cstr(&title), d->why);
        buf_fini(&title);
    }
    if (d->err != 0 && d->err != ERR_NOT_FOUND) {
        run->is_cut = run->journal->cut_short = true;
        engine_stop(run->engine);
    }
}

static void after_event(struct engine_watch *watch)
{
    struct debugging *d = container_of(watch, struct debugging, watch);
    if (d->inner != NULL) {
        d->inner->after(d->inner);
    }
    if (d->err == ERR_NOT_FOUND) {
        try_attach(d);
    }
}

/* Attaches now, or after the first event that gives the task a process. */
static void begin_attaching(struct run *run, void *data)
{
    struct debugging *d = data;
    d->inner = run->engine->watch;
    run->engine->watch = &d->watch;
    try_attach(d);
}

/* Returns false if no member or instance has the name. Lists their names. */
static bool is_known(const struct run *run, const char *name, struct buf *names)
{
    const struct scenario *s = run->s;
    bool known = false;
    for (size_t i = 0; i < s->member_count + s->instance_count; i++) {
        const char *own =
            i < s->member_count ? s->members[i].name : s->instances[i - s->member_count].name;
        known = known || strcmp(own, name) == 0;
        buf_printf(names, " %s", own);
    }
    if (run->journal->options.apps.beside != NULL) {
        known = known || strcmp(name, "app") == 0;
        buf_add_str(names, " app");
    }
    return known;
}

int run_debug(struct run *run, const struct debug_options *options, struct buf *why)
{
    const char *colon = strchr(options->name, ':');
    struct buf names = {.mem = run->mem};
    struct debugging d = {
        .watch = {after_event},
        .run = run,
        .name = mem_strdup(run->mem, options->name, strcspn(options->name, ":")),
        .debugger = {.script = options->script, .binary = colon != NULL ? colon + 1 : NULL},
        .why = why,
        .err = ERR_NOT_FOUND};
    if (!is_known(run, d.name, &names)) {
        buf_printf(why, "no member or instance \"%s\"; there are%s", d.name, buf_cstr(&names));
        return ERR_USAGE;
    }
    simulated_allow_debugger();
    if (options->at_ns == DEBUG_FROM_START) {
        begin_attaching(run, &d);
    } else {
        run_pause_at(run, options->at_ns, begin_attaching, &d);
    }
    run_go(run);
    run->engine->watch = NULL;
    if (d.err == ERR_NOT_FOUND) {
        buf_printf(why, "%s has no process to debug before the run ends at ", options->name);
        format_time(run->journal, journal_now(run->journal), why);
        buf_add_str(why, "s; choose an earlier --until, or a process as in NAME:BINARY");
    }
    return d.err != 0 ? d.err : debugger_wait(&d.debugger, why);
}
