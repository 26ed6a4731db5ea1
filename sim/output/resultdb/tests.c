#include "resultdb/tests.h"

#include "base/array.h"
#include "base/each.h"
#include "base/text.h"
#include "impl.h"

static int write_row(struct resultdb *store, const struct resultdb_test *row)
{
    const struct resultdb_value shard = resultdb_int((int64_t)row->shard);
    const struct resultdb_value shards = resultdb_int((int64_t)row->shards);
    if (row->verdict == NULL) {
        return RESULTDB_EXECUTE(
            store,
            "INSERT OR IGNORE INTO test SELECT ?1, ?2, ?3, ?4, coalesce(max(verdict), "
            "'" RESULTDB_ELSEWHERE "'), "
            "iif(count(*), 'not selected; this was its last verdict', 'not selected'), "
            "coalesce(details, ''), 0 FROM failed_test WHERE name = ?4",
            resultdb_text(row->suite), shard, shards, resultdb_text(row->name));
    }
    return RESULTDB_EXECUTE(
        store,
        "INSERT OR IGNORE INTO test VALUES (?, ?, ?, ?, ?, coalesce(?, ''), coalesce(?, ''), ?)",
        resultdb_text(row->suite), shard, shards, resultdb_text(row->name),
        resultdb_text(row->verdict), resultdb_slice(row->summary), resultdb_slice(row->details),
        resultdb_int(row->has_campaign));
}

static int write_result(struct resultdb *store, const struct resultdb_test *row)
{
    const struct resultdb_test_result *result = row->result;
    const struct resultdb_value suite = resultdb_text(row->suite);
    const struct resultdb_value shard = resultdb_int((int64_t)row->shard);
    const struct resultdb_value test = resultdb_text(row->name);
    int err = RESULTDB_EXECUTE(
        store, "INSERT OR IGNORE INTO test_result VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", suite,
        shard, test, resultdb_text(result->project), resultdb_text(result->server),
        resultdb_int(result->lacks_on), resultdb_int((int64_t)result->runs),
        resultdb_int((int64_t)result->failed_runs), resultdb_text(result->headline),
        resultdb_text(result->identifier));
    for (size_t i = 0; i < result->cases.count && err == 0; i++) {
        const struct resultdb_case *c = &result->cases.items[i];
        err = RESULTDB_EXECUTE(
            store, "INSERT OR IGNORE INTO test_case VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
            suite, shard, test, resultdb_text(c->class), resultdb_text(c->name),
            resultdb_int((int64_t)c->runs), resultdb_int((int64_t)c->failed),
            resultdb_int((int64_t)c->skipped), resultdb_int(c->time_ns), resultdb_text(c->message),
            resultdb_text(c->text));
    }
    return err;
}

int resultdb_tests_write(struct resultdb *store, const struct resultdb_test *rows, size_t count)
{
    static const char clear[] =
        "CREATE TEMP TABLE failed_test AS SELECT * FROM test "
        "WHERE verdict NOT IN ('pass', '" RESULTDB_ELSEWHERE "'); "
        "CREATE INDEX temp.failed_test_by_name ON failed_test (name); DELETE FROM test; "
        "DELETE FROM test_result; DELETE FROM test_case";
    int err = resultdb_start_transaction(store);
    err = err == 0 ? resultdb_sql(store, clear) : err;
    err = err == 0 ? resultdb_index_suites(store) : err;
    for (size_t i = 0; i < count && err == 0; i++) {
        err = write_row(store, &rows[i]);
        err = err == 0 && rows[i].result != NULL ? write_result(store, &rows[i]) : err;
    }
    return resultdb_end_transaction(store,
                                    err == 0 ? resultdb_sql(store, "DROP TABLE failed_test") : err);
}

int resultdb_test_update(struct resultdb *store, const struct resultdb_test *row)
{
    const struct resultdb_value suite = resultdb_text(row->suite);
    const struct resultdb_value shard = resultdb_u64(row->shard);
    const struct resultdb_value name = resultdb_text(row->name);
    int err = resultdb_start_transaction(store);
    if (err == 0) {
        err = RESULTDB_EXECUTE(store,
                               "UPDATE test SET verdict = ?, summary = ?, details = ?, "
                               "has_campaign = ? WHERE suite = ? AND shard = ? AND name = ?",
                               resultdb_text(row->verdict), resultdb_slice(row->summary),
                               resultdb_slice(row->details), resultdb_int(row->has_campaign), suite,
                               shard, name);
    }
    const bool is_found = sqlite3_changes(store->db) > 0;
    if (err == 0 && is_found) {
        err = RESULTDB_EXECUTE(store,
                               "DELETE FROM test_result WHERE suite = ? AND shard = ? AND name = ?",
                               suite, shard, name);
        err = err == 0 ? write_result(store, row) : err;
    }
    err = resultdb_end_transaction(store, err);
    return err == 0 && !is_found ? ERR_NOT_FOUND : err;
}

int resultdb_tests_note(struct resultdb *store, int64_t *count)
{
    const int err = resultdb_sql(store, RESULTDB_MERGED_SUITE_TABLE
                                 "INSERT INTO merged_suite SELECT DISTINCT suite FROM other.test");
    return err == 0 ? resultdb_ask(store, "SELECT count(*) FROM other.test", count) : err;
}

/* A file with one shard is fresh from `quorate test`; one with several is the result of a merge. If
 * a fresh shard repeats a merged one, the suite has run again, and none of its merged shards may
 * stand in for a missing one. Otherwise a pass never replaces a failure. */
int resultdb_tests_copy(struct resultdb *store)
{
    static const char sql[] =
        "CREATE TEMP TABLE IF NOT EXISTS fresh (suite TEXT, shard INTEGER); "
        "CREATE TEMP TABLE incoming AS SELECT suite, shard FROM other.test "
        "GROUP BY suite HAVING count(DISTINCT shard) = 1; "
        "WITH old AS (SELECT suite, shard FROM main.test EXCEPT SELECT * FROM fresh) "
        "DELETE FROM main.test WHERE (suite, shard) IN old AND suite IN "
        "(SELECT suite FROM incoming WHERE (suite, shard) IN old); "
        "INSERT INTO fresh SELECT * FROM incoming; "
        "INSERT INTO main.test SELECT * FROM other.test WHERE (suite, shard) IN incoming "
        "OR suite NOT IN (SELECT suite FROM other.test WHERE (suite, shard) IN fresh) "
        "ORDER BY rowid ON CONFLICT DO UPDATE SET verdict = excluded.verdict, "
        "summary = excluded.summary, details = excluded.details "
        "WHERE verdict IN ('pass', '" RESULTDB_ELSEWHERE "'); "
        "DROP TABLE incoming";
    return resultdb_sql(store, sql);
}

/* The results and cases of a test come from the file whose verdict was kept. */
int resultdb_test_results_copy(struct resultdb *store)
{
    return resultdb_sql(store,
                        "CREATE TEMP TABLE taken AS SELECT suite, shard, name "
                        "FROM (SELECT * FROM main.test INTERSECT SELECT * FROM other.test); "
                        "CREATE TEMP TABLE stays AS SELECT suite, shard, name FROM main.test "
                        "EXCEPT SELECT * FROM taken; "
                        "DELETE FROM main.test_result WHERE (suite, shard, name) NOT IN stays; "
                        "DELETE FROM main.test_case WHERE (suite, shard, test) NOT IN stays; "
                        "INSERT INTO main.test_result SELECT * FROM other.test_result "
                        "WHERE (suite, shard, name) IN taken; "
                        "INSERT INTO main.test_case SELECT * FROM other.test_case "
                        "WHERE (suite, shard, test) IN taken ORDER BY rowid; "
                        "DROP TABLE taken; DROP TABLE stays");
}

int resultdb_test_set_headline(struct resultdb *store, const char *test, const char *headline,
                               const char *identifier)
{
    return RESULTDB_EXECUTE(
        store, "UPDATE test_result SET headline = ?, identifier = ? WHERE name = ?",
        resultdb_text(headline), resultdb_text(identifier), resultdb_text(test));
}

/* The counts of the shards may include the same runs, so the first shard gets those of all. */
static int join_case(struct resultdb *store, const struct resultdb_test *whole,
                     const struct resultdb_case *c)
{
    static const char sql[] =
        "WITH joined AS MATERIALIZED (SELECT shard FROM test_case WHERE suite = ?1 AND test = ?2 "
        "AND class = ?3 AND name = ?4 AND shard IN (SELECT shard FROM test)) "
        "UPDATE test_case SET message = ?5, text = ?6, runs = iif(shard = first, ?7, 0), "
        "failed = iif(shard = first, ?8, 0), skipped = iif(shard = first, ?9, 0), "
        "time_ns = iif(shard = first, ?10, 0) FROM (SELECT min(shard) AS first FROM joined) "
        "WHERE suite = ?1 AND test = ?2 AND class = ?3 AND name = ?4 AND shard IN joined";
    return RESULTDB_EXECUTE(store, sql, resultdb_text(whole->suite), resultdb_text(whole->name),
                            resultdb_text(c->class), resultdb_text(c->name),
                            resultdb_text(c->message), resultdb_text(c->text),
                            resultdb_int((int64_t)c->runs), resultdb_int((int64_t)c->failed),
                            resultdb_int((int64_t)c->skipped), resultdb_int(c->time_ns));
}

/* With `+`, SQLite uses the index of names instead of scanning the suite. */
int resultdb_test_join(struct resultdb *store, const struct resultdb_test *whole)
{
    static const char sql[] =
        "UPDATE test SET verdict = iif(shard = first, ?2, verdict), "
        "summary = iif(shard = first, ?3, ''), details = iif(shard = first, coalesce(?4, ''), '') "
        "FROM (SELECT min(shard) AS first FROM test "
        "WHERE name = ?1 AND +suite = ?5 AND verdict <> '" RESULTDB_ELSEWHERE "') "
        "WHERE name = ?1 AND +suite = ?5 AND verdict <> '" RESULTDB_ELSEWHERE "'";
    int err = resultdb_start_transaction(store);
    if (err == 0) {
        err = RESULTDB_EXECUTE(store, sql, resultdb_text(whole->name),
                               resultdb_text(whole->verdict), resultdb_slice(whole->summary),
                               resultdb_slice(whole->details), resultdb_text(whole->suite));
    }
    if (err == 0) {
        err = resultdb_test_set_headline(store, whole->name, whole->result->headline,
                                         whole->result->identifier);
    }
    ARRAY_EACH (c, whole->result->cases) {
        if (err == 0 && c->failed > 0) {
            err = join_case(store, whole, c);
        }
    }
    return resultdb_end_transaction(store, err);
}

struct resultdb_cases resultdb_cases_read(sqlite3 *db, const char *test, struct mem *mem)
{
    /* The message and the text are those of the row that has the maximum. */
    static const char sql[] =
        "SELECT class, name, sum(runs), sum(failed), sum(skipped), sum(time_ns), message, text, "
        "max(4 * (failed > 0) + 2 * (text <> '') + (skipped > 0)) FROM test_case "
        "WHERE test = ?1 AND (suite, shard) IN (SELECT suite, shard FROM test WHERE name = ?1) "
        "GROUP BY class, name ORDER BY class, name";
    ARRAY(struct resultdb_case) cases = {0};
    sqlite3_stmt *row = NULL;
    const bool good = sqlite3_prepare_v2(db, sql, -1, &row, NULL) == SQLITE_OK &&
                      sqlite3_bind_text(row, 1, test, -1, SQLITE_STATIC) == SQLITE_OK;
    while (good && sqlite3_step(row) == SQLITE_ROW) {
        *ARRAY_PUSH(mem, cases) =
            (struct resultdb_case){.class = resultdb_column_copy(row, 0, mem),
                                   .name = resultdb_column_copy(row, 1, mem),
                                   .runs = (uint64_t)sqlite3_column_int64(row, 2),
                                   .failed = (uint64_t)sqlite3_column_int64(row, 3),
                                   .skipped = (uint64_t)sqlite3_column_int64(row, 4),
                                   .time_ns = sqlite3_column_int64(row, 5),
                                   .message = resultdb_column_copy(row, 6, mem),
                                   .text = resultdb_column_copy(row, 7, mem)};
    }
    sqlite3_finalize(row);
    return (struct resultdb_cases){cases.items, cases.count};
}

struct resultdb_cases resultdb_cases_of(struct resultdb *store, const char *test, struct mem *mem)
{
    return resultdb_cases_read(store->db, test, mem);
}

struct receiver {
    resultdb_test_fn *take;
    void *ctx;
};

static void pass_on(const void *ctx, sqlite3_stmt *row)
{
    const struct receiver *to = ctx;
    const struct resultdb_test_result result = {.runs = (uint64_t)sqlite3_column_int64(row, 8),
                                                .failed_runs =
                                                    (uint64_t)sqlite3_column_int64(row, 9),
                                                .headline = resultdb_column_text(row, 10)};
    const struct resultdb_test test = {.suite = resultdb_column_text(row, 0),
                                       .shard = (uint64_t)sqlite3_column_int64(row, 1),
                                       .shards = (uint64_t)sqlite3_column_int64(row, 2),
                                       .name = resultdb_column_text(row, 3),
                                       .verdict = resultdb_column_text(row, 4),
                                       .summary = slice_str(resultdb_column_text(row, 5)),
                                       .details = slice_str(resultdb_column_text(row, 6)),
                                       .has_campaign = sqlite3_column_int(row, 7) != 0,
                                       .is_whole = sqlite3_column_int(row, 11) != 0,
                                       .result = &result};
    to->take(to->ctx, &test);
}

int resultdb_tests_merged(struct resultdb *store, resultdb_test_fn *take, void *ctx)
{
    const struct receiver to = {take, ctx};
    if (resultdb_sql(store, RESULTDB_MERGED_SUITE_TABLE
                     "DELETE FROM test WHERE suite NOT IN merged_suite AND "
                     "EXISTS (SELECT 1 FROM merged_suite)") != 0) {
        return resultdb_fail(store);
    }
    return resultdb_query(
        store,
        "SELECT test.*, runs, failed_runs, headline, " RESULTDB_TEST_IS_WHOLE
        " FROM test LEFT JOIN test_result "
        "USING (suite, shard, name) WHERE suite IN merged_suite ORDER BY suite, shard, test.rowid",
        pass_on, &to, NULL, 0);
}
