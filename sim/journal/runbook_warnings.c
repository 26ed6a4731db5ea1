#include "journal/runbook_warnings.h"

#include "journal/cluster_state.h"
#include "journal/runbook.h"
#include "rules/table.h"

bool is_runbook_warning(const struct journal *journal, const struct caveat *caveat)
{
    return journal->s->runbook &&
           (caveat->exemption == EXEMPTION_CHANGED_BY_RUNBOOK || caveat->kind == CAVEAT_UNFINISHED);
}

bool is_pod_warning(const struct journal *journal, const struct caveat *caveat)
{
    return caveat->kind == CAVEAT_PROBE_KILL ||
           (caveat->kind == CAVEAT_UNFINISHED && pods_have_chart(&journal->options.apps.member));
}

bool is_restore_cost(const struct journal *journal, const struct caveat *caveat)
{
    const struct cluster_states *states = journal->runbook->states;
    return journal->s->runbook && caveat->kind == CAVEAT_RESTORED && states != NULL &&
           states->before.is_taken && states->after.is_taken;
}

bool is_about_runbook(const struct journal *journal, const struct caveat *caveat)
{
    return is_runbook_warning(journal, caveat) || is_restore_cost(journal, caveat);
}
