/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include "addresses.h"

static struct mem_pool *pool;
static struct addresses addresses;

static int set_up(void **state)
{
    (void)state;
    pool = mem_pool_new(UINT64_MAX, -1);
    addresses = (struct addresses){.mem = mem_pool_mem(pool)};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    addresses_fini(&addresses);
    mem_pool_free(pool);
    return 0;
}

static const char *real(const char *list, enum side side)
{
    struct buf out = {.mem = addresses.mem};
    addresses_to_real(&addresses, slice_str(list), side, &out);
    return buf_cstr(&out);
}

static const char *back(const char *text)
{
    struct buf out = {.mem = addresses.mem};
    addresses_to_scenario(&addresses, slice_str(text), &out);
    return buf_cstr(&out);
}

static void test_every_form_of_a_host_is_replaced_and_restored(void **state)
{
    static const char *const lists[] = {"http://host.test:2380", "host.test", "host.test:1",
                                        "a=http://host.test:1,b=https://[host]:2/path",
                                        "http://user@host.test"};
    (void)state;
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        assert_null(strstr(real(lists[i], SIDE_OUTER), "host"));
        assert_string_equal(back(real(lists[i], SIDE_OUTER)), lists[i]);
        assert_string_equal(back(real(lists[i], SIDE_INNER)), lists[i]);
    }
}

static void test_an_address_keeps_its_own_two_ports(void **state)
{
    (void)state;
    assert_string_equal(real("a:1", SIDE_OUTER), real("a:1", SIDE_OUTER));
    assert_string_not_equal(real("a:1", SIDE_OUTER), real("a:1", SIDE_INNER));
    assert_string_not_equal(real("a:1", SIDE_OUTER), real("a:2", SIDE_OUTER));
}

static void test_a_loopback_address_of_a_scenario_is_replaced_too(void **state)
{
    (void)state;
    assert_string_not_equal(real("127.0.0.1:2379", SIDE_OUTER), "127.0.0.1:2379");
    assert_string_equal(back("from 127.0.0.1:7 and 127.0.0.1:"), "from 127.0.0.1:7 and 127.0.0.1:");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_every_form_of_a_host_is_replaced_and_restored, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_an_address_keeps_its_own_two_ports, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_loopback_address_of_a_scenario_is_replaced_too,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
