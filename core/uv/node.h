/* Private declarations of the real world: the loop, its nodes, and how a callback reaches a node.
 *
 * Invariants:
 *  - Every call into a node is made between node_enter and node_leave, and only if node_enter
 *    returned true, so a node that has ended gets no more callbacks.
 *  - A node is never called from inside a call that it has made. Such events are reported later,
 *    through node_defer.
 *  - Memory that the world needs for a node comes from node->own. node->pool is used by the node
 *    alone, so it is empty after a clean end. Threads of the pool use neither.
 *  - `busy` counts the handles and requests of libuv that still refer to the node. */
#ifndef UV_NODE_H
#define UV_NODE_H

#include <uv.h>

#include "base/heap.h"
#include "base/list.h"
#include "base/turn.h"
#include "disk_threads.h"
#include "env/env.h"
#include "env/ops.h"
#include "uv_world/uv_world.h"

#define READ_BYTES 65536

struct tls_world;

struct uv_world {
    uv_loop_t loop;
    uv_timer_t timer; /* fires at the earliest deadline of all nodes */
    uv_timer_t limit; /* fires at the time limit of uv_world_run */
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t idle;   /* active while callbacks are deferred, so that the loop does not wait */
    int64_t armed_ns; /* deadline that `timer` is set to; INT64_MAX: none */
    int64_t now_ns;   /* time of the current turn; 0: the clock was not read yet */
    bool stop;
    bool lent; /* the caller of uv_world_loop runs the loop, also while there is no node */
    /* uv_world_run returns when all nodes are dropped, without waiting for their last requests. */
    bool until_dropped;
    struct list nodes;
    struct uv_world_options options;
    size_t descriptor_limit; /* that of the process, whatever options.open_max says */
    struct disk_threads disk;
    struct tls_world *tls; /* state of all encrypted connections; NULL: no node uses TLS */
    /* Buffer into which all connections are read. Its bytes are passed on before the next read. */
    uint8_t read_buf[READ_BYTES];
};

/* A callback that runs in a later turn, between node_enter and node_leave. */
struct deferred {
    struct list link; /* link in node->deferred; if zeroed or in no list, the callback is not due */
    void (*run)(struct deferred *deferred);
};

struct uv_node {
    struct env env; /* must be the first field: node_of casts its address to the node */
    struct uv_world *world;
    struct list link; /* link in world->nodes */
    struct turn turn;
    struct uv_node_options options;
    struct mem_pool *pool;
    struct mem_pool *own_pool;
    struct mem *own;
    struct list socks; /* connections of the node (struct sock) */
    struct list listeners;
    struct list files;
    struct list tls; /* TLS settings of the node (struct env_tls) */
    struct list deferred;
    struct list flush;   /* connections that have gathered bytes to send in this turn */
    struct list signers; /* keys for signatures (struct env_signer) */
    struct list works;   /* work that waits for a thread (work.c) */
    size_t working;      /* number of threads that run work of this node (work.c) */
    struct list commands;
    struct list inquiries; /* look-ups of services in DNS (services.c) */
    struct heap timers;
    struct heap due; /* timers that fire in the current turn */
    bool begun;      /* the program's `start` was called */
    bool turn_open;  /* a callback of the node ran since the end of its last turn */
    bool exiting;    /* the node has ended, so it gets no more callbacks */
    bool crash;      /* uv_node_crash was called */
    bool dropped;    /* node_drop was called: the handles of the node are closed or closing */
    bool gone;       /* no handle or request refers to this node any more */
    bool stop_asked;
    int stop_signal; /* signal with which the node is asked to stop; 0: none */
    int exit_code;
    bool exit_clean;
    uint64_t bytes_left;
    uint64_t busy;
    uint64_t seed;    /* seed of the node's random streams */
    int64_t begun_ns; /* time at which the program's `start` was called */
    void (*turn_end)(void *data);
    void *turn_end_data;
    void (*stop)(void *data, int signal);
    void *stop_data;
    struct deferred stop_later;
    struct console_input *input;
    bool input_hidden;
    enum env_state notify; /* state that was reported to systemd last, for `notify_timer` */
    struct env_timer notify_timer;
};

static inline struct uv_node *node_of(struct env *env)
{
    return (struct uv_node *)env;
}

/* Begins a call into the node's code. Returns false if the node has ended and must not be
 * called. */
bool node_enter(struct uv_node *node, struct turn **before);
void node_leave(struct turn *before);

/* Executes a statement that calls the node's code, unless the node has ended. */
#define NODE_CALL(node, statement)                    \
    do {                                              \
        struct turn *node_call_before_;               \
        if (node_enter((node), &node_call_before_)) { \
            statement;                                \
            node_leave(node_call_before_);            \
        }                                             \
    } while (0)

void node_defer(struct uv_node *node, struct deferred *deferred);
void node_undefer(struct deferred *deferred);
/* Called when a handle or request does not refer to the node any more. The last one frees a dropped
 * node. */
void node_release(struct uv_node *node);

/* Closes all handles and files of a node that has ended (`exiting` is set). */
void node_drop(struct uv_node *node);

/* Keeps the loop from waiting for events, because callbacks are deferred or a node has to start. */
void world_hurry(struct uv_world *world);
/* Returns the time of the current turn. */
int64_t world_now(struct uv_world *world);

/* Defined in tls_context.c. */
void tls_drop(struct uv_node *node);

/* Defined in time.c. */
int64_t time_next(const struct uv_node *node);
void time_fire(struct uv_node *node);
int64_t time_now_ns(struct env *env);
int64_t time_wall_ns(struct env *env);
void time_set(struct env *env, struct env_timer *timer, int64_t deadline_ns);
void time_stop(struct env *env, struct env_timer *timer);

/* Defined in resolve.c. */
void resolve_host(struct env *env, struct env_resolve *resolve, const char *host);
void resolve_cancel(struct env *env, struct env_resolve *resolve);

/* Defined in sign.c. */
int signer_new(struct env *env, const struct env_signer_options *options,
               struct env_signer **signer, char *why, size_t why_size);
int signer_sign(struct env *env, const struct env_signer *signer, struct slice text,
                struct buf *signature);
bool signer_verify(struct env *env, const struct env_signer *signer, struct slice text,
                   struct slice signature);
void signers_drop(struct uv_node *node);

/* Defined in services.c. */
void services_find(struct env *env, struct env_services *services, const char *name);
void services_cancel(struct env *env, struct env_services *services);
void services_drop(struct uv_node *node);

/* Defined in work.c. */
void work_start(struct env *env, struct env_work *work, void (*run)(void *bytes), const void *bytes,
                size_t size);
void work_cancel(struct env *env, struct env_work *work);

/* Defined in console.c. */
void console_log(struct env *env, const struct log_line *line);
void console_print(struct env *env, enum env_output to, struct slice text);
bool console_is_terminal(struct env *env, enum env_output to);
void console_read_input(struct env *env, struct env_input *input);
void console_hide_input(struct env *env, bool hide);
void console_drop(struct uv_node *node);

/* Defined in command.c. */
int command_spawn(struct env *env, struct env_command *command, const char *const *args,
                  size_t arg_count, const struct env_var *vars, size_t var_count);
void commands_drop(struct uv_node *node);

/* Defined in notify.c. */
void notify_state(struct env *env, enum env_state state);

/* Defined in node.c. Operations on sockets are in sock.h, those on the disk in disk.h. */
extern const struct env_ops uv_ops;

/* Removes const, because some structs of the system have no const for bytes that are only read. */
static inline void *without_const(const void *p)
{
    const union {
        const void *in;
        void *out;
    } u = {p};
    return u.out;
}

/* Map a negative error of the system or libuv to one of base/err.h. Defined in err.c. */
int err_of_net(int status);
int err_of_disk(int status);

#endif
