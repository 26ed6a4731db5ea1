/* The answer to a transaction. Its key-values may be large, so they are inserted like those of a
 * Range (rpc/range.h). This file encodes the fields around them, which have these numbers:
 *
 *   TxnResponse          header 1, succeeded 2, responses 3
 *   ResponseOp           RangeResponse 1, PutResponse 2, DeleteRangeResponse 3, TxnResponse 4
 *   RangeResponse        header 1, kvs 2, more 3, count 4
 *   PutResponse          header 1, prev_kv 2
 *   DeleteRangeResponse  header 1, deleted 2, prev_kvs 3
 *
 * As in etcd, the header of an operation has only the revision, and that of a nested transaction is
 * empty. */
#include "rpc/txn.h"

#include "node.h"
#include "observe.h"
#include "rpc/range.h"
#include "rpc/rpc.h"

#include "base/varint.h"

/* The result of one operation, in the order of struct mvcc_txn_result. */
struct part {
    enum mvcc_op_type type;
    revision_t revision;
    int64_t deleted;
    bool succeeded;
    size_t count; /* number of operations, if the operation is a transaction */
    bool shows;   /* the answer has a list of key-values for this operation */
    size_t size;  /* size of the encoded result, in bytes */
};

/* The answer. Its lists follow this struct in memory, then its parts. */
struct txn_parts {
    struct kvs_answer answer;
    revision_t revision;
};

/* A position in the parts and in the lists of an answer. */
struct place {
    struct kvs_answer *answer;
    struct part *parts;
    size_t part;
    size_t list;
};

static size_t number_size(int64_t v)
{
    return v != 0 ? 1 + varint_size((uint64_t)v) : 0;
}

static size_t field_size(size_t body)
{
    return 1 + varint_size(body) + body;
}

static void add_number(struct buf *text, unsigned field, int64_t v)
{
    if (v != 0) {
        buf_add_u8(text, (uint8_t)(field << 3));
        buf_add_varint(text, (uint64_t)v);
    }
}

/* Begins a field that is a message of this size. */
static void add_field(struct buf *text, unsigned field, size_t size)
{
    buf_add_u8(text, (uint8_t)(field << 3 | 2));
    buf_add_varint(text, size);
}

/* Sets the size of the next part, and of the parts nested in it. Returns the size of the next part.
 * header: size of its header's content. */
static size_t measure(struct place *at, size_t header)
{
    struct part *part = &at->parts[at->part++];
    size_t size = field_size(header);
    if (part->shows) {
        const struct kvs_list *list = &at->answer->lists[at->list++];
        size += list->bytes;
        if (part->type == MVCC_OP_RANGE) {
            size += number_size(list->more) + number_size(list->count);
        }
    }
    size += number_size(part->deleted) + number_size(part->succeeded);
    for (size_t i = 0; i < part->count; i++) {
        const struct part *inner = &at->parts[at->part];
        size += field_size(field_size(measure(at, number_size(inner->revision))));
    }
    part->size = size;
    return size;
}

static void write_parts(struct place *at, struct buf *text);

/* Writes everything after the header of the next part. */
static void write_body(struct place *at, struct buf *text)
{
    const struct part *part = &at->parts[at->part++];
    add_number(text, 2, part->deleted);
    add_number(text, 2, part->succeeded);
    if (part->shows) {
        struct kvs_list *list = &at->answer->lists[at->list++];
        list->at = text->len;
        if (part->type == MVCC_OP_RANGE) {
            add_number(text, 3, list->more);
            add_number(text, 4, list->count);
        }
    }
    for (size_t i = 0; i < part->count; i++) {
        write_parts(at, text);
    }
}

/* Writes the next part as an element of `responses`. */
static void write_parts(struct place *at, struct buf *text)
{
    static const unsigned fields[] = {
        [MVCC_OP_RANGE] = 1, [MVCC_OP_PUT] = 2, [MVCC_OP_DELETE] = 3, [MVCC_OP_TXN] = 4};
    const struct part *part = &at->parts[at->part];
    add_field(text, 3, field_size(part->size));
    add_field(text, fields[part->type], part->size);
    add_field(text, 1, number_size(part->revision));
    add_number(text, 3, part->revision);
    write_body(at, text);
}

static void write(struct kvs_answer *answer, const struct server *server, struct buf *text)
{
    const struct txn_parts *txn = (const struct txn_parts *)(const void *)answer;
    Etcdserverpb__ResponseHeader header;
    rpc_header(server, &header);
    header.revision = txn->revision;
    size_t size = pb_packed_size(&header.base);
    struct part *parts = (struct part *)(void *)&answer->lists[answer->count];
    struct place at = {answer, parts, 0, 0};
    (void)measure(&at, size);
    at = (struct place){answer, parts, 0, 0};
    add_field(text, 1, size);
    pb_pack(&header.base, text);
    write_body(&at, text);
}

void txn_answer(struct grpc_call *call, const struct mvcc_txn_result *result)
{
    struct mem *mem = rpc_server(call)->env->mem;
    size_t lists = 0;
    for (size_t i = 0; i < result->count; i++) {
        lists += result->ops[i].op->shows;
    }
    size_t size = sizeof(struct txn_parts) + lists * sizeof(struct kvs_list) +
                  result->count * sizeof(struct part);
    struct txn_parts *txn = mem_zalloc(mem, 1, size);
    txn->answer = (struct kvs_answer){.size = size,
                                      .write = write,
                                      .lists = (struct kvs_list *)(void *)(txn + 1),
                                      .count = lists};
    txn->revision = result->revision;
    struct part *parts = (struct part *)(void *)&txn->answer.lists[lists];
    struct kvs_list *list = txn->answer.lists;
    for (size_t i = 0; i < result->count; i++) {
        const struct mvcc_op_result *r = &result->ops[i];
        parts[i] = (struct part){.type = r->type,
                                 .revision = r->revision,
                                 .deleted = r->deleted,
                                 .succeeded = r->succeeded,
                                 .count = r->count,
                                 .shows = r->op->shows};
        txn->answer.wrote = txn->answer.wrote || r->type == MVCC_OP_PUT || r->deleted > 0;
        if (r->op->shows) {
            *list++ =
                (struct kvs_list){.request = r->range, .field = r->type == MVCC_OP_DELETE ? 3 : 2};
        }
    }
    range_answer(call, &txn->answer);
    mem_free(mem, txn);
}
