/* The option --image. The roots are made of this machine's shell and its libraries. */
#include "program.h"

#define HEAD "version: 2\nscenario: t\nmembers: 1\nuntil: 1s\n"
#define ROOT "\"ociVersion\": \"1.0.2\", \"root\": {\"path\": \"rootfs\"}"
/* The bundle's script reports its start, and exits with the code in /code. */
#define PROCESS                                                               \
    "\"process\": {\"args\": [\"start\", \"two words\"], \"cwd\": \"/srv\", " \
    "\"env\": [\"PATH=/opt\", \"A=old\", \"A=image\", \"APP_B=image\", "      \
    "\"ETCDCTL_ENDPOINTS=image\"]}"

static int set_up(void **state)
{
    if (enter_folder(state) != 0) {
        return -1;
    }
    write_file("t.yaml", HEAD);
    write_file("w.yaml", HEAD "apps: {w: {exit: 0, env: {APP_B: scenario}}}\n");
    write_file("start", "#!/bin/sh\nread -r code </code\n"
                        "echo \"[$1] in $PWD, $A, $APP_B, $ETCDCTL_ENDPOINTS\"\nexit $code\n");
    return shell("mkdir -p root/bin root/opt root/srv && cp /bin/sh root/bin && "
                 "cp --parents $(ldd /bin/sh | grep -o '/[^ ]*') root && "
                 "install start root/opt && echo 3 >root/code");
}

static void make_bundle(const char *config)
{
    assert_int_equal(shell("rm -rf b && mkdir b && cp -r root b/rootfs"), 0);
    write_file("b/config.json", config);
}

static void test_a_bundle_supplies_command_variables_and_directory(void **state)
{
    (void)state;
    make_bundle("{" ROOT ", " PROCESS "}");
    assert_int_equal(quorate("run w.yaml --twice --image w=b"), 7);
    assert_says("[two words] in /srv, image, scenario, http://10.0.0.1:2379");
    assert_says("the same in another process");
    assert_says("again:   quorate run w.yaml --seed 1 --image w=b\n");
    assert_int_equal(quorate("run t.yaml --twice --image b --wait 5s"), 7);
    assert_says("[two words] in /srv, image, image, http://10.0.0.1:2379");
    assert_says("again:   quorate run t.yaml --seed 1 --image b --wait 5s\n");
}

static void test_a_command_replaces_that_of_the_bundle(void **state)
{
    (void)state;
    make_bundle("{" ROOT ", " PROCESS "}");
    assert_int_equal(quorate("run w.yaml --app 'w=start mine' --image w=b"), 7);
    assert_says("[mine] in /srv, image");
    assert_int_equal(quorate("run w.yaml --image w=b --app 'w=start $A'"), 7);
    assert_says("[image] in /srv");
    assert_int_equal(quorate("campaign t.yaml --seeds 1..1 --image b -- start mine"), 7);
    assert_says("[mine] in /srv");
    assert_says("--image b -- start mine");
}

static void test_each_application_has_its_own_root(void **state)
{
    (void)state;
    assert_int_equal(shell("cp -r root other && echo 4 >other/code"), 0);
    write_file("three.yaml", HEAD "apps: {a: {exit: 3}, b: {exit: 4}, c: {exit: 5}}\n");
    assert_int_equal(quorate("run three.yaml --image a=root --app a=/opt/start --image b=other "
                             "--app b=/opt/start --app 'c=test -e three.yaml && exit 5'"),
                     0);
}

static void test_a_replay_names_a_changed_image_but_accepts_a_moved_one(void **state)
{
    (void)state;
    make_bundle("{" ROOT ", " PROCESS "}");
    assert_int_equal(quorate("run w.yaml --db r.db --image w=b"), 7);
    assert_int_equal(quorate("replay --db r.db"), 2);
    assert_says("add these options:\n --image w=b\n");
    assert_int_equal(shell("cp -r b moved"), 0);
    assert_int_equal(quorate("replay --db r.db --image w=moved"), 7);
    assert_says("the same run as recorded");
    assert_null(strstr(output, "differ"));

    write_file("moved/rootfs/unused", "");
    assert_int_equal(quorate("replay --db r.db --image w=moved"), 7);
    assert_says("although these differ:\n  the image moved: its files");
    write_file("moved/rootfs/code", "4\n");
    assert_int_equal(quorate("replay --db r.db --image w=moved"), 7);
    assert_says("/code in the root: its content has changed");
    assert_says("NOT the run that was recorded"); /* it differs only in the exit code */
    write_file("b/config.json", "{" ROOT ", \"process\": {\"args\": [\"/opt/start\"]}}");
    assert_int_equal(quorate("replay --db r.db --image w=b"), 7);
    assert_says("the image b: its files, command or variables have changed");
}

static void test_the_checksum_covers_the_end_of_a_large_file_but_not_its_holes(void **state)
{
    (void)state;
    make_bundle("{" ROOT ", " PROCESS "}");
    assert_int_equal(shell("cd b/rootfs && truncate -s 3G large && echo a >>large && truncate -s "
                           "200K holes && echo a >>holes"),
                     0);
    assert_int_equal(quorate("run w.yaml --db l.db --image w=b"), 7);
    assert_int_equal(shell("cd b/rootfs && cp --sparse=never holes full && mv full holes"), 0);
    assert_int_equal(quorate("replay --db l.db --image w=b"), 7);
    assert_null(strstr(output, "differ"));
    assert_int_equal(shell("cd b/rootfs && truncate -s 3G large && echo b >>large"), 0);
    assert_int_equal(quorate("replay --db l.db --image w=b"), 7);
    assert_says("the image b: its files");
}

static void test_shrink_and_report_keep_the_image(void **state)
{
    (void)state;
    make_bundle("{" ROOT ", " PROCESS "}");
    assert_int_equal(quorate("run w.yaml --db s.db --image w=b"), 7);
    assert_int_equal(quorate("report --db s.db --markdown --image w=b"), 0);
    assert_says("quorate run scenario.yaml --seed 1 --on sim --image w=b\n");
    assert_int_equal(quorate("shrink --db s.db --jobs 1 -o small.yaml --image w=b"), 0);
    assert_says("quorate run small.yaml --image w=b ");
}

static void test_a_root_may_have_a_config_json_of_its_program(void **state)
{
    (void)state;
    assert_int_equal(shell("cp -r root own && echo '{\"root\": 1}' >own/config.json"), 0);
    assert_int_equal(quorate("run t.yaml --image own -- /opt/start"), 7);
    assert_says("[] in /,");
}

static void test_settings_that_are_not_applied_get_one_warning(void **state)
{
    (void)state;
    make_bundle("{\"root\": {\"path\": \"rootfs\", \"readonly\": true}, "
                "\"process\": {\"args\": [\"/opt/start\"], \"user\": {\"uid\": 0}}, \"mounts\": ["
                "{\"destination\": \"/sys\", \"type\": \"bind\"}, "
                "{\"destination\": \"/volume\", \"type\": \"tmpfs\"}, "
                "{\"destination\": \"/system\", \"type\": \"bind\"}], "
                "\"hooks\": {\"prestart\": [{\"path\": \"/bin/true\"}]}, "
                "\"annotations\": {\"org.opencontainers.image.stopSignal\": \"SIGINT\"}}");
    assert_int_equal(quorate("run t.yaml --twice --image b 2>&1 | grep warning: | cut -d: -f4"), 0);
    assert_string_equal(output, " root.readonly is ignored\n"
                                " the mount at /system is ignored; copy its files into the root\n"
                                " hooks.prestart is ignored\n"
                                " the stop signal SIGINT is ignored\n");
}

static void test_malformed_bundles_are_rejected(void **state)
{
    static const char *const cases[][2] = {
        {"", "b/config.json:1: not the JSON"},
        {"{\n" ROOT ",\n\"process\" {}}", "b/config.json:3: not the JSON"},
        {"{" ROOT "} {}", "further text"},
        {"[]", "has to be an object"},
        {"{}", "root.path is missing"},
        {"{\"root\": {\"path\": \"gone\"}}", "cannot open its root b/gone"},
        {"{\"root\": {\"path\": \"/\"}}", "the root of this machine"},
        {"{\"rootfs\": {}, \"config\": {}}", "umoci unpack"},
        {"{" ROOT "}", "it names no command; add --app w=COMMAND"},
        {"{" ROOT ", \"process\": {\"args\": \"start\"}}", "process.args must be a list"},
        {"{" ROOT ", \"process\": {\"args\": [null]}}", "process.args must have only strings"},
        {"{" ROOT ", \"process\": {\"args\": [\"a\\u0000b\"]}}", "without NUL"},
        {"{" ROOT ", \"process\": {\"env\": [\"A=\", \"B\"]}}",
         "process.env[1] must have the form"},
        {"{" ROOT ", \"process\": {\"cwd\": \"srv\"}}", "process.cwd must be an absolute path"}};
    (void)state;
    make_bundle("");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        write_file("b/config.json", cases[i][0]);
        assert_int_equal(quorate("run w.yaml --image w=b"), 2);
        assert_says(cases[i][1]);
    }
}

static void test_wrong_options_are_rejected(void **state)
{
    static const char *const cases[][2] = {
        {"--image w=python:3.13", "does not pull or unpack"},
        {"--image w=t.yaml", "not a directory"},
        {"--image w=t.yaml", "skopeo copy docker-archive:FILE"},
        {"--image w=layout", "still packed"},
        {"--image w=b/config.json", "name the directory"},
        {"--image w=", "NAME=DIR"},
        {"--image w=b --image w=root", "given twice for w"},
        {"--image b", "--app w=COMMAND or --image w=DIR"},
        {"--image w=b --app w=true", "\"true\" is not in the image's PATH, /opt"},
        {"--image w=b --app w=./start", "the image has no ./start in /srv"},
        {"--image w=bare --app 'w=a $B'", "needs /bin/sh"},
        {"--image w=mips --app w=/opt/start", "for another architecture"},
        {"--image w=b --on quorated", "use --on sim:quorated"}};
    (void)state;
    make_bundle("{" ROOT ", " PROCESS "}");
    assert_int_equal(shell("mkdir layout bare && touch layout/oci-layout && ln -s /bin bare/bin"),
                     0);
    /* Byte 18 of an ELF file has its machine. */
    assert_int_equal(
        shell("cp -r root mips && printf '\\10' | dd of=mips/bin/sh bs=1 seek=18 conv=notrunc"), 0);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(shell("%s run w.yaml %s", QUORATE_BIN, cases[i][0]), 2);
        assert_says(cases[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_bundle_supplies_command_variables_and_directory),
        cmocka_unit_test(test_a_command_replaces_that_of_the_bundle),
        cmocka_unit_test(test_each_application_has_its_own_root),
        cmocka_unit_test(test_a_replay_names_a_changed_image_but_accepts_a_moved_one),
        cmocka_unit_test(test_the_checksum_covers_the_end_of_a_large_file_but_not_its_holes),
        cmocka_unit_test(test_shrink_and_report_keep_the_image),
        cmocka_unit_test(test_a_root_may_have_a_config_json_of_its_program),
        cmocka_unit_test(test_settings_that_are_not_applied_get_one_warning),
        cmocka_unit_test(test_malformed_bundles_are_rejected),
        cmocka_unit_test(test_wrong_options_are_rejected),
    };
    return cmocka_run_group_tests(tests, set_up, leave_folder);
}
