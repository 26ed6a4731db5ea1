/* Replication and commits on the leader (thesis 3.5, 3.6; pipelining 10.2.1). */
#include "raft_impl.h"

#include "base/macros.h"

void append_entry(struct raft *r, enum raft_entry_type type, struct slice payload)
{
    ASSERT(r->role == RAFT_LEADER);
    entries_write(r, r->term, type, payload);
    r->uncommitted_bytes += payload.len;
}

/* Sends a snapshot to a follower that needs compacted entries. Returns false if the follower is not
 * active. */
static bool send_snapshot(struct raft *r, struct peer *peer)
{
    if (!peer->recent_active) {
        /* A snapshot is large, so it is only sent to a member that has answered recently (etcd does
         * the same). */
        return false;
    }
    ASSERT(r->snapshot_index >= r->log.base);
    ASSERT(r->snapshot_index > 0);
    PROBE("raft.send_snapshot");
    struct raft_message *m = send_message(r, RAFT_SNAPSHOT, peer->id);
    m->index = r->snapshot_index;
    m->log_term = r->snapshot_term;
    m->conf = &r->snapshot_conf;
    peer_to_snapshot(peer, r->snapshot_index);
    return true;
}

/* Returns how many entries fit into the next append to the peer. Sets `bytes` to their size.
 * Entries that are only on the disk do not share a message with others. */
static size_t fill_append(const struct raft *r, const struct peer *peer, uint64_t *bytes)
{
    uint64_t batch_bytes = window_append_bytes(&peer->inflights.window, r->config.election_ns);
    uint64_t bytes_max = MIN(batch_bytes, r->config.append_bytes_max);
    index_t first = peer->next;
    size_t count = 0;
    index_t last = first <= r->log.spilled ? r->log.spilled : entries_last(&r->log);
    *bytes = 0;
    for (index_t i = first; i <= last && count < r->config.append_entries_max; i++) {
        uint64_t size = entries_size(&r->log, i) + RAFT_ENTRY_OVERHEAD;
        if (count > 0 && *bytes + size > bytes_max) {
            break;
        }
        *bytes += size;
        count++;
    }
    return count;
}

static void send_heartbeat(struct raft *r, struct peer *peer)
{
    struct raft_message *m = send_message(r, RAFT_HEARTBEAT, peer->id);
    /* The follower's log may differ from the leader's after its match index, so the follower must
     * not commit more. */
    m->commit = peer->match < r->commit ? peer->match : r->commit;
    m->context = r->round;
    m->sent_ns = r->now_ns;
    /* In the other states, the link may carry bytes that the window does not count. */
    if (peer->state == RAFT_REPLICATE) {
        window_heartbeat_sent(&peer->inflights.window, r->now_ns);
    }
}

bool send_append(struct raft *r, struct peer *peer, enum empty_append empty)
{
    ASSERT(r->role == RAFT_LEADER);
    ASSERT(peer->id != r->config.id);
    if (peer->state == RAFT_REPLICATE && window_needs_heartbeat(&peer->inflights.window)) {
        send_heartbeat(r, peer);
    }
    if (peer_is_paused(peer, &r->config)) {
        return false;
    }
    index_t prev = peer->next - 1;
    ASSERT(prev <= entries_last(&r->log));
    if (prev < r->log.base) {
        return send_snapshot(r, peer);
    }
    if (prev == entries_last(&r->log) && empty == EMPTY_NEVER) {
        return false;
    }
    uint64_t bytes;
    size_t count = fill_append(r, peer, &bytes);
    struct raft_message *m = send_message(r, RAFT_APPEND, peer->id);
    m->index = prev;
    m->log_term = entries_term(&r->log, prev);
    m->commit = r->commit;
    m->quiet = count == 0 && empty == EMPTY_TELLS && peer->state == RAFT_REPLICATE;
    m->entry_count = count; /* output_finish sets the pointer to the entries */
    peer->commit_sent = r->commit;
    if (count > 0) {
        peer_sent(peer, r->mem, prev + count, bytes, r->now_ns);
    } else if (peer->state == RAFT_PROBE) {
        peer->probe_paused = true;
    }
    return true;
}

void send_all_appends(struct raft *r, struct peer *peer, enum empty_append empty)
{
    while (send_append(r, peer, empty)) {
        empty = EMPTY_NEVER;
    }
}

void broadcast_appends(struct raft *r)
{
    for (size_t i = 0; i < r->peer_count; i++) {
        struct peer *peer = &r->peers[i];
        if (peer->id != r->config.id) {
            /* An append without entries is sent only if the follower does not know the commit
             * index. */
            send_all_appends(r, peer, peer->commit_sent < r->commit ? EMPTY_TELLS : EMPTY_NEVER);
        }
    }
}

void broadcast_heartbeats(struct raft *r)
{
    for (size_t i = 0; i < r->peer_count; i++) {
        struct peer *peer = &r->peers[i];
        if (peer->id != r->config.id) {
            send_heartbeat(r, peer);
        }
    }
}

bool has_committed_in_term(const struct raft *r)
{
    return r->commit >= r->term_first;
}

void set_commit(struct raft *r, index_t index)
{
    ASSERT(index >= r->commit);
    ASSERT(index <= entries_last(&r->log));
    if (r->role == RAFT_LEADER) {
        index_t first = r->commit + 1 > r->term_first ? r->commit + 1 : r->term_first;
        for (index_t i = first; i <= index; i++) {
            ASSERT(r->uncommitted_bytes >= entries_at(&r->log, i)->payload.len);
            r->uncommitted_bytes -= entries_at(&r->log, i)->payload.len;
        }
    }
    r->commit = index;
}

static uint64_t match_of(const struct raft *r, const struct peer *peer)
{
    (void)r;
    return peer->match;
}

bool advance_commit(struct raft *r)
{
    ASSERT(r->role == RAFT_LEADER);
    /* The match index of this member itself is its durable index. */
    index_t index = quorum_value(r, match_of);
    if (index <= r->commit) {
        return false;
    }
    /* An entry of an earlier term may be on a quorum and still be replaced by another leader
     * (thesis 3.6.2, figure 3.7). So the leader only counts copies of entries of its own term;
     * these commit all earlier ones, too. */
    if (entries_term(&r->log, index) != r->term) {
        PROBE("raft.commit_waits_for_own_term");
        return false;
    }
    bool first_of_term = !has_committed_in_term(r);
    set_commit(r, index);
    if (first_of_term) {
        reads_release(r);
    }
    return true;
}
