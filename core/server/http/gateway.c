/* etcd's JSON API: requests under /v3/ and /v3beta/, which its grpc-gateway translates to gRPC.
 *
 * A request becomes a local call of the method that serves gRPC clients. Messages are translated by
 * their descriptors, so a method needs no code here, only a route. The answer to a unary call is
 * sent when the call has ended; each message of a stream is a line {"result":…}, which is sent as
 * soon as the client has taken the lines before it. Over HTTP/1.1 each line is one chunk, because
 * clients such as python3-etcd3gw decode each chunk as a message. A watch tells the length of a
 * long line in advance, so that even this chunk can be made as the client reads it. */
#include "base/assert.h"
#include "base/json.h"
#include "base/probe.h"
#include "grpc/local.h"
#include "http/http.h"
#include "pb/json.h"
#include "pb/json_stream.h"
#include "rpc/rpc.h"

/* Size at which a part of the answer is sent. */
#define PART_BYTES ((size_t)64 * 1024)
/* Size up to which a line that is one chunk is collected, while the budget has room or its length
 * is not known. The method is then done with the message, however slow the client is. */
#define CHUNK_BYTES ((size_t)16 * 1024 * 1024)
/* Bytes of a message that are translated at once. */
#define PIECE_BYTES ((size_t)16 * 1024)
#define LINE_BEGIN  "{\"result\":"
#define LINE_END    "}\n"
#define FIELDS_MAX  8
/* Number of JSON values that a request may have: so many for each part of the largest transaction,
 * and at least VALUES_MIN. A read with all its fields has 15. */
#define VALUES_PER_PART 16
#define VALUES_MIN      32768

struct gateway {
    struct http_later later;
    struct server *server;
    const ProtobufCMethodDescriptor *method;
    struct grpc_local *local;
    struct buf texts; /* names and values of the metadata */
    struct grpc_metadata metadata[GRPC_METADATA_MAX];
    size_t metadata_count;
    const struct http_field *fields;
    size_t field_count;
    bool streams;
    bool alone;        /* HTTP/1.1: the connection has no other call */
    bool line_chunks;  /* each line of the stream is sent as one chunk */
    bool began;        /* the head of the answer was written, and parts follow */
    bool within;       /* a message of the answer is translated to JSON only in part */
    bool in_chunk;     /* a part of the line was sent, in a chunk for all of it */
    uint64_t line_len; /* length of the current line; 0: not known */
    struct pb_json_stream json;
    struct buf out; /* JSON that was not sent yet */
    struct budget_account *account;
    size_t counted; /* memory of `out` that the account pays for */
};

/* Answers without a call ----------------------------------------------------------------------- */

static int http_status(enum grpc_status status)
{
    static const uint16_t statuses[] = {
        [GRPC_OK] = 200,
        [GRPC_CANCELED] = 408,
        [GRPC_UNKNOWN] = 500,
        [GRPC_INVALID_ARGUMENT] = 400,
        [GRPC_DEADLINE_EXCEEDED] = 504,
        [GRPC_NOT_FOUND] = 404,
        [GRPC_ALREADY_EXISTS] = 409,
        [GRPC_PERMISSION_DENIED] = 403,
        [GRPC_RESOURCE_EXHAUSTED] = 429,
        [GRPC_FAILED_PRECONDITION] = 412,
        [GRPC_ABORTED] = 409,
        [GRPC_OUT_OF_RANGE] = 400,
        [GRPC_UNIMPLEMENTED] = 501,
        [GRPC_INTERNAL] = 500,
        [GRPC_UNAVAILABLE] = 503,
        [GRPC_DATA_LOSS] = 500,
        [GRPC_UNAUTHENTICATED] = 401,
    };
    return (size_t)status < sizeof(statuses) / sizeof(statuses[0]) ? statuses[status] : 500;
}

static void write_error(struct buf *out, enum grpc_status status, struct slice text)
{
    struct json json;
    json_init(&json, out);
    json_object(&json);
    json_key(&json, "error");
    json_str(&json, text);
    json_key(&json, "message");
    json_str(&json, text);
    json_key(&json, "code");
    json_i64(&json, status);
    json_object_end(&json);
}

static void write_stream_error(struct buf *out, enum grpc_status status, struct slice text)
{
    struct json json;
    int http = http_status(status);
    json_init(&json, out);
    json_object(&json);
    json_key(&json, "error");
    json_object(&json);
    json_key(&json, "grpc_code");
    json_i64(&json, status);
    json_key(&json, "http_code");
    json_i64(&json, http);
    json_key(&json, "message");
    json_str(&json, text);
    json_key(&json, "http_status");
    json_cstr(&json, http_status_text(http));
    json_object_end(&json);
    json_object_end(&json);
}

/* Answers a request that is not passed on, because the client has made a mistake. */
static void refuse(struct http_exchange *exchange, const struct http_field *fields,
                   size_t field_count, enum grpc_status status, struct buf *why)
{
    struct buf body;
    buf_init(&body, why->mem);
    write_error(&body, status, buf_slice(why));
    const struct http_answer answer = {.status = http_status(status),
                                       .content_type = "application/json",
                                       .fields = fields,
                                       .field_count = field_count,
                                       .body = buf_slice(&body)};
    http_answer(exchange, &answer);
    buf_fini(&body);
}

/* The answer of a call ------------------------------------------------------------------------- */

static void count_output(struct gateway *g)
{
    budget_count_unread(g->account, g->counted, g->out.cap);
    g->counted = g->out.cap;
}

static void free_call(struct gateway *g)
{
    struct mem *mem = g->server->env->mem;
    grpc_local_free(g->local);
    if (g->within) {
        pb_json_stream_fini(&g->json);
    }
    buf_fini(&g->texts);
    buf_fini(&g->out);
    count_output(g);
    mem_free(mem, g);
}

static void on_gone(struct http_later *later)
{
    free_call(container_of(later, struct gateway, later));
}

/* Fills in the header fields of an answer that has a message. Returns their number. */
static size_t message_fields(const struct gateway *g, struct http_field *fields)
{
    size_t count = 0;
    for (; count < g->field_count; count++) {
        fields[count] = g->fields[count];
    }
    fields[count++] =
        (struct http_field){slice_str("Grpc-Metadata-Content-Type"), slice_str("application/grpc")};
    return count;
}

/* Appends a piece of the answer as JSON. */
static void translate(struct gateway *g, const struct grpc_piece *piece)
{
    if (piece->begins) {
        buf_add_str(&g->out, g->streams ? LINE_BEGIN : "");
        g->line_len = piece->json_len > 0 ? piece->json_len + strlen(LINE_BEGIN LINE_END) : 0;
        pb_json_stream_init(&g->json, g->method->output, piece->message_len, &g->out);
        g->within = true;
    }
    int rv = pb_json_stream_add(&g->json, piece->bytes);
    ASSERT(rv == 0); /* never fails, because this member has encoded the message */
    if (piece->ends) {
        pb_json_stream_fini(&g->json);
        g->within = false;
        buf_add_str(&g->out, g->streams ? LINE_END : "");
    }
    count_output(g);
}

/* Sends the JSON that was collected. */
static void send_part(struct gateway *g)
{
    struct http_field fields[FIELDS_MAX];
    if (g->line_len > 0 && !g->in_chunk) {
        ASSERT(g->within || g->out.len == g->line_len);
        http_answer_chunk(g->later.exchange, g->line_len);
    }
    g->in_chunk = g->line_len > 0 && g->within;
    if (!g->began) {
        const struct http_answer answer = {.status = 200,
                                           .content_type = "application/json",
                                           .fields = fields,
                                           .field_count = message_fields(g, fields),
                                           .body = buf_slice(&g->out)};
        g->began = true;
        http_answer_begin(g->later.exchange, &answer);
    } else {
        http_answer_part(g->later.exchange, buf_slice(&g->out));
    }
    buf_fini(&g->out);
    count_output(g);
}

/* Ends the answer and frees the call. */
static void finish(struct gateway *g, enum grpc_status status, struct slice text)
{
    struct http_field fields[FIELDS_MAX];
    const struct http_field trailer = {slice_str("Grpc-Trailer-Content-Type"),
                                       slice_str("application/grpc")};
    struct http_answer answer = {
        .status = http_status(status), .content_type = "application/json", .fields = fields};
    struct http_exchange *exchange = g->later.exchange;
    bool streams = g->streams;
    if (status != GRPC_OK && g->began && (!streams || g->in_chunk)) {
        /* A part of the answer was already sent with the status of a success. The client notices
         * the error because the end is missing. */
        http_answer_abort(exchange);
        free_call(g);
        return;
    }
    answer.field_count = message_fields(g, fields);
    if (status != GRPC_OK) {
        /* After an error nothing of the method's answer is sent. Errors of unary calls have a
         * trailer, those of streams have none. */
        answer.field_count -= streams;
        fields[g->field_count] = (struct http_field){slice_str("Trailer"), trailer.name};
        buf_clear(&g->out);
        (streams ? write_stream_error : write_error)(&g->out, status, text);
    }
    answer.body = buf_slice(&g->out);
    if (status == GRPC_OK && !streams && !g->began) {
        http_answer(exchange, &answer);
    } else {
        if (g->began) {
            http_answer_part(exchange, answer.body);
        } else {
            http_answer_begin(exchange, &answer);
        }
        http_answer_end(exchange, &trailer, status != GRPC_OK && !streams);
    }
    free_call(g);
}

/* Returns how much JSON the call should keep at most. */
static size_t room_of(const struct gateway *g)
{
    size_t room = budget_room(g->account);
    return g->alone && room < PART_BYTES ? PART_BYTES : room;
}

/* Returns the size at which the collected JSON is sent. */
static size_t part_max(const struct gateway *g)
{
    size_t room = room_of(g);
    if (g->line_chunks && !g->in_chunk && (g->line_len == 0 || room == BUDGET_ROOM_MAX)) {
        return CHUNK_BYTES;
    }
    return room < PART_BYTES ? room : PART_BYTES;
}

static void on_pull(struct http_later *later)
{
    struct gateway *g = container_of(later, struct gateway, later);
    struct grpc_piece piece;
    enum grpc_status status;
    struct slice text;
    size_t room = room_of(g);
    size_t piece_max = room < PIECE_BYTES ? room : PIECE_BYTES;
    size_t sent = 0;
    while (sent < PART_BYTES && sent < room && grpc_local_next_piece(g->local, piece_max, &piece)) {
        translate(g, &piece);
        if (g->out.len >= part_max(g) || (g->streams && piece.ends)) {
            sent += g->out.len;
            send_part(g);
        }
    }
    if (grpc_local_ended(g->local, &status, &text)) {
        finish(g, status, text);
    }
}

/* The request ---------------------------------------------------------------------------------- */

/* Copies the header fields that are metadata of the call: Authorization, and those that begin with
 * Grpc-Metadata-. */
static void take_metadata(struct gateway *g, const struct http_request *request)
{
    static const char prefix[] = "grpc-metadata-";
    const size_t prefix_len = sizeof(prefix) - 1;
    /* Texts must not be moved later, because `metadata` points into them. */
    size_t bytes = 0;
    for (size_t i = 0; i < request->field_count; i++) {
        bytes += request->fields[i].name.len + request->fields[i].value.len;
    }
    buf_reserve(&g->texts, bytes);
    for (size_t i = 0; i < request->field_count && g->metadata_count < GRPC_METADATA_MAX; i++) {
        const struct http_field *field = &request->fields[i];
        size_t begin = g->texts.len;
        for (size_t at = 0; at < field->name.len; at++) {
            uint8_t c = field->name.ptr[at];
            buf_add_u8(&g->texts, c >= 'A' && c <= 'Z' ? (uint8_t)(c | 0x20) : c);
        }
        struct slice name = slice_from(buf_slice(&g->texts), begin);
        bool prefixed = slice_starts_with(name, prefix);
        if (!prefixed && !slice_eq_str(name, "authorization")) {
            g->texts.len = begin;
            continue;
        }
        size_t value = g->texts.len;
        buf_add_slice(&g->texts, field->value);
        g->metadata[g->metadata_count++] = (struct grpc_metadata){
            slice_from(name, prefixed ? prefix_len : 0), slice_from(buf_slice(&g->texts), value)};
    }
}

/* Finds the deadline in the field Grpc-Timeout. Returns ERR_INVALID, and `why`, if it is
 * malformed. */
static int find_deadline(const struct http_request *request, int64_t now_ns, int64_t *deadline_ns,
                         struct buf *why)
{
    struct slice text;
    int64_t timeout_ns;
    *deadline_ns = INT64_MAX;
    if (!http_request_field(request, "grpc-timeout", &text) || text.len == 0) {
        return 0;
    }
    if (grpc_timeout_parse(text, &timeout_ns) != 0) {
        buf_add_str(why, "invalid grpc-timeout: ");
        buf_add_slice(why, text);
        return ERR_INVALID;
    }
    *deadline_ns = timeout_ns > INT64_MAX - now_ns ? INT64_MAX : now_ns + timeout_ns;
    return 0;
}

/* Reads the next message of the body. Returns ERR_EOF after the last one. */
static int read_message(const struct server *server, struct slice *body,
                        const ProtobufCMessageDescriptor *type, struct buf *message,
                        struct buf *why)
{
    struct slice value;
    uint64_t most = rpc_txn_parts_max(server) * VALUES_PER_PART;
    int rv = pb_json_check(*body, most > VALUES_MIN ? most : VALUES_MIN, &value, why);
    if (rv != 0) {
        return rv;
    }
    *body = slice_from(*body, (size_t)(value.ptr + value.len - body->ptr));
    return pb_json_read(value, type, message, why);
}

static void on_grown(void *data)
{
    const struct gateway *g = data;
    http_answer_ready(g->later.exchange);
}

static void begin(struct gateway *g, const struct grpc_method *method, int64_t deadline_ns)
{
    const struct grpc_local_options options = {
        .method = method,
        .ctx = http_exchange_ctx(g->later.exchange),
        .now_ns = env_now_ns(g->server->env),
        .deadline_ns = deadline_ns,
        .request_max = g->server->clients.grpc.message_max,
        .metadata = g->metadata,
        .metadata_count = g->metadata_count,
        .counts = &g->server->clients.counts,
        .account = g->account,
        .wants_json_len = g->line_chunks,
        .grown = on_grown,
        .data = g,
    };
    g->streams = method->server_streams;
    g->local = grpc_local_new(g->server->env->mem, &options);
}

/* Passes the first message to the method and, if the method takes several, all others. As in etcd,
 * a malformed message ends the client's stream. */
static void send_messages(struct gateway *g, const struct grpc_method *method, bool any,
                          struct buf *message, struct slice rest)
{
    struct buf why;
    buf_init(&why, message->mem);
    while (any) {
        grpc_local_send(g->local, buf_slice(message));
        buf_clear(message);
        any = method->client_streams &&
              read_message(g->server, &rest, g->method->input, message, &why) == 0;
    }
    grpc_local_end(g->local);
    buf_fini(&why);
}

static void call(struct server *server, struct http_exchange *exchange,
                 const struct gateway_route *route, const struct http_request *request,
                 const struct http_field *fields, size_t field_count)
{
    struct mem *mem = server->env->mem;
    const ProtobufCMethodDescriptor *descriptor = gateway_route_types(route);
    const struct grpc_method *method =
        grpc_method_find(rpc_services, rpc_service_count, route->service->name, route->method);
    struct slice rest = request->body;
    struct buf message;
    struct buf why;
    int64_t deadline_ns;
    ASSERT(descriptor != NULL && method != NULL);
    buf_init(&message, mem);
    buf_init(&why, mem);
    int rv = find_deadline(request, env_now_ns(server->env), &deadline_ns, &why);
    int read = rv == 0 ? read_message(server, &rest, descriptor->input, &message, &why) : rv;
    if (read != 0 && read != ERR_EOF) {
        PROBE("server.gateway_request_malformed");
        enum grpc_status status = method->client_streams ? GRPC_UNKNOWN : GRPC_INVALID_ARGUMENT;
        refuse(exchange, fields, field_count, status, &why);
    } else {
        struct gateway *g = mem_zalloc(mem, 1, sizeof(*g));
        g->later = (struct http_later){.gone = on_gone, .pull = on_pull};
        g->account = port_account(http_exchange_ctx(exchange));
        g->server = server;
        g->method = descriptor;
        g->alone = request->chunks;
        g->line_chunks = method->server_streams && request->chunks;
        g->fields = fields;
        g->field_count = field_count;
        buf_init(&g->texts, mem);
        buf_init(&g->out, mem);
        take_metadata(g, request);
        http_answer_later(exchange, &g->later);
        begin(g, method, deadline_ns);
        send_messages(g, method, read == 0 || !method->client_streams, &message, rest);
    }
    buf_fini(&message);
    buf_fini(&why);
}

bool gateway_request(struct server *server, struct http_exchange *exchange,
                     const struct http_request *request, const struct http_field *fields,
                     size_t field_count)
{
    if (slice_eq_str(request->path, "/v3")) {
        http_answer_moved(exchange, slice_str("/v3/"), request->query, fields, field_count);
        return true;
    }
    if (!slice_starts_with(request->path, "/v3/") &&
        !slice_starts_with(request->path, "/v3beta/")) {
        return false;
    }
    const struct gateway_route *route = gateway_route_find(request->path);
    if (route == NULL) {
        http_answer_error(exchange, 404, "Not Found", fields, field_count);
    } else if (!slice_eq_str(request->method, "POST")) {
        http_answer_error(exchange, 405, "Method Not Allowed", fields, field_count);
    } else {
        call(server, exchange, route, request, fields, field_count);
    }
    return true;
}
