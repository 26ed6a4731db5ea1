/* Finds when a failure happened and who caused it. A culprit is named only for something that the
 * run proves it to have done, and that the failure does not say itself. */
#ifndef DIAGNOSIS_ORIGIN_H
#define DIAGNOSIS_ORIGIN_H

#include "base/each.h"
#include "base/macros.h"
#include "journal/past_roles.h"
#include "journal/stalls.h"
#include "rules/table.h"
#include "scene.h"

/* An interval includes an earlier event only if it is within this time of the decisive moment. */
#define CLOSE_NS (700 * MS_NS)

/* An origin while it is derived. It begins as what the checker has set. */
struct inquiry {
    const struct scene *scene;
    const struct journal *journal;
    const struct failure *f;
    struct failure_origin origin;
};

static inline const struct call *inquiry_call(const struct inquiry *q, uint32_t index)
{
    return index != CALL_NONE ? &q->journal->calls.calls.items[index] : NULL;
}

/* origin.c */
const char *inquiry_name(const struct inquiry *q, size_t member);
void inquiry_blame(struct inquiry *q, size_t member, const char *why);

/* origin_raft.c: returns false if no violation of Raft's rules is or precedes the failure. */
bool inquire_raft(struct inquiry *q);

/* origin_states.c */
void inquire_divergence(struct inquiry *q);
void inquire_audit(struct inquiry *q);
/* Returns true if it has blamed a member whose configuration differs from the leader's. */
bool inquire_configurations(struct inquiry *q, const struct journal *then, size_t leader);

/* origin_responses.c */
void inquire_response(struct inquiry *q);

/* stall_messages.c: returns true if the Raft messages in the interval explain a stall. */
bool inquire_messages(struct inquiry *q);

/* stalls.c */
const struct journal *journal_at_failure(const struct scene *scene);
void inquire_stall(struct inquiry *q);

/* origin_instances.c */
void inquire_instance(struct inquiry *q);
/* Blames the member, if an application has failed after a wrong response. Returns the failure of
 * that response, or NULL. The origin has to be complete. */
const struct failure *inquire_wrong_response(struct inquiry *q);

/* origin_leaders.c: for instances of an application that led at the same time. */
void inquire_leaders(struct inquiry *q);

#endif
