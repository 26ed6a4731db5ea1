/* The table of operations of a simulated env, and the short operations: clocks, random streams,
 * console, exit. */
#include <string.h>

#include "base/assert.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"

static int64_t sim_now_ns(struct env *env)
{
    return env_enter(env)->now_ns;
}

static int64_t sim_wall_ns(struct env *env)
{
    struct process *process = env_enter(env);
    return process->now_ns + process->host->wall_offset_ns;
}

static int sim_tls_new(struct env *env, const struct env_tls_options *options, struct env_tls **tls,
                       char *why, size_t why_size)
{
    (void)env_enter(env);
    (void)options;
    *tls = NULL;
    fmt(why, why_size, "the simulated network has no TLS; use http://");
    return ERR_UNIMPLEMENTED;
}

static void sim_stream_secure(struct env *env, struct env_stream *stream, struct env_tls *tls,
                              const char *host)
{
    (void)env, (void)stream, (void)tls, (void)host;
    UNREACHABLE(); /* there is no `tls`, see sim_tls_new */
}

static const char *sim_stream_peer_name(struct env *env, const struct env_stream *stream)
{
    (void)env_enter(env);
    (void)stream;
    return NULL;
}

static void sim_at_turn_end(struct env *env, void (*end)(void *data), void *data)
{
    struct process *process = env_enter(env);
    process->turn_end = end;
    process->turn_end_data = data;
}

/* Returns a random stream of the node. It depends on the node's name, not its number, so that an
 * additional client changes no draws of other nodes. */
static struct rng sim_random(struct env *env, const char *purpose)
{
    const struct process *process = env_enter(env);
    const struct node *node = process->node;
    uint64_t who = hash64(node->name, strlen(node->name), node->incarnation);
    return engine_rng(&process->world->engine, purpose, who);
}

static void sim_secret(struct env *env, uint8_t *bytes, size_t len)
{
    struct process *process = process_of(env);
    if (process->secrets.key == 0) {
        process->secrets = sim_random(env, "host.secrets");
    }
    for (size_t i = 0; i < len; i++) {
        bytes[i] = (uint8_t)rng_u64(&process->secrets);
    }
}

static void sim_log(struct env *env, const struct log_line *line)
{
    struct process *process = env_enter(env);
    struct world_sink *sink = process->world->sink;
    int64_t wall_ns = process->now_ns + process->host->wall_offset_ns;
    if (process->log_to_stderr) {
        log_render(line, wall_ns, &process->node->output[ENV_STDERR]);
    }
    if (sink != NULL && sink->log != NULL) {
        struct turn *before = turn_enter(NULL);
        sink->log(sink, process->node, line, wall_ns);
        turn_leave(before);
    }
}

static void sim_print(struct env *env, enum env_output to, struct slice text)
{
    struct process *process = env_enter(env);
    struct world_sink *sink = process->world->sink;
    ASSERT(to == ENV_STDOUT || to == ENV_STDERR);
    if (!process->output_to_sink) {
        struct buf *kept = &process->node->output[to];
        buf_add_slice(kept, text);
        if (process->output_kept != 0 && kept->len > 2 * process->output_kept) {
            buf_consume(kept, kept->len - process->output_kept);
        }
    }
    if (sink != NULL && sink->output != NULL) {
        struct turn *before = turn_enter(NULL);
        sink->output(sink, process->node, to, text);
        turn_leave(before);
    }
}

static bool sim_is_terminal(struct env *env, enum env_output to)
{
    (void)to;
    return env_enter(env)->terminal;
}

static void input_turn(struct process *process, void *ctx)
{
    struct slice bytes = {NULL, 0};
    (void)ctx;
    if (!process->input_given) {
        bytes = slice_of(process->input_bytes, process->input_len);
        process->input_given = true;
    }
    bool end = bytes.len == 0;
    if (!end) {
        engine_set(&process->world->engine, &process->input_event, process->world->engine.now_ns);
    }
    process->input->read(process->input, bytes, end);
}

static void input_event(struct engine_event *event)
{
    process_turn(container_of(event, struct process, input_event), input_turn, NULL);
}

static void sim_read_input(struct env *env, struct env_input *input)
{
    struct process *process = env_enter(env);
    ASSERT(process->input == NULL);
    process->input = input;
    process->input_event.run = input_event;
    process->input_event.kind = ENGINE_INPUT;
    process->input_event.node = process->node->number;
    engine_set(&process->world->engine, &process->input_event, process->world->engine.now_ns);
}

/* Returns ERR_NOT_FOUND, because the simulated machines have no other programs to run. */
static int sim_run(struct env *env, struct env_command *command, const char *const *args,
                   size_t arg_count, const struct env_var *vars, size_t var_count)
{
    (void)env_enter(env);
    (void)command;
    (void)args;
    (void)arg_count;
    (void)vars;
    (void)var_count;
    return ERR_NOT_FOUND;
}

static void sim_hide_input(struct env *env, bool hide)
{
    (void)env, (void)hide;
}

static void sim_at_stop(struct env *env, void (*stop)(void *data, int signal), void *data)
{
    struct process *process = env_enter(env);
    process->at_stop = stop;
    process->at_stop_data = data;
}

/* sim_open_max and sim_tell_state do not call env_enter, so a process cannot crash at them: they
 * change nothing that other nodes or the disk could notice. */
static size_t sim_open_max(struct env *env)
{
    return process_of(env)->open_max;
}

static void sim_tell_state(struct env *env, enum env_state state)
{
    process_of(env)->node->ready = state == ENV_READY;
}

static void sim_exit(struct env *env, int code, bool clean)
{
    struct process *process = env_enter(env);
    if (!process->exiting) {
        process->exiting = true;
        process->exit_code = code;
        process->exit_clean = clean;
    }
}

/* The numbers are fixed, because clients read them in /metrics. The memory in use depends on the
 * versions of libraries, and the trace hash must not. */
static void sim_usage(struct env *env, struct env_usage *usage)
{
    (void)env;
    *usage = (struct env_usage){
        .resident_bytes = 4 << 20, .virtual_bytes = 4 << 20, .virtual_bytes_max = UINT64_MAX};
}

const struct env_ops sim_env_ops = {
    .now_ns = sim_now_ns,
    .wall_ns = sim_wall_ns,
    .timer_set = sim_timer_set,
    .timer_stop = sim_timer_stop,
    .at_turn_end = sim_at_turn_end,
    .random = sim_random,
    .secret = sim_secret,
    .signer_new = sim_signer_new,
    .sign = sim_sign,
    .verify = sim_verify,
    .tls_new = sim_tls_new,
    .listen = sim_listen,
    .listener_close = sim_listener_close,
    .stream_connect = sim_stream_connect,
    .stream_accept = sim_stream_accept,
    .stream_write = sim_stream_write,
    .stream_queued = sim_stream_queued,
    .stream_secure = sim_stream_secure,
    .stream_peer_name = sim_stream_peer_name,
    .stream_read = sim_stream_read,
    .stream_end = sim_stream_end,
    .stream_close = sim_stream_close,
    .link_connect = sim_link_connect,
    .link_accept = sim_link_accept,
    .link_send = sim_link_send,
    .link_queued = sim_link_queued,
    .link_close = sim_link_close,
    .open_max = sim_open_max,
    .usage = sim_usage,
    .resolve = sim_resolve,
    .resolve_cancel = sim_resolve_cancel,
    .find_services = sim_find_services,
    .find_services_cancel = sim_find_services_cancel,
    .work = sim_work,
    .work_cancel = sim_work_cancel,
    .disk_open = sim_disk_open,
    .disk_write = sim_disk_write,
    .disk_read = sim_disk_read,
    .disk_sync = sim_disk_sync,
    .disk_write_sync = sim_disk_write_sync,
    .disk_allocate = sim_disk_allocate,
    .disk_truncate = sim_disk_truncate,
    .disk_close = sim_disk_close,
    .disk_rename = sim_disk_rename,
    .disk_remove = sim_disk_remove,
    .disk_make_dir = sim_disk_make_dir,
    .disk_sync_dir = sim_disk_sync_dir,
    .disk_list = sim_disk_list,
    .disk_stat = sim_disk_stat,
    /* the same as disk_stat, because the simulated disk has no symbolic links and no pipes */
    .disk_look = sim_disk_stat,
    .disk_space = sim_disk_space,
    .disk_lock = sim_disk_lock,
    .log = sim_log,
    .print = sim_print,
    .is_terminal = sim_is_terminal,
    .read_input = sim_read_input,
    .run = sim_run,
    .hide_input = sim_hide_input,
    .at_stop = sim_at_stop,
    .tell_state = sim_tell_state,
    .exit = sim_exit,
};
