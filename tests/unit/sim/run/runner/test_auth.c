/* The rules for authentication. Each is broken by hiding a recorded call from the checker. */
#include "support/told.h"

#include "base/duration.h"

static void hide(struct engine_event *event, enum call_method method)
{
    struct call_log *log = &container_of(event, struct fixture, event)->run->journal->calls;
    for (size_t i = 0; i < log->calls.count; i++) {
        if (log->calls.items[i].method == method) {
            log->calls.items[i].end = CALL_END_UNPROCESSED;
        }
    }
}

static void hide_disable(struct engine_event *event)
{
    hide(event, METHOD_AUTH_DISABLE);
}

static void hide_enable(struct engine_event *event)
{
    hide(event, METHOD_AUTH_ENABLE);
}

static void play(struct fixture *f, void (*change)(struct engine_event *event))
{
    setup(f,
          "version: 2\nscenario: t\nmembers: [n1]\nuntil: 10s\n"
          "load: [{mix: {put: 1}}]\n"
          "timeline:\n"
          "  - {at: 1s, ctl: user add root:p}\n"
          "  - {ctl: role add root}\n"
          "  - {ctl: user grant-role root root}\n"
          "  - {at: 3s, ctl: auth enable, expect: ok}\n"
          "  - {at: 5s, ctl: --user=root:p auth disable, expect: ok}\n",
          true);
    if (change != NULL) {
        f->event.run = change;
        engine_set(f->run->engine, &f->event, f->run->journal->zero_ns + 9 * SEC_NS);
    }
    go(f);
}

static void test_changes_in_the_order_of_the_log_pass(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, NULL);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    teardown(&f);
}

static void test_a_write_without_a_user_fails_the_run(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, hide_disable);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_UNSAFE);
    assert_string_equal(run_summary(f.run).fingerprint, "auth/permitted");
    teardown(&f);
}

static void test_a_refusal_without_authentication_fails_the_run(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, hide_enable);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_UNSAFE);
    assert_string_equal(run_summary(f.run).fingerprint, "auth/refused");
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_changes_in_the_order_of_the_log_pass),
        cmocka_unit_test(test_a_write_without_a_user_fails_the_run),
        cmocka_unit_test(test_a_refusal_without_authentication_fails_the_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
