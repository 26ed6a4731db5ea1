/* RequestVote, also for pre-votes (thesis 3.4, 3.6.1, 9.6). */
#include "raft_impl.h"

bool is_up_to_date(const struct raft *r, const struct raft_message *m)
{
    index_t last = entries_last(&r->log);
    term_t term = entries_term(&r->log, last);
    return m->log_term > term || (m->log_term == term && m->index >= last);
}

/* True if this member may vote for the candidate in this term. Learners and unknown candidates are
 * not excluded: a conf entry that this member does not have yet may have promoted or added them
 * (etcd-io/etcd#10998). */
static bool may_grant(const struct raft *r, const struct raft_message *m)
{
    if (m->pre && m->term > r->term) {
        return true;
    }
    return r->vote == m->from || (r->vote == 0 && r->leader == 0);
}

/* A learner whose log is newer than the candidate's may be the only member that can win. It has to
 * know that its promotion is committed, and without a leader only a candidate can tell it. Logs
 * that have the same term at an index are equal up to there. */
static void learn_commit(struct raft *r, const struct raft_message *m)
{
    if (r->role == RAFT_FOLLOWER && !is_voter(r) && r->installing == 0 && m->commit > r->commit &&
        m->hint_term != 0 && entries_term(&r->log, m->commit) == m->hint_term) {
        PROBE("raft.commit_from_candidate");
        set_commit(r, m->commit);
    }
}

void recv_vote(struct raft *r, const struct raft_message *m)
{
    ASSERT(m->term >= r->term);
    ASSERT_IF(!m->pre, m->term == r->term);
    bool granted = may_grant(r, m) && is_up_to_date(r, m);
    if (granted && r->recover_to != 0) {
        /* This log lost entries to corruption, so a candidate that lacks them could look up to
         * date. */
        PROBE("raft.no_vote_while_recovering");
        granted = false;
    }
    struct raft_message *reply = send_reply(r, RAFT_VOTE_RESULT, m);
    reply->pre = m->pre;
    reply->reject = !granted;
    if (!granted) {
        learn_commit(r, m);
        return;
    }
    if (m->pre) {
        /* A granted pre-vote repeats the term of the request, which may be later than this
         * member's. */
        reply->term = m->term;
        return;
    }
    r->vote = m->from;
    r->election_from_ns = r->now_ns;
    hold_until_durable(reply);
}
