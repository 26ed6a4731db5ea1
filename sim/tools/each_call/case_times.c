/* Gives each case the same time after its faults.
 *
 * The expectations of a scenario may assume that its random faults have ended by some time. So the
 * faults of a case end by then too: the rest of the timeline moves, by another time in each case.
 * It moves forward only into the time that the scenario has for random faults. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "scenario/tree.h"

#define LISTING_NS     (60 * SEC_NS) /* for the calls of the steady state, and of the recovery */
#define AFTER_FAULT_NS (40 * SEC_NS) /* until the timeline ends */
#define CATCH_UP_NS    (20 * SEC_NS) /* of that, before the expectations of the calm period begin */
#define LATE_CALL_NS   (10 * SEC_NS) /* of that, by which the call may come later than listed */
#define OTHER_SEEDS_NS (20 * SEC_NS) /* the least further time for a call in other seeds */

/* The user's timeline ---------------------------------------------------------------------------*/

struct taking {
    struct late_times late;
    struct mem *mem;
    int64_t calm_ns;  /* times from this one on are late */
    int64_t early_ns; /* the latest of the others */
};

/* Returns the variable for a late time, and NULL for an early one. */
static const char *take_time(struct taking *t, int64_t time_ns)
{
    if (time_ns < t->calm_ns) {
        t->early_ns = MAX(t->early_ns, time_ns);
        return NULL;
    }
    size_t i = 0;
    while (i < t->late.times.count && t->late.times.items[i] != time_ns) {
        i++;
    }
    if (i == t->late.times.count) {
        *ARRAY_PUSH(t->mem, t->late.times) = time_ns;
    }
    return text_printf(t->mem, "time-%zu", i + 1);
}

static void take_point(struct taking *t, struct point *point)
{
    point->variable = point->kind == POINT_ABSOLUTE ? take_time(t, point->offset_ns) : NULL;
}

static const char *take_text(struct taking *t, struct slice text)
{
    int64_t time_ns = 0;
    text = text_trim(text);
    const char *variable = duration_parse(text, &time_ns) == 0 ? take_time(t, time_ns) : NULL;
    return variable != NULL ? text_printf(t->mem, "${%s}", variable)
                            : text_copy_slice(t->mem, text);
}

/* Expectations are written as they stand in the file, so their text changes. */
static void take_interval(struct taking *t, const struct tree *expectation)
{
    for (size_t i = 0; i < expectation->count; i++) {
        struct tree *during = expectation->items[i];
        const struct slice text = slice_str(during->text);
        const ptrdiff_t dots = text_find(text, "..");
        if (strcmp(expectation->keys[i]->text, "during") == 0 && dots >= 0) {
            const char *from = take_text(t, slice_of(text.ptr, (size_t)dots));
            const char *to = take_text(t, slice_from(text, (size_t)dots + 2));
            during->text = text_printf(t->mem, "%s .. %s", from, to);
            during->len = strlen(during->text);
        }
    }
}

/* Returns how much longer than their times the steps take if each waits for as long as it may. */
static int64_t waits_ns(const struct scenario *s)
{
    int64_t sum_ns = 0;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct trigger *trigger = &s->steps[i].trigger;
        sum_ns += trigger->point.kind == POINT_ABSOLUTE ? 0 : trigger->point.offset_ns;
        sum_ns += trigger->within_ns + trigger->delay_ns + s->steps[i].duration.high;
    }
    return sum_ns;
}

static bool has_minimum(struct figure_expects figures)
{
    bool found = false;
    ARRAY_EACH (figure, figures) {
        found |= figure->compare.value > 1 && !scenario_compare(&figure->compare, 1);
    }
    return found;
}

/* The program's own checks can fail or succeed at any time after a fault. */
static bool has_own_checks(const struct app_spec *app)
{
    bool found = app->history;
    for (enum app_check check = 0; check < APP_CHECKS; check++) {
        found |= app->checks[check].count > 0;
    }
    return found;
}

static bool expects_result(const struct end_expect *end)
{
    return has_minimum(end->figures) || end->ops_ok.op != COMPARE_NONE || end->key_count > 0 ||
           end->role_count > 0 || end->voters.op != COMPARE_NONE ||
           end->quorum.op != COMPARE_NONE || end->leader != END_LEADER_UNASKED;
}

/* A step in the calm period may look at what the program has done by then. */
static bool has_late_work(const struct scenario *s)
{
    bool is_late = false;
    for (size_t i = 0; i < s->step_count; i++) {
        is_late |= s->steps[i].trigger.point.variable != NULL;
        if (is_late && s->steps[i].action.kind != ACTION_HEAL) {
            return true;
        }
    }
    return false;
}

/* True if a check may need the whole timeline: a number of calls, say, or the end of some work. */
static bool needs_whole_timeline(const struct call_table *table, const struct scenario *s)
{
    bool found = !scenario_draws_faults(s) || table->has_assertions || has_late_work(s);
    for (size_t i = 0; i < s->app_count; i++) {
        found |= has_own_checks(&s->apps[i]);
    }
    for (size_t i = 0; i < s->end_count; i++) {
        found |= expects_result(&s->ends[i]);
    }
    for (size_t i = 0; i < s->reach_count; i++) {
        found |= !s->reaches[i].may_be_missed;
    }
    for (size_t i = 0; i < s->interval_count; i++) {
        const struct interval_expect *e = &s->intervals[i];
        found |= has_minimum(e->figures) && e->from.offset_ns < s->until_ns - s->plan.calm_ns;
    }
    return found;
}

struct late_times late_times_take(const struct call_table *table, struct scenario *s,
                                  struct mem *mem)
{
    struct taking t = {.mem = mem,
                       .calm_ns = s->until_given ? s->until_ns - s->plan.calm_ns : INT64_MAX};
    for (size_t i = 0; i < s->step_count; i++) {
        struct trigger *trigger = &s->steps[i].trigger;
        if (trigger->kind == TRIGGER_AT || trigger->dated) {
            take_point(&t, &trigger->point);
        }
    }
    for (size_t i = 0; i < s->reach_count; i++) {
        take_point(&t, &s->reaches[i].after);
        take_point(&t, &s->reaches[i].before);
    }
    for (size_t i = 0; i < s->expect_count; i++) {
        take_interval(&t, s->expects[i]);
    }
    for (size_t i = 0; i < s->load_count; i++) {
        t.early_ns = MAX(t.early_ns, MAX(s->loads[i].from_ns, s->loads[i].until_ns));
    }
    const int64_t busy_ns = t.early_ns + waits_ns(s);
    t.late.until_ns = t.late.over_ns = s->until_given ? s->until_ns : busy_ns;
    for (size_t i = 0; i < s->interval_count; i++) {
        const struct point *from = &s->intervals[i].from;
        if (from->kind == POINT_ABSOLUTE && from->offset_ns >= t.calm_ns) {
            t.late.over_ns = MIN(t.late.over_ns, from->offset_ns);
        }
    }
    int64_t first_late_ns = t.late.over_ns;
    ARRAY_EACH (time_ns, t.late.times) {
        first_late_ns = MIN(first_late_ns, *time_ns);
    }
    t.late.least_shift_ns = needs_whole_timeline(table, s) ? 0 : MIN(0, busy_ns - first_late_ns);
    s->until_given = false;
    return t.late;
}

/* The cases -------------------------------------------------------------------------------------*/

static int64_t armed_ns(const struct call_table *table, const struct call_row *row)
{
    return (row->stage >= STAGE_TAKEOVER ? table->outage_at_ns : 0) +
           (row->stage == STAGE_RECOVERY ? table->outage_ns : 0);
}

static int64_t hit_ns(const struct call_case *c)
{
    return call_columns[c->column].group == GROUP_WATCHES ? c->row->watch.time_ns : c->row->time_ns;
}

/* A fault lasts until a lease that it has orphaned expires. A program that exits during its start
 * needs up to twice as long, because its supervisor doubles the waits. */
static int64_t lasts_ns(const struct call_table *table, const struct call_case *c)
{
    const bool is_in_start = c->row != NULL && c->row->stage == STAGE_START;
    return MAX(case_length_ns(table, c), (is_in_start ? 2 : 1) * table->ttl_ns);
}

static int64_t faults_end_ns(const struct call_table *table, const struct call_case *c)
{
    if (c->row == NULL) {
        return table->outage_at_ns + lasts_ns(table, c);
    }
    const bool has_other_seeds = table->campaign->seed_last > table->campaign->seed_first;
    const int64_t slack_ns =
        has_other_seeds ? MAX(OTHER_SEEDS_NS, hit_ns(c) - armed_ns(table, c->row)) : 0;
    const int64_t end_ns = hit_ns(c) + slack_ns + lasts_ns(table, c);
    return c->row->stage >= STAGE_TAKEOVER ? MAX(end_ns, table->outage_at_ns + table->outage_ns)
                                           : end_ns;
}

int64_t case_shift_ns(const struct call_table *table, const struct late_times *late,
                      const struct call_case *c)
{
    if (c->row == NULL && c->script == SCRIPT_NONE) {
        const bool has_outage = c == &table->plain[PLAIN_OUTAGE];
        const int64_t listed_ns =
            LISTING_NS + (has_outage ? table->outage_at_ns + table->outage_ns : 0);
        return MAX(0, listed_ns - late->over_ns);
    }
    const int64_t catch_up_ns = MAX(CATCH_UP_NS, AFTER_FAULT_NS - (late->until_ns - late->over_ns));
    const int64_t over_ns = (faults_end_ns(table, c) + SEC_NS - 1) / SEC_NS * SEC_NS + catch_up_ns;
    return MAX(late->least_shift_ns, over_ns - late->over_ns);
}

/* The limit lets the later steps run, so that a call that does not come is only undecided. */
int64_t case_within_ns(const struct call_table *table, const struct late_times *late,
                       const struct call_case *c)
{
    const int64_t over_ns = late->over_ns + case_shift_ns(table, late, c);
    return over_ns - armed_ns(table, c->row) - case_length_ns(table, c) / SEC_NS * SEC_NS -
           (CATCH_UP_NS - LATE_CALL_NS);
}
