/* MemberPromote. The leader decides, because only it knows how far a learner's log has come. Any
 * other member forwards the request over its link to the leader (etcd: POST /members/promote/ID on
 * the leader's peer port). The records, with the sizes of their fields in bytes:
 *
 *   ask     RECORD_ASK, token 8, member 8
 *   answer  RECORD_ANSWER, token 8, error 4, then, if error is 0, the new member list
 *
 * If the request or its answer is lost, the member asks again when there is another leader, until
 * the deadline of the call. */
#include "base/assert.h"
#include "base/probe.h"
#include "links/links.h"
#include "log/consensus.h"
#include "node.h"
#include "rpc/rpc.h"

struct ask {
    struct pending pending;
    uint64_t token;
    member_id_t member;
};

/* Decides, as the leader, whether the member is promoted: proposes the promotion or reports an
 * error. call is NULL if another member, `asker`, has forwarded the request. For an automatic
 * promotion call is NULL and asker 0. */
static void promote_local(struct server *server, struct grpc_call *call, member_id_t member,
                          member_id_t asker, uint64_t token)
{
    struct membership_link links[MEMBERS_MAX];
    struct membership_view view;
    struct membership_change change;
    struct raft_progress progress = {0};
    bool tracked = raft_progress(server->raft, member, &progress);
    members_view(server, links, &view);
    int rv = membership_may_promote(&server->members, &view, tracked, progress.match,
                                    raft_durable(server->raft));
    if (rv == 0 && progress.learner && progress.needs_snapshot) {
        /* Nine tenths of a long log are no proof that the learner can load the present keys. */
        PROBE("server.promotion_awaits_snapshot");
        rv = ERR_ETCD_LEARNER_NOT_READY;
    }
    if (rv == 0 && member == 0) {
        rv = ERR_ETCD_MEMBER_NOT_FOUND;
    }
    membership_plan_promote(member, &change);
    struct request *request = request_new(server, ENTRY_CONF, call);
    request->own = false;
    request->asker = asker;
    request->asker_token = token;
    request->member = member;
    if (rv != 0) {
        rpc_fail(request, rv);
        request_free(request);
        return;
    }
    int64_t deadline_ns = call != NULL
                              ? grpc_call_deadline_ns(call)
                              : env_now_ns(server->env) + server_request_timeout_ns(server);
    cluster_propose(request, &change, deadline_ns);
}

void promote_own(struct server *server, member_id_t member)
{
    promote_local(server, NULL, member, 0, 0);
}

static void end_ask(struct pending *pending, int err)
{
    (void)err;
    mem_free(pending->server->env->mem, container_of(pending, struct ask, pending));
}

static int ask_expired(struct pending *pending)
{
    /* etcd waits for a leader first, so its error depends on whether it found one. */
    return pending->server->leader == 0 ? ERR_ETCD_NO_LEADER : ERR_ETCD_TIMEOUT;
}

static void ask_leader(struct ask *ask)
{
    struct server *server = ask->pending.server;
    struct buf record;
    if (server->leader == 0) {
        return;
    }
    buf_init(&record, server->env->mem);
    buf_add_u8(&record, RECORD_ASK);
    buf_add_u64(&record, ask->token);
    buf_add_u64(&record, ask->member);
    if (peers_send(&server->peers, server->leader, buf_slice(&record)) != 0) {
        PROBE("server.ask_not_sent");
    }
    buf_fini(&record);
}

static void ask_leader_changed(struct pending *pending)
{
    struct ask *ask = container_of(pending, struct ask, pending);
    if (consensus_is_leader(pending->server)) {
        struct server *server = pending->server;
        member_id_t member = ask->member;
        promote_local(server, pending_take(pending), member, 0, 0);
    } else {
        ask_leader(ask);
    }
}

static const struct pending_hooks ask_hooks = {
    .end = end_ask, .expired = ask_expired, .leader_changed = ask_leader_changed};

void promote_begin(struct grpc_call *call, member_id_t member)
{
    struct server *server = rpc_server(call);
    if (server->phase >= SERVER_REMOVED) {
        port_call_err(call, ERR_ETCD_STOPPED);
        return;
    }
    if (consensus_is_leader(server)) {
        promote_local(server, call, member, 0, 0);
        return;
    }
    struct ask *ask = mem_zalloc(server->env->mem, 1, sizeof(*ask));
    ask->token = server_token(server);
    ask->member = member;
    pending_begin(&ask->pending, &ask_hooks, call);
    pending_set_deadline(&ask->pending, rpc_deadline_ns(call, server_request_timeout_ns(server)));
    ask_leader(ask);
}

static struct ask *find_ask(struct server *server, uint64_t token)
{
    list_each (it, &server->pending) {
        struct pending *pending = container_of(it, struct pending, link);
        struct ask *ask = container_of(pending, struct ask, pending);
        if (pending->hooks == &ask_hooks && ask->token == token) {
            return ask;
        }
    }
    return NULL;
}

void promote_reply(struct request *request, int err)
{
    struct server *server = request->server;
    struct buf record;
    buf_init(&record, server->env->mem);
    buf_add_u8(&record, RECORD_ANSWER);
    buf_add_u64(&record, request->asker_token);
    buf_add_u32(&record, (uint32_t)-err);
    if (err == 0) {
        membership_encode(&server->members, &record);
    }
    if (peers_send(&server->peers, request->asker, buf_slice(&record)) != 0) {
        PROBE("server.answer_not_sent");
    }
    request->asker = 0;
    buf_fini(&record);
}

void promote_asked(struct server *server, member_id_t from, struct slice body)
{
    struct reader r = reader_of(body);
    uint64_t token = read_u64(&r);
    member_id_t member = read_u64(&r);
    if (r.failed || r.len > 0 || server->raft == NULL || !consensus_is_leader(server) ||
        server->phase != SERVER_RUNNING) {
        PROBE("server.ask_ignored");
        /* The member that forwarded the request sends it again when it knows the new leader. */
        return;
    }
    promote_local(server, NULL, member, from, token);
}

void promote_answered(struct server *server, struct slice body)
{
    struct reader r = reader_of(body);
    uint64_t token = read_u64(&r);
    uint32_t negated = read_u32(&r);
    struct ask *ask = r.failed ? NULL : find_ask(server, token);
    if (ask == NULL || negated > 1000) {
        return;
    }
    if (negated != 0) {
        pending_fail(&ask->pending, -(int)negated);
        return;
    }
    struct membership members;
    membership_init(&members, server->env->mem);
    int rv = membership_decode(&members, slice_of(r.ptr, r.len));
    if (rv != 0) {
        PROBE("server.answer_malformed");
        pending_fail(&ask->pending, rv);
    } else {
        cluster_respond(pending_take(&ask->pending), &members, 0);
    }
    membership_fini(&members);
}
