/* Turns the events of an application's connections into its requests and losses. */
#include "app_key_calls.h"
#include "app_leases.h"
#include "app_watches.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "journal/app_log.h"
#include "journal/call_keys.h"
#include "journal/call_parts.h"
#include "journal/journal.h"
#include "journal/root_login.h"
#include "pb/rpc.pb-c.h"

#define ERROR_BYTES 160
#define ALL_WATCHES (-1) /* the ID in the response to a progress request */

struct open_watch {
    int64_t id;
    size_t request;
};

struct open_call {
    enum call_method method;
    uint32_t logged; /* index in journal.calls, or CALL_NONE */
    const char *member;
    const void *connection;
    /* Indexes of its requests. A stream responds in their order, and has done so up to `next`. */
    ARRAY(size_t) requests;
    size_t next;
    ARRAY(struct open_watch) watches;
    struct call_operations operations; /* only if the decoder has `noted` */
    ProtobufCMessage *key_request;     /* for app_keys_note_end; may be NULL */
};

const char *app_request_name(const struct app_request *request)
{
    return request->method == APP_CONNECT ? "connect" : call_method_name(request->method);
}

bool app_request_uses_data(const struct app_request *request)
{
    switch (request->method) {
    case METHOD_RANGE:
    case METHOD_RANGE_STREAM:
    case METHOD_PUT:
    case METHOD_DELETE_RANGE:
    case METHOD_TXN:
    case METHOD_WATCH:
    case METHOD_LEASE_GRANT:
    case METHOD_LEASE_KEEP_ALIVE:
    case METHOD_LOCK:
    case METHOD_CAMPAIGN:
    case METHOD_PROCLAIM: return true;
    default: return false;
    }
}

bool app_request_got_service(const struct app_request *request)
{
    return request->result == APP_SERVED ||
           (request->result == APP_REJECTED && !request->is_denied);
}

/* A watch is refused with a text only, and older versions give some of these errors no status. */
static bool blames_credentials(const char *error)
{
    static const char *const texts[] = {"invalid auth token",
                                        "permission denied",
                                        "user name is empty",
                                        "authentication failed",
                                        "revision of auth store is old",
                                        "revision in header is old"};
    for (size_t i = 0; i < COUNT(texts) && error != NULL; i++) {
        if (strstr(error, texts[i]) != NULL) {
            return true;
        }
    }
    return false;
}

bool app_error_is_no_leader(const char *error)
{
    return error != NULL && strstr(error, "no leader") != NULL;
}

bool app_request_waits(const struct app_request *request)
{
    return request->method == METHOD_LOCK || request->method == METHOD_CAMPAIGN ||
           request->method == METHOD_OBSERVE;
}

bool app_request_stopped_waiting(const struct app_request *request)
{
    const char *error = request->error;
    return request->result == APP_PENDING ||
           (error != NULL &&
            (strstr(error, "deadline exceeded") != NULL || strstr(error, "canceled") != NULL));
}

/* Returns NULL if the bytes are malformed, or too large to read. */
static void *unpack(const struct app_decoder *d, const ProtobufCMessageDescriptor *type,
                    struct slice bytes)
{
    ProtobufCMessage *message = NULL;
    int rc = pb_unpack(d->journal->mem, type, bytes, &pb_limits_response, &message);
    return rc == 0 ? message : NULL;
}

/* Returns SIZE_MAX if no member has this address. */
static size_t member_index_at(const struct app_decoder *d, struct slice address)
{
    for (size_t i = 0; i < d->journal->member_count; i++) {
        const struct member_spec *spec = d->journal->members[i].spec;
        if (spec->startable && slice_eq_str(address, spec->host)) {
            return i;
        }
    }
    return SIZE_MAX;
}

static const char *member_at(const struct app_decoder *d, struct slice address)
{
    size_t index = member_index_at(d, address);
    return index != SIZE_MAX ? d->journal->members[index].spec->name
                             : journal_shared(d->journal, address);
}

static struct slice address_of(const struct client_event *event)
{
    struct slice address = slice_str(strrchr(event->endpoint, '/') + 1);
    return slice_cut(&address, ':');
}

static const char *shown_error(const struct app_decoder *d, struct slice error)
{
    struct buf text = {.mem = d->journal->mem};
    text_printable(&text, slice_of(error.ptr, MIN(error.len, ERROR_BYTES)));
    const char *shown = journal_shared(d->journal, slice_str(buf_cstr(&text)));
    buf_fini(&text);
    return shown;
}

static void add_loss(struct app_decoder *d, struct app_loss loss)
{
    *PUSH(d->journal, d->view->requests.losses) = loss;
}

static void note(struct app_decoder *d, enum call_moment moment, const struct open_call *call,
                 const struct app_request *request)
{
    if (d->noted == NULL) {
        return;
    }
    d->noted(d, moment, app_request_name(request), request->keys);
    for (size_t i = 0; i < KEY_OPERATIONS; i++) {
        if (call->operations.keys[i] != NULL) {
            d->noted(d, moment, key_operation_methods[i], call->operations.keys[i]);
        }
    }
}

static void add_request(struct app_decoder *d, struct open_call *call, uint64_t target,
                        const char *keys)
{
    struct app_requests *all = &d->view->requests;
    *PUSH(d->journal, call->requests) = all->list.count;
    *PUSH(d->journal, all->list) = (struct app_request){.sent_ns = journal_now(d->journal),
                                                        .end_ns = INT64_MAX,
                                                        .member = call->member,
                                                        .keys = keys,
                                                        .target = target,
                                                        .call = call->logged,
                                                        .method = (uint8_t)call->method};
    note(d, CALL_SENT, call, &all->list.items[all->list.count - 1]);
}

/* Ends the oldest open request of the call. Returns its index; SIZE_MAX: there is none. */
static size_t end_request(struct app_decoder *d, struct open_call *call, enum app_result result,
                          const char *error)
{
    if (call->next == call->requests.count) {
        return SIZE_MAX;
    }
    size_t index = call->requests.items[call->next++];
    struct app_request *request = &d->view->requests.list.items[index];
    request->end_ns = journal_now(d->journal);
    request->result = (uint8_t)result;
    request->error = error;
    request->is_denied = blames_credentials(error);
    if (result != APP_REJECTED) {
        note(d, result == APP_SERVED ? CALL_SERVED : CALL_UNANSWERED, call, request);
    }
    return index;
}

/* Leases ----------------------------------------------------------------------------------------*/

static void read_grant(struct app_decoder *d, size_t request, struct slice bytes)
{
    Etcdserverpb__LeaseGrantResponse *grant = unpack(d, client_lease_grant.response, bytes);
    if (grant != NULL && request != SIZE_MAX) {
        app_lease_hold(d, grant->id, grant->ttl, request);
        app_keys_note_ttl(d, grant->id, grant->ttl, false);
        d->view->requests.longest_ttl_s = MAX(d->view->requests.longest_ttl_s, grant->ttl);
    }
    pb_free(d->journal->mem, (void *)grant);
}

static void read_renewal(struct app_decoder *d, struct open_call *call,
                         const Etcdserverpb__LeaseKeepAliveResponse *renewal)
{
    app_keys_note_ttl(d, renewal->id, renewal->ttl, true);
    if (renewal->ttl <= 0) {
        end_request(d, call, APP_REJECTED, "the lease does not exist");
        app_lease_note_missing(d, renewal->id);
        return;
    }
    size_t request = end_request(d, call, APP_SERVED, NULL);
    if (request != SIZE_MAX && !app_lease_has_ended(d, renewal->id)) {
        app_lease_hold(d, renewal->id, renewal->ttl, request);
    }
}

/* Watches ---------------------------------------------------------------------------------------*/

/* Removes the watch from its stream. Returns the index of its request; SIZE_MAX: it is not open. */
static size_t close_watch(struct open_call *call, int64_t id)
{
    for (size_t i = 0; i < call->watches.count; i++) {
        struct open_watch watch = call->watches.items[i];
        if (watch.id == id) {
            call->watches.items[i] = call->watches.items[--call->watches.count];
            return watch.request;
        }
    }
    return SIZE_MAX;
}

static const char *why_canceled(const struct app_decoder *d, const Etcdserverpb__WatchResponse *r)
{
    if (r->compact_revision != 0) {
        return "its revision has been compacted";
    }
    return *r->cancel_reason != '\0' ? shown_error(d, slice_str(r->cancel_reason))
                                     : "the member gave no reason";
}

static void note_events(struct app_decoder *d, size_t request, const Etcdserverpb__WatchResponse *r)
{
    if (d->noted != NULL && r->n_events > 0) {
        const char *watched = d->view->requests.list.items[request].keys;
        d->noted(d, CALL_SERVED, APP_CALL_WATCH_EVENT, call_keys_of(d->journal, watched, &r->base));
    }
}

static void read_watch_response(struct app_decoder *d, struct open_call *call,
                                const Etcdserverpb__WatchResponse *r)
{
    size_t request = SIZE_MAX;
    if (r->created && r->canceled) {
        request = end_request(d, call, APP_REJECTED, why_canceled(d, r));
    } else if (r->created) {
        size_t created = end_request(d, call, APP_SERVED, NULL);
        if (created != SIZE_MAX) {
            *PUSH(d->journal, call->watches) = (struct open_watch){r->watch_id, created};
            app_watch_begin(d, created, call->connection);
            app_keys_note_watch(d, created, r);
        } else {
            app_keys_note_unread(d);
        }
    } else if (r->canceled || r->compact_revision != 0) {
        request = close_watch(call, r->watch_id);
    } else {
        ARRAY_EACH (watch, call->watches) {
            if (watch->id == r->watch_id) {
                app_watch_note_event(d, watch->request);
                note_events(d, watch->request, r);
            }
            if (watch->id == r->watch_id || r->watch_id == ALL_WATCHES) {
                app_keys_note_watch(d, watch->request, r);
            }
        }
    }
    if (request != SIZE_MAX) {
        app_keys_note_watch(d, request, r);
        app_watch_end(d, request, why_canceled(d, r));
        add_loss(d, (struct app_loss){APP_WATCH_CANCELED, journal_now(d->journal), r->watch_id,
                                      why_canceled(d, r), request});
    }
}

/* Calls -----------------------------------------------------------------------------------------*/

struct write_search {
    struct part_visitor visitor;
    bool found;
};

static void find_write(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    container_of(visitor, struct write_search, visitor)->found |=
        part->descriptor == client_put.request || part->descriptor == client_delete_range.request;
}

/* Returns the ID of the member that the request promotes or updates; 0: it does neither. */
static uint64_t changed_member(enum call_method method, const void *request)
{
    const Etcdserverpb__MemberPromoteRequest *promotion = request;
    const Etcdserverpb__MemberUpdateRequest *update = request;
    switch (request != NULL ? method : METHOD_COUNT) {
    case METHOD_MEMBER_PROMOTE: return promotion->id;
    case METHOD_MEMBER_UPDATE: return update->id;
    default: return 0;
    }
}

/* Reads the first or a further request of a call. It is unpacked only if its content is needed. */
static void take_request(struct app_decoder *d, struct open_call *call, struct slice bytes)
{
    enum call_method method = call->method;
    bool may_write_as_leader =
        d->view->state == INSTANCE_LEADING && (method == METHOD_PUT || method == METHOD_TXN);
    bool is_needed = may_write_as_leader || app_keys_need(d, method) || method == METHOD_WATCH ||
                     method == METHOD_LEASE_KEEP_ALIVE || method == METHOD_LEASE_REVOKE ||
                     method == METHOD_MEMBER_PROMOTE || method == METHOD_MEMBER_UPDATE;
    const bool needs_keys = d->records_keys && method_has_keys(method);
    void *request =
        is_needed || needs_keys ? unpack(d, call_methods[method]->request, bytes) : NULL;
    const Etcdserverpb__WatchRequest *watch = method == METHOD_WATCH ? request : NULL;
    if (watch == NULL ||
        watch->request_union_case == ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST) {
        if (d->noted != NULL) {
            call->operations = call_operations_of(d->journal, request);
        }
        add_request(d, call, changed_member(method, request),
                    needs_keys ? call_keys_of(d->journal, "", request) : "");
        if (watch != NULL) {
            app_keys_request_watch(d, d->view->requests.list.count - 1, watch->create_request);
        }
    } else if (watch->request_union_case ==
               ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CANCEL_REQUEST) {
        app_watch_end(d, close_watch(call, watch->cancel_request->watch_id), NULL);
    }
    if (request != NULL && method == METHOD_LEASE_KEEP_ALIVE) {
        const Etcdserverpb__LeaseKeepAliveRequest *renewal = request;
        app_lease_keep_alive(d, renewal->id);
    } else if (request != NULL && method == METHOD_LEASE_REVOKE) {
        const Etcdserverpb__LeaseRevokeRequest *revocation = request;
        app_lease_revoke(d, revocation->id);
    } else if (may_write_as_leader) {
        struct write_search search = {{find_write}, false};
        message_visit(request, &search.visitor);
        if (search.found) {
            d->view->requests.leader_wrote_ns = journal_now(d->journal);
        }
    }
    if (is_needed && request == NULL) {
        app_keys_note_unread(d);
    } else if (app_keys_need(d, method)) {
        app_keys_note_request(d, request);
        pb_free(d->journal->mem, call->key_request);
        call->key_request = request;
        return;
    }
    pb_free(d->journal->mem, request);
}

static void take_stream_response(struct app_decoder *d, struct open_call *call, struct slice bytes)
{
    if (call->method == METHOD_RANGE_STREAM) {
        return; /* only its end tells whether it was served */
    }
    bool is_needed = call->method == METHOD_WATCH || call->method == METHOD_LEASE_KEEP_ALIVE;
    void *response = is_needed ? unpack(d, call_methods[call->method]->response, bytes) : NULL;
    if (!is_needed) {
        end_request(d, call, APP_SERVED, NULL);
    } else if (response != NULL && call->method == METHOD_WATCH) {
        read_watch_response(d, call, response);
    } else if (response != NULL) {
        read_renewal(d, call, response);
    } else {
        app_keys_note_unread(d);
    }
    pb_free(d->journal->mem, response);
}

enum call_method app_method_of(const struct client_event *event)
{
    enum call_method method = 0;
    while (method + 1 < METHOD_COUNT && call_methods[method] != event->method) {
        method++;
    }
    return method;
}

/* The journal knows a member by one URL, whatever port and scheme the program has used. */
static const char *endpoint_of(const struct app_decoder *d, const struct client_event *event)
{
    const size_t member = member_index_at(d, address_of(event));
    return member != SIZE_MAX ? d->journal->members[member].spec->client_url : event->endpoint;
}

static void begin_call(struct app_decoder *d, const struct client_event *event, uint32_t logged)
{
    struct open_call *call = mem_zalloc(d->journal->mem, 1, sizeof(*call));
    call->method = app_method_of(event);
    call->member = member_at(d, address_of(event));
    call->logged = logged;
    call->connection = event->connection;
    map_put(&d->calls, (uintptr_t)event->call, call);
    take_request(d, call, event->bytes);
    if (app_request_waits(&(struct app_request){.method = (uint8_t)call->method})) {
        app_watch_begin(d, call->requests.items[0], call->connection);
    }
}

enum app_result app_result_of(const struct client_event *event)
{
    const struct call call = {.end = CALL_END_ERROR, .status = (uint8_t)event->status};
    if (event->status == GRPC_OK) {
        return APP_SERVED;
    }
    /* Newer versions of etcd give this error the status of a rejection. */
    if (slice_eq_str(event->bytes, "etcdserver: rpc not supported for learner")) {
        return APP_FAILED;
    }
    return call_is_refused(&call) ? APP_REJECTED : APP_FAILED;
}

/* Tells app_watches.c of the end of a call. `error` is NULL if the client has ended it. */
static void end_watches(struct app_decoder *d, const struct open_call *call, const char *error)
{
    /* A member also ends a call when the deadline has passed that its client has set. */
    const char *why_lost =
        error != NULL && strstr(error, "deadline exceeded") != NULL ? NULL : error;
    ARRAY_EACH (watch, call->watches) {
        app_watch_end(d, watch->request, why_lost);
    }
    if (call->method != METHOD_WATCH && call->requests.count > 0) {
        app_watch_end(d, call->requests.items[0], why_lost);
    }
    if (why_lost != NULL &&
        (call->method == METHOD_LEASE_KEEP_ALIVE || call->method == METHOD_OBSERVE)) {
        app_cut_add(d, (struct app_cut){journal_now(d->journal), call->member, why_lost,
                                        call->method == METHOD_OBSERVE});
    }
}

static void end_call(struct app_decoder *d, struct open_call *call,
                     const struct client_event *event)
{
    bool is_stream = call->method == METHOD_WATCH || call->method == METHOD_LEASE_KEEP_ALIVE;
    enum app_result result = app_result_of(event);
    const char *error = result != APP_SERVED ? shown_error(d, event->bytes) : NULL;
    if (is_stream && event->status == GRPC_OK) {
        result = APP_FAILED;
        error = "the member closed the stream";
    }
    if (call->key_request != NULL) {
        app_keys_note_end(d, call->method, call->key_request,
                          result == APP_SERVED ? &event->bytes : NULL);
        pb_free(d->journal->mem, call->key_request);
    }
    bool is_abandoned = event->kind == CLIENT_ABANDONED;
    /* Each renewal of the JSON API is a stream of its own. */
    bool is_complete = call->method == METHOD_LEASE_KEEP_ALIVE && event->status == GRPC_OK;
    end_watches(d, call, is_abandoned || is_complete ? NULL : error);
    if (result == APP_SERVED && call->method == METHOD_LEASE_GRANT) {
        read_grant(d, end_request(d, call, result, NULL), event->bytes);
    }
    while (call->next < call->requests.count) {
        struct app_request *request =
            &d->view->requests.list.items[call->requests.items[call->next]];
        bool was_interrupted = d->stopped_ns != 0 && request->sent_ns <= d->stopped_ns;
        bool is_unread = event->status == GRPC_UNKNOWN; /* see traffic_listen */
        bool stopped_waiting =
            is_abandoned && (was_interrupted || is_unread || app_request_waits(request));
        end_request(d, call, stopped_waiting ? APP_PENDING : result,
                    stopped_waiting ? NULL : error);
        request->is_denied |=
            event->status == GRPC_PERMISSION_DENIED || event->status == GRPC_UNAUTHENTICATED;
    }
    if (is_abandoned && d->stopped_ns != 0) {
        error = "the program was stopped";
    }
    /* Go's client resumes a watch after Unavailable, unless the member has no leader. */
    bool is_canceled = !is_abandoned && error != NULL && event->status != GRPC_OK &&
                       (event->status != GRPC_UNAVAILABLE || app_error_is_no_leader(error));
    ARRAY_EACH (watch, call->watches) {
        add_loss(d, (struct app_loss){is_canceled ? APP_WATCH_CANCELED : APP_WATCH_CLOSED,
                                      journal_now(d->journal), watch->id, error, watch->request});
    }
    mem_free(d->journal->mem, call->requests.items);
    mem_free(d->journal->mem, call->watches.items);
    mem_free(d->journal->mem, map_remove(&d->calls, (uintptr_t)event->call));
}

static void count_open(struct app_decoder *d, const struct client_event *event)
{
    bool ends = event->kind == CLIENT_FINISHED || event->kind == CLIENT_ABANDONED;
    size_t member =
        ends || event->kind == CLIENT_QUEUED ? member_index_at(d, address_of(event)) : SIZE_MAX;
    if (member == SIZE_MAX) {
        return;
    }
    struct app_open_calls *open = &d->view->requests.open[member];
    if (!ends) {
        open->count++;
    } else if (!d->has_lost_power) {
        open->count--;
        open->last_end_ns = journal_now(d->journal);
    }
}

bool apps_had_open_call(const struct journal *journal, size_t member, int64_t since_ns)
{
    for (size_t i = 0; others_requests(journal, i) != NULL; i++) {
        const struct app_open_calls *open = &others_requests(journal, i)->open[member];
        if (open->count > 0 || open->last_end_ns >= since_ns) {
            return true;
        }
    }
    return false;
}

static void note_websocket(struct app_decoder *d, const struct client_event *note)
{
    const size_t member =
        note->method == &client_watch ? member_index_at(d, address_of(note)) : SIZE_MAX;
    if (member != SIZE_MAX) {
        d->view->requests.websocket_watch_ns[member] = journal_now(d->journal);
    }
}

static void on_call(struct observer *observer, const struct client_event *event)
{
    struct app_decoder *d = container_of(observer, struct app_decoder, listener);
    struct open_call *call = map_get(&d->calls, (uintptr_t)event->call);
    count_open(d, event);
    if (event->kind != CLIENT_NOTE && event->method == NULL) {
        return; /* the request is outside of the v3 API */
    }
    if (d->journal->calls.root_login != NULL) {
        root_login_note_script(d->journal->calls.root_login, event);
    }
    if (d->journal->phase == RUN_OVER) {
        return;
    }
    const uint32_t logged =
        event->kind != CLIENT_NOTE
            ? app_log_note(d->journal->app_log, d->client, event, endpoint_of(d, event))
            : CALL_NONE;
    if (event->kind == CLIENT_NOTE && event->status == GRPC_UNKNOWN) {
        d->view->requests.has_unread_connection = true;
        note_websocket(d, event);
    } else if (event->kind == CLIENT_NOTE && event->status != GRPC_OK) {
        d->view->requests.was_refused_page = true;
    } else if (event->kind == CLIENT_NOTE) {
        d->view->requests.has_unread_connection |= event->bytes.len == 0;
        d->view->requests.got_page = true;
        d->view->requests.got_more_than_version |= !slice_eq(event->bytes, slice_str("/version"));
        d->view->requests.page_ns = journal_now(d->journal);
    } else if (event->kind == CLIENT_QUEUED) {
        begin_call(d, event, logged);
    } else if (call != NULL && event->kind == CLIENT_MESSAGE_OUT) {
        take_request(d, call, event->bytes);
    } else if (call != NULL && event->kind == CLIENT_MESSAGE_IN) {
        take_stream_response(d, call, event->bytes);
    } else if (call != NULL &&
               (event->kind == CLIENT_FINISHED || event->kind == CLIENT_ABANDONED)) {
        end_call(d, call, event);
    }
    d->journal->lacks_app_calls |= d->view->requests.has_unread_connection;
}

/* Processes -------------------------------------------------------------------------------------*/

void app_decoder_init(struct app_decoder *d, struct journal *journal, struct instance_view *view)
{
    *d = (struct app_decoder){.listener.call = on_call, .journal = journal, .view = view};
    map_init(&d->calls, journal->mem);
    map_init(&d->leases_by_id, journal->mem);
}

struct observer *app_decoder_begin(struct app_decoder *d, enum call_source source)
{
    d->has_lost_power = false;
    d->stopped_ns = 0;
    d->records_keys |= d->journal->record != NULL;
    d->client = app_log_begin(d->journal->app_log, d->view->name, source);
    if (source == SOURCE_APPLICATION) {
        d->client->group = (uint32_t)(d->view - d->journal->instances);
    }
    return &d->listener;
}

void app_decoder_note_stop(struct app_decoder *d)
{
    d->stopped_ns = journal_now(d->journal);
    *PUSH(d->journal, d->view->requests.exits) = (struct app_exit){d->stopped_ns, true};
    if (d->client != NULL) {
        d->client->stopped_ns = d->stopped_ns;
    }
}

void app_decoder_note_power_failure(struct app_decoder *d)
{
    app_decoder_note_stop(d);
    d->has_lost_power = true;
}

void app_decoder_begin_backoff(struct app_decoder *d)
{
    *PUSH(d->journal, d->view->requests.backoffs) =
        (struct app_backoff){.from_ns = journal_now(d->journal), .to_ns = INT64_MAX};
}

void app_decoder_end_backoff(struct app_decoder *d, bool has_connected)
{
    const size_t count = d->view->requests.backoffs.count;
    struct app_backoff *last = count > 0 ? &d->view->requests.backoffs.items[count - 1] : NULL;
    if (last != NULL && last->to_ns == INT64_MAX) {
        last->to_ns = journal_now(d->journal);
        last->has_connected = has_connected;
    }
}

void app_decoder_end(struct app_decoder *d)
{
    app_decoder_end_backoff(d, false);
    *PUSH(d->journal, d->view->requests.exits) = (struct app_exit){journal_now(d->journal), false};
    app_leases_end(d);
    app_keys_end_process(d);
}

void app_decoder_note_dial(struct app_decoder *d, struct slice address, struct app_request dial)
{
    dial.end_ns = journal_now(d->journal);
    dial.member = member_at(d, address);
    dial.keys = "";
    dial.call = CALL_NONE;
    dial.method = APP_CONNECT;
    if (dial.result == APP_FAILED && d->stopped_ns != 0 && dial.sent_ns <= d->stopped_ns) {
        dial.result = APP_PENDING;
        dial.error = "it still waited for the connection when the program was stopped";
    }
    *PUSH(d->journal, d->view->requests.list) = dial;
}
