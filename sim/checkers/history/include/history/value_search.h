/* Checks a history by values alone: could a store with one copy have given these answers?
 *
 * Revisions are ignored, so it also checks histories that have none and cannot be misled by wrong
 * ones. It searches for an order of the requests that agrees with real time and in which a map of
 * keys to values gives the same answers (J. Wing and C. Gong, "Testing and verifying concurrent
 * objects", 1993). A state of the search is the set of requests ordered so far with the values that
 * they lead to; it is searched only once (G. Lowe, "Testing for linearizability", 2017). Groups of
 * keys that no request combines are searched separately, since linearizability is a local property.
 * A serializable read may be ordered at any point before its answer.
 *
 * The store starts empty. The result is exact, except that states are compared by 128-bit
 * fingerprints. A search is limited by steps, never by time, so the verdict depends on the history
 * only. */
#ifndef HISTORY_VALUE_SEARCH_H
#define HISTORY_VALUE_SEARCH_H

#include "history/history.h"

struct value_search_limits {
    uint64_t steps; /* maximum number of requests and keys that the search looks at */
    /* maximum number of visited states that are remembered, 16 bytes each; the hash table has up to
     * 4 times as many slots */
    size_t states;
    size_t wants; /* maximum number of keys in the ranges of all reads together, 4 bytes each */
};

struct value_search_limits value_search_limits_default(void);

enum value_search_result {
    VALUE_SEARCH_ACCEPTS,
    VALUE_SEARCH_REJECTS,
    VALUE_SEARCH_UNDECIDED, /* a limit was reached, so the history was neither accepted nor rejected
                             */
};

struct value_search_verdict {
    enum value_search_result result;
    /* why the history was rejected or not decided, with the requests, one a line; "" if accepted */
    char text[1024];
    size_t shown[2]; /* numbers of the requests that `text` names */
    size_t shown_count;
    bool shows_denied_write; /* the first of them had an effect, contrary to its result */
    size_t parts;            /* number of groups of keys that were searched separately */
    uint64_t steps;
    size_t states;
};

void value_search_check(const struct history *history, const struct value_search_limits *limits,
                        struct value_search_verdict *verdict);

#endif
