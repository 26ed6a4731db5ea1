#include "lease.h"

#include "base/duration.h"
#include "pb/rpc.pb-c.h"

#define TTL_S      2
#define RENEWALS   2
#define RENEW_NS   (700 * MS_NS)
#define LOOK_NS    (100 * MS_NS)
#define TIMEOUT_NS (2 * SEC_NS)
/* Time after which the client stops waiting for the expiry. It is long, because a lease is extended
 * by each change of leader, and does not end while there is no leader. */
#define GIVE_UP_NS (60 * SEC_NS)

static void finish(struct load_lease *l, enum load_outcome outcome, struct slice text)
{
    l->outcome = outcome;
    buf_add_slice(&l->text, text);
    client_cancel(&l->call);
    client_call_fini(&l->call);
    env_timer_stop(l->env, &l->timer);
    buf_fini(&l->beginning);
    buf_fini(&l->end);
    l->done(l);
}

static void send(struct load_lease *l, const struct client_method *method,
                 const ProtobufCMessage *request, void (*done)(struct client_call *call))
{
    l->sent_ns = env_now_ns(l->env);
    l->call.done = done;
    l->call.data = l;
    client_start(l->client, &l->call, method, request, l->sent_ns + TIMEOUT_NS);
}

static void look(struct load_lease *l);

static void on_timer(struct env_timer *timer)
{
    look(timer->data);
}

static void look_after(struct load_lease *l, int64_t delay_ns)
{
    l->timer.fire = on_timer;
    l->timer.data = l;
    env_timer_set(l->env, &l->timer, env_now_ns(l->env) + delay_ns);
}

/* Ends the request successfully, because the lease has expired. `left` is the number of keys that
 * still exist. */
static void gone(struct load_lease *l, uint64_t left)
{
    l->lasted_ns = env_now_ns(l->env) - l->renewed_ns;
    l->left = left;
    finish(l, LOAD_OK, (struct slice){NULL, 0});
}

static void looked(struct client_call *call)
{
    struct load_lease *l = call->data;
    if (call->status == GRPC_OK && call->response != NULL) {
        const Etcdserverpb__RangeResponse *range =
            (const Etcdserverpb__RangeResponse *)(const void *)call->response;
        l->revision = range->header->revision;
        l->member = range->header->member_id;
        if (range->count < 2) {
            gone(l, (uint64_t)range->count);
            return;
        }
    }
    if (env_now_ns(l->env) >= l->ends_ns) {
        finish(l, LOAD_UNKNOWN, slice_str("the lease has not expired"));
        return;
    }
    client_call_fini(call);
    look_after(l, LOOK_NS);
}

/* Takes the answer to a renewal, a message of the stream. An answer without a time to live says
 * that the lease does not exist, which the next read of the keys confirms. */
static void renewal_answer(struct client_call *call, struct slice bytes)
{
    struct load_lease *l = call->data;
    ProtobufCMessage *message = NULL;
    if (pb_unpack(l->env->mem, &etcdserverpb__lease_keep_alive_response__descriptor, bytes,
                  &pb_limits_response, &message) == 0) {
        const Etcdserverpb__LeaseKeepAliveResponse *answer =
            (const Etcdserverpb__LeaseKeepAliveResponse *)(const void *)message;
        l->renewed_ns = answer->ttl > 0 ? l->sent_ns : l->renewed_ns;
        pb_free(l->env->mem, message);
    }
}

static void renewed(struct client_call *call)
{
    struct load_lease *l = call->data;
    call->message = NULL;
    client_call_fini(call);
    look_after(l, RENEW_NS);
}

/* Renews the lease, or counts its keys when all renewals are done. */
static void look(struct load_lease *l)
{
    if (l->renewals > 0) {
        Etcdserverpb__LeaseKeepAliveRequest request;
        etcdserverpb__lease_keep_alive_request__init(&request);
        request.id = l->id;
        l->renewals--;
        l->call.message = renewal_answer;
        send(l, &client_lease_keep_alive, &request.base, renewed);
        return;
    }
    Etcdserverpb__RangeRequest request;
    etcdserverpb__range_request__init(&request);
    request.key = pb_bytes(buf_slice(&l->beginning));
    request.range_end = pb_bytes(buf_slice(&l->end));
    request.count_only = true;
    send(l, &client_range, &request.base, looked);
}

/* Returns true if the call has put keys. Otherwise ends the request. */
static bool has_put(struct client_call *call)
{
    struct load_lease *l = call->data;
    struct slice text = buf_slice(&call->text);
    if (call->status == GRPC_OK) {
        client_call_fini(call);
        return true;
    }
    if (slice_eq_str(text, err_text(ERR_ETCD_LEASE_NOT_FOUND)) ||
        slice_eq_str(text, err_text(ERR_ETCD_KEY_NOT_FOUND))) {
        gone(l, 0);
    } else {
        finish(l, load_outcome_of(text), text);
    }
    return false;
}

static void changed(struct client_call *call)
{
    if (has_put(call)) {
        look_after(call->data, RENEW_NS);
    }
}

/* Changes the first key, which keeps its lease. */
static void put(struct client_call *call)
{
    struct load_lease *l = call->data;
    Etcdserverpb__PutRequest request;
    struct buf key;
    if (!has_put(call)) {
        return;
    }
    buf_init(&key, l->env->mem);
    buf_add_slice(&key, buf_slice(&l->beginning));
    buf_add_u8(&key, 'a');
    etcdserverpb__put_request__init(&request);
    request.key = pb_bytes(buf_slice(&key));
    request.ignore_lease = true;
    send(l, &client_put, &request.base, changed);
    buf_fini(&key);
}

static void put_keys(struct load_lease *l)
{
    Etcdserverpb__TxnRequest txn;
    Etcdserverpb__PutRequest puts[2];
    Etcdserverpb__RequestOp ops[2];
    Etcdserverpb__RequestOp *list[2] = {&ops[0], &ops[1]};
    struct buf keys[2];
    etcdserverpb__txn_request__init(&txn);
    for (int i = 0; i < 2; i++) {
        buf_init(&keys[i], l->env->mem);
        buf_add_slice(&keys[i], buf_slice(&l->beginning));
        buf_add_u8(&keys[i], (uint8_t)('a' + i));
        etcdserverpb__put_request__init(&puts[i]);
        etcdserverpb__request_op__init(&ops[i]);
        puts[i].key = pb_bytes(buf_slice(&keys[i]));
        puts[i].lease = l->id;
        ops[i].request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
        ops[i].request_put = &puts[i];
    }
    txn.success = list;
    txn.n_success = 2;
    send(l, &client_txn, &txn.base, put);
    buf_fini(&keys[0]);
    buf_fini(&keys[1]);
}

static void granted(struct client_call *call)
{
    struct load_lease *l = call->data;
    if (call->status != GRPC_OK || call->response == NULL) {
        finish(l, load_outcome_of(buf_slice(&call->text)), buf_slice(&call->text));
        return;
    }
    const Etcdserverpb__LeaseGrantResponse *answer =
        (const Etcdserverpb__LeaseGrantResponse *)(const void *)call->response;
    l->id = answer->id;
    l->ttl_ns = answer->ttl * SEC_NS;
    l->renewed_ns = l->sent_ns;
    l->ends_ns = env_now_ns(l->env) + GIVE_UP_NS;
    client_call_fini(call);
    put_keys(l);
}

void load_lease_begin(struct load_lease *l, struct env *env, struct client *client,
                      struct slice beginning)
{
    Etcdserverpb__LeaseGrantRequest request;
    l->env = env;
    l->client = client;
    l->renewals = RENEWALS;
    buf_init(&l->text, env->mem);
    buf_init(&l->beginning, env->mem);
    buf_init(&l->end, env->mem);
    buf_add_slice(&l->beginning, beginning);
    load_end_of(beginning, &l->end);
    etcdserverpb__lease_grant_request__init(&request);
    request.ttl = TTL_S;
    send(l, &client_lease_grant, &request.base, granted);
}
