/* Checks the effect that is stated for a runbook. */
#include "base/text.h"
#include "impl.h"
#include "scenario/runbook_effect.h"

void check_runbook_effect(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct runbook_effect effect;
    size_t at = 0;
    (void)runbook_effect_parse(runbook_effect_texts(journal->s, &journal->options.apps), journal->s,
                               journal->mem, &effect, &at);
    if (!effect.is_stated || journal->runbook->attempts.count == 0 || !reports_success(journal)) {
        return;
    }
    const size_t count = journal->survey.config.voter_count;
    if (effect.voters != 0 && journal->survey.is_taken && count != effect.voters) {
        const char *what = text_printf(journal->mem, "the cluster has %zu voter%s instead of %zu",
                                       count, text_plural(count), (size_t)effect.voters);
        rule_broken(journal, RULE_RUNBOOK_EFFECT, (struct breach){.what = what, .place = "voters"});
        return;
    }
    rule_broken(journal, RULE_RUNBOOK_OBSERVED,
                (struct breach){.what = "the effect cannot be checked: no state was read"});
}
