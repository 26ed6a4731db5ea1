/* The forms of HTTP/1 in which a call of the JSON API can come. */
#include "listener.h"

#define PUT_HEAD    "POST /v3/kv/put HTTP/1.1\r\nHost: etcd\r\n"
#define PUT_BODY    "{\"key\":\"YQ==\"}"
#define PUT         PUT_HEAD "Content-Length: 14\r\n\r\n" PUT_BODY
#define DONE        "{\"header\":{\"revision\":\"7\"}}"
#define OK          "HTTP/1.1 200 OK\r\nContent-Length: 27\r\n\r\n" DONE

#define PUT_SENT(n) #n " queued Put <0a><01>a\n" #n " sent\n"
#define PUT_DONE(n) #n " finished <0a><02><18><07>\n"
#define CLOSED(n)   #n " abandoned status=1 the stream or its connection was closed\n"

/* Checks the events of a whole connection, for reads of several sizes. */
static void check(const char *requests, const char *responses, const char *expected)
{
    static const size_t pieces[] = {1, 2, 7, SIZE_MAX};
    for (size_t i = 0; i < COUNT(pieces); i++) {
        struct connection c;
        connection_init(&c);
        c.piece = pieces[i];
        client_writes(&c, requests);
        client_reads(&c, responses);
        assert_last_events(&c, expected);
    }
}

static void test_each_form_of_a_request_is_the_same_call(void **state)
{
    static const char *const forms[] = {
        PUT,
        "\r\n" PUT,
        PUT_HEAD "content-LENGTH:14\r\n\r\n" PUT_BODY,
        PUT_HEAD "Transfer-Encoding: Chunked\r\n\r\nE\r\n" PUT_BODY "\r\n0\r\n\r\n",
        PUT_HEAD "Transfer-Encoding: chunked\r\n\r\n3;a=b\r\n{\"k\r\nb\r\ney\":\"YQ==\"}\r\n"
                 "0\r\nChecksum: 1\r\n\r\n",
        PUT_HEAD "Connection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 14\r\n\r\n" PUT_BODY,
        PUT_HEAD "Content-Encoding: gzip\r\nContent-Length: 14\r\n\r\n" PUT_BODY, /* is ignored */
        "POST /v3/kv/put HTTP/1.1\nHost: etcd\nContent-Length: 14\n\n" PUT_BODY,
        "POST /v3/kv/put HTTP/1.0\r\nContent-Length: 14\r\n\r\n" PUT_BODY,
        "POST http://etcd:2379/v3/kv/put HTTP/1.1\r\nContent-Length: 14\r\n\r\n" PUT_BODY,
        "POST /v3beta/kv/%70ut?key=Yg== HTTP/1.1\r\nContent-Length: 14\r\n\r\n" PUT_BODY};
    struct connection c;
    (void)state;
    for (size_t i = 0; i < COUNT(forms); i++) {
        check(forms[i], OK, PUT_SENT(1) PUT_DONE(1));
        connection_init(&c);
        client_writes(&c, forms[i]);
        client_writes(&c, PUT);
        assert_last_events(&c, PUT_SENT(1) PUT_SENT(2) CLOSED(1) CLOSED(2));
    }
}

static void test_each_form_of_a_response_is_the_same_result(void **state)
{
    static const char *const forms[] = {
        "HTTP/1.1 100 Continue\r\n\r\n" OK, "HTTP/1.0 200 OK\r\n\r\n" DONE,
        "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" DONE,
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{\n\r\n"
        "1a\r\n\"header\":{\"revision\":\"7\"}}\r\n0\r\nGrpc-Trailer-A: b\r\n\r\n"};
    (void)state;
    for (size_t i = 0; i < COUNT(forms); i++) {
        check(PUT, forms[i], PUT_SENT(1) PUT_DONE(1));
    }
}

static void test_a_call_after_a_response_without_a_body_is_read(void **state)
{
#define AFTER_PAGE(note) "1 queued\n" PUT_SENT(2) note "1 finished\n" PUT_DONE(2)
    (void)state;
    check("HEAD /health HTTP/1.1\r\n\r\n" PUT, "HTTP/1.1 200 OK\r\nContent-Length: 17\r\n\r\n" OK,
          AFTER_PAGE("note /health\n"));
    check("HEAD /health HTTP/1.1\r\n\r\n" PUT,
          "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" OK, AFTER_PAGE("note /health\n"));
    check("GET /a HTTP/1.1\r\n\r\n" PUT, "HTTP/1.1 204 No Content\r\n\r\n" OK,
          AFTER_PAGE("note /a\n"));
    check("GET /a HTTP/1.1\r\n\r\n" PUT, "HTTP/1.1 304 Same\r\nContent-Length: 9\r\n\r\n" OK,
          AFTER_PAGE(""));
}

static void test_pipelined_calls_get_their_responses_in_order(void **state)
{
    (void)state;
    check(PUT "POST /v3/kv/range HTTP/1.1\r\nContent-Length: 14\r\n\r\n" PUT_BODY PUT,
          OK "HTTP/1.1 200 OK\r\nContent-Length: 13\r\n\r\n{\"count\":\"3\"}",
          PUT_SENT(1) "2 queued Range <0a><01>a\n2 sent\n" PUT_SENT(3)
              PUT_DONE(1) "2 finished  <03>\n" CLOSED(3));
}

static void test_a_call_lasts_from_one_closing_brace_to_the_other(void **state)
{
    struct connection c;
    (void)state;
    connection_init(&c);
    client_writes(&c, PUT_HEAD "Transfer-Encoding: chunked\r\n\r\n14\r\n{\"key\":\"YQ==\"");
    assert_events(&c, "");
    client_writes(&c, "} junk");
    assert_events(&c, PUT_SENT(1));
    client_reads(&c, "HTTP/1.1 200 OK\r\nContent-Length: 28\r\n\r\n{\"header\":{\"revision\":7}");
    assert_events(&c, "");
    client_reads(&c, "}");
    assert_last_events(&c, PUT_DONE(1));
}

static void test_a_request_that_is_cut_off_was_not_sent(void **state)
{
    (void)state;
    check(PUT_HEAD "Content-Length: 14\r\n\r\n{\"key\"", "", "1 queued Put\n" CLOSED(1));
}

static void test_a_refusal_before_the_body_misses_nothing(void **state)
{
    (void)state;
    check(PUT_HEAD "Expect: 100-continue\r\nContent-Length: 14\r\n\r\n",
          "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n",
          "1 queued\nnote status=3 Put\n1 finished\n");
}

static void test_the_whole_path_names_a_call(void **state)
{
    (void)state;
    check("PUT /v2/keys/a/leader HTTP/1.1\r\n\r\n",
          "HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\n{}",
          "1 queued\nnote /v2/keys/a/leader\n1 finished\n");
    check("POST /v2/keys/v3/kv/put HTTP/1.1\r\n\r\n", "", "1 queued\n" CLOSED(1));
}

static void test_a_request_that_may_change_what_is_checked_is_missed_unless_refused(void **state)
{
#define NO_BODY(status) "HTTP/1.1 " status " X\r\nContent-Length: 0\r\n\r\n"
#define UNKNOWN         "note status=2\nunread: it calls a method of etcd that Quorate does not know\n"
    static const char downgrade[] = "POST /v3/maintenance/downgrade HTTP/1.1\r\n\r\n";
    static const char removal[] = "DELETE /v2/members/1 HTTP/1.1\r\n\r\n";
    (void)state;
    check(downgrade, NO_BODY("503"), "1 queued\n" UNKNOWN "1 finished\n");
    check(downgrade, "", "1 queued\n" UNKNOWN CLOSED(1));
    check(downgrade, NO_BODY("501"), "1 queued\n1 finished\n");
    check("GET /v3/kv/put HTTP/1.1\r\n\r\n", NO_BODY("501"), "1 queued\n1 finished\n");
    check(removal, NO_BODY("204"),
          "1 queued\nnote status=2\nunread: it changes the members through the v2 API\n"
          "note /v2/members/1\n1 finished\n");
    check(removal, NO_BODY("404"), "1 queued\nnote status=3 /v2/members/1\n1 finished\n");
    check("GET /v2/members HTTP/1.1\r\n\r\n", NO_BODY("200"),
          "1 queued\nnote /v2/members\n1 finished\n");
}

static void test_the_calls_of_a_connection_that_is_lost_track_of_are_abandoned(void **state)
{
#define UNREAD(why) \
    "note status=2\nunread: " why "\n1 abandoned status=2 the call could not be read\n2 queued\n"
    (void)state;
    check(PUT, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n" OK,
          PUT_SENT(1) UNREAD("it was upgraded to another protocol") CLOSED(2));
    check(PUT "\x01\x02", OK, PUT_SENT(1) UNREAD("it has bytes that are not valid HTTP") CLOSED(2));
    check("PRINT /a HTTP/1.1\r\n\r\n", "",
          "note status=2\nunread: it has bytes that are not valid HTTP\n1 queued\n" CLOSED(1));
    check("POST /v3/kv/put HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\ne\r\n" PUT_BODY, "",
          "note status=2\nunread: it has bytes that are not valid HTTP\n1 queued\n" CLOSED(1));
}

static void test_the_note_of_a_websocket_has_its_method(void **state)
{
    (void)state;
    check("GET /v3/watch HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: WebSocket\r\n\r\n\x81\x82", "",
          "note Watch status=2\nunread: it is a WebSocket\n2 queued\n" CLOSED(2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_form_of_a_request_is_the_same_call),
        cmocka_unit_test(test_each_form_of_a_response_is_the_same_result),
        cmocka_unit_test(test_a_call_after_a_response_without_a_body_is_read),
        cmocka_unit_test(test_pipelined_calls_get_their_responses_in_order),
        cmocka_unit_test(test_a_call_lasts_from_one_closing_brace_to_the_other),
        cmocka_unit_test(test_a_request_that_is_cut_off_was_not_sent),
        cmocka_unit_test(test_a_refusal_before_the_body_misses_nothing),
        cmocka_unit_test(test_the_whole_path_names_a_call),
        cmocka_unit_test(test_a_request_that_may_change_what_is_checked_is_missed_unless_refused),
        cmocka_unit_test(test_the_calls_of_a_connection_that_is_lost_track_of_are_abandoned),
        cmocka_unit_test(test_the_note_of_a_websocket_has_its_method),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
