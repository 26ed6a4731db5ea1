/* Jepsen's histories: their syntax, and the search compared with one that tries every order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/rng.h"
#include "history/recorded.h"

#define WRITE_1 "0 :invoke :write 1\n0 :ok :write 1\n"
#define OPS     9

/* `result` is an enum recorded_result or an error; `words` are in the reason or a warning. */
static void check_as(const char *values, const char *text, int result, const char *words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 26, -1);
    struct recorded r = {.mem = mem_pool_mem(pool), .steps_max = 100000, .values = values};
    buf_init(&r.reason, r.mem);
    buf_init(&r.warnings, r.mem);
    int err = recorded_jepsen(&r, slice_str(text));
    buf_add_slice(&r.reason, buf_slice(&r.warnings));
    if ((err != 0 ? err : (int)r.result) != result || strstr(buf_cstr(&r.reason), words) == NULL) {
        fail_msg("%s\ngives %d, %d: %s", text, err, (int)r.result, buf_cstr(&r.reason));
    }
    mem_pool_free(pool);
}

static void check(const char *text, int result, const char *words)
{
    check_as(NULL, text, result, words);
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

static void check_values(bool json, const char *written, const char *read, bool equal)
{
    static const char *const events[][2] = {
        {"invoke", "write"}, {"ok", "write"}, {"invoke", "read"}, {"ok", "read"}};
    const char *const values[] = {written, written, json ? "null" : "nil", read};
    char text[1024] = "";
    for (size_t i = 0; i < 4; i++) {
        snprintf(text + strlen(text), sizeof(text) - strlen(text),
                 json ? "{\"process\": 0, \"type\": \"%s\", \"f\": \"%s\", \"value\": %s}\n"
                      : "{:process 0 :type :%s :f :%s :value %s}\n",
                 events[i][0], events[i][1], values[i]);
    }
    check_as("plain", text, equal ? RECORDED_LINEARIZABLE : RECORDED_VIOLATED, "");
}

/* Each row has the spellings of one value, which is unlike those of all other rows. */
static void check_spellings(bool json, const char *const (*rows)[8], size_t count)
{
    for (size_t a = 0; a < count * 8; a++) {
        for (size_t b = 0; b < count * 8 && rows[a / 8][a % 8] != NULL; b++) {
            if (rows[b / 8][b % 8] != NULL) {
                check_values(json, rows[a / 8][a % 8], rows[b / 8][b % 8], a / 8 == b / 8);
            }
        }
    }
}

static void test_values_are_equal_as_in_clojure_however_they_are_spelled(void **state)
{
    static const char *const rows[][8] = {
        {"10", "+10", "10N", "0xA", "012", "2r1010", "20/2", "#_ 3 10"},
        {"-10", "-10N", "-0xa"},
        {"0", "-0", "+0N", "00", "0/5"},
        {"1"},
        {"100000000000000000001", "100000000000000000001N"},
        {"100000000000000000000"},
        {"10.0", "10.", "1e1", "1.00E+1", "100e-1", "10.0000000000000000001"},
        {"0.0", "-0.0", "0e5"},
        {"10M", "10.00M", "1e1M"},
        {"1/2", "2/4", "+3/6"},
        {"0.5"},
        {"##Inf"},
        {"\"10\"", "\"\\u00310\"", "\"\\0610\""},
        {"\"\\té😀\\\"\"", "\"\t\\u00E9\\ud83d\\uDE00\\u0022\""},
        {"\"\""},
        {"nil"},
        {"\"nil\""},
        {"null"},
        {"\\a", "\\u0061", "\\o141"},
        {"\\newline", "\\u000A"},
        {"\\n"},
        {"\"a\""},
        {":a"},
        {"a"},
        {"[1 2]", "(1, 2N)", "^:meta [+1 2]", "^{:a 1}[1 ; one\n 2]"},
        {"[2 1]"},
        {"#{1 2}", "#{2N 1}"},
        {"{1 2}"},
        {"{:a/b 1 :c 2}", "#:a{:_/c 2, :b 1}", "#:x{:a/b 1 :_/c 2}"},
        {"{:b 1 :c 2}"},
        {"#uuid \"0a0b0c0d-0000-0000-0000-00000000000f\"",
         "#uuid\"0A0B0C0D-0000-0000-0000-00000000000F\""},
        {"#inst \"2024-03-01\"", "#inst \"2024-03-01T00:00:00.000-00:00\"",
         "#inst \"2024-02-29T22:30:00-01:30\"", "#inst \"2024-03-01T00:00:00.0000Z\""},
        {"#inst \"2024-03-01T00:00:00.5Z\"", "#inst \"2024-03-01T02:00:00.500+02:00\""},
    };
    (void)state;
    check_spellings(false, rows, sizeof(rows) / sizeof(rows[0]));
}

static void test_values_of_json_are_equal_however_they_are_spelled(void **state)
{
    static const char *const rows[][8] = {
        {"10", "10.0", "1e1", "100E-1"},
        {"0", "-0", "0.0"},
        {"0.1", "1e-1", "0.10000000000000001"},
        {"9007199254740993"},
        {"9007199254740992"},
        {"\"10\""},
        {"\"/é\\n\"", "\"\\/\\u00e9\\u000a\""},
        {"null"},
        {"\"null\""},
        {"true"},
        {"[]", "[ ]"},
        {"{\"a\":1,\"b\":[2]}", "{ \"b\": [2.0],\n\"\\u0061\": 1 }"},
    };
    (void)state;
    check_spellings(true, rows, sizeof(rows) / sizeof(rows[0]));
}

#define STALE "process 1 read 2\n    the register has the value 1"

static void test_events_are_read_in_each_notation(void **state)
{
    (void)state;
    check("[{\"f\":\"write\",\"process\":0,\"type\":\"invoke\",\"value\":1},\n"
          " {\"process\":\"nemesis\",\"type\":\"info\",\"f\":\"kill\"},\n"
          " {\"process\":-1,\"type\":\"info\",\"f\":\"heal\"},\n"
          " {\":process\":0.0,\":type\":\":ok\",\":f\":\":write\"},\n"
          " {\"process\":1,\"type\":\"invoke\",\"f\":\"read\"},\n"
          " {\"process\":1,\"type\":\"ok\",\"f\":\"read\",\"value\":2}]",
          RECORDED_VIOLATED, "lines 5 and 6: " STALE);
    check("{\"type\" :invoke \"f\" \"write\" \"process\" 0N \"value\" 1}{:type ok :f write "
          ":process 0}"
          "{:process 1 :type :invoke :f :read} {:process 1 :type :ok :f :read :value 2}",
          RECORDED_VIOLATED, STALE);
    check("{\"logger_name\":\"jepsen.core\",\"message\":\"Running test\"}\n"
          "{\"logger_name\":\"jepsen.print\",\"message\":\"0\\t:invoke\\t:write\\t1\"}\n"
          "{\"message\":\"0\\t:ok\\t:write\\t1\"}{\"message\":\"1\\t:invoke\\t:read\\tnil\"}\n"
          "{\"message\":\"1\\t:ok\\t:read\\t2\"}",
          RECORDED_VIOLATED, STALE);
    check("0 :invoke :read nil\n0 :ok :read 0", RECORDED_LINEARIZABLE, "begin with 0");
    check("[{\"process\": 0, \"f\": \"read\"}]", ERR_INVALID, "with process, type and f");
    check("[{\"process\": 0, \"type\": \"invoke\", \"f\": \"read\"},\n{\"pro", ERR_INVALID,
          "line 2: the JSON is malformed");
}

#define WRITE(value, done) "0 :invoke :write " value "\n0 " done "\n"
#define READ(asked, value) "1 :invoke :read " asked "\n1 :ok :read " value "\n"
#define FIRST              WRITE("[7 [nil 3]]", ":ok :write [7 [1 3]]")
#define LOST               "2 :invoke :write [7 [nil 3]]\n2 :info :write [7 [nil 3]] :timeout\n"

static void test_versions_count_the_writes_of_each_register(void **state)
{
    (void)state;
    check(READ("[7 [nil nil]]", "[7 [nil nil]]") FIRST READ(
              "[8 [nil nil]]", "[8 [0 nil]]") "0 :invoke :cas [7 [nil [3 4]]]\n0 :ok :cas [7 [2 [3 "
                                              "4]]]\n" READ("[7 nil]", "[7 [2 4]]"),
          RECORDED_LINEARIZABLE, "");
    check(FIRST WRITE("[7 [nil 3]]", ":ok :write [7 [2 3]]") READ("[7 [nil nil]]", "[7 [1 3]]"),
          RECORDED_VIOLATED, "the register has the value 3 and the version 2");
    check(FIRST FIRST, RECORDED_VIOLATED, "the version 1");
    check(FIRST LOST READ("[7 [nil nil]]", "[7 [2 3]]"), RECORDED_LINEARIZABLE, "");
    check(FIRST LOST READ("[7 [nil nil]]", "[7 [3 3]]"), RECORDED_VIOLATED, "");
    check(FIRST LOST LOST WRITE("[7 [nil 5]]", ":ok :write [7 [4 5]]"), RECORDED_LINEARIZABLE, "");
    /* The history of one key, as Jepsen writes it into the folder `independent`. */
    check(WRITE("[nil 3]", ":ok :write [1 3]") READ("[nil nil]", "[1 3]"), RECORDED_LINEARIZABLE,
          "");
    check(WRITE("[nil 3]", ":ok :write [1 3]") READ("[nil nil]", "[1 4]"), RECORDED_VIOLATED, "");
    check(FIRST READ("[7 [nil nil]]", "[7 3]"), ERR_INVALID,
          "line 4: the values of this history are [VERSION VALUE]");
}

#define PAIRS WRITE("[7 1]", ":ok :write [7 1]") WRITE("[8 2]", ":ok :write [8 2]")

static void test_pairs_that_may_be_keys_or_values_are_called_ambiguous(void **state)
{
    (void)state;
    check(PAIRS READ("nil", "[8 2]"), RECORDED_LINEARIZABLE, "");
    check(PAIRS READ("nil", "[7 1]"), RECORDED_UNDECIDED, "ambiguous");
    check(PAIRS READ("nil", "[7 2]"), RECORDED_VIOLATED, "");
    check_as("keyed", PAIRS READ("nil", "[7 1]"), RECORDED_LINEARIZABLE, "");
    check_as("plain", PAIRS READ("nil", "[7 1]"), RECORDED_VIOLATED, "");
    check_as("pairs", PAIRS, ERR_INVALID, "--values is plain");
    check(WRITE_1 "0 :invoke :cas [1 [2 3]]\n0 :ok :cas [1 [2 3]]\n" READ("nil", "[2 3]"),
          RECORDED_LINEARIZABLE, "");
    check(WRITE_1 READ("nil", "nil"), RECORDED_VIOLATED, "Knossos accepts");
}

/* Process 1 reads 1, and process 0 writes it. The arguments are the fields of the four events. */
#define JOINED(a, b, c, d)                                                                    \
    "{:process 1 :type :invoke :f :read " a "}{:process 1 :type :ok :f :read :value 1 " b "}" \
    "{:process 0 :type :invoke :f :write :value 1 " c "}{:process 0 :type :ok :f :write " d "}"

static void test_the_order_of_a_file_is_compared_with_indexes_and_times(void **state)
{
    (void)state;
    check(JOINED(":index 0", ":index 1", ":index 2", ":index 3"), RECORDED_VIOLATED, "");
    check(JOINED(":index 0", ":index 3", ":index 1", ":index 2"), RECORDED_LINEARIZABLE,
          "in the order of their :index");
    check(JOINED(":index 0", ":index 1", ":index 0", ":index 1"), RECORDED_VIOLATED,
          "an :index is there twice");
    check(JOINED(":time 5", ":time 6", ":time 1", ":time 2"), RECORDED_UNDECIDED, "ambiguous");
    check(JOINED(":time 5", ":time 6", ":time 8", ":time 7"), RECORDED_VIOLATED, "");
    check(JOINED(":index 2 :time 1", ":index 3 :time 2", ":index 0 :time 3", ":index 1 :time 4"),
          RECORDED_LINEARIZABLE, "not in that of :time");
    check(JOINED(":row 1", "", ":row 2", ""), RECORDED_VIOLATED, "the field :row is ignored");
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
    check(WRITE_1 "0 :invoke :cas [1 2]\n0 :fail :cas [1 2]", RECORDED_LINEARIZABLE,
          "a :cas fails without an error");
    check("0 :invoke :write 1\n0 :info :write :timed-out", RECORDED_UNDECIDED,
          "no request got a response");
}

/* In each round the search first orders two writes wrongly, and then tries the timed-out ones. */
static void test_timed_out_writes_that_nobody_reads_cost_few_steps(void **state)
{
    static char text[500 * 200];
    size_t len = 0;
    (void)state;
    for (int i = 0; i < 500; i++) {
        len +=
            (size_t)snprintf(text + len, sizeof(text) - len,
                             "%d :invoke :write %d\n0 :invoke :write 0\n1 :invoke :write 1\n"
                             "0 :ok :write 0\n1 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 0\n",
                             i + 2, i + 2);
    }
    check(text, RECORDED_LINEARIZABLE, "");
}

static void test_malformed_histories_get_line_and_cause(void **state)
{
    (void)state;
    check("hello", ERR_INVALID, "line 1: this is not a history");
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
    int call;    /* 0: not yet */
    int end;     /* 0: the outcome is unknown */
    int from;    /* -1: any value */
    int to;      /* -1: it only reads */
    int version; /* afterwards; 0: not told */
};

static bool has_order(const struct op *ops, unsigned left, int value, int version)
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
                (ops[i].version == 0 || ops[i].version == version + (ops[i].to >= 0)) &&
                has_order(ops, left & ~(1U << i), ops[i].to < 0 ? value : ops[i].to,
                          version + (ops[i].to >= 0));
    }
    return found;
}

static void add_event(struct buf *text, int process, const struct op *op, bool versioned)
{
    bool swaps = op->from >= 0 && op->to >= 0;
    buf_printf(text, "%d %s %s ", process, op->end != 0 ? ":ok" : ":invoke",
               swaps        ? ":cas"
               : op->to < 0 ? ":read"
                            : ":write");
    if (versioned) {
        buf_printf(text, op->version > 0 ? "[%d " : "[nil ", op->version);
    }
    buf_printf(text, swaps ? "[%d %d]" : "%d", op->from >= 0 ? op->from : op->to, op->to);
    buf_add_str(text, versioned ? "]\n" : "\n");
}

static void test_the_search_agrees_with_one_that_tries_every_order(void **state)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 20, -1);
    struct rng rng = rng_stream(1, "histories", 0);
    struct buf text;
    int good[2] = {0, 0};
    (void)state;
    buf_init(&text, mem_pool_mem(pool));
    for (int round = 0; round < 20000; round++) {
        struct op ops[OPS] = {{0}};
        int time = 0;
        bool versioned = round % 2 == 1;
        buf_clear(&text);
        buf_add_str(&text, versioned ? WRITE("[nil 1]", ":ok :write [1 1]") : WRITE_1);
        for (int i = 0; i < OPS; i++) {
            int64_t kind = rng_range(&rng, 0, 2);
            ops[i].call = ++time;
            ops[i].from = kind == 0 ? -1 : (int)rng_range(&rng, 0, 2);
            ops[i].to = kind == 1 ? -1 : (int)rng_range(&rng, 0, 2);
            add_event(&text, i, &ops[i], versioned);
            for (int k = i > 0 ? i - 1 : 0; k <= i; k++) {
                if (ops[k].end == 0 && rng_range(&rng, 0, 9) < k) {
                    ops[k].end = ++time;
                    ops[k].version = versioned && rng_chance(&rng, 500000)
                                         ? 1 + k / 2 + (int)rng_range(&rng, 0, 1)
                                         : 0;
                    add_event(&text, k, &ops[k], versioned);
                }
            }
        }
        bool expected = has_order(ops, (1U << OPS) - 1, 1, 1);
        good[versioned] += expected;
        check(buf_cstr(&text), expected ? RECORDED_LINEARIZABLE : RECORDED_VIOLATED, "");
    }
    assert_in_range(good[0], 2000, 8000);
    assert_in_range(good[1], 1000, 8000);
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_logs_are_read_with_any_prefix),
        cmocka_unit_test(test_edn_is_read_with_comments_tags_and_any_values),
        cmocka_unit_test(test_values_are_equal_as_in_clojure_however_they_are_spelled),
        cmocka_unit_test(test_values_of_json_are_equal_however_they_are_spelled),
        cmocka_unit_test(test_events_are_read_in_each_notation),
        cmocka_unit_test(test_versions_count_the_writes_of_each_register),
        cmocka_unit_test(test_pairs_that_may_be_keys_or_values_are_called_ambiguous),
        cmocka_unit_test(test_the_order_of_a_file_is_compared_with_indexes_and_times),
        cmocka_unit_test(test_independent_keys_are_separate_registers),
        cmocka_unit_test(test_failed_requests_have_no_effect),
        cmocka_unit_test(test_timed_out_writes_that_nobody_reads_cost_few_steps),
        cmocka_unit_test(test_malformed_histories_get_line_and_cause),
        cmocka_unit_test(test_the_search_agrees_with_one_that_tries_every_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
