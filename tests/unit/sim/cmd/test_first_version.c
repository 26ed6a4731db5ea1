/* Every command that reads results files accepts a file of the first version. The file has one run,
 * which failed because its only member was expected to have another voter beside it. */
#include "program.h"

static void check(const char *words, int code, const char *expected)
{
    assert_int_equal(quorate(words), code);
    assert_says(expected);
}

static void test_results_of_the_first_version_are_read_and_continued(void **state)
{
    (void)state;
    assert_int_equal(shell("gunzip -c %s/first-version.db.gz > first.db", DATA), 0);
    check("report --db first.db -o report", 0, "run small/1@8fd9bb5\n");
    check("replay --db first.db small/1 --trace", 7, "recorded with build 8fd9bb5");
    check("record --db first.db small/1 -o small.yaml", 0, "recorded: unmet");
    check("merge -o all.db first.db", 0, "first.db: 1 run, 1 new, 0 replaced\n");
    check("run small.yaml --seed 2 --db first.db", 7, "verdict: unmet on ");
    check("diff --db first.db small/1 small/2", 1, "a: small/1@8fd9bb5  unmet");
    check("report --campaign --db first.db -o night", 0, "night/index.html\n");
    check("shrink --db first.db small/1@8fd9bb5 -o least.yaml", 0, "fails with expect/voters");
}

static void test_results_of_both_earlier_releases_are_merged_and_reported(void **state)
{
    (void)state;
    assert_int_equal(shell("gunzip -c %s/first-version.db.gz > 1.db", DATA), 0);
    assert_int_equal(shell("gunzip -c %s/second-version.db.gz > 2.db", DATA), 0);
    check("report --db 2.db -o second", 0, "run other/1@");
    check("replay --db 2.db", 7, "recorded with build ");
    check("merge -o 1.db 2.db", 0, "2.db: 1 run, 1 new, 0 replaced\n");
    check("merge --verdict -o 3.db 2.db", 6, "2.db has no campaign verdict");
    check("report --campaign --db 1.db -o both", 0, "both/run-1/index.html\n");
    assert_says("both/run-2/index.html\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_results_of_both_earlier_releases_are_merged_and_reported),
        cmocka_unit_test(test_results_of_the_first_version_are_read_and_continued),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}
