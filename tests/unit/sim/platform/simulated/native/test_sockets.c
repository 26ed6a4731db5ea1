/* TCP and host names of unmodified programs are those of the simulated network. */
#include "native_fixture.h"

static int set_up(void **state)
{
    static struct fixture f;
    fixture_init(&f, (struct setup){.seed = 1});
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    fixture_fini(*state);
    return 0;
}

static void test_slow_reader_holds_the_writer_back_and_loses_no_byte(void **state)
{
    struct fixture *f = *state;
    struct node *reader = start_guest(f, f->hosts[0], "receive 0.0.0.0 3");
    struct node *writer = start_guest(f, f->hosts[1], "send 10.0.0.1 8000000 5");
    run_for(f, 20 * SEC_NS);
    assert_printed(writer, "sent after 3 s\n");
    assert_printed(reader, "8000000 bytes from 10.0.0.2, then the end\n");
}

static void test_closed_socket_still_sends_its_bytes(void **state)
{
    struct fixture *f = *state;
    struct node *reader = start_guest(f, f->hosts[0], "receive 10.0.0.1 3");
    struct node *writer = start_guest(f, f->hosts[1], "send 10.0.0.1 1000000 10");
    run_for(f, 20 * SEC_NS);
    assert_printed(writer, "sent after 0 s\n");
    assert_printed(reader, "1000000 bytes from 10.0.0.2, then the end\n");
}

static void test_cut_link_delays_a_connection(void **state)
{
    struct fixture *f = *state;
    net_fault_add(world_net(f->world), "cut", 2, 1, &(struct net_fault){.blocked = true});
    struct node *reader = start_guest(f, f->hosts[0], "receive 10.0.0.1 0");
    struct node *writer = start_guest(f, f->hosts[1], "send 10.0.0.1 10 0");
    run_for(f, 4200 * MS_NS);
    assert_true(net_heal(world_net(f->world), "cut"));
    run_for(f, 2 * SEC_NS);
    assert_printed(writer, "sent after 4 s\n");
    assert_printed(reader, "10 bytes from 10.0.0.2, then the end\n");
}

static void test_crash_of_the_reader_resets_the_connection(void **state)
{
    struct fixture *f = *state;
    struct node *reader = start_guest(f, f->hosts[0], "receive 10.0.0.1 3");
    struct node *writer = start_guest(f, f->hosts[1], "send 10.0.0.1 8000000 0");
    run_for(f, SEC_NS);
    node_crash(reader);
    run_for(f, SEC_NS);
    assert_printed(writer, "send: Connection reset by peer\n");
}

static void test_power_failure_of_the_reader_is_silence(void **state)
{
    struct fixture *f = *state;
    start_guest(f, f->hosts[0], "receive 10.0.0.1 3");
    struct node *writer = start_guest(f, f->hosts[1], "send 10.0.0.1 8000000 0");
    run_for(f, SEC_NS);
    host_power_off(f->hosts[0]);
    run_for(f, 10 * SEC_NS);
    assert_int_equal(node_state(writer), NODE_RUNNING);
}

static void test_keep_alive_finds_a_connection_that_a_power_failure_has_ended(void **state)
{
    struct fixture *f = *state;
    start_guest(f, f->hosts[0], "receive 10.0.0.1 0");
    struct node *reader = start_guest(f, f->hosts[1], "await 10.0.0.1");
    run_for(f, 5 * SEC_NS);
    host_power_off(f->hosts[0]);
    run_for(f, SEC_NS);
    host_power_on(f->hosts[0]);
    run_for(f, 10 * SEC_NS);
    assert_printed(reader, "Connection reset by peer after 8 s\n");
}

static void test_keep_alive_gives_up_on_a_silent_peer(void **state)
{
    struct fixture *f = *state;
    start_guest(f, f->hosts[0], "receive 10.0.0.1 0");
    struct node *reader = start_guest(f, f->hosts[1], "await 10.0.0.1");
    run_for(f, SEC_NS);
    host_power_off(f->hosts[0]);
    run_for(f, 700 * SEC_NS);
    assert_printed(reader, "Connection timed out after 679 s\n"); /* 4 s, and 9 probes of 75 s */
}

static void test_errors_of_bind_and_connect(void **state)
{
    struct fixture *f = *state;
    start_guest(f, f->hosts[0], "receive 0.0.0.0 0");
    run_for(f, SEC_NS);
    struct node *second = start_guest(f, f->hosts[0], "receive 10.0.0.1 0");
    struct node *foreign = start_guest(f, f->hosts[1], "receive 10.0.0.1 1");
    struct node *refused = start_guest(f, f->hosts[0], "send 10.0.0.2 1 0");
    run_for(f, SEC_NS);
    assert_printed(second, "bind: Address already in use\n");
    assert_printed(foreign, "bind: Cannot assign requested address\n");
    assert_printed(refused, "connect: Connection refused\n");
}

static void test_loopback_address_stays_on_its_host(void **state)
{
    struct fixture *f = *state;
    struct node *reader = start_guest(f, f->hosts[0], "receive 127.0.0.1 0");
    struct node *far = start_guest(f, f->hosts[1], "send 127.0.0.1 2 0");
    struct node *outside = start_guest(f, f->hosts[1], "send 10.0.0.1 3 0");
    run_for(f, SEC_NS);
    start_guest(f, f->hosts[0], "send localhost 1 0");
    run_for(f, SEC_NS);
    assert_printed(far, "connect: Connection refused\n");
    assert_printed(outside, "connect: Connection refused\n");
    assert_printed(reader, "1 bytes from 10.0.0.1, then the end\n");
}

static void test_look_ups_follow_the_records_and_their_delay(void **state)
{
    struct fixture *f = *state;
    struct net *net = world_net(f->world);
    net_dns_host(net, "db.example", "10.0.0.2");
    struct node *node = start_guest(f, f->hosts[0], "look-up db.example");
    run_for(f, 500 * MS_NS);
    net_dns_host(net, "db.example", "10.0.7.7");
    net_dns_delay(net, 200 * MS_NS);
    run_for(f, SEC_NS);
    net_dns_host(net, "db.example", NULL);
    run_for(f, 5 * SEC_NS);
    assert_printed(node, "10.0.0.2 after 000 ms\n10.0.7.7 after 200 ms\nnone after 200 ms\n");
}

static void test_servers_of_a_service_are_found(void **state)
{
    static const struct env_service servers[] = {{"a.example", 2380}, {"b.far.example", 80}};
    struct fixture *f = *state;
    net_dns_services(world_net(f->world), "_db._tcp.example", servers, 2);
    struct node *node = start_guest(f, f->hosts[0], "servers _db._tcp.example tcp");
    struct node *by_udp = start_guest(f, f->hosts[0], "servers _db._tcp.example udp");
    run_for(f, SEC_NS);
    assert_printed(by_udp, "a.example:2380\nb.far.example:80\n");
    assert_printed(node, "a.example:2380\nb.far.example:80\n");
}

static void test_host_that_has_only_a_name_is_reached(void **state)
{
    struct fixture *f = *state;
    struct host *named = NULL;
    assert_int_equal(host_new(f->world, "three", "db.example", &named), 0);
    struct node *reader = start_guest(f, named, "receive db.example 0");
    start_guest(f, f->hosts[0], "send db.example 5 0");
    run_for(f, SEC_NS);
    assert_printed(reader, "5 bytes from 10.0.0.1, then the end\n");
}

struct counting_tap {
    struct native_tap tap;
    size_t written;
    size_t read;
    size_t ends;
};

static void on_wrote(struct native_tap *tap, struct native_connection *end, struct slice bytes)
{
    assert_true(!end->accepted && end->remote_port == 7000);
    assert_string_equal(end->remote_address, "10.0.0.1");
    ((struct counting_tap *)tap)->written += bytes.len;
}

static void on_read(struct native_tap *tap, struct native_connection *end, struct slice bytes)
{
    struct counting_tap *counts = (struct counting_tap *)tap;
    assert_true(end->accepted && end->local_port == 7000);
    assert_int_equal(bytes.ptr[0], counts->read % 251);
    counts->read += bytes.len;
}

static void on_ended(struct native_tap *tap, struct native_connection *end)
{
    (void)end;
    ((struct counting_tap *)tap)->ends++;
}

static void start_transfer(struct fixture *f)
{
    start_guest(f, f->hosts[0], "receive 10.0.0.1 3");
    start_guest(f, f->hosts[1], "send 10.0.0.1 100000 0");
    run_for(f, SEC_NS);
}

static void test_tap_sees_bytes_when_they_are_read_and_changes_no_hash(void **state)
{
    struct fixture *plain = *state;
    struct fixture tapped;
    struct counting_tap counts = {.tap = {.wrote = on_wrote, .read = on_read, .ended = on_ended}};
    fixture_init(&tapped, (struct setup){.seed = 1, .options.tap = &counts.tap});
    start_transfer(&tapped);
    assert_true(counts.written == 100000 && counts.read == 0 && counts.ends == 1);
    run_for(&tapped, 5 * SEC_NS);
    assert_true(counts.read == 100000 && counts.ends == 2);
    start_transfer(plain);
    run_for(plain, 5 * SEC_NS);
    assert_int_equal(world_engine(tapped.world)->hash, world_engine(plain->world)->hash);
    fixture_fini(&tapped);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_slow_reader_holds_the_writer_back_and_loses_no_byte),
        TEST(test_closed_socket_still_sends_its_bytes),
        TEST(test_cut_link_delays_a_connection),
        TEST(test_crash_of_the_reader_resets_the_connection),
        TEST(test_power_failure_of_the_reader_is_silence),
        TEST(test_keep_alive_finds_a_connection_that_a_power_failure_has_ended),
        TEST(test_keep_alive_gives_up_on_a_silent_peer),
        TEST(test_errors_of_bind_and_connect),
        TEST(test_loopback_address_stays_on_its_host),
        TEST(test_look_ups_follow_the_records_and_their_delay),
        TEST(test_servers_of_a_service_are_found),
        TEST(test_host_that_has_only_a_name_is_reached),
        TEST(test_tap_sees_bytes_when_they_are_read_and_changes_no_hash),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
