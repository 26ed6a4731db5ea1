/* Copies all runs of another results file, which is attached to this one as `other`. First the rows
 * of table `run` are copied one by one, each with its new ID and a new number after the last one of
 * this file; then the rows of each other table, with the new numbers. */
#define _DEFAULT_SOURCE
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "impl.h"
#include "resultdb/privacy.h"
#include "resultdb/read.h"

struct merging {
    struct resultdb *store;
    struct resultdb_merged *merged;
    /* list of the columns of table `run` after its number and its ID, for a SELECT */
    struct buf columns;
    int64_t last; /* number of the last run that this file had before */
    int64_t next; /* number that the next copied run gets */
};

/* Only a URI can attach a file for reading. */
static int attach_file(struct resultdb *store, const char *path)
{
    struct buf uri = {.mem = store->mem};
    buf_add_str(&uri, "file:");
    for (const char *at = path; *at != '\0'; at++) {
        buf_printf(&uri, strchr("%?#", *at) != NULL ? "%%%02x" : "%c", *at);
    }
    buf_add_str(&uri, "?mode=ro");
    const int err = RESULTDB_EXECUTE(store, "ATTACH ? AS other", resultdb_text(buf_cstr(&uri)));
    buf_fini(&uri);
    return err;
}

/* Attaches what a reader has opened. A private copy has no name, so it is copied once more. Without
 * a journal, that copy takes no part in the commit. */
static int attach(struct resultdb *store, sqlite3 *other)
{
    if (!resultdb_is_copy(other)) {
        return attach_file(store, sqlite3_db_filename(other, "main"));
    }
    const int err = resultdb_sql(store, "ATTACH '' AS other; PRAGMA other.journal_mode = OFF");
    return err == 0 ? resultdb_copy_database(other, store->db, "other") : err;
}

/* Appends the names of the table's columns from column `from` on, each as `, t."NAME"`. */
static int add_columns(struct resultdb *store, const char *table, int from, struct buf *out)
{
    sqlite3_stmt *query = NULL;
    int err = ERR_IO;
    if (sqlite3_prepare_v2(store->db,
                           "SELECT name FROM pragma_table_info(?) WHERE cid >= ? "
                           "ORDER BY cid",
                           -1, &query, NULL) == SQLITE_OK) {
        int step = SQLITE_ROW;
        sqlite3_bind_text(query, 1, table, -1, SQLITE_STATIC);
        sqlite3_bind_int(query, 2, from);
        while ((step = sqlite3_step(query)) == SQLITE_ROW) {
            buf_printf(out, ", t.\"%s\"", (const char *)sqlite3_column_text(query, 0));
        }
        err = step == SQLITE_DONE ? 0 : ERR_IO;
    }
    sqlite3_finalize(query);
    return err;
}

static int copy_table(struct resultdb *store, const char *table)
{
    struct buf sql;
    buf_init(&sql, store->mem);
    buf_printf(&sql, "INSERT INTO main.%s SELECT moved.fresh", table);
    int err = add_columns(store, table, 1, &sql);
    buf_printf(&sql,
               " FROM other.%s t JOIN moved ON moved.old = t.run "
               "ORDER BY moved.fresh, t.rowid",
               table);
    err = err == 0 ? resultdb_sql(store, buf_cstr(&sql)) : err;
    buf_fini(&sql);
    return err;
}

static int drop_replaced(struct resultdb *store, const char *table)
{
    char *sql =
        text_printf(store->mem, "DELETE FROM main.%s WHERE run IN (SELECT gone FROM moved)", table);
    int err = resultdb_sql(store, sql);
    mem_free(store->mem, sql);
    return err;
}

/* Keeps the run in `place` if the other file's is of a superseded attempt: each shard may have
 * begun with a copy of it. A run that stays in place of a current one joins the attempts of that.
 */
static int compare_attempts(struct resultdb *store, int64_t other, struct resultdb_place *place)
{
    char sql[256];
    int64_t is_outdated = 0;
    sqlite3_snprintf(sizeof(sql), sql,
                     "SELECT min(age) = " RESULTDB_SUPERSEDED " FROM other.attempt_run "
                     "JOIN main.attempt USING (attempt) WHERE run = %lld",
                     (long long)other);
    const int err = resultdb_ask(store, sql, &is_outdated);
    if (err == 0 && place->present) {
        return RESULTDB_EXECUTE(
            store,
            "INSERT INTO main.attempt_run SELECT ?1, attempt, rerun_of FROM other.attempt_run "
            "WHERE run = ?2 EXCEPT SELECT * FROM main.attempt_run WHERE run = ?1",
            resultdb_int(place->old), resultdb_int(other));
    }
    place->present = is_outdated != 0;
    return err;
}

/* Copies the row of a run and notes its new number, unless this file has that run already. */
static int copy_run(struct merging *m, int64_t other, struct resultdb_newcomer *run)
{
    struct resultdb *store = m->store;
    struct buf base;
    struct buf sql;
    struct resultdb_place place;
    const char *id = run->id;
    const char *build = strrchr(id, '@');
    /* The number after "#" is chosen again, because the other file may have numbered the runs
     * with this ID differently. */
    const char *number = build != NULL ? strchr(build, '#') : NULL;
    buf_init(&base, store->mem);
    buf_init(&sql, store->mem);
    buf_add(&base, id, number != NULL ? (size_t)(number - id) : strlen(id));
    run->id = buf_cstr(&base);
    int err = resultdb_place(store, run, &place);
    if (err == 0 && place.old != 0) {
        err = compare_attempts(store, other, &place);
    }
    if (err == 0 && !place.present) {
        int64_t own = place.old;
        buf_printf(&sql,
                   "DELETE FROM main.run WHERE run = %lld; INSERT INTO moved VALUES (%lld, %lld, "
                   "%lld); INSERT INTO main.run SELECT %lld, '",
                   (long long)own, (long long)other, (long long)m->next, (long long)own,
                   (long long)m->next);
        for (const char *at = resultdb_id(store); *at != '\0'; at++) {
            buf_add_str(&sql, *at == '\'' ? "'" : "");
            buf_add_u8(&sql, (uint8_t)*at);
        }
        buf_printf(&sql, "'%s FROM other.run t WHERE run = %lld", buf_cstr(&m->columns),
                   (long long)other);
        err = resultdb_sql(store, buf_cstr(&sql));
        m->next++;
        m->merged->added += own == 0;
        m->merged->replaced += own != 0;
    }
    buf_fini(&base);
    buf_fini(&sql);
    return err;
}

static int copy_runs(struct merging *m)
{
    static const char sql[] =
        "SELECT run, id, path, text, verdict, fingerprint, trace_hash, "
        "(SELECT coalesce(min(n), 0x7fffffffffffffff) FROM other.event e WHERE e.run = r.run), "
        "wall_ns, cpu_ns FROM other.run r ORDER BY run";
    sqlite3_stmt *query = NULL;
    int err = ERR_IO;
    if (sqlite3_prepare_v2(m->store->db, sql, -1, &query, NULL) == SQLITE_OK) {
        int step = SQLITE_ROW;
        err = 0;
        while (err == 0 && (step = sqlite3_step(query)) == SQLITE_ROW) {
            const char *text = resultdb_column_text(query, 3);
            struct resultdb_newcomer run = {
                .id = resultdb_column_text(query, 1),
                .source = {resultdb_column_text(query, 2),
                           slice_of(text, (size_t)sqlite3_column_bytes(query, 3)),
                           resultdb_column_text(query, 4), resultdb_column_text(query, 5),
                           strtoull(resultdb_column_text(query, 6), NULL, 16)},
                .first_event = sqlite3_column_int64(query, 7),
                .wall_ns = sqlite3_column_int64(query, 8),
                .cpu_ns = sqlite3_column_int64(query, 9),
                .last_rival = m->last};
            err = copy_run(m, sqlite3_column_int64(query, 0), &run);
        }
        err = err == 0 && step != SQLITE_DONE ? ERR_IO : err;
    }
    err = err == 0 ? 0 : resultdb_fail(m->store); /* the next call resets SQLite's text */
    sqlite3_finalize(query);
    return err;
}

static int copy_all(struct resultdb *store, struct resultdb_merged *merged)
{
    struct merging m = {.store = store, .merged = merged};
    buf_init(&m.columns, store->mem);
    int err = resultdb_sql(
        store, "CREATE TEMP TABLE moved (old INTEGER PRIMARY KEY, fresh INTEGER, "
               "gone INTEGER); CREATE TEMP TABLE outdated (campaign TEXT, shard INTEGER)");
    err = err == 0 ? resultdb_attempts_copy(store) : err;
    err = err == 0 ? add_columns(store, "run", 2, &m.columns) : err;
    err =
        err == 0 ? resultdb_ask(store, "SELECT coalesce(max(run), 0) FROM main.run", &m.last) : err;
    m.next = m.last + 1;
    err = err == 0 ? copy_runs(&m) : err;
    for (size_t i = 0; i < RESULTDB_TABLE_COUNT && err == 0; i++) {
        if (i != RESULTDB_RUN) {
            err = drop_replaced(store, resultdb_tables[i].name);
            err = err == 0 ? copy_table(store, resultdb_tables[i].name) : err;
        }
    }
    err = err == 0 ? resultdb_shards_copy(store) : err;
    err = err == 0 ? resultdb_tests_copy(store) : err;
    err = err == 0 ? resultdb_test_results_copy(store) : err;
    err = err == 0 ? resultdb_goals_copy(store) : err;
    err = err == 0 ? resultdb_findings_copy(store) : err;
    err = err == 0 ? resultdb_misses_copy(store) : err;
    err = err == 0 ? resultdb_sums_copy(store) : err;
    if (err == 0) {
        err = resultdb_sql(store, "INSERT OR REPLACE INTO main.not_run SELECT * FROM other.not_run;"
                                  "INSERT OR REPLACE INTO main.cause SELECT * FROM other.cause");
    }
    err = err == 0 ? resultdb_setups_copy(store) : err;
    err = err == 0 ? resultdb_comparisons_copy(store) : err;
    err = err == 0 ? resultdb_open_failures_copy(store) : err;
    buf_fini(&m.columns);
    return err == 0 ? resultdb_sql(store, "DROP TABLE moved; DROP TABLE outdated") : err;
}

/* True if the attached file is this one, which cannot be locked twice. */
static bool is_own_file(struct resultdb *store, const char *path)
{
    struct stat own;
    struct stat other;
    return stat(sqlite3_db_filename(store->db, "main"), &own) == 0 && stat(path, &other) == 0 &&
           own.st_dev == other.st_dev && own.st_ino == other.st_ino;
}

static int count_contents(struct resultdb *store, struct resultdb_merged *merged)
{
    int64_t runs = 0;
    int64_t shards = 0;
    int64_t tests = 0;
    int err = resultdb_ask(store, "SELECT count(*) FROM other.run", &runs);
    err = err == 0 ? resultdb_ask(store, "SELECT count(*) FROM other.shard", &shards) : err;
    err = err == 0 ? resultdb_shards_note(store) : err;
    err = err == 0 ? resultdb_tests_note(store, &tests) : err;
    err = err == 0 ? resultdb_case_tables_note(store) : err;
    merged->runs = (uint64_t)runs;
    merged->shards = (uint64_t)(shards > 0 ? shards : tests); /* runbooks record only the latter */
    return err;
}

static int add_indexes(struct resultdb *store)
{
    int64_t has_suite = 0;
    const int err = resultdb_ask(store, "SELECT EXISTS (SELECT 1 FROM other.test)", &has_suite);
    return err == 0 && has_suite != 0 ? resultdb_index_suites(store) : err;
}

static int copy_attached(struct resultdb *store, const char *path, struct resultdb_merged *merged)
{
    if (is_own_file(store, path)) {
        return count_contents(store, merged);
    }
    resultdb_inherit_privacy(store);
    int err = resultdb_start_transaction(store);
    err = err == 0 ? store->err : err; /* no run is copied without its secrets */
    err = err == 0 ? add_indexes(store) : err;
    err = err == 0 ? copy_all(store, merged) : err;
    err = err == 0 ? count_contents(store, merged) : err;
    err = err == 0 ? resultdb_case_tables_copy(store) : err;
    return resultdb_end_transaction(store, err);
}

/* The other file is only read, so these failures cannot be its own. */
static bool is_failure_to_write(int code)
{
    return code == SQLITE_FULL || code == SQLITE_IOERR_WRITE || code == SQLITE_IOERR_TRUNCATE ||
           code == SQLITE_IOERR_FSYNC || code == SQLITE_IOERR_DIR_FSYNC ||
           code == SQLITE_IOERR_DELETE || code == SQLITE_READONLY ||
           code == SQLITE_READONLY_DIRECTORY;
}

int resultdb_merge(struct resultdb *store, const char *path, struct resultdb_merged *merged,
                   struct buf *why)
{
    ASSERT(store->depth == 0);
    sqlite3 *other = NULL;
    *merged = (struct resultdb_merged){0};
    int err = resultdb_open_read_only(path, &other, why);
    if (err != 0) {
        return err;
    }
    store->err = 0;
    if (attach(store, other) != 0) {
        err = resultdb_fail(store);
        buf_printf(why, "%s: %s%s", path,
                   resultdb_is_copy(other) ? "cannot make a temporary copy: " : "", store->error);
    }
    sqlite3_close(other);
    if (err == 0 && copy_attached(store, path, merged) != 0) {
        err = resultdb_fail(store);
        if (is_failure_to_write(store->error_code)) {
            buf_printf(why, "%s: %s; the runs of %s are not in it", store->path, store->error,
                       path);
        } else {
            buf_printf(why, "cannot merge %s into %s: %s", path, store->path, store->error);
        }
    }
    (void)resultdb_sql(store, "DETACH other");
    return err;
}
