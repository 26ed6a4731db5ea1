/* Records the range of each watch of an instance, and the revisions that it has delivered. */
#include "app_key_calls.h"
#include "base/macros.h"
#include "journal/journal.h"

/* etcd catches a watch up in batches of so many revisions, each with the newest in its header. */
#define BATCH_REVISIONS 1000

static struct watched_range *range_of(struct app_keys *keys, struct key_span span)
{
    struct watched_range *range = map_get(&keys->ranges_by_span, key_span_hash(span, 0));
    if (range == NULL) {
        range = mem_zalloc(keys->mem, 1, sizeof(*range));
        range->span = app_keys_copy_span(keys, span);
        map_put(&keys->ranges_by_span, key_span_hash(span, 0), range);
    }
    return range;
}

static unsigned events_of(const Etcdserverpb__WatchCreateRequest *create)
{
    unsigned filtered = 0;
    for (size_t i = 0; i < create->n_filters; i++) {
        if (create->filters[i] == ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NOPUT) {
            filtered |= WATCHES_PUTS;
        } else if (create->filters[i] ==
                   ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NODELETE) {
            filtered |= WATCHES_DELETIONS;
        }
    }
    return WATCHES_ALL & ~filtered;
}

void app_keys_request_watch(struct app_decoder *d, size_t request,
                            const Etcdserverpb__WatchCreateRequest *create)
{
    struct app_keys *keys = d->view->requests.keys;
    if (keys == NULL) {
        return;
    }
    const struct key_span span =
        key_span_of(pb_slice(create->key), pb_slice(create->range_end), &keys->scratch);
    struct key_watch *watch = mem_alloc(keys->mem, sizeof(*watch));
    *watch = (struct key_watch){.range = range_of(keys, span),
                                .process = keys->process_ends.count,
                                .start_revision = MAX(create->start_revision, 1),
                                .events = events_of(create),
                                .is_from_now = create->start_revision == 0,
                                .is_of_own_key =
                                    key_span_is_single(span) &&
                                    app_keys_has_leased(keys, span.begin, journal_now(d->journal))};
    watch->previous = watch->range->last;
    map_put(&keys->watches_by_request, request, watch);
}

const struct key_watch *app_keys_watch_of(const struct app_keys *keys, size_t request)
{
    return map_get(&keys->watches_by_request, request);
}

static void begin(struct app_decoder *d, struct key_watch *watch,
                  const Etcdserverpb__ResponseHeader *header)
{
    const struct app_requests *all = &d->view->requests;
    watch->index = all->watches.count - 1;
    watch->connection = all->watches.items[watch->index].connection;
    watch->created_ns = journal_now(d->journal);
    watch->cluster_id = header->cluster_id;
    watch->created_revision = header->revision;
    if (watch->is_from_now) {
        watch->start_revision = MIN(header->revision, INT64_MAX - 1) + 1;
    }
    watch->seen_revision = watch->start_revision - 1;
    struct watched_range *range = watch->range;
    if (range->first == NULL) {
        range->first = watch;
        range->index = all->keys->ranges.count;
        *PUSH(all->keys, all->keys->ranges) = range;
        span_index_add(&all->keys->range_index, range->span, range, all->keys->mem);
    } else {
        range->last->next = watch;
    }
    range->last = watch;
    app_keys_add_receipt(all->keys,
                         (struct key_receipt){.kind = RECEIPT_WATCH,
                                              .span = range->span,
                                              .revision = watch->seen_revision,
                                              .time_ns = watch->created_ns},
                         header);
}

static void note_events(struct app_decoder *d, const Etcdserverpb__WatchResponse *response)
{
    struct app_keys *keys = d->view->requests.keys;
    for (size_t i = 0; i < response->n_events && keys->records_receipts; i++) {
        const Mvccpb__KeyValue *kv = response->events[i]->kv;
        if (kv == NULL) {
            continue;
        }
        const bool is_put = response->events[i]->type == MVCCPB__EVENT__EVENT_TYPE__PUT;
        const struct key_span span = key_span_of(pb_slice(kv->key), slice_str(""), &keys->scratch);
        app_keys_add_receipt(keys,
                             (struct key_receipt){.kind = is_put ? RECEIPT_PUT : RECEIPT_DELETION,
                                                  .span = app_keys_copy_span(keys, span),
                                                  .revision = kv->mod_revision,
                                                  .lease = kv->lease,
                                                  .time_ns = journal_now(d->journal)},
                             response->header);
    }
}

void app_keys_note_watch(struct app_decoder *d, size_t request,
                         const Etcdserverpb__WatchResponse *response)
{
    const struct app_keys *keys = d->view->requests.keys;
    struct key_watch *watch = keys != NULL ? map_get(&keys->watches_by_request, request) : NULL;
    if (watch == NULL) {
        return;
    }
    if (response->canceled || response->compact_revision != 0) {
        watch->is_compacted = response->compact_revision != 0;
    } else if (response->header == NULL) {
        app_keys_note_unread(d);
    } else if (response->created && watch->created_ns == 0) {
        begin(d, watch, response->header);
    } else {
        const size_t count = response->n_events;
        const Mvccpb__KeyValue *last = count > 0 ? response->events[count - 1]->kv : NULL;
        const bool is_caught_up = count < BATCH_REVISIONS && !response->fragment;
        watch->seen_revision = MAX(watch->seen_revision, last != NULL ? last->mod_revision : 0);
        watch->seen_revision =
            MAX(watch->seen_revision, is_caught_up ? response->header->revision : 0);
        note_events(d, response);
    }
}

bool app_keys_has_lost_to(const struct app_keys *keys, struct slice key)
{
    SPANS_AT (entry, keys->contests, key) {
        const struct lock_contest *contest = entry->item;
        if (contest->lost_ns != INT64_MAX) {
            return app_keys_rival_since(keys, key) != INT64_MAX;
        }
    }
    return false;
}

bool app_keys_has_queued(const struct app_keys *keys, struct slice prefix)
{
    SPANS_AT (entry, keys->contests, prefix) {
        const struct lock_contest *contest = entry->item;
        if (contest->lost_ns != INT64_MAX && !key_span_is_single(contest->span)) {
            return true;
        }
    }
    return false;
}

/* A waiter watches the key of the holder, or of the waiter before it. A watch of a whole range may
 * serve more than the lock, so it counts only if the instance was waiting for all of its life. */
static bool has_waited_for(const struct app_keys *keys, const struct key_watch *watch,
                           int64_t to_ns, const struct lock_contest *contest)
{
    const struct key_span span = watch->range->span;
    if (key_span_is_single(span)) {
        const int64_t behind_ns = app_keys_rival_since(keys, span.begin);
        return behind_ns < MIN(to_ns, contest->won_ns) && contest->won_ns >= watch->created_ns;
    }
    const bool is_of_lock = slice_eq(span.begin, contest->span.begin) ||
                            slice_eq(span.begin, key_directory(contest->span.begin));
    return is_of_lock && contest->lost_ns <= watch->range->first->created_ns &&
           contest->won_ns >= to_ns;
}

bool app_keys_has_won(const struct app_keys *keys, const struct app_watch *watch)
{
    const struct key_watch *own = app_keys_watch_of(keys, watch->request);
    if (own == NULL || own->created_ns == 0 || own->is_of_own_key) {
        return false;
    }
    SPANS_IN (entry, keys->contests, own->range->span) {
        if (has_waited_for(keys, own, watch->to_ns, entry->item)) {
            return true;
        }
    }
    return false;
}
