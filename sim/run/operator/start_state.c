/* Tells the state from which a runbook begins from the faults that are injected while it runs. */
#include "impl.h"

static void keep_down(struct timeline *t, uint64_t members)
{
    t->journal->runbook->start.down |= members;
    for (; members != 0; members &= members - 1) {
        t->members[__builtin_ctzll(members)].view->kept_down = true;
    }
}

void start_state_declare(struct runbook *r)
{
    struct timeline *t = r->timeline;
    t->journal->runbook->start.is_declared = true;
    r->state_faults = t->journal->faults.count;
    for (size_t i = 0; i < t->member_count; i++) {
        keep_down(t, t->members[i].view->running ? 0 : bit(i));
    }
}

/* True if the step has taken members down before the runbook's first change, and no step starts
 * them again. */
static bool makes_state(const struct timeline *t, size_t index)
{
    const struct runbook_record *record = t->journal->runbook;
    const struct step *step = &t->s->steps[index];
    const struct step_state *st = &t->steps[index];
    const enum action_kind kind = step->action.kind;
    if ((kind != ACTION_CRASH && kind != ACTION_STOP && kind != ACTION_POWER_OFF) ||
        step->duration.present || step->action.restart.kind != RESTART_NONE || step->drawn ||
        st->fault == SIZE_MAX || record->start.is_declared) {
        return false;
    }
    for (size_t i = index + 1; i < t->s->step_count; i++) {
        const struct action *later = &t->s->steps[i].action;
        if (later->kind == ACTION_START &&
            (t->journal->steps[i].victims == 0 ||
             (t->journal->steps[i].victims & st->record->victims) != 0)) {
            return false;
        }
    }
    return record->commands.count == 0 || t->journal->faults.items[st->fault].from_ns <=
                                              record->commands.items[0].changes.items[0].time_ns;
}

void start_state_keep(struct runbook *r)
{
    struct timeline *t = r->timeline;
    for (size_t i = 0; i < t->s->step_count; i++) {
        for (uint64_t rest = makes_state(t, i) ? t->journal->steps[i].victims : 0; rest != 0;
             rest &= rest - 1) {
            const struct member *m = &t->members[__builtin_ctzll(rest)];
            if (!m->view->running &&
                m->started_ns <= t->journal->faults.items[t->steps[i].fault].from_ns) {
                keep_down(t, bit(m->index));
            }
        }
    }
}

bool start_state_is_disturbed(const struct runbook *r)
{
    const struct timeline *t = r->timeline;
    size_t harmful = 0;
    size_t of_state = 0;
    for (size_t i = r->state_faults; i < t->journal->faults.count; i++) {
        harmful += fault_harms(&t->journal->faults.items[i]);
    }
    for (size_t i = 0; i < t->s->step_count; i++) {
        of_state += makes_state(t, i) ? t->steps[i].fault_count : 0;
    }
    return harmful > of_state;
}
