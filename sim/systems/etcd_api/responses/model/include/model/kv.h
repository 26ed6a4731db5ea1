/* The model of the services KV, Watch, Lock and Election. A request is carried out like this:
 *
 *   model_op         makes it an operation, as in a transaction
 *   model_validate   refuses it if it is malformed
 *   model_steps      chooses the branches, with model_holds on the state before the request
 *   model_check      refuses it if one of the steps would fail
 *   model_apply      carries out each step, and model_commit ends the request
 *
 * Errors are those of base/err.h. Results are in the model's scratch memory. */
#ifndef MODEL_KV_H
#define MODEL_KV_H

#include "model/key_space.h"

#define OP_RANGE  ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE
#define OP_PUT    ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT
#define OP_DELETE ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE
#define OP_TXN    ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN

/* Time to live of the lease that Lock and Campaign grant if the client has none. */
#define MODEL_CLAIM_TTL 60

enum model_branch {
    BRANCH_SUCCESS = 1,
    BRANCH_FAILURE = 2,
    BRANCH_BOTH = 3
};

/* Operations in the order in which they are carried out. A transaction precedes its operations. */
struct model_steps {
    const Etcdserverpb__RequestOp **items;
    size_t count;
    size_t cap;
};

/* Returns the operation on keys for which a request stands; NULL if there is none. For Lock and
 * Campaign this is the put of the client's key. The call is answered when that key is the oldest
 * one of model_rivals. */
Etcdserverpb__RequestOp *model_op(struct mem *scratch, void *request);
/* Returns the range of the keys that compete for a lock or election. */
struct model_range model_rivals(struct mem *scratch, struct slice name);
/* Returns the keys of an operation that is no transaction. */
struct model_range model_op_range(const Etcdserverpb__RequestOp *op);
/* True if a member answers from its own state, which may be old. */
bool model_is_serializable(const Etcdserverpb__RequestOp *op);

int model_validate(struct mem *scratch, const Etcdserverpb__RequestOp *op, size_t ops_max);
/* Appends the steps of an operation. Without `choose`, appends those of all branches. */
void model_steps(struct mem *scratch, const Etcdserverpb__RequestOp *op,
                 enum model_branch (*choose)(void *data, const Etcdserverpb__TxnRequest *txn),
                 void *data, struct model_steps *steps);
bool model_holds(struct model *m, const Etcdserverpb__Compare *compare);
/* Of several errors that apply, returns the one that etcd 3.`minor` finds first. */
int model_check(struct model *m, const struct model_steps *steps, unsigned minor);
/* Carries out a range, put or deletion, and returns its response. */
void *model_apply(struct model *m, const Etcdserverpb__RequestOp *op);
int model_compact_check(const struct model *m, int64_t revision);

/* Returns the keys that a watch covers. */
struct model_range model_watch_range(const Etcdserverpb__WatchCreateRequest *watch);
/* Returns the reason for which a watch is not created, or 0. */
int model_watch_check(const Etcdserverpb__WatchCreateRequest *watch, bool id_in_use);
bool model_watch_receives(const Etcdserverpb__WatchCreateRequest *watch,
                          const struct model_version *change);
Mvccpb__Event *model_event(struct model *m, const Etcdserverpb__WatchCreateRequest *watch,
                           const struct model_version *change);

#endif
