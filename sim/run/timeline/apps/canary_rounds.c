#include "canary_rounds.h"

#include "base/duration.h"
#include "base/macros.h"

/* They add up to a minute, and are uneven so that they do not fall into step with a service that
 * fails periodically. */
static const int64_t sparse_pauses_ns[] = {3 * SEC_NS, 7 * SEC_NS, 13 * SEC_NS, 17 * SEC_NS,
                                           20 * SEC_NS};

/* After a relapse, sparse rounds would give a flapping service many chances to be lucky. */
static int64_t next_pause_ns(const struct canary_rounds *rounds)
{
    if (!rounds->is_sparse || rounds->has_relapsed) {
        return rounds->pause_ns;
    }
    return sparse_pauses_ns[rounds->successes % COUNT(sparse_pauses_ns)];
}

bool canary_rounds_succeed(struct canary_rounds *rounds, int64_t now_ns, int64_t steady_ns)
{
    if (rounds->successes == 0) {
        rounds->since_ns = now_ns;
    }
    const int64_t end_ns = rounds->since_ns + steady_ns;
    if (rounds->due_ns >= end_ns) {
        return true;
    }
    rounds->due_ns = MAX(now_ns, MIN(now_ns + next_pause_ns(rounds), end_ns));
    rounds->successes++;
    return false;
}

/* The pauses double, and the last round begins at the limit. */
bool canary_rounds_fail(struct canary_rounds *rounds, int64_t now_ns)
{
    if (rounds->successes > 0) {
        rounds->has_relapsed = true;
        rounds->since_ns = now_ns;
        rounds->successes = 0;
    }
    if (rounds->due_ns >= rounds->limit_ns) {
        return true;
    }
    const int64_t pause_ns = MAX(now_ns - rounds->since_ns, SEC_NS);
    rounds->due_ns = MAX(now_ns, MIN(now_ns + pause_ns, rounds->limit_ns));
    return false;
}
