/* The states of TCP sockets, and their messages to and from the supervisor. */
#include "tcp.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/stat.h>

#include "thread.h"

#define FIRST_PORT 32768
#define PORTS      28000
/* The defaults of Linux. */
#define KEEP_IDLE_S     7200
#define KEEP_INTERVAL_S 75

static struct socket sockets[STUB_FILES_MAX]; /* by the index of the file */

struct stub_message *tcp_post(struct socket *socket, enum stub_kind kind, size_t len)
{
    struct stub_message *message = mail_post(kind, len);
    message->args[0] = socket->id;
    return message;
}

void tcp_post_probes(struct socket *socket)
{
    struct stub_message *message = tcp_post(socket, STUB_PROBES, 0);
    int idle_s = socket->idle_s != 0 ? socket->idle_s : KEEP_IDLE_S;
    message->args[1] = socket->keeps_alive != 0 ? idle_s : 0;
    message->args[2] = socket->interval_s != 0 ? socket->interval_s : KEEP_INTERVAL_S;
}

static uint16_t free_port(void)
{
    static uint32_t used;
    return (uint16_t)(FIRST_PORT + used++ % PORTS);
}

int tcp_take_error(struct socket *socket)
{
    int error = socket->error;
    socket->error = 0;
    return error;
}

long tcp_read(struct socket *socket, const struct iovec *parts, int count, int flags)
{
    if (socket->is_datagram) {
        return datagram_read(socket, parts, count, flags);
    }
    if (socket->state == SOCKET_NEW || socket->state == SOCKET_LISTENS) {
        return -ENOTCONN;
    }
    wait_limit(socket->read_timeout_ns != 0 ? socket->read_timeout_ns : -1);
    if (socket->unread.len == 0) {
        if (socket->has_eof) {
            return 0;
        }
        return socket->state == SOCKET_BROKEN ? tcp_take_error(socket)
                                              : file_would_block(socket->file, flags);
    }
    size_t len = queue_take(&socket->unread, parts, count, (flags & MSG_PEEK) != 0);
    if ((flags & MSG_PEEK) == 0) {
        tcp_post(socket, STUB_READ, 0)->args[1] = (int64_t)len;
    }
    return (long)len;
}

long tcp_write(struct socket *socket, const struct iovec *parts, int count, int flags)
{
    if (socket->is_datagram) {
        return datagram_write(socket, parts, count);
    }
    if (current->written > 0 && (socket->state != SOCKET_OPEN || socket->is_shut)) {
        return 0; /* the next call gets the error */
    }
    if (socket->error != 0) {
        return tcp_take_error(socket);
    }
    if (socket->is_shut || (socket->state != SOCKET_OPEN && socket->state != SOCKET_CONNECTS)) {
        if ((flags & MSG_NOSIGNAL) == 0) {
            signal_send(current, SIGPIPE);
        }
        return -EPIPE;
    }
    wait_limit(socket->write_timeout_ns != 0 ? socket->write_timeout_ns : -1);
    if (socket->state == SOCKET_CONNECTS || socket->unsent == STUB_SOCKET_BYTES) {
        return file_would_block(socket->file, flags);
    }
    size_t left = parts_len(parts, count) - current->written;
    size_t len = MIN(left, STUB_SOCKET_BYTES - socket->unsent);
    parts_gather_from(tcp_post(socket, STUB_WRITE, len)->payload, parts, current->written, len);
    socket->unsent += len;
    return file_wrote(socket->file, flags, len, left);
}

static long socket_read(struct file *file, const struct iovec *parts, int count)
{
    return tcp_read(file->data, parts, count, 0);
}

static long socket_write(struct file *file, const struct iovec *parts, int count)
{
    return tcp_write(file->data, parts, count, 0);
}

static uint32_t socket_ready(struct file *file)
{
    const struct socket *socket = file->data;
    uint32_t events = socket->unread.len > 0 ? POLLIN : 0;
    switch (socket->state) {
    case SOCKET_NEW: return POLLOUT | POLLHUP;
    case SOCKET_BROKEN:
        return POLLIN | POLLOUT | POLLHUP | POLLRDHUP | (socket->error != 0 ? POLLERR : 0);
    case SOCKET_OPEN:
        events |= socket->has_eof ? POLLIN | POLLRDHUP : 0;
        events |= socket->has_eof && socket->is_shut ? POLLHUP : 0;
        return events | (socket->unsent < STUB_SOCKET_BYTES ? POLLOUT : 0);
    default: return events;
    }
}

static size_t socket_unread(struct file *file)
{
    return ((const struct socket *)file->data)->unread.len;
}

static void socket_close(struct file *file)
{
    struct socket *socket = file->data;
    if (socket->is_known) {
        tcp_post(socket, STUB_CLOSE, 0);
    }
    socket->file = NULL;
}

static const struct file_ops socket_ops = {.mode = S_IFSOCK,
                                           .read = socket_read,
                                           .write = socket_write,
                                           .ready = socket_ready,
                                           .unread = socket_unread,
                                           .close = socket_close};

struct socket *tcp_socket_of(const struct file *file)
{
    return file != NULL && file->ops == &socket_ops ? file->data : NULL;
}

long tcp_open(int flags)
{
    static int64_t opened;
    processor_end_traps();
    long fd = file_open(&socket_ops, O_RDWR | (flags & (SOCK_NONBLOCK | SOCK_CLOEXEC)), NULL);
    if (fd >= 0) {
        struct file *file = file_of(fd);
        struct socket *socket = file->data = &sockets[file->index];
        *socket = (struct socket){.file = file,
                                  .id = ++opened * STUB_FILES_MAX + file->index,
                                  .unread.bytes = socket->unread.bytes};
    }
    return fd;
}

static long finish_listening(const long *args, const struct stub_message *answer)
{
    struct socket *socket = tcp_socket_of(file_of(args[0]));
    if (socket != NULL && answer->args[0] != 0) {
        socket->state = SOCKET_NEW;
        socket->local = (struct endpoint){0, 0};
    }
    return answer->args[0];
}

static long start_listening(struct socket *socket)
{
    if (socket->is_datagram) {
        call_missing("with UDP");
    }
    struct stub_message *request = tcp_post(socket, STUB_LISTEN, 0);
    request->args[1] = socket->local.address;
    request->args[2] = socket->local.port;
    socket->state = SOCKET_LISTENS;
    socket->is_known = true;
    return mail_await(request, finish_listening);
}

/* A socket with a port of the program's choice listens at once, because the simulated network has
 * no other way to take a port. */
long tcp_bind(struct socket *socket, struct endpoint local)
{
    if (socket->state != SOCKET_NEW || socket->local.port != 0) {
        return -EINVAL;
    }
    socket->local = local;
    if (local.port != 0) {
        return start_listening(socket);
    }
    socket->local.port = free_port();
    return 0;
}

long tcp_listen(struct socket *socket)
{
    if (socket->state != SOCKET_NEW) {
        return socket->state == SOCKET_LISTENS ? 0 : -EINVAL;
    }
    socket->local.port = socket->local.port != 0 ? socket->local.port : free_port();
    return start_listening(socket);
}

/* Returns the address of this host that a peer with that address sees. */
static uint32_t address_toward(uint32_t remote)
{
    return remote >> 24 == IN_LOOPBACKNET ? INADDR_LOOPBACK : SHARED->start.address;
}

void tcp_set_remote(struct socket *socket, struct endpoint remote)
{
    remote.address = remote.address != INADDR_ANY ? remote.address : INADDR_LOOPBACK;
    socket->remote = remote;
    socket->local.address = address_toward(remote.address);
    socket->local.port = socket->local.port != 0 ? socket->local.port : free_port();
}

void tcp_post_connect(struct socket *socket)
{
    struct stub_message *message = tcp_post(socket, STUB_CONNECT, 0);
    message->args[1] = socket->remote.address;
    message->args[2] = socket->remote.port;
    message->args[3] = socket->local.port;
    socket->is_known = true;
}

long tcp_connect(struct socket *socket, struct endpoint remote)
{
    if (socket->is_datagram) {
        return datagram_connect(socket, remote);
    }
    bool waits = (socket->file->flags & O_NONBLOCK) == 0;
    switch (socket->state) {
    case SOCKET_NEW: break;
    case SOCKET_LISTENS: call_missing("from a port that the program has chosen");
    case SOCKET_CONNECTS: return waits ? wait_for_files(0) : -EALREADY;
    case SOCKET_OPEN: return current->again ? 0 : -EISCONN;
    case SOCKET_BROKEN: return socket->error != 0 ? tcp_take_error(socket) : -ECONNABORTED;
    }
    tcp_set_remote(socket, remote);
    socket->state = SOCKET_CONNECTS;
    tcp_post_connect(socket);
    return waits ? wait_for_files(0) : -EINPROGRESS;
}

long tcp_accept(struct socket *listener, int flags)
{
    if (listener->state != SOCKET_LISTENS) {
        return -EINVAL;
    }
    if (listener->unread.len == 0) {
        wait_limit(listener->read_timeout_ns != 0 ? listener->read_timeout_ns : -1);
        return file_would_block(listener->file, 0);
    }
    long fd = tcp_open(flags);
    if (fd < 0) {
        return fd;
    }
    struct socket *socket = file_of(fd)->data;
    const struct iovec remote = {&socket->remote, sizeof(socket->remote)};
    queue_take(&listener->unread, &remote, 1, false);
    socket->local = listener->local;
    if (socket->local.address == INADDR_ANY) {
        socket->local.address = address_toward(socket->remote.address);
    }
    socket->state = SOCKET_OPEN;
    socket->is_known = true;
    tcp_post(socket, STUB_ACCEPT, 0)->args[1] = listener->id;
    return fd;
}

long tcp_shut(struct socket *socket, int how)
{
    if (socket->state != SOCKET_OPEN) {
        return -ENOTCONN;
    }
    if (how != SHUT_RD && !socket->is_shut) {
        socket->is_shut = true;
        tcp_post(socket, STUB_SHUTDOWN, 0);
    }
    socket->has_eof = socket->has_eof || how != SHUT_WR;
    file_changed(socket->file);
    return 0;
}

static void add_unread(struct socket *socket, const void *bytes, size_t len)
{
    memcpy(queue_room(&socket->unread, len), bytes, len);
    socket->unread.len += len;
}

void tcp_receive(const struct stub_message *message)
{
    struct socket *socket = &sockets[message->args[0] % STUB_FILES_MAX];
    if (socket->file == NULL || socket->id != message->args[0]) {
        return; /* it was closed meanwhile */
    }
    const struct endpoint remote = {(uint32_t)message->args[1], (uint16_t)message->args[2]};
    switch (message->kind) {
    case STUB_INCOMING: add_unread(socket, &remote, sizeof(remote)); break;
    case STUB_OPENED:
        socket->state = SOCKET_OPEN;
        if (socket->keeps_alive != 0 && !socket->is_datagram) {
            tcp_post_probes(socket);
        }
        break;
    case STUB_DATA: add_unread(socket, message->payload, message->len); break;
    case STUB_CREDIT: socket->unsent -= (size_t)message->args[1]; break;
    case STUB_EOF: socket->has_eof = true; break;
    case STUB_FAILED:
        socket->state = SOCKET_BROKEN;
        socket->error = (int)message->args[1];
        break;
    default: stub_fail("the supervisor has sent an unknown message", 0);
    }
    file_changed(socket->file);
}
