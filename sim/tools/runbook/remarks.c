/* The warnings and the caveats of the cases. The table has each text once. */
#include <ctype.h>

#include "base/text.h"
#include "impl.h"
#include "output/output.h"

static void describe(const char *text, struct buf *out)
{
    for (struct slice rest = slice_str(text); rest.len > 0;) {
        text_printable(out, slice_cut(&rest, '\n'));
        buf_add_u8(out, rest.len > 0 ? ' ' : '\n');
    }
}

/* A line for each warning, for each cost of a restore and for each caveat. A NUL ends each kind. */
void remarks_describe(const struct journal *journal, struct buf *out)
{
    ARRAY_EACH (caveat, journal->caveats) {
        if (caveat_is_finding(caveat->kind)) {
            describe(caveat->text, out);
        }
    }
    buf_add_u8(out, '\0');
    ARRAY_EACH (caveat, journal->caveats) {
        if (difference_has_caveat(journal, caveat)) {
            describe(caveat->text, out);
        }
    }
    buf_add_u8(out, '\0');
    ARRAY_EACH (caveat, journal->caveats) {
        if (caveat_class(caveat->kind) == CLASS_NOTE && !caveat_is_finding(caveat->kind) &&
            !difference_has_caveat(journal, caveat) && !caveat->is_routine &&
            !caveat_is_not_done(caveat->kind)) {
            describe(caveat->text, out);
        }
    }
    ARRAY_EACH (entry, journal->not_done) {
        describe(entry->text, out);
    }
    output_campaign_notes(journal, slice_str(""), out);
    buf_add_u8(out, '\0');
}

void case_add_remark(struct runbook_table *table, struct table_case *c, struct slice text,
                     enum remark_kind kind)
{
    size_t i = 0;
    while (i < table->remarks.count && (table->remarks.items[i].kind != kind ||
                                        !slice_eq_str(text, table->remarks.items[i].text))) {
        i++;
    }
    if (i == table->remarks.count) {
        *ARRAY_PUSH(table->mem, table->remarks) =
            (struct table_remark){text_copy_slice(table->mem, text), kind};
    }
    *ARRAY_PUSH(table->mem, c->remarks) = i;
}

void case_take_remarks(struct runbook_table *table, struct table_case *c, struct slice *rest)
{
    c->remarks.count = 0;
    for (enum remark_kind kind = 0; kind < REMARK_KINDS; kind++) {
        for (struct slice lines = slice_cut(rest, '\0'); lines.len > 0;) {
            case_add_remark(table, c, slice_cut(&lines, '\n'), kind);
        }
    }
}

/* Times, revisions and the numbers of commands differ from case to case. */
static bool differ_only_in_numbers(const char *a, const char *b)
{
    struct slice rest_a = slice_str(a);
    struct slice rest_b = slice_str(b);
    while (rest_a.len > 0 && rest_b.len > 0) {
        const struct slice word_a = text_word(&rest_a);
        const struct slice word_b = text_word(&rest_b);
        const bool are_numbers =
            word_a.len > 0 && word_b.len > 0 && isdigit(*word_a.ptr) && isdigit(*word_b.ptr);
        if (!are_numbers && !slice_eq(word_a, word_b)) {
            return false;
        }
    }
    return rest_a.len == 0 && rest_b.len == 0;
}

static bool warns_without_faults(const struct runbook_table *table, const char *text)
{
    ARRAY_EACH (index, table->cases.items[0].remarks) {
        const struct table_remark *remark = &table->remarks.items[*index];
        if (remark->kind == REMARK_WARNING && differ_only_in_numbers(remark->text, text)) {
            return true;
        }
    }
    return false;
}

const char *case_new_warnings(const struct runbook_table *table, const struct table_case *c)
{
    const struct table_case *first = &table->cases.items[0];
    const bool may_refer = c != first && first->rating == RATING_WARNING;
    struct buf lines = {.mem = table->mem};
    bool has_any = false;
    ARRAY_EACH (index, c->remarks) {
        const struct table_remark *remark = &table->remarks.items[*index];
        const bool is_warning = remark->kind == REMARK_WARNING;
        has_any |= is_warning;
        if (is_warning && !(may_refer && warns_without_faults(table, remark->text))) {
            buf_printf(&lines, "%s%s", lines.len > 0 ? "\n" : "", remark->text);
        }
    }
    return has_any && lines.len == 0 ? first->text : buf_cstr(&lines);
}

static bool has_remark(const struct table_case *c, size_t remark)
{
    ARRAY_EACH (index, c->remarks) {
        if (*index == remark) {
            return true;
        }
    }
    return false;
}

/* True if the text has the words of `part` in a row, however its lines are broken. */
static bool has_words(const char *text, const char *part)
{
    for (struct slice from = slice_str(text); from.len > 0; (void)text_word(&from)) {
        struct slice rest = from;
        struct slice wanted = slice_str(part);
        bool is_equal = true;
        while (is_equal && wanted.len > 0) {
            is_equal = slice_eq(text_word(&rest), text_word(&wanted));
        }
        if (is_equal) {
            return true;
        }
    }
    return false;
}

/* A flaw is the reason of its case's failure, unless the case has a worse one. */
static bool is_in_result(const struct table_case *c, const struct table_remark *remark)
{
    return remark->kind == REMARK_WARNING &&
           (c->rating == RATING_WARNING || has_words(c->text, remark->text));
}

const char *table_remark_cases(const struct runbook_table *table, size_t remark)
{
    struct buf names = {.mem = table->mem};
    size_t count = 0;
    ARRAY_EACH (c, table->cases) {
        if (has_remark(c, remark) && !is_in_result(c, &table->remarks.items[remark])) {
            buf_printf(&names, "%s%s", text_comma(count++), c->name);
        }
    }
    return count == table->cases.count ? "all cases" : buf_cstr(&names);
}
