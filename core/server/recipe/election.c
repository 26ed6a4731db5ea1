/* The gRPC service v3electionpb.Election. */
#include "pb/election.pb-c.h"
#include "recipe/claim.h"
#include "recipe/observation.h"
#include "recipe/relay.h"
#include "rpc/rpc.h"

#define NO_LEADER_KEY "\"leader\" field must be provided"
#define NOT_LEADER    "election: not leader"

static void answer_campaign(struct grpc_call *call, const struct claim *claim)
{
    Etcdserverpb__ResponseHeader header = claim->header;
    V3electionpb__CampaignResponse response;
    V3electionpb__LeaderKey leader;
    v3electionpb__campaign_response__init(&response);
    v3electionpb__leader_key__init(&leader);
    leader.name = pb_bytes(buf_slice(&claim->name));
    leader.key = pb_bytes(buf_slice(&claim->key));
    leader.rev = claim->created;
    leader.lease = claim->lease;
    response.header = &header;
    response.leader = &leader;
    rpc_send(call, &response.base);
}

static const struct claim_kind campaign = {.lost = NOT_LEADER, .answer = answer_campaign};

static void campaign_on(struct grpc_call *call, const ProtobufCMessage *message)
{
    const V3electionpb__CampaignRequest *pb = (const V3electionpb__CampaignRequest *)message;
    claim_begin(call, &campaign, pb_slice(pb->name), pb->lease, pb_slice(pb->value));
}

static const char *answer_proclaim(struct grpc_call *call, const ProtobufCMessage *result)
{
    const Etcdserverpb__TxnResponse *txn = (const Etcdserverpb__TxnResponse *)result;
    V3electionpb__ProclaimResponse response;
    if (!txn->succeeded) {
        return NOT_LEADER;
    }
    v3electionpb__proclaim_response__init(&response);
    response.header = txn->header;
    rpc_send(call, &response.base);
    return NULL;
}

static void proclaim_on(struct grpc_call *call, const ProtobufCMessage *message)
{
    const V3electionpb__ProclaimRequest *pb = (const V3electionpb__ProclaimRequest *)message;
    struct guard guard;
    Etcdserverpb__PutRequest put;
    if (pb->leader == NULL) {
        port_call_finish(call, GRPC_UNKNOWN, slice_str(NO_LEADER_KEY));
        return;
    }
    etcdserverpb__put_request__init(&put);
    put.key = pb->leader->key;
    put.value = pb->value;
    put.lease = pb->leader->lease;
    guard_init(&guard, pb_slice(pb->leader->key), pb->leader->rev);
    guard_put(&guard, &put);
    relay_begin(call, "Txn", &guard.txn.base, answer_proclaim);
}

/* Answers Resign. As in etcd, a client that does not lead gets the same answer. */
static const char *answer_resign(struct grpc_call *call, const ProtobufCMessage *result)
{
    V3electionpb__ResignResponse response;
    v3electionpb__resign_response__init(&response);
    response.header = ((const Etcdserverpb__TxnResponse *)result)->header;
    rpc_send(call, &response.base);
    return NULL;
}

static void resign_on(struct grpc_call *call, const ProtobufCMessage *message)
{
    const V3electionpb__ResignRequest *pb = (const V3electionpb__ResignRequest *)message;
    struct guard guard;
    Etcdserverpb__DeleteRangeRequest gone;
    if (pb->leader == NULL) {
        port_call_finish(call, GRPC_UNKNOWN, slice_str(NO_LEADER_KEY));
        return;
    }
    etcdserverpb__delete_range_request__init(&gone);
    gone.key = pb->leader->key;
    guard_init(&guard, pb_slice(pb->leader->key), pb->leader->rev);
    guard_delete(&guard, &gone);
    relay_begin(call, "Txn", &guard.txn.base, answer_resign);
}

static const char *answer_leader(struct grpc_call *call, const ProtobufCMessage *result)
{
    const Etcdserverpb__RangeResponse *range = (const Etcdserverpb__RangeResponse *)result;
    V3electionpb__LeaderResponse response;
    if (range->n_kvs == 0) {
        return "election: no leader";
    }
    v3electionpb__leader_response__init(&response);
    response.header = range->header;
    response.kv = range->kvs[0];
    rpc_send(call, &response.base);
    return NULL;
}

static void leader_on(struct grpc_call *call, const ProtobufCMessage *message)
{
    struct rivals rivals;
    Etcdserverpb__RangeRequest oldest;
    rivals_init(&rivals, rpc_server(call)->env->mem,
                pb_slice(((const V3electionpb__LeaderRequest *)message)->name));
    rivals_oldest(&rivals, &oldest);
    relay_begin(call, "Range", &oldest.base, answer_leader);
    rivals_fini(&rivals);
}

static void observe_on(struct grpc_call *call, const ProtobufCMessage *message)
{
    observation_begin(call, pb_slice(((const V3electionpb__LeaderRequest *)message)->name));
}

/* Unpacks a message and passes it to `serve`. */
static void pass(struct grpc_call *call, struct slice bytes, const ProtobufCMessageDescriptor *type,
                 void (*serve)(struct grpc_call *call, const ProtobufCMessage *message))
{
    struct mem *mem = rpc_server(call)->env->mem;
    if (rpc_refused_by_learner(call)) {
        return;
    }
    ProtobufCMessage *message = rpc_unpack(call, type, bytes);
    if (message != NULL) {
        serve(call, message);
        pb_free(mem, message);
    }
}

static void campaign_message(struct grpc_call *call, struct slice bytes)
{
    pass(call, bytes, &v3electionpb__campaign_request__descriptor, campaign_on);
}

static void proclaim_message(struct grpc_call *call, struct slice bytes)
{
    pass(call, bytes, &v3electionpb__proclaim_request__descriptor, proclaim_on);
}

static void leader_message(struct grpc_call *call, struct slice bytes)
{
    pass(call, bytes, &v3electionpb__leader_request__descriptor, leader_on);
}

static void observe_message(struct grpc_call *call, struct slice bytes)
{
    pass(call, bytes, &v3electionpb__leader_request__descriptor, observe_on);
}

static void resign_message(struct grpc_call *call, struct slice bytes)
{
    pass(call, bytes, &v3electionpb__resign_request__descriptor, resign_on);
}

static const struct grpc_method methods[] = {
    {.name = "Campaign", .message = campaign_message, .canceled = rpc_canceled},
    {.name = "Proclaim", .message = proclaim_message, .canceled = rpc_canceled},
    {.name = "Leader", .message = leader_message, .canceled = rpc_canceled},
    {.name = "Observe",
     .server_streams = true,
     .message = observe_message,
     .drained = rpc_drained,
     .canceled = rpc_canceled},
    {.name = "Resign", .message = resign_message, .canceled = rpc_canceled},
};

const struct grpc_service rpc_election = {"v3electionpb.Election", methods,
                                          sizeof(methods) / sizeof(methods[0])};
