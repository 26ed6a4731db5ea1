#include "resultdb/tests.h"

#include "base/macros.h"
#include "impl.h"

#define MERGED_TABLE "CREATE TEMP TABLE IF NOT EXISTS merged_suite (suite TEXT);"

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

int resultdb_tests_write(struct resultdb *store, const struct resultdb_test *rows, size_t count)
{
    static const char clear[] =
        "CREATE TEMP TABLE failed_test AS SELECT * FROM test "
        "WHERE verdict NOT IN ('pass', '" RESULTDB_ELSEWHERE "'); DELETE FROM test";
    int err = resultdb_start_transaction(store);
    err = err == 0 ? resultdb_sql(store, clear) : err;
    for (size_t i = 0; i < count && err == 0; i++) {
        err = write_row(store, &rows[i]);
    }
    return resultdb_end_transaction(store,
                                    err == 0 ? resultdb_sql(store, "DROP TABLE failed_test") : err);
}

int resultdb_tests_note(struct resultdb *store, int64_t *count)
{
    const int err = resultdb_sql(store, MERGED_TABLE
                                 "INSERT INTO merged_suite SELECT DISTINCT suite FROM other.test");
    return err == 0 ? resultdb_ask(store, "SELECT count(*) FROM other.test", count) : err;
}

/* A file with one shard is fresh from `quorate test`; one with several is the result of a merge. If
 * a fresh shard repeats a merged one, the suite has run again, and none of its merged shards may
 * stand in for a missing one. Otherwise a pass never replaces a failure. */
int resultdb_tests_copy(struct resultdb *store)
{
    static const char *const statements[] = {
        "CREATE TEMP TABLE IF NOT EXISTS fresh (suite TEXT, shard INTEGER)",
        ("CREATE TEMP TABLE incoming AS SELECT suite, shard FROM other.test "
         "GROUP BY suite HAVING count(DISTINCT shard) = 1"),
        ("WITH old AS (SELECT suite, shard FROM main.test EXCEPT SELECT * FROM fresh) "
         "DELETE FROM main.test WHERE (suite, shard) IN old AND suite IN "
         "(SELECT suite FROM incoming WHERE (suite, shard) IN old)"),
        "INSERT INTO fresh SELECT * FROM incoming",
        ("INSERT INTO main.test SELECT * FROM other.test WHERE (suite, shard) IN incoming "
         "OR suite NOT IN (SELECT suite FROM other.test WHERE (suite, shard) IN fresh) "
         "ORDER BY rowid ON CONFLICT DO UPDATE SET verdict = excluded.verdict, "
         "summary = excluded.summary, details = excluded.details "
         "WHERE verdict IN ('pass', '" RESULTDB_ELSEWHERE "')"),
        "DROP TABLE incoming"};
    int err = 0;
    for (size_t i = 0; i < COUNT(statements) && err == 0; i++) {
        err = resultdb_sql(store, statements[i]);
    }
    return err;
}

struct receiver {
    resultdb_test_fn *take;
    void *ctx;
};

static void pass_on(const void *ctx, sqlite3_stmt *row)
{
    const struct receiver *to = ctx;
    const struct resultdb_test test = {.suite = resultdb_column_text(row, 0),
                                       .shard = (uint64_t)sqlite3_column_int64(row, 1),
                                       .shards = (uint64_t)sqlite3_column_int64(row, 2),
                                       .name = resultdb_column_text(row, 3),
                                       .verdict = resultdb_column_text(row, 4),
                                       .summary = slice_str(resultdb_column_text(row, 5)),
                                       .details = slice_str(resultdb_column_text(row, 6)),
                                       .has_campaign = sqlite3_column_int(row, 7) != 0};
    to->take(to->ctx, &test);
}

int resultdb_tests_merged(struct resultdb *store, resultdb_test_fn *take, void *ctx)
{
    const struct receiver to = {take, ctx};
    if (resultdb_sql(store, MERGED_TABLE "DELETE FROM test WHERE suite NOT IN merged_suite AND "
                                         "EXISTS (SELECT 1 FROM merged_suite)") != 0) {
        return resultdb_fail(store);
    }
    return resultdb_query(
        store, "SELECT * FROM test WHERE suite IN merged_suite ORDER BY suite, shard, rowid",
        pass_on, &to, NULL, 0);
}
