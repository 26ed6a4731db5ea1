#include "journal/journal.h"
#include "journal/place.h"
#include "scenario/place.h"

/* Records a failure and ends the run: later events may be consequences of this failure. */
void journal_fail(struct journal *journal, enum verdict verdict, const char *checker,
                  const char *rule, const char *place, const char *text)
{
    struct failure *failure = PUSH(journal, journal->failures);
    failure->verdict = verdict;
    failure->time_ns = journal_now(journal);
    failure->event = journal->engine->event;
    failure->witness = SIZE_MAX;
    failure->line = journal->record != NULL ? journal->record->lines.count : 0;
    failure->checker =
        journal_text(journal, "%s/%s%s%s", checker, rule, *place != '\0' ? "/" : "", place);
    failure->rule = rule;
    failure->place = place;
    failure->text = text;
    journal->stopping = true;
}

void journal_blame_op(struct journal *journal, const struct op *op)
{
    struct failure *failure = &journal->failures.items[journal->failures.count - 1];
    if (op->return_ns != NEVER_NS) {
        failure->time_ns = op->return_ns;
        failure->event = op->return_event;
        failure->line = 0;
        failure->since = op->call_event;
    }
}

const struct failure *journal_worst_failure(const struct journal *journal)
{
    const struct failure *worst = NULL;
    for (size_t i = 0; i < journal->failures.count; i++) {
        const struct failure *failure = &journal->failures.items[i];
        if (worst == NULL || failure->verdict > worst->verdict) {
            worst = failure;
        }
    }
    return worst;
}

const char *journal_place(struct journal *journal, struct position at)
{
    struct buf place = {.mem = journal->mem};
    scenario_place(journal->s, at, &place);
    return buf_cstr(&place);
}

bool run_fails_alike(const char *fingerprint, const char *other)
{
    const char *place = strstr(fingerprint, SCENARIO_PLACE_MARK);
    size_t len = place != NULL ? (size_t)(place - fingerprint) + strlen(SCENARIO_PLACE_MARK) : 0;
    return strcmp(fingerprint, other) == 0 || (len > 0 && strncmp(fingerprint, other, len) == 0);
}

void journal_differs(struct journal *journal, const char *how)
{
    journal_fail(journal, VERDICT_NONDETERMINISTIC, "twice", "hash", "",
                 journal_text(journal, "two runs of one seed differ\n%s", how));
}
