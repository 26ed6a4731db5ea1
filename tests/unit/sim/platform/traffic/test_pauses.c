/* When the calls of a program that does not read count as paused. */
#include "base/duration.h"
#include "listener.h"

#define CLOSED(n) #n " abandoned status=1 the stream or its connection was closed\n"

/* The streams 1 and 3 are the calls 1 and 2, and their windows have this size. */
static void open_watches(struct connection *c, uint32_t window)
{
    connection_init_http2(c);
    struct buf setting = {.mem = c->mem};
    add_big_endian(&setting, 4, 2);
    add_big_endian(&setting, window, 4);
    c->engine.now_ns = SEC_NS;
    frame(c, false, FRAME_SETTINGS, 0, 0, buf_slice(&setting));
    for (uint32_t stream = 1; stream <= 3; stream += 2) {
        open_call(c, stream, "/etcdserverpb.Watch/Watch", "");
        message(c, false, stream, false, BYTES(""));
    }
    buf_clear(&c->events);
}

/* The bytes belong to a long message, so they cause no event. */
static void receive(struct connection *c, uint32_t stream, size_t len)
{
    uint8_t *bytes = mem_zalloc(c->mem, len, 1);
    bytes[1] = 1;
    frame(c, true, FRAME_DATA, 0, stream, slice_of(bytes, len));
}

static void update_window(struct connection *c, uint32_t stream, uint32_t bytes)
{
    struct buf increment = {.mem = c->mem};
    add_big_endian(&increment, bytes, 4);
    frame(c, false, FRAME_WINDOW_UPDATE, 0, stream, buf_slice(&increment));
}

static void wait_ms(struct connection *c, int64_t ms)
{
    c->engine.now_ns += ms * MS_NS;
}

static void test_the_window_of_a_stream_pauses_only_its_call(void **state)
{
    struct connection c;
    (void)state;
    open_watches(&c, 100);
    receive(&c, 1, 100);
    receive(&c, 3, 99);
    wait_ms(&c, 50);
    update_window(&c, 1, 100);
    assert_last_events(&c, "1 paused\n1 resumed\n" CLOSED(1) CLOSED(2));
}

static void test_the_window_of_the_connection_pauses_all_calls(void **state)
{
    struct connection c;
    (void)state;
    open_watches(&c, 1 << 20);
    receive(&c, 1, 65535);
    wait_ms(&c, 50);
    traffic_report_pauses(c.traffic);
    assert_events(&c, "1 paused\n2 paused\n");
    update_window(&c, 1, 100);
    assert_events(&c, "");
    update_window(&c, 0, 100);
    assert_last_events(&c, "1 resumed\n2 resumed\n" CLOSED(1) CLOSED(2));
}

static void test_a_pause_that_lasts_until_the_end_is_reported(void **state)
{
    struct connection c;
    (void)state;
    open_watches(&c, 100);
    receive(&c, 3, 100);
    wait_ms(&c, 50);
    assert_last_events(&c, CLOSED(1) "2 paused\n" CLOSED(2));
}

static void test_unread_bytes_pause_a_call_until_it_has_its_response(void **state)
{
    struct connection c;
    (void)state;
    connection_init(&c);
    post(&c, "/v3/kv/range", "", "{}");
    wait_ms(&c, 1000);
    traffic_note_backlog(c.traffic, 950 * MS_NS);
    respond(&c, 200, "{}");
    assert_last_events(&c, "1 queued Range\n1 sent\n1 paused\n1 resumed\n1 finished\n");
}

static void test_a_call_of_http_1_is_paused_until_its_request_ends(void **state)
{
    struct connection c;
    (void)state;
    connection_init(&c);
    client_writes(&c, "POST /v3/watch HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n");
    wait_ms(&c, 50);
    client_writes(&c, "0\r\n\r\n");
    wait_ms(&c, 50);
    assert_last_events(&c, "1 queued Watch\n1 sent\n1 paused\n1 resumed\n" CLOSED(1));
}

/* The program leaves bytes unread for `late_ms`, then has none for `idle_ms`, four times. */
static void read_late(struct connection *c, int64_t late_ms, int64_t idle_ms)
{
    for (int i = 0; i < 4; i++) {
        const int64_t since_ns = c->engine.now_ns;
        wait_ms(c, late_ms);
        traffic_note_backlog(c->traffic, since_ns);
        traffic_note_backlog(c->traffic, 0);
        wait_ms(c, idle_ms);
    }
}

static void test_short_delays_are_a_pause_only_if_the_program_falls_behind(void **state)
{
    struct connection c;
    (void)state;
    open_watches(&c, 100);
    read_late(&c, 49, 49);
    assert_events(&c, "");
    read_late(&c, 15, 1);
    assert_last_events(&c, "1 paused\n2 paused\n1 resumed\n2 resumed\n" CLOSED(1) CLOSED(2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_window_of_a_stream_pauses_only_its_call),
        cmocka_unit_test(test_the_window_of_the_connection_pauses_all_calls),
        cmocka_unit_test(test_a_pause_that_lasts_until_the_end_is_reported),
        cmocka_unit_test(test_unread_bytes_pause_a_call_until_it_has_its_response),
        cmocka_unit_test(test_a_call_of_http_1_is_paused_until_its_request_ends),
        cmocka_unit_test(test_short_delays_are_a_pause_only_if_the_program_falls_behind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
