#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "load/load.h"

static void test_only_definite_errors_count_as_refused(void **state)
{
    (void)state;
    assert_int_equal(load_outcome_of(slice_str("etcdserver: unhealthy cluster")), LOAD_REFUSED);
    assert_int_equal(load_outcome_of(slice_str("etcdserver: key is not provided")), LOAD_REFUSED);
    assert_int_equal(load_outcome_of(slice_str("context deadline exceeded")), LOAD_UNKNOWN);
    assert_int_equal(load_outcome_of(slice_str("etcdserver: request timed out")), LOAD_UNKNOWN);
    assert_int_equal(load_outcome_of(slice_str("etcdserver: leader changed")), LOAD_UNKNOWN);
    assert_int_equal(
        load_outcome_of(slice_str("rpc error: code = Unavailable desc = transport is closing")),
        LOAD_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_definite_errors_count_as_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
