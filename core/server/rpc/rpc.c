/* Functions that all services share. */
#include "rpc/rpc.h"
#include "auth/access.h"
#include "base/assert.h"
#include "base/fmt.h"
#include "base/probe.h"
#include "links/links.h"
#include "node.h"
#include "observe.h"

const struct grpc_service *const rpc_services[] = {&rpc_kv,     &rpc_cluster, &rpc_maintenance,
                                                   &rpc_health, &rpc_watch,   &rpc_lease,
                                                   &rpc_auth,   &rpc_lock,    &rpc_election};
const size_t rpc_service_count = sizeof(rpc_services) / sizeof(rpc_services[0]);

struct server *rpc_server(struct grpc_call *call)
{
    return port_of_call(call)->data;
}

/* The most memory that protobuf-c needs for a compare or an operation without its keys and values,
 * and for each byte of one. The second must not exceed the limit for entries (log/txn.c). */
#define PART_BYTES          320
#define PART_BYTES_PER_BYTE 56

uint64_t rpc_txn_parts_max(const struct server *server)
{
    return (uint64_t)server->config.txn_ops_max * MVCC_TXN_OPS_FACTOR;
}

int rpc_unpack_bytes(const struct server *server, const ProtobufCMessageDescriptor *type,
                     struct slice bytes, ProtobufCMessage **message)
{
    struct pb_limits limits = pb_limits_request;
    bool is_txn = type == &etcdserverpb__txn_request__descriptor;
    if (is_txn) {
        uint64_t by_parts = rpc_txn_parts_max(server) * PART_BYTES;
        uint64_t by_length = (uint64_t)bytes.len * PART_BYTES_PER_BYTE;
        limits.bytes_base += (uint32_t)(by_parts < by_length ? by_parts : by_length);
        limits.fields_max = UINT32_MAX;
    }
    int rv = pb_unpack(server->env->mem, type, bytes, &limits, message);
    return rv != ERR_LIMIT ? rv : is_txn ? ERR_ETCD_TOO_MANY_OPS : ERR_ETCD_TOO_LARGE;
}

ProtobufCMessage *rpc_unpack(struct grpc_call *call, const ProtobufCMessageDescriptor *type,
                             struct slice message)
{
    struct server *server = rpc_server(call);
    ProtobufCMessage *unpacked = NULL;
    int rv = rpc_unpack_bytes(server, type, message, &unpacked);
    if (rv != 0) {
        PROBE("server.request_malformed");
        port_call_err(call, rv);
        return NULL;
    }
    if (rpc_refused_without_leader(call) || !access_admits(call, unpacked, message)) {
        pb_free(server->env->mem, unpacked);
        return NULL;
    }
    return unpacked;
}

void rpc_send(struct grpc_call *call, const ProtobufCMessage *message)
{
    size_t size = pb_packed_size(message);
    uint8_t *room = port_call_reserve(call, size);
    size_t packed = protobuf_c_message_pack(message, room);
    ASSERT(packed == size);
}

void rpc_answer(struct grpc_call *call, const ProtobufCMessage *message)
{
    rpc_send(call, message);
    port_call_ok(call);
}

void rpc_header(const struct server *server, Etcdserverpb__ResponseHeader *header)
{
    etcdserverpb__response_header__init(header);
    header->cluster_id = server->cluster_id;
    header->member_id = server->id;
    header->revision = mvcc_revision(server->mvcc);
    header->raft_term = server->applied_term;
}

uint64_t rpc_client_minor(struct grpc_call *call)
{
    struct slice version;
    uint64_t minor = 0;
    bool declared = grpc_call_metadata(call, "client-api-version", &version) &&
                    slice_eq_str(slice_cut(&version, '.'), "3") &&
                    slice_to_u64(version, &minor) == 0;
    return declared ? minor : 0;
}

bool rpc_takes_newer_fields(struct grpc_call *call)
{
    return rpc_client_minor(call) != 4;
}

int64_t rpc_deadline_ns(struct grpc_call *call, int64_t limit_ns)
{
    int64_t client = grpc_call_deadline_ns(call);
    if (limit_ns == INT64_MAX) {
        return client;
    }
    int64_t limit = env_now_ns(rpc_server(call)->env) + limit_ns;
    return client < limit ? client : limit;
}

bool rpc_refused_by_learner(struct grpc_call *call)
{
    if (!members_is_learner(rpc_server(call))) {
        return false;
    }
    /* A client retries a write on another endpoint only after the status of its own version of
     * etcd. It reopens a stream only after Unavailable. */
    if (rpc_client_minor(call) >= 6 && !grpc_call_method(call)->server_streams) {
        port_call_finish(call, GRPC_FAILED_PRECONDITION, slice_str(err_text(ERR_ETCD_LEARNER_RPC)));
    } else {
        port_call_err(call, ERR_ETCD_LEARNER_RPC);
    }
    return true;
}

bool rpc_needs_leader(struct grpc_call *call)
{
    struct slice wanted;
    return grpc_call_metadata(call, "hasleader", &wanted) && slice_eq_str(wanted, "true");
}

bool rpc_refused_without_leader(struct grpc_call *call)
{
    if (rpc_server(call)->leader != 0 || !rpc_needs_leader(call)) {
        return false;
    }
    PROBE("server.leader_required");
    port_call_err(call, ERR_ETCD_NO_LEADER);
    return true;
}

void rpc_fail(struct request *request, int err)
{
    if (request->call != NULL) {
        observe_answer(request->server, request->head.seq, (int)err_grpc(err));
        struct grpc_call *call = request->call;
        request->call = NULL;
        port_call_err(call, err);
    } else if (request->asker != 0) {
        promote_reply(request, err);
    }
}

void rpc_fail_at_limit(struct request *request, int err, uint64_t limit, const char *what)
{
    struct grpc_call *call = request->call;
    char text[160];
    if (call != NULL) {
        fmt(text, sizeof(text), "%s: at most %llu %s", err_text(err), (unsigned long long)limit,
            what);
        observe_answer(request->server, request->head.seq, (int)err_grpc(err));
        request->call = NULL;
        port_call_finish(call, err_grpc(err), slice_str(text));
    }
}

void rpc_fail_too_long(struct grpc_call *call, uint64_t bytes)
{
    char text[96];
    size_t len =
        fmt(text, sizeof(text), "grpc: trying to send message larger than max (%llu vs. %d)",
            (unsigned long long)bytes, RPC_MESSAGE_MAX);
    port_call_finish(call, GRPC_RESOURCE_EXHAUSTED, slice_of(text, len));
}

struct grpc_call *rpc_take_call(struct request *request, int err)
{
    struct grpc_call *call = request->call;
    if (call != NULL && err != 0) {
        rpc_fail(request, err);
        return NULL;
    }
    if (call != NULL) {
        observe_answer(request->server, request->head.seq, GRPC_OK);
    }
    request->call = NULL;
    return call;
}
