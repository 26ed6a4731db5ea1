/* Questions about the past of pods. Spans of time include both of their ends. */
#ifndef RUNBOOK_POD_HISTORY_H
#define RUNBOOK_POD_HISTORY_H

#include "impl.h"
#include "journal/pods.h"

#define PODS_FOR_RESTART 3 /* fewer have no quorum without one of them */
#define DELETIONS        (KIND(POD_EVENT_DELETED) | KIND(POD_EVENT_UPDATED) | KIND(POD_EVENT_SCALED_DOWN))
#define REMOVAL_ADVICE \
    "remove the member of a pod that a scale-down deletes, in its preStop hook or before"

/* Returns the last event of one of these kinds up to the time; NULL: none. `member` is the one that
 * it has to concern; SIZE_MAX: any. */
const struct pod_event *pod_event_before(const struct journal *journal, unsigned kinds,
                                         size_t member, int64_t time_ns);
uint64_t pod_replicas_at(const struct journal *journal, int64_t time_ns);
/* True if a fault with one of these effects has hit the member. A deletion is no fault. */
bool pod_met_fault(const struct journal *journal, size_t member, unsigned effects, int64_t from_ns,
                   int64_t to_ns);
/* True if the pod's etcd was in a slow start. */
bool pod_loads(const struct journal *journal, size_t member, int64_t from_ns, int64_t to_ns);
/* True if the scenario has begun the deletion while another pod was stopping or had yet to
 * become ready, or has deleted another one by until_ns. */
bool pod_deletion_overlaps(const struct facts *facts, const struct pod_event *deletion,
                           int64_t until_ns);
/* True if a fault has hit the pod, slowed the leader or kept the pod from a quorum in this time. */
bool pod_was_hindered(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns);

/* pod_probe_kills.c. To be called only if the pods pass their probes in the end. */
void warn_of_probe_kills(struct journal *journal);
void warn_of_unnoticed_loads(struct journal *journal);

/* A request that may have changed the membership. */
struct member_request {
    int64_t sent_ns;     /* NEVER_NS: none was seen */
    const char *command; /* of the pod that has sent it; NULL: a step or an application has */
};

struct member_request member_request_before(const struct journal *journal, enum call_method method,
                                            int64_t time_ns);

static inline bool member_request_is_of_scenario(struct member_request request)
{
    return request.sent_ns != NEVER_NS && request.command == NULL;
}

#endif
