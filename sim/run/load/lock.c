#include "lock.h"

#include "base/duration.h"
#include "pb/lock.pb-c.h"

#define TTL_S   6
#define HOLD_NS (300 * MS_NS)
#define CALL_NS (5 * SEC_NS)
/* Time for which a client relies on a lock. The lease of the lock is not renewed, and the clocks of
 * clients and members differ, so this is only half of its time to live. */
#define RELIABLE_NS (TTL_S * SEC_NS / 2)

static void begin_call(struct load_lock *lock, const struct client_method *method,
                       const ProtobufCMessage *request, int64_t deadline_ns,
                       void (*done)(struct client_call *call))
{
    client_call_fini(&lock->call);
    lock->call = (struct client_call){.done = done, .data = lock};
    client_start(lock->client, &lock->call, method, request, deadline_ns);
}

static void finish(struct load_lock *lock)
{
    client_call_fini(&lock->call);
    buf_fini(&lock->name);
    lock->done(lock);
}

static void released(struct client_call *call)
{
    finish(call->data);
}

static void release(struct load_lock *lock)
{
    Etcdserverpb__LeaseRevokeRequest revoke;
    etcdserverpb__lease_revoke_request__init(&revoke);
    revoke.id = lock->lease;
    begin_call(lock, &client_lease_revoke, &revoke.base, env_now_ns(lock->env) + CALL_NS, released);
}

static void on_timer(struct env_timer *timer)
{
    struct load_lock *lock = timer->data;
    lock->releasing(lock);
    release(lock);
}

static void locked(struct client_call *call)
{
    struct load_lock *lock = call->data;
    int64_t end_ns = env_now_ns(lock->env) + HOLD_NS;
    if (call->status != GRPC_OK || end_ns > lock->until_ns) {
        lock->taken(lock, call->status != GRPC_OK
                              ? buf_slice(&call->text)
                              : slice_str("the lock came too late to rely on its lease"));
        release(lock);
        return;
    }
    const Etcdserverpb__ResponseHeader *header =
        ((const V3lockpb__LockResponse *)call->response)->header;
    lock->revision = header != NULL ? header->revision : 0;
    lock->member = header != NULL ? header->member_id : 0;
    lock->taken(lock, slice_of(NULL, 0));
    env_timer_set(lock->env, &lock->timer, end_ns);
}

static void granted(struct client_call *call)
{
    struct load_lock *lock = call->data;
    if (call->status != GRPC_OK) {
        lock->taken(lock, buf_slice(&call->text));
        finish(lock);
        return;
    }
    V3lockpb__LockRequest request;
    lock->lease = ((const Etcdserverpb__LeaseGrantResponse *)call->response)->id;
    v3lockpb__lock_request__init(&request);
    request.name = pb_bytes(buf_slice(&lock->name));
    request.lease = lock->lease;
    begin_call(lock, &client_lock, &request.base, lock->until_ns, locked);
}

void load_lock_begin(struct load_lock *lock, struct env *env, struct client *client,
                     struct slice name)
{
    Etcdserverpb__LeaseGrantRequest grant;
    lock->env = env;
    lock->client = client;
    lock->timer.fire = on_timer;
    lock->timer.data = lock;
    lock->until_ns = env_now_ns(env) + RELIABLE_NS;
    buf_init(&lock->name, env->mem);
    buf_add_slice(&lock->name, name);
    etcdserverpb__lease_grant_request__init(&grant);
    grant.ttl = TTL_S;
    begin_call(lock, &client_lease_grant, &grant.base, env_now_ns(env) + CALL_NS, granted);
}
