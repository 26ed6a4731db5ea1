/* The lines that the bytes of a connection become. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/map.h"
#include "client/event.h"
#include "engine/engine.h"
#include "env/observer.h"
#include "traffic/traffic.h"

#define BYTES(text)                               \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }

#define IS_GRPC    \
    "\x0f\x10\x10" \
    "application/grpc" /* the field content-type */

/* A put of a=b with padding, its answer, and a range that fails. Paths are literals of HPACK. */
static const struct slice grpc[] = {
    BYTES("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
          "\0\0\x29\x01\x04\0\0\0\x01\x04\x14/etcdserverpb.KV/Put" IS_GRPC
          "\0\0\x0e\x00\x09\0\0\0\x01\x02\0\0\0\0\x06\x0a\x01\x61\x12\x01\x62\0\0"
          "\0\0\x2b\x01\x04\0\0\0\x03\x04\x16/etcdserverpb.KV/Range" IS_GRPC),
    BYTES("\0\0\x09\x00\x00\0\0\0\x01\0\0\0\0\x04\x0a\x02\x18\x07"
          "\0\0\x10\x01\x05\0\0\0\x03\0\x0bgrpc-status\x02\x31\x34")};
static const struct slice json[] = {
    BYTES("POST /v3/lease/keepalive HTTP/1.1\r\nContent-Length: 10\r\n\r\n{\"ID\": 12}"
          "POST /v3/auth/authenticate HTTP/1.1\r\nContent-Length: 21\r\n\r\n"
          "{\"password\":\"secret\"}"),
    BYTES("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
          "17\r\n{\"result\":{\"ID\":\"12\"}}\n\r\n0\r\n\r\n"
          "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
          "11\r\n{\"token\":\"mine\"}\n\r\n0\r\n\r\n")};
/* A put of the JSON API, and a request for a page whose response has no body. */
static const struct slice json_in_frames[] = {
    BYTES("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
          "\0\0\x0d\x01\x04\0\0\0\x01\x83\x04\x0a/v3/kv/put"
          "\0\0\x0e\x00\x01\0\0\0\x01{\"key\":\"YQ==\"}"
          "\0\0\x09\x01\x05\0\0\0\x03\x04\x07/health"),
    BYTES("\0\0\x01\x01\x04\0\0\0\x01\x88"
          "\0\0\x1b\x00\x01\0\0\0\x01{\"header\":{\"revision\":\"7\"}}"
          "\0\0\x01\x01\x05\0\0\0\x03\x8d")};

struct lines {
    struct engine_sink sink;
    struct buf text;
};

static void on_line(struct engine_sink *sink, const struct engine_line *line)
{
    buf_printf(&((struct lines *)sink)->text, "%s %s\n", line->kind, line->text);
}

struct open_calls {
    struct observer observer;
    struct map calls;
};

/* Each call is queued before its other events, and has none after its end. */
static void check_order(struct observer *observer, const struct client_event *event)
{
    struct map *calls = &((struct open_calls *)observer)->calls;
    const uintptr_t call = (uintptr_t)event->call;
    if (event->kind == CLIENT_QUEUED) {
        assert_null(map_put(calls, call, calls));
    } else if (event->kind == CLIENT_FINISHED || event->kind == CLIENT_ABANDONED) {
        assert_non_null(map_remove(calls, call));
    } else if (event->kind != CLIENT_NOTE) {
        assert_non_null(map_get(calls, call));
    }
}

/* Reads both sides in pieces of this size, and checks the lines unless `expected` is NULL. */
static void read_sides(const struct slice *sides, size_t piece, const char *expected)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 26, 0xA5);
    struct lines lines = {{on_line}, {.mem = mem_pool_mem(pool)}};
    struct engine engine;
    engine_init(&engine, mem_pool_mem(pool), 1);
    engine.sink = &lines.sink;
    struct traffic *traffic = traffic_new(mem_pool_mem(pool), &engine, 1, "n1");
    struct open_calls open = {.observer.call = check_order};
    map_init(&open.calls, mem_pool_mem(pool));
    traffic_listen(traffic, &open.observer, "");
    for (size_t side = 0; side < 2; side++) {
        for (struct slice rest = sides[side]; rest.len > 0; rest = slice_from(rest, piece)) {
            if (!traffic_read(traffic, side == 1,
                              slice_of(rest.ptr, rest.len < piece ? rest.len : piece))) {
                buf_add_str(&lines.text, "unreadable\n");
            }
        }
    }
    if (expected != NULL) {
        assert_string_equal(buf_cstr(&lines.text), expected);
    }
    traffic_free(traffic);
    assert_int_equal(open.calls.count, 0);
    mem_pool_free(pool);
}

static void test_lines_do_not_depend_on_how_the_bytes_are_split(void **state)
{
    (void)state;
    for (size_t piece = 1; piece < 200; piece++) {
        read_sides(grpc, piece,
                   "request to n1: Put key=\"a\" value=\"b\"\n"
                   "answer from n1: Put revision=7\n"
                   "answer from n1: Range failed with status 14\n");
        read_sides(json_in_frames, piece,
                   "request to n1: Put key=\"a\"\n"
                   "request to n1: /health\n"
                   "answer from n1: Put revision=7\n"
                   "answer from n1: /health HTTP 404 \n");
        read_sides(json, piece,
                   "request to n1: LeaseKeepAlive ID=12\n"
                   "request to n1: /v3/auth/authenticate\n"
                   "answer from n1: LeaseKeepAlive ID=12\n"
                   "answer from n1: /v3/auth/authenticate\n");
    }
}

static void test_fields_that_follow_the_end_of_a_stream_are_read(void **state)
{
    static const struct slice continued[] = {
        BYTES("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
              "\0\0\x2b\x01\x04\0\0\0\x01\x04\x16/etcdserverpb.KV/Range" IS_GRPC
              "\0\0\0\x01\x01\0\0\0\x03"
              "\0\0\x09\x09\x04\0\0\0\x03\x04\x07/health"),
        BYTES("\0\0\x01\x01\x01\0\0\0\x01\x88"
              "\0\0\x0d\x09\x00\0\0\0\x01\0\x0bgrpc-status"
              "\0\0\x03\x09\x04\0\0\0\x01\x02\x31\x34")};
    (void)state;
    read_sides(continued, 7,
               "request to n1: /health\n"
               "answer from n1: Range failed with status 14\n");
}

static void test_another_protocol_is_reported_once(void **state)
{
    static const struct slice other[] = {BYTES("\x16\x03\x01\x02\x00\x01"), BYTES("\x16\x03\x03")};
    (void)state;
    read_sides(other, 2,
               "request to n1: the connection cannot be read; it may be encrypted\nunreadable\n");
}

static void test_changed_bytes_do_no_harm(void **state)
{
    struct rng rng = rng_stream(1, "traffic", 0);
    (void)state;
    for (int round = 0; round < 5000; round++) {
        const struct slice *given = (const struct slice *[]){grpc, json, json_in_frames}[round % 3];
        uint8_t bytes[2][256];
        struct slice sides[2];
        for (size_t i = 0; i < 2; i++) {
            memcpy(bytes[i], given[i].ptr, given[i].len);
            bytes[i][rng_below(&rng, given[i].len)] = (uint8_t)rng_below(&rng, 256);
            sides[i] = slice_of(bytes[i], given[i].len);
        }
        read_sides(sides, 1 + rng_below(&rng, 100), NULL);
    }
}

static void test_each_chunk_of_a_range_stream_is_read(void **state)
{
    static const struct slice stream[] = {
        BYTES("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
              "\0\0\x31\x01\x04\0\0\0\x01\x04\x1c/etcdserverpb.KV/RangeStream" IS_GRPC
              "\0\0\x08\x00\x01\0\0\0\x01\0\0\0\0\x03\x0a\x01\x61"),
        BYTES("\0\0\x0c\x00\x00\0\0\0\x01\0\0\0\0\x07\x0a\x05\x12\x03\x0a\x01\x61"
              "\0\0\x09\x00\x00\0\0\0\x01\0\0\0\0\x04\x0a\x02\x20\x01")};
    (void)state;
    read_sides(stream, 7,
               "request to n1: RangeStream key=\"a\"\n"
               "answer from n1: RangeStream range_response={kvs={key=\"a\"}}\n"
               "answer from n1: RangeStream range_response={count=1}\n");
}

struct results {
    struct observer observer;
    size_t served;
    size_t failed;
    bool was_turned_away;
};

static void on_call(struct observer *observer, const struct client_event *event)
{
    struct results *results = (struct results *)observer;
    if (event->kind == CLIENT_FINISHED || event->kind == CLIENT_ABANDONED) {
        *(event->status == GRPC_OK ? &results->served : &results->failed) += 1;
    }
}

/* Reads a whole connection, as for an application. */
static struct results results_of(struct slice requests, struct slice responses)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 26, 0xA5);
    struct results results = {.observer.call = on_call};
    struct engine engine;
    engine_init(&engine, mem_pool_mem(pool), 1);
    struct traffic *traffic = traffic_new(mem_pool_mem(pool), &engine, 1, "n1");
    traffic_listen(traffic, &results.observer, "http://10.0.0.1:2379");
    assert_true(traffic_read(traffic, false, requests));
    assert_true(traffic_read(traffic, true, responses));
    results.was_turned_away = traffic_was_turned_away(traffic);
    traffic_free(traffic);
    mem_pool_free(pool);
    return results;
}

static void test_refusals_below_the_api_are_no_service(void **state)
{
#define PREFACE "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    static const struct slice put =
        BYTES(PREFACE "\0\0\x29\x01\x04\0\0\0\x01\x04\x14/etcdserverpb.KV/Put" IS_GRPC
                      "\0\0\x05\x00\x01\0\0\0\x01\0\0\0\0\0");
    static const struct slice status_ok = BYTES("\0\0\x05\0\0\0\0\0\x01\0\0\0\0\0"
                                                "\0\0\x0f\x01\x05\0\0\0\x01\0\x0bgrpc-status\x01"
                                                "0");
    static const struct slice not_found = BYTES("\0\0\x01\x01\x05\0\0\0\x01\x8d");
    static const struct slice goaway = BYTES("\0\0\x08\x07\0\0\0\0\0\0\0\0\0\0\0\0\0");
    static const struct slice head = BYTES("POST /v3/kv/put HTTP/1.1\r\nContent-Length: 2\r\n\r\n");
    (void)state;
    assert_int_equal(results_of(put, status_ok).served, 1);
    assert_int_equal(results_of(put, not_found).failed, 1);
    assert_int_equal(results_of(put, goaway).failed, 1);
    assert_false(results_of(put, goaway).was_turned_away);
    assert_true(results_of(slice_str(PREFACE), goaway).was_turned_away);
    assert_int_equal(results_of(head, slice_str("")).failed, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lines_do_not_depend_on_how_the_bytes_are_split),
        cmocka_unit_test(test_fields_that_follow_the_end_of_a_stream_are_read),
        cmocka_unit_test(test_another_protocol_is_reported_once),
        cmocka_unit_test(test_changed_bytes_do_no_harm),
        cmocka_unit_test(test_each_chunk_of_a_range_stream_is_read),
        cmocka_unit_test(test_refusals_below_the_api_are_no_service),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
