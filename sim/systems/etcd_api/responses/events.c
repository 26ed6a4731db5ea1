#include "base/assert.h"
#include "deviation.h"
#include "fields.h"
#include "keys.h"
#include "watches.h"

static void fail_missing(struct verifier *a, const struct watcher *w, enum rule_name rule,
                         const struct model_version *change, const struct exchange *witness)
{
    a->objection.missed = change->revision;
    verifier_fail(a, rule, w->stream, witness, "the watch %s %s the %s of %s at revision %lld%s",
                  fields_text(a->scratch, w->request),
                  rule == RULE_WATCH_WHOLE
                      ? "got only a part of a revision in one response, without"
                  : rule == RULE_WATCH_SILENT
                      ? "waited for over an election timeout without any fault, and did not get"
                  : w->notified ? "got a later progress notification, but not"
                                : "got a later event, but not",
                  change->version > 0 ? "put" : "deletion", verifier_key(a, change->key->name),
                  (long long)change->revision,
                  ((const struct version *)change)->open & OPEN_REVISION ? " or before" : "");
}

/* Fails for a missing event, unless a known bug is allowed. Returns true if that also explains the
 * lack of the following events. */
static bool miss(struct verifier *a, struct watcher *w, enum rule_name rule,
                 const struct model_version *change, const struct exchange *witness)
{
    if (deviation_is_claimed(
            a, &(struct deviation){DEVIATION_MISSED_EVENT, .watcher = w, .change = change})) {
        return false;
    }
    bool skips = deviation_is_claimed(
        a, &(struct deviation){DEVIATION_WATCH_GAP, .watcher = w, .change = change});
    if (!skips) {
        fail_missing(a, w, rule, change, witness);
    }
    return skips;
}

void watcher_advance(struct verifier *a, struct watcher *w, int64_t revision, enum rule_name rule)
{
    bool skips = false;
    for (; w->through < revision && !a->stopped; w->through++) {
        const struct revision *r = revision_at(a, w->through + 1);
        size_t got = 0;
        for (size_t i = r[-1].changes; i < r->changes; i++) {
            struct model_version *change = a->model.changes.items[i];
            if (got < w->partial.count && w->partial.items[got] == i) {
                got++;
            } else if (!(version_of(change)->open & OPEN_EVENT) &&
                       model_watch_receives(w->request, change)) {
                skips = skips || miss(a, w, rule, change, exchange_at(a, r->writer));
            }
        }
        w->partial.count = 0;
        for (const struct unseen_deletion *d =
                 map_get(&a->pendings->unseen_deletions, (uint64_t)w->through + 1);
             d != NULL; d = d->next) {
            if (d->first >= w->first && model_watch_receives(w->request, &d->version->base)) {
                skips = skips || miss(a, w, rule, &d->version->base, d->witness);
            }
        }
    }
}

void watcher_expect(struct verifier *a, struct watcher *w, int64_t revision)
{
    /* A copy advances, because later notifications may still name these revisions. */
    struct watcher copy = *w;
    if (w->expected > w->through) {
        copy.through = w->expected;
        copy.partial.count = 0;
    }
    verifier_held(a, RULE_WATCH_SILENT);
    watcher_advance(a, &copy, revision, RULE_WATCH_SILENT);
    w->expected = copy.through;
}

/* Finds the change that an event reports, and adds it to `partial`. Returns NULL after a failure.
 */
static struct model_version *find_change(struct verifier *a, struct watcher *w,
                                         const Mvccpb__Event *event)
{
    ASSERT(event->kv != NULL);
    const struct revision *r = revision_at(a, event->kv->mod_revision);
    size_t count = r->changes - r[-1].changes;
    size_t last = w->partial.count > 0 ? w->partial.items[w->partial.count - 1] : r->changes - 1;
    for (size_t k = 1; k <= count; k++) {
        size_t i = last + k < r->changes ? last + k : last + k - count;
        struct model_version *change = a->model.changes.items[i];
        if (!slice_eq(change->key->name, pb_slice(event->kv->key)) ||
            (change->version > 0) != (event->type == MVCCPB__EVENT__EVENT_TYPE__PUT) ||
            !model_watch_receives(w->request, change)) {
            continue;
        }
        size_t *at = ARRAY_PUSH(a->mem, w->partial);
        for (; at > w->partial.items && at[-1] >= i; at--) {
            /* The order of the changes of a gap is not known. */
            if (at[-1] == i || r->last_gap != change->revision) {
                verifier_fail(a, RULE_WATCH_ORDER, w->stream, exchange_at(a, r->writer),
                              "the event %s comes twice, or after a later one of its revision",
                              fields_text(a->scratch, event));
            }
            at[0] = at[-1];
        }
        *at = i;
        return change;
    }
    verifier_fail(a, RULE_WATCH_DIFFER, w->stream, exchange_at(a, r->writer),
                  "the model has no event %s for the watch %s", fields_text(a->scratch, event),
                  fields_text(a->scratch, w->request));
    return NULL;
}

static void compare_event(struct verifier *a, struct watcher *w, const Mvccpb__Event *event,
                          struct model_version *change, uint32_t order)
{
    int64_t revision = change->revision;
    version_of(change)->open &= ~OPEN_EVENT;
    if (model_get(change->key, revision) == change) {
        key_shown(a, w->stream, event->kv, 0, revision);
    } else if (version_of(change)->open != 0) {
        a->verdict->inexact++; /* its own transaction has deleted this put again */
        return;
    }
    a->model.compacted = -1;
    if (event->prev_kv != NULL) {
        key_shown(a, w->stream, event->prev_kv, 0, revision - 1);
    } else if (w->request->prev_kv) {
        /* etcd does not look for the previous version of a key that was created. */
        a->model.compacted =
            change->version == 1 ||
                    deviation_is_claimed(a, &(struct deviation){DEVIATION_MISSING_PREV_KV,
                                                                .watcher = w, .event = event})
                ? revision
                : verifier_compacted(a, verifier_span_between(a, 0, order), true);
    }
    const char *difference =
        fields_difference(a->scratch, model_event(&a->model, w->request, change), event);
    if (difference != NULL) {
        verifier_fail(a, RULE_WATCH_DIFFER, w->stream, writer_of(a, revision),
                      "in the event for %s at revision %lld, %s",
                      verifier_key(a, change->key->name), (long long)revision, difference);
    }
    /* Any other put in the time of the watch would be known from its event. */
    const struct version *old = version_at(change->key, revision - 1);
    if (change->version > 1 && old != NULL && old->base.revision >= w->first &&
        !(old->open & OPEN_ORIGIN) && old->base.version + 1 != change->version) {
        verifier_fail(a, RULE_WATCH_MISSING, w->stream, NULL,
                      "a watch got version %lld of %s after %lld", (long long)change->version,
                      verifier_key(a, change->key->name), (long long)old->base.version);
    }
}

/* True if the event is old or for another key, and a known bug claims it. */
static bool is_claimed_stray(struct verifier *a, struct watcher *w, const Mvccpb__Event *event)
{
    bool is_stray = event->kv != NULL &&
                    (event->kv->mod_revision <= w->through ||
                     !model_covers(model_watch_range(w->request), pb_slice(event->kv->key)));
    return is_stray && deviation_is_claimed(a, &(struct deviation){DEVIATION_STRAY_EVENT,
                                                                   .watcher = w, .event = event});
}

void watcher_take_events(struct verifier *a, struct watcher *w,
                         const Etcdserverpb__WatchResponse *response, uint32_t order)
{
    size_t strays = 0;
    for (size_t i = 0; i < response->n_events && !a->stopped; i++) {
        const Mvccpb__Event *event = response->events[i];
        if (is_claimed_stray(a, w, event)) {
            strays++;
            continue;
        }
        long long revision = event->kv != NULL ? event->kv->mod_revision : 0;
        verifier_held(a, RULE_WATCH_EARLY);
        verifier_held(a, RULE_WATCH_ORDER);
        verifier_held(a, RULE_WATCH_MISSING);
        verifier_held(a, RULE_WATCH_DIFFER);
        if (revision < w->first) {
            verifier_fail(a, RULE_WATCH_EARLY, w->stream, NULL,
                          "a watch from revision %lld got an event of revision %lld",
                          (long long)w->first, revision);
        } else if (revision <= w->through) {
            verifier_fail(a, RULE_WATCH_ORDER, w->stream, NULL,
                          "a watch got an event of revision %lld after all of revision %lld",
                          revision, (long long)w->through);
        } else if (revision > response->header->revision) {
            verifier_fail(a, RULE_WRONG_HEADER, w->stream, NULL,
                          "a response for revision %lld has an event of revision %lld",
                          (long long)response->header->revision, revision);
        } else {
            watcher_advance(a, w, revision - 1, RULE_WATCH_MISSING);
            struct model_version *change = a->stopped ? NULL : find_change(a, w, event);
            if (change != NULL) {
                compare_event(a, w, event, change, order);
            }
        }
    }
    if (!response->fragment && strays < response->n_events) {
        if (w->partial.count > 1) {
            verifier_held(a, RULE_WATCH_WHOLE);
        }
        watcher_advance(a, w, w->through + 1, RULE_WATCH_WHOLE);
    }
}
