/* HTTP/2 sessions: how they begin and end, and which requests they accept. */
#include "unit/core/http2/pair.h"

static void test_preface_is_distinguished_from_http1(void **state)
{
    (void)state;
    const char *preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    assert_int_equal(http2_preface_match(slice_of(NULL, 0)), HTTP2_MATCH_MORE);
    for (size_t i = 1; i < HTTP2_PREFACE_LEN; i++) {
        assert_int_equal(http2_preface_match(slice_of(preface, i)), HTTP2_MATCH_MORE);
    }
    assert_int_equal(http2_preface_match(slice_str(preface)), HTTP2_MATCH_YES);
    assert_int_equal(http2_preface_match(slice_str("GET / HTTP/1.1\r\n")), HTTP2_MATCH_NO);
    assert_int_equal(http2_preface_match(slice_str("PRI * HTTP/1.1\r\n")), HTTP2_MATCH_NO);
}

static void test_first_output_has_the_settings_of_etcd_in_its_order(void **state)
{
    (void)state;
    struct pair p;
    struct buf out;
    pair_init(&p, SIZE_MAX, NULL);
    buf_init(&out, mem_pool_mem(p.server.pool));
    http2_send(p.server.h, &out, SIZE_MAX);
    static const uint8_t server[] = {
        0, 0, 12, 4, 0, 0, 0, 0, 0,  0, 5,
        0, 0, 64, 0, 0, 3, 0, 0, 16, 0}; /* a SETTINGS frame with a maximum of 4096 streams */
    assert_int_equal(out.len, sizeof(server));
    assert_memory_equal(out.ptr, server, sizeof(server));
    buf_clear(&out);
    http2_send(p.client.h, &out, SIZE_MAX);
    assert_int_equal(out.len, HTTP2_PREFACE_LEN + 9);
    assert_false(http2_settled(p.client.h));
    assert_int_equal(http2_recv(p.client.h, 0, slice_of(server, sizeof(server))), 0);
    assert_true(http2_settled(p.client.h));
    buf_fini(&out);
    pair_fini(&p);
}

static void test_settings_announce_the_limit_of_streams(void **state)
{
    (void)state;
    struct http2_options options;
    struct pair p;
    struct buf out;
    http2_options_default(&options);
    options.streams_max = 7;
    pair_init(&p, SIZE_MAX, &options);
    buf_init(&out, mem_pool_mem(p.server.pool));
    http2_send(p.server.h, &out, SIZE_MAX);
    static const uint8_t told[] = {0, 3, 0, 0, 0, 7};
    assert_int_equal(out.len, 9 + 12);
    assert_memory_equal(out.ptr + 9 + 6, told, sizeof(told));
    buf_fini(&out);
    pair_fini(&p);
}

static void test_ping_is_answered(void **state)
{
    (void)state;
    struct pair p;
    pair_init(&p, 2, NULL);
    http2_ping(p.client.h, 0x1234);
    pair_run(&p);
    assert_log(&p.client, "pong 1234\n");
    http2_ping(p.server.h, 0xabcdef);
    pair_run(&p);
    assert_log(&p.server, "pong abcdef\n");
    pair_fini(&p);
}

static void test_graceful_goaway_lets_open_streams_end(void **state)
{
    (void)state;
    struct pair p;
    pair_init(&p, SIZE_MAX, NULL);
    pair_begin(&p, "/x", true);
    pair_run(&p);
    http2_goaway(p.server.h, HTTP2_NO_ERROR);
    pair_run(&p);
    assert_log(&p.client, "goaway NO_ERROR\n");
    struct http2_stream *none;
    assert_int_equal(http2_request(p.client.h, NULL, 0, true, NULL, &none), ERR_CONN_CLOSED);
    assert_false(http2_finished(p.server.h));
    pair_respond(p.server.last, true);
    pair_run(&p);
    assert_log(&p.client, "response 1 status 200 content-type=text/x\nend 1 after 0\n"
                          "close 1 ok NO_ERROR\n");
    assert_true(http2_finished(p.server.h));
    assert_true(http2_finished(p.client.h));
    pair_fini(&p);
}

static void test_request_past_the_goaway_is_unprocessed(void **state)
{
    (void)state;
    struct pair p;
    pair_init(&p, SIZE_MAX, NULL);
    pair_begin(&p, "/x", true);
    pair_run(&p);
    http2_goaway(p.server.h, HTTP2_NO_ERROR);
    /* The client sends this request before the GOAWAY of the server arrives. */
    pair_begin(&p, "/y", true);
    pair_run(&p);
    assert_log(&p.client, "goaway NO_ERROR\nclose 3 ERR_CANCELED REFUSED_STREAM unprocessed\n");
    assert_log(&p.server, "request 1 :path=/x\nend 1 after 0\n");
    pair_fini(&p);
}

static void test_terminated_session_finishes_after_its_goaway(void **state)
{
    (void)state;
    struct pair p;
    pair_init(&p, SIZE_MAX, NULL);
    pair_begin(&p, "/x", true);
    pair_run(&p);
    http2_terminate(p.server.h, HTTP2_NO_ERROR);
    assert_false(http2_finished(p.server.h));
    pair_run(&p);
    assert_true(http2_finished(p.server.h));
    assert_int_equal(http2_recv(p.server.h, 0, slice_str("x")), ERR_CONN_CLOSED);
    pair_fini(&p);
}

static void test_streams_over_the_limit_are_refused_and_others_continue(void **state)
{
    (void)state;
    struct http2_options options;
    struct pair p;
    http2_options_default(&options);
    options.streams_max = 2;
    pair_init(&p, SIZE_MAX, &options);
    for (int i = 0; i < 3; i++) {
        pair_begin(&p, "/x", true);
    }
    pair_run(&p);
    assert_log(&p.client, "close 5 ERR_CANCELED REFUSED_STREAM unprocessed\n");
    pair_respond(p.server.last, true);
    pair_run(&p);
    assert_int_equal(p.client.closes, 2);
    pair_begin(&p, "/x", true);
    pair_run(&p);
    assert_int_equal(http2_stream_count(p.server.h), 2);
    pair_fini(&p);
}

/* Adds a literal header field without indexing or Huffman coding. */
static void add_literal(struct buf *block, const char *name, const char *value)
{
    buf_add_u8(block, 0);
    buf_add_u8(block, (uint8_t)strlen(name));
    buf_add_str(block, name);
    buf_add_u8(block, (uint8_t)strlen(value));
    buf_add_str(block, value);
}

/* Begins n streams at once from a new client, with the shortest possible requests. */
static void begin_streams(struct side *side, uint32_t n)
{
    struct buf wire;
    buf_init(&wire, mem_pool_mem(side->pool));
    add_preface(&wire);
    for (uint32_t i = 0; i < n; i++) {
        add_frame(&wire, 1, 5, 2 * i + 1, slice_of(BLOCK, BLOCK_LEN));
    }
    assert_int_equal(http2_recv(side->h, SEC_NS, buf_slice(&wire)), 0);
    buf_fini(&wire);
}

static void test_new_connection_accepts_the_announced_number_of_streams(void **state)
{
    (void)state;
    struct http2_reserve reserve = {.left = (uint64_t)5000 * HTTP2_STREAM_BYTES};
    struct http2_options options;
    struct side first;
    struct side second;
    http2_options_default(&options);
    options.reserve = &reserve;
    side_init(&first, true, &options);
    begin_streams(&first, 4096);
    assert_int_equal(http2_stream_count(first.h), 4096);
    assert_int_equal(reserve.left, 904 * HTTP2_STREAM_BYTES);
    /* Streams use a reserve that all connections share, then the budget of their own connection.
     * The second client gets the rest of the reserve (904 streams) and some more. */
    side_init(&second, true, &options);
    begin_streams(&second, 4096);
    assert_int_equal(reserve.left, 0);
    assert_in_range(http2_stream_count(second.h), 904, 4095);
    side_fini(&second);
    side_fini(&first);
    assert_int_equal(reserve.left, 5000 * HTTP2_STREAM_BYTES);
}

static void test_requests_past_the_limit_wait_for_their_turn(void **state)
{
    (void)state;
    struct http2_options options;
    struct pair p;
    http2_options_default(&options);
    options.streams_max = 2;
    pair_init(&p, SIZE_MAX, &options);
    pair_run(&p); /* the client receives the limit of 2 streams */
    for (int i = 0; i < 4; i++) {
        pair_begin(&p, "/x", true);
    }
    pair_run(&p);
    assert_log(&p.server, "request 1 :path=/x\nend 1 after 0\nrequest 3 :path=/x\nend 3 after 0\n");
    pair_respond(p.server.last, true);
    pair_run(&p);
    assert_log(&p.server, "close 3 ok NO_ERROR\nrequest 5 :path=/x\nend 5 after 0\n");
    buf_clear(&p.client.log);
    /* A request that was not sent before the GOAWAY may be sent to another server. */
    http2_goaway(p.server.h, HTTP2_NO_ERROR);
    pair_run(&p);
    pair_respond(p.server.last, true);
    pair_run(&p);
    assert_log(&p.client, "goaway NO_ERROR\nresponse 5 status 200 content-type=text/x\n"
                          "end 5 after 0\nclose 5 ok NO_ERROR\n"
                          "close 7 ERR_CANCELED REFUSED_STREAM unprocessed\n");
    pair_fini(&p);
}

static void test_too_many_fields_end_the_stream_only(void **state)
{
    (void)state;
    struct http2_options options;
    struct pair p;
    http2_options_default(&options);
    options.field_bytes_max = 100;
    pair_init(&p, SIZE_MAX, &options);
    char path[101] = "/";
    memset(path + 1, 'x', 99);
    pair_begin(&p, path, true);
    pair_begin(&p, "/short", true);
    pair_run(&p);
    assert_log(&p.client, "close 1 ERR_CANCELED ENHANCE_YOUR_CALM\n");
    assert_log(&p.server, "request 3 :path=/short\nend 3 after 0\n");
    pair_fini(&p);
}

/* Sends one request with the given fields (name, value, …). Returns true if the server accepted
 * it. */
static bool takes(const char *const *fields, size_t count)
{
    struct side side;
    struct buf block;
    struct buf wire;
    open_raw(&side);
    buf_init(&block, mem_pool_mem(side.pool));
    buf_init(&wire, mem_pool_mem(side.pool));
    for (size_t i = 0; i + 1 < count; i += 2) {
        add_literal(&block, fields[i], fields[i + 1]);
    }
    add_frame(&wire, 1, 5, 1, buf_slice(&block));
    /* Stream 3 is a valid request, which the server must accept even if it refuses stream 1. */
    add_frame(&wire, 1, 5, 3, slice_of(BLOCK, BLOCK_LEN));
    assert_int_equal(http2_recv(side.h, SEC_NS, buf_slice(&wire)), 0);
    bool taken = side.log.len > 9 && memcmp(side.log.ptr, "request 1", 9) == 0;
    assert_non_null(strstr(buf_cstr(&side.log), "request 3"));
    buf_fini(&block);
    buf_fini(&wire);
    side_fini(&side);
    return taken;
}

#define TAKES(...)                            \
    takes((const char *const[]){__VA_ARGS__}, \
          sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *))
#define METHOD ":method", "POST"
#define SCHEME ":scheme", "http"
#define PATH   ":path", "/"

/* etcdctl sends the whole URL of an endpoint as :authority, and etcd accepts that. */
static void test_any_authority_is_accepted(void **state)
{
    (void)state;
    assert_true(TAKES(METHOD, SCHEME, PATH, ":authority", "127.0.0.1:2379"));
    assert_true(TAKES(METHOD, SCHEME, PATH, ":authority", "http://127.0.0.1:2379"));
    assert_true(TAKES(METHOD, SCHEME, PATH, "te", "trailers", "x-a", ""));
}

static void test_malformed_requests_end_their_stream_only(void **state)
{
    (void)state;
    assert_false(TAKES(METHOD, SCHEME));
    assert_false(TAKES(METHOD, PATH));
    assert_false(TAKES(SCHEME, PATH));
    assert_false(TAKES(METHOD, SCHEME, ":path", ""));
    assert_false(TAKES(METHOD, METHOD, SCHEME, PATH));
    assert_false(TAKES(METHOD, SCHEME, "x-a", "b", PATH));
    assert_false(TAKES(METHOD, SCHEME, PATH, ":status", "200"));
    assert_false(TAKES(METHOD, SCHEME, PATH, "X-A", "b"));
    assert_false(TAKES(METHOD, SCHEME, PATH, "", "b"));
    assert_false(TAKES(METHOD, SCHEME, PATH, "x-a", "b\r\nx-c: d"));
    assert_false(TAKES(METHOD, SCHEME, PATH, "connection", "close"));
    assert_false(TAKES(METHOD, SCHEME, PATH, "te", "gzip"));
}

/* The server does not check the bytes of a field again that the request before has, too. */
static void test_fields_of_an_earlier_request_excuse_no_malformed_one(void **state)
{
    (void)state;
    /* 82 86 84: method, scheme and path from the static table. 40 adds a field to the dynamic
     * table, BE repeats that field, and 0F 2F only its name. */
    static const struct {
        const char *first;
        const char *second;
        bool taken;
    } cases[] = {
        {"\x82\x86\x84\x40\x02te\x08trailers", "\x82\x86\x84\xBE", true},
        {"\x82\x86\x84\x40\x02te\x08trailers", "\x82\x86\x84\x0F\x2F\x04gzip", false},
        {"\x82\x86\x84\x40\x01x\x01y", "\x82\x86\x84\x0F\x2F\x03y\nz", false},
        {"\x01\x01h\x82\x86\x84", "\x40\x01x\x01y\x82\x86\x84", false},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct side side;
        struct buf wire;
        open_raw(&side);
        buf_init(&wire, mem_pool_mem(side.pool));
        add_frame(&wire, 1, 5, 1, slice_str(cases[i].first));
        add_frame(&wire, 1, 5, 3, slice_str(cases[i].second));
        assert_int_equal(http2_recv(side.h, SEC_NS, buf_slice(&wire)), 0);
        assert_non_null(strstr(buf_cstr(&side.log), "request 1"));
        assert_int_equal(strstr(buf_cstr(&side.log), "request 3") != NULL, cases[i].taken);
        buf_fini(&wire);
        side_fini(&side);
    }
}

static void test_error_of_a_stream_is_not_one_of_the_session(void **state)
{
    (void)state;
    struct side side;
    struct buf wire;
    open_raw(&side);
    buf_init(&wire, mem_pool_mem(side.pool));
    add_frame(&wire, 1, 4, 1, slice_of(BLOCK, BLOCK_LEN));
    add_frame(&wire, 1, 4, 3, slice_of(BLOCK, BLOCK_LEN));
    add_frame(&wire, 8, 0, 1,
              slice_of("\x7f\xff\xff\xff", 4)); /* overflows the flow-control window of stream 1 */
    assert_int_equal(http2_recv(side.h, SEC_NS, buf_slice(&wire)), 0);
    buf_clear(&wire);
    http2_send(side.h, &wire, SIZE_MAX);
    assert_log(&side, "request 1 :path=/\nrequest 3 :path=/\n"
                      "close 1 ERR_CANCELED FLOW_CONTROL_ERROR\n");
    buf_clear(&wire);
    add_frame(
        &wire, 8, 0, 0,
        slice_of("\x7f\xff\xff\xff", 4)); /* overflows the flow-control window of the connection */
    assert_int_equal(http2_recv(side.h, SEC_NS, buf_slice(&wire)), ERR_PROTO);
    buf_fini(&wire);
    side_fini(&side);
}

static void test_pushed_streams_are_reset(void **state)
{
    (void)state;
    struct pair p;
    struct buf wire;
    pair_init(&p, SIZE_MAX, NULL);
    pair_begin(&p, "/x", true);
    buf_init(&wire, mem_pool_mem(p.client.pool));
    http2_send(p.client.h, &wire, SIZE_MAX);
    buf_clear(&wire);
    add_frame(&wire, 4, 0, 0, slice_of(NULL, 0));
    add_frame(&wire, 5, 4, 1,
              slice_of("\0\0\0\2\x82\x86\x84\x01\x01"
                       "a",
                       10));
    assert_int_equal(http2_recv(p.client.h, SEC_NS, buf_slice(&wire)), 0);
    buf_clear(&wire);
    http2_send(p.client.h, &wire, SIZE_MAX);
    assert_int_equal(wire.ptr[wire.len - 13 + 3], 3); /* the last frame is RST_STREAM */
    assert_int_equal(wire.ptr[wire.len - 5], 2);      /* the frame resets stream 2 */
    assert_log(&p.client, "");
    buf_fini(&wire);
    pair_fini(&p);
}

static void test_informational_answers_are_ignored(void **state)
{
    (void)state;
    struct pair p;
    struct buf wire;
    pair_init(&p, SIZE_MAX, NULL);
    pair_begin(&p, "/x", true);
    buf_init(&wire, mem_pool_mem(p.client.pool));
    http2_send(p.client.h, &wire, SIZE_MAX);
    buf_clear(&wire);
    add_frame(&wire, 4, 0, 0, slice_of(NULL, 0));
    add_frame(&wire, 1, 4, 1,
              slice_of("\x08\x03"
                       "103",
                       5));
    add_frame(&wire, 1, 5, 1, slice_of("\x88", 1));
    assert_int_equal(http2_recv(p.client.h, SEC_NS, buf_slice(&wire)), 0);
    assert_log(&p.client, "response 1 status 200\nend 1 after 0\nclose 1 ok NO_ERROR\n");
    buf_fini(&wire);
    pair_fini(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_preface_is_distinguished_from_http1),
        cmocka_unit_test(test_first_output_has_the_settings_of_etcd_in_its_order),
        cmocka_unit_test(test_settings_announce_the_limit_of_streams),
        cmocka_unit_test(test_ping_is_answered),
        cmocka_unit_test(test_graceful_goaway_lets_open_streams_end),
        cmocka_unit_test(test_request_past_the_goaway_is_unprocessed),
        cmocka_unit_test(test_terminated_session_finishes_after_its_goaway),
        cmocka_unit_test(test_streams_over_the_limit_are_refused_and_others_continue),
        cmocka_unit_test(test_new_connection_accepts_the_announced_number_of_streams),
        cmocka_unit_test(test_requests_past_the_limit_wait_for_their_turn),
        cmocka_unit_test(test_too_many_fields_end_the_stream_only),
        cmocka_unit_test(test_any_authority_is_accepted),
        cmocka_unit_test(test_malformed_requests_end_their_stream_only),
        cmocka_unit_test(test_fields_of_an_earlier_request_excuse_no_malformed_one),
        cmocka_unit_test(test_error_of_a_stream_is_not_one_of_the_session),
        cmocka_unit_test(test_pushed_streams_are_reset),
        cmocka_unit_test(test_informational_answers_are_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
