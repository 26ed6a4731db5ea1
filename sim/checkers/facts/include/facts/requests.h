/* What checkers need to know about a request. */
#ifndef FACTS_REQUESTS_H
#define FACTS_REQUESTS_H

#include "journal/journal.h"

/* Returns the request or command to which a call belongs, or NULL. */
const struct op *op_of_call(const struct journal *journal, const struct call *call);

/* Returns the index of the member that got the call; SIZE_MAX: none did. */
size_t member_of(const struct journal *journal, const struct call *call);
/* Returns the ID that a removal, update, promotion, transfer or revocation names. */
member_id_t target_of(const struct journal *journal, const struct call *call);
/* Returns the text with which the call has failed or was given up; it lives as long as the run. */
struct slice error_of(struct journal *journal, const struct call *call);

/* Returns the 5 of "etcd 3.5.30", for the process that a member had at this time; 0: it is no etcd.
 */
uint64_t etcd_minor_of(const struct journal *journal, size_t member, int64_t time_ns);

static inline bool is_change(enum call_method method)
{
    return method >= METHOD_MEMBER_ADD && method <= METHOD_MEMBER_PROMOTE &&
           method != METHOD_MEMBER_LIST;
}

/* True if a command ended at its own timeout before an answer was due. */
static inline bool gave_up_early(const struct op *op, int64_t limit_ns)
{
    return op->gave_up && op->return_ns - op->call_ns < limit_ns - limit_ns / 100;
}

#endif
