/* When epoll reports an edge, and in which order it reports levels. */
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include "cases.h"

static int watch(int fd, uint32_t events)
{
    int poller = MUST(epoll_create1(0));
    DO(epoll_ctl(poller, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = events}));
    return poller;
}

static int count_events(int poller, int timeout_ms)
{
    return epoll_wait(poller, &(struct epoll_event){0}, 1, timeout_ms);
}

CASE(edges_of_tcp)
{
    struct sockaddr_in at = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {0}};
    int listener = MUST(socket(AF_INET, SOCK_STREAM, 0));
    int client = MUST(socket(AF_INET, SOCK_STREAM, 0));
    DO(bind(listener, (struct sockaddr *)&at, sizeof(at)) | listen(listener, 1));
    DO(getsockname(listener, (struct sockaddr *)&at, &(socklen_t){sizeof(at)}));
    DO(connect(client, (struct sockaddr *)&at, sizeof(at)));
    int server = MUST(accept(listener, NULL, NULL));
    int input = watch(server, EPOLLIN | EPOLLET);
    int output = watch(server, EPOLLOUT | EPOLLET);
    SHOW(count_events(output, -1));
    DO(write(client, bytes, 100));
    SHOW(count_events(input, -1));
    SHOW(count_events(output, 0));
    while (send(server, bytes, sizeof(bytes), MSG_DONTWAIT) > 0) {
    }
    while (count_events(output, 1) == 0) {
        (void)recv(client, bytes, sizeof(bytes), MSG_DONTWAIT);
    }
    SHOW(count_events(input, 10));
}

CASE(edges_of_a_counter)
{
    uint64_t one = 1;
    int counter = MUST(eventfd(2, EFD_SEMAPHORE));
    int input = watch(counter, EPOLLIN | EPOLLET);
    int output = watch(counter, EPOLLOUT | EPOLLET);
    SHOW(count_events(input, 0) + count_events(output, 0));
    DO(read(counter, &one, sizeof(one)));
    SHOW(count_events(input, 0));
    SHOW(count_events(output, 0));
    DO(write(counter, &one, sizeof(one)));
    SHOW(count_events(input, 0));
    SHOW(count_events(output, 0));
}

CASE(levels_take_turns)
{
    struct epoll_event event = {.events = EPOLLIN};
    int poller = MUST(epoll_create1(0));
    int seen = 0;
    for (event.data.fd = 0; event.data.fd < 16; event.data.fd++) {
        DO(epoll_ctl(poller, EPOLL_CTL_ADD, eventfd(1, 0), &event));
    }
    for (int i = 0; i < 16 && epoll_wait(poller, &event, 1, 0) == 1; i++) {
        seen |= 1 << event.data.fd;
    }
    SHOW(seen);
}
