/* The threads of the program, and the parts of the stub that run and stop them. A thread that does
 * not run is only its saved registers. */
#ifndef STUB_THREAD_H
#define STUB_THREAD_H

#include <signal.h>
#include <time.h>
#include <ucontext.h>

#include "base/duration.h"
#include "stub.h"

#define THREADS_MAX 1024
#define REGISTERS   (REG_EFL + 1)
#define XSAVE_BYTES 2688 /* for x87, SSE, AVX and AVX-512 */
#define TRAP_FLAG   0x100

enum thread_state {
    THREAD_FREE,
    THREAD_READY,
    THREAD_WAITS, /* for its deadline, a futex, a descriptor or a signal */
    THREAD_ASKS   /* waits for an answer of the supervisor */
};

struct thread {
    enum thread_state state;
    uint32_t id;
    /* The system call in which it waits. That is tried again whenever the thread is woken. */
    bool in_call;
    bool again;      /* the call was tried before */
    bool wants_io;   /* any change of a file wakes the thread */
    bool is_monitor; /* see wait_as_monitor */
    int64_t deadline_ns;
    uint32_t *futex; /* NULL: it waits for none, or was woken */
    uint32_t futex_bits;
    uint64_t futex_ticket; /* the thread with the least one is woken first */
    long (*finish)(const long *args, const struct stub_message *answer);
    /* Since its last other call: how often it has yielded, and was found in one cycle again. */
    uint32_t yields;
    uint32_t cycles;
    uint64_t cycle_place; /* 0: it was found in none */
    uint32_t *clear_id;
    /* Sets of signals; signal n is bit n - 1. */
    uint64_t blocked;
    uint64_t pending;
    uint64_t signal_stack;
    uint64_t signal_stack_size; /* 0: it has none */
    uint64_t fs;
    greg_t registers[REGISTERS];
    _Alignas(64) uint8_t vectors[XSAVE_BYTES];
};

/* threads.c */
extern struct thread threads[THREADS_MAX];
extern struct thread *threads_end; /* all threads from here on are free */
extern struct thread *current;
void threads_start(uint64_t entry, uint64_t stack);
/* Returns the thread with this ID; NULL if there is none. */
struct thread *thread_find(long id);
long threads_call(long number, const long *args);

/* futex.c */
long futex_wake(const uint32_t *word, long most, uint32_t bits);
long futex_call(long number, const long *args);

/* scheduler.c */
/* Runs the next thread. With `preempt` it is another one than `current`, if one is ready. */
_Noreturn void schedule(bool preempt);
/* Sets the deadline of the present call, unless that was tried before. Negative: it has none. */
void wait_limit(int64_t timeout_ns);
/* Returns `result` if the deadline has come; otherwise CALL_BLOCKS. */
long wait_until_limit(long result);
/* Like wait_until_limit, and a change of any file has the call tried again. */
long wait_for_files(long result);
/* Like wait_until_limit, for the sleeps of Go's monitor thread. These last longer than asked, above
 * all in an idle process: each costs a turn, and the monitor rarely finds anything to do. */
long wait_as_monitor(long result);
/* Reports that a file may have become ready. */
void file_changed(struct file *file);
/* Returns a number from 0 to below - 1, from the stream that decides the order of threads. */
uint64_t schedule_draw(uint64_t below);

/* calls.c */
/* Tries the system call of `current`, for the first time or again. */
void call_try(void);
/* Gives `current` the answer for which it waits. */
void call_answer(const struct stub_message *answer);
/* Ends the present call after an access to bad memory; returns false if there is no such call. */
bool call_fault(void);

/* mail.c */
/* Ends the turn, and returns at the start of the next one. */
void mail_end_turn(int64_t wake_ns);
/* Carries out the messages in the inbox that are left. */
void mail_receive(void);
/* True if the turn has to end, so that the next call finds room in the outbox. */
bool mail_is_full(void);
_Noreturn void stub_end(enum stub_state state, long code);

/* signals.c */
/* Sends a signal to a thread; NULL: to the process. */
void signal_send(struct thread *thread, int signal);
/* Has `current` continue in the handler of a pending signal, if there is one. */
void signal_deliver(void);
/* Likewise for a signal that its last instruction has caused. */
void signal_fault(int signal, int code, void *address);
/* Called after an access to bad memory. If that was the stack of a handler, the process ends. */
void signal_check_frame(void);
/* True if the handler of the next signal of `current` was set with SA_RESTART. */
bool signal_restarts(void);
long signals_call(long number, const long *args);

/* clocks.c */
/* Returns a time of the program in nanoseconds, at most STUB_NEVER; -1 if it is malformed. */
int64_t clock_ns_of(const struct timespec *time);
int64_t clock_now_ns(long clock);
long clocks_call(long number, const long *args);

/* traps.c */
void traps_install(bool has_fsgsbase);
_Noreturn void trap_resume(struct thread *thread);

/* cycles.c */
/* The handler of the timer that looks for threads without calls. */
void cycle_tick(int signal, siginfo_t *info, void *context);
/* Looks at one single step. Returns true if the thread is in an endless loop and has to stop here.
 */
bool cycle_step(ucontext_t *context);
/* Lets `current`, which was stopped in a cycle, sleep, so that other threads can end the loop. */
void cycle_suspend(void);
/* Stops looking, because the thread has entered the stub. */
void cycle_forget(void);

static inline bool is_in_stub(uint64_t address)
{
    return address >= STUB_AT && address < STUB_END;
}

#endif
