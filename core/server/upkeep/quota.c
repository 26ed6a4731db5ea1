/* The quota of the key space (--quota-backend-bytes). A put that does not fit raises the NOSPACE
 * alarm of the member that received it, and fails once the alarm is in force (rpc/alarm.c), as in
 * etcd.
 *
 * The costs are etcd's estimates. They exceed what mvcc_size counts for a key, so puts that arrive
 * one after the other never exceed the quota. Those that arrive together may; then the member
 * raises the alarm when they are applied. */
#include "auth/access.h"
#include "node.h"
#include "rpc/rpc.h"

#define PUT_OVERHEAD 256

uint64_t quota_put_cost(const struct mvcc_put *put)
{
    return PUT_OVERHEAD + (uint64_t)put->key.len + put->value.len;
}

static uint64_t branch_cost(const struct mvcc_ops *ops)
{
    uint64_t cost = 0;
    for (size_t i = 0; i < ops->count; i++) {
        const struct mvcc_op *op = &ops->at[i];
        cost += op->type == MVCC_OP_PUT   ? quota_put_cost(&op->put)
                : op->type == MVCC_OP_TXN ? quota_txn_cost(op->txn)
                                          : 0;
    }
    return cost;
}

uint64_t quota_txn_cost(const struct mvcc_txn *txn)
{
    uint64_t success = branch_cost(&txn->success);
    uint64_t failure = branch_cost(&txn->failure);
    return success > failure ? success : failure;
}

static bool fits(const struct server *server, uint64_t cost)
{
    uint64_t quota = server->config.quota_bytes;
    return quota == 0 || mvcc_size(server->mvcc) + cost < quota;
}

/* The denial holds if users and roles are unchanged after the read round. Otherwise only the lack
 * of space is certain. */
static void on_round(struct read_wait *read, int err)
{
    struct request *request = container_of(read, struct request, read);
    const struct auth *users = &access_of(request->server)->store;
    bool holds = err == 0 && users->enabled && users->revision == request->auth_revision;
    request_refuse(request, holds ? request->refusal : ERR_ETCD_NO_SPACE);
}

/* Refuses a write that does not fit and is not permitted, without an alarm. It must not enter the
 * log, because it may be permitted by the time it is applied. */
static void deny(struct grpc_call *call, enum entry_kind kind, int denial)
{
    struct server *server = rpc_server(call);
    struct request *request = request_new(server, kind, call);
    request->refusal = denial;
    request->auth_revision = access_of(server)->store.revision;
    request->state = REQUEST_READING;
    request->read.ready = on_round;
    grpc_call_set_user(call, request);
    read_begin(server, &request->read, rpc_deadline_ns(call, server_request_timeout_ns(server)));
}

bool quota_refuses(struct grpc_call *call, uint64_t cost, const struct mvcc_put *put,
                   const struct txn_request *txn)
{
    struct server *server = rpc_server(call);
    /* request_submit refuses the request if there is an alarm, or the member no longer serves. */
    if (cost == 0 || fits(server, cost) || alarms_any(&server->alarms, ALARM_NOSPACE) ||
        server->phase >= SERVER_REMOVED) {
        return false;
    }
    /* A caller without permission must not stop the writes of others. */
    struct auth_who who;
    if (access_who(call, &who) != 0) {
        return false; /* request_submit refuses its token */
    }
    int denial = put != NULL   ? permit_put(server, &who, put)
                 : txn != NULL ? permit_txn(server, &who, txn)
                               : 0;
    bool may_use_lease = txn != NULL || (put != NULL && put->lease != 0);
    if (denial == 0 && may_use_lease && access_of(server)->store.enabled &&
        snapshot_is_loading(server)) {
        denial = ERR_ETCD_NO_SPACE; /* the permission depends on the keys of the lease */
    }
    if (denial != 0) {
        deny(call, put != NULL ? ENTRY_PUT : ENTRY_TXN, denial);
        return true;
    }
    LOG_REPEATED_ABOUT(
        server->env, WARN, ABOUT_QUOTA_REACHED, 1, 0,
        "the keys have reached --quota-backend-bytes, so puts are refused; delete some "
        "keys, compact, then clear the alarm (alarm disarm)",
        log_u64("size", mvcc_size(server->mvcc)), log_u64("quota", server->config.quota_bytes));
    alarm_propose(server, ALARM_NOSPACE, server->id, call);
    return true;
}

bool quota_is_reached(const struct server *server)
{
    return !fits(server, 0);
}

void quota_applied(struct server *server)
{
    /* While the log is replayed at startup, compactions free their space later than they did
     * originally, so the keys can exceed the quota for a moment. */
    if (server->published && quota_is_reached(server)) {
        server->quota_reached = true;
    }
}
