#include "child/channel.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

union control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

void channel_send(int socket, int number, int descriptor)
{
    union control control = {.bytes = {0}};
    struct iovec data = {&number, sizeof(number)};
    struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1};
    if (descriptor >= 0) {
        control.header.cmsg_len = CMSG_LEN(sizeof(int));
        control.header.cmsg_level = SOL_SOCKET;
        control.header.cmsg_type = SCM_RIGHTS;
        memcpy(control.bytes + CMSG_LEN(0), &descriptor, sizeof(int));
        message.msg_control = &control;
        message.msg_controllen = sizeof(control);
    }
    (void)sendmsg(socket, &message, MSG_NOSIGNAL);
}

int channel_receive(int socket, int otherwise, int *descriptor)
{
    int number = 0;
    union control control = {.bytes = {0}};
    struct iovec data = {&number, sizeof(number)};
    struct msghdr message = {.msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof(control)};
    struct pollfd readable = {.fd = socket, .events = POLLIN};
    while (poll(&readable, 1, -1) < 0 && errno == EINTR) {
    }
    if (recvmsg(socket, &message, MSG_CMSG_CLOEXEC) != (ssize_t)sizeof(number)) {
        return otherwise;
    }
    if (message.msg_controllen > 0) {
        memcpy(descriptor, control.bytes + CMSG_LEN(0), sizeof(int));
    }
    return number;
}
