/* The known bugs by which the gRPC proxy spins, or lets a client wait for ever. Their scenarios
 * are too slow for a test. */
#include "journal/etcdctl.h"
#include "journals.h"

static void hangs(const char *place)
{
    at(S(70));
    fails_with(RULE_TOOL_HANG, (struct breach){.instance = "c", .place = place});
}

ISOLATED(proxy_spins_without_its_resolver, "proxy-resolver-spins", "3.5.16")
{
    hangs(wrong ? "grpc-proxy-spins" : RESOLVER_SPINS);
}

static void etcdctl_watches_through_the_proxy(void)
{
    static struct etcdctl_command command;
    static struct call_route route;
    ok(METHOD_AUTHENTICATE, "'name':'root'", 1, "'token':'t'");
    user = "root";
    ask(METHOD_WATCH, "'create_request':{" A "}");
    struct call *watch = &journal->calls.calls.items[journal->calls.calls.count - 1];
    route = *watch->route;
    route.proxied = true;
    watch->route = &route;
    command = (struct etcdctl_command){.name = "watch", .client = client, .ended_ns = INT64_MAX};
    *PUSH(journal, journal->etcdctl_commands) = &command;
}

ISOLATED(new_watch_is_refused_for_its_token, "proxy-drops-watch-cancellation", "3.7.1")
{
    etcdctl_watches_through_the_proxy();
    at(wrong ? S(1) : 10 * MS_NS);
    logs(0, "invalid auth token", "");
    hangs("watch");
}

ISOLATED(resumed_watch_is_refused_for_its_token, "proxy-drops-watch-cancellation", "3.7.1")
{
    etcdctl_watches_through_the_proxy();
    answer(METHOD_WATCH, 1, "'created':true");
    at(S(1));
    if (!wrong) {
        suffers(0, SILENCES_HOST, S(2));
    }
    at(S(3));
    logs(0, "invalid auth token", "");
    hangs("watch");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_proxy_spins_without_its_resolver),
        cmocka_unit_test(test_new_watch_is_refused_for_its_token),
        cmocka_unit_test(test_resumed_watch_is_refused_for_its_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
