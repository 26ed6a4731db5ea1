/* The services Lock and Election, which etcd builds from its own API. Private to core/server.
 *
 *   inner.c        calls of this member's own services
 *   guard.c        transactions and ranges that both services need
 *   claim.c        the competition for a name: Lock, Campaign
 *   relay.c        calls that need one inner call
 *   lock.c         v3lockpb.Lock
 *   election.c     v3electionpb.Election
 *   observation.c  its stream Observe */
#ifndef SERVER_INNER_H
#define SERVER_INNER_H

#include "env/env.h"
#include "grpc/local.h"
#include "pb/pb.h"
#include "pending.h"

/* A call of this member's own services, made for the client of another call and with its
 * permissions. The owner sets `answered` and `payer`, zeroes the rest, and cancels the call before
 * it frees the struct. */
struct inner {
    /* Called with each message of the answer, borrowed, and with NULL when the call has ended.
     * Never called within inner_begin. May begin another call, and may free the struct. */
    void (*answered)(struct inner *inner, const ProtobufCMessage *message);
    /* The client's call, which waits for memory before a large message; its hook `granted` calls
     * inner_continue. NULL: no message waits. */
    struct pending *payer;

    /* Private fields, which only inner.c uses. */
    struct env *env;
    struct grpc_local *local;
    const ProtobufCMethodDescriptor *method;
    struct grpc_metadata token;
    struct env_timer ready;
    bool paused;
};

/* The client for which a call is made. */
struct inner_client {
    struct server *server;
    void *ctx; /* the client's connection */
    int64_t deadline_ns;
    bool known;         /* the client has sent a token */
    struct slice token; /* borrowed until the call has ended */
};

/* Begins a call of etcdserverpb.SERVICE/METHOD with this request, for a client that is not served
 * by another call. Cancels the previous one. */
void inner_begin_for(struct inner *inner, const struct inner_client *client,
                     const ProtobufCServiceDescriptor *service, const char *method,
                     const ProtobufCMessage *request);
/* Like inner_begin_for, for the client of another call. */
void inner_begin(struct inner *inner, struct grpc_call *client,
                 const ProtobufCServiceDescriptor *service, const char *method,
                 const ProtobufCMessage *request);
/* While a call is paused, `answered` is not called, and its method waits as for a slow client. The
 * pause also applies to later calls with this struct. */
void inner_pause(struct inner *inner, bool paused);
void inner_continue(struct inner *inner);
void inner_cancel(struct inner *inner);
/* Returns true if the inner call, which has ended, has failed with this error. */
bool inner_failed_with(const struct inner *inner, int err);
/* Ends the client's call with the error of the inner call, which has ended. */
void inner_fail(struct inner *inner, struct pending *pending);

#endif
