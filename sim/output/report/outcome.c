/* Outcomes on pages: that of one run with its caveats, and those of all runs by scenario. */
#include "base/xml.h"
#include "impl.h"

#define ROWS_SHOWN 200
#define OF_NIGHT   "run IN night_run "
/* The runs that have failed, but only in ways that do not count. */
#define TOLERATED_RUNS                                                                \
    "(SELECT run FROM tested_failure GROUP BY run HAVING min(status IN ('accepted', " \
    "'inherited')))"

struct graded_runs {
    struct outcome_sums sums;
    struct outcome_sums tolerated; /* those of them whose failures are accepted or inherited */
};

void outcome_read(struct report_file *file, struct report *r)
{
    struct stored_outcome *o = &r->outcome;
    *o = (struct stored_outcome){
        .grade = GRADE_UNKNOWN, .summary = "not recorded", .lines = {.mem = r->mem}};
    r->sum.server = r->sum.unmodified ? r->sum.server : "quorated";
    sqlite3_stmt *query =
        rows_of(file, "SELECT server, grade, summary, text FROM outcome WHERE run = ?", r->number);
    while (rows_next(query)) {
        const char *name = rows_copy(query, 1, r->mem);
        for (enum grade grade = 0; grade < GRADES; grade++) {
            o->grade = strcmp(name, grade_name(grade)) == 0 ? grade : o->grade;
        }
        r->sum.server = r->sum.unmodified ? r->sum.server : rows_copy(query, 0, r->mem);
        o->summary = rows_copy(query, 2, r->mem);
        buf_add_str(&o->lines, rows_copy(query, 3, r->mem));
    }
    /* The view tested_failure has these rows too, but reads all runs. */
    query = rows_of(file,
                    "SELECT max(status) FROM run r JOIN failure f USING (run) WHERE run = ? AND "
                    "r.fingerprint <> '' AND (status <> '' OR f.fingerprint = r.fingerprint) "
                    "GROUP BY run HAVING min(status IN ('accepted', 'inherited'))",
                    r->number);
    while (rows_next(query)) {
        o->tolerated = rows_copy(query, 0, r->mem);
    }
    query =
        rows_of(file, "SELECT text FROM artifact WHERE run = ? AND name = 'remarks'", r->number);
    while (rows_next(query)) {
        buf_add_str(&o->lines, rows_copy(query, 0, r->mem));
    }
}

/* Leaves out the lines that the impact of the conclusion repeats. */
void outcome_write_section(const struct report *r, struct buf *out)
{
    const bool has_impact = *conclusion_text(&r->conclusion, LINE_IMPACT) != '\0';
    buf_add_str(out, "<h2>Outcome ");
    page_badge(out, r->outcome.tolerated != NULL ? GRADE_UNKNOWN : r->outcome.grade,
               grade_name(r->outcome.grade));
    page_say(out, "</h2>\n" PAGE_VERDICT_NOTE "<dl>\n<dt>summary</dt><dd>", r->outcome.summary);
    buf_add_str(out, "</dd>\n");
    for (struct slice rest = buf_slice(&r->outcome.lines); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        const struct slice title = slice_cut(&line, '\t');
        if (has_impact && (slice_eq_str(title, "service") || slice_eq_str(title, "outage"))) {
            continue;
        }
        buf_add_str(out, "<dt>");
        xml_escape(out, title);
        buf_add_str(out, "</dt><dd>");
        xml_escape(out, line);
        buf_add_str(out, "</dd>\n");
    }
    buf_add_str(out, "</dl>\n");
}

/* A row for each run of the night that is no rerun, with a column for each harm. Scenarios with
 * worse outcomes come first. The fourth column marks the last run of a scenario on a server, and
 * the fifth those whose failures do not count. */
static const char all_runs[] =
    "SELECT scenario, server, seed, row_number() OVER (part ORDER BY seed DESC, run DESC) = 1, "
    "run IN " TOLERATED_RUNS
#define X(NAME, name, ...) ", min(harms ->> '" name "', 1 << 60)"
        HARMS(X)
#undef X
            " FROM history_run JOIN outcome USING (run) WHERE json_valid(harms) AND " OF_NIGHT
            "WINDOW part AS (PARTITION BY scenario, server) "
            "ORDER BY max(instr('good unknown degraded bad', grade)) OVER part DESC, scenario, "
            "server, seed, run";

/* Accepted and inherited failures get grey badges of their own. */
static void write_grades(const struct graded_runs *runs, struct buf *out)
{
    struct outcome_sums counted = runs->sums;
    for (enum grade grade = 0; grade < GRADES; grade++) {
        counted.grades[grade] -= runs->tolerated.grades[grade];
    }
    page_grades(out, &counted);
    for (enum grade grade = 0; grade < GRADES; grade++) {
        if (runs->tolerated.grades[grade] > 0) {
            buf_printf(out, "<span class=\"badge unknown\">%llu ",
                       (unsigned long long)runs->tolerated.grades[grade]);
            /* "unknown" would read as the opposite of a known failure. */
            if (grade != GRADE_UNKNOWN) {
                buf_printf(out, "%s, ", grade_name(grade));
            }
            buf_add_str(out, "accepted or pre-existing</span> ");
        }
    }
}

static void write_row(sqlite3_stmt *query, const struct graded_runs *runs, struct buf *out)
{
    page_say(out, "<tr><td><code>", rows_copy(query, 0, out->mem));
    page_say(out, "</code></td><td class=\"w\">", rows_copy(query, 1, out->mem));
    buf_add_str(out, "</td><td>");
    write_grades(runs, out);
    buf_add_str(out, "</td>");
    page_harms_cell(out, &runs->sums);
    buf_add_str(out, "</tr>\n");
}

void outcomes_write_table(struct report_file *file, struct buf *out)
{
    struct graded_runs part = {0};
    size_t rows = 0;
    for (sqlite3_stmt *query = rows_of(file, all_runs, 0); rows_next(query);) {
        struct run_outcome o = {0};
        for (int harm = 0; harm < HARM_KINDS; harm++) {
            o.harms[harm] = sqlite3_column_int64(query, 5 + harm);
        }
        outcome_sums_add(&part.sums, &o, NULL, (uint64_t)sqlite3_column_int64(query, 2));
        if (sqlite3_column_int(query, 4) != 0) {
            outcome_sums_add(&part.tolerated, &o, NULL, 0);
        }
        if (sqlite3_column_int(query, 3) == 0) {
            continue;
        }
        if (rows == 0) {
            buf_add_str(out, "<h2>Outcomes</h2>\n"
                             "<p class=\"quiet\">What happened to the users of the cluster, "
                             "whether or not a rule was broken.</p>\n"
                             "<div class=\"wide\"><table>\n"
                             "<tr><th>scenario</th><th>server</th><th>outcomes</th><th>client "
                             "impact</th></tr>\n");
        }
        if (rows++ < ROWS_SHOWN) {
            write_row(query, &part, out);
        }
        part = (struct graded_runs){0};
    }
    buf_add_str(out, rows > 0 ? "</table></div>\n" : "");
    if (rows > ROWS_SHOWN) {
        buf_printf(out, "<p>%zu more rows are not shown.</p>\n", rows - ROWS_SHOWN);
    }
}
