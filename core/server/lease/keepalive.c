/* The stream LeaseKeepAlive. Each of its messages renews one lease. Any member accepts it.
 *
 * Clients send the renewals of all their leases without waiting for answers. At a limit, the stream
 * is read more slowly; it does not end. */
#include "auth/access.h"
#include "base/probe.h"
#include "lease/leases.h"
#include "log/consensus.h"
#include "rpc/rpc.h"

/* Number of unanswered renewals on a member, about 40 MB, from which on a stream is read only while
 * it has fewer than RENEWALS_OWN. */
#define RENEWALS_SHARED 131072
#define RENEWALS_OWN    16

struct keepalive {
    struct pending pending;
    struct list renewals;
    size_t count;
    bool half_closed;
    struct access_wait login;
};

struct renewal {
    struct list link;
    struct lease_ask ask;
    struct keepalive *stream;
    bool answered; /* the answer waits for those of earlier renewals */
    int64_t ttl;   /* time to live of the lease; 0: it does not exist */
};

static void free_renewal(struct renewal *renewal)
{
    list_remove(&renewal->link);
    renewal->stream->count--;
    leases_of(renewal->stream->pending.server)->renewals--;
    mem_free(renewal->stream->pending.server->env->mem, renewal);
}

static void end_stream(struct pending *pending, int err)
{
    struct keepalive *stream = container_of(pending, struct keepalive, pending);
    (void)err;
    while (!list_empty(&stream->renewals)) {
        struct renewal *renewal = container_of(stream->renewals.next, struct renewal, link);
        if (!renewal->answered) {
            lease_ask_cancel(&renewal->ask);
        }
        free_renewal(renewal);
    }
    list_remove(&stream->login.link);
    mem_free(pending->server->env->mem, stream);
}

static void leader_changed(struct pending *pending)
{
    if (rpc_needs_leader(pending->call)) {
        PROBE("server.keepalive_without_leader");
        pending_fail(pending, ERR_ETCD_NO_LEADER);
    }
}

static int login_expired(struct pending *pending)
{
    (void)pending;
    return ERR_ETCD_AUTH_TOKEN;
}

static const struct pending_hooks stream_hooks = {
    .end = end_stream, .expired = login_expired, .leader_changed = leader_changed};

static void finish_if_done(struct keepalive *stream)
{
    if (stream->half_closed && stream->count == 0) {
        port_call_ok(pending_take(&stream->pending));
    }
}

/* Sends answers in the order of the requests, as etcd does. The leader's may arrive in another. */
static void send_answers(struct keepalive *stream)
{
    while (!list_empty(&stream->renewals)) {
        struct renewal *renewal = container_of(stream->renewals.next, struct renewal, link);
        if (!renewal->answered) {
            return;
        }
        Etcdserverpb__ResponseHeader header;
        Etcdserverpb__LeaseKeepAliveResponse response;
        rpc_header(stream->pending.server, &header);
        etcdserverpb__lease_keep_alive_response__init(&response);
        response.header = &header;
        response.id = renewal->ask.id;
        response.ttl = renewal->ttl;
        free_renewal(renewal);
        rpc_send(stream->pending.call, &response.base);
    }
}

static void answered(struct lease_ask *ask, int err, const struct lease_facts *facts)
{
    struct renewal *renewal = container_of(ask, struct renewal, ask);
    struct keepalive *stream = renewal->stream;
    renewal->answered = true;
    if (err != 0) {
        pending_fail(&stream->pending, err);
        return;
    }
    renewal->ttl = facts->granted;
    send_answers(stream);
    finish_if_done(stream);
}

/* Begins a renewal. The stream may have ended when this returns. */
static void renew(struct keepalive *stream, int64_t lease)
{
    struct server *server = stream->pending.server;
    struct auth_who who = {0};
    /* With --auth-strict=false it is enough to know the ID of the lease: Patroni renews with a
     * token that has expired, and `etcd grpc-proxy` without any. */
    int rv = server->config.auth_strict ? access_user(stream->pending.call, &who) : 0;
    if (rv != 0) {
        pending_fail(&stream->pending, rv);
        return;
    }
    struct renewal *renewal = mem_zalloc(server->env->mem, 1, sizeof(*renewal));
    renewal->stream = stream;
    renewal->ask.question = LEASE_RENEW;
    renewal->ask.id = lease;
    renewal->ask.answered = answered;
    list_push_back(&stream->renewals, &renewal->link);
    stream->count++;
    leases_of(server)->renewals++;
    lease_ask_for(server, &renewal->ask, &who,
                  env_now_ns(server->env) + server_request_timeout_ns(server));
}

static void login_known(struct access_wait *wait)
{
    struct keepalive *stream = container_of(wait, struct keepalive, login);
    pending_set_deadline(&stream->pending, INT64_MAX);
    port_call_resume(stream->pending.call);
}

/* True if this member has not applied the caller's login yet. Then login_known follows. */
static bool awaits_login(struct keepalive *stream)
{
    struct server *server = stream->pending.server;
    if (!list_empty(&stream->login.link)) {
        return true;
    }
    if (!server->config.auth_strict || !access_of(server)->store.enabled ||
        !access_must_wait(stream->pending.call, &stream->login)) {
        return false;
    }
    pending_set_deadline(&stream->pending,
                         env_now_ns(server->env) + server_request_timeout_ns(server));
    return true;
}

/* A stream that is held for its renewals or answers is asked again when its client has taken an
 * answer. */
bool lease_keepalive_ready(struct grpc_call *call)
{
    struct keepalive *stream = container_of(pending_of(call), struct keepalive, pending);
    bool room = stream->count < RENEWALS_OWN ||
                leases_of(stream->pending.server)->renewals < RENEWALS_SHARED;
    return room && grpc_call_pending(call) <= port_call_room(call) && !awaits_login(stream);
}

void lease_keepalive_start(struct grpc_call *call)
{
    struct server *server = rpc_server(call);
    if (rpc_refused_by_learner(call) || rpc_refused_without_leader(call)) {
        return;
    }
    struct keepalive *stream = mem_zalloc(server->env->mem, 1, sizeof(*stream));
    list_init(&stream->renewals);
    list_init(&stream->login.link);
    stream->login.ready = login_known;
    access_touch(call);
    pending_begin(&stream->pending, &stream_hooks, call);
    pending_set_unused(&stream->pending, true);
}

void lease_keepalive_message(struct grpc_call *call, struct slice bytes)
{
    struct server *server = rpc_server(call);
    struct keepalive *stream = container_of(pending_of(call), struct keepalive, pending);
    ProtobufCMessage *message = NULL;
    pending_set_unused(&stream->pending, false);
    int rv = rpc_unpack_bytes(server, &etcdserverpb__lease_keep_alive_request__descriptor, bytes,
                              &message);
    if (rv != 0) {
        pending_fail(&stream->pending, rv);
        return;
    }
    int64_t lease = ((const Etcdserverpb__LeaseKeepAliveRequest *)message)->id;
    pb_free(server->env->mem, message);
    renew(stream, lease);
}

void lease_keepalive_half_closed(struct grpc_call *call)
{
    struct keepalive *stream = container_of(pending_of(call), struct keepalive, pending);
    stream->half_closed = true;
    finish_if_done(stream);
}
