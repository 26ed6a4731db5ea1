#include "journal/accepted.h"

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "journal/known.h"

bool failure_is_known_stall(const struct failure *f)
{
    return f->verdict == VERDICT_STALLED && f->match.bug != NULL &&
           f->match.bug->impact == IMPACT_OTHER;
}

bool rule_is_expectation(const struct rule *rule)
{
    const struct slice id = slice_str(rule->id);
    return slice_starts_with(id, "expect/") || slice_starts_with(id, "step/") ||
           slice_starts_with(id, "application/") || rule == rule_at(RULE_STEP_DONE) ||
           rule == rule_at(RULE_EPOCH_LOST);
}

/* Returns when the failed call was sent if it is an application's, or else the call that it
 * contradicts; INT64_MAX: neither is. */
static int64_t application_call_ns(const struct journal *journal, const struct failure *f)
{
    const uint32_t numbers[] = {f->calls.failed, f->calls.earlier};
    for (size_t i = 0; i < COUNT(numbers) && f->verdict >= VERDICT_STALLED; i++) {
        const struct call *call =
            numbers[i] != 0 ? &journal->calls.calls.items[numbers[i] - 1] : NULL;
        if (call != NULL && call_is_of_application(call)) {
            return call->sent_ns;
        }
    }
    return INT64_MAX;
}

bool failure_is_of_application_call(const struct journal *journal, const struct failure *f)
{
    return application_call_ns(journal, f) != INT64_MAX;
}

static bool is_listed_as_known(const struct journal *journal, const struct failure *f)
{
    const struct run_failure listed = {f->row, f->checker, f->text, f->match, f->layout, f->cause};
    return known_has(journal->options.known, journal->given, &listed);
}

static bool has_unmet_expectation_since(const struct journal *journal, int64_t time_ns)
{
    ARRAY_EACH (f, journal->failures) {
        if (f->verdict == VERDICT_UNMET && rule_is_expectation(f->row) && f->time_ns >= time_ns &&
            !is_listed_as_known(journal, f)) {
            return true;
        }
    }
    return false;
}

/* `known-stalls: warn` is for scenarios that test an application and not etcd. It accepts a known
 * bug of etcd that stalls the cluster, or that involves a call of an application after which no
 * expectation fails. A stall that has ended the run, such as one in the warm-up, is more than a
 * warning: the application has not been tested. */
static enum acceptance acceptance_of(const struct journal *journal, const struct failure *f)
{
    if (is_listed_as_known(journal, f)) {
        return ACCEPTED_AS_KNOWN;
    }
    if (!journal->given->warns_of_known_stalls || journal->halted || f->match.bug == NULL) {
        return NOT_ACCEPTED;
    }
    const int64_t sent_ns = application_call_ns(journal, f);
    const bool has_survived =
        sent_ns != INT64_MAX && !has_unmet_expectation_since(journal, sent_ns);
    return failure_is_known_stall(f) || has_survived ? ACCEPTED_AS_WARNING : NOT_ACCEPTED;
}

void journal_accept_failures(struct journal *journal)
{
    for (size_t i = 0; i < journal->failures.count; i++) {
        struct failure *f = &journal->failures.items[i];
        f->acceptance = acceptance_of(journal, f);
        if (f->acceptance == NOT_ACCEPTED) {
            continue;
        }
        const char *text =
            f->acceptance == ACCEPTED_AS_KNOWN
                ? text_printf(journal->mem, "--known has accepted the failure %s", f->checker)
                : text_printf(journal->mem,
                              "the failure %s is only a warning, because it is etcd's known %s %s",
                              f->checker, f->verdict == VERDICT_STALLED ? "stall" : "bug",
                              f->match.bug->name);
        /* The page has lines of its own about it. */
        *PUSH(journal, journal->caveats) =
            (struct caveat){CAVEAT_ACCEPTED, text, 1, .is_routine = true};
    }
}

bool acceptance_is_repeated(const struct journal *journal, const struct failure *f)
{
    for (const struct failure *earlier = journal->failures.items; earlier < f; earlier++) {
        bool is_alike = strcmp(earlier->checker, f->checker) == 0 &&
                        strcmp(earlier->cause.name, f->cause.name) == 0;
        if (earlier->acceptance == f->acceptance && earlier->match.bug == f->match.bug &&
            (f->match.bug != NULL || is_alike)) {
            return true;
        }
    }
    return false;
}

enum expectations journal_expectations(const struct journal *journal)
{
    bool is_open = !journal_goes_on(journal) || journal->timeline_incomplete ||
                   journal->tally.exemptions[EXEMPTION_FAILED_MEMBER] > 0;
    ARRAY_EACH (f, journal->failures) {
        if (rule_is_expectation(f->row) && f->verdict != VERDICT_UNDECIDED) {
            return EXPECTATIONS_FAILED;
        }
        is_open |= rule_is_expectation(f->row);
    }
    bool has_some = journal->given->expect_count > 0 || journal_has_applications(journal);
    for (size_t i = 0; i < journal->given->step_count; i++) {
        const struct step *step = &journal->given->steps[i];
        has_some |= step->expect.present || step->trigger.kind == TRIGGER_WHEN;
    }
    if (!has_some) {
        return EXPECTATIONS_NONE;
    }
    return is_open ? EXPECTATIONS_UNCHECKED : EXPECTATIONS_HELD;
}

const char *expectations_name(enum expectations expectations)
{
    static const char *const names[] = {[EXPECTATIONS_NONE] = "none",
                                        [EXPECTATIONS_HELD] = "held",
                                        [EXPECTATIONS_UNCHECKED] = "unchecked",
                                        [EXPECTATIONS_FAILED] = "failed"};
    return names[expectations];
}
