/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include "rafthttp/connection.h"
#include "rafthttp/filter.h"

#define BYTES(text)  slice_of(text, sizeof(text) - 1)
#define NUMBER(low)  "\0\0\0\0\0\0\0" low
#define CLUSTER      "X-Etcd-Cluster-Id: c1\r\n"
#define STREAM(kind) "GET /raft/stream/" kind "/2 HTTP/1.1\r\n" CLUSTER "\r\n"
#define ACCEPTED     "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"

/* Chunks with one frame each, from 1 to 2 in term 7. */
#define VOTE_MESSAGE "\x08\x05\x10\x02\x18\x01\x20\x07\x28\x06\x30\x09"
#define VOTE         "14\r\n" NUMBER("\x0c") VOTE_MESSAGE "\r\n"
#define HEARTBEAT    "10\r\n" NUMBER("\x08") "\x08\x08\x10\x02\x18\x01\x20\x07\r\n"
/* An append of entry 10, and the short form of one with the next entry. */
#define WHOLE_APPEND                                                                               \
    "1d\r\n\x02" NUMBER("\x14") "\x08\x03\x10\x02\x18\x01\x20\x07\x28\x07\x30\x09\x3a\x04\x10\x07" \
                                "\x18\x0a\x40\x08\r\n"
#define SHORT_APPEND(index) \
    "1d\r\n\x01" NUMBER("\x01") NUMBER("\x04") "\x10\x07\x18" index NUMBER("\x08") "\r\n"
#define POSTED_VOTE "POST /raft HTTP/1.1\r\nContent-Length: 12\r\n" CLUSTER "\r\n" VOTE_MESSAGE

/* A filter, and a reader of what it lets through. */
struct fixture {
    struct mem_pool *pool;
    struct rafthttp_filter *filter;
    struct rafthttp_connection *reader;
    enum rafthttp_side sender;
    struct buf passed;
    struct buf found;
    size_t piece_bytes;
    enum message_kind kind; /* that has the fate; MSG_OTHER: the link has no fault */
    struct message_fate fate;
};

static void on_found(void *data, enum rafthttp_side sender, const struct etcd_message *m)
{
    struct fixture *f = data;
    (void)sender;
    buf_printf(&f->found, "%d", m->type);
    if (m->type == ETCD_APPEND) {
        buf_printf(&f->found, "(%d/%d to %d)", (int)m->previous, (int)m->previous_term,
                   (int)m->index);
    }
    buf_add_u8(&f->found, ' ');
}

static struct message_fate fate_of(void *data, enum message_kind kind)
{
    const struct fixture *f = data;
    return kind == f->kind ? f->fate : (struct message_fate){0};
}

static void read_passed(struct fixture *f, size_t from)
{
    struct slice bytes = slice_from(buf_slice(&f->passed), from);
    assert_int_equal(rafthttp_connection_read(f->reader, f->sender, bytes), 0);
}

static bool receive(struct fixture *f, struct slice bytes)
{
    const struct rafthttp_faults faults = {.fate = f->kind != MSG_OTHER ? fate_of : NULL,
                                           .data = f};
    bool is_open = true;
    for (; is_open && bytes.len > 0; bytes = slice_from(bytes, f->piece_bytes)) {
        size_t from = f->passed.len;
        size_t count = bytes.len < f->piece_bytes ? bytes.len : f->piece_bytes;
        is_open =
            rafthttp_filter_receive(f->filter, slice_of(bytes.ptr, count), &faults, &f->passed);
        read_passed(f, from);
    }
    return is_open;
}

static int64_t release(struct fixture *f, int64_t now_ns)
{
    size_t from = f->passed.len;
    int64_t next_ns = rafthttp_filter_release(f->filter, now_ns, &f->passed);
    read_passed(f, from);
    return next_ns;
}

/* Without a request, the connection is one that the program has accepted. */
static void open_filter(struct fixture *f, size_t piece_bytes, struct slice request)
{
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    struct mem *mem = mem_pool_mem(pool);
    *f = (struct fixture){.pool = pool,
                          .filter = rafthttp_filter_new(mem, request.len == 0),
                          .reader = rafthttp_connection_new(mem, on_found, f),
                          .sender = request.len == 0 ? RAFTHTTP_DIALLER : RAFTHTTP_LISTENER,
                          .passed.mem = mem,
                          .found.mem = mem,
                          .piece_bytes = piece_bytes};
    if (request.len > 0) {
        rafthttp_filter_wrote(f->filter, request);
        assert_int_equal(rafthttp_connection_read(f->reader, RAFTHTTP_DIALLER, request), 0);
        assert_true(receive(f, BYTES(ACCEPTED)));
    }
}

static void close_filter(struct fixture *f, const char *found)
{
    assert_string_equal(buf_cstr(&f->found), found);
    rafthttp_filter_free(f->filter);
    mem_pool_free(f->pool);
}

static void set_fault(struct fixture *f, enum message_kind kind, struct message_fate fate)
{
    f->kind = kind;
    f->fate = fate;
}

static void test_bytes_pass_unchanged_without_a_fault(void **state)
{
    (void)state;
    for (size_t piece_bytes = 1; piece_bytes < 80; piece_bytes++) {
        struct fixture f;
        open_filter(&f, piece_bytes, BYTES(STREAM("message")));
        assert_true(receive(&f, BYTES(VOTE HEARTBEAT "0\r\n\r\n")));
        assert_true(slice_eq(buf_slice(&f.passed), BYTES(ACCEPTED VOTE HEARTBEAT "0\r\n\r\n")));
        close_filter(&f, "5 8 ");
    }
}

static void test_other_messages_overtake_a_delayed_one(void **state)
{
    (void)state;
    for (size_t piece_bytes = 1; piece_bytes < 80; piece_bytes++) {
        struct fixture f;
        open_filter(&f, piece_bytes, BYTES(STREAM("message")));
        set_fault(&f, MSG_VOTE, (struct message_fate){.delay_ns = 50});
        assert_true(receive(&f, BYTES(VOTE HEARTBEAT)));
        assert_int_equal(release(&f, 49), 50);
        assert_int_equal(release(&f, 50), INT64_MAX);
        assert_true(receive(&f, BYTES(HEARTBEAT)));
        close_filter(&f, "8 5 8 ");
    }
}

static void test_appends_keep_their_place_in_the_log_after_a_loss_or_delay(void **state)
{
    (void)state;
    for (size_t piece_bytes = 1; piece_bytes < 80; piece_bytes++) {
        struct fixture f;
        open_filter(&f, piece_bytes, BYTES(STREAM("msgapp")));
        assert_true(receive(&f, BYTES(WHOLE_APPEND)));
        set_fault(&f, MSG_APPEND, (struct message_fate){.lost = true});
        assert_true(receive(&f, BYTES(SHORT_APPEND("\x0b") "1\r\n\0\r\n")));
        set_fault(&f, MSG_APPEND, (struct message_fate){.delay_ns = 1});
        assert_true(receive(&f, BYTES(SHORT_APPEND("\x0c"))));
        set_fault(&f, MSG_OTHER, (struct message_fate){0});
        assert_true(receive(&f, BYTES(SHORT_APPEND("\x0d"))));
        (void)release(&f, 1);
        assert_true(receive(&f, BYTES(SHORT_APPEND("\x0e") SHORT_APPEND("\x0f"))));
        close_filter(&f, "3(9/7 to 10) 3(12/7 to 13) 3(11/7 to 12) 3(13/7 to 14) 3(14/7 to 15) ");
    }
}

static void test_a_fault_that_begins_within_a_message_hits_only_later_ones(void **state)
{
    (void)state;
    for (size_t cut = 1; cut < sizeof(VOTE) - 1; cut++) {
        struct fixture f;
        open_filter(&f, 1, BYTES(STREAM("message")));
        assert_true(receive(&f, slice_of(VOTE, cut)));
        set_fault(&f, MSG_VOTE, (struct message_fate){.lost = true});
        assert_true(receive(&f, slice_from(BYTES(VOTE VOTE HEARTBEAT), cut)));
        close_filter(&f, "5 8 ");
    }
}

static void test_a_request_is_delayed_as_a_whole_or_lost_with_its_connection(void **state)
{
    (void)state;
    struct fixture f;
    open_filter(&f, 7, slice_str(""));
    set_fault(&f, MSG_VOTE, (struct message_fate){.delay_ns = 1});
    assert_true(receive(&f, BYTES(POSTED_VOTE)));
    assert_string_equal(buf_cstr(&f.found), "");
    (void)release(&f, 1);
    set_fault(&f, MSG_VOTE, (struct message_fate){.lost = true});
    assert_false(receive(&f, BYTES(POSTED_VOTE)));
    close_filter(&f, "5 ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytes_pass_unchanged_without_a_fault),
        cmocka_unit_test(test_other_messages_overtake_a_delayed_one),
        cmocka_unit_test(test_appends_keep_their_place_in_the_log_after_a_loss_or_delay),
        cmocka_unit_test(test_a_fault_that_begins_within_a_message_hits_only_later_ones),
        cmocka_unit_test(test_a_request_is_delayed_as_a_whole_or_lost_with_its_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
