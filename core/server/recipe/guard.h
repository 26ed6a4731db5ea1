/* Requests that locks and elections make. Each competitor for a name has a key that begins with the
 * name and a slash, and ends with the ID of its lease. The oldest key wins. */
#ifndef SERVER_GUARD_H
#define SERVER_GUARD_H

#include "base/slice.h"
#include "base/types.h"
#include "pb/rpc.pb-c.h"

/* A transaction that takes effect only if a key has this create revision. */
struct guard {
    Etcdserverpb__TxnRequest txn;
    Etcdserverpb__Compare conditions[2];
    Etcdserverpb__Compare *compares[2];
    Etcdserverpb__RequestOp ops[5];
    size_t op_count;
    Etcdserverpb__RequestOp *success[2];
    Etcdserverpb__RequestOp *failure[3];
};

/* Begins a transaction, which borrows the key. created 0: the key must not exist. */
void guard_init(struct guard *guard, struct slice key, revision_t created);
/* Adds the same condition for a second key. */
void guard_require(struct guard *guard, struct slice key, revision_t created);
/* Add an operation, which is borrowed. */
void guard_put(struct guard *guard, Etcdserverpb__PutRequest *put);
void guard_delete(struct guard *guard, Etcdserverpb__DeleteRangeRequest *gone);
void guard_get(struct guard *guard, bool success, Etcdserverpb__RangeRequest *get);

/* The keys of all competitors for a name. */
struct rivals {
    struct buf from; /* first key of the range: the name and a slash */
    struct buf to;   /* end of the range */
};

void rivals_init(struct rivals *rivals, struct mem *mem, struct slice name);
void rivals_fini(struct rivals *rivals);
/* Fills in a request for the key that was created first. */
void rivals_oldest(const struct rivals *rivals, Etcdserverpb__RangeRequest *request);
/* Fills in a request for the newest of the keys that were created before this revision. */
void rivals_before(const struct rivals *rivals, revision_t created,
                   Etcdserverpb__RangeRequest *request);

#endif
