/* What a run does when members report events and when their processes end: it counts events, plans
 * faults and restarts, and fails if a process ended without a valid reason. */
#include "churn.h"

static void count_snapshot(struct churn *c, const struct member *m, enum obs_snapshot what)
{
    switch (what) {
    case OBS_SNAPSHOT_TAKEN:
        c->sums.taken++;
        faults_tempt(c, m, 100000);
        break;
    case OBS_SNAPSHOT_INSTALLED:
        c->sums.installed++;
        faults_tempt(c, m, 500000);
        break;
    case OBS_SNAPSHOT_RESTORED: c->sums.restored++; break;
    }
}

void churn_observed(struct cluster *cluster, struct member *m, const struct obs_event *e)
{
    struct churn *c = container_of(cluster, struct churn, cluster);
    bool led = m->view->role == OBS_LEADER;
    bool joins = m->view->added && !m->view->ever_booted;
    index_t last = m->view->last;
    index_t newest = cluster->journal->newest.index;
    const struct check_violation *v = cluster_observe(m, e);
    if (v != NULL) {
        churn_fail(c, v->checker, v->rule, "at %lld ns, event %llu, on %s\n%s\n%s\n%s",
                   (long long)v->time_ns, (unsigned long long)v->event, v->place, v->law, v->text,
                   v->state);
    }
    switch (e->kind) {
    case OBS_BOOT:
        c->sums.joins += joins;
        history_started(c->history, e->member, churn_now(c));
        break;
    case OBS_ROLE:
        if (m->view->role == OBS_LEADER && !led) {
            c->sums.elections++;
            faults_tempt(c, m, 500000);
        }
        break;
    case OBS_VOTE: faults_tempt(c, m, 300000); break;
    case OBS_APPEND: faults_tempt(c, m, e->append.by_leader ? 20000 : 5000); break;
    case OBS_TRUNCATE:
        c->sums.truncations++;
        c->sums.truncated += last - e->truncate.index + 1;
        break;
    case OBS_COMMIT:
        if (e->commit.by_leader) {
            faults_tempt(c, m, 20000);
        }
        break;
    case OBS_CONFIG:
        if (cluster->journal->newest.index > newest) {
            c->sums.configs++;
            faults_tempt(c, m, 1000000);
        }
        break;
    case OBS_SNAPSHOT: count_snapshot(c, m, e->snapshot.what); break;
    default: break;
    }
}

/* Handles a member that ended by itself. It may do so if its disk was emptied, if it could not
 * join, or if it was removed; anything else is a failure. */
static void exited(struct churn *c, struct member *m)
{
    int code = node_exit_code(simulated_node(m->node));
    if (m->view->wiped) {
        c->sums.wipes_refused += code == 1;
    } else if (!m->view->ever_booted) {
        /* The member could not join: its --initial-cluster differed from the member list of the
         * cluster. */
        c->sums.joins_failed++;
        member_take_refusal(m);
        m->start_ns = churn_now(c) + 300 * MS_NS;
    } else if (config_has(&c->cluster.journal->newest, m->view->id)) {
        churn_fail(c, "node", "exit", "%s, a member, ended by itself with code %d", m->spec->name,
                   code);
    } else {
        c->sums.removed_ended++;
        if (!c->settling && rng_chance(&c->rng_plan, 300000)) {
            /* Restarts the removed member, which has to notice its removal again. */
            m->start_ns = churn_now(c) + rng_range(&c->rng_plan, 0, SEC_NS);
        }
    }
}

void churn_ended(struct cluster *cluster, struct member *m)
{
    struct churn *c = container_of(cluster, struct churn, cluster);
    if (c->over || m->view->stopping) {
        return;
    }
    if (node_state(simulated_node(m->node)) == NODE_EXITED) {
        exited(c, m);
    } else if (node_state(simulated_node(m->node)) == NODE_CRASHED) {
        /* The process crashed at a planned call, in the middle of a turn. */
        m->start_ns = churn_now(c) + rng_range(&c->rng_plan, 0, 1500 * MS_NS);
    }
}

/* Deletes the data of a removed member after a while, so that the machine can get a new one. */
static void tend_removed(struct churn *c, size_t i)
{
    struct member *m = &c->cluster.members[i];
    struct place *p = &c->places[i];
    if (m->view->id == 0 || c->cluster.journal->newest.index == 0 ||
        config_has(&c->cluster.journal->newest, m->view->id)) {
        p->retire_ns = NOT_PLANNED_NS;
    } else if (p->retire_ns == NOT_PLANNED_NS) {
        p->retire_ns = churn_now(c) + rng_range(&c->rng_plan, 0, 3 * SEC_NS);
    } else if (churn_now(c) >= p->retire_ns && !cluster_counts_on(&c->cluster, m->view->id)) {
        member_vacate(m);
        p->slow_until_ns = NOT_PLANNED_NS;
        p->retire_ns = NOT_PLANNED_NS;
        p->wipe_due = false;
        p->never = false;
    }
}

void churn_tend(struct churn *c)
{
    for (size_t i = 0; i < PLACES; i++) {
        const struct member *m = &c->cluster.members[i];
        tend_removed(c, i);
        if (c->places[i].wipe_due && !m->view->running && churn_now(c) >= m->start_ns) {
            faults_wipe(c, i);
        }
    }
    cluster_tend(&c->cluster, UINT64_MAX);
}
