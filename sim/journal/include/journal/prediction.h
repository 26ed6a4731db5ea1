/* What the oracle has predicted in a run, and the times from which it did so. Only the checkers of
 * availability write it. */
#ifndef JOURNAL_PREDICTION_H
#define JOURNAL_PREDICTION_H

#include "base/array.h"
#include "oracle/oracle.h"

/* A time in which a quorum ran and was connected, but had no leader that could commit. */
struct election {
    int64_t from_ns;
    int64_t to_ns;    /* INT64_MAX: it has not ended */
    int64_t limit_ns; /* by when it must end; INT64_MAX: faults in force may prevent that */
};

/* What the oracle was given and what it answered. Valid from time_ns until the time of the next
 * sample. Sets of members have bit i for member i. */
struct oracle_sample {
    int64_t time_ns;
    struct oracle_answer answer;
    struct oracle_config newest;
    uint64_t running; /* without paused members */
    uint64_t paused;
    uint64_t stopping; /* they were told to stop, and may still run */
    uint64_t published;
    uint64_t ever_started;
    uint64_t reached;
    uint64_t disk_works;
    member_id_t ids[ORACLE_MEMBERS_MAX];
    uint64_t open[ORACLE_MEMBERS_MAX];
};

struct prediction {
    bool pre_vote; /* true if all members use it */
    struct oracle_timeouts timeouts;
    int64_t bound_ns;       /* see oracle_bound_ns */
    int64_t bound_local_ns; /* see oracle_bound_local_ns */
    /* The answers of oracle_predict, which does not know the leader. */
    struct oracle_track writes;
    struct oracle_track serializable;
    ARRAY(struct oracle_sample) samples;
    /* For each voter: since when the oldest of its healthy quorums has been one; INT64_MAX: it is
     * in none. The time lies in the future while an ended fault may still delay messages. Unlike
     * the other fields, it is kept up to date after the timeline. */
    int64_t healthy_since_ns[ORACLE_MEMBERS_MAX];
    /* `writes` joined with what the present leader and the healthy quorums must do; valid after the
     * timeline */
    struct oracle_track predicted;
    ARRAY(struct election) elections;
};

#endif
