#include "resultdb/attempts.h"

#include "base/macros.h"
#include "impl.h"

static int age_others(struct resultdb *store, const struct resultdb_start *start)
{
    const int err = RESULTDB_EXECUTE(
        store,
        "UPDATE attempt SET age = " RESULTDB_SUPERSEDED ", scenarios = '[]' "
        "WHERE age < " RESULTDB_SUPERSEDED
        " AND (campaign <> ?1 OR shard = ?2 OR merged AND (test <> '' OR NOT ?6)) AND test = ?3 "
        "AND (test <> '' OR options = ?4 AND NOT EXISTS "
        "(SELECT value FROM json_each(scenarios) EXCEPT SELECT value FROM json_each(?5)))",
        resultdb_text(start->campaign), resultdb_int((int64_t)start->shard),
        resultdb_text(start->test), resultdb_int((int64_t)start->options),
        resultdb_text(start->scenarios), resultdb_int(start->resumes));
    if (err != 0 || start->begins_night) {
        return err != 0 ? err : resultdb_sql(store, "UPDATE attempt SET age = 1 WHERE age = 0");
    }
    return resultdb_sql(store,
                        "UPDATE attempt SET age = 1 WHERE age = 0 AND rowid < "
                        "(SELECT max(rowid) FROM attempt WHERE age = " RESULTDB_SUPERSEDED ")");
}

/* After the first test of a suite, only the earlier attempts of this test can have such rows. */
static int drop_superseded_not_run(struct resultdb *store, const struct resultdb_start *start)
{
    if (*start->test == '\0' || start->begins_night) {
        return resultdb_sql(store, "DELETE FROM not_run WHERE attempt NOT IN (SELECT attempt FROM "
                                   "attempt WHERE age < " RESULTDB_SUPERSEDED ")");
    }
    return RESULTDB_EXECUTE(store,
                            "DELETE FROM not_run WHERE attempt IN (SELECT attempt FROM attempt "
                            "WHERE test = ? AND +age = " RESULTDB_SUPERSEDED ")",
                            resultdb_text(start->test));
}

static int take_over_runs(struct resultdb *store, const struct resultdb_start *start,
                          int64_t attempt)
{
    return RESULTDB_EXECUTE(
        store,
        "UPDATE attempt_run SET attempt = ? WHERE rerun_of = '' AND attempt = (SELECT attempt "
        "FROM attempt WHERE campaign = ? AND shard = ? ORDER BY rowid DESC LIMIT 1)",
        resultdb_int(attempt), resultdb_text(start->campaign), resultdb_int((int64_t)start->shard));
}

int resultdb_attempt_begin(struct resultdb *store, const struct resultdb_start *start,
                           int64_t *attempt)
{
    int err = resultdb_start_transaction(store);
    err = err == 0 ? resultdb_ask(store, "SELECT random() | 1", attempt) : err;
    /* A resumed attempt continues the night of the interrupted one. */
    if (err == 0 && start->resumes) {
        err = take_over_runs(store, start, *attempt);
        err = err != 0 ? err
                       : RESULTDB_EXECUTE(
                             store,
                             "DELETE FROM attempt WHERE rowid = "
                             "(SELECT max(rowid) FROM attempt WHERE campaign = ? AND shard = ?)",
                             resultdb_text(start->campaign), resultdb_int((int64_t)start->shard));
    }
    err = err == 0 ? age_others(store, start) : err;
    err = err == 0 ? drop_superseded_not_run(store, start) : err;
    /* Shards share their goals, so these can go only when all of them are superseded. */
    if (err == 0 && !start->resumes) {
        err = RESULTDB_EXECUTE(store,
                               "DELETE FROM goal WHERE campaign = ?1 AND (SELECT min(age) FROM "
                               "attempt WHERE campaign = ?1) = " RESULTDB_SUPERSEDED,
                               resultdb_text(start->campaign));
    }
    if (err == 0) {
        err = RESULTDB_EXECUTE(
            store, "INSERT INTO attempt VALUES (?, ?, ?, ?, ?, ?, ?, 0, 0)", resultdb_int(*attempt),
            resultdb_text(start->campaign), resultdb_int((int64_t)start->shard),
            resultdb_text(start->test), resultdb_slice(start->platform),
            resultdb_int((int64_t)start->options), resultdb_text(start->scenarios));
    }
    return resultdb_end_transaction(store, err);
}

int resultdb_attempt_add_run(struct resultdb *store, int64_t attempt, const char *id,
                             const char *rerun_of)
{
    return RESULTDB_EXECUTE(
        store,
        "INSERT INTO attempt_run SELECT run, ?1, ?2 FROM run r WHERE id = ?3 AND NOT EXISTS "
        "(SELECT 1 FROM attempt_run a WHERE a.run = r.run AND attempt = ?1)",
        resultdb_int(attempt), resultdb_text(rerun_of), resultdb_text(id));
}

int resultdb_not_run_write(struct resultdb *store, int64_t attempt,
                           const struct resultdb_not_run *rows, size_t count)
{
    int err = resultdb_start_transaction(store);
    for (size_t i = 0; i < count && err == 0; i++) {
        err = RESULTDB_EXECUTE(store, "INSERT OR REPLACE INTO not_run VALUES (?, ?, ?)",
                               resultdb_int(attempt), resultdb_text(rows[i].scenario),
                               resultdb_text(rows[i].reason));
    }
    return resultdb_end_transaction(store, err);
}

static void take_not_run(const void *ctx, sqlite3_stmt *row)
{
    const struct resultdb_not_run_reader *reader = ctx;
    reader->take(reader->ctx, &(struct resultdb_not_run){resultdb_column_text(row, 0),
                                                         resultdb_column_text(row, 1)});
}

int resultdb_not_run_read(struct resultdb *store, const struct resultdb_not_run_reader *reader)
{
    return RESULTDB_QUERY(store,
                          "SELECT iif(test <> '', test || ': ', '') || scenario, min(reason) "
                          "FROM not_run JOIN attempt USING (attempt) WHERE age = ? "
                          "GROUP BY 1 ORDER BY 1",
                          take_not_run, reader, resultdb_int(0));
}

int resultdb_failure_state_write(struct resultdb *store, int64_t attempt,
                                 const struct resultdb_failure_state *row)
{
    return RESULTDB_EXECUTE(store, "INSERT OR REPLACE INTO failure_state VALUES (?, ?, ?, ?, ?)",
                            resultdb_int(attempt), resultdb_text(row->scenario),
                            resultdb_text(row->identifier), resultdb_text(row->state),
                            resultdb_text(row->note));
}

static void take_state(const void *ctx, sqlite3_stmt *row)
{
    const struct resultdb_state_reader *reader = ctx;
    reader->take(reader->ctx, &(struct resultdb_failure_state){
                                  resultdb_column_text(row, 0), resultdb_column_text(row, 1),
                                  resultdb_column_text(row, 2), resultdb_column_text(row, 3)});
}

int resultdb_resolved_read(struct resultdb *store, const char *campaign,
                           const struct resultdb_state_reader *reader)
{
    return RESULTDB_QUERY(store,
                          "SELECT scenario, identifier, state, note FROM failure_state s JOIN "
                          "attempt USING (attempt) "
                          "WHERE campaign = ?1 AND age < " RESULTDB_SUPERSEDED
                          " AND (scenario, identifier) NOT IN "
                          "(SELECT scenario, identifier FROM open_failure WHERE campaign = ?1 AND "
                          "status IN " RESULTDB_OPEN_STATUSES ") "
                          "GROUP BY scenario, identifier HAVING min(state = 'resolved')",
                          take_state, reader, resultdb_text(campaign));
}

/* Merging ---------------------------------------------------------------------------------------*/

/* Selects the shards of a file whose attempts another file has all superseded with a newer one. */
/* clang-format off */
#define OUTDATED(file, by)                                                              \
    "SELECT campaign, shard FROM " file ".attempt WHERE (campaign, shard) IN "          \
    "(SELECT campaign, shard FROM " by ".attempt WHERE age < " RESULTDB_SUPERSEDED      \
    " AND attempt NOT IN (SELECT attempt FROM " file ".attempt)) "                      \
    "GROUP BY campaign, shard HAVING min(age = " RESULTDB_SUPERSEDED " OR attempt IN "  \
    "(SELECT attempt FROM " by ".attempt WHERE age = " RESULTDB_SUPERSEDED "))"
/* clang-format on */

int resultdb_attempts_copy(struct resultdb *store)
{
    static const char *const statements[] = {
        ("INSERT INTO outdated " OUTDATED("other", "main")),
        ("CREATE TEMP TABLE repeated AS " OUTDATED("main", "other")),
        "DELETE FROM main.shard WHERE (campaign, shard) IN repeated",
        "DELETE FROM main.finding WHERE (campaign, shard) IN repeated",
        ("DELETE FROM main.goal WHERE campaign IN "
         "(SELECT campaign FROM repeated EXCEPT SELECT campaign FROM main.attempt "
         "WHERE age < " RESULTDB_SUPERSEDED " AND attempt NOT IN "
         "(SELECT attempt FROM other.attempt WHERE age = " RESULTDB_SUPERSEDED "))"),
        "DROP TABLE repeated",
        ("INSERT INTO main.attempt SELECT attempt, campaign, shard, test, platform, options, "
         "scenarios, 1, age FROM other.attempt WHERE true ORDER BY rowid "
         "ON CONFLICT DO UPDATE SET age = excluded.age, scenarios = excluded.scenarios WHERE "
         "excluded.age > age"),
        "INSERT OR REPLACE INTO main.failure_state SELECT * FROM other.failure_state"};
    int err = 0;
    for (size_t i = 0; i < COUNT(statements) && err == 0; i++) {
        err = resultdb_sql(store, statements[i]);
    }
    return err;
}

/* A campaign that no later one has superseded still counts until all its failures are closed.
 * Not every campaign has an attempt. */
int resultdb_attempts_note(struct resultdb *store)
{
    return resultdb_sql(
        store,
        "WITH closed AS (SELECT failure FROM other.open_failure GROUP BY failure "
        "HAVING NOT max(status IN " RESULTDB_OPEN_STATUSES ")) "
        "INSERT INTO merged SELECT campaign, 0, 1 "
        "FROM other.shard s LEFT JOIN other.attempt USING (campaign) GROUP BY campaign "
        "HAVING min(age) = " RESULTDB_SUPERSEDED " OR "
        "coalesce(min(age), (SELECT max(age) FROM other.attempt)) > 0 AND (max(test) <> '' OR "
        "min(finished) AND count(DISTINCT s.shard) = max(shards) AND coalesce("
        "(SELECT min(trial IN closed) FROM other.finding f WHERE f.campaign = s.campaign), "
        "min(verdict = 'pass')))");
}
