/* The periods in which the cluster refused puts because its database had reached the quota. Reads
 * and deletions still succeed then, and the oracle, which checks the quorum, predicts service. */
#ifndef FIGURES_NO_SPACE_H
#define FIGURES_NO_SPACE_H

#include "figures/figures.h"

/* In engine time: from the first refusal until the alarm was disarmed for the last time, or else
 * until a put succeeded or the timeline ended. */
struct no_space_period {
    int64_t from_ns;
    int64_t to_ns;
};

struct no_space {
    struct no_space_period *items; /* in the order of time, without overlaps */
    size_t count;
    size_t cap;
};

/* The caller frees `items` with the journal's `mem`. */
struct no_space no_space_of(const struct journal *journal);
/* True if nothing was stored after the last refusal, not even by the settle phase. */
bool no_space_remains(const struct journal *journal);
/* Returns how much of the time from `from_ns` to `to_ns` lies in the periods. */
int64_t no_space_during(const struct no_space *periods, int64_t from_ns, int64_t to_ns);

#endif
