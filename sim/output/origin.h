/* Finds when a failure happened and who caused it. A culprit is named only for something that the
 * run shows it to have done; otherwise the origin says why there is no single one. */
#ifndef OUTPUT_ORIGIN_H
#define OUTPUT_ORIGIN_H

#include "base/each.h"
#include "base/macros.h"
#include "failure.h"
#include "journal/past_roles.h"
#include "journal/stalls.h"
#include "rules/table.h"

/* An origin while it is derived. It begins as what the checker has set. */
struct inquiry {
    const struct scene *scene;
    const struct journal *journal;
    const struct failure *f;
    struct failure_origin origin;
};

/* origin.c */
const char *inquiry_text(const struct inquiry *q, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Returns a time of the timeline, such as "2.004s". */
const char *inquiry_time(const struct inquiry *q, int64_t time_ns);
const char *inquiry_name(const struct inquiry *q, size_t member);
void inquiry_blame(struct inquiry *q, size_t member, const char *why);
/* Returns when the member last replaced its state before this time, by an exit or by a snapshot of
 * the leader, and sets `words` to "its restart" or the like. NEVER_NS: not since the warm-up. */
int64_t inquiry_last_reload(const struct inquiry *q, size_t member, int64_t time_ns,
                            const char **words);

/* origin_raft.c: returns false if no violation of Raft's rules is or precedes the failure. */
bool inquire_raft(struct inquiry *q);

/* origin_responses.c */
void inquire_divergence(struct inquiry *q);
void inquire_response(struct inquiry *q);
void inquire_audit(struct inquiry *q);

/* origin_stalls.c */
void inquire_stall(struct inquiry *q);

/* origin_leaders.c: for instances of an application that led at the same time. */
void inquire_leaders(struct inquiry *q);

#endif
