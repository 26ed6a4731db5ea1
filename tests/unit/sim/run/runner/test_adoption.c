/* A checkpoint of one scenario becomes another one exactly, or refuses it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "run.h"
#include "runner/checkpoint.h"
#include "runner/moments.h"

#define HEAD "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nprobe: {put: 500ms}\n"
#define STEPS(steps) \
    HEAD "until: 20s\ntimeline:\n- {at: 1s, partition: {isolate: n3}, for: 2s, as: cut}\n" steps
#define PAUSE "- {at: 6s, pause: n2, for: 1s}\n"

static struct scenario *parse(const char *text, struct mem *mem)
{
    struct scenario *s = NULL;
    struct buf mistakes = {.mem = mem};
    size_t count = 0;
    if (scenario_parse(slice_str(text), "t.yaml", &s, &mistakes, &count) != 0) {
        fail_msg("%s", buf_cstr(&mistakes));
    }
    return s;
}

static bool accepts(const struct run *run, struct slice request, void *other)
{
    (void)request;
    return run_can_adopt(run, other);
}

static void adopt(struct run *run, struct slice request, void *other)
{
    (void)request;
    run_adopt(run, other);
}

static void describe(struct run *run, struct slice request, void *other, struct buf *out)
{
    const struct run_summary summary = run_summary(run);
    (void)request;
    (void)other;
    buf_printf(out, "%llx %d %s\n", (unsigned long long)summary.trace_hash, summary.verdict,
               summary.fingerprint);
    ARRAY_EACH (line, run->kept.lines) {
        buf_printf(out, "%llu %llu %s\n", (unsigned long long)line->event,
                   (unsigned long long)line->cause, line->text);
    }
}

static struct run_options traced(void)
{
    struct run_options options = run_options_default(1);
    options.record = options.keeps_trace = true;
    return options;
}

/* Returns false if the checkpoint has refused. */
static bool fork_at(const struct scenario *s, struct scenario *other, int64_t at_ns,
                    struct buf *out)
{
    struct checkpoint checkpoint;
    checkpoint_open(&checkpoint, &(struct checkpoint_options){.s = s,
                                                              .run = traced(),
                                                              .at_ns = at_ns,
                                                              .adapt = adopt,
                                                              .report = describe,
                                                              .data = other,
                                                              .accepts = accepts});
    const bool is_forked = checkpoint_fork(&checkpoint, slice_str("run"), out);
    assert_int_not_equal(checkpoint.pid, 0);
    checkpoint_close(&checkpoint);
    return is_forked;
}

static void expect_shared(const char *first, const char *second, int64_t shared_ns)
{
    struct mem_pool *pool = mem_pool_new(1 << 26, -1);
    struct buf alone = {.mem = mem_pool_mem(pool)};
    struct buf forked = {.mem = alone.mem};
    struct scenario *s = parse(first, alone.mem);
    struct scenario *other = parse(second, alone.mem);
    const struct run_options options = traced();
    struct run *run = run_new(other, &options);
    run_go(run);
    describe(run, slice_str(""), NULL, &alone);
    assert_int_equal(run_shared_ns(run, s), shared_ns);
    run_free(run);
    if (shared_ns > 0) {
        assert_true(fork_at(s, other, shared_ns, &forked));
        assert_string_equal(buf_cstr(&forked), buf_cstr(&alone));
    }
    assert_false(fork_at(s, other, MAX(shared_ns, 0) + 1, &forked));
    scenario_free(s);
    scenario_free(other);
    mem_pool_free(pool);
}

static void test_steps_that_are_not_due_yet_are_replaced(void **state)
{
    (void)state;
    expect_shared(STEPS(PAUSE), STEPS("- {at: 5s, crash: n1, for: 1s}\n- {ctl: put a 1}\n"),
                  5 * SEC_NS);
    expect_shared(STEPS(PAUSE "- {ctl: put a 1}\n"), STEPS(""), 6 * SEC_NS);
}

static void test_a_new_step_keeps_its_order_among_the_events_of_its_instant(void **state)
{
    (void)state;
    expect_shared(STEPS(PAUSE "- {at: 3s, crash: n1, for: 1s}\n"),
                  STEPS("- {at: 3s, ctl: put a 1}\n- {at: 3s, crash: n1, for: 1s}\n"), 3 * SEC_NS);
}

static void test_a_step_counts_from_the_one_that_it_follows(void **state)
{
    (void)state;
    expect_shared(STEPS(PAUSE), STEPS("- {after: cut + 9s, crash: n1, for: 1s}\n"), SEC_NS);
    expect_shared(STEPS(PAUSE), STEPS("- {after: cut.end + 1s, crash: n1, for: 1s}\n"), 3 * SEC_NS);
}

static void test_the_end_and_the_intervals_of_expectations_may_differ(void **state)
{
    (void)state;
#define ENDING(until, from)                                              \
    HEAD "until: " until "\ntimeline: [{at: 8s, crash: all, for: 3s}]\n" \
         "expect: [{during: " from " .. end, writes: available}]\n"
    expect_shared(ENDING("30s", "25s"), ENDING("12s", "7s"), 7 * SEC_NS - 1);
    expect_shared(ENDING("12s", "7s"), ENDING("30s", "25s"), 7 * SEC_NS - 1);
}

static void test_a_recording_shares_its_start_but_random_faults_do_not(void **state)
{
    (void)state;
#define RECORDED "from: {scenario: t, seed: 1}\n"
#define RANDOM   "nemesis: {pause: {mean-every: 5s}}\n"
#define SLOW     "- {at: 5s, disk: {member: n1, slow: 100ms}, for: 1s}\n"
    expect_shared(STEPS(PAUSE) RECORDED, STEPS(SLOW) RECORDED, 5 * SEC_NS);
    expect_shared(STEPS(PAUSE) RANDOM, STEPS(SLOW) RANDOM, -1);
}

static void test_a_step_that_awaits_an_exit_is_replaced(void **state)
{
    (void)state;
    expect_shared(STEPS(PAUSE), STEPS("- {at: 5s, exit: n1, within: 1s}\n"), 5 * SEC_NS);
}

static void diverge(struct run *run, struct slice, void *)
{
    run_diverge(run, 5 * SEC_NS, 1);
}

static void test_a_fork_diverges_like_the_run_alone(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(1 << 26, -1);
    struct buf alone[2] = {{.mem = mem_pool_mem(pool)}, {.mem = mem_pool_mem(pool)}};
    struct buf forked = {.mem = mem_pool_mem(pool)};
    struct scenario *s = parse(STEPS(PAUSE), forked.mem);
    const struct run_options options = traced();
    for (size_t diverges = 0; diverges < 2; diverges++) {
        struct run *run = run_new(s, &options);
        if (diverges != 0) {
            diverge(run, slice_str(""), NULL);
        }
        run_go(run);
        describe(run, slice_str(""), NULL, &alone[diverges]);
        run_free(run);
    }
    struct checkpoint checkpoint;
    checkpoint_open(
        &checkpoint,
        &(struct checkpoint_options){
            .s = s, .run = options, .at_ns = 4 * SEC_NS, .adapt = diverge, .report = describe});
    assert_true(checkpoint_fork(&checkpoint, slice_str("run"), &forked));
    checkpoint_close(&checkpoint);
    assert_string_not_equal(buf_cstr(&alone[1]), buf_cstr(&alone[0]));
    assert_string_equal(buf_cstr(&forked), buf_cstr(&alone[1]));
    scenario_free(s);
    mem_pool_free(pool);
}

static void test_scenarios_that_begin_differently_share_nothing(void **state)
{
    (void)state;
    expect_shared(STEPS(PAUSE), STEPS(PAUSE) "load: {rate: 1/s}\n", -1);
    expect_shared(STEPS(PAUSE), STEPS("- {at: 6s, ctl: put a 1, host: laptop}\n"), -1);
    expect_shared(STEPS(PAUSE), STEPS("- {every: 7s..8s, ctl: put a 1}\n"), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_steps_that_are_not_due_yet_are_replaced),
        cmocka_unit_test(test_a_new_step_keeps_its_order_among_the_events_of_its_instant),
        cmocka_unit_test(test_a_step_counts_from_the_one_that_it_follows),
        cmocka_unit_test(test_the_end_and_the_intervals_of_expectations_may_differ),
        cmocka_unit_test(test_a_recording_shares_its_start_but_random_faults_do_not),
        cmocka_unit_test(test_a_step_that_awaits_an_exit_is_replaced),
        cmocka_unit_test(test_a_fork_diverges_like_the_run_alone),
        cmocka_unit_test(test_scenarios_that_begin_differently_share_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
