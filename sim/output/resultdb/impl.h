/* An open results file. Private to sim/output/resultdb. */
#ifndef RESULTDB_IMPL_H
#define RESULTDB_IMPL_H

#include <sqlite3.h>

#include "resultdb/resultdb.h"

struct resultdb {
    sqlite3 *db;
    struct mem *mem;
    char *path;     /* as the user has named it */
    unsigned depth; /* transactions that were started and not ended */
    sqlite3_stmt *insert[RESULTDB_TABLE_COUNT];
    /* prepared statement that adds a line to the collected trace; NULL: no trace is collected */
    sqlite3_stmt *collect;
    sqlite3_stmt *rivals; /* prepared statement of resultdb_place; NULL: not yet */
    int64_t written_run;  /* between resultdb_begin and resultdb_end */
    size_t saved_secrets; /* how many of this process's the file has */
    bool begun;
    bool present;  /* true if the file has the run that was begun, so that its rows are dropped */
    struct buf id; /* ID of the run that was begun or copied last */
    int err;       /* ERR_IO after the first failure since resultdb_collect or resultdb_begin; 0: no
                      failure */
    char error[200]; /* text of the last failure recorded in `err`; "": none */
    int error_code;  /* SQLite's extended code of that failure */
};

#define RESULTDB_FOREIGN "not a results file"

struct resultdb_shape {
    const char *name;
    size_t columns;
};

extern const struct resultdb_shape resultdb_tables[RESULTDB_TABLE_COUNT];

/* Opens a file with the flags of sqlite3_open_v2. Statements wait for other processes that write to
 * it. Returns 0 or ERR_IO; the caller closes *db in both cases. */
int resultdb_connect(const char *path, int flags, sqlite3 **db) MUST_CHECK;
/* Records the first failure with its text, because a rollback may change SQLite's text. Returns
 * ERR_IO, or ERR_FORMAT for a file of another kind. */
int resultdb_fail(struct resultdb *store);
/* Runs a query and returns the first column of its first row in *value. Returns 0 or ERR_IO. */
int resultdb_ask(struct resultdb *store, const char *sql, int64_t *value);

static inline struct resultdb_value resultdb_u64(uint64_t value)
{
    return resultdb_int((int64_t)value);
}

static inline uint64_t column_u64(sqlite3_stmt *row, int column)
{
    return (uint64_t)sqlite3_column_int64(row, column);
}

/* statement.c */
int resultdb_bind(sqlite3_stmt *statement, int at, const struct resultdb_value *value);
typedef void resultdb_row_fn(const void *ctx, sqlite3_stmt *row);
/* Runs one statement with these parameters, and passes each row to `take`. Returns 0, or the result
 * of resultdb_fail. */
int resultdb_query(struct resultdb *store, const char *sql, resultdb_row_fn *take, const void *ctx,
                   const struct resultdb_value *values, size_t count);
#define RESULTDB_QUERY(store, sql, take, ctx, ...)                                              \
    resultdb_query((store), (sql), (take), (ctx), (const struct resultdb_value[]){__VA_ARGS__}, \
                   sizeof((const struct resultdb_value[]){__VA_ARGS__}) /                       \
                       sizeof(struct resultdb_value))
#define RESULTDB_EXECUTE(store, sql, ...) RESULTDB_QUERY(store, sql, NULL, NULL, __VA_ARGS__)
/* These return an empty text for NULL. */
const char *resultdb_column_text(sqlite3_stmt *row, int column);
struct slice resultdb_column_slice(sqlite3_stmt *row, int column);
const char *resultdb_column_copy(sqlite3_stmt *row, int column, struct mem *mem);

/* version.c: resultdb_read_version sets *version to that of the file's schema, or to 0 if the file
 * is empty. resultdb_migrate raises it to RESULTDB_VERSION in one transaction. Both return ERR_IO,
 * or ERR_FORMAT for a file of another kind or of a newer version, and record the failure. */
int resultdb_read_version(struct resultdb *store, int64_t *version);
int resultdb_migrate(struct resultdb *store);
/* suite_indexes.c: adds the indexes of a file with a suite, unless it has them. */
int resultdb_index_suites(struct resultdb *store);
/* migrations: each is called within that transaction. */
int resultdb_migrate_to_2(struct resultdb *store);
int resultdb_migrate_to_3(struct resultdb *store);
extern const char migration_tables_2[];
extern const char migration_rows_2[];

/* read_only.c: true if resultdb_open_read_only has opened a private copy. */
bool resultdb_is_copy(sqlite3 *db);
/* Replaces the database `name` of `to` by the main one of `from`. Returns 0 or ERR_IO. */
int resultdb_copy_database(sqlite3 *from, sqlite3 *to, const char *name);

/* The condition for an open failure, over `run r JOIN failure`. The runs of a campaign that was
 * killed have no status. */
#define RESULTDB_IS_OPEN                                                                    \
    "r.fingerprint <> '' AND (status IN ('open', 'regression', 'undecided') OR NOT EXISTS " \
    "(SELECT 1 FROM failure f WHERE f.run = r.run AND f.status <> ''))"

#define RESULTDB_OPEN_STATUSES "('regression', 'undecided', 'open')"
/* Selects the campaigns whose verdict `merge` gives; see resultdb_shards_note. Outside of a suite,
 * a later campaign does not make up for a missing or unfinished shard, whose seeds it may lack. */
#define RESULTDB_MERGED                                                                 \
    "SELECT campaign FROM merged GROUP BY campaign HAVING NOT max(is_superseded) AND "  \
    "(NOT max(is_past) OR campaign IN (SELECT campaign FROM attempt WHERE age = 0) OR " \
    "campaign IN (SELECT campaign FROM shard GROUP BY campaign "                        \
    "HAVING sum(finished) < max(shards) EXCEPT SELECT campaign FROM attempt WHERE test <> ''))"
/* The suites of which a shard was merged since the file was opened. */
#define RESULTDB_MERGED_SUITE_TABLE "CREATE TEMP TABLE IF NOT EXISTS merged_suite (suite TEXT);"
/* A value of attempt.age. */
#define RESULTDB_SUPERSEDED "2"
/* The test to which a row with the column `campaign` belongs, and that of `run r`; '' for none. */
#define RESULTDB_TEST_OF(row) \
    "coalesce((SELECT test FROM main.attempt a WHERE a.campaign = " row ".campaign), '')"
#define RESULTDB_TEST_OF_RUN                                                                       \
    "coalesce((SELECT test FROM attempt_run a JOIN attempt USING (attempt) WHERE a.run = r.run), " \
    "'')"
/* During a merge: the condition for the rows of the other file's shards that are copied. */
#define RESULTDB_IS_UP_TO_DATE "(campaign, shard) NOT IN outdated"

#define RESULTDB_NO_EVENT      INT64_MAX

/* A run that is about to be stored or copied. */
struct resultdb_newcomer {
    const char *id; /* without a number after "#" */
    struct resultdb_source source;
    int64_t first_event; /* of its trace; RESULTDB_NO_EVENT in a summary */
    /* These two tell a copy of a run from its repetition; -1: it has just ended. */
    int64_t wall_ns;
    int64_t cpu_ns;
    int64_t last_rival; /* no run with a higher number is replaced */
};

struct resultdb_place {
    int64_t old;  /* number of the run that has the chosen ID now; 0: none */
    bool present; /* true if that run stays, because the new one would add nothing to it */
};

/* place.c: chooses the ID of a run and puts it into store->id. Returns 0 or ERR_IO. */
int resultdb_place(struct resultdb *store, const struct resultdb_newcomer *newcomer,
                   struct resultdb_place *place);
/* collect.c: resultdb_take_lines copies the collected trace to the run, resultdb_collect_end
 * deletes the collected lines. */
int resultdb_take_lines(struct resultdb *store, int64_t run);
/* Returns the number of the first collected event in *event, or RESULTDB_NO_EVENT. */
int resultdb_first_line(struct resultdb *store, int64_t *event);
void resultdb_collect_end(struct resultdb *store);
/* shard.c: copies the shards of the file that is attached as `other`. An unfinished shard does not
 * replace a finished one, and the worse of two failures stays. */
int resultdb_shards_copy(struct resultdb *store);
int resultdb_goals_copy(struct resultdb *store);
int resultdb_setups_copy(struct resultdb *store);
/* attempts.c: likewise, before all else. If one file has a later attempt of a shard than the other,
 * only that counts: the rows of this file are deleted, or those of the other noted in `outdated`.
 */
int resultdb_attempts_copy(struct resultdb *store);
/* For resultdb_shards_note: notes the campaigns of earlier nights. */
int resultdb_attempts_note(struct resultdb *store);
/* findings.c: likewise. */
int resultdb_findings_copy(struct resultdb *store);
/* misses.c: likewise; the rows of a shard replace earlier ones. */
int resultdb_misses_copy(struct resultdb *store);
/* progress.c: the same for the sums of shards. */
int resultdb_sums_copy(struct resultdb *store);
/* runbook_table.c: notes the starts of tables in the other file; and stores all that are noted. */
int resultdb_case_tables_note(struct resultdb *store);
int resultdb_case_tables_copy(struct resultdb *store);
/* comparison.c: likewise; the comparison of a shard replaces an earlier one. */
int resultdb_comparisons_copy(struct resultdb *store);
/* open_failures.c: likewise; the later state of each failure prevails. */
int resultdb_open_failures_copy(struct resultdb *store);
/* Notes the campaigns of these shards for resultdb_shards_merged. A comparison with a baseline
 * supersedes the earlier ones of its scenarios. */
int resultdb_shards_note(struct resultdb *store);
/* tests.c: copies the tests of that file; notes its suites for resultdb_tests_merged, and counts
 * their rows. */
int resultdb_tests_copy(struct resultdb *store);
/* After that, copies what the tables test_result and test_case have about those rows. */
int resultdb_test_results_copy(struct resultdb *store);
int resultdb_tests_note(struct resultdb *store, int64_t *count);
/* libraries.c: writes a run's row of table `library`; returns resultdb_run.changed_libraries. */
void resultdb_libraries_write(struct resultdb *store, int64_t run);
const char *resultdb_libraries_changed(sqlite3 *db, int64_t run, struct mem *mem);
/* Returns resultdb_run.architecture. */
const char *resultdb_architecture(sqlite3 *db, int64_t run, struct mem *mem);
/* Runs statements that return no rows. Returns 0 or ERR_IO. */
int resultdb_sql(struct resultdb *store, const char *sql);

#endif
