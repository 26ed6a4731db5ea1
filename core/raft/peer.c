#include "peer.h"

#include "base/assert.h"
#include "base/probe.h"

static void inflights_clear(struct inflights *f)
{
    f->head = 0;
    f->count = 0;
    f->bytes = 0;
    f->arrived = 0;
    f->window.used = 0;
}

static bool inflights_are_full(const struct inflights *f, const struct raft_config *config)
{
    return f->count >= config->inflight_max || f->bytes >= config->inflight_bytes_max;
}

/* Returns the oldest append that is still on its way; NULL if there is none. */
static const struct inflight *inflights_under_way(const struct inflights *f)
{
    return f->arrived < f->count ? &f->ring[(f->head + f->arrived) & (f->cap - 1)] : NULL;
}

static void inflights_add(struct inflights *f, struct mem *mem, struct inflight item)
{
    if (f->count == f->cap) {
        uint32_t cap = f->cap == 0 ? 16 : f->cap * 2;
        struct inflight *ring = mem_alloc(mem, cap * sizeof(*ring));
        for (uint32_t i = 0; i < f->count; i++) {
            ring[i] = f->ring[(f->head + i) & (f->cap - 1)];
        }
        mem_free(mem, f->ring);
        f->ring = ring;
        f->cap = cap;
        f->head = 0;
    }
    f->ring[(f->head + f->count) & (f->cap - 1)] = item;
    f->count++;
    f->bytes += item.bytes;
    f->window.used += item.bytes;
}

static void inflights_free_oldest(struct inflights *f)
{
    ASSERT(f->count > 0);
    if (f->arrived > 0) {
        f->arrived--;
    } else {
        f->window.used -= f->ring[f->head].bytes;
    }
    f->bytes -= f->ring[f->head].bytes;
    f->head = (f->head + 1) & (f->cap - 1);
    f->count--;
}

static void inflights_free_through(struct inflights *f, index_t index)
{
    while (f->count > 0 && f->ring[f->head].last <= index) {
        inflights_free_oldest(f);
    }
}

void peer_reset(struct peer *peer, index_t last)
{
    peer->recent_active = false;
    peer->state = RAFT_PROBE;
    peer->probe_paused = false;
    peer->match = 0;
    peer->match_boot = 0;
    peer->next = last + 1;
    peer->commit_sent = 0;
    peer->pending_snapshot = 0;
    peer->after_snapshot = false;
    peer->loading = false;
    peer->heard_ns = 0;
    peer->round_acked = 0;
    peer->lease_from_ns = INT64_MIN;
    peer->probed_ns = INT64_MIN;
    window_reset(&peer->inflights.window, WINDOW_BYTES_MIN);
    inflights_clear(&peer->inflights);
    /* Forwarded proposals are accepted only in the term for which they were sent, so a new leader
     * needs no sequence numbers of earlier terms. */
    peer->forwarded = (struct forward_window){0};
}

void peer_fini(struct peer *peer, struct mem *mem)
{
    mem_free(mem, peer->inflights.ring);
}

bool peer_is_paused(const struct peer *peer, const struct raft_config *config)
{
    switch (peer->state) {
    case RAFT_PROBE: return peer->probe_paused;
    case RAFT_REPLICATE:
        return inflights_are_full(&peer->inflights, config) ||
               window_is_closed(&peer->inflights.window);
    case RAFT_SENDING_SNAPSHOT: return true;
    }
    UNREACHABLE();
}

void peer_sent(struct peer *peer, struct mem *mem, index_t last, uint64_t bytes, int64_t now_ns)
{
    ASSERT(last >= peer->next);
    if (peer->state == RAFT_REPLICATE) {
        peer->next = last + 1;
        inflights_add(&peer->inflights, mem, (struct inflight){last, bytes, now_ns});
    } else {
        ASSERT(peer->state == RAFT_PROBE);
        peer->probe_paused = true;
        peer->probed_ns = now_ns;
    }
}

void peer_arrived_through(struct peer *peer, const struct raft_config *config, index_t index,
                          int64_t now_ns)
{
    struct inflights *f = &peer->inflights;
    const struct inflight *append;
    for (; (append = inflights_under_way(f)) != NULL && append->last <= index; f->arrived++) {
        window_answered(&f->window, config->election_ns, append->bytes, append->sent_ns, now_ns);
    }
}

void peer_arrived_before(struct peer *peer, const struct raft_config *config, int64_t sent_ns,
                         int64_t now_ns)
{
    struct inflights *f = &peer->inflights;
    const struct inflight *append;
    uint64_t bytes = 0;
    bool was_first = window_heartbeat_answered(&f->window, config->election_ns, sent_ns, now_ns);
    while (!was_first && (append = inflights_under_way(f)) != NULL && append->sent_ns <= sent_ns) {
        f->arrived++;
        bytes += append->bytes;
    }
    window_answered(&f->window, config->election_ns, bytes, sent_ns, now_ns);
}

bool peer_acked(struct peer *peer, index_t index, index_t base)
{
    bool news = index > peer->match;
    if (news) {
        peer->match = index;
        peer->probe_paused = false;
        if (peer->next <= index) {
            peer->next = index + 1;
        }
    }
    switch (peer->state) {
    case RAFT_PROBE:
        /* Even a repeated answer shows up to which index the logs are equal, so the leader can send
         * appends from there without waiting for answers. */
        if (index == peer->match) {
            peer->state = RAFT_REPLICATE;
            peer->next = peer->match + 1;
            inflights_clear(&peer->inflights);
        }
        break;
    case RAFT_REPLICATE: inflights_free_through(&peer->inflights, index); break;
    case RAFT_SENDING_SNAPSHOT:
        /* The follower now has all compacted entries, or at least what the snapshot covers. Then it
         * gets appends again, or a newer snapshot if entries after this one are compacted, too. */
        if (peer->match >= base || peer->match >= peer->pending_snapshot) {
            peer->state = RAFT_REPLICATE;
            peer->next = peer->match + 1;
            peer->pending_snapshot = 0;
            inflights_clear(&peer->inflights);
        }
        break;
    }
    ASSERT(peer->match < peer->next);
    return news;
}

bool peer_refused(struct peer *peer, index_t prev, index_t agree)
{
    switch (peer->state) {
    case RAFT_REPLICATE:
        if (prev <= peer->match) {
            PROBE("raft.stale_refusal");
            return false;
        }
        peer_to_probe(peer);
        return true;
    case RAFT_PROBE:
        if (peer->next - 1 != prev) {
            PROBE("raft.stale_refusal_of_probe");
            return false;
        }
        if (prev <= peer->match) {
            /* The member refuses entries that it had acknowledged: the refusal is old, or the
             * member lost its log. Retrying at once could repeat forever, so the leader waits for
             * the next heartbeat. */
            PROBE("raft.refusal_below_match");
            return false;
        }
        peer->next = (agree < prev ? agree : prev - 1) + 1;
        if (peer->next <= peer->match) {
            peer->next = peer->match + 1;
        }
        peer->probe_paused = false;
        return true;
    case RAFT_SENDING_SNAPSHOT: return false;
    }
    UNREACHABLE();
}

void peer_lost_entries(struct peer *peer, uint64_t boot, index_t agree)
{
    ASSERT(boot > peer->match_boot && agree < peer->next);
    peer->match = 0;
    peer->match_boot = boot;
    peer_to_probe(peer);
    peer->next = agree + 1;
}

void peer_to_probe(struct peer *peer)
{
    /* Unacknowledged appends may be lost, so the leader sends them again. After a snapshot, it
     * continues with the first entry that the snapshot does not cover. */
    index_t from = peer->match;
    if (peer->state == RAFT_SENDING_SNAPSHOT && peer->pending_snapshot > from) {
        from = peer->pending_snapshot;
    }
    peer->state = RAFT_PROBE;
    peer->next = from + 1;
    peer->probe_paused = false;
    peer->pending_snapshot = 0;
    inflights_clear(&peer->inflights);
}

void peer_to_snapshot(struct peer *peer, index_t snapshot)
{
    peer->state = RAFT_SENDING_SNAPSHOT;
    peer->pending_snapshot = snapshot;
    peer->after_snapshot = true;
    peer->probe_paused = false;
    inflights_clear(&peer->inflights);
}

void peer_free_oldest(struct peer *peer, const struct raft_config *config)
{
    if (inflights_are_full(&peer->inflights, config)) {
        inflights_free_oldest(&peer->inflights);
    }
}

bool forward_window_take(struct forward_window *w, uint64_t boot, uint64_t seq)
{
    if (boot != w->boot) {
        if (boot < w->boot) {
            return false;
        }
        *w = (struct forward_window){.boot = boot};
    }
    if (seq > w->high) {
        uint64_t shift = seq - w->high;
        if (shift >= FORWARD_WINDOW) {
            memset(w->bits, 0, sizeof(w->bits));
        } else {
            for (uint64_t s = w->high + 1; s <= seq; s++) {
                w->bits[s / 64 % (FORWARD_WINDOW / 64)] &= ~(UINT64_C(1) << s % 64);
            }
        }
        w->high = seq;
    } else if (w->high - seq >= FORWARD_WINDOW) {
        return false;
    }
    uint64_t *word = &w->bits[seq / 64 % (FORWARD_WINDOW / 64)];
    uint64_t bit = UINT64_C(1) << seq % 64;
    if ((*word & bit) != 0) {
        return false;
    }
    *word |= bit;
    return true;
}
