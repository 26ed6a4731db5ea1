/* Tells for each stall which call got no response from which member, and where the members waited
 * if their stacks were sampled. */
#ifndef JOURNAL_STALLS_H
#define JOURNAL_STALLS_H

#include "base/duration.h"
#include "journal/journal.h"

/* A call that has waited so long gets its member sampled, at most once in that time. */
#define SLOW_CALL_NS SEC_NS
/* The last rank of a stack sample: its goroutine waits for a leader or a quorum. */
#define STALL_RANK_WAITS_FOR_RAFT 100

/* Returns the member to which the call was sent, as a set; 0 if its endpoint is no member. */
uint64_t call_member_set(const struct journal *journal, const struct call *call);
/* True if the call was sent, and has waited long without any response. */
bool call_is_slow(const struct call *call);
/* Completes the texts of all stalls. To be called after the checkers. */
void stalls_explain(struct journal *journal);

#endif
