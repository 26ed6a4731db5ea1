/* What the StatefulSet controller and the kubelets have done with the pods. Times are engine times.
 */
#ifndef JOURNAL_PODS_H
#define JOURNAL_PODS_H

#include <stddef.h>
#include <stdint.h>

#include "base/array.h"
#include "base/duration.h"
#include "journal/prediction.h"

#define POD_SLOW_START "slow-start"  /* the kind of the fault in which a pod loads its database */
#define POD_LOAD_NS    (25 * SEC_NS) /* for which it loads unless a probe notices that */

enum pod_event_kind {
    POD_EVENT_REPLICAS, /* their first value, or a change; before the events that follow from it */
    POD_EVENT_CREATED,
    POD_EVENT_READY,
    POD_EVENT_NOT_READY, /* each kind below implies it */
    /* The deletion begins, before the preStop hook. */
    POD_EVENT_DELETED,     /* by a step, at a time that the scenario has chosen */
    POD_EVENT_UPDATED,     /* by a rolling update, because the other pods are ready */
    POD_EVENT_SCALED_DOWN, /* it is no replica any more */
    POD_EVENT_GONE,
    POD_EVENT_PROBE_KILL, /* the kubelet begins to stop the container */
    POD_EVENT_EXITED      /* the container of etcd has ended, for any reason */
};

struct pod_event {
    enum pod_event_kind kind;
    int64_t time_ns;
    size_t member;     /* except for POD_EVENT_REPLICAS */
    uint64_t replicas; /* of POD_EVENT_REPLICAS: the members whose pods should exist */
    /* "startup", "liveness" or "readiness": the probe that kills the container, or has made the pod
     * ready. NULL: none. */
    const char *probe;
    const char *handler;      /* what that probe does, such as "tcpSocket 2379" */
    int64_t failing_since_ns; /* of POD_EVENT_PROBE_KILL: when the first failed probe began */
    bool has_livez;           /* the etcd of the pod's image is known to have that page */
    bool is_ordered;          /* podManagementPolicy is OrderedReady */
};

/* A preStop hook, or a command of --pre-stop, that has failed. */
struct failed_hook {
    size_t member;
    int64_t time_ns;
    bool was_ready;      /* its pod is being deleted, and was ready until then */
    const char *name;    /* such as "preStop hook" */
    const char *failure; /* such as "exits with code 3" */
};

/* What the step `upgrade` has done. Sets of pods have bit i for member i. */
struct pod_upgrade {
    bool is_applied;
    int64_t began_ns;
    int64_t finished_ns;   /* NEVER_NS: the timeline has ended before */
    bool changes_template; /* of the pods */
    bool changes_objects;  /* any that the pods use, also the StatefulSet */
    bool awaits_operator;  /* with OnDelete or a partition, an operator deletes the pods */
    uint64_t replaced;     /* by a new pod, until it finished */
    uint64_t restarted;    /* the pods that the rollout has left, and that the step deletes */
    uint64_t outdated;     /* they have the former template when it has finished */
    /* In the end: the pods whose etcd has since started without its data,
     * and those that had it in no claim when the upgrade began. */
    uint64_t lost_data;
    uint64_t had_no_claim;
    /* The images of etcd's container, if the upgrade changes it; the same binary ran for both. */
    const char *image_before;
    const char *image_after;
};

struct pod_record {
    struct pod_upgrade upgrade;
    ARRAY(struct pod_event) events; /* by time */
    /* These continue the oracle's samples up to the survey, because pods go on changing the cluster
     * after the timeline. */
    ARRAY(struct oracle_sample) later_samples;
    bool have_all_served; /* after the faults */
    bool has_slowed_start;
    bool has_noticed_load;     /* a startup or readiness probe has failed during a slow start */
    bool leaves_out_readiness; /* --leave-out accepts that none has */
    ARRAY(struct failed_hook) failed_hooks;
};

struct journal;

/* Sets the time of the event. */
void journal_add_pod_event(struct journal *journal, struct pod_event event);
/* Returns the second cluster that has served clients; NULL: none. */
const struct epoch *journal_second_cluster(const struct journal *journal);

#endif
