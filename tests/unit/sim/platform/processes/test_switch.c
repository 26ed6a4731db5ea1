/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "flow.h"

#define CLIENT    1
#define SERVER    2
#define PORT      2380
#define PATIENT   60000 /* turns of a millisecond */
#define WAITS_MAX 64

static struct mem_pool *pool;
static uv_loop_t loop;
static struct addresses addresses;
static const struct address *address;
static struct links links;
static struct packet_switch sw;
static bool server_has_power;
static int listener;
static int client;
static int server;
static struct tcp_wait waits[WAITS_MAX];
static size_t wait_count;

static size_t on_began(struct tcp_observer *observer, const struct tcp_wait *wait)
{
    (void)observer;
    assert_true(wait_count < WAITS_MAX);
    waits[wait_count] = *wait;
    return wait_count++;
}

static void on_closed(struct tcp_observer *observer, size_t number)
{
    (void)observer;
    waits[number].closed_ns = switch_now_ns(&sw);
}

static void on_ended(struct tcp_observer *observer, size_t number)
{
    (void)observer;
    waits[number].until_ns = switch_now_ns(&sw);
}

static bool has_power(struct packet_switch *s, uint32_t machine)
{
    (void)s;
    return machine != SERVER || server_has_power;
}

static void enter(struct packet_switch *s)
{
    (void)s;
}

/* Runs the switch until the socket has one of the events, for at most so many turns. */
static bool has_event(int fd, short events, int turns)
{
    struct pollfd wanted = {.fd = fd, .events = events};
    do {
        uv_run(&loop, UV_RUN_NOWAIT);
    } while (poll(&wanted, 1, 1) == 0 && --turns > 0);
    return wanted.revents != 0;
}

static bool stays_silent(int fd)
{
    return !has_event(fd, POLLIN, 20);
}

static void await_time(const int64_t *time_ns)
{
    for (int turns = 0; *time_ns == TCP_STILL_WAITS_NS; turns++) {
        assert_true(turns < PATIENT);
        (void)has_event(-1, 0, 1);
    }
}

/* Returns the next byte, 0 at the end of the stream, or a negative errno. */
static int receive(int fd)
{
    uint8_t byte = 0;
    assert_true(has_event(fd, POLLIN, PATIENT));
    return recv(fd, &byte, 1, 0) < 0 ? -errno : byte;
}

static void transmit(int fd, uint8_t byte)
{
    assert_int_equal(send(fd, &byte, 1, MSG_NOSIGNAL), 1);
}

static struct sockaddr_in ipv4(uint32_t host, uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(host)}};
}

static int open_at(uint32_t station, struct sockaddr_in at)
{
    const int on = 1;
    int fd = switch_socket(&sw, station);
    assert_int_equal(bind(fd, (const struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)), 0);
    assert_int_equal(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
    return fd;
}

/* Returns a connected socket of the client, or a negative errno. */
static int dial_at(struct sockaddr_in to)
{
    int fd = open_at(0, ipv4(CLIENT_SOURCES + CLIENT, 0));
    int err = connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0 ? 0 : errno;
    if (err == EINPROGRESS) {
        assert_true(has_event(fd, POLLOUT, PATIENT));
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){sizeof(err)});
    }
    if (err != 0) {
        close(fd);
    }
    return err != 0 ? -err : fd;
}

static int dial(void)
{
    return dial_at(loopback_address(address->ports[SIDE_OUTER]));
}

static int accept_next(void)
{
    assert_true(has_event(listener, POLLIN, PATIENT));
    return accept4(listener, NULL, NULL, SOCK_NONBLOCK);
}

static void begin(uint32_t from, uint32_t to, struct net_fault fault)
{
    links_add(&links, "fault", from, to, &fault, switch_now_ns(&sw));
    switch_update(&sw, switch_now_ns(&sw));
}

/* Returns the time of the healing. */
static int64_t heal(void)
{
    const int64_t now_ns = switch_now_ns(&sw);
    assert_true(links_heal(&links, NULL));
    switch_update(&sw, now_ns);
    return now_ns;
}

/* Sends numbered bytes from the client to the server, and checks them. */
static void transfer(size_t total)
{
    uint8_t bytes[65536];
    for (size_t sent = 0, received = 0; received < total;) {
        size_t len = MIN(sizeof(bytes), total - sent);
        for (size_t i = 0; i < len; i++) {
            bytes[i] = (uint8_t)((sent + i) % 251);
        }
        ssize_t written = send(client, bytes, len, 0);
        sent += written > 0 ? (size_t)written : 0;
        assert_true(has_event(server, POLLIN, PATIENT));
        ssize_t got = recv(server, bytes, sizeof(bytes), 0);
        assert_true(got > 0);
        for (ssize_t i = 0; i < got; i++) {
            assert_int_equal(bytes[i], received++ % 251);
        }
    }
}

static int set_up(void **state)
{
    static struct tcp_observer observer = {on_began, on_closed, on_ended};
    (void)state;
    pool = mem_pool_new(UINT64_MAX, -1);
    addresses = (struct addresses){.mem = mem_pool_mem(pool)};
    address = addresses_get(&addresses, slice_str("10.0.0.2:2380"));
    links = (struct links){.mem = addresses.mem};
    server_has_power = true;
    wait_count = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    sw = (struct packet_switch){.loop = &loop,
                                .mem = addresses.mem,
                                .links = &links,
                                .tcp_backoff = true,
                                .has_power = has_power,
                                .observer = &observer,
                                .enter = enter};
    assert_int_equal(switch_open(&sw), 0);
    assert_non_null(switch_plug(&sw, SERVER));
    switch_route(&sw, SERVER, address);
    listener = open_at(SERVER, ipv4(MEMBER_ADDRESS, address->ports[SIDE_INNER]));
    assert_int_equal(listen(listener, 8), 0);
    client = dial();
    server = accept_next();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    close(client);
    close(server);
    close(listener);
    switch_close(&sw);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    addresses_fini(&addresses);
    mem_pool_free(pool);
    return 0;
}

static void test_both_ends_use_cubic_and_see_loopback(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        char name[16] = "";
        struct sockaddr_in peer = {0};
        int fd = i == 0 ? client : server;
        getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &(socklen_t){sizeof(name)});
        assert_string_equal(name, "cubic");
        getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer)});
        assert_int_equal(ntohl(peer.sin_addr.s_addr), INADDR_LOOPBACK);
    }
}

static void test_only_routed_ports_can_be_reached(void **state)
{
    (void)state;
    const struct address *host = addresses_get(&addresses, slice_str("host:1"));
    assert_int_equal(listen(host->sockets[SIDE_OUTER], 1), 0);
    assert_int_equal(dial_at(loopback_address(host->ports[SIDE_OUTER])), -ECONNREFUSED);
    assert_int_equal(dial_at(ipv4(MEMBER_ADDRESS, address->ports[SIDE_INNER])), -ENETUNREACH);
}

static void test_streams_survive_all_faults_of_packets(void **state)
{
    (void)state;
    transfer(4 << 20);
    begin(CLIENT, SERVER,
          (struct net_fault){.loss_ppm = 20000,
                             .duplicate_ppm = 50000,
                             .reorder_ppm = 50000,
                             .delay_max_ns = MS_NS,
                             .bytes_per_second = 10 << 20});
    transfer(300000);
}

static void test_data_waits_for_its_retransmission_after_a_partition(void **state)
{
    (void)state;
    begin(CLIENT, SERVER, (struct net_fault){.blocked = true});
    transmit(client, 7);
    assert_true(stays_silent(server));
    assert_int_equal(wait_count, 0);
    const int64_t healed_ns = heal();
    assert_int_equal(wait_count, 1);
    assert_true(waits[0].from == CLIENT - 1 && waits[0].to == SERVER - 1 && waits[0].by_cut);
    assert_int_equal(waits[0].open_ns, healed_ns);
    assert_int_equal(receive(server), 7);
    await_time(&waits[0].until_ns);
    assert_true(waits[0].until_ns - waits[0].lost_ns >= TCP_RTO_MIN_NS / 2);
}

static void test_a_wait_is_closed_if_the_dialler_has_given_up(void **state)
{
    (void)state;
    begin(SERVER, CLIENT, (struct net_fault){.blocked = true});
    transmit(server, 7);
    assert_true(stays_silent(client));
    shutdown(client, SHUT_WR);
    const int64_t healed_ns = heal();
    assert_int_equal(waits[0].closed_ns, healed_ns);
}

static void test_without_backoff_a_partition_holds_one_direction(void **state)
{
    (void)state;
    sw.tcp_backoff = false;
    begin(CLIENT, SERVER, (struct net_fault){.blocked = true});
    transmit(client, 7);
    for (int i = 1; i < 50; i++) { /* more than a window without acknowledgements */
        transmit(server, (uint8_t)i);
        assert_int_equal(receive(client), i);
    }
    assert_false(has_event(server, POLLIN, 300));
    (void)heal();
    assert_int_equal(poll(&(struct pollfd){.fd = server, .events = POLLIN}, 1, PATIENT), 1);
    assert_int_equal(receive(server), 7); /* the switch has not run since it healed */
    assert_int_equal(wait_count, 0);
}

static void test_a_healed_rate_releases_its_queue(void **state)
{
    (void)state;
    begin(CLIENT, SERVER, (struct net_fault){.bytes_per_second = 1});
    transmit(client, 7);
    assert_true(stays_silent(server));
    (void)heal();
    assert_true(list_empty(&sw.delaying));
    assert_int_equal(receive(server), 7);
}

static void test_a_healed_delay_releases_its_packets(void **state)
{
    (void)state;
    begin(CLIENT, SERVER,
          (struct net_fault){.delay_min_ns = 10 * MIN_NS, .delay_max_ns = 20 * MIN_NS});
    transmit(client, 7);
    assert_true(stays_silent(server));
    switch_update(&sw, switch_now_ns(&sw));
    assert_true(stays_silent(server));
    (void)heal();
    assert_true(list_empty(&sw.delaying));
    transmit(client, 8);
    assert_int_equal(receive(server), 7);
    assert_int_equal(receive(server), 8);
}

static void test_a_reset_reaches_both_ends_also_behind_lost_data(void **state)
{
    (void)state;
    static const uint8_t large[1000];
    begin(CLIENT, SERVER, (struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .larger_than = 500});
    assert_int_equal(send(client, large, sizeof(large), 0), sizeof(large));
    transmit(client, 7);
    assert_true(stays_silent(server));
    switch_reset(&sw, SERVER, CLIENT);
    assert_int_equal(receive(client), -ECONNRESET);
    assert_int_equal(receive(server), -ECONNRESET);
}

static void test_a_machine_without_power_sends_nothing(void **state)
{
    (void)state;
    server_has_power = false;
    switch_power_off(&sw, SERVER);
    close(server);
    server = -1;
    assert_true(stays_silent(client));
    server_has_power = true;
    switch_update(&sw, switch_now_ns(&sw));
    assert_false(has_event(client, POLLIN, 300));
    transmit(client, 7);
    assert_int_equal(receive(client), -ECONNRESET);
}

static void test_a_fault_selects_by_the_destination_port(void **state)
{
    (void)state;
    begin(SERVER, CLIENT, (struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .dialled_port = PORT});
    begin(CLIENT, SERVER, (struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .dialled_port = 2379});
    transfer(100000);
    begin(CLIENT, SERVER, (struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .dialled_port = PORT});
    transmit(client, 7);
    assert_true(stays_silent(server));
}

static void test_a_fault_selects_by_size(void **state)
{
    (void)state;
    static const uint8_t bytes[1400 - NET_HEADER_BYTES + 1];
    begin(CLIENT, SERVER, (struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .larger_than = 1400});
    transfer(sizeof(bytes) - 1);
    assert_int_equal(send(client, bytes, sizeof(bytes), 0), sizeof(bytes));
    assert_true(stays_silent(server));
}

static void test_forgotten_connections_are_silent_and_new_ones_work(void **state)
{
    (void)state;
    begin(CLIENT, SERVER, (struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .existing_only = true});
    int new_client = dial();
    int new_server = accept_next();
    transmit(client, 7);
    transmit(new_client, 8);
    assert_int_equal(receive(new_server), 8);
    assert_true(stays_silent(server));
    close(new_client);
    close(new_server);
}

static void test_only_the_sender_learns_of_a_rejection(void **state)
{
    (void)state;
    struct net_fault fault = {.loss_ppm = NET_LOSS_OF_ALL, .reject = true};
    begin(CLIENT, SERVER, fault);
    assert_int_equal(dial(), -ECONNREFUSED);
    transmit(client, 7);
    assert_true(stays_silent(client));
    (void)heal();
    assert_int_equal(receive(server), 7);
    fault.reject_resets = true;
    begin(CLIENT, SERVER, fault);
    transmit(client, 8);
    assert_int_equal(receive(client), -ECONNRESET);
    assert_true(stays_silent(server));
}

static void test_a_half_open_connection_waits_until_its_dialler_sends(void **state)
{
    (void)state;
    const int on = 1;
    assert_int_equal(setsockopt(client, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on)), 0);
    begin(SERVER, CLIENT,
          (struct net_fault){.loss_ppm = NET_LOSS_OF_ALL, .reject = true, .reject_resets = true});
    transmit(server, 7);
    assert_int_equal(receive(server), -ECONNRESET);
    (void)heal();
    assert_false(has_event(client, POLLIN, 100));
    assert_int_equal(wait_count, 1);
    assert_int_equal(waits[0].until_ns, TCP_STILL_WAITS_NS);
    transmit(client, 8);
    assert_int_equal(receive(client), -ECONNRESET);
    await_time(&waits[0].until_ns);
}

static void test_only_ended_flows_are_freed(void **state)
{
    (void)state;
    int other_client = dial();
    int other_server = accept_next();
    switch_reset(&sw, CLIENT, SERVER);
    close(client);
    close(server);
    client = dial();
    server = accept_next();
    assert_true(stays_silent(server));
    flows_sweep(&sw);
    flows_sweep(&sw);
    assert_int_equal(sw.ends.count, 2);
    transfer(1);
    close(other_client);
    close(other_server);
}

static void test_packets_that_overflow_the_hub_are_counted(void **state)
{
    const struct sockaddr_in to = loopback_address(address->ports[SIDE_OUTER]);
    (void)state;
    transfer(100000);
    for (int i = 0; i < 9000; i++) { /* each sends a SYN while the switch reads nothing */
        int fd = open_at(0, ipv4(CLIENT_SOURCES + CLIENT, 0));
        assert_int_equal(connect(fd, (const struct sockaddr *)&to, sizeof(to)), -1);
        close(fd);
    }
    switch_close(&sw);
    assert_in_range(sw.hub.drops, 9000 - 8192, 1000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_both_ends_use_cubic_and_see_loopback),
        TEST(test_only_routed_ports_can_be_reached),
        TEST(test_streams_survive_all_faults_of_packets),
        TEST(test_data_waits_for_its_retransmission_after_a_partition),
        TEST(test_a_wait_is_closed_if_the_dialler_has_given_up),
        TEST(test_without_backoff_a_partition_holds_one_direction),
        TEST(test_a_healed_rate_releases_its_queue),
        TEST(test_a_healed_delay_releases_its_packets),
        TEST(test_a_reset_reaches_both_ends_also_behind_lost_data),
        TEST(test_a_machine_without_power_sends_nothing),
        TEST(test_a_fault_selects_by_the_destination_port),
        TEST(test_a_fault_selects_by_size),
        TEST(test_forgotten_connections_are_silent_and_new_ones_work),
        TEST(test_only_the_sender_learns_of_a_rejection),
        TEST(test_a_half_open_connection_waits_until_its_dialler_sends),
        TEST(test_only_ended_flows_are_freed),
        TEST(test_packets_that_overflow_the_hub_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
