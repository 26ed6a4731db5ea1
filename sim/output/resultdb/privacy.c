#include "resultdb/privacy.h"

#include <sys/stat.h>

#include "impl.h"
#include "resultdb/inputs.h"
#include "scenario/given_secrets.h"
#include "secrets/secrets.h"

void resultdb_make_private(struct resultdb *store)
{
    (void)chmod(sqlite3_db_filename(store->db, "main"), S_IRUSR | S_IWUSR);
}

void resultdb_save_secrets(struct resultdb *store)
{
    const struct secret *secret;
    size_t kept = 0;
    for (size_t i = 0; (secret = secrets_at(i)) != NULL; i++) {
        kept += secret->is_kept ? 1 : 0;
    }
    if (kept == store->saved_secrets) {
        return;
    }
    resultdb_make_private(store);
    for (size_t i = 0; (secret = secrets_at(i)) != NULL; i++) {
        if (secret->is_kept &&
            RESULTDB_EXECUTE(store, "INSERT OR IGNORE INTO secret VALUES (?, ?, ?)",
                             resultdb_text(secret->name), resultdb_text(secret->marker),
                             resultdb_text(secret->value)) != 0) {
            return;
        }
    }
    store->saved_secrets = kept;
}

static void keep_those_in_row(const void *ctx, sqlite3_stmt *row)
{
    (void)ctx;
    for (int i = 0; i < sqlite3_column_count(row); i++) {
        const int type = sqlite3_column_type(row, i);
        if (type == SQLITE_TEXT || type == SQLITE_BLOB) {
            const void *bytes = sqlite3_column_blob(row, i);
            secrets_keep_occurring(slice_of(bytes, (size_t)sqlite3_column_bytes(row, i)));
        }
    }
}

void resultdb_save_secrets_of_run(struct resultdb *store, int64_t run)
{
    char sql[128];
    for (size_t i = 0; i < RESULTDB_TABLE_COUNT && secrets_have_unkept(); i++) {
        sqlite3_snprintf(sizeof(sql), sql, "SELECT * FROM %s WHERE run = ?",
                         resultdb_tables[i].name);
        (void)RESULTDB_QUERY(store, sql, keep_those_in_row, NULL, resultdb_int(run));
    }
    resultdb_save_secrets(store);
}

/* A file of an earlier release does not list its secrets, so they are found in its inputs. */
static void find_in_stored_inputs(sqlite3 *db)
{
    static const char sql[] =
        "SELECT min(run) FROM run WHERE json_valid(knobs) GROUP BY json_extract(knobs, '$.flags', "
        "'$.env', '$.apps', '$.command', '$.member', '$.chart', '$.root_password')";
    sqlite3_stmt *row = NULL;
    const bool has_runs = sqlite3_prepare_v2(db, sql, -1, &row, NULL) == SQLITE_OK;
    while (has_runs && sqlite3_step(row) == SQLITE_ROW) {
        struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
        struct mem *mem = mem_pool_mem(pool);
        const struct run_inputs inputs =
            resultdb_read_inputs(db, sqlite3_column_int64(row, 0), mem);
        given_secrets_in_inputs(&inputs, mem);
        mem_pool_free(pool);
    }
    sqlite3_finalize(row);
}

void resultdb_load_secrets(sqlite3 *db)
{
    static const char sql[] = "SELECT name, marker, value FROM secret ORDER BY rowid LIMIT 10000";
    sqlite3_stmt *row = NULL;
    if (sqlite3_prepare_v2(db, sql, -1, &row, NULL) != SQLITE_OK) {
        find_in_stored_inputs(db);
        return;
    }
    while (sqlite3_step(row) == SQLITE_ROW) {
        secrets_add(slice_str(resultdb_column_text(row, 0)),
                    slice_str(resultdb_column_text(row, 1)),
                    slice_str(resultdb_column_text(row, 2)));
    }
    sqlite3_finalize(row);
}

void resultdb_inherit_privacy(struct resultdb *store)
{
    int64_t charts = 0;
    sqlite3 *other = NULL;
    const char *path = sqlite3_db_filename(store->db, "other");
    if (resultdb_connect(path, SQLITE_OPEN_READONLY, &other) != 0) { /* which loads its secrets */
        resultdb_make_private(store);
    }
    sqlite3_close(other);
    resultdb_save_secrets(store);
    const int err =
        resultdb_ask(store,
                     "SELECT count(*) FROM other.run "
                     "WHERE json_valid(knobs) AND json_type(knobs, '$.chart') IS NOT NULL",
                     &charts);
    if (err == 0 && charts > 0) {
        resultdb_make_private(store);
    }
}
