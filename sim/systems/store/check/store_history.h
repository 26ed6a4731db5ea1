/* The requests of a store, as its checkers share them. */
#ifndef STORE_CHECK_STORE_HISTORY_H
#define STORE_CHECK_STORE_HISTORY_H

#include "history/history.h"
#include "journal/journal.h"
#include "rules/table.h"

struct store_history {
    struct journal *journal;
    struct history *history;          /* with the times of the timeline */
    ARRAY(const struct call *) calls; /* of its requests */
};

/* True if the request with this number is one of the reads of all keys after the faults. */
static inline bool is_final_read(const struct store_history *h, size_t number)
{
    return h->calls.items[number]->route->client->source == SOURCE_AUDIT;
}

/* requests.c */
/* Returns the requests so far. The caller frees `history`. */
struct store_history store_history_of(struct journal *journal);
/* Fails the run for the request `wrong`, which contradicts `earlier`. */
struct failure *store_history_fail(struct store_history *h, enum rule_name rule, const char *what,
                                   const char *details, size_t earlier, size_t wrong);

/* lost_writes.c: returns the number of keys that have lost a write. */
size_t check_final_reads(struct store_history *h);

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
