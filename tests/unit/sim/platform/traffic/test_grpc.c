/* What the listener learns from the streams of gRPC. */
#define ZLIB_CONST
#include <zlib.h>

#include "listener.h"

#define PUT    "/etcdserverpb.KV/Put"
#define KEY    BYTES("\x0a\x01k")
#define DONE   BYTES("\x0a\x02\x18\x07")
#define GZIP   "grpc-encoding=gzip\n"
#define OK     "grpc-status=0\n"
#define SENT   "1 queued Put <0a><01>k\n1 sent\n"
#define UNREAD "1 abandoned status=2 the call could not be read\n"

/* Returns the bytes as `count` members of gzip. */
static struct slice gzip(struct connection *c, struct slice bytes, size_t count)
{
    struct buf out = {.mem = c->mem};
    z_stream z = {.next_in = bytes.ptr, .avail_in = (uInt)bytes.len};
    assert_int_equal(deflateInit2(&z, 1, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
    z.avail_out = (uInt)deflateBound(&z, bytes.len);
    z.next_out = buf_reserve(&out, z.avail_out * count);
    assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
    for (out.len = z.total_out; out.len < count * z.total_out;) {
        buf_add(&out, out.ptr, z.total_out);
    }
    (void)deflateEnd(&z);
    return buf_slice(&out);
}

static void test_compressed_messages_are_inflated(void **state)
{
    struct connection c;
    (void)state;
    connection_init_http2(&c);
    open_call(&c, 1, PUT, GZIP);
    message(&c, false, 1, true, gzip(&c, KEY, 1));
    headers(&c, true, 0, 1, ":status=200\n" GZIP);
    message(&c, true, 1, true, gzip(&c, DONE, 1));
    assert_events(&c, SENT);
    end_call(&c, 1, OK);
    assert_string_equal(buf_cstr(&c.trace), "to n1: Put key=\"k\"\nfrom n1: Put revision=7\n");
    assert_last_events(&c, "1 finished <0a><02><18><07>\n");
}

/* Checks a Put whose response has these fields and this compressed message. */
static void check_unread_response(struct connection *c, const char *fields, struct slice packed,
                                  const char *why)
{
    struct buf expected = {.mem = c->mem};
    buf_printf(&expected, SENT "note status=2\nunread: %s\n" UNREAD, why);
    open_call(c, 1, PUT, GZIP);
    message(c, false, 1, false, KEY);
    headers(c, true, 0, 1, fields);
    message(c, true, 1, true, packed);
    end_call(c, 1, OK);
    assert_last_events(c, buf_cstr(&expected));
}

static void test_a_response_that_cannot_be_decoded_abandons_its_call(void **state)
{
    struct connection c;
    (void)state;
    connection_init_http2(&c);
    check_unread_response(&c, "grpc-encoding=snappy\n", gzip(&c, DONE, 1),
                          "a message is compressed with another encoding than gzip");
    connection_init_http2(&c);
    struct slice cut = gzip(&c, DONE, 1);
    cut.len--;
    check_unread_response(&c, GZIP, cut, "a compressed message is malformed");
    connection_init_http2(&c);
    check_unread_response(&c, GZIP, gzip(&c, BYTES("\x0a\x09"), 1),
                          "a message is malformed, or has too many fields");
    connection_init_http2(&c);
    const size_t mib = (size_t)1 << 20;
    check_unread_response(&c, GZIP, gzip(&c, slice_of(mem_zalloc(c.mem, mib, 1), mib), 65),
                          "a message is larger than 64 MiB");
}

static void test_a_success_without_a_message_is_no_empty_response(void **state)
{
    struct connection c;
    (void)state;
    connection_init_http2(&c);
    open_call(&c, 1, PUT, "");
    message(&c, false, 1, false, KEY);
    end_call(&c, 1, OK);
    assert_last_events(&c, SENT
                       "note status=2\nunread: a call has succeeded without a response\n" UNREAD);
}

static void test_a_request_that_cannot_be_decoded_is_missed_unless_refused(void **state)
{
    struct connection c;
    (void)state;
    connection_init_http2(&c);
    open_call(&c, 1, PUT, "grpc-encoding=snappy\n");
    message(&c, false, 1, true, KEY);
    end_call(&c, 1, "grpc-status=12\n");
    assert_events(&c, "1 queued\n1 finished status=12\n");
    open_call(&c, 3, PUT, "");
    frame(&c, false, FRAME_DATA, 0, 3, BYTES("\0\x04\0\0\x01"));
    end_call(&c, 3, "grpc-status=8\ngrpc-message=grpc: received message larger\n");
    assert_events(&c, "2 queued\n2 finished status=8 grpc: received message larger\n");
    open_call(&c, 5, PUT, "grpc-encoding=snappy\n");
    message(&c, false, 5, true, KEY);
    end_call(&c, 5, "grpc-status=14\n");
    assert_last_events(&c, "3 queued\nnote status=2\n"
                           "unread: a message is compressed with another encoding than gzip\n"
                           "3 finished status=14\n");
}

static void test_the_service_is_part_of_the_name(void **state)
{
    struct connection c;
    (void)state;
    connection_init_http2(&c);
    open_call(&c, 1, "/grpc.health.v1.Health/Watch", "");
    message(&c, false, 1, false, BYTES(""));
    message(&c, true, 1, false, BYTES("\x08\x01"));
    end_call(&c, 1, OK);
    assert_events(&c, "1 queued\nnote /grpc.health.v1.Health/Watch\n1 finished\n");
    open_call(&c, 3, "/etcdserverpb.KV/Watch", "");
    message(&c, false, 3, false, BYTES(""));
    message(&c, true, 3, false, BYTES(""));
    end_call(&c, 3, OK);
    assert_last_events(&c, "2 queued\nnote status=2\n"
                           "unread: it calls a method of etcd that Quorate does not know\n"
                           "note /etcdserverpb.KV/Watch\n2 finished\n");
}

static void test_calls_have_their_metadata(void **state)
{
    static const char *const metadata[] = {"authorization=a\ntoken=b\n", "authorization=a\n",
                                           "hasleader=true\ngrpc-metadata-token=a\n"};
    struct connection c;
    (void)state;
    connection_init_http2(&c);
    for (uint32_t i = 0; i < COUNT(metadata); i++) {
        open_call(&c, 2 * i + 1, PUT, metadata[i]);
        message(&c, false, 2 * i + 1, false, BYTES(""));
        end_call(&c, 2 * i + 1, "grpc-status=3\n");
    }
    assert_last_events(&c, "1 queued Put\n1 sent user=b\n1 finished status=3\n"
                           "2 queued Put\n2 sent user=a\n2 finished status=3\n"
                           "3 queued Put needs-leader\n3 sent\n3 finished status=3\n");
}

static void test_a_larger_table_of_fields_is_followed(void **state)
{
    struct connection c;
    (void)state;
    connection_init_http2(&c);
    frame(&c, false, FRAME_SETTINGS, 0, 0, BYTES("\0\x01\0\0\x20\0"));
    open_call(&c, 1, PUT, "");
    message(&c, false, 1, false, KEY);
    frame(&c, true, FRAME_HEADERS, END_HEADERS, 1, BYTES("\x3f\xe1\x3f\x88")); /* 8192 bytes */
    end_call(&c, 1, "grpc-status=3\n");
    assert_last_events(&c, SENT "1 finished status=3\n");
}

static void test_the_oldest_of_too_many_calls_is_abandoned(void **state)
{
    const uint32_t most = 16384;
    struct connection c;
    (void)state;
    connection_init_http2(&c);
    open_call(&c, 1, PUT, "");
    message(&c, false, 1, false, KEY);
    for (uint32_t i = 1; i < most; i++) {
        open_call(&c, 2 * i + 1, PUT, "");
    }
    assert_events(&c, SENT);
    open_call(&c, 2 * most + 1, PUT, "");
    end_call(&c, 1, "grpc-status=3\n");
    assert_last_events(&c, "note status=2\nunread: it has more than 16384 open calls\n" UNREAD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_compressed_messages_are_inflated),
        cmocka_unit_test(test_a_response_that_cannot_be_decoded_abandons_its_call),
        cmocka_unit_test(test_a_success_without_a_message_is_no_empty_response),
        cmocka_unit_test(test_a_request_that_cannot_be_decoded_is_missed_unless_refused),
        cmocka_unit_test(test_the_service_is_part_of_the_name),
        cmocka_unit_test(test_calls_have_their_metadata),
        cmocka_unit_test(test_a_larger_table_of_fields_is_followed),
        cmocka_unit_test(test_the_oldest_of_too_many_calls_is_abandoned),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
