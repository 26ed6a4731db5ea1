#include "journal/halt.h"

void journal_halt(struct journal *journal)
{
    journal->stopping = journal->halted = true;
    journal->timeline_incomplete |= journal->end_ns == 0;
}

bool journal_explains(struct journal *journal, const struct failure *failure)
{
    const struct failure copy = *failure; /* the list may move */
    *PUSH(journal, journal->failures) = copy;
    journal_recognise(journal, journal->failures.count - 1);
    return journal->failures.items[--journal->failures.count].match.bug != NULL;
}
