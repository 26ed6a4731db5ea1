/* Turns the calls that pass the network into single requests and responses, each with its method
 * and keys. A stream responds in the order of its requests. */
#include "call_traps.h"
#include "journal/call_keys.h"
#include "pb/rpc.pb-c.h"
#include "timeline/instances.h"

struct waiting_request {
    const char *keys;
    struct txn_name txn;
    struct call_operations operations;
    uint64_t serial;
};

struct created_watch {
    int64_t id;
    const char *keys;
};

struct open_call {
    enum call_method method;
    ARRAY(struct waiting_request) requests; /* the oldest first */
    ARRAY(struct created_watch) watches;
};

/* One event, with what is known about it. */
struct look {
    struct call_traps *traps;
    struct journal *journal;
    struct open_call *call;
    struct passing_message message;
};

/* Returns NULL if the bytes of the event are malformed, or too large to read. */
static void *unpack(const struct look *l, const ProtobufCMessageDescriptor *type)
{
    ProtobufCMessage *message = NULL;
    const struct slice bytes = l->message.call->event->bytes;
    return pb_unpack(l->journal->mem, type, bytes, &pb_limits_response, &message) == 0 ? message
                                                                                       : NULL;
}

static struct txn_name name_of_txn(const struct look *l, const ProtobufCMessage *request)
{
    struct buf key = {.mem = l->journal->mem};
    struct txn_name name = {.operation = txn_operation(request, &key)};
    name.keys = key.len > 0 ? journal_shared(l->journal, buf_slice(&key)) : l->message.keys;
    buf_fini(&key);
    return name;
}

static void take_request(struct look *l)
{
    const enum call_method method = l->call->method;
    /* A later step counts only later requests, but also the events of older watches. */
    const bool needs_keys =
        method == METHOD_WATCH || (method_has_keys(method) && l->traps->armed.count > 0);
    void *request = needs_keys ? unpack(l, call_methods[method]->request) : NULL;
    const Etcdserverpb__WatchRequest *watch = method == METHOD_WATCH ? request : NULL;
    if (watch == NULL ||
        watch->request_union_case == ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST) {
        l->message.keys = call_keys_of(l->journal, "", request);
        l->message.operations = call_operations_of(l->journal, request);
        if (method == METHOD_TXN && request != NULL) {
            l->message.txn = name_of_txn(l, request);
        }
        l->message.serial = l->traps->next_serial++;
        *PUSH(l->journal, l->call->requests) = (struct waiting_request){
            l->message.keys, l->message.txn, l->message.operations, l->message.serial};
        call_traps_meet(l->traps, &l->message);
    }
    pb_free(l->journal->mem, request);
}

/* Takes the response to the oldest request. Returns the keys of that. */
static const char *take_response(struct look *l, bool is_served)
{
    struct open_call *call = l->call;
    if (call->requests.count == 0) {
        return "";
    }
    l->message.keys = call->requests.items[0].keys;
    l->message.txn = call->requests.items[0].txn;
    l->message.operations = call->requests.items[0].operations;
    l->message.serial = call->requests.items[0].serial;
    memmove(call->requests.items, call->requests.items + 1,
            --call->requests.count * sizeof(call->requests.items[0]));
    if (is_served) {
        call_traps_meet(l->traps, &l->message);
    }
    return l->message.keys;
}

static void take_watch_response(struct look *l, const Etcdserverpb__WatchResponse *r)
{
    struct open_call *call = l->call;
    if (r->created) {
        const char *keys = take_response(l, !r->canceled);
        *PUSH(l->journal, call->watches) = (struct created_watch){r->watch_id, keys};
    }
    for (size_t i = call->watches.count; i-- > 0;) {
        struct created_watch *watch = &call->watches.items[i];
        if (watch->id != r->watch_id) {
            continue;
        }
        if (r->n_events > 0 && l->traps->armed.count > 0) {
            l->message.method = APP_CALL_WATCH_EVENT;
            l->message.keys = call_keys_of(l->journal, watch->keys, &r->base);
            l->message.serial = l->traps->next_serial++;
            call_traps_meet(l->traps, &l->message);
        }
        if (r->canceled) {
            *watch = call->watches.items[--call->watches.count];
        }
        return;
    }
}

static void take_stream_response(struct look *l)
{
    const enum call_method method = l->call->method;
    if (method == METHOD_OBSERVE) {
        (void)take_response(l, true);
    }
    if (method != METHOD_WATCH && method != METHOD_LEASE_KEEP_ALIVE) {
        return; /* a snapshot or a range is served with its end */
    }
    void *response = unpack(l, call_methods[method]->response);
    const Etcdserverpb__LeaseKeepAliveResponse *renewal = response;
    if (response != NULL && method == METHOD_WATCH) {
        take_watch_response(l, response);
    } else if (response != NULL) {
        (void)take_response(l, renewal->ttl > 0);
    }
    pb_free(l->journal->mem, response);
}

static void take_end(struct look *l, const struct client_event *event)
{
    struct open_call *call = l->call;
    if (call->method == METHOD_TXN && event->status == GRPC_OK && l->traps->armed.count > 0) {
        Etcdserverpb__TxnResponse *response = unpack(l, call_methods[METHOD_TXN]->response);
        l->message.has_false_comparison = response != NULL && !response->succeeded;
        pb_free(l->journal->mem, (void *)response);
    }
    if (call->method != METHOD_WATCH && call->method != METHOD_LEASE_KEEP_ALIVE) {
        (void)take_response(l, app_result_of(event) == APP_SERVED);
    }
    mem_free(l->journal->mem, call->requests.items);
    mem_free(l->journal->mem, call->watches.items);
    mem_free(l->journal->mem, map_remove(&l->traps->open_calls, (uintptr_t)event->call));
}

/* Returns SIZE_MAX for another program, and for a balancer, whose calls are those of `load`. */
static size_t instance_of(const struct timeline *t, const struct task *task)
{
    for (size_t i = 0; i < t->journal->instance_count; i++) {
        if (instance_task(t, i) == task) {
            return i < t->s->instance_count && instance_serves_load(&t->instances[i]) ? SIZE_MAX
                                                                                      : i;
        }
    }
    return SIZE_MAX;
}

void passing_calls_look(struct call_filter *filter, const struct passing_call *call)
{
    struct call_traps *traps = container_of(filter, struct call_traps, filter);
    const struct client_event *event = call->event;
    const bool is_request = event->kind == CLIENT_QUEUED || event->kind == CLIENT_MESSAGE_OUT;
    struct look l = {.traps = traps,
                     .journal = traps->timeline->journal,
                     .call = map_get(&traps->open_calls, (uintptr_t)event->call),
                     .message = {.call = call,
                                 .instance = instance_of(traps->timeline, call->task),
                                 .is_response = !is_request}};
    if (event->kind == CLIENT_QUEUED && l.message.instance != SIZE_MAX) {
        l.call = mem_zalloc(l.journal->mem, 1, sizeof(*l.call));
        l.call->method = app_method_of(event);
        map_put(&traps->open_calls, (uintptr_t)event->call, l.call);
    }
    if (l.call == NULL) {
        return;
    }
    l.message.method = call_method_name(l.call->method);
    if (is_request) {
        take_request(&l);
    } else if (event->kind == CLIENT_MESSAGE_IN) {
        take_stream_response(&l);
    } else {
        take_end(&l, event);
    }
}
