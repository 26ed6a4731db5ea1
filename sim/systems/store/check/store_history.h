/* The requests of a store, as its checkers share them. */
#ifndef STORE_CHECK_STORE_HISTORY_H
#define STORE_CHECK_STORE_HISTORY_H

#include "history/history.h"
#include "journal/journal.h"

struct store_history {
    struct journal *journal;
    struct history *history;          /* with the times of the timeline */
    ARRAY(const struct call *) calls; /* of its requests */
};

enum anomaly_kind {
    ANOMALY_NONE,
    ANOMALY_OF_MEMBER,  /* one member, or its driver, has acted wrongly */
    ANOMALY_OF_CLUSTER, /* the cluster has lost a write, or the run does not show who is wrong */
};

/* Why the requests of a key are not linearizable. The numbers are those of requests. */
struct anomaly {
    enum anomaly_kind kind;
    size_t wrong;   /* the first whose response made the history impossible */
    size_t earlier; /* which it contradicts */
    const char *text;
    struct failure_origin origin;
};

/* anomaly.c: finds none unless each value of the key was written only once. */
struct anomaly find_anomaly(const struct store_history *h, struct slice key);

#endif
