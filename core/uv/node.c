/* Starts a node, calls into it, ends it and frees it. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "disk.h"
#include "node.h"
#include "sock.h"
#include "tls.h"

/* Entering and leaving ------------------------------------------------------------------------ */

bool node_enter(struct uv_node *node, struct turn **before)
{
    if (node->exiting) {
        return false;
    }
    node->turn_open = true;
    *before = turn_enter(&node->turn);
    return true;
}

void node_leave(struct turn *before)
{
    turn_leave(before);
}

static void turn_fail(struct turn *turn, enum turn_fault fault, const char *what, const char *file,
                      int line, const char *function)
{
    (void)turn;
    char text[512];
    size_t len = fmt(text, sizeof(text), "%s:%d: %s: %s: %s\n", file, line,
                     function != NULL ? function : "?",
                     fault == TURN_ASSERT ? "assertion failed" : "cannot go on", what);
    if (len >= sizeof(text)) {
        len = sizeof(text) - 1;
    }
    ssize_t written = write(STDERR_FILENO, text, len);
    (void)written;
    abort();
}

void node_defer(struct uv_node *node, struct deferred *deferred)
{
    if (deferred->link.next == NULL) {
        list_init(&deferred->link);
    }
    if (list_empty(&deferred->link)) {
        list_push_back(&node->deferred, &deferred->link);
    }
    world_hurry(node->world);
}

void node_undefer(struct deferred *deferred)
{
    if (deferred->link.next != NULL) {
        list_remove(&deferred->link);
    }
}

/* The end of a node --------------------------------------------------------------------------- */

static void node_gone(struct uv_node *node)
{
    files_close(node);
    tls_drop(node);
    signers_drop(node);
    heap_fini(&node->timers);
    heap_fini(&node->due);
    mem_pool_free(node->pool);
    mem_pool_free(node->own_pool);
    node->pool = NULL;
    node->own_pool = NULL;
    node->gone = true;
}

void node_release(struct uv_node *node)
{
    ASSERT(node->busy > 0);
    node->busy--;
    if (node->busy == 0 && node->dropped) {
        node_gone(node);
    }
}

/* Closes the sockets and files of a node that has ended. Must not access the handles and the memory
 * that the node owned, because a node that ended cleanly has freed them. */
void node_drop(struct uv_node *node)
{
    ASSERT(node->exiting && !node->dropped);
    node->bytes_left = mem_pool_mem(node->pool)->bytes;
    if (node->exit_clean && node->bytes_left != 0) {
        const struct log_field fields[] = {log_u64("bytes", node->bytes_left),
                                           log_u64("allocations", mem_pool_mem(node->pool)->count)};
        env_log(&node->env, LOG_ERROR, "the node ended cleanly but has not freed all memory",
                fields, 2);
    }
    node->dropped = true;
    /* Keeps the node from being freed until this function has closed all its handles. */
    node->busy++;
    list_init(&node->deferred);
    socks_drop(node);
    listeners_drop(node);
    console_drop(node);
    commands_drop(node);
    services_drop(node);
    node_release(node);
}

/* Nodes --------------------------------------------------------------------------------------- */

static void run_stop(struct deferred *deferred)
{
    struct uv_node *node = container_of(deferred, struct uv_node, stop_later);
    if (node->stop != NULL) {
        node->stop(node->stop_data, node->stop_signal);
    } else {
        env_exit(&node->env, -node->stop_signal, false);
    }
}

static void fill_env(struct uv_node *node)
{
    const struct uv_node_options *options = &node->options;
    node->env = (struct env){
        .ops = &uv_ops,
        .mem = mem_pool_mem(node->pool),
        .observer = options->observer,
        .args = options->args,
        .arg_count = options->arg_count,
        .vars = options->vars,
        .var_count = options->var_count,
        .log_level = options->log_level,
    };
}

struct uv_node *uv_world_start(struct uv_world *world, const struct uv_node_options *options)
{
    ASSERT(options->program != NULL && options->program->start != NULL);
    struct uv_node *node = calloc(1, sizeof(*node));
    ASSERT(node != NULL);
    node->world = world;
    node->options = *options;
    node->turn.fail = turn_fail;
    node->pool = mem_pool_new(options->memory_max != 0 ? options->memory_max : UINT64_MAX, -1);
    node->own_pool = mem_pool_new(UINT64_MAX, -1);
    node->own = mem_pool_mem(node->own_pool);
    node->stop_later.run = run_stop;
    list_init(&node->socks);
    list_init(&node->listeners);
    list_init(&node->files);
    list_init(&node->tls);
    list_init(&node->deferred);
    list_init(&node->flush);
    list_init(&node->works);
    list_init(&node->signers);
    list_init(&node->commands);
    list_init(&node->inquiries);
    heap_init(&node->timers, node->own);
    heap_init(&node->due, node->own);
    ASSERT(getrandom(&node->seed, sizeof(node->seed), 0) == (ssize_t)sizeof(node->seed));
    fill_env(node);
    list_push_back(&world->nodes, &node->link);
    world_hurry(world);
    return node;
}

void uv_node_free(struct uv_node *node)
{
    ASSERT(node->gone);
    list_remove(&node->link);
    free(node);
}

void uv_node_stop(struct uv_node *node, int signal)
{
    ASSERT(signal > 0);
    if (node->exiting) {
        return;
    }
    if (node->stop_asked) {
        /* The node has been told to stop by an earlier signal. The second one ends it at once. */
        node->exiting = true;
        node->exit_code = -signal;
        return;
    }
    node->stop_asked = true;
    node->stop_signal = signal;
    node_defer(node, &node->stop_later);
}

void uv_node_crash(struct uv_node *node)
{
    if (!node->exiting) {
        node->exiting = true;
        node->crash = true;
    }
}

struct uv_node_end uv_node_end(const struct uv_node *node)
{
    return (struct uv_node_end){
        .ended = node->gone,
        .crashed = node->crash,
        .code = node->exit_code,
        .clean = node->exit_clean,
        .bytes_left = node->bytes_left,
    };
}

/* Operations that concern the whole node ------------------------------------------------------ */

static void at_turn_end(struct env *env, void (*end)(void *data), void *data)
{
    struct uv_node *node = node_of(env);
    node->turn_end = end;
    node->turn_end_data = data;
}

static struct rng random_stream(struct env *env, const char *purpose)
{
    return rng_stream(node_of(env)->seed, purpose, 0);
}

static void secret(struct env *env, uint8_t *bytes, size_t len)
{
    (void)env;
    while (len > 0) {
        /* getrandom returns up to 256 bytes completely; of more bytes it may return only a part. */
        size_t part = len < 256 ? len : 256;
        ASSERT(getrandom(bytes, part, 0) == (ssize_t)part);
        bytes += part;
        len -= part;
    }
}

static void at_stop(struct env *env, void (*stop)(void *data, int signal), void *data)
{
    struct uv_node *node = node_of(env);
    node->stop = stop;
    node->stop_data = data;
}

static void node_exit(struct env *env, int code, bool clean)
{
    struct uv_node *node = node_of(env);
    if (node->exiting) {
        return; /* the node has called env_exit before; the first exit code counts */
    }
    node->exiting = true;
    node->exit_code = code;
    node->exit_clean = clean;
}

static size_t open_max(struct env *env)
{
    return node_of(env)->world->options.open_max;
}

/* Returns the size of the address space in use; 0 if the system does not tell it. */
static uint64_t virtual_bytes(void)
{
    char text[32];
    uint64_t pages = 0;
    int fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    ssize_t len = read(fd, text, sizeof(text));
    close(fd);
    struct slice rest = slice_of(text, len > 0 ? (size_t)len : 0);
    return slice_to_u64(slice_cut(&rest, ' '), &pages) == 0
               ? pages * (uint64_t)sysconf(_SC_PAGESIZE)
               : 0;
}

static void usage(struct env *env, struct env_usage *usage)
{
    uv_rusage_t used = {.ru_utime = {0, 0}};
    uv_fs_t files;
    struct rlimit space = {.rlim_cur = RLIM_INFINITY};
    size_t resident = 0;
    (void)env;
    (void)uv_resident_set_memory(&resident);
    (void)uv_getrusage(&used);
    (void)getrlimit(RLIMIT_AS, &space);
    int count = uv_fs_scandir(NULL, &files, "/proc/self/fd", 0, NULL);
    uv_fs_req_cleanup(&files);
    *usage = (struct env_usage){
        .resident_bytes = resident,
        .virtual_bytes = virtual_bytes(),
        .virtual_bytes_max = space.rlim_cur == RLIM_INFINITY ? UINT64_MAX : space.rlim_cur,
        .cpu_ns = (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * SEC_NS +
                  (used.ru_utime.tv_usec + used.ru_stime.tv_usec) * 1000,
        /* The directory /proc/self/fd also lists the descriptor with which it is read. */
        .open_files = count > 0 ? (size_t)count - 1 : 0,
    };
}

const struct env_ops uv_ops = {
    .now_ns = time_now_ns,
    .wall_ns = time_wall_ns,
    .timer_set = time_set,
    .timer_stop = time_stop,
    .at_turn_end = at_turn_end,
    .random = random_stream,
    .secret = secret,
    .signer_new = signer_new,
    .sign = signer_sign,
    .verify = signer_verify,
    .tls_new = tls_new,
    .listen = listener_open,
    .listener_close = listener_close,
    .stream_connect = stream_connect,
    .stream_secure = stream_secure,
    .stream_accept = stream_accept,
    .stream_write = stream_write,
    .stream_queued = stream_queued,
    .stream_peer_name = stream_peer_name,
    .stream_read = stream_read,
    .stream_end = stream_end,
    .stream_close = stream_close,
    .link_connect = link_connect,
    .link_accept = link_accept,
    .link_send = link_send,
    .link_queued = link_queued,
    .link_close = link_close,
    .open_max = open_max,
    .usage = usage,
    .resolve = resolve_host,
    .resolve_cancel = resolve_cancel,
    .find_services = services_find,
    .find_services_cancel = services_cancel,
    .work = work_start,
    .work_cancel = work_cancel,
    .disk_open = file_open,
    .disk_write = file_write,
    .disk_read = file_read,
    .disk_sync = file_sync,
    .disk_write_sync = file_write_sync,
    .disk_allocate = file_allocate,
    .disk_truncate = file_truncate,
    .disk_close = file_close,
    .disk_rename = file_rename,
    .disk_remove = file_remove,
    .disk_make_dir = file_make_dir,
    .disk_sync_dir = file_sync_dir,
    .disk_list = file_list,
    .disk_stat = file_stat,
    .disk_look = file_look,
    .disk_space = file_space,
    .disk_lock = file_lock,
    .log = console_log,
    .print = console_print,
    .is_terminal = console_is_terminal,
    .read_input = console_read_input,
    .run = command_spawn,
    .hide_input = console_hide_input,
    .at_stop = at_stop,
    .tell_state = notify_state,
    .exit = node_exit,
};
