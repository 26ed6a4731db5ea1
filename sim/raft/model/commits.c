/* Checks that a commit index comes from a leader, or from the process's own quorum. */
#include "impl.h"

void commits_read(struct raft_process *p, const struct etcd_message *m)
{
    if (m->type == ETCD_APPEND) {
        p->told = MAX(p->told, MIN(m->commit, m->index));
    } else if (m->type == ETCD_HEARTBEAT) {
        p->told = MAX(p->told, m->commit);
    } else if (m->type == ETCD_SNAPSHOT) {
        p->told = MAX(p->told, m->index);
    }
}

static bool holds_entry(const void *question, member_id_t id)
{
    const struct quorum_question *q = question;
    index_t held = id == q->process->id ? q->term->last : exchange_of(q->term, id)->match;
    return held >= q->least;
}

static index_t floor_of(const struct raft_process *p, const struct term_view *t)
{
    return MAX(p->applied_floor, campaign_floor(t));
}

index_t commits_first_entry(const struct raft_process *p, const struct term_view *t)
{
    return t->first != 0 ? t->first : log_last_before(&p->log, t->term).index + 1;
}

/* etcdraft.tla, AdvanceCommitIndex. Its followers can commit an entry before the leader saves it.
 */
static void count_up_to(struct raft_process *p, const struct term_view *t, index_t index)
{
    const struct quorum_question q = {p, t, index, holds_entry};
    if (index > p->counted && index >= commits_first_entry(p, t) &&
        (!log_knows_configs(&p->log, floor_of(p, t)) || quorum_agrees(&q, floor_of(p, t)))) {
        p->counted = index;
    }
}

void commits_count(struct raft_process *p)
{
    if (p->led != NULL) {
        count_up_to(p, p->led, p->led->last);
        ARRAY_EACH (x, p->led->exchanges) {
            count_up_to(p, p->led, x->match);
        }
    }
}

void commits_check(struct raft_process *p, index_t commit, const char *where)
{
    const struct term_view *t = p->led;
    commits_count(p);
    if (commit <= p->told) {
        process_held(p, RULE_COMMIT_LEADER);
    } else if (t == NULL || t->leader != 0 || (commit > t->last && p->state.term > t->term)) {
        DEMAND(p, RULE_COMMIT_LEADER, commit <= p->counted,
               "commits entry %llu %s, but leaders have only sent it the commit index %llu "
               "(etcdraft.tla, AcceptAppendEntriesRequest)",
               U(commit), where, U(p->told));
    } else if (!log_knows_configs(&p->log, floor_of(p, t))) {
        process_undecided(p, RULE_COMMIT_QUORUM);
    } else if (commit <= p->counted) {
        process_held(p, RULE_COMMIT_QUORUM);
    } else {
        const struct quorum_question q = {p, t, commit, holds_entry};
        struct buf words = {.mem = p->mem};
        const index_t first = commits_first_entry(p, t);
        if (commit < first && quorum_agrees(&q, floor_of(p, t))) {
            process_violated(p, RULE_COMMIT_TERM,
                             "commits entry %llu of term %llu %s, before a quorum has entry %llu, "
                             "the first of its term %llu (Raft dissertation, section 3.6.2)",
                             U(commit), U(log_term(&p->log, commit)), where, U(first), U(t->term));
        } else {
            process_violated(p, RULE_COMMIT_QUORUM,
                             "commits entry %llu %s, before it has received a quorum of "
                             "acknowledgements for it (%s; etcdraft.tla, AdvanceCommitIndex)",
                             U(commit), where, quorum_words(&q, floor_of(p, t), &words));
        }
    }
}
