#include "store/shard.h"

#include "impl.h"

#define MERGED_TABLE "CREATE TEMP TABLE IF NOT EXISTS merged (campaign TEXT);"

int store_shard_write(struct store *store, const struct store_shard *shard)
{
    char *sql =
        sqlite3_mprintf("INSERT OR REPLACE INTO shard VALUES (%Q, %Q, %Q, %lld, %lld, %d, %Q)",
                        shard->campaign, shard->seeds, shard->build, (long long)shard->shard,
                        (long long)shard->shards, shard->finished, shard->verdict);
    int err = sql != NULL && store_sql(store, sql) == 0 ? 0 : store_fail(store);
    sqlite3_free(sql);
    return err;
}

int store_shards_copy(struct store *store)
{
    return store_sql(store, MERGED_TABLE
                     "INSERT INTO merged SELECT campaign FROM other.shard;"
                     "INSERT OR REPLACE INTO main.shard SELECT * FROM other.shard o "
                     "WHERE o.finished OR NOT EXISTS (SELECT 1 FROM main.shard m "
                     "WHERE m.campaign = o.campaign AND m.shard = o.shard AND m.finished)");
}

static const char *column_text(sqlite3_stmt *query, int column, struct mem *mem)
{
    const char *text = (const char *)sqlite3_column_text(query, column);
    return text != NULL ? mem_strdup(mem, text, strlen(text)) : "";
}

int store_shards_merged(struct store *store, struct mem *mem, struct store_shard **shards,
                        size_t *count)
{
    ARRAY(struct store_shard) rows = {NULL, 0, 0};
    sqlite3_stmt *query = NULL;
    int step = SQLITE_ERROR;
    if (store_sql(store, MERGED_TABLE) == 0 &&
        sqlite3_prepare_v2(store->db,
                           "SELECT campaign, seeds, build, shard, shards, finished, verdict "
                           "FROM shard WHERE campaign IN merged ORDER BY campaign, shard",
                           -1, &query, NULL) == SQLITE_OK) {
        while ((step = sqlite3_step(query)) == SQLITE_ROW) {
            struct store_shard *row = ARRAY_PUSH(mem, rows);
            row->campaign = column_text(query, 0, mem);
            row->seeds = column_text(query, 1, mem);
            row->build = column_text(query, 2, mem);
            row->shard = (uint64_t)sqlite3_column_int64(query, 3);
            row->shards = (uint64_t)sqlite3_column_int64(query, 4);
            row->finished = sqlite3_column_int(query, 5) != 0;
            row->verdict = column_text(query, 6, mem);
        }
    }
    int err = step == SQLITE_DONE ? 0 : store_fail(store);
    sqlite3_finalize(query);
    *shards = rows.items;
    *count = rows.count;
    return err;
}
