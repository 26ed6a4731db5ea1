/* etcdserverpb.Maintenance: Status, MoveLeader, Downgrade. Hash and HashKV are in hashkv.c, Alarm
 * in alarm.c. */
#include "base/assert.h"
#include "base/probe.h"
#include "links/links.h"
#include "log/consensus.h"
#include "node.h"
#include "rpc/rpc.h"

/* A MoveLeader call that waits until its target leads. */
struct move {
    struct pending pending;
    member_id_t target;
};

/* Returns the size of all keys with their revisions and of the member list, in bytes. */
static int64_t bytes_in_use(const struct server *server)
{
    struct buf members;
    buf_init(&members, server->env->mem);
    membership_encode(&server->members, &members);
    int64_t bytes = (int64_t)mvcc_size(server->mvcc) + (int64_t)members.len;
    buf_fini(&members);
    return bytes;
}

static void status_message(struct grpc_call *call, struct slice bytes)
{
    struct server *server = rpc_server(call);
    ProtobufCMessage *message = rpc_unpack(call, &etcdserverpb__status_request__descriptor, bytes);
    if (message == NULL) {
        return;
    }
    pb_free(server->env->mem, message);
    Etcdserverpb__ResponseHeader header;
    Newerpb__StatusResponse response;
    Newerpb__DowngradeInfo no_downgrade;
    char *errors[1 + sizeof(server->alarms.at) / sizeof(server->alarms.at[0])];
    struct buf texts[1 + sizeof(server->alarms.at) / sizeof(server->alarms.at[0])];
    size_t alarms = server->alarms.count;
    rpc_header(server, &header);
    newerpb__status_response__init(&response);
    response.header = &header;
    response.version = pb_string(server->config.version);
    /* The quota limits this size. dbSize and dbSizeInUse are equal, because a compaction frees all
     * memory that is no longer in use. */
    response.dbsize = bytes_in_use(server);
    response.dbsizeinuse = response.dbsize;
    response.leader = server->leader;
    response.raftindex = server->commit;
    response.raftterm = server->applied_term;
    response.raftappliedindex = server->applied;
    response.islearner = members_is_learner(server);
    if (rpc_takes_newer_fields(call)) {
        uint64_t quota = server->config.quota_bytes;
        newerpb__downgrade_info__init(&no_downgrade);
        response.storageversion = pb_string(RPC_STORAGE_VERSION);
        response.dbsizequota = quota > 0 ? (int64_t)quota : -1;
        response.downgradeinfo = &no_downgrade;
    }
    response.errors = errors;
    if (server->leader == 0) {
        errors[response.n_errors++] = pb_string(err_text(ERR_ETCD_NO_LEADER));
    }
    for (size_t i = 0; i < alarms; i++) {
        buf_init(&texts[i], server->env->mem);
        alarm_write(&server->alarms.at[i], &texts[i]);
        errors[response.n_errors++] = pb_string(buf_cstr(&texts[i]));
    }
    rpc_answer(call, &response.base);
    for (size_t i = 0; i < alarms; i++) {
        buf_fini(&texts[i]);
    }
}

static void downgrade_message(struct grpc_call *call, struct slice bytes)
{
    (void)bytes;
    port_call_finish(
        call, GRPC_UNIMPLEMENTED,
        slice_str("quorated does not support Downgrade: restart each member with the "
                  "earlier release; --max-feature-level keeps the data readable for it"));
}

/* MoveLeader ----------------------------------------------------------------------------------- */

static void end_move(struct pending *pending, int err)
{
    (void)err;
    mem_free(pending->server->env->mem, container_of(pending, struct move, pending));
}

/* The answer has no header, as in etcd. */
static void answer_move(struct grpc_call *call)
{
    Etcdserverpb__MoveLeaderResponse response;
    etcdserverpb__move_leader_response__init(&response);
    rpc_answer(call, &response.base);
}

static int move_expired(struct pending *pending)
{
    (void)pending;
    return ERR_ETCD_TRANSFER_TIMEOUT;
}

static void move_leader_changed(struct pending *pending)
{
    struct server *server = pending->server;
    if (server->leader == container_of(pending, struct move, pending)->target) {
        answer_move(pending_take(pending));
    } else if (server->leader != 0) {
        pending_fail(pending, ERR_ETCD_TRANSFER_TIMEOUT);
    }
}

static void move_failed(struct pending *pending, int err)
{
    pending_fail(pending, err == ERR_CANCELED ? ERR_ETCD_TRANSFER_TIMEOUT : err);
}

static const struct pending_hooks move_hooks = {.end = end_move,
                                                .expired = move_expired,
                                                .leader_changed = move_leader_changed,
                                                .transfer_failed = move_failed};

static int check_move(const struct server *server, member_id_t target)
{
    const struct member *member = membership_find(&server->members, target);
    if (!consensus_is_leader(server)) {
        return ERR_ETCD_NOT_LEADER;
    }
    if (server->phase != SERVER_RUNNING) {
        return ERR_ETCD_STOPPED;
    }
    return member == NULL || member->is_learner ? ERR_ETCD_BAD_TRANSFEREE : 0;
}

static void move_message(struct grpc_call *call, struct slice bytes)
{
    struct server *server = rpc_server(call);
    if (rpc_refused_by_learner(call)) {
        return;
    }
    ProtobufCMessage *message =
        rpc_unpack(call, &etcdserverpb__move_leader_request__descriptor, bytes);
    if (message == NULL) {
        return;
    }
    member_id_t target = ((const Etcdserverpb__MoveLeaderRequest *)message)->targetid;
    pb_free(server->env->mem, message);
    int rv = check_move(server, target);
    if (rv != 0) {
        port_call_err(call, rv);
        return;
    }
    if (target == server->id) {
        answer_move(call);
        return;
    }
    struct move *move = mem_zalloc(server->env->mem, 1, sizeof(*move));
    move->target = target;
    pending_begin(&move->pending, &move_hooks, call);
    pending_set_deadline(&move->pending, rpc_deadline_ns(call, server_request_timeout_ns(server)));
    LOG(server->env, INFO, "leadership transfer starts", log_hex("from", server->id),
        log_hex("to", target));
    env_observe(server->env, &(struct obs_event){.kind = OBS_TRANSFER, .member = server->id});
    struct raft_event event = {.type = RAFT_EVENT_TRANSFER, .member = target};
    consensus_step(server, &event);
}

static const struct grpc_method methods[] = {
    {.name = "Status", .message = status_message},
    {.name = "Alarm", .message = alarm_message, .canceled = rpc_canceled},
    {.name = "MoveLeader", .message = move_message, .canceled = rpc_canceled},
    {.name = "Defragment", .message = defragment_message, .canceled = rpc_canceled},
    {.name = "Hash", .message = hash_message, .canceled = rpc_canceled},
    {.name = "HashKV", .message = hashkv_message, .canceled = rpc_canceled},
    {.name = "Snapshot",
     .server_streams = true,
     .message = rpc_snapshot_message,
     .drained = rpc_drained,
     .canceled = rpc_canceled},
    {.name = "Downgrade", .message = downgrade_message},
};

const struct grpc_service rpc_maintenance = {"etcdserverpb.Maintenance", methods,
                                             sizeof(methods) / sizeof(methods[0])};
