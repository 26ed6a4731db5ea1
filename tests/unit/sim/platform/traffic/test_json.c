/* What the listener learns from the bodies and fields of the JSON API. */
#include "listener.h"

#define CLOSED "1 abandoned status=1 the stream or its connection was closed\n"
#define UNREAD "1 abandoned status=2 the call could not be read\n"
#define STREAM "HTTP/1.1 200 OK\r\n\r\n"

static void test_requests_have_the_content_that_etcd_reads(void **state)
{
    static const char *const cases[][3] = {
        {"/v3/kv/range", "{\"range_end\":\"Yg==\",\"limit\":\"2\"}", "Range <12><01>b<18><02>"},
        {"/v3/kv/range", " {\"rangeEnd\": \"Yg==\", \"limit\": 2}\n", "Range <12><01>b<18><02>"},
        {"/v3/kv/range", "{\"sort_order\":\"DESCEND\",\"sortTarget\":1}", "Range (<02>0<01>"},
        {"/v3/kv/range", "{\"result\":{\"limit\":1},\"a\":\"\\\"}\\\\\",\"key\":null,\"limit\":2}",
         "Range <18><02>"},
        {"/v3/kv/range", "{\"error\":1,\"limit\":2}{\"limit\":3}", "Range <18><02>"},
        {"/v3alpha/kv/lease/leases", "", "LeaseLeases"},
        {"/v3/lease/leases", "null", "LeaseLeases"},
        {"/v3/cluster/member/list", "{\"linearizable\":true}", "MemberList <08><01>"}};
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct connection c;
        connection_init(&c);
        struct buf expected = {.mem = c.mem};
        buf_printf(&expected, "1 queued %s\n1 sent\n" CLOSED, cases[i][2]);
        post(&c, cases[i][0], "", cases[i][1]);
        assert_last_events(&c, buf_cstr(&expected));
    }
}

static void test_a_request_that_cannot_be_converted_is_missed_unless_refused(void **state)
{
    static const char *const bodies[] = {"{\"compare\":[{\"key\":\"-_8\"}]}",
                                         "{\"compare\":[{\"version\":1e1}]}",
                                         "{\"compare\":[{}, null]}",
                                         "{\"compare\":[{\"version\":1,\"lease\":1}]}",
                                         "{\"compare\":",
                                         "a=b"};
    struct connection c;
    (void)state;
    for (size_t i = 0; i < COUNT(bodies); i++) {
        connection_init(&c);
        post(&c, "/v3/kv/txn", "", bodies[i]);
        respond(&c, 400, "{\"message\":\"malformed\",\"code\":3}");
        assert_events(&c, "1 queued\nnote status=3 Txn\n1 finished\n");
        post(&c, "/v3/kv/txn", "", bodies[i]);
        respond(&c, 200, "{}");
        assert_last_events(&c, "2 queued\nnote status=2\n"
                               "unread: a JSON request could not be converted\n"
                               "note Txn\n2 finished\n");
    }
    connection_init(&c);
    post(&c, "/v3/watch", "", "{\"create_request\":1}");
    respond(&c, 500, "{\"message\":\"malformed\",\"code\":2}");
    assert_last_events(&c, "1 queued\n1 finished\n");
}

static void test_a_response_that_cannot_be_converted_is_no_error_of_the_server(void **state)
{
    static const char *const bodies[] = {"{\"count\":[]}", "{\"count\":", "<html>", ""};
    (void)state;
    for (size_t i = 0; i < COUNT(bodies); i++) {
        struct connection c;
        connection_init(&c);
        post(&c, "/v3/kv/range", "", "{}");
        respond(&c, 200, bodies[i]);
        assert_last_events(&c, "1 queued Range\n1 sent\nnote status=2\n"
                               "unread: a JSON response is too large or malformed\n" UNREAD);
    }
}

static void test_only_errors_from_in_front_of_etcd_are_unprocessed(void **state)
{
    static const struct {
        int status;
        const char *body;
        const char *end;
    } cases[] = {
        {400, "{\"message\":\"etcdserver: key not found\",\"code\":3}",
         "1 finished status=3 etcdserver: key not found\n"},
        {408, "{\"message\":\"context canceled\",\"code\":1}",
         "1 finished status=1 context canceled\n"},
        {400, "{\"message\":\"invalid grpc-timeout\",\"code\":3}",
         "1 finished status=3 unprocessed invalid grpc-timeout\n"},
        {404, "404 page not found\n", "1 finished status=2 unprocessed 404 page not found\n"},
        {502, "Bad Gateway", "1 finished status=2 Bad Gateway\n"}};
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct connection c;
        connection_init(&c);
        post(&c, "/v3/kv/put", "", "{}");
        assert_events(&c, "1 queued Put\n1 sent\n");
        respond(&c, cases[i].status, cases[i].body);
        assert_last_events(&c, cases[i].end);
    }
}

static void test_messages_of_a_stream_do_not_depend_on_the_reads(void **state)
{
    (void)state;
    for (size_t piece = 1; piece < 200; piece++) {
        struct connection c;
        connection_init(&c);
        c.piece = piece;
        post(&c, "/v3/lease/keepalive", "", "{\"ID\":1}\n{\"ID\":2}{\"ID\":");
        client_reads(&c, STREAM "{\"result\":{\"ID\":\"1\"}}\n{ \"result\": {\"ID\":\"2\"}}\n"
                                "{\"error\":{\"grpc_code\":14,\"message\":\"closing\"}}\n");
        assert_last_events(&c, "1 queued LeaseKeepAlive <08><01>\n1 sent\n1 out <08><02>\n"
                               "1 in <10><01>\n1 in <10><02>\n1 finished status=14 closing\n");
    }
}

static void test_a_stream_ends_at_a_message_that_cannot_be_converted(void **state)
{
    struct connection c;
    (void)state;
    connection_init(&c);
    post(&c, "/v3/lease/keepalive", "", "{\"ID\":1}{\"ID\":2.0}");
    client_reads(&c, STREAM "{\"result\":{\"ID\":\"1\"}}\n");
    assert_last_events(&c, "1 queued LeaseKeepAlive <08><01>\n1 sent\nnote status=2\n"
                           "unread: a JSON request could not be converted\n" UNREAD);
}

static void test_a_stream_of_http_1_ends_at_a_request_that_comes_later(void **state)
{
    struct connection c;
    (void)state;
    connection_init(&c);
    client_writes(&c, "POST /v3/watch HTTP/1.1\r\nContent-Length: 6\r\n\r\n{}{}");
    c.engine.now_ns++;
    client_writes(&c, "{}");
    assert_last_events(&c,
                       "1 queued Watch\n1 sent\n1 out\nnote status=2\n"
                       "unread: etcd may drop the later requests of a stream over HTTP/1\n" UNREAD);
}

static void test_fields_are_metadata_as_for_the_gateway(void **state)
{
    static const char *const cases[][2] = {
        {"AUTHORIZATION: a\r\nAuthorization: b\r\n", "1 queued Put\n1 sent user=a\n" CLOSED},
        {"Grpc-Metadata-Authorization: a\r\n", "1 queued Put\n1 sent user=a\n" CLOSED},
        {"Authorization: a\r\nGrpc-Metadata-Token: b\r\n", "1 queued Put\n1 sent user=b\n" CLOSED},
        {"Grpc-Metadata-Hasleader: true\r\n", "1 queued Put needs-leader\n1 sent\n" CLOSED},
        {"Grpc-Metadata-Hasleader: yes\r\n", "1 queued Put\n1 sent\n" CLOSED},
        {"Token: a\r\nHasleader: true\r\n", "1 queued Put\n1 sent\n" CLOSED}};
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct connection c;
        connection_init(&c);
        post(&c, "/v3/kv/put", cases[i][0], "{}");
        assert_last_events(&c, cases[i][1]);
    }
}

static void test_only_the_listener_gets_the_messages_of_auth(void **state)
{
    struct connection c;
    (void)state;
    connection_init(&c);
    post(&c, "/v3/auth/authenticate", "", "{\"password\":\"secret\"}");
    respond(&c, 200, "{\"token\":\"mine\"}");
    assert_events(&c, "1 queued Authenticate <12><06>secret\n1 sent\n1 finished <12><04>mine\n");
    post(&c, "/v3/auth/authenticate", "", "{\"password\":[\"secret\"]}");
    respond(&c, 200, "{\"token\":\"mine\"}");
#define LINES "to n1: /v3/auth/authenticate\nfrom n1: /v3/auth/authenticate\n"
    assert_string_equal(buf_cstr(&c.trace), LINES LINES);
    buf_clear(&c.events);
    assert_last_events(&c, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_have_the_content_that_etcd_reads),
        cmocka_unit_test(test_a_request_that_cannot_be_converted_is_missed_unless_refused),
        cmocka_unit_test(test_a_response_that_cannot_be_converted_is_no_error_of_the_server),
        cmocka_unit_test(test_only_errors_from_in_front_of_etcd_are_unprocessed),
        cmocka_unit_test(test_messages_of_a_stream_do_not_depend_on_the_reads),
        cmocka_unit_test(test_a_stream_ends_at_a_message_that_cannot_be_converted),
        cmocka_unit_test(test_a_stream_of_http_1_ends_at_a_request_that_comes_later),
        cmocka_unit_test(test_fields_are_metadata_as_for_the_gateway),
        cmocka_unit_test(test_only_the_listener_gets_the_messages_of_auth),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
