/* The stub as a kernel, and the faults of the host. */
#include <signal.h>

#include "native_fixture.h"

static const struct setup first = {.seed = 1};

static void test_threads_keep_their_registers_and_wait_in_virtual_time(void **state)
{
    (void)state;
    assert_passes("switch");
}

static void test_signals_interrupt_restart_wait_and_report_faults(void **state)
{
    (void)state;
    assert_passes("signals");
}

static void test_epoll_and_poll_report_pipes_and_counters(void **state)
{
    (void)state;
    assert_passes("poll");
}

static void test_bad_pointers_give_errors(void **state)
{
    (void)state;
    assert_string_equal(run_alone(first, "bad-pointers").output, "alive\n");
}

static void test_crash_of_the_program_is_an_exit_by_its_signal(void **state)
{
    (void)state;
    assert_int_equal(run_alone(first, "crash abort").exit_code, -SIGABRT);
    struct outcome outcome = run_alone(first, "crash memory");
    assert_int_equal(outcome.exit_code, -SIGSEGV);
    assert_int_equal(outcome.fault, NODE_SOUND);
}

static void test_input_output_and_exit_code_are_those_of_the_node(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, first);
    struct node *node = start_guest(&f, f.hosts[0], "copy-input");
    run_for(&f, SEC_NS);
    assert_true(slice_eq_str(node_output(node, ENV_STDERR), "some input"));
    assert_int_equal(node_exit_code(node), 7);
    fixture_fini(&f);
}

static void test_stop_is_a_signal(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, first);
    struct node *handles = start_guest(&f, f.hosts[0], "await-signal 15");
    struct node *dies = start_guest(&f, f.hosts[0], "await-signal 2");
    run_for(&f, SEC_NS);
    node_stop(handles, SIGTERM);
    node_stop(dies, SIGTERM);
    run_for(&f, SEC_NS);
    assert_printed(handles, "signal 15\n");
    assert_int_equal(node_exit_code(dies), -SIGTERM);
    fixture_fini(&f);
}

static void test_stacks_are_what_a_paused_process_prints_on_sigquit(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, first);
    struct buf out = {.mem = mem_pool_mem(f.pool)};
    struct node *node = start_guest(&f, f.hosts[0], "await-signal 3");
    run_for(&f, SEC_NS);
    node_pause(node);
    assert_true(native_stacks(node, &out));
    assert_string_equal(buf_cstr(&out), "signal 3\n");
    assert_false(native_stacks(node, &out));
    fixture_fini(&f);
}

/* The guest sleeps for 10 s, and prints the tenths of seconds that both of its clocks have seen. */
static void test_clocks_are_those_of_the_host(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, first);
    struct node *node = start_guest(&f, f.hosts[0], "sleep");
    run_for(&f, SEC_NS);
    host_wall_jump(f.hosts[0], 60 * SEC_NS);
    host_clock_forward(f.hosts[0], 3 * SEC_NS);
    host_clock_drift(f.hosts[0], 500000);
    run_for(&f, 3900 * MS_NS);
    assert_printed(node, "");
    run_for(&f, 200 * MS_NS);
    assert_printed(node, "100 700\n");
    fixture_fini(&f);
}

static void test_paused_process_wakes_late(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, first);
    struct node *node = start_guest(&f, f.hosts[0], "sleep");
    run_for(&f, SEC_NS);
    node_pause(node);
    run_for(&f, 19099 * MS_NS);
    node_resume(node);
    run_for(&f, SEC_NS);
    assert_printed(node, "200 200\n");
    fixture_fini(&f);
}

static void test_slow_processor_delays_a_process(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, first);
    host_cpu_slow(f.hosts[1], 1, 200 * MS_NS);
    struct node *quick = start_guest(&f, f.hosts[0], "free-pages");
    struct node *slow = start_guest(&f, f.hosts[1], "registers");
    run_for(&f, 100 * MS_NS);
    assert_int_equal(node_state(quick), NODE_EXITED);
    assert_int_equal(node_state(slow), NODE_RUNNING);
    run_for(&f, 100 * SEC_NS);
    assert_int_equal(node_state(slow), NODE_EXITED);
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_threads_keep_their_registers_and_wait_in_virtual_time),
        cmocka_unit_test(test_signals_interrupt_restart_wait_and_report_faults),
        cmocka_unit_test(test_epoll_and_poll_report_pipes_and_counters),
        cmocka_unit_test(test_bad_pointers_give_errors),
        cmocka_unit_test(test_crash_of_the_program_is_an_exit_by_its_signal),
        cmocka_unit_test(test_input_output_and_exit_code_are_those_of_the_node),
        cmocka_unit_test(test_stop_is_a_signal),
        cmocka_unit_test(test_stacks_are_what_a_paused_process_prints_on_sigquit),
        cmocka_unit_test(test_clocks_are_those_of_the_host),
        cmocka_unit_test(test_paused_process_wakes_late),
        cmocka_unit_test(test_slow_processor_delays_a_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
