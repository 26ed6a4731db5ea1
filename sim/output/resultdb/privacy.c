#include "resultdb/privacy.h"

#include <sys/stat.h>

#include "base/fmt.h"
#include "impl.h"
#include "secrets/secrets.h"

#define LOADED_MAX 10000

void resultdb_make_private(struct resultdb *store)
{
    (void)chmod(sqlite3_db_filename(store->db, "main"), S_IRUSR | S_IWUSR);
}

void resultdb_save_secrets(struct resultdb *store)
{
    for (const struct secret *secret; (secret = secrets_at(store->saved_secrets)) != NULL;) {
        resultdb_make_private(store);
        if (RESULTDB_EXECUTE(store, "INSERT OR IGNORE INTO secret VALUES (?, ?, ?)",
                             resultdb_text(secret->name), resultdb_text(secret->marker),
                             resultdb_text(secret->value)) != 0) {
            return;
        }
        store->saved_secrets++;
    }
}

void resultdb_load_secrets(sqlite3 *db, const char *schema)
{
    char sql[128];
    sqlite3_stmt *row = NULL;
    fmt(sql, sizeof(sql), "SELECT name, marker, value FROM %s.secret ORDER BY rowid LIMIT %d",
        schema, LOADED_MAX);
    /* A file of an earlier release lacks the table. */
    const bool has_table = sqlite3_prepare_v2(db, sql, -1, &row, NULL) == SQLITE_OK;
    while (has_table && sqlite3_step(row) == SQLITE_ROW) {
        secrets_add(slice_str(resultdb_column_text(row, 0)),
                    slice_str(resultdb_column_text(row, 1)),
                    slice_str(resultdb_column_text(row, 2)));
    }
    sqlite3_finalize(row);
}

void resultdb_inherit_privacy(struct resultdb *store)
{
    int64_t charts = 0;
    resultdb_load_secrets(store->db, "other");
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
