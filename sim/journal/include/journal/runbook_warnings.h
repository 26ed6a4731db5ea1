/* Tells the findings about a runbook from the caveats of its run. A caveat limits what the run
 * proves. A warning says what the script has done badly, although no rule is broken. Both are
 * recorded in journal.caveats, and outputs show them apart. */
#ifndef JOURNAL_RUNBOOK_WARNINGS_H
#define JOURNAL_RUNBOOK_WARNINGS_H

#include "journal/journal.h"

bool is_runbook_warning(const struct journal *journal, const struct caveat *caveat);

#endif
