/* How the argument of an option is split into values, and how values become arguments again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/each.h"
#include "base/macros.h"
#include "scenario/inputs.h"

static void test_a_comma_splits_only_before_another_value(void **state)
{
    static const char *const cases[][3] = {
        {"--flag", "a=1,b=2,c", "a=1|b=2|c"},
        {"--flag", ",a=1,b=2", "a=1,b=2"},
        {"--flag", "a=1\\,b=2", "a=1\\|b=2"},
        {"--flag", "a=1\\\\,b=2", "a=1\\\\|b=2"},
        {"--flag", "a=1,b\\,c=2", "a=1,b\\|c=2"},
        {"--env", "A=x\\,B=y", "A=x\\|B=y"},
        {"--flag", "cors=http://a,http://b", "cors=http://a,http://b"},
        {"--flag", "host-whitelist=a,localhost,pre-vote", "host-whitelist=a,localhost|pre-vote"},
        {"--flag", "auth-token=simple,ttl=5m,snapshot-count=9",
         "auth-token=simple,ttl=5m|snapshot-count=9"},
        {"--env", "GODEBUG=a=1,b=2,B=x\\,y", "GODEBUG=a=1,b=2|B=x\\,y"},
        {"--program", "a=x,y/z=1,b=z", "a=x,y/z=1|b=z"},
        {"--on", "etcd=a\\,sim", "etcd=a\\|sim"},
        {"--on", ",etcd=a,b", "etcd=a,b"},
    };
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        const struct text_list values =
            run_input_split(run_input_named(cases[i][0]), cases[i][1], mem);
        assert_string_equal(text_list_join(values, "|", mem), cases[i][2]);
    }
    mem_pool_free(pool);
}

static void assert_survives_twice(const struct run_input *row, const char *value, struct mem *mem)
{
    struct run_inputs inputs = {0};
    size_t found = 0;
    assert_true(run_input_add(row, &inputs, value, mem));
    assert_true(run_input_add(row, &inputs, value, mem));
    const struct text_list words = run_inputs_arguments(&inputs, mem);
    for (size_t i = 1; i < words.count; i += 2) {
        const struct text_list values = run_input_split(row, words.items[i], mem);
        for (size_t k = 0; k < values.count; k++, found++) {
            assert_string_equal(values.items[k], value);
        }
    }
    assert_int_equal(found, 2);
}

static void test_every_short_value_survives_a_command_line(void **state)
{
    static const char letters[] = "aA=,\\/";
    const size_t base = sizeof(letters) - 1;
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    (void)state;
    for (size_t number = 0; number < 10000; number++) {
        char value[16] = "N=";
        for (size_t rest = number, len = 2; rest > 0; rest = (rest - 1) / base) {
            value[len++] = letters[(rest - 1) % base];
        }
        ARRAY_EACH (row, run_input_table) {
            if (row->may_begin != NULL) {
                assert_survives_twice(row, value, mem_pool_mem(pool));
            }
        }
    }
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_comma_splits_only_before_another_value),
        cmocka_unit_test(test_every_short_value_survives_a_command_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
