/* How long the canary of an application has failed, as a part of its longest-unserved.
 *
 * The lower bound of an outage reaches from the beginning of its first failed try to the end of its
 * last one, and the upper bound from the success before it to the one after it. A slow try counts
 * even if it succeeds. The time until the first success is the program's start: it counts only for
 * the upper bound, and only from the first fault on. */
#include "base/each.h"
#include "base/macros.h"
#include "base/sort.h"
#include "impl.h"
#include "journal/canary.h"

struct seen_try {
    struct canary_try try; /* it ends with the observation if it was open then */
    size_t instance;
    bool is_open;
};

struct seen_tries {
    struct seen_try *items;
    size_t count;
    size_t cap;
};

struct search {
    const struct measuring *m;
    struct intervals periods; /* in which the application could have served */
    bool has_rest;
    struct bounds longest;
    struct seen_try last_failed; /* of the outage that has the lower bound */
};

static int by_end(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    const int64_t x = ((const struct seen_try *)a)->try.to_ns;
    const int64_t y = ((const struct seen_try *)b)->try.to_ns;
    return (x > y) - (x < y);
}

/* Returns the tries of the timeline at these instances, in the order of their ends. */
static struct seen_tries tries_at(const struct journal *journal, size_t first, size_t count)
{
    const int64_t observed_ns = journal_observed_ns(journal);
    struct seen_tries all = {0};
    for (size_t i = first; i < first + count; i++) {
        ARRAY_EACH (try, journal->instances[i].canary->tries) {
            struct seen_try seen = {*try, i, try->to_ns > observed_ns};
            seen.try.to_ns = MIN(try->to_ns, observed_ns);
            seen.try.failure = seen.is_open ? NULL : try->failure;
            if (try->from_ns < observed_ns) {
                *ARRAY_PUSH(journal->mem, all) = seen;
            }
        }
    }
    sort_stable(all.items, all.count, sizeof(all.items[0]), by_end, NULL, journal->mem);
    return all;
}

static void add_certain(struct search *s, int64_t from_ns, const struct seen_try *last)
{
    ARRAY_EACH (period, s->periods) {
        const int64_t length_ns = figure_overlap_ns(period, from_ns, last->try.to_ns);
        if (length_ns > s->longest.lower) {
            s->longest.lower = length_ns;
            s->last_failed = *last;
        }
    }
}

/* `to_ns` is INT64_MAX for an outage whose end was not seen. */
static void add_possible(struct search *s, int64_t from_ns, int64_t to_ns)
{
    const int64_t end_ns = s->m->journal->end_ns;
    ARRAY_EACH (period, s->periods) {
        const int64_t length_ns = figure_overlap_ns(period, from_ns, MIN(to_ns, end_ns));
        s->longest.upper = MAX(s->longest.upper, length_ns);
        if (s->has_rest && length_ns > 0 && to_ns > end_ns) {
            add_rest_of_period(period, length_ns, to_ns, &s->longest);
        }
    }
}

/* True if the run was still trying one of the instances when the observation ended. */
static bool is_still_tried(const struct journal *journal, const struct seen_try *last)
{
    const enum instance_state state = journal->instances[last->instance].state;
    return last->is_open || (state != INSTANCE_PAUSED &&
                             journal_observed_ns(journal) - last->try.to_ns <= REPETITION_NS);
}

static void search_tries(struct search *s, size_t first, size_t count)
{
    const struct journal *journal = s->m->journal;
    const struct seen_tries all = tries_at(journal, first, count);
    int64_t served_ns = NEVER_NS;
    int64_t certain_ns = INT64_MAX;  /* when the present outage began at the latest */
    int64_t possible_ns = INT64_MAX; /* and at the earliest */
    const struct seen_try *before = NULL;
    ARRAY_EACH (seen, all) {
        const struct canary_try *try = &seen->try;
        const bool has_served = !seen->is_open && try->failure == NULL;
        const int64_t floor_ns =
            served_ns != NEVER_NS ? served_ns : journal_first_fault_ns(journal);
        if (before != NULL && try->idle_ns > before->try.to_ns) {
            add_possible(s, MIN(possible_ns, before->try.to_ns), before->try.to_ns);
            certain_ns = possible_ns = INT64_MAX;
        }
        const int64_t from_ns = MAX(try->from_ns, floor_ns);
        certain_ns = MIN(certain_ns, from_ns);
        possible_ns =
            MIN(possible_ns, try->failure != NULL ? MAX(try->idle_ns, floor_ns) : from_ns);
        if (served_ns != NEVER_NS) {
            add_certain(s, has_served ? from_ns : certain_ns, seen);
        }
        if (has_served) {
            add_possible(s, MIN(possible_ns, try->to_ns), try->to_ns);
            served_ns = try->to_ns;
            certain_ns = possible_ns = INT64_MAX;
        }
        before = seen;
    }
    if (possible_ns != INT64_MAX) {
        add_possible(s, possible_ns,
                     is_still_tried(journal, before) ? INT64_MAX : before->try.to_ns);
    }
    mem_free(journal->mem, all.items);
}

/* Finds nothing if the group is no application with a canary. */
static struct search search_group(const struct measuring *m, size_t group, bool has_rest)
{
    struct search s = {.m = m, .has_rest = has_rest};
    if (!group_has_canary(m->journal, group)) {
        return s;
    }
    const struct app_spec *app = scenario_group_app(m->journal->s, group);
    const size_t together = app_canary(m->journal, app)->is_of_any ? app->count : 1;
    if (m->journal->member_count > 0) {
        s.periods = serving_periods(m);
    } else {
        *ARRAY_PUSH(m->journal->mem, s.periods) =
            (struct measuring){.journal = m->journal, .from_ns = m->from_ns, .to_ns = m->to_ns};
    }
    for (size_t i = 0; i < app->count; i += together) {
        search_tries(&s, app->first + i, together);
    }
    mem_free(m->journal->mem, s.periods.items);
    return s;
}

bool group_has_canary(const struct journal *journal, size_t group)
{
    const struct app_spec *app = scenario_group_app(journal->s, group);
    return app != NULL && app_canary(journal, app) != NULL;
}

void canary_add_unserved(const struct measuring *m, size_t group, bool has_rest, struct bounds *b)
{
    const struct bounds own = search_group(m, group, has_rest).longest;
    b->lower = MAX(b->lower, own.lower);
    if (own.upper > b->upper) {
        b->upper = own.upper;
        b->unseen = (b->unseen & ~(unsigned)UNSEEN_IN_FLIGHT) | own.unseen;
        b->unseen |= own.unseen == 0 && own.upper > b->lower ? UNSEEN_CANARY : 0;
    }
}

void canary_explain(const struct measuring *m, const struct figure *figure,
                    struct failure_origin *origin, struct buf *out)
{
    const struct search s = search_group(m, figure->group, false);
    const char *failure = s.last_failed.try.failure;
    if (figure->kind == FIGURE_UNSERVED && s.longest.lower > 0 &&
        s.longest.lower >= figure->value) {
        origin->instances |= bit(s.last_failed.instance);
        buf_printf(out, "%sthe canary at %s: %s", out->len > 0 ? "; " : "",
                   m->journal->instances[s.last_failed.instance].name,
                   failure != NULL ? failure : "a late response");
    }
}
