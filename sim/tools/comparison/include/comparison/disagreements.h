/* Compares the runs of one scenario on several platforms by their outcomes and figures. Terms and
 * who leads differ from run to run, and are not compared. Figures also vary with the seed, so only
 * large differences count. */
#ifndef COMPARISON_DISAGREEMENTS_H
#define COMPARISON_DISAGREEMENTS_H

#include "inputs/platforms.h"
#include "runner/runner.h"

/* Initialise it with zeros, `mem` and `s`. */
struct disagreements {
    struct mem *mem;
    const char *names[PLATFORMS_MAX];
    struct buf outcomes[PLATFORMS_MAX]; /* see run_outcomes */
    /* NULL: the figures cannot be compared, because each platform has drawn other faults */
    const struct scenario *s;
    struct figures figures[PLATFORMS_MAX];
    size_t count;
};

void disagreements_add(struct disagreements *c, const char *platform, const struct run *run);
/* Appends the outcomes and figures that differ, for a terminal or as one JSON object. */
void disagreements_write(const struct disagreements *c, bool json, struct buf *out);

#endif
