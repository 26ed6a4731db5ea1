/* Checks a history in Quorate's own format by two independent methods, as the answers of a run are
 * checked: by revisions (sim/systems/etcd_api/responses), and by values alone
 * (history/value_search.h).
 *
 * Either method can reject the history. Without all revisions, only the values can accept it. */
#ifndef CLIENTS_CLIENTS_H
#define CLIENTS_CLIENTS_H

#include "history/value_search.h"

enum history_result {
    HISTORY_LINEARIZABLE,
    HISTORY_VIOLATED,
    HISTORY_UNDECIDED /* no request was answered, or the search reached its limit */
};

struct clients_verdict {
    enum history_result result;
    /* The two parts of the broken rule's fingerprint; "" without a violation. */
    char checker[32];
    char rule[32];
    char text[2304]; /* what is wrong with the history, or why it could not be checked */
    size_t shown[2]; /* numbers of the wrong request, and of one that it contradicts */
    size_t shown_count;
    char methods[128]; /* the results of both methods, in one line */
    size_t answered;
    size_t unknown;
    bool has_revisions; /* true if every answer has its revisions */
    /* 2 in a new store; more if other clients have used it before; 0: no answer has a revision */
    revision_t first_revision;
    struct value_search_verdict box;
};

void clients_check(const struct history *history, const struct value_search_limits *limits,
                   struct clients_verdict *verdict);

#endif
