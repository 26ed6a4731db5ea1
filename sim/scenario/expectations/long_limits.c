/* Refuses an upper limit on a time that no case of the file can exceed, such as 500m for 500ms.
 * Only lengths that the file fixes count: a run or interval that waits for something could last
 * longer. */
#include "base/each.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "cases/expand.h"
#include "scenario/grace.h"

#define UNBOUNDED INT64_MAX

/* One value at one place in the file, over all cases that have it. */
struct limit {
    const struct scenario *s; /* the first of them */
    struct position at;
    int64_t limit_ns;
    int64_t most_ns; /* that the limited time can be */
    bool can_fail;
};

struct limits {
    struct mem *mem;
    ARRAY(struct limit) list;
    struct map numbers; /* in `list`, from 1, by the hash of place and value */
};

static void note(struct limits *all, const struct scenario *s, struct compare c, int64_t most_ns)
{
    if (c.op != COMPARE_LE && c.op != COMPARE_LT) {
        return;
    }
    const bool can_fail = most_ns == UNBOUNDED || !scenario_compare(&c, most_ns);
    const uint64_t place = (uint64_t)c.at.line << 32 | (uint32_t)c.at.column;
    const uint64_t hash = hash64(&c.value, sizeof(c.value), place);
    const size_t number = (uintptr_t)map_get(&all->numbers, hash);
    if (number != 0) {
        all->list.items[number - 1].can_fail |= can_fail;
        return;
    }
    *ARRAY_PUSH(all->mem, all->list) = (struct limit){s, c.at, c.value, most_ns, can_fail};
    (void)map_put(&all->numbers, hash, (void *)(uintptr_t)all->list.count);
}

static int64_t timeline_ns(const struct scenario *s)
{
    return s->until_given ? s->until_ns : UNBOUNDED;
}

/* A request or an outage that outlasts the timeline counts for as long as the run waits for it. */
static int64_t observed_ns(const struct scenario *s)
{
    return s->until_given ? s->until_ns + GRACE_MAX_NS : UNBOUNDED;
}

static int64_t interval_ns(const struct scenario *s, const struct interval_expect *e)
{
    const int64_t offset_ns = e->to.offset_ns - e->from.offset_ns;
    if (e->from.kind == POINT_ABSOLUTE) {
        const bool is_inner = e->to.kind == POINT_ABSOLUTE && e->to.offset_ns < timeline_ns(s);
        return is_inner ? offset_ns : observed_ns(s);
    }
    if (e->to.kind == POINT_ABSOLUTE || e->from.step != e->to.step) {
        return observed_ns(s);
    }
    const struct step *step = &s->steps[e->from.step];
    const struct action *a = &step->action;
    /* Other faults may take time to begin. */
    const bool is_instant = (a->kind == ACTION_CRASH || a->kind == ACTION_POWER_OFF ||
                             a->kind == ACTION_PAUSE || a->kind == ACTION_PARTITION) &&
                            a->restart.kind == RESTART_NONE && !action_has_failpoint(a);
    if (!is_instant || step->until_recovered) {
        return observed_ns(s);
    }
    if (e->from.kind == e->to.kind) {
        return offset_ns;
    }
    return e->to.kind == POINT_STEP_END && step->duration.present
               ? MIN(step->duration.high + offset_ns, observed_ns(s))
               : observed_ns(s);
}

/* Returns the highest value of a time that is measured for `span_ns`. */
static int64_t most_ns(const struct scenario *s, enum figure_kind kind, int64_t span_ns)
{
    switch (kind) {
    case FIGURE_WRITE_OUTAGE:
    case FIGURE_WITHOUT_LEADER:
    case FIGURE_WITHOUT_HOLDER:
    case FIGURE_HOLDER_GAP:
    case FIGURE_WATCH_LAG:
    case FIGURE_UNSERVED: return span_ns;
    case FIGURE_SEVERAL_LEADERS: return s->until_given ? observed_ns(s) + s->settle_ns : UNBOUNDED;
    default: return observed_ns(s);
    }
}

static void note_figures(struct limits *all, const struct scenario *s,
                         const struct figure_expects *list, int64_t span_ns)
{
    ARRAY_EACH (e, *list) {
        if (figure_types[e->kind].unit == UNIT_DURATION) {
            note(all, s, e->compare, most_ns(s, e->kind, span_ns));
        }
    }
}

static void note_case(struct limits *all, const struct scenario *s)
{
    for (size_t i = 0; i < s->end_count; i++) {
        note_figures(all, s, &s->ends[i].figures, observed_ns(s));
    }
    for (size_t i = 0; i < s->interval_count; i++) {
        const struct interval_expect *e = &s->intervals[i];
        note_figures(all, s, &e->figures, interval_ns(s, e));
        for (int k = 0; k < SERVICE_COUNT; k++) {
            if (e->limit_ns[k] > 0) {
                note(all, s, (struct compare){COMPARE_LE, e->limit_ns[k], e->demand_at[k]},
                     observed_ns(s));
            }
        }
    }
    for (size_t i = 0; i < s->step_count; i++) {
        const struct range *took = &s->steps[i].expect.took;
        if (took->present && took->low <= 0 && took->high != INT64_MAX) {
            note(all, s, (struct compare){COMPARE_LE, took->high, took->at}, observed_ns(s));
        }
    }
}

static void refuse(const struct limit *limit, struct diagnostics *m)
{
    const struct scenario *s = limit->s;
    const char *in_case =
        s->case_name != NULL ? text_printf(m->mem, " in the case %s", s->case_name) : "";
    char given[32];
    char most[32];
    char until[32];
    duration_format(given, sizeof(given), limit->limit_ns);
    duration_format(most, sizeof(most), limit->most_ns);
    if (limit->most_ns < observed_ns(s)) {
        diagnostic_add(m, limit->at,
                       "a limit of %s cannot be exceeded%s, because its interval lasts at most %s; "
                       "lower it, or widen `during`",
                       given, in_case, most);
        return;
    }
    duration_format(until, sizeof(until), s->until_ns);
    diagnostic_add(m, limit->at,
                   "a limit of %s cannot be exceeded%s, because the run lasts at most %s (`until: "
                   "%s` and the wait for open requests); lower it, or raise `until`",
                   given, in_case, most, until);
}

void refuse_long_limits_of_file(const struct scenario *cases, struct diagnostics *m)
{
    struct limits all = {.mem = m->mem, .numbers.mem = m->mem};
    /* `shrink` shortens the timeline of a recorded run, and keeps its expectations. */
    for (const struct scenario *s = cases; s != NULL && !s->from.given; s = s->next) {
        note_case(&all, s);
    }
    ARRAY_EACH (limit, all.list) {
        if (!limit->can_fail) {
            refuse(limit, m);
        }
    }
}
