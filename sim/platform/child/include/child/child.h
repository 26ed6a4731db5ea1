/* Child processes that never outlive the runner.
 *
 * Each child has a supervisor: a forked copy of the runner, in a process group of its own, that
 * adopts every descendant of the child. It reports the child's end over a socket. When that socket
 * closes, as it also does after SIGKILL of the runner, it kills all descendants. If the supervisor
 * itself is killed, the kernel kills the child. The runner needs no signal handler. */
#ifndef CHILD_CHILD_H
#define CHILD_CHILD_H

#include <sys/types.h>
#include <uv.h>

#include "base/err.h"
#include "base/slice.h"
#include "child/roles.h"

struct child;

struct child_options {
    const char *const *args; /* ends with NULL; args[0] is looked up in PATH */
    /* "NAME=VALUE", ends with NULL. They are added to the runner's variables, of which those that
     * begin with `hidden` (NULL: none) are left out. */
    const char *const *vars;
    const char *hidden;
    const char *dir; /* working directory; NULL: that of the runner */
    /* Descriptors of the namespaces that the child enters; 0: it stays in those of the runner. */
    int user_namespace;
    int network_namespace;
    /* Called in the child before it executes the program. Returns a descriptor for
     * child_take_descriptor, or a negative errno. May be NULL. */
    int (*prepare)(void);
    /* a descriptor that the supervisor keeps open until all descendants have ended; 0: none */
    int held;
    void (*output)(void *data, struct slice text); /* standard output and standard error */
    /* Called after all output, when no descendant is left and the child is freed. `code` is the
     * exit code, or minus the number of the signal. */
    void (*ended)(void *data, int code, int64_t cpu_ns);
    /* After child_stop: gets such a code for the child, and for each process that child/roles.h
     * names. */
    void (*stopped)(void *data, enum program_role role, int code);
    void *data;
};

/* Returns 0 or a negative errno. A program that cannot be executed says so and ends with 127. */
int child_start(uv_loop_t *loop, const struct child_options *options,
                struct child **out) MUST_CHECK;
pid_t child_pid(const struct child *child);
/* Returns the descriptor of `prepare`, which the caller has to close; -1: there is none. */
int child_take_descriptor(struct child *child);
/* Sends the signal to the child's process group. */
void child_signal(const struct child *child, int signal);
/* Sends it to every descendant, also to those in other groups. */
void child_signal_all(const struct child *child, int signal);
/* Sends SIGTERM to the processes of a command line. The child has then ended when all these have.
 * With `main_only`, a second call sends it to the other processes; see child/roles.h. */
void child_stop(const struct child *child, bool main_only);
/* True if the child or a descendant has the socket. */
bool child_has_socket(const struct child *child, uint32_t inode);
/* Waits at most this long for the end of the child. Calls no callback. */
void child_wait_for_end(const struct child *child, int64_t limit_ns);
/* Kills the child and calls `ended` before it returns. */
void child_kill(struct child *child);

/* Runs a program for at most limit_ns, and appends what it prints. Returns its exit code. The
 * first three arguments are as in child_options. */
int child_run(const char *const *args, const char *const *vars, const char *hidden,
              int64_t limit_ns, struct buf *output);
/* Likewise, but kills the program once `output` is longer than bytes_max. */
int child_capture(const char *const *args, const char *const *vars, int64_t limit_ns,
                  size_t bytes_max, struct buf *output);
/* For forked copies of the runner: leaves its process group, and closes all descriptors but these.
 */
void child_detach(const int *kept, size_t count);

#endif
