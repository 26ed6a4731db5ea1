/* What connections do when a fault ends that has delayed, held or dropped their data. */
#include "net_fixture.h"

static const struct net_fault half_minute = {.delay_min_ns = 30 * SEC_NS,
                                             .delay_max_ns = 30 * SEC_NS};

static struct fixture *connected(bool is_link)
{
    struct net_options options = net_options_default;
    options.tcp_backoff = true;
    struct fixture *f = fixture_new(&options);
    net_pair(f, is_link);
    return f;
}

/* Sends 20 bytes in the second of the fault, and one after it. Returns when that one arrives,
 * counted from the end of the fault. */
static int64_t wait_after(struct fixture *f, struct net_fault fault)
{
    net_break(f, &fault);
    for (char text[] = "a"; text[0] < 'u'; text[0]++) {
        net_say(f, &f->client, text);
        net_run_for(f, 50 * MS_NS);
    }
    const int64_t healed_ns = f->engine.now_ns;
    assert_true(net_heal(f->net, "fault"));
    net_say(f, &f->client, "!");
    net_run_for(f, 5 * MIN_NS);
    net_expect_text(&f->server, "abcdefghijklmnopqrst!");
    const int64_t waited_ns = f->server.last_ns - healed_ns;
    fixture_free(f);
    return waited_ns;
}

static void test_later_bytes_do_not_wait_for_a_fault_that_has_ended(void **state)
{
    const struct net_fault faults[] = {
        half_minute,
        {.delay_max_ns = 30 * SEC_NS},
        {.delay_min_ns = 30 * SEC_NS, .delay_max_ns = 30 * SEC_NS, .bytes_per_second = 1},
        {.hang = true},
        {.hang = true, .delay_min_ns = 30 * SEC_NS, .delay_max_ns = 30 * SEC_NS}};
    (void)state;
    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        assert_in_range(wait_after(connected(false), faults[i]), 0, MS_NS);
    }
}

static void test_a_retransmission_does_not_wait_for_a_delay_that_has_ended(void **state)
{
    struct net_fault lossy = half_minute;
    (void)state;
    lossy.loss_ppm = NET_LOSS_OF_ALL;
    assert_in_range(wait_after(connected(false), lossy), 0, SEC_NS);
}

static void test_a_delay_that_remains_keeps_its_share(void **state)
{
    const struct net_fault remaining = {.delay_min_ns = 2 * SEC_NS, .delay_max_ns = 2 * SEC_NS};
    struct fixture *f = connected(false);
    const int64_t sent_ns = f->engine.now_ns;
    (void)state;
    net_fault_add(f->net, "remaining", f->machine[0], f->machine[1], &remaining);
    net_break(f, &half_minute);
    net_say(f, &f->client, "a");
    net_run_for(f, SEC_NS);
    assert_true(net_heal(f->net, "fault"));
    net_run_for(f, MIN_NS);
    assert_in_range(f->server.last_ns - sent_ns, 2 * SEC_NS, 2 * SEC_NS + MS_NS);
    fixture_free(f);
}

static void test_delayed_records_are_released_in_order(void **state)
{
    struct fixture *f = connected(true);
    (void)state;
    net_break(f, &(struct net_fault){.delay_min_ns = SEC_NS, .delay_max_ns = 30 * SEC_NS});
    for (uint32_t i = 0; i < 20; i++) {
        net_send_number(f, &f->client, i);
    }
    net_run_for(f, 100 * MS_NS);
    assert_int_equal(f->server.chunks, 0);
    assert_true(net_heal(f->net, "fault"));
    net_send_number(f, &f->client, 20);
    net_run_for(f, MS_NS);
    assert_int_equal(f->server.chunks, 21);
    for (size_t i = 0; i <= 20; i++) {
        assert_int_equal(load_u32(f->server.got.ptr + 4 * i), i);
    }
    fixture_free(f);
}

static bool is_recovering(const struct fixture *f)
{
    return net_is_recovering(f->net, f->machine[0], f->machine[1]);
}

static void test_a_link_recovers_from_the_end_of_a_cut_until_the_retransmission(void **state)
{
    struct fixture *f = connected(false);
    (void)state;
    net_break(f, &(struct net_fault){.blocked = true});
    net_say(f, &f->server, "a");
    net_run_for(f, 15 * SEC_NS);
    assert_false(is_recovering(f));
    assert_true(net_heal(f->net, "fault"));
    net_run_for(f, 10 * SEC_NS);
    assert_true(is_recovering(f));
    net_run_for(f, 5 * SEC_NS);
    assert_false(is_recovering(f));
    fixture_free(f);
}

static void test_a_half_open_connection_recovers_by_its_keep_alive(void **state)
{
    struct fixture *f = connected(false);
    (void)state;
    net_vanish(f->server.end);
    assert_false(is_recovering(f)); /* nothing would end the wait */
    net_set_timers(f->client.end,
                   &(struct net_timers){.idle_ns = 15 * SEC_NS, .interval_ns = SEC_NS});
    net_run_for(f, 14 * SEC_NS);
    assert_true(is_recovering(f));
    net_run_for(f, 2 * SEC_NS);
    assert_int_equal(f->client.failed, ERR_CONN_RESET);
    assert_false(is_recovering(f));
    fixture_free(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_later_bytes_do_not_wait_for_a_fault_that_has_ended),
        cmocka_unit_test(test_a_retransmission_does_not_wait_for_a_delay_that_has_ended),
        cmocka_unit_test(test_a_delay_that_remains_keeps_its_share),
        cmocka_unit_test(test_delayed_records_are_released_in_order),
        cmocka_unit_test(test_a_link_recovers_from_the_end_of_a_cut_until_the_retransmission),
        cmocka_unit_test(test_a_half_open_connection_recovers_by_its_keep_alive),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
