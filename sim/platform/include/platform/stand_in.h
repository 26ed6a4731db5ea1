/* The hand-over from a script to a member, in the simulator.
 *
 * A process of an external program that executes etcd as a server does not run it. It stays as the
 * server's stand-in, while the run starts the real one as a member: it passes signals on, and gets
 * the log and the exit code. */
#ifndef PLATFORM_STAND_IN_H
#define PLATFORM_STAND_IN_H

#include "platform/platform.h"

struct server_exec {
    uint32_t process;
    uint32_t user;     /* its ID, on a machine that has users */
    struct slice text; /* the arguments, then NAME=VALUE of each variable; each ends in NUL */
    size_t arg_count;
    const char *directory;
    const char *path;         /* of the executed file, without links */
    const char *other_binary; /* a real file with its content; NULL: it is the server under test */
    bool wants_log;           /* false: its stderr is that of the task */
};

/* For task_start.stand_in. The first two are called while the program has its turn, so they must
 * not end a process. Their arguments are valid until they return. */
struct stand_in {
    struct task *task; /* task_start sets it */
    void (*executed)(struct stand_in *stand_in, const struct server_exec *exec);
    /* SIGNAL_KILL stands for any end of the process. */
    void (*signaled)(struct stand_in *stand_in, uint32_t process, enum task_signal signal);
    /* The task has ended with all of its processes. Its own `ended` follows. */
    void (*ended)(struct stand_in *stand_in);
};

/* Has the stand-in write to its stderr. Like the next, this does nothing if it has ended. */
void task_stand_in_log(struct task *task, uint32_t process, struct slice text);
/* Has it exit after those writes. A negative code is a signal. */
void task_stand_in_exit(struct task *task, uint32_t process, int code);

#endif
