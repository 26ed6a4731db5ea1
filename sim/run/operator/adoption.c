/* Lets a run become another cell of a runbook's table. A step that waits for a command has no
 * effect until that command is reached, so all cells are the same run until then. */
#include "impl.h"

#define FAULT_STEPS_MAX 2

/* Returns the index of the first step of the fault; SIZE_MAX: there is none, or it is too late. */
static size_t pending_fault(const struct timeline *t, const struct scenario *s)
{
    for (size_t i = s->step_count; i-- > 0 && s->step_count - i <= FAULT_STEPS_MAX;) {
        const struct step *step = &s->steps[i];
        if (step->action.kind == ACTION_RUNBOOK) {
            const bool is_pending =
                step->trigger.kind == TRIGGER_AT && step->trigger.point.offset_ns == 0 &&
                step->action.runbook.command > t->journal->runbook->reached_ns.count;
            return is_pending ? i : SIZE_MAX;
        }
        if (step->trigger.kind != TRIGGER_AFTER || step->trigger.point.step + 1 != i) {
            break;
        }
    }
    return SIZE_MAX;
}

bool runbook_adopt_fault(struct timeline *t, struct scenario *own, const struct scenario *other)
{
    const size_t first = pending_fault(t, own);
    if (first == SIZE_MAX || first != pending_fault(t, other) || t->journal->draws) {
        return false;
    }
    struct step *steps = mem_zalloc(t->mem, other->step_count, sizeof(steps[0]));
    for (size_t i = 0; i < other->step_count; i++) {
        steps[i] = i < first ? own->steps[i] : other->steps[i];
    }
    t->steps_left -= own->step_count - (first + 1);
    own->steps = steps;
    own->step_count = other->step_count;
    for (size_t i = first + 1; i < own->step_count; i++) {
        step_init(t, i); /* steps_make leaves room for one more */
    }
    return true;
}
