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
    ANOMALY_OF_MEMBER, /* one member, or its driver, has acted wrongly */
    ANOMALY_LOSS,      /* the cluster has lost the write `earlier` */
};

/* Why the requests of a key are not linearizable. The numbers are those of requests. */
struct anomaly {
    enum anomaly_kind kind;
    size_t wrong;   /* the first whose response made the history impossible */
    size_t earlier; /* which it contradicts */
    const char *text;
    struct failure_origin origin;
};

/* losses.c: returns the origin of the loss of an acknowledged write that this read lacks. `kept_ns`
 * is the first response to a later write that was not lost; INT64_MAX: none is known. */
struct failure_origin origin_of_store_loss(struct journal *journal, const struct call *write,
                                           const struct call *read, int64_t kept_ns);

/* anomaly.c: finds none unless each value of the key was written only once. */
struct anomaly find_anomaly(const struct store_history *h, struct slice key);

#endif
