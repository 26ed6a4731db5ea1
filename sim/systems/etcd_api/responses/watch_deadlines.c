/* Responses that a watch stream has to get in time. A stream is checked in each time without
 * faults, if it is opened or gets a response then, or if no fault can have broken its connection
 * before. */
#include "base/bisect.h"
#include "fields.h"
#include "watches.h"

void silence_begin(struct verifier *a, struct stream *s, int64_t now_ns)
{
    s->heard_ns = now_ns;
    /* What has piled up while the client did not read takes any time, but has to keep arriving. */
    if (s->calm == NULL || s->exchange->call->resumed_ns != 0) {
        s->calm = verifier_calm_of(a, s->exchange, now_ns);
        s->calm_from_ns = s->checked_ns = now_ns;
    }
}

/* A member sends a notification at the end of each interval in which the watch got no event. It
 * lengthens the intervals by up to a tenth. */
static void check_notification(struct verifier *a, const struct stream *s, const struct watcher *w)
{
    int64_t from_ns = s->checked_ns - a->facts->notify_ns / 10 * 22;
    if (w->request->progress_notify && a->facts->notify_ns > 0 && from_ns > s->calm_from_ns &&
        from_ns > time_of(a, w->heard) &&
        w->request->start_revision <= verifier_floor(a, verifier_order_at(a, from_ns))) {
        verifier_fail(
            a, RULE_WATCH_SILENT, s->exchange, NULL,
            "the watch %s got neither an event nor a progress notification in two intervals",
            fields_text(a->scratch, w->request));
    }
}

/* True if a watch may have waited for its first revision after this time. A member reports no
 * progress for the stream meanwhile. */
static bool starts_later(const struct verifier *a, const struct stream *s, uint32_t order)
{
    int64_t next = verifier_floor(a, order) + 1;
    for (size_t i = 0; i < s->watchers.count; i++) {
        const struct watcher *w = s->watchers.items[i];
        if (w->request->start_revision > next && (!w->ended || w->heard > order)) {
            return true;
        }
    }
    return false;
}

/* etcd ignores a progress request unless the stream has a watch, and all of them are synced. */
static bool was_synced(const struct verifier *a, const struct stream *s, uint32_t asked)
{
    int64_t since_ns = time_of(a, asked) - verifier_patience_ns(a);
    uint32_t since = verifier_order_at(a, since_ns);
    bool has_watch = false;
    for (size_t i = 0; i < s->watchers.count; i++) {
        const struct watcher *w = s->watchers.items[i];
        if (w->created > asked) {
            break;
        }
        if (w->ended || w->created > since ||
            w->request->start_revision > verifier_floor(a, since)) {
            return false;
        }
        has_watch = has_watch || map_get(&s->canceled_ids, (uint64_t)w->id) == NULL;
    }
    return has_watch && since_ns >= s->calm_from_ns;
}

static bool lacks_progress(const struct verifier *a, const struct stream *s, uint32_t due)
{
    if (!a->facts->etcd) {
        return s->progress_answered < s->progress.count &&
               s->progress.items[s->progress_answered] <= due && !starts_later(a, s, due);
    }
    size_t asked;
    BISECT(asked, s->progress.count, s->progress.items[asked] <= due);
    return asked > 0 && s->progress.items[asked - 1] > s->progress_heard &&
           was_synced(a, s, s->progress.items[asked - 1]);
}

static void check_requests(struct verifier *a, struct stream *s, uint32_t due)
{
    const struct cancellation *open = stream_open_cancellation(s);
    if (s->answered < s->watchers.count && s->watchers.items[s->answered]->created <= due) {
        a->watch = s->watchers.items[s->answered]->number;
        verifier_fail(a, RULE_WATCH_SILENT, s->exchange, NULL,
                      "the watch %s was neither created nor refused in time",
                      fields_text(a->scratch, s->watchers.items[s->answered]->request));
    } else if (open != NULL && open->asked <= due) {
        a->watch = open->target->number;
        verifier_fail(a, RULE_WATCH_SILENT, s->exchange, NULL,
                      "the cancellation of the watch %s got no response in time",
                      fields_text(a->scratch, open->target->request));
    } else if (lacks_progress(a, s, due)) {
        a->watch = 0;
        verifier_fail(a, RULE_WATCH_SILENT, s->exchange, NULL,
                      "a progress request got no response in time");
    }
}

static void check_calm(struct verifier *a, struct stream *s, int64_t now_ns)
{
    const struct responses_calm *calm = s->calm;
    if (calm == NULL) {
        return;
    }
    int64_t due_ns = (now_ns < calm->to_ns ? now_ns : calm->to_ns) - verifier_patience_ns(a);
    s->calm = now_ns < calm->to_ns ? calm : NULL;
    if (due_ns - s->checked_ns < (s->calm != NULL && !s->over ? a->facts->election_ns / 4 : 1)) {
        return;
    }
    s->checked_ns = due_ns;
    uint32_t due = verifier_order_at(a, due_ns);
    check_requests(a, s, due);
    for (size_t i = 0; i < s->answered && s->watchers.items[i]->created <= due; i++) {
        struct watcher *w = s->watchers.items[i];
        if (!w->ended && map_get(&s->canceled_ids, (uint64_t)w->id) == NULL) {
            a->watch = w->number;
            watcher_expect(a, w, verifier_floor(a, due + 1));
            check_notification(a, s, w);
        }
    }
}

void silence_check(struct verifier *a, struct stream *s, int64_t now_ns)
{
    const struct responses_facts *facts = a->facts;
    const struct call *call = s->exchange->call;
    check_calm(a, s, now_ns);
    if (facts->kept_connection == NULL || call->resumed_ns != 0 || s->is_large) {
        return;
    }
    size_t i;
    BISECT(i, facts->calm_count, facts->calms[i].from_ns <= s->heard_ns);
    for (; i < facts->calm_count && facts->calms[i].from_ns < now_ns && !a->stopped; i++) {
        int64_t from_ns = facts->calms[i].from_ns;
        if (!facts->kept_connection(facts->data, call, from_ns)) {
            return;
        }
        s->calm = verifier_calm_of(a, s->exchange, from_ns);
        s->calm_from_ns = s->checked_ns = from_ns;
        check_calm(a, s, now_ns);
    }
}
