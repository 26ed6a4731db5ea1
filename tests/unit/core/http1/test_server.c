/* Requests over HTTP/1.1, delivered in pieces of any size, and the exact bytes of the answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "http1/server.h"

struct rig {
    struct mem_pool *pool;
    struct http1_server *server;
    struct buf log;
    struct buf out;
    bool later; /* the test answers the request after the handler has returned */
    struct http_exchange *exchange; /* the newest request */
    int64_t wall_ns;
};

static void handle(void *ctx, struct http_exchange *exchange, const struct http_request *request)
{
    struct rig *rig = ctx;
    struct slice agent = {NULL, 0};
    rig->exchange = exchange;
    (void)http_request_field(request, "user-agent", &agent);
    buf_add_slice(&rig->log, request->method);
    buf_printf(&rig->log, " %.*s?%.*s %.*s [%.*s]\n", (int)request->path.len,
               (const char *)request->path.ptr, (int)request->query.len,
               (const char *)request->query.ptr, (int)agent.len, (const char *)agent.ptr,
               (int)request->body.len, (const char *)request->body.ptr);
    if (rig->later) {
        return;
    }
    if (slice_eq_str(request->path, "/health")) {
        http_answer(exchange, &(struct http_answer){.status = 200,
                                                    .body = slice_str("{\"health\":\"true\"}")});
    } else if (slice_eq_str(request->path, "/only-get")) {
        http_answer_not_allowed(exchange, "GET", NULL, 0);
    } else {
        http_answer_not_found(exchange, NULL, 0);
    }
}

static int64_t wall_ns(void *ctx)
{
    const struct rig *rig = ctx;
    return rig->wall_ns;
}

static const struct http_events events = {.request = handle};
static const struct http_events dated_events = {.request = handle, .wall_ns = wall_ns};

static void rig_init(struct rig *rig, size_t body_max)
{
    struct http_options options = {.body_max = body_max};
    memset(rig, 0, sizeof(*rig));
    rig->pool = mem_pool_new(UINT64_MAX, 0xA5);
    struct mem *mem = mem_pool_mem(rig->pool);
    rig->server = http1_server_new(mem, body_max > 0 ? &options : NULL, &events, rig);
    buf_init(&rig->log, mem);
    buf_init(&rig->out, mem);
}

static void rig_fini(struct rig *rig)
{
    http1_server_free(rig->server);
    buf_fini(&rig->log);
    buf_fini(&rig->out);
    assert_int_equal(mem_pool_mem(rig->pool)->bytes, 0);
    mem_pool_free(rig->pool);
}

static int rig_feed(struct rig *rig, const char *text, size_t chunk)
{
    int err = 0;
    size_t len = strlen(text);
    for (size_t at = 0; at < len; at += chunk) {
        size_t n = len - at < chunk ? len - at : chunk;
        int now = http1_server_recv(rig->server, slice_of(text + at, n));
        err = err != 0 ? err : now;
    }
    return err;
}

static void assert_out(struct rig *rig, const char *text)
{
    http1_server_send(rig->server, &rig->out, SIZE_MAX);
    assert_string_equal(buf_cstr(&rig->out), text);
    buf_clear(&rig->out);
}

#define HEALTHY                                                                                \
    "HTTP/1.1 200 OK\r\nContent-Length: 17\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n" \
    "{\"health\":\"true\"}"
#define NOT_FOUND                                                           \
    "HTTP/1.1 404 Not Found\r\nContent-Type: text/plain; charset=utf-8\r\n" \
    "X-Content-Type-Options: nosniff\r\nContent-Length: 19\r\n\r\n404 page not found\n"

static void test_requests_are_read_however_bytes_are_cut(void **state)
{
    (void)state;
    static const size_t chunks[] = {1, 2, 7, 33, 10000};
    for (size_t i = 0; i < 5; i++) {
        struct rig rig;
        rig_init(&rig, 0);
        assert_int_equal(
            rig_feed(&rig,
                     "GET /health?verbose HTTP/1.1\r\nHost: x\r\nUser-Agent: curl/7\r\n\r\n"
                     "POST /y HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello"
                     "PUT /z HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
                     "3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n",
                     chunks[i]),
            0);
        assert_string_equal(buf_cstr(&rig.log), "GET /health?verbose curl/7 []\n"
                                                "POST /y?  [hello]\nPUT /z?  [abcde]\n");
        assert_out(&rig, HEALTHY NOT_FOUND NOT_FOUND);
        assert_true(http1_server_wants_read(rig.server));
        assert_false(http1_server_finished(rig.server));
        rig_fini(&rig);
    }
}

/* llhttp and http-parser differ in their defaults for these forms. */
static void test_unusual_forms_that_etcd_accepts_are_read(void **state)
{
    (void)state;
    static const char *const requests[] = {
        "PUT /y HTTP/1.1\nUser-Agent: a\nContent-Length: 2\n\nhi",
        "PUT /y HTTP/1.2\r\nUser-Agent: a\r\nContent-Length: 2\r\n\r\nhi",
        "PUT /y HTTP/1.1\r\nEmpty:\r\nUser-Agent: a\r\nContent-Length: 2 \r\n\r\nhi",
        "PUT /y HTTP/1.1\nEmpty:\nUser-Agent:\ta\nContent-Length: 2\n\nhi",
        ("PUT /y HTTP/1.1\r\nUser-Agent: a\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n"
         "Content-Length: 2\r\n\r\nhi"),
        ("PUT /y HTTP/1.1\r\nUser-Agent: a\r\nTransfer-Encoding: chunked\r\n\r\n"
         "1 \r\nh\r\n1;x=y\r\ni\r\n0\r\nTrailer: t\r\n\r\n"),
    };
    for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++) {
        struct rig rig;
        rig_init(&rig, 0);
        assert_int_equal(rig_feed(&rig, requests[i], 1), 0);
        assert_int_equal(rig_feed(&rig, requests[i], 1000), 0);
        assert_string_equal(buf_cstr(&rig.log), "PUT /y? a [hi]\nPUT /y? a [hi]\n");
        rig_fini(&rig);
    }
}

static void test_pipelined_requests_wait_for_the_answer_before_them(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 0);
    rig.later = true;
    assert_int_equal(rig_feed(&rig, "GET /a HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\n\r\n", 10), 0);
    assert_string_equal(buf_cstr(&rig.log), "GET /a?  []\n");
    assert_false(http1_server_wants_read(rig.server));
    http_answer_not_found(rig.exchange, NULL, 0);
    assert_string_equal(buf_cstr(&rig.log), "GET /a?  []\nGET /b?  []\n");
    http_answer_not_found(rig.exchange, NULL, 0);
    assert_true(http1_server_wants_read(rig.server));
    assert_out(&rig, NOT_FOUND NOT_FOUND);
    rig_fini(&rig);
}

static void test_date_header_is_the_given_time(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 0);
    http1_server_free(rig.server);
    rig.server = http1_server_new(mem_pool_mem(rig.pool), NULL, &dated_events, &rig);
    rig.wall_ns = INT64_C(1795326366241000000);
    assert_int_equal(rig_feed(&rig, "GET /a HTTP/1.1\r\n\r\n", 100), 0);
    assert_out(&rig, "HTTP/1.1 404 Not Found\r\nContent-Type: text/plain; charset=utf-8\r\n"
                     "X-Content-Type-Options: nosniff\r\nDate: Sun, 22 Nov 2026 05:46:06 GMT\r\n"
                     "Content-Length: 19\r\n\r\n404 page not found\n");
    rig_fini(&rig);
}

static void test_fields_are_sorted_as_go_sorts_them(void **state)
{
    (void)state;
    struct rig rig;
    struct http_field fields[] = {
        {slice_str("X-Etcd-Cluster-Id"), slice_str("69f4c9516e20f378")},
        {slice_str("Access-Control-Allow-Origin"), slice_str("*")},
    };
    rig_init(&rig, 0);
    rig.later = true;
    assert_int_equal(rig_feed(&rig, "GET /members HTTP/1.1\r\n\r\n", 100), 0);
    http_answer(rig.exchange, &(struct http_answer){.status = 200,
                                                    .content_type = "application/json",
                                                    .fields = fields,
                                                    .field_count = 2,
                                                    .body = slice_str("[]")});
    assert_out(&rig, "HTTP/1.1 200 OK\r\nAccess-Control-Allow-Origin: *\r\n"
                     "Content-Type: application/json\r\nX-Etcd-Cluster-Id: 69f4c9516e20f378\r\n"
                     "Content-Length: 2\r\n\r\n[]");
    assert_int_equal(rig_feed(&rig, "POST /members HTTP/1.1\r\nContent-Length: 0\r\n\r\n", 100), 0);
    http_answer_not_allowed(rig.exchange, "GET", fields + 1, 1);
    assert_out(&rig, "HTTP/1.1 405 Method Not Allowed\r\nAccess-Control-Allow-Origin: *\r\n"
                     "Allow: GET\r\nContent-Type: text/plain; charset=utf-8\r\n"
                     "X-Content-Type-Options: nosniff\r\nContent-Length: 19\r\n\r\n"
                     "Method Not Allowed\n");
    rig_fini(&rig);
}

static void test_connection_closes_when_the_client_asks(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 0);
    assert_int_equal(rig_feed(&rig, "GET /health HTTP/1.1\r\nConnection: close\r\n\r\nGET /x", 100),
                     0);
    assert_true(http1_server_finished(rig.server));
    assert_out(&rig, "HTTP/1.1 200 OK\r\nContent-Length: 17\r\n"
                     "Content-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n"
                     "{\"health\":\"true\"}");
    rig_fini(&rig);

    rig_init(&rig, 0);
    assert_int_equal(rig_feed(&rig, "HEAD /health HTTP/1.0\r\n\r\n", 100), 0);
    assert_true(http1_server_finished(rig.server));
    assert_out(&rig, "HTTP/1.0 200 OK\r\nContent-Length: 17\r\n"
                     "Content-Type: text/plain; charset=utf-8\r\n\r\n");
    rig_fini(&rig);

    rig_init(&rig, 0);
    assert_int_equal(rig_feed(&rig, "GET /health HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", 100),
                     0);
    assert_false(http1_server_finished(rig.server));
    assert_out(&rig, "HTTP/1.0 200 OK\r\nContent-Length: 17\r\n"
                     "Content-Type: text/plain; charset=utf-8\r\nConnection: keep-alive\r\n\r\n"
                     "{\"health\":\"true\"}");
    rig_fini(&rig);
}

static void test_targets_are_read_in_every_form(void **state)
{
    (void)state;
    static const struct {
        const char *target;
        const char *line;
    } cases[] = {
        {"http://127.0.0.1:2379/health", "GET /health?  []\n"},
        {"HTTPS://[::1]/health?a=http://b/c", "GET /health?a=http://b/c  []\n"},
        {"http://a", "GET ?  []\n"},
        {"/a://b/c", "GET /a://b/c?  []\n"},
        {"/%68ealth?%20", "GET /health?%20  []\n"},
        {"*", "GET *?  []\n"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct rig rig;
        struct buf text;
        rig_init(&rig, 0);
        buf_init(&text, mem_pool_mem(rig.pool));
        buf_printf(&text, "%s %s HTTP/1.1\r\nHost: x\r\n\r\n", "GET", cases[i].target);
        assert_int_equal(rig_feed(&rig, buf_cstr(&text), 7), 0);
        assert_string_equal(buf_cstr(&rig.log), cases[i].line);
        buf_fini(&text);
        rig_fini(&rig);
    }
}

static void test_redirect_has_an_escaped_location(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 0);
    rig.later = true;
    assert_int_equal(rig_feed(&rig, "GET //a%0d%0a%22 HTTP/1.1\r\n\r\n", 100), 0);
    http_answer_moved(rig.exchange, slice_str("/a\r\n\""), slice_str("b=c"), NULL, 0);
    assert_out(&rig, "HTTP/1.1 301 Moved Permanently\r\nContent-Type: text/html; charset=utf-8\r\n"
                     "Location: /a%0D%0A%22?b=c\r\nContent-Length: 46\r\n\r\n"
                     "<a href=\"/a%0D%0A%22\">Moved Permanently</a>.\n\n");
    rig_fini(&rig);
}

static void check_rejected(const char *text, int err, int status, size_t chunk)
{
    struct rig rig;
    rig_init(&rig, 100);
    assert_int_equal(rig_feed(&rig, text, chunk), err);
    http1_server_send(rig.server, &rig.out, SIZE_MAX);
    char line[32] = {0};
    memcpy(line, rig.out.ptr, 12);
    assert_memory_equal(line, "HTTP/1.1 ", 9);
    uint64_t got;
    assert_int_equal(slice_to_u64(slice_of(line + 9, 3), &got), 0);
    assert_int_equal(got, status);
    assert_true(http1_server_finished(rig.server));
    assert_string_equal(buf_cstr(&rig.log), "");
    rig_fini(&rig);
}

static void test_malformed_request_is_answered_and_closes_the_connection(void **state)
{
    (void)state;
    static char long_path[20000];
    static char long_field[20000];
    static char many_fields[3000];
    memset(long_path, 'a', sizeof(long_path) - 1);
    memcpy(long_path, "GET /", 5);
    memset(long_field, 'a', sizeof(long_field) - 1);
    memcpy(long_field, "GET / HTTP/1.1\r\nX: ", 19);
    size_t at = 16;
    memcpy(many_fields, "GET / HTTP/1.1\r\n", 16);
    for (int i = 0; i < HTTP_FIELDS_MAX + 1; i++, at += 6) {
        memcpy(many_fields + at, "x: y\r\n", 6);
    }
    for (size_t chunk = 1; chunk < 30000; chunk = chunk * 20 + 1) {
        check_rejected("PRI * HTTP/2.0\r\n\r\n", ERR_PROTO, 400, chunk);
        check_rejected("\x16\x03\x01", ERR_PROTO, 400, chunk);
        check_rejected("GET /%z1 HTTP/1.1\r\n\r\n", ERR_PROTO, 400, chunk);
        check_rejected("GET /%4 HTTP/1.1\r\n\r\n", ERR_PROTO, 400, chunk);
        check_rejected("POST / HTTP/1.1\r\nExpect: magic\r\n\r\n", ERR_LIMIT, 417, chunk);
        check_rejected("GET / HTTP/1.1\r\nContent-Length: x\r\n\r\n", ERR_PROTO, 400, chunk);
        check_rejected("POST / HTTP/1.1\r\nContent-Length: 101\r\n\r\n", ERR_LIMIT, 413, chunk);
        check_rejected("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n40\r\n"
                       "0123456789012345678901234567890123456789012345678901234567890123\r\n40\r\n"
                       "0123456789012345678901234567890123456789012345678901234567890123",
                       ERR_LIMIT, 413, chunk);
        check_rejected(long_path, ERR_LIMIT, 431, chunk);
        check_rejected(long_field, ERR_LIMIT, 431, chunk);
        check_rejected(many_fields, ERR_LIMIT, 431, chunk);
    }
}

static void test_peer_that_reads_no_answers_is_not_served_further(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 0);
    size_t fed = 0;
    while (http1_server_wants_read(rig.server) && fed < 100000) {
        assert_int_equal(rig_feed(&rig, "GET /health HTTP/1.1\r\n\r\n", 100), 0);
        fed++;
    }
    assert_in_range(fed, 10, 1000);
    size_t lines = rig.log.len;
    assert_int_equal(rig_feed(&rig, "GET /health HTTP/1.1\r\n\r\n", 100), 0);
    assert_int_equal(rig.log.len, lines);
    while (http1_server_wants_write(rig.server)) {
        http1_server_send(rig.server, &rig.out, 1000);
    }
    assert_true(rig.log.len > lines);
    assert_true(http1_server_wants_read(rig.server));
    rig_fini(&rig);
}

static void test_endless_pipeline_closes_the_connection(void **state)
{
    (void)state;
    static uint8_t bytes[70000];
    struct rig rig;
    rig_init(&rig, 0);
    rig.later = true;
    assert_int_equal(rig_feed(&rig, "GET /a HTTP/1.1\r\n\r\n", 100), 0);
    assert_int_equal(http1_server_recv(rig.server, slice_of(bytes, 60000)), 0);
    assert_int_equal(http1_server_recv(rig.server, slice_of(bytes, 10000)), ERR_LIMIT);
    rig_fini(&rig);
}

static void test_malformed_pipelined_request_is_answered_in_order(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 0);
    rig.later = true;
    assert_int_equal(rig_feed(&rig, "GET /a HTTP/1.1\r\n\r\nrubbish\r\n\r\n", 1000), 0);
    http_answer_not_found(rig.exchange, NULL, 0);
    assert_true(http1_server_finished(rig.server));
    assert_out(&rig, NOT_FOUND "HTTP/1.1 400 Bad Request\r\n"
                               "Content-Type: text/plain; charset=utf-8\r\n"
                               "Connection: close\r\n\r\n400 Bad Request");
    rig_fini(&rig);
}

static void test_expect_header_is_answered_with_100_continue(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 0);
    assert_int_equal(rig_feed(&rig,
                              "POST /x HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2"
                              "\r\n\r\n",
                              100),
                     0);
    assert_out(&rig, "HTTP/1.1 100 Continue\r\n\r\n");
    assert_int_equal(rig_feed(&rig, "ok", 1), 0);
    assert_out(&rig, NOT_FOUND);
    /* A request without a body gets no 100 Continue. */
    assert_int_equal(rig_feed(&rig, "GET /x HTTP/1.1\r\nExpect: 100-Continue\r\n\r\n", 100), 0);
    assert_out(&rig, NOT_FOUND);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_are_read_however_bytes_are_cut),
        cmocka_unit_test(test_unusual_forms_that_etcd_accepts_are_read),
        cmocka_unit_test(test_pipelined_requests_wait_for_the_answer_before_them),
        cmocka_unit_test(test_date_header_is_the_given_time),
        cmocka_unit_test(test_fields_are_sorted_as_go_sorts_them),
        cmocka_unit_test(test_connection_closes_when_the_client_asks),
        cmocka_unit_test(test_targets_are_read_in_every_form),
        cmocka_unit_test(test_redirect_has_an_escaped_location),
        cmocka_unit_test(test_malformed_request_is_answered_and_closes_the_connection),
        cmocka_unit_test(test_peer_that_reads_no_answers_is_not_served_further),
        cmocka_unit_test(test_endless_pipeline_closes_the_connection),
        cmocka_unit_test(test_malformed_pipelined_request_is_answered_in_order),
        cmocka_unit_test(test_expect_header_is_answered_with_100_continue),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
