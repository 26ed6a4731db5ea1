/* Snapshots that this member took, and the host's reports about snapshots and links to other
 * members. */
#include "raft_impl.h"

void event_snapshot_taken(struct raft *r, const struct raft_event *e)
{
    ASSERT(e->index <= r->applied);
    /* A snapshot must not cover entries that a power failure can still remove. */
    ASSERT(e->index <= r->durable || e->index <= r->log.base);
    ASSERT(e->compact_to <= e->index);
    if (e->index < r->log.base) {
        /* Since the snapshot was begun, this member has received a newer one. */
        PROBE("raft.snapshot_outrun");
        return;
    }
    if (e->index > r->snapshot_index) {
        ASSERT(e->conf != NULL);
        r->snapshot_index = e->index;
        r->snapshot_term = entries_term(&r->log, e->index);
        r->snapshot_conf = *e->conf;
        ASSERT(raft_conf_is_valid(&r->snapshot_conf));
    }
    if (e->compact_to > r->log.base) {
        entries_compact(&r->log, e->compact_to);
    }
}

void event_snapshot_sent(struct raft *r, const struct raft_event *e)
{
    struct peer *peer = find_peer(r, e->member);
    if (r->role != RAFT_LEADER || peer == NULL) {
        return;
    }
    /* The entries after the snapshot need not find the throughput of the link again. */
    if (e->ok && e->count > peer->inflights.window.size) {
        peer->inflights.window.size = e->count;
    }
    if (peer->state != RAFT_SENDING_SNAPSHOT) {
        return;
    }
    if (!e->ok) {
        peer->pending_snapshot = 0;
    }
    peer_to_probe(peer);
    /* Sends no append before the member acknowledges the snapshot or answers a heartbeat. */
    peer->probe_paused = true;
}

void event_unreachable(struct raft *r, member_id_t to)
{
    struct peer *peer = find_peer(r, to);
    if (r->role != RAFT_LEADER || peer == NULL) {
        return;
    }
    if (peer->state == RAFT_REPLICATE) {
        peer_to_probe(peer);
    }
    ASSERT(peer->inflights.count == 0);
    window_reset(&peer->inflights.window, WINDOW_BYTES_MIN);
}

void event_reachable(struct raft *r, member_id_t to)
{
    struct peer *peer = find_peer(r, to);
    if (r->role != RAFT_LEADER || peer == NULL || to == r->config.id) {
        return;
    }
    peer->probe_paused = false;
    send_append(r, peer, EMPTY_ASKS);
}
