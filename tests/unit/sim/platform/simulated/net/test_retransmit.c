/* Lost packets: retransmission of data and of the handshake, giving up, and the reported waits. */
#include "net_fixture.h"

static const struct net_fault cut = {.blocked = true};
static const struct net_fault total_loss = {.loss_ppm = 1000000};

struct watcher {
    struct tcp_observer observer;
    struct fixture *f;
    struct tcp_wait last;
    size_t count;
};

static size_t on_began(struct tcp_observer *observer, const struct tcp_wait *wait)
{
    struct watcher *w = container_of(observer, struct watcher, observer);
    w->last = *wait;
    return w->count++;
}

static void on_closed(struct tcp_observer *observer, size_t number)
{
    struct watcher *w = container_of(observer, struct watcher, observer);
    assert_int_equal(number, w->count - 1);
    w->last.closed_ns = w->f->engine.now_ns;
}

static void on_ended(struct tcp_observer *observer, size_t number)
{
    struct watcher *w = container_of(observer, struct watcher, observer);
    assert_int_equal(number, w->count - 1);
    w->last.until_ns = w->f->engine.now_ns;
}

static void watch(struct watcher *w, struct fixture *f)
{
    *w = (struct watcher){.observer = {on_began, on_closed, on_ended}, .f = f};
    net_observe(f->net, &w->observer);
}

static struct fixture *with_backoff(void)
{
    struct net_options options = net_options_default;
    options.tcp_backoff = true;
    return fixture_new(&options);
}

static void break_back(struct fixture *f, const struct net_fault *fault)
{
    net_fault_add(f->net, "back", f->machine[1], f->machine[0], fault);
}

static void heal_after(struct fixture *f, int64_t ns)
{
    net_run_for(f, ns);
    assert_true(net_heal(f->net, NULL));
}

/* Returns when bytes arrive that were written at the beginning of the fault. */
static int64_t arrival_after(const struct net_fault *fault, int64_t length_ns)
{
    struct fixture *f = with_backoff();
    net_pair(f, false);
    int64_t begin_ns = f->engine.now_ns;
    net_break(f, fault);
    net_say(f, &f->client, "late");
    heal_after(f, length_ns);
    net_run_for(f, 130 * SEC_NS);
    net_expect_text(&f->server, "late");
    int64_t took_ns = f->server.last_ns - begin_ns;
    fixture_free(f);
    return took_ns;
}

static void test_timeout_doubles_up_to_two_minutes(void **state)
{
    (void)state;
    assert_in_range(arrival_after(&cut, 100 * MS_NS), 200 * MS_NS, 215 * MS_NS);
    assert_in_range(arrival_after(&cut, 300 * MS_NS), 400 * MS_NS, 430 * MS_NS);
    assert_in_range(arrival_after(&cut, 4 * SEC_NS), 6500 * MS_NS, 7000 * MS_NS);
    assert_in_range(arrival_after(&cut, 28 * SEC_NS), 52 * SEC_NS, 56 * SEC_NS);
    assert_in_range(arrival_after(&cut, 500 * SEC_NS), 500 * SEC_NS, 623 * SEC_NS);
    assert_int_equal(arrival_after(&total_loss, 4 * SEC_NS), arrival_after(&cut, 4 * SEC_NS));
}

static void test_total_loss_passes_nothing_without_tcp_backoff(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    net_break(f, &total_loss);
    net_say(f, &f->client, "lost");
    net_run_for(f, 60 * SEC_NS);
    assert_int_equal(f->server.got.len, 0);
}

static void test_later_data_waits_for_the_retransmission(void **state)
{
    struct fixture *f = with_backoff();
    (void)state;
    net_pair(f, false);
    net_break(f, &cut);
    net_say(f, &f->client, "one ");
    heal_after(f, 4 * SEC_NS);
    net_say(f, &f->client, "two");
    net_run_for(f, 2 * SEC_NS);
    assert_int_equal(f->server.got.len, 0);
    net_run_for(f, SEC_NS);
    net_expect_text(&f->server, "one two");
    fixture_free(f);
}

static void test_later_data_repairs_a_loss_before_the_timeout(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    net_break(f, &total_loss);
    net_say(f, &f->client, "one ");
    heal_after(f, 10 * MS_NS);
    net_say(f, &f->client, "two");
    net_run_for(f, 5 * MS_NS);
    net_expect_text(&f->server, "one two");
}

static void test_most_large_writes_need_no_timeout(void **state)
{
    struct fixture *f = *state;
    const size_t len = 200000;
    const char *bytes = mem_zalloc(f->engine.mem, 1, len);
    int quick = 0;
    net_pair(f, false);
    net_break(f, &(struct net_fault){.loss_ppm = 20000});
    for (size_t round = 1; round <= 20; round++) {
        int64_t begin_ns = f->engine.now_ns;
        net_write(f->client.end, slice_of(bytes, len));
        net_flush(f->net);
        net_run_for(f, 5 * SEC_NS);
        assert_int_equal(f->server.got.len, round * len);
        quick += f->server.last_ns - begin_ns < TCP_RTO_MIN_NS;
    }
    assert_in_range(quick, 16, 20);
}

static void test_heavy_loss_keeps_every_byte_in_order(void **state)
{
    struct fixture *f = *state;
    const struct net_fault loss = {.loss_ppm = 400000, .delay_max_ns = 20 * MS_NS};
    struct rng rng = engine_rng(&f->engine, "sizes", 0);
    struct buf sent = {.mem = f->engine.mem};
    net_pair(f, false);
    net_break(f, &loss);
    break_back(f, &loss);
    for (int i = 0; i < 400; i++) {
        size_t from = sent.len;
        for (int64_t left = rng_range(&rng, 1, i % 10 == 0 ? 9000 : 90); left > 0; left--) {
            buf_add_u8(&sent, (uint8_t)rng_u64(&rng));
        }
        net_write(f->client.end, slice_from(buf_slice(&sent), from));
        net_write(f->server.end, slice_from(buf_slice(&sent), from));
        net_flush(f->net);
        net_run_for(f, rng_range(&rng, 0, 100 * MS_NS));
    }
    net_end_side(f->client.end);
    net_flush(f->net);
    heal_after(f, 0);
    net_run_for(f, 130 * SEC_NS);
    assert_true(slice_eq(buf_slice(&f->server.got), buf_slice(&sent)));
    assert_true(slice_eq(buf_slice(&f->client.got), buf_slice(&sent)));
    assert_int_equal(f->server.eofs, 1);
}

static void test_lost_acknowledgements_stop_a_stream(void **state)
{
    struct fixture *f = with_backoff();
    (void)state;
    net_pair(f, false);
    break_back(f, &cut);
    for (int i = 0; i < 40; i++) {
        net_say(f, &f->client, "x");
        net_run_for(f, 100 * MS_NS);
    }
    heal_after(f, 0);
    net_run_for(f, 2 * SEC_NS);
    assert_int_equal(f->server.got.len, 3);
    net_run_for(f, SEC_NS);
    assert_int_equal(f->server.got.len, 40);
    fixture_free(f);
}

static void test_cut_loses_bytes_in_flight(void **state)
{
    struct fixture *f = with_backoff();
    (void)state;
    net_pair(f, false);
    net_say(f, &f->client, "in flight");
    net_break(f, &cut);
    heal_after(f, SEC_NS);
    assert_int_equal(f->server.got.len, 0);
    net_run_for(f, SEC_NS);
    net_expect_text(&f->server, "in flight");
    fixture_free(f);
}

static void test_records_are_lost_until_the_retransmission(void **state)
{
    struct fixture *f = with_backoff();
    (void)state;
    net_pair(f, true);
    net_break(f, &cut);
    for (int second = 0; second <= 7; second++) {
        if (second == 4) {
            heal_after(f, 0);
        }
        net_send_number(f, &f->server, 1);
        net_run_for(f, SEC_NS);
        assert_int_equal(f->client.got.len > 0, second == 7);
    }
    fixture_free(f);
}

/* Linux repeats a SYN after 1, 2, 3, 4, 5, 7 and 11 s. */
static void test_syn_is_repeated(void **state)
{
    (void)state;
    for (int is_answer_lost = 0; is_answer_lost < 2; is_answer_lost++) {
        struct fixture *f = with_backoff();
        (is_answer_lost ? break_back : net_break)(f, &cut);
        net_listen_on(f);
        net_dial(f, false);
        heal_after(f, 8 * SEC_NS);
        net_run_for(f, 3 * SEC_NS);
        assert_int_equal(f->client.opened, 1);
        assert_null(f->server.end);
        net_run_for(f, 500 * MS_NS);
        assert_int_equal(f->client.opened, 0);
        fixture_free(f);
    }
}

static void test_sender_gives_up(void **state)
{
    static const int64_t user_timeouts_ns[] = {0, 3 * SEC_NS};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct fixture *f = with_backoff();
        int64_t user_ns = user_timeouts_ns[i];
        net_pair(f, false);
        net_set_timers(f->client.end, &(struct net_timers){.user_ns = user_ns});
        net_break(f, &cut);
        net_say(f, &f->client, "anybody?");
        net_run_for(f, (user_ns != 0 ? user_ns : 924 * SEC_NS) - MS_NS);
        assert_int_equal(f->client.failed, 0);
        net_run_for(f, SEC_NS);
        assert_int_equal(f->client.failed, ERR_TIMEOUT);
        assert_int_equal(f->server.failed, 0);
        fixture_free(f);
    }
}

static void test_closed_socket_retransmits_for_a_limited_time(void **state)
{
    (void)state;
    for (int is_long = 0; is_long < 2; is_long++) {
        struct fixture *f = with_backoff();
        net_pair(f, false);
        net_break(f, &cut);
        net_close(f->client.end);
        heal_after(f, (is_long ? 110 : 30) * SEC_NS);
        net_run_for(f, 300 * SEC_NS);
        assert_int_equal(f->server.eofs, !is_long);
        fixture_free(f);
    }
}

static void test_wait_lasts_from_the_heal_to_the_retransmission(void **state)
{
    struct fixture *f = with_backoff();
    struct watcher w;
    (void)state;
    net_pair(f, false);
    watch(&w, f);
    int64_t begin_ns = f->engine.now_ns;
    net_break(f, &cut);
    net_say(f, &f->client, "late");
    net_run_for(f, 4 * SEC_NS);
    assert_int_equal(w.count, 0);
    heal_after(f, 0);
    net_run_for(f, SEC_NS);
    assert_int_equal(w.last.until_ns, TCP_STILL_WAITS_NS);
    net_close(f->client.end);
    net_run_for(f, 10 * SEC_NS);
    assert_int_equal(w.count, 1);
    assert_true(w.last.by_cut && !w.last.handshake);
    assert_int_equal(w.last.lost_ns, begin_ns);
    assert_int_equal(w.last.open_ns, begin_ns + 4 * SEC_NS);
    assert_int_equal(w.last.closed_ns, begin_ns + 5 * SEC_NS);
    assert_in_range(w.last.until_ns - begin_ns, 6500 * MS_NS, 7000 * MS_NS);
    fixture_free(f);
}

static void test_wait_for_large_packets_begins_at_the_heal(void **state)
{
    struct fixture *f = *state;
    struct watcher w;
    net_pair(f, false);
    watch(&w, f);
    net_break(f, &(struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .larger_than = 1400});
    net_write_zeros(f, &f->client, 4000);
    net_run_for(f, 4 * SEC_NS);
    assert_int_equal(w.count, 0);
    heal_after(f, 0);
    net_run_for(f, 10 * SEC_NS);
    assert_int_equal(w.count, 1);
    assert_false(w.last.by_cut);
    assert_in_range(f->server.last_ns - w.last.until_ns, 0, 2 * MS_NS);
}

static void test_reader_waits_for_its_keep_alive_after_a_reset_of_the_peer(void **state)
{
    struct fixture *f = *state;
    struct watcher w;
    net_pair(f, false);
    watch(&w, f);
    int64_t begin_ns = f->engine.now_ns;
    net_set_timers(f->client.end,
                   &(struct net_timers){.idle_ns = 30 * SEC_NS, .interval_ns = 30 * SEC_NS});
    break_back(
        f, &(struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .reject = true, .reject_resets = true});
    net_say(f, &f->server, "rejected");
    heal_after(f, SEC_NS);
    net_run_for(f, 60 * SEC_NS);
    assert_int_equal(f->client.failed, ERR_CONN_RESET);
    assert_int_equal(w.last.open_ns, begin_ns + SEC_NS);
    assert_int_equal(w.last.until_ns, begin_ns + 30 * SEC_NS + MS_NS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_timeout_doubles_up_to_two_minutes),
        NET_CASE(test_total_loss_passes_nothing_without_tcp_backoff),
        cmocka_unit_test(test_later_data_waits_for_the_retransmission),
        NET_CASE(test_later_data_repairs_a_loss_before_the_timeout),
        NET_CASE(test_most_large_writes_need_no_timeout),
        NET_CASE(test_heavy_loss_keeps_every_byte_in_order),
        cmocka_unit_test(test_lost_acknowledgements_stop_a_stream),
        cmocka_unit_test(test_cut_loses_bytes_in_flight),
        cmocka_unit_test(test_records_are_lost_until_the_retransmission),
        cmocka_unit_test(test_syn_is_repeated),
        cmocka_unit_test(test_sender_gives_up),
        cmocka_unit_test(test_closed_socket_retransmits_for_a_limited_time),
        cmocka_unit_test(test_wait_lasts_from_the_heal_to_the_retransmission),
        NET_CASE(test_wait_for_large_packets_begins_at_the_heal),
        NET_CASE(test_reader_waits_for_its_keep_alive_after_a_reset_of_the_peer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
