/* The delay of watch events: from the answer to a put until a client that watches has its event. */
#include "impl.h"

#include "base/each.h"
#include "base/macros.h"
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
    struct durations took;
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
        if (!op->load || op->group != group || op->service != SERVICE_COUNT ||
            op->call_ns > journal_observed_ns(journal)) {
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
            *ARRAY_PUSH(journal->mem, d->took.ended) =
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
    const int64_t until_ns = journal_observed_ns(journal);
    for (size_t i = 0; i < log->messages.count && log->messages.items[i].at_ns <= until_ns; i++) {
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

/* True if the put is one of the interval whose event the watcher lacks, or may lack. */
static bool is_missing(const struct delays *d, const struct watcher *w, const struct op *put)
{
    if (request_ended(d->m->journal, put)) {
        return put->revision > w->revision && map_get(&d->puts, (uint64_t)put->revision) == put;
    }
    return put->call_ns >= d->m->from_ns && put->call_ns < d->m->to_ns &&
           strcmp(put->kind, workloads[LOAD_OP_PUT].name) == 0;
}

/* Adds how long open watches have waited for events that have not come. */
static void add_missing(struct delays *d, size_t group)
{
    const struct journal *journal = d->m->journal;
    const int64_t until_ns = journal_observed_ns(journal);
    for (struct watcher *w = d->watchers; w < d->watchers + d->clients; w++) {
        if (w->watches.count == 0 ||
            request_ended(journal, w->watches.items[w->watches.count - 1])) {
            continue;
        }
        const int64_t since_ns = watching_since_ns(journal, w, until_ns);
        ARRAY_EACH (put, journal->ops) {
            if (put->load && put->group == group && put->call_ns >= w->watches.items[0]->call_ns &&
                is_missing(d, w, put)) {
                *ARRAY_PUSH(journal->mem, d->took.open) =
                    until_ns - MAX(request_end_ns(journal, put), since_ns);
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
    struct delays d = {
        .m = m, .clients = m->journal->s->loads[group].clients, .took.unseen = UNSEEN_EVENT};
    d.watchers = mem_zalloc(mem, d.clients, sizeof(*d.watchers));
    map_init(&d.puts, mem);
    if (find_watches(&d, group)) {
        find_puts(&d);
        find_delays(&d);
        add_missing(&d, group);
    }
    times_sort(&d.took.ended, mem);
    times_sort(&d.took.open, mem);
    const int64_t longest_ns =
        d.took.ended.count > 0 ? d.took.ended.items[d.took.ended.count - 1] : 0;
    figure_add_percentile(m, FIGURE_WATCH_DELAY_P99, group, &d.took, longest_ns);
    figure_add_percentile(m, FIGURE_WATCH_DELAY_MAX, group, &d.took, longest_ns);
    for (size_t i = 0; i < d.clients; i++) {
        mem_free(mem, d.watchers[i].watches.items);
    }
    mem_free(mem, d.watchers);
    mem_free(mem, d.took.ended.items);
    mem_free(mem, d.took.open.items);
    map_fini(&d.puts);
}
