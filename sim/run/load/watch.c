#include "watch.h"

#include "base/duration.h"
#include "load/load.h"

#define WATCH_NS (2 * SEC_NS)
/* Interval at which the client asks for progress again, because the member that it asked may have
 * stopped. */
#define ASK_NS     SEC_NS
#define GIVE_UP_NS (10 * SEC_NS)
#define VALUE_KEPT 64

static void begin(struct load_watch *w)
{
    w->request.start_revision = w->from;
    client_watch_begin(w->watcher, &w->watch, &w->request);
}

static void finish(struct load_watch *w)
{
    env_timer_stop(w->env, &w->timer);
    client_watcher_free(w->watcher);
    buf_fini(&w->range);
    w->done(w);
}

static void on_timer(struct env_timer *timer)
{
    struct load_watch *w = timer->data;
    int64_t now_ns = env_now_ns(w->env);
    if (w->complete || now_ns >= w->ends_ns + GIVE_UP_NS) {
        finish(w);
        return;
    }
    client_watcher_ask_progress(w->watcher);
    env_timer_set(w->env, timer, now_ns + ASK_NS);
}

static void add_events(struct load_watch *w, const Etcdserverpb__WatchResponse *response)
{
    for (size_t i = 0; i < response->n_events; i++) {
        const Mvccpb__KeyValue *kv = response->events[i]->kv;
        struct slice value = pb_slice(kv->value);
        value.len = value.len < VALUE_KEPT ? value.len : VALUE_KEPT;
        buf_printf(&w->events, "%s%s%lld %.*s %lld ", w->count > 0 ? " " : "", i == 0 ? "|" : "",
                   (long long)kv->mod_revision, (int)kv->key.len, (const char *)kv->key.data,
                   (long long)kv->version);
        buf_add_slice(&w->events, value.len > 0 ? value : slice_str("-"));
        w->count++;
        w->through = kv->mod_revision;
    }
}

static void received(struct client_watch *watch, const Etcdserverpb__WatchResponse *response)
{
    struct load_watch *w = watch->data;
    if (w->complete) {
        return;
    }
    add_events(w, response);
    if (response->header != NULL) {
        w->member = response->header->member_id;
    }
    if (response->n_events == 0 && response->header != NULL) {
        int64_t revision = response->header->revision;
        w->through = revision > w->through ? revision : w->through;
        w->complete = true;
        /* The timer ends the watch, because the watcher must not be freed within its own
         * callback. */
        env_timer_set(w->env, &w->timer, env_now_ns(w->env));
    }
}

/* Called when the watch was cancelled. If this happened because events were compacted before they
 * arrived, begins a new watch after them; the missing events cannot be judged. */
static void ended(struct client_watch *watch, struct slice text,
                  const Etcdserverpb__WatchResponse *last)
{
    struct load_watch *w = watch->data;
    (void)text;
    if (last != NULL && last->compact_revision > 0) {
        w->from = last->compact_revision;
        w->through = w->from - 1;
        w->count = 0;
        buf_clear(&w->events);
        begin(w);
    } else {
        w->complete = true;
        env_timer_set(w->env, &w->timer, env_now_ns(w->env));
    }
}

void load_watch_begin(struct load_watch *w, struct env *env, struct client *client,
                      struct slice beginning, int64_t from)
{
    w->env = env;
    w->from = from;
    w->through = from - 1;
    w->watcher = client_watcher_new(client, false);
    w->watch.received = received;
    w->watch.ended = ended;
    w->watch.data = w;
    w->timer.fire = on_timer;
    w->timer.data = w;
    w->ends_ns = env_now_ns(env) + WATCH_NS;
    buf_init(&w->events, env->mem);
    buf_init(&w->range, env->mem);
    load_end_of(beginning, &w->range);
    buf_add_slice(&w->range, beginning);
    etcdserverpb__watch_create_request__init(&w->request);
    w->request.range_end = pb_bytes(slice_of(w->range.ptr, beginning.len));
    w->request.key = pb_bytes(slice_from(buf_slice(&w->range), beginning.len));
    begin(w);
    env_timer_set(env, &w->timer, w->ends_ns);
}
