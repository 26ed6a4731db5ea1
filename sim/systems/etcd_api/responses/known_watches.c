/* The evidence for etcd's known bugs of watches. */
#include "base/duration.h"
#include "bug_candidates.h"
#include "fields.h"
#include "watches.h"

/* So many responses can wait in a member for one stream (etcd: chanBufLen). */
#define STREAM_BUFFER 128
/* Every 100 ms a member reads the history for all watches that are behind; a disk can delay that.
 */
#define CATCH_UP_NS (500 * MS_NS)

static size_t member_of(const struct verifier *a, const struct watcher *w)
{
    return verifier_member(a, w->stream);
}

static const char *name_of(struct verifier *a, const struct watcher *w)
{
    return verifier_member_name(a, member_of(a, w));
}

#define ALLOWS(bug, ...) verifier_allows(a, bug, member_of(a, w), time_of(a, w->heard), __VA_ARGS__)

/* Returns the highest revision that the member of the stream had shown before this time. */
static int64_t shown_before(struct verifier *a, const struct exchange *stream, uint32_t order)
{
    int64_t shown = stream->member_floor;
    for (const struct call_message *m = NULL;
         (m = verifier_message(a, stream, m)) != NULL && m->order < order;) {
        const Etcdserverpb__WatchResponse *response =
            m->received ? call_message_unpack(a->log, m, a->scratch) : NULL;
        if (response != NULL && response->header->revision > shown) {
            shown = response->header->revision;
        }
    }
    for (const struct exchange *x = a->exchanges; x < a->exchanges + a->log->calls.count; x++) {
        if (x->outcome == OUTCOME_OK && x->member == stream->member && x->revision > shown &&
            x->call->sent_order > stream->call->sent_order && x->call->end_order < order) {
            shown = x->revision;
        }
    }
    return shown;
}

static const struct incident *snapshot_since(const struct verifier *a, const struct watcher *w)
{
    return incident_during(a->facts->incidents, INCIDENT_SNAPSHOT, member_of(a, w),
                           time_of(a, w->created), time_of(a, w->heard));
}

bool known_progress(struct verifier *a, const struct watcher *w, int64_t revision, uint32_t asked)
{
    if (a->facts->incidents == NULL || revision == w->through) {
        return false;
    }
    if (revision < w->request->start_revision - 1 && w->through == w->first - 1) {
        return revision >= w->born &&
               ALLOWS(BUG_PROGRESS_BELOW_START,
                      "%s was at revision %lld, and told that to a watch from revision %lld",
                      name_of(a, w), (long long)revision, (long long)w->first);
    }
    /* The member reads its revision when the request arrives. */
    if (asked == CALL_NONE ||
        (revision < w->through && revision < shown_before(a, w->stream, asked))) {
        return false;
    }
    return ALLOWS(BUG_PROGRESS_BEFORE_EVENTS,
                  "%s answered the request for progress of %s with revision %lld, when the events "
                  "of a watch had reached revision %lld",
                  name_of(a, w), verifier_seconds(a, time_of(a, asked)), (long long)revision,
                  (long long)w->through);
}

static bool is_of_earlier_watch(const struct watcher *w, const Mvccpb__KeyValue *kv)
{
    for (const struct watcher *old = w->earlier; old != NULL; old = old->earlier) {
        if (kv->mod_revision > old->through && kv->mod_revision <= w->born &&
            model_covers(model_watch_range(old->request), pb_slice(kv->key))) {
            return true;
        }
    }
    return false;
}

/* True if the event is for a watch that was requested with the same ID, and is not confirmed yet.
 */
static bool known_early_event(struct verifier *a, const struct watcher *w,
                              const Mvccpb__KeyValue *kv)
{
    for (struct watcher *later = w->next; later != NULL && w->id != 0; later = later->next) {
        if (later->request->watch_id == w->id && later->heard == 0 &&
            model_covers(model_watch_range(later->request), pb_slice(kv->key)) &&
            ALLOWS(BUG_WATCH_ID_USED_AGAIN,
                   "the event for %s was due to a later watch with the ID %lld, and came before "
                   "the end of the earlier one",
                   fields_quoted(a->scratch, pb_slice(kv->key)), (long long)w->id)) {
            later->misdelivered = kv->mod_revision;
            return true;
        }
    }
    return false;
}

bool known_stray_event(struct verifier *a, struct watcher *w, const Mvccpb__Event *event)
{
    if (a->facts->incidents == NULL || event->kv == NULL) {
        return false;
    }
    long long revision = event->kv->mod_revision;
    bool covered = model_covers(model_watch_range(w->request), pb_slice(event->kv->key));
    if (covered && revision > w->through) {
        return false;
    }
    if (is_of_earlier_watch(w, event->kv) &&
        ALLOWS(BUG_WATCH_ID_USED_AGAIN,
               "the event for %s of revision %lld was due to an earlier watch with the ID %lld, "
               "which the client had canceled",
               fields_quoted(a->scratch, pb_slice(event->kv->key)), revision, (long long)w->id)) {
        return true;
    }
    if (known_early_event(a, w, event->kv)) {
        return true;
    }
    if (!covered) {
        return false;
    }
    const struct incident *snapshot = snapshot_since(a, w);
    if (snapshot != NULL && revision >= w->first) {
        return ALLOWS(BUG_WATCH_GOES_BACK,
                      "%s installed a snapshot at %s, and then sent revision %lld again",
                      name_of(a, w), verifier_seconds(a, snapshot->from_ns), revision);
    }
    if (snapshot != NULL && revision > w->born) {
        return ALLOWS(BUG_WATCH_FROM_FUTURE,
                      "%s installed a snapshot at %s, while a watch waited for revision %lld",
                      name_of(a, w), verifier_seconds(a, snapshot->from_ns), (long long)w->first);
    }
    if (w->request->start_revision == 0 && w->through == w->born && revision < w->first &&
        revision > shown_before(a, w->stream, w->created) &&
        ALLOWS(BUG_WATCH_FROM_NOW,
               "%s reached revision %lld while it created a watch without a start revision",
               name_of(a, w), revision)) {
        w->first = revision;
        w->through = revision - 1;
    }
    return false;
}

bool known_needless_cancellation(struct verifier *a, const struct watcher *w, int64_t compacted)
{
    const struct incident *snapshot = a->facts->incidents != NULL ? snapshot_since(a, w) : NULL;
    return snapshot != NULL && compacted > w->first &&
           ALLOWS(BUG_WATCH_GOES_BACK,
                  "%s installed a snapshot at %s, and then set a watch back before the compacted "
                  "revision %lld",
                  name_of(a, w), verifier_seconds(a, snapshot->from_ns), (long long)compacted);
}

/* etcd marks a response as a cancellation only if its compact revision is not 0. */
bool known_silent_end(struct verifier *a, const struct watcher *w, uint32_t order)
{
    return a->facts->incidents != NULL && w->request->start_revision < 0 &&
           verifier_may_be_compacted_at(a, 0, order) &&
           ALLOWS(BUG_NEGATIVE_WATCH,
                  "%s accepted a watch from a negative revision, and dropped it for a compaction "
                  "at revision 0",
                  name_of(a, w));
}

bool known_open_range(struct verifier *a, const struct watcher *w, uint32_t order)
{
    const struct model_range first = {.key = model_watch_range(w->request).key};
    return a->facts->incidents != NULL &&
           slice_eq(pb_slice(w->request->range_end), slice_of("", 1)) &&
           verifier_may_permit(a, w->stream, first, order, w->born, false) &&
           ALLOWS(BUG_WATCH_FROM_KEY,
                  "the watch is for all keys from %s on, and its user may read that key",
                  fields_quoted(a->scratch, first.key));
}

bool known_missed_deletion(struct verifier *a, const struct watcher *w,
                           const struct model_version *change)
{
    if (a->facts->incidents == NULL || change->version != 0) {
        return false;
    }
    /* Only a watch that reads the history from the database is concerned. */
    bool reads_history = change->revision <= w->born || snapshot_since(a, w) != NULL;
    bool compacted = a->facts->auto_compaction && change->revision == w->request->start_revision;
    for (size_t i = 0; i < a->compactions.count; i++) {
        compacted |= a->compactions.items[i].revision == change->revision &&
                     a->compactions.items[i].by->call->sent_order < w->heard;
    }
    return reads_history && compacted &&
           ALLOWS(BUG_WATCH_MISSES_DELETE,
                  "%s was deleted at revision %lld, at which the history was compacted before the "
                  "watch read it",
                  fields_quoted(a->scratch, change->key->name), (long long)change->revision);
}

/* Returns the answer to the stream's request for a watch with this number, from 1; NULL if there is
 * none, or if it refuses the watch. */
static const struct call_message *acceptance(struct verifier *a, const struct exchange *stream,
                                             size_t number)
{
    for (const struct call_message *m = NULL; (m = verifier_message(a, stream, m)) != NULL;) {
        const Etcdserverpb__WatchResponse *response =
            m->received ? call_message_unpack(a->log, m, a->scratch) : NULL;
        if (response != NULL && response->created && --number == 0) {
            return response->canceled ? NULL : m;
        }
    }
    return NULL;
}

/* True if the watch got an event between its acceptance and its latest response. */
static bool had_event(struct verifier *a, const struct watcher *w, const struct call_message *m)
{
    while ((m = verifier_message(a, w->stream, m)) != NULL && m->order < w->heard) {
        const Etcdserverpb__WatchResponse *response =
            m->received ? call_message_unpack(a->log, m, a->scratch) : NULL;
        if (response != NULL && response->watch_id == w->id && response->n_events > 0) {
            return true;
        }
    }
    return false;
}

/* Returns when the stream asked for a watch from revision -1 that can have been catching up between
 * the times; or CALL_NONE. After a compaction such a watch is canceled without harm. */
static uint32_t negative_watch(struct verifier *a, const struct exchange *stream, int64_t from_ns,
                               int64_t to_ns)
{
    size_t number = 0;
    const struct call_message *m = NULL;
    do {
        uint32_t order = m != NULL ? m->order : stream->call->sent_order;
        const Etcdserverpb__WatchRequest *request =
            m == NULL     ? call_request(stream->call, a->scratch)
            : m->received ? NULL
                          : call_message_unpack(a->log, m, a->scratch);
        if (request == NULL || request->request_union_case !=
                                   ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST) {
            continue;
        }
        number++;
        const struct call_message *accepted =
            request->create_request->start_revision == -1 && time_of(a, order) <= to_ns
                ? acceptance(a, stream, number)
                : NULL;
        if (accepted != NULL && accepted->at_ns + CATCH_UP_NS >= from_ns &&
            verifier_compacted(a, verifier_span_between(a, order, order), false) <= 0) {
            return order;
        }
    } while ((m = verifier_message(a, stream, m)) != NULL);
    return CALL_NONE;
}

bool known_skipped_history(struct verifier *a, const struct watcher *w, int64_t revision)
{
    const struct call_message *accepted = a->facts->incidents != NULL && w->first <= w->born
                                              ? acceptance(a, w->stream, w->number)
                                              : NULL;
    if (accepted == NULL || had_event(a, w, accepted)) {
        return false;
    }
    /* Both watches were still behind when the missing revision had been written. */
    int64_t written_ns = time_of(a, revision_at(a, revision)->not_before);
    int64_t from_ns = written_ns > time_of(a, w->created) ? written_ns : time_of(a, w->created);
    int64_t to_ns = accepted->at_ns + CATCH_UP_NS;
    for (const struct exchange *x = a->exchanges;
         x < a->exchanges + a->log->calls.count && from_ns <= to_ns; x++) {
        uint32_t asked = x->outcome == OUTCOME_STREAM && x->call->method == METHOD_WATCH &&
                                 verifier_member(a, x) == member_of(a, w)
                             ? negative_watch(a, x, from_ns, to_ns)
                             : CALL_NONE;
        if (asked != CALL_NONE) {
            return ALLOWS(BUG_NEGATIVE_WATCH,
                          "%s accepted the watch from revision -1 of %s, while the watch of %s "
                          "was catching up from revision %lld",
                          name_of(a, w), verifier_seconds(a, time_of(a, asked)),
                          verifier_seconds(a, time_of(a, w->created)), (long long)w->first);
        }
    }
    return false;
}

bool known_gap(struct verifier *a, const struct watcher *w, int64_t revision)
{
    if (a->facts->incidents == NULL) {
        return false;
    }
    int64_t compacted = verifier_compacted(a, verifier_span_between(a, 0, w->heard), true);
    size_t behind = 0;
    for (const struct call_message *m = NULL;
         (m = verifier_message(a, w->stream, m)) != NULL && m->order < w->heard;) {
        behind += m->received && m->order > revision_at(a, revision)->not_before;
    }
    return compacted > revision && behind >= STREAM_BUFFER &&
           ALLOWS(BUG_SLOW_WATCH,
                  "revision %lld was compacted while the stream from %s was behind: %zu responses "
                  "arrived between that write and the next one for its watch",
                  (long long)revision, name_of(a, w), behind);
}

/* Returns when the client first asked to cancel the watch, before its latest response; or
 * CALL_NONE. The event can overtake the answers to requests that the member took before the
 * cancellation. */
static uint32_t cancellation_of(struct verifier *a, const struct watcher *w)
{
    for (const struct call_message *m = NULL;
         (m = verifier_message(a, w->stream, m)) != NULL && m->order < w->heard;) {
        const Etcdserverpb__WatchRequest *request = !m->received && m->order > w->created
                                                        ? call_message_unpack(a->log, m, a->scratch)
                                                        : NULL;
        if (request != NULL &&
            request->request_union_case ==
                ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CANCEL_REQUEST &&
            request->cancel_request->watch_id == w->id) {
            return m->order;
        }
    }
    return CALL_NONE;
}

bool known_missing_prev_kv(struct verifier *a, const struct watcher *w, const Mvccpb__Event *event)
{
    if (a->facts->incidents == NULL || event->kv->version == 1) {
        return false;
    }
    uint32_t asked = cancellation_of(a, w);
    return asked != CALL_NONE &&
           ALLOWS(BUG_CANCELED_WATCH,
                  "the client asked at %s to cancel the watch, before its event of revision %lld",
                  verifier_seconds(a, time_of(a, asked)), (long long)event->kv->mod_revision);
}
