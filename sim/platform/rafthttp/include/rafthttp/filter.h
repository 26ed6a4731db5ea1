/* Drops and delays single Raft messages in the bytes that arrive on one connection of stock etcd.
 *
 * In a stream, the other messages pass and overtake a delayed one. A request carries only one
 * message, so it is delayed as a whole, and lost together with its connection. Until the link has
 * such a fault, and on connections with other protocols, all bytes pass unchanged. */
#ifndef RAFTHTTP_FILTER_H
#define RAFTHTTP_FILTER_H

#include "base/mem.h"
#include "base/slice.h"
#include "fault/fault.h"
#include "rafthttp/message.h"

struct rafthttp_filter;

/* The faults of the link over which the bytes arrive. */
struct rafthttp_faults {
    struct message_fate (*fate)(void *data, enum message_kind kind); /* NULL: there are none */
    /* Called with each message that is dropped from a stream. May be NULL. */
    void (*dropped)(void *data, const struct etcd_message *message);
    void *data;
    int64_t now_ns;
};

/* `accepted` is false if the program has opened the connection. */
struct rafthttp_filter *rafthttp_filter_new(struct mem *mem, bool accepted);
void rafthttp_filter_free(struct rafthttp_filter *f);
/* To be called with the bytes of each write of the program. */
void rafthttp_filter_wrote(struct rafthttp_filter *f, struct slice bytes);
/* Appends to `out` what the program gets now. Returns false once the connection has to be reset. */
bool rafthttp_filter_receive(struct rafthttp_filter *f, struct slice bytes,
                             const struct rafthttp_faults *faults, struct buf *out);
/* Appends the delayed messages that are due. Returns when the next is; INT64_MAX: none is left. */
int64_t rafthttp_filter_release(struct rafthttp_filter *f, int64_t now_ns, struct buf *out);

#endif
