/* What a client reports about its calls to the observer of its env (`struct observer`).
 *
 * A call consists of attempts. The events of one attempt are QUEUED; then SENT, unless the attempt
 * ends before a connection is ready; then the messages of a stream; then FINISHED or ABANDONED. If
 * the client repeats the call, QUEUED follows at once. A process that crashes reports no end. */
#ifndef CLIENT_EVENT_H
#define CLIENT_EVENT_H

#include "client/client.h"

enum client_event_kind {
    CLIENT_QUEUED,      /* an attempt waits for a connection; `bytes` is the request */
    CLIENT_SENT,        /* the attempt was passed to the connection to `endpoint` */
    CLIENT_MESSAGE_OUT, /* `bytes` is a further request of a stream */
    CLIENT_MESSAGE_IN,  /* `bytes` is a response of a stream */
    CLIENT_PAUSED,      /* the client stops reading the responses of a stream for a time */
    CLIENT_RESUMED,     /* it reads them, whether or not it had stopped */
    /* The server or the loss of the connection has ended the attempt. `bytes` is the response of a
     * unary call with GRPC_OK, or else the text of the status. */
    CLIENT_FINISHED,
    /* The client has ended the attempt, for example at its deadline. `bytes` is the reason. */
    CLIENT_ABANDONED,
    /* Not about a call: the program tells its observer `note`. The library never reports this. */
    CLIENT_NOTE,
};

/* All pointers are borrowed until the observer returns. */
struct client_event {
    enum client_event_kind kind;
    const void *call; /* identifies the call among those that are running */
    const struct client_method *method;
    struct slice bytes;
    bool repeated;             /* QUEUED: this is not the first attempt of the call */
    bool needs_leader;         /* QUEUED: only a member that knows a leader may serve the call */
    const char *endpoint;      /* SENT: the endpoint as the user gave it */
    const char *user;          /* SENT: the user whose token was sent; NULL: no token was sent */
    int64_t connection_age_ns; /* SENT: time since its connection was dialled */
    int64_t left_ns;           /* SENT: time until the deadline of the call; 0: not known */
    const void *login;         /* SENT with a user: `call` of the login that returned the token */
    enum grpc_status status;   /* FINISHED, ABANDONED */
    bool unprocessed;          /* FINISHED: the server has not looked at the request */
    /* The client library never sets these. */
    bool bare;          /* QUEUED: the program sends the call without the library, and only once */
    bool own_endpoints; /* QUEUED: the call is of a command, which has endpoints of its own */
    const void *connection; /* of an application: identifies it among those that are open */
    const void *note;       /* NOTE: its type is agreed between the program and the observer */
};

#endif
