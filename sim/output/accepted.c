/* The failures that do not count for the verdict, and what has become of the user's expectations
 * beside a known stall. */
#include "journal/accepted.h"

#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define LABEL_COLUMNS 10

static void print_labelled(const char *label, const char *text, struct buf *out)
{
    buf_printf(out, "%-*s", LABEL_COLUMNS, label);
    text_wrap(out, text, LABEL_COLUMNS, PRINT_WIDTH - LABEL_COLUMNS);
}

static void print_failure(const struct journal *journal, const struct failure *f, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    bool warns = f->acceptance == ACCEPTED_AS_WARNING;
    run_identifier(f->checker, &f->cause, &text);
    buf_printf(&text, " (%s) %s", verdict_name(f->verdict),
               warns ? "is a known stall of etcd, and does not fail this scenario"
                     : "is listed in --known");
    print_labelled(warns ? LABEL_WARNING : LABEL_ACCEPTED, buf_cstr(&text), out);
    if (f->match.bug == NULL) {
        buf_clear(&text);
        format_names(journal, f->text, &text);
        text.len = strcspn(buf_cstr(&text), "\n");
        print_labelled("", buf_cstr(&text), out);
    }
    bug_match_write(&f->match, LABEL_COLUMNS, out);
    buf_fini(&text);
}

/* True if an expectation has failed after a known stall had begun. */
static bool has_failure_after_stall(const struct journal *journal)
{
    int64_t stall_ns = INT64_MAX;
    int64_t failure_ns = INT64_MIN;
    ARRAY_EACH (f, journal->failures) {
        if (failure_is_known_stall(f)) {
            stall_ns = MIN(stall_ns, diagnosis_of(journal, f)->origin.from_ns);
        } else if (rule_is_expectation(f->row)) {
            failure_ns = MAX(failure_ns, diagnosis_of(journal, f)->origin.to_ns);
        }
    }
    return stall_ns < failure_ns;
}

static bool is_first_of_fingerprint(const struct journal *journal, const struct failure *f)
{
    const struct failure *first = journal->failures.items;
    while (strcmp(first->checker, f->checker) != 0) {
        first++;
    }
    return first == f;
}

static void print_expectations(const struct journal *journal, enum expectations expectations,
                               struct buf *out)
{
    static const char *const words[] = {
        [EXPECTATIONS_HELD] = "all your expectations were checked, and they held",
        [EXPECTATIONS_UNCHECKED] = "none of your expectations failed, but not all could be checked",
        [EXPECTATIONS_FAILED] = "not all your expectations held"};
    struct buf text = {.mem = out->mem};
    const char *separator = ": ";
    buf_add_str(&text, words[expectations]);
    ARRAY_EACH (f, journal->failures) {
        if (rule_is_expectation(f->row) && is_first_of_fingerprint(journal, f)) {
            buf_printf(&text, "%s%s", separator, f->checker);
            separator = ", ";
        }
    }
    if (has_failure_after_stall(journal)) {
        buf_add_str(&text, "; etcd's stall began earlier, and may be the cause");
    }
    print_labelled(LABEL_EXPECTED, buf_cstr(&text), out);
    buf_fini(&text);
}

void print_accepted(const struct journal *journal, struct buf *out)
{
    const struct run_summary sum = journal_summary(journal);
    bool has_accepted = false;
    ARRAY_EACH (f, journal->failures) {
        has_accepted |= f->acceptance != NOT_ACCEPTED;
        if (f->acceptance != NOT_ACCEPTED && !acceptance_is_repeated(journal, f)) {
            print_failure(journal, f, out);
        }
    }
    if (has_accepted && journal->halted) {
        print_labelled("", "a failure ended the run early, so the rest is unchecked", out);
    } else if (has_accepted && journal->broken.event != 0) {
        print_labelled("", "after the violation, Raft's rules were not fully checked", out);
    }
    if ((has_accepted || sum.has_known_stall) && sum.expectations != EXPECTATIONS_NONE) {
        print_expectations(journal, sum.expectations, out);
    }
}

void json_accepted(const struct journal *journal, struct json *j)
{
    json_key_cstr(j, "expectations", expectations_name(journal_expectations(journal)));
    json_key_array(j, "accepted");
    ARRAY_EACH (f, journal->failures) {
        if (f->acceptance == NOT_ACCEPTED) {
            continue;
        }
        json_object(j);
        json_key_cstr(j, "by", f->acceptance == ACCEPTED_AS_KNOWN ? "--known" : "known-stalls");
        json_listed_failure(journal, f, j);
        json_object_end(j);
    }
    json_array_end(j);
}
