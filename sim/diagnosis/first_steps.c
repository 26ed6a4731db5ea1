/* Finds the steps at which the interval of a failure begins, or else those nearest to that time. */
#include "base/each.h"
#include "base/macros.h"
#include "scene.h"

/* A step takes effect within this time, and the interval of a metric can begin so much too early.
 */
#define SAME_MOMENT_NS MS_NS
#define COMMANDS_MOST  3 /* of one moment */

/* The times of the faults around the beginning; NEVER_NS: there is no such fault. */
struct near_faults {
    bool is_at_beginning; /* one is, and then the others do not count */
    int64_t in_force_ns;
    int64_t within_ns;
};

bool scene_is_whole_run(const struct scene *scene)
{
    return scene->search == SEARCH_RUN || scene->f->verdict == VERDICT_UNDECIDED ||
           scene->f->verdict == VERDICT_NONDETERMINISTIC;
}

/* False for a step that was skipped. */
static bool is_step(const struct journal *journal, const struct row *row)
{
    return row->time_ns >= journal->zero_ns && strcmp(row->who, "step") == 0 &&
           (row->kind == ROW_PLAIN || row->event != ROW_SAYS_HARMLESS);
}

static bool is_fault(const struct journal *journal, const struct row *row)
{
    return row->event == ROW_SAYS_ACTION && journal->s->steps[row->step].action.kind != ACTION_HEAL;
}

static bool is_at_beginning(const struct scene *scene, const struct row *row)
{
    const struct failure_origin *o = &scene->origin;
    return row->time_ns >= MAX(o->from_ns - SAME_MOMENT_NS, scene->journal->zero_ns) &&
           row->time_ns <= MIN(o->from_ns + SAME_MOMENT_NS, o->to_ns);
}

const struct row *scene_last_step(const struct scene *scene, int64_t time_ns)
{
    for (size_t i = scene->journal->rows.count; i-- > 0;) {
        const struct row *row = &scene->journal->rows.items[i];
        if (row->time_ns <= time_ns && is_step(scene->journal, row)) {
            return row;
        }
    }
    return NULL;
}

static bool is_in_force(const struct journal *journal, const struct fault *fault, int64_t time_ns)
{
    if (fault->from_ns > time_ns || fault->once || !fault_harms(fault)) {
        return false;
    }
    if (fault->to_ns != NEVER_NS) {
        return fault->to_ns >= time_ns;
    }
    /* The journal does not record the end of a fault by a later start, or by the settle phase. */
    if ((fault->effects & (ENDS_PROCESS | PAUSES_MEMBER)) != 0 && fault->victims != 0) {
        const struct oracle_sample *sample = journal_sample_at(journal, time_ns + SAME_MOMENT_NS);
        return sample != NULL && (fault->victims & ~sample->running) != 0;
    }
    return journal->phase <= RUN_TIMELINE || time_ns <= journal->end_ns;
}

static struct near_faults near_faults_of(const struct scene *scene)
{
    const struct failure_origin *o = &scene->origin;
    struct near_faults near = {false, NEVER_NS, NEVER_NS};
    ARRAY_EACH (row, scene->journal->rows) {
        if (is_fault(scene->journal, row)) {
            near.is_at_beginning |= is_at_beginning(scene, row);
            if (near.within_ns == NEVER_NS && row->time_ns > o->from_ns &&
                row->time_ns < o->to_ns) {
                near.within_ns = row->time_ns;
            }
        }
    }
    ARRAY_EACH (fault, scene->journal->faults) {
        if (is_in_force(scene->journal, fault, o->from_ns)) {
            near.in_force_ns = MAX(near.in_force_ns, fault->from_ns);
        }
    }
    return near;
}

/* Returns the last step or command up to the beginning; NULL: there is none. */
static const struct row *last_before(const struct scene *scene)
{
    const struct row *last = NULL;
    ARRAY_EACH (row, scene->journal->rows) {
        if (row->time_ns <= scene->origin.from_ns &&
            (row->op != SIZE_MAX || is_step(scene->journal, row))) {
            last = row;
        }
    }
    return last;
}

struct first_steps scene_first_steps(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    struct first_steps steps = {0};
    if (scene_is_whole_run(scene) && scene->origin.from_ns <= journal->zero_ns) {
        return steps;
    }
    const struct near_faults near = near_faults_of(scene);
    const struct row *last = last_before(scene);
    size_t commands = 0;
    for (size_t i = 0; i < journal->rows.count; i++) {
        const struct row *row = &journal->rows.items[i];
        const bool is_of_phase = row->kind == ROW_PLAIN && strcmp(row->who, "settle") == 0;
        if (is_at_beginning(scene, row)) {
            if (is_step(journal, row) || is_of_phase ||
                (row->op != SIZE_MAX && commands++ < COMMANDS_MOST)) {
                *ARRAY_PUSH(scene->mem, steps) = (struct first_step){i, STEP_AT_BEGINNING};
            }
        } else if (near.is_at_beginning || scene_is_whole_run(scene)) {
            continue;
        } else if (is_fault(journal, row) && row->time_ns == near.in_force_ns) {
            *ARRAY_PUSH(scene->mem, steps) = (struct first_step){i, STEP_IN_FORCE};
        } else if (is_fault(journal, row) && row->time_ns == near.within_ns) {
            *ARRAY_PUSH(scene->mem, steps) = (struct first_step){i, STEP_FIRST_WITHIN};
        } else if (row == last) {
            *ARRAY_PUSH(scene->mem, steps) = (struct first_step){i, STEP_LAST_BEFORE};
        }
    }
    return steps;
}
