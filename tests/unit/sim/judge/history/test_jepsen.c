/* Jepsen's histories: their syntax, and the search compared with one that tries every order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rng.h"
#include "history/recorded.h"

#define WRITE_1 "0 :invoke :write 1\n0 :ok :write 1\n"
#define OPS     9

/* `result` is an enum recorded_result or an error; `words` are in the reason or a warning. */
static void check(const char *text, int result, const char *words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 26, -1);
    struct recorded r = {.mem = mem_pool_mem(pool), .steps_max = 100000};
    buf_init(&r.reason, r.mem);
    buf_init(&r.warnings, r.mem);
    int err = recorded_jepsen(&r, slice_str(text));
    buf_add_slice(&r.reason, buf_slice(&r.warnings));
    if ((err != 0 ? err : (int)r.result) != result || strstr(buf_cstr(&r.reason), words) == NULL) {
        fail_msg("%s\ngives %d, %d: %s", text, err, (int)r.result, buf_cstr(&r.reason));
    }
    mem_pool_free(pool);
}

static void test_logs_are_read_with_any_prefix(void **state)
{
    (void)state;
    check("INFO  jepsen.util - 0\t:invoke\t:write\t1\r\nINFO  jepsen.core - Worker 1 starting\r\n"
          "2020-01-01 10:00:00,000{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:write\t1\r\n"
          ":nemesis :info :start \"cut {\r\n1 :invoke :read nil\r\n1 :ok :read nil",
          RECORDED_VIOLATED, "lines 5 and 6: process 1 read nil\n    the register has the value 1");
    check("Setting up\n" WRITE_1, RECORDED_LINEARIZABLE, "ignored: 1, from line 1 on");
}

static void test_edn_is_read_with_comments_tags_and_any_values(void **state)
{
    (void)state;
    check("; {\n(#jepsen.history.Op{:process 0, :type :invoke, :f :write, :value {:a #{1 2} :b "
          "\\}}}\n"
          "#_{:process 0} {:process :nemesis :type :info :f :start :value \"\\\"]\"}\n"
          "{:process 1 :type :invoke :f :read} {:process 1 :type :ok :f :read :value {:b \\}, :a "
          "#{2 1}}})",
          RECORDED_LINEARIZABLE, "");
    check("{:process 1 :type :invoke :f :read}\n{:process 1 :type :ok :f :read :value 0}",
          RECORDED_LINEARIZABLE, "only if registers begin with 0");
}

static void test_independent_keys_are_separate_registers(void **state)
{
    (void)state;
    check(
        "0 :invoke :write [7 1]\n0 :ok :write [7 1]\n0 :invoke :read [8 nil]\n0 :ok :read [8 nil]",
        RECORDED_LINEARIZABLE, "");
    check("0 :invoke :write [7 1]\n0 :ok :write [7 1]\n0 :invoke :cas [8 [1 2]]\n0 :ok :cas [8 [1 "
          "2]]",
          RECORDED_VIOLATED, "the value nil");
}

static void test_failed_requests_have_no_effect(void **state)
{
    (void)state;
    check("0 :invoke :write 1\n0 :fail :write 1\n0 :invoke :read nil\n0 :ok :read 1",
          RECORDED_VIOLATED, "");
    check(WRITE_1 "0 :invoke :cas [1 2]\n0 :fail :cas [1 2] :no-leader", RECORDED_LINEARIZABLE, "");
    check(WRITE_1 "0 :invoke :cas [1 2]\n0 :fail :cas [1 2]", RECORDED_VIOLATED, "only if a :cas");
    check("0 :invoke :write 1\n0 :info :write :timed-out", RECORDED_UNDECIDED,
          "no request was answered");
}

static void test_malformed_histories_get_line_and_cause(void **state)
{
    (void)state;
    check("hello", ERR_INVALID, "line 1: this is no history");
    check(WRITE_1 "1 :ok :read 1", ERR_INVALID, "line 3: this completes a request that was not");
    check("0 :invoke :read nil\n" WRITE_1, ERR_INVALID, "line 2: a second :invoke");
    check(WRITE_1 "1 :invoke :append 1", ERR_INVALID, "line 3: only registers");
    check(WRITE_1 "1 :invoke :cas 1", ERR_INVALID, "line 3: the value of :cas");
    check(WRITE_1 "INFO jepsen.util - 1 :inv", ERR_INVALID, "line 3: ");
    check("[{:process 1 :type :invoke :f :read}\n", ERR_INVALID, "line 2: the history is cut off");
    check("[\n{:process 1\n:type :invoke]", ERR_INVALID, "line 2: a bracket that opens here");
    check("{:f :read :f :cas}", ERR_INVALID, "a key is there twice");
}

struct op {
    int call; /* 0: not yet */
    int end;  /* 0: the outcome is unknown */
    int from; /* -1: any value */
    int to;   /* -1: it only reads */
};

static bool has_order(const struct op *ops, unsigned left, int value)
{
    int horizon = INT32_MAX;
    for (int i = 0; i < OPS; i++) {
        horizon =
            (left >> i & 1) != 0 && ops[i].end != 0 && ops[i].end < horizon ? ops[i].end : horizon;
    }
    bool found = horizon == INT32_MAX;
    for (int i = 0; i < OPS && !found; i++) {
        found = (left >> i & 1) != 0 && ops[i].call != 0 && ops[i].call < horizon &&
                (ops[i].from < 0 || ops[i].from == value) &&
                has_order(ops, left & ~(1U << i), ops[i].to < 0 ? value : ops[i].to);
    }
    return found;
}

static void add_event(struct buf *text, int process, const struct op *op)
{
    buf_printf(text, "%d %s ", process, op->end != 0 ? ":ok" : ":invoke");
    if (op->from >= 0 && op->to >= 0) {
        buf_printf(text, ":cas [%d %d]\n", op->from, op->to);
    } else {
        buf_printf(text, "%s %d\n", op->to < 0 ? ":read" : ":write",
                   op->to < 0 ? op->from : op->to);
    }
}

static void test_the_search_agrees_with_one_that_tries_every_order(void **state)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 20, -1);
    struct rng rng = rng_stream(1, "histories", 0);
    struct buf text;
    int good = 0;
    (void)state;
    buf_init(&text, mem_pool_mem(pool));
    for (int round = 0; round < 10000; round++) {
        struct op ops[OPS] = {{0}};
        int time = 0;
        buf_clear(&text);
        buf_add_str(&text, WRITE_1);
        for (int i = 0; i < OPS; i++) {
            int64_t kind = rng_range(&rng, 0, 2);
            ops[i].call = ++time;
            ops[i].from = kind == 0 ? -1 : (int)rng_range(&rng, 0, 2);
            ops[i].to = kind == 1 ? -1 : (int)rng_range(&rng, 0, 2);
            add_event(&text, i, &ops[i]);
            for (int k = i > 0 ? i - 1 : 0; k <= i; k++) {
                if (ops[k].end == 0 && rng_range(&rng, 0, 9) < k) {
                    ops[k].end = ++time;
                    add_event(&text, k, &ops[k]);
                }
            }
        }
        bool expected = has_order(ops, (1U << OPS) - 1, 1);
        good += expected;
        check(buf_cstr(&text), expected ? RECORDED_LINEARIZABLE : RECORDED_VIOLATED, "");
    }
    assert_in_range(good, 2000, 8000);
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_logs_are_read_with_any_prefix),
        cmocka_unit_test(test_edn_is_read_with_comments_tags_and_any_values),
        cmocka_unit_test(test_independent_keys_are_separate_registers),
        cmocka_unit_test(test_failed_requests_have_no_effect),
        cmocka_unit_test(test_malformed_histories_get_line_and_cause),
        cmocka_unit_test(test_the_search_agrees_with_one_that_tries_every_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
