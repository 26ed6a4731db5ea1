/* Looks for an order of requests that agrees with real time and that a sequential model accepts.
 *
 * It is the depth-first search of Wing and Gong with Lowe's memory of visited states, which are
 * compared by 64-bit hashes. Requests with an unknown outcome make that search exponential, so:
 *   - they are tried only where no answered request leads on, and equal ones in the order of calls;
 *   - a state is not searched again with fewer of them left;
 *   - a first search lets each take effect any number of times. It has few states, and if even it
 *     finds no order, there is none. */
#ifndef HISTORY_SEARCH_H
#define HISTORY_SEARCH_H

#include "history/recorded.h"

#define NO_RETURN INT64_MAX

/* The first field of a model's request. */
struct search_op {
    int64_t call;
    int64_t end; /* NO_RETURN: the request may take effect at any time after its call, or never */
    bool read_only;  /* true if the answer shows that it has changed nothing */
    bool overwrites; /* true if it succeeds in every state, and leaves nothing of that state */
    uint64_t effect; /* without an answer: equal for requests that can stand in for each other */
    int64_t rank;    /* of several requests that do not fit, the lowest is named first */
};

struct search_model {
    /* Carries out the request if its answer fits the state. Otherwise changes nothing, appends the
     * reason to `why` unless that is NULL, and returns false. */
    bool (*apply)(struct search_model *model, const struct search_op *op, struct buf *why);
    /* Takes back the last request that was carried out. */
    void (*undo)(struct search_model *model, const struct search_op *op);
    /* Appends the request's place in its file, and its words. Returns where the place ends. */
    size_t (*describe)(const struct search_op *op, struct buf *out);
    uint64_t hash;  /* of the state */
    uint64_t steps; /* a model adds the work of its loops */
};

/* Sets r->result and r->reason, and adds to r->steps. Sorts `ops`. The model ends as it began. */
void search_order(struct recorded *r, struct search_model *model, struct search_op **ops,
                  size_t count);

#endif
