/* The frames of the program's signal handlers. */
#include "impl.h"

#define DIRECTION_FLAG 0x400

/* What Linux puts on the stack of a handler. From `flags` on it is a ucontext_t. */
struct frame {
    uint64_t restorer;
    uint64_t flags;
    uint64_t link;
    stack_t stack;
    mcontext_t machine;
    uint64_t blocked;
    siginfo_t info;
};

void frame_enter(uint64_t top, const struct action *action, const struct frame_fields *fields)
{
    greg_t *registers = current->registers;
    uint64_t vectors = (top - VECTOR_BYTES) & ~UINT64_C(63);
    struct frame *frame = (struct frame *)(((vectors - sizeof(*frame)) & ~UINT64_C(15)) - 8);
    memset(frame, 0, sizeof(*frame));
    frame->machine.fpregs = memcpy((void *)vectors, current->vectors, VECTOR_BYTES);
    memcpy(frame->machine.gregs, registers, sizeof(current->registers));
    memcpy(&frame->stack, &fields->stack, sizeof(frame->stack));
    memcpy(&frame->info, &fields->info, sizeof(frame->info));
    frame->restorer = action->restorer;
    frame->blocked = fields->blocked;
    registers[REG_RSP] = (greg_t)frame;
    registers[REG_RIP] = (greg_t)action->handler;
    registers[REG_RDI] = fields->info.si_signo;
    registers[REG_RSI] = (greg_t)&frame->info;
    registers[REG_RDX] = (greg_t)&frame->flags;
    registers[REG_RAX] = 0;
    registers[REG_EFL] &= ~DIRECTION_FLAG;
}

void frame_leave(struct frame_fields *fields)
{
    const struct frame *frame = (const struct frame *)(current->registers[REG_RSP] - 8);
    memcpy(current->vectors, frame->machine.fpregs, VECTOR_BYTES);
    memcpy(current->registers, frame->machine.gregs, sizeof(current->registers));
    fields->stack = frame->stack;
    fields->blocked = frame->blocked;
}
