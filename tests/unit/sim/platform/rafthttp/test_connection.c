/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include "rafthttp/connection.h"

#define BYTES(text)  slice_of(text, sizeof(text) - 1)
#define NUMBER(low)  "\0\0\0\0\0\0\0" low
#define CLUSTER      "X-Etcd-Cluster-Id: c1\r\n"
#define STREAM(kind) "GET /raft/stream/" kind "/2 HTTP/1.1\r\n" CLUSTER "\r\n"
#define ACCEPTED     "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"

/* From 1 to 2 in term 7: a request for votes, whose last entry is 9 of term 6. */
#define VOTE "\x08\x05\x10\x02\x18\x01\x20\x07\x28\x06\x30\x09"
/* An append of entry 10 after that one, with commit index 8. */
#define APPEND "\x08\x03\x10\x02\x18\x01\x20\x07\x28\x06\x30\x09\x3a\x04\x10\x07\x18\x0a\x40\x08"
/* A snapshot through entry 40 of term 6. */
#define SNAPSHOT "\x08\x07\x10\x02\x18\x01\x20\x07\x4a\x06\x12\x04\x10\x28\x18\x06"

struct fixture {
    struct mem_pool *pool;
    struct rafthttp_connection *c;
    struct buf found;
    size_t piece_bytes;
    uint64_t context; /* of the last message */
};

static void on_found(void *data, enum rafthttp_side sender, const struct etcd_message *m)
{
    struct fixture *f = data;
    f->context = m->context;
    buf_printf(&f->found, "%s %x: type %d %d>%d term %d entry %d/%d commit %d\n",
               sender == RAFTHTTP_DIALLER ? "dialler" : "listener", (unsigned)m->cluster, m->type,
               (int)m->from, (int)m->to, (int)m->term, (int)m->index, (int)m->log_term,
               (int)m->commit);
    if (m->change != 0) {
        buf_printf(&f->found, "change %d\n", (int)m->change);
    }
}

static void open_connection(struct fixture *f, size_t piece_bytes)
{
    f->pool = mem_pool_new(1 << 20, -1);
    f->found = (struct buf){.mem = mem_pool_mem(f->pool)};
    f->c = rafthttp_connection_new(f->found.mem, on_found, f);
    f->piece_bytes = piece_bytes;
}

static void close_connection(struct fixture *f, const char *found)
{
    if (found != NULL) {
        assert_string_equal(buf_cstr(&f->found), found);
    }
    rafthttp_connection_free(f->c);
    mem_pool_free(f->pool);
}

static int send_bytes(struct fixture *f, enum rafthttp_side sender, struct slice bytes)
{
    int err = 0;
    for (; err == 0 && bytes.len > 0; bytes = slice_from(bytes, f->piece_bytes)) {
        size_t count = bytes.len < f->piece_bytes ? bytes.len : f->piece_bytes;
        err = rafthttp_connection_read(f->c, sender, slice_of(bytes.ptr, count));
    }
    return err;
}

static void talk(struct fixture *f, struct slice request, struct slice answer)
{
    assert_int_equal(send_bytes(f, RAFTHTTP_DIALLER, request), 0);
    assert_int_equal(send_bytes(f, RAFTHTTP_LISTENER, answer), 0);
}

static void test_a_stream_is_read_in_pieces_of_any_size(void **state)
{
    (void)state;
    for (size_t piece_bytes = 1; piece_bytes < 130; piece_bytes++) {
        struct fixture f;
        open_connection(&f, piece_bytes);
        /* A heartbeat of the link, a forwarded proposal, and a message in two chunks. */
        talk(&f, BYTES(STREAM("message")),
             BYTES(ACCEPTED "a\r\n" NUMBER(
                 "\x02") "\x08\x08\r\n"
                         "c\r\n" NUMBER("\x04") "\x08\x02\x18\x01\r\n"
                                                "8\r\n" NUMBER("\x0c") "\r\nc\r\n" VOTE "\r\n"));
        close_connection(&f, "listener c1: type 2 1>0 term 0 entry 0/0 commit 0\n"
                             "listener c1: type 5 1>2 term 7 entry 9/6 commit 0\n");
    }
}

static void test_a_read_has_the_same_context_in_its_request_and_its_heartbeats(void **state)
{
    struct fixture f;
    (void)state;
    open_connection(&f, 100);
    talk(&f, BYTES(STREAM("message")),
         BYTES(ACCEPTED "12\r\n" NUMBER("\x0a") "\x08\x0f\x18\x01\x3a\x04\x22\x02id\r\n"));
    uint64_t context = f.context;
    assert_int_not_equal(context, 0);
    talk(&f, BYTES(""), BYTES("10\r\n" NUMBER("\x08") "\x08\x08\x18\x01\x62\x02id\r\n"));
    assert_int_equal(f.context, context);
    talk(&f, BYTES(""), BYTES("10\r\n" NUMBER("\x08") "\x08\x08\x18\x01\x62\x02no\r\n"));
    assert_int_not_equal(f.context, context);
    close_connection(&f, NULL);
}

static void test_a_stream_is_open_from_its_acceptance_to_its_last_chunk(void **state)
{
    struct fixture f;
    (void)state;
    open_connection(&f, 100);
    talk(&f, BYTES(STREAM("message")), BYTES(""));
    assert_int_equal(rafthttp_connection_stream_to(f.c), 0);
    talk(&f, BYTES(""), BYTES(ACCEPTED));
    assert_int_equal(rafthttp_connection_stream_to(f.c), 2);
    talk(&f, BYTES(""), BYTES("0\r\n\r\n"));
    talk(&f, BYTES(STREAM("message")), BYTES(""));
    assert_int_equal(rafthttp_connection_stream_to(f.c), 0);
    close_connection(&f, "");
}

static void test_the_short_form_of_an_append_continues_the_last_one(void **state)
{
    (void)state;
    for (size_t piece_bytes = 1; piece_bytes < 170; piece_bytes++) {
        struct fixture f;
        open_connection(&f, piece_bytes);
        talk(&f, BYTES(STREAM("msgapp")),
             BYTES(ACCEPTED "1e\r\n\x02" NUMBER("\x14") APPEND
                   "\0\r\n"
                   "1d\r\n\x01" NUMBER("\x01") NUMBER("\x04") "\x10\x07\x18\x0b" NUMBER(
                       "\x0a") "\r\n11\r\n\x01" NUMBER("\0") NUMBER("\x0b") "\r\n"));
        close_connection(&f, "listener c1: type 3 1>2 term 7 entry 10/7 commit 8\n"
                             "listener c1: type 3 1>2 term 7 entry 11/7 commit 10\n"
                             "listener c1: type 3 1>2 term 7 entry 11/7 commit 11\n");
    }
}

static void test_a_change_of_the_configuration_is_found_before_the_last_entry(void **state)
{
    struct fixture f;
    (void)state;
    open_connection(&f, 100);
    talk(&f, BYTES(STREAM("msgapp")),
         BYTES(ACCEPTED "2b\r\n\x02" NUMBER("\x22") APPEND
               "\x3a\x06\x08\x01\x10\x07\x18\x0b\x3a\x04\x10\x07\x18\x0c"
               "\r\n11\r\n\x01" NUMBER("\0") NUMBER("\x0b") "\r\n"));
    close_connection(&f, "listener c1: type 3 1>2 term 7 entry 12/7 commit 8\nchange 11\n"
                         "listener c1: type 3 1>2 term 7 entry 12/7 commit 11\n");
}

static void test_messages_are_found_among_other_requests_of_a_connection(void **state)
{
    (void)state;
    for (size_t piece_bytes = 1; piece_bytes < 200; piece_bytes += 7) {
        struct fixture f;
        open_connection(&f, piece_bytes);
        talk(&f, BYTES("POST /leases HTTP/1.1\r\nContent-Length: 12\r\n\r\n" VOTE),
             BYTES("HTTP/1.1 200 OK\r\nContent-Length: 12\r\n\r\n" VOTE));
        talk(&f, BYTES(STREAM("message")),
             BYTES("HTTP/1.1 404 Not Found\r\nContent-Length: 10\r\n\r\nno sender\n"));
        talk(&f, BYTES("POST /raft HTTP/1.1\r\n" CLUSTER "Content-Length: 12\r\n\r\n" VOTE),
             BYTES("HTTP/1.1 204 No Content\r\n\r\n"));
        talk(&f,
             BYTES("POST /raft/snapshot HTTP/1.1\r\n" CLUSTER "Transfer-Encoding: chunked\r\n\r\n"
                   "20\r\n" NUMBER("\x10") SNAPSHOT "database\r\n0\r\n\r\n"),
             BYTES("HTTP/1.1 204 No Content\r\n\r\n"));
        talk(&f, BYTES(STREAM("message")), BYTES(ACCEPTED "14\r\n" NUMBER("\x0c") VOTE "\r\n"));
        close_connection(&f, "dialler c1: type 5 1>2 term 7 entry 9/6 commit 0\n"
                             "dialler c1: type 7 1>2 term 7 entry 40/6 commit 0\n"
                             "listener c1: type 5 1>2 term 7 entry 9/6 commit 0\n");
    }
}

static void expect_error(struct slice request, struct slice answer, int expected)
{
    struct fixture f;
    open_connection(&f, 1000);
    int err = send_bytes(&f, RAFTHTTP_DIALLER, request);
    assert_int_equal(err != 0 ? err : send_bytes(&f, RAFTHTTP_LISTENER, answer), expected);
    talk(&f, BYTES("POST /raft HTTP/1.1\r\n" CLUSTER "Content-Length: 12\r\n\r\n" VOTE), BYTES(""));
    close_connection(&f, "");
}

static void test_other_formats_are_errors_and_end_the_reading(void **state)
{
    (void)state;
    expect_error(BYTES("\x16\x03\x01\x02"), BYTES(""), ERR_PROTO); /* TLS */
    expect_error(BYTES(STREAM("newer")), BYTES(""), ERR_PROTO);
    expect_error(BYTES("GET /raft/stream/message/2 HTTP/1.1\r\n\r\n"), BYTES(""), ERR_PROTO);
    expect_error(BYTES(STREAM("msgapp")), BYTES(ACCEPTED "1\r\n\x01"), ERR_PROTO);
    expect_error(BYTES(STREAM("msgapp")), BYTES(ACCEPTED "1\r\n\x03"), ERR_PROTO);
    expect_error(BYTES(STREAM("message")), BYTES(ACCEPTED "a\r\n" NUMBER("\x02") "\x3a\x09"),
                 ERR_PROTO);
    expect_error(BYTES(STREAM("message")), BYTES(ACCEPTED "9\r\n\0\0\0\0\x04\0\0\x01x"), ERR_LIMIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_stream_is_read_in_pieces_of_any_size),
        cmocka_unit_test(test_a_read_has_the_same_context_in_its_request_and_its_heartbeats),
        cmocka_unit_test(test_a_stream_is_open_from_its_acceptance_to_its_last_chunk),
        cmocka_unit_test(test_the_short_form_of_an_append_continues_the_last_one),
        cmocka_unit_test(test_a_change_of_the_configuration_is_found_before_the_last_entry),
        cmocka_unit_test(test_messages_are_found_among_other_requests_of_a_connection),
        cmocka_unit_test(test_other_formats_are_errors_and_end_the_reading),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
