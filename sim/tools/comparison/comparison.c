/* Collects the figures of runs by side, and sorts them. */
#include "impl.h"

#include <float.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/each.h"
#include "base/sort.h"
#include "base/text.h"
#include "campaign/untested.h"
#include "figures/all_serve.h"

#define MARKED 0.1 /* a relative difference from which a figure is shown before the others */

struct comparison *comparison_new(struct mem *mem, const char *title, bool is_of_part,
                                  const struct app_commands *apps)
{
    struct comparison *c = mem_zalloc(mem, 1, sizeof(*c));
    c->mem = mem;
    c->title = title;
    c->is_of_part = is_of_part;
    c->apps = apps;
    return c;
}

void comparison_add_side(struct comparison *c, const struct scenario *s,
                         const struct target *target)
{
    *ARRAY_PUSH(c->mem, c->sides) = (struct side){.s = s, .target = target};
}

static struct series *find_series(const struct side *side, enum figure_kind kind, const char *group)
{
    for (size_t i = 0; i < side->series.count; i++) {
        struct series *series = &side->series.items[i];
        if (series->kind == kind && strcmp(series->group, group) == 0) {
            return series;
        }
    }
    return NULL;
}

const struct series *side_series(const struct side *side, const struct subject *subject)
{
    return find_series(side, subject->kind, subject->group);
}

const char *side_platform(const struct side *side)
{
    return side->target != NULL ? side->target->name : "sim";
}

void side_write_distortions(const struct side *side, const char *title, struct buf *out)
{
    for (enum caveat_kind kind = 0; kind < CAVEAT_COUNT; kind++) {
        if (caveat_distorts_metrics(kind) && side->caveats[kind] > 0) {
            buf_printf(out, "%s%llu run%s: %s\n", title, (unsigned long long)side->caveats[kind],
                       text_plural(side->caveats[kind]), caveat_words(kind));
        }
    }
}

void side_write_bounds(const struct side *side, const char *title, struct buf *out)
{
    ARRAY_EACH (series, side->series) {
        if (series->uncertain_runs == 0 || series->kind == FIGURE_REQUESTS ||
            series->kind == FIGURE_LATENCY_MAX) {
            continue;
        }
        buf_printf(out, "%s%llu run%s: %s%s%s may be worse (seed %llu: ", title,
                   (unsigned long long)series->uncertain_runs, text_plural(series->uncertain_runs),
                   series->group, *series->group != '\0' ? ": " : "",
                   figure_types[series->kind].name, (unsigned long long)series->uncertain_seed);
        figure_write_bounds(&series->uncertain, out);
        buf_add_str(out, ")\n");
    }
}

static int64_t worse_bound(const struct figure *f)
{
    return figure_types[f->kind].worse < 0 ? f->bounds.lower : f->bounds.upper;
}

static bool is_worse(enum figure_kind kind, int64_t a, int64_t b)
{
    return figure_types[kind].worse < 0 ? a < b : a > b;
}

static void add_bounds(struct series *series, const struct figure *f, uint64_t seed)
{
    const int64_t bound = worse_bound(f);
    if (series->samples.count == 0 || is_worse(f->kind, bound, series->worst_bound)) {
        series->worst_bound = bound;
    }
    if (bound == f->value ||
        (f->bounds.unseen & ~(unsigned)(UNSEEN_IN_FLIGHT | UNSEEN_POLL)) == 0) {
        return;
    }
    const int64_t so_far = worse_bound(&series->uncertain);
    if (series->uncertain_runs++ == 0 || is_worse(f->kind, bound, so_far) ||
        (bound == so_far && seed < series->uncertain_seed)) {
        series->uncertain = *f;
        series->uncertain_seed = seed;
    }
}

void comparison_add_run(struct comparison *c, const struct campaign_run *run)
{
    struct side *side = c->sides.items;
    for (; side->s != run->s; side++) {
        ASSERT(side + 1 < c->sides.items + c->sides.count);
    }
    enum verdict verdict = run->summary->verdict;
    side->runs++;
    for (enum caveat_kind kind = 0; kind < CAVEAT_COUNT; kind++) {
        side->caveats[kind] += run->summary->caveats >> kind & 1;
    }
    outcome_sums_add(&side->outcomes, run->outcome, NULL, run->seed);
    not_done_sums_add(&side->not_done, run->summary->not_done, c->mem);
    if (side->verdicts[verdict]++ == 0 || run->seed < side->first_seed[verdict]) {
        side->first_seed[verdict] = run->seed;
    }
    if (run->all_serve_ns != ALL_SERVE_UNKNOWN && !c->is_of_part) {
        *ARRAY_PUSH(c->mem, side->all_serve_ns) = run->all_serve_ns;
    }
    for (size_t i = 0; i < run->figures->list.count; i++) {
        const struct figure *f = &run->figures->list.items[i];
        const char *group = scenario_group_name(run->s, f->group);
        struct series *series = find_series(side, f->kind, group);
        if (series == NULL) {
            series = ARRAY_PUSH(c->mem, side->series);
            *series = (struct series){.kind = f->kind, .group = group};
        }
        add_bounds(series, f, run->seed);
        *ARRAY_PUSH(c->mem, series->samples) = (struct sample){f->value, run->seed};
    }
}

void comparison_add_gaps(struct comparison *c, const struct campaign *campaign)
{
    for (struct side *side = c->sides.items; side < c->sides.items + c->sides.count; side++) {
        struct buf reason = {.mem = c->mem};
        const struct scenario *s;
        for (size_t i = 0; (s = campaign_scenario(campaign, i)) != NULL; i++) {
            if (s == side->s) {
                side->untested_verdict = untested_case(campaign, s, &reason);
                side->untested = reason.len > 0 ? buf_cstr(&reason) : NULL;
            }
        }
    }
}

static int by_badness(const void *a, const void *b, void *series)
{
    const struct sample *x = a;
    const struct sample *y = b;
    if (x->value == y->value) {
        return (x->seed < y->seed) - (x->seed > y->seed);
    }
    return (x->value > y->value ? 1 : -1) * figure_types[((struct series *)series)->kind].worse;
}

struct sample series_percentile(const struct series *series, size_t percent)
{
    return series->samples.items[figures_rank(series->samples.count, percent)];
}

static const char *label_of(const struct comparison *c, const struct side *side)
{
    struct buf label = {.mem = c->mem};
    bool files = false;
    bool cases = false;
    bool platforms = false;
    for (size_t i = 0; i < c->sides.count; i++) {
        const struct side *other = &c->sides.items[i];
        files = files || strcmp(other->s->path, side->s->path) != 0;
        cases = cases || strcmp(other->s->name, side->s->name) != 0;
        platforms = platforms || other->target != side->target;
    }
    if (cases || !platforms) {
        buf_add_str(&label, cases && !files ? side->s->case_name : side->s->name);
    }
    if (platforms || side->target != NULL) {
        buf_printf(&label, "%s%s", label.len > 0 ? " on " : "", side_platform(side));
    }
    return buf_cstr(&label);
}

static void add_subject(struct comparison *c, enum figure_kind kind, const char *group)
{
    struct buf title = {.mem = c->mem};
    bool found = false;
    for (size_t i = 0; i < c->subjects.count; i++) {
        if (c->subjects.items[i].kind == kind && strcmp(c->subjects.items[i].group, group) == 0) {
            return;
        }
    }
    for (size_t i = 0; i < c->sides.count && !found; i++) {
        found = find_series(&c->sides.items[i], kind, group) != NULL;
    }
    if (found) {
        buf_printf(&title, "%s%s%s", group, *group != '\0' ? ": " : "", figure_types[kind].name);
        *ARRAY_PUSH(c->mem, c->subjects) = (struct subject){kind, group, buf_cstr(&title), 0};
    }
}

static void add_subjects(struct comparison *c, const char *group)
{
    for (enum figure_kind kind = 0; kind < FIGURE_KIND_COUNT; kind++) {
        add_subject(c, kind, group);
    }
}

/* False for figures that table and picture leave out, because they say little beside the others. */
static bool is_telling(const struct comparison *c, const struct subject *subject)
{
    size_t outages = 0;
    for (size_t i = 0; i < c->subjects.count; i++) {
        outages += c->subjects.items[i].kind == FIGURE_WRITE_OUTAGE;
    }
    if (subject->kind == FIGURE_WRITE_OUTAGE && *subject->group != '\0') {
        return outages > 2; /* that of the only group that writes is that of the cluster */
    }
    return subject->kind != FIGURE_REQUESTS && subject->kind != FIGURE_LATENCY_MAX;
}

/* Returns the difference between the sides at a percentile, relative to the highest value. A side
 * that lacks the figure counts as the least difference. */
static double spread_at(const struct comparison *c, const struct subject *subject, size_t percent)
{
    int64_t low = INT64_MAX;
    int64_t high = 0;
    bool lacks = false;
    for (size_t i = 0; i < c->sides.count; i++) {
        const struct series *series = side_series(&c->sides.items[i], subject);
        if (series == NULL) {
            lacks = true;
            continue;
        }
        int64_t value = series_percentile(series, percent).value;
        low = value < low ? value : low;
        high = value > high ? value : high;
    }
    /* A millisecond more, or a tenth of a per cent less, is no large difference even near 0. */
    enum figure_unit unit = figure_types[subject->kind].unit;
    int64_t scale = unit == UNIT_SHARE   ? SHARE_WHOLE - low + SHARE_WHOLE / 100
                    : unit == UNIT_COUNT ? high + 1
                                         : high + 20 * MS_NS;
    return (double)(high - low) / (double)scale + (lacks ? DBL_EPSILON : 0);
}

static enum difference difference_of(const struct comparison *c, const struct subject *subject)
{
    double median = spread_at(c, subject, 50);
    double worst = spread_at(c, subject, 100);
    return median >= MARKED                                 ? DIFFERENCE_OF_MEDIANS
           : worst >= MARKED                                ? DIFFERENCE_OF_TAILS
           : median + worst + spread_at(c, subject, 99) > 0 ? DIFFERENCE_SMALL
                                                            : DIFFERENCE_NONE;
}

static bool is_zero(const struct comparison *c, const struct subject *subject)
{
    bool zero = figure_types[subject->kind].unit != UNIT_SHARE; /* 0% served is news */
    for (size_t i = 0; i < c->sides.count && zero; i++) {
        const struct series *series = side_series(&c->sides.items[i], subject);
        for (size_t k = 0; series != NULL && k < series->samples.count; k++) {
            zero = zero && series->samples.items[k].value == 0;
        }
    }
    return zero;
}

static int by_difference(const void *a, const void *b, void *unused)
{
    const struct subject *x = a;
    const struct subject *y = b;
    (void)unused;
    return (int)y->difference - (int)x->difference;
}

static void arrange_subjects(struct comparison *c)
{
    for (size_t i = 0; i < c->subjects.count; i++) {
        struct subject subject = c->subjects.items[i];
        if (!is_telling(c, &subject)) {
            continue;
        }
        subject.difference = difference_of(c, &subject);
        if (is_zero(c, &subject)) {
            *ARRAY_PUSH(c->mem, c->zeros) = subject;
        } else if (subject.difference != DIFFERENCE_NONE || c->sides.count == 1) {
            *ARRAY_PUSH(c->mem, c->shown) = subject;
        } else {
            *ARRAY_PUSH(c->mem, c->equal) = subject;
        }
    }
    sort_stable(c->shown.items, c->shown.count, sizeof(struct subject), by_difference, NULL,
                c->mem);
}

void comparison_zeros(const struct comparison *c, struct buf *out)
{
    for (size_t i = 0; i < c->zeros.count; i++) {
        buf_printf(out, "%s%s", i == 0 ? "0 in every run: " : ", ", c->zeros.items[i].title);
    }
}

bool comparison_has_failed(const struct comparison *c)
{
    bool failed = false;
    ARRAY_EACH (side, c->sides) {
        failed = failed || side->verdicts[VERDICT_PASS] < side->runs || side->untested != NULL;
    }
    return failed;
}

const struct scenario *comparison_question(const struct comparison *c)
{
    const struct scenario *first = c->sides.items[0].s;
    bool alone = strcmp(first->path, c->sides.items[c->sides.count - 1].s->path) == 0;
    return alone && first->answer != NULL ? first : NULL;
}

/* Drops the cases of sweeps that no platform has run: they lie beyond the last point. The sides of
 * one case stand together. */
static void drop_unused_points(struct comparison *c)
{
    size_t kept = 0;
    for (size_t first = 0, end = 0; first < c->sides.count; first = end) {
        const struct scenario *s = c->sides.items[first].s;
        bool is_used = s->sweep.point == 0;
        for (; end < c->sides.count && strcmp(c->sides.items[end].s->name, s->name) == 0; end++) {
            is_used = is_used || c->sides.items[end].runs > 0;
        }
        for (size_t i = first; i < end && is_used; i++) {
            c->sides.items[kept++] = c->sides.items[i];
        }
    }
    c->sides.count = kept;
}

void comparison_finish(struct comparison *c)
{
    drop_unused_points(c);
    add_subjects(c, "");
    for (size_t i = 0; i < c->sides.count; i++) {
        struct side *side = &c->sides.items[i];
        side->label = label_of(c, side);
        for (size_t k = 0; k < side->series.count; k++) {
            struct series *series = &side->series.items[k];
            sort_stable(series->samples.items, series->samples.count, sizeof(struct sample),
                        by_badness, series, c->mem);
        }
        for (size_t group = 0; group < scenario_group_count(side->s); group++) {
            add_subjects(c, scenario_group_name(side->s, group));
        }
        add_subjects(c, scenario_group_name(side->s, GROUP_COMMAND));
    }
    arrange_subjects(c);
}
