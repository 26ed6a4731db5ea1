/* Members that the user's own command starts, as a StatefulSet runs its pods.
 *
 * The container of a pod is an external task on the member's machine, and etcd is its stand-in
 * (stand_in.h). A step that stops a member deletes its pod, and one that starts it creates the pod.
 * After a crash or a power failure the same pod continues. */
#ifndef PODS_PODS_H
#define PODS_PODS_H

#include "journal/app_requests.h"
#include "manifest/manifest.h"
#include "timeline/delegates.h"

enum pod_state {
    POD_ABSENT,
    POD_RUNS,
    POD_STOPS,  /* it is being deleted */
    POD_WAITS,  /* for the end of its back-off */
    POD_HALTED, /* by a fault */
    POD_ENDED   /* its command has exited, and the restart policy leaves it at that */
};

/* The start command of a pod, or the one before its stop. */
struct pod_command {
    struct pod *pod;
    struct task *task;
    struct app_decoder decoder;
};

struct pod {
    struct timeline *t;
    struct member *m;
    size_t ordinal;
    const struct manifest *manifest; /* that it was created from; NULL: it never was */
    unsigned generation;             /* how often it has been created */
    const char *address;
    struct pod_files *files; /* see container.h */
    enum pod_state state;
    bool is_ready;
    struct pod_command container;
    struct pod_command pre_stop;
    ARRAY(struct env_var) vars; /* fixed when the pod is created */
    struct engine_event due;    /* the end of the back-off, or of the grace period */
    bool follows_itself;        /* it is created again when it has been deleted */
    bool has_run;
    int64_t started_ns; /* of the container */
    size_t exits;       /* of the container by itself, since the back-off began anew */
    /* The last words of an etcd that has exited by itself, until one serves; NULL: none. */
    const char *etcd_exit;
    int etcd_code;
    struct buf tail; /* the last lines of its commands */
    size_t lines;    /* that the journal has */
};

struct pods {
    const struct manifest *manifest; /* of the release as it is now */
    struct pod_network *network;     /* see network.h */
    struct pod all[SCENARIO_MEMBERS_MAX];
    struct text_list volumes; /* the directories that a pod keeps; none: its whole disk */
    uint64_t replicas;        /* the members whose pods should exist */
    unsigned revision;        /* 1, plus the number of changes of `replicas` */
};

static inline bool pod_is_wanted(const struct pod *pod)
{
    return pod->t != NULL && (pod->t->pods->replicas & bit(pod->m->index)) != 0;
}

/* pod.c */
void pod_init(struct pod *pod, struct timeline *t, struct member *m);
/* Runs the command before the stop, sends SIGTERM, and SIGKILL after the grace period. Then calls
 * member_finish_stop. */
void pod_delete(struct pod *pod);
/* Kills its processes, and keeps it from restarting until a step starts it. */
void pod_halt(struct pod *pod);
/* Pauses or resumes its commands. */
void pod_signal(struct pod *pod, enum task_signal signal);
/* Starts it if a step has ended it. With `resets_backoff`, also if it waits for its restart. */
void pod_recover(struct pod *pod, bool resets_backoff);
/* Returns the last lines that its commands have printed. */
const char *pod_tail(struct pod *pod);

/* pod_set.c */
void pods_make(struct timeline *t);

/* variables.c */
/* Gives the pod the variables of one of its containers. */
void pod_configure(struct pod *pod, const struct manifest_container *container);
const char *pod_field_value(struct pod *pod, enum pod_field field);
/* Replaces each $(NAME) of those variables, and $$ by $. */
const char *pod_expand(struct pod *pod, const char *text);
/* Adds the variable by which the command before a stop tells a restart from a scale-down. */
void pod_add_present_replicas(struct pod *pod);

/* pod_steps.c */
extern const struct pod_delegate pod_steps;

/* pod_health.c */
/* True if it runs a voter of the current cluster, which has a leader and serves clients. */
bool pod_serves(const struct pod *pod);
/* Breaks the rule `pod/serves` and returns false unless each wanted pod serves. `when` ends the
 * first line of the failure. */
bool pods_check(struct timeline *t, const char *when);

#endif
