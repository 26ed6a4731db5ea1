/* Runs the common start of several simulated runs once, and forks each of them from there.
 *
 * A checkpoint is a child process that has run up to a time and waits. So it sees the caller's
 * memory as it was at its creation; anything newer has to be in a request. A checkpoint only saves
 * time: whenever it fails, the caller does the run from the beginning and gets the same result. */
#ifndef RUNNER_CHECKPOINT_H
#define RUNNER_CHECKPOINT_H

#include "runner/runner.h"

struct checkpoint_options {
    const struct scenario *s;
    struct run_options run; /* without a sink or progress */
    int64_t at_ns;          /* the runs are the same before this time of the timeline */
    /* These are called in a fork: the first at the checkpoint, to make it the requested run, and
     * the second when that has finished. */
    void (*adapt)(struct run *run, struct slice request, void *data);
    void (*report)(struct run *run, struct slice request, void *data, struct buf *response);
    void *data;
    /* In place of `adapt`: returns a new run, of any scenario. That begins at its start, but its
     * unmodified members do not repeat the work of the checkpoint's. If one of them is started in
     * the same way, and gets another input before at_ns, the request is refused. */
    struct run *(*create)(struct slice request, void *data);
    /* Called at the checkpoint. After false, the request is refused, and the checkpoint waits for
     * the next one. NULL: it accepts all. */
    bool (*accepts)(const struct run *run, struct slice request, void *data);
    /* It fails if a fork would take longer than the run up to it, except with QUORATE_NO_FORK=0. */
    bool has_to_pay;
};

/* Zero-initialised, it is closed. */
struct checkpoint {
    bool is_open;
    int pid; /* 0: it cannot fork */
    int fd;
    int owner;      /* the process that has opened it; its children may send requests too */
    int64_t cpu_ns; /* that checkpoints_cpu_ns has counted */
    /* The caller may raise this. With the next request, the checkpoint then calls `adapt` on its
     * own run, and advances to this time before it forks. */
    int64_t at_ns;
};

/* No other run may be in progress in this process. With QUORATE_NO_FORK=1, it never forks. */
void checkpoint_open(struct checkpoint *checkpoint, const struct checkpoint_options *options);
/* Forks a run, and appends its response. Returns false if the caller has to do the run itself. */
bool checkpoint_fork(struct checkpoint *checkpoint, struct slice request, struct buf *response);
/* The two halves of checkpoint_fork. Between them, checkpoint->fd becomes readable. */
bool checkpoint_send(struct checkpoint *checkpoint, struct slice request);
bool checkpoint_receive(struct checkpoint *checkpoint, struct buf *response);
void checkpoint_close(struct checkpoint *checkpoint);
/* Returns the CPU time that open checkpoints have used for this process. They are still running, so
 * getrusage does not count it. */
int64_t checkpoints_cpu_ns(void);

/* Returns the time of the timeline before which this run, which may have finished, is also the run
 * of the other scenario with the same seed; negative if they may differ from the start. */
int64_t run_shared_ns(const struct run *run, const struct scenario *other);
/* For `accepts`: true if the scenarios differ only in what has had no effect yet. */
bool run_can_adopt(const struct run *run, const struct scenario *other);

/* For `adapt`. */
/* Makes it the run of a scenario that run_can_adopt accepts, which must outlive the run. */
void run_adopt(struct run *run, const struct scenario *other);
/* Makes it the run of another seed of its group, at the scenario's `checkpoint`. */
void run_adopt_seed(struct run *run, uint64_t seed);
/* Makes it the run of another case, which differs only in `nth` of scenario_swept_step. If that
 * step has fired already, the fork fails. */
void run_adopt_case(struct run *run, const struct scenario *other);
/* Likewise for another cell of a runbook's table; see runbook_adopt_fault. */
void run_adopt_runbook_case(struct run *run, const struct scenario *other);

#endif
