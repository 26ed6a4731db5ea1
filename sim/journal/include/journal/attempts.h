/* Sorts the requests of `load` and `probe` by their group and kind. The groups of `probe` follow
 * those of `load`, as in scenario/figure.h. */
#ifndef JOURNAL_ATTEMPTS_H
#define JOURNAL_ATTEMPTS_H

#include "journal/journal.h"
#include "workloads/table.h"

/* Returns the number of slots. Slot N has the group N / LOAD_OPS and the kind N % LOAD_OPS. */
size_t attempt_slot_count(const struct journal *journal);
/* Returns SIZE_MAX unless a client of `load` or `probe` has sent the request. */
size_t attempt_slot(const struct journal *journal, const struct op *op);
/* False for a compare-and-swap that has not swapped, because it has only read. */
bool attempt_has_succeeded(const struct op *op, size_t slot);
/* True if the scenario allows that no request of the group is served, or its clients give up before
 * any cluster could respond. */
bool attempts_may_fail(const struct journal *journal, size_t group);

/* True if the request was served, or has failed only in some of its calls. */
static inline bool op_got_service(const struct op *op)
{
    return op->return_ns != NEVER_NS && (op->outcome == LOAD_OK || op->partial_result != NULL);
}

#endif
