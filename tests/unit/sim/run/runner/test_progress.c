/* A run tells its progress, which changes nothing in it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/mem.h"
#include "runner/runner.h"

#define SCENARIO                                                    \
    "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nuntil: 200s\n" \
    "probe: {put: 100ms, get: 100ms}\n"

struct seen {
    struct run_progress progress; /* must be the first field, because on_progress casts it */
    int count;
    int64_t time_ns;
};

static void on_progress(struct run_progress *progress, int64_t time_ns, int64_t total_ns)
{
    struct seen *seen = (struct seen *)progress;
    assert_true(time_ns > seen->time_ns);
    assert_int_equal(total_ns, 200 * SEC_NS);
    seen->time_ns = time_ns;
    seen->count++;
}

static struct run_summary play(struct run_progress *progress, uint64_t events_limit)
{
    struct mem_pool *pool = mem_pool_new(1 << 24, -1);
    struct run_options options = run_options_default(1);
    struct scenario *s = NULL;
    struct buf mistakes;
    size_t count = 0;
    options.progress = progress;
    options.events_limit = events_limit;
    buf_init(&mistakes, mem_pool_mem(pool));
    assert_int_equal(scenario_parse(slice_str(SCENARIO), "t.yaml", &s, &mistakes, &count), 0);
    struct run *run = run_new(s, &options);
    run_go(run);
    struct run_summary sum = run_summary(run);
    run_free(run);
    scenario_free(s);
    mem_pool_free(pool);
    return sum;
}

static void assert_same_run(uint64_t events_limit, enum verdict verdict)
{
    struct seen seen = {.progress = {on_progress}};
    struct run_summary quiet = play(NULL, events_limit);
    struct run_summary shown = play(&seen.progress, events_limit);
    assert_true(seen.count > 0);
    assert_int_equal(quiet.verdict, verdict);
    assert_int_equal(shown.verdict, verdict);
    assert_int_equal(shown.events, quiet.events);
    assert_int_equal(shown.trace_hash, quiet.trace_hash);
}

static void test_run_is_the_same_with_progress(void **state)
{
    (void)state;
    assert_same_run(0, VERDICT_PASS);
}

static void test_limit_of_events_is_the_same_with_progress(void **state)
{
    (void)state;
    assert_same_run(100000, VERDICT_UNFINISHED);
    assert_same_run(100001, VERDICT_UNFINISHED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_run_is_the_same_with_progress),
        cmocka_unit_test(test_limit_of_events_is_the_same_with_progress),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
