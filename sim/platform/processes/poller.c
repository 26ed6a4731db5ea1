#include "poller.h"

#include "addresses.h"
#include "base/assert.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "client/client.h"
#include "membership/membership.h"
#include "pb/rpc.pb-c.h"
#include "peer/fetch.h"

#define INTERVAL_NS (40 * MS_NS)
#define TIMEOUT_NS  SEC_NS
#define REMOVAL_NS  (200 * MS_NS) /* usually enough to apply a removal */

struct poller {
    struct observer handle; /* leads from the env to this struct */
    struct poller_options options;
    struct env *env;
    struct env_timer timer;
    struct client *client;
    struct client_call call;
    struct peer_fetch fetch;
    struct polled state;
    bool listens; /* the peer port has answered */
    bool hurried;
    int64_t removal_ns; /* when the last requested removal should be applied; 0: there was none */
    bool checking;      /* the list is read to see whether it still has the member */
    /* Number of applied entries that have made no revision, when the list was last read. The list
     * cannot change while this number stays. */
    int64_t other_entries;
};

static void ask_later(struct poller *p)
{
    int64_t now_ns = env_now_ns(p->env);
    /* All pollers wake at the same moments, which saves turns of the loop. */
    env_timer_set(p->env, &p->timer,
                  p->hurried ? now_ns : (now_ns / INTERVAL_NS + 1) * INTERVAL_NS);
}

static void fetch_members(struct poller *p)
{
    const struct peer_fetch_request request = {.host = LOOPBACK,
                                               .port = p->options.peer_port,
                                               .target = slice_str("/members"),
                                               .timeout_ns = TIMEOUT_NS};
    peer_fetch_start(&p->fetch, p->env, &request);
}

static void ask_status(struct poller *p)
{
    const Etcdserverpb__StatusRequest request = ETCDSERVERPB__STATUS_REQUEST__INIT;
    if (p->client == NULL) {
        char text[32];
        fmt(text, sizeof(text), LOOPBACK ":%u", p->options.client_port);
        const struct slice endpoint = slice_str(text);
        const struct client_config config = {.endpoints = &endpoint, .endpoint_count = 1};
        int err = client_new(p->env, &config, &p->client);
        ASSERT(err == 0);
    }
    p->state.asked_ns = env_now_ns(p->env);
    client_start(p->client, &p->call, &client_status, &request.base,
                 p->state.asked_ns + TIMEOUT_NS);
}

static void ask(struct env_timer *timer)
{
    struct poller *p = container_of(timer, struct poller, timer);
    p->hurried = false;
    p->checking = p->removal_ns != 0;
    if (env_now_ns(p->env) < p->removal_ns) {
        ask_later(p);
    } else if (!p->listens || p->checking) {
        fetch_members(p); /* a client that is refused would back off for a second */
    } else {
        ask_status(p);
    }
}

static void ask_unless_removed(struct poller *p, const struct polled_config *config)
{
    p->checking = false;
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        if (config->voters[i] == p->state.id || config->learners[i] == p->state.id) {
            ask_status(p);
            return;
        }
    }
    p->state.config = *config;
    p->state.leader = 0;
    p->state.applied++;
    p->state.asked_ns = INT64_MAX; /* this is its last state */
    p->options.polled(p->options.data, &p->state);
}

static bool read_config(struct mem *mem, struct slice json, struct polled_config *config)
{
    struct membership list;
    membership_init(&list, mem);
    bool valid = membership_read_json(&list, json) == 0;
    for (size_t i = 0; i < list.count; i++) {
        if (list.members[i]->is_learner) {
            config->learners[config->learner_count++] = list.members[i]->id;
        } else {
            config->voters[config->voter_count++] = list.members[i]->id;
        }
    }
    membership_fini(&list);
    return valid;
}

/* A list belongs to a status only if it was the same before and after it. */
static void on_members(struct peer_fetch *fetch, int err, int status, struct slice body)
{
    struct poller *p = container_of(fetch, struct poller, fetch);
    struct polled_config config = {.voter_count = 0};
    p->listens = p->listens || err == 0;
    if (err != 0 || status != 200 || !read_config(p->env->mem, body, &config)) {
        ask_later(p);
        return;
    }
    if (p->checking) {
        ask_unless_removed(p, &config);
        return;
    }
    if (p->state.id != 0 && memcmp(&config, &p->state.config, sizeof(config)) == 0) {
        p->other_entries = (int64_t)p->state.applied - p->state.revision;
        p->options.polled(p->options.data, &p->state);
    } else {
        p->state.config = config;
        p->other_entries = INT64_MIN;
        p->hurried = true;
    }
    ask_later(p);
}

static void on_status(struct client_call *call)
{
    struct poller *p = container_of(call, struct poller, call);
    const Etcdserverpb__StatusResponse *status = (const void *)call->response;
    if (status == NULL || status->header == NULL) {
        client_call_fini(call);
        client_close(p->client, NULL, NULL);
        p->client = NULL;
        ask_later(p);
        return;
    }
    p->state.id = status->header->member_id;
    p->state.revision = status->header->revision;
    p->state.leader = status->leader;
    p->state.learner = status->islearner;
    p->state.term = status->raftterm;
    p->state.commit = status->raftindex;
    p->state.applied = status->raftappliedindex;
    client_call_fini(call);
    if ((int64_t)p->state.applied - p->state.revision != p->other_entries) {
        fetch_members(p);
        return;
    }
    p->options.polled(p->options.data, &p->state);
    ask_later(p);
}

static void start(struct env *env)
{
    struct poller *p = container_of(env->observer, struct poller, handle);
    env->observer = NULL;
    p->env = env;
    ask_later(p);
}

static void ignore_output(void *data, enum env_output to, struct slice text)
{
    (void)data;
    (void)to;
    (void)text;
}

struct uv_node *poller_start(struct uv_world *world, struct mem *mem,
                             const struct poller_options *options, struct poller **poller)
{
    static const struct env_program program = {"poller", start};
    struct poller *p = mem_zalloc(mem, 1, sizeof(*p));
    p->options = *options;
    p->timer.fire = ask;
    p->call.done = on_status;
    p->fetch.done = on_members;
    p->other_entries = INT64_MIN;
    *poller = p;
    return uv_world_start(world, &(struct uv_node_options){.program = &program,
                                                           .output = ignore_output,
                                                           .observer = &p->handle,
                                                           .log_level = LOG_ERROR});
}

void poller_hurry(struct poller *poller)
{
    poller->hurried = true;
    if (env_timer_is_set(&poller->timer)) {
        ask_later(poller);
    }
}

void poller_expect_removal(struct poller *poller, member_id_t id)
{
    if (id != 0 && poller->state.id == id) {
        poller->removal_ns = env_now_ns(poller->env) + REMOVAL_NS;
    }
}
