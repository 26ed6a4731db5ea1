/* The StatefulSet controller: in which order the pods of a chart are created, deleted and updated.
 *
 * A pod that a step keeps away counts as one that is pending, so OrderedReady waits for it. */
#include "impl.h"

/* A timeline that waits for the controller ends after this time without progress, plus the delays
 * of the chart. */
#define PATIENCE_NS (90 * SEC_NS)
/* The longest wait for a failing probe to restart its container. */
#define KILL_WAIT_MAX_NS (10 * MIN_NS)
/* For so long, an init container that has not failed counts as progress. */
#define INIT_NS (3 * MIN_NS)

static int64_t probe_delay_ns(const struct manifest_probe *probe, uint32_t results)
{
    if (probe->handler.kind == HANDLER_NONE) {
        return 0;
    }
    const int64_t period_ns = MAX(probe->period_ns, probe->timeout_ns);
    return MIN(probe->initial_delay_ns, DELAY_MAX_NS) +
           MIN(period_ns, DELAY_MAX_NS) * MIN((int64_t)results, KILL_WAIT_MAX_NS / period_ns + 1);
}

int64_t pods_delay_ns(const struct pods *pods)
{
    const struct manifest *manifest = pods->manifest;
    const struct manifest_probe *startup = &manifest->container.probes[POD_PROBE_STARTUP];
    const struct manifest_probe *liveness = &manifest->container.probes[POD_PROBE_LIVENESS];
    const struct manifest_probe *readiness = &manifest->container.probes[POD_PROBE_READINESS];
    return probe_delay_ns(startup, startup->failure_threshold) +
           probe_delay_ns(liveness, liveness->failure_threshold) +
           probe_delay_ns(readiness, readiness->success_threshold) +
           MIN(manifest->min_ready_ns, DELAY_MAX_NS);
}

static int64_t available_ns(const struct pod *pod)
{
    return pod->is_ready ? pod->ready_ns + pod->t->pods->manifest->min_ready_ns : INT64_MAX;
}

static bool is_available(const struct pod *pod)
{
    return pod->is_ready && available_ns(pod) <= journal_now(pod->t->journal);
}

static bool needs_update(const struct pod *pod)
{
    const struct manifest *manifest = pod->t->pods->manifest;
    return pod->state != POD_ABSENT &&
           (pod->manifest->template_hash != manifest->template_hash ||
            (pod->t->pods->outdated & bit(pod->ordinal)) != 0) &&
           !manifest->updates_on_delete && pod->ordinal >= manifest->partition;
}

bool pods_are_rolled_by_controller(const struct pods *pods)
{
    return !pods->manifest->updates_on_delete && pods->manifest->partition == 0;
}

static bool is_surplus(const struct pod *pod)
{
    return pod->state != POD_ABSENT && !pod_is_wanted(pod);
}

/* A start command has no probes, so its pod only has to exist. */
static bool is_done(const struct pods *pods, const struct pod *pod)
{
    if (pods->chart == NULL) {
        return pod->state != POD_ABSENT && pod->state != POD_STOPS;
    }
    return is_available(pod) && !needs_update(pod);
}

bool pods_are_ready(const struct timeline *t, uint64_t set)
{
    const struct pods *pods = t->pods;
    const bool means_all = (pods->replicas & ~set) == 0;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct pod *pod = &pods->all[i];
        if ((means_all && is_surplus(pod)) || ((set & bit(i)) != 0 && !is_done(pods, pod))) {
            return false;
        }
    }
    return set != 0;
}

bool pods_are_stopping(const struct pods *pods)
{
    for (size_t i = 0; i < pods->t->member_count; i++) {
        if (pods->all[i].state == POD_STOPS) {
            return true;
        }
    }
    return false;
}

static bool has_fresh_init(const struct pods *pods)
{
    for (const struct pod *pod = pods->all; pod < pods->all + pods->t->member_count; pod++) {
        if (pod->state == POD_RUNS && pod_initializes(pod) && pod->exits == 0 &&
            journal_now(pods->t->journal) - pod->started_ns < INIT_NS) {
            return true;
        }
    }
    return false;
}

static void note_progress(struct pods *pods)
{
    struct journal *journal = pods->t->journal;
    pods->progress_ns = journal_now(journal);
    if (journal->phase == RUN_BOOTING) { /* zero_ns is the deadline of the warm-up */
        journal->zero_ns =
            MAX(journal->zero_ns, pods->progress_ns + PATIENCE_NS + pods_delay_ns(pods));
    }
}

/* Probes do not delay a container that exits by itself, and end no deadlock. */
static int64_t patience_ns(const struct pods *pods)
{
    if (pods_have_split(pods)) {
        return SEC_NS;
    }
    const bool is_decided = pods_are_hopeless(pods) || pods_are_deadlocked(pods);
    return PATIENCE_NS + (is_decided ? 0 : pods_delay_ns(pods));
}

static void on_stuck(struct engine_event *event)
{
    struct pods *pods = container_of(event, struct pods, stuck);
    struct timeline *t = pods->t;
    if (t->journal->phase != RUN_OVER && has_fresh_init(pods)) {
        note_progress(pods);
        pods_schedule(t, event, SEC_NS, on_stuck);
        return;
    }
    if (t->journal->phase > RUN_TIMELINE) {
        return;
    }
    const int64_t now_ns = journal_now(t->journal);
    if (t->journal->phase == RUN_BOOTING && pods_are_deadlocked(pods) &&
        now_ns - pods->all[0].started_ns >= PATIENCE_NS) {
        t->journal->zero_ns = MIN(t->journal->zero_ns, now_ns);
    }
    const bool is_idle =
        pods_are_ready(t, pods->replicas) && members_have_joined(t, pods->replicas);
    if (t->journal->phase != RUN_TIMELINE || is_idle || steps_are_due(t) ||
        pods_are_stopping(pods)) {
        pods->progress_ns = now_ns;
    }
    if (now_ns - pods->progress_ns < patience_ns(pods)) {
        pods_schedule(t, event, SEC_NS, on_stuck);
    } else if (t->journal->until_ns == INT64_MAX && t->journal->options.console == NULL) {
        journal_add_row(t->journal, ROW_PLAIN, "timeline",
                        pods_have_split(pods)
                            ? "ends, because the pods have formed a second cluster"
                            : "ends, because the pods do not become ready and serve");
        t->journal->stopping = true;
        pods->given_up_ns = now_ns;
    }
}

static void create(struct pods *pods, struct pod *pod)
{
    note_progress(pods);
    pods->outdated &= ~bit(pod->ordinal);
    pod_create(pod, pod->ordinal < pods->manifest->partition ? pods->installed : pods->manifest);
}

/* Returns false if OrderedReady has to wait. */
static bool create_missing(struct pods *pods)
{
    for (uint64_t rest = pods->replicas; rest != 0; rest &= rest - 1) {
        struct pod *pod = &pods->all[__builtin_ctzll(rest)];
        if (pod->is_requested && pod->earliest_ns <= journal_now(pods->t->journal)) {
            create(pods, pod);
        }
        if (pods->manifest->is_ordered && !is_available(pod)) {
            return false;
        }
    }
    return true;
}

/* Returns false if OrderedReady has to wait. */
static bool delete_surplus(struct pods *pods)
{
    for (size_t i = pods->t->member_count; i-- > 0;) {
        struct pod *pod = &pods->all[i];
        if (is_surplus(pod)) {
            pod_delete(pod, POD_EVENT_SCALED_DOWN);
            if (pods->manifest->is_ordered) {
                return false;
            }
        }
    }
    return true;
}

static void update_next(struct pods *pods)
{
    for (size_t i = pods->t->member_count; i-- > 0;) {
        struct pod *pod = &pods->all[i];
        if (!pod_is_wanted(pod) || is_done(pods, pod)) {
            continue;
        }
        /* The deletion of a pod has to wait for a machine that a fault keeps down. */
        if (needs_update(pod) && pod->state != POD_STOPS && pod->state != POD_HALTED) {
            pod_tell(pod, "its pod is deleted by the rolling update");
            pod_delete(pod, POD_EVENT_UPDATED);
            controller_request(pod);
        }
        return;
    }
}

static void reconcile(struct engine_event *event)
{
    struct pods *pods = container_of(event, struct pods, reconcile);
    struct timeline *t = pods->t;
    if (t->journal->phase == RUN_OVER) {
        return;
    }
    int64_t next_ns = INT64_MAX;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct pod *pod = &pods->all[i];
        const int64_t due_ns = pod->is_requested ? pod->earliest_ns : available_ns(pod);
        if (due_ns > journal_now(t->journal)) {
            next_ns = MIN(next_ns, due_ns);
        }
    }
    if (next_ns != INT64_MAX) {
        engine_set(t->engine, event, next_ns);
    }
    if (create_missing(pods) && delete_surplus(pods)) {
        update_next(pods);
    }
    t->changed = true;
}

void controller_wake(struct pods *pods)
{
    if (pods->chart == NULL) {
        return;
    }
    pods_schedule(pods->t, &pods->reconcile, 0, reconcile);
    if (!engine_is_set(&pods->stuck)) {
        pods_schedule(pods->t, &pods->stuck, SEC_NS, on_stuck);
    }
}

void controller_request(struct pod *pod)
{
    struct pods *pods = pod->t->pods;
    if (pod->state == POD_STOPS) {
        pod->follows_itself = true;
    } else if (pods->chart == NULL) {
        pod_create(pod, pods->manifest);
    } else {
        pod->is_requested = true;
        controller_wake(pods);
    }
}
