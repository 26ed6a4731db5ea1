/* The work that the timeline leaves to the modules `pods` and `operator`, and what those call in
 * return. They attach themselves at the event `members_made`. */
#ifndef TIMELINE_DELEGATES_H
#define TIMELINE_DELEGATES_H

#include "timeline/timeline.h"

/* Carries out steps on members that the user's own command starts. */
struct pod_delegate {
    /* Returns the members whose pods should exist. */
    uint64_t (*replicas)(const struct timeline *t);
    /* Returns the members whose pods run, stop, or wait for a restart. */
    uint64_t (*active)(const struct timeline *t);
    void (*scale)(struct timeline *t, uint64_t set, bool adds);
    /* Carries out this step, which upgrades the chart. */
    void (*upgrade)(struct timeline *t, size_t index);
    /* Deletes the pod, and then calls member_finish_stop. */
    void (*stop)(struct timeline *t, const struct member *m, bool is_rolling);
    /* SIGNAL_KILL also keeps the pod from restarting until a step starts it. */
    void (*signal)(struct timeline *t, const struct member *m, enum task_signal signal);
    /* If the pod is being deleted, lets a new one follow it, and returns true. */
    bool (*replace)(struct timeline *t, const struct member *m);
    /* Follows SIGNAL_KILL if the machine has lost its power. */
    void (*power_off)(struct timeline *t, const struct member *m);
    /* Called before a step replaces the member's disk. */
    void (*lose_volume)(struct timeline *t, const struct member *m);
    bool (*has_sigterm)(const struct timeline *t, const struct member *m);
    bool (*are_ready)(const struct timeline *t, uint64_t set);
    /* True if the rolling update of a chart would go on after these pods. */
    bool (*may_roll_on)(const struct timeline *t, uint64_t restarted);
    /* Fails the run and returns false unless each pod serves. `when` ends the message. */
    bool (*check)(struct timeline *t, const char *when);
};

/* Runs the command after `--` as a runbook, and carries out the steps that name its commands. */
struct runbook_delegate {
    void (*begin)(struct timeline *t);
    void (*exited)(struct timeline *t, int code);
    void (*step_begin)(struct timeline *t, size_t index);
    void (*step_end)(struct timeline *t, size_t index);
};

/* trailing_command.c */
/* Starts a process of the command after `--`. */
void application_start(struct timeline *t);

/* member.c */
/* Tells the step that has stopped the member, if there is one, that it has ended. */
void member_finish_stop(struct timeline *t, const struct member *m);

/* step.c */
/* Return the name of a step, and the number by which it selects its random draws. Both stay the
 * same if another step is removed from the file, unless the step has no label. */
const char *step_name(struct timeline *t, size_t index);
uint64_t step_key(struct timeline *t, size_t index);
void step_finish(struct timeline *t, size_t index);
/* True if the time of a step, or of the end of its fault, is still to come. */
bool steps_are_due(const struct timeline *t);

#endif
