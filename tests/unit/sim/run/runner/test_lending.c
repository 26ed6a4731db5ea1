/* A fork that lends the members of its checkpoint to a new run gives the result of that run alone,
 * or refuses it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/each.h"
#include "run.h"
#include "runner/checkpoint.h"

#define ONE      "version: 2\nscenario: t\nmembers: [n1]\nuntil: 1500ms\n"
#define TWO      "version: 2\nscenario: t\nmembers: [n1, n2]\nuntil: 1s\nboot: quick\n"
#define PUT      "- {at: 100ms, ctl: put a 1}\n"
#define GET      "- {at: 1s, ctl: get a, expect: {contains: '1'}}\n"
#define SAVE(at) "- {at: " at ", pause: {member: n1, in: wal.WAL.Save}, for: 10ms}\n"

static struct mem_pool *pool;
static struct target etcd;

static int find_etcd(void **state)
{
    (void)state;
    pool = mem_pool_new(1 << 28, -1);
    return run_find_target("sim:etcd", &etcd, &(struct buf){.mem = mem_pool_mem(pool)});
}

static int free_pool(void **state)
{
    (void)state;
    mem_pool_free(pool);
    return 0;
}

static struct scenario *parse(const char *text)
{
    struct scenario *s = NULL;
    struct buf mistakes = {.mem = mem_pool_mem(pool)};
    size_t count = 0;
    if (scenario_parse(slice_str(text), "t.yaml", &s, &mistakes, &count) != 0) {
        fail_msg("%s", buf_cstr(&mistakes));
    }
    return s;
}

static struct run_options on_etcd(void)
{
    struct run_options options = run_options_default(1);
    options.target = &etcd;
    return options;
}

static struct run *create(struct slice request, void *s)
{
    struct run_options options = on_etcd();
    (void)request;
    options.record = options.keeps_trace = true;
    return run_new(s, &options);
}

static void describe(struct run *run, struct slice request, void *s, struct buf *out)
{
    const struct run_summary summary = run_summary(run);
    (void)request;
    (void)s;
    buf_printf(out, "%s %llx\n", verdict_name(summary.verdict),
               (unsigned long long)summary.trace_hash);
    ARRAY_EACH (line, run->kept.lines) {
        buf_printf(out, "%llu %s\n", (unsigned long long)line->event, line->text);
    }
}

/* Returns false if the checkpoint of `first` has refused `second`. Otherwise two forks have to
 * equal the run alone, which has to pass. */
static bool is_lent(const char *first, int64_t at_ns, const char *second)
{
    struct scenario *own = parse(first);
    struct scenario *other = parse(second);
    struct buf forked[2] = {{.mem = mem_pool_mem(pool)}, {.mem = mem_pool_mem(pool)}};
    struct checkpoint checkpoint;
    checkpoint_open(&checkpoint, &(struct checkpoint_options){.s = own,
                                                              .run = on_etcd(),
                                                              .at_ns = at_ns,
                                                              .create = create,
                                                              .report = describe,
                                                              .data = other});
    const bool is_forked = checkpoint_fork(&checkpoint, slice_str("run"), &forked[0]);
    assert_int_equal(checkpoint_fork(&checkpoint, slice_str("run"), &forked[1]), is_forked);
    assert_int_not_equal(checkpoint.pid, 0);
    checkpoint_close(&checkpoint);
    if (is_forked) {
        struct buf alone = {.mem = mem_pool_mem(pool)};
        struct run *run = create(slice_str(""), other);
        run_go(run);
        describe(run, slice_str(""), NULL, &alone);
        run_free(run);
        assert_true(slice_starts_with(buf_slice(&alone), "pass "));
        assert_string_equal(buf_cstr(&forked[0]), buf_cstr(&alone));
        assert_string_equal(buf_cstr(&forked[1]), buf_cstr(&alone));
    }
    scenario_free(own);
    scenario_free(other);
    return is_forked;
}

static void test_other_steps_and_clients_share_the_warm_up(void **state)
{
    (void)state;
    assert_true(is_lent(TWO "timeline:\n" PUT, 0,
                        TWO
                        "load: {clients: 2, rate: 50/s}\ntimeline:\n"
                        "- {at: 0s, ctl: defrag, via: n1}\n- {at: 500ms, crash: n2, for: 9ms}\n"));
}

static void test_a_member_with_other_flags_starts_anew(void **state)
{
    (void)state;
    assert_true(is_lent(ONE "timeline:\n" PUT, SEC_NS / 2,
                        ONE "flags: {snapshot-count: 5}\nprobe: {put: 100ms}\n"));
}

static void test_another_request_before_the_checkpoint_is_refused(void **state)
{
    (void)state;
    assert_true(is_lent(ONE "timeline:\n" PUT, SEC_NS / 2, ONE "timeline:\n" PUT GET));
    assert_false(
        is_lent(ONE "timeline:\n" PUT, SEC_NS / 2, ONE "timeline:\n- {at: 100ms, ctl: put a 2}\n"));
}

static void test_a_mapped_file_that_differs_before_the_checkpoint_is_refused(void **state)
{
    (void)state;
    assert_false(is_lent(ONE "timeline:\n" PUT, SEC_NS / 2,
                         ONE
                         "budget: none\ntimeline:\n" PUT
                         "- {at: 400ms, disk: {member: n1, rot: {file: snap/db, offset: 100}}}\n"));
}

static void test_a_failpoint_may_only_be_armed_after_the_checkpoint(void **state)
{
    (void)state;
#define LATER_PUT "- {at: 1s, ctl: put a 1}\n"
    assert_true(is_lent(ONE "timeline:\n" SAVE("900ms"), SEC_NS / 2,
                        ONE "timeline:\n" SAVE("600ms") LATER_PUT));
    assert_false(is_lent(ONE "timeline:\n" SAVE("900ms"), SEC_NS / 2,
                         ONE "timeline:\n" SAVE("100ms") LATER_PUT));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_other_steps_and_clients_share_the_warm_up),
        cmocka_unit_test(test_a_member_with_other_flags_starts_anew),
        cmocka_unit_test(test_another_request_before_the_checkpoint_is_refused),
        cmocka_unit_test(test_a_mapped_file_that_differs_before_the_checkpoint_is_refused),
        cmocka_unit_test(test_a_failpoint_may_only_be_armed_after_the_checkpoint),
    };
    return cmocka_run_group_tests(tests, find_etcd, free_pool);
}
