/* The system calls for Unix sockets. Those of a pair are the ends in pipes.c. Any other can only
 * find that nothing listens, as a library does that looks for syslog or nscd. */
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "parts.h"

static const struct file_ops single_ops = {.mode = S_IFSOCK};

long local_socket_open(int type)
{
    return file_open(&single_ops, O_RDWR | (type & (SOCK_NONBLOCK | SOCK_CLOEXEC)), NULL);
}

static long transfer_on_pair(struct file *file, bool sends, struct msghdr *message, int flags)
{
    if (message->msg_iovlen > UIO_MAXIOV) {
        return -EMSGSIZE;
    }
    if (sends && message->msg_controllen > 0) {
        call_missing("with descriptors");
    }
    if (sends) {
        return pair_write(file, message->msg_iov, (int)message->msg_iovlen, flags);
    }
    message->msg_namelen = 0;
    message->msg_controllen = 0;
    message->msg_flags = 0;
    return pair_read(file, message->msg_iov, (int)message->msg_iovlen, flags);
}

static long call_on_pair(struct file *file, long number, const long *args)
{
    static const sa_family_t unnamed = AF_UNIX;
    void *pointer = (void *)args[1];
    const struct iovec bytes = {pointer, (size_t)args[2]};
    int option = (int)args[2] == SO_TYPE ? SOCK_STREAM : (int)args[2] == SO_DOMAIN ? AF_UNIX : 0;
    switch (number) {
    case SYS_shutdown: return pair_shut(file, (int)args[1]);
    case SYS_getsockname:
    case SYS_getpeername:
        return socket_put_value(pointer, (void *)args[2], &unnamed, sizeof(unnamed));
    case SYS_getsockopt:
        return socket_put_value((void *)args[3], (void *)args[4], &option, sizeof(option));
    case SYS_setsockopt: return 0;
    case SYS_sendto: return pair_write(file, &bytes, 1, (int)args[3]);
    case SYS_recvfrom:
        socket_put_value((void *)args[4], (void *)args[5], &unnamed, 0);
        return pair_read(file, &bytes, 1, (int)args[3]);
    case SYS_sendmsg:
    case SYS_recvmsg: return transfer_on_pair(file, number == SYS_sendmsg, pointer, (int)args[2]);
    default: return -EINVAL;
    }
}

long local_socket_call(struct file *file, long number, const long *args)
{
    if (is_socket_pair(file)) {
        return call_on_pair(file, number, args);
    }
    if (file->ops != &single_ops) {
        return -ENOTSOCK;
    }
    switch (number) {
    case SYS_bind:
        if ((socklen_t)args[2] > sizeof(sa_family_t)) { /* Go's clients of journald take no name */
            call_missing("of a Unix socket");
        }
        return 0;
    case SYS_connect:
    case SYS_sendto:
    case SYS_sendmsg: return -ENOENT;
    case SYS_getsockname:
    case SYS_getsockopt:
    case SYS_setsockopt: return call_on_pair(file, number, args);
    default: return -ENOTCONN;
    }
}
