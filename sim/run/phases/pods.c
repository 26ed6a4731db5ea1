/* The verdict on a start command: after the faults, all pods have to serve in one cluster. */
#include "pods/pods.h"

#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "journal/fault_ends.h"
#include "journal/pods.h"
#include "journal/rule_results.h"
#include "phases/phases.h"

#define LIMIT_NS  (90 * SEC_NS) /* in which a pod starts five times */
#define LOOK_NS   (250 * MS_NS)
#define STEADY_NS SEC_NS /* for which all pods have to serve */

static bool goes_on(const struct timeline *t)
{
    return journal_goes_on(t->journal) && t->platform->trouble == NULL;
}

static bool all_serve(const struct timeline *t)
{
    for (size_t i = 0; i < t->member_count; i++) {
        const struct pod *pod = &t->pods->all[i];
        if (pod_is_wanted(pod) ? !pod_serves(pod) : pod->state == POD_STOPS) {
            return false;
        }
    }
    return t->pods->chart == NULL || pods_are_ready(t, t->pods->replicas);
}

static bool is_hopeless(const struct timeline *t)
{
    return pods_are_hopeless(t->pods) && t->s->settle_ns <= LIMIT_NS;
}

/* The time limit of a chart begins anew with each pod that its controller creates. */
static bool has_time_left(const struct timeline *t, int64_t began_ns)
{
    const struct pods *pods = t->pods;
    const int64_t delay_ns = pods_are_deadlocked(pods) ? 0 : pods_delay_ns(pods);
    const int64_t limit_ns = MAX(LIMIT_NS, t->s->settle_ns) + delay_ns;
    return journal_now(t->journal) < MAX(began_ns, pods->progress_ns) + limit_ns ||
           (pods->chart != NULL && pods_are_stopping(pods));
}

static void recover(struct timeline *t, bool is_first)
{
    for (size_t i = 0; i < t->member_count; i++) {
        if (is_first && t->members[i].host != NULL) {
            member_heal(&t->members[i]);
        }
        if (pod_is_wanted(&t->pods->all[i])) {
            pod_recover(&t->pods->all[i], is_first);
        }
    }
}

void phase_await_pods(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    if (t->pods != NULL && goes_on(t) && t->pods->given_up_ns == 0) {
        pods_check_slow_starts(t->pods);
    }
    if (t->pods == NULL || !goes_on(t) || !t->s->settle) {
        return;
    }
    const int64_t began_ns = journal_now(journal);
    int64_t waited_ns = 0;
    int64_t steady_ns = 0;
    settle_end_clients(t);
    platform_heal_links(t->platform, NULL);
    faults_end_on_links(journal);
    journal_add_fault(journal, "settle", "settle", "");
    t->cluster.changed = true;
    do {
        recover(t, waited_ns == 0);
        waited_ns += LOOK_NS;
        journal->stopping = false;
        phase_advance(host, began_ns + waited_ns);
        steady_ns = all_serve(t) ? steady_ns + LOOK_NS : 0;
    } while (goes_on(t) && (steady_ns < STEADY_NS || !pods_have_lasted(t->pods)) &&
             (has_time_left(t, began_ns) || steady_ns > 0) && !is_hopeless(t) &&
             !pods_have_split(t->pods));
    if (pods_have_split(t->pods) && !all_serve(t)) {
        return;
    }
    if (goes_on(t) && pods_check(t, text_printf(journal->mem, "%llds after all faults have ended",
                                                (long long)(waited_ns / SEC_NS)))) {
        rule_held(journal, RULE_POD_SERVES);
        journal->pods->have_all_served = true;
        if (pods_check_rollout(t->pods)) {
            pods_note_late_recovery(t->pods);
        }
        pods_check_client_urls(t->pods);
    }
}

/* Notes whose etcd has started without its data since the upgrade. */
static void note_lost_data(const struct timeline *t)
{
    struct pod_upgrade *upgrade = &t->journal->pods->upgrade;
    for (size_t i = 0; i < t->member_count && upgrade->is_applied; i++) {
        upgrade->lost_data |= t->members[i].loaded_ns >= upgrade->began_ns ? bit(i) : 0;
    }
}

void phase_count_clusters(const struct phase_host *host)
{
    struct journal *journal = host->timeline->journal;
    if (host->timeline->pods == NULL) {
        return;
    }
    note_lost_data(host->timeline);
    const struct epoch *second = journal_second_cluster(journal);
    bool has_served = false;
    for (size_t i = 0; i < journal->epochs.count; i++) {
        has_served |= journal->epochs.items[i].served;
    }
    if (second != NULL) {
        const char *text =
            text_printf(journal->mem, "%s has started a second cluster, which has served clients",
                        journal->members[second->member].spec->name);
        rule_broken(journal, RULE_POD_ONE_CLUSTER,
                    (struct breach){.text = text, .members = bit(second->member)})
            ->time_ns = second->served_ns;
    } else if (has_served) {
        rule_held(journal, RULE_POD_ONE_CLUSTER);
    }
}
