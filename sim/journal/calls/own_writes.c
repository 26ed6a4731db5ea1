#include "journal/own_writes.h"

#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

struct walk {
    void (*visit)(void *data, const struct own_write *write);
    void *data;
    const struct call *call;
    revision_t revision;
};

static void visit_write(const struct walk *w, struct own_write write)
{
    write.call = w->call;
    write.revision = w->revision;
    w->visit(w->data, &write);
}

static void visit_put(const struct walk *w, const Etcdserverpb__PutRequest *put)
{
    if (!put->ignore_value) {
        visit_write(w, (struct own_write){.kind = OWN_PUT,
                                          .key = pb_slice(put->key),
                                          .value = pb_slice(put->value),
                                          .lease = put->lease,
                                          .keeps_lease = put->ignore_lease});
    }
}

static void visit_delete(const struct walk *w, const Etcdserverpb__DeleteRangeRequest *request,
                         const Etcdserverpb__DeleteRangeResponse *response)
{
    visit_write(w, (struct own_write){.kind = OWN_DELETE,
                                      .key = pb_slice(request->key),
                                      .range_end = pb_slice(request->range_end),
                                      .deleted = response != NULL ? response->deleted : 0});
}

static void visit_grant(const struct walk *w, const Etcdserverpb__LeaseGrantResponse *grant)
{
    if (grant != NULL) {
        visit_write(w,
                    (struct own_write){.kind = OWN_GRANT, .lease = grant->id, .ttl_s = grant->ttl});
    }
}

/* `response` is NULL if there is none. */
// NOLINTNEXTLINE(misc-no-recursion): unpacking has limited the depth
static void visit_txn(const struct walk *w, const Etcdserverpb__TxnRequest *txn,
                      const Etcdserverpb__TxnResponse *response)
{
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        const bool is_success = i < txn->n_success;
        const size_t place = is_success ? i : i - txn->n_success;
        const Etcdserverpb__RequestOp *op = is_success ? txn->success[place] : txn->failure[place];
        if (response != NULL && (response->succeeded != 0) != is_success) {
            continue;
        }
        const bool has_part =
            response != NULL && place < response->n_responses &&
            (int)response->responses[place]->response_case == (int)op->request_case;
        if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT) {
            visit_put(w, op->request_put);
        } else if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE) {
            visit_delete(w, op->request_delete_range,
                         has_part ? response->responses[place]->response_delete_range : NULL);
        } else if (op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN) {
            visit_txn(w, op->request_txn,
                      has_part ? response->responses[place]->response_txn : NULL);
        }
    }
}

static void visit_call(struct walk *w, struct mem *mem)
{
    void *request = call_request(w->call, mem);
    void *response = call_response(w->call, mem);
    /* The responses of these methods all begin with their header. */
    const Etcdserverpb__LeaseRevokeResponse *any = response;
    w->revision = any != NULL && any->header != NULL ? any->header->revision : 0;
    switch (request != NULL ? w->call->method : METHOD_COUNT) {
    case METHOD_PUT: visit_put(w, request); break;
    case METHOD_DELETE_RANGE: visit_delete(w, request, response); break;
    case METHOD_TXN: visit_txn(w, request, response); break;
    case METHOD_LEASE_GRANT: visit_grant(w, response); break;
    case METHOD_LEASE_REVOKE:
        visit_write(w,
                    (struct own_write){.kind = OWN_REVOKE,
                                       .lease = ((Etcdserverpb__LeaseRevokeRequest *)request)->id});
        break;
    default: break;
    }
    pb_free(mem, request);
    pb_free(mem, response);
}

static void visit_calls(const struct journal *journal, bool is_own_only,
                        void (*visit)(void *data, const struct own_write *write), void *data)
{
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        const bool writes = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                            call->method == METHOD_TXN || call->method == METHOD_LEASE_GRANT ||
                            call->method == METHOD_LEASE_REVOKE;
        if (writes && !(is_own_only && call_is_read_from_connection(call)) &&
            call->sent_order != CALL_NONE && call->end != CALL_END_UNPROCESSED &&
            !call_is_refused(call)) {
            visit_call(&(struct walk){visit, data, call, 0}, journal->mem);
        }
    }
}

void own_writes_visit(const struct journal *journal,
                      void (*visit)(void *data, const struct own_write *write), void *data)
{
    visit_calls(journal, true, visit, data);
}

void all_writes_visit(const struct journal *journal,
                      void (*visit)(void *data, const struct own_write *write), void *data)
{
    visit_calls(journal, false, visit, data);
}

bool own_write_deletes(const struct own_write *write, struct slice key)
{
    if (write->kind != OWN_DELETE || write->range_end.len == 0) {
        return write->kind == OWN_DELETE && slice_eq(key, write->key);
    }
    const bool is_open = write->range_end.len == 1 && write->range_end.ptr[0] == 0;
    return slice_cmp(key, write->key) >= 0 && (is_open || slice_cmp(key, write->range_end) < 0);
}

bool own_write_is_traffic(const struct own_write *write)
{
    const enum call_source source = write->call->route->client->source;
    return source == SOURCE_PROBE || source == SOURCE_LOAD;
}
