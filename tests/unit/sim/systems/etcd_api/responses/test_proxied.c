/* The limits of what the checker tolerates in the responses of etcd's gRPC proxy. */
#include "limit.h"

static void use_proxy(bool uses)
{
    if (uses) {
        *ARRAY_PUSH(mem, calls.proxies) = "n1";
    }
}

static void grant(void)
{
    ok(METHOD_LEASE_GRANT, "'ID':1,'TTL':5", 1, "'ID':1,'TTL':5");
}

LIMIT(only_the_proxy_renews_a_missing_lease_with_minus_one, "lease: ended")
{
    use_proxy(!wrong);
    grant();
    ok(METHOD_LEASE_REVOKE, "'ID':1", 1, "");
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, "'ID':1,'TTL':-1");
}

LIMIT(minus_one_needs_an_expired_lease, "lease: early")
{
    use_proxy(true);
    grant();
    now += wrong ? SEC_NS : 6 * SEC_NS;
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, "'ID':1,'TTL':-1");
}

LIMIT(a_renewal_may_have_less_than_the_granted_time_but_not_more, "answer: field")
{
    use_proxy(true);
    grant();
    ok(METHOD_LEASE_KEEP_ALIVE, "'ID':1", 1, wrong ? "'ID':1,'TTL':6" : "'ID':1,'TTL':4");
}

LIMIT(only_the_proxy_refuses_a_watch_as_unavailable, "watch: response")
{
    use_proxy(!wrong);
    ok(METHOD_WATCH, "'create_request':{" A "}", 1,
       "'watch_id':-1,'created':true,'canceled':true,'cancel_reason':"
       "'rpc error: code = Unavailable desc = transport is closing'");
}

LIMIT(only_the_cache_puts_a_compaction_before_an_empty_key, "linearizability: wrong-error")
{
    use_proxy(true);
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_COMPACT, "'revision':2", 2, "");
    refuse(METHOD_RANGE, wrong ? "'revision':1" : "'revision':1,'serializable':true",
           ERR_ETCD_COMPACTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_proxy_renews_a_missing_lease_with_minus_one),
        cmocka_unit_test(test_minus_one_needs_an_expired_lease),
        cmocka_unit_test(test_a_renewal_may_have_less_than_the_granted_time_but_not_more),
        cmocka_unit_test(test_only_the_proxy_refuses_a_watch_as_unavailable),
        cmocka_unit_test(test_only_the_cache_puts_a_compaction_before_an_empty_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
