#include "journal/runbook_warnings.h"

#include "rules/table.h"

/* The outage of a restore and the writes that it drops are no findings: a correct one has both. */
bool is_runbook_warning(const struct journal *journal, const struct caveat *caveat)
{
    return journal->s->runbook &&
           (caveat->exemption == EXEMPTION_CHANGED_BY_RUNBOOK || caveat->kind == CAVEAT_UNFINISHED);
}
