/* Where the checker looks for the causes of etcd's known bugs; responses/known.h describes the
 * method. The functions named known_… return true only if the effect of the bug is allowed. They
 * return false at once for other servers. */
#ifndef RESPONSES_BUG_CANDIDATES_H
#define RESPONSES_BUG_CANDIDATES_H

#include "journal/incident.h"
#include "rules/bugs.h"
#include "verifier.h"

/* known.c */
/* To be called with the evidence for a bug in the process that a member had at this time. Returns
 * true if its effect is allowed; otherwise notes it as a suspect for the next failures. */
bool verifier_allows(struct verifier *a, enum bug_name bug, size_t member, int64_t time_ns,
                     const char *evidence, ...) __attribute__((format(printf, 5, 6)));
/* Called by verifier_fail for the failure with this number: 0 is the first, 1 is further[0]. */
void suspects_note_failure(struct verifier *a, size_t number);
/* Returns the index of the member that got the call; NO_MEMBER: it is not known. */
size_t verifier_member(const struct verifier *a, const struct exchange *x);
/* Returns N if that member ran etcd 3.N when it got the call; otherwise 0. */
unsigned verifier_etcd_minor(const struct verifier *a, const struct exchange *x);
#define NO_MEMBER (SIZE_MAX - 1)
/* These return words in scratch memory. */
const char *verifier_member_name(struct verifier *a, size_t member);
const char *verifier_seconds(struct verifier *a, int64_t time_ns);

/* known_watches.c */
struct watcher;
/* True if the watch is to ignore a notification. `asked` is the time of the request for progress
 * that it answers, or CALL_NONE. */
bool known_progress(struct verifier *a, const struct watcher *w, int64_t revision, uint32_t asked);
/* True if the watch is to ignore the event. It may also move the start of the watch to it. */
bool known_stray_event(struct verifier *a, struct watcher *w, const Mvccpb__Event *event);
/* True if the watch may have been created at this time although its user may not read its range. */
bool known_open_range(struct verifier *a, const struct watcher *w, uint32_t order);
/* True if the watch may be canceled for a compaction of revisions that it has already got. */
bool known_needless_cancellation(struct verifier *a, const struct watcher *w, int64_t compacted);
/* True if an empty response at this time may have ended the watch. */
bool known_silent_end(struct verifier *a, const struct watcher *w, uint32_t order);
bool known_missed_deletion(struct verifier *a, const struct watcher *w,
                           const struct model_version *change);
bool known_skipped_history(struct verifier *a, const struct watcher *w, int64_t revision);
/* True if the watch may have skipped everything from this revision up to its present response. */
bool known_gap(struct verifier *a, const struct watcher *w, int64_t revision);
bool known_missing_prev_kv(struct verifier *a, const struct watcher *w, const Mvccpb__Event *event);

/* known_calls.c */
struct grant;
struct lease;
/* True if the call may have the response of an etcd with this bug. `fact` says what is special
 * about its request. An etcd of unknown version may have any such bug. */
bool known_old_response(struct verifier *a, const struct exchange *x, enum bug_name bug,
                        const char *fact);
/* True if a LeaseTimeToLive may describe an earlier state of its lease. */
bool known_stale_lease(struct verifier *a, const struct exchange *x);
/* True if a linearizable read of an old revision may be checked as a serializable one. */
bool known_stale_read(struct verifier *a, const struct exchange *x);
/* True if the response of this step does not show the leases of its keys. */
bool known_omitted_leases(struct verifier *a, const struct exchange *x,
                          const Etcdserverpb__RequestOp *op, const void *result);
/* True if the gRPC proxy may have taken this header from the range of a transaction. */
bool known_cached_range(struct verifier *a, const struct exchange *x,
                        const Etcdserverpb__ResponseHeader *header);
/* Lowers the time before which the grant cannot expire, if a bug can end it earlier. */
void known_early_end(struct verifier *a, const struct lease *lease, struct grant *grant);
/* True if the expired lease may still wait at this time for its leader's next attempt to revoke it.
 * `ending_ns` is how long a leader may need to end a lease that is due. */
bool known_dropped_expiry(struct verifier *a, const struct grant *grant, int64_t id,
                          int64_t time_ns, int64_t ending_ns);
/* True if the call may have renewed the grant during the span, although that had ended. */
bool known_late_renewal(struct verifier *a, const struct exchange *x, const struct grant *grant,
                        struct span span);
/* True if a Lock or Campaign may win after it has waited and lost its key. */
bool known_lost_key(struct verifier *a, const struct exchange *x, struct slice key,
                    int64_t revision);
/* Returns the alarm during which a member may have applied the request; NULL: there is none. */
const struct incident *verifier_alarm_during(struct verifier *a, const struct exchange *x);
/* True if the request may have been carried out as if its user were root. */
bool known_unchecked(struct verifier *a, const struct exchange *x);
/* True if only some members may have applied this change of users or roles, by this time. */
bool known_auth_differs(struct verifier *a, const struct exchange *change, int64_t time_ns);
/* True if the member may have rejected the call's token, at `order`, because it had not yet applied
 * the Authenticate. */
bool known_new_token(struct verifier *a, const struct exchange *x, uint32_t order,
                     enum bug_name bug);

#endif
