/* The connection of a client is reset within a frame, at many different bytes, and the client's
 * error is checked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "host/host.h"
#include "run.h"
#include "simulated/simulated.h"

static const char text[] = "version: 2\n"
                           "scenario: reset\n"
                           "members: [n1]\n"
                           "timeline:\n"
                           "  - {at: 1s, ctl: put color blue, host: desk, as: put}\n"
                           "  - {after: put + 1s, ctl: get color}\n"
                           "until: 20s\n"
                           "settle: none\n";

enum fate {
    FATE_OK,     /* the answer came before the reset, or the client succeeded with a retry */
    FATE_UNSENT, /* the client reported an error, and the put had no effect */
    FATE_DONE    /* the client reported an error, but the put took effect */
};

struct seen {
    enum fate fate;
    char error[256];
    uint64_t resets;
};

/* Resets the command's connection at the n-th byte that it sends or, with `answer`, receives. */
static struct seen run_with_reset(const struct scenario *s, uint64_t n, bool answer)
{
    struct seen outcome = {FATE_OK, "", 0};
    struct run_options options = run_options_default(1);
    struct run *run = run_new(s, &options);
    uint32_t client = host_machine(host_find(simulated_world(run->platform), "desk"));
    uint32_t member = host_machine(simulated_host(run->timeline->members[0].host));
    const struct net_fault fault = {.reset_after = n};
    net_fault_add(world_net(simulated_world(run->platform)), "cut", answer ? member : client,
                  answer ? client : member, &fault);
    run_go(run);
    /* The run passes, because the oracle does not check commands that a step sends to a chosen
     * member. */
    assert_int_equal(run_summary(run).verdict, VERDICT_PASS);
    assert_int_equal(run->journal->ops.count, 2);
    const struct op *put = &run->journal->ops.items[0];
    const struct op *get = &run->journal->ops.items[1];
    bool there = strcmp(get->result, "color\nblue\n") == 0;
    assert_int_equal(get->outcome, LOAD_OK);
    if (put->outcome == LOAD_OK) {
        assert_true(there);
    } else {
        outcome.fate = there ? FATE_DONE : FATE_UNSENT;
        assert_int_equal(put->outcome, LOAD_UNKNOWN);
        assert_true(strlen(put->result) < sizeof(outcome.error));
        memcpy(outcome.error, put->result, strlen(put->result) + 1);
    }
    outcome.resets = net_counts(world_net(simulated_world(run->platform)))->resets;
    run_free(run);
    return outcome;
}

static struct scenario *parse(void)
{
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    struct scenario *s = NULL;
    struct buf mistakes;
    size_t count = 0;
    buf_init(&mistakes, mem_pool_mem(pool));
    assert_int_equal(scenario_parse(slice_str(text), "reset.yaml", &s, &mistakes, &count), 0);
    mem_pool_free(pool);
    return s;
}

static void test_reset_within_the_request_is_an_error_without_effect(void **state)
{
    (void)state;
    struct scenario *s = parse();
    size_t broken = 0;
    for (uint64_t n = 1; n < 400; n += 7) {
        struct seen o = run_with_reset(s, n, false);
        if (o.fate != FATE_OK) {
            /* An incomplete request must have no effect. */
            assert_int_equal(o.fate, FATE_UNSENT);
            assert_non_null(strstr(o.error, "code = Unavailable"));
            assert_true(o.resets > 0);
            broken++;
        }
    }
    assert_true(broken > 0);
    scenario_free(s);
}

static void test_reset_within_the_answer_is_an_error_after_the_write(void **state)
{
    (void)state;
    struct scenario *s = parse();
    size_t done = 0;
    for (uint64_t n = 1; n < 400; n += 7) {
        struct seen o = run_with_reset(s, n, true);
        if (o.fate == FATE_DONE) {
            assert_non_null(strstr(o.error, "code = Unavailable"));
            assert_true(o.resets > 0);
            done++;
        }
    }
    assert_true(done > 0);
    scenario_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reset_within_the_request_is_an_error_without_effect),
        cmocka_unit_test(test_reset_within_the_answer_is_an_error_after_the_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
