/* Gives the stub its turns, and carries out its messages when the host's clock has reached theirs.
 *
 * In a turn the stub may run ahead of the host by RUN_AHEAD_NS. What arrives meanwhile waits, as
 * for a process that is busy, so no effect comes before its cause. */
#include <signal.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/turn.h"
#include "impl.h"

#define RUN_AHEAD_NS (250 * US_NS)
/* Messages that arrive this soon after the start of a turn share the next one. A real process is
 * busy for about as long, and handles them together, too. */
#define REST_NS   (200 * US_NS)
#define STACKS_NS (10 * SEC_NS) /* of the stub's clock, in which a program prints its stacks */

static struct engine *engine_of(const struct native *native)
{
    return world_engine(host_world(node_host(native->node)));
}

static int64_t later(int64_t a_ns, int64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

struct stub_message *native_post(struct native *native, uint32_t kind, size_t len)
{
    struct stub_message *message = (void *)buf_reserve(&native->inbox, stub_message_size(len));
    *message = (struct stub_message){.kind = kind, .len = len};
    native->inbox.len += stub_message_size(len);
    return message;
}

struct stub_message *native_answer(struct native *native, uint32_t thread, int64_t result,
                                   size_t len)
{
    struct stub_message *message = native_post(native, STUB_ANSWER, len);
    message->thread = thread;
    message->args[0] = result;
    return message;
}

/* Moves as many messages into the shared inbox as fit. */
static void fill_inbox(struct native *native)
{
    struct stub_shared *shared = native->child.shared;
    size_t len = 0;
    while (len < native->inbox.len) {
        size_t size = stub_message_size(((struct stub_message *)(native->inbox.ptr + len))->len);
        if (len + size > sizeof(shared->inbox)) {
            break;
        }
        len += size;
    }
    if (len > 0) {
        memcpy(shared->inbox, native->inbox.ptr, len);
        buf_consume(&native->inbox, len);
    }
    shared->inbox_len = len;
}

/* Returns the next message of the outbox; NULL at its end, or if the program has written over it.
 */
static const struct stub_message *next_message(const struct stub_shared *shared, size_t *at)
{
    const struct stub_message *message = (const void *)(shared->outbox + *at);
    if (shared->outbox_len > sizeof(shared->outbox) ||
        *at + sizeof(*message) > shared->outbox_len ||
        message->len > shared->outbox_len - *at - sizeof(*message)) {
        return NULL;
    }
    *at += stub_message_size(message->len);
    return message;
}

static void give_input(struct native *native, const struct stub_message *request)
{
    size_t wanted = (size_t)request->args[0];
    size_t len = wanted < native->input.len ? wanted : native->input.len;
    struct stub_message *answer = native_answer(native, request->thread, (int64_t)len, len);
    answer->args[1] = request->args[1];
    if (len > 0) {
        memcpy(answer->payload, native->input.ptr, len);
        buf_consume(&native->input, len);
    }
}

static void empty_outbox(struct native *native)
{
    struct stub_shared *shared = native->child.shared;
    size_t at = 0;
    for (const struct stub_message *message; (message = next_message(shared, &at)) != NULL;) {
        struct slice payload = slice_of(message->payload, message->len);
        if (native->traps != NULL && failpoints_take(native, message)) {
            continue;
        }
        refusals_note_message(native, message);
        if (message->kind >= STUB_FILES) {
            native_files_receive(native, message);
        } else if (message->kind == STUB_PRINT) {
            printing_add(native, message->args[0] == 1 ? ENV_STDOUT : ENV_STDERR, payload);
        } else if (message->kind == STUB_REPORT || message->kind == STUB_ENDED ||
                   message->kind == STUB_CHILD_FAILED || message->kind == STUB_DETACHED ||
                   message->kind == STUB_INPUT_MISSED) {
            reports_receive(native, message);
        } else if (message->kind == STUB_STDIN) {
            give_input(native, message);
        } else if (message->kind == STUB_EXEC) {
            stand_in_list_files(native);
            exec_answer(native, message);
        } else if (message->kind == STUB_SERVER_EXEC || message->kind == STUB_SERVER_SIGNAL) {
            process_events_receive(native, message);
            stand_in_report(native, message);
        } else if (message->kind == STUB_PROCESS_EVENT) {
            process_events_receive(native, message);
        } else if (message->kind == STUB_INPUT) {
            program_note_input(native->program, payload);
        } else {
            sockets_receive(native, message);
        }
    }
    shared->outbox_len = 0;
}

[[noreturn]] static void give_up(struct native *native, enum turn_result result)
{
    struct buf text = {.mem = native->env->mem};
    struct turn *turn = turn_enter(NULL);
    program_explain(native->program, &native->child, result, &text);
    turn_leave(turn);
    const struct stub_shared *shared = native->child.shared;
    bool is_stuck = result == TURN_STUCK || shared->state == STUB_SPINS;
    native->program->machine_failed |=
        result == TURN_DIED || (shared->state == STUB_BROKEN && shared->code < 0);
    node_abort(native->node, is_stuck ? NODE_STUCK : NODE_UNSUPPORTED, buf_cstr(&text));
}

void native_require_start(struct native *native, int error)
{
    char text[128];
    if (error != 0) {
        struct turn *turn = turn_enter(NULL);
        fmt(text, sizeof(text), "the real process cannot be started: %s", strerror(error));
        turn_leave(turn);
        native->program->machine_failed = true;
        node_abort(native->node, NODE_UNSUPPORTED, text);
    }
}

static void report_slowdown(struct native *native)
{
    const struct native_options *options = &native->program->options;
    if (native->child.shared->was_slowed && !native->was_slowed && options->slowed != NULL) {
        struct turn *turn = turn_enter(NULL);
        native->was_slowed = true;
        options->slowed(native->node, options->data);
        turn_leave(turn);
    }
}

/* The first turn starts the stub. Sets *error to a value of errno if that fails. */
static enum turn_result give_turn(struct native *native, int *error)
{
    struct child *child = &native->child;
    if (turn_log_begin_turn(native)) {
        return TURN_RETURNED;
    }
    if (child->pid == 0) {
        *error = child_spawn(child);
    } else {
        child_resume(child);
    }
    const enum turn_result result =
        *error == 0 ? child_await(child, native->program->options.stuck_ns) : TURN_DIED;
    turn_log_end_turn(native);
    return result;
}

/* Runs the stub until it gives the turn back. */
static void run_stub(struct native *native, int64_t now_ns)
{
    struct child *child = &native->child;
    struct stub_shared *shared = child->shared;
    shared->clock_ns = now_ns;
    shared->horizon_ns = now_ns + RUN_AHEAD_NS;
    native->rested_ns = now_ns + REST_NS;
    shared->wall_offset_ns = host_wall_ns(node_host(native->node)) - now_ns;
    shared->salt = engine_of(native)->salt;
    if (native->program->user_files != NULL) {
        native_files_post_holes(native);
    }
    sockets_note_faults(native);
    fill_inbox(native);
    struct turn *turn = turn_enter(NULL);
    int error = 0;
    const enum turn_result result = give_turn(native, &error);
    if (result == TURN_RETURNED) {
        refusals_collect(native);
    }
    turn_leave(turn);
    native_require_start(native, error);
    if (result != TURN_RETURNED) {
        give_up(native, result);
    }
    engine_digest(engine_of(native), shared->hash);
    core_note_turn(child);
    report_slowdown(native);
}

/* Returns the time of the next thing to do: to carry out the outbox, a turn, or the end. */
static int64_t due_ns(const struct native *native)
{
    const struct stub_shared *shared = native->child.shared;
    if (shared->outbox_len > 0) {
        return shared->sent_ns;
    }
    return later(shared->clock_ns, native->inbox.len > 0 && native->rested_ns < shared->wake_ns
                                       ? native->rested_ns
                                       : shared->wake_ns);
}

void native_advance(void *data)
{
    struct native *native = data;
    const struct stub_shared *shared = native->child.shared;
    int64_t now_ns = env_now_ns(native->env);
    while (due_ns(native) <= now_ns) {
        if (shared->outbox_len > 0) {
            empty_outbox(native);
        } else if (shared->state == STUB_RUNS) {
            run_stub(native, now_ns);
        } else if (shared->state == STUB_EXITED) {
            printing_end(native);
            refusals_note_exit(native, (int)shared->code);
            env_exit(native->env, (int)shared->code, false);
            return;
        } else {
            give_up(native, TURN_RETURNED);
        }
        sockets_note_ended_clients(native);
    }
    if (due_ns(native) < STUB_NEVER) {
        env_timer_set(native->env, &native->timer, due_ns(native));
    } else {
        env_timer_stop(native->env, &native->timer);
    }
}

bool native_stacks(struct node *node, struct buf *out)
{
    struct native *native = node_attached(node);
    if (native == NULL || native->child.pid == 0) {
        return false;
    }
    struct stub_shared *shared = native->child.shared;
    size_t before = out->len;
    turn_log_note_change(native);
    buf_clear(&native->inbox);
    native_post(native, STUB_SIGNAL, 0)->args[0] = SIGQUIT;
    /* Nothing else arrives, and nothing that the process does reaches the world. */
    int64_t end_ns = shared->clock_ns + STACKS_NS;
    for (shared->wake_ns = 0; shared->state == STUB_RUNS && shared->wake_ns < end_ns;) {
        shared->horizon_ns = end_ns;
        shared->outbox_len = 0;
        fill_inbox(native);
        child_resume(&native->child);
        if (child_await(&native->child, native->program->options.stuck_ns) != TURN_RETURNED) {
            break;
        }
        size_t at = 0;
        for (const struct stub_message *message; (message = next_message(shared, &at)) != NULL;) {
            if (message->kind == STUB_PRINT) {
                buf_add(out, message->payload, message->len);
            }
        }
    }
    node_crash(node);
    return out->len > before;
}
