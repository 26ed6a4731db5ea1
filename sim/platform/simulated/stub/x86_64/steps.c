/* Single steps, by the CPU's trap flag. */
#include "impl.h"

bool steps_take(ucontext_t *context)
{
    context->uc_mcontext.gregs[REG_EFL] |= TRAP_FLAG;
    return true;
}

void steps_end(ucontext_t *context)
{
    context->uc_mcontext.gregs[REG_EFL] &= ~TRAP_FLAG;
}

bool steps_note_trap(int signal, const siginfo_t *info, ucontext_t *context)
{
    (void)context;
    return signal == SIGTRAP && info->si_code == TRAP_TRACE;
}
