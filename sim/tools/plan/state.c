#include "impl.h"

char state_letter(const struct plan_state *state, size_t member)
{
    static const char letters[][4] = {"---", "mlL", "wwW", "uvV"};
    return letters[state->role[member]][state->process[member]];
}

void state_step(struct plan_state *state, struct plan_step step)
{
    uint8_t *role = &state->role[step.member];
    uint8_t *process = &state->process[step.member];
    switch (step.verb) {
    case PLAN_ADD:
    case PLAN_ADD_LEARNER:
    case PLAN_ADD_AUTO:
        *role = step.verb == PLAN_ADD        ? PLAN_VOTER
                : step.verb == PLAN_ADD_AUTO ? PLAN_WAITING
                                             : PLAN_LEARNER;
        *process = PLAN_UNSTARTED;
        break;
    case PLAN_START:
        *role = *role == PLAN_WAITING ? PLAN_VOTER : *role;
        *process = PLAN_UP;
        break;
    case PLAN_PROMOTE: *role = PLAN_VOTER; break;
    case PLAN_REMOVE:
        *role = PLAN_ABSENT;
        *process = PLAN_DOWN;
        break;
    case PLAN_DIE: *process = PLAN_DOWN; break;
    case PLAN_VERBS: break;
    }
}

bool state_adds(struct plan_step step)
{
    return step.verb == PLAN_ADD || step.verb == PLAN_ADD_LEARNER || step.verb == PLAN_ADD_AUTO;
}

enum plan_verb state_addition(const struct plan_state *state, size_t member)
{
    switch (state->role[member]) {
    case PLAN_LEARNER: return PLAN_ADD_LEARNER;
    case PLAN_WAITING: return PLAN_ADD_AUTO;
    default: return PLAN_ADD;
    }
}

const char *state_option(enum plan_verb verb)
{
    return verb == PLAN_ADD_LEARNER ? "--learner" : verb == PLAN_ADD_AUTO ? "--auto-promote" : "";
}
