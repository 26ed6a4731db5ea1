/* Reads and judges histories that other tools have recorded: Jepsen's logs and EDN files of
 * registers, and reports of etcd's robustness tests. It knows neither the simulator nor files.
 *
 *   datum.c, edn.c   JSON and EDN values as trees
 *   search.c         looks for an order of requests that a sequential model accepts
 *   jepsen.c         pairs Jepsen's invocations and completions; register.c is their model
 *   etcd_read.c      reads a report; etcd_model.c is its model, etcd_judge.c prepares the search
 *
 * Everything is allocated from the caller's memory, which the caller frees as a whole. */
#ifndef HISTORY_RECORDED_H
#define HISTORY_RECORDED_H

#include "base/err.h"
#include "base/slice.h"

#define RECORDED_REQUESTS_MAX 2000000
#define RECORDED_STEPS        UINT64_C(100000000)

enum recorded_result {
    RECORDED_LINEARIZABLE,
    RECORDED_VIOLATED,
    RECORDED_WRONG_WATCH, /* the events of a watch contradict the answers, or each other */
    RECORDED_UNDECIDED
};

/* One judgement. The caller sets the first three fields and initialises the buffers. */
struct recorded {
    struct mem *mem;
    uint64_t steps_max;  /* of one search; its memory grows by at most 16 bytes a step */
    const char *initial; /* first value of Jepsen's registers, as EDN; NULL: not given */
    const char *format;  /* in words */
    enum recorded_result result;
    size_t requests;
    size_t unknown; /* requests whose outcome the client has not learnt */
    uint64_t steps;
    struct buf reason;   /* of an error, or of a result other than linearizable */
    struct buf warnings; /* one a line */
};

/* Judges a log or an EDN file of Jepsen. Returns ERR_INVALID with line and cause in `reason`. */
int recorded_jepsen(struct recorded *r, struct slice text) MUST_CHECK;

/* An operations.json or watch.json of a report. */
struct recorded_file {
    const char *name;
    struct slice text;
};

/* Judges a report of etcd's robustness tests. Returns ERR_INVALID with file, line and cause. */
int recorded_etcd(struct recorded *r, const struct recorded_file *files, size_t count) MUST_CHECK;

#endif
