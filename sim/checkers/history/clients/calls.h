/* Lets sim/systems/etcd_api/responses check a history: its requests become the calls that etcd
 * would have got.
 */
#ifndef CLIENTS_CALLS_H
#define CLIENTS_CALLS_H

#include "history/history.h"
#include "responses/responses.h"

struct calls_verdict {
    struct responses_verdict answers; /* its `call` and `witness` are numbers of requests */
    revision_t hidden;                /* was subtracted from the revisions that its texts name */
};

/* `first` is the first revision that a request of the history may have made. If it is above 2,
 * other clients use the store, and may have made any revision. */
void calls_check(const struct history *h, revision_t first, struct calls_verdict *verdict);
/* True if the request has no answer, or one with all its revisions. */
bool op_has_revisions(const struct history_op *op);

#endif
