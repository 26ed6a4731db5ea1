/* Turns the events of clients into the calls of a log. */
#include "journal/call.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/hash.h"
#include "call_memory.h"
#include "client/newer.h"
#include "journal/root_login.h"
#include "pb/rpc.pb-c.h"

#define KEEP(log, value) call_log_copy(log, &(value), sizeof(value), sizeof(void *))

const struct client_method *const call_methods[METHOD_COUNT] = {
#define X(NAME, name) &client_##name,
    CALL_METHODS(X)
#undef X
};

const char *call_method_name(enum call_method method)
{
    return strrchr(call_methods[method]->path, '/') + 1;
}

static uint8_t method_of(const struct client_method *method)
{
    uint8_t i = 0;
    while (call_methods[i] != method) {
        i++;
        ASSERT(i < METHOD_COUNT);
    }
    return i;
}

static const char *keep_text(struct call_log *log, const char *text)
{
    return text != NULL ? call_log_copy(log, text, strlen(text) + 1, 1) : NULL;
}

#define PROXY_USER "" /* the certificate of a gRPC proxy has no common name */

static bool same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool is_proxy(const struct call_log *log, const char *endpoint)
{
    for (size_t i = 0; i < log->proxies.count; i++) {
        if (same_text(log->proxies.items[i], endpoint)) {
            return true;
        }
    }
    return false;
}

/* Returns the log's copy of the route. */
static const struct call_route *keep_route(struct call_log *log, struct call_route route)
{
    uint64_t hash = (uint64_t)route.client->number << 32 | route.login;
    if (route.endpoint != NULL) {
        hash = hash64(route.endpoint, strlen(route.endpoint), hash);
    }
    struct call_route *kept = map_get(&log->routes, hash);
    if (kept == NULL || kept->client != route.client || kept->login != route.login ||
        !same_text(kept->endpoint, route.endpoint) || !same_text(kept->user, route.user)) {
        route.proxied = route.proxied || is_proxy(log, route.endpoint);
        route.endpoint = keep_text(log, route.endpoint);
        route.user = keep_text(log, route.user);
        kept = KEEP(log, route);
        map_put(&log->routes, hash, kept);
    }
    return kept;
}

/* Returns the place for the index of the latest attempt of the call at this address. */
static uint32_t *latest_attempt(struct call_log *log, const void *call)
{
    uint32_t *index = map_get(&log->attempts, (uintptr_t)call);
    if (index == NULL) {
        uint32_t none = CALL_NONE;
        index = KEEP(log, none);
        map_put(&log->attempts, (uintptr_t)call, index);
    }
    return index;
}

static uint32_t next_order(struct call_log *log)
{
    ASSERT(log->order < CALL_NONE - 1);
    return ++log->order;
}

static void queued(const struct call_client *client, uint32_t *latest,
                   const struct client_event *event)
{
    struct call_log *log = client->log;
    struct call call = {
        .route = keep_route(log, (struct call_route){.client = client, .login = CALL_NONE}),
        .queued_ns = log->now_ns(log->data),
        .sent_ns = INT64_MAX,
        .end_ns = INT64_MAX,
        .sent_order = CALL_NONE,
        .end_order = CALL_NONE,
        .previous = event->repeated ? *latest : CALL_NONE,
        .first_message = CALL_NONE,
        .last_message = CALL_NONE,
        .method = method_of(event->method),
        .bare = event->bare,
        .own_endpoints = event->own_endpoints,
        .needs_leader = event->needs_leader,
    };
    call.request =
        event->repeated ? log->calls.items[*latest].request : call_bytes_keep(log, event->bytes);
    if (event->repeated) {
        log->calls.items[*latest].failed = false;
    }
    *latest = (uint32_t)log->calls.count;
    *ARRAY_PUSH(log->mem, log->calls) = call;
}

/* Clients may leave out the scheme. Returns the number of URLs if none fits. */
static size_t find_certified(const struct call_log *log, const char *endpoint)
{
    size_t i = 0;
    while (i < log->certified.count && !same_text(log->certified.items[i], endpoint) &&
           !same_text(log->certified.items[i] + strlen("https://"), endpoint)) {
        i++;
    }
    return i;
}

void call_log_certify(struct call_log *log, const char *url, bool is_certified)
{
    const size_t at = find_certified(log, url);
    if (at < log->certified.count) {
        log->certified.items[at] = log->certified.items[--log->certified.count];
    }
    if (is_certified) {
        *ARRAY_PUSH(log->mem, log->certified) = url;
    }
}

bool call_log_is_certified(const struct call_log *log, const char *endpoint)
{
    return find_certified(log, endpoint) < log->certified.count;
}

bool call_has_certificate_user(const struct call *call)
{
    const char *user = call->route->user;
    return call->route->login == CALL_NONE &&
           (same_text(user, CALL_CERTIFICATE_USER) || same_text(user, PROXY_USER));
}

static void sent(struct call_log *log, struct call *call, const struct client_event *event)
{
    struct call_route route = {
        .client = call->route->client,
        .endpoint = event->endpoint,
        .user = event->user,
        .login = event->user != NULL ? *latest_attempt(log, event->login) : CALL_NONE,
    };
    if (route.user == NULL && call_log_is_certified(log, route.endpoint)) {
        route.user = CALL_CERTIFICATE_USER;
    } else if (route.user == NULL && log->certified.count > 0 && is_proxy(log, route.endpoint)) {
        route.user = PROXY_USER;
    }
    call->route = keep_route(log, route);
    call->sent_ns = log->now_ns(log->data);
    call->dialled_ns = call->sent_ns - event->connection_age_ns;
    int64_t left_ms = event->left_ns > 0 ? event->left_ns / MS_NS : 0;
    call->left_ms = left_ms < UINT32_MAX ? (uint32_t)left_ms : UINT32_MAX;
    call->sent_order = next_order(log);
}

static void add_message(struct call_log *log, uint32_t index, const struct client_event *event)
{
    struct call *call = &log->calls.items[index];
    uint32_t number = (uint32_t)log->messages.count;
    struct call_message message = {.bytes = call_bytes_keep(log, event->bytes),
                                   .at_ns = log->now_ns(log->data),
                                   .order = next_order(log),
                                   .call = index,
                                   .next = CALL_NONE,
                                   .received = event->kind == CLIENT_MESSAGE_IN};
    *ARRAY_PUSH(log->mem, log->messages) = message;
    if (call->first_message == CALL_NONE) {
        call->first_message = number;
    } else {
        log->messages.items[call->last_message].next = number;
    }
    call->last_message = number;
}

static enum call_end end_of(const struct client_event *event)
{
    if (event->kind == CLIENT_ABANDONED) {
        return CALL_END_ABANDONED;
    }
    if (event->status == GRPC_OK) {
        return CALL_END_OK;
    }
    return event->unprocessed ? CALL_END_UNPROCESSED : CALL_END_ERROR;
}

static void ended(struct call_log *log, uint32_t index, const struct client_event *event)
{
    struct call *call = &log->calls.items[index];
    call->end = (uint8_t)end_of(event);
    call->failed = call->end == CALL_END_ERROR;
    call->was_interrupted = call->end == CALL_END_ABANDONED &&
                            call->route->client->stopped_ns != 0 &&
                            call->sent_ns <= call->route->client->stopped_ns;
    call->status = (uint8_t)event->status;
    if (call->method == METHOD_RANGE_STREAM && call->end == CALL_END_OK) {
        struct buf merged = {.mem = log->mem};
        call_merge_chunks(log, call, &merged);
        call->answer = call_bytes_keep(log, buf_slice(&merged));
        buf_fini(&merged);
    } else {
        call->answer = call_bytes_keep(log, event->bytes);
    }
    call->end_ns = log->now_ns(log->data);
    call->end_order = next_order(log);
    if (log->ended != NULL) {
        log->ended(log->data, index);
    }
}

static void on_call(struct observer *observer, const struct client_event *event)
{
    struct call_client *client = container_of(observer, struct call_client, observer);
    struct call_log *log = client->log;
    if (event->kind == CLIENT_NOTE) {
        if (client->noted != NULL) {
            client->noted(client->data, event->note);
        }
        return;
    }
    struct client_event recorded;
    if (log->root_login != NULL && client->source < SOURCE_APPLICATION) {
        recorded = *event;
        recorded.bytes = root_login_note_own(log->root_login, client->source, event);
        event = &recorded;
    }
    uint32_t *latest = latest_attempt(log, event->call);
    if (event->kind == CLIENT_QUEUED) {
        queued(client, latest, event);
        return;
    }
    ASSERT(*latest != CALL_NONE && log->calls.items[*latest].end == CALL_END_NONE);
    if (event->kind == CLIENT_SENT) {
        sent(log, &log->calls.items[*latest], event);
    } else if (event->kind == CLIENT_MESSAGE_IN || event->kind == CLIENT_MESSAGE_OUT) {
        add_message(log, *latest, event);
    } else if (event->kind == CLIENT_PAUSED) {
        struct call *call = &log->calls.items[*latest];
        call->paused_ns = call->resumed_ns == 0 ? log->now_ns(log->data) : call->paused_ns;
        call->resumed_ns = INT64_MAX;
    } else if (event->kind == CLIENT_RESUMED) {
        int64_t *resumed_ns = &log->calls.items[*latest].resumed_ns;
        *resumed_ns = *resumed_ns == INT64_MAX ? log->now_ns(log->data) : *resumed_ns;
    } else {
        ended(log, *latest, event);
    }
}

/* Ignores the events of a member, which quoratectl reports when it writes a data directory. */
static void on_event(struct observer *observer, const struct obs_event *event)
{
    (void)observer;
    (void)event;
}

struct call_client *call_log_client(struct call_log *log, const char *name, enum call_source source)
{
    struct call_client client = {.observer = {.event = on_event, .call = on_call},
                                 .log = log,
                                 .name = keep_text(log, name),
                                 .source = source,
                                 .calls_before = (uint32_t)log->calls.count,
                                 .number = (uint32_t)log->clients.count};
    struct call_client *kept = KEEP(log, client);
    *ARRAY_PUSH(log->mem, log->clients) = kept;
    return kept;
}

void call_log_init(struct call_log *log, struct mem *mem, int64_t (*now_ns)(void *data), void *data)
{
    *log = (struct call_log){.mem = mem, .now_ns = now_ns, .data = data};
    map_init(&log->attempts, mem);
    map_init(&log->routes, mem);
    buf_init(&log->scratch, mem);
}

int64_t call_first_response_ns(const struct call_log *log, const struct call *call)
{
    uint32_t i = call->first_message;
    while (i != CALL_NONE && !log->messages.items[i].received) {
        i = log->messages.items[i].next;
    }
    return i != CALL_NONE ? log->messages.items[i].at_ns : INT64_MAX;
}

bool call_raises_corrupt(const struct call *call, struct mem *mem)
{
    if (call->method != METHOD_ALARM || call->sent_order == CALL_NONE) {
        return false;
    }
    Etcdserverpb__AlarmRequest *request = call_request(call, mem);
    bool raises = request->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__ACTIVATE &&
                  request->alarm == ETCDSERVERPB__ALARM_TYPE__CORRUPT;
    pb_free(mem, &request->base);
    return raises;
}

bool method_may_change(enum call_method method)
{
    switch (method) {
    case METHOD_RANGE:
    case METHOD_RANGE_STREAM:
    case METHOD_MEMBER_LIST:
    case METHOD_STATUS:
    case METHOD_HASH:
    case METHOD_HASH_KV:
    case METHOD_LEASE_TIME_TO_LIVE:
    case METHOD_LEASE_LEASES:
    case METHOD_LEASE_KEEP_ALIVE:
    case METHOD_SNAPSHOT:
    case METHOD_WATCH:
    case METHOD_LEADER:
    case METHOD_OBSERVE:
    case METHOD_AUTH_STATUS:
    case METHOD_AUTHENTICATE:
    case METHOD_USER_GET:
    case METHOD_USER_LIST:
    case METHOD_ROLE_GET:
    case METHOD_ROLE_LIST: return false;
    default: return true;
    }
}

bool call_may_change(const struct call *call)
{
    return method_may_change(call->method);
}

bool call_is_serializable_range(const struct call *call, struct mem *mem)
{
    if (!method_is_range(call->method)) {
        return false;
    }
    Etcdserverpb__RangeRequest *range = call_request(call, mem);
    bool serializable = range->serializable;
    pb_free(mem, &range->base);
    return serializable;
}

revision_t call_revision(const struct call *call, struct mem *mem)
{
    /* Every response begins with its header. */
    const Etcdserverpb__CompactionResponse *response =
        call->method <= METHOD_TXN ? call_response(call, mem) : NULL;
    return response != NULL && response->header != NULL ? response->header->revision : 0;
}
