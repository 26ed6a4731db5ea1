/* Mutex.Lock and Election.Campaign of etcd's package concurrency, which etcd's server also runs for
 * the services Lock and Election:
 *
 *   grant a lease, if the client has none
 *   put the key, or find that of an earlier call with the same lease
 *   until no older key exists: watch the youngest older one until it is deleted
 *   check that the client's key still exists */
#include "recipe/claim.h"

#include "base/probe.h"
#include "node.h"
#include "rpc/rpc.h"

#define LEASE_TTL 60 /* time to live in seconds, as in etcd */

static struct claim *claim_of(struct inner *inner)
{
    return container_of(inner, struct claim, inner);
}

/* Builds the transaction that deletes the key unless it was created again. */
static void guard_deletion(const struct claim *claim, struct guard *guard,
                           Etcdserverpb__DeleteRangeRequest *gone)
{
    etcdserverpb__delete_range_request__init(gone);
    gone->key = pb_bytes(buf_slice(&claim->key));
    guard_init(guard, buf_slice(&claim->key), claim->created);
    guard_delete(guard, gone);
}

/* Deletes the key with the client's permissions, without waiting for the result. If that fails, the
 * end of the lease deletes it. */
static void withdraw(const struct claim *claim)
{
    struct server *server = claim->pending.server;
    struct guard guard;
    Etcdserverpb__DeleteRangeRequest gone;
    PROBE("server.claim_withdrawn");
    guard_deletion(claim, &guard, &gone);
    struct request *request = request_new(server, ENTRY_TXN, claim->pending.call);
    request->call = NULL; /* the client's call ends now, so it gets no answer to this request */
    pb_pack(&guard.txn.base, &request->payload);
    request_submit(request, env_now_ns(server->env) + server_request_timeout_ns(server));
}

static void end(struct pending *pending, int err)
{
    struct claim *claim = container_of(pending, struct claim, pending);
    struct mem *mem = pending->server->env->mem;
    (void)err;
    inner_cancel(&claim->inner);
    if (claim->mine && !claim->won && pending->server->phase < SERVER_REMOVED) {
        withdraw(claim);
    }
    rivals_fini(&claim->rivals);
    buf_fini(&claim->name);
    buf_fini(&claim->key);
    buf_fini(&claim->unsigned_key);
    buf_fini(&claim->value);
    mem_free(mem, claim);
}

static int expired(struct pending *pending)
{
    (void)pending;
    return ERR_DEADLINE;
}

static const struct pending_hooks hooks = {.end = end, .expired = expired};

static void call(struct claim *claim, const char *method, const ProtobufCMessage *request,
                 void (*answered)(struct inner *inner, const ProtobufCMessage *message))
{
    claim->inner.answered = answered;
    inner_begin(&claim->inner, claim->pending.call, &etcdserverpb__kv__descriptor, method, request);
}

static void lose(struct claim *claim)
{
    const char *text = claim->kind->lost;
    PROBE("server.claim_lost");
    port_call_finish(pending_take(&claim->pending), GRPC_UNKNOWN, slice_str(text));
}

static void win(struct claim *claim)
{
    claim->won = true;
    claim->kind->answer(claim->pending.call, claim);
    port_call_ok(pending_take(&claim->pending));
}

/* Called with this client's key, which is read again when all older keys are gone. */
static void confirmed(struct inner *inner, const ProtobufCMessage *message)
{
    struct claim *claim = claim_of(inner);
    const Etcdserverpb__RangeResponse *response = (const Etcdserverpb__RangeResponse *)message;
    if (response == NULL) {
        inner_fail(inner, &claim->pending);
    } else if (response->n_kvs == 0 || response->kvs[0]->create_revision != claim->created) {
        lose(claim);
    } else {
        if (claim->kind->latest) {
            claim->header = *response->header;
        }
        win(claim);
    }
}

static void look(struct claim *claim);

/* Called when the watched key was deleted, or when its deletion may be compacted. */
static void watched(struct inner *inner, const ProtobufCMessage *message)
{
    struct claim *claim = claim_of(inner);
    const Etcdserverpb__WatchResponse *response = (const Etcdserverpb__WatchResponse *)message;
    if (response == NULL) {
        inner_fail(inner, &claim->pending);
    } else if (response->n_events > 0 || response->canceled) {
        look(claim);
    }
}

static void watch(struct claim *claim, ProtobufCBinaryData key, revision_t from)
{
    Etcdserverpb__WatchRequest request;
    Etcdserverpb__WatchCreateRequest create;
    Etcdserverpb__WatchCreateRequest__FilterType no_put =
        ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NOPUT;
    etcdserverpb__watch_request__init(&request);
    etcdserverpb__watch_create_request__init(&create);
    create.key = key;
    create.start_revision = from;
    create.n_filters = 1;
    create.filters = &no_put;
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
    request.create_request = &create;
    claim->inner.answered = watched;
    inner_begin(&claim->inner, claim->pending.call, &etcdserverpb__watch__descriptor, "Watch",
                &request.base);
}

static void looked(struct inner *inner, const ProtobufCMessage *message)
{
    struct claim *claim = claim_of(inner);
    const Etcdserverpb__RangeResponse *response = (const Etcdserverpb__RangeResponse *)message;
    if (response == NULL) {
        inner_fail(inner, &claim->pending);
    } else if (response->n_kvs > 0) {
        watch(claim, response->kvs[0]->key, response->header->revision + 1);
    } else {
        Etcdserverpb__RangeRequest own;
        etcdserverpb__range_request__init(&own);
        own.key = pb_bytes(buf_slice(&claim->key));
        own.keys_only = true;
        call(claim, "Range", &own.base, confirmed);
    }
}

/* Looks for keys that are older than this client's key. */
static void look(struct claim *claim)
{
    Etcdserverpb__RangeRequest before;
    rivals_before(&claim->rivals, claim->created, &before);
    before.keys_only = true;
    call(claim, "Range", &before.base, looked);
}

static void resigned(struct inner *inner, const ProtobufCMessage *message)
{
    struct claim *claim = claim_of(inner);
    if (message == NULL) {
        inner_fail(inner, &claim->pending);
    } else {
        port_call_finish(pending_take(&claim->pending), GRPC_UNKNOWN,
                         slice_str(err_text(ERR_ETCD_LEASE_NOT_FOUND)));
    }
}

/* As in etcd, a candidate without a lease deletes the key that it has found, and then fails. */
static void resign(struct claim *claim)
{
    struct guard guard;
    Etcdserverpb__DeleteRangeRequest gone;
    guard_deletion(claim, &guard, &gone);
    call(claim, "Txn", &guard.txn.base, resigned);
}

static void proclaimed(struct inner *inner, const ProtobufCMessage *message)
{
    struct claim *claim = claim_of(inner);
    const Etcdserverpb__TxnResponse *response = (const Etcdserverpb__TxnResponse *)message;
    if (response == NULL && inner_failed_with(inner, ERR_ETCD_LEASE_NOT_FOUND)) {
        resign(claim);
    } else if (response == NULL) {
        inner_fail(inner, &claim->pending);
    } else if (response->succeeded) {
        look(claim);
    } else {
        lose(claim);
    }
}

/* Puts the key if its create revision is `created`; 0: if it does not exist. */
static void put(struct claim *claim, revision_t created,
                void (*answered)(struct inner *inner, const ProtobufCMessage *message))
{
    struct guard guard;
    Etcdserverpb__PutRequest put;
    Etcdserverpb__RangeRequest own;
    Etcdserverpb__RangeRequest oldest;
    Etcdserverpb__RangeRequest own_unsigned;
    guard_init(&guard, buf_slice(&claim->key), created);
    etcdserverpb__put_request__init(&put);
    put.key = pb_bytes(buf_slice(&claim->key));
    put.value = pb_bytes(buf_slice(&claim->value));
    put.lease = claim->lease;
    guard_put(&guard, &put);
    if (created == 0) {
        etcdserverpb__range_request__init(&own);
        own.key = put.key;
        rivals_oldest(&claim->rivals, &oldest);
        oldest.keys_only = true;
        guard_get(&guard, true, &oldest);
        guard_get(&guard, false, &own);
        guard_get(&guard, false, &oldest);
    }
    if (created == 0 && claim->unsigned_key.len > 0) {
        etcdserverpb__range_request__init(&own_unsigned);
        own_unsigned.key = pb_bytes(buf_slice(&claim->unsigned_key));
        guard_require(&guard, buf_slice(&claim->unsigned_key), 0);
        guard_get(&guard, false, &own_unsigned);
    }
    call(claim, "Txn", &guard.txn.base, answered);
}

/* Returns the key that an earlier call with the same lease has created. Of two, the older one. */
static const Mvccpb__KeyValue *earlier_key(const Etcdserverpb__TxnResponse *response)
{
    const Etcdserverpb__RangeResponse *own = response->responses[0]->response_range;
    if (response->n_responses < 3 || response->responses[2]->response_range->n_kvs == 0) {
        return own->kvs[0];
    }
    const Mvccpb__KeyValue *own_unsigned = response->responses[2]->response_range->kvs[0];
    bool is_older = own->n_kvs == 0 || own_unsigned->create_revision < own->kvs[0]->create_revision;
    return is_older ? own_unsigned : own->kvs[0];
}

static void joined(struct inner *inner, const ProtobufCMessage *message)
{
    struct claim *claim = claim_of(inner);
    const Etcdserverpb__TxnResponse *response = (const Etcdserverpb__TxnResponse *)message;
    if (response == NULL) {
        inner_fail(inner, &claim->pending);
        return;
    }
    const Mvccpb__KeyValue *oldest = response->responses[1]->response_range->kvs[0];
    claim->header = *response->header;
    claim->mine = response->succeeded;
    claim->created = response->header->revision;
    if (!response->succeeded) {
        const Mvccpb__KeyValue *own = earlier_key(response);
        buf_clear(&claim->key);
        buf_add_slice(&claim->key, pb_slice(own->key));
        claim->created = own->create_revision;
        if (!slice_eq(pb_slice(own->value), buf_slice(&claim->value))) {
            put(claim, claim->created, proclaimed);
            return;
        }
    }
    if (oldest->create_revision == claim->created) {
        win(claim);
    } else {
        look(claim);
    }
}

static void join(struct claim *claim)
{
    buf_add_slice(&claim->key, buf_slice(&claim->rivals.from));
    /* As Go's %x does it: a negative ID has a sign. */
    unsigned long long id = (unsigned long long)claim->lease;
    buf_printf(&claim->key, "%s%llx", claim->lease < 0 ? "-" : "", claim->lease < 0 ? -id : id);
    if (claim->lease < 0) {
        buf_add_slice(&claim->unsigned_key, buf_slice(&claim->rivals.from));
        buf_printf(&claim->unsigned_key, "%llx", id);
    }
    put(claim, 0, joined);
}

static void granted(struct inner *inner, const ProtobufCMessage *message)
{
    struct claim *claim = claim_of(inner);
    if (message == NULL) {
        inner_fail(inner, &claim->pending);
        return;
    }
    claim->lease = ((const Etcdserverpb__LeaseGrantResponse *)message)->id;
    join(claim);
}

void claim_begin(struct grpc_call *client, const struct claim_kind *kind, struct slice name,
                 int64_t lease, struct slice value)
{
    struct mem *mem = rpc_server(client)->env->mem;
    struct claim *claim = mem_zalloc(mem, 1, sizeof(*claim));
    claim->kind = kind;
    claim->lease = lease;
    rivals_init(&claim->rivals, mem, name);
    buf_init(&claim->name, mem);
    buf_init(&claim->key, mem);
    buf_init(&claim->unsigned_key, mem);
    buf_init(&claim->value, mem);
    buf_add_slice(&claim->name, name);
    buf_add_slice(&claim->value, value);
    pending_begin(&claim->pending, &hooks, client);
    pending_set_deadline(&claim->pending, grpc_call_deadline_ns(client));
    if (lease != 0) {
        join(claim);
        return;
    }
    Etcdserverpb__LeaseGrantRequest grant;
    etcdserverpb__lease_grant_request__init(&grant);
    grant.ttl = LEASE_TTL;
    claim->inner.answered = granted;
    inner_begin(&claim->inner, client, &etcdserverpb__lease__descriptor, "LeaseGrant", &grant.base);
}
