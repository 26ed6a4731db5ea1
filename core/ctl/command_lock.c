/* The commands `lock` and `elect`. Each takes a lock or a leadership with a new lease, and keeps it
 * until the program is stopped or, for `lock`, until the given command has ended. */
#include "base/duration.h"
#include "base/fmt.h"
#include "pb/election.pb-c.h"
#include "pb/lock.pb-c.h"
#include "private.h"
#include "renew.h"

/* Pause after a lost connection, before the request for the lock or the leadership is sent to
 * another member. The client keeps its place in the queue, because that belongs to its lease. */
#define AGAIN_NS (100 * MS_NS)
/* A token that is refused this long after the request was valid at first. */
#define TOKEN_OUTLIVED_NS SEC_NS

/* True if a call that began at `asked_ns` has to be made again: its connection was lost, or it has
 * outlived its token. The client logs in again by itself, but only once for a call. */
static bool is_interrupted(const struct ctl *ctl, const struct client_call *call, int64_t asked_ns)
{
    return call->status == GRPC_UNAVAILABLE ||
           (slice_eq_str(buf_slice(&call->text), err_text(ERR_ETCD_AUTH_TOKEN)) &&
            env_now_ns(ctl->env) - asked_ns >= TOKEN_OUTLIVED_NS);
}

struct holder {
    struct ctl *ctl;
    struct session *session;
    struct renewing lease;
    struct env_timer again;
    int64_t asked_ns; /* time of the last request for the lock or the leadership */
    /* Key that the server has created for this client. The client has the lock or the leadership as
     * long as the key exists. */
    struct buf key;
    struct env_command command;
    bool held;
    bool leaving;
    struct buf error; /* error with which the program ends; empty: none */
};

static void job_fini(struct ctl *ctl)
{
    struct holder *h = ctl->job;
    renewing_fini(&h->lease);
    env_timer_stop(ctl->env, &h->again);
    buf_fini(&h->key);
    buf_fini(&h->error);
    mem_free(ctl->mem, h);
}

/* The end -------------------------------------------------------------------------------------- */

/* Ends the program after the attempt to revoke the lease. If that has failed, the lease expires by
 * itself. */
static void left(struct client_call *call)
{
    struct session *session = ctl_done(call);
    if (session != NULL) {
        struct holder *h = session->ctl->job;
        if (h->error.len > 0) {
            ctl_fail(h->ctl, EXIT_ERROR, "%s", buf_cstr(&h->error));
        } else {
            ctl_exit(h->ctl, EXIT_OK);
        }
    }
}

/* Revokes the lease, by which the client gives up the lock or the leadership, then ends the
 * program. */
static void leave(struct holder *h, struct slice error)
{
    Etcdserverpb__LeaseRevokeRequest request;
    if (h->leaving) {
        return;
    }
    h->leaving = true;
    buf_add_slice(&h->error, error);
    etcdserverpb__lease_revoke_request__init(&request);
    request.id = h->lease.lease;
    renewing_fini(&h->lease);
    env_timer_stop(h->ctl->env, &h->again);
    client_cancel(&h->session->call);
    client_call_fini(&h->session->call);
    ctl_call(h->session, &client_lease_revoke, &request.base, left);
}

static void stopped(void *data, int signal)
{
    struct holder *h = data;
    (void)signal;
    if (h->ctl->exiting) {
        return;
    }
    if (h->leaving || h->lease.ctl == NULL) {
        /* There is no lease yet, or this is the second signal. */
        ctl_fail(h->ctl, EXIT_ERROR, "context canceled");
    } else {
        leave(h, slice_str(h->held ? "" : "context canceled"));
    }
}

/* The lease ------------------------------------------------------------------------------------ */

static void renewed(struct renewing *renewing, const Etcdserverpb__LeaseKeepAliveResponse *answer)
{
    (void)renewing;
    (void)answer;
}

static void failed(struct renewing *renewing, struct slice error)
{
    (void)renewing;
    (void)error;
}

static void gone(struct renewing *renewing)
{
    struct ctl *ctl = renewing->ctl;
    ctl_fail(ctl, EXIT_ERROR, "%ssession expired",
             ctl->command->run == command_elect ? "elect: " : "");
}

/* Returns the state of the command if the call was successful. After an error, gives up the lock or
 * the leadership, reports the error and returns NULL. */
static struct holder *succeeded(struct client_call *call)
{
    struct session *session = ctl_done(call);
    struct holder *h = session != NULL ? session->ctl->job : NULL;
    if (h != NULL && call->status != GRPC_OK) {
        struct buf error;
        buf_init(&error, h->ctl->mem);
        buf_add_slice(&error, buf_slice(&call->text));
        leave(h, buf_slice(&error));
        buf_fini(&error);
        return NULL;
    }
    return h;
}

static void claim(struct env_timer *timer);

static void granted(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        struct holder *h = session->ctl->job;
        h->lease = (struct renewing){.renewed = renewed, .failed = failed, .gone = gone};
        const Etcdserverpb__LeaseGrantResponse *grant = (const void *)call->response;
        renewing_begin(&h->lease, session, grant->id, grant->ttl);
        claim(&h->again);
    }
}

static void begin(struct ctl *ctl, int64_t ttl)
{
    Etcdserverpb__LeaseGrantRequest grant;
    struct holder *h = mem_zalloc(ctl->mem, 1, sizeof(*h));
    h->ctl = ctl;
    h->again.fire = claim;
    h->again.data = h;
    buf_init(&h->key, ctl->mem);
    buf_init(&h->error, ctl->mem);
    ctl->job = h;
    ctl->job_fini = job_fini;
    etcdserverpb__lease_grant_request__init(&grant);
    grant.ttl = ttl;
    h->session = ctl_ask(ctl, &client_lease_grant, &grant.base, granted);
    if (h->session != NULL) {
        env_at_stop(ctl->env, stopped, h);
    }
}

/* The name ------------------------------------------------------------------------------------- */

static void command_done(struct env_command *command, int code, int signal)
{
    struct holder *h = command->data;
    struct buf error;
    if (h->ctl->exiting) {
        return;
    }
    buf_init(&error, h->ctl->mem);
    if (code != 0 || signal != 0) {
        exec_end_text(&error, code, signal);
    }
    leave(h, buf_slice(&error));
    buf_fini(&error);
}

static void run_command(struct holder *h, int64_t revision)
{
    const struct flags *flags = &h->ctl->flags;
    char text[24];
    fmt(text, sizeof(text), "%lld", (long long)revision);
    const struct env_var vars[] = {{"ETCD_LOCK_KEY", buf_cstr(&h->key)}, {"ETCD_LOCK_REV", text}};
    h->command.done = command_done;
    h->command.data = h;
    int err = env_run(h->ctl->env, &h->command, flags->args + 1, flags->arg_count - 1, vars, 2);
    if (err != 0) {
        struct buf error;
        buf_init(&error, h->ctl->mem);
        exec_error_text(&error, flags->args[1], err);
        leave(h, buf_slice(&error));
        buf_fini(&error);
    }
}

static void found(struct client_call *call)
{
    struct holder *h = succeeded(call);
    if (h == NULL) {
        return;
    }
    const Etcdserverpb__RangeResponse *answer = (const Etcdserverpb__RangeResponse *)call->response;
    if (answer->n_kvs == 0) {
        leave(h, slice_str("lock lost on init"));
    } else {
        (void)print_found(h->ctl, answer);
    }
}

static void won(struct client_call *call)
{
    struct ctl *ctl = ((struct session *)call->data)->ctl;
    struct holder *h = ctl->job;
    if (!ctl->exiting && is_interrupted(ctl, call, h->asked_ns)) {
        env_timer_set(ctl->env, &h->again, env_now_ns(ctl->env) + AGAIN_NS);
        return;
    }
    h = succeeded(call);
    if (h == NULL) {
        return;
    }
    bool lock = ctl->command->run == command_lock;
    const V3lockpb__LockResponse *locked = (const V3lockpb__LockResponse *)call->response;
    const V3electionpb__CampaignResponse *elected =
        (const V3electionpb__CampaignResponse *)call->response;
    if (!lock && elected->leader == NULL) {
        leave(h, slice_str("the answer has no leader"));
        return;
    }
    h->held = true;
    buf_add_slice(&h->key, pb_slice(lock ? locked->key : elected->leader->key));
    if (lock && ctl->flags.arg_count > 1) {
        run_command(h, locked->header != NULL ? locked->header->revision : 0);
        return;
    }
    Etcdserverpb__RangeRequest request;
    etcdserverpb__range_request__init(&request);
    request.key = pb_bytes(buf_slice(&h->key));
    client_call_fini(call);
    ctl_call(h->session, &client_range, &request.base, found);
}

/* Requests the lock or the leadership. The request has no time limit. */
static void claim(struct env_timer *timer)
{
    struct holder *h = timer->data;
    const struct flags *flags = &h->ctl->flags;
    V3lockpb__LockRequest lock;
    V3electionpb__CampaignRequest campaign;
    bool locks = h->ctl->command->run == command_lock;
    v3lockpb__lock_request__init(&lock);
    v3electionpb__campaign_request__init(&campaign);
    lock.name = campaign.name = pb_bytes(slice_str(flags->args[0]));
    lock.lease = campaign.lease = h->lease.lease;
    if (!locks) {
        campaign.value = pb_bytes(slice_str(flags->args[1]));
    }
    client_call_fini(&h->session->call);
    h->session->call.done = won;
    h->asked_ns = env_now_ns(h->ctl->env);
    client_start(h->session->client, &h->session->call, locks ? &client_lock : &client_campaign,
                 locks ? &lock.base : &campaign.base, INT64_MAX);
}

void command_lock(struct ctl *ctl)
{
    if (ctl->flags.arg_count == 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS,
                 "lock takes a lock name argument and an optional command to execute");
        return;
    }
    int64_t ttl = flag_number(&ctl->flags, F_TTL);
    begin(ctl, ttl > 0 ? ttl : 60); /* default time to live of etcd's client */
}

/* elect ---------------------------------------------------------------------------------------- */

/* State of the command `elect --listen`. */
struct listener {
    struct session *session;
    struct env_timer again;
    int64_t asked_ns;
    int64_t revision; /* revision of the newest leader's value that was printed */
};

static void listener_fini(struct ctl *ctl)
{
    struct listener *listener = ctl->job;
    env_timer_stop(ctl->env, &listener->again);
    mem_free(ctl->mem, listener);
}

static void observed(struct client_call *call, struct slice bytes)
{
    struct ctl *ctl = ((struct session *)call->data)->ctl;
    struct listener *listener = ctl->job;
    ProtobufCMessage *message = NULL;
    if (ctl->exiting ||
        pb_unpack(ctl->mem, call->method->response, bytes, &pb_limits_response, &message) != 0) {
        return;
    }
    V3electionpb__LeaderResponse *response = (V3electionpb__LeaderResponse *)message;
    /* A new connection begins with the newest value, which was perhaps printed already. */
    if (response->kv != NULL && response->kv->mod_revision > listener->revision) {
        Etcdserverpb__RangeResponse answer;
        etcdserverpb__range_response__init(&answer);
        answer.header = response->header;
        answer.n_kvs = 1;
        answer.kvs = &response->kv;
        listener->revision = response->kv->mod_revision;
        (void)print_found(ctl, &answer);
    }
    pb_free(ctl->mem, message);
}

static void observation_ended(struct client_call *call)
{
    struct session *session = ctl_done(call);
    if (session == NULL) {
        return;
    }
    struct ctl *ctl = session->ctl;
    struct listener *listener = ctl->job;
    if (is_interrupted(ctl, call, listener->asked_ns)) {
        env_timer_set(ctl->env, &listener->again, env_now_ns(ctl->env) + AGAIN_NS);
    } else {
        (void)ctl_succeeded(call);
    }
}

static void observe(struct env_timer *timer)
{
    struct listener *listener = timer->data;
    struct session *session = listener->session;
    V3electionpb__LeaderRequest request;
    v3electionpb__leader_request__init(&request);
    request.name = pb_bytes(slice_str(session->ctl->flags.args[0]));
    client_call_fini(&session->call);
    listener->asked_ns = env_now_ns(session->ctl->env);
    session->call.message = observed;
    session->call.done = observation_ended;
    session->call.data = session;
    client_start(session->client, &session->call, &client_observe, &request.base, INT64_MAX);
}

static void listen(struct ctl *ctl)
{
    if (print_check_format(ctl) != 0) {
        return;
    }
    struct session *session = ctl_session(ctl, ctl->flags.endpoints, ctl->flags.endpoint_count);
    if (session == NULL) {
        return;
    }
    struct listener *listener = mem_zalloc(ctl->mem, 1, sizeof(*listener));
    listener->session = session;
    listener->again.fire = observe;
    listener->again.data = listener;
    ctl->job = listener;
    ctl->job_fini = listener_fini;
    observe(&listener->again);
}

void command_elect(struct ctl *ctl)
{
    size_t count = ctl->flags.arg_count;
    bool listens = flag_bool(&ctl->flags, F_LISTEN);
    if (count != 1 && count != 2) {
        ctl_fail(ctl, EXIT_ARGUMENTS,
                 "elect takes one election name argument and an optional proposal argument");
    } else if (count == 1 && !listens) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "no proposal argument but -l not set");
    } else if (count == 2 && listens) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "proposal given but -l is set");
    } else if (listens) {
        listen(ctl);
    } else {
        begin(ctl, 60); /* default time to live of etcd's client */
    }
}
