/* `pods: {slow-start: true}`: the etcd of a pod that replaces another one loads its database
 * for POD_LOAD_NS, whatever its probes are.
 *
 * If a startup or readiness probe fails meanwhile, the rollout would wait for a load of any length,
 * so the load ends after SLOW_START_NS. In a larger cluster, a load continues while the rollout
 * deletes further pods, until the quorum is lost. */
#include "impl.h"
#include "journal/member_sets.h"

#define NEXT_POD_NS (5 * SEC_NS) /* for which a load waits for one more pod to go */
#define LOAD_MAX_NS (2 * MIN_NS)

/* True if a probe that keeps the pod from being ready has failed during its load. */
static bool is_noticed(const struct pod *pod)
{
    const enum pod_probe_kind kinds[] = {POD_PROBE_STARTUP, POD_PROBE_READINESS};
    for (size_t i = 0; i < COUNT(kinds); i++) {
        const struct pod_probe *probe = &pod->probes[kinds[i]];
        if (probe->failures > 0 && probe->failed_ns > pod->slow_start.since_ns) {
            return !pod->is_ready;
        }
    }
    return false;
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
    if (is_noticed(pod)) {
        return false;
    }
    if (pod->is_ready && spares_several(pod->t->pods)) {
        pod->overlap_ns = now_ns;
    }
    return now_ns < MAX(slow->since_ns + POD_LOAD_NS, pod->overlap_ns + NEXT_POD_NS) &&
           now_ns < slow->since_ns + LOAD_MAX_NS;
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
    struct pod_record *record = pod->t->journal->pods;
    record->has_noticed_load |= had_begun && is_noticed(pod);
    slow_start_look(&pod->slow_start);
    if (!had_begun && pod->slow_start.since_ns != NEVER_NS) {
        record->has_slowed_start = true;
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
    if (s->pods_start_slowly && !pods->t->journal->pods->has_slowed_start) {
        (void)journal_not_done(pods->t->journal, NOT_DONE_SKIPPED, s->pods_at.line,
                               "`slow-start` has slowed no start, because no pod has replaced "
                               "another one and started etcd");
    }
}
