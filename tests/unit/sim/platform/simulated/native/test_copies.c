/* An application changes what it can read, in the user's directories or in a root directory of its
 * own, and the real files stay as they are. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/fmt.h"
#include "disk/disk.h"
#include "native_fixture.h"

#define TEXT_MAX 8192
#define SNAPSHOT "find . -printf '%p %y %m %s %T@ %l\\n' -type f -exec cksum {} + | sort | cksum"
/* Its loader and libraries lie where the real machine has none, and links lead there. */
#define MAKE_ROOT                                                                 \
    "mkdir -p root/bin root/etc root/app root/own root/tmp; cd root; "            \
    "for p in sh cat ls rm mv; do cp /bin/$p bin; done; cp " CALLS " bin/calls; " \
    "for f in $(ldd bin/* | grep -o '\\s/[^ ]*' | sort -u); do "                  \
    "cp $f own; mkdir -p .${f%/*}; ln -s /own/${f##*/} .$f; done; "               \
    "echo image >etc/name; echo wrong >etc/hosts; echo old >app/data; echo shipped >tmp/shipped"

static char scratch[] = "/tmp/quorate-copies-XXXXXX";

/* Runs a line of the shell on the real machine, and returns its output until the next call. */
static const char *really(const char *line)
{
    static char output[TEXT_MAX];
    FILE *pipe = popen(line, "r"); // NOLINT(cert-env33-c): the lines are those of this file
    output[fread(output, 1, sizeof(output) - 1, pipe)] = '\0';
    assert_int_equal(pclose(pipe), 0);
    return output;
}

static int make_scratch(void **state)
{
    (void)state;
    return mkdtemp(scratch) == NULL || setenv("PATH", "/usr/bin:/bin", 1) != 0;
}

static int remove_scratch(void **state)
{
    char line[PATH_MAX];
    (void)state;
    fmt(line, sizeof(line), "rm -rf %s", scratch);
    really(line);
    return 0;
}

struct machines {
    struct fixture f;
    const char *root; /* NULL: the applications see the user's files */
    const char *directory;
    char before[64];
};

/* Makes a new working directory, fills it by the line, and starts a world. */
static void begin(struct machines *m, const char *line)
{
    char folder[PATH_MAX];
    fmt(folder, sizeof(folder), "%s/XXXXXX", scratch);
    assert_int_equal(chdir(mkdtemp(folder)), 0);
    really(line);
    *m = (struct machines){0};
    fmt(m->before, sizeof(m->before), "%s", really(SNAPSHOT));
    fixture_init(&m->f, (struct setup){.seed = 1, .is_application = true});
}

static void end(struct machines *m)
{
    fixture_fini(&m->f);
    assert_string_equal(really(SNAPSHOT), m->before);
}

static struct node *run(struct machines *m, size_t host, const char *line)
{
    struct node *node = start_guest(&m->f, m->f.hosts[host], line);
    if (m->root != NULL) {
        native_set_root(node, m->root, m->directory);
    }
    run_for(&m->f, SEC_NS);
    return node;
}

static void test_calls_on_existing_files_act_as_on_linux(void **state)
{
    struct machines m;
    char printed[2][TEXT_MAX];
    (void)state;
    begin(&m, MAKE_ROOT "; mkdir tree; cd tree; SIMULATED=1 " CALLS " make_tree");
    for (size_t host = 0; host < 2; host++) {
        const char *line = host == 0 ? "cd root/tree; SIMULATED=1 ../bin/calls change_tree"
                                     : "cd /tree; SIMULATED=1 calls change_tree";
        m.root = host == 0 ? NULL : "root";
        const struct slice output = node_output(run(&m, host, line), ENV_STDOUT);
        fmt(printed[host], TEXT_MAX, "%.*s", (int)output.len, (const char *)output.ptr);
    }
    end(&m);
    const char *on_linux = really("cd root/tree; SIMULATED=1 " CALLS " change_tree");
    assert_non_null(strstr(on_linux, "opened before: new\n"));
    assert_string_equal(printed[0], on_linux);
    assert_string_equal(printed[1], on_linux);
}

static void test_copies_stay_on_their_machine_until_it_is_wiped(void **state)
{
    struct machines m;
    (void)state;
    begin(&m, "mkdir d; echo a >a; echo b >d/b; echo c >c");
    assert_printed(
        run(&m, 0, "echo x >a; mv d e; rm c; echo y >/etc/app.conf; echo z >>/etc/hosts"), "");
    const char *changed = "a\ne\nx\nb\ny\n127.0.0.1 localhost\nz\n";
    struct disk *disk = host_disk(m.f.hosts[0]);
    assert_printed(run(&m, 0, "ls; cat a e/b /etc/app.conf /etc/hosts"), changed);
    assert_printed(run(&m, 1, "ls; cat a"), "a\nc\nd\na\n");
    struct disk_image *image = disk_save(disk);
    disk_wipe(disk);
    assert_printed(run(&m, 0, "ls; cat a d/b"), "a\nc\nd\na\nb\n");
    disk_load(disk, image);
    disk_image_free(image);
    assert_printed(run(&m, 0, "ls; cat ./a e/b /etc/app.conf /etc/hosts"), changed);
    end(&m);
}

static void test_power_failure_undoes_unsynced_changes(void **state)
{
    struct machines m;
    (void)state;
    begin(&m, "mkdir d; for f in a b c d/d e f; do echo $f >$f; done");
    disk_options(host_disk(m.f.hosts[0]))->drop_ppm = 1000000;
    disk_options(host_disk(m.f.hosts[0]))->name_drop_ppm = 1000000;
    assert_printed(run(&m, 0, "echo kept >a; rm b; sync; echo lost >>c; mv d x; rm e; mv a f"), "");
    host_power_off(m.f.hosts[0]);
    host_power_on(m.f.hosts[0]);
    assert_printed(run(&m, 0, "echo *; echo more >>e; cat a c d/d e f"),
                   "a c d e f\nkept\nc\nd/d\ne\nmore\nf\n");
    end(&m);
}

static void test_copy_needs_space_and_removal_does_not(void **state)
{
    struct machines m;
    (void)state;
    begin(&m, "seq 300000 >large; cp large other; echo a >small");
    disk_options(host_disk(m.f.hosts[0]))->capacity = 1 << 20;
    assert_printed(run(&m, 0, "echo b >>small; tee -a large </dev/null; tail -1 large; rm *; ls"),
                   "tee: large: No space left on device\n300000\n");
    end(&m);
}

static void test_each_path_of_a_file_leads_to_its_copy(void **state)
{
    struct machines m;
    char folder[PATH_MAX];
    char line[2 * PATH_MAX];
    (void)state;
    begin(&m, "echo a >a; ln -s $PWD/a absolute");
    fmt(line, sizeof(line),
        "echo b >>absolute; echo c >>%s/a; cat a; printf '#!/bin/sh\\necho changed' >/usr/bin/tac; "
        "tac; /bin/tac; printf x >>/bin/echo; /usr/bin/echo appended",
        getcwd(folder, sizeof(folder)));
    assert_printed(run(&m, 0, line), "a\nb\nc\nchanged\nchanged\nappended\n");
    end(&m);
}

static void test_root_supplies_everything_but_the_kernel_and_the_network(void **state)
{
    struct machines m;
    (void)state;
    begin(&m,
          MAKE_ROOT "; printf '#!/bin/cat\\n' >bin/script; printf '#!/bin/bash\\n' >bin/foreign; "
                    "chmod +x bin/*; ln -s /dev/stdout app/log");
    m.root = "root";
    m.directory = "/app/new";
    assert_printed(run(&m, 0,
                       "pwd; script; cat /etc/name /etc/hosts /tmp/*; ls /etc /dev/null; "
                       "echo logged >../log; foreign 2>&-; echo $? /u[p] /p* /d*"),
                   "/app/new\n#!/bin/cat\nimage\n127.0.0.1 localhost\nshipped\n/dev/null\n\n"
                   "/etc:\nhosts\nname\nresolv.conf\nlogged\n127 /u[p] /proc /data /dev\n");
    m.directory = "/app/data";
    assert_printed(run(&m, 0, "true"),
                   "cannot enter the working directory /app/data: Not a directory\n");
    m.directory = NULL;
    assert_printed(run(&m, 0, "echo new >app/data; mv etc old; rm -r tmp own; echo old/n* t*"),
                   "old/name t*\n");
    assert_int_equal(node_exit_code(run(&m, 0, ": the loader is gone")), 127);
    assert_printed(run(&m, 1, "cat app/data"), "old\n");
    end(&m);
}

static void test_link_to_a_descriptor_or_into_proc_leads_to_a_file(void **state)
{
    struct machines m;
    (void)state;
    begin(&m,
          MAKE_ROOT "; ln -s /dev/stdout log; ln -s /proc/self own-process; ln -s /dev/no gone");
    m.root = "root";
    assert_printed(run(&m, 0,
                       "for t in '-e log' '-w log' '-h log' '-d own-process' '-r own-process/stat' "
                       "'-e gone' '-r gone'; do test $t; echo -n $?; done; echo"),
                   "0000011\n");
    end(&m);
}

static void test_no_link_leaves_the_root(void **state)
{
    struct machines m;
    (void)state;
    begin(&m, "echo outside >file; " MAKE_ROOT "; echo inside >file; cd app; "
              "ln -s ../../file up; ln -s ../../../.. top; ln -s $(cd ../..; pwd)/file absolute; "
              "ln -s / slash; ln -s /etc/passwd users; ln -s loop loop");
    m.root = "root";
    m.directory = "/app";
    assert_printed(run(&m, 0,
                       "cat up top/file slash/../file /../file top/app/top/../file; "
                       "cat absolute users loop; echo changed >up; cat /file"),
                   "inside\ninside\ninside\ninside\ninside\n"
                   "cat: absolute: No such file or directory\n"
                   "cat: users: No such file or directory\n"
                   "cat: loop: Too many levels of symbolic links\nchanged\n");
    end(&m);
}

/* Returns the trace hash. */
static uint64_t run_in_root(const char *root, char checksums[TEXT_MAX])
{
    struct machines m = {.root = root};
    fixture_init(&m.f, (struct setup){.seed = 1, .is_application = true});
    struct buf text = {.mem = mem_pool_mem(m.f.pool)};
    const char *line = "test -s /etc/name; test -d /opt; test -h /new; ls /app; "
                       "cat /app/link /proc/self/maps";
    assert_int_equal(node_exit_code(run(&m, 0, line)), 0);
    native_applications_checksums(m.f.program, &text);
    fmt(checksums, TEXT_MAX, "%s", buf_cstr(&text));
    uint64_t hash = world_engine(m.f.world)->hash;
    fixture_fini(&m.f);
    return hash;
}

static void test_run_depends_on_the_content_of_its_root_and_not_on_its_place(void **state)
{
    struct machines m;
    char first[TEXT_MAX];
    char other[TEXT_MAX];
    (void)state;
    begin(&m, MAKE_ROOT "; ln -s data app/link; cp -r . '../a longer name'");
    end(&m);
    assert_int_equal(run_in_root("root", first), run_in_root("a longer name", other));
    assert_string_equal(first, other);
    assert_non_null(strstr(first, " /app/link in the root\n"));
    assert_non_null(strstr(first, " /own/ld-"));
    static const char *const changes[] = {"echo new >root/app/data", ": >root/etc/name",
                                          "mkdir root/opt", "ln -s nowhere root/new"};
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        really(changes[i]);
        (void)run_in_root("root", other);
        assert_string_not_equal(first, other);
        memcpy(first, other, sizeof(first));
    }
    assert_non_null(strstr(first, " /opt in the root\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_calls_on_existing_files_act_as_on_linux),
        cmocka_unit_test(test_copies_stay_on_their_machine_until_it_is_wiped),
        cmocka_unit_test(test_power_failure_undoes_unsynced_changes),
        cmocka_unit_test(test_copy_needs_space_and_removal_does_not),
        cmocka_unit_test(test_each_path_of_a_file_leads_to_its_copy),
        cmocka_unit_test(test_root_supplies_everything_but_the_kernel_and_the_network),
        cmocka_unit_test(test_link_to_a_descriptor_or_into_proc_leads_to_a_file),
        cmocka_unit_test(test_no_link_leaves_the_root),
        cmocka_unit_test(test_run_depends_on_the_content_of_its_root_and_not_on_its_place),
    };
    return cmocka_run_group_tests(tests, make_scratch, remove_scratch);
}
