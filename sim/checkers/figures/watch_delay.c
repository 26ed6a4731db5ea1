/* The delay of watch events: from the answer to a put until a client that watches has its event. */
#include "impl.h"

#include "base/map.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

/* A client of the group. Its `watch` requests may overlap, and then get the same events. */
struct watcher {
    ARRAY(const struct op *) watches; /* in the order of their calls */
    size_t first_open;
    int64_t revision; /* it waits for no event up to this one */
};

struct delays {
    const struct measuring *m;
    size_t clients;
    struct watcher *watchers;
    struct map puts; /* the acknowledged puts of the interval, by revision */
    struct times took;
};

static bool is_seeded(const struct op *op)
{
    return (workload_traits(slice_str(op->kind)) & WORK_SEEDED) != 0;
}

/* Returns false if the group has no `watch`, or has random requests, whose watches begin at any
 * revision and may stop reading. */
static bool find_watches(struct delays *d, size_t group)
{
    const struct journal *journal = d->m->journal;
    bool found = false;
    for (size_t i = 0; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        if (!op->load || op->group != group || op->service != SERVICE_COUNT) {
            continue;
        }
        if (strcmp(op->kind, workloads[LOAD_OP_WATCH].name) == 0) {
            *ARRAY_PUSH(journal->mem, d->watchers[op->number - 1].watches) = op;
            found = true;
        } else if (is_seeded(op)) {
            return false;
        }
    }
    return found;
}

static void find_puts(struct delays *d)
{
    const struct journal *journal = d->m->journal;
    for (size_t i = 0; i < journal->ops.count; i++) {
        struct op *op = &journal->ops.items[i];
        if (op->call_ns >= d->m->from_ns && op->call_ns < d->m->to_ns && op->outcome == LOAD_OK &&
            op->revision != 0 && strcmp(op->kind, workloads[LOAD_OP_PUT].name) == 0) {
            (void)map_put(&d->puts, (uint64_t)op->revision, op);
        }
    }
}

/* Returns NULL for a client of another group. The name of a client ends in its number. */
static struct watcher *watcher_of(const struct delays *d, const struct call_client *client)
{
    const char *dot = strrchr(client->name, '.');
    uint64_t number = 0;
    if (dot == NULL || slice_to_u64(slice_str(dot + 1), &number) != 0 || number == 0 ||
        number > d->clients) {
        return NULL;
    }
    struct watcher *w = &d->watchers[number - 1];
    return w->watches.count > 0 && strcmp(w->watches.items[0]->client, client->name) == 0 ? w
                                                                                          : NULL;
}

/* Returns when the client began the oldest watch that is open at this time. */
static int64_t watching_since_ns(const struct journal *journal, struct watcher *w, int64_t at_ns)
{
    while (w->first_open + 1 < w->watches.count &&
           request_end_ns(journal, w->watches.items[w->first_open]) < at_ns) {
        w->first_open++;
    }
    return w->watches.items[w->first_open]->call_ns;
}

static void add_events(struct delays *d, struct watcher *w, const struct call_message *message)
{
    const struct journal *journal = d->m->journal;
    Etcdserverpb__WatchResponse *response =
        call_message_unpack(&journal->calls, message, journal->mem);
    if (response == NULL) {
        return;
    }
    int64_t since_ns = watching_since_ns(journal, w, message->at_ns);
    for (size_t i = 0; i < response->n_events; i++) {
        const Mvccpb__KeyValue *kv = response->events[i]->kv;
        if (kv == NULL || kv->mod_revision <= w->revision) {
            continue;
        }
        w->revision = kv->mod_revision;
        const struct op *put = map_get(&d->puts, (uint64_t)kv->mod_revision);
        if (put != NULL) {
            int64_t from_ns = put->return_ns > since_ns ? put->return_ns : since_ns;
            *ARRAY_PUSH(journal->mem, d->took) =
                message->at_ns > from_ns ? message->at_ns - from_ns : 0;
        }
    }
    bool tells_progress = !response->created && !response->canceled && response->n_events == 0;
    int64_t through = tells_progress && response->header != NULL ? response->header->revision
                                                                 : response->compact_revision - 1;
    w->revision = through > w->revision ? through : w->revision;
    pb_free(journal->mem, &response->base);
}

static void find_delays(struct delays *d)
{
    const struct journal *journal = d->m->journal;
    const struct call_log *log = &journal->calls;
    for (size_t i = 0; i < log->messages.count && log->messages.items[i].at_ns <= journal->end_ns;
         i++) {
        const struct call_message *message = &log->messages.items[i];
        const struct call *call = &log->calls.items[message->call];
        struct watcher *w = call->method == METHOD_WATCH && message->received
                                ? watcher_of(d, call->route->client)
                                : NULL;
        if (w != NULL) {
            add_events(d, w, message);
        }
    }
}

/* Adds how long open watches have waited for events at the end of the timeline, where that is
 * longer than for any event that came. */
static void add_missing(struct delays *d, size_t group)
{
    const struct journal *journal = d->m->journal;
    int64_t patience_ns = 0;
    for (size_t i = 0; i < d->took.count; i++) {
        patience_ns = d->took.items[i] > patience_ns ? d->took.items[i] : patience_ns;
    }
    for (struct watcher *w = d->watchers; w < d->watchers + d->clients; w++) {
        if (w->watches.count == 0 ||
            request_ended(journal, w->watches.items[w->watches.count - 1])) {
            continue;
        }
        int64_t since_ns = watching_since_ns(journal, w, journal->end_ns);
        for (size_t i = 0; i < journal->ops.count; i++) {
            const struct op *put = &journal->ops.items[i];
            int64_t waited_ns =
                journal->end_ns - (put->return_ns > since_ns ? put->return_ns : since_ns);
            if (put->revision > w->revision && waited_ns > patience_ns && put->load &&
                put->group == group && put->call_ns >= w->watches.items[0]->call_ns &&
                map_get(&d->puts, (uint64_t)put->revision) == put) {
                *ARRAY_PUSH(journal->mem, d->took) = waited_ns;
            }
        }
    }
}

void measure_watch_delay(struct measuring *m, size_t group)
{
    struct mem *mem = m->journal->mem;
    if (group >= m->journal->s->load_count || m->journal->calls.calls.count == 0) {
        return;
    }
    struct delays d = {.m = m, .clients = m->journal->s->loads[group].clients};
    d.watchers = mem_zalloc(mem, d.clients, sizeof(*d.watchers));
    map_init(&d.puts, mem);
    if (find_watches(&d, group)) {
        find_puts(&d);
        find_delays(&d);
        add_missing(&d, group);
    }
    if (d.took.count > 0) {
        times_sort(&d.took, mem);
        figure_add(m, FIGURE_WATCH_DELAY_P99, group, d.took.items[figures_rank(d.took.count, 99)]);
        figure_add(m, FIGURE_WATCH_DELAY_MAX, group, d.took.items[d.took.count - 1]);
    }
    for (size_t i = 0; i < d.clients; i++) {
        mem_free(mem, d.watchers[i].watches.items);
    }
    mem_free(mem, d.watchers);
    mem_free(mem, d.took.items);
    map_fini(&d.puts);
}
