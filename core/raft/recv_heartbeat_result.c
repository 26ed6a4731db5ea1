/* Results of heartbeats on the leader. */
#include "raft_impl.h"

/* Sends an append if the follower has not acknowledged all entries, because earlier appends may be
 * lost. The follower refuses it if entries before it are missing, and the leader then continues at
 * the missing ones. */
static void resend(struct raft *r, struct peer *peer, int64_t heartbeat_sent_ns)
{
    /* A heartbeat from before the last probe does not show that the probe is lost. */
    if (heartbeat_sent_ns >= peer->probed_ns) {
        peer->probe_paused = false;
    }
    peer_arrived_before(peer, &r->config, heartbeat_sent_ns, r->now_ns);
    peer_free_oldest(peer, &r->config);
    if (peer->match < entries_last(&r->log) || peer->state == RAFT_PROBE) {
        send_all_appends(r, peer, EMPTY_ASKS);
    }
}

void recv_heartbeat_result(struct raft *r, const struct raft_message *m)
{
    struct peer *peer = find_peer(r, m->from);
    if (r->role != RAFT_LEADER || peer == NULL) {
        return;
    }
    peer->recent_active = true;
    peer->heard_ns = r->now_ns;
    if (m->context > r->round || m->sent_ns > r->now_ns) {
        PROBE("raft.heartbeat_result_malformed");
        return;
    }
    if (m->sent_ns >= peer->lease_from_ns) {
        peer->loading = m->index != 0;
        peer->lease_from_ns = m->sent_ns;
    }
    resend(r, peer, m->sent_ns);
    transfer_try(r, peer);
    if (m->context > peer->round_acked) {
        peer->round_acked = m->context;
        reads_advance(r);
    }
}
