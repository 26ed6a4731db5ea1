/* The end of the fingerprint of a failure that belongs to a step or an expectation. */
#ifndef JOURNAL_PLACE_H
#define JOURNAL_PLACE_H

#include "journal/journal.h"

/* Returns scenario_place of this position. The text lives as long as the run. */
const char *journal_place(struct journal *journal, struct position at);

#endif
