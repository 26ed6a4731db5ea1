/* Nothing of the real machine reaches a program, and the seed decides the rest. */
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "native_fixture.h"

static const struct setup first = {.seed = 1};

static void test_program_sees_a_fixed_machine(void **state)
{
    (void)state;
    struct outcome outcome = run_alone(first, "describe");
    assert_non_null(strstr(outcome.output, " 400\n"
                                           "core 0 0\n"
                                           "ids 100 1 1000 1000\n"
                                           "system one 6.1.0 8589934592 2\n"
                                           "limits 16384 8388608\n"
                                           "signals 0 0\n"
                                           "descriptor 3\n"
                                           "path none\n"));
    assert_non_null(strstr(outcome.output, " 1767225600"));
}

static bool have_same_line(const struct outcome *a, const struct outcome *b, const char *name)
{
    const char *line = strstr(a->output, name);
    return strncmp(line, strstr(b->output, name), strcspn(line, "\n") + 1) == 0;
}

static void test_seed_decides_random_bytes_and_clocks_but_no_address(void **state)
{
    (void)state;
    struct outcome a = run_alone(first, "describe");
    struct outcome again = run_alone(first, "describe");
    struct outcome b = run_alone((struct setup){.seed = 2}, "describe");
    assert_string_equal(a.output, again.output);
    assert_int_equal(a.hash, again.hash);
    assert_int_not_equal(a.hash, b.hash);
    assert_false(have_same_line(&a, &b, "at-random"));
    assert_false(have_same_line(&a, &b, "getrandom"));
    assert_false(have_same_line(&a, &b, "counter"));
    assert_true(have_same_line(&a, &b, "addresses"));
}

static void use_last_core(void)
{
    cpu_set_t cores;
    assert_int_equal(sched_getaffinity(0, sizeof(cores), &cores), 0);
    for (int i = 0; CPU_COUNT(&cores) > 1; i++) {
        CPU_CLR(i, &cores);
    }
    assert_int_equal(sched_setaffinity(0, sizeof(cores), &cores), 0);
}

static void ignore_and_block_signals(void)
{
    static const int ignored[] = {SIGINT, SIGSYS, SIGSEGV, SIGTRAP, SIGVTALRM, SIGCHLD};
    sigset_t all;
    for (size_t i = 0; i < sizeof(ignored) / sizeof(ignored[0]); i++) {
        assert_true(signal(ignored[i], SIG_IGN) != SIG_ERR);
    }
    sigfillset(&all);
    assert_int_equal(sigprocmask(SIG_SETMASK, &all, NULL), 0);
}

static void change_limits(void)
{
    struct rlimit stack;
    assert_int_equal(getrlimit(RLIMIT_STACK, &stack), 0);
    stack.rlim_cur = stack.rlim_max; /* without a limit, the kernel chooses other addresses */
    assert_int_equal(setrlimit(RLIMIT_STACK, &stack), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){64, 64}), 0);
}

static void change_folder_and_environment(void)
{
    assert_int_equal(chdir("/"), 0);
    assert_int_equal(setenv("LD_BIND_NOW", "1", 1), 0);
    assert_int_equal(setenv("TZ", "Asia/Tokyo", 1), 0);
    assert_true(open("/dev/null", O_RDONLY) >= 0);
    assert_int_equal(close(0), 0);
}

static void test_hash_is_the_same_in_other_circumstances(void **state)
{
    static void (*const changes[])(void) = {use_last_core, ignore_and_block_signals, change_limits,
                                            change_folder_and_environment};
    (void)state;
    uint64_t described = run_alone(first, "describe").hash;
    uint64_t waited = run_alone(first, "wait memory").hash;
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        int status;
        pid_t pid = fork();
        if (pid == 0) {
            setenv("CMOCKA_TEST_ABORT", "1", 1);
            changes[i]();
            _exit(run_alone(first, "describe").hash != described ||
                  run_alone(first, "wait memory").hash != waited);
        }
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_int_equal(status, 0);
    }
}

static void test_hash_is_the_same_where_reads_of_the_cpu_cannot_be_trapped(void **state)
{
    static const char *const commands[] = {"describe", "race", "look-up example.test"};
    (void)state;
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        assert_int_equal(
            run_alone((struct setup){.seed = 1, .options.real_cpuid = true}, commands[i]).hash,
            run_alone(first, commands[i]).hash);
    }
}

static void test_freed_pages_are_empty_at_once(void **state)
{
    (void)state;
    assert_passes("free-pages");
}

static void test_clock_leaves_no_address_of_the_stub_in_registers(void **state)
{
    (void)state;
    assert_passes("registers");
}

static void test_seeds_vary_the_order_of_threads(void **state)
{
    struct outcome outcomes[8];
    (void)state;
    for (size_t i = 0; i < 8; i++) {
        outcomes[i] = run_alone((struct setup){.seed = i}, "race");
        assert_int_equal(strlen(outcomes[i].output), 64);
        for (size_t k = 0; k < i; k++) {
            assert_string_not_equal(outcomes[i].output, outcomes[k].output);
        }
    }
}

static void test_divergence_changes_the_order_of_threads_from_its_time_on(void **state)
{
    struct fixture f;
    (void)state;
    struct outcome plain = run_alone(first, "race");
    fixture_init(&f, first);
    engine_diverge(world_engine(f.world), SEC_NS / 2, 1);
    struct node *node = start_guest(&f, f.hosts[0], "race");
    run_for(&f, 10 * SEC_NS);
    struct slice printed = node_output(node, ENV_STDOUT);
    assert_int_equal(printed.len, 64);
    assert_memory_equal(printed.ptr, plain.output, 32);
    assert_memory_not_equal(printed.ptr + 32, plain.output + 32, 32);
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_program_sees_a_fixed_machine),
        cmocka_unit_test(test_seed_decides_random_bytes_and_clocks_but_no_address),
        cmocka_unit_test(test_hash_is_the_same_in_other_circumstances),
        cmocka_unit_test(test_hash_is_the_same_where_reads_of_the_cpu_cannot_be_trapped),
        cmocka_unit_test(test_freed_pages_are_empty_at_once),
        cmocka_unit_test(test_clock_leaves_no_address_of_the_stub_in_registers),
        cmocka_unit_test(test_seeds_vary_the_order_of_threads),
        cmocka_unit_test(test_divergence_changes_the_order_of_threads_from_its_time_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
