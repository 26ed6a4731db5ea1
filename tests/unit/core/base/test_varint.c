#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/varint.h"

static void test_numbers_of_every_length_are_read_back(void **state)
{
    (void)state;
    for (unsigned bits = 1; bits <= 64; bits++) {
        const uint64_t numbers[] = {UINT64_C(1) << (bits - 1), UINT64_MAX >> (64 - bits)};
        for (size_t i = 0; i < 2; i++) {
            uint8_t bytes[VARINT_BYTES_MAX + 1] = {0};
            size_t len = (size_t)(varint_put(bytes, numbers[i]) - bytes);
            assert_int_equal(len, (bits + 6) / 7);
            assert_int_equal(varint_size(numbers[i]), len);
            struct reader whole = reader_of(slice_of(bytes, len + 1));
            assert_int_equal(read_varint(&whole), numbers[i]);
            assert_int_equal(whole.len, 1);
            struct reader cut = reader_of(slice_of(bytes, len - 1));
            assert_int_equal(read_varint(&cut), 0);
            assert_true(cut.failed);
        }
    }
}

static void test_padding_is_accepted_and_a_65th_bit_is_refused(void **state)
{
    struct slice padded = slice_of("\x96\x81\x00", 3);
    struct slice wide = slice_str("\x80\x80\x80\x80\x80\x80\x80\x80\x80\x02");
    uint64_t value = 0;
    (void)state;
    assert_true(varint_take(&padded, &value));
    assert_int_equal(value, 150);
    assert_false(varint_take(&wide, &value));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_numbers_of_every_length_are_read_back),
        cmocka_unit_test(test_padding_is_accepted_and_a_65th_bit_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
