/* A comparison as one page: verdicts and outcomes, the picture, and the figures in numbers. */
#include "impl.h"

#include "base/xml.h"
#include "output/output.h"
#include "report/page.h"

static void say(struct buf *out, const char *html, const char *text)
{
    buf_add_str(out, html);
    xml_escape(out, slice_str(text));
}

static void write_side(const struct side *side, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    say(out, "<tr><td>", side->label);
    say(out, "</td><td class=\"w\">", output_server(side->target));
    buf_add_str(out, "</td><td>");
    for (enum verdict verdict = 0; verdict < VERDICT_COUNT; verdict++) {
        const char *name = verdict_name(verdict);
        if (side->verdicts[verdict] > 0) {
            buf_clear(&text);
            buf_printf(&text, "%llu %s", (unsigned long long)side->verdicts[verdict], name);
            page_badge(out, page_verdict_grade(name, outcome_sums_grade(&side->outcomes)),
                       buf_cstr(&text));
            buf_add_str(out, " ");
        }
    }
    if (side->untested != NULL) {
        buf_clear(&text);
        buf_printf(&text, "%s: not tested", verdict_name(side->untested_verdict));
        page_badge(out, page_verdict_grade(verdict_name(side->untested_verdict), GRADE_UNKNOWN),
                   buf_cstr(&text));
    }
    buf_add_str(out, "</td><td>");
    page_grades(out, &side->outcomes);
    buf_add_str(out, "</td>");
    page_harms_cell(out, &side->outcomes);
    buf_add_str(out, "</tr>\n");
    buf_fini(&text);
}

static void write_box(const char *title, const struct side *side, struct buf *text, struct buf *out)
{
    if (text->len > 0) {
        say(out, "<div class=\"why\"><strong>", title);
        say(out, ": ", side->label);
        say(out, "</strong>\n", buf_cstr(text));
        buf_add_str(out, "</div>\n");
    }
}

static void write_warnings(const struct side *side, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    buf_add_str(&text, side->untested != NULL ? side->untested : "");
    write_box("Not tested", side, &text, out);
    buf_clear(&text);
    side_write_distortions(side, "", &text);
    write_box("Distorted metrics", side, &text, out);
    buf_clear(&text);
    side_write_bounds(side, "", &text);
    write_box("Not fully observed", side, &text, out);
    buf_clear(&text);
    not_done_sums_write(&side->not_done, "", &text);
    write_box("Not done as written", side, &text, out);
    buf_fini(&text);
}

static void write_subject(const struct comparison *c, const struct subject *subject,
                          struct buf *out)
{
    say(out, "<tr><td>", subject->title);
    for (size_t i = 0; i < c->sides.count; i++) {
        const struct series *series = side_series(&c->sides.items[i], subject);
        buf_add_str(out, "</td><td class=\"n\">");
        if (series != NULL) {
            figure_write(series->kind, series_percentile(series, 50).value, out);
            buf_add_str(out, " <span class=\"quiet\">/ ");
            figure_write(series->kind, series_percentile(series, 100).value, out);
            buf_add_str(out, "</span>");
        }
    }
    buf_add_str(out, "</td></tr>\n");
}

static void write_figures(const struct comparison *c, struct buf *out)
{
    buf_add_str(out, "<h2>Metrics</h2>\n<div class=\"wide\"><table>\n<tr><th>median / worst run");
    for (size_t i = 0; i < c->sides.count; i++) {
        say(out, "</th><th class=\"n\">", c->sides.items[i].label);
    }
    buf_add_str(out, "</th></tr>\n");
    for (size_t i = 0; i < c->subjects.count; i++) {
        write_subject(c, &c->subjects.items[i], out);
    }
    buf_add_str(out, "</table></div>\n");
}

static void write_agreements(const struct comparison *c, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    agreements_write(c, &text);
    if (text.len > 0) {
        say(out, "<h2>Simulated and real</h2>\n<pre>", buf_cstr(&text));
        buf_add_str(out, "</pre>\n");
    }
    buf_fini(&text);
}

void comparison_page(const struct comparison *c, struct slice svg, const char *notes,
                     struct buf *out)
{
    struct buf command = {.mem = c->mem};
    const struct scenario *question = comparison_question(c);
    page_begin(out, c->title);
    say(out, "<h1>Comparison</h1>\n<p style=\"white-space:pre-wrap\">", c->title);
    buf_add_str(out, "</p>\n");
    const struct added_flags added = comparison_added_flags(c);
    added_flags_html(&added, out);
    if (question != NULL) {
        say(out, "<div class=\"known\"><p><strong>", question->about);
        say(out, "</strong></p>\n<p>", comparison_has_failed(c) ? ANSWER_IN_DOUBT : "");
        say(out, "", question->answer);
        buf_add_str(out, "</p></div>\n");
    }
    buf_add_str(out, "<h2>Outcomes</h2>\n" PAGE_VERDICT_NOTE "<div class=\"wide\"><table>\n"
                     "<tr><th>case</th><th>server</th><th>verdicts</th><th>outcomes</th><th>client "
                     "impact</th></tr>\n");
    for (size_t i = 0; i < c->sides.count; i++) {
        write_side(&c->sides.items[i], out);
    }
    buf_add_str(out, "</table></div>\n");
    for (size_t i = 0; i < c->sides.count; i++) {
        write_warnings(&c->sides.items[i], out);
    }
    write_agreements(c, out);
    write_figures(c, out);
    comparison_command(c, &command);
    say(out, "<h2>Every run</h2>\n<pre>", buf_cstr(&command));
    say(out, "", notes);
    buf_add_str(out, "</pre>\n");
    if (svg.len > 0) {
        buf_add_str(out, "<figure role=\"img\" aria-label=\"The metrics of each run\">\n");
        page_svg(out, svg);
        buf_add_str(out, "</figure>\n");
    } else {
        buf_add_str(out,
                    "<p>The chart of all runs is missing, because gnuplot could not be run.</p>\n");
    }
    buf_add_str(out, "</body>\n</html>\n");
}
