/* Finds watches that skip events, deliver them again, or have stopped delivering. */
#include "usage.h"

#define DELIVERY_NS (500 * MS_NS) /* an event that is missing for longer is not on its way */

static bool is_same_subject(const struct watch *a, const struct watch *b)
{
    return same_actor(a->actor, b->actor) && ranges_overlap(a->range, b->range);
}

/* Returns the process's earlier watch of the range that has delivered most; NULL: none has. */
static const struct watch *previous_watch(const struct usage *u, const struct watch *w)
{
    const struct watch *best = NULL;
    for (const struct watch *old = u->watches.items; old < w; old++) {
        if (old->first != 0 && is_same_subject(old, w) &&
            (best == NULL || old->last >= best->last)) {
            best = old;
        }
    }
    return best;
}

/* Returns the process's last read of the range between these times; NULL: there is none. */
static const struct access *last_list(const struct usage *u, const struct watch *w, int64_t from_ns)
{
    const struct access *list = NULL;
    ARRAY_EACH (a, u->accesses) {
        if (a->kind == ACCESS_READ && a->sent_ns >= from_ns && a->end_ns <= w->sent_ns &&
            same_actor(a->actor, w->actor) && slice_eq(a->range.end, w->range.end) &&
            ranges_overlap(a->range, w->range)) {
            list = a;
        }
    }
    return list;
}

static struct finding finding_about(const struct watch *w, enum mistake kind, const char *why)
{
    return (struct finding){
        kind, STRENGTH_STRONG, w->range,
        .suspect = {w->actor.name, why, w->sent_ns, w->sent_ns, w->sent_ns, .calls = {NULL}}};
}

static const char *start_words(const struct usage *u, const struct watch *w)
{
    return usage_text(
        u, "watched %s at %s %s revision %lld", range_words(u, w->range), usage_time(u, w->sent_ns),
        w->asked != 0 ? "from" : "without a start revision, and so from", (long long)w->first);
}

static void check_gap(struct usage *u, const struct watch *w, const struct watch *old,
                      const struct access *list)
{
    const revision_t known = list != NULL ? list->revision : old->last;
    const struct access *skipped = first_change(u, w->range, known, w->first);
    if (skipped == NULL) {
        return;
    }
    const char *source = "its previous watch had delivered events only up to";
    if (list != NULL) {
        source = "its last read of them had";
    } else if (old->is_compacted) {
        source = "a compaction had ended its previous watch at";
    }
    struct finding f = finding_about(w, MISTAKE_WATCH_GAP,
                                     usage_text(u, "%s, although %s revision %lld; so it missed %s",
                                                start_words(u, w), source, (long long)known,
                                                change_words(u, skipped)));
    const int64_t since_ns = list != NULL ? list->sent_ns : MIN(old->ended_ns, w->sent_ns);
    f.suspect.from_ns = MAX(since_ns, w->sent_ns - 2 * SEC_NS);
    f.suspect.calls[0] = list != NULL ? list->call : old->call;
    f.suspect.calls[1] = skipped->call;
    f.suspect.calls[2] = w->call;
    *PUSH(u, u->findings) = f;
}

/* A read has no events, so a cache that only adds what it has read keeps the deleted keys. */
static void check_relisting(struct usage *u, const struct watch *w, const struct watch *old,
                            const struct access *list)
{
    ARRAY_EACH (a, u->accesses) {
        if (is_change(a) && a->kind == ACCESS_DELETE && a->revision > old->last &&
            a->revision <= list->revision && ranges_overlap(a->range, w->range)) {
            struct finding f = finding_about(
                w, MISTAKE_RELISTING,
                usage_text(u,
                           "read %s again at %s instead of resuming its watch, so it got no event "
                           "for %s",
                           range_words(u, w->range), usage_time(u, list->sent_ns),
                           change_words(u, a)));
            f.strength = STRENGTH_MEDIUM;
            f.suspect.from_ns = f.suspect.acted_ns = list->sent_ns;
            f.suspect.calls[0] = a->call;
            f.suspect.calls[1] = list->call;
            f.suspect.calls[2] = w->call;
            *PUSH(u, u->findings) = f;
            return;
        }
    }
}

static void check_replay(struct usage *u, const struct watch *w, const struct watch *old,
                         const struct access *list)
{
    const revision_t known = list != NULL ? list->revision : old->last;
    ARRAY_EACH (a, u->accesses) {
        if (a->kind == ACCESS_EVENT && a->call == w->call && a->sent_ns >= w->sent_ns &&
            a->revision <= known && ranges_overlap(a->range, w->range)) {
            struct finding f = finding_about(
                w, MISTAKE_WATCH_REPLAY,
                usage_text(u,
                           "%s, although it had %s revision %lld; so it got %s of revision %lld "
                           "a second time",
                           start_words(u, w), list != NULL ? "read them at" : "got events up to",
                           (long long)known, range_words(u, a->range), (long long)a->revision));
            f.strength = list != NULL ? STRENGTH_MEDIUM : STRENGTH_STRONG;
            f.suspect.to_ns = a->sent_ns;
            f.suspect.calls[0] = list != NULL ? list->call : old->call;
            f.suspect.calls[1] = w->call;
            *PUSH(u, u->findings) = f;
            return;
        }
    }
}

static bool is_replaced(const struct usage *u, const struct watch *w)
{
    for (const struct watch *next = w + 1; next < u->watches.items + u->watches.count; next++) {
        if (next->first != 0 && !next->is_compacted && is_same_subject(next, w)) {
            return true;
        }
    }
    return false;
}

static bool is_of_last_process(const struct usage *u, struct actor actor)
{
    ARRAY_EACH (e, u->journal->instance_events) {
        if (e->instance == actor.instance && e->state == INSTANCE_DOWN &&
            e->time_ns > actor.since_ns && e->time_ns < u->complaint.time_ns) {
            return false;
        }
    }
    return true;
}

static void check_silence(struct usage *u, const struct watch *w)
{
    const struct access *missed = first_change(u, w->range, w->last, INT64_MAX);
    if (missed == NULL || missed->end_ns > u->complaint.time_ns - DELIVERY_NS ||
        !is_of_last_process(u, w->actor)) {
        return;
    }
    const bool has_ended = w->ended_ns != INT64_MAX;
    const char *state =
        has_ended
            ? usage_text(u, "ended at %s%s, and no other took its place",
                         usage_time(u, w->ended_ns), w->is_compacted ? " by a compaction" : "")
            : usage_text(u, "stayed open but had been silent since %s", usage_time(u, w->heard_ns));
    struct finding f =
        finding_about(w, MISTAKE_SILENT_WATCH,
                      usage_text(u, "never got %s: its watch of %s %s", change_words(u, missed),
                                 range_words(u, w->range), state));
    f.strength = has_ended ? STRENGTH_STRONG : STRENGTH_MEDIUM;
    f.suspect.from_ns = has_ended ? w->ended_ns : missed->sent_ns;
    f.suspect.acted_ns = f.suspect.from_ns;
    f.suspect.to_ns = has_ended ? MAX(w->ended_ns, missed->end_ns) : u->complaint.time_ns;
    f.suspect.calls[0] = w->call;
    f.suspect.calls[1] = missed->call;
    *PUSH(u, u->findings) = f;
}

void find_watch_mistakes(struct usage *u)
{
    ARRAY_EACH (w, u->watches) {
        if (w->first == 0) {
            continue;
        }
        const struct watch *old = previous_watch(u, w);
        const struct access *list = last_list(u, w, old != NULL ? old->heard_ns : NEVER_NS);
        /* A read beside a watch that then resumes where it had stopped served another purpose. */
        list = old != NULL && w->first == old->last + 1 ? NULL : list;
        if (old != NULL || list != NULL) {
            check_gap(u, w, old, list);
            check_replay(u, w, old, list);
        }
        if (old != NULL && list != NULL) {
            check_relisting(u, w, old, list);
        }
        if (!is_replaced(u, w)) {
            check_silence(u, w);
        }
    }
}
