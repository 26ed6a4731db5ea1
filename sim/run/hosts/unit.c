/* Starts, supervises and stops the processes of a unit, as systemd does. */
#include "unit.h"

#include <signal.h>
#include <stdlib.h>

#include "base/each.h"
#include "base/text.h"

static void on_timer(struct engine_event *event);

static struct engine *engine_of(const struct unit *u)
{
    return u->host->hosts->timeline->engine;
}

static bool is_other(const struct host *host, const char *name)
{
    const struct text_list *others = &host->hosts->spec.other_units;
    for (size_t i = 0; i < others->count; i++) {
        if (strcmp(others->items[i], name) == 0) {
            return true;
        }
    }
    return text_ends_with(name, ".target") && unit_is_of_system(name);
}

struct unit *unit_named(struct host *host, const char *name)
{
    struct unit *u = NULL;
    name = unit_real_name(host, name);
    ARRAY_EACH (known, host->units) {
        u = strcmp((*known)->name, name) == 0 ? *known : u;
    }
    if (u == NULL) {
        u = mem_alloc(host->mem, sizeof(*u));
        *u = (struct unit){.host = host,
                           .name = name,
                           .is_other = is_other(host, name),
                           .phase = is_other(host, name) ? UNIT_RUNNING : UNIT_DEAD,
                           .timer = {.run = on_timer, .kind = ENGINE_STEP}};
        *ARRAY_PUSH(host->mem, host->units) = u;
    }
    if (!unit_is_loaded(u)) {
        unit_file_read(host, name, &u->file);
        u->limit_count = 0;
    }
    u->is_masked = u->file.is_masked;
    u->is_enabled = unit_starts_at_boot(host, name) || (u->is_other && u->file.path == NULL);
    return u;
}

void units_find_all(struct host *host)
{
    const struct words names = unit_files_list(host, "");
    ARRAY_EACH (name, names) {
        if (text_ends_with(*name, ".service")) {
            (void)unit_named(host, *name);
        }
    }
}

/* True if the member's start depends on this unit. */
static bool is_of_member(const struct unit *u)
{
    const struct host *host = u->host;
    return host->member_unit != NULL
               ? host->member_unit == u
               : host->member_command.args == NULL && strcmp(u->name, host->hosts->spec.unit) == 0;
}

static void set_timer(struct unit *u, int64_t after_ns)
{
    if (after_ns == INT64_MAX) {
        engine_cancel(engine_of(u), &u->timer);
    } else {
        engine_set(engine_of(u), &u->timer, journal_now(u->host->journal) + after_ns);
    }
}

/* Jobs ------------------------------------------------------------------------------------------*/

void unit_waiter_release(struct unit_waiter *waiter)
{
    if (--waiter->jobs == 0 && waiter->agent != NULL) {
        agent_exit(waiter->agent, waiter->code);
    }
}

/* `error` is NULL if the job has succeeded. */
static void end_job(struct unit *u, const char *error)
{
    ARRAY_EACH (waiter, u->waiters) {
        if (error != NULL && (*waiter)->agent != NULL) {
            agent_print((*waiter)->agent, ENV_STDERR, slice_str(error));
            (*waiter)->code = 1;
        }
        unit_waiter_release(*waiter);
    }
    u->waiters.count = 0;
    u->job = JOB_NONE;
}

static const char *start_error(const struct unit *u)
{
    static const char *const reasons[] = {
        [RESULT_SUCCESS] = "",
        [RESULT_EXIT_CODE] = " because the control process exited with error code",
        [RESULT_SIGNAL] = " because a fatal signal was delivered to the control process",
        [RESULT_TIMEOUT] = " because a timeout was exceeded",
        [RESULT_PROTOCOL] =
            " because the service did not take the steps required by its unit configuration",
        [RESULT_RESOURCES] = " because of unavailable resources or another system error",
        [RESULT_START_LIMIT] = " because start of the service was attempted too often"};
    return text_printf(u->host->journal->mem,
                       "Job for %s failed%s.\nSee \"systemctl status %s\" and \"journalctl -xeu "
                       "%s\" for details.\n",
                       u->name, reasons[u->result], u->name, u->name);
}

/* Phases ----------------------------------------------------------------------------------------*/

static void fail(struct unit *u, enum unit_result result)
{
    u->result = u->result != RESULT_SUCCESS ? u->result : result;
}

/* With KillMode=process, and with `mixed` before SIGKILL, children get no signal. */
static void signal_processes(struct unit *u, int signal)
{
    const bool spares_children =
        unit_setting_is(&u->file, "KillMode", signal == SIGKILL ? "process" : "process mixed");
    if (u->control > 0) {
        agent_kill(u->host->init, spares_children ? u->control : -u->control, signal);
    }
    if (spares_children ? u->main > 0 : u->group > 0) {
        agent_kill(u->host->init, spares_children ? u->main : -u->group, signal);
    }
}

/* SIGCONT lets a suspended process exit. It would also end a pause that is a fault. */
static void ask_to_exit(struct unit *u)
{
    signal_processes(u, unit_setting_is(&u->file, "KillSignal", "SIGINT") ? SIGINT : SIGTERM);
    if (!u->has_member || u->host->has_paused_member) {
        signal_processes(u, SIGCONT);
    }
}

static void enter(struct unit *u, enum unit_phase phase)
{
    const bool starts = phase <= UNIT_START_POST;
    u->phase = phase;
    u->next_command = 0;
    set_timer(u, starts ? u->file.start_ns : u->file.stop_ns);
    if (phase == UNIT_SIGTERM) {
        ask_to_exit(u);
    } else if (phase == UNIT_SIGKILL) {
        signal_processes(u, SIGKILL);
    } else if (phase == UNIT_AUTO_RESTART) {
        set_timer(u, u->file.restart_ns);
    } else if (phase == UNIT_RUNNING || phase == UNIT_DEAD) {
        set_timer(u, INT64_MAX);
        u->since_ns = journal_now(u->host->journal);
    }
}

/* Starts the next command of the phase. Returns false if there is none, or if it has failed. */
static bool spawn_next(struct unit *u)
{
    const struct systemd_commands *commands = &u->file.content.commands[u->phase];
    if (u->phase == UNIT_START_PRE && !u->is_prepared) {
        u->is_prepared = true;
        if (unit_spawn_preparation(u)) {
            return true;
        }
    }
    if (u->next_command >= commands->count) {
        fail(u, u->phase == UNIT_START ? RESULT_RESOURCES : RESULT_SUCCESS);
        return false;
    }
    const enum unit_result result = unit_spawn(u, &commands->items[u->next_command++]);
    fail(u, result);
    return result == RESULT_SUCCESS;
}

static void begin_start(struct unit *u)
{
    struct journal *journal = u->host->journal;
    if (u->limit_count == 0 || journal_now(journal) - u->limit_from_ns > u->file.limit_ns) {
        u->limit_from_ns = journal_now(journal);
        u->limit_count = 0;
    }
    unit_log(u, "Starting %s - %s...", u->name, u->file.description);
    unit_report_problems(u, &u->file.content.problems);
    u->is_kept_down = false;
    u->result = RESULT_SUCCESS;
    u->invocation = text_printf(journal->mem, "%s-%llu", u->name, (unsigned long long)++u->starts);
    if (++u->limit_count > u->file.limit_burst && u->file.limit_ns > 0 && u->file.limit_burst > 0) {
        fail(u, RESULT_START_LIMIT);
    }
    enter(u, UNIT_START_PRE);
}

/* The table of Restart= in systemd.service(5). */
static bool restarts(const struct unit *u)
{
    static const char *const policies[] = {[RESULT_SUCCESS] = "always on-success",
                                           [RESULT_EXIT_CODE] = "always on-failure",
                                           [RESULT_SIGNAL] =
                                               "always on-failure on-abnormal on-abort",
                                           [RESULT_TIMEOUT] = "always on-failure on-abnormal",
                                           [RESULT_PROTOCOL] = "always on-failure on-abnormal",
                                           [RESULT_RESOURCES] = "always on-failure on-abnormal",
                                           [RESULT_START_LIMIT] = ""};
    return u->job != JOB_STOP && !u->is_kept_down &&
           word_is_in(u->file.restart, policies[u->result]);
}

/* Ends the units that cannot run without this one, which has ended by itself or failed to start. */
static void fail_dependents(const struct unit *u)
{
    ARRAY_EACH (each, u->host->units) {
        struct unit *other = *each;
        if (other->phase != UNIT_DEAD && unit_refers_to(other, "BindsTo", u) &&
            other->job == JOB_NONE) {
            other->job = JOB_STOP;
        } else if (other->phase == UNIT_DEAD && other->job == JOB_START && u->job == JOB_START &&
                   unit_refers_to(other, "Requires BindsTo", u)) {
            u->host->member->view->kept_down |= is_of_member(other);
            end_job(other, text_printf(u->host->journal->mem, "A dependency job for %s failed.\n",
                                       other->name));
        }
    }
}

/* To be called when the last process has ended. */
static void finish(struct unit *u)
{
    struct member_view *view = u->host->member->view;
    if (u->job == JOB_RESTART) {
        u->job = JOB_START;
        enter(u, UNIT_DEAD);
        return;
    }
    fail_dependents(u);
    enter(u, restarts(u) ? UNIT_AUTO_RESTART : UNIT_DEAD);
    if (is_of_member(u) && !view->running && (!u->is_kept_down || u->job == JOB_STOP)) {
        view->kept_down = u->phase == UNIT_DEAD;
    }
    end_job(u, u->job == JOB_START && u->result != RESULT_SUCCESS ? start_error(u) : NULL);
}

/* The step of a unit whose processes have got a signal. */
static bool await_exits(struct unit *u)
{
    if (u->main != 0 || u->control != 0) {
        return false;
    }
    if (u->phase == UNIT_SIGTERM && unit_setting_is(&u->file, "KillMode", "mixed")) {
        enter(u, UNIT_SIGKILL);
    }
    if (u->has_member && !unit_setting_is(&u->file, "KillMode", "process")) {
        return false;
    }
    if (u->is_prepared) {
        u->is_prepared = false;
        return !unit_spawn_cleanup(u, u->job == JOB_RESTART || restarts(u));
    }
    if (u->result != RESULT_SUCCESS) {
        unit_log(u, "%s: Failed with result '%s'.", u->name, unit_result_name(u));
    }
    if (u->job != JOB_NONE) {
        unit_log(u, "%s %s - %s.", u->job == JOB_START ? "Failed to start" : "Stopped", u->name,
                 u->file.description);
    }
    finish(u);
    return true;
}

/* Goes on to the next command or phase. Returns false if the unit has to wait. */
static bool step(struct unit *u)
{
    const bool stops = u->job == JOB_STOP || u->job == JOB_RESTART;
    if (u->main == PROCESS_PENDING || u->control == PROCESS_PENDING) {
        return false;
    }
    if (u->phase <= UNIT_START_POST && (stops || u->result != RESULT_SUCCESS)) {
        enter(u, UNIT_SIGTERM);
        return true;
    }
    switch (u->phase) {
    case UNIT_START_PRE:
    case UNIT_START_POST:
    case UNIT_STOP:
        if (u->control != 0 || spawn_next(u)) {
            return false;
        }
        if (u->phase == UNIT_STOP || u->result != RESULT_SUCCESS) {
            enter(u, UNIT_SIGTERM);
        } else if (u->phase == UNIT_START_PRE) {
            enter(u, UNIT_START);
        } else {
            enter(u, UNIT_RUNNING);
            unit_log(u, "Started %s - %s.", u->name, u->file.description);
            end_job(u, NULL);
        }
        return true;
    case UNIT_START:
        if (u->next_command == 0) {
            return !spawn_next(u);
        }
        if (strcmp(u->file.type, "notify") != 0) {
            enter(u, UNIT_START_POST);
        } else if (u->main == 0) {
            fail(u, RESULT_PROTOCOL);
        }
        return u->phase != UNIT_START || u->main == 0;
    case UNIT_RUNNING:
        if ((stops && !unit_must_wait(u, false)) || u->main == 0) {
            enter(u, UNIT_STOP);
        }
        return u->phase != UNIT_RUNNING;
    case UNIT_SIGTERM:
    case UNIT_SIGKILL: return await_exits(u);
    default:
        if (u->job == JOB_NONE || (u->job == JOB_START && unit_must_wait(u, true))) {
            return false;
        }
        if (u->job == JOB_START) {
            begin_start(u);
        } else {
            finish(u);
        }
        return true;
    }
}

static bool step_without_processes(struct unit *u)
{
    if (u->job == JOB_NONE) {
        return false;
    }
    enter(u, u->job == JOB_STOP ? UNIT_DEAD : UNIT_RUNNING);
    end_job(u, NULL);
    return true;
}

/* Advances all units of the machine, because others may wait for this one. */
static void advance(const struct unit *changed)
{
    const struct host *host = changed->host;
    bool goes_on = host->init != NULL;
    ARRAY_EACH (u, host->units) {
        goes_on &= !(*u)->is_propagating;
    }
    while (goes_on) {
        goes_on = false;
        ARRAY_EACH (u, host->units) {
            goes_on |= (*u)->is_other ? step_without_processes(*u) : step(*u);
        }
    }
}

/* Returns false if systemd or Quorate would not start the unit. */
static bool may_start(struct unit *u)
{
    if (u->file.unsupported != NULL) {
        unit_report_problems(u, &u->file.content.problems);
        host_refuse(u->host,
                    text_printf(u->host->journal->mem, "Quorate does not support `%s` in %s",
                                u->file.unsupported, u->name));
        return false;
    }
    if (unit_start_problem(u) != NULL) {
        u->host->member->view->kept_down |= is_of_member(u) && !u->has_member;
        return false;
    }
    return true;
}

// NOLINTNEXTLINE(misc-no-recursion): each unit passes a job on only once
void unit_add_job(struct unit *u, enum unit_job job, bool is_commanded, struct unit_waiter *waiter)
{
    const bool is_stopping =
        u->phase == UNIT_STOP || u->phase == UNIT_SIGTERM || u->phase == UNIT_SIGKILL;
    if (u->is_propagating || (job != JOB_STOP && !u->is_other && !may_start(u))) {
        return;
    }
    unit_propagate_job(u, job, is_commanded);
    if (job == JOB_START && u->phase == UNIT_RUNNING) {
        advance(u);
        return;
    }
    if (u->job != JOB_NONE && (u->job == JOB_STOP) != (job == JOB_STOP)) {
        end_job(u, text_printf(u->host->journal->mem, "Job for %s canceled.\n", u->name));
    }
    if (job != JOB_START || u->phase > UNIT_START_POST) {
        u->is_commanded = is_commanded;
    }
    u->job = job == JOB_START && is_stopping ? JOB_RESTART : job;
    if (waiter != NULL) {
        waiter->jobs++;
        *ARRAY_PUSH(u->host->mem, u->waiters) = waiter;
    }
    advance(u);
}

/* Events ----------------------------------------------------------------------------------------*/

static void on_timer(struct engine_event *event)
{
    struct unit *u = container_of(event, struct unit, timer);
    if (u->phase == UNIT_AUTO_RESTART) {
        u->restarts++;
        u->is_commanded = false;
        begin_start(u);
    } else {
        fail(u, RESULT_TIMEOUT);
        enter(u, u->phase >= UNIT_SIGTERM ? UNIT_SIGKILL : UNIT_SIGTERM);
    }
    advance(u);
}

void unit_note_served(struct unit *u)
{
    if (u->phase == UNIT_START && u->main > 0 && u->accepts_readiness) {
        enter(u, UNIT_START_POST);
        advance(u);
    }
}

void unit_note_member_ended(struct unit *u, bool by_fault)
{
    u->has_member = false;
    u->is_kept_down = by_fault;
    advance(u);
}

static enum unit_result result_of(int code, bool is_main)
{
    const bool is_clean_signal =
        code == -SIGTERM || code == -SIGINT || code == -SIGHUP || code == -SIGPIPE;
    if (code == 0 || (is_main && is_clean_signal)) {
        return RESULT_SUCCESS;
    }
    return code > 0 ? RESULT_EXIT_CODE : RESULT_SIGNAL;
}

static void note_spawned(struct host *host, int process)
{
    struct unit *u = host->spawners.items[0];
    memmove(host->spawners.items, host->spawners.items + 1,
            --host->spawners.count * sizeof(struct unit *));
    if (u == NULL) {
        return;
    }
    if (u->main == PROCESS_PENDING) {
        u->main = u->group = u->sources[0].process = process;
    } else {
        u->control = u->sources[1].process = process;
    }
    advance(u);
}

void units_hear(struct host *host, const struct agent_event *event)
{
    if (event->kind == AGENT_SPAWNED) {
        note_spawned(host, event->process);
        return;
    }
    ARRAY_EACH (each, host->units) {
        struct unit *u = *each;
        if (event->kind == AGENT_CHILD_WROTE) {
            const struct log_source source = u->sources[u->group == event->process ? 0 : 1];
            if (source.process == event->process && source.unit != NULL) {
                system_log_add(host, source, event->text);
            }
        } else if (u->main == event->process) {
            u->main = 0;
            u->main_code = event->number;
            if (result_of(event->number, true) != RESULT_SUCCESS && !u->main_may_fail) {
                unit_log(u, "%s: Main process exited, code=%s, status=%d", u->name,
                         event->number > 0 ? "exited" : "killed", abs(event->number));
                fail(u, result_of(event->number, true));
            }
        } else if (u->control == event->process) {
            const bool is_excused = u->control_may_fail || u->phase >= UNIT_SIGTERM;
            u->control = 0;
            fail(u, is_excused ? RESULT_SUCCESS : result_of(event->number, false));
        }
        advance(u);
    }
}

void units_power_off(struct host *host)
{
    host->spawners.count = 0;
    system_log_note_power_off(host);
    ARRAY_EACH (each, host->units) {
        struct unit *u = *each;
        enter(u, u->is_other && u->is_enabled && !u->is_masked ? UNIT_RUNNING : UNIT_DEAD);
        u->result = RESULT_SUCCESS;
        u->job = JOB_NONE;
        u->waiters.count = 0;
        u->main = u->control = u->group = u->main_code = u->sources[1].process = 0;
        u->is_prepared = u->has_member = false;
        u->limit_count = u->restarts = 0;
    }
}
