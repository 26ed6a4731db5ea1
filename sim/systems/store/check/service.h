/* What the checkers of a store's leaders, quorums and recovery share. */
#ifndef STORE_CHECK_SERVICE_H
#define STORE_CHECK_SERVICE_H

#include "facts/facts.h"

/* service.c */
bool store_has_written(const struct journal *journal, const struct call *call);
/* True if `status` has shown one of these members as a leader at this time. */
bool store_has_leader(const struct journal *journal, uint64_t set, int64_t time_ns);

/* catch_up.c */
void store_check_catch_ups(const struct facts *facts);

#endif
