/* Collects the trace of a run that has not ended yet. The lines are in a temporary table, which
 * SQLite keeps in a file that disappears with the process, so the results file is not locked during
 * the run. */
#include "base/assert.h"
#include "impl.h"

int resultdb_collect(struct resultdb *store)
{
    ASSERT(!store->begun && store->collect == NULL);
    store->err = 0;
    if (resultdb_sql(store, "BEGIN IMMEDIATE; COMMIT") != 0 ||
        resultdb_sql(store, "CREATE TEMP TABLE line (n INTEGER, time_ns INTEGER, cause INTEGER, "
                            "node TEXT, kind TEXT, text TEXT); BEGIN") != 0 ||
        sqlite3_prepare_v2(store->db, "INSERT INTO temp.line VALUES (?, ?, ?, ?, ?, ?)", -1,
                           &store->collect, NULL) != SQLITE_OK) {
        return resultdb_fail(store);
    }
    return 0;
}

void resultdb_line(struct resultdb *store, const struct resultdb_line *line)
{
    const char *const texts[] = {line->node, line->kind, line->text};
    sqlite3_stmt *insert = store->collect;
    ASSERT(insert != NULL);
    if (store->err != 0) {
        return;
    }
    sqlite3_bind_int64(insert, 1, (int64_t)line->event);
    sqlite3_bind_int64(insert, 2, line->time_ns);
    sqlite3_bind_int64(insert, 3, (int64_t)line->cause);
    for (int i = 0; i < 3; i++) {
        sqlite3_bind_text(insert, 4 + i, texts[i], -1, SQLITE_STATIC);
    }
    if (sqlite3_step(insert) != SQLITE_DONE) {
        (void)resultdb_fail(store);
    }
    sqlite3_reset(insert);
}

void resultdb_drop_lines(struct resultdb *store, uint64_t event)
{
    char sql[200];
    ASSERT(store->collect != NULL);
    /* The lines are in the order of their events, so the search ends at the first line that is
     * kept. */
    sqlite3_snprintf(sizeof(sql), sql,
                     "DELETE FROM temp.line WHERE rowid < (SELECT rowid FROM temp.line "
                     "WHERE n >= %llu ORDER BY rowid LIMIT 1)",
                     (unsigned long long)event);
    if (store->err == 0 && resultdb_sql(store, sql) != 0) {
        (void)resultdb_fail(store);
    }
}

int resultdb_first_line(struct resultdb *store, int64_t *event)
{
    return resultdb_ask(store, "SELECT coalesce(min(n), 0x7fffffffffffffff) FROM temp.line", event);
}

int resultdb_take_lines(struct resultdb *store, int64_t run)
{
    char sql[200];
    sqlite3_snprintf(sizeof(sql), sql,
                     "INSERT INTO main.event SELECT %lld, n, time_ns, cause, node, kind, text "
                     "FROM temp.line ORDER BY rowid",
                     (long long)run);
    return resultdb_sql(store, sql);
}

void resultdb_collect_end(struct resultdb *store)
{
    if (store->collect == NULL) {
        return;
    }
    sqlite3_finalize(store->collect);
    store->collect = NULL;
    (void)resultdb_sql(store, "DROP TABLE IF EXISTS temp.line");
}
