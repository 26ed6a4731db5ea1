/* What a machine can reach, by UDP and by TCP. */
#include "observer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PEERS_MAX   16
#define PORT        7000
#define SECOND_PORT 7001
#define PATIENCE_MS 600
#define LARGE_BYTES 8000

struct datagram {
    int64_t number;
    int64_t sent_us; /* on the wall clock, which is the same on all machines */
};

static struct in_addr peers[PEERS_MAX];
static size_t peer_count;
static int datagram_socket;
static int datagram_interval_ms;

static void read_peers(const char *list)
{
    const char *own = getenv("QUORATE_HOST");
    char copy[300];
    char *rest = copy;
    (void)snprintf(copy, sizeof(copy), "%s", list);
    peer_count = 0;
    for (const char *word; (word = strsep(&rest, ",")) != NULL && peer_count < PEERS_MAX;) {
        if (own == NULL || strcmp(word, own) != 0) {
            peer_count += inet_pton(AF_INET, word, &peers[peer_count]) == 1;
        }
    }
}

static struct sockaddr_in address_of(struct in_addr host, int port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr = host};
}

static int bound_socket(int type, int port)
{
    const struct sockaddr_in any = address_of((struct in_addr){INADDR_ANY}, port);
    const int fd = socket(AF_INET, type, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
        bind(fd, (const struct sockaddr *)&any, sizeof(any)) != 0 ||
        (type == SOCK_STREAM && listen(fd, 100) != 0)) {
        abort();
    }
    return fd;
}

/* Datagrams show each direction of a link by itself ---------------------------------------------*/

static void *send_datagrams(void *unused)
{
    for (struct datagram d = {0};; d.number++, sleep_ms(datagram_interval_ms)) {
        for (size_t i = 0; i < peer_count; i++) {
            const struct sockaddr_in to = address_of(peers[i], PORT);
            d.sent_us = clock_us(CLOCK_REALTIME);
            (void)sendto(datagram_socket, &d, sizeof(d), MSG_DONTWAIT, (const struct sockaddr *)&to,
                         sizeof(to));
        }
    }
    return unused;
}

static void *receive_datagrams(void *unused)
{
    for (;;) {
        struct datagram d;
        struct sockaddr_in from;
        socklen_t size = sizeof(from);
        char name[INET_ADDRSTRLEN];
        if (recvfrom(datagram_socket, &d, sizeof(d), 0, (struct sockaddr *)&from, &size) > 0) {
            say("datagram/%s %lld %lld", inet_ntop(AF_INET, &from.sin_addr, name, sizeof(name)),
                (long long)d.number, (long long)(clock_us(CLOCK_REALTIME) - d.sent_us) / 1000);
        }
    }
    return unused;
}

void observe_datagrams(const char *list, int interval_ms)
{
    read_peers(list);
    datagram_socket = bound_socket(SOCK_DGRAM, PORT);
    datagram_interval_ms = interval_ms;
    start_thread(receive_datagrams, NULL);
    start_thread(send_datagrams, NULL);
}

/* Connections to the first peer, which acknowledges each request that ends in a newline ---------*/

static void *respond(void *argument)
{
    const int fd = *(int *)argument;
    char bytes[LARGE_BYTES];
    free(argument);
    for (ssize_t n; (n = read(fd, bytes, sizeof(bytes))) > 0;) {
        if (bytes[n - 1] == '\n' && write(fd, "\n", 1) != 1) {
            break;
        }
    }
    close(fd);
    return NULL;
}

static void *serve(void *port)
{
    const int listener = bound_socket(SOCK_STREAM, *(int *)port);
    for (;;) {
        int *fd = malloc(sizeof(*fd));
        if (fd == NULL) {
            abort();
        }
        *fd = accept(listener, NULL, NULL);
        start_thread(respond, fd);
    }
    return NULL;
}

/* Returns NULL if it has connected, or else why not. */
static const char *dial(int port, int *fd)
{
    const struct sockaddr_in to = address_of(peers[0], port);
    int err = 0;
    *fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    (void)setsockopt(*fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (connect(*fd, (const struct sockaddr *)&to, sizeof(to)) != 0 && errno != EINPROGRESS) {
        return "refused";
    }
    if (poll(&(struct pollfd){.fd = *fd, .events = POLLOUT}, 1, PATIENCE_MS) != 1) {
        return "unreachable";
    }
    (void)getsockopt(*fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){sizeof(err)});
    return err == 0 ? NULL : "refused";
}

static const char *ask(int fd, size_t size)
{
    char bytes[LARGE_BYTES] = {0};
    bytes[size - 1] = '\n';
    if (write(fd, bytes, size) < 0) {
        return "closed";
    }
    if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, PATIENCE_MS) != 1) {
        return "silent";
    }
    return read(fd, bytes, sizeof(bytes)) > 0 ? "ok" : "closed";
}

struct trial {
    const char *subject;
    int port;
    size_t bytes; /* 0: it only connects */
};

static void *try_new_connections(void *argument)
{
    const struct trial *trial = argument;
    for (;; sleep_ms(ROUND_MS)) {
        int fd;
        const char *result = dial(trial->port, &fd);
        const int64_t before_us = clock_us(CLOCK_MONOTONIC);
        if (result == NULL) {
            result = trial->bytes > 0 ? ask(fd, trial->bytes) : "ok";
        }
        say("%s %s", trial->subject, result);
        say("%s-ms %lld", trial->subject,
            (long long)(clock_us(CLOCK_MONOTONIC) - before_us) / 1000);
        close(fd);
    }
    return NULL;
}

/* Keeps one connection for as long as it is not closed, and never opens another. */
static void *try_old_connection(void *unused)
{
    int fd;
    while (dial(PORT, &fd) != NULL) {
        close(fd);
        sleep_ms(10);
    }
    for (const char *result = "ok";; sleep_ms(ROUND_MS)) {
        result = strcmp(result, "closed") == 0 ? result : ask(fd, 1);
        say("old %s", result);
    }
    return unused;
}

void observe_connections(const char *list)
{
    static int ports[] = {PORT, SECOND_PORT};
    static struct trial trials[] = {{"new", PORT, 1},
                                    {"large", PORT, LARGE_BYTES},
                                    {"second-port", SECOND_PORT, 1},
                                    {"client-port", 2379, 0}};
    read_peers(list);
    start_thread(serve, &ports[0]);
    start_thread(serve, &ports[1]);
    start_thread(try_old_connection, NULL);
    for (size_t i = 0; i < sizeof(trials) / sizeof(trials[0]); i++) {
        start_thread(try_new_connections, &trials[i]);
    }
}
