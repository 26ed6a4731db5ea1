/* A history fails if the values reject it, although its revisions are right. The methods seldom
 * differ, so in this test the linker replaces the search by a function that always rejects. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/fmt.h"
#include "clients/clients.h"

void __real_value_search_check(const struct history *h, const struct value_search_limits *limits,
                               struct value_search_verdict *v);
void __wrap_value_search_check(const struct history *h, const struct value_search_limits *limits,
                               struct value_search_verdict *v);

static bool mistaken;

void __wrap_value_search_check(const struct history *h, const struct value_search_limits *limits,
                               struct value_search_verdict *v)
{
    __real_value_search_check(h, limits, v);
    if (mistaken) {
        v->result = VALUE_SEARCH_REJECTS;
        v->shown[0] = 0;
        v->shown_count = 1;
        fmt(v->text, sizeof(v->text), "no order of the requests explains the values");
    }
}

static void test_the_values_can_reject_what_the_revisions_accept(void **state)
{
    static const char text[] = "{\"op\":\"put\",\"key\":\"x\",\"value\":\"1\",\"call\":10,"
                               "\"return\":20,\"revision\":2,\"member\":7}\n";
    const struct value_search_limits limits = value_search_limits_default();
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 28, -1);
    struct history *h = history_new(mem_pool_mem(pool));
    static struct clients_verdict v;
    struct buf mistake;
    (void)state;
    buf_init(&mistake, mem_pool_mem(pool));
    assert_int_equal(history_read(h, slice_str(text), &mistake, &mistake), 0);
    clients_check(h, &limits, &v);
    assert_int_equal(v.result, HISTORY_LINEARIZABLE);
    mistaken = true;
    clients_check(h, &limits, &v);
    assert_int_equal(v.result, HISTORY_VIOLATED);
    assert_string_equal(v.checker, "linearizability");
    assert_string_equal(v.rule, "no-order");
    assert_non_null(strstr(v.text, "no order of the requests"));
    assert_string_equal(v.methods, "revision check passed, value check FAILED");
    buf_fini(&mistake);
    history_free(h);
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_values_can_reject_what_the_revisions_accept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
