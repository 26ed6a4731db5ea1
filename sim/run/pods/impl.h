/* What the files of this module offer each other. */
#ifndef PODS_IMPL_H
#define PODS_IMPL_H

#include "base/duration.h"
#include "base/macros.h"
#include "journal/pods.h"
#include "pods/pods.h"

#define DELAY_MAX_NS (60 * MIN_NS) /* of pods_delay_ns, for a chart that is simulated */

static inline void pods_schedule(struct timeline *t, struct engine_event *event, int64_t wait_ns,
                                 void (*run)(struct engine_event *event))
{
    event->run = run;
    event->kind = ENGINE_STEP;
    engine_set(t->engine, event, journal_now(t->journal) + wait_ns);
}

static inline bool pod_initializes(const struct pod *pod)
{
    return pod->manifest != NULL && pod->stage < pod->manifest->init_containers.count;
}

/* Returns the container that runs, or starts next. */
static inline const struct manifest_container *pod_container(const struct pod *pod)
{
    return pod_initializes(pod) ? &pod->manifest->init_containers.items[pod->stage]
                                : &pod->manifest->container;
}

/* pod.c */
void pod_init(struct pod *pod, struct timeline *t, struct member *m);
void pod_create(struct pod *pod, const struct manifest *manifest);
/* Runs the preStop hook, sends SIGTERM, and SIGKILL after the grace period. Then calls
 * member_finish_stop. */
void pod_delete(struct pod *pod, enum pod_event_kind reason);
/* Ends its container in the same way. The pod stays, and restarts the container. */
void pod_restart_container(struct pod *pod, const char *reason, int64_t grace_ns);
/* Kills its processes, and keeps it from restarting until a step starts it. */
void pod_halt(struct pod *pod);
/* Pauses or resumes its commands. */
void pod_signal(struct pod *pod, enum task_signal signal);
void pod_set_ready(struct pod *pod, bool is_ready);
/* Returns the words by which messages name pod_container. */
const char *pod_container_words(const struct pod *pod);
/* Sets the member and the time of the event. */
void pod_record(struct pod *pod, struct pod_event event);
/* Adds a row to the timeline. */
void pod_tell(struct pod *pod, const char *text);

/* commands.c */
void pod_command_init(struct pod_command *command, struct pod *pod, const char *role);
/* `start` has what is particular to the command. Returns false if the machine has no power. */
bool pod_command_run(struct pod_command *command, struct text_list args, struct task_start start);
void pod_command_note_end(struct pod_command *command, const struct task *task);
/* Also reaches the processes that earlier runs have left. */
void pod_command_signal(struct pod_command *command, enum task_signal signal);
/* Returns words such as "with code 1". */
const char *pod_exit_words(const struct pod *pod, int code);
/* Returns the last lines that its containers and hooks have printed. */
const char *pod_tail(struct pod *pod);

/* handlers.c */
/* Calls `done` later, unless it is cancelled. timeout_ns may be 0 for none. */
void pod_handler_start(struct pod_handler *handler, const struct manifest_handler *spec,
                       int64_t timeout_ns);
void pod_handler_cancel(struct pod_handler *handler);

/* probes.c */
void pod_probes_init(struct pod *pod);
void pod_probes_begin(struct pod *pod);
void pod_probes_end(struct pod *pod);
/* True if each probe has run in this container, with a success the last time. */
bool pod_probes_succeed(const struct pod *pod);
/* Returns what the probe does, such as "tcpSocket 2379". */
const char *pod_probe_words(const struct pod *pod, enum pod_probe_kind kind);
/* Returns which probe has failed the last time, and why; NULL: none. */
const char *pod_probes_failure(const struct pod *pod);

/* slow_starts.c */
/* To be called right before the pod's etcd starts. */
void pod_slow_down(struct pod *pod);

/* variables.c */
/* Gives the pod the variables of one of its containers. */
void pod_configure(struct pod *pod, const struct manifest_container *container);
/* Adds the variable by which --pre-stop tells a restart from a scale-down. */
void pod_add_present_replicas(struct pod *pod);
/* Applies pod_expand to the words of a chart. */
struct text_list pod_expand_all(struct pod *pod, struct text_list words);
/* In a probe the kubelet expands only each `value` as it is written; valueFrom gives nothing. */
struct text_list pod_expand_probe(struct pod *pod, struct text_list words);

/* controller.c */
/* Has an absent or deleted pod created as soon as the StatefulSet's policy allows it. */
void controller_request(struct pod *pod);
/* False with OnDelete or a partition, where an operator deletes pods and waits for each member. */
bool pods_are_rolled_by_controller(const struct pods *pods);
/* To be called at each change of a pod or of the replicas. */
void controller_wake(struct pods *pods);

/* pod_set.c */
/* Applies the chart's manifest for these replicas. Returns false, and ends the run, if it cannot.
 */
bool pods_upgrade(struct pods *pods, uint64_t replicas);
/* With a chart, this upgrades the release. */
void pods_set_replicas(struct pods *pods, uint64_t replicas);
/* Returns the pod's own template with the present ConfigMaps and Secrets. Returns NULL and sets
 * `why` if they do not fit together. */
const struct manifest *pod_present_manifest(const struct pod *pod, const char **why);
/* Lets the pod's next container start from that manifest. */
void pod_refresh_manifest(struct pod *pod);

/* omissions.c */
void pods_meet_in(struct pods *pods, const struct manifest *manifest,
                  enum manifest_occasion occasion);
void pods_omit(struct pods *pods, const char *occasion, const char *text);

/* upgrade.c */
void upgrade_begin(struct timeline *t, size_t step);

/* pod_steps.c */
extern const struct pod_delegate pod_steps;

#endif
