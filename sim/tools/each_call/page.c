/* The table as a page. Each cell links to its case further down. */
#include "report/page.h"
#include "base/macros.h"
#include "base/text.h"
#include "base/xml.h"
#include "impl.h"
#include "output/output.h"
#include "scenario/added_flags.h"

static const enum grade grades[CASE_RESULTS] = {
    [RESULT_OK] = GRADE_GOOD,           [RESULT_KNOWN] = GRADE_DEGRADED,
    [RESULT_NOT_RUN] = GRADE_UNKNOWN,   [RESULT_MISSED] = GRADE_UNKNOWN,
    [RESULT_UNDECIDED] = GRADE_UNKNOWN, [RESULT_FAILED] = GRADE_BAD};

static void say(struct buf *out, const char *html, const char *text)
{
    buf_add_str(out, html);
    xml_escape(out, slice_str(text));
}

static void write_link(const struct call_case *c, struct buf *out)
{
    buf_printf(out, "<a href=\"#%s\">", c->name);
    page_badge(out, grades[c->result],
               c->result == RESULT_OK && c->broke_once ? "once" : case_result_names[c->result]);
    buf_add_str(out, c->restarts > 0 ? "</a>*" : "</a>");
}

static void write_row(const struct call_row *row, const bool *shown, struct buf *out)
{
    say(out, "</td><td><code>", row->text);
    buf_add_str(out, "</code>");
    if (row->similar.count > 0) {
        buf_printf(out, "<details><summary>and %zu similar</summary>", row->similar.count);
        ARRAY_EACH (text, row->similar) {
            say(out, "<code>", *text);
            buf_add_str(out, "</code><br>");
        }
        buf_add_str(out, "</details>");
    }
    buf_add_str(out, "</td>");
    if (row->is_left_out) {
        buf_printf(out, "<td class=\"quiet\" colspan=\"%d\">left out</td>", (int)CALL_COLUMNS);
    }
    for (enum call_column column = 0; column < CALL_COLUMNS && !row->is_left_out; column++) {
        if (shown[column]) {
            buf_add_str(out, "<td class=\"w\">");
            if (row->cases[column].name != NULL) {
                write_link(&row->cases[column], out);
            }
            buf_add_str(out, "</td>");
        }
    }
    buf_add_str(out, "</tr>\n");
}

static void write_grid(const struct call_table *table, struct buf *out)
{
    enum call_stage stage = STAGES;
    bool shown[CALL_COLUMNS];
    buf_add_str(out, "<div class=\"wide\"><table>\n<tr><th></th><th>call");
    for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
        shown[column] = call_table_has_column(table, column);
        if (shown[column]) {
            say(out, "</th><th>", call_columns[column].headings[0]);
            say(out, "<br>", call_columns[column].headings[1]);
        }
    }
    buf_add_str(out, "</th></tr>\n");
    ARRAY_EACH (row, table->rows) {
        say(out, "<tr><td class=\"quiet\">",
            row->stage != stage ? call_stage_names[row->stage] : "");
        write_row(row, shown, out);
        stage = row->stage;
    }
    say(out, "</table></div>\n<p class=\"quiet\">", table_legend(table));
    buf_add_str(out, "</p>\n");
}

/* Returns NULL if the failure of the case is not new. */
static const struct table_conclusion *conclusion_of(const struct call_table *table,
                                                    const struct call_case *c)
{
    ARRAY_EACH (known, table->conclusions) {
        if (strcmp(known->failure, c->failure) == 0) {
            return known;
        }
    }
    return NULL;
}

static void write_failure(const struct call_table *table, const struct call_case *first,
                          struct buf *out)
{
    const char *joint = "\nin: ";
    const struct table_conclusion *known = conclusion_of(table, first);
    const struct call_case *shown = first;
    const bool is_failure = first->result == RESULT_FAILED;
    const struct call_case *c;
    buf_printf(out, "<div class=\"why%s\">", is_failure ? "" : " tolerated");
    if (known != NULL && known->conclusion.lines.count > 0) {
        conclusion_write_html(&known->conclusion, is_failure ? GRADE_BAD : GRADE_UNKNOWN, out);
    } else {
        say(out, "", first->reason);
    }
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        if (cases_fail_alike(first, c)) {
            buf_printf(out, "%s<a href=\"#%s\">%s</a>", joint, c->name, c->name);
            joint = ", ";
            shown = known != NULL && is_same_text(known->case_name, c->name) ? c : shown;
        }
    }
    if (is_failure) {
        say(out, "\nshrink: ", case_command(table, shown, "shrink"));
    }
    buf_add_str(out, "</div>\n");
}

static void write_case(const struct call_table *table, const struct call_case *c, struct buf *out)
{
    buf_printf(out, "<tr id=\"%s\"><td class=\"w\">%s</td><td class=\"w\">", c->name, c->name);
    write_link(c, out);
    say(out, "</td><td class=\"n\">",
        c->delay_ns > 0 ? duration_text(c->delay_ns, table->mem) : "");
    buf_add_str(out, "</td><td>");
    if (c->gap != NULL) {
        say(out, "<div>", c->gap);
        buf_add_str(out, "</div>");
    }
    if (c->failure != NULL) {
        buf_add_str(out, "<div>");
        xml_escape(out, reason_line(c->reason, 0));
        buf_add_str(out, "</div>");
    }
    say(out, "<code>", c->command);
    buf_add_str(out, "</code></td></tr>\n");
}

static enum case_result worst_result(const struct call_table *table)
{
    enum case_result worst = table->gaps.count > 0 ? RESULT_UNDECIDED : RESULT_OK;
    const struct call_case *c;
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        worst = MAX(worst, c->result);
    }
    return worst;
}

static const char *title_of(const struct call_table *table)
{
    const char *subject = text_printf(table->mem, "%s, with a fault at each call,", table->s->name);
    const struct call_case *c;
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        if (c->result == RESULT_FAILED) {
            const struct table_conclusion *known =
                c->failure != NULL ? conclusion_of(table, c) : NULL;
            const char *sentence =
                known != NULL ? conclusion_headline(&known->conclusion) : c->reason;
            return text_printf(table->mem, "%s failed: %s", subject,
                               page_shortened(sentence != NULL ? sentence : c->name, table->mem));
        }
    }
    return text_printf(table->mem, "%s %s", subject,
                       worst_result(table) <= RESULT_KNOWN ? "passed" : "is undecided");
}

static void write_summary(const struct call_table *table, struct buf *out)
{
    const enum case_result worst = worst_result(table);
    say(out, "<h1>", title_of(table));
    say(out, "</h1>\n<p class=\"quiet\">On ", output_server(table->campaign->target));
    buf_add_str(out, "</p>\n");
    struct added_flags added = {0};
    added_flags_find(&added, table->campaign->target, table->s, &table->campaign->apps);
    added_flags_html(&added, out);
    buf_add_str(out, "<p class=\"totals\">");
    page_badge(out, grades[worst], case_result_names[worst]);
    say(out, " ", table_totals(table));
    buf_add_str(out, "</p>\n<p>");
    for (size_t i = 0; i < PLAIN_CASES + table->further.count; i++) {
        const struct call_case *c = case_at(table, i);
        if (c->name != NULL) {
            buf_add_str(out, i > 0 ? "<br>\n" : "");
            write_link(c, out);
            say(out, " ", case_title(table, c));
            say(out, "", case_remark(table, c));
        }
    }
    ARRAY_EACH (gap, table->gaps) {
        say(out, "</p>\n<p><strong>Not tested.</strong> ", *gap);
    }
    ARRAY_EACH (note, table->notes) {
        say(out, "</p>\n<p>", *note);
    }
    buf_add_str(out, "</p>\n");
}

void call_table_page(const struct call_table *table, struct buf *out)
{
    const char *heading = "<h2>Findings</h2>\n";
    const struct call_case *c;
    page_begin(out, title_of(table));
    write_summary(table, out);
    if (table->rows.count > 0) {
        write_grid(table, out);
    }
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        if (case_has_new_failure(table, i)) {
            buf_add_str(out, heading);
            write_failure(table, c, out);
            heading = "";
        }
    }
    buf_add_str(out, "<h2>Cases</h2>\n<div class=\"wide\"><table>\n<tr><th>case</th><th>result"
                     "</th><th class=\"n\">delay</th><th>replay</th></tr>\n");
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        if (c->name != NULL) {
            write_case(table, c, out);
        }
    }
    buf_add_str(out, "</table></div>\n</body>\n</html>\n");
}
