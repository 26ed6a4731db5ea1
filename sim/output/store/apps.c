/* Reads the programs with which a stored run was made. They are only ever shown, never started. */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"
#include "store/read.h"

#define EACH(path)                                                                  \
    "SELECT key, value FROM run, json_each(knobs, '$." path "') WHERE run = ? AND " \
    "json_valid(knobs)"

static const char *column(sqlite3_stmt *query, int at)
{
    const char *text = (const char *)sqlite3_column_text(query, at);
    return text != NULL ? text : "";
}

void store_add_apps(sqlite3 *db, int64_t run, struct buf *out)
{
    static const char *const parts[] = {EACH("apps"), EACH("wait_ns"), EACH("command")};
    for (size_t part = 0; part < 3; part++) {
        sqlite3_stmt *query = NULL;
        bool good = sqlite3_prepare_v2(db, parts[part], -1, &query, NULL) == SQLITE_OK &&
                    sqlite3_bind_int64(query, 1, run) == SQLITE_OK;
        for (size_t i = 0; good && sqlite3_step(query) == SQLITE_ROW; i++) {
            char time[40];
            duration_format(time, sizeof(time), sqlite3_column_int64(query, 1) & INT64_MAX);
            buf_add_str(out, part == 0   ? " --app "
                             : part == 1 ? " --wait "
                             : i == 0    ? " -- "
                                         : " ");
            if (part == 0) {
                text_shell_word(out, column(query, 0));
                buf_add_u8(out, '=');
            }
            text_shell_word(out, part == 1 ? time : column(query, 1));
        }
        sqlite3_finalize(query);
    }
}
