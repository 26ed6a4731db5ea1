/* Anchors and aliases, with which YAML repeats a value. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/text.h"
#include "parse.h"

static void test_an_alias_is_the_value_of_its_anchor(void **state)
{
    (void)state;
    struct parsed p = parse(HEAD "about: &text the same\n"
                                 "timeline:\n"
                                 "  - &write {after: &pause 2s, ctl: put a b, expect: ok}\n"
                                 "  - *write\n"
                                 "  - {after: *pause, ctl: put a c}\n");
    assert_string_equal(buf_cstr(&p.mistakes), "");
    assert_int_equal(p.s->step_count, 3);
    assert_int_equal(p.s->steps[1].trigger.point.offset_ns, 2 * SEC_NS);
    assert_true(p.s->steps[1].expect.ok);
    assert_int_equal(p.s->steps[2].trigger.point.offset_ns, 2 * SEC_NS);
    parsed_free(&p);
}

/* A text of 300 bytes, in which ten nested lists of ten aliases each stand for 10^9 values. */
static void test_aliases_of_aliases_are_bounded(void **state)
{
    struct buf text;
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    (void)state;
    buf_init(&text, mem_pool_mem(pool));
    buf_add_str(&text, "a: &a0 [x, x]\n");
    for (int i = 1; i < 10; i++) {
        buf_printf(&text, "a%d: &a%d [", i, i);
        for (int k = 0; k < 10; k++) {
            buf_printf(&text, "%s*a%d", text_comma(k), i - 1);
        }
        buf_add_str(&text, "]\n");
    }
    struct parsed p = parse(buf_cstr(&text));
    assert_null(p.s);
    assert_non_null(strstr(buf_cstr(&p.mistakes),
                           "the aliases of this file stand for more than 100000 values\n"));
    parsed_free(&p);
    mem_pool_free(pool);
}

static void test_nesting_by_aliases_is_bounded(void **state)
{
    struct buf text;
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    (void)state;
    buf_init(&text, mem_pool_mem(pool));
    buf_add_str(&text, "a: &a0 [x]\n");
    for (int i = 1; i < 40; i++) {
        buf_printf(&text, "a%d: &a%d [*a%d]\n", i, i, i - 1);
    }
    struct parsed p = parse(buf_cstr(&text));
    assert_null(p.s);
    assert_non_null(strstr(buf_cstr(&p.mistakes), "nested deeper than 32 levels\n"));
    parsed_free(&p);
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_alias_is_the_value_of_its_anchor),
        cmocka_unit_test(test_aliases_of_aliases_are_bounded),
        cmocka_unit_test(test_nesting_by_aliases_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
