#include "snapshot/pace.h"

#include "base/duration.h"
#include "base/macros.h"

/* Size of a piece that measures the RTT of the idle link. */
#define PROBE_BYTES 256u
/* RTT from which on the largest usual piece leaves a link idle for most of the time. */
#define FAR_NS (10 * MS_NS)
/* The most that a piece grows at once on a link without jitter. */
#define LEAP_MAX 32

/* Heartbeats pass between appends, but wait for the whole of a piece. So the window gets only a
 * part of the election timeout, and even on the longest link a piece is meant to take less than
 * one. */
static int64_t budget_ns(const struct snapshot_pace *pace)
{
    return pace->election_ns * 3 / 4;
}

void snapshot_pace_init(struct snapshot_pace *pace, int64_t election_ns)
{
    *pace = (struct snapshot_pace){.election_ns = election_ns};
    window_reset(&pace->window, SNAPSHOT_WANT_MIN);
}

uint32_t snapshot_pace_ask(struct snapshot_pace *pace, int64_t now_ns)
{
    if (pace->want == 0) {
        pace->first_asked_ns = now_ns;
        pace->want = pace->window.draining ? PROBE_BYTES : (uint32_t)pace->window.size;
    } else {
        /* The request or the piece is lost, or the piece is too large for the link. A smaller size
         * also shows which of the requests a piece answers. */
        pace->want = MAX(pace->want / 2, 1);
    }
    pace->asked_ns = now_ns;
    return pace->want;
}

int64_t snapshot_pace_timeout_ns(const struct snapshot_pace *pace)
{
    return MAX(pace->election_ns, window_target_rtt_ns(&pace->window, budget_ns(pace)) * 5 / 4);
}

/* Doubling takes ten round trips to reach megabytes. While the RTT of a long link has never varied,
 * the little time that a larger piece has added gives the throughput. */
static void leap_if_steady(struct snapshot_pace *pace, uint64_t bytes, int64_t rtt_ns)
{
    int64_t added_ns = MAX(rtt_ns - pace->last_rtt_ns, pace->last_rtt_ns - rtt_ns) + 1;
    bool is_first = pace->last_bytes == 0;
    pace->has_varied |= !is_first && added_ns > pace->election_ns / 100;
    if (!is_first && !pace->has_varied && bytes > pace->last_bytes &&
        pace->window.idle_rtt_ns >= FAR_NS) {
        uint64_t fitting =
            (bytes - pace->last_bytes) * (uint64_t)(pace->election_ns / 8 / added_ns);
        pace->window.size = MAX(pace->window.size, MIN(fitting, LEAP_MAX * bytes));
    }
    pace->last_bytes = bytes;
    pace->last_rtt_ns = rtt_ns;
}

void snapshot_pace_answered(struct snapshot_pace *pace, uint64_t bytes, int64_t now_ns)
{
    struct window *window = &pace->window;
    if (pace->want == 0) {
        return; /* the piece was requested before this pace began */
    }
    int64_t asked_ns = bytes > pace->want ? pace->first_asked_ns : pace->asked_ns;
    pace->want = 0;
    if (window->draining) {
        window->draining = false;
        window_idle_rtt_measured(window, budget_ns(pace), now_ns - asked_ns);
        return;
    }
    window->used = bytes;
    window_answered(window, budget_ns(pace), bytes, asked_ns, now_ns);
    leap_if_steady(pace, bytes, now_ns - asked_ns);
    window->size =
        MIN(window->size, window->idle_rtt_ns >= FAR_NS ? SNAPSHOT_WANT_FAR : SNAPSHOT_WANT_MAX);
}
