/* An installed program finds the scenarios that were installed with it. */
#include "program.h"

/* Installs `quorate` and one scenario in the folder of the test. */
static int install(void **state)
{
    if (enter_folder(state) != 0 ||
        shell("mkdir -p p/bin p/share/quorate/scenarios && cp %s p/bin/quorate", QUORATE_BIN) !=
            0) {
        return -1;
    }
    write_file("p/share/quorate/scenarios/one-put.yaml",
               "version: 2\nscenario: one-put\nabout: |\n  One client writes\n  one value. Then it "
               "ends.\nmembers: [n1]\ntimeline:\n  - {at: 1s, ctl: put a b, expect: ok}\n");
    return 0;
}

static void test_installed_scenario_is_found_by_name(void **state)
{
    (void)state;
    assert_int_equal(shell("p/bin/quorate run one-put"), 0);
    assert_says("verdict: pass");
    assert_int_equal(shell("p/bin/quorate scenario check one-put"), 0);
    assert_int_equal(shell("p/bin/quorate campaign one-put --seeds 1..2"), 0);
}

static void test_file_of_the_same_name_is_preferred(void **state)
{
    (void)state;
    write_file("one-put", "version: 2\n");
    assert_int_equal(shell("p/bin/quorate run one-put"), 2);
    assert_int_equal(unlink("one-put"), 0);
}

static void test_list_shows_names_and_first_sentences(void **state)
{
    (void)state;
    assert_int_equal(shell("p/bin/quorate scenario list --all"), 0);
    assert_says("one-put ");
    assert_says(" One client writes one value.\n");
    assert_says("\nRun one: quorate run NAME\n");
    assert_int_equal(shell("p/bin/quorate scenario list p/share/quorate/scenarios"), 0);
    assert_says("\nRun one: quorate run p/share/quorate/scenarios/");
    assert_int_equal(shell("p/bin/quorate scenario list --json"), 0);
    assert_says("\"about\":\"One client writes one value.\"");
}

static void test_questions_are_listed_and_found_without_their_folder(void **state)
{
    (void)state;
    assert_int_equal(shell("mkdir p/share/quorate/scenarios/questions"), 0);
    write_file("p/share/quorate/scenarios/questions/why.yaml",
               "version: 2\nscenario: why\nabout: Why? Because.\nmembers: 1\nuntil: 1s\n");
    assert_int_equal(shell("p/bin/quorate scenario list --json"), 0);
    assert_says("\"name\":\"questions/why\"");
    assert_says("\"about\":\"Why?\"");
    assert_int_equal(shell("p/bin/quorate scenario check why questions/why"), 0);
}

static void test_a_new_directory_is_listed_with_a_name_that_runs(void **state)
{
    (void)state;
    assert_int_equal(shell("mkdir -p p/share/quorate/scenarios/new/deep"), 0);
    write_file("p/share/quorate/scenarios/new/deep/idle.yaml",
               "version: 2\nscenario: idle\nabout: Waits.\nmembers: 1\nuntil: 1s\n");
    assert_int_equal(shell("p/bin/quorate scenario list | grep '^new/deep/idle  *Waits'"), 0);
    assert_int_equal(shell("p/bin/quorate scenario list --json"), 0);
    assert_says("\"name\":\"new/deep/idle\"");
    assert_int_equal(shell("p/bin/quorate scenario list new"), 0);
    assert_says("deep/idle ");
    assert_says("\nRun one: quorate run new/NAME\n");
    assert_int_equal(shell("p/bin/quorate scenario check new/deep/idle"), 0);

    /* A user's directory can have other YAML files below it. */
    assert_int_equal(shell("p/bin/quorate scenario list p/share/quorate/scenarios/new"), 2);
    assert_int_equal(shell("p/bin/quorate scenario list p/share/quorate/scenarios/new --all"), 0);
    assert_says("deep/idle ");
}

static void test_folder_is_found_by_its_name_and_by_its_path_in_the_sources(void **state)
{
    (void)state;
    assert_int_equal(shell("mkdir p/share/quorate/scenarios/etcd"), 0);
    write_file("p/share/quorate/scenarios/etcd/etcd-bug.yaml",
               "version: 2\nscenario: etcd-bug\nabout: A bug.\nmembers: 1\nuntil: 1s\n");
    assert_int_equal(shell("p/bin/quorate campaign scenarios/etcd --seeds 1 --verbose"), 0);
    assert_says("scenarios/etcd is not in this directory; using /");
    assert_says("etcd-bug");
    assert_int_equal(shell("p/bin/quorate scenario check etcd-bug scenarios/etcd/etcd-bug.yaml"),
                     0);
    assert_int_equal(shell("p/bin/quorate scenario list --all"), 0);
    assert_says("\netcd/etcd-bug ");
    assert_int_equal(shell("p/bin/quorate run etcd"), 2);
    assert_says("etcd is a directory");

    /* The program etcd in the working folder does not hide the shipped folder. */
    assert_int_equal(shell("cp /bin/true etcd && p/bin/quorate campaign etcd --seeds 1"), 0);
    assert_int_equal(shell("p/bin/quorate scenario list etcd"), 0);
    assert_says("etcd-bug ");

    /* A job that lacks its own folder of scenarios must not pass with the shipped ones. */
    assert_int_equal(shell("p/bin/quorate campaign scenarios --seeds 1"), 2);
    assert_int_equal(shell("p/bin/quorate campaign scenarios/ --seeds 1"), 2);
    assert_int_equal(shell("p/bin/quorate campaign '' --seeds 1"), 2);
}

static void test_unknown_name_is_refused_with_the_command_that_lists_names(void **state)
{
    (void)state;
    assert_int_equal(shell("p/bin/quorate run two-puts"), 2);
    assert_says("no scenario \"two-puts\"");
    assert_says("`quorate scenario list --all` shows the names");
}

static void test_lone_binary_uses_its_embedded_scenarios(void **state)
{
    (void)state;
    /* A user's directory lies where a source tree has the shipped scenarios. */
    assert_int_equal(shell("mkdir -p q/tools/bin q/scenarios && cp p/bin/quorate q/tools/bin"), 0);
    assert_int_equal(shell("q/tools/bin/quorate campaign leader-crash --seeds 1..1"), 0);
    assert_int_equal(shell("q/tools/bin/quorate scenario list etcd/"), 0);
    assert_says("etcd-stale-read");
    assert_int_equal(
        shell("q/tools/bin/quorate scenario show nightly | cmp - %s/nightly.yaml", SCENARIOS), 0);
    assert_int_equal(shell("q/tools/bin/quorate scenario export q/scenarios"), 0);
    assert_int_equal(shell("diff -r -x README.md q/scenarios %s", SCENARIOS), 0);
}

static void test_export_overwrites_nothing(void **state)
{
    (void)state;
    assert_int_equal(shell("mkdir mine && echo edited >mine/one-put.yaml"), 0);
    assert_int_equal(shell("p/bin/quorate scenario export mine"), 2);
    assert_int_equal(shell("grep -x edited mine/one-put.yaml"), 0);
}

static void test_printed_commands_use_the_name_of_a_shipped_scenario(void **state)
{
    (void)state;
    write_file("p/share/quorate/scenarios/wrong.yaml",
               "version: 2\nscenario: wrong\nmembers: [n1]\n"
               "timeline: [{at: 1s, ctl: get a, expect: {contains: b}}]\n");
    assert_int_equal(shell("p/bin/quorate run wrong"), 7);
    assert_says("quorate run wrong --seed 1");
    assert_int_equal(shell("p/bin/quorate campaign wrong --seeds 2..2"), 7);
    assert_says("quorate run wrong --seed 2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_installed_scenario_is_found_by_name),
        cmocka_unit_test(test_file_of_the_same_name_is_preferred),
        cmocka_unit_test(test_list_shows_names_and_first_sentences),
        cmocka_unit_test(test_questions_are_listed_and_found_without_their_folder),
        cmocka_unit_test(test_a_new_directory_is_listed_with_a_name_that_runs),
        cmocka_unit_test(test_folder_is_found_by_its_name_and_by_its_path_in_the_sources),
        cmocka_unit_test(test_unknown_name_is_refused_with_the_command_that_lists_names),
        cmocka_unit_test(test_lone_binary_uses_its_embedded_scenarios),
        cmocka_unit_test(test_export_overwrites_nothing),
        cmocka_unit_test(test_printed_commands_use_the_name_of_a_shipped_scenario),
    };
    return cmocka_run_group_tests(tests, install, leave_folder);
}
