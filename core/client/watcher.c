#include "client/watcher.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/probe.h"
#include "private.h"

/* Pause before the stream of watches is opened again after the server has refused it at once. */
#define REOPEN_NS (100 * MS_NS)
/* Number of logins in a row after which a refused watch ends. */
#define LOGINS_MAX 3

struct client_watcher {
    struct client *client;
    struct env *env;
    struct client_call call;
    struct list watches;
    struct env_timer reopen;
    /* Number of progress notifications to request as soon as all watches are created. */
    size_t progress_asked;
    bool heard;      /* a message was received on the stream that is open now */
    bool served;     /* a server has created a watch, on this stream or an earlier one */
    unsigned logins; /* number of logins for refused watches since all watches existed */
    /* Watch whose creation was requested and not answered yet; NULL: none. */
    struct client_watch *creating;
};

static void send(struct client_watcher *watcher, const Etcdserverpb__WatchRequest *request)
{
    if (watcher->call.state != CALL_IDLE) {
        (void)client_send(&watcher->call, &request->base);
        return;
    }
    watcher->heard = false;
    client_start(watcher->client, &watcher->call, &client_watch, &request->base, INT64_MAX);
}

static void send_progress_request(struct client_watcher *watcher)
{
    Etcdserverpb__WatchRequest request;
    Etcdserverpb__WatchProgressRequest progress;
    etcdserverpb__watch_request__init(&request);
    etcdserverpb__watch_progress_request__init(&progress);
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_PROGRESS_REQUEST;
    request.progress_request = &progress;
    watcher->progress_asked--;
    send(watcher, &request);
}

/* Sends the request of the next watch that is not created yet. Watches are created one at a time,
 * because the server chooses their IDs. */
static void create_next(struct client_watcher *watcher)
{
    if (watcher->creating != NULL || env_timer_is_set(&watcher->reopen) ||
        watcher->client->closing) {
        return;
    }
    list_each (it, &watcher->watches) {
        struct client_watch *watch = container_of(it, struct client_watch, link);
        if (!watch->created) {
            Etcdserverpb__WatchRequest request;
            etcdserverpb__watch_request__init(&request);
            request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
            request.create_request = &watch->request;
            watcher->creating = watch;
            send(watcher, &request);
            return;
        }
    }
    while (watcher->progress_asked > 0) {
        send_progress_request(watcher);
    }
}

static void drop(struct client_watch *watch)
{
    list_remove(&watch->link);
    buf_fini(&watch->bytes);
}

static void end(struct client_watch *watch, struct slice text,
                const Etcdserverpb__WatchResponse *last)
{
    drop(watch);
    watch->ended(watch, text, last);
}

/* Ends a watch that the server has canceled (clientv3: WatchResponse.Err). */
static void end_canceled(struct client_watch *watch, const Etcdserverpb__WatchResponse *response)
{
    const Etcdserverpb__WatchResponse *last = response->created ? NULL : response;
    const char *text = response->cancel_reason;
    if (response->compact_revision != 0) {
        text = err_text(ERR_ETCD_COMPACTED);
    } else if (*text == '\0') {
        text = err_text(ERR_ETCD_FUTURE_REV);
    }
    end(watch, slice_str(text), last);
}

/* Sets the revision from which the watch continues if the stream has to be opened again. */
static void advance(struct client_watch *watch, const Etcdserverpb__WatchResponse *response)
{
    int64_t next = response->header != NULL ? response->header->revision + 1 : 0;
    if (response->n_events > 0) {
        next = response->events[response->n_events - 1]->kv->mod_revision + 1;
    } else if (response->created && watch->request.start_revision != 0) {
        return; /* the watch still has to receive the events from start_revision on */
    }
    if (next > watch->request.start_revision) {
        watch->request.start_revision = next;
    }
}

static struct client_watch *find(const struct client_watcher *watcher, int64_t id)
{
    list_each (it, &watcher->watches) {
        struct client_watch *watch = container_of(it, struct client_watch, link);
        if (watch->created && watch->id == id) {
            return watch;
        }
    }
    return NULL;
}

/* Drops the client's token and returns true if the server may accept the watch with a new one. */
static bool wants_login(struct client_watcher *watcher, const char *reason)
{
    struct slice text = slice_str(reason);
    (void)slice_cut(&text, '='); /* rpc error: code = STATUS desc = TEXT */
    (void)slice_cut(&text, '=');
    text = slice_from(text, 1);
    /* Older servers, such as etcd 3.4.23, report an invalid token as a missing permission. */
    if (watcher->served && watcher->logins == 0 && slice_eq_str(text, err_text(ERR_ETCD_DENIED))) {
        text = slice_str(err_text(ERR_ETCD_AUTH_TOKEN));
    }
    return watcher->logins < LOGINS_MAX && login_again(&watcher->call, GRPC_UNAUTHENTICATED, text);
}

static void take_created(struct client_watcher *watcher,
                         const Etcdserverpb__WatchResponse *response)
{
    struct client_watch *watch = watcher->creating;
    watcher->creating = NULL;
    if (watch == NULL) {
        return;
    }
    if (response->canceled && wants_login(watcher, response->cancel_reason)) {
        /* A stream keeps the token with which it was opened, so all watches move to a new one. */
        watcher->logins++;
        env_timer_set(watcher->env, &watcher->reopen, env_now_ns(watcher->env));
        return;
    }
    if (response->canceled) {
        watcher->logins = 0;
        end_canceled(watch, response);
        return;
    }
    watcher->served = true;
    if (watch->link.next == &watcher->watches) {
        watcher->logins = 0;
    }
    watch->id = response->watch_id;
    watch->created = true;
    advance(watch, response);
    if (watch->began != NULL) {
        watch->began(watch);
    }
}

static void take_progress(struct client_watcher *watcher,
                          const Etcdserverpb__WatchResponse *response)
{
    list_each (it, &watcher->watches) {
        struct client_watch *watch = container_of(it, struct client_watch, link);
        if (watch->created) {
            advance(watch, response);
            watch->received(watch, response);
        }
        if (watcher->client->closing) {
            return; /* the callback has closed the client, which ended all watches */
        }
    }
}

static bool is_sound(const Etcdserverpb__WatchResponse *response)
{
    for (size_t i = 0; i < response->n_events; i++) {
        if (response->events[i]->kv == NULL) {
            return false;
        }
    }
    return true;
}

static void take(struct client_watcher *watcher, const Etcdserverpb__WatchResponse *response)
{
    if (response->created) {
        take_created(watcher, response);
        create_next(watcher);
        return;
    }
    struct client_watch *watch = find(watcher, response->watch_id);
    if (watch == NULL && response->watch_id == -1) {
        take_progress(watcher, response);
    } else if (watch != NULL && response->canceled) {
        end_canceled(watch, response);
    } else if (watch != NULL) {
        advance(watch, response);
        watch->received(watch, response);
    }
}

static void on_message(struct client_call *call, struct slice bytes)
{
    struct client_watcher *watcher = call->data;
    struct mem *mem = watcher->env->mem;
    ProtobufCMessage *message = NULL;
    watcher->heard = true;
    if (pb_unpack(mem, call->method->response, bytes, &pb_limits_response, &message) != 0) {
        PROBE("client.bad_watch_response");
        return;
    }
    const Etcdserverpb__WatchResponse *response = (const Etcdserverpb__WatchResponse *)message;
    if (is_sound(response)) {
        take(watcher, response);
    }
    pb_free(mem, message);
}

static void on_reopen(struct env_timer *timer)
{
    struct client_watcher *watcher = timer->data;
    client_cancel(&watcher->call);
    list_each (it, &watcher->watches) {
        container_of(it, struct client_watch, link)->created = false;
    }
    create_next(watcher);
}

static void end_all(struct client_watcher *watcher, struct slice text)
{
    struct list ending;
    list_init(&ending);
    list_splice_back(&ending, &watcher->watches);
    while (!list_empty(&ending)) {
        end(container_of(ending.next, struct client_watch, link), text, NULL);
    }
}

/* Handles the end of the stream of watches. Opens the stream again if another member may serve it,
 * or the same member later (clientv3: isHaltErr). */
static void on_done(struct client_call *call)
{
    struct client_watcher *watcher = call->data;
    struct slice text = buf_slice(&call->text);
    bool slow_login = watcher->served && call->no_login && call->status == GRPC_DEADLINE_EXCEEDED;
    bool again =
        !watcher->client->closing &&
        (call->status == GRPC_UNAVAILABLE || call->status == GRPC_INTERNAL || slow_login) &&
        !slice_eq_str(text, err_text(ERR_ETCD_NO_LEADER));
    watcher->creating = NULL;
    call->prefers = 0;
    if (!again) {
        end_all(watcher, text);
        return;
    }
    PROBE("client.watch_reopened");
    int64_t wait_ns = watcher->heard ? 0 : REOPEN_NS;
    env_timer_set(watcher->env, &watcher->reopen, env_now_ns(watcher->env) + wait_ns);
}

struct client_watcher *client_watcher_new(struct client *client, bool needs_leader)
{
    struct client_watcher *watcher = mem_zalloc(client->mem, 1, sizeof(*watcher));
    watcher->client = client;
    watcher->env = client->env;
    watcher->call = (struct client_call){.done = on_done,
                                         .message = on_message,
                                         .talks = true,
                                         .needs_leader = needs_leader,
                                         .data = watcher};
    watcher->reopen.fire = on_reopen;
    watcher->reopen.data = watcher;
    list_init(&watcher->watches);
    return watcher;
}

void client_watcher_prefer(struct client_watcher *watcher, uint8_t endpoint)
{
    watcher->call.prefers = endpoint;
}

void client_watcher_free(struct client_watcher *watcher)
{
    while (!list_empty(&watcher->watches)) {
        drop(container_of(watcher->watches.next, struct client_watch, link));
    }
    client_cancel(&watcher->call);
    client_call_fini(&watcher->call);
    env_timer_stop(watcher->env, &watcher->reopen);
    mem_free(watcher->env->mem, watcher);
}

void client_watch_begin(struct client_watcher *watcher, struct client_watch *watch,
                        const Etcdserverpb__WatchCreateRequest *request)
{
    struct slice key = pb_slice(request->key);
    struct slice end = pb_slice(request->range_end);
    buf_init(&watch->bytes, watcher->env->mem);
    buf_add_slice(&watch->bytes, key);
    buf_add_slice(&watch->bytes, end);
    watch->request = *request;
    watch->request.key = pb_bytes(slice_of(watch->bytes.ptr, key.len));
    watch->request.range_end = pb_bytes(slice_from(buf_slice(&watch->bytes), key.len));
    watch->request.watch_id = 0;
    watch->request.fragment = false;
    watch->created = false;
    list_push_back(&watcher->watches, &watch->link);
    create_next(watcher);
}

void client_watcher_reopen(struct client_watcher *watcher)
{
    client_cancel(&watcher->call);
    watcher->creating = NULL;
    env_timer_set(watcher->env, &watcher->reopen, env_now_ns(watcher->env));
}

void client_watcher_pause(struct client_watcher *watcher, bool on)
{
    client_pause(&watcher->call, on);
}

void client_watcher_ask_progress(struct client_watcher *watcher)
{
    watcher->progress_asked++;
    create_next(watcher);
}
