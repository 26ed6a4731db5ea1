/* Whether a member holds an instance's watch of one range, and whether that watch has missed
 * nothing.
 *
 * A watch is complete if the instance knows the range up to the revision before the watch's first:
 * from reads at that revision or a later one, or from an earlier complete watch. The order of the
 * read and the watch does not matter. Neither does it matter whether a key has changed in a skipped
 * revision, because the instance cannot know that. */
#include "held_ranges.h"

#include "base/assert.h"
#include "base/each.h"
#include "base/macros.h"
#include "journal/journal.h"

/* etcd cancels a watch of a compacted revision up to 100 ms after it has created it. */
#define SETTLED_NS (250 * MS_NS)

static const struct app_watch *life_of(const struct watch_inquiry *q, const struct key_watch *watch)
{
    return &q->all->watches.items[watch->index];
}

static bool is_current(const struct watch_inquiry *q, const struct key_watch *watch)
{
    return watch->process == q->all->keys->process_ends.count;
}

int64_t key_watch_end(const struct app_requests *all, const struct key_watch *watch)
{
    const int64_t to_ns = all->watches.items[watch->index].to_ns;
    return watch->process < all->keys->process_ends.count
               ? MIN(to_ns, all->keys->process_ends.items[watch->process])
               : to_ns;
}

/* True if the watch would miss the cluster's next write. */
static bool is_ahead(const struct watch_inquiry *q, const struct key_watch *watch)
{
    int64_t revision = watch->created_revision;
    for (size_t i = 0; i < q->journal->member_count; i++) {
        const struct member_view *m = &q->journal->members[i];
        revision = MAX(revision, m->epoch == q->journal->epoch ? m->revision : 0);
    }
    return watch->start_revision - 1 > revision;
}

/* True if the watch has been ahead from the start, and not because a restore has taken its revision
 * back. */
static bool was_always_ahead(const struct watch_inquiry *q, const struct key_watch *watch)
{
    ARRAY_EACH (epoch, q->journal->epochs) {
        if (watch->start_revision - 1 <= epoch->revision) {
            return false;
        }
    }
    return is_ahead(q, watch) && watch->seen_revision < watch->start_revision;
}

bool watched_range_was_always_ahead(const struct journal *journal, const struct app_requests *all,
                                    const struct watched_range *range)
{
    const struct watch_inquiry q = {.journal = journal, .all = all};
    for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
        if (!was_always_ahead(&q, watch)) {
            return false;
        }
    }
    return true;
}

static bool has_worked(const struct watch_inquiry *q, const struct key_watch *watch)
{
    const int64_t age_ns =
        MIN(key_watch_end(q->all, watch), journal_now(q->journal)) - watch->created_ns;
    if (watch->start_revision > watch->created_revision) {
        return !is_ahead(q, watch);
    }
    return life_of(q, watch)->event_ns != 0 || (age_ns >= SETTLED_NS && !watch->is_compacted);
}

/* Reads -----------------------------------------------------------------------------------------*/

struct read_filter {
    const struct key_watch *like; /* of this watch's process and cluster; NULL: of any */
    int64_t since_ns;
    bool takes_brief;
};

static bool passes(const struct key_read *read, struct read_filter filter)
{
    const struct key_watch *like = filter.like;
    return (like == NULL ||
            (read->cluster_id == like->cluster_id && read->process == like->process)) &&
           read->time_ns >= filter.since_ns && (filter.takes_brief || !read->is_brief);
}

/* Returns the highest revision such that each key of the span was read at it or later; 0: some key
 * was never read. */
static int64_t covered_revision(const struct app_keys *keys, struct key_span span,
                                struct read_filter filter)
{
    int64_t revision = INT64_MAX;
    while (true) {
        const struct key_read *best = NULL;
        SPANS_AT (entry, keys->reads, span.begin) {
            const struct key_read *read = entry->item;
            if ((best == NULL || read->revision > best->revision) && passes(read, filter)) {
                best = read;
            }
        }
        if (best == NULL) {
            return 0;
        }
        revision = MIN(revision, best->revision);
        if (key_span_covers(best->span, span)) {
            return revision;
        }
        span.begin = best->span.end;
    }
}

bool instance_has_listed(const struct app_keys *keys, struct key_span span)
{
    return covered_revision(keys, span, (struct read_filter){0}) > 0;
}

/* A brief read does not replace the full one with which the instance has once loaded the range.
 * Revision 1 has no keys. */
static int64_t read_revision(const struct app_keys *keys, struct key_span span,
                             const struct key_watch *like)
{
    const struct read_filter filter = {like, 0, !instance_has_listed(keys, span)};
    const int64_t revision = covered_revision(keys, span, filter);
    return MAX(revision, 1);
}

bool watch_was_replaced(const struct app_requests *all, const struct key_watch *lost,
                        int64_t lost_ns, int64_t due_ns)
{
    bool needs_read = lost->is_compacted;
    for (const struct key_watch *watch = lost->previous != NULL ? lost->previous->next
                                                                : lost->range->first;
         watch != NULL && watch->created_ns <= due_ns; watch = watch->next) {
        if (watch == lost || key_watch_end(all, watch) <= lost_ns) {
            continue;
        }
        if (!watch->is_compacted) {
            const struct read_filter since_loss = {.since_ns = lost_ns};
            return !needs_read || covered_revision(all->keys, lost->range->span, since_loss) > 0;
        }
        needs_read = true;
    }
    return false;
}

/* Returns when the present cluster last began without some writes, as by a restore; 0: never. */
static int64_t last_loss_of_writes(const struct journal *journal)
{
    for (size_t i = journal->epoch; i != 0; i = journal->epochs.items[i].parent) {
        if (epoch_lost(journal, i) > 0) {
            return journal->epochs.items[i].time_ns;
        }
    }
    return 0;
}

/* No watch reports that writes were lost, so only a new read repairs a mirror. */
static bool is_outdated(const struct watch_inquiry *q, const struct watched_range *range,
                        struct key_span span)
{
    const struct read_filter filter = {NULL, last_loss_of_writes(q->journal),
                                       !instance_has_listed(q->all->keys, span)};
    return range->first->created_ns < filter.since_ns &&
           covered_revision(q->all->keys, span, filter) == 0;
}

/* One range -------------------------------------------------------------------------------------*/

/* Up to which revision the instance knows a range. A restore uses revisions again, and a restart
 * empties a cache, so a watch from "now" needs knowledge of its own cluster and process. */
struct knowledge {
    int64_t revision;
    int64_t own_revision; /* in the cluster and the process of `previous` */
    const struct key_watch *previous;
    const struct key_watch *longest; /* of the complete watches, the one that has ended last */
};

static int64_t known_before(const struct knowledge *known, const struct key_watch *watch)
{
    return watch->is_from_now ? known->own_revision : known->revision;
}

/* True if a complete watch was still delivering when this one began. */
static bool takes_over(const struct watch_inquiry *q, const struct key_watch *old,
                       const struct key_watch *watch)
{
    return old != NULL && watch->is_from_now && key_watch_end(q->all, old) >= watch->created_ns &&
           (life_of(q, old)->why_lost == NULL || old->connection == watch->connection);
}

/* Takes the watches in the order of their creation. Returns true if this one is complete. */
static bool learn(const struct watch_inquiry *q, struct key_span span,
                  const struct key_watch *watch, struct knowledge *known)
{
    if (known->previous == NULL || watch->cluster_id != known->previous->cluster_id ||
        watch->process != known->previous->process) {
        known->own_revision = read_revision(q->all->keys, span, watch);
    }
    known->previous = watch;
    if (watch->start_revision - 1 > known_before(known, watch) &&
        !takes_over(q, known->longest, watch)) {
        return false;
    }
    if (has_worked(q, watch)) {
        /* Silence shows that there were no older events only if the connection was sound. */
        const bool is_sound = life_of(q, watch)->why_lost == NULL;
        const int64_t revision = MAX(watch->seen_revision, is_sound ? watch->created_revision : 0);
        known->revision = MAX(known->revision, revision);
        known->own_revision = MAX(known->own_revision, revision);
        if (known->longest == NULL ||
            key_watch_end(q->all, watch) >= key_watch_end(q->all, known->longest)) {
            known->longest = watch;
        }
    }
    return true;
}

/* Returns 2 for a watch that a member holds, and 1 for one of a loop of short watches. */
static size_t weight_of(const struct watch_inquiry *q, const struct key_watch *watch)
{
    if (!is_current(q, watch) || !has_worked(q, watch) || life_of(q, watch)->why_lost != NULL) {
        return 0;
    }
    if (key_watch_end(q->all, watch) == INT64_MAX &&
        watch->created_ns + SEC_NS <= journal_now(q->journal)) {
        return 2;
    }
    return key_watch_end(q->all, watch) >= q->times.since_ns ? 1 : 0;
}

/* Returns for how long the range has been watched since `from_ns`. A watch from a revision makes up
 * for the pause before it. */
static int64_t time_watched_ns(const struct watch_inquiry *q, const struct watched_range *range,
                               int64_t from_ns)
{
    const int64_t now_ns = journal_now(q->journal);
    int64_t reached_ns = from_ns;
    int64_t watched_ns = 0;
    for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
        const int64_t end_ns = MIN(key_watch_end(q->all, watch), now_ns);
        if (end_ns > reached_ns && watch->events != 0 && has_worked(q, watch)) {
            watched_ns += end_ns - MAX(reached_ns, watch->is_from_now ? watch->created_ns : 0);
            reached_ns = end_ns;
        }
    }
    return watched_ns;
}

static void describe_loss(const struct watch_inquiry *q, const struct key_watch *watch,
                          struct holding_status *status)
{
    const struct app_watch *life = life_of(q, watch);
    status->lost_ns = status->sound_ns = MIN(key_watch_end(q->all, watch), journal_now(q->journal));
    status->member = q->all->list.items[life->request].member;
    status->why = life->why_lost;
    if (key_watch_end(q->all, watch) == INT64_MAX ||
        watched_range_was_always_ahead(q->journal, q->all, watch->range)) {
        status->lost_ns = status->sound_ns = watch->created_ns;
        status->why = "that watch cannot deliver each change";
    } else if (status->why == NULL) {
        status->why = is_current(q, watch) ? "the program closed the watch"
                                           : "the program closed the watch, or exited";
    }
}

static const char *flaw_of(const struct watch_inquiry *q, const struct key_watch *watch,
                           unsigned events)
{
    if (watch->is_compacted) {
        return "asked for a compacted revision";
    }
    if (is_ahead(q, watch)) {
        return "starts at a revision that the cluster has not reached";
    }
    return (watch->events & events) == 0 ? "filters out the events that it needs" : NULL;
}

/* Only the watches that deliver one of these kinds of events count. */
static struct holding_status status_for(const struct watch_inquiry *q,
                                        const struct watched_range *range, unsigned events)
{
    const struct key_span span = key_span_intersection(range->span, q->prefix);
    struct holding_status status = {.key = span.begin};
    struct knowledge known = {.revision = read_revision(q->all->keys, span, NULL)};
    const struct key_watch *last = range->first;
    size_t weight = 0;
    size_t complete_weight = 0;
    ASSERT(last != NULL);
    for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
        /* The newest of many attempts may be too young to show its flaw. */
        const char *flaw = flaw_of(q, watch, events);
        status.flaw = flaw != NULL || has_worked(q, watch) ? flaw : status.flaw;
        if ((watch->events & events) == 0) {
            continue;
        }
        if (!q->is_mirror || learn(q, span, watch, &known)) {
            complete_weight += weight_of(q, watch);
            status.skipped_ns = has_worked(q, watch) ? 0 : status.skipped_ns;
        } else if (status.skipped_ns == 0) {
            status.skipped_ns = watch->created_ns;
            status.seen_revision = known_before(&known, watch);
            status.start_revision = watch->start_revision;
        }
        weight += weight_of(q, watch);
        status.was_ever_lost |= life_of(q, watch)->why_lost != NULL;
        last = has_worked(q, watch) && key_watch_end(q->all, watch) >= key_watch_end(q->all, last)
                   ? watch
                   : last;
    }
    const bool needs_most = q->times.steady_ns != 0 && key_span_covers(range->span, q->prefix);
    const int64_t steady_ns = MAX(q->times.steady_ns, range->first->created_ns);
    status.watched_ns = needs_most ? time_watched_ns(q, range, steady_ns) : 0;
    if (complete_weight >= 2 && q->is_mirror) {
        status.state = is_outdated(q, range, span) ? HOLDING_OUTDATED : HOLDING_HELD;
    } else if (complete_weight >= 2) {
        const bool is_seldom = 2 * status.watched_ns < journal_now(q->journal) - steady_ns;
        status.state = needs_most && is_seldom ? HOLDING_SELDOM : HOLDING_HELD;
        status.lost_ns = status.sound_ns = status.state == HOLDING_SELDOM ? q->times.steady_ns : 0;
    } else if (weight >= 2 && status.skipped_ns != 0) {
        status.state = HOLDING_SKIPPED;
        status.lost_ns = status.sound_ns = status.skipped_ns;
        if (known.longest != NULL) {
            describe_loss(q, known.longest, &status);
        }
    } else {
        status.state = HOLDING_LOST;
        describe_loss(q, last, &status);
    }
    return status;
}

struct holding_status watched_range_status(const struct watch_inquiry *q,
                                           const struct watched_range *range)
{
    if (!q->is_mirror) {
        return status_for(q, range, WATCHES_ALL);
    }
    const struct holding_status of_puts = status_for(q, range, WATCHES_PUTS);
    const bool has_puts = of_puts.state == HOLDING_HELD || of_puts.state == HOLDING_OUTDATED;
    return has_puts ? status_for(q, range, WATCHES_DELETIONS) : of_puts;
}
