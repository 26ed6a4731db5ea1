/* `pods: {slow-start: true}`: the etcd of a pod that replaces another one loads its database
 * slowly.
 *
 * A readiness probe that looks only after the load has shown nothing, so the load waits for it.
 * Once the next pod has gone too early, it also waits until a larger cluster has lost its quorum.
 * It does not wait so long that another probe kills the container. */
#include "impl.h"
#include "journal/member_sets.h"

#define FIRST_LOOK_MAX_NS (25 * SEC_NS) /* for which a load waits for the readiness probe */
#define READY_NS          (5 * SEC_NS)  /* for which it goes on in a pod that is ready */
#define LOAD_MAX_NS       (2 * MIN_NS)

static bool has_failed_since(const struct pod_probe *probe, int64_t since_ns)
{
    return probe->failures > 0 && probe->failed_ns > since_ns;
}

/* True if one more failure of the probe ends the container, and a load can cause it. */
static bool is_about_to_kill(const struct pod *pod, enum pod_probe_kind kind)
{
    const struct manifest_probe *spec = &pod->manifest->container.probes[kind];
    return engine_is_set(&pod->probes[kind].next) && spec->handler.kind != HANDLER_TCP &&
           pod->probes[kind].failures + 1 >= spec->failure_threshold;
}

/* True if several pods are away, and the others are still a quorum. */
static bool spares_several(const struct pods *pods)
{
    const size_t count = (size_t)__builtin_popcountll(pods->replicas);
    size_t away = 0;
    EACH_MEMBER (i, pods->replicas) {
        const struct member_view *m = pods->all[i].m->view;
        away += !m->running || m->paused || m->stopping ? 1 : 0;
    }
    return away > 1 && count - away >= oracle_quorum(count);
}

static bool goes_on(struct slow_start *slow)
{
    struct pod *pod = container_of(slow, struct pod, slow_start);
    const int64_t now_ns = journal_now(pod->t->journal);
    if (is_about_to_kill(pod, POD_PROBE_STARTUP) || is_about_to_kill(pod, POD_PROBE_LIVENESS)) {
        return false;
    }
    if (pod->is_ready) {
        pod->overlap_ns = spares_several(pod->t->pods) ? now_ns : pod->overlap_ns;
        return now_ns < MAX(pod->ready_ns, pod->overlap_ns) + READY_NS &&
               now_ns < slow->since_ns + LOAD_MAX_NS;
    }
    return now_ns < slow->since_ns + FIRST_LOOK_MAX_NS && !pod->post_start.is_busy &&
           !has_failed_since(&pod->probes[POD_PROBE_STARTUP], slow->since_ns) &&
           !has_failed_since(&pod->probes[POD_PROBE_READINESS], slow->since_ns);
}

void pod_slow_down(struct pod *pod)
{
    struct timeline *t = pod->t;
    if (!t->s->pods_start_slowly || t->journal->phase != RUN_TIMELINE || pod->generation < 2 ||
        pod->has_aborted_load || pod->slow_start.member != NULL) {
        return;
    }
    journal_add_fault(t->journal, POD_SLOW_START, POD_SLOW_START, pod->m->spec->name);
    slow_start_begin(&pod->slow_start, t, pod->m);
    pod->slow_start.goes_on = goes_on;
}

static void look(struct pod *pod)
{
    const bool had_begun = pod->slow_start.since_ns != NEVER_NS;
    slow_start_look(&pod->slow_start);
    if (!had_begun && pod->slow_start.since_ns != NEVER_NS) {
        pod->t->pods->has_slowed_start = true;
        pod_tell(pod, "has opened its ports, and loads its database slowly");
    }
    pod->has_aborted_load = had_begun && pod->slow_start.member == NULL;
}

void pods_look(struct pods *pods)
{
    for (size_t i = 0; pods->t->s->pods_start_slowly && i < pods->t->member_count; i++) {
        if (pods->all[i].slow_start.member != NULL) {
            look(&pods->all[i]);
        }
    }
}

void pods_check_slow_starts(const struct pods *pods)
{
    const struct scenario *s = pods->t->s;
    if (s->pods_start_slowly && !pods->has_slowed_start) {
        (void)journal_not_done(pods->t->journal, NOT_DONE_SKIPPED, s->pods_at.line,
                               "`slow-start` has slowed no start, because no pod has replaced "
                               "another one and started etcd");
    }
}
