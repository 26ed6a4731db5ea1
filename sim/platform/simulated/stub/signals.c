/* The signals of the program. A thread gets one when it next leaves the stub, so never at an
 * instruction that real time has chosen. */
#include "thread.h"

#define RED_ZONE       128
#define DIRECTION_FLAG 0x400
/* Signals that do nothing by default. Those of terminals, which would stop the process, are among
 * them. */
#define HARMLESS                                                                             \
    (SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGURG) | SIGNAL_BIT(SIGWINCH) | SIGNAL_BIT(SIGCONT) | \
     SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU))

#define HANDLER_DEFAULT 0
#define HANDLER_IGNORE  1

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

static volatile bool is_writing_frame;

static bool is_ignored(const struct process *process, int signal)
{
    uint64_t handler = process->heritage.actions[signal].handler;
    return handler == HANDLER_IGNORE ||
           (handler == HANDLER_DEFAULT && (SIGNAL_BIT(signal) & HARMLESS) != 0);
}

/* Returns the first thread that awaits the signal or does not block it; NULL if there is none. */
static struct thread *receiver(const struct process *process, int signal)
{
    for (struct thread *thread = threads; thread < threads_end; thread++) {
        if (thread->state != THREAD_FREE && thread->process == process &&
            (thread->blocked & ~thread->awaited & SIGNAL_BIT(signal)) == 0) {
            return thread;
        }
    }
    return NULL;
}

/* `thread` is NULL if all threads block the signal. */
static void send(struct process *process, struct thread *thread, int signal, struct origin origin)
{
    uint64_t bit = SIGNAL_BIT(signal);
    if (signal == SIGSTOP || signal == SIGCONT) {
        process_set_stopped(process, signal == SIGSTOP);
    }
    bool is_blocked = thread == NULL || (thread->blocked & bit) != 0;
    if (signal == SIGSTOP || (!is_blocked && is_ignored(process, signal))) {
        return;
    }
    if (!is_blocked && process->heritage.actions[signal].handler == HANDLER_DEFAULT) {
        process_end(process, -signal);
        return;
    }
    process->origins[signal] = origin;
    *(thread != NULL ? &thread->pending : &process->pending) |= bit;
    if (thread != NULL && thread->state == THREAD_WAITS &&
        (!is_blocked || (thread->awaited & bit) != 0)) {
        thread->state = THREAD_READY;
    }
}

void signal_send(struct thread *thread, int signal)
{
    send(thread->process, thread, signal, (struct origin){SI_TKILL, current->process->id, 0});
}

void signal_send_process(struct process *process, int signal, struct origin origin)
{
    if (process->state == PROCESS_RUNS) {
        send(process, receiver(process, signal), signal, origin);
    }
}

void signals_forget_handlers(struct process *process)
{
    for (struct action *action = process->heritage.actions;
         action <= process->heritage.actions + SIGNALS; action++) {
        *action = (struct action){.handler = action->handler == HANDLER_IGNORE};
    }
}

void signal_block_during_call(const uint64_t *blocked)
{
    if (blocked != NULL && !current->has_blocked_before) {
        current->blocked_before = current->blocked;
        current->blocked = *blocked & ~UNBLOCKABLE;
        current->has_blocked_before = true;
    }
}

void signal_describe(siginfo_t *info, int signal, struct origin origin)
{
    memset(info, 0, sizeof(*info));
    info->si_signo = signal;
    info->si_code = origin.code;
    info->si_pid = (pid_t)origin.sender;
    info->si_uid = origin.sender != 0 ? USER : 0;
    info->si_value.sival_ptr = (void *)origin.status; /* si_status is its lower half */
}

static bool is_on_signal_stack(void)
{
    return (uint64_t)current->registers[REG_RSP] - current->signal_stack <
           current->signal_stack_size;
}

void signal_get_stack(stack_t *stack)
{
    stack->ss_sp = (void *)current->signal_stack;
    stack->ss_size = current->signal_stack_size;
    stack->ss_flags = is_on_signal_stack() ? SS_ONSTACK : 0;
    stack->ss_flags |= current->signal_stack_size == 0 ? SS_DISABLE : 0;
}

/* Returns the frame; NULL if there is no handler, so that the process has ended. */
static struct frame *enter_handler(int signal, struct origin origin)
{
    struct action *action = &current->process->heritage.actions[signal];
    greg_t *registers = current->registers;
    if (action->handler <= HANDLER_IGNORE || (current->blocked & SIGNAL_BIT(signal)) != 0) {
        process_end(current->process, -signal);
        return NULL;
    }
    uint64_t top = (uint64_t)registers[REG_RSP] - RED_ZONE;
    if ((action->flags & SA_ONSTACK) && current->signal_stack_size > 0 && !is_on_signal_stack()) {
        top = current->signal_stack + current->signal_stack_size;
    }
    uint64_t vectors = (top - XSAVE_BYTES) & ~UINT64_C(63);
    struct frame *frame = (struct frame *)(((vectors - sizeof(*frame)) & ~UINT64_C(15)) - 8);
    is_writing_frame = true;
    memset(frame, 0, sizeof(*frame));
    frame->machine.fpregs = memcpy((void *)vectors, current->vectors, XSAVE_BYTES);
    is_writing_frame = false;
    memcpy(frame->machine.gregs, registers, sizeof(current->registers));
    signal_get_stack(&frame->stack);
    frame->restorer = action->restorer;
    frame->blocked = current->has_blocked_before ? current->blocked_before : current->blocked;
    signal_describe(&frame->info, signal, origin);
    registers[REG_RSP] = (greg_t)frame;
    registers[REG_RIP] = (greg_t)action->handler;
    registers[REG_RDI] = signal;
    registers[REG_RSI] = (greg_t)&frame->info;
    registers[REG_RDX] = (greg_t)&frame->flags;
    registers[REG_RAX] = 0;
    registers[REG_EFL] &= ~DIRECTION_FLAG;
    current->blocked |= action->blocked | ((action->flags & SA_NODEFER) ? 0 : SIGNAL_BIT(signal));
    if ((action->flags & SA_RESETHAND) != 0) {
        action->handler = HANDLER_DEFAULT;
    }
    hash_add((uint64_t)signal);
    return frame;
}

long signal_return(void)
{
    const struct frame *frame = (const struct frame *)(current->registers[REG_RSP] - 8);
    memcpy(current->vectors, frame->machine.fpregs, XSAVE_BYTES);
    memcpy(current->registers, frame->machine.gregs, sizeof(current->registers));
    current->blocked = frame->blocked & ~UNBLOCKABLE;
    return 0;
}

static void take(int signal)
{
    uint64_t bit = SIGNAL_BIT(signal);
    *((current->pending & bit) != 0 ? &current->pending : &current->process->pending) &= ~bit;
}

int signal_next(void)
{
    for (;;) {
        uint64_t pending = (current->pending | current->process->pending) & ~current->blocked;
        int signal = __builtin_ffsll((long long)pending);
        if (signal == 0 || !is_ignored(current->process, signal)) {
            return signal;
        }
        take(signal);
    }
}

void signal_deliver(void)
{
    int signal = signal_next();
    if (signal != 0) {
        take(signal);
        enter_handler(signal, current->process->origins[signal]);
    } else if (current->has_blocked_before) {
        current->blocked = current->blocked_before;
    }
    current->has_blocked_before = false;
}

void signal_fault(int signal, int code, void *address)
{
    SHARED->clock_ns += CALL_NS;
    struct frame *frame = enter_handler(signal, (struct origin){.code = code});
    if (frame != NULL) {
        frame->info.si_addr = address;
    }
}

bool signal_check_frame(void)
{
    bool was_writing = is_writing_frame;
    is_writing_frame = false;
    if (was_writing) {
        process_end(current->process, -SIGSEGV);
    }
    return was_writing;
}

bool signal_restarts(void)
{
    return (current->process->heritage.actions[signal_next()].flags & SA_RESTART) != 0;
}
