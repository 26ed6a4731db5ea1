/* HTTP requests for the member's pages, such as /health, in the forms that proxies, browsers and
 * scripts send them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "ctl/ctl.h"
#include "support/sim_cluster.h"

/* The program `browser` sends the request of the current case to a port of member m0 and stores the
 * answer. */
struct browser {
    struct env *env;
    struct env_stream stream;
};

static const char *request;
static uint16_t number;
static char answer[256 * 1024];
static size_t answer_len;

static void opened(struct env_stream *stream, int status)
{
    struct browser *browser = stream->data;
    assert_int_equal(status, 0);
    env_stream_write(browser->env, stream, slice_str(request));
}

static void data(struct env_stream *stream, struct slice bytes)
{
    (void)stream;
    assert_true(answer_len + bytes.len < sizeof(answer));
    memcpy(answer + answer_len, bytes.ptr, bytes.len);
    answer_len += bytes.len;
    answer[answer_len] = '\0';
}

static void eof(struct env_stream *stream)
{
    struct browser *browser = stream->data;
    env_stream_close(browser->env, stream);
}

static void failed(struct env_stream *stream, int err)
{
    (void)err;
    eof(stream);
}

static void closed(struct env_stream *stream)
{
    struct browser *browser = stream->data;
    struct env *env = browser->env;
    mem_free(env->mem, browser);
    env_exit(env, 0, true);
}

static const struct env_stream_events events = {
    .opened = opened, .data = data, .eof = eof, .failed = failed, .closed = closed};

static void start(struct env *env)
{
    struct browser *browser = mem_zalloc(env->mem, 1, sizeof(*browser));
    browser->env = env;
    browser->stream.events = &events;
    browser->stream.data = browser;
    env_stream_connect(env, &browser->stream, "10.0.0.1", number);
}

static const struct env_program browser_program = {"browser", start};

#define LAST    "Host: a\r\nConnection: close\r\n\r\n"
#define CLIENTS 2379
#define PEERS   2380

static const struct {
    const char *request;
    uint16_t port;
    const char *first;
    const char *within; /* text that the answer must contain */
} cases[] = {
    {"GET /health HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 200 ", "{\"health\":\"true\"}"},
    {"GET http://a:2379/health?x=y HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 200 ", "\"true\""},
    {"GET http://a/members HTTP/1.1\r\n" LAST, PEERS, "HTTP/1.1 200 ", "\"peerURLs\""},
    {"OPTIONS /health HTTP/1.1\r\nOrigin: http://b\r\nAccess-Control-Request-Method: GET\r\n" LAST,
     CLIENTS, "HTTP/1.1 200 ", "Access-Control-Allow-Methods: POST, GET, OPTIONS, PUT, DELETE"},
    {"OPTIONS /v3/kv/put HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 200 ", "Content-Length: 0"},
    {"OPTIONS /members HTTP/1.1\r\n" LAST, PEERS, "HTTP/1.1 405 ", "Allow: GET"},
    {"GET //health?x=y HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 301 ", "Location: /health?x=y\r\n"},
    {"GET /livez HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 200 ", "\r\n\r\nok\n"},
    {"GET /readyz?exclude=data_corruption&verbose HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 200 ",
     "\r\n\r\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n"},
    {"GET /readyz/linearizable_read HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 200 ", "ok\n"},
    {"GET /livez/linearizable_read HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 404 ", "404"},
    {"GET /metrics HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 200 ", "\netcd_server_has_leader 1\n"},
    /* In the simulator the number is fixed, or trace hashes would depend on libraries. */
    {"GET /metrics HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 200 ", "resident_memory_bytes 4194304\n"},
    {"GET /health/ HTTP/1.1\r\n" LAST, CLIENTS, "HTTP/1.1 404 ", "404 page not found"},
    {"HEAD /version HTTP/1.1\r\n" LAST, PEERS, "HTTP/1.1 405 ", "Allow: GET"},
};

static void begin(struct sim_cluster *cluster, struct node **node)
{
    const struct world_options options = world_options_default(1);
    sim_cluster_init(cluster, &options, 1, true);
    *node = sim_client_new(cluster, "browser");
}

static void serve(struct sim_cluster *cluster)
{
    sim_member_start(cluster, 0);
    sim_run_until_served(cluster);
}

static void end(struct sim_cluster *cluster)
{
    assert_string_equal(sim_trouble(cluster), "");
    sim_cluster_fini(cluster);
}

/* Sends the text and collects the answer until the member has ended the connection. */
static void fetch(struct sim_cluster *cluster, struct node *node, const char *text, uint16_t port)
{
    static const char *const args[] = {"browser", NULL};
    request = text;
    number = port;
    answer_len = 0;
    sim_client_start(node, &browser_program, args);
    assert_true(sim_run_until_ended(cluster, node, 10 * SEC_NS));
}

static void test_pages_are_served_for_every_form_of_request(void **state)
{
    (void)state;
    struct sim_cluster cluster;
    struct node *node;
    begin(&cluster, &node);
    serve(&cluster);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        fetch(&cluster, node, cases[i].request, cases[i].port);
        assert_memory_equal(answer, cases[i].first, strlen(cases[i].first));
        assert_non_null(strstr(answer, cases[i].within));
    }
    end(&cluster);
}

static void test_metrics_say_whether_another_member_is_connected(void **state)
{
    (void)state;
    const struct world_options options = world_options_default(1);
    struct sim_cluster cluster;
    sim_cluster_init(&cluster, &options, 2, true);
    struct node *node = sim_client_new(&cluster, "browser");
    sim_member_start(&cluster, 1);
    serve(&cluster);
    for (int connected = 1; connected >= 0; connected--) {
        fetch(&cluster, node, "GET /metrics HTTP/1.1\r\n" LAST, CLIENTS);
        const char *metric = strstr(answer, "\netcd_network_active_peers{Local=\"");
        assert_non_null(metric);
        assert_int_equal(strchr(metric, '}')[2], '0' + connected);
        host_power_off(cluster.members[1].host);
        sim_run_until(&cluster, sim_now_ns(&cluster) + 5 * SEC_NS);
    }
    end(&cluster);
}

#define POST(path, len) "POST " path " HTTP/1.1\r\nContent-Length: " len "\r\n"

static void test_json_requests_are_answered_in_order(void **state)
{
    (void)state;
    struct sim_cluster cluster;
    struct node *node;
    begin(&cluster, &node);
    serve(&cluster);
    /* The second request arrives before the first one is answered. */
    fetch(&cluster, node,
          POST("/v3/kv/put", "29") "\r\n{\"key\":\"YQ==\",\"value\":\"Yg==\"}" POST(
              "/v3/kv/range", "14") LAST "{\"key\":\"YQ==\"}",
          CLIENTS);
    const char *put = strstr(answer, "\"revision\":\"2\"");
    assert_non_null(put);
    assert_non_null(strstr(put,
                           "\"kvs\":[{\"key\":\"YQ==\",\"create_revision\":\"2\",\"mod_revision\""
                           ":\"2\",\"version\":\"1\",\"value\":\"Yg==\"}],\"count\":\"1\"}"));
    fetch(&cluster, node, POST("/v3/kv/range", "2") LAST "{}", CLIENTS);
    assert_memory_equal(answer, "HTTP/1.1 400 ", 13);
    assert_non_null(strstr(answer, "{\"error\":\"etcdserver: key is not provided\""));
    fetch(&cluster, node, POST("/v3/kv/range", "1") LAST "{", CLIENTS);
    assert_non_null(strstr(answer, "{\"error\":\"unexpected EOF\""));
    fetch(&cluster, node, POST("/v3/maintenance/snapshot", "0") LAST, CLIENTS);
    assert_memory_equal(answer, "HTTP/1.1 200 ", 13);
    assert_non_null(strstr(answer, "\r\n{\"result\":{\"blob\":\""));
    assert_string_equal(answer + answer_len - 10, "}}\n\r\n0\r\n\r\n");
    end(&cluster);
}

/* Calls the JSON API, and asserts that the response contains `expected`. */
static void post(struct sim_cluster *cluster, struct node *node, const char *path, const char *body,
                 const char *expected)
{
    static char text[512];
    (void)snprintf(text, sizeof(text), POST("/v3/%s", "%zu") LAST "%s", path, strlen(body), body);
    fetch(cluster, node, text, CLIENTS);
    if (strstr(answer, expected) == NULL) {
        fail_msg("%s %s: %s", path, body, answer);
    }
}

static void test_gates_paths_and_fields_of_etcd_3_7_are_served(void **state)
{
    (void)state;
    struct sim_cluster cluster;
    struct node *node;
    begin(&cluster, &node);
    cluster.flags[cluster.flag_count++] =
        "--feature-gates=FastLeaseKeepAlive=true,PriorityRequest=true";
    serve(&cluster);
    post(&cluster, node, "kv/put", "{\"key\":\"YQ==\"}", " 200 ");
    post(&cluster, node, "maintenance/status", "{}",
         "\"storageVersion\":\"3.4.0\",\"dbSizeQuota\":\"2147483648\",\"downgradeInfo\":{}}");
    post(&cluster, node, "maintenance/hashkv", "{}", "\"hash_revision\":\"2\"");
    post(&cluster, node, "maintenance/hashkv", "{\"revision\":1}", "\"hash_revision\":\"1\"");
    post(&cluster, node, "maintenance/snapshot", "{}", "\"version\":\"3.4.0\"");
    post(&cluster, node, "maintenance/downgrade", "{\"action\":\"ENABLE\"}",
         "does not support Downgrade");
    post(&cluster, node, "auth/status", "{}", "\"authRevision\":\"1\"");
    end(&cluster);
}

#define POST_AS(version, path) \
    POST(path, "0") "Grpc-Metadata-Client-Api-Version: " version "\r\n" LAST

static void test_responses_follow_the_version_that_the_client_declares(void **state)
{
    (void)state;
    const struct world_options options = world_options_default(1);
    struct sim_cluster cluster;
    sim_cluster_init(&cluster, &options, 2, false);
    struct node *node = sim_client_new(&cluster, "browser");
    const char *const add[] = {
        "quoratectl", "--endpoints=10.0.0.2:2379",        "member", "add", "m0",
        "--learner",  "--peer-urls=http://10.0.0.1:2380", NULL};
    sim_member_start_as(&cluster, 1, "m1=http://10.0.0.2:2380", "new");
    sim_client_start(node, &ctl_program, add);
    assert_true(sim_run_until_ended(&cluster, node, 10 * SEC_NS));
    sim_member_start_as(&cluster, 0, cluster.initial, "existing");
    sim_run_until(&cluster, sim_now_ns(&cluster) + 5 * SEC_NS);
    fetch(&cluster, node, POST_AS("3.5", "/v3/kv/put"), CLIENTS);
    assert_non_null(strstr(answer, "for learner\",\"code\":14"));
    fetch(&cluster, node, POST_AS("3.6", "/v3/kv/put"), CLIENTS);
    assert_non_null(strstr(answer, "for learner\",\"code\":9"));
    fetch(&cluster, node, POST_AS("3.6", "/v3/watch"), CLIENTS);
    assert_non_null(strstr(answer, "\"grpc_code\":14"));
    end(&cluster);

    begin(&cluster, &node);
    serve(&cluster);
    fetch(&cluster, node, POST_AS("3.4", "/v3/maintenance/status"), CLIENTS);
    assert_non_null(strstr(answer, "dbSize"));
    assert_null(strstr(answer, "dbSizeQuota"));
    fetch(&cluster, node, POST_AS("3.5", "/v3/maintenance/alarm"), CLIENTS);
    assert_non_null(strstr(answer, "{\"header\":"));
    post(&cluster, node, "maintenance/alarm", "{}", "\r\n{}");
    end(&cluster);
}

/* The hash of the password "secret". */
#define HASHED            \
    "\"hashedPassword\":" \
    "\"JDJhJDA0JGFiY2RlZmdoaWprbG1ub3BxcnN0dXUycjlPZkpuZkNzZG5lQVhBR0huUzRVcEZGUDhXSXJX\""

static void test_a_hash_replaces_an_empty_password(void **state)
{
    static const char *const steps[][3] = {
        {"auth/user/add", "{\"name\":\"root\"," HASHED "}", " 200 "},
        {"auth/user/add", "{\"name\":\"a\",\"password\":\"p\"," HASHED "}", " 200 "},
        {"auth/user/add", "{\"name\":\"b\",\"password\":\"p\"}", " 200 "},
        {"auth/user/changepw", "{\"name\":\"b\"," HASHED "}", " 200 "},
        {"auth/user/changepw", "{\"name\":\"b\",\"hashedPassword\":\"YQ==\"}", "not a bcrypt hash"},
        {"auth/user/add", "{\"name\":\"c\",\"hashedPassword\":\"?\"}", "not a bcrypt hash"},
        {"auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}", " 200 "},
        {"auth/enable", "{}", " 200 "},
        {"auth/authenticate", "{\"name\":\"root\",\"password\":\"secret\"}", "\"token\""},
        {"auth/authenticate", "{\"name\":\"a\",\"password\":\"p\"}", "\"token\""},
        {"auth/authenticate", "{\"name\":\"b\",\"password\":\"secret\"}", "\"token\""},
        {"auth/authenticate", "{\"name\":\"b\"}", "authentication failed"},
        {"auth/user/changepw", "{\"name\":\"a\"," HASHED "}", "user name is empty"},
    };
    (void)state;
    struct sim_cluster cluster;
    struct node *node;
    begin(&cluster, &node);
    serve(&cluster);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        post(&cluster, node, steps[i][0], steps[i][1], steps[i][2]);
    }
    end(&cluster);
}

/* Returns the exit code of `member list` at m0. */
static int list_members(struct sim_cluster *cluster, struct node *node,
                        const struct env_program *program)
{
    const char *const args[] = {"quoratectl", "--endpoints=10.0.0.1:2379", "member", "list", NULL};
    sim_client_start(node, program, args);
    assert_true(sim_run_until_ended(cluster, node, 30 * SEC_NS));
    return node_exit_code(node);
}

static void test_only_a_linearizable_member_list_needs_a_quorum(void **state)
{
    (void)state;
    const struct world_options options = world_options_default(1);
    struct sim_cluster cluster;
    sim_cluster_init(&cluster, &options, 2, true);
    struct node *node = sim_client_new(&cluster, "browser");
    sim_member_start(&cluster, 1);
    serve(&cluster);
    post(&cluster, node, "cluster/member/list", "{\"linearizable\":true}", "\"members\"");
    host_power_off(cluster.members[1].host);
    post(&cluster, node, "cluster/member/list", "{\"linearizable\":true}", " 503 ");
    post(&cluster, node, "cluster/member/list", "{}", "\"members\"");
    assert_int_equal(list_members(&cluster, node, ctl_program_of(7)), 1);
    assert_int_equal(list_members(&cluster, node, &ctl_program), 0);
    end(&cluster);
}

/* The member accepts 8 connections. If it kept them after "Connection: close", it would refuse the
 * ninth one. */
static void test_closed_connections_do_not_count_towards_the_limit(void **state)
{
    (void)state;
    struct sim_cluster cluster;
    struct node *node;
    begin(&cluster, &node);
    cluster.open_max = 150 + 8;
    serve(&cluster);
    for (int i = 0; i < 40; i++) {
        fetch(&cluster, node, "GET /version HTTP/1.1\r\n" LAST, CLIENTS);
        assert_memory_equal(answer, "HTTP/1.1 200 ", 13);
    }
    end(&cluster);
}

static void test_only_listed_hosts_and_origins_are_served(void **state)
{
    (void)state;
    struct sim_cluster cluster;
    struct node *node;
    begin(&cluster, &node);
    cluster.flags[cluster.flag_count++] = "--host-whitelist=b,a";
    cluster.flags[cluster.flag_count++] = "--cors=http://c:80,http://d:80";
    serve(&cluster);
    fetch(&cluster, node, "GET /version HTTP/1.1\r\nOrigin: http://d:80\r\n" LAST, CLIENTS);
    assert_memory_equal(answer, "HTTP/1.1 200 ", 13);
    assert_non_null(strstr(answer, "\r\nAccess-Control-Allow-Origin: http://d:80\r\n"));
    fetch(&cluster, node, "GET /version HTTP/1.1\r\nOrigin: http://e:80\r\n" LAST, CLIENTS);
    assert_memory_equal(answer, "HTTP/1.1 200 ", 13);
    assert_null(strstr(answer, "Access-Control"));
    fetch(&cluster, node, "GET /version HTTP/1.1\r\nHost: e:2379\r\nConnection: close\r\n\r\n",
          CLIENTS);
    assert_memory_equal(answer, "HTTP/1.1 421 ", 13);
    end(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pages_are_served_for_every_form_of_request),
        cmocka_unit_test(test_metrics_say_whether_another_member_is_connected),
        cmocka_unit_test(test_json_requests_are_answered_in_order),
        cmocka_unit_test(test_gates_paths_and_fields_of_etcd_3_7_are_served),
        cmocka_unit_test(test_responses_follow_the_version_that_the_client_declares),
        cmocka_unit_test(test_a_hash_replaces_an_empty_password),
        cmocka_unit_test(test_only_a_linearizable_member_list_needs_a_quorum),
        cmocka_unit_test(test_closed_connections_do_not_count_towards_the_limit),
        cmocka_unit_test(test_only_listed_hosts_and_origins_are_served),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
