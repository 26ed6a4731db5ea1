#include "resultdb/progress.h"

#include "impl.h"

struct visit {
    resultdb_progress_fn *take;
    void *ctx;
};

int resultdb_progress_add(struct resultdb *store, const struct resultdb_attempt *attempt,
                          struct slice result)
{
    return RESULTDB_EXECUTE(store, "INSERT INTO progress VALUES (?, ?, ?, ?)",
                            resultdb_text(attempt->campaign), resultdb_int((int64_t)attempt->shard),
                            resultdb_int((int64_t)attempt->setup),
                            (struct resultdb_value){RESULTDB_BLOB, 0, result});
}

static void take_result(const void *ctx, sqlite3_stmt *row)
{
    const struct visit *visit = ctx;
    const void *bytes = sqlite3_column_blob(row, 0);
    visit->take(visit->ctx, slice_of(bytes, (size_t)sqlite3_column_bytes(row, 0)));
}

int resultdb_progress_read(struct resultdb *store, const struct resultdb_attempt *attempt,
                           resultdb_progress_fn *take, void *ctx)
{
    const struct visit visit = {take, ctx};
    return RESULTDB_QUERY(
        store,
        "SELECT result FROM progress WHERE campaign = ? AND shard = ? AND setup = ? ORDER BY rowid",
        take_result, &visit, resultdb_text(attempt->campaign),
        resultdb_int((int64_t)attempt->shard), resultdb_int((int64_t)attempt->setup));
}

int resultdb_progress_delete(struct resultdb *store, const struct resultdb_attempt *attempt)
{
    return RESULTDB_EXECUTE(store, "DELETE FROM progress WHERE campaign = ? AND shard = ?",
                            resultdb_text(attempt->campaign),
                            resultdb_int((int64_t)attempt->shard));
}
