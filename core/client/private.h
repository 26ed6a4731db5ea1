/* Types and functions shared by the files of the client. */
#ifndef CLIENT_PRIVATE_H
#define CLIENT_PRIVATE_H

#include "base/rng.h"
#include "base/url.h"
#include "client/client.h"
#include "grpc/client.h"

/*                 dial            SETTINGS
 *   WAITING ------------> DIALING ---------> READY
 *      ^  back-off           |                 | GOAWAY, reset, keep-alive: dial at once
 *      +---------------------+                 +---> DIALING
 *           failed
 *
 * With BALANCER_SINGLE, an endpoint is also WAITING without a timer while another one is in use,
 * and with one until it no longer counts as unhealthy.
 */
enum endpoint_state {
    ENDPOINT_WAITING,
    ENDPOINT_DIALING,
    ENDPOINT_READY,
};

struct endpoint {
    struct client *client;
    char *name; /* the endpoint as the user gave it */
    struct url url;
    bool valid; /* the endpoint could be parsed, and `url` is set */
    /* Reason why the last connection failed, if it is a permanent one, such as a refused
     * certificate; else NULL. */
    const char *trouble;
    int failed; /* error of the last attempt to connect; 0: none has failed yet */
    enum endpoint_state state;
    uint32_t failures; /* number of failed attempts to connect in a row */
    struct conn *conn; /* connection of the endpoint in the states DIALING and READY; else NULL */
    struct env_timer timer;
    /* End of the time for which the endpoint counts as unhealthy; only with BALANCER_SINGLE. */
    int64_t unhealthy_ns;
};

/* One connection. It may outlive its use by the endpoint: after a GOAWAY it stays until its open
 * calls have finished, and after its end until its stream is closed. */
struct conn {
    struct client *client;
    /* Endpoint that uses the connection; NULL: no endpoint uses it any more. */
    struct endpoint *endpoint;
    struct env_stream stream;
    struct grpc_client *grpc; /* made when the stream is open; NULL before */
    struct env_timer timer;   /* time limit for connecting, then for the keep-alive */
    struct list link;
    struct buf out;
    int64_t dialled_ns;
    int64_t started_ns; /* time at which the last call was started */
    int64_t read_ns;    /* time at which bytes were last received */
    bool pinged;        /* a ping was sent, and no bytes were received since then */
    bool busy;          /* a function of the gRPC session is running, so none may be called */
    bool paused;        /* reading is stopped, so no answer to a ping can be expected */
    bool closing;
};

struct login {
    char *user; /* name of the user; NULL: the client does not log in */
    char *password;
    int64_t timeout_ns; /* time limit of a login; 0: none */
    struct buf token;   /* token of the last login; empty: there was none */
    uint32_t number;    /* number of logins that have ended */
    bool running;
    bool needless; /* authentication is not enabled, as the server has answered to the last login */
    struct client_call call;
};

struct client {
    struct env *env;
    struct mem *mem;
    struct env_tls *tls;
    struct endpoint *endpoints;
    size_t endpoint_count;
    const struct balancer *balancer;
    size_t next; /* index of the endpoint for the next call (round robin) */
    /* The endpoint that gets all calls; NULL: none is ready, or the balancer is round robin. */
    struct endpoint *pinned;
    int64_t keepalive_time_ns;
    int64_t keepalive_timeout_ns;
    const char *user_agent;
    uint32_t window_bytes;
    struct rng backoff_rng;
    struct rng retry_rng;
    struct rng pin_rng;
    struct list conns;
    struct list queued; /* calls that wait for a connection, oldest first */
    struct list others; /* calls that are open or wait for a retry */
    struct login login;
    bool closing;
    void (*closed)(void *data);
    void *closed_data;
    struct env_timer closed_timer;
};

/* Defined in conn.c. */
struct conn *client_conn_dial(struct endpoint *endpoint);
/* Sends a call on this connection. Returns ERR_CONN_CLOSED if the connection accepts no calls. */
int client_conn_start(struct conn *conn, struct client_call *call) MUST_CHECK;
/* Sends the output of the gRPC session, and closes the connection if it is not needed any more.
 * Does nothing inside an event of the session: the function that has called into the session
 * flushes afterwards. */
void client_conn_flush(struct conn *conn);
void client_conn_pause(struct conn *conn, bool on);
/* Closes the connection: ends its calls and informs its endpoint. The struct is freed in a later
 * turn. */
void client_conn_close(struct conn *conn);

/* Defined in endpoint.c. */
void endpoint_dial(struct endpoint *endpoint);
void endpoint_ready(struct endpoint *endpoint);
/* Called when the endpoint's connection was lost, could not be opened, or accepts no more calls. */
void endpoint_lost(struct endpoint *endpoint);
/* Makes the endpoint give up its connection, if it has one, and any attempt to connect. Calls that
 * are open on the connection may finish. */
void endpoint_leave(struct endpoint *endpoint);
/* Appends why no endpoint is ready, if an endpoint has a permanent reason, such as a refused
 * certificate. */
void client_explain(const struct client *client, struct buf *text);
/* Frees a closed client after its last connection. */
void client_maybe_free(struct client *client);

/* The rules of a balancer, defined in balancer.c. A callback that is NULL does nothing. */
struct balancer {
    const char *name;
    /* Returns the endpoint for the next call, or NULL if none is ready. */
    struct endpoint *(*pick)(struct client *client);
    void (*ready)(struct endpoint *endpoint);
    /* Called when a ready connection was lost. The balancer decides which endpoints connect
     * again. */
    void (*lost)(struct endpoint *endpoint);
    /* Called when a call on the endpoint's connection has ended with a status for which
     * policy_is_unhealthy returns true. */
    void (*failed)(struct endpoint *endpoint);
};

extern const struct balancer client_balancers[BALANCERS];

/* Defined in call.c. */
extern const struct grpc_rpc_events call_events;
extern const struct grpc_rpc_events stream_events; /* events of calls whose `message` is set */
/* Sends queued calls while there is a ready connection. */
void calls_send(struct client *client);
void calls_cancel_all(struct client *client);
/* Ends all queued calls with this error, because the client could not log in. */
void calls_refuse(struct client *client, enum grpc_status status, struct slice text);

/* Defined in login.c. */
void login_init(struct client *client, const struct client_config *config);
void login_fini(struct client *client);
/* Returns the login call for which all other calls have to wait, and starts it if necessary.
 * Returns NULL if no login is needed, so that the other calls can be sent. */
struct client_call *login_first(struct client *client);
/* Returns true if the call has failed for lack of a valid token, and may be sent again after
 * another login. */
bool login_again(struct client_call *call, enum grpc_status status, struct slice text);

#endif
