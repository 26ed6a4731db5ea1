#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "snapshot/wire.h"

struct world {
    struct mem_pool *pool;
    struct buf out;
};

static void begin(struct world *w)
{
    w->pool = mem_pool_new(1 << 16, 0xA5);
    buf_init(&w->out, mem_pool_mem(w->pool));
}

static void end(struct world *w)
{
    buf_fini(&w->out);
    mem_pool_free(w->pool);
}

static void test_encoded_request_is_decoded(void **state)
{
    const struct snapshot_ask ask = {100, 3, 77, 4096, 16384};
    struct snapshot_ask got;
    struct world w;
    (void)state;
    begin(&w);
    snapshot_put_ask(&w.out, &ask);
    assert_int_equal(snapshot_get_ask(buf_slice(&w.out), &got), 0);
    assert_memory_equal(&got.offset, &ask.offset, sizeof(ask.offset));
    assert_true(got.index == 100 && got.term == 3 && got.file == 77 && got.want == 16384);
    for (size_t len = 0; len < w.out.len; len++) {
        assert_int_equal(snapshot_get_ask(slice_of(w.out.ptr, len), &got), ERR_PROTO);
    }
    buf_add_u8(&w.out, 0);
    assert_int_equal(snapshot_get_ask(buf_slice(&w.out), &got), ERR_PROTO);
    end(&w);
}

static void test_first_request_for_a_snapshot_must_have_offset_0(void **state)
{
    const struct snapshot_ask ask = {100, 3, 0, 8, 16384};
    struct snapshot_ask got;
    struct world w;
    (void)state;
    begin(&w);
    snapshot_put_ask(&w.out, &ask);
    assert_int_equal(snapshot_get_ask(buf_slice(&w.out), &got), ERR_PROTO);
    end(&w);
}

static void test_a_piece_beyond_the_end_of_the_file_is_refused(void **state)
{
    struct snapshot_piece piece = {100, 3, 77, 10, 6, slice_str("abcd")};
    struct snapshot_piece got;
    struct world w;
    (void)state;
    begin(&w);
    snapshot_put_piece(&w.out, &piece);
    assert_int_equal(snapshot_get_piece(buf_slice(&w.out), &got), 0);
    assert_true(got.size == 10 && got.offset == 6 && slice_eq_str(got.bytes, "abcd"));
    assert_int_equal(snapshot_get_piece(slice_of(w.out.ptr, w.out.len - 4), &got), ERR_PROTO);
    piece.offset = 7;
    buf_clear(&w.out);
    snapshot_put_piece(&w.out, &piece);
    assert_int_equal(snapshot_get_piece(buf_slice(&w.out), &got), ERR_PROTO);
    piece.offset = UINT64_MAX;
    buf_clear(&w.out);
    snapshot_put_piece(&w.out, &piece);
    assert_int_equal(snapshot_get_piece(buf_slice(&w.out), &got), ERR_PROTO);
    piece.offset = 0;
    piece.size = UINT64_MAX;
    buf_clear(&w.out);
    snapshot_put_piece(&w.out, &piece);
    assert_int_equal(snapshot_get_piece(buf_slice(&w.out), &got), ERR_PROTO);
    end(&w);
}

static void test_end_with_an_unknown_result_is_refused(void **state)
{
    struct snapshot_end e = {100, 3, SNAPSHOT_GONE};
    struct snapshot_end got;
    struct world w;
    (void)state;
    begin(&w);
    snapshot_put_end(&w.out, &e);
    assert_int_equal(snapshot_get_end(buf_slice(&w.out), &got), 0);
    assert_int_equal(got.what, SNAPSHOT_GONE);
    w.out.ptr[16] = 4;
    assert_int_equal(snapshot_get_end(buf_slice(&w.out), &got), ERR_PROTO);
    w.out.ptr[16] = 0;
    assert_int_equal(snapshot_get_end(buf_slice(&w.out), &got), ERR_PROTO);
    end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_encoded_request_is_decoded),
        cmocka_unit_test(test_first_request_for_a_snapshot_must_have_offset_0),
        cmocka_unit_test(test_a_piece_beyond_the_end_of_the_file_is_refused),
        cmocka_unit_test(test_end_with_an_unknown_result_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
