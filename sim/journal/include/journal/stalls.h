/* Finds the call and the sampled stacks that belong to a stall. The function in which a member is
 * stuck becomes a part of the failure's identifier; sim/diagnosis describes the rest. */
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

struct stall_site {
    const struct call *call; /* that got no response in time; may be NULL */
    uint64_t members;        /* that the failure names, and the one that got the call */
    int64_t time_ns;         /* at which their stacks matter */
};

/* False for a stall whose text ends with the output of a program. */
bool failure_is_stall(const struct failure *f);
struct stall_site stall_site_of(const struct journal *journal, const struct failure *f);
/* Returns the sample that is nearest to a time; NULL if none is near enough. */
const struct stack_sample *stack_sample_near(const struct journal *journal, size_t member,
                                             int64_t time_ns);
/* Sets the `cause` of all stalls. To be called after the checkers. */
void stalls_name_causes(struct journal *journal);

#endif
