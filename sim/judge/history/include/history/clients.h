/* Judges the clients' histories at the end of a run: linearizability by two independent methods,
 * serializable reads, and that no write took effect twice.
 *
 * If the witness (history.h) accepts a history and the black box (box.h) rejects it, one of them is
 * wrong; the run fails. If the witness rejects it, that is a violation, and the black box adds
 * whether the values alone show it. If the history has no revisions, or the witness had to guess,
 * the black box decides. The result is "undecided" if neither can tell. */
#ifndef HISTORY_CLIENTS_H
#define HISTORY_CLIENTS_H

#include "history/box.h"
#include "history/history.h"

struct clients_verdict {
    enum history_result result;
    /* group of the broken rule: "linearizability", "serializable-reads" or "client"; "" without a
     * violation */
    const char *checker;
    /* the broken rule: one of history_check; "twice" (client); "future-read" or "backwards"
     * (serializable-reads); "no-order" or "methods-disagree" (linearizability); "" without a
     * violation */
    const char *rule;
    char text[2304]; /* what is wrong with the history, or why it could not be judged */
    size_t shown[2]; /* numbers of the requests that `text` names */
    size_t shown_count;
    char methods[128]; /* the results of both methods, in one line */
    bool witnessed;    /* true if every answer has its revisions */
    struct history_verdict witness;
    struct box_verdict box;
};

void clients_check(const struct history *history, const struct box_limits *limits,
                   struct clients_verdict *verdict);

#endif
