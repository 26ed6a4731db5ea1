/* The supervisor's side of the program's TCP sockets. */
#ifndef NATIVE_SOCKET_H
#define NATIVE_SOCKET_H

#include "impl.h"

/* A stream of env, or a connection to a server that the simulator provides. */
struct connection {
    struct native *native;
    int64_t id;       /* of the stub's socket; 0: the program has not accepted it, or closed it */
    struct list link; /* in native->connections, or in the queue of its listener */
    int64_t serial;   /* of its STUB_INCOMING */
    bool resets;      /* at its close, by SO_LINGER */
    struct env_stream stream;
    struct native_connection tapped;
    bool has_begun;                    /* it has carried bytes */
    struct tls_connection *tls;        /* NULL: it has no TLS, or the tap does not read it */
    struct buf plaintext;              /* scratch space for that */
    struct rafthttp_filter *filter;    /* of the received bytes; NULL until it is needed */
    struct env_timer release;          /* for the next message that it has delayed */
    struct interception *interception; /* NULL: the tap does not intercept its bytes */
    bool is_local;                     /* it leads to the name server, or to `control` */
    bool is_channel;                   /* it is local, and that of an agent */
    struct control *control;           /* NULL: none */
    struct buf queries;                /* that the name server has not answered */
    struct env_timer timer; /* for its next answer, or for a connect or close that waits */
    /* Received bytes: the program has read the first `read`, the stub has the next `passed`. */
    struct buf received;
    size_t read;
    size_t passed;
    bool is_paused;    /* the stream is not read, because `received` is full */
    bool has_eof;      /* which the stub has yet to learn */
    int error;         /* a negative errno with which the stream has failed; 0: none */
    bool told_error;   /* to the stub */
    size_t uncredited; /* the part of STUB_SOCKET_BYTES that the stub may not write */
    bool is_limited;   /* by net_send_room */
};

struct connection *connection_new(struct native *native);
/* Makes it the stub's socket with this ID. */
void connection_adopt(struct connection *connection, int64_t id);
/* `args` are those of STUB_CONNECT. */
void connection_open(struct connection *connection, const int64_t *args);
void connection_write(struct connection *connection, struct slice bytes);
/* Tells the stub the room in the send buffer, if faults of links limit it or have limited it. */
void connection_limit_writes(struct connection *connection);
/* The program has read `len` bytes. */
void connection_read(struct connection *connection, size_t len);
/* The program sends no more. */
void connection_shut(struct connection *connection);
/* `args` are those of STUB_TCP_OPTIONS. */
void connection_set_options(struct connection *connection, const int64_t *args);
/* Closes it as soon as the written bytes are sent, and frees it then. */
void connection_close(struct connection *connection);
/* Gives the stub as many bytes as it has room for, and after the last the end of the stream. */
void connection_pass_on(struct connection *connection);

/* contents.c */
/* Shows the tap the bytes that the program writes or reads. */
void contents_show(struct connection *connection, bool written, struct slice bytes);
/* Appends the bytes that have arrived to `received`, except messages that a fault hits. */
void contents_receive(struct connection *connection, struct slice bytes);
/* Appends the delayed messages that are due at this time. */
void contents_release(struct connection *connection, int64_t due_ns);
/* Tells the tap of `unread_ns`. */
void contents_note_backlog(struct connection *connection);
/* These tell the tap that the other side has accepted the connection, and that it has ended. */
void contents_open(struct connection *connection);
void contents_end(struct connection *connection);
void contents_free(struct connection *connection);
/* Receives STUB_SECRET. */
void contents_take_secret(struct native *native, const struct stub_message *message);

/* interception.c. The other functions do nothing unless the first has begun an interception. */
void interception_begin(struct connection *connection, struct native_tap *tap);
/* To be called before the bytes are given to the network. It may set `error`. */
void interception_write(struct connection *connection, struct slice bytes);
/* To be called after the bytes were appended to `received`. It may take them back, and set `error`.
 */
void interception_receive(struct connection *connection, struct slice bytes);
/* To be called when `has_eof` or `error` has been set. */
void interception_note_end(struct connection *connection);
/* Returns how many bytes at the end of `received` the program must not get yet. */
size_t interception_withheld(const struct connection *connection);
bool interception_holds(const struct connection *connection);
void interception_stop(struct connection *connection);
void interception_free(struct connection *connection);

/* channel.c */
void channel_open(struct connection *connection);
void channel_write(struct connection *connection, struct slice bytes);
void channel_note_missed_host(struct native *native, const char *name, uint16_t port);
void channel_end(struct connection *connection);

/* control.c */
#define CONTROL_PORT 61379
void control_open(struct connection *connection);
void control_write(struct connection *connection, struct slice bytes);
void control_free(struct connection *connection);

#endif
