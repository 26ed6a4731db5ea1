/* Campaigns (thesis 3.4), with pre-vote (9.6) and on request of a leader that transfers its
 * leadership (3.10). */
#include "raft_impl.h"

/* A member whose log has a committed but unapplied conf entry may use a configuration that is two
 * changes older than the cluster's. Quorums of the two configurations need not overlap, so this
 * member must not campaign (etcd-io/etcd#7280). */
bool has_unapplied_conf(const struct raft *r)
{
    index_t first = entries_first_conf(&r->log);
    return first != 0 && first <= r->commit;
}

/* True if this member may lead and its state is complete. False while it restores a snapshot, and
 * while its log lacks corrupt entries that it may have acknowledged. */
static bool may_campaign(const struct raft *r)
{
    return r->installing == 0 && r->recover_to == 0 && may_lead(r);
}

void recover_end(struct raft *r)
{
    if (r->recover_to != 0 && r->commit >= r->recover_to && r->durable >= r->recover_to) {
        PROBE("raft.recovered");
        r->recover_to = 0;
        restart_election_clock(r);
    }
}

int64_t election_due_ns(const struct raft *r)
{
    if (!may_campaign(r)) {
        return INT64_MAX;
    }
    int64_t due = r->election_from_ns + r->election_wait_ns;
    /* The only voter of a cluster campaigns at once: no other member could be leader. */
    bool alone = is_alone(r) && r->role == RAFT_FOLLOWER && r->leader == 0 &&
                 !has_unapplied_conf(r) && r->applied >= r->commit;
    if (alone) {
        due = r->election_from_ns;
    }
    return due < r->vote_hold_ns ? r->vote_hold_ns : due;
}

static void request_votes(struct raft *r, enum campaign kind)
{
    index_t last = entries_last(&r->log);
    for (size_t i = 0; i < r->peer_count; i++) {
        struct peer *peer = &r->peers[i];
        if (peer->learner || peer->id == r->config.id) {
            continue;
        }
        struct raft_message *m = send_message(r, RAFT_VOTE, peer->id);
        m->index = last;
        m->log_term = entries_term(&r->log, last);
        m->commit = r->commit;
        m->hint_term = entries_term(&r->log, r->commit);
        m->pre = kind == CAMPAIGN_PRE_VOTE;
        m->force = kind == CAMPAIGN_TRANSFER;
        if (m->pre) {
            m->term = r->term + 1;
        } else {
            /* A vote request may only be sent when the candidate's last entry and its term are
             * durable. Otherwise the candidate could lose entries in a power failure and still win
             * with votes that were granted for the longer log. */
            hold_until_durable(m);
        }
    }
}

void campaign(struct raft *r, enum campaign kind)
{
    ASSERT(r->role != RAFT_LEADER);
    if (!may_campaign(r)) {
        restart_election_clock(r);
        return;
    }
    if (r->role == RAFT_CANDIDATE && r->token_done < r->token_vote) {
        /* The vote of the previous term is not durable yet, so the disk is slower than the election
         * timeout. A new term would only add another write. */
        PROBE("raft.candidate_waits_for_disk");
        restart_election_clock(r);
        return;
    }
    if (has_unapplied_conf(r)) {
        PROBE("raft.campaign_waits_for_conf");
        restart_election_clock(r);
        return;
    }
    if (kind == CAMPAIGN_PRE_VOTE && !is_alone(r)) {
        become_pre_candidate(r);
        request_votes(r, kind);
        if (is_voter(r)) {
            count_vote(r, r->config.id, true);
        }
        return;
    }
    become_candidate(r);
    request_votes(r, kind);
    /* The candidate's own vote is counted when it is durable (event_persisted). */
}

static void count_voters(const struct raft *r, uint32_t *granted, uint32_t *rejected)
{
    *granted = 0;
    *rejected = 0;
    for (size_t i = 0; i < r->peer_count; i++) {
        if (!r->peers[i].learner) {
            *granted += r->peers[i].vote == PEER_VOTE_GRANTED;
            *rejected += r->peers[i].vote == PEER_VOTE_REJECTED;
        }
    }
}

void count_vote(struct raft *r, member_id_t from, bool granted_by)
{
    ASSERT(r->role == RAFT_PRE_CANDIDATE || r->role == RAFT_CANDIDATE);
    struct peer *peer = find_peer(r, from);
    if (peer == NULL || peer->learner) {
        PROBE("raft.vote_of_nonvoter");
        return;
    }
    if (peer->vote != PEER_VOTE_NONE) {
        PROBE("raft.vote_repeated");
        return;
    }
    peer->vote = granted_by ? PEER_VOTE_GRANTED : PEER_VOTE_REJECTED;
    uint32_t granted;
    uint32_t rejected;
    uint32_t quorum = raft_conf_quorum(&r->conf);
    count_voters(r, &granted, &rejected);
    if (granted >= quorum) {
        if (r->role == RAFT_PRE_CANDIDATE) {
            campaign(r, CAMPAIGN_ELECTION);
        } else if (r->token_done >= r->token_vote) {
            become_leader(r);
        }
    } else if (r->conf.voter_count - rejected < quorum) {
        become_follower(r, r->term, 0);
    }
}
