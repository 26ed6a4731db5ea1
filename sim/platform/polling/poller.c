#include "poller.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "base/json_read.h"
#include "base/text.h"
#include "client/client.h"
#include "pb/rpc.pb-c.h"
#include "peer/fetch.h"

#define TIMEOUT_NS SEC_NS

struct poller {
    struct polled_ports ports;
    void (*done)(void *data);
    void *data;
    struct env *env;
    struct env_timer begin;
    struct client *client;
    struct client_call call;
    struct peer_fetch fetch;
    struct polled state;
    enum poll_result result;
    bool listens;        /* the peer port has answered */
    bool needs_login;    /* the member has refused to tell its Status */
    bool without_status; /* in this poll */
    /* Number of applied entries that have made no revision, when the list was last read. The list
     * cannot change while this number stays. */
    int64_t other_entries;
    index_t listed; /* the applied index at that time */
    const struct plain_entries *plain;
    struct buf list; /* the JSON of /members */
    bool has_new_list;
};

static void finish(struct poller *p, enum poll_result result)
{
    p->result = result;
    p->done(p->data);
}

static void fetch(struct poller *p, const char *host, uint16_t port, const char *target,
                  void (*done)(struct peer_fetch *, int, int, struct slice))
{
    const struct peer_fetch_request request = {
        .host = host, .port = port, .target = slice_str(target), .timeout_ns = TIMEOUT_NS};
    p->fetch.done = done;
    peer_fetch_start(&p->fetch, p->env, &request);
}

static void call(struct poller *p, const struct client_method *method,
                 const ProtobufCMessage *request)
{
    if (p->client == NULL) {
        char text[HOST_PORT_MAX];
        host_port_format(text, sizeof(text), p->ports.client_host, p->ports.client);
        const struct slice endpoint = slice_str(text);
        const struct client_config config = {.endpoints = &endpoint, .endpoint_count = 1};
        int err = client_new(p->env, &config, &p->client);
        ASSERT(err == 0);
    }
    client_start(p->client, &p->call, method, request, env_now_ns(p->env) + TIMEOUT_NS);
}

/* Ends the poll. The next one has a new connection, which does not wait for a back-off. */
static void on_call_failed(struct client_call *failed)
{
    struct poller *p = container_of(failed, struct poller, call);
    client_call_fini(failed);
    client_close(p->client, NULL, NULL);
    p->client = NULL;
    finish(p, POLL_FAILED);
}

/* The member list -------------------------------------------------------------------------------*/

/* Reads the fields of one member, up to the end of its object. */
static bool read_member(struct json_reader *r, struct polled_config *config)
{
    member_id_t id = 0;
    bool is_learner = false;
    bool valid = true;
    while (valid && json_next(r) == JSON_KEY) {
        if (json_text_is(r, "id")) {
            valid = json_next(r) == JSON_NUMBER && json_to_u64(r, &id) == 0;
        } else if (json_text_is(r, "isLearner")) {
            is_learner = json_next(r) == JSON_TRUE;
        } else {
            valid = json_skip(r) == 0;
        }
    }
    if (!valid || id == 0 || config->voter_count + config->learner_count == MEMBERS_MAX) {
        return false;
    }
    if (is_learner) {
        config->learners[config->learner_count++] = id;
    } else {
        config->voters[config->voter_count++] = id;
    }
    return r->token == JSON_OBJECT_END;
}

/* The URLs are skipped, because etcd may list more than core/membership accepts. Members are in
 * the order of their IDs. */
static bool read_config(struct slice json, struct polled_config *config)
{
    struct json_reader r;
    json_reader_init(&r, json);
    bool valid = json_next(&r) == JSON_ARRAY;
    while (valid && json_next(&r) == JSON_OBJECT) {
        valid = read_member(&r, config);
    }
    return valid && r.token == JSON_ARRAY_END;
}

static bool has_id(const member_id_t *ids, member_id_t id)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        if (ids[i] == id) {
            return true;
        }
    }
    return false;
}

/* A list belongs to a state only if it was the same before and after it. */
static void on_members(struct peer_fetch *fetched, int err, int status, struct slice body)
{
    struct poller *p = container_of(fetched, struct poller, fetch);
    struct polled *state = &p->state;
    struct polled_config config = {.voter_count = 0};
    p->listens = p->listens || err == 0;
    if (err != 0 || status != 200 || !read_config(body, &config)) {
        finish(p, POLL_FAILED);
        return;
    }
    p->other_entries = INT64_MIN;
    if (state->id == 0 || memcmp(&config, &state->config, sizeof(config)) != 0) {
        state->config = config;
        finish(p, POLL_AGAIN);
        return;
    }
    buf_clear(&p->list);
    buf_add_slice(&p->list, body);
    p->has_new_list = true;
    if (p->without_status) {
        state->learner = has_id(config.learners, state->id);
        /* Raft goes on for a moment after the removal, but the member serves nobody. */
        state->leader = state->learner || has_id(config.voters, state->id) ? state->leader : 0;
    } else {
        p->other_entries = (int64_t)state->applied - state->revision;
        p->listed = state->applied;
    }
    finish(p, POLL_DONE);
}

static void ask_members(struct poller *p)
{
    fetch(p, p->ports.peer_host, p->ports.peer, "/members", on_members);
}

/* The state without Status ----------------------------------------------------------------------*/

static void on_watch_message(struct client_call *watch, struct slice bytes)
{
    struct poller *p = container_of(watch, struct poller, call);
    ProtobufCMessage *message = NULL;
    if (pb_unpack(p->env->mem, client_watch.response, bytes, &pb_limits_request, &message) == 0) {
        const Etcdserverpb__ResponseHeader *header =
            ((Etcdserverpb__WatchResponse *)message)->header;
        p->state.revision = header != NULL ? header->revision : p->state.revision;
        pb_free(p->env->mem, message);
    }
    client_cancel(watch);
    client_call_fini(watch);
    ask_members(p);
}

/* A learner refuses the watch. While it joins, its own list may have it as a voter, so the list is
 * read again. */
static void on_watch_failed(struct client_call *failed)
{
    struct poller *p = container_of(failed, struct poller, call);
    p->state.config = (struct polled_config){.voter_count = 0};
    p->other_entries = INT64_MIN;
    on_call_failed(failed);
}

static void ask_revision(struct poller *p)
{
    uint8_t key[] = "quorate-poller";
    Etcdserverpb__WatchCreateRequest create = ETCDSERVERPB__WATCH_CREATE_REQUEST__INIT;
    Etcdserverpb__WatchRequest request = ETCDSERVERPB__WATCH_REQUEST__INIT;
    create.key = (ProtobufCBinaryData){sizeof(key) - 1, key};
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
    request.create_request = &create;
    p->call =
        (struct client_call){.done = on_watch_failed, .message = on_watch_message, .talks = true};
    call(p, &client_watch, &request.base);
}

static bool read_id(struct json_reader *r, member_id_t *id)
{
    return json_next(r) == JSON_STRING && slice_hex_to_u64(r->text, id) == 0;
}

static bool read_number(struct json_reader *r, uint64_t *number)
{
    return json_next(r) == JSON_NUMBER && json_to_u64(r, number) == 0;
}

/* Reads the object "raft.status" of /debug/vars. */
static bool read_raft_status(struct slice json, struct polled *state)
{
    struct json_reader r;
    bool valid = true;
    json_reader_init(&r, json);
    (void)json_next(&r);
    while (valid && json_next(&r) == JSON_KEY && !json_text_is(&r, "raft.status")) {
        valid = json_skip(&r) == 0;
    }
    valid = valid && json_next(&r) == JSON_OBJECT;
    while (valid && json_next(&r) == JSON_KEY) {
        if (json_text_is(&r, "id")) {
            valid = read_id(&r, &state->id);
        } else if (json_text_is(&r, "lead")) {
            valid = read_id(&r, &state->leader);
        } else if (json_text_is(&r, "term")) {
            valid = read_number(&r, &state->term);
        } else if (json_text_is(&r, "commit")) {
            valid = read_number(&r, &state->commit);
        } else if (json_text_is(&r, "applied")) {
            valid = read_number(&r, &state->applied);
        } else {
            valid = json_skip(&r) == 0;
        }
    }
    return valid && state->id != 0; /* a stopped Raft tells zeros */
}

static void on_vars(struct peer_fetch *fetched, int err, int status, struct slice body)
{
    struct poller *p = container_of(fetched, struct poller, fetch);
    struct polled state = p->state;
    if (err != 0 || status != 200 || !read_raft_status(body, &state)) {
        p->needs_login = p->needs_login && status != 404;
        finish(p, POLL_FAILED);
        return;
    }
    p->state = state;
    p->state.database_bytes = 0;
    p->state.revision_is_old = !has_id(state.config.voters, state.id);
    if (!p->state.revision_is_old) {
        ask_revision(p);
    } else {
        p->needs_login = false; /* only Status has a learner's revision, so it is tried again */
        ask_members(p);
    }
}

static void ask_vars(struct poller *p)
{
    p->without_status = true;
    fetch(p, p->ports.client_host, p->ports.http != 0 ? p->ports.http : p->ports.client,
          "/debug/vars", on_vars);
}

/* Status ----------------------------------------------------------------------------------------*/

static bool list_may_have_changed(const struct poller *p)
{
    /* A single voter can commit an entry that no message has shown. */
    bool all_plain = p->other_entries != INT64_MIN && p->state.config.voter_count > 1 &&
                     p->listed >= p->plain->after && p->state.applied <= p->plain->last;
    return !all_plain && (int64_t)p->state.applied - p->state.revision != p->other_entries;
}

static void on_status(struct client_call *answered)
{
    struct poller *p = container_of(answered, struct poller, call);
    const Etcdserverpb__StatusResponse *status = (const void *)answered->response;
    if (answered->status == GRPC_INVALID_ARGUMENT || answered->status == GRPC_PERMISSION_DENIED ||
        answered->status == GRPC_UNAUTHENTICATED) {
        client_call_fini(answered);
        p->needs_login = true;
        ask_vars(p);
        return;
    }
    if (status == NULL || status->header == NULL) {
        on_call_failed(answered);
        return;
    }
    p->state.id = status->header->member_id;
    p->state.revision = status->header->revision;
    p->state.revision_is_old = false;
    p->state.database_bytes = (uint64_t)status->dbsize;
    p->state.leader = status->leader;
    p->state.learner = status->islearner;
    p->state.term = status->raftterm > p->state.term ? status->raftterm : p->state.term;
    p->state.commit = status->raftindex;
    p->state.applied = status->raftappliedindex;
    client_call_fini(answered);
    if (list_may_have_changed(p)) {
        ask_members(p);
    } else {
        finish(p, POLL_DONE);
    }
}

static void begin(struct env_timer *timer)
{
    const Etcdserverpb__StatusRequest request = ETCDSERVERPB__STATUS_REQUEST__INIT;
    struct poller *p = container_of(timer, struct poller, begin);
    if (!p->listens) {
        ask_members(p); /* a client that is refused would back off for a second */
    } else if (p->without_status || p->needs_login) {
        ask_vars(p);
    } else {
        p->call = (struct client_call){.done = on_status};
        call(p, &client_status, &request.base);
    }
}

struct poller *poller_new(struct mem *mem, const struct polled_ports *ports,
                          const struct plain_entries *plain, void (*done)(void *data), void *data)
{
    struct poller *p = mem_zalloc(mem, 1, sizeof(*p));
    p->ports = *ports;
    p->ports.client_host = text_copy(mem, ports->client_host);
    p->ports.peer_host = text_copy(mem, ports->peer_host);
    p->plain = plain;
    p->list.mem = mem;
    p->done = done;
    p->data = data;
    p->begin.fire = begin;
    p->other_entries = INT64_MIN;
    return p;
}

void poller_ask(struct poller *poller, struct env *env, bool without_status)
{
    poller->env = env;
    poller->without_status = without_status;
    env_timer_set(env, &poller->begin, env_now_ns(env));
}

enum poll_result poller_result(const struct poller *poller, const struct polled **state)
{
    *state = &poller->state;
    return poller->result;
}

struct slice poller_take_list(struct poller *poller)
{
    const bool is_new = poller->has_new_list;
    poller->has_new_list = false;
    return is_new ? buf_slice(&poller->list) : slice_str("");
}
