/* The verdicts of the tests of the last `quorate test` in a results file. */
#ifndef RESULTDB_TESTS_H
#define RESULTDB_TESTS_H

#include "resultdb/resultdb.h"

/* In place of the verdict of a test that is not selected, or whose runs are all in other shards. */
#define RESULTDB_ELSEWHERE "elsewhere"

/* A row of table `test`. */
struct resultdb_test {
    const char *suite;
    uint64_t shard;
    uint64_t shards;
    const char *name;
    const char
        *verdict; /* NULL when writing a test that is not selected: an earlier failure stays */
    struct slice summary;
    struct slice details;
    bool has_campaign;
};

typedef void resultdb_test_fn(void *ctx, const struct resultdb_test *row);

/* Replaces all rows. Returns 0 or ERR_IO. */
int resultdb_tests_write(struct resultdb *store, const struct resultdb_test *rows,
                         size_t count) MUST_CHECK;
/* Passes on the rows of the suites of which resultdb_merge has seen a shard since the file was
 * opened, sorted by suite and shard. Removes those of other suites if there are any such rows.
 * Returns 0 or ERR_IO. */
int resultdb_tests_merged(struct resultdb *store, resultdb_test_fn *take, void *ctx) MUST_CHECK;

#endif
