/* The verbs of systemctl, with the output and exit codes of systemd 252. */
#include <fnmatch.h>
#include <signal.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "journal/runbook.h"
#include "operator/runbook.h"
#include "systemctl.h"

#define ROOT_VERBS                                                                                 \
    "start stop restart reload* force-reload try-* condrestart kill enable reenable disable mask " \
    "unmask reset-failed daemon-*"
#define LINK_VERBS   "enable reenable disable mask unmask"
#define NOT_RUNNING  3
#define NO_SUCH_UNIT 4
#define NOT_FOUND    5

static void complain(struct systemctl *c, int code, const char *text)
{
    agent_print(c->p->agent, ENV_STDERR, slice_str(text));
    c->waiter->code = code != 0 ? code : c->waiter->code;
}

/* Returns false if the unit has no file. The runbook then expects a service that the machine lacks,
 * unless it is one of etcd's. */
static bool require_file(struct systemctl *c, const struct unit *u)
{
    const char *package = u->host->hosts->spec.unit;
    if (!text_ends_with(u->name, ".service")) {
        program_refuse(c->p, "the unit %s, because the machines have only services", u->name);
    } else if (u->file.path == NULL && strcmp(u->name, package) != 0) {
        program_refuse(c->p,
                       "the unit %s, which the machine lacks\ndeclare it with --other-units, or "
                       "with --unit if it runs etcd",
                       u->name);
    } else if (u->file.path == NULL) {
        complain(c, NOT_FOUND,
                 text_printf(u->host->journal->mem, "Failed to %s %s: Unit %s not found.\n",
                             c->verb, u->name, u->name));
    }
    return u->file.path != NULL && !c->p->has_ended;
}

/* Returns true if there are any. systemd 252 overlooks a new file that overrides the loaded one. */
static bool warn_of_changes(struct systemctl *c, const struct unit *u)
{
    struct unit_file now;
    unit_file_read(u->host, u->name, &now);
    const bool is_overridden = now.path != NULL && strcmp(now.path, u->file.path) != 0 &&
                               files_have(u->host, u->file.path, true);
    if (now.text != u->file.text && !is_overridden) {
        complain(c, 0,
                 text_printf(u->host->journal->mem,
                             "Warning: The unit file, source configuration file or drop-ins of %s "
                             "changed on disk. Run 'systemctl daemon-reload' to reload units.\n",
                             u->name));
    }
    return now.text != u->file.text;
}

static void note_start(const struct unit *u, bool is_outdated)
{
    const char **stale = &u->host->journal->runbook->stale_units[u->host->member->index];
    if (is_outdated || *stale == u->name) {
        *stale = is_outdated ? u->name : NULL;
    }
}

static void add_job(struct systemctl *c, struct unit *u, enum unit_job job)
{
    if (!require_file(c, u)) {
        return;
    }
    const bool is_outdated = warn_of_changes(c, u);
    const bool runs_already = job == JOB_START && u->phase == UNIT_RUNNING;
    u->has_stale_start = is_outdated || runs_already;
    if (job != JOB_STOP && !runs_already) {
        note_start(u, is_outdated);
    }
    const char *problem = job != JOB_STOP ? unit_start_problem(u) : NULL;
    if (problem != NULL) {
        unit_report_problems(u, &u->file.content.problems);
        complain(
            c, 1,
            text_printf(u->host->journal->mem, "Failed to %s %s: %s\n", c->verb, u->name, problem));
    } else {
        runbook_note_order(u->host->hosts->timeline, c->p->agent->task, c->p->agent->process);
        unit_add_job(u, job, true, c->is_blocking ? c->waiter : NULL);
    }
}

/* The verbs for one unit ------------------------------------------------------------------------*/

static void do_start(struct systemctl *c, struct unit *u)
{
    add_job(c, u, JOB_START);
}

static void do_stop(struct systemctl *c, struct unit *u)
{
    add_job(c, u, JOB_STOP);
}

static void do_restart(struct systemctl *c, struct unit *u)
{
    const bool may_reload =
        strstr(c->verb, "reload") != NULL && u->phase == UNIT_RUNNING && !u->is_other;
    if (may_reload && unit_setting(&u->file, "ExecReload", NULL) != NULL) {
        program_refuse(c->p, "`ExecReload` in %s", u->name);
    }
    add_job(c, u, JOB_RESTART);
}

static void do_try_restart(struct systemctl *c, struct unit *u)
{
    struct journal *journal = u->host->journal;
    if (u->file.path == NULL && !u->is_other) { /* scripts use this verb for optional services */
        machine_note_lack(
            u->host->machine,
            text_printf(journal->mem,
                        "the machines lack the unit %s; declare it with --other-units", u->name));
        complain(c, NOT_FOUND,
                 text_printf(journal->mem, "Failed to %s %s: Unit %s not found.\n", c->verb,
                             u->name, u->name));
    } else if (u->phase != UNIT_DEAD) {
        do_restart(c, u);
    }
}

static void do_reload(struct systemctl *c, struct unit *u)
{
    if (u->is_other) {
        if (u->phase == UNIT_DEAD) {
            complain(
                c, 1,
                text_printf(u->host->journal->mem, "%s is not active, cannot reload.\n", u->name));
        }
    } else if (unit_setting(&u->file, "ExecReload", NULL) != NULL) {
        program_refuse(c->p, "`ExecReload` in %s", u->name);
    } else if (require_file(c, u)) {
        complain(
            c, NOT_RUNNING,
            text_printf(u->host->journal->mem,
                        "Failed to reload %s: Job type reload is not applicable for unit %s.\n",
                        u->name, u->name));
    }
}

static void do_kill(struct systemctl *c, struct unit *u)
{
    static const struct {
        const char *names;
        int number;
    } signals[] = {{"SIGTERM TERM 15", SIGTERM}, {"SIGKILL KILL 9", SIGKILL},
                   {"SIGINT INT 2", SIGINT},     {"SIGHUP HUP 1", SIGHUP},
                   {"SIGSTOP STOP", SIGSTOP},    {"SIGCONT CONT", SIGCONT}};
    size_t i = 0;
    runbook_note_order(u->host->hosts->timeline, c->p->agent->task, c->p->agent->process);
    while (i < COUNT(signals) && !word_is_in(c->signal, signals[i].names)) {
        i++;
    }
    if (i == COUNT(signals)) {
        program_refuse(c->p, "the signal %s", c->signal);
    } else if (u->is_other &&
               word_is_in(c->signal, "SIGTERM TERM 15 SIGKILL KILL 9 SIGINT INT 2")) {
        add_job(c, u, JOB_STOP);
    } else if (require_file(c, u) && u->main > 0) {
        agent_kill(u->host->init, strcmp(c->victims, "main") == 0 ? u->main : -u->group,
                   signals[i].number);
    } else if (strcmp(c->victims, "main") == 0 && !u->is_other) {
        complain(c, 1,
                 text_printf(u->host->journal->mem,
                             "Failed to kill unit %s: No main process to kill\n", u->name));
    }
}

static void do_reset_failed(struct systemctl *c, struct unit *u)
{
    (void)c;
    u->limit_count = 0;
    u->result = u->phase == UNIT_DEAD ? RESULT_SUCCESS : u->result;
}

/* The exit code is 0 if any of the units has the state. */
static void do_test(struct systemctl *c, struct unit *u)
{
    const char *wanted = c->verb + strlen("is-");
    const bool is_of_file = strcmp(wanted, "enabled") == 0;
    const char *state =
        is_of_file ? unit_file_state(u->host, unit_name_with_type(u->host->journal, c->operand))
                   : unit_active_state(u);
    if (*state == '\0') {
        complain(c, 0,
                 text_printf(u->host->journal->mem,
                             "Failed to get unit file state for %s: No such file or directory\n",
                             u->name));
    } else if (!c->is_quiet) {
        buf_printf(&c->out, "%s\n", state);
    }
    c->any_holds |= word_is_in(state, is_of_file ? "enabled static alias indirect" : wanted);
    c->waiter->code = strcmp(wanted, "active") == 0 ? NOT_RUNNING : 1;
    c->waiter->code = c->any_holds ? 0 : c->waiter->code;
}

static void do_status(struct systemctl *c, struct unit *u)
{
    if (u->file.path == NULL) {
        complain(c, NO_SUCH_UNIT,
                 text_printf(u->host->journal->mem, "Unit %s could not be found.\n", u->name));
        return;
    }
    (void)warn_of_changes(c, u);
    unit_add_status(u, c->lines, &c->out);
    c->waiter->code = u->phase == UNIT_RUNNING ? c->waiter->code : NOT_RUNNING;
}

static void do_show(struct systemctl *c, struct unit *u)
{
    buf_add_str(&c->out, c->out.len > 0 ? "\n" : "");
    const char *unknown = unit_add_properties(u, buf_cstr(&c->properties), c->only_values, &c->out);
    if (unknown != NULL) {
        program_refuse(c->p, "the property %s of units", unknown);
    }
}

static void do_cat(struct systemctl *c, struct unit *u)
{
    struct unit_file now;
    unit_file_read(u->host, u->name, &now);
    buf_add_str(&c->out, now.text);
    if (now.path == NULL) {
        complain(c, 1, text_printf(u->host->journal->mem, "No files found for %s.\n", u->name));
    }
}

static const struct {
    const char *names;
    void (*run)(struct systemctl *c, struct unit *u);
} verbs[] = {{"start", do_start},
             {"stop", do_stop},
             {"restart reload-or-restart", do_restart},
             {"try-restart condrestart try-reload-or-restart force-reload", do_try_restart},
             {"reload", do_reload},
             {"kill", do_kill},
             {"reset-failed", do_reset_failed},
             {"is-active is-failed is-enabled", do_test},
             {"status", do_status},
             {"show", do_show},
             {"cat", do_cat}};

/* The verbs for all units -----------------------------------------------------------------------*/

static void list_units(struct systemctl *c)
{
    const bool of_files = strcmp(c->verb, "list-unit-files") == 0;
    const struct unit_selection selection = {
        .patterns = c->operands.count > 1 ? c->operands.items + 1 : NULL,
        .types = buf_cstr(&c->types),
        .states = buf_cstr(&c->states),
        .has_inactive = c->shows_all,
        .has_legend = !c->has_no_legend && !c->is_quiet,
        .has_marks = !c->is_plain};
    if (units_add_table(c->p->host, of_files, &selection, &c->out) == 0 && of_files) {
        c->waiter->code = 1;
    }
}

static const char *system_state(const struct host *host)
{
    ARRAY_EACH (u, host->units) {
        if (strcmp(unit_active_state(*u), "failed") == 0) {
            return "degraded";
        }
    }
    return "running";
}

/* A script changes the links, and runs systemctl again for what follows. */
static void change_links(struct systemctl *c)
{
    struct host *host = c->p->host;
    struct buf script = {.mem = host->mem};
    struct buf names = {.mem = host->mem};
    const bool masks = word_is_in(c->verb, "mask unmask");
    const size_t given = c->operands.count;
    buf_printf(&script, "set -e; PATH=/usr/bin:/bin; say() { %s \"$@\" >&2; }\n",
               c->is_quiet ? ":" : "echo");
    for (size_t i = 1; i < c->operands.count; i++) {
        const char *operand = c->operands.items[i];
        const struct unit *u = unit_named(host, path_last_name(operand));
        struct unit_file now;
        unit_file_read(host, u->name, &now);
        if (strpbrk(operand, "*?[") != NULL ||
            (*operand == '/' && strstr(operand, "/systemd/system/") == NULL)) {
            program_refuse(
                c->p,
                "`systemctl %s` with a pattern, or with a file outside of systemd's directories",
                c->verb);
        } else if (!masks && (!require_file(c, u) || now.path == NULL)) {
            program_fail(c->p, 1, "Failed to %s unit: Unit file %s does not exist.", c->verb,
                         u->name);
        } else {
            unit_links_change(host, c->verb, u->name, c->is_forced, &script);
        }
        if (i < given) {
            buf_printf(&names, " %s", word_quoted(host->mem, u->name));
            words_add_all(host->mem, &c->operands,
                          masks ? NULL : unit_setting_words(host->mem, &now, "Also").items);
        }
    }
    buf_add_str(&script, c->skips_reload ? "" : "systemctl daemon-reload\n");
    if (c->is_now && word_is_in(c->verb, "enable disable mask")) {
        buf_printf(&script, "exec systemctl %s%s%s", c->is_blocking ? "" : "--no-block ",
                   strcmp(c->verb, "enable") == 0 ? "start" : "stop", buf_cstr(&names));
    }
    program_exec_script(c->p, buf_cstr(&script));
    buf_fini(&script);
    buf_fini(&names);
}

/* Returns false if the verb is not one of these. */
static bool run_for_all(struct systemctl *c)
{
    struct host *host = c->p->host;
    if (word_is_in(c->verb, "daemon-reload daemon-reexec")) {
        units_reload(host);
    } else if (word_is_in(c->verb, "list-units list-unit-files")) {
        list_units(c);
    } else if (strcmp(c->verb, "is-system-running") == 0) {
        buf_add_str(&c->out,
                    c->is_quiet ? "" : text_printf(host->journal->mem, "%s\n", system_state(host)));
        c->waiter->code = strcmp(system_state(host), "running") == 0 ? 0 : 1;
    } else if (word_is_in(c->verb, LINK_VERBS) && c->operands.count > 1) {
        change_links(c);
    } else if (strcmp(c->verb, "reset-failed") == 0 && c->operands.count == 1) {
        ARRAY_EACH (u, host->units) {
            do_reset_failed(c, *u);
        }
    } else {
        return false;
    }
    return true;
}

/* The command line ------------------------------------------------------------------------------*/

static void on_waiter_event(struct agent *agent, const struct agent_event *event)
{
    if (event->kind == AGENT_GONE) {
        ((struct unit_waiter *)agent->data)->agent = NULL;
    }
}

/* Returns the operands, with the units in systemd's memory in place of each pattern. */
static struct words expand_patterns(const struct systemctl *c)
{
    struct host *host = c->p->host;
    struct words names = {0};
    for (size_t i = 1; i < c->operands.count; i++) {
        const char *operand = c->operands.items[i];
        if (strpbrk(operand, "*?[") == NULL || strcmp(c->verb, "is-enabled") == 0) {
            words_add(host->mem, &names, operand);
            continue;
        }
        units_find_all(host);
        ARRAY_EACH (u, host->units) {
            const bool is_idle = strcmp(unit_active_state(*u), "inactive") == 0;
            if (fnmatch(operand, (*u)->name, 0) == 0 &&
                (!is_idle || (c->shows_all && (*u)->is_enabled))) {
                words_add(host->mem, &names, (*u)->name);
            }
        }
    }
    return names;
}

static void run_verb(struct systemctl *c)
{
    size_t v = 0;
    while (v < COUNT(verbs) && !word_is_in(c->verb, verbs[v].names)) {
        v++;
    }
    if (v == COUNT(verbs) || (c->operands.count == 1 && word_is_in(c->verb, "status show"))) {
        program_refuse(c->p, "`systemctl %s`%s", c->verb,
                       v < COUNT(verbs) ? " without a unit" : "");
    } else if (c->operands.count == 1) {
        program_fail(c->p, 1, "Too few arguments.");
    }
    const struct words names = expand_patterns(c);
    if (names.count == 0 && word_is_in(c->verb, "is-*")) {
        c->waiter->code = strcmp(c->verb, "is-active") == 0 ? NOT_RUNNING : 1;
    }
    for (size_t i = 0; i < names.count && !c->p->has_ended; i++) {
        c->operand = names.items[i];
        if (strchr(c->operand, '/') != NULL) {
            program_refuse(c->p, "`systemctl %s` with a path, which stands for a mount", c->verb);
        } else {
            verbs[v].run(c, unit_named(c->p->host, c->operand));
        }
    }
}

void run_systemctl(struct program *p)
{
    struct mem *mem = p->host->mem;
    struct systemctl c = systemctl_read(p);
    if (p->host->member == NULL) {
        program_refuse(p,
                       "%s here, where no etcd runs; run a script that is meant for a server with "
                       "`-- sh -c 'ssh HOST $PWD/SCRIPT'`",
                       p->name);
    }
    if (p->has_ended) {
        return;
    }
    c.verb = c.operands.count > 0 ? c.operands.items[0] : "list-units";
    c.verb = strcmp(c.verb, "preset") == 0 ? "enable" : c.verb; /* as with Debian's presets */
    if (p->agent->command.user != 0 && word_is_in(c.verb, ROOT_VERBS)) {
        program_fail(p, 1, "Failed to %s: Interactive authentication required.",
                     words_join(mem, c.operands.items));
        return;
    }
    c.waiter = p->agent->data = mem_alloc(mem, sizeof(*c.waiter));
    *c.waiter = (struct unit_waiter){.agent = p->agent, .jobs = 1};
    p->agent->heard = on_waiter_event;
    if (!run_for_all(&c)) {
        run_verb(&c);
    }
    agent_print(p->agent, ENV_STDOUT, buf_slice(&c.out));
    unit_waiter_release(c.waiter);
    buf_fini(&c.out);
    buf_fini(&c.properties);
    buf_fini(&c.states);
    buf_fini(&c.types);
}
