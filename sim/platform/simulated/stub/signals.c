/* The signals of the program. A thread gets one when it next leaves the stub, so never at an
 * instruction that real time has chosen. */
#include "thread.h"

#define SIGNALS        64
#define BIT(signal)    (UINT64_C(1) << ((signal)-1))
#define RED_ZONE       128
#define DIRECTION_FLAG 0x400
#define UNBLOCKABLE    (BIT(SIGKILL) | BIT(SIGSTOP))
/* Signals that do nothing by default. Those that would stop the process are among them. */
#define HARMLESS                                                                               \
    (BIT(SIGCHLD) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGCONT) | BIT(SIGSTOP) | BIT(SIGTSTP) | \
     BIT(SIGTTIN) | BIT(SIGTTOU))

#define HANDLER_DEFAULT 0
#define HANDLER_IGNORE  1

/* As rt_sigaction takes it. */
struct action {
    uint64_t handler;
    uint64_t flags;
    uint64_t restorer;
    uint64_t blocked;
};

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

static struct action actions[SIGNALS + 1];
static volatile bool is_writing_frame;

static bool is_ignored(int signal)
{
    uint64_t handler = actions[signal].handler;
    return handler == HANDLER_IGNORE || (handler == HANDLER_DEFAULT && (BIT(signal) & HARMLESS));
}

/* Returns the first thread that does not block the signal, or else the first one. */
static struct thread *receiver(int signal)
{
    struct thread *first = NULL;
    for (struct thread *thread = threads; thread < threads_end; thread++) {
        if (thread->state != THREAD_FREE && (thread->blocked & BIT(signal)) == 0) {
            return thread;
        }
        first = first == NULL && thread->state != THREAD_FREE ? thread : first;
    }
    return first;
}

void signal_send(struct thread *thread, int signal)
{
    thread = thread != NULL ? thread : receiver(signal);
    if (thread == NULL || is_ignored(signal)) {
        return;
    }
    bool is_blocked = (thread->blocked & BIT(signal)) != 0;
    if (!is_blocked && actions[signal].handler == HANDLER_DEFAULT) {
        stub_end(STUB_EXITED, -signal);
    }
    thread->pending |= BIT(signal);
    if (thread->state == THREAD_WAITS && !is_blocked) {
        thread->state = THREAD_READY;
    }
}

static bool is_on_signal_stack(void)
{
    return (uint64_t)current->registers[REG_RSP] - current->signal_stack <
           current->signal_stack_size;
}

/* Sets each field alone, so that no padding of the stub reaches the program. */
static void get_signal_stack(stack_t *stack)
{
    stack->ss_sp = (void *)current->signal_stack;
    stack->ss_size = current->signal_stack_size;
    stack->ss_flags = is_on_signal_stack() ? SS_ONSTACK : 0;
    stack->ss_flags |= current->signal_stack_size == 0 ? SS_DISABLE : 0;
}

/* Returns the frame, in which the caller completes `info`. */
static struct frame *enter_handler(int signal, int code)
{
    struct action *action = &actions[signal];
    greg_t *registers = current->registers;
    if (action->handler <= HANDLER_IGNORE) {
        stub_end(STUB_EXITED, -signal);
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
    get_signal_stack(&frame->stack);
    frame->restorer = action->restorer;
    frame->blocked = current->blocked;
    frame->info.si_signo = signal;
    frame->info.si_code = code;
    registers[REG_RSP] = (greg_t)frame;
    registers[REG_RIP] = (greg_t)action->handler;
    registers[REG_RDI] = signal;
    registers[REG_RSI] = (greg_t)&frame->info;
    registers[REG_RDX] = (greg_t)&frame->flags;
    registers[REG_RAX] = 0;
    registers[REG_EFL] &= ~DIRECTION_FLAG;
    current->blocked |= action->blocked | ((action->flags & SA_NODEFER) ? 0 : BIT(signal));
    if ((action->flags & SA_RESETHAND) != 0) {
        action->handler = HANDLER_DEFAULT;
    }
    hash_add((uint64_t)signal);
    return frame;
}

static long leave_handler(void)
{
    const struct frame *frame = (const struct frame *)(current->registers[REG_RSP] - 8);
    memcpy(current->vectors, frame->machine.fpregs, XSAVE_BYTES);
    memcpy(current->registers, frame->machine.gregs, sizeof(current->registers));
    current->blocked = frame->blocked & ~UNBLOCKABLE;
    return 0;
}

static int next_signal(void)
{
    return __builtin_ffsll((long long)(current->pending & ~current->blocked));
}

void signal_deliver(void)
{
    int signal = next_signal();
    if (signal == 0) {
        return;
    }
    current->pending &= ~BIT(signal);
    if (!is_ignored(signal)) {
        struct frame *frame = enter_handler(signal, SI_TKILL);
        frame->info.si_pid = PID;
        frame->info.si_uid = USER;
    }
}

void signal_fault(int signal, int code, void *address)
{
    if ((current->blocked & BIT(signal)) != 0) {
        stub_end(STUB_EXITED, -signal);
    }
    SHARED->clock_ns += CALL_NS;
    enter_handler(signal, code)->info.si_addr = address;
}

void signal_check_frame(void)
{
    if (is_writing_frame) {
        stub_end(STUB_EXITED, -SIGSEGV);
    }
}

bool signal_restarts(void)
{
    return (actions[next_signal()].flags & SA_RESTART) != 0;
}

static long set_action(int signal, const struct action *action, struct action *old)
{
    if (signal < 1 || signal > SIGNALS || (action != NULL && (BIT(signal) & UNBLOCKABLE) != 0)) {
        return -EINVAL;
    }
    const struct action before = actions[signal];
    if (action != NULL) {
        actions[signal] = *action;
        actions[signal].blocked &= ~UNBLOCKABLE;
    }
    if (old != NULL) {
        *old = before;
    }
    return 0;
}

static long set_blocked(int how, const uint64_t *set, uint64_t *old)
{
    uint64_t before = current->blocked;
    if (set != NULL) {
        switch (how) {
        case SIG_BLOCK: current->blocked |= *set; break;
        case SIG_UNBLOCK: current->blocked &= ~*set; break;
        case SIG_SETMASK: current->blocked = *set; break;
        default: return -EINVAL;
        }
        current->blocked &= ~UNBLOCKABLE;
    }
    if (old != NULL) {
        *old = before;
    }
    return 0;
}

static long set_signal_stack(const stack_t *stack, stack_t *old)
{
    uint64_t start = current->signal_stack;
    uint64_t size = current->signal_stack_size;
    if (stack != NULL) {
        bool disable = (stack->ss_flags & SS_DISABLE) != 0;
        start = disable ? 0 : (uint64_t)stack->ss_sp;
        size = disable ? 0 : stack->ss_size;
    }
    if (old != NULL) {
        get_signal_stack(old);
    }
    current->signal_stack = start;
    current->signal_stack_size = size;
    return 0;
}

/* A `thread` of 0 stands for the process. */
static long kill_thread(int process, int thread, int signal)
{
    if (signal < 0 || signal > SIGNALS) {
        return -EINVAL;
    }
    if ((process != PID && process != 0) || (thread != 0 && thread_find(thread) == NULL)) {
        return -ESRCH;
    }
    if (signal != 0) {
        signal_send(thread_find(thread), signal);
    }
    return 0;
}

long signals_call(long number, const long *args)
{
    switch (number) {
    case SYS_rt_sigaction: return set_action((int)args[0], (void *)args[1], (void *)args[2]);
    case SYS_rt_sigprocmask: return set_blocked((int)args[0], (void *)args[1], (void *)args[2]);
    case SYS_rt_sigpending: *(uint64_t *)args[0] = current->pending; return 0;
    case SYS_rt_sigreturn: return leave_handler();
    case SYS_sigaltstack: return set_signal_stack((void *)args[0], (void *)args[1]);
    case SYS_kill: return kill_thread((int)args[0], 0, (int)args[1]);
    case SYS_tkill: return kill_thread(PID, (int)args[0], (int)args[1]);
    case SYS_tgkill: return kill_thread((int)args[0], (int)args[1], (int)args[2]);
    case SYS_pause: return CALL_BLOCKS;
    default: return CALL_UNKNOWN;
    }
}
