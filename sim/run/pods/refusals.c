/* The parts of a scenario that need Quorate to write the command lines of members. */
#include "manifest/chart.h"
#include "pods/pods.h"
#include "scenario/upgrade.h"

static const char *find_key(const struct scenario *s)
{
    bool has_learner = false;
    bool changes_start = false;
    for (size_t i = 0; i < s->member_count; i++) {
        has_learner |= s->members[i].learner;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        const struct action *a = &s->steps[i].action;
        changes_start |= a->peer_url != NULL || a->address != NULL || a->data != NULL;
    }
    const struct {
        bool is_there;
        const char *words;
    } keys[] = {
        {s->discovery > 0, "`discovery`"},
        {s->data.given, "`data`"},
        {s->configuration.options != 0, "`configuration`"},
        {s->swarm, "`swarm`"},
        {s->runbook, "`runbook`"},
        {s->nemesis[NEMESIS_MEMBERSHIP].mean_ns != 0, "random changes of the `membership`"},
        {s->nemesis[NEMESIS_RECOVERY].mean_ns != 0, "a random `recovery`"},
        {has_learner, "`learners`"},
        {changes_start, "a `start` with `peer`, `address` or `data`"},
    };
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (keys[i].is_there) {
            return keys[i].words;
        }
    }
    return NULL;
}

bool pods_misfit(const struct pod_commands *member, const struct scenario *s, struct position *at,
                 struct buf *why)
{
    if (s->replicas < s->min_replicas) {
        buf_printf(why, "it needs at least %zu pods, and %s %zu", s->min_replicas,
                   member->replicas != 0 || member->chart == NULL ? "the test has"
                                                                  : "the chart has",
                   s->replicas);
    } else if (scenario_has_upgrade(s) && chart_why_no_upgrade(member->chart) != NULL) {
        buf_add_str(why, chart_why_no_upgrade(member->chart));
    } else {
        return false;
    }
    *at = s->pods_at;
    return true;
}

bool pods_refuse(const struct pod_commands *member, const struct scenario *s, struct buf *out)
{
    const char *key = find_key(s);
    if (key != NULL) {
        buf_printf(out, "%s: %s configures etcd, so leave out %s\n", s->path,
                   member->start != NULL ? "with --start-command only that command"
                                         : "only the manifest",
                   key);
    } else if (member->chart != NULL && !chart_has_named(member->chart, s)) {
        buf_printf(out,
                   "%s: a chart needs `pods: {}`, and members named etcd-0, etcd-1 and so on\n",
                   s->path);
        return true;
    }
    return key != NULL;
}
