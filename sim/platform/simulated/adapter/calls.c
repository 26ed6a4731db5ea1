/* Turns calls of etcd's API into requests for the driver, and its responses into etcd's. */
#include "base/bits.h"
#include "base/fmt.h"
#include "base/url.h"
#include "impl.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"
#include "workloads/driver_error.h"

/* Before the response to an error, so that a client without a rate does not spin; and to a
 * membership change or a transfer, so that polls show it before the next step. */
#define DELAY_NS (50 * MS_NS)

struct job {
    struct request request;
    struct grpc_call *call; /* NULL: its client has gone */
    ProtobufCMessage *message;
    struct slice key;
    member_id_t member; /* that is added */
    uint64_t hash;      /* of the request's bytes */
    uint64_t tried;     /* the servers that have had the request */
    struct env_timer delay;
    void (*respond)(struct job *job, Etcdserverpb__ResponseHeader *header);
};

static void send_message(const struct job *job, const ProtobufCMessage *message)
{
    struct buf bytes = {.mem = job->request.server->env->mem};
    pb_pack(message, &bytes);
    grpc_call_send(job->call, buf_slice(&bytes));
    grpc_call_finish_ok(job->call);
    buf_fini(&bytes);
}

static void send_error(struct job *job)
{
    struct reply *reply = &job->request.reply;
    bool failed = reply->result == RESULT_FAILED;
    char text[256];
    fmt(text, sizeof(text), "%s%.200s", failed ? DRIVER_FAILED : "unknown outcome: ",
        reply->error.len > 0 ? buf_cstr(&reply->error) : "the driver gave no reason");
    grpc_call_finish(job->call, failed ? GRPC_FAILED_PRECONDITION : GRPC_UNKNOWN, slice_str(text));
}

static void finish(struct job *job)
{
    const struct server *server = job->request.server;
    Etcdserverpb__ResponseHeader header = ETCDSERVERPB__RESPONSE_HEADER__INIT;
    header.member_id = server->id;
    if (job->call != NULL && job->request.reply.result == RESULT_OK) {
        job->respond(job, &header);
    } else if (job->call != NULL) {
        send_error(job);
    }
    request_fini(&job->request);
    pb_free(server->env->mem, job->message);
    mem_free(server->env->mem, job);
}

static void on_delay_over(struct env_timer *timer)
{
    finish(timer->data);
}

static void reject(struct job *job, const char *why)
{
    request_give_up(&job->request, RESULT_FAILED, why);
    finish(job);
}

static void submit(struct job *job, struct json *j)
{
    json_object_end(j);
    job->tried = bit(job->request.server->index);
    if (!job->request.server->adapter->options.driver->offers[job->request.op]) {
        reject(job, "the driver does not offer this operation");
    } else if (job->request.line.len >= LINE_BYTES) {
        reject(job, "the request is too large for a driver");
    } else {
        clients_submit(&job->request);
    }
}

static void submit_get(struct job *job)
{
    struct json j;
    request_begin(&job->request, DRIVER_GET, &j);
    json_key_str(&j, "key", job->key);
    submit(job, &j);
}

/* Returns the untried leader with the highest term, or without `status` any untried server. */
static const struct server *next_server(const struct job *job)
{
    const struct adapter *adapter = job->request.server->adapter;
    const struct server *best = NULL;
    for (size_t i = 0; i < adapter->servers.count; i++) {
        const struct server *other = adapter->servers.items[i];
        bool may_lead =
            other->reported.role == OBS_LEADER || !adapter->options.driver->offers[DRIVER_STATUS];
        if (other->runs && may_lead && (job->tried & bit(i)) == 0 &&
            (best == NULL || other->reported.term > best->reported.term)) {
            best = other;
        }
    }
    return best;
}

/* The read after a failed swap does not count, because the swap has decided the result. */
static void note_relay(const struct job *job, const struct server *to)
{
    const struct server *from = job->request.server;
    if (job->request.op != DRIVER_GET ||
        job->message->descriptor == &etcdserverpb__range_request__descriptor) {
        *ARRAY_PUSH(from->adapter->mem, from->adapter->options.record->relays) =
            (struct driver_relay){from->adapter->engine->now_ns, job->hash, from->host, to->host};
    }
}

static void on_done(struct request *request)
{
    struct job *job = container_of(request, struct job, request);
    struct env *env = request->server->env;
    enum result result = request->reply.result;
    bool changes_status = request->op >= DRIVER_ADD;
    const struct server *next =
        result == RESULT_FAILED && job->call != NULL ? next_server(job) : NULL;
    if (changes_status) {
        status_hurry(request->server->adapter);
    }
    if (next != NULL) {
        job->tried |= bit(next->index);
        note_relay(job, next);
        relay_submit(request, next);
    } else if (result != RESULT_OK || changes_status) {
        job->delay = (struct env_timer){.fire = on_delay_over, .data = job};
        env_timer_set(env, &job->delay, env_now_ns(env) + DELAY_NS);
    } else if (request->op == DRIVER_CAS && !request->reply.swapped) {
        submit_get(job); /* the transaction reads the key instead */
    } else {
        finish(job);
    }
}

/* Keys ------------------------------------------------------------------------------------------*/

struct found {
    Etcdserverpb__RangeResponse range;
    Mvccpb__KeyValue kv;
    Mvccpb__KeyValue *kvs[1];
};

static void fill_found(const struct job *job, Etcdserverpb__ResponseHeader *header,
                       struct found *found)
{
    *found =
        (struct found){ETCDSERVERPB__RANGE_RESPONSE__INIT, MVCCPB__KEY_VALUE__INIT, {&found->kv}};
    found->kv.key = pb_bytes(job->key);
    found->kv.value = pb_bytes(buf_slice(&job->request.reply.value));
    found->range.header = header;
    found->range.kvs = found->kvs;
    found->range.n_kvs = job->request.reply.has_value ? 1 : 0;
    found->range.count = (int64_t)found->range.n_kvs;
}

static void respond_range(struct job *job, Etcdserverpb__ResponseHeader *header)
{
    struct found found;
    fill_found(job, header, &found);
    send_message(job, &found.range.base);
}

static void start_range(struct job *job)
{
    const Etcdserverpb__RangeRequest *range = (const void *)job->message;
    job->key = pb_slice(range->key);
    if (range->range_end.len > 0 || range->revision != 0) {
        reject(job, "a driver reads only the newest value of one key");
    } else {
        submit_get(job);
    }
}

/* All of etcd's responses have the header as their first field, so this fits any call. */
static void respond_plain(struct job *job, Etcdserverpb__ResponseHeader *header)
{
    Etcdserverpb__PutResponse put = ETCDSERVERPB__PUT_RESPONSE__INIT;
    put.header = header;
    send_message(job, &put.base);
}

static void begin_write(struct job *job, enum driver_op op, const Etcdserverpb__PutRequest *put,
                        struct json *j)
{
    job->key = pb_slice(put->key);
    request_begin(&job->request, op, j);
    json_key_str(j, "key", job->key);
    json_key_str(j, "value", pb_slice(put->value));
}

static void start_put(struct job *job)
{
    struct json j;
    begin_write(job, DRIVER_PUT, (const void *)job->message, &j);
    submit(job, &j);
}

static void start_delete(struct job *job)
{
    const Etcdserverpb__DeleteRangeRequest *deletion = (const void *)job->message;
    struct json j;
    if (deletion->range_end.len > 0) {
        reject(job, "a driver deletes only one key");
        return;
    }
    request_begin(&job->request, DRIVER_DELETE, &j);
    json_key_str(&j, "key", pb_slice(deletion->key));
    submit(job, &j);
}

static void respond_txn(struct job *job, Etcdserverpb__ResponseHeader *header)
{
    Etcdserverpb__TxnResponse txn = ETCDSERVERPB__TXN_RESPONSE__INIT;
    Etcdserverpb__PutResponse put = ETCDSERVERPB__PUT_RESPONSE__INIT;
    Etcdserverpb__ResponseOp op = ETCDSERVERPB__RESPONSE_OP__INIT;
    Etcdserverpb__ResponseOp *ops[] = {&op};
    struct found found;
    txn.header = header;
    txn.succeeded = job->request.op == DRIVER_CAS;
    txn.responses = ops;
    txn.n_responses = 1;
    if (txn.succeeded) {
        op.response_case = ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_PUT;
        op.response_put = &put;
    } else {
        fill_found(job, header, &found);
        op.response_case = ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_RANGE;
        op.response_range = &found.range;
    }
    send_message(job, &txn.base);
}

/* Takes the transactions of `load`. Without revisions, they compare the value, or expect that the
 * key does not exist. */
static void start_txn(struct job *job)
{
    const Etcdserverpb__TxnRequest *txn = (const void *)job->message;
    struct json j;
    if (txn->n_compare == 0 || txn->n_success != 1 || txn->n_failure != 1 ||
        txn->success[0]->request_case != ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT) {
        reject(job, "the only transaction of a driver is a compare-and-swap");
        return;
    }
    begin_write(job, DRIVER_CAS, txn->success[0]->request_put, &j);
    json_key(&j, "expected");
    if (txn->compare[0]->target_union_case == ETCDSERVERPB__COMPARE__TARGET_UNION_VALUE) {
        json_str(&j, pb_slice(txn->compare[0]->value));
    } else {
        json_null(&j);
    }
    submit(job, &j);
}

/* Members ---------------------------------------------------------------------------------------*/

struct member_list {
    Etcdserverpb__Member members[2 * MEMBERS_MAX];
    Etcdserverpb__Member *pointers[2 * MEMBERS_MAX];
    char texts[2 * MEMBERS_MAX][ENV_ADDRESS_MAX];
    char *urls[2 * MEMBERS_MAX];
    size_t count;
};

static void list_members(const struct adapter *adapter, const struct id_set *set, bool learners,
                         struct member_list *list)
{
    for (size_t i = 0; i < set->count; i++) {
        size_t at = list->count++;
        Etcdserverpb__Member *member = list->pointers[at] = &list->members[at];
        etcdserverpb__member__init(member);
        fmt(list->texts[at], sizeof(list->texts[at]), "http://%s:2380",
            adapter_host(adapter, set->ids[i]));
        list->urls[at] = list->texts[at];
        member->id = set->ids[i];
        member->islearner = learners;
        member->peerurls = &list->urls[at];
        member->n_peerurls = 1;
        for (size_t k = 0; k < adapter->servers.count; k++) {
            const struct server *server = adapter->servers.items[k];
            member->name =
                server->id == member->id ? pb_string(node_name(server->node)) : member->name;
        }
    }
}

static void list_newest(const struct adapter *adapter, struct member_list *list)
{
    const struct config *newest = &adapter->configs.items[adapter->configs.count - 1];
    list->count = 0;
    list_members(adapter, &newest->voters, false, list);
    list_members(adapter, &newest->learners, true, list);
}

static void respond_list(struct job *job, Etcdserverpb__ResponseHeader *header)
{
    Etcdserverpb__MemberListResponse response = ETCDSERVERPB__MEMBER_LIST_RESPONSE__INIT;
    struct member_list list;
    list_newest(job->request.server->adapter, &list);
    response.header = header;
    response.members = list.pointers;
    response.n_members = list.count;
    send_message(job, &response.base);
}

static void respond_add(struct job *job, Etcdserverpb__ResponseHeader *header)
{
    const Etcdserverpb__MemberAddRequest *add = (const void *)job->message;
    Etcdserverpb__MemberAddResponse response = ETCDSERVERPB__MEMBER_ADD_RESPONSE__INIT;
    Etcdserverpb__Member added;
    struct member_list list;
    etcdserverpb__member__init(&added);
    list_newest(job->request.server->adapter, &list);
    added.id = job->member;
    added.islearner = add->islearner;
    added.peerurls = add->peerurls;
    added.n_peerurls = add->n_peerurls;
    response.header = header;
    response.member = &added;
    response.members = list.pointers;
    response.n_members = list.count;
    send_message(job, &response.base);
}

static void start_add(struct job *job)
{
    const Etcdserverpb__MemberAddRequest *add = (const void *)job->message;
    struct url url;
    struct json j;
    if (add->n_peerurls != 1 || url_parse(slice_str(add->peerurls[0]), &url) != 0) {
        reject(job, "a member of a store has one peer URL");
        return;
    }
    if (add->islearner && !job->request.server->adapter->options.driver->offers[DRIVER_PROMOTE]) {
        reject(job, "a learner needs a driver with `promote`");
        return;
    }
    job->member = adapter_add_host(job->request.server->adapter, slice_str(url.host));
    request_begin(&job->request, DRIVER_ADD, &j);
    json_key_cstr(&j, "host", url.host);
    json_key_bool(&j, "learner", add->islearner);
    submit(job, &j);
}

static void submit_change(struct job *job, enum driver_op op, member_id_t id)
{
    const char *host = adapter_host(job->request.server->adapter, id);
    struct json j;
    if (host == NULL) {
        reject(job, "member not found");
        return;
    }
    request_begin(&job->request, op, &j);
    json_key_cstr(&j, "host", host);
    submit(job, &j);
}

static void start_remove(struct job *job)
{
    submit_change(job, DRIVER_REMOVE,
                  ((const Etcdserverpb__MemberRemoveRequest *)job->message)->id);
}

static void start_promote(struct job *job)
{
    submit_change(job, DRIVER_PROMOTE,
                  ((const Etcdserverpb__MemberPromoteRequest *)job->message)->id);
}

/* Leadership ------------------------------------------------------------------------------------*/

/* `move-leader` finds the leader with this call. */
static void respond_status(struct job *job, Etcdserverpb__ResponseHeader *header)
{
    Etcdserverpb__StatusResponse status = ETCDSERVERPB__STATUS_RESPONSE__INIT;
    status.header = header;
    status.leader = job->request.server->reported.leader;
    send_message(job, &status.base);
}

static void start_transfer(struct job *job)
{
    submit_change(job, DRIVER_TRANSFER,
                  ((const Etcdserverpb__MoveLeaderRequest *)job->message)->targetid);
}

/* Methods ---------------------------------------------------------------------------------------*/

static const struct handler {
    const char *name;
    const ProtobufCMessageDescriptor *type;
    void (*start)(struct job *job);
    void (*respond)(struct job *job, Etcdserverpb__ResponseHeader *header);
} handlers[] = {
    {"Range", &etcdserverpb__range_request__descriptor, start_range, respond_range},
    {"Put", &etcdserverpb__put_request__descriptor, start_put, respond_plain},
    {"DeleteRange", &etcdserverpb__delete_range_request__descriptor, start_delete, respond_plain},
    {"Txn", &etcdserverpb__txn_request__descriptor, start_txn, respond_txn},
    {"MemberList", &etcdserverpb__member_list_request__descriptor, finish, respond_list},
    {"MemberAdd", &etcdserverpb__member_add_request__descriptor, start_add, respond_add},
    {"MemberRemove", &etcdserverpb__member_remove_request__descriptor, start_remove, respond_plain},
    {"MemberPromote", &etcdserverpb__member_promote_request__descriptor, start_promote,
     respond_plain},
    {"Status", &etcdserverpb__status_request__descriptor, finish, respond_status},
    {"MoveLeader", &etcdserverpb__move_leader_request__descriptor, start_transfer, respond_plain},
};

static void on_message(struct grpc_call *call, struct slice bytes)
{
    struct server *server = grpc_call_ctx(call);
    const struct handler *handler = handlers;
    while (strcmp(handler->name, grpc_call_method(call)->name) != 0) {
        handler++;
    }
    struct job *job = mem_alloc(server->env->mem, sizeof(*job));
    *job = (struct job){
        .call = call, .hash = hash64(bytes.ptr, bytes.len, 0), .respond = handler->respond};
    request_init(&job->request, server);
    job->request.done = on_done;
    grpc_call_set_user(call, job);
    if (pb_unpack(server->env->mem, handler->type, bytes, &pb_limits_request, &job->message) != 0) {
        reject(job, "the request is malformed");
    } else {
        handler->start(job);
    }
}

static void on_canceled(struct grpc_call *call)
{
    struct job *job = grpc_call_user(call);
    if (job != NULL) {
        job->call = NULL;
    }
}

#define METHOD(NAME)                                                   \
    {                                                                  \
        .name = (NAME), .message = on_message, .canceled = on_canceled \
    }

static const struct grpc_method kv[] = {METHOD("Range"), METHOD("Put"), METHOD("DeleteRange"),
                                        METHOD("Txn")};
static const struct grpc_method cluster[] = {METHOD("MemberList"), METHOD("MemberAdd"),
                                             METHOD("MemberRemove"), METHOD("MemberPromote")};
static const struct grpc_method maintenance[] = {METHOD("Status"), METHOD("MoveLeader")};
static const struct grpc_service kv_service = {"etcdserverpb.KV", kv, COUNT(kv)};
static const struct grpc_service cluster_service = {"etcdserverpb.Cluster", cluster,
                                                    COUNT(cluster)};
static const struct grpc_service maintenance_service = {"etcdserverpb.Maintenance", maintenance,
                                                        COUNT(maintenance)};

const struct grpc_service *const gateway_services[3] = {&kv_service, &cluster_service,
                                                        &maintenance_service};
