/* The system calls of an application act as on Linux, or end the run with their name. */
#include <stdio.h>
#include <stdlib.h>

#include "disk/fault.h"
#include "instructions.h"
#include "native_fixture.h"

#define ONLY "cd; SIMULATED=1 " CALLS " "

static const struct setup application = {.seed = 1, .is_application = true};

static struct slice output_on_linux(void)
{
    static char output[1 << 16];
    /* A copy runs, because root becomes the user nobody, who may be unable to reach the build. */
    const char *line = "d=$(mktemp -d) && cd $d && ulimit -c 0 && install " CALLS " . && "
                       "./$(basename " CALLS ") && rm -rf $d";
    FILE *pipe = popen(line, "r"); // NOLINT(cert-env33-c): the line is fixed
    size_t len = fread(output, 1, sizeof(output) - 1, pipe);
    assert_int_equal(pclose(pipe), 0);
    assert_null(strstr(output, ": FAILED"));
    assert_in_range(len, 5000, sizeof(output) - 2);
    return slice_of(output, len);
}

static void test_cases_print_what_they_print_on_linux(void **state)
{
    const struct slice on_linux = output_on_linux();
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct fixture f;
        int differences = 0;
        fixture_init(&f, (struct setup){.seed = seed, .is_application = true});
        struct node *node = start_guest(&f, f.hosts[0], "cd; " CALLS);
        run_for(&f, 600 * SEC_NS);
        assert_string_equal(node_fault_text(node), "");
        for (struct slice real = on_linux, own = node_output(node, ENV_STDOUT);
             real.len + own.len > 0 && differences < 10;) {
            struct slice wanted = slice_cut(&real, '\n');
            struct slice got = slice_cut(&own, '\n');
            if (!slice_eq(wanted, got)) {
                print_error("Linux:     %.*s\nsimulator: %.*s\n", (int)wanted.len,
                            (const char *)wanted.ptr, (int)got.len, (const char *)got.ptr);
                differences++;
            }
        }
        assert_int_equal(differences, 0);
        fixture_fini(&f);
    }
}

static void test_harmless_differences_are_as_listed(void **state)
{
    (void)state;
    assert_line_prints(ONLY "differences", "");
}

static void assert_given_up(const char *line, const char *text)
{
    struct outcome outcome = run_alone(application, line);
    assert_int_equal(outcome.fault, NODE_UNSUPPORTED);
    assert_non_null(strstr(outcome.fault_text, text));
}

static void test_missing_flags_and_options_are_named(void **state)
{
    (void)state;
    assert_given_up(ONLY "socket_option", "recvmsg (with the option 29 of SOL_SOCKET)");
    assert_given_up(ONLY "urgent", "sendto (with MSG_OOB)");
    assert_given_up(ONLY "seal", "fcntl (for seals)");
}

/* Starts a server, and returns a client that has run for 0.9 s before their links are cut. */
static struct node *start_and_cut(struct fixture *f, const char *line, struct node **server)
{
    fixture_init(f, application);
    *server = start_guest(f, f->hosts[1], ONLY "serve");
    run_for(f, SEC_NS);
    struct node *client = start_guest(f, f->hosts[0], line);
    run_for(f, 900 * MS_NS);
    net_fault_add(world_net(f->world), "cut", 0, 0, &(struct net_fault){.blocked = true});
    return client;
}

static void test_timers_of_tcp_end_connections_only_in_a_long_cut(void **state)
{
    struct fixture f;
    struct node *server;
    (void)state;
    struct node *client = start_and_cut(&f, ONLY "timeouts", &server);
    run_for(&f, 1000 * SEC_NS);
    assert_printed(client, "ETIMEDOUT after 7 s\nETIMEDOUT after 16 s\nETIMEDOUT after 40 s\n"
                           "ETIMEDOUT after 127 s\nETIMEDOUT after 924 s\n");
    fixture_fini(&f);
    client = start_and_cut(&f, ONLY "timeouts", &server);
    run_for(&f, 7 * SEC_NS);
    net_heal(world_net(f.world), "cut");
    run_for(&f, 1000 * SEC_NS);
    assert_printed(client, "done after 6 s\n");
    fixture_fini(&f);
}

static void test_datagrams_arrive_are_lost_and_are_refused(void **state)
{
    struct fixture f;
    struct node *server;
    (void)state;
    struct node *client = start_and_cut(&f, ONLY "ping", &server);
    run_for(&f, 500 * MS_NS);
    net_heal(world_net(f.world), "cut");
    run_for(&f, 400 * MS_NS);
    node_crash(server);
    run_for(&f, 5 * SEC_NS);
    assert_printed(client, "echo = 4\necho = EAGAIN\necho = ECONNREFUSED\n");
    fixture_fini(&f);
}

static void test_application_gets_its_datagrams_while_an_older_tool_runs(void **state)
{
    const char *args[] = {"guest", "await-signal", "15"};
    char why[256];
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    struct native_program *program = native_program_open(
        mem_pool_mem(f.pool), GUEST, &(struct native_options){0}, why, sizeof(why));
    struct node *tool = node_new(f.hosts[1], "tool");
    const struct node_start start = {.args = args, .arg_count = 3};
    assert_int_equal(native_start(tool, program, &start), 0);
    run_for(&f, SEC_NS);
    (void)start_guest(&f, f.hosts[1], ONLY "serve");
    run_for(&f, SEC_NS);
    struct node *client = start_guest(&f, f.hosts[0], ONLY "ping");
    run_for(&f, 1500 * MS_NS);
    assert_int_equal(node_state(tool), NODE_RUNNING);
    node_crash(tool);
    run_for(&f, 5 * SEC_NS);
    assert_printed(client, "echo = 4\necho = 4\necho = 4\n");
    world_free(f.world);
    native_program_free(program);
    native_program_free(f.program);
    mem_pool_free(f.pool);
}

static void test_bytes_stay_unacknowledged_in_a_cut(void **state)
{
    struct fixture f;
    struct node *server;
    (void)state;
    struct node *client = start_and_cut(&f, ONLY "unacknowledged", &server);
    run_for(&f, 5 * SEC_NS);
    assert_printed(client, "count = 0\ncount = 3\n");
    fixture_fini(&f);
}

static void assert_port(struct fixture *f, const char *text)
{
    static int starts;
    char line[sizeof(ONLY) + 32]; /* which is also the name of the node */
    (void)snprintf(line, sizeof(line), ": %d; %s", starts++, ONLY "take_port");
    struct node *node = start_guest(f, f->hosts[1], line);
    run_for(f, 31 * SEC_NS);
    assert_printed(node, text);
}

static void test_port_is_free_after_a_minute_or_a_power_failure(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    assert_port(&f, "");
    assert_port(&f, "bind = EADDRINUSE\n");
    assert_port(&f, "");
    host_power_off(f.hosts[1]);
    host_power_on(f.hosts[1]);
    assert_port(&f, "");
    fixture_fini(&f);
}

static void test_other_host_reaches_the_most_specific_listener(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    struct node *server = start_guest(&f, f.hosts[1], ONLY "share_port");
    run_for(&f, SEC_NS);
    struct node *client = start_guest(&f, f.hosts[0], ONLY "dial_twice");
    run_for(&f, 5 * SEC_NS);
    assert_printed(server, "own address, then wildcard\n");
    assert_printed(client, "");
    fixture_fini(&f);
}

static void assert_after_jump(int64_t jump_ns, const char *text)
{
    struct fixture f;
    fixture_init(&f, application);
    struct node *node = start_guest(&f, f.hosts[0], ONLY "deadlines");
    run_for(&f, SEC_NS);
    host_wall_jump(f.hosts[0], jump_ns);
    run_for(&f, 60 * SEC_NS);
    assert_printed(node, text);
    fixture_fini(&f);
}

#define FOUR(line) line line line line

static void test_absolute_waits_follow_the_wall_clock(void **state)
{
    (void)state;
    assert_after_jump(-30 * SEC_NS, "done after 10 s\n" FOUR("done after 40 s\n"));
    assert_after_jump(30 * SEC_NS, FOUR("done after 1 s\n") "done after 10 s\n");
}

static void test_unsynced_stores_survive_a_crash_but_no_power_failure(void **state)
{
    (void)state;
    for (int loses_power = 0; loses_power < 2; loses_power++) {
        struct fixture f;
        fixture_init(&f, application);
        struct node *node = start_guest(&f, f.hosts[0], ONLY "stores");
        run_for(&f, SEC_NS);
        if (loses_power) {
            host_power_off(f.hosts[0]);
            host_power_on(f.hosts[0]);
        } else {
            node_crash(node);
        }
        node = start_guest(&f, f.hosts[0], "cd; cat file; stat -c %a file; ls /dev/shm");
        run_for(&f, SEC_NS);
        assert_printed(node, loses_power ? "AAA old\n644\n" : "AAA BBB\n644\nmemory\n");
        fixture_fini(&f);
    }
}

static void test_faults_of_the_disk_hit_sync_and_fallocate(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    struct disk *disk = host_disk(f.hosts[0]);
    disk_options(disk)->capacity = 1 << 20;
    disk_options(disk)->drop_ppm = 1000000;
    disk_options(disk)->tear_ppm = 0;
    disk_fault_add(disk,
                   &(struct disk_fault){.kind = DISK_FAULT_FALSE_SYNC, .file = "lost", .count = 9});
    start_guest(&f, f.hosts[0], "cd; echo a >kept; echo b >lost; sync");
    run_for(&f, SEC_NS);
    host_power_off(f.hosts[0]);
    host_power_on(f.hosts[0]);
    struct node *node = start_guest(
        &f, f.hosts[0],
        "cd; cat kept lost; for n in 9K 9M; do fallocate -nl $n kept 2>/dev/null; echo $?; done");
    run_for(&f, SEC_NS);
    assert_printed(node, "a\n0\n1\n");
    fixture_fini(&f);
}

static void test_a_wait_keeps_its_file_and_costs_no_cpu_time(void **state)
{
    (void)state;
    assert_line_prints(ONLY "waits", "read of a closed descriptor = 1\nseconds of CPU time = 0\n");
}

static void test_script_on_the_simulated_disk_runs(void **state)
{
    (void)state;
    assert_line_prints("cd; echo '#!/bin/echo' >s; ./s 2>&-; echo $?; chmod +x s; ./s",
                       "126\n./s\n");
}

static void test_binary_on_the_simulated_disk_runs_as_it_is_now(void **state)
{
    (void)state;
    assert_line_prints(
        "cd; cat /bin/echo >x; chmod +x x; ./x one; cat /bin/readlink >x; ./x /proc/self/exe; "
        "chmod -x x; ./x 2>&-; echo $?",
        "one\n/data/x\n126\n");
}

/* Returns how many files and mappings of this process are copies of binaries. */
static int count_copies(void)
{
    char line[64] = "";
    // NOLINTNEXTLINE(cert-env33-c): the line is fixed
    FILE *pipe =
        popen("{ cat /proc/$PPID/maps; ls -l /proc/$PPID/fd; } | grep -c quorate-code", "r");
    assert_non_null(fgets(line, sizeof(line), pipe));
    (void)pclose(pipe);
    return (int)strtol(line, NULL, 10);
}

static void test_binaries_of_the_simulated_disk_are_freed_with_the_run(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    (void)start_guest(&f, f.hosts[0], "cd; cp /bin/true x; ./x");
    run_for(&f, SEC_NS);
    assert_int_not_equal(count_copies(), 0);
    fixture_fini(&f);
    assert_int_equal(count_copies(), 0);
}

static void assert_draws_from_the_seed(const char *line)
{
    const struct outcome first = run_alone(application, line);
    assert_int_equal(first.output[0], '2');
    assert_line_prints(line, first.output);
    assert_string_not_equal(
        run_alone((struct setup){.seed = 2, .is_application = true}, line).output, first.output);
}

static void test_random_instructions_draw_from_the_seed(void **state)
{
    (void)state;
    assert_draws_from_the_seed(ONLY "random");
}

static void test_random_instructions_on_the_simulated_disk_draw_from_the_seed(void **state)
{
    (void)state;
    assert_draws_from_the_seed("cd; cp " CALLS " calls; SIMULATED=1 ./calls random");
    assert_draws_from_the_seed("cd; cp " GUEST_LIBRARY " x.so; LD_PRELOAD=./x.so /bin/true");
}

static void test_random_instructions_draw_from_the_seed_without_an_index_of_frames(void **state)
{
    (void)state;
    assert_draws_from_the_seed("LD_PRELOAD=" UNINDEXED_LIBRARY " /bin/true");
}

static void test_instructions_show_the_simulated_core(void **state)
{
    (void)state;
    assert_line_prints(ONLY "core", CORES_SHOWN);
}

static void test_newer_calls_and_sys_work(void **state)
{
    (void)state;
    assert_line_prints(ONLY "newer_calls", "unregistered = EPERM\nbarrier = 0\nattributes = 0\n"
                                           "seconds = 2\n0-1\n");
}

static void test_clone3_starts_a_process(void **state)
{
    (void)state;
    assert_line_prints(ONLY "clone3", "short = EINVAL\nunknown field = E2BIG\nstack = EINVAL\n"
                                      "handler of the child = 0\nstatus = 768\npidfd = ENOSYS\n");
}

static void test_openat2_confines_paths(void **state)
{
    (void)state;
    assert_line_prints(ONLY "openat2", "up ok EXDEV in ok\nabsolute ok EXDEV in ELOOP\n"
                                       "link in in in ELOOP\nsub/../file in in in in\n"
                                       "mode = EINVAL\nmagic link = ELOOP\nmount = EXDEV\n");
}

static void test_a_signal_aborts_a_restartable_sequence(void **state)
{
    (void)state;
    assert_line_prints(ONLY "rseq", "again = EBUSY\ncore = 1\nundisturbed = 0\naborted = 1\n");
}

static void test_store_to_a_hole_on_a_full_disk_raises_sigbus(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    disk_options(host_disk(f.hosts[0]))->capacity = 1 << 20;
    struct node *node = start_guest(&f, f.hosts[0], ONLY "full_disk");
    run_for(&f, 5 * SEC_NS);
    assert_printed(node, "stored before = 0\nhole = 7\nread into a hole = EFAULT\n"
                         "after mprotect = 7\nnew mapping = 7\nwith space = 0\n");
    fixture_fini(&f);
}

static void test_run_and_shared_memory_are_mounts_of_their_own(void **state)
{
    (void)state;
    assert_line_prints("cd; stat -c %d . /dev/shm /run | sort -u | wc -l; stat -fc %T /run; "
                       "grep -c tmpfs /proc/mounts",
                       "3\ntmpfs\n2\n");
}

static void test_files_behave_as_on_ext4(void **state)
{
    (void)state;
    assert_line_prints(ONLY "ranges", "bcde 4\nbcd_e 3\nb_d_e 1\n24 0 8192\nb_d___ 1\n"
                                      "without KEEP_SIZE = EOPNOTSUPP\n");
    assert_line_prints(ONLY "direct", "aligned = 4096\nlength = EINVAL\noffset = EINVAL\n"
                                      "address = EINVAL\ntail = 100\nend = 0\n");
    assert_line_prints(ONLY "order", "is shuffled = 1\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cases_print_what_they_print_on_linux),
        cmocka_unit_test(test_harmless_differences_are_as_listed),
        cmocka_unit_test(test_missing_flags_and_options_are_named),
        cmocka_unit_test(test_timers_of_tcp_end_connections_only_in_a_long_cut),
        cmocka_unit_test(test_datagrams_arrive_are_lost_and_are_refused),
        cmocka_unit_test(test_application_gets_its_datagrams_while_an_older_tool_runs),
        cmocka_unit_test(test_bytes_stay_unacknowledged_in_a_cut),
        cmocka_unit_test(test_port_is_free_after_a_minute_or_a_power_failure),
        cmocka_unit_test(test_other_host_reaches_the_most_specific_listener),
        cmocka_unit_test(test_absolute_waits_follow_the_wall_clock),
        cmocka_unit_test(test_unsynced_stores_survive_a_crash_but_no_power_failure),
        cmocka_unit_test(test_faults_of_the_disk_hit_sync_and_fallocate),
        cmocka_unit_test(test_a_wait_keeps_its_file_and_costs_no_cpu_time),
        cmocka_unit_test(test_script_on_the_simulated_disk_runs),
        cmocka_unit_test(test_binary_on_the_simulated_disk_runs_as_it_is_now),
        cmocka_unit_test(test_binaries_of_the_simulated_disk_are_freed_with_the_run),
        cmocka_unit_test(test_random_instructions_draw_from_the_seed),
        cmocka_unit_test(test_random_instructions_on_the_simulated_disk_draw_from_the_seed),
        cmocka_unit_test(test_random_instructions_draw_from_the_seed_without_an_index_of_frames),
        cmocka_unit_test(test_instructions_show_the_simulated_core),
        cmocka_unit_test(test_newer_calls_and_sys_work),
        cmocka_unit_test(test_clone3_starts_a_process),
        cmocka_unit_test(test_openat2_confines_paths),
        cmocka_unit_test(test_a_signal_aborts_a_restartable_sequence),
        cmocka_unit_test(test_store_to_a_hole_on_a_full_disk_raises_sigbus),
        cmocka_unit_test(test_run_and_shared_memory_are_mounts_of_their_own),
        cmocka_unit_test(test_files_behave_as_on_ext4),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
