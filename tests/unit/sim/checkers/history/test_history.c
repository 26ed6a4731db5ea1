/* The method by revisions accepts exactly the answers that one copy of the keys could have given.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/rng.h"
#include "clients/clients.h"

static struct mem_pool *pool;
static struct history *h;
static struct clients_verdict verdict;

static int setup(void **state)
{
    (void)state;
    pool = mem_pool_new(UINT64_MAX, 0xA5);
    h = history_new(mem_pool_mem(pool));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    history_free(h);
    assert_int_equal(mem_pool_mem(pool)->bytes, 0);
    mem_pool_free(pool);
    return 0;
}

#define unit(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

static void put(const char *key, const char *value, int64_t call, int64_t ret, revision_t revision)
{
    const struct history_op op = {.client = "c1",
                                  .kind = HISTORY_PUT,
                                  .outcome = ret > 0    ? HISTORY_OK
                                             : ret == 0 ? HISTORY_UNKNOWN
                                                        : HISTORY_REFUSED,
                                  .key = slice_str(key),
                                  .value = slice_str(value),
                                  .call_ns = call,
                                  .return_ns = ret,
                                  .revision = revision};
    history_add(h, &op);
}

static void del(const char *key, const char *end, size_t count, int64_t call, int64_t ret,
                revision_t revision)
{
    const struct history_op op = {.client = "c2",
                                  .kind = HISTORY_DELETE,
                                  .outcome = ret > 0 ? HISTORY_OK : HISTORY_UNKNOWN,
                                  .key = slice_str(key),
                                  .end = slice_str(end),
                                  .count = count,
                                  .call_ns = call,
                                  .return_ns = ret,
                                  .revision = revision};
    history_add(h, &op);
}

/* Adds a read of one key. `value` NULL: the key does not exist. */
static void get_op(const char *key, const char *value, revision_t create, revision_t mod,
                   int64_t version, int64_t call, int64_t ret, revision_t revision, bool serial)
{
    const struct history_kv kv = {slice_str(key),
                                  value == NULL ? (struct slice){NULL, 0} : slice_str(value),
                                  create, mod, version};
    const struct history_op op = {.client = "c3",
                                  .kind = HISTORY_RANGE,
                                  .serializable = serial,
                                  .key = slice_str(key),
                                  .kvs = &kv,
                                  .count = value != NULL,
                                  .call_ns = call,
                                  .return_ns = ret,
                                  .revision = revision};
    history_add(h, &op);
}

static void get(const char *key, const char *value, revision_t mod, int64_t call, int64_t ret,
                revision_t revision)
{
    get_op(key, value, mod, mod, 1, call, ret, revision, false);
}

/* The search by values gets no steps, so that only the revisions decide. */
static void check(void)
{
    clients_check(h, &(struct value_search_limits){.steps = 0}, &verdict);
}

static void expect_good(void)
{
    check();
    if (verdict.result != HISTORY_LINEARIZABLE) {
        print_error("%s\n", verdict.text);
    }
    assert_int_equal(verdict.result, HISTORY_LINEARIZABLE);
}

static void expect_bad(const char *rule)
{
    check();
    assert_int_equal(verdict.result, HISTORY_VIOLATED);
    assert_string_equal(verdict.rule, rule);
    assert_true(strlen(verdict.text) > 0);
}

static void test_a_plain_history_passes(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    get("x", "1", 2, 30, 40, 2);
    put("y", "1", 35, 60, 3);
    get("y", NULL, 0, 36, 50, 2);
    del("x", "", 1, 70, 80, 4);
    get("x", NULL, 0, 90, 95, 4);
    del("x", "", 0, 96, 97, 4);
    expect_good();
    assert_int_equal(verdict.answered, 7);
}

static void test_overlapping_requests_may_go_either_way(void **state)
{
    (void)state;
    put("x", "1", 10, 100, 3);
    put("x", "2", 20, 90, 2);
    get_op("x", "2", 2, 2, 1, 30, 95, 2, false);
    get_op("x", "1", 2, 3, 2, 31, 94, 3, false);
    expect_good();
}

static void test_a_read_of_the_state_before_an_answered_write_is_stale(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("x", "2", 30, 40, 3);
    get("x", "1", 2, 50, 60, 2);
    expect_bad("stale-read");
    assert_non_null(strstr(verdict.text, "c1  put x 2  called 0.000000"));
}

static void test_a_serializable_read_may_be_stale_but_not_wrong(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("x", "2", 30, 40, 3);
    get_op("x", "1", 2, 2, 1, 50, 60, 2, true);
    expect_good();
    get_op("x", "1", 2, 2, 1, 50, 60, 3, true);
    expect_bad("stale-read");
}

static void test_a_write_with_an_older_revision_than_an_earlier_answer_is_reported(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 3);
    put("y", "2", 30, 40, 2);
    expect_bad("real-time");
}

static void test_a_lost_acknowledged_write_is_reported(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("y", "1", 30, 40, 3);
    get("x", NULL, 0, 50, 60, 3);
    expect_bad("lost-write");
}

static void test_two_writes_with_one_revision_are_reported(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("y", "1", 12, 22, 2);
    expect_bad("same-revision");
}

static void test_a_value_that_was_not_written_is_reported(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    get("x", "7", 2, 30, 40, 2);
    expect_bad("wrong-value");
}

static void test_a_wrong_version_is_reported(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    get_op("x", "1", 2, 2, 2, 30, 40, 2, false);
    expect_bad("wrong-value");
}

static void test_an_unknown_write_may_have_happened(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("x", "2", 30, 0, 0);
    get_op("x", "2", 2, 3, 2, 50, 60, 3, false);
    expect_good();
}

static void test_an_unknown_write_may_happen_later_or_never(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("x", "2", 30, 0, 0);
    get("x", "1", 2, 50, 60, 2);
    expect_good();
    put("y", "1", 70, 80, 3);
    get_op("x", "2", 2, 4, 2, 90, 99, 4, false);
    expect_good();
}

static void test_an_unknown_write_does_not_happen_twice(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("x", "2", 30, 0, 0);
    get_op("x", "2", 2, 3, 2, 50, 60, 3, false);
    put("x", "3", 61, 62, 4);
    get_op("x", "2", 2, 5, 4, 70, 80, 5, false);
    expect_bad("twice");
}

static void test_an_unknown_write_does_not_happen_before_its_call(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 3);
    put("x", "2", 30, 0, 0);
    get_op("x", "1", 2, 3, 2, 21, 25, 3, false); /* no request created the key at revision 2 */
    get_op("x", "2", 2, 2, 1, 40, 50, 2, true);
    expect_bad("real-time");
}

static void test_a_refused_write_that_took_effect_is_reported(void **state)
{
    (void)state;
    put("x", "1", 10, -1, 0);
    get("x", "1", 2, 30, 40, 2);
    expect_bad("refused-took-effect");
}

static void test_a_revision_without_a_write_is_reported(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("x", "2", 30, 40, 4);
    expect_bad("phantom");
}

static void test_a_hidden_unknown_write_explains_a_revision(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    put("x", "9", 25, 0, 0);
    put("x", "2", 30, 40, 4);
    get_op("x", "2", 2, 4, 3, 50, 60, 4, false);
    expect_good();
}

static void test_an_unknown_delete_explains_a_missing_key(void **state)
{
    (void)state;
    put("x", "1", 10, 20, 2);
    del("a", "z", 0, 25, 0, 0);
    put("y", "2", 30, 40, 4);
    get("x", NULL, 0, 50, 60, 4);
    expect_good();
}

static void test_a_range_that_lacks_a_key_is_reported(void **state)
{
    (void)state;
    put("a", "1", 10, 20, 2);
    put("b", "1", 21, 22, 3);
    put("c", "1", 23, 24, 4);
    const struct history_kv kvs[] = {{slice_str("a"), slice_str("1"), 2, 2, 1},
                                     {slice_str("c"), slice_str("1"), 4, 4, 1}};
    struct history_op op = {.client = "c3",
                            .kind = HISTORY_RANGE,
                            .partial = true,
                            .key = slice_str("a"),
                            .end = slice_of("", 1),
                            .kvs = kvs,
                            .count = 2,
                            .call_ns = 30,
                            .return_ns = 40,
                            .revision = 4};
    history_add(h, &op);
    expect_good();
    op.partial = false;
    history_add(h, &op);
    expect_bad("lost-write");
}

static void test_a_delete_with_a_wrong_count_is_reported(void **state)
{
    (void)state;
    put("a", "1", 10, 20, 2);
    put("b", "1", 21, 22, 3);
    del("a", "c", 1, 30, 40, 4);
    expect_bad("wrong-count");
}

static void test_no_answer_is_undecided(void **state)
{
    (void)state;
    put("a", "1", 10, 0, 0);
    check();
    assert_int_equal(verdict.result, HISTORY_UNDECIDED);
}

/* Adds a random history of clients of a correct store, which must be accepted. With `spoil`, one
 * read returns a value that was never written. */
static void random_history(uint64_t seed, bool spoil)
{
    struct rng rng = rng_stream(seed, "history", 0);
    revision_t revision = 1;
    revision_t mod[8] = {0};
    revision_t create[8] = {0};
    int64_t version[8] = {0};
    char value[8][24];
    char key[2] = "a";
    uint64_t spoiled = 600 + rng_below(&rng, 300);
    for (uint64_t i = 0; i < 1000; i++) {
        uint64_t k = rng_below(&rng, 8);
        int64_t now = (int64_t)i * 10;
        uint64_t dice = rng_below(&rng, 10);
        key[0] = (char)('a' + k);
        if (dice < 4) {
            bool happens = rng_chance(&rng, 800000);
            bool answered = happens && rng_chance(&rng, 800000);
            char text[24];
            snprintf(text, sizeof(text), "v%d", (int)i);
            if (happens) {
                revision++;
                create[k] = version[k] == 0 ? revision : create[k];
                mod[k] = revision;
                version[k]++;
                memcpy(value[k], text, sizeof(text));
            }
            put(key, text, now - 8, answered ? now + 8 : 0, revision);
        } else if (dice < 5 && version[k] > 0) {
            version[k] = 0;
            revision++;
            del(key, "", 1, now - 8, rng_chance(&rng, 800000) ? now + 8 : 0, revision);
        } else {
            revision_t at = revision;
            bool there = version[k] > 0;
            const char *shown = there ? value[k] : NULL;
            if (spoil && i >= spoiled && there) {
                spoil = false;
                shown = "never written";
            }
            get_op(key, shown, create[k], mod[k], version[k], now - 8, now + 8, at, false);
        }
    }
}

static void test_random_good_histories_pass(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        history_free(h);
        h = history_new(mem_pool_mem(pool));
        random_history(seed, false);
        expect_good();
    }
}

static void test_a_wrong_answer_in_a_long_history_is_found(void **state)
{
    (void)state;
    int blamed = 0;
    int passed = 0;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        history_free(h);
        h = history_new(mem_pool_mem(pool));
        random_history(seed, true);
        check();
        blamed += verdict.result == HISTORY_VIOLATED;
        passed += verdict.result == HISTORY_LINEARIZABLE;
    }
    /* The check may be undecided if it had to guess the effect of unanswered requests, but must not
     * accept a history with a wrong answer. */
    assert_int_equal(passed, 0);
    assert_true(blamed > 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        unit(test_a_plain_history_passes),
        unit(test_overlapping_requests_may_go_either_way),
        unit(test_a_read_of_the_state_before_an_answered_write_is_stale),
        unit(test_a_serializable_read_may_be_stale_but_not_wrong),
        unit(test_a_write_with_an_older_revision_than_an_earlier_answer_is_reported),
        unit(test_a_lost_acknowledged_write_is_reported),
        unit(test_two_writes_with_one_revision_are_reported),
        unit(test_a_value_that_was_not_written_is_reported),
        unit(test_a_wrong_version_is_reported),
        unit(test_an_unknown_write_may_have_happened),
        unit(test_an_unknown_write_may_happen_later_or_never),
        unit(test_an_unknown_write_does_not_happen_twice),
        unit(test_an_unknown_write_does_not_happen_before_its_call),
        unit(test_a_refused_write_that_took_effect_is_reported),
        unit(test_a_revision_without_a_write_is_reported),
        unit(test_a_hidden_unknown_write_explains_a_revision),
        unit(test_an_unknown_delete_explains_a_missing_key),
        unit(test_a_range_that_lacks_a_key_is_reported),
        unit(test_a_delete_with_a_wrong_count_is_reported),
        unit(test_no_answer_is_undecided),
        unit(test_random_good_histories_pass),
        unit(test_a_wrong_answer_in_a_long_history_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
