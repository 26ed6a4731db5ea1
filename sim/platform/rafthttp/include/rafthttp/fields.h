/* Reads the protobuf messages of etcd's Raft library, which are in its messages and in its WAL. */
#ifndef RAFTHTTP_FIELDS_H
#define RAFTHTTP_FIELDS_H

#include "base/slice.h"

#define ETCD_FIELDS 13

/* The last value of each field with a number below ETCD_FIELDS. */
struct etcd_fields {
    uint64_t numbers[ETCD_FIELDS];
    struct slice bytes[ETCD_FIELDS];
};

/* Returns false if the message is malformed. These messages have only varints and fields with a
 * length. */
bool etcd_fields_read(struct slice in, struct etcd_fields *out);

/* The fields of a raftpb.Entry. */
enum {
    ETCD_ENTRY_TYPE = 1,
    ETCD_ENTRY_TERM = 2,
    ETCD_ENTRY_INDEX = 3,
    ETCD_ENTRY_DATA = 4
};
/* Its types. */
enum {
    ETCD_ENTRY_NORMAL = 0,
    ETCD_ENTRY_CHANGE = 1
};

#endif
