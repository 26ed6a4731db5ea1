/* Leadership transfer (thesis 3.10): the leader accepts no more proposals, waits until the target
 * has all entries, and tells it to campaign at once. It gives up after one election timeout. */
#include "raft_impl.h"

void transfer_end(struct raft *r, int err)
{
    r->transferee = 0;
    r->out.transfer_err = err;
}

void transfer_try(struct raft *r, const struct peer *peer)
{
    if (r->removed) {
        transfer_by_removed(r);
        return;
    }
    if (peer->id != r->transferee || peer->match != entries_last(&r->log)) {
        return;
    }
    send_message(r, RAFT_TIMEOUT_NOW, peer->id);
    /* Leader stickiness, on which leases rely, does not apply to the target's vote requests.
     * TimeoutNow may arrive at any later time of this term, so the leader uses no lease until the
     * term ends. */
    r->lease_given_up = true;
}

void event_transfer(struct raft *r, member_id_t to)
{
    if (r->role != RAFT_LEADER) {
        r->out.transfer_err = ERR_ETCD_NOT_LEADER;
        return;
    }
    struct peer *peer = find_peer(r, to);
    if (peer == NULL || peer->learner || to == r->config.id) {
        r->out.transfer_err = ERR_ETCD_BAD_TRANSFEREE;
        return;
    }
    if (r->transferee == to) {
        return;
    }
    if (r->transferee != 0) {
        transfer_end(r, ERR_CANCELED);
    }
    r->transferee = to;
    r->transfer_due_ns = r->now_ns + r->config.election_ns;
    if (peer->match == entries_last(&r->log)) {
        transfer_try(r, peer);
    } else {
        send_all_appends(r, peer, EMPTY_ASKS);
    }
}

void event_transfer_abort(struct raft *r)
{
    if (r->transferee != 0) {
        transfer_end(r, ERR_CANCELED);
    }
}

void recv_timeout_now(struct raft *r, const struct raft_message *m)
{
    if (r->role != RAFT_FOLLOWER || r->leader != m->from) {
        PROBE("raft.timeout_now_misdirected");
        return;
    }
    if (!is_voter(r)) {
        return;
    }
    if (has_unapplied_conf(r)) {
        /* When a leader removes itself, TimeoutNow arrives right after the committed conf entry.
         * The campaign begins when that entry is applied. */
        PROBE("raft.transfer_waits_for_conf");
        r->called_in_term = r->term;
        return;
    }
    campaign(r, CAMPAIGN_TRANSFER);
}

void transfer_resume(struct raft *r)
{
    if (r->called_in_term != 0 && r->called_in_term == r->term && r->role == RAFT_FOLLOWER &&
        is_voter(r) && !has_unapplied_conf(r)) {
        r->called_in_term = 0;
        campaign(r, CAMPAIGN_TRANSFER);
    }
}

/* True if the voter can campaign with the whole log when a TimeoutNow arrives that is sent now. */
static bool can_take_over(const struct raft *r, const struct peer *peer)
{
    return !peer->loading && peer->state == RAFT_REPLICATE && peer->next > entries_last(&r->log);
}

static bool is_better_heir(const struct raft *r, const struct peer *peer, const struct peer *than)
{
    if (than->loading && can_take_over(r, peer)) {
        return true;
    }
    return peer->match > than->match && !(peer->loading && can_take_over(r, than));
}

void transfer_by_removed(struct raft *r)
{
    const struct peer *heir = NULL;
    for (size_t i = 0; i < r->peer_count; i++) {
        const struct peer *peer = &r->peers[i];
        if (!peer->learner && (heir == NULL || is_better_heir(r, peer, heir))) {
            heir = peer;
        }
    }
    if (heir != NULL) {
        send_message(r, RAFT_TIMEOUT_NOW, heir->id);
    }
}
