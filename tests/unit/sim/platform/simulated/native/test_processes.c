/* Applications with several processes. */
#include <signal.h>

#include "native_fixture.h"

static const struct setup application = {.seed = 1, .is_application = true};

static void test_child_has_a_copy_of_the_memory(void **state)
{
    (void)state;
    assert_line_prints("$GUEST fork-memory", "");
}

static void test_spawn_reports_errors_and_passes_descriptors_and_variables(void **state)
{
    (void)state;
    assert_line_prints("$GUEST spawn", "");
}

static void test_signals_stop_kill_and_report_children(void **state)
{
    (void)state;
    assert_line_prints("$GUEST signal-children", "");
}

static void test_select_waits_for_a_pair_of_sockets(void **state)
{
    (void)state;
    assert_line_prints("$GUEST pair", "");
}

static void test_blocking_write_waits_until_all_is_written(void **state)
{
    (void)state;
    assert_line_prints("$GUEST long-write", "");
}

static void test_processes_lock_parts_of_files_against_each_other(void **state)
{
    (void)state;
    assert_line_prints("$GUEST locks", "");
}

#define SCRIPT                                                                                  \
    "trap \"echo trapped\" USR1; kill -USR1 $$; echo $(seq 30000 | sort -rn | head -n 1); "     \
    "sleep 99 & kill $!; wait $! 2>/dev/null; echo $?; sleep 7 & sleep 3 & wait; date -u +%T; " \
    "(cd /tmp; echo a >f; cat f); timeout 1 sleep 9; echo $?; printf end >/dev/stderr"
#define SCRIPT_OUTPUT "trapped\n30000\n143\n00:00:07\na\n124\nend\n"

static void test_scripts_of_both_shells_run_in_virtual_time(void **state)
{
    (void)state;
    assert_line_prints("dash -c '" SCRIPT "'", SCRIPT_OUTPUT);
    assert_line_prints("bash -c 'cat <(echo first); " SCRIPT "'", "first\n" SCRIPT_OUTPUT);
}

static void test_timeout_keeps_fractions_of_a_second(void **state)
{
    (void)state;
    assert_line_prints("timeout 0.3 sleep 3; date +%S.%1N", "00.3\n");
}

static void test_crash_of_a_child_ends_only_that(void **state)
{
    (void)state;
    assert_line_prints("exec 2>/dev/null; $GUEST crash memory; echo $?", "139\n");
}

static void test_python_has_threads_sockets_asyncio_and_children(void **state)
{
    (void)state;
    assert_line_prints(
        "/usr/bin/python3 -c '\n"
        "import asyncio, socket, subprocess, threading\n"
        "listener = socket.create_server((socket.gethostname(), 80))\n"
        "threading.Thread(target=lambda: listener.accept()[0].send(b\"hello\")).start()\n"
        "async def main():\n"
        "    reader, _ = await asyncio.open_connection(\"10.0.0.1\", 80)\n"
        "    child = await asyncio.create_subprocess_exec(\"tr\", \"h\", \"j\", stdin=-1, "
        "stdout=-1)\n"
        "    print(await child.communicate(await reader.read()))\n"
        "asyncio.run(main())\n"
        "print(subprocess.run(\"exit 3\", shell=True).returncode)'",
        "(b'jello', None)\n3\n");
}

static void test_sockets_keep_their_options_and_time_out(void **state)
{
    (void)state;
    assert_line_prints("/usr/bin/python3 -c '\n"
                       "import socket as s, struct, time\n"
                       "listener = s.create_server((\"\", 80))\n"
                       "c = s.create_connection((\"10.0.0.1\", 80))\n"
                       "c.setsockopt(s.IPPROTO_TCP, s.TCP_NODELAY, 1)\n"
                       "c.setsockopt(s.SOL_SOCKET, s.SO_RCVTIMEO, struct.pack(\"qq\", 3, 0))\n"
                       "try: c.recv(1)\n"
                       "except BlockingIOError: print(int(time.time()) % 60)\n"
                       "print(c.getsockopt(s.IPPROTO_TCP, s.TCP_NODELAY), "
                       "s.socket(s.AF_UNIX).connect_ex(\"/dev/log\"))'",
                       "3\n1 2\n");
}

static void test_etcdctl_and_the_python_client_reach_an_etcd(void **state)
{
    (void)state;
    assert_line_prints("cd; etcd --heartbeat-interval 10 --election-timeout 100 2>log & sleep 1; "
                       "etcdctl lock name -- sh -c 'sleep 1; etcdctl put key value'; "
                       "/usr/bin/python3 -c 'import etcd3; print(etcd3.client().get(\"key\")[0])'",
                       "OK\nb'value'\n");
}

static void test_application_ends_with_its_first_process(void **state)
{
    (void)state;
    struct outcome outcome = run_alone(application, "(sleep 2; echo late) & sleep 1; exit 9");
    assert_string_equal(outcome.output, "");
    assert_int_equal(outcome.exit_code, 9);
}

static void test_stop_reaches_all_processes_and_waits_for_them(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    struct node *node = start_guest(
        &f, f.hosts[0], "(trap 'sleep 2; echo stopped; exit' TERM; sleep 99 & wait) & wait");
    run_for(&f, SEC_NS);
    node_stop(node, SIGTERM);
    run_for(&f, SEC_NS);
    assert_int_equal(node_state(node), NODE_RUNNING);
    run_for(&f, 2 * SEC_NS);
    assert_printed(node, "stopped\n");
    assert_int_equal(node_exit_code(node), -SIGTERM);
    fixture_fini(&f);
}

static void test_pause_holds_all_processes(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    struct node *node = start_guest(&f, f.hosts[0], "(sleep 2; date -u +%T) & wait");
    run_for(&f, SEC_NS);
    node_pause(node);
    run_for(&f, 8 * SEC_NS);
    node_resume(node);
    run_for(&f, SEC_NS);
    assert_printed(node, "00:00:09\n");
    fixture_fini(&f);
}

static void test_limits_name_the_program_of_the_child(void **state)
{
    (void)state;
    struct outcome outcome = run_alone(application, "$GUEST " CALL(SYS_acct) " & wait");
    assert_int_equal(outcome.fault, NODE_UNSUPPORTED);
    assert_non_null(strstr(outcome.fault_text, "acct, in call_by_number of /"));
    struct setup impatient = application;
    impatient.options.stuck_ns = short_stuck_ns();
    outcome = run_alone(impatient, "bash -c 'i=0; while ((++i)); do :; done' & wait");
    assert_int_equal(outcome.fault, NODE_STUCK);
    assert_non_null(strstr(outcome.fault_text, "/bash"));
    outcome = run_alone(application, "while :; do sleep 99 & done");
    assert_string_equal(outcome.fault_text, "the program has more than 256 processes");
}

static void test_only_the_end_of_a_long_output_is_kept(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    struct node *node = start_guest(&f, f.hosts[0], "seq -f %0999g 5000; echo last");
    run_for(&f, 100 * SEC_NS);
    struct slice kept = node_output(node, ENV_STDOUT);
    assert_in_range(kept.len, 1 << 20, 2 << 20);
    assert_true(slice_eq_str(slice_from(kept, kept.len - 10), "5000\nlast\n"));
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_child_has_a_copy_of_the_memory),
        cmocka_unit_test(test_spawn_reports_errors_and_passes_descriptors_and_variables),
        cmocka_unit_test(test_signals_stop_kill_and_report_children),
        cmocka_unit_test(test_select_waits_for_a_pair_of_sockets),
        cmocka_unit_test(test_blocking_write_waits_until_all_is_written),
        cmocka_unit_test(test_processes_lock_parts_of_files_against_each_other),
        cmocka_unit_test(test_scripts_of_both_shells_run_in_virtual_time),
        cmocka_unit_test(test_timeout_keeps_fractions_of_a_second),
        cmocka_unit_test(test_crash_of_a_child_ends_only_that),
        cmocka_unit_test(test_python_has_threads_sockets_asyncio_and_children),
        cmocka_unit_test(test_sockets_keep_their_options_and_time_out),
        cmocka_unit_test(test_etcdctl_and_the_python_client_reach_an_etcd),
        cmocka_unit_test(test_application_ends_with_its_first_process),
        cmocka_unit_test(test_stop_reaches_all_processes_and_waits_for_them),
        cmocka_unit_test(test_pause_holds_all_processes),
        cmocka_unit_test(test_limits_name_the_program_of_the_child),
        cmocka_unit_test(test_only_the_end_of_a_long_output_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
