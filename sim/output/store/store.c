#include "impl.h"

#include "base/assert.h"
#include "base/fmt.h"
#include "base/mem.h"

/* The longest time to wait for other processes that write to the file. Each may write a large
 * trace. */
#define BUSY_MS (10 * 60 * 1000)

const struct store_shape store_tables[STORE_TABLE_COUNT] = {
    {"run", 25},   {"step", 11},    {"event", 7},        {"op", 10},       {"fault", 7},
    {"role", 6},   {"config", 7},   {"availability", 7}, {"violation", 7}, {"probe", 3},
    {"metric", 3}, {"artifact", 3}, {"figure", 4},       {"electing", 4},  {"library", 2},
};

int store_connect(const char *path, int flags, sqlite3 **db)
{
    int err = sqlite3_open_v2(path, db, flags, NULL) == SQLITE_OK ? 0 : ERR_IO;
    if (err == 0) {
        sqlite3_busy_timeout(*db, BUSY_MS);
    }
    return err;
}

int store_sql(struct store *store, const char *sql)
{
    return sqlite3_exec(store->db, sql, NULL, NULL, NULL) == SQLITE_OK ? 0 : ERR_IO;
}

static int read_version(struct store *store, int *version)
{
    sqlite3_stmt *query = NULL;
    int err = ERR_IO;
    if (sqlite3_prepare_v2(store->db, "PRAGMA user_version", -1, &query, NULL) == SQLITE_OK &&
        sqlite3_step(query) == SQLITE_ROW) {
        *version = sqlite3_column_int(query, 0);
        err = 0;
    }
    sqlite3_finalize(query);
    return err;
}

static int is_empty(struct store *store, bool *empty)
{
    sqlite3_stmt *query = NULL;
    int err = ERR_IO;
    if (sqlite3_prepare_v2(store->db, "SELECT count(*) FROM sqlite_schema", -1, &query, NULL) ==
            SQLITE_OK &&
        sqlite3_step(query) == SQLITE_ROW) {
        *empty = sqlite3_column_int(query, 0) == 0;
        err = 0;
    }
    sqlite3_finalize(query);
    return err;
}

/* Creates the schema in a new file, and checks the version of an existing one. The schema is
 * created in one transaction, because several processes may create the same file at once. */
static int prepare_file(struct store *store)
{
    int version = 0;
    bool empty = false;
    int err = is_empty(store, &empty);
    if (err == 0 && empty) {
        err = store_sql(store, "BEGIN IMMEDIATE");
        err = err == 0 ? is_empty(store, &empty) : err;
        if (err == 0 && empty) {
            err = store_sql(store, store_schema);
            err = err == 0 ? store_sql(store, "PRAGMA user_version = 1") : err;
        }
        err = err == 0 ? store_sql(store, "COMMIT") : err;
    }
    err = err == 0 ? read_version(store, &version) : err;
    err = err == 0 && version != STORE_VERSION ? ERR_FORMAT : err;
    /* Adds the tables that a file of an earlier release lacks. */
    return err == 0 ? store_sql(store, store_schema) : err;
}

static int prepare_inserts(struct store *store)
{
    struct buf sql;
    int err = 0;
    buf_init(&sql, store->mem);
    for (size_t i = 0; i < STORE_TABLE_COUNT && err == 0; i++) {
        buf_clear(&sql);
        buf_printf(&sql, "INSERT INTO %s VALUES (", store_tables[i].name);
        for (size_t j = 0; j < store_tables[i].columns; j++) {
            buf_add_str(&sql, j == 0 ? "?" : ", ?");
        }
        buf_add_str(&sql, ")");
        if (sqlite3_prepare_v2(store->db, buf_cstr(&sql), -1, &store->insert[i], NULL) !=
            SQLITE_OK) {
            err = ERR_FORMAT;
        }
    }
    buf_fini(&sql);
    return err;
}

int store_open(const char *path, struct mem *mem, struct store **out, struct buf *why)
{
    struct store *store = mem_zalloc(mem, 1, sizeof(*store));
    store->mem = mem;
    buf_init(&store->id, mem);
    *out = NULL;
    int err = store_connect(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, &store->db);
    /* The database does not sync, for speed: results lost in a power failure can be computed
     * again. */
    err = err == 0 ? store_sql(store, "PRAGMA synchronous = OFF") : err;
    err = err == 0 ? prepare_file(store) : err;
    err = err == 0 ? prepare_inserts(store) : err;
    if (err != 0) {
        const char *text =
            err == ERR_FORMAT ? "not a results file of this version" : sqlite3_errmsg(store->db);
        buf_printf(why, "%s: %s", path, text);
        store_close(store);
        return err;
    }
    *out = store;
    return 0;
}

void store_close(struct store *store)
{
    if (store == NULL) {
        return;
    }
    for (size_t i = 0; i < STORE_TABLE_COUNT; i++) {
        sqlite3_finalize(store->insert[i]);
    }
    sqlite3_finalize(store->collect);
    if (sqlite3_get_autocommit(store->db) == 0) {
        (void)store_sql(store, "ROLLBACK");
    }
    sqlite3_close(store->db);
    buf_fini(&store->id);
    mem_free(store->mem, store);
}

/* Finds the run with this ID. *old is its number, or 0 if there is none; *same is true if it is a
 * run of the same scenario. If the text of its scenario was not stored, the paths of the scenarios
 * are compared instead. */
static int find_run(struct store *store, const char *id, const struct store_source *source,
                    int64_t *old, bool *same)
{
    sqlite3_stmt *query = NULL;
    *old = 0;
    *same = true;
    if (sqlite3_prepare_v2(store->db,
                           "SELECT run, CASE WHEN text = '' OR ?2 = '' THEN path = ?3 "
                           "ELSE text = ?2 END FROM run WHERE id = ?1",
                           -1, &query, NULL) != SQLITE_OK) {
        return ERR_IO;
    }
    sqlite3_bind_text(query, 1, id, -1, SQLITE_TRANSIENT);
    sqlite3_bind_text(query, 2, source->text.len > 0 ? (const char *)source->text.ptr : "",
                      (int)source->text.len, SQLITE_TRANSIENT);
    sqlite3_bind_text(query, 3, source->path, -1, SQLITE_TRANSIENT);
    int step = sqlite3_step(query);
    if (step == SQLITE_ROW) {
        *old = sqlite3_column_int64(query, 0);
        *same = sqlite3_column_int(query, 1) != 0;
    }
    sqlite3_finalize(query);
    return step == SQLITE_ROW || step == SQLITE_DONE ? 0 : ERR_IO;
}

int store_choose_id(struct store *store, const char *id, const struct store_source *source,
                    int64_t *old)
{
    bool same = false;
    int err = 0;
    for (unsigned n = 1; err == 0 && !same; n++) {
        buf_clear(&store->id);
        buf_add_str(&store->id, id);
        if (n > 1) {
            buf_printf(&store->id, "#%u", n);
        }
        err = find_run(store, buf_cstr(&store->id), source, old, &same);
    }
    return err;
}

static int drop_run(struct store *store, int64_t run)
{
    char sql[128];
    int err = 0;
    for (size_t i = 0; i < STORE_TABLE_COUNT && run != 0 && err == 0; i++) {
        sqlite3_snprintf(sizeof(sql), sql, "DELETE FROM %s WHERE run = %lld", store_tables[i].name,
                         (long long)run);
        err = store_sql(store, sql);
    }
    return err;
}

int store_fail(struct store *store)
{
    if (store->err == 0) {
        fmt(store->error, sizeof(store->error), "%s",
            sqlite3_errcode(store->db) == SQLITE_FULL ? "disk full" : sqlite3_errmsg(store->db));
        store->err = ERR_IO;
    }
    return store->err;
}

static int next_number(struct store *store, int64_t *run)
{
    sqlite3_stmt *query = NULL;
    int err = ERR_IO;
    if (sqlite3_prepare_v2(store->db, "SELECT coalesce(max(run), 0) + 1 FROM run", -1, &query,
                           NULL) == SQLITE_OK &&
        sqlite3_step(query) == SQLITE_ROW) {
        *run = sqlite3_column_int64(query, 0);
        err = 0;
    }
    sqlite3_finalize(query);
    return err;
}

int store_begin(struct store *store, const char *id, const struct store_source *source,
                int64_t *run)
{
    ASSERT(!store->begun);
    int64_t old = 0;
    bool collected = store->collect != NULL;
    if (collected && store->err == 0 && store_sql(store, "COMMIT") != 0) {
        return store_fail(store);
    }
    if (collected && store->err != 0) {
        return store->err;
    }
    store->err = 0;
    if (store_sql(store, "BEGIN IMMEDIATE") != 0) {
        return store_fail(store);
    }
    store->begun = true;
    if (store_choose_id(store, id, source, &old) != 0 || drop_run(store, old) != 0 ||
        next_number(store, run) != 0 || (collected && store_take_lines(store, *run) != 0)) {
        return store_fail(store);
    }
    store_libraries_write(store, *run);
    return 0;
}

const char *store_id(struct store *store)
{
    return buf_cstr(&store->id);
}

int store_end(struct store *store)
{
    ASSERT(store->begun);
    if (store->err != 0 || store_sql(store, "COMMIT") != 0) {
        (void)store_fail(store);
        (void)store_sql(store, "ROLLBACK");
    }
    store->begun = false;
    store_collect_end(store);
    return store->err;
}

static int bind(sqlite3_stmt *insert, int at, const struct store_value *value)
{
    switch (value->kind) {
    case STORE_NULL: return sqlite3_bind_null(insert, at);
    case STORE_INT: return sqlite3_bind_int64(insert, at, value->num);
    case STORE_TEXT:
        return sqlite3_bind_text(insert, at,
                                 value->text.len > 0 ? (const char *)value->text.ptr : "",
                                 (int)value->text.len, SQLITE_STATIC);
    }
    UNREACHABLE();
}

void store_row(struct store *store, enum store_table table, const struct store_value *values,
               size_t count)
{
    ASSERT(store->begun);
    ASSERT(table < STORE_TABLE_COUNT);
    ASSERT(count == store_tables[table].columns);
    sqlite3_stmt *insert = store->insert[table];
    int result = SQLITE_OK;
    if (store->err != 0) {
        return;
    }
    for (size_t i = 0; i < count && result == SQLITE_OK; i++) {
        result = bind(insert, (int)i + 1, &values[i]);
    }
    if (result != SQLITE_OK || sqlite3_step(insert) != SQLITE_DONE) {
        (void)store_fail(store);
    }
    sqlite3_reset(insert);
}

const char *store_error(const struct store *store)
{
    return store->error;
}
