/* What difference.c and difference_lines.c share. */
#ifndef OUTPUT_DIFFERENCE_LINES_H
#define OUTPUT_DIFFERENCE_LINES_H

#include "journal/difference.h"

#define LABEL_BESIDES "besides"

extern const char *const state_topic_names[STATE_TOPICS];

/* The differences of a run whose states before and after are taken. */
struct run_differences {
    const struct journal *journal;
    const struct cluster_states *states;
    struct difference made;     /* between before and after */
    struct difference rebooted; /* between after and rebooted; empty if there was no reboot */
};

/* Appends shown_difference.lines. Those with LABEL_BESIDES come last. */
void difference_write_lines(const struct run_differences *d, struct buf *out);

#endif
