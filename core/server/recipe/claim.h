/* The competition of clients for a name: a lock, or the leadership of an election. */
#ifndef SERVER_CLAIM_H
#define SERVER_CLAIM_H

#include "recipe/guard.h"
#include "recipe/inner.h"

/* The call of a client that competes for a name, to hold a lock or to lead an election. The client
 * has a key from the beginning, and gets the name when all older keys are gone. If the call ends
 * before that, the key is deleted. */
struct claim {
    struct pending pending;
    const struct claim_kind *kind;
    struct inner inner;
    struct rivals rivals;
    struct buf name;
    struct buf key;
    /* The key that releases up to 0.5.0 create for a negative lease ID; empty for other IDs. */
    struct buf unsigned_key;
    struct buf value;
    int64_t lease;
    revision_t created; /* create revision of the key; 0: not known yet */
    bool mine;          /* this call has created the key, not an earlier call with the same lease */
    bool won;
    /* Header for the answer: that of the request that created the key or, with `latest`, of the
     * last request. */
    Etcdserverpb__ResponseHeader header;
};

struct claim_kind {
    const char *lost; /* error text if the key has vanished because its lease has ended */
    bool latest;
    /* Answers the client, which now holds the lock or leads the election. */
    void (*answer)(struct grpc_call *call, const struct claim *claim);
};

/* Begins to serve the call. lease 0: the server grants a new one. */
void claim_begin(struct grpc_call *call, const struct claim_kind *kind, struct slice name,
                 int64_t lease, struct slice value);

#endif
