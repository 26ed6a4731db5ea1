/* Whether a member holds an instance's watch of a prefix, and whether that watch has missed
 * nothing.
 *
 * The watch of a prefix is the narrowest one that covers it. If the instance has only watched parts
 * of the prefix, such as single keys, it needs each part that it has not given up itself.
 *
 * A watch is complete if the instance knows the range up to the revision before the watch's first:
 * from reads at that revision or a later one, or from an earlier complete watch. The order of the
 * read and the watch does not matter. Neither does it matter whether a key has changed in a skipped
 * revision, because the instance cannot know that. */
#include "base/each.h"
#include "base/macros.h"
#include "journal/holdings.h"
#include "journal/journal.h"

/* etcd cancels a watch of a compacted revision up to 100 ms after it has created it. */
#define SETTLED_NS (250 * MS_NS)
/* A program that closes a watch so soon after an event has got what it was waiting for. */
#define REACTION_NS SEC_NS
#define ANY_CLUSTER 0

struct inquiry {
    const struct journal *journal;
    const struct app_requests *all;
    const struct app_keys *keys;
    struct key_span prefix;
    bool is_mirror;
    int64_t since_ns;
};

static const struct app_watch *life_of(const struct inquiry *q, const struct key_watch *watch)
{
    return &q->all->watches.items[watch->index];
}

static bool is_current(const struct inquiry *q, const struct key_watch *watch)
{
    return watch->process == q->keys->process_ends.count;
}

static int64_t end_of(const struct inquiry *q, const struct key_watch *watch)
{
    return MIN(life_of(q, watch)->to_ns,
               is_current(q, watch) ? INT64_MAX : q->keys->process_ends.items[watch->process]);
}

static bool has_worked(const struct inquiry *q, const struct key_watch *watch)
{
    const int64_t age_ns = MIN(end_of(q, watch), journal_now(q->journal)) - watch->created_ns;
    return life_of(q, watch)->event_ns != 0 || watch->start_revision > watch->created_revision ||
           (age_ns >= SETTLED_NS && !watch->is_compacted);
}

/* Reads -----------------------------------------------------------------------------------------*/

/* Returns the highest revision such that each key of the span was read at it or later; 0: some key
 * was never read. */
static int64_t covered_revision(const struct app_keys *keys, struct key_span span,
                                uint64_t cluster_id, bool takes_brief)
{
    int64_t revision = INT64_MAX;
    while (true) {
        const struct key_read *best = NULL;
        ARRAY_EACH (item, keys->reads) {
            const struct key_read *read = *item;
            if ((best == NULL || read->revision > best->revision) &&
                (cluster_id == ANY_CLUSTER || read->cluster_id == cluster_id) &&
                (takes_brief || !read->is_brief) && key_span_has(read->span, span.begin)) {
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
    return covered_revision(keys, span, ANY_CLUSTER, false) > 0;
}

/* A brief read does not replace the full one with which the instance has once loaded the range.
 * Revision 1 has no keys. */
static int64_t read_revision(const struct app_keys *keys, struct key_span span, uint64_t cluster_id)
{
    const int64_t revision =
        covered_revision(keys, span, cluster_id, !instance_has_listed(keys, span));
    return MAX(revision, 1);
}

/* One range -------------------------------------------------------------------------------------*/

/* Up to which revision the instance knows a range. A restore uses revisions again, so a watch from
 * "now" needs knowledge of its own cluster. */
struct knowledge {
    int64_t revision;
    uint64_t cluster_id;
    int64_t cluster_revision;
    const struct key_watch *longest; /* of the complete watches, the one that has ended last */
};

static int64_t known_before(const struct knowledge *known, const struct key_watch *watch)
{
    return watch->is_from_now ? known->cluster_revision : known->revision;
}

/* True if a complete watch was still delivering when this one began. */
static bool takes_over(const struct inquiry *q, const struct key_watch *old,
                       const struct key_watch *watch)
{
    return old != NULL && watch->is_from_now && end_of(q, old) >= watch->created_ns &&
           (life_of(q, old)->why_lost == NULL || old->connection == watch->connection);
}

/* Takes the watches in the order of their creation. Returns true if this one is complete. */
static bool learn(const struct inquiry *q, struct key_span span, const struct key_watch *watch,
                  struct knowledge *known)
{
    if (watch->cluster_id != known->cluster_id) {
        known->cluster_id = watch->cluster_id;
        known->cluster_revision = read_revision(q->keys, span, watch->cluster_id);
    }
    if (watch->start_revision - 1 > known_before(known, watch) &&
        !takes_over(q, known->longest, watch)) {
        return false;
    }
    if (has_worked(q, watch)) {
        const int64_t revision = MAX(watch->seen_revision, watch->created_revision);
        known->revision = MAX(known->revision, revision);
        known->cluster_revision = MAX(known->cluster_revision, revision);
        if (known->longest == NULL || end_of(q, watch) >= end_of(q, known->longest)) {
            known->longest = watch;
        }
    }
    return true;
}

/* Returns 2 for a watch that a member holds, and 1 for one of a loop of short watches. */
static size_t weight_of(const struct inquiry *q, const struct key_watch *watch)
{
    if (!is_current(q, watch) || !has_worked(q, watch) || life_of(q, watch)->why_lost != NULL) {
        return 0;
    }
    if (end_of(q, watch) == INT64_MAX && watch->created_ns + SEC_NS <= journal_now(q->journal)) {
        return 2;
    }
    return end_of(q, watch) >= q->since_ns ? 1 : 0;
}

static void describe_loss(const struct inquiry *q, const struct key_watch *watch,
                          struct holding_status *status)
{
    const struct app_watch *life = life_of(q, watch);
    status->lost_ns = status->sound_ns = MIN(end_of(q, watch), journal_now(q->journal));
    status->member = q->all->list.items[life->request].member;
    status->why = life->why_lost != NULL ? life->why_lost : "the program closed the watch";
}

static struct holding_status range_status(const struct inquiry *q,
                                          const struct watched_range *range)
{
    const struct key_span span = key_span_intersection(range->span, q->prefix);
    struct holding_status status = {.key = span.begin, .is_compacted = range->last->is_compacted};
    struct knowledge known = {.revision = read_revision(q->keys, span, ANY_CLUSTER)};
    const struct key_watch *last = range->first;
    size_t weight = 0;
    size_t complete_weight = 0;
    ARRAY_EACH (item, q->keys->watches) {
        const struct key_watch *watch = *item;
        if (watch->range != range) {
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
        last = has_worked(q, watch) && end_of(q, watch) >= end_of(q, last) ? watch : last;
    }
    if (complete_weight >= 2) {
        status.state = HOLDING_HELD;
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

/* Which ranges count ----------------------------------------------------------------------------*/

/* True if the program has ended its watch of the range, and no fault can be the reason. */
static bool is_given_up(const struct inquiry *q, const struct watched_range *range)
{
    const struct app_watch *life = life_of(q, range->last);
    const int64_t fault_ns = journal_first_fault_ns(q->journal);
    if (!is_current(q, range->last)) {
        return true;
    }
    if (life->to_ns == INT64_MAX || life->why_lost != NULL) {
        return life->why_lost != NULL && app_keys_has_won(q->keys, life);
    }
    const bool is_one_off =
        range->first == range->last &&
        (range->first->created_ns > fault_ns || life->to_ns < life->event_ns + REACTION_NS);
    return life->to_ns < fault_ns || is_one_off;
}

/* True if the program has changed over from this range to another, or has a narrower one for the
 * prefix. */
static bool is_superseded(const struct inquiry *q, const struct watched_range *range)
{
    const struct key_span span = key_span_intersection(range->span, q->prefix);
    ARRAY_EACH (item, q->keys->ranges) {
        const struct watched_range *other = *item;
        if (other == range || !key_span_covers(other->span, span) || is_given_up(q, other)) {
            continue;
        }
        const bool is_later = other->first->created_ns >= end_of(q, range->last);
        const bool is_earlier = range->first->created_ns >= end_of(q, other->last);
        if (is_later || (!is_earlier && key_span_covers(range->span, other->span))) {
            return true;
        }
    }
    return false;
}

struct holding_status watch_status(const struct journal *journal, size_t instance,
                                   enum holding_kind kind, struct key_span span, int64_t since_ns)
{
    const struct app_requests *all = &journal->instances[instance].requests;
    const struct inquiry q = {journal, all, all->keys, span, kind == HOLDING_MIRROR, since_ns};
    struct holding_status status = {.state = HOLDING_NEVER_HELD};
    const struct watched_range *latest = NULL;
    bool has_whole = false;
    bool was_ever_lost = false;
    ARRAY_EACH (range, q.keys->ranges) {
        has_whole = has_whole || key_span_covers((*range)->span, span);
    }
    ARRAY_EACH (item, q.keys->ranges) {
        const struct watched_range *range = *item;
        if (has_whole ? !key_span_covers(range->span, span)
                      : !key_span_overlaps(range->span, span)) {
            continue;
        }
        if (latest == NULL || end_of(&q, range->last) > end_of(&q, latest->last)) {
            latest = range;
        }
        const bool is_open = status.state == HOLDING_NEVER_HELD || status.state == HOLDING_HELD;
        if (is_open && !is_given_up(&q, range) && !is_superseded(&q, range)) {
            status = range_status(&q, range);
            was_ever_lost |= status.was_ever_lost;
        }
    }
    if (status.state == HOLDING_NEVER_HELD && latest != NULL) {
        status = range_status(&q, latest);
    }
    status.was_ever_lost |= was_ever_lost;
    status.instance = instance;
    return status;
}
