/* Records the range of each watch of an instance, and the revisions that it has delivered. */
#include "app_key_calls.h"
#include "base/each.h"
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
                                .is_from_now = create->start_revision == 0,
                                .is_of_own_key =
                                    key_span_is_single(span) &&
                                    app_keys_has_leased(keys, span.begin, journal_now(d->journal))};
    map_put(&keys->watches_by_request, request, watch);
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
    if (watch->range->first == NULL) {
        watch->range->first = watch;
        *PUSH(all->keys, all->keys->ranges) = watch->range;
    }
    watch->range->last = watch;
    *PUSH(all->keys, all->keys->watches) = watch;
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
    } else if (response->created) {
        begin(d, watch, response->header);
    } else {
        const size_t count = response->n_events;
        const Mvccpb__KeyValue *last = count > 0 ? response->events[count - 1]->kv : NULL;
        const bool is_caught_up = count < BATCH_REVISIONS && !response->fragment;
        watch->seen_revision = MAX(watch->seen_revision, last != NULL ? last->mod_revision : 0);
        watch->seen_revision =
            MAX(watch->seen_revision, is_caught_up ? response->header->revision : 0);
    }
}

/* A waiter watches the key of the holder, or of the waiter before it. A watch of a whole range may
 * serve more than the lock, so it counts only if the instance was waiting for all of its life. */
static bool has_waited_for(const struct key_watch *watch, int64_t to_ns,
                           const struct lock_contest *contest)
{
    const struct key_span span = watch->range->span;
    if (key_span_is_single(span)) {
        return key_span_has(contest->span, span.begin) && contest->won_ns >= watch->created_ns;
    }
    const bool is_of_lock = slice_eq(span.begin, contest->span.begin) ||
                            slice_eq(span.begin, key_directory(contest->span.begin));
    return is_of_lock && contest->lost_ns <= watch->range->first->created_ns &&
           contest->won_ns >= to_ns;
}

bool app_keys_has_won(const struct app_keys *keys, const struct app_watch *watch)
{
    const struct key_watch *own = map_get(&keys->watches_by_request, watch->request);
    if (own == NULL || own->created_ns == 0 || own->is_of_own_key) {
        return false;
    }
    ARRAY_EACH (contest, keys->contests) {
        if (has_waited_for(own, watch->to_ns, *contest)) {
            return true;
        }
    }
    return false;
}
