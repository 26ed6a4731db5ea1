/* Reads the Raft messages of stock etcd from the bytes of one TCP connection to a peer port.
 *
 * etcd's transport (its package rafthttp, the same from 3.4 to 3.7) uses HTTP/1.1 in three ways:
 *
 *   GET /raft/stream/message/ID   the answer never ends, and has messages for the one who asked:
 *                                 each a length of 8 bytes in big endian, and a raftpb.Message
 *   GET /raft/stream/msgapp/ID    likewise for appends, most of them in a short form (streams.c)
 *   POST /raft, /raft/snapshot    one message, while there is no stream, or before a database
 *
 * Other requests are skipped. The module only reads: it knows neither sockets nor members. */
#ifndef RAFTHTTP_CONNECTION_H
#define RAFTHTTP_CONNECTION_H

#include "base/err.h"
#include "base/mem.h"
#include "base/slice.h"
#include "rafthttp/message.h"

enum rafthttp_side {
    RAFTHTTP_DIALLER,
    RAFTHTTP_LISTENER
};

struct rafthttp_connection;

/* `found` is called for each message when its last byte is read, with the side that sent it. */
struct rafthttp_connection *rafthttp_connection_new(
    struct mem *mem,
    void (*found)(void *data, enum rafthttp_side sender, const struct etcd_message *message),
    void *data);
void rafthttp_connection_free(struct rafthttp_connection *c);
/* Reads the next bytes that one side has sent. Returns ERR_PROTO if they are not in the formats
 * above, as with TLS, and ERR_LIMIT for a head of over 16 KiB or a message of over 64 MiB. After an
 * error all further bytes are ignored. */
int rafthttp_connection_read(struct rafthttp_connection *c, enum rafthttp_side sender,
                             struct slice bytes) MUST_CHECK;
/* Returns the member to which the listener now streams messages other than appends; 0: none. */
member_id_t rafthttp_connection_stream_to(const struct rafthttp_connection *c);

#endif
