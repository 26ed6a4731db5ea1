/* TCP sockets. Each is a stream or a listener of the supervisor; no real socket exists. The stub
 * holds what the program has not read yet, and knows enough to answer most calls alone. */
#ifndef STUB_TCP_H
#define STUB_TCP_H

#include "parts.h"

#define OPTIONS_MAX 12

struct endpoint {
    uint32_t address;
    uint16_t port; /* 0: none yet */
};

enum socket_state {
    SOCKET_NEW,
    SOCKET_LISTENS,
    SOCKET_CONNECTS,
    SOCKET_OPEN,
    SOCKET_BROKEN
};

struct socket {
    struct file *file; /* NULL: it is closed */
    int64_t id;
    enum socket_state state;
    bool is_datagram;
    bool is_known; /* to the supervisor */
    bool has_eof;  /* the peer sends no more */
    bool is_shut;  /* the program sends no more */
    int error;     /* negative; 0: none, or the program has got it */
    /* The options SO_KEEPALIVE, TCP_KEEPIDLE and TCP_KEEPINTVL; 0: not set. */
    int keeps_alive;
    int idle_s;
    int interval_s;
    int64_t read_timeout_ns; /* 0: none */
    int64_t write_timeout_ns;
    struct kept_option {
        int level;
        int name; /* 0: the entry is free */
        int value;
    } options[OPTIONS_MAX];
    struct endpoint local;
    struct endpoint remote;
    size_t unsent; /* bytes written for which no STUB_CREDIT has come */
    /* The bytes that have arrived. For a listener, a struct endpoint for each new connection. */
    struct queue unread;
};

/* `flags` are SOCK_NONBLOCK and SOCK_CLOEXEC. Returns the descriptor. */
long tcp_open(int flags);
/* Returns NULL if the file is NULL or no TCP socket. */
struct socket *tcp_socket_of(const struct file *file);
long tcp_bind(struct socket *socket, struct endpoint local);
long tcp_listen(struct socket *socket);
long tcp_connect(struct socket *socket, struct endpoint remote);
long tcp_accept(struct socket *listener, int flags);
/* `flags` are those of recv and send. */
long tcp_read(struct socket *socket, const struct iovec *parts, int count, int flags);
long tcp_write(struct socket *socket, const struct iovec *parts, int count, int flags);
long tcp_shut(struct socket *socket, int how);
/* Returns the socket's error and clears it. */
int tcp_take_error(struct socket *socket);
struct stub_message *tcp_post(struct socket *socket, enum stub_kind kind, size_t len);
/* Tells the supervisor the options of keep-alive. */
void tcp_post_probes(struct socket *socket);
/* The two halves of a connect: choosing the addresses, and telling the supervisor. */
void tcp_set_remote(struct socket *socket, struct endpoint remote);
void tcp_post_connect(struct socket *socket);

/* datagrams.c */
long datagram_connect(struct socket *socket, struct endpoint remote);
long datagram_write(struct socket *socket, const struct iovec *parts, int count);
long datagram_read(struct socket *socket, const struct iovec *parts, int count, int flags);

#endif
