/* Which runs and shards replace stored ones, when they are written and when files are merged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/fmt.h"
#include "impl.h"
#include "resultdb/shard.h"

#define OWN   "build-test-place.db"
#define OTHER "build-test-place-other.db"

struct sample {
    const char *name; /* is stored as its reason */
    const char *verdict;
    uint64_t hash;
    uint64_t first_event; /* 0: a summary */
    bool real;
};

static struct mem_pool *pool;

static struct resultdb *open_file(const char *path, bool empty)
{
    struct buf why = {.mem = mem_pool_mem(pool)};
    struct resultdb *store = NULL;
    if (empty) {
        unlink(path);
    }
    assert_int_equal(resultdb_open(path, why.mem, &store, &why), 0);
    return store;
}

static void add(struct resultdb *store, const char *id, struct sample s)
{
    bool has_text = s.first_event > 0 || strcmp(s.verdict, "pass") != 0;
    const struct resultdb_source source = {"s.yaml", slice_str(has_text ? "text" : ""), s.verdict,
                                           "", s.hash};
    struct resultdb_value row[25];
    char hash[17];
    int64_t run = 0;
    if (s.first_event > 0) {
        assert_int_equal(resultdb_collect(store), 0);
        resultdb_line(store, &(struct resultdb_line){0, s.first_event, 0, "", "", ""});
    }
    assert_int_equal(resultdb_begin(store, id, &source, &run), 0);
    fmt(hash, sizeof(hash), "%016llx", (unsigned long long)s.hash);
    for (size_t i = 0; i < 25; i++) {
        row[i] = resultdb_int(s.name[0]);
    }
    row[0] = resultdb_int(run);
    row[1] = resultdb_text(resultdb_id(store));
    row[5] = resultdb_text(source.path);
    row[6] = resultdb_slice(source.text);
    row[8] = resultdb_text(s.verdict);
    row[9] = resultdb_text("");
    row[10] = resultdb_text(s.name);
    row[11] = resultdb_text(hash);
    resultdb_row(store, RESULTDB_RUN, row, 25);
    RESULTDB_ROW(store, RESULTDB_ARTIFACT, resultdb_int(run),
                 resultdb_text(s.real ? "story" : "other"), resultdb_text(s.name));
    assert_int_equal(resultdb_end(store), 0);
}

static void assert_rows(struct resultdb *store, const char *sql, const char *expected)
{
    sqlite3_stmt *query = NULL;
    assert_int_equal(sqlite3_prepare_v2(store->db, sql, -1, &query, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(query), SQLITE_ROW);
    assert_string_equal((const char *)sqlite3_column_text(query, 0), expected);
    sqlite3_finalize(query);
}

static void assert_runs(struct resultdb *store, const char *expected)
{
    assert_rows(store,
                "SELECT group_concat(substr(id, 6) || reason, ' ') FROM (SELECT id, reason FROM "
                "artifact a LEFT JOIN run USING (run) WHERE a.text = reason ORDER BY id)",
                expected);
    assert_rows(store, "SELECT (SELECT count(*) FROM artifact) - count(*) FROM run", "0");
}

static void merge(struct resultdb *store)
{
    struct buf why = {.mem = mem_pool_mem(pool)};
    struct resultdb_merged merged;
    assert_int_equal(resultdb_merge(store, OTHER, &merged, &why), 0);
}

static void test_a_run_replaces_another_only_if_no_evidence_is_lost(void **state)
{
    static const struct {
        struct sample old;
        struct sample new;
        const char *kept;
    } cases[] = {
        /* the same run again */
        {{"a", "unsafe", 1, 1, false}, {"b", "unsafe", 1, 1, false}, "b"},
        {{"a", "unsafe", 1, 0, false}, {"b", "unsafe", 1, 1, false}, "b"},
        {{"a", "unsafe", 1, 9, false}, {"b", "unsafe", 1, 1, false}, "b"},
        {{"a", "unsafe", 1, 1, false}, {"b", "unsafe", 1, 9, false}, "a"},
        {{"a", "unsafe", 1, 1, false}, {"b", "unsafe", 1, 0, false}, "a"},
        {{"a", "pass", 1, 1, false}, {"b", "pass", 1, 0, false}, "a"},
        {{"a", "nondeterministic", 1, 0, false}, {"b", "nondeterministic", 2, 1, false}, "b"},
        /* another run after a failure */
        {{"a", "unsafe", 1, 1, false}, {"b", "pass", 2, 1, false}, "a #2b"},
        {{"a", "unmet", 1, 1, false}, {"b", "pass", 1, 0, false}, "a #2b"},
        {{"a", "unsafe", 1, 0, false}, {"b", "stopped", 2, 1, false}, "a #2b"},
        {{"a", "unsafe", 1, 1, false}, {"b", "unsafe", 2, 1, false}, "a #2b"},
        {{"a", "unmet", 1, 1, true}, {"b", "unmet", 1, 1, true}, "a #2b"},
        {{"a", "nondeterministic", 1, 1, false}, {"b", "nondeterministic", 2, 1, false}, "a #2b"},
        /* another run after a pass */
        {{"a", "pass", 1, 1, true}, {"b", "pass", 2, 1, true}, "b"},
        {{"a", "stopped", 1, 1, false}, {"b", "pass", 2, 1, false}, "b"},
        {{"a", "pass", 1, 1, false}, {"b", "aborted", 0, 0, false}, "b"},
        {{"a", "pass", 1, 1, false}, {"b", "pass", 2, 0, false}, "a #2b"},
    };
    (void)state;
    for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(cases[0]); i++) {
        bool merges = i % 2 == 1;
        struct resultdb *own = open_file(OWN, true);
        struct resultdb *other = open_file(OTHER, true);
        add(own, "s/1@x", cases[i / 2].old);
        add(merges ? other : own, "s/1@x", cases[i / 2].new);
        for (int round = 0; round < 2; round++) {
            merge(own);
            assert_runs(own, cases[i / 2].kept);
        }
        resultdb_close(other);
        resultdb_close(own);
    }
}

static void test_all_failures_of_one_seed_are_kept_with_the_last_pass(void **state)
{
    static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k"};
    static const char kept[] = "a #10j #11k #12z #2b #3c #4d #5e #6f #7g #8h #9i";
    struct resultdb *own = open_file(OWN, true);
    struct resultdb *other = open_file(OTHER, true);
    (void)state;
    for (size_t i = 0; i < 11; i++) {
        add(other, "s/1@x", (struct sample){names[i], "unmet", 1, 1, true});
        add(other, "s/1@x", (struct sample){"z", "pass", 2, 1, true});
    }
    assert_runs(other, kept);
    merge(own);
    merge(own);
    assert_runs(own, kept);
    resultdb_close(other);
    resultdb_close(own);
}

static int count_steps(void *steps)
{
    ++*(int *)steps;
    return 0;
}

static int steps_to_replace(int runs)
{
    const struct sample failure = {"a", "unsafe", 1, 1, false};
    struct resultdb *store = open_file(OWN, true);
    char sql[300];
    int steps = 0;
    add(store, "s/1@x", failure);
    for (size_t i = 0; i < RESULTDB_TABLE_COUNT; i++) {
        struct buf values = {.mem = mem_pool_mem(pool)};
        for (size_t k = 1; k < resultdb_tables[i].columns; k++) {
            buf_add_str(&values, ", n");
        }
        fmt(sql, sizeof(sql),
            "WITH c(n) AS (SELECT 2 UNION ALL SELECT n + 1 FROM c LIMIT %d) "
            "INSERT INTO %s SELECT n%s FROM c",
            runs, resultdb_tables[i].name, buf_cstr(&values));
        assert_int_equal(resultdb_sql(store, sql), 0);
    }
    sqlite3_progress_handler(store->db, 1, count_steps, &steps);
    add(store, "s/1@x", failure);
    resultdb_close(store);
    return steps;
}

static void test_replacing_a_run_reads_no_rows_of_other_runs(void **state)
{
    (void)state;
    assert_in_range(steps_to_replace(1000), 1, steps_to_replace(10) + 100);
}

static void write_shard(struct resultdb *store, bool finished, const char *verdict, bool overrules)
{
    const struct resultdb_shard shard = {.campaign = "c",
                                         .seeds = "1..2",
                                         .build = "x",
                                         .shard = 1,
                                         .shards = 1,
                                         .finished = finished,
                                         .verdict = verdict};
    assert_int_equal(resultdb_shard_write(store, &shard, overrules), 0);
}

static void test_the_failure_of_a_shard_stays(void **state)
{
    static const char sql[] = "SELECT group_concat(finished || verdict) FROM shard";
    struct resultdb *own = open_file(OWN, true);
    struct resultdb *other = open_file(OTHER, true);
    (void)state;
    write_shard(own, true, "stalled", false);
    write_shard(own, false, "unfinished", false);
    assert_rows(own, sql, "0stalled");
    write_shard(own, true, "unmet", false);
    write_shard(other, true, "pass", false);
    merge(own);
    assert_rows(own, sql, "1stalled");
    write_shard(own, true, "pass", true);
    write_shard(other, false, "unfinished", false);
    merge(own);
    assert_rows(own, sql, "1pass");
    write_shard(other, false, "unsafe", false);
    merge(own);
    assert_rows(own, sql, "1unsafe");
    resultdb_close(other);
    resultdb_close(own);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_run_replaces_another_only_if_no_evidence_is_lost),
        cmocka_unit_test(test_all_failures_of_one_seed_are_kept_with_the_last_pass),
        cmocka_unit_test(test_replacing_a_run_reads_no_rows_of_other_runs),
        cmocka_unit_test(test_the_failure_of_a_shard_stays),
    };
    pool = mem_pool_new(1 << 24, -1);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    mem_pool_free(pool);
    unlink(OWN);
    unlink(OTHER);
    return failed;
}
