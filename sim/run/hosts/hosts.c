/* Boots the members' machines, and ties each member to the unit or command that has started it. */
#include "base/each.h"
#include "base/text.h"
#include "operator/runbook.h"
#include "timeline/stand_in.h"
#include "unit.h"

#define SUFFIX     ".service"
#define LOGIN_HOME "/root"

/* The member ------------------------------------------------------------------------------------*/

static struct unit *unit_of_launch(const struct host *host, const struct member_launch *launch)
{
    for (size_t i = 0; i < launch->var_count; i++) {
        ARRAY_EACH (u, host->units) {
            if ((*u)->invocation != NULL && strcmp(launch->vars[i].name, "INVOCATION_ID") == 0 &&
                strcmp(launch->vars[i].value, (*u)->invocation) == 0) {
                return *u;
            }
        }
    }
    return NULL;
}

static struct agent_command command_of(struct host *host, const struct member_launch *launch)
{
    struct words args = {0};
    struct words vars = {0};
    words_add(host->mem, &args, launch->path);
    for (size_t i = 1; i < launch->arg_count; i++) {
        words_add(host->mem, &args, launch->args[i]);
    }
    words_add(host->mem, &vars, "HOME=" LOGIN_HOME);
    for (size_t i = 0; i < launch->var_count; i++) {
        vars_set(
            host->mem, &vars,
            text_printf(host->journal->mem, "%s=%s", launch->vars[i].name, launch->vars[i].value));
    }
    return (struct agent_command){args.items, vars.items, launch->directory, launch->user};
}

static bool may_start(struct member *m, const struct member_launch *launch, void *data)
{
    struct host *host = data;
    struct unit *u = unit_of_launch(host, launch);
    const bool is_commanded = u != NULL ? u->is_commanded : !host->is_repeating;
    if (u == NULL && host->is_repeating) {
        host->files.next_member_sandbox = host->files.member_sandbox;
    }
    host->is_repeating = host->was_signaled = false;
    if (is_commanded && !runbook_note_start(host->hosts->timeline, m->index)) {
        m->view->kept_down = true;
        return false;
    }
    files_note_binary(host, m->index, launch);
    host->hosts->has_run_other_etcd |= launch->other_binary != NULL;
    host->member_unit = u;
    host->has_paused_member = false;
    host->files.member_umask = u != NULL ? unit_umask(u) : 0;
    if (u != NULL) {
        u->has_member = u->had_member = true;
        u->accepts_readiness = u->main == PROCESS_PENDING || u->main == (int)launch->process ||
                               unit_setting_is(&u->file, "NotifyAccess", "all");
    } else {
        host->member_command = command_of(host, launch);
    }
    return true;
}

static void on_signaled(struct member *m, enum task_signal signal, void *data)
{
    struct host *host = data;
    const struct unit *u = host->member_unit;
    const bool is_by_systemd =
        u != NULL && u->phase >= UNIT_SIGTERM && (u->job == JOB_NONE || u->job == JOB_START);
    if (signal == SIGNAL_PAUSE || signal == SIGNAL_RESUME) {
        host->has_paused_member = signal == SIGNAL_PAUSE;
    }
    if (signal == SIGNAL_RESUME || !m->view->running) {
        return;
    }
    if (!is_by_systemd && !m->view->stopping) {
        runbook_note_stop(host->hosts->timeline, m->index);
    }
    host->was_signaled |= signal != SIGNAL_PAUSE;
}

static void on_served(struct member *m, void *data)
{
    const struct host *host = data;
    (void)m;
    if (host->member_unit != NULL) {
        unit_note_served(host->member_unit);
    }
}

static void on_member_ended(struct member *m, void *data)
{
    const struct host *host = data;
    const bool is_killed = m->view->stopping || m->node->state == TASK_KILLED;
    if (host->member_unit != NULL) {
        unit_note_member_ended(host->member_unit, is_killed && !host->was_signaled);
    }
}

/* Starts the member as it was started last, or else by the package's unit. */
static void restore_member(struct host *host, bool has_booted)
{
    struct unit *u = host->member_unit;
    if (u == NULL && host->member_command.args != NULL) {
        if (!host->is_repeating) {
            host->is_repeating = true;
            *ARRAY_PUSH(host->mem, host->spawners) = NULL;
            agent_spawn(host->init, &host->member_command);
        }
        return;
    }
    u = unit_named(host, u != NULL ? u->name : host->hosts->spec.unit);
    if (u->is_masked || u->file.path == NULL || (has_booted && !u->is_enabled)) {
        host->member->view->kept_down = true;
    } else if (u->phase == UNIT_DEAD || (u->is_kept_down && u->job == JOB_NONE)) {
        u->limit_count = 0;
        unit_add_job(u, u->phase == UNIT_DEAD ? JOB_START : JOB_RESTART, false, NULL);
    }
}

static void on_wanted(struct member *m, void *data)
{
    struct host *host = data;
    host->is_wanted = host->init == NULL;
    if (host->init != NULL && !m->view->running) {
        restore_member(host, false);
    }
}

/* The machine -----------------------------------------------------------------------------------*/

static void on_init_event(struct agent *agent, const struct agent_event *event)
{
    struct host *host = agent->data;
    if (host->init == agent && event->kind != AGENT_GONE) {
        units_hear(host, event);
    }
}

/* The first process has the variables that the simulator gives to all programs. */
static void finish_boot(struct host *host, struct agent *init)
{
    const char *shell = files_login_shell(init);
    host->init = init;
    init->heard = on_init_event;
    init->data = host;
    host->login_vars.count = 0;
    words_add_all(host->mem, &host->login_vars, init->command.vars);
    vars_set(host->mem, &host->login_vars, "USER=root");
    vars_set(host->mem, &host->login_vars, "LOGNAME=root");
    vars_set(host->mem, &host->login_vars, text_printf(host->journal->mem, "SHELL=%s", shell));
    agent_serve(init, &(struct agent_command){(const char *[]){SSHD_PATH, NULL},
                                              host->login_vars.items, LOGIN_HOME, 0});
    units_reload(host);
    if (host->is_wanted) {
        host->is_wanted = false;
        restore_member(host, true);
    }
}

static void on_agent(struct agent *agent, void *data)
{
    struct host *host = data;
    if (host->init == NULL && strcmp(agent->program, INIT_PATH) == 0) {
        finish_boot(host, agent);
    } else {
        program_begin(host, agent);
    }
}

static void on_task_ended(struct task *task, void *data)
{
    struct host *host = data;
    (void)task;
    host->init = NULL;
    host->is_repeating = false;
    if (host->journal->phase != RUN_OVER) {
        app_decoder_note_power_failure(&host->decoder);
        app_decoder_end(&host->decoder);
        units_power_off(host);
    }
}

static void boot(struct host *host)
{
    static const char *const args[] = {INIT_PATH, NULL};
    static const struct env_var vars[] = {{"HOME", LOGIN_HOME}, {"PATH", SYSTEM_PATH ":/path"}};
    struct task_start start = {.external = true,
                               .args = args,
                               .arg_count = 1,
                               .vars = vars,
                               .var_count = 2,
                               .listener = app_decoder_begin(&host->decoder, SOURCE_UNCHECKED),
                               .ended = on_task_ended,
                               .data = host};
    const struct exec_hooks hooks = {may_start, on_signaled, on_served, on_member_ended, host};
    timeline_expect_exec(host->hosts->timeline, host->member, hooks, &start);
    (void)task_start(host->task, &start);
}

void hosts_look(struct hosts *hosts)
{
    backups_install(hosts);
    ARRAY_EACH (each, hosts->members) {
        struct host *host = *each;
        if (host->task->state != TASK_RUNNING && host->machine->platform->trouble == NULL &&
            machine_link_is(host->machine, host->machine, LINK_IS_OPEN)) {
            boot(host);
        }
    }
}

static struct host *host_new(struct hosts *hosts, struct machine *machine, struct member *m)
{
    struct timeline *t = hosts->timeline;
    struct host *host = mem_alloc(t->mem, sizeof(*host));
    *host = (struct host){
        .hosts = hosts, .mem = t->mem, .journal = t->journal, .member = m, .machine = machine};
    files_install(host);
    observation_install(host);
    machine_install(machine, &host->files, on_agent, host);
    return host;
}

static const char *with_suffix(struct journal *journal, const char *unit)
{
    return strstr(unit, SUFFIX) != NULL ? unit : text_printf(journal->mem, "%s" SUFFIX, unit);
}

static struct hosts_spec with_defaults(struct journal *journal, struct hosts_spec spec)
{
    spec.data_dir = spec.data_dir != NULL ? spec.data_dir : "/var/lib/etcd/default";
    spec.env_file = spec.env_file != NULL ? spec.env_file : "/etc/default/etcd";
    spec.unit = with_suffix(journal, spec.unit != NULL ? spec.unit : "etcd");
    spec.user = spec.user != NULL ? spec.user : "etcd";
    const char **others = mem_zalloc(journal->mem, spec.other_units.count + 1, sizeof(others[0]));
    for (size_t i = 0; i < spec.other_units.count; i++) {
        others[i] = unit_name_with_type(journal, spec.other_units.items[i]);
    }
    spec.other_units.items = others;
    return spec;
}

struct hosts *hosts_new(struct timeline *t)
{
    struct hosts *hosts = mem_alloc(t->mem, sizeof(*hosts));
    *hosts = (struct hosts){.timeline = t, .spec = with_defaults(t->journal, t->s->hosts)};
    hosts->operator_host =
        host_new(hosts, t->command_host != NULL ? t->command_host : t->client_host, NULL);
    for (struct member *m = t->members; m < t->members + t->member_count; m++) {
        if (m->host == NULL) {
            continue;
        }
        struct host *host = host_new(hosts, m->host, m);
        host->task = task_new(m->host, text_printf(t->journal->mem, "%s host", m->spec->name));
        struct instance_view *view = mem_zalloc(t->mem, 1, sizeof(*view));
        view->name = host->task->name;
        *ARRAY_PUSH(t->mem, t->journal->pod_commands) = view;
        app_decoder_init(&host->decoder, t->journal, view);
        m->data = hosts->spec.data_dir + 1; /* where `data` puts the initial database */
        member_hand_to_scripts(m, on_wanted, host);
        member_use_installed_files(m, &host->files);
        *ARRAY_PUSH(t->mem, hosts->members) = host;
    }
    hosts_look(hosts);
    return hosts;
}
