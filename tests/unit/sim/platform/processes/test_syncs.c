/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include "base/duration.h"
#include "base/fmt.h"
#include "child/child.h"
#include "syncs.h"
#include "workdir.h"

static struct mem_pool *pool;
static uv_loop_t loop;
static struct workdir workdir;
static struct durable durable;
static struct syncs syncs;
static struct child *child;
static struct buf output;

static void on_trapped(struct syncs *trapped)
{
    (void)trapped;
    child_kill(child);
}

static int set_up(void **state)
{
    (void)state;
    pool = mem_pool_new(UINT64_MAX, -1);
    buf_init(&output, mem_pool_mem(pool));
    durable = (struct durable){.mem = output.mem, .dir = workdir.path};
    syncs = (struct syncs){
        .mem = output.mem, .dir = workdir.path, .durable = &durable, .trapped = on_trapped};
    return workdir_init(&workdir) != 0 || uv_loop_init(&loop) != 0;
}

static int tear_down(void **state)
{
    (void)state;
    durable_clear(&durable);
    workdir_fini(&workdir);
    mem_pool_free(pool);
    return uv_loop_close(&loop);
}

static void on_output(void *data, struct slice text)
{
    buf_add_slice(data, text);
}

static void on_ended(void *data, int code, int64_t cpu_ns)
{
    (void)data;
    (void)code;
    (void)cpu_ns;
    syncs_detach(&syncs);
}

static void begin(const char *script)
{
    const char *const args[] = {"sh", "-c", script, NULL};
    const struct child_options options = {.args = args,
                                          .dir = workdir.path,
                                          .prepare = syncs_intercept,
                                          .output = on_output,
                                          .ended = on_ended,
                                          .data = &output};
    buf_clear(&output);
    assert_int_equal(child_start(&loop, &options, &child), 0);
    syncs_attach(&syncs, &loop, child_take_descriptor(child));
}

static const char *shell(const char *script)
{
    begin(script);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(syncs.err, 0);
    return buf_cstr(&output);
}

static const char *after_power_failure(const char *script)
{
    assert_int_equal(durable_restore(&durable), 0);
    return shell(script);
}

static void test_a_power_failure_keeps_exactly_what_was_synced(void **state)
{
    (void)state;
    shell("echo 1 >appended; sync appended; echo 2 >>appended;"
          "echo 3 >overwritten; sync -d overwritten; echo 4 >overwritten;"
          "echo 5 >never; sync .;"
          "echo 6 >old; sync old; mv old renamed;"
          "echo 7 >replaced; sync replaced; rm replaced; echo 8 >replaced");
    assert_string_equal(after_power_failure("grep . *"), "appended:1\noverwritten:3\nrenamed:6\n");
}

static void test_a_preallocated_file_keeps_its_size_and_loses_later_bytes(void **state)
{
    (void)state;
    shell("echo 1 >log; truncate -s 1M log; sync log;"
          "echo 2 | dd of=log bs=1k seek=100 conv=notrunc");
    assert_string_equal(after_power_failure("wc -c <log; tr -d '\\0' <log"), "1048576\n1\n");
}

static void test_a_failed_sync_makes_nothing_durable(void **state)
{
    (void)state;
    syncs_fault_add(&syncs, &(struct disk_fault){.kind = DISK_FAULT_FAIL, .file = "b", .count = 1});
    assert_string_equal(shell("for f in a b1 b2; do echo x >$f; sync $f 2>&-; echo $?; done"),
                        "0\n1\n0\n");
    assert_string_equal(after_power_failure("grep . *"), "a:x\nb2:x\n");
}

static void test_a_stalled_sync_waits_while_others_are_answered(void **state)
{
    (void)state;
    uint32_t stall =
        syncs_fault_add(&syncs, &(struct disk_fault){.kind = DISK_FAULT_STALL, .file = "a"});
    begin("touch a b; (sync a; echo a) & sync b; echo b; wait");
    while (output.len == 0 || syncs.calls.count == 0) {
        assert_int_not_equal(uv_run(&loop, UV_RUN_ONCE), 0);
    }
    assert_string_equal(buf_cstr(&output), "b\n");
    syncs_fault_end(&syncs, stall);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_string_equal(buf_cstr(&output), "b\na\n");
}

static void test_a_slow_sync_takes_at_least_its_time(void **state)
{
    const struct disk_fault slow = {
        .kind = DISK_FAULT_SLOW, .low_ns = 100 * MS_NS, .high_ns = 100 * MS_NS};
    uint64_t began_ns = uv_hrtime();
    (void)state;
    syncs_fault_add(&syncs, &slow);
    shell("sync . .");
    assert_true(uv_hrtime() - began_ns >= 200 * MS_NS);
}

static void test_a_process_is_killed_at_the_nth_sync_of_a_file(void **state)
{
    (void)state;
    syncs_trap(&syncs, 3, "db");
    assert_string_equal(shell("for n in 1 2 3 4; do echo $n >db; sync . db; echo $n; done"),
                        "1\n2\n");
    assert_string_equal(after_power_failure("cat db"), "2\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_power_failure_keeps_exactly_what_was_synced, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            test_a_preallocated_file_keeps_its_size_and_loses_later_bytes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_failed_sync_makes_nothing_durable, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_stalled_sync_waits_while_others_are_answered, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_slow_sync_takes_at_least_its_time, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_process_is_killed_at_the_nth_sync_of_a_file, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
