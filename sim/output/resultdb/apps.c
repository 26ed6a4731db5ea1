/* Reads the programs with which a stored run was made. They are only ever shown, never started. */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"
#include "resultdb/read.h"

#define EACH(path)                                                                  \
    "SELECT key, value FROM run, json_each(knobs, '$." path "') WHERE run = ? AND " \
    "json_valid(knobs)"

static const char *column(sqlite3_stmt *query, int at)
{
    const char *text = (const char *)sqlite3_column_text(query, at);
    return text != NULL ? text : "";
}

/* Returns NULL after an error, which SQLite's step and finalize both accept. */
static sqlite3_stmt *select_for_run(sqlite3 *db, const char *sql, int64_t run)
{
    sqlite3_stmt *query = NULL;
    if (sqlite3_prepare_v2(db, sql, -1, &query, NULL) != SQLITE_OK ||
        sqlite3_bind_int64(query, 1, run) != SQLITE_OK) {
        sqlite3_finalize(query);
        return NULL;
    }
    return query;
}

static void add_app_options(sqlite3 *db, int64_t run, struct buf *out)
{
    sqlite3_stmt *query = select_for_run(db, EACH("apps"), run);
    while (sqlite3_step(query) == SQLITE_ROW) {
        buf_add_str(out, " --app ");
        text_shell_word(out, column(query, 0));
        buf_add_u8(out, '=');
        text_shell_word(out, column(query, 1));
    }
    sqlite3_finalize(query);
}

static void add_wait_option(sqlite3 *db, int64_t run, struct buf *out)
{
    sqlite3_stmt *query = select_for_run(db, EACH("wait_ns"), run);
    if (sqlite3_step(query) == SQLITE_ROW) {
        char time[40];
        duration_format(time, sizeof(time), sqlite3_column_int64(query, 1) & INT64_MAX);
        buf_add_str(out, " --wait ");
        text_shell_word(out, time);
    }
    sqlite3_finalize(query);
}

static void add_command(sqlite3 *db, int64_t run, struct buf *out)
{
    sqlite3_stmt *query = select_for_run(db, EACH("command"), run);
    for (const char *separator = " -- "; sqlite3_step(query) == SQLITE_ROW; separator = " ") {
        buf_add_str(out, separator);
        text_shell_word(out, column(query, 1));
    }
    sqlite3_finalize(query);
}

void resultdb_add_apps(sqlite3 *db, int64_t run, struct buf *out)
{
    add_app_options(db, run, out);
    add_wait_option(db, run, out);
    add_command(db, run, out);
}
