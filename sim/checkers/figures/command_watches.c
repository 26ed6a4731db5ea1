/* How far the watches of steps have been behind the acknowledged puts. Only the first watch of a
 * stream is followed, until it is canceled or its client sends another request. */
#include "impl.h"

#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

struct put {
    Etcdserverpb__PutRequest *request;
    int64_t revision;
    int64_t answered_ns;
};

/* From this time on, the watcher knows all events up to the revision. */
struct arrival {
    int64_t revision;
    int64_t at_ns;
};

struct following {
    const struct journal *journal;
    struct put *puts; /* by the index of the call; without a request for other calls */
    ARRAY(struct arrival) arrivals;
};

static struct put *find_puts(const struct journal *journal)
{
    struct put *puts = mem_zalloc(journal->mem, journal->calls.calls.count, sizeof(*puts));
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        Etcdserverpb__PutResponse *answer = call->method == METHOD_PUT && call->end == CALL_END_OK
                                                ? call_response(call, journal->mem)
                                                : NULL;
        if (answer != NULL && answer->header != NULL) {
            puts[i] = (struct put){call_request(call, journal->mem), answer->header->revision,
                                   call->end_ns};
        }
        pb_free(journal->mem, (void *)answer);
    }
    return puts;
}

static void add_arrival(struct following *f, int64_t revision, int64_t at_ns)
{
    if (f->arrivals.count == 0 || f->arrivals.items[f->arrivals.count - 1].revision < revision) {
        *ARRAY_PUSH(f->journal->mem, f->arrivals) = (struct arrival){revision, at_ns};
    }
}

/* The last arrival has the largest possible revision, and the time at which the waiting ended. */
static void find_arrivals(struct following *f, const struct call *call, int64_t start_revision)
{
    const struct call_log *log = &f->journal->calls;
    int64_t end_ns = call->end_ns < f->journal->end_ns ? call->end_ns : f->journal->end_ns;
    f->arrivals.count = 0;
    add_arrival(f, start_revision > 0 ? start_revision - 1 : 0, call->sent_ns);
    for (uint32_t i = call->first_message; i != CALL_NONE && log->messages.items[i].at_ns < end_ns;
         i = log->messages.items[i].next) {
        const struct call_message *m = &log->messages.items[i];
        Etcdserverpb__WatchResponse *answer =
            m->received ? call_message_unpack(log, m, f->journal->mem) : NULL;
        if (answer == NULL || answer->canceled) {
            end_ns = m->at_ns;
        } else if (answer->created && start_revision == 0 && answer->header != NULL) {
            add_arrival(f, answer->header->revision, m->at_ns);
        } else if (answer->n_events > 0 && answer->events[answer->n_events - 1]->kv != NULL) {
            add_arrival(f, answer->events[answer->n_events - 1]->kv->mod_revision, m->at_ns);
        }
        pb_free(f->journal->mem, (void *)answer);
    }
    add_arrival(f, INT64_MAX, end_ns);
}

static int64_t arrived_ns(const struct following *f, int64_t revision)
{
    size_t low = 0;
    for (size_t high = f->arrivals.count - 1; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (f->arrivals.items[middle].revision < revision) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return f->arrivals.items[low].at_ns;
}

static bool asks_for(const Etcdserverpb__WatchCreateRequest *watch, struct slice key)
{
    for (size_t i = 0; i < watch->n_filters; i++) {
        if (watch->filters[i] == ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NOPUT) {
            return false;
        }
    }
    struct slice end = pb_slice(watch->range_end);
    int order = slice_cmp(key, pb_slice(watch->key));
    bool is_endless = end.len == 1 && end.ptr[0] == 0;
    return end.len == 0 ? order == 0 : order >= 0 && (is_endless || slice_cmp(key, end) < 0);
}

static int64_t delay_of_ns(struct following *f, size_t index,
                           const Etcdserverpb__WatchCreateRequest *watch)
{
    const struct call_log *log = &f->journal->calls;
    int64_t longest_ns = 0;
    f->puts = f->puts != NULL ? f->puts : find_puts(f->journal);
    find_arrivals(f, &log->calls.items[index], watch->start_revision);
    int64_t end_ns = arrived_ns(f, INT64_MAX);
    for (size_t i = index; i < log->calls.count && log->calls.items[i].queued_ns < end_ns; i++) {
        const struct put *put = &f->puts[i];
        if (put->request != NULL && asks_for(watch, pb_slice(put->request->key))) {
            int64_t delay_ns = arrived_ns(f, put->revision) - put->answered_ns;
            longest_ns = delay_ns > longest_ns ? delay_ns : longest_ns;
        }
    }
    return longest_ns;
}

int64_t command_watch_delay_ns(const struct journal *journal)
{
    struct following f = {.journal = journal};
    int64_t longest_ns = 0;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        bool reads = call->sent_order != CALL_NONE && call->resumed_ns == 0;
        Etcdserverpb__WatchRequest *request =
            call->method == METHOD_WATCH && call->route->client->source == SOURCE_COMMAND && reads
                ? call_request(call, journal->mem)
                : NULL;
        if (request != NULL && request->request_union_case ==
                                   ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST) {
            int64_t delay_ns = delay_of_ns(&f, i, request->create_request);
            longest_ns = delay_ns > longest_ns ? delay_ns : longest_ns;
        }
        pb_free(journal->mem, (void *)request);
    }
    for (size_t i = 0; f.puts != NULL && i < journal->calls.calls.count; i++) {
        pb_free(journal->mem, (void *)f.puts[i].request);
    }
    mem_free(journal->mem, f.puts);
    mem_free(journal->mem, f.arrivals.items);
    return longest_ns;
}
