/* Applies the transaction of an entry. A large one takes several turns. Until it has ended its
 * entry does not count as applied, and later entries wait. */
#include "rpc/txn.h"

#include "auth/access.h"
#include "base/probe.h"
#include "lease/leases.h"
#include "mvcc/lease.h"
#include "node.h"
#include "observe.h"
#include "rpc/range.h"
#include "rpc/rpc.h"

/* Limits for unpacking a transaction from the log. Members check a request with stricter limits
 * before they propose it. */
static const struct pb_limits limits = {
    .depth_max = 64, .fields_max = UINT32_MAX, .bytes_base = 65536, .bytes_per_byte = 64};

struct txn_applied {
    struct entry_head head;
    struct txn_request request;
    struct mvcc_txn_run *run;
    int err; /* reason for refusing the entry, or 0; if it is set, `run` is NULL */
};

bool txn_is(enum entry_kind kind)
{
    return kind == ENTRY_TXN || kind == ENTRY_LEASE_REVOKE || kind == ENTRY_LEASE_EXPIRE;
}

void txn_begin(struct server *server, const struct entry_head *head, struct slice body, term_t term)
{
    struct mem *mem = server->env->mem;
    ProtobufCMessage *message = NULL;
    struct txn_applied *txn = mem_zalloc(mem, 1, sizeof(*txn));
    server->txn = txn;
    txn->head = *head;
    if (head->kind == ENTRY_LEASE_REVOKE) {
        struct reader r = reader_of(body);
        txn->err = permit_lease(server, &head->who, AUTH_WRITE, (int64_t)read_u64(&r));
        if (txn->err != 0) {
            return;
        }
    }
    if (head->kind != ENTRY_TXN) {
        int64_t id = leases_revoked(server, head->kind == ENTRY_LEASE_EXPIRE, term, body);
        txn->run = mvcc_lease_revoke(server->mvcc, id);
        return;
    }
    if (server->level < entry_level(ENTRY_TXN) ||
        pb_unpack(mem, &etcdserverpb__txn_request__descriptor, body, &limits, &message) != 0) {
        PROBE("server.txn_malformed");
        txn->err = ERR_PROTO;
        return;
    }
    txn_request_init(&txn->request, message, mem);
    if (txn->request.puts > 0 && alarms_any(&server->alarms, ALARM_NOSPACE)) {
        txn->err = ERR_ETCD_NO_SPACE;
        return;
    }
    txn->err = permit_txn(server, &head->who, &txn->request);
    if (txn->err != 0) {
        return;
    }
    txn->run = mvcc_txn_new(server->mvcc, txn->request.txns);
}

void txn_count(struct server *server, const struct mvcc_txn_result *result)
{
    struct server_counts *counts = &server->counts;
    counts->txns++;
    for (size_t i = 0; result->err == 0 && i < result->count; i++) {
        const struct mvcc_op_result *r = &result->ops[i];
        counts->ranges += r->type == MVCC_OP_RANGE;
        counts->deletions += r->type == MVCC_OP_DELETE;
        if (r->type == MVCC_OP_PUT) {
            counts->puts++;
            counts->put_bytes += r->op->put.key.len + r->op->put.value.len;
        }
    }
}

static void answer(struct server *server, const struct txn_applied *txn)
{
    struct request *request = request_take(server, &txn->head);
    const struct mvcc_txn_result *result = txn->run != NULL ? mvcc_txn_result(txn->run) : NULL;
    int err = result != NULL ? result->err : txn->err;
    if (request == NULL) {
        return;
    }
    if (err != 0) {
        rpc_fail(request, err);
    } else if (request->call != NULL) {
        struct grpc_call *call = request->call;
        observe_answer(server, request->head.seq, GRPC_OK);
        request->call = NULL;
        grpc_call_set_user(call, NULL);
        if (txn->head.kind == ENTRY_TXN) {
            txn_answer(call, result);
        } else {
            lease_answer_revoke(call);
        }
    }
    request_free(request);
}

bool txn_step(struct server *server, size_t *keys)
{
    struct txn_applied *txn = server->txn;
    if (txn->run != NULL && mvcc_txn_step(txn->run, keys)) {
        return false;
    }
    if (txn->run != NULL && txn->request.puts > 0) {
        quota_applied(server);
    }
    if (txn->run != NULL && txn->head.kind == ENTRY_TXN) {
        txn_count(server, mvcc_txn_result(txn->run));
    }
    answer(server, txn);
    txn_abandon(server);
    return true;
}

void txn_abandon(struct server *server)
{
    struct txn_applied *txn = server->txn;
    if (txn != NULL) {
        server->txn = NULL;
        mvcc_txn_free(txn->run);
        if (txn->request.mem != NULL) {
            txn_request_fini(&txn->request);
        }
        mem_free(server->env->mem, txn);
    }
}
