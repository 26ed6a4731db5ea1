/* Reads the calls before a complaint as accesses to keys, watches and renewals of leases. */
#include "usage.h"

#include "base/hash.h"
#include "base/sort.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

/* Only the newest calls and messages of each log are kept in memory. Of their accesses and watches
 * only the newest count, because the searches compare them in pairs. */
#define ITEMS_MAX    20000
#define BYTES_MAX    (16 << 20)
#define ACCESSES_MAX 4000
#define WATCHES_MAX  1000
#define NESTING_MAX  8

struct reading {
    struct usage *u;
    const struct call_log *log;
    int64_t horizon_ns; /* of what came before, only the progress of watches is read */
    ARRAY(const struct instance_event *) exits;
    /* Every version of a key that a response has shown. */
    struct part_visitor visitor;
    ARRAY(const Mvccpb__KeyValue *) versions;
    struct map seen_versions;
};

static bool is_before_end(struct slice key, struct key_range range)
{
    if (range.end.len == 0) {
        return slice_cmp(key, range.key) <= 0;
    }
    return (range.end.len == 1 && range.end.ptr[0] == 0) || slice_cmp(key, range.end) < 0;
}

bool ranges_overlap(struct key_range a, struct key_range b)
{
    return is_before_end(a.key, b) && is_before_end(b.key, a);
}

static bool is_neighbour(const struct access *a, const struct access *other)
{
    return same_actor(a->actor, other->actor) && other->call != a->call &&
           other->kind != ACCESS_EVENT;
}

const struct access *access_before(const struct usage *u, const struct access *a)
{
    for (size_t i = (size_t)(a - u->accesses.items); i-- > 0;) {
        if (is_neighbour(a, &u->accesses.items[i])) {
            return &u->accesses.items[i];
        }
    }
    return NULL;
}

const struct access *access_after(const struct usage *u, const struct access *a)
{
    for (const struct access *next = a + 1; next < u->accesses.items + u->accesses.count; next++) {
        if (is_neighbour(a, next)) {
            return next;
        }
    }
    return NULL;
}

const struct access *first_change(const struct usage *u, struct key_range range, revision_t after,
                                  revision_t before)
{
    const struct access *first = NULL;
    ARRAY_EACH (a, u->accesses) {
        if (is_change(a) && a->revision > after && a->revision < before &&
            ranges_overlap(a->range, range)) {
            first = a;
            before = a->revision;
        }
    }
    return first;
}

static struct actor actor_of(const struct reading *r, const struct call *call)
{
    const struct journal *journal = r->u->journal;
    struct actor actor = {call->route->client->name, SIZE_MAX, NEVER_NS};
    for (size_t i = 0; i < journal->instance_count && r->log == &journal->instance_calls; i++) {
        actor.instance = strcmp(journal->instances[i].name, actor.name) == 0 ? i : actor.instance;
    }
    ARRAY_EACH (exit, r->exits) {
        if ((*exit)->instance == actor.instance && (*exit)->time_ns < call->sent_ns) {
            actor.since_ns = (*exit)->time_ns;
        }
    }
    return actor;
}

static void note_version(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct reading *r = container_of(visitor, struct reading, visitor);
    if (part->descriptor != &mvccpb__key_value__descriptor) {
        return;
    }
    const Mvccpb__KeyValue *kv = (const Mvccpb__KeyValue *)part;
    const uint64_t hash =
        hash64(kv->key.data, kv->key.len, (uint64_t)kv->mod_revision + kv->value.len);
    if (map_put(&r->seen_versions, hash, r) == NULL) {
        *PUSH(r->u, r->versions) = kv;
    }
}

static revision_t revision_in(const Etcdserverpb__ResponseHeader *header)
{
    return header != NULL ? header->revision : 0;
}

/* Keys ------------------------------------------------------------------------------------------*/

/* Each of these gets an access with the fields that all operations of the call share. */

static void add_range(struct usage *u, struct access a, const Etcdserverpb__RangeRequest *request)
{
    a.kind = ACCESS_READ;
    a.range = (struct key_range){pb_slice(request->key), pb_slice(request->range_end)};
    a.revision = request->revision > 0 ? request->revision : a.revision;
    a.is_serializable = request->serializable && request->revision <= 0;
    a.is_page = request->limit > 0;
    if (a.result == ACCESS_DONE) {
        *PUSH(u, u->accesses) = a;
    }
}

static void add_put(struct usage *u, struct access a, const Etcdserverpb__PutRequest *request)
{
    a.kind = ACCESS_PUT;
    a.range.key = pb_slice(request->key);
    a.value = pb_slice(request->value);
    a.lease = request->lease;
    *PUSH(u, u->accesses) = a;
}

static void add_delete(struct usage *u, struct access a,
                       const Etcdserverpb__DeleteRangeRequest *request,
                       const Etcdserverpb__DeleteRangeResponse *response)
{
    a.kind = ACCESS_DELETE;
    a.range = (struct key_range){pb_slice(request->key), pb_slice(request->range_end)};
    a.revision = response != NULL && response->deleted > 0 ? a.revision : 0;
    *PUSH(u, u->accesses) = a;
}

static void add_txn(struct usage *u, struct access a, const Etcdserverpb__TxnRequest *request,
                    const Etcdserverpb__TxnResponse *response, size_t depth);

static void add_operation(struct usage *u, struct access a, const Etcdserverpb__RequestOp *op,
                          const Etcdserverpb__ResponseOp *result, size_t depth)
{
    /* Requests and responses number their kinds alike. */
    const bool fits = result != NULL && (int)result->response_case == (int)op->request_case;
    switch (op->request_case) {
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE: add_range(u, a, op->request_range); break;
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT: add_put(u, a, op->request_put); break;
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE:
        add_delete(u, a, op->request_delete_range, fits ? result->response_delete_range : NULL);
        break;
    case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN:
        add_txn(u, a, op->request_txn, fits ? result->response_txn : NULL, depth + 1);
        break;
    default: break;
    }
}

static void add_txn(struct usage *u, struct access a, const Etcdserverpb__TxnRequest *request,
                    const Etcdserverpb__TxnResponse *response, size_t depth)
{
    const size_t first = u->accesses.count;
    const bool has_failed = response != NULL && !response->succeeded;
    struct access success = a;
    if (depth > NESTING_MAX) {
        return;
    }
    if (has_failed) {
        success.result = ACCESS_NOT_DONE;
        success.revision = 0;
    }
    for (size_t i = 0; i < request->n_success; i++) {
        const bool has_result = response != NULL && !has_failed && i < response->n_responses;
        add_operation(u, success, request->success[i], has_result ? response->responses[i] : NULL,
                      depth);
    }
    for (size_t i = 0; has_failed && i < MIN(request->n_failure, response->n_responses); i++) {
        add_operation(u, a, request->failure[i], response->responses[i], depth);
    }
    for (size_t i = first; i < u->accesses.count; i++) {
        struct access *added = &u->accesses.items[i];
        for (size_t k = 0; k < request->n_compare; k++) {
            const bool is_same = slice_eq(pb_slice(request->compare[k]->key), added->range.key);
            added->compares_key |= is_same;
            added->compares_other_key |= !is_same;
        }
    }
}

/* Watches and leases ----------------------------------------------------------------------------*/

static void add_watch(struct usage *u, const struct access *of, int64_t sent_ns,
                      const Etcdserverpb__WatchRequest *request)
{
    if (request == NULL ||
        request->request_union_case != ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST) {
        return;
    }
    const Etcdserverpb__WatchCreateRequest *create = request->create_request;
    *PUSH(u, u->watches) = (struct watch){
        .actor = of->actor,
        .call = of->call,
        .range = {pb_slice(create->key), pb_slice(create->range_end)},
        .asked = MAX(create->start_revision, 0),
        .sent_ns = sent_ns,
        .heard_ns = sent_ns,
        .ended_ns = of->call->end_ns <= u->complaint.time_ns ? of->call->end_ns : INT64_MAX};
}

/* A stream creates its watches in the order of their requests. `first` is its first watch. */
static void add_watch_response(const struct reading *r, size_t first, int64_t at_ns,
                               const Etcdserverpb__WatchResponse *response)
{
    struct usage *u = r->u;
    struct watch *w = NULL;
    first = MAX(first + WATCHES_MAX, u->watches.count) - WATCHES_MAX;
    for (size_t i = first; i < u->watches.count && w == NULL; i++) {
        struct watch *each = &u->watches.items[i];
        const bool is_meant = response->created
                                  ? each->first == 0
                                  : each->first != 0 && each->id == response->watch_id;
        w = is_meant ? each : NULL;
    }
    if (w == NULL) {
        return;
    }
    if (response->created) {
        w->id = response->watch_id;
        w->first = w->asked != 0 ? w->asked : MAX(revision_in(response->header), 0) + 1;
        w->last = w->first - 1;
    }
    w->heard_ns = at_ns;
    w->ended_ns = response->canceled ? at_ns : w->ended_ns;
    w->is_compacted |= response->compact_revision != 0;
    for (size_t i = 0; i < response->n_events; i++) {
        const Mvccpb__KeyValue *kv = response->events[i]->kv;
        w->last = kv != NULL ? MAX(w->last, kv->mod_revision) : w->last;
        if (kv != NULL && at_ns >= r->horizon_ns) {
            *PUSH(u, u->accesses) = (struct access){.kind = ACCESS_EVENT,
                                                    .actor = w->actor,
                                                    .call = w->call,
                                                    .range.key = pb_slice(kv->key),
                                                    .revision = kv->mod_revision,
                                                    .sent_ns = at_ns,
                                                    .end_ns = at_ns};
        }
    }
}

static void add_renewal(struct usage *u, int64_t lease, int64_t time_ns, int64_t ttl)
{
    const int64_t left_ns = MIN(MAX(ttl, 0), INT32_MAX) * SEC_NS;
    *PUSH(u, u->renewals) = (struct lease_promise){lease, time_ns, time_ns + left_ns};
}

static void add_stream(struct reading *r, const struct access *of)
{
    struct usage *u = r->u;
    const size_t first = u->watches.count;
    const bool is_watch = of->call->method == METHOD_WATCH;
    if (is_watch) {
        add_watch(u, of, of->sent_ns, call_request(of->call, u->mem));
    }
    for (uint32_t i = of->call->first_message; i != CALL_NONE; i = r->log->messages.items[i].next) {
        const struct call_message *m = &r->log->messages.items[i];
        const bool is_old = m->at_ns < r->horizon_ns;
        const bool is_needed =
            m->at_ns <= u->complaint.time_ns && (is_watch || (m->received && !is_old));
        void *message = is_needed ? call_message_unpack(r->log, m, u->mem) : NULL;
        if (message == NULL) {
            continue;
        }
        if (!is_watch) {
            const Etcdserverpb__LeaseKeepAliveResponse *renewal = message;
            add_renewal(u, renewal->id, m->at_ns, renewal->ttl);
        } else if (!m->received) {
            add_watch(u, of, m->at_ns, message);
        } else if (is_old) {
            add_watch_response(r, first, m->at_ns, message);
            pb_free(u->mem, message);
        } else {
            message_visit(message, &r->visitor);
            add_watch_response(r, first, m->at_ns, message);
        }
    }
}

/* Calls -----------------------------------------------------------------------------------------*/

static void add_call(struct reading *r, const struct call *call)
{
    struct usage *u = r->u;
    const void *request = call_request(call, u->mem);
    const bool has_response =
        call->first_message == CALL_NONE && call->end_ns <= u->complaint.time_ns;
    const void *response = has_response ? call_response(call, u->mem) : NULL;
    /* Every response begins with its header. */
    const Etcdserverpb__PutResponse *any = response;
    struct access a = {.actor = actor_of(r, call),
                       .call = call,
                       .revision = any != NULL ? revision_in(any->header) : 0,
                       .sent_ns = call->sent_ns,
                       .end_ns = MIN(call->end_ns, u->complaint.time_ns)};
    if (request == NULL) {
        return;
    }
    if (response == NULL) {
        a.result = call_is_refused(call) ? ACCESS_NOT_DONE : ACCESS_IN_DOUBT;
    }
    message_visit(response, &r->visitor);
    const Etcdserverpb__LeaseGrantResponse *grant = response;
    switch (call->method) {
    case METHOD_RANGE: add_range(u, a, request); break;
    case METHOD_PUT: add_put(u, a, request); break;
    case METHOD_DELETE_RANGE: add_delete(u, a, request, response); break;
    case METHOD_TXN: add_txn(u, a, request, response, 0); break;
    case METHOD_WATCH:
    case METHOD_LEASE_KEEP_ALIVE: add_stream(r, &a); break;
    case METHOD_LEASE_GRANT:
        if (grant != NULL) {
            add_renewal(u, grant->id, call->end_ns, grant->ttl);
        }
        break;
    default: break;
    }
}

static bool is_wanted(const struct reading *r, const struct call *call)
{
    const enum call_method m = call->method;
    const bool writes = m == METHOD_PUT || m == METHOD_DELETE_RANGE || m == METHOD_TXN;
    return call->sent_ns <= r->u->complaint.time_ns &&
           (writes || (r->log == &r->u->journal->instance_calls &&
                       (m == METHOD_RANGE || m == METHOD_WATCH || m == METHOD_LEASE_GRANT ||
                        m == METHOD_LEASE_KEEP_ALIVE)));
}

/* Returns the time from which the log's calls and messages up to the complaint are within limits.
 */
static int64_t find_horizon(const struct reading *r)
{
    int64_t horizon_ns = NEVER_NS;
    size_t count = 0;
    size_t bytes = 0;
    for (size_t i = r->log->calls.count; i-- > 0 && horizon_ns == NEVER_NS;) {
        const struct call *call = &r->log->calls.items[i];
        if (is_wanted(r, call)) {
            bytes += call_bytes_length(call->request) + call_bytes_length(call->answer);
            horizon_ns = ++count > ITEMS_MAX || bytes > BYTES_MAX ? call->sent_ns : NEVER_NS;
        }
    }
    count = bytes = 0;
    for (size_t i = r->log->messages.count; i-- > 0;) {
        const struct call_message *m = &r->log->messages.items[i];
        if (is_wanted(r, &r->log->calls.items[m->call]) && m->at_ns <= r->u->complaint.time_ns) {
            bytes += call_bytes_length(m->bytes);
            if (++count > ITEMS_MAX || bytes > BYTES_MAX) {
                return MAX(horizon_ns, m->at_ns);
            }
        }
    }
    return horizon_ns;
}

static void add_log(struct reading *r, const struct call_log *log)
{
    r->log = log;
    r->horizon_ns = find_horizon(r);
    ARRAY_EACH (call, log->calls) {
        const bool is_open_stream =
            call->first_message != CALL_NONE && call->end_ns >= r->horizon_ns;
        if (is_wanted(r, call) && (call->sent_ns >= r->horizon_ns || is_open_stream)) {
            add_call(r, call);
        }
    }
}

/* A put in doubt took effect if a response shows its value at a revision that no other write made,
 * and that is newer than all which were known when it was sent. */
static void resolve_doubt(const struct reading *r, struct access *put)
{
    revision_t known = 0;
    ARRAY_EACH (a, r->u->accesses) {
        if (a->result == ACCESS_DONE && a->end_ns < put->sent_ns) {
            known = MAX(known, a->revision);
        }
    }
    ARRAY_EACH (version, r->versions) {
        const Mvccpb__KeyValue *kv = *version;
        if (kv->mod_revision > known && slice_eq(pb_slice(kv->key), put->range.key) &&
            slice_eq(pb_slice(kv->value), put->value) && kv->lease == put->lease &&
            (put->revision == 0 || kv->mod_revision < put->revision) &&
            first_change(r->u, put->range, kv->mod_revision - 1, kv->mod_revision + 1) == NULL) {
            put->revision = kv->mod_revision;
        }
    }
}

static int access_order(const void *a, const void *b, void *unused)
{
    const struct access *x = a;
    const struct access *y = b;
    (void)unused;
    return (x->sent_ns > y->sent_ns) - (x->sent_ns < y->sent_ns);
}

static int watch_order(const void *a, const void *b, void *unused)
{
    const struct watch *x = a;
    const struct watch *y = b;
    (void)unused;
    return (x->sent_ns > y->sent_ns) - (x->sent_ns < y->sent_ns);
}

void usage_read(struct usage *u)
{
    struct reading r = {.u = u, .visitor = {note_version}};
    map_init(&r.seen_versions, u->mem);
    ARRAY_EACH (e, u->journal->instance_events) {
        if (e->state == INSTANCE_DOWN) {
            *PUSH(u, r.exits) = e;
        }
    }
    add_log(&r, &u->journal->instance_calls);
    add_log(&r, &u->journal->calls);
    sort_stable(u->accesses.items, u->accesses.count, sizeof(struct access), access_order, NULL,
                u->mem);
    sort_stable(u->watches.items, u->watches.count, sizeof(struct watch), watch_order, NULL,
                u->mem);
    if (u->watches.count > WATCHES_MAX) {
        u->watches.items += u->watches.count - WATCHES_MAX;
        u->watches.count = WATCHES_MAX;
    }
    if (u->accesses.count > ACCESSES_MAX) {
        u->accesses.items += u->accesses.count - ACCESSES_MAX;
        u->accesses.count = ACCESSES_MAX;
    }
    for (size_t i = 0; i < u->accesses.count; i++) {
        struct access *a = &u->accesses.items[i];
        if (a->kind == ACCESS_PUT && a->result == ACCESS_IN_DOUBT) {
            resolve_doubt(&r, a);
        }
    }
}
