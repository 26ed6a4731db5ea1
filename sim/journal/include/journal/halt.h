/* Ends a run at a failure, without its later steps and phases. */
#ifndef JOURNAL_HALT_H
#define JOURNAL_HALT_H

#include "journal/journal.h"

/* Lets no event run after the present one. The checkers still read what has happened so far. */
void journal_halt(struct journal *journal);
/* True if a known bug explains the failure by what has happened so far. */
bool journal_explains(struct journal *journal, const struct failure *failure);

#endif
