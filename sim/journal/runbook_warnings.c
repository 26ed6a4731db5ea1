#include "journal/runbook_warnings.h"

#include "journal/runbook.h"
#include "rules/table.h"

/* If no member ran, the start state has lost the writes that a restore does not bring back. */
static bool found_running_member(const struct journal *journal)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        if (journal->members[i].spec->listed && (journal->runbook->start.down & bit(i)) == 0) {
            return true;
        }
    }
    return false;
}

bool is_runbook_warning(const struct journal *journal, const struct caveat *caveat)
{
    if (!journal->s->runbook) {
        return false;
    }
    switch (caveat->exemption) {
    case EXEMPTION_CHANGED_BY_RUNBOOK:
    case EXEMPTION_RESTORE_OUTAGE: return true;
    case EXEMPTION_AFTER_BACKUP: return found_running_member(journal);
    default: return caveat->kind == CAVEAT_UNFINISHED;
    }
}
