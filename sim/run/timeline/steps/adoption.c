/* A step has no effect until its trigger is due, or begins to count from an earlier step. One that
 * hits a call has none until a call passes that it names. Exceptions are the steps for which a run
 * prepares from its start: two scenarios must agree in those. */
#include "timeline/adoption.h"

#include "apps/apps_impl.h"
#include "base/each.h"
#include "base/macros.h"
#include "calls/calls_impl.h"
#include "scenario/command.h"
#include "scenario/difference.h"
#include "steps_impl.h"

/* Loops over the indexes at which the two scenarios have different steps. */
#define DIFFERENT_STEPS(i, a, b)                                          \
    for (size_t i = scenario_next_different_step(a, b, 0); i != SIZE_MAX; \
         i = scenario_next_different_step(a, b, i + 1))

/* Until when two scenarios are the same run -----------------------------------------------------*/

static int64_t or_never(int64_t time_ns)
{
    return time_ns != NEVER_NS ? time_ns : INT64_MAX;
}

static bool asks_for_call(const struct predicate *p)
{
    return p != NULL && (p->op == PRED_CALL || asks_for_call(p->a) || asks_for_call(p->b));
}

/* True if the step can change a run long before it fires: by a machine, a certificate, a flag or a
 * failpoint that the run sets up for it, or by random numbers that it takes. */
static bool acts_in_advance(const struct timeline *t, const struct step *step)
{
    const struct action *a = &step->action;
    if (step->trigger.kind == TRIGGER_EVERY || step->expect.logs.count > 0 ||
        (t->call_traps == NULL && asks_for_call(step->trigger.when)) || a->ctl.host != NULL ||
        a->address != NULL || a->program != NULL || a->flags.count > 0 || a->dir == DIR_FOREIGN) {
        return true;
    }
    switch (a->kind) {
    case ACTION_WAIT:
    case ACTION_CTL:
    case ACTION_START:
    case ACTION_STOP:
    case ACTION_CRASH:
    case ACTION_POWER_OFF:
    case ACTION_PAUSE:
    case ACTION_PARTITION:
    case ACTION_HEAL:
    case ACTION_LINK:
    case ACTION_EXIT:
    case ACTION_DISK:
    case ACTION_CLOCK:
    case ACTION_CPU:
    case ACTION_CTL_VIA:
    case ACTION_CALL: return false;
    default: return true;
    }
}

/* Returns when the step with this index is due, or begins to wait for its time or condition. */
static int64_t triggered_ns(const struct timeline *t, const struct trigger *trigger, size_t index)
{
    const struct journal *journal = t->journal;
    const bool follows_previous = trigger->kind == TRIGGER_WHEN && !trigger->dated;
    if (follows_previous ? index == 0 : trigger->point.kind == POINT_ABSOLUTE) {
        return journal->zero_ns + (follows_previous ? 0 : trigger->point.offset_ns);
    }
    const size_t earlier = follows_previous ? index - 1 : trigger->point.step;
    if (earlier >= t->s->step_count) {
        return INT64_MAX;
    }
    const struct step_record *record = &journal->steps[earlier];
    if (follows_previous && t->s->steps[earlier].action.kind != ACTION_CALL) {
        return MIN(or_never(record->fired_ns), or_never(record->finished_ns));
    }
    const bool follows_end = !follows_previous && trigger->point.kind == POINT_STEP_END;
    return or_never(follows_end ? record->ended_ns : record->finished_ns);
}

/* A line or a call that one condition names makes the run look at all that are being watched. */
static int64_t first_watch_ns(const struct timeline *t)
{
    int64_t first_ns = INT64_MAX;
    for (size_t i = 0; i < t->s->step_count; i++) {
        first_ns = MIN(first_ns, or_never(t->steps[i].watched_ns));
    }
    return first_ns;
}

/* Returns when the step, if the scenario has one with this index, has its first effect. */
static int64_t first_effect_ns(const struct timeline *t, const struct scenario *s, size_t index)
{
    if (index >= s->step_count) {
        return INT64_MAX;
    }
    const struct step *step = &s->steps[index];
    if (acts_in_advance(t, step)) {
        return 0;
    }
    const int64_t due_ns = triggered_ns(t, &step->trigger, index);
    return step->trigger.when != NULL ? MIN(due_ns, first_watch_ns(t)) : due_ns;
}

/* True if both have a step with this index that is armed in the same way, and waits for a call. */
static bool are_armed_together(const struct scenario *a, const struct scenario *b, size_t index)
{
    if (index >= MIN(a->step_count, b->step_count)) {
        return false;
    }
    const struct step *one = &a->steps[index];
    const struct step *two = &b->steps[index];
    return one->action.kind == ACTION_CALL && two->action.kind == ACTION_CALL &&
           triggers_fire_together(&one->trigger, &two->trigger) &&
           (one->action.call.within_ns == 0) == (two->action.call.within_ns == 0);
}

static int64_t step_shared_ns(const struct timeline *t, const struct scenario *other, size_t index)
{
    const struct scenario *given = t->journal->given;
    if (!are_armed_together(given, other, index)) {
        return MIN(first_effect_ns(t, given, index), first_effect_ns(t, other, index));
    }
    const struct step_record *record = &t->journal->steps[index];
    if (record->firings == 0) {
        return INT64_MAX;
    }
    const int64_t own_ns = call_step_idle_ns(t, &given->steps[index].action.call, record->fired_ns);
    const int64_t its_ns = call_step_idle_ns(t, &other->steps[index].action.call, record->fired_ns);
    return MIN(MIN(own_ns, its_ns), or_never(record->finished_ns));
}

/* Whether an instance is started again during its start depends on the time that is left. */
static int64_t supervision_shared_ns(const struct timeline *t, const struct scenario *other)
{
    const struct scenario *own = t->s;
    uint64_t differing = 0;
    for (size_t i = 0; i < own->app_count; i++) {
        const bool restarts = own->apps[i].restarts_during_start;
        if (restarts != other->apps[i].restarts_during_start ||
            (restarts && own->until_ns != other->until_ns)) {
            differing |= app_instances(&own->apps[i]);
        }
    }
    ARRAY_EACH (event, t->journal->instance_events) {
        if (event->state == INSTANCE_DOWN && (instance_bit(event->instance) & differing) != 0) {
            return event->time_ns;
        }
    }
    return INT64_MAX;
}

static int64_t point_ns(const struct timeline *t, const struct point *point)
{
    const bool is_known = point->kind == POINT_ABSOLUTE || point->step < t->s->step_count;
    return is_known ? or_never(journal_point_ns(t->journal, point)) : INT64_MAX;
}

static int64_t points_shared_ns(const struct timeline *t, const struct point *a,
                                const struct point *b)
{
    return points_are_equal(a, b) ? INT64_MAX : MIN(point_ns(t, a), point_ns(t, b));
}

/* A canary takes its pace from the intervals of expectations. */
static int64_t canary_shared_ns(const struct timeline *t, const struct scenario *other)
{
    const struct scenario *own = t->s;
    int64_t shared_ns = INT64_MAX;
    for (size_t i = 0; t->canaries != NULL && i < MIN(own->interval_count, other->interval_count);
         i++) {
        const struct interval_expect *one = &own->intervals[i];
        const struct interval_expect *two = &other->intervals[i];
        shared_ns = MIN(shared_ns, points_shared_ns(t, &one->from, &two->from));
        shared_ns = MIN(shared_ns, points_shared_ns(t, &one->to, &two->to));
    }
    return shared_ns;
}

static bool has_call_step(const struct scenario *s)
{
    bool found = false;
    for (size_t i = 0; i < s->step_count; i++) {
        found |= s->steps[i].action.kind == ACTION_CALL;
    }
    return found;
}

/* A recording has a nemesis too, but that picks no faults. */
static bool may_add_steps(const struct journal *journal)
{
    const struct scenario *s = journal->given;
    return scenario_draws_faults(s) || s->plan.restart.mean_ns != 0 || s->control ||
           journal->options.console != NULL;
}

/* Random faults and a timeline without `until` depend on all steps. */
int64_t timeline_shared_ns(const struct timeline *t, const struct scenario *other)
{
    const struct journal *journal = t->journal;
    const struct scenario *given = journal->given;
    if (may_add_steps(journal) || !given->until_given || !other->until_given ||
        other->step_count > t->step_room || has_call_step(given) != has_call_step(other) ||
        !scenario_has_same_setup(given, other)) {
        return 0;
    }
    const int64_t end_ns = journal->zero_ns + MIN(given->until_ns, other->until_ns);
    int64_t shared_ns = MIN(end_ns - START_WATCH_NS - 1, supervision_shared_ns(t, other));
    shared_ns = MIN(shared_ns, canary_shared_ns(t, other));
    DIFFERENT_STEPS (i, given, other) {
        shared_ns = MIN(shared_ns, step_shared_ns(t, other, i));
    }
    return MAX(shared_ns, 0);
}

/* Becoming the other scenario -------------------------------------------------------------------*/

void timeline_prepare_adoption(struct timeline *t, struct scenario *own)
{
    struct step *steps = mem_zalloc(t->mem, t->step_room + 1, sizeof(steps[0]));
    for (size_t i = 0; i < own->step_count; i++) {
        steps[i] = own->steps[i];
        t->journal->steps[i].expect = &steps[i].expect;
    }
    own->steps = steps;
}

static void remove_step(struct timeline *t, size_t index)
{
    engine_cancel(t->engine, &t->steps[index].trigger);
    call_conditions_remove(t, t->s->steps[index].trigger.when);
    printed_forget(t, t->s->steps[index].trigger.when);
    t->steps_left--;
}

void timeline_adopt(struct timeline *t, struct scenario *own, const struct scenario *other,
                    const struct step *steps)
{
    const struct scenario *given = t->journal->given;
    own->step_count = other->step_count;
    DIFFERENT_STEPS (i, given, other) {
        if (are_armed_together(given, other, i)) {
            own->steps[i] = steps[i];
            call_step_renew(t, i);
            continue;
        }
        if (i < given->step_count) {
            remove_step(t, i);
        }
        if (i < other->step_count) {
            own->steps[i] = steps[i];
            step_init(t, i);
            step_schedule(t, i);
        }
    }
    t->asks_disks = predicates_ask_disks(t);
    for (size_t i = 0; i < own->app_count; i++) {
        own->apps[i].restarts_during_start = other->apps[i].restarts_during_start;
        own->apps[i].has_final_outage = other->apps[i].has_final_outage;
    }
    own->expects = other->expects;
    own->intervals = other->intervals;
    own->ends = other->ends;
    own->until_ns = other->until_ns;
    t->journal->until_ns = t->journal->zero_ns + own->until_ns;
}
