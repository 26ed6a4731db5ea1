/* How far the clients with `hold: watch` were behind the acknowledged puts. A restore makes a
 * cluster use revisions again, so an event only tells of a put if it came after that was sent. */
#include "impl.h"

#include "base/hash.h"
#include "base/macros.h"
#include "base/sort.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

/* A put, a read of all keys, or an event, whose `sent_ns` is not known. */
struct news {
    uint64_t key; /* its hash */
    int64_t revision;
    int64_t sent_ns;
    int64_t received_ns;
    size_t lists; /* of an event: how many reads of all keys its client had by then */
};

struct news_list {
    struct news *items;
    size_t count;
    size_t cap;
};

/* What one client has received by journal_observed_ns. */
struct received {
    struct news_list lists;  /* by time */
    struct news_list events; /* by key, then by time */
    int64_t revision;        /* the newest of which it knows at the end */
};

static uint64_t key_hash(ProtobufCBinaryData key)
{
    return hash64(key.data, key.len, 0);
}

static struct news_list find_puts(const struct measuring *m)
{
    const struct journal *journal = m->journal;
    struct news_list puts = {0};
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->method != METHOD_PUT || call->end != CALL_END_OK || call->sent_ns < m->from_ns ||
            call->sent_ns >= m->to_ns || call->end_ns > journal->end_ns) {
            continue;
        }
        Etcdserverpb__PutRequest *put = call_request(call, journal->mem);
        Etcdserverpb__PutResponse *answer = call_response(call, journal->mem);
        if (answer != NULL && answer->header != NULL &&
            slice_starts_with(pb_slice(put->key), LOAD_KEY_PREFIX)) {
            *ARRAY_PUSH(journal->mem, puts) = (struct news){
                key_hash(put->key), answer->header->revision, call->sent_ns, call->end_ns, 0};
        }
        pb_free(journal->mem, &put->base);
        pb_free(journal->mem, (ProtobufCMessage *)answer);
    }
    return puts;
}

static void add_list(const struct journal *journal, const struct call *call, struct received *r)
{
    Etcdserverpb__RangeResponse *answer = call_response(call, journal->mem);
    if (answer != NULL && answer->header != NULL) {
        r->revision = answer->header->revision;
        *ARRAY_PUSH(journal->mem, r->lists) =
            (struct news){0, r->revision, call->sent_ns, call->end_ns, 0};
    }
    pb_free(journal->mem, (ProtobufCMessage *)answer);
}

static void add_events(const struct journal *journal, const struct call *call, struct received *r)
{
    const struct call_message *messages = journal->calls.messages.items;
    for (uint32_t i = call->first_message;
         i != CALL_NONE && messages[i].at_ns <= journal_observed_ns(journal);
         i = messages[i].next) {
        Etcdserverpb__WatchResponse *response =
            messages[i].received ? call_message_unpack(&journal->calls, &messages[i], journal->mem)
                                 : NULL;
        for (size_t k = 0; response != NULL && k < response->n_events; k++) {
            const Mvccpb__KeyValue *kv = response->events[k]->kv;
            if (kv != NULL) {
                r->revision = kv->mod_revision;
                *ARRAY_PUSH(journal->mem, r->events) = (struct news){
                    key_hash(kv->key), kv->mod_revision, 0, messages[i].at_ns, r->lists.count};
            }
        }
        pb_free(journal->mem, (ProtobufCMessage *)response);
    }
}

static int by_key(const void *a, const void *b, void *data)
{
    const struct news *x = a;
    const struct news *y = b;
    (void)data;
    return (x->key > y->key) - (x->key < y->key);
}

static struct received received_by(const struct journal *journal, const char *client)
{
    struct received r = {0};
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        bool lists = call->method == METHOD_RANGE && call->end_ns <= journal_observed_ns(journal);
        if ((!lists && call->method != METHOD_WATCH) ||
            strcmp(call->route->client->name, client) != 0) {
            continue;
        }
        (lists ? add_list : add_events)(journal, call, &r);
    }
    sort_stable(r.events.items, r.events.count, sizeof(struct news), by_key, NULL, journal->mem);
    return r;
}

/* Returns the first event of the put, or of a later write of its key, that came after so many reads
 * of all keys and before the next; NULL: none. */
static const struct news *first_event(const struct received *r, const struct news *put,
                                      size_t lists)
{
    size_t low = 0;
    for (size_t high = r->events.count; low < high;) {
        size_t middle = low + (high - low) / 2;
        const struct news *e = &r->events.items[middle];
        bool before = e->key != put->key ? e->key < put->key
                      : e->lists != lists
                          ? e->lists < lists
                          : e->revision < put->revision || e->received_ns < put->sent_ns;
        low = before ? middle + 1 : low;
        high = before ? high : middle;
    }
    const struct news *e = low < r->events.count ? &r->events.items[low] : NULL;
    return e != NULL && e->key == put->key && e->lists == lists ? e : NULL;
}

/* Returns when the client had the put or something newer; INT64_MAX: never. *missed: it will never
 * learn of the put itself, and has not read the keys again since. */
static int64_t caught_up_ns(const struct received *r, const struct news *put, bool *missed)
{
    size_t lists = 0;
    while (lists < r->lists.count && r->lists.items[lists].received_ns < put->sent_ns) {
        lists++;
    }
    for (;; lists++) {
        const struct news *event = first_event(r, put, lists);
        if (event != NULL || lists == r->lists.count) {
            *missed =
                event != NULL ? event->revision != put->revision : put->revision <= r->revision;
            return event != NULL ? event->received_ns : INT64_MAX;
        }
        const struct news *list = &r->lists.items[lists];
        if (list->revision >= put->revision || list->sent_ns >= put->received_ns) {
            *missed = false;
            return list->received_ns;
        }
    }
}

void measure_watch_staleness(struct measuring *m, size_t group)
{
    const struct journal *journal = m->journal;
    if (group >= journal->s->load_count || journal->s->loads[group].hold != HOLD_WATCH) {
        return;
    }
    struct news_list puts = find_puts(m);
    struct buf name = {.mem = journal->mem};
    int64_t stale_ns = 0;
    int64_t most_stale_ns = 0;
    int64_t waited_ns = 0; /* for the oldest put that a client still lacks */
    struct bounds most_missed = {0};
    for (size_t number = 1; number <= journal->s->loads[group].clients; number++) {
        buf_clear(&name);
        buf_printf(&name, "%s.%zu", journal->s->loads[group].name, number);
        struct received r = received_by(journal, buf_cstr(&name));
        int64_t missed = 0;
        int64_t awaited = 0;
        for (size_t i = 0; i < puts.count; i++) {
            bool skipped = false;
            int64_t at_ns = caught_up_ns(&r, &puts.items[i], &skipped);
            int64_t late_ns =
                (at_ns < journal->end_ns ? at_ns : journal->end_ns) - puts.items[i].received_ns;
            stale_ns = late_ns > stale_ns ? late_ns : stale_ns;
            /* In the rest of the run, the client may still read all keys again. */
            skipped &= !m->is_provisional || at_ns != INT64_MAX;
            missed += skipped;
            awaited += !skipped && at_ns == INT64_MAX;
            most_stale_ns =
                MAX(most_stale_ns,
                    at_ns == INT64_MAX ? FIGURE_UNBOUNDED : at_ns - puts.items[i].received_ns);
            if (at_ns == INT64_MAX) {
                waited_ns =
                    MAX(waited_ns, journal_observed_ns(journal) - puts.items[i].received_ns);
            }
        }
        most_missed.lower = MAX(most_missed.lower, missed);
        most_missed.upper = MAX(most_missed.upper, missed + awaited);
        mem_free(journal->mem, r.lists.items);
        mem_free(journal->mem, r.events.items);
    }
    if (puts.count > 0) {
        most_missed.unseen = unseen_after(waited_ns, UNSEEN_EVENT);
        figure_add_bounded(
            m, FIGURE_WATCH_STALENESS, group, stale_ns,
            (struct bounds){stale_ns, most_stale_ns,
                            most_stale_ns == FIGURE_UNBOUNDED
                                ? most_missed.unseen
                                : unseen_after(most_stale_ns - stale_ns, UNSEEN_END)});
        figure_add_bounded(m, FIGURE_MISSED_EVENTS, group, most_missed.lower, most_missed);
    }
    mem_free(journal->mem, puts.items);
    buf_fini(&name);
}
