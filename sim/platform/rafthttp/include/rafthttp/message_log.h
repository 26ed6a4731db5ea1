/* The Raft messages of a traced run, with their fates. */
#ifndef RAFTHTTP_MESSAGE_LOG_H
#define RAFTHTTP_MESSAGE_LOG_H

#include "base/array.h"
#include "base/slice.h"
#include "rafthttp/message.h"

/* At this number, the older half is forgotten. */
#define MESSAGE_LOG_MAX (1 << 19)

struct logged_message {
    struct etcd_message message;
    const char *sender;
    const char *receiver;
    int64_t sent_ns;
    int64_t received_ns; /* when the receiver's process read it; INT64_MAX: it has not */
};

struct message_log {
    ARRAY(struct logged_message) messages; /* in the order of sending */
    uint64_t forgotten;                    /* how many came before the first */
};

/* Appends the term and those indexes that a message of its type has. */
void etcd_message_write_fields(const struct etcd_message *m, struct buf *out);

#endif
