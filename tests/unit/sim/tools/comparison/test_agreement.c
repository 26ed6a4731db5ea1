/* Whether the simulator and real processes agree. The tests forge the runs of both platforms. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "comparison/comparison.h"
#include "figures/all_serve.h"
#include "rules/caveat.h"
#include "runner/moments.h"
#include "runner/runner.h"
#include "scenario/target.h"

#define HEAD "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 14s\n"

static const struct target simulated = {
    .name = "sim:etcd", .version = "etcd 3.5.30", .title = "s", .etcd = true, .simulated = true};
static const struct target real = {
    .name = "etcd", .version = "etcd 3.5.30", .title = "r", .etcd = true};
static const struct target older = {
    .name = "etcd", .version = "etcd 3.4.23", .title = "r", .etcd = true};

static struct mem_pool *pool;

static int begin(void **state)
{
    (void)state;
    pool = mem_pool_new(UINT64_C(1) << 28, -1);
    return 0;
}

static int end(void **state)
{
    (void)state;
    mem_pool_free(pool);
    return 0;
}

static struct scenario *parse(const char *text)
{
    struct buf mistakes = {.mem = mem_pool_mem(pool)};
    struct scenario *s = NULL;
    size_t count = 0;
    assert_int_equal(scenario_parse(slice_str(text), "t.yaml", &s, &mistakes, &count), 0);
    return s;
}

/* The first run has the low outage, and the others have the high one. */
struct runs {
    const struct target *target;
    uint64_t count;
    int64_t low_ms;
    int64_t high_ms;
    int64_t elections;
    int64_t all_serve_ns;
    uint64_t caveats;
};

static void add_runs(struct comparison *c, const struct scenario *s, struct runs runs)
{
    const struct run_summary passed = {
        .verdict = VERDICT_PASS, .not_done = "", .caveats = runs.caveats};
    const struct run_outcome outcome = outcome_unknown();
    comparison_add_side(c, s, runs.target);
    for (uint64_t seed = 1; seed <= runs.count; seed++) {
        struct figure both[] = {{FIGURE_WRITE_OUTAGE, GROUP_CLUSTER,
                                 .value = (seed == 1 ? runs.low_ms : runs.high_ms) * MS_NS},
                                {FIGURE_ELECTIONS, GROUP_CLUSTER, .value = runs.elections}};
        const struct figures figures = {.list = {both, 2, 2}};
        comparison_add_run(c, &(struct campaign_run){.s = s,
                                                     .seed = seed,
                                                     .summary = &passed,
                                                     .figures = &figures,
                                                     .outcome = &outcome,
                                                     .all_serve_ns = runs.all_serve_ns});
    }
}

static const char *table_of(const char *text, struct runs first, struct runs second)
{
    static const struct app_commands no_apps;
    struct scenario *sides[] = {parse(text), parse(text)};
    struct buf out = {.mem = mem_pool_mem(pool)};
    struct comparison *c = comparison_new(out.mem, "t", false, &no_apps);
    add_runs(c, sides[0], first);
    add_runs(c, sides[1], second);
    comparison_finish(c);
    comparison_table(c, &out);
    scenario_free(sides[0]);
    scenario_free(sides[1]);
    return buf_cstr(&out);
}

static void expect(struct runs on_simulator, struct runs on_linux, const char *answer)
{
    char line[64];
    on_simulator.target = &simulated;
    on_linux.target = &real;
    fmt(line, sizeof(line), "\nsimulated and real, t: %s\n", answer);
    assert_non_null(strstr(table_of(HEAD, on_simulator, on_linux), line));
}

#define RUNS(n, low, high) ((struct runs){.count = (n), .low_ms = (low), .high_ms = (high)})

static void test_ranges_may_be_a_quarter_or_a_second_apart(void **state)
{
    (void)state;
    expect(RUNS(5, 1000, 30000), RUNS(3, 15000, 15000), "agree");
    expect(RUNS(5, 1000, 15000), RUNS(3, 20000, 90000), "agree");
    expect(RUNS(5, 1000, 14999), RUNS(3, 20000, 90000), "differ");
    expect(RUNS(5, 25000, 90000), RUNS(3, 1000, 20000), "agree");
    expect(RUNS(5, 25001, 90000), RUNS(3, 1000, 20000), "differ");
    expect(RUNS(5, 1100, 1100), RUNS(3, 100, 100), "agree");
    expect(RUNS(5, 1101, 1101), RUNS(3, 100, 100), "differ");
}

static void test_each_metric_has_to_agree(void **state)
{
    (void)state;
    const struct runs calm = {.count = 5};
    expect(calm, (struct runs){.count = 3, .elections = 1}, "differ");
    expect(calm, (struct runs){.count = 3, .all_serve_ns = 2 * SEC_NS}, "differ");
    expect(calm, (struct runs){.count = 3, .all_serve_ns = ALL_SERVE_UNKNOWN}, "undecided");
}

static void test_a_member_that_never_serves_again_is_close_to_no_time(void **state)
{
    (void)state;
    const struct runs late = {.count = 5, .all_serve_ns = 900 * SEC_NS};
    const struct runs never = {.count = 5, .all_serve_ns = ALL_SERVE_NEVER};
    expect(late, never, "differ");
    expect(never, late, "differ");
    expect(never, never, "agree");
}

static void test_real_runs_that_heal_at_once_show_nothing(void **state)
{
    (void)state;
    const struct runs proxied = {.count = 3, .caveats = UINT64_C(1) << CAVEAT_INSTANT_HEAL};
    expect(RUNS(5, 0, 0), proxied, "undecided");
    expect(RUNS(5, 9000, 9000), proxied, "undecided");
}

static void test_starved_real_runs_are_counted_beside_the_answer(void **state)
{
    const struct runs calm = {.target = &simulated, .count = 5};
    const struct runs starved = {
        .target = &real, .count = 3, .caveats = UINT64_C(1) << CAVEAT_STARVED};
    (void)state;
    const char *table = table_of(HEAD, calm, starved);
    assert_non_null(strstr(table, "\n    caveat  3 runs: the machine was too busy"));
    assert_non_null(strstr(strstr(table, "simulated and real, t: agree"), "too busy"));
    assert_null(strstr(table_of(HEAD, calm, (struct runs){.target = &real, .count = 3}), "caveat"));
}

static void test_few_runs_show_no_difference(void **state)
{
    (void)state;
    expect(RUNS(4, 9000, 9000), RUNS(3, 100, 100), "undecided");
    expect(RUNS(5, 9000, 9000), RUNS(2, 100, 100), "undecided");
    expect(RUNS(1, 100, 100), RUNS(1, 100, 100), "agree");
}

static void test_other_versions_and_random_faults_are_not_compared(void **state)
{
    (void)state;
    const struct runs first = {.target = &simulated, .count = 5};
    assert_null(strstr(table_of(HEAD, first, (struct runs){.target = &older, .count = 3}),
                       "simulated and real"));
    assert_non_null(strstr(table_of(HEAD "nemesis: {crash: {mean-every: 2s, for: 1s}}\n", first,
                                    (struct runs){.target = &real, .count = 3}),
                           "t: undecided\n  each seed has other faults"));
}

#define WRITER(member, rate)                                                                    \
    "  - {endpoints: " member ", mix: {put: 1}, rate: " rate " open, session: fresh, timeout: " \
    "1s}\n"
#define WRITERS(rate) "load:\n" WRITER("n1", rate) WRITER("n2", rate) WRITER("n3", rate)

static int64_t all_serve_ms(const char *text)
{
    struct scenario *s = parse(text);
    const struct run_options options = run_options_default(1);
    struct run *run = run_new(s, &options);
    run_go(run);
    const int64_t time_ns = time_until_all_serve_ns(run_journal(run));
    run_free(run);
    scenario_free(s);
    return time_ns == ALL_SERVE_UNKNOWN ? -1 : time_ns / MS_NS;
}

static void test_all_serve_when_the_last_gap_of_any_member_ends(void **state)
{
    (void)state;
    /* The retransmissions come about 3.3 s and 6.7 s after the first loss. */
    assert_in_range(
        all_serve_ms(HEAD WRITERS(
            "5/s") "machines: {tcp-backoff: true}\n"
                   "timeline: [{at: 1s, partition: n1 <-> n3, keep: clients, for: 4s}]\n"),
        1, 4000);
    assert_int_equal(all_serve_ms(HEAD WRITERS("5/s") "timeline: [{at: 4s, crash: n3}]\n"),
                     ALL_SERVE_NEVER / MS_NS);
    assert_int_equal(all_serve_ms(HEAD WRITERS("5/s") "timeline: [{at: 1s, pause: n3, for: 3s}, "
                                                      "{at: 8s, pause: n2, for: 100ms}]\n"),
                     0);
}

static void test_idle_clients_and_shared_ones_show_no_gap(void **state)
{
    (void)state;
    assert_int_equal(all_serve_ms(HEAD WRITERS("1/3s")), 0);
    assert_int_equal(all_serve_ms(HEAD "load:\n" WRITER("n1", "5/s") WRITER("[n2, n3]", "5/s")),
                     -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ranges_may_be_a_quarter_or_a_second_apart),
        cmocka_unit_test(test_each_metric_has_to_agree),
        cmocka_unit_test(test_a_member_that_never_serves_again_is_close_to_no_time),
        cmocka_unit_test(test_real_runs_that_heal_at_once_show_nothing),
        cmocka_unit_test(test_starved_real_runs_are_counted_beside_the_answer),
        cmocka_unit_test(test_few_runs_show_no_difference),
        cmocka_unit_test(test_other_versions_and_random_faults_are_not_compared),
        cmocka_unit_test(test_all_serve_when_the_last_gap_of_any_member_ends),
        cmocka_unit_test(test_idle_clients_and_shared_ones_show_no_gap)};
    return cmocka_run_group_tests(tests, begin, end);
}
