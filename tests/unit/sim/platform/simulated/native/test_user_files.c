/* What an application sees of the real machine, and that its run does not depend on the rest. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fmt.h"
#include "native_fixture.h"

static const struct setup application = {.seed = 1, .is_application = true};
static char root[] = "/tmp/quorate-user-files-XXXXXX";

/* Runs a line of the shell on the real machine. */
static void really(const char *line)
{
    assert_int_equal(system(line), 0); // NOLINT(cert-env33-c): the lines are those of this file
}

/* Makes a new folder below `root` the working folder. */
static void enter(const char *folder)
{
    char line[PATH_MAX];
    assert_int_equal(chdir(root), 0);
    fmt(line, sizeof(line), "mkdir -p '%s'", folder);
    really(line);
    assert_int_equal(chdir(folder), 0);
}

static int make_root(void **state)
{
    (void)state;
    return mkdtemp(root) == NULL || setenv("PATH", "/usr/bin:/bin", 1) != 0;
}

static int remove_root(void **state)
{
    char line[PATH_MAX];
    (void)state;
    fmt(line, sizeof(line), "rm -r %s", root);
    really(line);
    return 0;
}

static void test_folder_and_its_parents_change_only_in_the_simulator(void **state)
{
    (void)state;
    enter("read/inner");
    really("echo here >a; echo above >../b; ln -s ../b link");
    assert_line_prints("cat a ../b link; test -L link && echo link; "
                       "for f in a new ../new /usr/new; do echo x >$f; done; "
                       "rm ../b && mv a c && mkdir d && chmod 0 c && echo * ../*",
                       "here\nabove\nabove\nlink\nc d link new ../inner ../new\n");
    really("test \"$(cat a) $(ls . .. | xargs)\" = 'here .: a link ..: b inner'");
}

static void test_home_and_tmp_are_on_the_simulated_disk(void **state)
{
    struct fixture f;
    (void)state;
    enter("disk");
    fixture_init(&f, application);
    start_guest(&f, f.hosts[0], "echo kept >~/file; mkdir /tmp/quorate-simulated-only");
    run_for(&f, SEC_NS);
    struct node *same = start_guest(&f, f.hosts[0], "cat /data/file; ls /tmp | grep quorate-[su]");
    struct node *other = start_guest(&f, f.hosts[1], "ls /data /sys");
    run_for(&f, SEC_NS);
    assert_printed(same, "kept\nquorate-simulated-only\n");
    assert_printed(other, "/data:\n\n/sys:\nclass\ndevices\n");
    assert_int_equal(access("/tmp/quorate-simulated-only", F_OK), -1);
    fixture_fini(&f);
}

static void test_file_in_tmp_is_seen_only_if_the_command_names_its_folder(void **state)
{
    char line[PATH_MAX];
    (void)state;
    enter("named");
    really("echo found >a; echo neighbour >b; mkdir ../unnamed; echo >../unnamed/c");
    fmt(line, sizeof(line), "cat %s/named/a; cd /tmp; cd %s; cat named/b; ls unnamed 2>&- || ls",
        root, root + strlen("/tmp/"));
    assert_line_prints(line, "found\nneighbour\nnamed\n");
}

static void test_scripts_name_their_interpreters(void **state)
{
    (void)state;
    enter("scripts");
    really("printf '#! /bin/echo two words \\n' >inner; printf '#!./inner\\n' >outer; "
           "echo 'echo plain' >plain; echo '#!./loop' >loop; chmod +x *; echo >text");
    assert_line_prints(
        "./outer last; ./plain; exec 2>/dev/null; ./text; echo $?; ./loop || echo no",
        "two words ./inner ./outer last\nplain\n126\nno\n");
}

static void test_program_that_is_not_found_exits_as_in_a_shell(void **state)
{
    const char *args[] = {"no-such-program"};
    struct fixture f;
    (void)state;
    fixture_init(&f, application);
    struct node *node = node_new(f.hosts[0], "application");
    assert_int_equal(
        native_start(node, f.program, &(struct node_start){.args = args, .arg_count = 1}), 0);
    run_for(&f, SEC_NS);
    assert_printed(node, "cannot run no-such-program: No such file or directory\n");
    assert_int_equal(node_exit_code(node), 127);
    fixture_fini(&f);
}

#define WORKER                                                                               \
    "echo 'import helper, json, random; print(helper.x, random.random())' >worker.py; "      \
    "echo 'x = hash(\"text\")' >helper.py; mkdir bin; echo 'echo tool' >bin/tool; chmod +x " \
    "bin/tool"

static struct outcome run_worker(uint64_t seed, const char *before)
{
    char folder[PATH_MAX];
    char path[2 * PATH_MAX];
    assert_non_null(getcwd(folder, sizeof(folder)));
    fmt(path, sizeof(path), "%s:%s/bin", before, folder);
    assert_int_equal(setenv("PATH", path, 1), 0);
    struct outcome outcome =
        run_alone((struct setup){.seed = seed, .is_application = true}, "tool; python3 worker.py");
    assert_int_equal(setenv("PATH", "/usr/bin:/bin", 1), 0);
    assert_int_equal(outcome.exit_code, 0);
    return outcome;
}

static void test_hash_is_equal_in_another_folder_with_other_files_and_environment(void **state)
{
    (void)state;
    enter("one");
    really(WORKER);
    struct outcome one = run_worker(1, "/usr/bin");
    assert_string_not_equal(run_worker(2, "/usr/bin").output, one.output);
    enter("a/much/deeper/other folder");
    really(WORKER "; touch -d 2001-01-01 *.py $(seq 200); python3 -m compileall . >output");
    assert_int_equal(setenv("PYTHONHASHSEED", "7", 1), 0);
    struct outcome other = run_worker(1, "/sbin:/nowhere:/bin");
    assert_string_equal(other.output, one.output);
    assert_int_equal(other.hash, one.hash);
}

static void test_python_finds_a_virtual_environment_and_the_packages_of_the_user(void **state)
{
    char home[PATH_MAX];
    (void)state;
    enter("python");
    assert_non_null(getcwd(home, sizeof(home)));
    assert_int_equal(setenv("HOME", home, 1), 0);
    really("d=$(python3 -m site --user-site); mkdir -p $d; echo 'print(1)' >$d/mine.py");
    assert_line_prints("python3 -m mine", "1\n");
    really("python3 -m venv --without-pip v; cd v/lib/*/site-packages; echo 'print(2)' >mine.py");
    assert_int_equal(setenv("PATH", "v/bin:/usr/bin", 1), 0);
    assert_line_prints("python3 -m mine", "2\n");
    assert_int_equal(setenv("PATH", "/usr/bin:/bin", 1), 0);
}

static void test_checksums_name_the_files_that_were_used(void **state)
{
    struct fixture f;
    struct buf lists[2];
    (void)state;
    enter("checksums");
    really("echo 1 >used; echo 1 >unused");
    fixture_init(&f, application);
    start_guest(&f, f.hosts[0], "cat used; /usr/bin/python3 -c 'import json'");
    run_for(&f, SEC_NS);
    for (size_t i = 0; i < 2; i++) {
        buf_init(&lists[i], mem_pool_mem(f.pool));
        native_applications_checksums(f.program, &lists[i]);
        really("echo 2 >used");
    }
    const char *list = buf_cstr(&lists[0]);
    assert_string_not_equal(buf_cstr(&lists[1]), list);
    assert_non_null(strstr(list, " ./used\n"));
    assert_non_null(strstr(list, " cat in PATH\n"));
    assert_null(strstr(list, "unused"));
    /* Python has taken its compiled module, although the source has another time here. */
    assert_non_null(strstr(list, "/json/__pycache__/decoder."));
    assert_null(strstr(list, "/json/decoder.py"));
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_folder_and_its_parents_change_only_in_the_simulator),
        cmocka_unit_test(test_home_and_tmp_are_on_the_simulated_disk),
        cmocka_unit_test(test_file_in_tmp_is_seen_only_if_the_command_names_its_folder),
        cmocka_unit_test(test_scripts_name_their_interpreters),
        cmocka_unit_test(test_program_that_is_not_found_exits_as_in_a_shell),
        cmocka_unit_test(test_hash_is_equal_in_another_folder_with_other_files_and_environment),
        cmocka_unit_test(test_python_finds_a_virtual_environment_and_the_packages_of_the_user),
        cmocka_unit_test(test_checksums_name_the_files_that_were_used),
    };
    return cmocka_run_group_tests(tests, make_root, remove_root);
}
