#include "resultdb/failures.h"

#include "impl.h"
#include "resultdb/misses.h"

/* With `+` and CROSS JOIN, SQLite uses the index of IDs instead of scanning all later runs. */
int resultdb_failure_status(struct resultdb *store, const char *id, const char *identifier,
                            const char *counted_as, const char *status)
{
    return RESULTDB_EXECUTE(
        store,
        "UPDATE failure SET identifier = ?3, status = ?4 WHERE identifier = ?2 AND run = "
        "(SELECT max(+run) FROM run CROSS JOIN failure USING (run) "
        "WHERE id BETWEEN ?1 AND ?1 || '$' AND identifier = ?2)",
        resultdb_text(id), resultdb_text(identifier), resultdb_text(counted_as),
        resultdb_text(status));
}

/* `candidates` is a condition that leaves out no run of the test. */
/* clang-format off */
#define OPEN_FAILURES(candidates)                                                                  \
    "WITH newest AS (SELECT max(run) AS run FROM run r WHERE " candidates " AND "                  \
    "instr(coalesce(iif(json_valid(knobs), knobs ->> 'platform', NULL), 'sim') || '=', "           \
    "?1 || '=') = 1 AND " RESULTDB_TEST_OF_RUN " = ?3 AND NOT EXISTS "                             \
    "(SELECT 1 FROM artifact a WHERE a.run = r.run AND name = '" RESULTDB_MISSED "') "             \
    "AND NOT EXISTS (SELECT 1 FROM attempt_run a WHERE a.run = r.run AND rerun_of <> '') "         \
    "GROUP BY scenario, seed), "                                                                   \
    "failed AS (SELECT run, scenario, seed, identifier, "                                          \
    "row_number() OVER (PARTITION BY scenario, identifier ORDER BY run DESC) AS place "            \
    "FROM newest JOIN run r USING (run) JOIN failure USING (run) WHERE " RESULTDB_IS_OPEN ") "     \
    "SELECT scenario, seed, identifier FROM failed WHERE place <= ?2 ORDER BY place, run DESC"
/* clang-format on */

static const char failures_of_campaigns[] = OPEN_FAILURES("true");
static const char failures_of_test[] = OPEN_FAILURES(
    "run IN (SELECT run FROM attempt JOIN attempt_run USING (attempt) WHERE test = ?3)");

int resultdb_open_failures(struct resultdb *store, struct slice platform, const char *test,
                           size_t most, resultdb_open_failure_fn *take, void *ctx)
{
    sqlite3_stmt *query = NULL;
    int step = SQLITE_ERROR;
    const char *sql = *test != '\0' ? failures_of_test : failures_of_campaigns;
    if (sqlite3_prepare_v2(store->db, sql, -1, &query, NULL) == SQLITE_OK) {
        sqlite3_bind_text(query, 1, (const char *)platform.ptr, (int)platform.len, SQLITE_STATIC);
        sqlite3_bind_int64(query, 2, (int64_t)most);
        sqlite3_bind_text(query, 3, test, -1, SQLITE_STATIC);
        while ((step = sqlite3_step(query)) == SQLITE_ROW) {
            take(ctx, resultdb_column_text(query, 0), (uint64_t)sqlite3_column_int64(query, 1),
                 resultdb_column_text(query, 2));
        }
    }
    int err = step == SQLITE_DONE ? 0 : resultdb_fail(store);
    sqlite3_finalize(query);
    return err;
}
