/* Up to 0.5.0, quorated wrote a negative lease ID without a sign into the key of a lock. The model
 * of etcd knows no such key, so only the steps of these runs are looked at, not the verdict. */
#include "support/played.h"

static void assert_repeated_call_finds_the_key(const char *call)
{
    struct fixture f;
    char text[512];
    snprintf(text, sizeof(text),
             HEAD "members: 1\ntimeline:\n"
                  "  - {at: 0s, calls: [{LeaseGrant: {ID: -26, TTL: 60}}]}\n"
                  "  - {calls: [{Put: {key: a/ffffffffffffffe6, lease: -26}}]}\n"
                  "  - {calls: [{%s, timeout: 3s}], expect: ok}\n"
                  "  - {ctl: get a/ --prefix -w json, expect: {contains: '\"count\":1'}}\n",
             call);
    setup(&f, text, false);
    go(&f);
    assert_true(f.run->journal->steps[2].met);
    assert_true(f.run->journal->steps[3].met);
    teardown(&f);
}

static void test_lock_and_campaign_find_the_key_of_an_earlier_release(void **state)
{
    (void)state;
    assert_repeated_call_finds_the_key("Lock: {name: a, lease: -26}");
    assert_repeated_call_finds_the_key("Campaign: {name: a, lease: -26, value: x}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lock_and_campaign_find_the_key_of_an_earlier_release),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
