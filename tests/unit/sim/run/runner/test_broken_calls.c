/* Calls that end without an answer of the API. Each test changes the end of one call of a correct
 * run. */
#include "told.h"

#include "base/duration.h"
#include "base/fmt.h"

struct forgery {
    enum call_method method;
    enum grpc_status status;
    const char *error;
};

static struct forgery forgery;
static const char *flags = "";
static bool has_caveat; /* true if the last run has named an excused call */

static void forge(struct engine_event *event)
{
    struct call_log *log = &container_of(event, struct fixture, event)->run->journal->calls;
    struct call *call = &log->calls.items[log->calls.count - 1];
    while (call->method != forgery.method) {
        call--;
    }
    call->end = forgery.status == GRPC_OK ? CALL_END_OK : CALL_END_ERROR;
    call->status = (uint8_t)forgery.status;
    call->answer = call_bytes_keep(log, slice_str(forgery.error));
}

/* n2 gets the calls from 3 s on. `rule` is NULL if the run has to pass. */
static void expect(const char *steps, struct forgery how, const char *rule)
{
    struct fixture f;
    char text[1024];
    fmt(text, sizeof(text),
        "version: 1\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 8s\ntimeline: [%s]\n"
        "load: {endpoints: [n2], requests: [{at: 0s, put: 1}, {at: 3s, get-serializable: 1}, "
        "{at: 3100ms, watch: 1}]}\nflags: {%s}\n",
        steps, flags);
    setup(&f, text, false);
    forgery = how;
    f.event.run = forge;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 7 * SEC_NS);
    go(&f);
    assert_string_equal(run_summary(f.run).fingerprint, rule != NULL ? "answer/member" : "");
    if (rule != NULL) {
        assert_told(&f, rule);
    }
    has_caveat = strstr(buf_cstr(&f.told), "a call ended without an answer") != NULL;
    teardown(&f);
}

#define CRASH "{at: 1s, crash: n3, for: 1s}"

static void test_no_fault_excuses_an_answer_that_cannot_be_read(void **state)
{
    (void)state;
    expect(CRASH, (struct forgery){METHOD_RANGE, GRPC_INTERNAL, "EOF"}, "the protocol of gRPC");
}

static void test_an_error_is_one_of_the_api(void **state)
{
    (void)state;
    expect(CRASH, (struct forgery){METHOD_WATCH, GRPC_UNAVAILABLE, err_text(ERR_BUSY)},
           "the errors of etcd's API");
    expect(CRASH, (struct forgery){METHOD_WATCH, GRPC_UNAVAILABLE, err_text(ERR_ETCD_STOPPED)},
           NULL);
}

static void test_only_an_answer_in_pieces_is_given_up(void **state)
{
    (void)state;
    expect(CRASH, (struct forgery){METHOD_WATCH, GRPC_UNAVAILABLE, err_text(ERR_AGAIN)}, NULL);
    assert_true(has_caveat);
    expect(CRASH, (struct forgery){METHOD_PUT, GRPC_UNAVAILABLE, err_text(ERR_AGAIN)},
           "the errors of etcd's API");
}

static void test_a_watch_does_not_end_without_an_error(void **state)
{
    (void)state;
    expect(CRASH, (struct forgery){METHOD_WATCH, GRPC_OK, ""}, "only with an error");
}

static void test_a_connection_is_lost_only_after_a_fault_that_can_cause_it(void **state)
{
    (void)state;
    struct forgery closed = {METHOD_RANGE, GRPC_UNAVAILABLE, "transport is closing"};
    expect("", closed, "keeps the connections");
    expect("{at: 1s, link: n2 <-> n3, loss: 10%, for: 1s}", closed, "keeps the connections");
    expect("{at: 6s, crash: n2, for: 500ms}", closed, "keeps the connections");
    expect("{at: 1s, link: n2 <-> n2, clients: true, delay: 1ms, for: 1s}", closed, NULL);
    expect("{at: 1s, crash: n2, for: 500ms}", closed, NULL);
    assert_true(has_caveat);
    flags = "grpc-keepalive-min-time: 1s";
    expect("", closed, "keeps the connections");
    flags = "grpc-keepalive-timeout: 50ms";
    expect("", closed, NULL);
    assert_true(has_caveat);
    flags = "";
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_fault_excuses_an_answer_that_cannot_be_read),
        cmocka_unit_test(test_an_error_is_one_of_the_api),
        cmocka_unit_test(test_only_an_answer_in_pieces_is_given_up),
        cmocka_unit_test(test_a_watch_does_not_end_without_an_error),
        cmocka_unit_test(test_a_connection_is_lost_only_after_a_fault_that_can_cause_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
