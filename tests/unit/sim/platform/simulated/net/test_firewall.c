/* Faults that select packets by port, size or connection, and faults that reject them. */
#include "net_fixture.h"

#define DROP .loss_ppm = NET_LOSS_OF_ALL

static void test_port_selects_only_the_packets_to_it(void **state)
{
    struct fixture *f = *state;
    net_break(f, &(struct net_fault){DROP, .dialled_port = PORT + 1});
    net_break(f, &(struct net_fault){
                     .delay_min_ns = SEC_NS, .delay_max_ns = SEC_NS, .dialled_port = PORT + 1});
    net_fault_add(f->net, "back", f->machine[1], f->machine[0],
                  &(struct net_fault){DROP, .dialled_port = PORT});
    net_pair(f, false);
    net_say(f, &f->client, "there");
    net_say(f, &f->server, "back");
    net_run_for(f, 10 * MS_NS);
    net_expect_text(&f->client, "back");
    net_break(f, &(struct net_fault){DROP, .dialled_port = PORT});
    net_say(f, &f->client, " and lost");
    net_run_for(f, 10 * SEC_NS);
    net_expect_text(&f->server, "there");
}

static void test_large_packet_blocks_the_small_ones_behind_it(void **state)
{
    struct fixture *f = *state;
    const size_t fits = 1400 - NET_HEADER_BYTES;
    net_break(f, &(struct net_fault){DROP, .larger_than = 1400});
    net_pair(f, false);
    net_write_zeros(f, &f->client, fits);
    net_write_zeros(f, &f->client, fits + 1);
    net_run_for(f, 100 * MS_NS);
    net_say(f, &f->client, "x");
    net_write_zeros(f, &f->server, 100000);
    net_run_for(f, 10 * SEC_NS);
    assert_int_equal(f->server.got.len, fits);
    assert_int_equal(f->client.got.len, 100000);
    assert_true(net_heal(f->net, NULL));
    net_run_for(f, 10 * SEC_NS);
    assert_int_equal(f->server.got.len, 2 * fits + 2);
}

static void test_forgotten_connection_is_silent_and_a_new_one_works(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    net_break(f, &(struct net_fault){DROP, .existing_only = true});
    net_say(f, &f->client, "old");
    net_run_for(f, 60 * SEC_NS);
    assert_int_equal(f->client.failed, 0);
    net_dial(f, false);
    net_run_for(f, 10 * MS_NS);
    net_say(f, &f->client, "new");
    net_run_for(f, 10 * MS_NS);
    net_expect_text(&f->server, "new");
}

static void test_icmp_refuses_a_connect_but_only_delays_data(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    net_break(f, &(struct net_fault){DROP, .reject = true});
    net_say(f, &f->client, "late");
    net_dial(f, false);
    net_run_for(f, 10 * MS_NS);
    assert_int_equal(f->client.opened, ERR_CONN_REFUSED);
    net_run_for(f, SEC_NS);
    assert_int_equal(f->server.got.len, 0);
    assert_true(net_heal(f->net, NULL));
    net_run_for(f, 2 * SEC_NS);
    net_expect_text(&f->server, "late");
    assert_int_equal(f->client.failed, 0);
}

/* The client's only packet is an acknowledgement. */
static void test_reset_reaches_the_peer_only_after_the_fault(void **state)
{
    struct fixture *f = *state;
    net_pair(f, false);
    net_break(f, &(struct net_fault){DROP, .reject = true, .reject_resets = true});
    net_say(f, &f->server, "hello");
    net_run_for(f, 10 * SEC_NS);
    net_expect_text(&f->client, "hello");
    assert_int_equal(f->client.failed, ERR_CONN_RESET);
    assert_int_equal(f->server.failed, 0);
    assert_true(net_heal(f->net, NULL));
    net_run_for(f, 10 * SEC_NS);
    assert_int_equal(f->server.failed, ERR_CONN_RESET);
}

static void test_rejected_record_resets_only_its_sender(void **state)
{
    struct fixture *f = *state;
    net_pair(f, true);
    net_break(f, &(struct net_fault){DROP, .reject = true, .reject_resets = true});
    net_send_number(f, &f->client, 1);
    net_run_for(f, SEC_NS);
    assert_int_equal(f->client.failed, ERR_CONN_RESET);
    assert_int_equal(f->server.failed, 0);
    assert_int_equal(f->server.got.len, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NET_CASE(test_port_selects_only_the_packets_to_it),
        NET_CASE(test_large_packet_blocks_the_small_ones_behind_it),
        NET_CASE(test_forgotten_connection_is_silent_and_a_new_one_works),
        NET_CASE(test_icmp_refuses_a_connect_but_only_delays_data),
        NET_CASE(test_reset_reaches_the_peer_only_after_the_fault),
        NET_CASE(test_rejected_record_resets_only_its_sender),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
