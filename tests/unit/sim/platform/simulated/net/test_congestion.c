/* What slows a sender down: the congestion window, the send buffer, and a limited rate. The
 * fixture's round trip takes 2 ms. */
#include "net_fixture.h"

#define PACKET ((size_t)NET_MTU_BYTES - NET_HEADER_BYTES)

static const struct net_fault total_loss = {.loss_ppm = NET_LOSS_OF_ALL};

static void write_packets(struct fixture *f, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        net_write_zeros(f, &f->client, PACKET);
    }
}

/* Checks how many packets arrive in each round trip from the next arrival on. */
static void expect_rounds(struct fixture *f, const size_t *packets, size_t count)
{
    size_t before = f->server.got.len;
    for (int i = 0; i < 10000 && f->server.got.len == before; i++) {
        net_run_for(f, MS_NS);
    }
    for (size_t i = 0; i < count; i++) {
        assert_int_equal((f->server.got.len - before) / PACKET, packets[i]);
        before = f->server.got.len;
        net_run_for(f, 2 * MS_NS);
    }
}

static void test_window_is_one_packet_after_a_timeout_and_then_grows(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    net_break(f, &total_loss);
    write_packets(f, 100);
    net_run_for(f, SEC_NS);
    assert_true(net_heal(f->net, NULL));
    expect_rounds(f, (const size_t[]){1, 2, 4, 5, 6, 7}, 6);
}

static void test_loss_halves_the_window(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    net_break(f, &total_loss);
    write_packets(f, 1);
    assert_true(net_heal(f->net, NULL));
    write_packets(f, 100);
    /* The first nine wait at the receiver for the lost one. Their acknowledgements have enlarged
     * the window from 10 to 19 packets. */
    expect_rounds(f, (const size_t[]){9 + 9, 9, 10, 11}, 4);
}

static void test_lost_repair_costs_a_timeout(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    net_break(f, &total_loss);
    net_say(f, &f->client, "lost ");
    assert_true(net_heal(f->net, NULL));
    net_say(f, &f->client, "passes ");
    net_break(f, &total_loss);
    net_run_for(f, 10 * MS_NS);
    assert_true(net_heal(f->net, NULL));
    net_say(f, &f->client, "waits");
    net_run_for(f, 150 * MS_NS);
    assert_int_equal(f->server.got.len, 0);
    net_run_for(f, 100 * MS_NS);
    net_expect_text(&f->server, "lost passes waits");
}

static void test_send_buffer_fills_while_the_peer_is_silent(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    assert_true(net_send_room(f->client.end) == NET_ANY_ROOM);
    net_break(f, &total_loss);
    assert_int_equal(net_send_room(f->client.end), 20 * PACKET);
    write_packets(f, 20);
    assert_int_equal(net_send_room(f->client.end), 0);
    net_run_for(f, SEC_NS);
    assert_int_equal(f->client.drained, 0);
    assert_true(net_heal(f->net, NULL));
    net_run_for(f, SEC_NS);
    assert_int_equal(f->client.drained, 1);
}

static void test_send_buffer_has_grown_on_a_busy_connection(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    write_packets(f, 100);
    net_run_for(f, SEC_NS);
    net_break(f, &total_loss);
    assert_in_range(net_send_room(f->client.end), 150 * PACKET, 200 * PACKET);
}

static void test_healed_rate_releases_bytes_unless_another_limits_them(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    int64_t begin_ns = f->engine.now_ns;
    net_break(f, &(struct net_fault){.bytes_per_second = PACKET / 8});
    net_fault_add(f->net, "wider", f->machine[0], f->machine[1],
                  &(struct net_fault){.bytes_per_second = PACKET});
    write_packets(f, 5);
    net_run_for(f, SEC_NS);
    assert_true(net_heal(f->net, "fault"));
    net_run_for(f, SEC_NS);
    assert_true(f->server.got.len < 3 * PACKET);
    assert_true(net_heal(f->net, "wider"));
    write_packets(f, 1);
    net_run_for(f, SEC_NS);
    assert_int_equal(f->server.got.len, 6 * PACKET);
    assert_int_equal(f->server.last_ns, begin_ns + 2 * SEC_NS + MS_NS);
}

static void test_healed_rate_releases_records_in_order(void **state)
{
    struct fixture *f = *state;
    net_pair(f, true);
    net_break(f, &(struct net_fault){.bytes_per_second = 1, .delay_max_ns = 100 * MS_NS});
    for (uint32_t i = 0; i < 10; i++) {
        if (i == 9) {
            assert_true(net_heal(f->net, NULL));
        }
        net_send_number(f, &f->client, i);
    }
    net_run_for(f, 200 * MS_NS);
    assert_int_equal(f->server.chunks, 10);
    for (uint32_t i = 0; i < 10; i++) {
        assert_int_equal(load_u32(f->server.got.ptr + sizeof(i) * i), i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NET_CASE(test_window_is_one_packet_after_a_timeout_and_then_grows),
        NET_CASE(test_loss_halves_the_window),
        NET_CASE(test_lost_repair_costs_a_timeout),
        NET_CASE(test_send_buffer_fills_while_the_peer_is_silent),
        NET_CASE(test_send_buffer_has_grown_on_a_busy_connection),
        NET_CASE(test_healed_rate_releases_bytes_unless_another_limits_them),
        NET_CASE(test_healed_rate_releases_records_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
