/* How long a declared watch was on a member that could not have delivered a change. */
#ifndef FIGURES_WATCH_BLINDNESS_H
#define FIGURES_WATCH_BLINDNESS_H

#include "journal/journal.h"

/* Returns the longest such time of any instance in the timeline. */
int64_t longest_watch_blindness_ns(const struct journal *journal);

#endif
