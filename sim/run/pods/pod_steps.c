/* What the steps of a timeline do to pods. */
#include "pods/pods.h"

static uint64_t list_replicas(const struct timeline *t)
{
    return t->pods->replicas;
}

static uint64_t list_active(const struct timeline *t)
{
    uint64_t set = 0;
    for (size_t i = 0; i < t->member_count; i++) {
        const enum pod_state state = t->pods->all[i].state;
        set |= state == POD_RUNS || state == POD_STOPS || state == POD_WAITS ? bit(i) : 0;
    }
    return set;
}

/* Removes replicas only if the scenario has `pods`. */
static void scale(struct timeline *t, uint64_t set, bool adds)
{
    if (!adds && t->s->pod_domain == NULL) {
        return;
    }
    const uint64_t replicas = adds ? t->pods->replicas | set : t->pods->replicas & ~set;
    t->pods->revision += replicas != t->pods->replicas;
    t->pods->replicas = replicas;
}

static void stop(struct timeline *t, const struct member *m)
{
    pod_delete(&t->pods->all[m->index]);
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
                                       .stop = stop,
                                       .signal = send_signal,
                                       .replace = replace,
                                       .check = pods_check};
