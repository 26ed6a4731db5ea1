#include "resultdb/tests.h"

#include "impl.h"

#define MERGED_TABLE "CREATE TEMP TABLE IF NOT EXISTS merged_suite (suite TEXT);"

int resultdb_tests_write(struct resultdb *store, const struct resultdb_test *rows, size_t count)
{
    int err = resultdb_start_transaction(store);
    err = err == 0 ? resultdb_sql(store, "DELETE FROM test") : err;
    for (size_t i = 0; i < count && err == 0; i++) {
        const struct resultdb_test *row = &rows[i];
        err = RESULTDB_EXECUTE(store,
                               "INSERT OR IGNORE INTO test VALUES (?, ?, ?, ?, ?, coalesce(?, ''), "
                               "coalesce(?, ''), ?)",
                               resultdb_text(row->suite), resultdb_int((int64_t)row->shard),
                               resultdb_int((int64_t)row->shards), resultdb_text(row->name),
                               resultdb_text(row->verdict), resultdb_slice(row->summary),
                               resultdb_slice(row->details), resultdb_int(row->has_campaign));
    }
    return resultdb_end_transaction(store, err);
}

int resultdb_tests_note(struct resultdb *store, int64_t *count)
{
    const int err = resultdb_sql(store, MERGED_TABLE
                                 "INSERT INTO merged_suite SELECT DISTINCT suite FROM other.test");
    return err == 0 ? resultdb_ask(store, "SELECT count(*) FROM other.test", count) : err;
}

/* If an earlier merge had the same shard, the suite has run again, and none of its old shards may
 * stand in for a missing one. Among the files of this merge, a pass never replaces a failure. */
int resultdb_tests_copy(struct resultdb *store)
{
    return resultdb_sql(
        store, "CREATE TEMP TABLE IF NOT EXISTS copied_shard (suite TEXT, shard INTEGER);"
               "WITH old AS (SELECT suite, shard FROM main.test EXCEPT SELECT * FROM copied_shard) "
               "DELETE FROM main.test WHERE (suite, shard) IN old AND suite IN "
               "(SELECT suite FROM other.test WHERE (suite, shard) IN old);"
               "INSERT INTO copied_shard SELECT DISTINCT suite, shard FROM other.test;"
               "INSERT INTO main.test SELECT * FROM other.test WHERE true ORDER BY rowid ON "
               "CONFLICT DO UPDATE SET "
               "verdict = excluded.verdict, summary = excluded.summary, details = excluded.details "
               "WHERE verdict IN ('pass', '" RESULTDB_ELSEWHERE
               "', 'unfinished') AND excluded.verdict <> 'unfinished'");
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
