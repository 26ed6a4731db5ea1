/* Clients that run inside of the runner: the programs of `load` and `probe`, and quoratectl.
 *
 * They get the env of core/uv with a few operations replaced. Whatever address a client names, it
 * connects to a port that this run has reserved. It asks no name server and starts no program, and
 * its random streams follow from the seed. */
#include <arpa/inet.h>
#include <errno.h>

#include "base/hash.h"
#include "base/text.h"
#include "base/url.h"
#include "ctl/ctl.h"
#include "env/ops.h"
#include "impl.h"

#define TLS_FLAGS 3

struct guest {
    struct env_ops ops;
    const struct env_ops *real;
    struct observer relay;
    struct observer *observer;
    const struct env_program *program;
    struct real_task *task;
    struct processes *p;
    char source[INET_ADDRSTRLEN];
    const struct address *dialled; /* by the newest connection */
};

static struct guest *guest_of(struct env *env)
{
    return container_of(env->observer, struct guest, relay);
}

static void connect_to_outer_port(struct env *env, struct env_stream *stream, const char *host,
                                  uint16_t port)
{
    struct guest *g = guest_of(env);
    char given[HOST_PORT_MAX];
    host_port_format(given, sizeof(given), host, port);
    g->dialled = addresses_get(&g->p->addresses, slice_str(given));
    g->real->stream_connect(env, stream, LOOPBACK, g->dialled->ports[SIDE_OUTER]);
}

/* Members are behind the switch, whereas applications listen on this machine's loopback. */
static int open_socket(void *data)
{
    struct guest *g = data;
    if (g->dialled != NULL && switch_has_route(&g->p->packets, g->dialled)) {
        return switch_socket(&g->p->packets, 0);
    }
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return fd >= 0 ? fd : -errno;
}

static void resolve_to_loopback(struct env *env, struct env_resolve *resolve, const char *host)
{
    (void)host;
    guest_of(env)->real->resolve(env, resolve, LOOPBACK);
}

static void exit_and_report(struct env *env, int code, bool clean)
{
    struct guest *g = guest_of(env);
    struct real_task *t = g->task;
    g->real->exit(env, code, clean);
    if (engine_is_set(&t->end.over)) {
        return;
    }
    loop_enter(g->p);
    t->code = code;
    polling_wait(&g->p->polling, &t->end);
}

static void refuse_services(struct env *env, struct env_services *services, const char *name)
{
    (void)services;
    (void)name;
    env->ops->print(env, ENV_STDERR, slice_str("Error: real processes have no name server\n"));
    exit_and_report(env, 1, false);
}

static int refuse_command(struct env *env, struct env_command *command, const char *const *args,
                          size_t arg_count, const struct env_var *vars, size_t var_count)
{
    (void)env;
    (void)command;
    (void)args;
    (void)arg_count;
    (void)vars;
    (void)var_count;
    return ERR_UNIMPLEMENTED;
}

static struct rng seeded_stream(struct env *env, const char *purpose)
{
    const struct guest *g = guest_of(env);
    const char *name = g->task->task.name;
    return engine_rng(&g->p->engine, purpose, hash64(name, strlen(name), 0));
}

static void begin(struct env *env)
{
    struct guest *g = guest_of(env);
    g->real = env->ops;
    g->ops = *env->ops;
    g->ops.stream_connect = connect_to_outer_port;
    g->ops.resolve = resolve_to_loopback;
    g->ops.find_services = refuse_services;
    g->ops.run = refuse_command;
    g->ops.random = seeded_stream;
    g->ops.exit = exit_and_report;
    env->ops = &g->ops;
    g->program->start(env);
}

static void on_event(struct observer *observer, const struct obs_event *event)
{
    (void)observer;
    (void)event;
}

static void on_call(struct observer *observer, const struct client_event *event)
{
    struct guest *g = container_of(observer, struct guest, relay);
    polling_note_call(&g->p->polling, event);
    if (g->observer != NULL && g->observer->call != NULL) {
        loop_enter(g->p);
        g->observer->call(g->observer, event);
    }
}

static void on_output(void *data, enum env_output to, struct slice text)
{
    struct guest *g = data;
    struct task *task = &g->task->task;
    if (to == ENV_STDOUT && task->printed != NULL) {
        loop_enter(g->p);
        task->printed(task, text, task->data);
    } else {
        addresses_to_scenario(&g->p->addresses, text, &g->task->output[to != ENV_STDOUT]);
    }
}

static void end(struct real_task *t, enum task_state state, int code)
{
    polling_wait_cancel(&processes_of(t->task.machine)->polling, &t->end);
    loop_retire(t);
    task_ended(&t->task, state, code);
}

static void on_end(struct engine_event *event)
{
    struct real_task *t = container_of(event, struct real_task, end.over);
    end(t, TASK_EXITED, t->code);
}

/* Writes the flags for TLS that all clients have, and returns their number. */
static size_t add_tls_flags(struct processes *p, const struct env_program *program,
                            const char **args)
{
    const struct tls_files *files = &p->platform.client_files;
    const struct env_var flags[TLS_FLAGS] = {
        {"cacert", files->authorities},
        {"cert", files->certificate},
        {ctl_is_program(program) ? "key" : "key-file", files->key}};
    size_t count = 0;
    for (; count < TLS_FLAGS && files->key != NULL; count++) {
        args[count] =
            text_printf(p->platform.mem, "--%s=%s", flags[count].name, flags[count].value);
    }
    return count;
}

/* Copies the arguments. Servers dial the URLs of --peer-urls, so these become real ones. */
static const char *const *copy_args(struct processes *p, const struct task_start *start,
                                    size_t *count)
{
    static const char flag[] = "--peer-urls=";
    const char **args =
        mem_zalloc(p->platform.mem, start->arg_count + TLS_FLAGS + 1, sizeof(args[0]));
    for (size_t i = 0; i < start->arg_count; i++) {
        struct slice given = slice_str(start->args[i]);
        struct buf arg = {.mem = p->platform.mem};
        size_t kept = slice_starts_with(given, flag) ? strlen(flag) : given.len;
        kept = i > 0 && strcmp(start->args[i - 1], "--peer-urls") == 0 ? 0 : kept;
        buf_add(&arg, given.ptr, kept);
        addresses_to_real(&p->addresses, slice_from(given, kept), SIDE_OUTER, &arg);
        args[(*count)++] = buf_cstr(&arg);
        *count += i == 0 ? add_tls_flags(p, start->program, args + 1) : 0;
    }
    return args;
}

void guest_start(struct real_task *t, const struct task_start *start)
{
    static const struct env_program program = {"client", begin};
    struct processes *p = processes_of(t->task.machine);
    const struct in_addr source = {htonl(CLIENT_SOURCES + machine_number(t->task.machine))};
    struct buf input = {.mem = p->platform.mem};
    struct guest *g = mem_alloc(p->platform.mem, sizeof(*g));
    *g = (struct guest){.relay = {.event = on_event, .call = on_call},
                        .observer = start->observer,
                        .program = start->program,
                        .task = t,
                        .p = p};
    inet_ntop(AF_INET, &source, g->source, sizeof(g->source));
    buf_add_slice(&input, start->input);
    t->end.over.run = on_end;
    size_t arg_count = 0;
    const char *const *args = copy_args(p, start, &arg_count);
    t->node = uv_world_start(
        p->world,
        &(struct uv_node_options){.program = &program,
                                  .args = args,
                                  .arg_count = arg_count,
                                  .root = machine_of(t)->dir,
                                  .address = g->source,
                                  .open_socket = p->options.passes_packets ? open_socket : NULL,
                                  .socket_data = g,
                                  .input = buf_slice(&input),
                                  .output = on_output,
                                  .output_data = g,
                                  .observer = &g->relay,
                                  .log_level = LOG_ERROR});
}

void guest_signal(struct real_task *t, enum task_signal signal)
{
    if (signal == SIGNAL_KILL) {
        end(t, TASK_KILLED, -SIGKILL);
    } else if (signal == SIGNAL_STOP) {
        uv_node_stop(t->node, SIGTERM);
    }
}
