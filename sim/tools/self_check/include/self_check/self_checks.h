/* The checks of `quorate self-check`. Each makes a short run, repeats it in another process, and
 * looks for proof that the run has used the part of the simulator that the check is about. */
#ifndef SELF_CHECK_SELF_CHECKS_H
#define SELF_CHECK_SELF_CHECKS_H

#include "scenario/target.h"

/* From the best to the worst. */
enum check_status {
    CHECK_REPEATS,
    CHECK_NOT_RUN,
    CHECK_FAILED,
    CHECK_DIFFERS
};

enum check_proof {
    PROOF_WRITES,     /* requests have succeeded */
    PROOF_MESSAGES,   /* Raft messages were read from the members' connections */
    PROOF_POINTS,     /* the run is another one without preemption points */
    PROOF_FAILPOINTS, /* failpoints have fired */
    PROOF_PROCESSES,  /* an application's child process has printed etcd's response */
    PROOF_FORK        /* the run was forked from a checkpoint */
};

struct self_check {
    const char *name;
    const char *scenario; /* the keys after its version and name */
    bool needs_etcd;
    enum check_proof proof;
    const char *proof_text; /* what check_result.seen counts */
};

extern const struct self_check self_checks[];
extern const size_t self_check_count;

struct check_result {
    enum check_status status;
    uint64_t trace_hash;
    uint64_t seen;
    struct buf why; /* lines about any other status than CHECK_REPEATS */
};

/* Runs a check with one seed. `etcd` is simulated; it may be NULL
 * if the check does not need it. The caller initialises result->why. */
void self_check_run(const struct self_check *check, const struct target *etcd, uint64_t seed,
                    struct check_result *result);

#endif
