/* Checks the requests for votes that a process sends, its responses, and the elections it wins. */
#include "impl.h"

static bool is_pre_vote(const struct etcd_message *m)
{
    return m->type == ETCD_PRE_VOTE || m->type == ETCD_PRE_VOTE_RESULT;
}

void elections_read(struct raft_process *p, const struct etcd_message *m)
{
    if (m->type == ETCD_VOTE_RESULT && !m->rejected) {
        exchange_with(p, term_view(p, m->term), m->from)->granted = true;
    } else if (m->type == ETCD_TIMEOUT_NOW) {
        term_view(p, m->term + 1)->by_transfer = true;
    } else if (m->type == ETCD_VOTE || m->type == ETCD_PRE_VOTE) {
        struct exchange *x = exchange_with(p, term_view(p, m->term), m->from);
        struct candidacy *c = is_pre_vote(m) ? &x->pre_vote : &x->vote;
        const struct entry_id asked = {m->index, m->log_term};
        if (!c->read) {
            *c = (struct candidacy){true, asked, log_last(&p->log)};
        } else if (entry_is_older(c->asked, asked)) {
            c->asked = asked;
        }
    }
}

/* A later durable term replaces the vote, because the member can never vote in this one again. */
static bool has_durable_vote(const struct raft_process *p, term_t term, member_id_t candidate)
{
    return p->state.term > term || (p->state.term == term && p->state.vote == candidate);
}

/* True if no leader can have changed the log since the process reached this term. */
static bool log_is_settled(struct raft_process *p, term_t term)
{
    for (size_t i = p->terms.count; i-- > 0 && p->terms.items[i]->term >= term;) {
        if (p->terms.items[i]->was_offered) {
            return false;
        }
    }
    return p->state.term == term && log_last(&p->log).term != 0;
}

/* A leader that has stepped down may ask for pre-votes before its own entries are durable. */
static bool may_have_unsaved_tail(const struct raft_process *p, const struct etcd_message *m)
{
    const term_t term = p->state.term;
    return is_pre_vote(m) && p->state.vote == p->id && term > p->boot_state.term &&
           m->log_term == term && m->index > p->log.last;
}

/* etcdraft.tla, Timeout and RequestVote. The request may leave before the own vote is durable. */
void elections_sent_request(struct raft_process *p, const struct etcd_message *m)
{
    term_t term = etcd_message_own_term(m);
    if (!is_pre_vote(m) && p->state.term < term) {
        process_undecided(p, RULE_MESSAGE_JUSTIFIED);
        return;
    }
    if (may_have_unsaved_tail(p, m)) {
        process_undecided(p, RULE_MESSAGE_JUSTIFIED);
    } else if (log_is_settled(p, term) && !p->start.forced) {
        const struct entry_id last = log_last_before(&p->log, m->term);
        DEMAND(p, term <= p->boot_state.term + 1 ? RULE_DURABLE_KEPT : RULE_MESSAGE_JUSTIFIED,
               m->index == last.index && m->log_term == last.term,
               "sends %s to %s for a log that ends at entry %llu of term %llu, but the log in its "
               "WAL ends at entry %llu of term %llu (etcdraft.tla, Restart and RequestVote)",
               etcd_message_name(m), peer_name(p, m->to), U(m->index), U(m->log_term),
               U(last.index), U(last.term));
    }
    index_t floor = campaign_floor(term_view(p, term));
    if (p->state.term == term && log_knows_configs(&p->log, floor)) {
        struct buf words = {.mem = p->mem};
        DEMAND(p, RULE_MESSAGE_JUSTIFIED, may_both_vote(p, m->to, floor),
               "sends %s to %s in term %llu, but according to its log one of the two is not a "
               "voter; at entry %llu the members are %s (etcdraft.tla, Timeout and RequestVote)",
               etcd_message_name(m), peer_name(p, m->to), U(m->term), U(floor),
               members_words(p, &log_point(&p->log, floor)->config, &words));
    }
}

/* The process has decided at some time between reading the request and now. */
static void check_grant(struct raft_process *p, const struct etcd_message *m,
                        const struct candidacy *c)
{
    struct entry_id own = log_last_before(&p->log, m->term);
    if ((is_pre_vote(m) || !log_is_settled(p, m->term)) && entry_is_older(c->own, own)) {
        own = c->own;
    }
    DEMAND(p, RULE_VOTE_UP_TO_DATE, p->start.forced || !entry_is_older(c->asked, own),
           "sends %s that grants term %llu to %s, whose log ends at entry %llu of term %llu, but "
           "the log in its WAL ends at entry %llu of term %llu (Raft dissertation, section 3.6.1)",
           etcd_message_name(m), U(m->term), peer_name(p, m->to), U(c->asked.index),
           U(c->asked.term), U(own.index), U(own.term));
}

/* etcdraft.tla, HandleRequestVoteRequest. */
void elections_sent_response(struct raft_process *p, const struct etcd_message *m)
{
    const struct term_view *t = term_view(p, m->term);
    const struct exchange *x = exchange_of(t, m->to);
    const struct candidacy *c = is_pre_vote(m) ? &x->pre_vote : &x->vote;
    if (is_pre_vote(m) && m->rejected) {
        return; /* it has the sender's term, and does not show which request it answers */
    }
    DEMAND(p, RULE_MESSAGE_JUSTIFIED, c->read,
           "sends %s to %s in term %llu, but has received no such request (etcdraft.tla, "
           "HandleRequestVoteRequest)",
           etcd_message_name(m), peer_name(p, m->to), U(m->term));
    if (!m->rejected) {
        if (!is_pre_vote(m)) {
            DEMAND(p, RULE_DURABLE_TRUE, has_durable_vote(p, m->term, m->to),
                   "sends MsgVoteResp to %s with its vote for %s in term %llu, but its durable WAL "
                   "has term %llu and a vote for %s (Raft dissertation, section 3.8)",
                   peer_name(p, m->to), peer_name(p, m->to), U(m->term), U(p->state.term),
                   peer_name(p, p->state.vote));
            cache_check(p, m, 0, m->to);
        }
        check_grant(p, m, c);
    } else if (log_is_settled(p, m->term) && t->leader == 0 && p->state.vote == 0) {
        const struct entry_id own = log_last(&p->log);
        DEMAND(p, RULE_MESSAGE_JUSTIFIED, entry_is_older(c->asked, own),
               "sends MsgVoteResp that rejects %s in term %llu, but has neither a vote nor a "
               "leader, and the log in its WAL ends at entry %llu of term %llu, the candidate's at "
               "entry %llu of term %llu (Raft dissertation, section 3.4)",
               peer_name(p, m->to), U(m->term), U(own.index), U(own.term), U(c->asked.index),
               U(c->asked.term));
    }
}

static bool has_granted(const void *question, member_id_t id)
{
    const struct quorum_question *q = question;
    return id == q->process->id || exchange_of(q->term, id)->granted;
}

/* A leader that crashes before its own vote is durable can win the same term again. Up to etcd 3.5,
 * the only voter does not wait for that, and sends to its learners at once. */
static void check_own_vote(struct raft_process *p, const struct term_view *t,
                           const struct etcd_message *m)
{
    bool has_other_vote = false;
    ARRAY_EACH (x, t->exchanges) {
        has_other_vote |= x->granted;
    }
    if (has_other_vote) {
        DEMAND(p, RULE_DURABLE_TRUE, has_durable_vote(p, t->term, p->id),
               "sends %s to %s as the leader of term %llu before its own vote is durable: its WAL "
               "has term %llu and a vote for %s (Raft dissertation, section 3.8)",
               etcd_message_name(m), peer_name(p, m->to), U(t->term), U(p->state.term),
               peer_name(p, p->state.vote));
    }
}

/* etcdraft.tla, BecomeLeader. */
void elections_won(struct raft_process *p, struct term_view *t, const struct etcd_message *m)
{
    const struct quorum_question q = {p, t, 0, has_granted};
    /* The only voter may send to its learners before it has saved its term. */
    index_t floor = p->state.term < t->term ? p->log.base.index : campaign_floor(t);
    struct buf words = {.mem = p->mem};
    check_own_vote(p, t, m);
    if (!log_knows_configs(&p->log, floor)) {
        process_undecided(p, RULE_LEADER_VOTES);
        return;
    }
    DEMAND(p, RULE_LEADER_VOTES, quorum_agrees(&q, floor),
           "sends %s to %s as the leader of term %llu, before it has received the votes of a "
           "quorum (%s; etcdraft.tla, BecomeLeader)",
           etcd_message_name(m), peer_name(p, m->to), U(t->term), quorum_words(&q, floor, &words));
}
