/* HTTP/2 sessions: the limits that a peer meets which sends too much or reads too little. */
#include "unit/core/http2/pair.h"

static void test_reading_stops_while_the_peer_does_not_take_output(void **state)
{
    (void)state;
    static uint8_t body[65536];
    struct http2_options options;
    struct pair p;
    http2_options_default(&options);
    options.pending_max = 50000;
    options.pending_wait = 200000;
    pair_init(&p, SIZE_MAX, &options);
    struct http2_stream *first = pair_begin(&p, "/x", true);
    pair_run(&p);
    struct http2_stream *s = p.server.last;
    pair_respond(s, false);
    assert_true(http2_wants_read(p.server.h));
    http2_stream_write(s, slice_of(body, sizeof(body)));
    assert_false(http2_wants_read(
        /* the server waits until the client has taken the answer, which flow control allows */
        p.server.h));
    p.client.consume = false;
    pair_run(&p);
    http2_stream_write(s, slice_of(body, sizeof(body)));
    assert_true(http2_wants_read(p.server.h)); /* the answer waits for flow control, so the server
                                                  has to read the client's WINDOW_UPDATE */
    http2_stream_write(s, slice_of(body, sizeof(body)));
    http2_stream_write(s, slice_of(body, sizeof(body)));
    http2_stream_write(s, slice_of(body, sizeof(body)));
    pair_begin(&p, "/y", true);
    pair_run(&p);
    /* the server has not read the request for /y yet */
    assert_log(&p.server, "request 1 :path=/x\nend 1 after 0\n");
    struct http2_stream *second = pair_begin(&p, "/z", false);
    http2_stream_write(second, slice_str("body"));
    http2_stream_end(second);
    http2_stream_reset(pair_begin(&p, "/given-up", true), HTTP2_CANCEL);
    pair_run(&p);
    assert_log(&p.server, "");
    http2_stream_consume(first, 65535);
    p.client.consume = true;
    pair_run(&p);
    assert_log(&p.server, "request 3 :path=/y\nend 3 after 0\n"
                          "request 5 :path=/z\nend 5 after 4\n");
    pair_fini(&p);
}

static void flood(struct side *side, size_t frames, uint8_t type, uint32_t id, size_t len)
{
    static const uint8_t zeros[16];
    struct buf wire;
    buf_init(&wire, mem_pool_mem(side->pool));
    for (size_t i = 0; i < frames; i++) {
        add_frame(&wire, type, 0, id, slice_of(zeros, len));
    }
    int err = http2_recv(side->h, SEC_NS, buf_slice(&wire));
    side->err = side->err != 0 ? side->err : err;
    buf_fini(&wire);
}

static void test_floods_of_control_frames_end_the_session(void **state)
{
    (void)state;
    static const struct {
        uint8_t type;
        uint32_t id;
        size_t len;
    } kinds[] = {{6, 0, 8}, {4, 0, 0}, {2, 1, 5}};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        struct side side;
        open_raw(&side);
        flood(&side, 900, kinds[i].type, kinds[i].id, kinds[i].len);
        assert_int_equal(side.err, 0);
        flood(&side, 200, kinds[i].type, kinds[i].id, kinds[i].len);
        assert_int_equal(side.err, ERR_LIMIT);
        side_fini(&side);
    }
}

static int ping_at(struct pair *p, int64_t now_ns)
{
    p->now_ns = now_ns;
    http2_ping(p->client.h, 1);
    pair_run(p);
    return p->server.err;
}

/* The rule of grpc-go: the third early ping ends the session. An answer of the server resets the
 * count, and the next ping is never early. Without an open call, a ping is early if it comes less
 * than two hours after the last one. */
static void test_pings_that_come_too_early_end_the_session(void **state)
{
    (void)state;
    struct http2_options options;
    struct pair p;
    http2_options_default(&options);
    options.ping_min_ns = 5 * SEC_NS;
    pair_init(&p, SIZE_MAX, &options);
    pair_begin(&p, "/x", true);
    pair_run(&p);
    for (int i = 0; i < 10; i++) {
        assert_int_equal(ping_at(&p, i * 5 * SEC_NS), 0);
    }
    assert_int_equal(ping_at(&p, 46 * SEC_NS), 0);
    assert_int_equal(ping_at(&p, 47 * SEC_NS), 0);
    pair_respond(p.server.last, true);
    pair_run(&p);
    /* No call is open now, so other rules apply to pings. */
    assert_int_equal(ping_at(&p, 100 * SEC_NS), 0);
    assert_int_equal(ping_at(&p, 200 * SEC_NS), 0);
    assert_int_equal(ping_at(&p, 2 * 60 * MIN_NS + 200 * SEC_NS), 0);
    assert_int_equal(ping_at(&p, 2 * 60 * MIN_NS + 300 * SEC_NS), 0);
    buf_clear(&p.client.log);
    assert_int_equal(ping_at(&p, 2 * 60 * MIN_NS + 400 * SEC_NS), ERR_LIMIT);
    assert_true(slice_starts_with(buf_slice(&p.client.log), "pong 1\ngoaway ENHANCE"));
    assert_true(http2_finished(p.server.h));
    pair_fini(&p);
}

static void test_limit_of_control_frames_recovers_with_time(void **state)
{
    (void)state;
    struct side side;
    struct buf wire;
    open_raw(&side);
    buf_init(&wire, mem_pool_mem(side.pool));
    add_frame(&wire, 6, 0, 0, slice_str("12345678"));
    for (int i = 0; i < 5000; i++) {
        assert_int_equal(http2_recv(side.h, (i + 2) * SEC_NS / 10, buf_slice(&wire)), 0);
        struct buf out;
        buf_init(&out, wire.mem);
        http2_send(side.h, &out, SIZE_MAX);
        buf_fini(&out);
    }
    buf_fini(&wire);
    side_fini(&side);
}

static void test_rapid_resets_end_the_session(void **state)
{
    (void)state;
    struct side side;
    open_raw(&side);
    int opened = 0;
    for (uint32_t id = 1; side.err == 0 && opened < 10000; id += 2, opened++) {
        struct buf wire;
        buf_init(&wire, mem_pool_mem(side.pool));
        add_frame(&wire, 1, 5, id, slice_of(BLOCK, BLOCK_LEN));
        add_frame(&wire, 3, 0, id, slice_of("\0\0\0\x08", 4));
        side.err = http2_recv(side.h, SEC_NS, buf_slice(&wire));
        buf_fini(&wire);
    }
    assert_int_equal(side.err, ERR_LIMIT);
    assert_in_range(opened, 8192, 8194);
    assert_int_equal(http2_stream_count(side.h), 0);
    side_fini(&side);
}

static void begin_answer(struct side *side, struct http2_stream *s)
{
    const struct http2_field status = {slice_str(":status"), slice_str("200"), true, false};
    (void)side;
    http2_stream_respond(s, &status, 1, false);
}

/* Go's client resets its stream after each single renewal of a lease, and at each deadline. */
static void test_resets_after_an_answer_or_a_timeout_are_not_limited(void **state)
{
    (void)state;
    for (int answers = 0; answers < 2; answers++) {
        struct side side;
        struct buf wire;
        open_raw(&side);
        side.on_request = answers ? begin_answer : NULL;
        buf_init(&wire, mem_pool_mem(side.pool));
        for (uint32_t round = 0; round < 1000; round++) {
            for (uint32_t resets = 0; resets < 2; resets++) {
                buf_clear(&wire);
                for (uint32_t id = 40 * round + 1; id < 40 * (round + 1); id += 2) {
                    add_frame(&wire, resets ? 3 : 1, resets ? 0 : 5, id,
                              resets ? slice_of("\0\0\0\x08", 4) : slice_of(BLOCK, BLOCK_LEN));
                }
                int64_t now_ns = answers ? 0 : 100 * MS_NS * (round + resets);
                assert_int_equal(http2_recv(side.h, now_ns, buf_slice(&wire)), 0);
                http2_send(side.h, &wire, SIZE_MAX);
            }
        }
        buf_fini(&wire);
        side_fini(&side);
    }
}

static void answer_at_once(struct side *side, struct http2_stream *s)
{
    (void)side;
    pair_respond(s, true);
}

static void reset_the_rest(struct side *side, struct http2_stream *s)
{
    (void)side;
    http2_stream_reset(s, HTTP2_NO_ERROR);
}

/* Both sides reset a stream that is refused before the end of its request, such as a watch on a
 * learner. */
static void test_resets_after_early_answers_end_no_session(void **state)
{
    (void)state;
    struct pair p;
    pair_init(&p, SIZE_MAX, NULL);
    p.server.on_request = answer_at_once;
    p.client.on_end = reset_the_rest;
    for (int i = 0; i < 10000; i++) {
        pair_begin(&p, "/x", false);
        pair_run(&p);
        assert_int_equal(p.client.err, 0);
        assert_int_equal(p.server.err, 0);
    }
    assert_int_equal(p.client.closes, 10000);
    pair_fini(&p);
}

static void test_garbage_is_an_error_of_the_session(void **state)
{
    (void)state;
    struct side side;
    side_init(&side, true, NULL);
    assert_int_equal(http2_recv(side.h, 0, slice_str("GET / HTTP/1.1\r\n\r\n\r\n\r\n\r\n")),
                     ERR_PROTO);
    assert_false(http2_wants_read(side.h));
    side_fini(&side);

    open_raw(&side);
    flood(&side, 1, 0, 0, 3); /* DATA frames on stream 0 */
    struct buf out;
    buf_init(&out, mem_pool_mem(side.pool));
    http2_send(side.h, &out, SIZE_MAX);
    assert_true(out.len >= 9 && out.ptr[3] == 7); /* the server sends a GOAWAY */
    assert_true(http2_finished(side.h));
    assert_int_equal(http2_recv(side.h, 0, slice_str("x")), ERR_PROTO);
    buf_fini(&out);
    side_fini(&side);
}

static void test_a_claimed_length_allocates_nothing(void **state)
{
    (void)state;
    struct side side;
    struct buf wire;
    open_raw(&side);
    buf_init(&wire, mem_pool_mem(side.pool));
    /* A literal field whose value claims to have 65,000 Huffman-coded bytes, but has none. */
    static const uint8_t block[] = {0x00, 0x01, 'x', 0xff, 0xe9, 0xfa, 0x03};
    add_frame(&wire, 1, 0, 1, slice_of(block, sizeof(block)));
    uint64_t before = http2_received(side.h);
    int err = http2_recv(side.h, SEC_NS, buf_slice(&wire));
    assert_int_equal(err, ERR_LIMIT);
    assert_true(mem_pool_mem(side.pool)->bytes_peak < 65536 + 8 * (before + wire.len));
    buf_fini(&wire);
    side_fini(&side);
}

static void test_many_small_streams_stay_inside_the_budget(void **state)
{
    (void)state;
    struct side side;
    open_raw(&side);
    for (uint32_t id = 1; id < 8000; id += 2) {
        struct buf wire;
        uint8_t frame[64];
        buf_init(&wire, mem_pool_mem(side.pool));
        add_frame(&wire, 1, 5, id, slice_of(BLOCK, BLOCK_LEN));
        memcpy(frame, wire.ptr, wire.len);
        struct slice bytes = slice_of(frame, wire.len);
        buf_fini(&wire);
        if (http2_recv(side.h, SEC_NS, bytes) != 0) {
            break;
        }
        struct mem *mem = mem_pool_mem(side.pool);
        assert_true(mem->bytes - side.log.cap < 65536 + 8 * http2_received(side.h));
    }
    assert_true(http2_stream_count(side.h) >= 50);
    side_fini(&side);
}

static void test_empty_data_without_end_is_a_flood(void **state)
{
    (void)state;
    struct side side;
    struct buf wire;
    open_raw(&side);
    buf_init(&wire, mem_pool_mem(side.pool));
    add_frame(&wire, 1, 4, 1, slice_of(BLOCK, BLOCK_LEN));
    assert_int_equal(http2_recv(side.h, SEC_NS, buf_slice(&wire)), 0);
    buf_fini(&wire);
    flood(&side, 900, 0, 1, 0);
    assert_int_equal(side.err, 0);
    flood(&side, 200, 0, 1, 0);
    assert_int_equal(side.err, ERR_LIMIT);
    side_fini(&side);
}

static void test_endless_continuations_end_the_session(void **state)
{
    (void)state;
    struct side side;
    struct buf wire;
    open_raw(&side);
    buf_init(&wire, mem_pool_mem(side.pool));
    add_frame(&wire, 1, 0, 1, slice_of(BLOCK, BLOCK_LEN));
    for (int i = 0; i < 20; i++) {
        add_frame(&wire, 9, 0, 1, slice_of("\x83", 1));
    }
    assert_int_equal(http2_recv(side.h, SEC_NS, buf_slice(&wire)), ERR_LIMIT);
    buf_clear(&wire);
    http2_send(side.h, &wire, SIZE_MAX);
    assert_true(http2_finished(side.h));
    buf_fini(&wire);
    side_fini(&side);
}

static void test_refusals_reach_a_peer_that_reads_late(void **state)
{
    (void)state;
    struct side side;
    struct buf wire;
    open_raw(&side);
    buf_init(&wire, mem_pool_mem(side.pool));
    for (uint32_t id = 1; id < 600; id += 2) {
        add_frame(&wire, 1, 5, id, slice_of(BLOCK, BLOCK_LEN));
    }
    assert_int_equal(http2_recv(side.h, SEC_NS, buf_slice(&wire)), 0);
    size_t open = http2_stream_count(side.h);
    assert_in_range(open, 30, 299);
    struct buf out;
    buf_init(&out, mem_pool_mem(side.pool));
    size_t before;
    do {
        before = out.len;
        http2_send(side.h, &out, 100);
    } while (out.len > before);
    size_t refused = 0;
    for (size_t at = 0; at + 9 <= out.len;
         at += 9 + ((size_t)out.ptr[at + 1] << 8 | out.ptr[at + 2])) {
        refused += out.ptr[at + 3] == 3 && out.ptr[at + 12] == HTTP2_REFUSED_STREAM;
    }
    assert_int_equal(refused + open, 300);
    assert_false(http2_wants_write(side.h));
    buf_fini(&out);
    buf_fini(&wire);
    side_fini(&side);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reading_stops_while_the_peer_does_not_take_output),
        cmocka_unit_test(test_floods_of_control_frames_end_the_session),
        cmocka_unit_test(test_pings_that_come_too_early_end_the_session),
        cmocka_unit_test(test_limit_of_control_frames_recovers_with_time),
        cmocka_unit_test(test_rapid_resets_end_the_session),
        cmocka_unit_test(test_resets_after_an_answer_or_a_timeout_are_not_limited),
        cmocka_unit_test(test_resets_after_early_answers_end_no_session),
        cmocka_unit_test(test_garbage_is_an_error_of_the_session),
        cmocka_unit_test(test_a_claimed_length_allocates_nothing),
        cmocka_unit_test(test_many_small_streams_stay_inside_the_budget),
        cmocka_unit_test(test_empty_data_without_end_is_a_flood),
        cmocka_unit_test(test_endless_continuations_end_the_session),
        cmocka_unit_test(test_refusals_reach_a_peer_that_reads_late),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
