/* The verdicts of the tests of the last `quorate test` in a results file. */
#ifndef RESULTDB_TESTS_H
#define RESULTDB_TESTS_H

#include "resultdb/resultdb.h"

/* In place of the verdict of a test that is not selected, or whose runs are all in other shards. */
#define RESULTDB_ELSEWHERE "elsewhere"

/* A condition on a row of table `test`: the file has all shards of its test, and only one of them
 * has a summary, so the texts of that one are about the whole test. */
#define RESULTDB_TEST_IS_WHOLE                                                                 \
    "(SELECT count(*) = test.shards AND sum(summary <> '' AND verdict <> '" RESULTDB_ELSEWHERE \
    "') = 1 FROM test part WHERE (part.suite, part.name) = (test.suite, test.name))"

/* A row of table `test_case`. */
struct resultdb_case {
    const char *class;
    const char *name;
    uint64_t runs;
    uint64_t failed;
    uint64_t skipped;
    int64_t time_ns;
    const char *message;
    const char *text;
    uint64_t place; /* not stored: of the run that has these texts, among those of all shards */
};

struct resultdb_cases {
    struct resultdb_case *items;
    size_t count;
};

/* A row of table `test_result`. */
struct resultdb_test_result {
    const char *project;
    const char *server;
    bool lacks_on;
    uint64_t runs;
    uint64_t failed_runs;
    const char *headline;
    const char *identifier;
    struct resultdb_cases cases;
};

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
    bool is_whole; /* only read: see RESULTDB_TEST_IS_WHOLE */
    const struct resultdb_test_result
        *result; /* may be NULL for writing; only its counts and headline are read */
};

typedef void resultdb_test_fn(void *ctx, const struct resultdb_test *row);

/* Replaces all rows. Returns 0 or ERR_IO. */
int resultdb_tests_write(struct resultdb *store, const struct resultdb_test *rows,
                         size_t count) MUST_CHECK;
/* Gives one of those rows its result. Returns 0, ERR_IO, or ERR_NOT_FOUND if the file lacks it. */
int resultdb_test_update(struct resultdb *store, const struct resultdb_test *row) MUST_CHECK;
/* Passes on the rows of the suites of which resultdb_merge has seen a shard since the file was
 * opened, sorted by suite and shard. Removes those of other suites if there are any such rows.
 * Returns 0 or ERR_IO. */
int resultdb_tests_merged(struct resultdb *store, resultdb_test_fn *take, void *ctx) MUST_CHECK;
/* Gives each shard of the test the headline of all. Returns 0 or ERR_IO. */
int resultdb_test_set_headline(struct resultdb *store, const char *test, const char *headline,
                               const char *identifier) MUST_CHECK;
/* Gives the first shard that has run the test this verdict, summary and details, and takes those
 * texts of the others away. It does the same with the counts of the failed cases. All get the
 * headline and the texts of those cases. Returns 0 or ERR_IO. */
int resultdb_test_join(struct resultdb *store, const struct resultdb_test *whole) MUST_CHECK;
/* Returns the cases of a test, each once with the sums of all shards; none if they cannot be read.
 */
struct resultdb_cases resultdb_cases_of(struct resultdb *store, const char *test, struct mem *mem);
struct sqlite3;
/* The same for a file that is open only for reading. */
struct resultdb_cases resultdb_cases_read(struct sqlite3 *db, const char *test, struct mem *mem);

#endif
