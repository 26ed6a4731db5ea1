#include "renew.h"

#include "base/duration.h"

/* Pause after a renewal that has failed. */
#define AGAIN_NS (500 * MS_NS)

static void message(struct client_call *call, struct slice bytes)
{
    struct renewing *r = call->data;
    if (r->answer == NULL &&
        pb_unpack(r->ctl->mem, &etcdserverpb__lease_keep_alive_response__descriptor, bytes,
                  &pb_limits_response, &r->answer) != 0) {
        r->answer = NULL;
    }
}

static int64_t expiry_ns(const struct renewing *r, int64_t ttl)
{
    int64_t now_ns = env_now_ns(r->ctl->env);
    return ttl < (INT64_MAX - now_ns) / SEC_NS ? now_ns + ttl * SEC_NS : INT64_MAX;
}

/* Handles the answer to a renewal of the lease. Returns the time until the next renewal. */
static int64_t take(struct renewing *r, const Etcdserverpb__LeaseKeepAliveResponse *answer)
{
    if (answer->ttl <= 0) {
        r->gone(r);
        return 0;
    }
    r->until_ns = expiry_ns(r, answer->ttl);
    r->renewed(r, answer);
    return answer->ttl * SEC_NS / 3;
}

static void done(struct client_call *call)
{
    struct renewing *r = call->data;
    struct env *env = r->ctl->env;
    struct mem *mem = r->ctl->mem;
    ProtobufCMessage *answer = r->answer;
    int64_t wait_ns = AGAIN_NS;
    r->answer = NULL;
    if (r->ctl->exiting) {
        pb_free(mem, answer);
        return;
    }
    bool refused = answer == NULL && call->status != GRPC_UNAVAILABLE && !ctl_was_late(call);
    r->refusals = refused ? r->refusals + 1 : 0;
    if (answer != NULL) {
        wait_ns = take(r, (const Etcdserverpb__LeaseKeepAliveResponse *)answer);
        pb_free(mem, answer);
    } else if (env_now_ns(env) >= r->until_ns) {
        r->gone(r);
    } else {
        r->failed(r, buf_slice(&call->text));
    }
    if (!r->ctl->exiting) {
        env_timer_set(env, &r->timer, env_now_ns(env) + wait_ns);
    }
}

static void renew(struct env_timer *timer)
{
    struct renewing *r = timer->data;
    const struct flags *flags = &r->ctl->flags;
    Etcdserverpb__LeaseKeepAliveRequest request;
    etcdserverpb__lease_keep_alive_request__init(&request);
    request.id = r->lease;
    client_call_fini(&r->call);
    r->call = (struct client_call){.done = done, .message = message, .data = r};
    client_start(r->client, &r->call, &client_lease_keep_alive, &request.base,
                 env_now_ns(r->ctl->env) + flag_number(flags, F_COMMAND_TIMEOUT));
}

void renewing_begin(struct renewing *r, struct session *session, int64_t lease, int64_t ttl)
{
    r->ctl = session->ctl;
    r->client = session->client;
    r->lease = lease;
    r->until_ns = ttl > 0 ? expiry_ns(r, ttl) : INT64_MAX;
    r->timer.fire = renew;
    r->timer.data = r;
    renew(&r->timer);
}

void renewing_fini(struct renewing *r)
{
    if (r->ctl != NULL) {
        client_cancel(&r->call);
        client_call_fini(&r->call);
        env_timer_stop(r->ctl->env, &r->timer);
        pb_free(r->ctl->mem, r->answer);
        r->ctl = NULL;
    }
}
