#include "watch_duty.h"

#include "base/each.h"
#include "base/macros.h"
#include "base/ordered.h"

static struct periods watching_times(const struct app_requests *all, struct key_span span,
                                     struct mem *mem)
{
    struct periods times = {0};
    SPANS_IN (entry, all->keys->range_index, span) {
        const struct watched_range *range = entry->item;
        for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
            periods_add(&times, mem, watch->created_ns, key_watch_end(all, watch));
        }
    }
    periods_order(&times, mem);
    return times;
}

/* An instance begins or ceases to watch. */
struct edge {
    int64_t time_ns;
    int change;
};

ORDER_BY(by_time, struct edge, it->time_ns)

struct declared_watch declared_watch_of(const struct journal *journal, const struct app_spec *app,
                                        struct holding holding, struct mem *mem)
{
    struct declared_watch declared = {
        .app = app, .holding = holding, .span = key_span_of_prefix(holding.prefix, mem)};
    ARRAY(struct edge) edges = {0};
    for (size_t i = app->first; i < app->first + app->count && holding.count > 0; i++) {
        const struct periods own =
            watching_times(&journal->instances[i].requests, declared.span, mem);
        ARRAY_EACH (period, own) {
            *ARRAY_PUSH(mem, edges) = (struct edge){period->from_ns, 1};
            *ARRAY_PUSH(mem, edges) = (struct edge){period->to_ns, -1};
        }
    }
    sort_stable(edges.items, edges.count, sizeof(struct edge), by_time, NULL, mem);
    int64_t watchers = 0;
    ARRAY_EACH (edge, edges) {
        watchers += edge->change;
        periods_note(&declared.covered, mem, edge->time_ns, watchers >= (int64_t)holding.count);
    }
    return declared;
}

/* A turn begins with a watch. After the end of that, it lasts until enough instances watch again.
 */
static struct periods turns_of(const struct declared_watch *declared,
                               const struct app_requests *all, struct mem *mem)
{
    const struct periods *covered = &declared->covered;
    struct periods turns = watching_times(all, declared->span, mem);
    for (size_t i = 0; i < turns.count && turns.items[i].to_ns != NOT_YET_NS; i++) {
        struct period *turn = &turns.items[i];
        const size_t next = periods_first_until(covered, turn->to_ns + 1);
        turn->to_ns =
            next < covered->count ? MAX(turn->to_ns, covered->items[next].from_ns) : NOT_YET_NS;
    }
    periods_order(&turns, mem);
    return turns;
}

/* Returns the times from the first request of each start of the instance until its exit. */
static struct periods calling_times(const struct app_requests *all, struct mem *mem)
{
    struct periods times = {0};
    size_t next = 0;
    int64_t exit_ns = NEVER_NS;
    for (size_t i = 0; i <= all->keys->process_ends.count; i++) {
        while (next < all->list.count && all->list.items[next].sent_ns < exit_ns) {
            next++;
        }
        exit_ns = i < all->keys->process_ends.count ? all->keys->process_ends.items[i] : NOT_YET_NS;
        if (next < all->list.count && all->list.items[next].sent_ns < exit_ns) {
            periods_add(&times, mem, all->list.items[next].sent_ns, exit_ns);
        }
    }
    return times;
}

struct periods duty_of_instance(const struct journal *journal,
                                const struct declared_watch *declared, size_t instance,
                                struct mem *mem)
{
    const struct app_requests *all = &journal->instances[instance].requests;
    struct periods in_role = {0};
    ARRAY_EACH (e, journal->instance_events) {
        if (e->instance == instance) {
            periods_note(&in_role, mem, e->time_ns,
                         e->state == INSTANCE_LEADING ||
                             (e->state == INSTANCE_READY && !declared->holding.is_of_leader));
        }
    }
    const struct periods calling = calling_times(all, mem);
    const struct periods duty = periods_common(&in_role, &calling, mem);
    if (declared->holding.count == 0) {
        return duty;
    }
    const struct periods turns = turns_of(declared, all, mem);
    return periods_common(&duty, &turns, mem);
}

bool duty_is_for_parts(const struct journal *journal, const struct app_requests *all,
                       struct key_span span)
{
    bool has_part = false;
    SPANS_IN (entry, all->keys->range_index, span) {
        if (!key_span_covers(entry->span, span)) {
            has_part = true;
        } else if (!watched_range_is_finished(journal, all, entry->item)) {
            return false;
        }
    }
    return has_part;
}

struct periods duty_for_part(const struct app_requests *all, const struct watched_range *part,
                             struct mem *mem)
{
    struct periods duty = {0};
    for (const struct key_watch *watch = part->first; watch != NULL; watch = watch->next) {
        const struct app_watch *life = &all->watches.items[watch->index];
        int64_t needed_ns = NEVER_NS; /* beyond the end of the watch */
        const bool is_wanted = !app_keys_has_won(all->keys, life);
        if (is_wanted && watch->next != NULL && watch->next->process == watch->process) {
            needed_ns = watch->next->created_ns;
        } else if (is_wanted && life->why_lost != NULL) {
            needed_ns = watch->process < all->keys->process_ends.count
                            ? all->keys->process_ends.items[watch->process]
                            : NOT_YET_NS;
        }
        periods_add(&duty, mem, watch->created_ns, MAX(key_watch_end(all, watch), needed_ns));
    }
    periods_order(&duty, mem);
    return duty;
}
