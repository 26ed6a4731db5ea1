/* TCP, UDP, epoll and network interfaces. Only the loopback interface is used. */
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>

#include "cases.h"

#define AT (struct sockaddr *)&at, sizeof(at)

static struct sockaddr_in at;
static int listener, client, server;

/* Returns a socket on a free port, which `at` then names. */
static int bound(int type, int option)
{
    int fd = MUST(socket(AF_INET, type, 0));
    at = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    DO(option != 0 ? set_option(fd, SOL_SOCKET, option, 1) : 0);
    DO(bind(fd, AT));
    DO(getsockname(fd, (struct sockaddr *)&at, &(socklen_t){sizeof(at)}));
    return fd;
}

static void prepare(int flags)
{
    listener = bound(SOCK_STREAM, 0);
    client = MUST(socket(AF_INET, SOCK_STREAM | flags, 0));
}

static void join(void)
{
    DO(listen(listener, 5));
    DO(connect(client, AT));
    server = MUST(accept(listener, NULL, NULL));
}

static void pair(void)
{
    prepare(0);
    join();
}

CASE(wait_for_all)
{
    pair();
    IN_CHILD(DO(write(server, "ab", 2)); let_others_wait(); DO(write(server, "cde", 3)));
    SHOW(recv(client, bytes, 4, MSG_WAITALL));
    close(server);
    SHOW(recv(client, bytes, 4, MSG_WAITALL));
}

CASE(peek_discard_and_low_water)
{
    pair();
    SHOW(read(client, bytes, 0));
    SHOW(recv(client, bytes, 1, MSG_DONTWAIT));
    DO(set_option(client, SOL_SOCKET, SO_RCVLOWAT, 4));
    IN_CHILD(DO(write(server, "ab", 2)); let_others_wait(); DO(write(server, "cd", 2)));
    SHOW(events_of(client, POLLRDNORM));
    SHOW(recv(client, bytes, 9, MSG_PEEK | MSG_DONTWAIT));
    SHOW(recv(client, bytes + 9, 3, MSG_TRUNC));
    SHOW(bytes[9]);
    SHOW(recv(client, bytes, 1, MSG_OOB));
}

CASE(close_without_lingering)
{
    pair();
    DO(setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
    close(server);
    SHOW(read(client, bytes, 1));
    SHOW(read(client, bytes, 1));
}

CASE(close_with_unread_bytes)
{
    pair();
    DO(write(client, "x", 1));
    events_of(server, POLLIN);
    close(server);
    SHOW(read(client, bytes, 1));
}

CASE(write_to_closed_peer)
{
    handle(SIGPIPE, 0);
    pair();
    close(server);
    SHOW(events_of(client, POLLIN));
    SHOW(write(client, "x", 1));
    SHOW(events_of(client, POLLERR));
    SHOW(write(client, "x", 1));
    SHOW(send(client, "x", 1, MSG_NOSIGNAL));
    SHOW(read(client, bytes, 1));
    SHOW(handled);
}

CASE(shutdown_wakes_others)
{
    pair();
    IN_CHILD(let_others_wait(); shutdown(listener, SHUT_RDWR); let_others_wait();
             shutdown(client, SHUT_RDWR));
    SHOW(accept(listener, NULL, NULL));
    SHOW(read(client, bytes, 1));
    SHOW(shutdown(server, 7));
}

CASE(half_close)
{
    pair();
    DO(write(client, "x", 1));
    DO(shutdown(client, SHUT_WR));
    SHOW(events_of(server, POLLRDHUP));
    SHOW(read(server, bytes, 9));
    SHOW(read(server, bytes, 9));
    SHOW(write(server, "yy", 2));
    close(server);
    SHOW(events_of(client, POLLRDHUP));
    SHOW(read(client, bytes, 9));
}

CASE(connect_again)
{
    prepare(0);
    SHOW(connect(client, AT));
    DO(listen(listener, 1));
    SHOW(connect(client, AT));
    SHOW(connect(client, AT));
}

CASE(connect_without_waiting)
{
    prepare(SOCK_NONBLOCK);
    SHOW(connect(client, AT));
    SHOW(events_of(client, POLLOUT));
    SHOW(option_of(client, SOL_SOCKET, SO_ERROR));
    SHOW(connect(client, AT));
    DO(listen(listener, 1));
    SHOW(connect(client, AT));
    SHOW(events_of(client, POLLOUT));
    SHOW(connect(client, AT));
    SHOW(connect(client, AT));
}

CASE(shared_port)
{
    int first = bound(SOCK_STREAM, SO_REUSEPORT);
    listener = MUST(socket(AF_INET, SOCK_STREAM, 0));
    client = MUST(socket(AF_INET, SOCK_STREAM, 0));
    DO(listen(first, 1));
    DO(set_option(listener, SOL_SOCKET, SO_REUSEADDR, 1));
    SHOW(bind(listener, AT));
    DO(set_option(listener, SOL_SOCKET, SO_REUSEPORT, 1));
    SHOW(bind(listener, AT));
    SHOW(listen(listener, 1));
    close(first);
    join();
}

/* Returns a socket that is not bound yet, and that no other machine can reach. */
static int on_loopback(int option)
{
    int fd = MUST(socket(AF_INET, SOCK_STREAM, 0));
    DO(setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", 2));
    DO(option != 0 ? set_option(fd, SOL_SOCKET, option, 1) : 0);
    return fd;
}

/* Uses the port of `at`. If that is 0, it takes a free one, which `at` then names. */
static int listen_at(int fd, uint32_t address)
{
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(address);
    if (bind(fd, AT) != 0 || listen(fd, 5) != 0) {
        return -1;
    }
    return getsockname(fd, (struct sockaddr *)&at, &(socklen_t){sizeof(at)});
}

/* Connects to the address, and returns the index of the listener that gets the connection. */
static int receiver(struct pollfd listeners[2], uint32_t address)
{
    at.sin_addr.s_addr = htonl(address);
    if (connect(MUST(socket(AF_INET, SOCK_STREAM, 0)), AT) != 0) {
        return -1;
    }
    DO(poll(listeners, 2, -1));
    int index = listeners[0].revents != 0 ? 0 : 1;
    DO(accept(listeners[index].fd, NULL, NULL));
    return index;
}

static const uint32_t overlapping[2] = {INADDR_LOOPBACK, INADDR_ANY};

CASE(most_specific_listener_gets_the_connection)
{
    for (int first = 0; first < 2; first++) {
        for (int closed = 0; closed < 2; closed++) {
            struct pollfd both[2] = {{.fd = on_loopback(SO_REUSEPORT), .events = POLLIN},
                                     {.fd = on_loopback(SO_REUSEPORT), .events = POLLIN}};
            at.sin_port = 0;
            DO(listen_at(both[first].fd, overlapping[first]));
            DO(listen_at(both[1 - first].fd, overlapping[1 - first]));
            SHOW(receiver(both, INADDR_LOOPBACK));
            SHOW(receiver(both, INADDR_LOOPBACK + 1));
            close(both[closed].fd);
            both[closed].fd = -1;
            SHOW(receiver(both, INADDR_LOOPBACK));
            SHOW(receiver(both, INADDR_LOOPBACK + 1));
        }
    }
}

CASE(listeners_overlap_only_if_both_reuse_the_port)
{
    const int options[] = {0, SO_REUSEADDR, SO_REUSEPORT};
    for (int first = 0; first < 2; first++) {
        for (int i = 0; i < 9; i++) {
            at.sin_port = 0;
            DO(listen_at(on_loopback(options[i / 3]), overlapping[first]));
            SHOW(listen_at(on_loopback(options[i % 3]), overlapping[1 - first]));
        }
    }
}

CASE(port_waits_after_its_server_has_closed)
{
    listener = bound(SOCK_STREAM, SO_REUSEADDR);
    client = MUST(socket(AF_INET, SOCK_STREAM, 0));
    join();
    DO(close(server) | close(listener));
    SHOW(read(client, bytes, 1));
    close(client);
    listener = MUST(socket(AF_INET, SOCK_STREAM, 0));
    SHOW(bind(listener, AT));
    DO(set_option(listener, SOL_SOCKET, SO_REUSEADDR, 1));
    SHOW(bind(listener, AT));
}

CASE(both_ends_agree_on_addresses)
{
    struct sockaddr_in peer = {0};
    client = bound(SOCK_STREAM, 0);
    const struct sockaddr_in own = at;
    listener = bound(SOCK_STREAM, 0);
    join();
    DO(getpeername(server, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer)}));
    SHOW(peer.sin_port == own.sin_port && peer.sin_addr.s_addr == own.sin_addr.s_addr);
}

CASE(options_are_inherited)
{
    struct timeval time = {0, 20000};
    struct tcp_info info = {0};
    prepare(0);
    DO(set_option(listener, SOL_SOCKET, SO_KEEPALIVE, 7));
    DO(set_option(listener, SOL_SOCKET, SO_RCVBUF, 10000));
    DO(setsockopt(listener, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof(time)));
    join();
    SHOW(option_of(server, SOL_SOCKET, SO_KEEPALIVE));
    SHOW(option_of(server, SOL_SOCKET, SO_RCVBUF));
    SHOW(read(server, bytes, 1));
    DO(getsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &time, &(socklen_t){sizeof(time)}));
    SHOW(time.tv_usec);
    DO(getsockopt(client, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)}));
    SHOW(info.tcpi_state);
    SHOW(set_option(client, IPPROTO_IP, IP_RECVTOS, option_of(client, IPPROTO_IP, IP_RECVTOS)));
    SHOW(set_option(client, IPPROTO_TCP, TCP_KEEPCNT, 0));
    SHOW(set_option(client, IPPROTO_IPV6, IPV6_V6ONLY, 1));
}

CASE(large_send_is_whole_and_survives_close)
{
    const size_t len = 6 << 20;
    char *large = map_shared(-1, len + 1);
    pair();
    IN_CHILD(SHOW(send(client, large, len, 0)));
    close(client);
    SHOW(recv(server, large, len + 1, MSG_WAITALL));
}

CASE(sendfile_and_splice)
{
    int file = create("file", "abcdef");
    int ends[2];
    off_t offset = 1;
    pair();
    DO(pipe(ends));
    SHOW(sendfile(client, file, &offset, 1));
    SHOW(offset);
    SHOW(splice(server, NULL, ends[1], NULL, 9, 0));
    SHOW(splice(ends[0], NULL, file, NULL, 9, 0));
    SHOW(splice(ends[0], NULL, file, NULL, 9, SPLICE_F_NONBLOCK));
    DO(lseek(file, 4, SEEK_SET));
    SHOW(sendfile(create("copy", ""), file, NULL, 99));
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW(read(create("copy", ""), bytes, 9));
    puts(bytes);
}

static int watch(int epoll, int operation, int fd, uint32_t events)
{
    return epoll_ctl(epoll, operation, fd, &(struct epoll_event){.events = events});
}

static uint32_t reported(int epoll, int timeout_ms)
{
    struct epoll_event event = {0};
    DO(epoll_wait(epoll, &event, 1, timeout_ms));
    return event.events;
}

CASE(edges_and_one_shot)
{
    int epoll = epoll_create1(0);
    pair();
    DO(watch(epoll, EPOLL_CTL_ADD, client, EPOLLIN | EPOLLET | EPOLLRDHUP));
    for (int i = 0; i < 2; i++) {
        DO(write(server, "a", 1));
        SHOW(reported(epoll, -1));
        SHOW(reported(epoll, 0));
    }
    DO(watch(epoll, EPOLL_CTL_MOD, client, EPOLLIN | EPOLLONESHOT));
    SHOW(reported(epoll, 0));
    SHOW(reported(epoll, 0));
    SHOW(watch(epoll, EPOLL_CTL_ADD, client, EPOLLIN));
    SHOW(watch(epoll, 9, client, EPOLLIN));
}

CASE(epoll_within_epoll)
{
    int inner = epoll_create1(0);
    int outer = epoll_create1(0);
    int ends[2];
    DO(pipe2(ends, O_NONBLOCK));
    DO(watch(inner, EPOLL_CTL_ADD, ends[1], EPOLLOUT | EPOLLET));
    DO(watch(outer, EPOLL_CTL_ADD, inner, EPOLLIN));
    SHOW(watch(inner, EPOLL_CTL_ADD, outer, EPOLLIN));
    while (write(ends[1], bytes, 4096) > 0) {
    }
    SHOW(reported(outer, 0));
    DO(read(ends[0], bytes, sizeof(bytes)));
    SHOW(reported(outer, 0));
    SHOW(reported(inner, 0));
    SHOW(events_of(inner, 0));
    close(ends[0]);
    SHOW(reported(inner, 0));
}

CASE(datagrams)
{
    int len = 0;
    server = bound(SOCK_DGRAM, 0);
    client = MUST(socket(AF_INET, SOCK_DGRAM, 0));
    SHOW(send(client, "x", 1, 0));
    SHOW(sendto(client, bytes, sizeof(bytes), 0, AT));
    SHOW(sendto(client, "abcde", 5, 0, AT));
    SHOW(events_of(server, POLLIN));
    SHOW(sendto(client, "", 0, 0, AT));
    DO(ioctl(server, FIONREAD, &len));
    SHOW(len);
    SHOW(recv(server, bytes, 2, MSG_PEEK | MSG_TRUNC));
    SHOW(recv(server, bytes, 2, 0));
    SHOW(recvfrom(server, bytes, 9, 0, (struct sockaddr *)&at, &(socklen_t){sizeof(at)}));
    DO(connect(server, AT));
    struct iovec part = {bytes, 3};
    struct mmsghdr two[2] = {{.msg_hdr = {.msg_iov = &part, .msg_iovlen = 1}}};
    SHOW(sendmmsg(server, two, 2, 0));
    SHOW(recvmmsg(client, two, 2, 0, NULL));
    SHOW(two[0].msg_len);
    SHOW(listen(server, 1));
}

/* A socket that is connected to itself takes no datagram of another. */
CASE(refused_datagram)
{
    server = bound(SOCK_DGRAM, 0);
    client = MUST(socket(AF_INET, SOCK_DGRAM, 0));
    DO(connect(server, AT) | connect(client, AT));
    SHOW(write(client, "x", 1));
    SHOW(read(client, bytes, 1));
}

CASE(interfaces)
{
    struct ifaddrs *all;
    struct ifreq request = {.ifr_name = "lo"};
    DO(getifaddrs(&all));
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        const struct sockaddr_in *address = (const void *)one->ifa_addr;
        if (address != NULL && address->sin_family == AF_INET &&
            address->sin_addr.s_addr == htonl(INADDR_LOOPBACK)) {
            SHOW(if_nametoindex(one->ifa_name));
            SHOW(one->ifa_flags);
            SHOW(((const struct sockaddr_in *)one->ifa_netmask)->sin_addr.s_addr);
        }
    }
    SHOW(ioctl(bound(SOCK_DGRAM, 0), SIOCGIFFLAGS, &request));
    SHOW(request.ifr_flags);
    SHOW(if_nametoindex("absent"));
}

CASE(one_link_by_netlink)
{
    int fd = MUST(socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE));
    for (int i = 0; i < 2; i++) {
        struct {
            struct nlmsghdr head;
            struct ifinfomsg link;
        } message = {{sizeof(message), RTM_GETLINK, NLM_F_REQUEST, 7, 0},
                     {.ifi_index = i == 0 ? 1 : INT32_MAX}};
        DO(write(fd, &message, sizeof(message)));
        SHOW(read(fd, &message, sizeof(message)));
        SHOW(message.head.nlmsg_type);
        SHOW(message.head.nlmsg_seq);
        SHOW(message.link.ifi_type);
    }
}
