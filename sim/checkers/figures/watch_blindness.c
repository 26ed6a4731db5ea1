/* An instance is blind while it watches a declared range only on members that are paused or cut off
 * from the leader of a quorum, whether or not something is written. The outcome counts that like a
 * lag. Otherwise a program that spends a timeout on noticing the stale member would look worse than
 * one that stays there.
 *
 * As for the lag, time counts while the instance has to follow the range (watch_duty.h) and a
 * leader has a quorum. It adds up until the instance watches the range on a member of that quorum.
 */
#include "watch_blindness.h"

#include "base/each.h"
#include "base/macros.h"
#include "impl.h"
#include "watch_duty.h"

struct member_times {
    struct periods stale;   /* a leader had a quorum without the member */
    struct periods current; /* the member was with that leader */
};

struct survey {
    const struct journal *journal;
    struct mem *mem;
    struct member_times *members;
};

static struct member_times *times_of_members(const struct journal *journal, struct mem *mem)
{
    struct member_times *members = mem_zalloc(mem, journal->member_count, sizeof(*members));
    const struct reigns reigns = reigns_of(journal);
    for (size_t i = 0; i < journal->oracle.samples.count; i++) {
        const struct oracle_sample *sample = &journal->oracle.samples.items[i];
        const int64_t until_ns =
            i + 1 < journal->oracle.samples.count ? sample[1].time_ns : journal->end_ns;
        for (size_t k = 0; k < reigns.count && reigns.items[k].time_ns < until_ns; k++) {
            const struct reign *reign = &reigns.items[k];
            const int64_t next_ns = k + 1 < reigns.count ? reign[1].time_ns : until_ns;
            const int64_t from_ns = MAX(MAX(sample->time_ns, reign->time_ns), journal->zero_ns);
            const int64_t to_ns = MIN(MIN(until_ns, next_ns), journal->end_ns);
            if (reign->leader == SIZE_MAX || from_ns >= to_ns) {
                continue;
            }
            for (size_t m = 0; m < journal->member_count; m++) {
                const bool is_current =
                    (sample->running & bit(m)) != 0 && sample_connects(sample, reign->leader, m);
                periods_add(is_current ? &members[m].current : &members[m].stale, mem, from_ns,
                            to_ns);
            }
        }
    }
    mem_free(journal->mem, reigns.items);
    return members;
}

/* Returns until when the watch counts as stale. A member needs the time of a failover to find that
 * it has no leader, and no program can learn it sooner from its watch. */
static int64_t stale_until_ns(const struct journal *journal, const struct app_requests *all,
                              const struct key_watch *watch)
{
    ARRAY_EACH (loss, all->losses) {
        if (loss->kind == APP_WATCH_CANCELED &&
            loss->request == all->watches.items[watch->index].request &&
            app_error_is_no_leader(loss->why)) {
            return loss->time_ns - journal->oracle.bound_ns;
        }
    }
    return key_watch_end(all, watch);
}

/* Adds the times in which the range had a watch on a stale member, or else on a current one. */
static void add_watches(const struct survey *s, const struct app_requests *all,
                        const struct watched_range *range, bool is_stale, struct periods *times)
{
    for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
        const char *name = all->list.items[all->watches.items[watch->index].request].member;
        const int64_t end_ns =
            is_stale ? stale_until_ns(s->journal, all, watch) : key_watch_end(all, watch);
        for (size_t m = 0;
             name != NULL && watch->created_ns < end_ns && m < s->journal->member_count; m++) {
            if (strcmp(s->journal->members[m].spec->name, name) != 0) {
                continue;
            }
            const struct periods *of = is_stale ? &s->members[m].stale : &s->members[m].current;
            for (size_t i = periods_first_until(of, watch->created_ns);
                 i < of->count && of->items[i].from_ns < end_ns; i++) {
                periods_add(times, s->mem, MAX(of->items[i].from_ns, watch->created_ns),
                            MIN(of->items[i].to_ns, end_ns));
            }
        }
    }
}

/* Returns the most time of `stale` that lies between two periods of `current`. */
static int64_t longest_between(const struct periods *stale, const struct periods *current)
{
    int64_t longest_ns = 0;
    for (size_t i = 0; i <= current->count; i++) {
        const int64_t from_ns = i > 0 ? current->items[i - 1].to_ns : NEVER_NS;
        const int64_t to_ns = i < current->count ? current->items[i].from_ns : NOT_YET_NS;
        int64_t sum_ns = 0;
        for (size_t k = periods_first_until(stale, from_ns);
             k < stale->count && stale->items[k].from_ns < to_ns; k++) {
            sum_ns += MIN(stale->items[k].to_ns, to_ns) - MAX(stale->items[k].from_ns, from_ns);
        }
        longest_ns = MAX(longest_ns, sum_ns);
    }
    return longest_ns;
}

static int64_t blindness_of(const struct survey *s, const struct declared_watch *declared,
                            size_t instance)
{
    const struct app_requests *all = &s->journal->instances[instance].requests;
    if (all->keys == NULL) {
        return 0;
    }
    const struct periods duty = duty_of_instance(s->journal, declared, instance, s->mem);
    int64_t longest_ns = 0;
    SPANS_IN (entry, all->keys->range_index, declared->span) {
        struct periods stale = {0};
        struct periods current = {0};
        add_watches(s, all, entry->item, true, &stale);
        if (stale.count == 0) {
            continue;
        }
        SPANS_IN (other, all->keys->range_index, entry->span) {
            if (key_span_covers(other->span, entry->span) ||
                key_span_covers(other->span, declared->span)) {
                add_watches(s, all, other->item, false, &current);
            }
        }
        periods_order(&stale, s->mem);
        periods_order(&current, s->mem);
        const struct periods on_duty = periods_common(&stale, &duty, s->mem);
        longest_ns = MAX(longest_ns, longest_between(&on_duty, &current));
    }
    return longest_ns;
}

int64_t longest_watch_blindness_ns(const struct journal *journal)
{
    if (journal->member_count == 0 || journal->instance_count == 0 ||
        !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return 0;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct survey s = {.journal = journal, .mem = mem_pool_mem(pool)};
    int64_t longest_ns = 0;
    for (size_t k = 0; k < journal->s->app_count; k++) {
        const struct app_spec *app = &journal->s->apps[k];
        const struct holding_list list =
            holdings_of(journal->s, app, &journal->options.apps, s.mem);
        ARRAY_EACH (holding, list) {
            if (holding->kind == HOLDING_LEASED) {
                continue;
            }
            s.members = s.members != NULL ? s.members : times_of_members(journal, s.mem);
            const struct declared_watch declared = declared_watch_of(journal, app, *holding, s.mem);
            for (size_t i = app->first; i < app->first + app->count; i++) {
                longest_ns = MAX(longest_ns, blindness_of(&s, &declared, i));
            }
        }
    }
    mem_pool_free(pool);
    return longest_ns;
}
