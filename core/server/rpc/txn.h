/* Transactions of clients, from the request to the answer. Private to core/server.
 *
 *   rpc/txn.c          etcdserverpb.KV/Txn
 *   rpc/txn_request.c  converts a request to the structs that the store takes
 *   rpc/txn_answer.c   encodes the answer
 *   log/txn.c          applies the transaction of a log entry */
#ifndef SERVER_TXN_H
#define SERVER_TXN_H

#include "mvcc/txn.h"
#include "pb/pb.h"
#include "state/entry.h"

struct grpc_call;
struct server;

/* A TxnRequest. It owns everything that `txn` points to. */
struct txn_request {
    struct mem *mem;
    ProtobufCMessage *message;
    struct mvcc_txn *txns; /* the transaction of the request, followed by the nested ones */
    struct mvcc_op *ops;
    struct mvcc_compare *compares;
    size_t txn_count;
    size_t op_count;
    size_t compare_count;
    size_t puts;       /* number of puts in all branches */
    size_t lists;      /* number of operations, in all branches, that return key-values */
    bool only_reads;   /* all operations are reads */
    bool serializable; /* all reads are serializable: they may return an old state */
};

/* Takes the message, which must be a TxnRequest. */
void txn_request_init(struct txn_request *request, ProtobufCMessage *message, struct mem *mem);
void txn_request_fini(struct txn_request *request);

/* The hooks of the method. */
bool txn_ready(struct grpc_call *call);
void txn_message(struct grpc_call *call, struct slice bytes);

/* True for entries that are applied as a transaction: those of clients, and ends of leases. */
bool txn_is(enum entry_kind kind);
/* Begins to apply the transaction of an entry with this term, and keeps its state in server->txn.
 */
void txn_begin(struct server *server, const struct entry_head *head, struct slice body,
               term_t term);
/* Continues server->txn within a budget of *keys keys, and subtracts the number of keys that it
 * visited or wrote. Returns true when the transaction has ended and its client was answered. */
bool txn_step(struct server *server, size_t *keys);
/* Gives up the transaction, because the store is being replaced or the server ends. */
void txn_abandon(struct server *server);

/* Adds the operations of a transaction that has ended to the counts for /metrics. */
void txn_count(struct server *server, const struct mvcc_txn_result *result);
/* Answers the call with the result of a successful transaction. */
void txn_answer(struct grpc_call *call, const struct mvcc_txn_result *result);

#endif
