/* The tests of the last `quorate test`, at the top of the page about all runs. */
#include "resultdb/tests.h"

#include "base/xml.h"
#include "impl.h"

static struct slice column(sqlite3_stmt *row, int at)
{
    const char *text = (const char *)sqlite3_column_text(row, at);
    return slice_str(text != NULL ? text : "");
}

static void write_row(sqlite3_stmt *row, struct buf *out)
{
    const struct slice verdict = column(row, 1);
    buf_add_str(out, "<tr><td class=\"w\"><code>");
    xml_escape(out, column(row, 0));
    buf_add_str(out, "</code></td><td class=\"w\">");
    page_badge(out, slice_eq_str(verdict, "pass") ? GRADE_GOOD : GRADE_BAD,
               (const char *)verdict.ptr);
    buf_add_str(out, "</td><td style=\"width:100%\">");
    if (column(row, 3).len == 0) {
        xml_escape(out, column(row, 2));
    } else {
        buf_add_str(out, "<details><summary>");
        xml_escape(out, column(row, 2));
        buf_add_str(out, "</summary><pre style=\"white-space:pre-wrap\">");
        xml_escape(out, column(row, 3));
        buf_add_str(out, "</pre></details>");
    }
    buf_add_str(out, "</td></tr>\n");
}

void tests_write_table(struct report_file *file, struct buf *out)
{
    static const char sql[] = "SELECT * FROM (SELECT name, verdict, iif(shards > 1, 'shard ' || "
                              "shard || ': ', '') || summary, details, shard "
                              "FROM test WHERE verdict <> '" RESULTDB_ELSEWHERE "' "
                              "UNION ALL SELECT '(all)', 'unfinished', 'this file has only ' || "
                              "count(DISTINCT shard) || ' of ' || shards || ' shards', '', 0 "
                              "FROM test GROUP BY suite HAVING count(DISTINCT shard) < shards) "
                              "ORDER BY verdict = 'pass', name, shard";
    sqlite3_stmt *query = NULL;
    size_t rows = 0;
    /* The files of earlier releases lack the table. */
    const bool has_table = sqlite3_prepare_v2(file->db, sql, -1, &query, NULL) == SQLITE_OK;
    while (has_table && sqlite3_step(query) == SQLITE_ROW) {
        if (rows++ == 0) {
            buf_add_str(
                out,
                "<h2>Tests</h2>\n<div "
                "class=\"wide\"><table>\n<tr><th>test</th><th>verdict</th><th>runs</th></tr>\n");
        }
        write_row(query, out);
    }
    buf_add_str(out, rows > 0 ? "</table></div>\n" : "");
    sqlite3_finalize(query);
}
