#include "scenario/added_flags.h"
#include "scripted.h"

#include "base/text.h"
#include "fault/installed_files.h"
#include "journal/root_login.h"
#include "target/target.h"

#define COLLECTOR_VARIABLES 2

static void publish(const struct member *m, const char *name)
{
    const struct dns_list *dns = &m->cluster->journal->s->dns;
    for (size_t i = 0; i < dns->count && name != NULL; i++) {
        name = dns->items[i].name != NULL && strcmp(dns->items[i].name, name) == 0 ? NULL : name;
    }
    if (name != NULL && strcmp(name, m->spec->host) != 0) {
        platform_set_dns(m->cluster->platform,
                         &(struct dns_record){.name = name, .address = m->spec->host});
    }
}

void member_hand_to_scripts(struct member *m, void (*start)(struct member *m, void *data),
                            void *data)
{
    m->scripted = mem_alloc(m->cluster->mem, sizeof(*m->scripted));
    *m->scripted = (struct scripted){.start = start, .data = data, .list.mem = m->cluster->mem};
    m->view->scripted = true;
    m->view->kept_down = !m->spec->listed && !m->spec->learner;
    m->cluster->follows_others = true;
    struct journal *journal = m->cluster->journal;
    if (journal->calls.root_login == NULL) {
        journal->calls.root_login =
            root_login_new(journal->mem, journal->options.apps.root_password);
    }
    publish(m, m->spec->name);
    publish(m, m->spec->dns_name);
}

void member_use_installed_files(struct member *m, struct installed_files *files)
{
    m->scripted->files = files;
}

struct installed_files *member_installed_files(const struct member *m)
{
    return m->scripted->files;
}

struct flag_list member_initial_variables(const struct member *m)
{
    struct mem *mem = m->cluster->mem;
    struct flag_list flags = member_scenario_flags(m, mem);
    size_t count = 0;
    for (size_t i = 0; i < flags.count; i++) {
        if (strcmp(flags.items[i].name, "data-dir") != 0) {
            flags.items[count++] = flags.items[i];
        }
    }
    flags.count = count;
    const char **args =
        target_arguments(m->cluster->journal->options.target, flags_as_arguments(&flags, mem),
                         count + 1, scenario_expects_log(m->cluster->journal->s), mem, &count);
    return target_flags_as_variables(args, mem);
}

/* The start of a process ------------------------------------------------------------------------*/

static bool are_same(const struct flag_list *a, const struct flag_list *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; i < a->count && same; i++) {
        const char *other = flag_value_or(b, a->items[i].name, NULL);
        same = other != NULL && strcmp(other, a->items[i].value) == 0;
    }
    return same;
}

static void keep_flags(struct member *m, const struct flag_list *flags)
{
    struct journal *journal = m->cluster->journal;
    struct member_view *view = m->view;
    if (are_same(&view->flags, flags)) {
        return;
    }
    if (view->ever_booted && view->flags.count > 0) {
        *PUSH(journal, view->earlier_flags) = view->flags;
    }
    view->ever_booted = false; /* etcd may rightly refuse the new flags */
    view->flags.items = mem_zalloc(journal->mem, flags->count, sizeof(struct flag));
    view->flags.count = flags->count;
    for (size_t i = 0; i < flags->count; i++) {
        view->flags.items[i].name = text_copy(journal->mem, flags->items[i].name);
        view->flags.items[i].value = text_copy(journal->mem, flags->items[i].value);
    }
}

bool member_launch(struct member *m, const struct member_launch *launch)
{
    const struct journal *journal = m->cluster->journal;
    if (m->view->running || m->cluster->detached ||
        !machine_link_is(m->host, m->host, LINK_IS_OPEN) || !given_binary_select(m, launch)) {
        return false;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    const char **args =
        mem_zalloc(mem, launch->arg_count + ADDED_ARGUMENTS_MAX + 1, sizeof(args[0]));
    struct env_var *vars =
        mem_zalloc(mem, launch->var_count + (size_t)2 * TARGET_VARIABLES_MAX + COLLECTOR_VARIABLES,
                   sizeof(vars[0]));
    for (size_t i = 0; i < launch->arg_count; i++) {
        args[i] = launch->args[i];
    }
    for (size_t i = 0; i < launch->var_count; i++) {
        vars[i] = launch->vars[i];
    }
    size_t var_count = add_target_variables(journal->options.target, vars, launch->var_count);
    var_count = add_target_variables(m->scripted->installed, vars, var_count);
    var_count = add_collector_variables(journal, vars, var_count);
    struct flag_list given = given_flags(m, launch, mem);
    keep_flags(m, &given);
    given_start_keep(m, launch);
    given_listeners_add(m, launch, &given, vars, args + launch->arg_count);
    given_data_examine(m, &m->view->flags);
    m->scripted->launch = *launch;
    if (m->scripted->files != NULL) {
        m->scripted->files->member_user = launch->user;
        m->scripted->files->member_sandbox = m->scripted->files->next_member_sandbox;
        m->scripted->files->restores_data = false;
    }
    if (launch->directory != NULL) {
        m->scripted->launch.directory =
            journal_shared(m->cluster->journal, slice_str(launch->directory));
    }
    const bool started = member_run(m, &m->view->flags,
                                    (struct task_start){.args = flags_as_arguments(&given, mem),
                                                        .arg_count = given.count + 1,
                                                        .exact_args = args,
                                                        .vars = vars,
                                                        .var_count = var_count,
                                                        .directory = launch->directory});
    if (started) {
        given_certificates_note_start(m);
        restored_note_start(m);
    }
    mem_pool_free(pool);
    return started;
}

/* Events of the process -------------------------------------------------------------------------*/

void scripted_start(struct member *m)
{
    m->view->kept_down = false;
    m->start_ns = NOT_PLANNED_NS;
    machine_power(m->host, true);
    m->scripted->start(m, m->scripted->data);
}

void scripted_logged(struct member *m, struct slice text)
{
    const struct member_launch *launch = &m->scripted->launch;
    given_start_logged(m, text);
    if (launch->logged != NULL && !m->cluster->detached) {
        launch->logged(m, text, launch->data);
    }
}

void scripted_served(struct member *m)
{
    const struct member_launch *launch = &m->scripted->launch;
    given_binary_check_served(m);
    if (launch->served != NULL) {
        launch->served(m, launch->data);
    }
}

void scripted_note_end(struct member *m)
{
    m->view->kept_down |= !m->view->stopping && m->node->state == TASK_EXITED;
    given_data_note_end(m);
}

void scripted_tell_end(struct member *m)
{
    const struct member_launch *launch = &m->scripted->launch;
    if (launch->ended != NULL && m->cluster->journal->phase != RUN_OVER) {
        launch->ended(m, launch->data);
    }
}
