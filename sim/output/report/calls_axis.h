/* The axis of time in the picture of calls.
 *
 * Calls of a millisecond can lie seconds apart, and their order matters. So each distance between
 * two of their times gets a least width, and only the rest of the axis is divided by duration. */
#ifndef REPORT_CALLS_AXIS_H
#define REPORT_CALLS_AXIS_H

#include "impl.h"

#define AXIS_TIMES_MAX (CALLS_SHOWN * (2 + MESSAGES_SHOWN))

struct calls_axis {
    int left; /* in pixels */
    int right;
    int64_t times_ns[AXIS_TIMES_MAX]; /* ascending */
    size_t time_count;
    int xs[AXIS_TIMES_MAX]; /* for each of them */
    int decimals;
};

/* Fills in an axis that has its ends, for at least one call. Without `has_times`, only the order
 * counts. */
void axis_make(struct calls_axis *a, const struct wrong_answer *w, bool has_times);
int axis_x(const struct calls_axis *a, int64_t time_ns);
/* Returns seconds, with enough decimals to tell the times of the axis apart. */
const char *axis_seconds(const struct calls_axis *a, struct mem *mem, int64_t ns);

#endif
