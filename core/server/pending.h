/* Calls that cannot be answered at once, and streams. All of them share one type, so that a new RPC
 * needs no code in other files. Private to core/server.
 *
 * An RPC puts a `struct pending` into a struct of its own and calls pending_begin. From then on the
 * hooks report what happens to the call, until it ends in exactly one of four ways, each of which
 * calls `end`:
 *
 *   pending_take    the RPC answers the call
 *   pending_fail    the RPC ends the call with an error
 *   the client cancels the call or disconnects
 *   the server stops
 *
 * The method's row in the table of its service has `.canceled = rpc_canceled`, and `.drained =
 * rpc_drained` if it uses the hook `drained`. A stream begins in the row's `start` and finds its
 * struct with pending_of when a message arrives (`message`) or the client has sent its last one
 * (`half_closed`). It may send with port_call_send at any time. It must check grpc_call_pending,
 * the number of unsent bytes, so that a slow client does not cost unlimited memory.
 *
 * A state that several calls share, and work at the end of a turn, belong to a feature (feature.h).
 *
 * Calls that only wait for the log are requests (request.h); reads wait for a round (read.h). A
 * call belongs to one of them at a time: pending_begin may follow a request that was applied, and a
 * request may follow pending_take. */
#ifndef SERVER_PENDING_H
#define SERVER_PENDING_H

#include "base/list.h"
#include "env/env.h"
#include "http/budget.h"

struct grpc_call;
struct pending;
struct server;

/* Only `end` is required. A hook may end any pending call and begin new ones. */
struct pending_hooks {
    /* Frees the struct that contains the pending call. err: 0 if the RPC took the call, otherwise
     * the reason of the end, such as ERR_CANCELED (the client is gone) or ERR_ETCD_STOPPED. */
    void (*end)(struct pending *pending, int err);
    /* The deadline has passed. Returns the error that ends the call. 0: the call continues. */
    int (*expired)(struct pending *pending);
    /* The client has read everything that was sent. */
    void (*drained)(struct pending *pending);
    /* The memory for which pending_has_memory has asked is there. */
    void (*granted)(struct pending *pending);
    /* server->leader has changed. It is 0 while there is no leader. */
    void (*leader_changed)(struct pending *pending);
    /* A transfer of leadership from this member has failed. */
    void (*transfer_failed)(struct pending *pending, int err);
};

struct pending {
    struct list link; /* link in server->pending, in the order of pending_begin */
    const struct pending_hooks *hooks;
    struct server *server;
    struct grpc_call *call;
    struct env_timer timer;
    struct budget_ticket ticket;
    bool is_unused; /* see pending_set_unused */
};

/* Makes the call pending: `hooks` are called for its events until it ends. */
void pending_begin(struct pending *pending, const struct pending_hooks *hooks,
                   struct grpc_call *call);
/* A stream is unused from its start until its first request. It is in no client's history then, so
 * the member does not report it to its observer. */
void pending_set_unused(struct pending *pending, bool is_unused);
/* Sets or moves the deadline. INT64_MAX: none. */
void pending_set_deadline(struct pending *pending, int64_t deadline_ns);
/* Returns the size up to which an answer need not ask for memory. */
size_t pending_room(const struct pending *pending);
/* True if the call may make an answer of this size as a whole. Otherwise it waits for the hook
 * `granted`, after which the result is true for any size. The call has the memory until it ends, or
 * until pending_return_memory; what it has sent then counts as unread. */
bool pending_has_memory(struct pending *pending, size_t bytes);
void pending_return_memory(struct pending *pending);
/* Calls `end` and returns the call, which the caller answers or passes on. */
struct grpc_call *pending_take(struct pending *pending);
/* Calls `end` and ends the call with the error. */
void pending_fail(struct pending *pending, int err);
/* Returns the struct pending of the call, or NULL if the call is not pending. */
struct pending *pending_of(struct grpc_call *call);

/* Handlers of gRPC events, for the method tables. rpc_canceled also ends the call's request
 * (log/request.h), if it has one. */
void rpc_canceled(struct grpc_call *call);
void rpc_drained(struct grpc_call *call);

/* The server calls these functions, which notify all pending calls of the event. */
void pendings_leader_changed(struct server *server);
void pendings_transfer_failed(struct server *server, int err);
void pendings_fail(struct server *server, int err);

#endif
