/* Encodes key-values as fields of type mvccpb.KeyValue of an answer. They are written directly from
 * the store, because an answer may hold millions of them. */
#ifndef SERVER_KVS_H
#define SERVER_KVS_H

#include "mvcc/mvcc.h"

/* Returns the encoded size of the field, whose number must be less than 16. */
size_t kvs_measure(const struct mvcc_kv *kv);
/* Writes the field, which takes kvs_measure() bytes, and returns the address after it. */
uint8_t *kvs_write(uint8_t *to, unsigned field, const struct mvcc_kv *kv);

/* Writes the tag and the length of a nested message, and returns the address after them. */
#define KVS_HEAD_MAX 11
uint8_t *kvs_write_head(uint8_t *to, unsigned field, size_t len);

/* Return the encoded size of a change, and write it, as a field of type mvccpb.Event. */
size_t kvs_event_measure(const struct mvcc_event *event);
uint8_t *kvs_event_write(uint8_t *to, unsigned field, const struct mvcc_event *event);
/* Returns the length of the object that pb/json_stream.h makes of the event. */
size_t kvs_event_json_len(const struct mvcc_event *event);

/* Where to write a part of a field: the `len` bytes after the first `skip`. */
struct kvs_part {
    uint8_t *to;
    size_t skip;
    size_t len;
};

void kvs_write_part(struct kvs_part *part, unsigned field, const struct mvcc_kv *kv);
void kvs_event_write_part(struct kvs_part *part, unsigned field, const struct mvcc_event *event);

#endif
