/* The lines below the first one in the text of a failure. */
#ifndef FACTS_DETAILS_H
#define FACTS_DETAILS_H

#include "journal/journal.h"

void failure_add_line(struct buf *out, const char *name, const char *text);
/* Adds which voters counted for the quorum at this time, and why the others did not. */
void failure_add_why(struct journal *journal, int64_t time_ns, struct buf *out);

#endif
