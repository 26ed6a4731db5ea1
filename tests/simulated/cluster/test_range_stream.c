/* KV.RangeStream and `quoratectl get --stream`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/macros.h"
#include "client/newer.h"
#include "ctl/ctl.h"
#include "support/sim_cluster.h"

#define KEYS        8
#define LARGE_BYTES (1200 * 1000) /* more than the server sends at once */

static struct sim_cluster cluster;

static struct node *launch(const struct env_program *program, const char *const *args)
{
    char name[32];
    (void)snprintf(name, sizeof(name), "client-%zu", cluster.client_hosts);
    struct node *node = sim_client_new(&cluster, name);
    sim_client_start(node, program, args);
    return node;
}

static struct node *await(struct node *node, int exit_code)
{
    assert_true(sim_run_until_ended(&cluster, node, 300 * SEC_NS));
    assert_int_equal(node_exit_code(node), exit_code);
    return node;
}

#define START(...)                                                                            \
    launch(ctl_program_of(7),                                                                 \
           (const char *const[]){"quoratectl", "--command-timeout=1h", "--keepalive-time=1h", \
                                 "--endpoints", cluster.endpoints, __VA_ARGS__, NULL})
#define RUN(...) node_output(await(START(__VA_ARGS__), 0), ENV_STDOUT)

static void assert_fails(struct node *node, const char *error)
{
    char text[512];
    struct slice printed = node_output(await(node, 1), ENV_STDERR);
    (void)snprintf(text, sizeof(text), "%.*s", (int)printed.len, (const char *)printed.ptr);
    assert_non_null(strstr(text, error));
    assert_int_equal(node_output(node, ENV_STDOUT).len, 0);
}

/* Starts one member with the keys k0 to k7, whose values descend. */
static void begin(const char *flag, size_t value_bytes)
{
    static char value[LARGE_BYTES + 1];
    const struct world_options options = world_options_default(1);
    sim_cluster_init(&cluster, &options, 1, true);
    cluster.flags[cluster.flag_count++] = "--self-check";
    if (flag != NULL) {
        cluster.flags[cluster.flag_count++] = flag;
    }
    sim_member_start(&cluster, 0);
    sim_run_until_served(&cluster);
    for (int i = 0; i < KEYS; i++) {
        const char key[] = {'k', (char)('0' + i), '\0'};
        memset(value, 'z' - i, value_bytes);
        value[value_bytes] = '\0';
        RUN("put", key, value);
    }
}

/* A member that stops has to free all its memory and its shares of the budgets. */
static void end(void)
{
    node_stop(cluster.members[0].node, 15);
    assert_true(sim_run_until_ended(&cluster, cluster.members[0].node, 30 * SEC_NS));
    assert_string_equal(sim_trouble(&cluster), "");
    sim_cluster_fini(&cluster);
}

static void test_the_merged_messages_equal_the_response_to_range(void **state)
{
    static const char *const flags[] = {NULL, "--max-turn-keys=2"};
    static const char *const options[] = {"--limit=0",    "--limit=5",       "--limit=8",
                                          "--rev=1",      "--rev=6",         "--keys-only",
                                          "--count-only", "--consistency=s", "--sort-by=VALUE"};
    (void)state;
    for (size_t i = 0; i < COUNT(flags); i++) {
        begin(flags[i], 100);
        for (size_t k = 0; k < COUNT(options); k++) {
            struct slice whole = RUN("get", "k", "l", "-wfields", options[k]);
            assert_true(slice_eq(RUN("get", "k", "l", "-wfields", options[k], "--stream"), whole));
        }
        end();
    }
}

static void test_invalid_and_unauthorized_streams_are_rejected(void **state)
{
    (void)state;
    begin(NULL, 1);
    assert_fails(START("get", "--stream", "k", "--order=DESCEND"), "custom sort orders");
    assert_fails(START("get", "--stream", "k", "--max-mod-rev=3"), "revision filters");
    assert_fails(START("get", "--stream", "k", "--rev=99"), "future revision");
    assert_fails(START("get", "--stream", ""), "key is not provided");
    RUN("user", "add", "root:p");
    RUN("user", "add", "anna:p");
    RUN("role", "add", "app");
    RUN("role", "grant-permission", "app", "read", "k0", "k2");
    RUN("user", "grant-role", "anna", "app");
    RUN("auth", "enable");
    assert_fails(START("get", "--stream", "k0"), "user name is empty");
    assert_fails(START("--user=anna:p", "get", "--stream", "k0", "k3"), "permission denied");
    assert_true(
        slice_eq_str(RUN("--user=anna:p", "get", "--stream", "k0", "k2"), "k0\nz\nk1\ny\n"));
    end();
}

static struct node *start_stalled_reader(void)
{
    struct node *reader = START("get", "--stream", "k", "l");
    sim_run_until(&cluster, sim_now_ns(&cluster) + 2 * MS_NS);
    assert_int_equal(node_state(reader), NODE_RUNNING);
    node_pause(reader);
    return reader;
}

static void test_a_slow_stream_shows_one_revision(void **state)
{
    (void)state;
    begin(NULL, LARGE_BYTES);
    struct slice before = RUN("get", "k", "l");
    struct node *reader = start_stalled_reader();
    node_crash(start_stalled_reader());
    RUN("del", "k7");
    RUN("compaction", "10");
    node_resume(reader);
    assert_true(slice_eq(node_output(await(reader, 0), ENV_STDOUT), before));
    end();
}

static void test_a_stalled_stream_fails_if_it_blocks_a_compaction(void **state)
{
    (void)state;
    begin(NULL, LARGE_BYTES);
    struct node *reader = start_stalled_reader();
    RUN("del", "k7");
    RUN("compaction", "--physical", "10");
    node_resume(reader);
    assert_fails(reader, "has been compacted");
    end();
}

/* The program `lister` writes a line for each message of a stream. */
static struct {
    struct env *env;
    struct client *client;
    struct client_call call;
    char lines[512];
} lister;

static void list_message(struct client_call *call, struct slice bytes)
{
    ProtobufCMessage *message;
    size_t len = strlen(lister.lines);
    assert_int_equal(
        pb_unpack(lister.env->mem, call->method->response, bytes, &pb_limits_response, &message),
        0);
    const Etcdserverpb__RangeResponse *part =
        ((Newerpb__RangeStreamResponse *)message)->range_response;
    (void)snprintf(lister.lines + len, sizeof(lister.lines) - len, "keys=%zu count=%d%s%s\n",
                   part->n_kvs, (int)part->count, part->more ? " more" : "",
                   part->header != NULL ? " header" : "");
    pb_free(lister.env->mem, message);
}

static void list_closed(void *data)
{
    client_call_fini(data);
    env_exit(lister.env, (int)lister.call.status, true);
}

static void list_done(struct client_call *call)
{
    client_close(lister.client, list_closed, call);
}

static void list_start(struct env *env)
{
    const struct slice endpoint = slice_str(cluster.endpoints);
    const struct client_config config = {.endpoints = &endpoint, .endpoint_count = 1};
    Etcdserverpb__RangeRequest request;
    etcdserverpb__range_request__init(&request);
    request.key = pb_bytes(slice_str("k"));
    request.range_end = pb_bytes(slice_str("l"));
    request.limit = 3;
    lister.env = env;
    lister.call = (struct client_call){.message = list_message, .done = list_done};
    assert_int_equal(client_new(env, &config, &lister.client), 0);
    client_start(lister.client, &lister.call, &client_range_stream, &request.base, INT64_MAX);
}

static void test_only_the_last_message_has_the_header_and_the_count(void **state)
{
    static const struct env_program program = {"lister", list_start};
    (void)state;
    begin(NULL, LARGE_BYTES);
    await(launch(&program, (const char *const[]){"lister", NULL}), 0);
    assert_string_equal(lister.lines, "keys=1 count=0\nkeys=1 count=0\nkeys=1 count=0\n"
                                      "keys=0 count=8 more header\n");
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_merged_messages_equal_the_response_to_range),
        cmocka_unit_test(test_invalid_and_unauthorized_streams_are_rejected),
        cmocka_unit_test(test_a_slow_stream_shows_one_revision),
        cmocka_unit_test(test_a_stalled_stream_fails_if_it_blocks_a_compaction),
        cmocka_unit_test(test_only_the_last_message_has_the_header_and_the_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
