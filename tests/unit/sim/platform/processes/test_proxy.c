/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "base/duration.h"
#include "child/procfs.h"
#include "proxy.h"

#define CLIENT 1
#define SERVER 2

static struct mem_pool *pool;
static uv_loop_t loop;
static struct addresses addresses;
static const struct address *address;
static struct proxy proxy;
static int client;
static int server;
static bool server_is_on;

static uint32_t dialler(struct proxy *p, const struct sockaddr_in *from,
                        const struct sockaddr_in *to, struct traffic **traffic)
{
    (void)p;
    (void)traffic;
    assert_true(procfs_has_socket(getpid(), procfs_socket_inode(from, to)));
    return CLIENT;
}

static bool is_on(struct proxy *p, uint32_t machine)
{
    (void)p;
    return machine != SERVER || server_is_on;
}

/* Runs the proxy until the socket is readable, for at most so many turns. */
static bool readable(int fd, int turns)
{
    struct pollfd wanted = {.fd = fd, .events = POLLIN};
    do {
        uv_run(&loop, UV_RUN_NOWAIT);
    } while (poll(&wanted, 1, 1) == 0 && --turns > 0);
    return wanted.revents != 0;
}

static bool stays_silent(int fd)
{
    return !readable(fd, 20);
}

/* Returns the next byte, 0 at the end of the stream, or a negative errno. */
static int receive(int fd)
{
    uint8_t byte = 0;
    assert_true(readable(fd, 60000));
    return recv(fd, &byte, 1, 0) < 0 ? -errno : byte;
}

static void transmit(int fd, uint8_t byte)
{
    assert_int_equal(send(fd, &byte, 1, 0), 1);
}

static int dial(void)
{
    const struct sockaddr_in to = loopback_address(address->ports[SIDE_OUTER]);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    return connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0 ? fd : -errno;
}

static void heal(const char *label)
{
    assert_true(links_heal(&proxy.links, label));
    proxy_resume(&proxy);
}

static int set_up(void **state)
{
    (void)state;
    pool = mem_pool_new(UINT64_MAX, -1);
    addresses = (struct addresses){.mem = mem_pool_mem(pool)};
    address = addresses_get(&addresses, slice_str("server:1"));
    uv_loop_init(&loop);
    proxy_init(&proxy, &loop, addresses.mem);
    proxy.dialler = dialler;
    proxy.is_on = is_on;
    server_is_on = true;
    assert_int_equal(listen(address->sockets[SIDE_INNER], 4), 0);
    assert_int_equal(proxy_listen(&proxy, SERVER, address), 0);
    client = dial();
    assert_true(readable(address->sockets[SIDE_INNER], 60000));
    server = accept(address->sockets[SIDE_INNER], NULL, NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    proxy_fini(&proxy);
    uv_run(&loop, UV_RUN_DEFAULT);
    addresses_fini(&addresses);
    mem_pool_free(pool);
    return uv_loop_close(&loop);
}

static void test_a_one_way_cut_holds_bytes_and_the_end_of_the_stream(void **state)
{
    (void)state;
    links_add(&proxy.links, "cut", SERVER, CLIENT, &(struct net_fault){.blocked = true}, 0);
    links_add(&proxy.links, "hang", SERVER, CLIENT, &(struct net_fault){.hang = true}, 0);
    transmit(server, 'a');
    shutdown(server, SHUT_WR);
    transmit(client, 'b');
    assert_int_equal(receive(server), 'b');
    heal("cut");
    assert_true(stays_silent(client));
    heal("hang");
    assert_int_equal(receive(client), 'a');
    assert_int_equal(receive(client), 0);
}

static void test_a_new_connection_needs_both_directions(void **state)
{
    (void)state;
    links_add(&proxy.links, "cut", SERVER, CLIENT, &(struct net_fault){.blocked = true}, 0);
    assert_true(dial() >= 0);
    assert_true(stays_silent(address->sockets[SIDE_INNER]));
    heal(NULL);
    assert_true(readable(address->sockets[SIDE_INNER], 60000));
}

static void test_delay_and_rate_keep_the_order(void **state)
{
    const struct net_fault slow = {
        .delay_min_ns = 20 * MS_NS, .delay_max_ns = 60 * MS_NS, .bytes_per_second = 200};
    uint64_t began_ns = uv_hrtime();
    (void)state;
    links_add(&proxy.links, "slow", CLIENT, SERVER, &slow, 0);
    for (uint8_t n = 1; n <= 20; n++) {
        transmit(client, n);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    for (int n = 1; n <= 20; n++) {
        assert_int_equal(receive(server), n);
    }
    assert_true(uv_hrtime() - began_ns >= 120 * MS_NS);
}

static void test_a_healed_delay_releases_its_bytes(void **state)
{
    const struct net_fault slow = {.delay_min_ns = 10 * MIN_NS, .delay_max_ns = 20 * MIN_NS};
    (void)state;
    links_add(&proxy.links, "slow", CLIENT, SERVER, &slow, 0);
    links_add(&proxy.links, "slower", CLIENT, SERVER, &slow, 0);
    transmit(client, 'a');
    assert_true(stays_silent(server));
    heal("slower");
    assert_true(stays_silent(server));
    heal("slow");
    transmit(client, 'b');
    assert_int_equal(receive(server), 'a');
    assert_int_equal(receive(server), 'b');
}

/* At this rate the bytes need 17 minutes together, and the first of them 100 ms. */
static void test_a_slow_link_delivers_a_large_write_bit_by_bit(void **state)
{
    static uint8_t bytes[10000] = {'a'};
    (void)state;
    links_add(&proxy.links, "slow", CLIENT, SERVER, &(struct net_fault){.bytes_per_second = 10}, 0);
    assert_int_equal(send(client, bytes, sizeof(bytes), 0), sizeof(bytes));
    assert_int_equal(receive(server), 'a');
}

static void test_a_cut_link_holds_few_bytes_and_loses_none(void **state)
{
    static uint8_t bytes[1 << 16];
    ssize_t missing = 0;
    (void)state;
    links_add(&proxy.links, "cut", CLIENT, SERVER, &(struct net_fault){.blocked = true}, 0);
    for (int i = 0; i < 200; i++) {
        ssize_t sent = send(client, bytes, sizeof(bytes), MSG_DONTWAIT);
        missing += sent > 0 ? sent : 0;
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_true(proxy.mem->bytes < 512 * 1024);
    close(client);
    heal(NULL);
    for (ssize_t got = 1; got > 0; missing -= got) {
        assert_true(readable(server, 60000));
        got = recv(server, bytes, sizeof(bytes), 0);
    }
    assert_int_equal(missing, 0);
}

static void test_a_reset_reaches_both_sides(void **state)
{
    (void)state;
    proxy_reset(&proxy, SERVER, CLIENT);
    assert_int_equal(receive(client), -ECONNRESET);
    assert_int_equal(receive(server), -ECONNRESET);
}

static void test_a_machine_without_power_is_silent_until_it_returns(void **state)
{
    (void)state;
    server_is_on = false;
    proxy_power_off(&proxy, SERVER);
    close(server);
    assert_true(stays_silent(client));
    server_is_on = true;
    proxy_resume(&proxy);
    assert_int_equal(receive(client), -ECONNRESET);
}

static void test_connections_to_an_ended_server_are_refused(void **state)
{
    (void)state;
    proxy_unlisten(&proxy, SERVER);
    assert_int_equal(dial(), -ECONNREFUSED);
    assert_int_equal(proxy_listen(&proxy, SERVER, address), 0);
    assert_true(dial() >= 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_one_way_cut_holds_bytes_and_the_end_of_the_stream,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_new_connection_needs_both_directions, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_delay_and_rate_keep_the_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_healed_delay_releases_its_bytes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_slow_link_delivers_a_large_write_bit_by_bit, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_cut_link_holds_few_bytes_and_loses_none, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_reset_reaches_both_sides, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_machine_without_power_is_silent_until_it_returns,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_connections_to_an_ended_server_are_refused, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
