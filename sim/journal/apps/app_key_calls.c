/* Finds the reads, the writes of leased keys and the attempts to get a lock in unary calls. */
#include "app_key_calls.h"

#include "base/macros.h"
#include "journal/call_parts.h"
#include "journal/journal.h"
#include "pb/election.pb-c.h"
#include "pb/lock.pb-c.h"

/* Of a longer response to a read without a limit, only the header is unpacked. */
#define LIST_BYTES_MAX 16384

struct reading {
    struct part_visitor visitor;
    struct app_keys *keys;
    int64_t now_ns;
    const Etcdserverpb__ResponseHeader *header;
};

bool app_keys_need(const struct app_decoder *d, enum call_method method)
{
    switch (method) {
    case METHOD_RANGE:
    case METHOD_RANGE_STREAM:
    case METHOD_PUT:
    case METHOD_DELETE_RANGE:
    case METHOD_TXN:
    case METHOD_LEASE_REVOKE:
    case METHOD_LEASE_KEEP_ALIVE:
    case METHOD_LOCK:
    case METHOD_UNLOCK:
    case METHOD_CAMPAIGN:
    case METHOD_RESIGN: return d->view->requests.keys != NULL;
    default: return false;
    }
}

void app_keys_note_unread(struct app_decoder *d)
{
    if (d->view->requests.keys != NULL) {
        d->view->requests.keys->has_unread_message = true;
    }
}

static struct key_span single(const struct reading *r, struct slice key)
{
    return key_span_of(key, slice_str(""), &r->keys->scratch);
}

/* For a Lock or Campaign, the member puts a key at once, and deletes it if the call fails. */
static void note_waiter(const struct reading *r, const ProtobufCMessage *request, bool has_failed)
{
    const V3lockpb__LockRequest *lock = (const void *)request;
    const V3electionpb__CampaignRequest *campaign = (const void *)request;
    const bool is_lock = request->descriptor == call_methods[METHOD_LOCK]->request;
    const int64_t lease = is_lock ? lock->lease : campaign->lease;
    struct buf key = {.mem = r->keys->mem};
    buf_add_slice(&key, pb_slice(is_lock ? lock->name : campaign->name));
    buf_printf(&key, "/%llx", (unsigned long long)lease);
    if (has_failed) {
        app_keys_delete(r->keys, single(r, buf_slice(&key)), r->now_ns);
    } else {
        app_keys_put(r->keys, buf_slice(&key), lease, r->now_ns);
    }
    buf_fini(&key);
}

static void visit_request(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    const struct reading *r = container_of(visitor, struct reading, visitor);
    if (part->descriptor == client_put.request) {
        const Etcdserverpb__PutRequest *put = (const void *)part;
        app_keys_send_put(r->keys, pb_slice(put->key), put->lease);
    } else if (part->descriptor == client_lease_keep_alive.request) {
        const Etcdserverpb__LeaseKeepAliveRequest *renewal = (const void *)part;
        app_keys_use_lease(r->keys, renewal->id)->is_kept_alive = true;
    } else if (part->descriptor == call_methods[METHOD_LOCK]->request ||
               part->descriptor == call_methods[METHOD_CAMPAIGN]->request) {
        note_waiter(r, part, false);
    }
}

void app_keys_note_request(struct app_decoder *d, const ProtobufCMessage *request)
{
    struct reading r = {{visit_request}, d->view->requests.keys, journal_now(d->journal), NULL};
    message_visit(request, &r.visitor);
}

/* Reads -----------------------------------------------------------------------------------------*/

/* Notes the leased keys of other clients that are older than the instance's own. A plain list
 * without a key of the instance shows no queue. Returns false if there is none. */
static bool note_rivals(const struct reading *r, const Etcdserverpb__RangeResponse *a, bool is_list)
{
    int64_t own_revision = INT64_MAX;
    bool has_rival = false;
    for (size_t i = 0; i < a->n_kvs; i++) {
        if (app_keys_has_put(r->keys, pb_slice(a->kvs[i]->key), a->kvs[i]->lease)) {
            own_revision = MIN(own_revision, a->kvs[i]->create_revision);
        }
    }
    for (size_t i = 0; i < a->n_kvs && (!is_list || own_revision != INT64_MAX); i++) {
        if (a->kvs[i]->lease != 0 && a->kvs[i]->create_revision < own_revision) {
            app_keys_add_rival(r->keys, pb_slice(a->kvs[i]->key), r->now_ns);
            has_rival = true;
        }
    }
    return has_rival;
}

/* The owner of the oldest key of a range has the lock. etcd's recipe asks for that key, or for the
 * keys that are older than its own. */
static void note_oldest(const struct reading *r, struct key_span span,
                        const Etcdserverpb__RangeRequest *q, const Etcdserverpb__RangeResponse *a)
{
    const bool is_by_age = q->sort_target == ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__CREATE &&
                           q->sort_order != ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__DESCEND;
    const bool is_of_recipe = is_by_age || q->max_create_revision != 0;
    const bool has_rival = note_rivals(r, a, !is_of_recipe && !key_span_is_single(span));
    const Mvccpb__KeyValue *oldest = NULL;
    for (size_t i = 0; i < a->n_kvs && (is_by_age || !a->more); i++) {
        if (oldest == NULL || a->kvs[i]->create_revision < oldest->create_revision) {
            oldest = a->kvs[i];
        }
    }
    const bool is_won = oldest != NULL
                            ? app_keys_has_put(r->keys, pb_slice(oldest->key), oldest->lease)
                            : q->max_create_revision != 0 && a->n_kvs == 0;
    if (is_won || (is_of_recipe && has_rival)) {
        app_keys_add_contest(r->keys, span, is_won, r->now_ns);
    }
}

/* A `mirror` may load its range in pages, so a page counts for the keys that it spans. A count or a
 * filter by revision does not show the whole content of the range, and counts as no read. */
static void note_range(const struct reading *r, const Etcdserverpb__RangeRequest *q,
                       const Etcdserverpb__RangeResponse *a)
{
    struct key_span span = key_span_of(pb_slice(q->key), pb_slice(q->range_end), &r->keys->scratch);
    const bool is_single = key_span_is_single(span);
    const bool is_filtered = q->min_mod_revision > 1 || q->max_mod_revision != 0 ||
                             q->min_create_revision > 1 || q->max_create_revision != 0;
    const bool is_page =
        a->more && a->n_kvs > 0 && q->sort_target == ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__KEY;
    if (q->count_only) {
        return;
    }
    note_oldest(r, span, q, a);
    if (is_filtered || (a->more && !is_page)) {
        return;
    }
    if (is_page && q->sort_order == ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__DESCEND) {
        span.begin = pb_slice(a->kvs[a->n_kvs - 1]->key);
    } else if (is_page) {
        span.end = single(r, pb_slice(a->kvs[a->n_kvs - 1]->key)).end;
    }
    app_keys_add_read(
        r->keys,
        (struct key_read){.span = span,
                          .cluster_id = r->header->cluster_id,
                          .process = r->keys->process_ends.count,
                          .revision = q->revision > 0 ? q->revision : r->header->revision,
                          .time_ns = r->now_ns,
                          .is_brief = q->keys_only || (q->limit == 1 && !is_single)},
        r->header);
}

/* Writes ----------------------------------------------------------------------------------------*/

static void note_put(const struct reading *r, const Etcdserverpb__PutRequest *put)
{
    if (!put->ignore_lease) {
        app_keys_put(r->keys, pb_slice(put->key), put->lease, r->now_ns);
    }
}

static void note_deletion(const struct reading *r, const Etcdserverpb__DeleteRangeRequest *q)
{
    app_keys_delete(r->keys,
                    key_span_of(pb_slice(q->key), pb_slice(q->range_end), &r->keys->scratch),
                    r->now_ns);
}

static void note_revocation(const struct reading *r, const Etcdserverpb__LeaseRevokeRequest *q)
{
    struct used_lease *lease = app_keys_use_lease(r->keys, q->id);
    lease->ended_ns = r->now_ns;
    lease->is_revoked = true;
}

/* A conditional put of the key that the condition is about is an attempt to get a lock. */
static void note_attempts(const struct reading *r, const Etcdserverpb__TxnRequest *q,
                          bool succeeded)
{
    for (size_t i = 0; i < q->n_success + q->n_failure; i++) {
        const bool is_success = i < q->n_success;
        const Etcdserverpb__RequestOp *op =
            is_success ? q->success[i] : q->failure[i - q->n_success];
        if (op->request_case != ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT ||
            op->request_put->lease == 0) {
            continue;
        }
        const struct slice key = pb_slice(op->request_put->key);
        for (size_t k = 0; k < q->n_compare; k++) {
            if (!slice_eq(pb_slice(q->compare[k]->key), key)) {
                continue;
            }
            app_keys_add_contest(r->keys, single(r, key), is_success == succeeded, r->now_ns);
            if (is_success != succeeded) {
                app_keys_add_rival(r->keys, key, r->now_ns);
            }
        }
    }
}

/* pb_unpack has limited the depth. */
static void note_txn(const struct reading *r, const Etcdserverpb__TxnRequest *q,
                     const Etcdserverpb__TxnResponse *a)
{
    note_attempts(r, q, a->succeeded);
    for (size_t i = 0; i < MIN(a->succeeded ? q->n_success : q->n_failure, a->n_responses); i++) {
        const Etcdserverpb__RequestOp *op = a->succeeded ? q->success[i] : q->failure[i];
        const Etcdserverpb__ResponseOp *result = a->responses[i];
        if ((int)op->request_case != (int)result->response_case) {
            continue;
        }
        switch (op->request_case) {
        case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE:
            note_range(r, op->request_range, result->response_range);
            break;
        case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT: note_put(r, op->request_put); break;
        case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE:
            note_deletion(r, op->request_delete_range);
            break;
        case ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN:
            note_txn(r, op->request_txn, result->response_txn);
            break;
        default: break;
        }
    }
}

/* Responses -------------------------------------------------------------------------------------*/

/* The header is field 1, and is shorter than 128 bytes. */
static struct slice needed_part(const Etcdserverpb__RangeRequest *q, struct slice bytes)
{
    const bool is_list = bytes.len > LIST_BYTES_MAX && q->limit == 0 && q->max_create_revision == 0;
    return is_list && bytes.ptr[0] == 0x0a && bytes.ptr[1] < 128
               ? slice_of(bytes.ptr, 2 + (size_t)bytes.ptr[1])
               : bytes;
}

static void read_response(struct reading *r, enum call_method method, const void *request,
                          struct slice bytes)
{
    ProtobufCMessage *response = NULL;
    bytes = method == METHOD_RANGE ? needed_part(request, bytes) : bytes;
    if (pb_unpack(r->keys->mem, call_methods[method]->response, bytes, &pb_limits_response,
                  &response) != 0) {
        r->keys->has_unread_message = true;
        return;
    }
    const Etcdserverpb__RangeResponse *range = (const void *)response;
    const Etcdserverpb__TxnResponse *txn = (const void *)response;
    r->header = method == METHOD_RANGE ? range->header : txn->header;
    if (r->header == NULL) {
        r->keys->has_unread_message = true;
    } else if (method == METHOD_RANGE) {
        note_range(r, request, range);
    } else {
        note_txn(r, request, txn);
    }
    pb_free(r->keys->mem, response);
}

void app_keys_note_end(struct app_decoder *d, enum call_method method, const void *request,
                       const struct slice *response)
{
    struct reading r = {.keys = d->view->requests.keys, .now_ns = journal_now(d->journal)};
    const V3lockpb__UnlockRequest *unlock = request;
    const V3electionpb__ResignRequest *resign = request;
    if (response == NULL) {
        if (method == METHOD_LOCK || method == METHOD_CAMPAIGN) {
            note_waiter(&r, request, true);
        }
        return;
    }
    switch (method) {
    case METHOD_RANGE:
    case METHOD_TXN: read_response(&r, method, request, *response); break;
    case METHOD_RANGE_STREAM: app_keys_note_unread(d); break;
    case METHOD_PUT: note_put(&r, request); break;
    case METHOD_DELETE_RANGE: note_deletion(&r, request); break;
    case METHOD_LEASE_REVOKE: note_revocation(&r, request); break;
    case METHOD_UNLOCK: app_keys_delete(r.keys, single(&r, pb_slice(unlock->key)), r.now_ns); break;
    case METHOD_RESIGN:
        if (resign->leader != NULL) {
            app_keys_delete(r.keys, single(&r, pb_slice(resign->leader->key)), r.now_ns);
        }
        break;
    default: break;
    }
}
