/* Tells when a poll of etcd would show nothing new, because polls cost more than an idle member.
 *
 * Each change of a member's state has a cause that the simulator sees. Terms, entries and
 * configurations pass its disk, and commits come in messages. It gains a leader by a message, and
 * loses it, or ceases to lead, only after an election timeout without messages. While a member
 * keeps its term and leader, messages alone tell when it may commit. */
#include "impl.h"

#define DISK_REST_NS (100 * MS_NS)

void quiet_begin(struct simulated_task *t, int64_t election_ns)
{
    t->signs = (struct signs){.recent_ns = election_ns / 2};
}

static index_t commit_allowed_by(const struct etcd_message *m)
{
    if (m->type == ETCD_SNAPSHOT || (m->type == ETCD_APPEND_RESULT && !m->rejected)) {
        return m->index;
    }
    return etcd_message_is_of_leader(m) ? m->commit : 0;
}

void quiet_note_message(struct simulated_task *t, const struct etcd_message *m)
{
    struct signs *signs = &t->signs;
    int64_t until_ns = simulated_of(&t->task)->platform.engine->now_ns + signs->recent_ns;
    const struct polled_config *config = &t->polled.view.last.config;
    if (etcd_message_is_of_leader(m)) {
        signs->leader_until_ns = until_ns;
    }
    index_t commit = commit_allowed_by(m);
    term_t term = etcd_message_own_term(m);
    signs->commit = commit > signs->commit ? commit : signs->commit;
    signs->term = term > signs->term ? term : signs->term;
    for (size_t i = 0; i < config->voter_count && etcd_message_followed(m) != 0; i++) {
        if (config->voters[i] == m->from) {
            signs->voter_until_ns[i] = until_ns;
        }
    }
}

static bool disk_rests(struct simulated_task *t, int64_t now_ns)
{
    const struct disk *disk = host_disk(simulated_host(t->task.machine));
    if (disk_requests(disk) != t->signs.disk_requests) {
        t->signs.disk_requests = disk_requests(disk);
        t->signs.disk_until_ns = now_ns + DISK_REST_NS;
    }
    return now_ns > t->signs.disk_until_ns;
}

/* True if the member's writes to its disk are no sign of a change. */
static bool is_steady(const struct simulated_task *t)
{
    const struct view *view = &t->polled.view;
    return view->last.config.voter_count > 1 && view->standing.leader != 0 &&
           view->standing.leader == view->last.leader && t->signs.term <= view->standing.term &&
           !view->revision_may_lag;
}

static bool hears_quorum(const struct simulated_task *t, int64_t now_ns)
{
    size_t voters = t->polled.view.last.config.voter_count;
    size_t heard = 1;
    for (size_t i = 0; i < voters; i++) {
        heard += now_ns < t->signs.voter_until_ns[i];
    }
    return heard > voters / 2;
}

bool quiet_member(struct polled_process *polled)
{
    struct simulated_task *t = container_of(polled, struct simulated_task, polled);
    const struct platform *platform = &simulated_of(&t->task)->platform;
    const struct view *view = &polled->view;
    int64_t now_ns = platform->engine->now_ns;
    if (!(disk_rests(t, now_ns) || is_steady(t)) || !platform->reads_messages ||
        view->last.id == 0 || view->last.applied < view->commit ||
        view->last.applied < t->signs.commit) {
        return false;
    }
    if (view->standing.role == OBS_LEADER) {
        return hears_quorum(t, now_ns);
    }
    return (view->standing.leader != 0) == (now_ns < t->signs.leader_until_ns);
}
