/* The log of calls, filled by quoratectl on a simulated cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "ctl/ctl.h"
#include "journal/command.h"
#include "pb/rpc.pb-c.h"
#include "support/sim_cluster.h"

static struct sim_cluster cluster;
static struct mem_pool *pool;
static struct mem *mem;
static struct call_log calls;
static struct buf scratch;

static int64_t now_ns(void *data)
{
    return sim_now_ns(data);
}

static int setup(void **state)
{
    const struct world_options options = world_options_default(3);
    (void)state;
    memset(&cluster, 0, sizeof(cluster));
    sim_cluster_init(&cluster, &options, 1, true);
    cluster.flags[cluster.flag_count++] = "--bcrypt-cost=4";
    sim_member_start(&cluster, 0);
    sim_run_until_served(&cluster);
    pool = mem_pool_new(UINT64_MAX, -1);
    mem = mem_pool_mem(pool);
    buf_init(&scratch, mem);
    call_log_init(&calls, mem, now_ns, &cluster);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    sim_cluster_fini(&cluster);
    mem_pool_free(pool);
    return 0;
}

/* Runs quoratectl until it ends, for at most a second. Returns its first call. */
#define CTL(...) ctl((const char *[]){"quoratectl", "--endpoints=10.0.0.1:2379", __VA_ARGS__, NULL})
static struct call ctl(const char **args)
{
    size_t first = calls.calls.count;
    char name[16];
    fmt(name, sizeof(name), "ctl%zu", calls.clients.count);
    struct node *node = sim_client_new(&cluster, name);
    struct node_start start = {.program = &ctl_program, .args = args, .log_level = LOG_ERROR};
    start.observer = &call_log_client(&calls, name, SOURCE_COMMAND)->observer;
    while (args[start.arg_count] != NULL) {
        start.arg_count++;
    }
    assert_int_equal(node_start(node, &start), 0);
    (void)sim_run_until_ended(&cluster, node, SEC_NS);
    return calls.calls.items[first];
}

static bool says(struct call call, const char *text)
{
    return slice_eq_str(call_bytes_read(call.answer, &scratch), text);
}

static void test_request_and_answer_are_kept(void **state)
{
    (void)state;
    struct call put = CTL("put", "k", "v");
    struct call get = CTL("get", "k", "--limit=7");
    const Etcdserverpb__RangeRequest *request = call_request(&get, mem);
    const Etcdserverpb__RangeResponse *response = call_response(&get, mem);
    assert_string_equal(call_method_name(get.method), "Range");
    assert_string_equal(get.route->client->name, "ctl1");
    assert_string_equal(get.route->endpoint, "10.0.0.1:2379");
    assert_null(get.route->user);
    assert_int_equal(request->limit, 7);
    assert_true(slice_eq_str(pb_slice(response->kvs[0]->value), "v"));
    assert_true(put.end_order < get.sent_order);
    assert_true(get.queued_ns < get.sent_ns && get.sent_ns < get.end_ns);
}

static void test_errors_of_server_and_client_differ(void **state)
{
    (void)state;
    struct call refused = CTL("get", "k", "--rev=9");
    assert_int_equal(refused.end, CALL_END_ERROR);
    assert_int_equal(refused.status, GRPC_OUT_OF_RANGE);
    assert_true(says(refused, "etcdserver: mvcc: required revision is a future revision"));
    node_crash(cluster.members[0].node);
    struct call unsent = CTL("put", "k", "v", "--command-timeout=100ms");
    assert_int_equal(unsent.end, CALL_END_ABANDONED);
    assert_int_equal(unsent.sent_order, CALL_NONE);
    assert_true(says(unsent, "context deadline exceeded"));
}

static void test_a_call_names_its_user_and_login(void **state)
{
    (void)state;
    CTL("user", "add", "root:secret");
    assert_null(CTL("get", "k", "--user=root:secret").route->user);
    CTL("auth", "enable");
    struct call get = CTL("get", "k", "--user=root:secret");
    assert_string_equal(get.route->user, "root");
    assert_int_equal(calls.calls.items[get.route->login].method, METHOD_AUTHENTICATE);
}

static void test_messages_of_a_stream_are_linked(void **state)
{
    (void)state;
    CTL("watch", "k");
    struct call put = CTL("put", "k", "v");
    sim_run_until(&cluster, sim_now_ns(&cluster) + SEC_NS);
    const struct call *watch = &calls.calls.items[0];
    const struct call_message *first = &calls.messages.items[watch->first_message];
    const struct call_message *second = &calls.messages.items[first->next];
    const Etcdserverpb__WatchResponse *created = call_message_unpack(&calls, first, mem);
    const Etcdserverpb__WatchResponse *changed = call_message_unpack(&calls, second, mem);
    assert_int_equal(watch->end, CALL_END_NONE);
    assert_true(created->created);
    assert_int_equal(changed->n_events, 1);
    assert_true(first->order < put.sent_order && put.sent_order < second->order);
    assert_int_equal(second->next, CALL_NONE);
}

static void test_compressed_bytes_are_read_back(void **state)
{
    struct rng rng = rng_stream(1, "bytes", 0);
    struct buf bytes;
    (void)state;
    buf_init(&bytes, mem);
    for (int i = 0; i < 2000; i++) {
        buf_clear(&bytes);
        for (uint64_t runs = rng_below(&rng, 8); runs > 0; runs--) {
            size_t len = 1 + rng_below(&rng, i % 2 == 0 ? 70 : 400);
            memset(buf_reserve(&bytes, len), (int)rng_below(&rng, 3) * 0x7F, len);
            bytes.len += len;
        }
        const struct call_bytes *kept = call_bytes_keep(&calls, buf_slice(&bytes));
        assert_true(slice_eq(call_bytes_read(kept, &scratch), buf_slice(&bytes)));
    }
}

static void test_padding_of_values_needs_no_memory(void **state)
{
    static char value[1 << 20] = "writer-17";
    (void)state;
    for (int i = 0; i < 20; i++) {
        (void)call_bytes_keep(&calls, slice_of(value, sizeof(value)));
    }
    assert_true(mem->bytes_peak < sizeof(value) / 10);
}

static void test_passwords_of_root_are_tried_from_the_newest(void **state)
{
    (void)state;
    CTL("user", "add", "root:old");
    CTL("user", "delete", "root");
    CTL("us", "add", "--new-user-password", "new", "root");
    CTL("user", "add", "root:refused");
    CTL("user", "add", "ann:other");
    CTL("put", "auth enable", "1");
    assert_null(root_password(&calls, 0, mem));
    CTL("au", "--hex", "en");
    assert_string_equal(root_password(&calls, 0, mem), "new");
    assert_string_equal(root_password(&calls, 1, mem), "old");
    assert_string_equal(root_password(&calls, 2, mem), "new");
}

static void test_two_members_with_one_url_are_found(void **state)
{
    (void)state;
    struct call add = CTL("member", "add", "b", "--learner", "--peer-urls=http://10.0.0.1:23801");
    Etcdserverpb__MemberAddResponse *answer = call_response(&add, mem);
    assert_null(added_url_twice(answer));
    answer->members[1]->peerurls[0] = answer->members[0]->peerurls[0];
    assert_non_null(added_url_twice(answer));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_request_and_answer_are_kept),
        TEST(test_errors_of_server_and_client_differ),
        TEST(test_a_call_names_its_user_and_login),
        TEST(test_messages_of_a_stream_are_linked),
        TEST(test_passwords_of_root_are_tried_from_the_newest),
        TEST(test_two_members_with_one_url_are_found),
        TEST(test_compressed_bytes_are_read_back),
        TEST(test_padding_of_values_needs_no_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
