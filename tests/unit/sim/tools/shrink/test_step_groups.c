/* Steps that need each other are removed together. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "impl.h"

static const char text[] =
    "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nspares: [n4]\nuntil: 9s\ntimeline:\n"
    "  - {at: 1s, crash: n2, for: 10ms}\n"
    "  - {after: 1s, crash: n3, for: 10ms}\n"
    "  - {at: 1s, ctl: snapshot save a.db, host: client}\n"
    "  - {at: 2s, ctl: \"member add n4 --peer-urls=${n4.peer}\"}\n"
    "  - {after: 1s, ctl: member list}\n"
    "  - {after: 1s, start: n4}\n"
    "  - {at: 3s, pause: n1, for: 10ms}\n"
    "  - {at: 4s, ctl: snapshot restore a.db --data-dir=n1.new, host: client}\n"
    "  - {after: 1s, crash: n1}\n"
    "  - {after: 1s, start: {member: n1, dir: client, data: n1.new}}\n"
    "  - {at: 7s, crash: n2, for: 10ms}\n";

/* `expected` has a letter for each step: a for the group of the first step, b for the second. */
static void assert_groups(enum grain grain, const char *expected, size_t count)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct buf mistakes = {.mem = mem_pool_mem(pool)};
    struct scenario *s = NULL;
    size_t wrong = 0;
    size_t group_of[16];
    char letters[17] = "";
    int err = scenario_parse(slice_str(text), "t.yaml", &s, &mistakes, &wrong);
    assert_string_equal(buf_cstr(&mistakes), "");
    assert_int_equal(err, 0);
    size_t groups = step_groups(s, grain, group_of);
    for (size_t i = 0; i < s->step_count; i++) {
        letters[i] = (char)('a' + group_of[i]);
    }
    assert_string_equal(letters, expected);
    assert_int_equal(groups, count);
    scenario_free(s);
    mem_pool_free(pool);
}

static void test_crashes_are_one_kind_unless_a_procedure_has_them(void **state)
{
    (void)state;
    assert_groups(GRAIN_KINDS, "aacdddgccca", 4);
}

static void test_a_chain_includes_the_backup_that_it_restores(void **state)
{
    (void)state;
    assert_groups(GRAIN_CHAINS, "aacdddgccck", 5);
}

static void test_parts_ignore_mere_waiting(void **state)
{
    (void)state;
    assert_groups(GRAIN_PARTS, "abcdedgcick", 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_crashes_are_one_kind_unless_a_procedure_has_them),
        cmocka_unit_test(test_a_chain_includes_the_backup_that_it_restores),
        cmocka_unit_test(test_parts_ignore_mere_waiting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
