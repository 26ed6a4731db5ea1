/* UDP, only for the name server: some resolvers ask it in no other way. The supervisor sees a TCP
 * connection, on which each datagram follows its length in two bytes, as DNS has it. */
#include <sys/socket.h>

#include "tcp.h"

#define LENGTH_BYTES 2
#define DATAGRAM_MAX 65507

long datagram_connect(struct socket *socket, struct endpoint remote)
{
    if (socket->is_known) {
        call_missing("of a UDP socket, for a second time");
    }
    /* Resolvers also connect to an address only to learn their own. */
    tcp_set_remote(socket, remote);
    socket->state = SOCKET_OPEN;
    if (remote.address == STUB_NAME_SERVER && remote.port == STUB_NAME_PORT) {
        tcp_post_connect(socket);
    }
    return 0;
}

long datagram_write(struct socket *socket, const struct iovec *parts, int count)
{
    size_t len = parts_len(parts, count);
    if (!socket->is_known) {
        call_missing("with UDP");
    }
    if (len > DATAGRAM_MAX) {
        return -EMSGSIZE;
    }
    uint8_t *bytes = tcp_post(socket, STUB_WRITE, LENGTH_BYTES + len)->payload;
    bytes[0] = (uint8_t)(len >> 8);
    bytes[1] = (uint8_t)len;
    parts_gather(bytes + LENGTH_BYTES, parts, len);
    return (long)len;
}

long datagram_read(struct socket *socket, const struct iovec *parts, int count, int flags)
{
    struct queue *unread = &socket->unread;
    if (unread->len == 0) {
        return file_would_block(socket->file, flags);
    }
    const uint8_t *bytes = unread->bytes + unread->start;
    size_t whole = LENGTH_BYTES + ((size_t)bytes[0] << 8 | bytes[1]);
    if (whole > unread->len) {
        stub_fail("the program leaves too many answers of the name server unread", 0);
    }
    size_t len = MIN(whole - LENGTH_BYTES, parts_len(parts, count));
    parts_scatter(parts, bytes + LENGTH_BYTES, len);
    if ((flags & MSG_PEEK) == 0) {
        unread->start += whole;
        unread->len -= whole;
        tcp_post(socket, STUB_READ, 0)->args[1] = (int64_t)whole;
    }
    return (long)len;
}
