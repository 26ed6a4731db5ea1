/* Walks the table of rules, and fails for a row that no test has shown to work. support/evidence.h
 * explains the claims that this test looks for, and why they are true. */
#define _XOPEN_SOURCE 700
#include "support/evidence.h"

#include <ftw.h>

#include "base/fmt.h"

/* The rules that some file breaks, and the exemptions of which one file has both sides. */
static bool broken[RULE_COUNT];
static bool bounded[EXEMPTION_COUNT];

/* True if the file includes support/evidence.h, itself or through headers of tests. Otherwise
 * nothing checks its claims, which can only stand in a comment. */
static bool is_checked(const char *path, int depth)
{
    char line[256];
    char name[128];
    char header[512];
    FILE *file = depth < 4 ? fopen(path, "r") : NULL;
    bool checked = false;
    while (file != NULL && !checked && fgets(line, sizeof(line), file) != NULL) {
        if (sscanf(line, "#include \"%127[^\"]", name) == 1) {
            fmt(header, sizeof(header), "%.*s/%s", (int)(strrchr(path, '/') - path), path, name);
            checked = strcmp(name, "support/evidence.h") == 0 || is_checked(header, depth + 1);
            fmt(header, sizeof(header), "tests/%s", name);
            checked = checked || is_checked(header, depth + 1);
        }
    }
    assert_true(file == NULL || fclose(file) == 0);
    return checked;
}

static int read_test(const char *path, const struct stat *about, int type, struct FTW *place)
{
    struct evidence_claims claims;
    const char *name = path + place->base;
    (void)about;
    if (type != FTW_F || strncmp(name, "test_", 5) != 0 ||
        strcmp(name + strlen(name) - 2, ".c") != 0 || !is_checked(path, 0)) {
        return 0;
    }
    if (!evidence_read(path, &claims)) {
        return -1;
    }
    for (size_t i = 0; i < RULE_COUNT; i++) {
        broken[i] |= claims.made[EVIDENCE_BROKEN][i];
    }
    for (size_t i = 0; i < EXEMPTION_COUNT; i++) {
        bounded[i] |= claims.made[EVIDENCE_EXEMPTED][i] && claims.made[EVIDENCE_BEYOND][i];
    }
    return 0;
}

static int read_tests(void **state)
{
    (void)state;
    return nftw("tests", read_test, 16, FTW_PHYS);
}

static void test_each_rule_has_a_run_that_breaks_it(void **state)
{
    char claim[128];
    size_t lacking = 0;
    (void)state;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (!broken[i] && evidence_spell(EVIDENCE_BROKEN, i, claim)) {
            print_error("%s: no test says %s\n", rule_at(i)->id, claim);
            lacking++;
        }
    }
    assert_int_equal(lacking, 0);
}

static void test_each_excuse_has_a_run_on_both_sides(void **state)
{
    char inside[128];
    char outside[128];
    size_t lacking = 0;
    (void)state;
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        if (!bounded[i] && evidence_spell(EVIDENCE_EXEMPTED, i, inside) &&
            evidence_spell(EVIDENCE_BEYOND, i, outside)) {
            print_error("no test file says both %s and %s\n", inside, outside);
            lacking++;
        }
    }
    assert_int_equal(lacking, 0);
}

static void test_a_claim_holds_only_for_a_run_that_shows_it(void **state)
{
    struct rule_tally run = {0};
    (void)state;
    run.rules[RULE_CANNOT].broken = 1;
    assert_true(evidence_shows(&run, EVIDENCE_BROKEN, RULE_CANNOT));
    assert_false(evidence_shows(&run, EVIDENCE_BROKEN, RULE_SERVED));
    assert_false(evidence_shows(&run, EVIDENCE_EXEMPTED, EXEMPTION_SHORT_TIMEOUT));
    assert_false(evidence_shows(&run, EVIDENCE_BEYOND, EXEMPTION_SHORT_TIMEOUT));
    tally_exempted(&run, RULE_SERVED, EXEMPTION_SHORT_TIMEOUT, 1);
    assert_true(evidence_shows(&run, EVIDENCE_EXEMPTED, EXEMPTION_SHORT_TIMEOUT));
    run.rules[RULE_SERVED].broken = 1;
    assert_false(evidence_shows(&run, EVIDENCE_EXEMPTED, EXEMPTION_SHORT_TIMEOUT));
    assert_true(evidence_shows(&run, EVIDENCE_BEYOND, EXEMPTION_SHORT_TIMEOUT));
}

static void test_only_files_that_check_their_claims_count(void **state)
{
    (void)state;
    assert_true(is_checked("tests/unit/sim/systems/etcd_api/responses/test_mutations.c", 0));
    assert_false(is_checked("tests/unit/sim/rules/test_table.c", 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_rule_has_a_run_that_breaks_it),
        cmocka_unit_test(test_each_excuse_has_a_run_on_both_sides),
        cmocka_unit_test(test_a_claim_holds_only_for_a_run_that_shows_it),
        cmocka_unit_test(test_only_files_that_check_their_claims_count),
    };
    return cmocka_run_group_tests(tests, read_tests, NULL);
}
