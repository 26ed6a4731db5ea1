/* Trees of every count and size of keys are checked against the invariants of bbolt (tx_check.go,
 * and the assertions in node.go), by code that shares nothing with the module. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rng.h"
#include "bolt/read.h"
#include "bolt/write.h"

#define PAGE      ((size_t)BOLT_PAGE_BYTES)
#define BYTES_MAX 32768 /* the longest key of bbolt */

struct shape {
    size_t count;
    size_t key_len;
    size_t value_len;
    uint64_t seed; /* not 0: lengths are drawn, up to the given ones */
};

struct check {
    const struct shape *shape;
    struct slice file;
    bool *reached; /* for each page */
    size_t entries;
    unsigned leaf_depth;
};

/* Returns the i-th key or value of a tree, valid until the next call with the same `is_key`. */
static struct slice item(const struct shape *shape, size_t i, bool is_key)
{
    static uint8_t bytes[2][BYTES_MAX];
    size_t len = is_key ? shape->key_len : shape->value_len;
    if (shape->seed != 0) {
        struct rng rng = rng_stream(shape->seed, is_key ? "key" : "value", i);
        len >>= rng_below(&rng, 8);
        len = (size_t)rng_range(&rng, 4, (int64_t)len);
    }
    store_u32(bytes[is_key], __builtin_bswap32((uint32_t)i));
    return slice_of(bytes[is_key], len);
}

static const uint8_t *reach(struct check *c, uint64_t number, size_t *bytes)
{
    assert_in_range(number, 3, c->file.len / PAGE - 1);
    const uint8_t *page = c->file.ptr + number * PAGE;
    size_t pages = 1 + (size_t)load_u32(page + 12);
    assert_int_equal(load_u64(page), number);
    assert_true((number + pages) * PAGE <= c->file.len);
    for (size_t i = 0; i < pages; i++) {
        assert_false(c->reached[number + i]);
        c->reached[number + i] = true;
    }
    *bytes = pages * PAGE;
    return page;
}

static void check_page(struct check *c, uint64_t number, unsigned depth)
{
    size_t bytes;
    const uint8_t *page = reach(c, number, &bytes);
    size_t count = load_u32(page + 8) >> 16;
    bool leaf = page[8] == 2;
    assert_in_range(page[8], 1, 2);
    if (leaf) {
        assert_true(count >= 1 || depth == 1);
        assert_true(c->leaf_depth == 0 || c->leaf_depth == depth);
        c->leaf_depth = depth;
    } else {
        assert_true(count >= 2);
    }
    for (size_t i = 0; i < count; i++) {
        const uint8_t *element = page + 16 + 16 * i;
        const uint8_t *place = element + (leaf ? 4 : 0);
        struct slice key = slice_of(element + load_u32(place), load_u32(place + 4));
        struct slice value = slice_of(key.ptr + key.len, leaf ? load_u32(element + 12) : 0);
        assert_true(value.ptr + value.len <= page + bytes);
        /* The key in a branch is the first key below that child. */
        assert_true(slice_eq(key, item(c->shape, c->entries, true)));
        if (leaf) {
            assert_true(slice_eq(value, item(c->shape, c->entries++, false)));
        } else {
            check_page(c, load_u64(element + 8), depth + 1);
        }
    }
}

static size_t count_by_reader(struct mem *mem, struct slice file)
{
    struct bolt_reader *reader = bolt_reader_new(mem, file.len);
    size_t count = 0;
    for (enum bolt_step step = bolt_next(reader); step != BOLT_END; step = bolt_next(reader)) {
        assert_int_not_equal(step, BOLT_BAD);
        if (step == BOLT_READ) {
            struct bolt_part part = bolt_wanted(reader);
            bolt_take(reader, slice_of(file.ptr + part.offset, part.len));
        }
        count += step == BOLT_ENTRY;
    }
    bolt_reader_free(reader);
    return count;
}

static void check_shape(struct buf *file, struct shape shape)
{
    struct bolt_size size = {0};
    for (int pass = 0; pass < 2; pass++) {
        buf_clear(file);
        struct bolt_writer *writer = bolt_begin(file->mem, &size, file);
        for (size_t i = 0; i < shape.count; i++) {
            bolt_add(writer, item(&shape, i, true), item(&shape, i, false), file);
        }
        bolt_bucket_end(writer, "b", file);
        size = bolt_end(writer, file);
        bolt_free(writer);
    }
    assert_int_equal(load_u64(file->ptr + 16 + 40) * PAGE, file->len);
    struct check c = {.shape = &shape,
                      .file = buf_slice(file),
                      .reached = mem_zalloc(file->mem, size.pages, sizeof(bool))};
    size_t bytes;
    const uint8_t *bucket = reach(&c, load_u64(file->ptr + 16 + 16), &bytes) + 16;
    check_page(&c, load_u64(bucket + load_u32(bucket + 4) + load_u32(bucket + 8)), 1);
    assert_int_equal(c.entries, shape.count);
    for (size_t i = 3; i < size.pages; i++) {
        assert_true(c.reached[i]);
    }
    assert_int_equal(count_by_reader(file->mem, c.file), shape.count);
    mem_free(file->mem, c.reached);
}

static void test_every_tree_keeps_the_invariants_of_bbolt(void **state)
{
    /* Four, three, two, one and no keys fit into a page, exactly or just not. */
    static const size_t key_lens[] = {1004, 1005, 1344, 1345, 2024, 2025, 4064, 4065, BYTES_MAX};
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, 0xA5);
    struct buf file;
    (void)state;
    buf_init(&file, mem_pool_mem(pool));
    for (size_t i = 0; i < sizeof(key_lens) / sizeof(key_lens[0]); i++) {
        for (size_t count = 0; count <= 70; count++) {
            check_shape(&file, (struct shape){.count = count, .key_len = key_lens[i]});
        }
    }
    /* Keys of etcd's revisions: one in a leaf, 123 in a branch. */
    for (size_t count = 0; count <= 250; count++) {
        check_shape(&file, (struct shape){.count = count, .key_len = 17, .value_len = 3000});
    }
    for (uint64_t seed = 1; seed <= 150; seed++) {
        check_shape(&file, (struct shape){(size_t)seed, 9000, 9000, seed});
    }
    buf_fini(&file);
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_tree_keeps_the_invariants_of_bbolt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
