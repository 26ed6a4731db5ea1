/* An open results file. Private to sim/output/store. */
#ifndef STORE_IMPL_H
#define STORE_IMPL_H

#include <sqlite3.h>

#include "store/store.h"

struct store {
    sqlite3 *db;
    struct mem *mem;
    sqlite3_stmt *insert[STORE_TABLE_COUNT];
    /* prepared statement that adds a line to the collected trace; NULL: no trace is collected */
    sqlite3_stmt *collect;
    bool begun;
    struct buf id; /* ID of the run that was begun or copied last */
    int err; /* ERR_IO after the first failure since store_collect or store_begin; 0: no failure */
    char error[200]; /* text of the last failure recorded in `err`; "": none */
};

struct store_shape {
    const char *name;
    size_t columns;
};

extern const struct store_shape store_tables[STORE_TABLE_COUNT];

/* Opens a file with the flags of sqlite3_open_v2. Statements wait for other processes that write to
 * it. Returns 0 or ERR_IO; the caller closes *db in both cases. */
int store_connect(const char *path, int flags, sqlite3 **db) MUST_CHECK;
/* Records the first failure with its text, because a rollback may change SQLite's text. Returns
 * ERR_IO. */
int store_fail(struct store *store);
/* Chooses the ID of a run and stores it in store->id: `id`, or the first of ID#2, ID#3, … that no
 * different scenario has. *old is the number of the run of the same scenario that has this ID now;
 * 0: none. Returns 0 or ERR_IO. */
int store_choose_id(struct store *store, const char *id, const struct store_source *source,
                    int64_t *old);
/* collect.c: store_take_lines copies the collected trace to the run, store_collect_end deletes the
 * collected lines. */
int store_take_lines(struct store *store, int64_t run);
void store_collect_end(struct store *store);
/* shard.c: copies the shards of the file that is attached as `other`. An unfinished shard does not
 * replace a finished one. */
int store_shards_copy(struct store *store);
/* libraries.c: writes a run's row of table `library`; returns store_run.changed_libraries. */
void store_libraries_write(struct store *store, int64_t run);
const char *store_libraries_changed(sqlite3 *db, int64_t run, struct mem *mem);
/* Runs statements that return no rows. Returns 0 or ERR_IO. */
int store_sql(struct store *store, const char *sql);

#endif
