#include "resultdb/runbook_table.h"

#include "impl.h"

static int write_table(struct resultdb *store, const char *name, const char *path, uint64_t seed,
                       struct slice text)
{
    return RESULTDB_EXECUTE(store,
                            "INSERT INTO artifact SELECT run, ?, ? FROM run "
                            "WHERE path = ? AND seed = ? ORDER BY run DESC LIMIT 1",
                            resultdb_text(name), resultdb_slice(text), resultdb_text(path),
                            resultdb_int((int64_t)seed));
}

int resultdb_runbook_table_write(struct resultdb *store, const char *path, uint64_t seed,
                                 struct slice text)
{
    return write_table(store, "runbook", path, seed, text);
}

int resultdb_call_table_write(struct resultdb *store, const char *path, uint64_t seed,
                              struct slice text)
{
    return write_table(store, "calls-table", path, seed, text);
}
