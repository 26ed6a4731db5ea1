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

/* Sums have the setup 0. */
int resultdb_sums_write(struct resultdb *store, const char *campaign, uint64_t shard,
                        struct slice sums)
{
    int err = resultdb_start_transaction(store);
    if (err == 0) {
        err = RESULTDB_EXECUTE(
            store, "DELETE FROM progress WHERE campaign = ? AND shard = ? AND setup = 0",
            resultdb_text(campaign), resultdb_int((int64_t)shard));
    }
    if (err == 0) {
        err = resultdb_progress_add(store, &(struct resultdb_attempt){campaign, shard, 0}, sums);
    }
    return resultdb_end_transaction(store, err);
}

static void keep_sums(void *copy, struct slice sums)
{
    buf_add_slice(copy, sums);
}

int resultdb_sums_read(struct resultdb *store, const char *campaign, uint64_t shard,
                       struct mem *mem, struct slice *sums)
{
    struct buf copy = {.mem = mem};
    const int err = resultdb_progress_read(store, &(struct resultdb_attempt){campaign, shard, 0},
                                           keep_sums, &copy);
    *sums = buf_slice(&copy);
    return err;
}

/* As in the table `shard`, an unfinished attempt does not replace a finished one. */
#define IS_TAKEN                                                                        \
    "setup = 0 AND (campaign, shard) IN (SELECT campaign, shard FROM other.shard JOIN " \
    "main.shard kept USING (campaign, shard, finished)) AND " RESULTDB_IS_UP_TO_DATE

int resultdb_sums_copy(struct resultdb *store)
{
    return resultdb_sql(store, "DELETE FROM main.progress WHERE " IS_TAKEN "; "
                               "INSERT INTO main.progress SELECT * FROM other.progress "
                               "WHERE " IS_TAKEN " ORDER BY rowid");
}
