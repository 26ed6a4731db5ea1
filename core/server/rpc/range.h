/* Answers that hold key-values: those of Range, RangeStream, Txn, and DeleteRange with prev_kv.
 * Private to core/server. */
#ifndef SERVER_RANGE_H
#define SERVER_RANGE_H

#include "mvcc/mvcc.h"

struct grpc_call;
struct server;

/* A list of key-values in an answer. */
struct kvs_list {
    struct mvcc_range request;
    unsigned field; /* field number of the key-values; less than 16 */
    /* The result of the read, as in struct mvcc_range_result. */
    bool more;
    int64_t count;
    revision_t revision;
    uint64_t bytes; /* size of the encoded key-values */
    size_t at; /* offset in the other fields at which the key-values are inserted; set by `write` */
    struct mvcc_kvs kvs; /* result of the read; only range.c uses it */
};

/* An answer to a client: encoded fields, with lists of key-values inserted. It is the first member
 * of a larger struct, which contains the lists too. The larger struct is copied as a whole if the
 * answer is made later. */
struct kvs_answer {
    size_t size; /* size of the larger struct that begins with this one */
    /* Appends all fields except the key-values to `text`, and sets `at` of each list, in ascending
     * order. Called once, when all results are known. */
    void (*write)(struct kvs_answer *answer, const struct server *server, struct buf *text);
    bool wrote; /* the request has changed the key space */
    /* The answer is a sequence of RangeStreamResponse messages, and has one list. */
    bool streamed;
    struct kvs_list *lists;
    size_t count;
};

/* Answers the call, at once or in steps. Copies `answer` if it is needed later. */
void range_answer(struct grpc_call *call, struct kvs_answer *answer);

#endif
