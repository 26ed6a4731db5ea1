/* An unmodified program gets Linux's results, sees nothing of the real machine except libraries,
 * and writes nothing to it. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fmt.h"
#include "guest.h"

#define ABSENT "stat: No such file or directory\n"
#define TIMES  " times 1700000000 1700000000 1700000000.0\n"
#define LIBC   LIBRARIES "/libc.so.6"

/* Runs a shell command in the directory, and returns its output. */
static const char *shell(const char *dir, const char *command)
{
    static char output[16384];
    char line[8192];
    fmt(line, sizeof(line), "cd '%s' && %s", dir, command);
    FILE *pipe = popen(line, "r"); /* NOLINT(cert-env33-c) */
    output[fread(output, 1, sizeof(output) - 1, pipe)] = '\0';
    assert_int_equal(pclose(pipe), 0);
    return output;
}

static void test_calls_have_the_results_of_linux(void **state)
{
    char dir[] = "/tmp/quorate-files-XXXXXX";
    struct guest guest = guest_new(GUEST_CALLS, 1);
    (void)state;
    const char *real = shell(mkdtemp(dir), "'" GUEST_CALLS "' && rm -r ./*");
    assert_int_equal(rmdir(dir), 0);
    assert_string_equal(guest_run(&guest, ""), real);
    guest_free(&guest);
}

static void test_status_has_no_real_times_owners_or_inodes(void **state)
{
    /* The simulated wall clock begins with the year 2026. */
    const char *own = guest_run(*state, "mkdir dir, create dir/file, stat dir, stat dir/file");
    assert_non_null(
        strstr(own, "device 1 inode 2 links 2 mode 40700 owner 1000:1000 times 1767225600 "));
    assert_non_null(
        strstr(own, "device 1 inode 3 links 1 mode 100600 owner 1000:1000 times 1767225600 "));
    /* The dynamic linker has seen a few directories and the library before. */
    const char *status = guest_run(*state, "stat " LIBC);
    assert_in_range(strtol(status + strlen("device 2 inode "), NULL, 10), 1, 70);
    assert_string_equal(strstr(status, " links"), " links 1 mode 100555 owner 0:0" TIMES);
}

static void test_directories_of_the_real_machine_are_sorted(void **state)
{
    assert_string_equal(guest_run(*state, "create b, create c, create a, list /, readdir /dev"),
                        ". .. a b c \n. .. full null random urandom zero \n");
    struct slice names = slice_str(guest_run(*state, "readdir " LIBRARIES) + 5);
    assert_true(names.len > 1000);
    for (struct slice last = slice_cut(&names, ' '); names.len > 1;) {
        struct slice next = slice_cut(&names, ' ');
        assert_true(slice_cmp(last, next) < 0);
        last = next;
    }
}

static void test_files_that_describe_the_machine_are_absent_or_fixed(void **state)
{
    assert_string_equal(
        guest_run(*state, "stat /proc/cmdline, stat /proc/self/cgroup, stat /sys/kernel, "
                          "stat /etc/localtime, stat /etc/ld.so.cache, stat /usr/share, "
                          "stat /tmp, stat /usr/lib/../.." GUEST_CALLS ", stat " GUEST_STEPS),
        ABSENT ABSENT ABSENT ABSENT ABSENT ABSENT ABSENT ABSENT ABSENT);
    assert_string_equal(guest_run(*state, "list /etc, open /etc/hosts, read 99, "
                                          "link /proc/self/exe, cwd, link /lib"),
                        ". .. group hosts nsswitch.conf passwd resolv.conf \n"
                        "127.0.0.1 localhost_\n/usr/bin/guest\n/\nlink: Invalid argument\n");
}

static uint64_t hash_of(const char *program, uint64_t seed, char *output, size_t size)
{
    struct guest guest = guest_new(program, seed);
    fmt(output, size, "%s",
        guest_run(&guest, "open /dev/urandom, read 64, create file, fill a, map, sectors, "
                          "link /proc/self/exe, stat " LIBC));
    uint64_t hash = world_engine(guest.world)->hash;
    guest_free(&guest);
    return hash;
}

static void test_a_fresh_copy_of_the_program_gives_the_same_run(void **state)
{
    char dir[] = "/tmp/quorate-files-XXXXXX";
    char copy[64];
    char outputs[3][512];
    (void)state;
    (void)shell(mkdtemp(dir), "cp '" GUEST_STEPS "' other && chmod 500 other && touch -d @1 other");
    fmt(copy, sizeof(copy), "%s/other", dir);
    uint64_t first = hash_of(GUEST_STEPS, 1, outputs[0], sizeof(outputs[0]));
    int more_descriptors = dup(0); /* moves the real descriptors of the supervisor */
    assert_int_equal(hash_of(copy, 1, outputs[1], sizeof(outputs[1])), first);
    assert_string_equal(outputs[0], outputs[1]);
    assert_int_not_equal(hash_of(copy, 2, outputs[2], sizeof(outputs[2])), first);
    assert_memory_not_equal(outputs[0], outputs[2], 64);
    assert_int_equal(close(more_descriptors) | unlink(copy) | rmdir(dir), 0);
}

static void test_nothing_is_written_to_the_real_machine(void **state)
{
    char dir[] = "/tmp/quorate-files-XXXXXX";
    char steps[512];
    assert_non_null(mkdtemp(dir));
    fmt(steps, sizeof(steps),
        "create %s/file, mkdir /tmp, mkdir %s, create /usr/lib/../..%s/file, write text, sync, "
        "list %s",
        dir, dir, dir, dir);
    assert_string_equal(guest_run(*state, steps),
                        "create: No such file or directory\n. .. file \n");
    (void)shell(dir, "touch real");
    fmt(steps, sizeof(steps), "unlink %s/real, chmod %s/real", dir, dir);
    assert_string_equal(guest_run(*state, steps),
                        "unlink: No such file or directory\nchmod: No such file or directory\n");
    assert_string_equal(shell(dir, "ls && rm real"), "real\n");
    assert_int_equal(rmdir(dir), 0);
}

/* On a real machine these paths have no directory, so a failure of the test changes nothing. */
static void test_directories_that_are_not_on_the_disk_are_read_only(void **state)
{
    assert_string_equal(guest_run(*state, "create /usr/lib/absent/file, mkdir /usr/lib/absent/dir, "
                                          "create file, rename /etc/absent/file"),
                        "create: Read-only file system\nmkdir: Read-only file system\n"
                        "rename: Read-only file system\n");
}

static void test_a_writable_shared_mapping_is_named_as_missing(void **state)
{
    struct guest *guest = *state;
    guest_start(guest, "create file, fill a, map-writable");
    (void)guest_wait(guest, SEC_NS);
    assert_int_equal(node_fault(guest->node), NODE_UNSUPPORTED);
    assert_non_null(strstr(node_fault_text(guest->node), "a shared mapping"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_calls_have_the_results_of_linux),
        CASE(test_status_has_no_real_times_owners_or_inodes),
        CASE(test_directories_of_the_real_machine_are_sorted),
        CASE(test_files_that_describe_the_machine_are_absent_or_fixed),
        cmocka_unit_test(test_a_fresh_copy_of_the_program_gives_the_same_run),
        CASE(test_nothing_is_written_to_the_real_machine),
        CASE(test_directories_that_are_not_on_the_disk_are_read_only),
        CASE(test_a_writable_shared_mapping_is_named_as_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
