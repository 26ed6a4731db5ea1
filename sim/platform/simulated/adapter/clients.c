/* The processes of `driver client`. Each carries out one request at a time, so requests overlap in
 * the server only if enough of them run. A start costs far more CPU time than a request. So a
 * server that serves has one process in reserve, and gets further ones as soon as requests need
 * them; one that refuses or hangs gets only a few.
 *
 * Times are those of the engine, so that no clock fault makes a client look stuck.
 *
 * A server gets at most eight writes, eight reads and nine requests in all at once. Further
 * requests wait, and fail after a second. Once it has left a request without a response for 250
 * ms, new clients start only up to three open writes and three open reads. */
#include "base/assert.h"
#include "base/fmt.h"
#include "base/text.h"
#include "impl.h"

#define SPAWN_NS           (20 * MS_NS)  /* wait of a poll after which a further client starts */
#define HANGING_NS         (250 * MS_NS) /* a server that has kept a request so long seems to hang */
#define HANGING_MAX        3 /* writes, or reads, for which such a server gets further clients */
#define QUEUE_NS           SEC_NS /* wait after which a request fails */
#define STUCK_NS           (4 * SEC_NS)
#define STUCK_AT_FIRST_MAX 12 /* requests, before the driver has ever worked */
#define SHOWN_BYTES        200
#define STDERR_BYTES       800

void request_init(struct request *request, struct server *server)
{
    const struct buf empty = {.mem = server->adapter->mem};
    *request = (struct request){.server = server,
                                .line = empty,
                                .response = empty,
                                .reply = {.error = empty, .value = empty}};
}

void request_fini(struct request *request)
{
    buf_fini(&request->line);
    buf_fini(&request->response);
    buf_fini(&request->reply.error);
    buf_fini(&request->reply.value);
}

void request_begin(struct request *request, enum driver_op op, struct json *j)
{
    request->op = op;
    buf_clear(&request->line);
    json_init(j, &request->line);
    json_object(j);
    json_key_cstr(j, "op", driver_op_names[op]);
}

void request_give_up(struct request *request, enum result result, const char *why)
{
    buf_clear(&request->response);
    buf_printf(&request->response, "{\"result\":\"%s\",\"error\":\"%s\"}", result_names[result],
               why);
    const char *error = reply_parse(request);
    ASSERT(error == NULL);
}

static void add_line(struct buf *out, const char *label, struct slice line)
{
    buf_printf(out, "\n%-10s", label);
    text_printable(out, slice_of(line.ptr, MIN(line.len, SHOWN_BYTES)));
    buf_add_str(out, line.len > SHOWN_BYTES ? " ..." : "");
}

static void blame(const struct driver_client *client, const char *kind, const char *what)
{
    const struct adapter *adapter = client->server->adapter;
    struct slice errors = node_output(client->node, ENV_STDOUT);
    struct buf text = {.mem = adapter->mem};
    buf_printf(&text, "`%s client %s` %s", client->server->driver, client->server->host, what);
    if (client->request != NULL) {
        add_line(&text, "request:", buf_slice(&client->request->line));
    }
    struct slice printed = buf_slice(&client->output);
    for (int lines = 0; lines < 2 && printed.len > 0; lines++) {
        add_line(&text, "stdout:", slice_cut(&printed, '\n'));
    }
    while (errors.len > 0) {
        struct slice line = slice_cut(&errors, '\n');
        if (errors.len < STDERR_BYTES) {
            add_line(&text, "stderr:", line);
        }
    }
    adapter->options.blame_driver(adapter->options.data, kind, buf_cstr(&text));
}

static void pump(struct engine_event *event);

static void pump_at(struct server *server, int64_t time_ns)
{
    server->pump.run = pump;
    engine_set(server->adapter->engine, &server->pump, time_ns);
}

static void on_output(void *data, struct slice bytes)
{
    struct driver_client *client = data;
    buf_add(&client->output, bytes.ptr, MIN(bytes.len, LINE_BYTES - client->output.len));
    pump_at(client->server, client->server->adapter->engine->now_ns);
}

static void on_ended(struct node *node, void *data)
{
    struct driver_client *client = data;
    const struct adapter_options *options = &client->server->adapter->options;
    char what[128];
    client->runs = false;
    if (node_state(node) == NODE_ABORTED) {
        options->aborted(options->data, node);
    } else if (node_state(node) == NODE_EXITED) {
        fmt(what, sizeof(what),
            "exited with code %d\nit has to keep running, also while its server does not respond",
            node_exit_code(node));
        blame(client, "exit", what);
    }
}

static void start(struct server *server, struct driver_client *client)
{
    const struct adapter_options *options = &server->adapter->options;
    const char *const args[] = {server->driver, "client", server->host};
    if (client->node == NULL) {
        char name[16];
        fmt(name, sizeof(name), "driver%d", (int)(client - server->clients) + 1);
        client->server = server;
        client->node = options->add_node(options->data, server->node, name);
        buf_init(&client->output, options->mem);
    }
    const struct node_start how = {.args = args,
                                   .arg_count = COUNT(args),
                                   .vars = server->vars.items,
                                   .var_count = server->vars.count,
                                   .log_level = LOG_ERROR,
                                   .never_busy = true,
                                   .ended = on_ended,
                                   .data = client};
    int err = native_start(client->node, options->programs, &how);
    ASSERT(err == 0);
    native_open_pipes(client->node, on_output, client);
    buf_clear(&client->output);
    client->runs = true;
    client->has_responded = false;
    client->started_ns = options->engine->now_ns;
}

static bool is_poll(const struct request *request)
{
    return request == &request->server->poll;
}

static void finish_in_turn(struct env *env, void *data)
{
    struct request *request = data;
    (void)env;
    request->done(request);
}

static void finish(struct request *request)
{
    struct driver_record *record = request->server->adapter->options.record;
    if (request->reply.result != RESULT_OK || (!record->works && request->op == DRIVER_GET)) {
        buf_clear(&record->last_error);
        add_line(&record->last_error, "request:", buf_slice(&request->line));
        add_line(&record->last_error, "response:", buf_slice(&request->response));
    }
    if (is_poll(request)) {
        request->done(request);
    } else {
        node_call(request->server->gateway, finish_in_turn, request);
    }
}

/* Polls would drown the other lines, so they are traced only while the driver does not work. */
static void trace(const struct driver_client *client, const char *kind, struct buf *line)
{
    const struct adapter *adapter = client->server->adapter;
    if (!is_poll(client->request) || !adapter->options.record->works) {
        engine_trace(adapter->engine, node_number(client->node), kind, "%.*s", SHOWN_BYTES,
                     buf_cstr(line));
    }
}

static bool is_of_keys(const struct request *request)
{
    return request != NULL && request->op <= DRIVER_CAS && !is_poll(request);
}

/* A client that has never responded may still be starting, so its request does not count. */
static void note_response(struct driver_client *client)
{
    struct server *server = client->server;
    struct driver_record *record = server->adapter->options.record;
    const struct request *request = client->request;
    bool is_ok = request->reply.result == RESULT_OK;
    size_t concurrent = 0;
    record->answered[request->op]++;
    client->has_responded = true;
    if (request->op <= DRIVER_CAS) {
        server->serves = is_ok;
    }
    if (is_ok && request->op <= DRIVER_STATUS) {
        struct driver_member *own = &record->members.items[server->index];
        *(request->op == DRIVER_STATUS ? &own->status_ns : &own->served_ns) =
            server->adapter->engine->now_ns;
    }
    for (size_t i = 0; i < CLIENTS_MAX && is_ok && is_of_keys(request); i++) {
        concurrent += server->clients[i].has_responded && is_of_keys(server->clients[i].request);
    }
    record->most_concurrent = MAX(record->most_concurrent, concurrent);
}

static void read_response(struct driver_client *client)
{
    struct request *request = client->request;
    struct slice rest = buf_slice(&client->output);
    if (slice_find(rest, '\n') < 0) {
        if (rest.len == LINE_BYTES) {
            blame(client, "long-line", "printed 192 KiB without a newline");
        }
        return;
    }
    struct slice line = slice_cut(&rest, '\n');
    if (request == NULL || rest.len > 0) {
        blame(client, "bad-response",
              "printed more than one line for a request; print logs to stderr");
        return;
    }
    buf_clear(&request->response);
    buf_add_slice(&request->response, line);
    const char *error = reply_parse(request);
    if (error != NULL) {
        char what[256];
        fmt(what, sizeof(what), "printed a bad response\n%s", error);
        blame(client, "bad-response", what);
        return;
    }
    note_response(client);
    trace(client, "answer", &request->response);
    buf_clear(&client->output);
    client->request = NULL;
    finish(request);
}

static void kill_stuck(struct driver_client *client)
{
    struct request *request = client->request;
    struct driver_record *record = client->server->adapter->options.record;
    record->unanswered++;
    record->last_unanswered = request->op;
    if (!record->works && record->unanswered >= STUCK_AT_FIRST_MAX) {
        blame(client, "no-response",
              "does not respond within 4s\nend each response with a newline, and flush stdout");
    }
    node_crash(client->node);
    client->request = NULL;
    request_give_up(request, RESULT_UNKNOWN, "the driver did not respond within 4s");
    finish(request);
}

static void send_to(struct driver_client *client, struct request *request)
{
    list_remove(&request->link);
    client->request = request;
    request->since_ns = client->server->adapter->engine->now_ns;
    trace(client, "request", &request->line);
    buf_add_u8(&request->line, '\n');
    struct slice line = buf_slice(&request->line);
    request->line.len--;
    native_write_input(client->node, line);
}

static bool seems_to_hang(const struct server *server)
{
    bool hangs = false;
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        const struct request *request = server->clients[i].request;
        hangs |= is_of_keys(request) &&
                 server->adapter->engine->now_ns >= request->since_ns + HANGING_NS;
    }
    return hangs;
}

/* Reads leave one process to writes and writes one to reads, so that a slow kind of request does
 * not look like an outage of the other. */
static bool has_its_share(const struct server *server, const struct request *request)
{
    size_t alike = 0;
    size_t idle = 0;
    for (size_t i = 0; i < CLIENTS_MAX - 1 && !is_poll(request); i++) {
        const struct request *other = server->clients[i].request;
        alike += other != NULL && !is_poll(other) &&
                 (other->op == DRIVER_GET) == (request->op == DRIVER_GET);
        idle += server->clients[i].runs && other == NULL;
    }
    return alike >= DRIVER_REQUESTS_MAX ||
           (alike >= HANGING_MAX && idle == 0 && seems_to_hang(server));
}

/* Returns the first of so many clients that is idle, or else one that does not run, or NULL. */
static struct driver_client *find_free(struct server *server, size_t usable)
{
    struct driver_client *unused = NULL;
    for (struct driver_client *client = server->clients; client < server->clients + usable;
         client++) {
        if (client->runs && client->request == NULL) {
            return client;
        }
        unused = unused == NULL && !client->runs ? client : unused;
    }
    return unused;
}

/* Starts a client for the next request that would find none. */
static void keep_reserve(struct server *server)
{
    struct driver_client *client = find_free(server, CLIENTS_MAX - 1);
    if (server->serves && client != NULL && !client->runs && !seems_to_hang(server)) {
        start(server, client);
    }
}

/* Sends the request, or fails it, and returns 0. Otherwise returns when to try again. */
static int64_t dispatch(struct server *server, struct request *request)
{
    int64_t now_ns = server->adapter->engine->now_ns;
    size_t usable = is_poll(request) ? CLIENTS_MAX : CLIENTS_MAX - 1;
    struct driver_client *client =
        has_its_share(server, request) ? NULL : find_free(server, usable);
    if (client != NULL && !client->runs) {
        if (is_poll(request) && now_ns < request->since_ns + SPAWN_NS) {
            return request->since_ns + SPAWN_NS;
        }
        start(server, client);
    }
    if (client != NULL && client->started_ns == now_ns) {
        return now_ns + 1; /* after its first turn */
    }
    if (client != NULL) {
        send_to(client, request);
        if (is_of_keys(request)) {
            keep_reserve(server);
        }
        return 0;
    }
    if (now_ns < request->since_ns + QUEUE_NS) {
        return request->since_ns + QUEUE_NS;
    }
    list_remove(&request->link);
    request_give_up(request, RESULT_FAILED, "not sent, because earlier requests still wait");
    finish(request);
    return 0;
}

/* Returns when to try again. A request that waits holds up the later ones, unless it is a poll or
 * only waits for others of its own kind. */
static int64_t dispatch_all(struct server *server)
{
    int64_t next_ns = INT64_MAX;
    for (struct list *link = server->queue.next; link != &server->queue;) {
        struct request *request = container_of(link, struct request, link);
        int64_t due_ns = dispatch(server, request);
        next_ns = due_ns != 0 ? MIN(next_ns, due_ns) : next_ns;
        if (due_ns != 0 && !is_poll(request) && !has_its_share(server, request)) {
            break;
        }
        link = due_ns != 0 ? link->next : server->queue.next;
    }
    return next_ns;
}

static void pump(struct engine_event *event)
{
    struct server *server = container_of(event, struct server, pump);
    int64_t now_ns = server->adapter->engine->now_ns;
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        struct driver_client *client = &server->clients[i];
        if (client->runs && client->output.len > 0) {
            read_response(client);
        }
        if (client->request != NULL && now_ns >= client->request->since_ns + STUCK_NS) {
            kill_stuck(client);
        }
    }
    int64_t next_ns = dispatch_all(server);
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        const struct request *request = server->clients[i].request;
        next_ns = request != NULL ? MIN(next_ns, request->since_ns + STUCK_NS) : next_ns;
    }
    if (next_ns != INT64_MAX && !engine_is_set(event)) {
        pump_at(server, next_ns);
    }
}

void clients_submit(struct request *request)
{
    struct server *server = request->server;
    request->since_ns = server->adapter->engine->now_ns;
    if (is_poll(request)) {
        list_push_front(&server->queue, &request->link);
    } else {
        list_push_back(&server->queue, &request->link);
    }
    pump_at(server, request->since_ns);
}

void clients_stop(struct server *server)
{
    engine_cancel(server->adapter->engine, &server->pump);
    list_init(&server->queue);
    server->serves = false;
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        server->clients[i].request = NULL;
        if (server->clients[i].runs) {
            node_crash(server->clients[i].node);
        }
    }
}
