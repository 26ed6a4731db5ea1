/* The user's programs in a run: the instances of applications, and the command after `--`. */
#ifndef TIMELINE_INSTANCES_H
#define TIMELINE_INSTANCES_H

#include <regex.h>

#include "impl.h"

/* A place for one process of such a program at a time. */
struct app_process {
    struct timeline *timeline;
    struct instance_view *view;
    struct task *task;
    struct buf line; /* the newest one */
    struct buf tail; /* the last lines */
    /* Gets each line, and returns true if it has changed the state in the view. May be NULL. */
    bool (*read)(struct app_process *process, const char *line);
    void (*ended)(struct app_process *process);
};

struct instance {
    struct app_process process;
    const struct instance_spec *spec;
    const struct app_spec *app;
    regex_t *signs; /* of its application */
    struct machine *machine;
    /* What the process has said of itself. */
    bool ready;
    bool leads;
    int64_t led_since_ns;
    bool paused;
    struct engine_event waking; /* set while it may still yield after a pause */
    size_t resumed;             /* index in journal.instance_events of the end of that pause */
    bool doomed;                /* a step has ended the process, or has asked it to end */
    bool starts_again;          /* as soon as it has ended */
    struct engine_event due;    /* its restart, or the SIGKILL after a SIGTERM */
    int64_t wall_offset_ns;
};

/* app_process.c */
void app_process_init(struct app_process *process, struct timeline *t, size_t index,
                      struct machine *machine, const char *name);
/* Starts the program with these variables and ETCDCTL_ENDPOINTS. `args` ends with NULL. */
bool app_process_start(struct app_process *process, const char *const *args,
                       const struct who_list *endpoints, const struct env_var *vars,
                       size_t var_count);
/* Records the state in the view, with the line that has led to it; NULL: there is none. */
void app_process_note(struct app_process *process, const char *line);
/* Returns the last lines of the newest process. */
const char *app_process_tail(struct app_process *process);
/* Returns "with code 1" or "by signal 9". */
const char *app_process_end_words(struct app_process *process);

/* instance.c */
static inline bool instance_runs(const struct instance *instance)
{
    return instance->process.task->state == TASK_RUNNING;
}
/* Starts the process; if it is still stopping, when it has ended. */
void instance_start(struct instance *instance);
/* Stops, kills or pauses the process, or cuts the power of its machine. */
void instance_hit(struct instance *instance, enum action_kind kind);
void instance_resume(struct instance *instance);

/* instance_steps.c */
/* True if a step waits for the end of the instance. */
bool instance_is_awaited(const struct instance *instance);
/* Tells these steps that it has ended. Signals count as in a shell. */
void instance_tell_end(const struct instance *instance, int exit_code);

#endif
