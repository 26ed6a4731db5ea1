/* Internals of the supervisor. Its code runs in turns of the node, where the tripwire forbids the
 * real machine: real system calls stand between turn_enter(NULL) and turn_leave. */
#ifndef NATIVE_IMPL_H
#define NATIVE_IMPL_H

#include <sys/types.h>

#include "base/array.h"
#include "base/list.h"
#include "native/native.h"
#include "stub/protocol.h"

struct native_program {
    struct mem *mem;
    char *path;
    struct native_options options;
    uint64_t points[STUB_POINTS_MAX];
    uint32_t point_count;
    char **inputs;
    size_t input_count;
    size_t input_cap;
    uint64_t connections; /* number of connections so far */
};

/* The real process in which a stub runs. */
struct child {
    pid_t pid; /* 0: there is none */
    struct stub_shared *shared;
    int core; /* the processor to which it is bound; -1: none */
};

/* The supervisor of one process. It lies in the node's memory, env->mem, which is freed as a whole
 * when the process ends. */
struct native {
    struct env *env;
    struct node *node;
    struct native_program *program;
    struct child child;
    struct env_timer timer;
    struct buf inbox;   /* messages for the next turn */
    struct buf line[3]; /* for the trace: the unfinished line of each enum env_output */
    struct sockets *sockets;
    struct files *files;
};

/* turns.c */
/* Appends a message with zeroed `args` for the stub, which gets a turn soon. The caller fills in
 * these and the payload before it posts another one. */
struct stub_message *native_post(struct native *native, uint32_t kind, size_t len);
/* Posts the answer for the thread that has sent a request. */
struct stub_message *native_answer(struct native *native, uint32_t thread, int64_t result,
                                   size_t len);

/* The file system. */
/* Called in the first turn, before the stub starts. */
void native_files_start(struct native *native);
/* Receives a message of a kind from STUB_FILES on, which is valid until the function returns. */
void native_files_receive(struct native *native, const struct stub_message *message);
/* Called outside of turns when the process has ended, to release what is not in env->mem. */
void native_files_drop(struct native *native);

#endif
