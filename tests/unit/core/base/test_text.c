#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/text.h"

static void test_formatted_text_is_whole_at_every_length(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, 0xAA);
    struct mem *mem = mem_pool_mem(pool);
    for (int width = 1; width < 600; width++) {
        char *text = text_printf(mem, "%*s%d", width, "a", 7);
        assert_int_equal(strlen(text), width + 1);
        assert_string_equal(text + width - 1, "a7");
        assert_int_equal(mem->bytes, width + 2);
        mem_free(mem, text);
    }
    mem_pool_free(pool);
}

static void test_copy_of_a_slice_ends_after_its_bytes(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, 0xAA);
    struct mem *mem = mem_pool_mem(pool);
    assert_string_equal(text_copy_slice(mem, slice_of("abc", 2)), "ab");
    assert_string_equal(text_copy_slice(mem, slice_of(NULL, 0)), "");
    mem_pool_free(pool);
}

static void test_suffix_may_be_empty_or_the_whole_text(void **state)
{
    (void)state;
    assert_true(text_ends_with("a.wal", ".wal"));
    assert_true(text_ends_with(".wal", ".wal"));
    assert_true(slice_ends_with(slice_of(NULL, 0), ""));
    assert_false(text_ends_with("wal", ".wal"));
    assert_false(text_ends_with("a.wal.tmp", ".wal"));
}

static void test_only_whole_texts_within_the_count_are_found(void **state)
{
    (void)state;
    static const char *const texts[] = {"start", "stop", "crash"};
    assert_true(text_is_among("stop", texts, 2));
    assert_false(text_is_among("crash", texts, 2));
    assert_false(text_is_among("st", texts, 3));
}

static void test_only_whole_lines_count_as_repetitions(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct buf out = {.mem = mem_pool_mem(pool)};
    assert_true(text_add_once(&out, "12: a\n"));
    assert_true(text_add_once(&out, "2: a\n"));
    assert_false(text_add_once(&out, "2: a\n"));
    assert_string_equal(buf_cstr(&out), "12: a\n2: a\n");
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_formatted_text_is_whole_at_every_length),
        cmocka_unit_test(test_copy_of_a_slice_ends_after_its_bytes),
        cmocka_unit_test(test_suffix_may_be_empty_or_the_whole_text),
        cmocka_unit_test(test_only_whole_texts_within_the_count_are_found),
        cmocka_unit_test(test_only_whole_lines_count_as_repetitions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
