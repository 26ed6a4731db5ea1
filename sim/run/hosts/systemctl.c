/* systemctl and service, with the output and exit codes of systemd 252. */
#include <fnmatch.h>
#include <signal.h>

#include "base/each.h"
#include "base/macros.h"
#include "operator/runbook.h"
#include "unit.h"

#define WITH_VALUE \
    "-p -P --property -s --signal -n --lines -t --type --state --kill-who --kill-whom"
#define ROOT_VERBS                                                                                 \
    "start stop restart reload* force-reload try-* condrestart kill enable reenable disable mask " \
    "unmask reset-failed daemon-*"
#define NOT_RUNNING  3
#define NO_SUCH_UNIT 4
#define NOT_FOUND    5

struct systemctl {
    struct program *p;
    const char *verb;
    struct words operands;
    struct buf out;
    struct buf properties;
    const char *signal;
    const char *state; /* of --state; NULL: any */
    uint64_t lines;
    bool is_quiet;
    bool is_now;
    bool is_blocking;
    bool only_values;
    bool shows_all;
    bool any_holds; /* for is-active and its relatives */
    struct unit_waiter *waiter;
};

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
    if (u->file.path == NULL && strcmp(u->name, package) != 0) {
        program_refuse(c->p,
                       "the unit %s, which the machine lacks\ndeclare it with --other-units, or "
                       "with --unit if it runs etcd",
                       u->name);
    } else if (u->file.path == NULL) {
        complain(c, NOT_FOUND,
                 journal_text(u->host->journal, "Failed to %s %s: Unit %s not found.\n", c->verb,
                              u->name, u->name));
    }
    return u->file.path != NULL;
}

static void warn_of_changes(struct systemctl *c, const struct unit *u)
{
    struct unit_file now;
    unit_file_read(u->host, u->name, &now);
    if (now.text != u->file.text) {
        complain(c, 0,
                 journal_text(u->host->journal,
                              "Warning: The unit file, source configuration file or drop-ins of %s "
                              "changed on disk. Run 'systemctl daemon-reload' to reload units.\n",
                              u->name));
    }
}

static void add_job(struct systemctl *c, struct unit *u, enum unit_job job)
{
    const char *problem = NULL;
    if (!require_file(c, u)) {
        return;
    }
    warn_of_changes(c, u);
    if (u->is_masked) {
        problem = "is masked";
    } else if (u->file.commands[UNIT_START].count != 1 && u->file.unsupported == NULL) {
        problem = "has a bad unit file setting";
    }
    if (problem != NULL && job != JOB_STOP) {
        complain(c, 1,
                 journal_text(u->host->journal, "Failed to %s %s: Unit %s %s.\n", c->verb, u->name,
                              u->name, problem));
    } else {
        runbook_note_order(u->host->hosts->timeline, c->p->agent->task, c->p->agent->process);
        unit_add_job(u, job, true, c->is_blocking ? c->waiter : NULL);
    }
}

static void reload_files(struct host *host)
{
    ARRAY_EACH (u, host->units) {
        struct unit_file now;
        unit_file_read(host, (*u)->name, &now);
        /* A running unit can still be stopped after its file is removed. */
        if (now.path != NULL || (*u)->phase == UNIT_DEAD) {
            (*u)->file = now;
            (*u)->is_loaded = (*u)->phase != UNIT_DEAD;
        }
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
    add_job(c, u, JOB_RESTART);
}

static void do_try_restart(struct systemctl *c, struct unit *u)
{
    if (u->phase != UNIT_DEAD) {
        add_job(c, u, JOB_RESTART);
    }
}

static void do_reload(struct systemctl *c, struct unit *u)
{
    if (u->is_other) {
        if (u->phase == UNIT_DEAD) {
            complain(c, 1,
                     journal_text(u->host->journal, "%s is not active, cannot reload.\n", u->name));
        }
    } else if (strstr(u->file.text, "\nExecReload") != NULL) {
        program_refuse(c->p, "`ExecReload` in %s", u->name);
    } else if (require_file(c, u)) {
        complain(
            c, NOT_RUNNING,
            journal_text(u->host->journal,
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
        agent_kill(u->host->init, -u->group, signals[i].number);
    }
}

static void do_enable(struct systemctl *c, struct unit *u)
{
    const bool enables = strcmp(c->verb, "disable") != 0;
    reload_files(u->host);
    if (u->is_masked && enables) {
        complain(c, 1,
                 journal_text(u->host->journal, "Failed to enable unit: Unit file %s is masked.\n",
                              u->name));
    } else if (require_file(c, u)) {
        u->is_enabled = enables;
        if (c->is_now) {
            add_job(c, u, enables ? JOB_START : JOB_STOP);
        }
    }
}

static void do_mask(struct systemctl *c, struct unit *u)
{
    u->is_masked = strcmp(c->verb, "mask") == 0;
    if (u->is_masked && c->is_now) {
        add_job(c, u, JOB_STOP);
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
    const char *state = is_of_file ? unit_file_state(u) : unit_active_state(u);
    if (*state == '\0') {
        complain(c, 0,
                 journal_text(u->host->journal,
                              "Failed to get unit file state for %s: No such file or directory\n",
                              u->name));
    } else if (!c->is_quiet) {
        buf_printf(&c->out, "%s\n", state);
    }
    c->any_holds |= strcmp(state, wanted) == 0;
    c->waiter->code = strcmp(wanted, "active") == 0 ? NOT_RUNNING : 1;
    c->waiter->code = c->any_holds ? 0 : c->waiter->code;
}

static void do_status(struct systemctl *c, struct unit *u)
{
    if (u->file.path == NULL) {
        complain(c, NO_SUCH_UNIT,
                 journal_text(u->host->journal, "Unit %s could not be found.\n", u->name));
        return;
    }
    unit_add_status(u, c->lines, &c->out);
    c->waiter->code = u->phase == UNIT_RUNNING ? c->waiter->code : NOT_RUNNING;
}

static void do_show(struct systemctl *c, struct unit *u)
{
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
        complain(c, 1, journal_text(u->host->journal, "No files found for %s.\n", u->name));
    }
}

static const struct {
    const char *names;
    void (*run)(struct systemctl *c, struct unit *u);
} verbs[] = {{"start", do_start},
             {"stop", do_stop},
             {"restart reload-or-restart force-reload", do_restart},
             {"try-restart condrestart try-reload-or-restart", do_try_restart},
             {"reload", do_reload},
             {"kill", do_kill},
             {"enable reenable disable", do_enable},
             {"mask unmask", do_mask},
             {"reset-failed", do_reset_failed},
             {"is-active is-failed is-enabled", do_test},
             {"status", do_status},
             {"show", do_show},
             {"cat", do_cat}};

/* The verbs for all units -----------------------------------------------------------------------*/

static bool is_listed(const struct systemctl *c, const struct unit *u)
{
    bool matches = c->operands.count <= 1;
    for (size_t i = 1; i < c->operands.count; i++) {
        matches |= fnmatch(c->operands.items[i], u->name, 0) == 0;
    }
    return matches && u->file.path != NULL;
}

static void list_units(struct systemctl *c)
{
    struct host *host = c->p->host;
    const bool lists_files = strcmp(c->verb, "list-unit-files") == 0;
    (void)unit_named(host, host->hosts->spec.unit);
    for (size_t i = 0; i < host->hosts->spec.other_units.count; i++) {
        (void)unit_named(host, host->hosts->spec.other_units.items[i]);
    }
    ARRAY_EACH (each, host->units) {
        const struct unit *u = *each;
        struct buf row = {.mem = host->mem};
        if (lists_files) {
            buf_printf(&row, "%s %s enabled\n", u->name, unit_file_state(u));
        } else if (c->shows_all || c->state != NULL ||
                   strcmp(unit_active_state(u), "inactive") != 0) {
            unit_add_row(u, &row);
        }
        if (is_listed(c, u) &&
            (c->state == NULL ||
             strstr(buf_cstr(&row), journal_text(host->journal, " %s ", c->state)) != NULL)) {
            buf_add_slice(&c->out, buf_slice(&row));
        }
        buf_fini(&row);
    }
    c->waiter->code = lists_files && c->out.len == 0;
}

/* Returns false if the verb is not one of these. */
static bool run_for_all(struct systemctl *c)
{
    struct host *host = c->p->host;
    if (word_is_in(c->verb, "daemon-reload daemon-reexec")) {
        reload_files(host);
    } else if (word_is_in(c->verb, "list-units list-unit-files")) {
        list_units(c);
    } else if (strcmp(c->verb, "is-system-running") == 0) {
        buf_add_str(&c->out, "running\n");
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

static void take_option(struct systemctl *c)
{
    struct program *p = c->p;
    c->is_quiet |= option_is(p, "-q --quiet");
    c->is_now |= option_is(p, "--now");
    c->is_blocking &= !option_is(p, "--no-block");
    c->only_values |= option_is(p, "--value -P");
    c->shows_all |= option_is(p, "-a --all");
    if (option_is(p, "-p -P --property")) {
        for (struct slice rest = slice_str(p->value); rest.len > 0;) {
            buf_add_slice(&c->properties, slice_cut(&rest, ','));
            buf_add_u8(&c->properties, ' ');
        }
    } else if (option_is(p, "-s --signal")) {
        c->signal = p->value;
    } else if (option_is(p, "--state --failed")) {
        c->state = p->value != NULL ? p->value : "failed";
    } else if (option_is(p, "-n --lines")) {
        c->lines = slice_to_u64(slice_str(p->value), &c->lines) == 0 ? c->lines : 0;
    } else if (option_is(p, "--version")) {
        buf_add_str(&c->out, "systemd 252 (252)\n");
        program_finish(p, 0, &c->out);
        p->has_ended = true;
    } else if (!option_is(p, "-q --quiet --now --no-block --value -a --all -l --full --no-pager "
                             "--no-legend --plain --no-ask-password --system -f --force -t --type "
                             "--kill-who --kill-whom")) {
        program_refuse_option(p);
    }
}

static void on_waiter_event(struct agent *agent, const struct agent_event *event)
{
    if (event->kind == AGENT_GONE) {
        ((struct unit_waiter *)agent->data)->agent = NULL;
    }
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
    for (size_t i = 1; i < c->operands.count && !c->p->has_ended; i++) {
        const char *name = c->operands.items[i];
        const char *slash = strrchr(name, '/'); /* `enable` also takes the path of a file */
        verbs[v].run(c, unit_named(c->p->host, slash != NULL ? slash + 1 : name));
    }
}

void run_systemctl(struct program *p)
{
    struct mem *mem = p->host->mem;
    struct systemctl c = {.p = p,
                          .out.mem = mem,
                          .properties.mem = mem,
                          .signal = "SIGTERM",
                          .lines = 10,
                          .is_blocking = true};
    while (program_next_permuted(p, WITH_VALUE, &c.operands)) {
        take_option(&c);
    }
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
}

void run_service(struct program *p)
{
    if (p->args[0] == NULL || p->args[1] == NULL || p->args[0][0] == '-') {
        program_refuse(p, "service without a name and an action");
        return;
    }
    const char *const args[] = {p->args[1], p->args[0], NULL};
    p->args = args;
    run_systemctl(p);
}
