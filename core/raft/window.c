#include "raft/window.h"

#include "base/assert.h"
#include "base/macros.h"
#include "base/probe.h"

/* Target RTTs between two drains. Each drain leaves the link unused for one idle RTT. */
#define DRAIN_INTERVAL 8

void window_reset(struct window *w, uint64_t size_min)
{
    *w = (struct window){.size = size_min,
                         .size_min = size_min,
                         .idle_rtt_ns = -1,
                         .timed_ns = INT64_MAX,
                         .drain_after_ns = INT64_MIN,
                         .period_end_ns = INT64_MIN};
}

/* Returns bytes * part_ns / whole_ns. The product may not fit into 64 bits. */
static uint64_t scale(uint64_t bytes, int64_t part_ns, int64_t whole_ns)
{
    ASSERT(part_ns >= 0 && whole_ns > 0);
    return (uint64_t)((double)bytes * (double)part_ns / (double)whole_ns);
}

/* The allowance grows with the idle RTT, because jitter does. */
int64_t window_target_rtt_ns(const struct window *w, int64_t election_ns)
{
    int64_t idle_ns = MAX(w->idle_rtt_ns, 0);
    return idle_ns + MIN(idle_ns, election_ns) + MAX(election_ns / 4, 1);
}

/* True if a response has used up more than half of the allowance. */
static bool is_late(const struct window *w, int64_t election_ns, int64_t rtt_ns)
{
    return rtt_ns > (w->idle_rtt_ns + window_target_rtt_ns(w, election_ns)) / 2;
}

/* sent_ns comes from the follower, and may be any earlier time. */
static int64_t rtt_of(int64_t election_ns, int64_t sent_ns, int64_t now_ns)
{
    int64_t longest_ns = 4 * election_ns;
    return sent_ns > now_ns - longest_ns ? now_ns - sent_ns : longest_ns;
}

bool window_is_closed(const struct window *w)
{
    return w->draining || w->used >= w->size;
}

bool window_needs_heartbeat(const struct window *w)
{
    return w->draining && w->used == 0;
}

/* An append of this size occupies a narrow link for an eighth of an election timeout. */
uint64_t window_append_bytes(const struct window *w, int64_t election_ns)
{
    uint64_t bytes = scale(w->size, election_ns / 8, window_target_rtt_ns(w, election_ns));
    return MAX(bytes, w->size_min / 2);
}

void window_heartbeat_sent(struct window *w, int64_t now_ns)
{
    if (w->used == 0 && (w->draining || w->timed_ns == INT64_MAX)) {
        w->timed_ns = now_ns;
        w->draining = false;
    }
}

void window_idle_rtt_measured(struct window *w, int64_t election_ns, int64_t rtt_ns)
{
    rtt_ns = MIN(rtt_ns, 2 * election_ns);
    bool latency_fell = rtt_ns < w->idle_rtt_ns / 4;
    w->idle_rtt_ns = latency_fell ? rtt_ns : MAX(w->idle_rtt_ns, rtt_ns);
}

bool window_heartbeat_answered(struct window *w, int64_t election_ns, int64_t sent_ns,
                               int64_t now_ns)
{
    bool timed = sent_ns == w->timed_ns;
    if (sent_ns >= w->timed_ns) {
        w->timed_ns = INT64_MAX;
    }
    if (!timed) {
        return false;
    }
    int64_t rtt_ns = MIN(rtt_of(election_ns, sent_ns, now_ns), 2 * election_ns);
    bool latency_rose = is_late(w, election_ns, rtt_ns);
    window_idle_rtt_measured(w, election_ns, rtt_ns);
    if (latency_rose) {
        /* Doubling would take many of the longer round trips to regain the throughput. */
        PROBE("raft.link_latency_rose");
        uint64_t throughput = MAX(w->delivered, w->delivered_peak);
        uint64_t needed = scale(throughput, w->idle_rtt_ns, election_ns);
        w->size = MAX(w->size, needed);
        w->drain_after_ns = now_ns;
    }
    return true;
}

static void count_delivered(struct window *w, int64_t election_ns, uint64_t bytes, int64_t now_ns)
{
    if (now_ns >= w->period_end_ns) {
        w->delivered_peak = MAX(w->delivered, w->delivered_peak - w->delivered_peak / 8);
        w->delivered = 0;
        w->period_end_ns = now_ns + election_ns;
    }
    w->delivered += bytes;
}

/* A full window delivers `size` bytes in rtt_ns. The steps of one round trip add up to a window of
 * that throughput times the target RTT. */
static void resize(struct window *w, int64_t target_ns, uint64_t bytes, int64_t rtt_ns)
{
    if (rtt_ns > target_ns) {
        uint64_t excess = scale(MIN(bytes, w->size), rtt_ns - target_ns, rtt_ns);
        w->size = MAX(w->size - excess, w->size_min);
    } else if (w->used >= w->size / 2) {
        w->size += 2 * rtt_ns <= target_ns ? bytes : scale(bytes, target_ns - rtt_ns, rtt_ns);
    }
}

void window_answered(struct window *w, int64_t election_ns, uint64_t bytes, int64_t sent_ns,
                     int64_t now_ns)
{
    ASSERT(bytes <= w->used);
    int64_t rtt_ns = rtt_of(election_ns, sent_ns, now_ns);
    if (w->idle_rtt_ns < 0) {
        w->idle_rtt_ns = MIN(rtt_ns, 2 * election_ns);
    } else if (rtt_ns < w->idle_rtt_ns) {
        /* Under jitter, one fast response says little about the next. */
        w->idle_rtt_ns -= (w->idle_rtt_ns - rtt_ns) / 8;
    }
    int64_t target_ns = window_target_rtt_ns(w, election_ns);
    bool may_drain = now_ns >= w->drain_after_ns && w->timed_ns == INT64_MAX;
    if (may_drain && w->used >= w->size && is_late(w, election_ns, rtt_ns)) {
        PROBE("raft.link_drained");
        w->draining = true;
        w->drain_after_ns = now_ns + DRAIN_INTERVAL * MIN(target_ns, election_ns);
    }
    count_delivered(w, election_ns, bytes, now_ns);
    resize(w, target_ns, bytes, rtt_ns);
    w->used -= bytes;
}
