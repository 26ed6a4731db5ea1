/* The table on a terminal. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "output/output.h"

#define LABEL_COLUMNS     11
#define REASON_LINES      12
#define REASON_INDENT     4
#define DIFFERENCES_SHOWN 6

static void add_reason(const struct runbook_table *table, const char *reason, size_t lines,
                       struct buf *out)
{
    struct buf text = {.mem = table->mem};
    struct slice rest = slice_str(reason);
    for (size_t i = 0; i < lines && rest.len > 0; i++) {
        buf_clear(&text);
        buf_add_slice(&text, slice_cut(&rest, '\n'));
        const size_t indent = strspn(buf_cstr(&text), " ");
        table_write_indented(buf_cstr(&text) + indent,
                             MIN(indent + REASON_INDENT, TABLE_COLUMNS / 2), out);
    }
}

static void add_bug(const struct runbook_table *table, size_t index, struct buf *out)
{
    const struct table_bug *bug = &table->bugs.items[index];
    struct buf text = {.mem = table->mem};
    buf_printf(out, "\n%-*s%s\n", LABEL_COLUMNS, "etcd bug", bug->name);
    add_reason(table, bug->text, REASON_LINES, out);
    ARRAY_EACH (c, table->cases) {
        if (case_has_bug(c, index)) {
            buf_printf(&text, "%s%s", text.len == 0 ? "in: " : ", ", c->name);
        }
    }
    table_write_indented(buf_cstr(&text), REASON_INDENT, out);
    buf_printf(out, "%*s", REASON_INDENT, "");
    if (bug->counts) {
        buf_printf(out, "the verdict counts it, unless you pass --known %s\n", bug->name);
    } else {
        buf_add_str(out, "the verdict leaves it out\n");
    }
}

static void add_remarks(const struct runbook_table *table, enum remark_kind kind, struct buf *out)
{
    const char *gap = "\n";
    for (size_t i = 0; i < table->remarks.count; i++) {
        const struct table_remark *remark = &table->remarks.items[i];
        const char *cases = table_remark_cases(table, i);
        struct buf text = {.mem = table->mem};
        if (remark->kind != kind || *cases == '\0') {
            continue;
        }
        buf_add_str(&text, remark->text);
        if (table_fault_cases(table) > 0) {
            buf_printf(&text, " (in %s)", cases);
        }
        buf_printf(out, "%s%-*s", gap, LABEL_COLUMNS,
                   kind == REMARK_WARNING ? "warning" : "caveat");
        text_wrap(out, buf_cstr(&text), LABEL_COLUMNS, TABLE_COLUMNS - LABEL_COLUMNS);
        gap = "";
    }
}

/* Explains the first case of a kind, and lists the others. */
static void add_finding(const struct runbook_table *table, const struct table_case *first,
                        struct buf *out)
{
    struct buf text = {.mem = table->mem};
    buf_printf(out, "\n%-*s", LABEL_COLUMNS - 1,
               first->own_verdict == VERDICT_PASS ? rating_names[first->rating]
                                                  : verdict_name(first->own_verdict));
    buf_printf(out, " %s%s", first->fingerprint, *first->fingerprint != '\0' ? ": " : "");
    case_write_fault(first, out);
    buf_add_u8(out, '\n');
    add_reason(table, first->text, first->rating == RATING_WARNING ? SIZE_MAX : REASON_LINES, out);
    case_write_explanation(first, &text);
    add_reason(table, buf_cstr(&text), REASON_LINES, out);
    buf_clear(&text);
    ARRAY_EACH (c, table->cases) {
        if (c != first && cases_are_alike(c, first)) {
            buf_printf(&text, "%s%s", text.len == 0 ? "also in: " : ", ", c->name);
        }
    }
    if (text.len > 0) {
        table_write_indented(buf_cstr(&text), REASON_INDENT, out);
    }
    buf_printf(out, "%*s", REASON_INDENT, "");
    case_write_replay(table, first->name, out);
    buf_add_u8(out, '\n');
}

static void add_first_case(const struct table_case *c, struct buf *out)
{
    buf_printf(out, "%-*s%s", LABEL_COLUMNS, "no faults", cell_words[c->rating]);
    if (c->exit_code >= 0) {
        buf_printf(out, "; it exits with %d", c->exit_code);
    }
    if (c->stays_down) {
        buf_add_str(out, "; the cluster stays down");
    } else if (c->outage_ns != NOT_MEASURED) {
        buf_add_str(out, "; the longest outage is ");
        case_write_outage(c, out);
    }
    buf_add_str(out, c->bugs.count > 0 ? "; etcd shows a known bug\n" : "\n");
}

static void add_other_differences(const struct runbook_table *table, struct buf *out)
{
    size_t count = 0;
    ARRAY_EACH (c, table->cases) {
        if (case_has_other_difference(table, c) && count++ < DIFFERENCES_SHOWN) {
            buf_printf(out, "%s%-*s", count == 1 ? "\n" : "", LABEL_COLUMNS, "otherwise");
            text_wrap(out, text_printf(table->mem, "in %s:", table_cases_with_difference(table, c)),
                      LABEL_COLUMNS, TABLE_COLUMNS - LABEL_COLUMNS);
            difference_print_lines(difference_brief_lines(&c->difference), REASON_INDENT, out);
        }
    }
    if (count > DIFFERENCES_SHOWN) {
        buf_printf(out, "%-*sin %zu more ways, which the runbook's page and --json show\n",
                   LABEL_COLUMNS, "otherwise", count - DIFFERENCES_SHOWN);
    }
}

static void add_findings(const struct runbook_table *table, struct buf *out)
{
    for (enum case_rating rating = RATINGS; rating-- > 0;) {
        ARRAY_EACH (c, table->cases) {
            if (c->rating == rating && case_is_first_of_kind(table, c)) {
                add_finding(table, c, out);
            }
        }
    }
    for (size_t i = 0; i < table->bugs.count; i++) {
        add_bug(table, i, out);
    }
    add_remarks(table, REMARK_WARNING, out);
    add_remarks(table, REMARK_CAVEAT, out);
    buf_add_u8(out, '\n');
    if (table->gap != NULL) {
        table_write_indented(table->gap, 0, out);
    }
}

static void add_coverage(const struct runbook_table *table, struct buf *out)
{
    if (table_verdict(table) == VERDICT_PASS) {
        const struct coverage coverage = table_coverage(table);
        coverage_print(&coverage, out);
    }
}

void table_write_digest(const struct runbook_table *table, struct buf *out)
{
    const struct table_case *first = &table->cases.items[0];
    difference_print_lines(first->difference.lines, 0, out);
    if (table_verdict(table) != VERDICT_PASS) {
        add_findings(table, out);
        return;
    }
    ARRAY_EACH (index, first->remarks) {
        if (table->remarks.items[*index].kind == REMARK_WARNING) {
            buf_printf(out, "%-*s", LABEL_COLUMNS, "warning");
            text_wrap(out, table->remarks.items[*index].text, LABEL_COLUMNS,
                      TABLE_COLUMNS - LABEL_COLUMNS);
        }
    }
    add_coverage(table, out);
}

void table_text(const struct runbook_table *table, const char *page, struct buf *out)
{
    buf_printf(out, "%-*s%s\n", LABEL_COLUMNS, "runbook", table->title);
    /* A pass states its effect at the end. */
    if (table->coverage.effect != NULL && table_verdict(table) != VERDICT_PASS) {
        buf_printf(out, "%-*s", LABEL_COLUMNS, "effect");
        text_printable(out, slice_str(table->coverage.effect));
        buf_add_u8(out, '\n');
    }
    buf_printf(out, "%-*s%s, seed %llu\n", LABEL_COLUMNS, "on",
               output_server(table->options.target), (unsigned long long)table->options.seed);
    added_flags_write(&table->added_flags, out);
    add_first_case(&table->cases.items[0], out);
    buf_printf(out, "%-*s", LABEL_COLUMNS, "at the end");
    text_wrap(out, case_versions(table, &table->cases.items[0]), LABEL_COLUMNS,
              TABLE_COLUMNS - LABEL_COLUMNS);
    difference_print_lines(table->cases.items[0].difference.lines, 0, out);
    table_write_grid(table, out);
    add_other_differences(table, out);
    add_findings(table, out);
    add_coverage(table, out);
    if (table_fault_cases(table) > 0) {
        buf_printf(out, "%-*sany case by its column and row, as in\n%*s", LABEL_COLUMNS, "replay",
                   LABEL_COLUMNS, "");
        case_write_replay(table, table->cases.items[table->cases.count - 1].name, out);
        buf_add_u8(out, '\n');
    }
    if (page != NULL) {
        buf_printf(out, "%-*s%s\n", LABEL_COLUMNS, "report", page);
    }
    table_write_totals(table, out);
    buf_add_u8(out, '\n');
    output_verdict_line(table_verdict(table), table->options.target, out);
}
