#include "snapshot/pace.h"

#include "base/duration.h"
#include "base/macros.h"

/* Size of a piece that measures the RTT of the idle link. */
#define PROBE_BYTES 256u
/* RTT from which on the largest usual piece leaves a link idle for most of the time. */
#define FAR_NS (10 * MS_NS)
/* Doubling takes ten round trips to reach megabytes. If the size of the pieces has had no effect on
 * their RTT so many times in a row, the link is far from full, and the size grows by LEAP. */
#define STEADY_MIN 2
#define LEAP       8

/* Heartbeats pass between appends, but wait for the whole of a piece. So the window gets half of
 * the election timeout, which makes a piece occupy the link for about 5/8 of it at most. */
static int64_t budget_ns(const struct snapshot_pace *pace)
{
    return pace->election_ns / 2;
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

static void leap_if_steady(struct snapshot_pace *pace, uint64_t bytes, int64_t rtt_ns)
{
    int64_t change_ns = MAX(rtt_ns - pace->last_rtt_ns, pace->last_rtt_ns - rtt_ns);
    bool grew = pace->window.size > bytes;
    pace->steady = grew && change_ns < pace->election_ns / 100 ? pace->steady + 1 : 0;
    pace->last_rtt_ns = rtt_ns;
    if (pace->steady >= STEADY_MIN && pace->window.idle_rtt_ns >= FAR_NS) {
        pace->window.size = MAX(pace->window.size, LEAP * bytes);
    }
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
