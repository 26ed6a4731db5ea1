/* Compares the index of key ranges with a scan. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/macros.h"
#include "journal/span_index.h"

#define SPANS 1000

static struct key_span random_span(uint64_t seed)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
    const uint64_t bits = hash64(&seed, sizeof(seed), 1);
    const char *begin = &letters[bits % 23];
    return (struct key_span){slice_of(begin, bits % 29 != 0 ? 1 : 0),
                             slice_of(begin + 1 + bits % 3, bits % 31 != 0 ? 1 : 0)};
}

static bool overlap(struct key_span a, struct key_span b)
{
    return key_span_has(a, b.begin) || key_span_has(b, a.begin);
}

static void test_it_finds_what_a_scan_finds(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(1 << 26, -1);
    struct span_index index = {0};
    bool is_removed[SPANS] = {0};
    for (size_t i = 0; i < SPANS; i++) {
        const struct key_span query = random_span(SPANS + i);
        size_t overlapping = 0;
        size_t at_key = 0;
        span_index_add(&index, random_span(i), &is_removed[i], mem_pool_mem(pool));
        for (size_t k = 0; k <= i; k++) {
            overlapping += !is_removed[k] && overlap(random_span(k), query);
            at_key += !is_removed[k] && key_span_has(random_span(k), query.begin);
        }
        SPANS_AT (entry, index, query.begin) {
            assert_true(key_span_has(entry->span, query.begin));
            at_key--;
        }
        SPANS_IN (entry, index, query) {
            assert_true(overlap(entry->span, query));
            overlapping--;
            if (i % 20 == 0) {
                *(bool *)entry->item = true;
                span_index_remove(&index, entry);
            }
        }
        assert_int_equal(at_key, 0);
        assert_int_equal(overlapping, 0);
    }
    mem_pool_free(pool);
}

static size_t depth_of(const struct span_entry *tree)
{
    if (tree == NULL) {
        return 0;
    }
    const size_t left = depth_of(tree->left);
    const size_t right = depth_of(tree->right);
    return 1 + MAX(left, right);
}

static void test_entries_that_come_in_order_keep_it_shallow(void **state)
{
    (void)state;
    struct mem_pool *pool = mem_pool_new(1 << 26, -1);
    struct span_index index = {0};
    for (size_t i = 0; i < SPANS; i++) {
        span_index_add(&index, random_span(0), NULL, mem_pool_mem(pool));
    }
    assert_in_range(depth_of(index.root), 10, 40);
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_finds_what_a_scan_finds),
        cmocka_unit_test(test_entries_that_come_in_order_keep_it_shallow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
