/* The arguments of the system calls for sockets. The machine has only IPv4. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/time.h>

#include "tcp.h"
#include "thread.h"

/* The limit of Linux for keep-alive. */
#define KEEP_MAX_S 32767

static long open_socket(int family, int type, int protocol)
{
    if (family == AF_UNIX && SHARED->start.is_application) {
        return local_socket_open(type);
    }
    if (family != AF_INET) {
        return -EAFNOSUPPORT;
    }
    int kind = type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC);
    if ((kind != SOCK_STREAM && kind != SOCK_DGRAM) ||
        (protocol != 0 && protocol != (kind == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP))) {
        return -EPROTONOSUPPORT;
    }
    long fd = tcp_open(type);
    if (fd >= 0) {
        tcp_socket_of(file_of(fd))->is_datagram = kind == SOCK_DGRAM;
    }
    return fd;
}

static long with_address(long (*call)(struct socket *, struct endpoint), struct socket *socket,
                         const struct sockaddr_in *address, socklen_t len)
{
    if (len < sizeof(*address)) {
        return -EINVAL;
    }
    if (address->sin_family != AF_INET) {
        return -EAFNOSUPPORT;
    }
    return call(socket, (struct endpoint){__builtin_bswap32(address->sin_addr.s_addr),
                                          __builtin_bswap16(address->sin_port)});
}

long socket_put_value(void *out, socklen_t *len, const void *value, socklen_t size)
{
    if (out != NULL) {
        memcpy(out, value, MIN(*len, size));
        *len = size;
    }
    return 0;
}

static long put_address(void *out, socklen_t *len, struct endpoint endpoint)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = __builtin_bswap16(endpoint.port),
                                        .sin_addr = {__builtin_bswap32(endpoint.address)}};
    return socket_put_value(out, len, &address, sizeof(address));
}

static long accept_connection(struct socket *listener, void *address, socklen_t *len, int flags)
{
    long fd = tcp_accept(listener, flags);
    if (fd >= 0) {
        put_address(address, len, tcp_socket_of(file_of(fd))->remote);
    }
    return fd;
}

/* Returns the place of an option that has no effect, which libraries read to see that it was set;
 * NULL if the socket has too many. */
static int *kept_option(struct socket *socket, int level, int name)
{
    for (struct kept_option *one = socket->options; one < socket->options + OPTIONS_MAX; one++) {
        if (one->name == 0 || (one->level == level && one->name == name)) {
            one->level = level;
            one->name = name;
            return &one->value;
        }
    }
    return NULL;
}

static int *keep_alive_option(struct socket *socket, int level, int name)
{
    return level == SOL_SOCKET && name == SO_KEEPALIVE     ? &socket->keeps_alive
           : level == IPPROTO_TCP && name == TCP_KEEPIDLE  ? &socket->idle_s
           : level == IPPROTO_TCP && name == TCP_KEEPINTVL ? &socket->interval_s
                                                           : NULL;
}

static long get_option(struct socket *socket, int level, int name, void *out, socklen_t *len)
{
    const int *option = keep_alive_option(socket, level, name);
    option = option != NULL ? option : kept_option(socket, level, name);
    int value = option != NULL ? *option : 0;
    if (level == SOL_SOCKET) {
        switch (name) {
        case SO_ERROR: value = -tcp_take_error(socket); break;
        case SO_TYPE: value = socket->is_datagram ? SOCK_DGRAM : SOCK_STREAM; break;
        case SO_DOMAIN: value = AF_INET; break;
        case SO_PROTOCOL: value = socket->is_datagram ? IPPROTO_UDP : IPPROTO_TCP; break;
        case SO_ACCEPTCONN: value = socket->state == SOCKET_LISTENS; break;
        case SO_SNDBUF:
        case SO_RCVBUF: value = STUB_SOCKET_BYTES; break;
        default: break;
        }
    }
    return socket_put_value(out, len, &value, MIN(*len, sizeof(value)));
}

static long set_timeout(int64_t *timeout_ns, const struct timeval *time, socklen_t len)
{
    if (len < sizeof(*time) || time->tv_usec < 0 || time->tv_usec >= SEC_NS / US_NS) {
        return len < sizeof(*time) ? -EINVAL : -EDOM;
    }
    *timeout_ns = MAX(0, clock_ns_of(&(struct timespec){time->tv_sec, time->tv_usec * US_NS}));
    return 0;
}

/* Only timeouts and the options of keep-alive have an effect. A program that has set TCP_INQ would
 * rely on its messages. */
static long set_option(struct socket *socket, int level, int name, const int *value, socklen_t len)
{
    int *option = keep_alive_option(socket, level, name);
    if (level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO)) {
        return set_timeout(name == SO_RCVTIMEO ? &socket->read_timeout_ns
                                               : &socket->write_timeout_ns,
                           (const void *)value, len);
    }
    if (level == IPPROTO_TCP && name == TCP_INQ) {
        return -ENOPROTOOPT;
    }
    if (option == NULL) {
        option = len >= sizeof(*value) ? kept_option(socket, level, name) : NULL;
        if (option != NULL) {
            *option = *value;
        }
        return 0;
    }
    if (len < sizeof(*value) || (level == IPPROTO_TCP && (*value < 1 || *value > KEEP_MAX_S))) {
        return -EINVAL;
    }
    *option = *value;
    if (socket->state == SOCKET_OPEN && !socket->is_datagram) {
        tcp_post_probes(socket);
    }
    return 0;
}

static long transfer_message(struct socket *socket, bool sends, struct msghdr *message, int flags)
{
    if (message->msg_iovlen > UIO_MAXIOV) {
        return -EMSGSIZE;
    }
    if (sends) {
        return tcp_write(socket, message->msg_iov, (int)message->msg_iovlen, flags);
    }
    put_address(message->msg_name, &message->msg_namelen, socket->remote);
    message->msg_controllen = 0;
    message->msg_flags = 0;
    return tcp_read(socket, message->msg_iov, (int)message->msg_iovlen, flags);
}

static long call_on(struct socket *socket, long number, const long *args)
{
    void *pointer = (void *)args[1];
    const struct iovec bytes = {pointer, (size_t)args[2]};
    switch (number) {
    case SYS_bind: return with_address(tcp_bind, socket, pointer, (socklen_t)args[2]);
    case SYS_connect: return with_address(tcp_connect, socket, pointer, (socklen_t)args[2]);
    case SYS_listen: return tcp_listen(socket);
    case SYS_accept: return accept_connection(socket, pointer, (void *)args[2], 0);
    case SYS_accept4: return accept_connection(socket, pointer, (void *)args[2], (int)args[3]);
    case SYS_shutdown: return tcp_shut(socket, (int)args[1]);
    case SYS_getsockname: return put_address(pointer, (void *)args[2], socket->local);
    case SYS_getpeername:
        return socket->state == SOCKET_OPEN ? put_address(pointer, (void *)args[2], socket->remote)
                                            : -ENOTCONN;
    case SYS_getsockopt:
        return get_option(socket, (int)args[1], (int)args[2], (void *)args[3], (void *)args[4]);
    case SYS_setsockopt:
        return set_option(socket, (int)args[1], (int)args[2], (void *)args[3], (socklen_t)args[4]);
    case SYS_sendto: return tcp_write(socket, &bytes, 1, (int)args[3]);
    case SYS_recvfrom:
        put_address((void *)args[4], (void *)args[5], socket->remote);
        return tcp_read(socket, &bytes, 1, (int)args[3]);
    default: return transfer_message(socket, number == SYS_sendmsg, pointer, (int)args[2]);
    }
}

long sockets_call(long number, const long *args)
{
    if (number == SYS_socket) {
        return open_socket((int)args[0], (int)args[1], (int)args[2]);
    }
    bool takes_socket = number >= SYS_connect && number <= SYS_getsockopt;
    if ((!takes_socket && number != SYS_accept4) || number == SYS_socketpair) {
        return CALL_UNKNOWN;
    }
    struct file *file = file_of(args[0]);
    struct socket *socket = tcp_socket_of(file);
    if (file == NULL) {
        return -EBADF;
    }
    return socket != NULL ? call_on(socket, number, args) : local_socket_call(file, number, args);
}
