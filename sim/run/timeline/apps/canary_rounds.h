/* The pace and the result of a canary's check after the faults, in which it has to keep succeeding.
 *
 * A round is one try at an instance. With NAME.any, the instances share their rounds, and a round
 * fails only if it fails at each of them. */
#ifndef TIMELINE_CANARY_ROUNDS_H
#define TIMELINE_CANARY_ROUNDS_H

#include <stddef.h>
#include <stdint.h>

struct canary_rounds {
    int64_t due_ns;   /* when the present round begins */
    int64_t limit_ns; /* the time from which a failed round is the last */
    int64_t pause_ns; /* between rounds that succeed */
    bool is_sparse;   /* a few rounds are enough, unless one of them fails */
    int64_t since_ns; /* when the present series of successes or failures began */
    size_t successes; /* in that series */
    bool has_relapsed;
};

/* Each of these ends the present round, and returns true if it was the last. `steady_ns` is how
 * long the canary has to keep succeeding. */
bool canary_rounds_succeed(struct canary_rounds *rounds, int64_t now_ns, int64_t steady_ns);
bool canary_rounds_fail(struct canary_rounds *rounds, int64_t now_ns);

#endif
