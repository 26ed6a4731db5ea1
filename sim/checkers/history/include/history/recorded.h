/* Reads and checks histories that other tools have recorded: Jepsen's histories of registers, and
 * reports of etcd's robustness tests. It knows neither the simulator nor files.
 *
 *   datum.c, edn.c   JSON and EDN values as trees; literals.c says which are equal
 *   search.c         looks for an order of requests that a sequential model accepts
 *   jepsen_read.c    finds Jepsen's events, jepsen.c pairs them; register.c is their model
 *   robustness_read.c      reads a report; robustness_model.c is its model, robustness_check.c
 * prepares the search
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

#define RECORDED_NAMED_MAX 3 /* requests that a reason names as not fitting, and as last writes */

/* A request that the reason of a violation names. */
struct recorded_call {
    int64_t call;
    int64_t end; /* INT64_MAX: its outcome is unknown */
    bool wrong;  /* true: it does not fit; false: it is one of the last writes, the newest first */
    char text[256];
    size_t place_len; /* `text` begins with the place in the file, such as "lines 3 and 4" */
    char why[256];    /* why it does not fit */
};

struct recorded_calls {
    struct recorded_call items[2 * RECORDED_NAMED_MAX];
    size_t count;
};

/* One check. The caller sets the first four fields and initialises the buffers. */
struct recorded {
    struct mem *mem;
    uint64_t steps_max;  /* of one search; its memory grows by at most 16 bytes a step */
    const char *initial; /* first value of Jepsen's registers, as EDN; NULL: not given */
    const char *values;  /* the shape of their values, as in --values; NULL: not given */
    const char *format;  /* in words */
    bool of_jepsen;
    enum recorded_result result;
    size_t requests;
    size_t unknown; /* requests whose outcome the client has not learnt */
    uint64_t steps;
    struct buf reason;           /* of an error, or of a result other than linearizable */
    struct recorded_calls named; /* if no order was found */
    struct buf warnings;         /* one a line */
};

enum recorded_notation {
    NOTATION_REQUESTS,  /* JSON for history_read, or nothing */
    NOTATION_ETCD_PART, /* one file of a report */
    /* The others are Jepsen's. */
    NOTATION_LOG,
    NOTATION_JSON_LOG,
    NOTATION_EDN,
    NOTATION_JSON_EVENTS
};

enum recorded_notation recorded_notation(struct mem *mem, struct slice text);

/* Checks a history of Jepsen. Returns ERR_INVALID with line and cause in `reason`. */
int recorded_jepsen(struct recorded *r, struct slice text) MUST_CHECK;

/* An operations.json or watch.json of a report. */
struct recorded_file {
    const char *name;
    struct slice text;
};

/* Checks a report of etcd's robustness tests. Returns ERR_INVALID with file, line and cause. */
int recorded_etcd(struct recorded *r, const struct recorded_file *files, size_t count) MUST_CHECK;

#endif
