/* The disk of a machine, as its server sees it in fsync and fdatasync.
 *
 * A seccomp filter passes these calls to the runner, which answers them: at once, late, with an
 * error, or not at all. They never reach the real disk, so its speed does not influence a run. This
 * needs Linux 5.0 and no privilege, and works for static programs, too. */
#ifndef PROCESSES_SYNCS_H
#define PROCESSES_SYNCS_H

#include <uv.h>

#include "base/rng.h"
#include "durable.h"
#include "fault/fault.h"

struct sync_call {
    uint64_t id;
    char path[48]; /* of the descriptor, in /proc */
    int64_t due_ns;
};

struct sync_fault {
    uint32_t number;
    struct disk_fault fault;
};

struct sync_listener;

/* Initialise it with zeros and the fields down to `trapped`. */
struct syncs {
    struct mem *mem;
    const char *dir;
    struct durable *durable; /* NULL: the power never fails, so nothing is copied */
    struct rng rng;
    int64_t usual_max_ns; /* longest time of a sync without faults */
    /* Called instead of answering the sync that syncs_trap has named. */
    void (*trapped)(struct syncs *syncs);
    uint64_t count;  /* of answered syncs */
    uint64_t failed; /* how many of them got an error */
    int err;         /* negative errno of the last copy that failed; 0: none */
    struct sync_listener *listener;
    ARRAY(struct sync_call) calls;
    ARRAY(struct sync_fault) faults;
    uint32_t last_number;
    uint64_t trap_left;
    const char *trap_file;
};

/* Installs the filter in the calling process. Returns the descriptor for syncs_attach, or a
 * negative errno. */
int syncs_intercept(void);
/* Returns 0 if this system allows the filter, else a negative errno. */
int syncs_available(void);

/* Answers the syncs of a process from now on. syncs_detach closes the descriptor. */
void syncs_attach(struct syncs *syncs, uv_loop_t *loop, int descriptor);
void syncs_detach(struct syncs *syncs);

/* Begins a fault of kind SLOW, STALL, or FAIL of syncs, and returns its number. */
uint32_t syncs_fault_add(struct syncs *syncs, const struct disk_fault *fault);
/* Ends the fault with this number; 0: all. */
void syncs_fault_end(struct syncs *syncs, uint32_t number);
bool syncs_has_fault(const struct syncs *syncs, enum disk_fault_kind kind);
/* Names the n-th sync from now of a file whose path contains `file` (NULL: any); n = 0: none. */
void syncs_trap(struct syncs *syncs, uint64_t n, const char *file);

#endif
