#include "load/script.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/duration.h"
#include "base/json.h"
#include "pb/json.h"

#define TIMEOUT_NS (10 * SEC_NS)
/* As wide as Go's client makes it. With a narrow window, the client's acknowledgements would give a
 * quiet member a turn for each piece of an answer. */
#define WINDOW_BYTES (16u << 20)
#define PRINTED_MAX  65536 /* bytes of answers; the journal has all of them */

const struct client_method *const script_methods[SCRIPT_METHODS] = {&client_watch,
                                                                    &client_lease_keep_alive,
                                                                    &client_observe,
                                                                    &client_range,
                                                                    &client_put,
                                                                    &client_delete_range,
                                                                    &client_txn,
                                                                    &client_compact,
                                                                    &client_lease_grant,
                                                                    &client_lease_revoke,
                                                                    &client_lease_time_to_live,
                                                                    &client_lease_leases,
                                                                    &client_lock,
                                                                    &client_unlock,
                                                                    &client_campaign,
                                                                    &client_proclaim,
                                                                    &client_leader,
                                                                    &client_resign};

struct script {
    struct env *env;
    struct env_input input;
    struct env_timer timer;
    struct client *client;
    struct client_call calls[SCRIPT_AT_ONCE_MAX];
    uint64_t open; /* how many of them */
    uint64_t at_once;
    struct client_call streams[SCRIPT_STREAMS];
    struct buf text;
    struct slice rest; /* the lines that have not been begun */
    size_t method;
    ProtobufCMessage *request;
    uint64_t times_left;
    int64_t deadline_ns; /* for the connection of a stream */
    size_t printed;
    bool failed;
};

static void print_answer(struct script *s, const ProtobufCMessage *answer)
{
    struct buf line = {.mem = s->env->mem};
    struct json json;
    json_init(&json, &line);
    pb_json_write(&json, answer);
    buf_add_str(&line, "\n");
    env_print(s->env, ENV_STDOUT, buf_slice(&line));
    s->printed += line.len;
    buf_fini(&line);
}

static void print_error(struct script *s, struct slice text)
{
    env_print(s->env, ENV_STDERR, slice_str("Error: "));
    env_print(s->env, ENV_STDERR, text);
    env_print(s->env, ENV_STDERR, slice_str("\n"));
    s->failed = true;
}

static void on_message(struct client_call *stream, struct slice bytes)
{
    struct script *s = stream->data;
    ProtobufCMessage *answer = NULL;
    if (s->printed < PRINTED_MAX && pb_unpack(s->env->mem, stream->method->response, bytes,
                                              &pb_limits_response, &answer) == 0) {
        print_answer(s, answer);
        pb_free(s->env->mem, answer);
    }
}

static void on_done(struct client_call *call)
{
    struct script *s = call->data;
    if (call->status != GRPC_OK) {
        print_error(s, buf_slice(&call->text));
    } else if (call->response != NULL && s->printed < PRINTED_MAX) {
        print_answer(s, call->response);
    }
    if (call->message == NULL) {
        s->open--;
        env_timer_set(s->env, &s->timer, 0);
    }
}

/* Reads the next line, and returns how long it waits. */
static int64_t read_line(struct script *s)
{
    struct slice line = slice_cut(&s->rest, '\n');
    struct slice name = slice_cut(&line, ' ');
    struct buf packed = {.mem = s->env->mem};
    uint64_t number = 0;
    int err = slice_to_u64(slice_cut(&line, ' '), &number);
    if (slice_eq_str(name, "wait")) {
        return (int64_t)number;
    }
    err = err != 0 ? err : slice_to_u64(slice_cut(&line, ' '), &s->at_once);
    for (s->method = 0; !slice_eq_str(name, script_method_name(s->method)); s->method++) {
        ASSERT(s->method + 1 < SCRIPT_METHODS);
    }
    for (uint64_t byte = 0; line.len >= 2 && err == 0; line = slice_from(line, 2)) {
        err = slice_hex_to_u64(slice_of(line.ptr, 2), &byte);
        buf_add_u8(&packed, (uint8_t)byte);
    }
    pb_free(s->env->mem, s->request);
    err = err != 0 ? err
                   : pb_unpack(s->env->mem, script_methods[s->method]->request, buf_slice(&packed),
                               &pb_limits_response, &s->request);
    ASSERT(err == 0);
    buf_fini(&packed);
    s->times_left = number;
    s->deadline_ns = env_now_ns(s->env) + TIMEOUT_NS;
    return 0;
}

static void start_call(struct script *s)
{
    struct client_call *call = s->calls;
    while (call->state != CALL_IDLE) {
        call++;
    }
    call->done = on_done;
    call->data = s;
    s->open++;
    client_start(s->client, call, script_methods[s->method], s->request,
                 env_now_ns(s->env) + TIMEOUT_NS);
}

/* Returns false if the stream still waits for a connection. */
static bool send_on_stream(struct script *s)
{
    struct client_call *stream = &s->streams[s->method];
    if (stream->state != CALL_IDLE && stream->talks) {
        return client_send(stream, s->request);
    }
    client_cancel(stream);
    client_start(s->client, stream, script_methods[s->method], s->request, INT64_MAX);
    return true;
}

static void finish(struct script *s)
{
    for (size_t i = 0; i < SCRIPT_STREAMS; i++) {
        if (s->streams[i].state == CALL_QUEUED) {
            print_error(s, slice_str(err_text(ERR_DEADLINE)));
        }
        client_cancel(&s->streams[i]);
    }
    env_exit(s->env, s->failed ? 1 : 0, false);
}

static void advance(struct env_timer *timer)
{
    struct script *s = timer->data;
    int64_t now_ns = env_now_ns(s->env);
    int64_t wait_ns = 0;
    while (wait_ns == 0) {
        if (s->open > 0 && (s->times_left == 0 || s->open == s->at_once)) {
            return;
        }
        if (s->times_left == 0 && s->rest.len == 0) {
            finish(s);
            return;
        }
        if (s->times_left == 0) {
            wait_ns = read_line(s);
        } else if (s->method >= SCRIPT_STREAMS) {
            s->times_left--;
            start_call(s);
        } else if (send_on_stream(s) || now_ns > s->deadline_ns) {
            s->times_left--;
        } else {
            wait_ns = MS_NS;
        }
    }
    env_timer_set(s->env, timer, now_ns + wait_ns);
}

static void on_input(struct env_input *input, struct slice bytes, bool end)
{
    struct script *s = container_of(input, struct script, input);
    buf_add_slice(&s->text, bytes);
    if (end) {
        s->rest = buf_slice(&s->text);
        advance(&s->timer);
    }
}

static void start(struct env *env)
{
    struct script *s = mem_alloc(env->mem, sizeof(*s));
    ARRAY(struct slice) endpoints = {NULL, 0, 0};
    struct slice list = slice_from(slice_str(env->args[1]), strlen("--endpoints="));
    *s = (struct script){.env = env,
                         .input = {.read = on_input},
                         .timer = {.fire = advance, .data = s},

                         .text = {.mem = env->mem}};
    for (size_t i = 0; i < SCRIPT_STREAMS; i++) {
        s->streams[i] = (struct client_call){.done = on_done,
                                             .message = on_message,
                                             .talks = script_methods[i] != &client_observe,
                                             .data = s};
    }
    while (list.len > 0) {
        struct slice endpoint = slice_cut(&list, ',');
        *ARRAY_PUSH(env->mem, endpoints) = endpoint;
    }
    const struct client_config config = {.endpoints = endpoints.items,
                                         .endpoint_count = endpoints.count,
                                         .window_bytes = WINDOW_BYTES};
    if (client_new(env, &config, &s->client) != 0) {
        print_error(s, slice_str("no member to send the calls to"));
        finish(s);
        return;
    }
    env_read_input(env, &s->input);
}

const struct env_program script_program = {"calls", start};
