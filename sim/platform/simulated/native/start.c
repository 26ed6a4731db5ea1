/* Starts a process: its arguments, environment and random streams. */
#include <errno.h>
#include <linux/capability.h>

#include "base/fmt.h"
#include "base/text.h"
#include "base/turn.h"
#include "fault/container_setup.h"
#include "impl.h"
#include "isa/isa.h"

#define OUTPUT_KEPT (1 << 20) /* bytes */
/* The exit codes of a shell. */
#define NOT_FOUND      127
#define NOT_EXECUTABLE 126

static bool is_fixed(const char *name)
{
    for (const struct isa_variable *var = isa.variables; var->name != NULL; var++) {
        if (strcmp(var->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Appends the variables, and returns their number. */
static uint32_t add_vars(const struct env *env, struct buf *text)
{
    uint32_t count = 0;
    for (const struct isa_variable *var = isa.variables; var->name != NULL; var++, count++) {
        const char *own = env_var(env, var->name);
        if (own != NULL && var->separator != NULL) {
            buf_printf(text, "%s=%s%s%s", var->name, var->value, var->separator, own);
        } else {
            buf_printf(text, "%s=%s", var->name, own != NULL ? own : var->value);
        }
        buf_add_u8(text, 0);
    }
    for (size_t i = 0; i < env->var_count; i++) {
        if (!is_fixed(env->vars[i].name)) {
            buf_printf(text, "%s=%s", env->vars[i].name, env->vars[i].value);
            buf_add_u8(text, 0);
            count++;
        }
    }
    return count;
}

/* Appends a variable unless the caller has set it, and returns the number of those appended. */
static uint32_t add_default(const struct env *env, const char *name, const char *value,
                            struct buf *text)
{
    if (env_var(env, name) != NULL) {
        return 0;
    }
    buf_printf(text, "%s=%s", name, value);
    buf_add_u8(text, 0);
    return 1;
}

static void set_text(struct native *native, const struct exec *exec, struct stub_start *start)
{
    const struct env *env = native->env;
    struct buf text = {.mem = env->mem};
    const struct user_files *user_files = native->user_files;
    buf_add_slice(&text, buf_slice(&exec->words));
    start->arg_count = exec->word_count;
    for (size_t i = exec->word_count > 0; i < env->arg_count; i++, start->arg_count++) {
        buf_add(&text, env->args[i], strlen(env->args[i]) + 1);
    }
    start->var_count = add_vars(env, &text);
    if (user_files != NULL) {
        start->var_count += add_default(env, "PATH", user_files_search_path(user_files), &text);
        start->var_count += add_default(env, "HOME", start->is_in_pod ? "/" : USER_HOME, &text);
        /* Python does not sync a compiled module, and fails on one that a power failure has torn.
         */
        start->var_count += add_default(env, "PYTHONDONTWRITEBYTECODE", "1", &text);
    }
    if (user_files != NULL && native->directory == NULL) {
        start->var_count += add_default(env, "PYTHONUSERBASE", USER_PYTHON, &text);
    }
    if (text.len > sizeof(start->text)) {
        node_abort(native->node, NODE_UNSUPPORTED,
                   "the arguments and the environment have more than 2 MiB");
    }
    memcpy(start->text, text.ptr, text.len);
    start->text_len = (uint32_t)text.len;
    buf_fini(&text);
}

static void set_default_endpoints(const struct native *native, struct stub_start *start)
{
    const char *urls = env_var(native->env, "ETCDCTL_ENDPOINTS");
    if (urls != NULL && native->installation != NULL &&
        native->installation->files->has_default_endpoints) {
        fmt(start->default_endpoints, sizeof(start->default_endpoints), "ETCDCTL_ENDPOINTS=%s",
            urls);
    }
}

static void describe(struct native *native, const struct exec *exec, struct stub_start *start)
{
    const struct native_program *program = native->program;
    const struct host *host = node_host(native->node);
    exec_describe(exec, &start->program);
    failpoints_load(native, exec->program);
    start->has_open_input = native->reader != NULL || native->keeps_input_open;
    start->is_application = program->user_files != NULL;
    if (native->user_files != NULL && native->installation != NULL) {
        const struct installed_files *files = native->installation->files;
        start->has_users = files->has_root_user;
        start->user = files->first_user;
        start->group = files->first_group;
        start->has_sudo = !files->is_container || native->user_files == program->user_files;
        start->reports_processes = files->reports_processes;
        start->is_init = files->starts_as_init;
        if (files->setup != NULL) {
            start->is_in_pod = true;
            start->is_init = files->setup->first_task == node_number(native->node);
            start->has_sudo = false;
            start->lacks_setuid =
                (files->setup->dropped_capabilities & CAP_TO_MASK(CAP_SETUID)) != 0;
            start->lacks_setgid =
                (files->setup->dropped_capabilities & CAP_TO_MASK(CAP_SETGID)) != 0;
            start->further_group = files->setup->further_group;
        }
    }
    start->variable_address = native->variable_address;
    start->variable_value = native->variable_value;
    fmt(start->host_name, sizeof(start->host_name), "%s", host_name(host));
    set_text(native, exec, start);
    set_default_endpoints(native, start);
    const char *pod = address_of_pod(native);
    start->address = address_number(native, pod != NULL ? pod : host_address(host));
    start->clock_ns = env_now_ns(native->env);
    start->schedule_key = env_random(native->env, "native.schedule").key;
    start->bytes_key = env_random(native->env, "native.bytes").key;
    start->boot_key = host_boot_key(host);
    start->has_xfs = disk_file_system(host_disk(node_host(native->node))) == FILE_SYSTEM_XFS;
    start->shares_sockets = program->options.shares_sockets;
    start->real_cpuid = program->options.real_cpuid;
    if (native->keeps_input_open && native->input.len > 0) {
        memcpy(native_post(native, STUB_TYPED, native->input.len)->payload, native->input.ptr,
               native->input.len);
    }
}

void native_set_variable(struct node *node, uint64_t address, uint64_t value)
{
    struct native *native = node_attached(node);
    native->variable_address = address;
    native->variable_value = value;
}

void native_set_root(struct node *node, const char *root, const char *directory)
{
    struct native *native = node_attached(node);
    struct turn *turn = turn_enter(NULL);
    native->user_files = user_files_of_root(native->program->user_files, root);
    turn_leave(turn);
    native_set_directory(node, directory != NULL ? directory : "/");
}

void native_set_directory(struct node *node, const char *directory)
{
    struct native *native = node_attached(node);
    native->directory = text_copy(native->env->mem, directory);
}

void native_keep_input_open(struct node *node)
{
    ((struct native *)node_attached(node))->keeps_input_open = true;
}

static void on_stop(void *data, int signal)
{
    native_post(data, STUB_SIGNAL, 0)->args[0] = signal;
}

static void on_timer(struct env_timer *timer)
{
    (void)timer; /* the end of the turn does the work */
}

static void on_wall_jump(struct env_timer *timer)
{
    native_post(timer->data, STUB_WALL_JUMP, 0);
}

/* Returns false if the node has ended, because there is no such program. */
static bool find_program(struct native *native, struct exec *exec)
{
    struct buf text = {.mem = native->env->mem};
    struct turn *turn = turn_enter(NULL);
    const char *directory = native->directory;
    const char *mount = NULL;
    int err = filesystem_mount_volumes(native_filesystem(native), &mount);
    if (err != 0) {
        buf_printf(&text, "cannot mount a volume at %s: %s\n", mount, strerror(-err));
    } else if (directory != NULL &&
               (err = filesystem_enter(native_filesystem(native), directory)) != 0) {
        buf_printf(&text, "cannot enter the working directory %s: %s\n", directory, strerror(-err));
    } else if (native->program->user_files == NULL) {
        exec->program = native->program->files.items[0];
    } else if ((err = exec_find_first(native, exec)) != 0) {
        buf_printf(&text, "cannot run %s: %s%s%s\n", native->env->args[0], exec->missing,
                   exec->missing[0] != '\0' ? ": " : "", strerror(-err));
    }
    turn_leave(turn);
    if (err != 0) {
        printing_add(native, ENV_STDERR, buf_slice(&text));
        refusals_note_exit(native, NOT_FOUND);
        env_exit(native->env, err == -ENOENT ? NOT_FOUND : NOT_EXECUTABLE, false);
    }
    return err == 0;
}

static void begin(struct env *env)
{
    struct native *native = node_attached(node_of(env));
    struct exec exec = {.name = "", .words = {.mem = env->mem}};
    native_files_start(native);
    if (!find_program(native, &exec)) {
        return;
    }
    struct turn *turn = turn_enter(NULL);
    int error = child_prepare(&native->child);
    turn_leave(turn);
    native_require_start(native, error);
    describe(native, &exec, &native->child.shared->start);
    turn = turn_enter(NULL);
    turn_log_begin(native);
    turn_leave(turn);
    native->timer.fire = on_timer;
    native->wall_timer = (struct env_timer){.fire = on_wall_jump, .data = native};
    node_at_wall_jump(native->node, &native->wall_timer);
    datagrams_start(native);
    env_at_stop(env, on_stop, native);
    env_at_turn_end(env, native_advance, native);
}

static void drop(void *data)
{
    struct native *native = data;
    failpoints_drop(native);
    turn_log_drop(native);
    child_end(&native->child);
    sockets_drop(native);
    datagrams_drop(native);
    native_files_drop(native);
}

int native_start(struct node *node, struct native_program *program, const struct node_start *start)
{
    static const struct env_program supervisor = {"an unmodified program", begin};
    struct node_start own = *start;
    own.program = &supervisor;
    own.output_kept = OUTPUT_KEPT;
    int rc = node_start(node, &own);
    if (rc != 0) {
        return rc;
    }
    struct env *env = node_env(node);
    struct native *native = mem_zalloc(env->mem, 1, sizeof(*native));
    native->env = env;
    native->node = node;
    native->program = program;
    native->user_files = program->user_files;
    buf_init(&native->inbox, env->mem);
    buf_init(&native->line[ENV_STDOUT], env->mem);
    buf_init(&native->line[ENV_STDERR], env->mem);
    buf_init(&native->input, env->mem);
    buf_add_slice(&native->input, start->input);
    map_init(&native->sockets, env->mem);
    map_init(&native->listeners, env->mem);
    list_init(&native->connections);
    node_attach(node, native, drop);
    return 0;
}
