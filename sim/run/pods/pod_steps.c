/* What the steps of a timeline do to pods. */
#include "impl.h"

static uint64_t list_replicas(const struct timeline *t)
{
    return t->pods->replicas;
}

static uint64_t list_active(const struct timeline *t)
{
    uint64_t set = 0;
    for (size_t i = 0; i < t->member_count; i++) {
        const enum pod_state state = t->pods->all[i].state;
        const bool has_work = state == POD_RUNS || state == POD_STOPS || state == POD_WAITS;
        set |= has_work || t->pods->all[i].is_requested ? bit(i) : 0;
    }
    return set;
}

/* Removes replicas only if the scenario has `pods`, and from a chart only the highest ordinals. */
static void scale(struct timeline *t, uint64_t set, bool adds)
{
    struct pods *pods = t->pods;
    const uint64_t kept = pods->replicas & ~set;
    if (adds) {
        pods_set_replicas(pods, pods->replicas | set);
    } else if (pods->chart != NULL ? kept != 0 && (kept & (kept + 1)) == 0
                                   : t->s->pod_domain != NULL) {
        pods_set_replicas(pods, kept);
    }
}

static void stop(struct timeline *t, const struct member *m, bool is_rolling)
{
    struct pod *pod = &t->pods->all[m->index];
    const bool has_controller = t->pods->chart != NULL;
    if (pod_is_wanted(pod)) {
        const bool is_update = has_controller && is_rolling &&
                               pods_are_rolled_by_controller(t->pods) &&
                               pods_are_ready(t, t->pods->replicas);
        pod_delete(pod, is_update ? POD_EVENT_UPDATED : POD_EVENT_DELETED);
    } else if (!has_controller || pod->state == POD_ABSENT) {
        pod_delete(pod, POD_EVENT_SCALED_DOWN);
    }
}

/* After a reboot the init containers run again. */
static void power_off(struct timeline *t, const struct member *m)
{
    t->pods->all[m->index].stage = 0;
}

/* Only a new pod can get another volume. */
static void lose_volume(struct timeline *t, const struct member *m)
{
    struct pod *pod = &t->pods->all[m->index];
    if (pod->state != POD_ABSENT) {
        pod_halt(pod);
        pod_delete(pod, POD_EVENT_DELETED);
    }
}

static bool has_sigterm(const struct timeline *t, const struct member *m)
{
    const struct pod *pod = &t->pods->all[m->index];
    return pod->is_terminating && !pod->pre_stop.is_busy;
}

static bool may_roll_on(const struct timeline *t, uint64_t restarted)
{
    const struct manifest *manifest = t->pods->manifest;
    const uint64_t kept = restarted & t->pods->replicas; /* a scale-down may have removed some */
    const uint64_t awaited = manifest->is_ordered ? t->pods->replicas : kept;
    return (awaited == 0 || pods_are_ready(t, awaited)) &&
           (kept == 0 || pods_are_rolled_by_controller(t->pods) || members_have_joined(t, kept));
}

static void send_signal(struct timeline *t, const struct member *m, enum task_signal signal)
{
    if (signal == SIGNAL_KILL) {
        pod_halt(&t->pods->all[m->index]);
    } else {
        pod_signal(&t->pods->all[m->index], signal);
    }
}

static bool replace(struct timeline *t, const struct member *m)
{
    struct pod *pod = &t->pods->all[m->index];
    pod->follows_itself |= pod->state == POD_STOPS;
    return pod->state == POD_STOPS;
}

const struct pod_delegate pod_steps = {.replicas = list_replicas,
                                       .active = list_active,
                                       .scale = scale,
                                       .upgrade = upgrade_begin,
                                       .stop = stop,
                                       .signal = send_signal,
                                       .replace = replace,
                                       .power_off = power_off,
                                       .lose_volume = lose_volume,
                                       .has_sigterm = has_sigterm,
                                       .are_ready = pods_are_ready,
                                       .may_roll_on = may_roll_on,
                                       .check = pods_check};
