/* The gaps that the cases of a file share in `quorate run`. As in a campaign, a sweep needs only
 * one point that is reached, and a line of `sometimes` only one case that prints it. */
#ifndef CMD_SHARED_GAPS_H
#define CMD_SHARED_GAPS_H

#include "journal/journal.h"
#include "journal/warning_verdict.h"

struct gap_pool {
    bool has_goals;  /* or else the gaps of a sweep */
    uint64_t series; /* of that sweep */
    const struct target *target;
    struct gap_sums sums;
    struct goal_sums goals;
};

struct shared_gaps {
    ARRAY(struct gap_pool) list;
    size_t refused;      /* cases that cannot run */
    const char *refusal; /* its first line says why the first one cannot */
};

/* Counts what the finished run of a case has left to the others. */
void shared_gaps_add(struct shared_gaps *gaps, const struct journal *journal, struct mem *mem);
/* Counts the cases that cannot run. The text has to last as long as `gaps`. */
void shared_gaps_refuse(struct shared_gaps *gaps, size_t cases, const char *why);
/* Returns the verdict of all counted runs, and appends the gaps that make it undecided. */
enum verdict shared_gaps_verdict(const struct shared_gaps *gaps, struct buf *out);

#endif
