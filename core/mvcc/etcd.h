/* Records as etcd stores them in its database, in the bucket `key`. Private to core/mvcc.
 *
 *   key     revision 8, '_', sub-revision 8, both big endian; then 't' for a tombstone
 *   value   mvccpb.KeyValue in protobuf: key 1, create_revision 2, mod_revision 3, version 4,
 *           value 5, lease 6, without fields that are zero; for a tombstone only the key */
#ifndef MVCC_ETCD_H
#define MVCC_ETCD_H

#include "base/err.h"
#include "record.h"

/* Some encoded protobuf fields of a record, but not its key and value. */
struct etcd_piece {
    uint8_t bytes[64];
    size_t len;
};

/* An encoded record in five parts: `head`, the key, `middle`, the value, `tail`. So the key and the
 * value are not copied. */
struct etcd_record {
    struct etcd_piece head;
    /* Length of the revision at the start of `head`, which is the record's key in the database. */
    size_t revision_len;
    struct etcd_piece middle;
    struct etcd_piece tail;
};

void mvcc_etcd_record(const struct record *record, struct etcd_record *parts);

/* A record that was read from etcd's database. */
struct mvcc_fields {
    struct slice key;
    struct slice value;
    struct record record; /* all fields except the key */
};

/* Reads a record from the key and value in the database. Returns ERR_CORRUPT if they are
 * malformed. */
MUST_CHECK int mvcc_etcd_read(struct slice key, struct slice value, struct mvcc_fields *fields);
/* True for the entry that `etcdutl snapshot restore --bump-revision` adds: a compacted revision
 * without a key. etcd's compactions never remove the newest of them. */
bool mvcc_etcd_is_bump(struct slice key, struct slice value, revision_t compacted);

#endif
