/* How much memory the calls of applications take. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "journal/app_log.h"
#include "pb/rpc.pb-c.h"

#define ENDPOINT "http://10.0.0.1:2379"

static struct mem_pool *pool;
static struct engine engine;
static struct journal *journal;
static struct call_client *client;
static uint8_t value[1 << 20];

static int setup(void **state)
{
    static const struct scenario s;
    static const char *const command[] = {"true", NULL};
    (void)state;
    pool = mem_pool_new(UINT64_MAX, -1);
    journal = journal_new(mem_pool_mem(pool), NULL);
    journal->engine = &engine;
    journal->s = &s;
    journal->options.apps.beside = command;
    client = app_log_begin(journal->app_log, "app", SOURCE_APPLICATION);
    for (size_t i = 0; i < sizeof(value); i++) {
        value[i] = (uint8_t)(i % 251);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mem_pool_free(pool);
    return 0;
}

static uint32_t note(const void *call, enum client_event_kind kind, struct slice bytes)
{
    const struct client_event event = {
        .kind = kind, .call = call, .method = &client_put, .bytes = bytes, .endpoint = ENDPOINT};
    return app_log_note(journal->app_log, client, &event, ENDPOINT);
}

/* Returns the index of the call. */
static uint32_t send_put(const void *call, size_t len)
{
    Etcdserverpb__PutRequest put;
    struct buf bytes = {.mem = journal->mem};
    etcdserverpb__put_request__init(&put);
    put.value = pb_bytes(slice_of(value, len));
    pb_pack(&put.base, &bytes);
    const uint32_t index = note(call, CLIENT_QUEUED, buf_slice(&bytes));
    (void)note(call, CLIENT_SENT, slice_str(""));
    buf_fini(&bytes);
    return index;
}

static struct slice logged_value(uint32_t index)
{
    const Etcdserverpb__PutRequest *put =
        call_request(&journal->calls.calls.items[index], journal->mem);
    return pb_slice(put->value);
}

static void test_a_large_value_keeps_its_size_and_identity_in_little_memory(void **state)
{
    const struct slice first = logged_value(send_put(state, sizeof(value)));
    assert_in_range(call_log_bytes(&journal->calls), DIGEST_KEPT_BYTES, 2 * DIGEST_KEPT_BYTES);
    assert_true(value_has_digest(slice_of(value, sizeof(value)), first));
    (void)note(state, CLIENT_FINISHED, slice_str(""));
    assert_true(slice_eq(first, logged_value(send_put(state, sizeof(value)))));
    assert_false(journal->app_log->digests.sort_differently);

    value[sizeof(value) - 1]++;
    (void)note(state, CLIENT_FINISHED, slice_str(""));
    assert_false(slice_eq(first, logged_value(send_put(state, sizeof(value)))));
    assert_false(value_has_digest(slice_of(value, sizeof(value)), first));
    assert_true(journal->app_log->digests.sort_differently);
}

static void test_the_log_ends_at_its_limit_and_says_so(void **state)
{
    const uint64_t limit = (uint64_t)APP_LOG_MIB_MAX << 20;
    const uint32_t open = send_put(&engine, 1);
    while (call_log_bytes(&journal->calls) < limit) {
        assert_false(history_lacks_calls(journal));
        assert_int_not_equal(send_put(state, DIGEST_KEPT_BYTES), CALL_NONE);
        (void)note(state, CLIENT_FINISHED, slice_str(""));
    }
    assert_int_equal(send_put(state, 1), CALL_NONE);
    assert_true(history_lacks_calls(journal));
    assert_int_equal(journal->caveats.count, 1);
    assert_int_equal(journal->caveats.items[0].kind, CAVEAT_UNCHECKED_CALLS);

    (void)note(&engine, CLIENT_FINISHED, slice_str(""));
    assert_int_equal(journal->calls.calls.items[open].end, CALL_END_ABANDONED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            test_a_large_value_keeps_its_size_and_identity_in_little_memory, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_log_ends_at_its_limit_and_says_so, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
