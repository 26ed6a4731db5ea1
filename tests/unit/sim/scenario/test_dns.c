/* The key `dns`: the addresses of host names, the titles of steps that change them, and messages
 * for mistakes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "parse.h"

static void test_names_have_addresses_or_servers(void **state)
{
    struct parsed p = parse(HEAD "dns: {a.test: n2, b.test: 10.9.9.9, c.test: none, delay: 2s,\n"
                                 "      _s._tcp.test: [\"a.test:1\", \"b.test:2\"]}\n"
                                 "timeline:\n  - {at: 1s, dns: {a.test: n3, _s._tcp.test: []}}\n");
    struct buf title;
    (void)state;
    assert_string_equal(buf_cstr(&p.mistakes), "");
    const struct dns_record *at = p.s->dns.items;
    assert_int_equal(p.s->dns.count, 5);
    assert_string_equal(at[0].address, "10.0.0.2");
    assert_string_equal(at[1].address, "10.9.9.9");
    assert_true(at[2].name != NULL && at[2].address == NULL && at[2].servers == NULL);
    assert_true(at[3].name == NULL && at[3].delay_ns == 2 * SEC_NS);
    assert_int_equal(at[4].server_count, 2);
    assert_string_equal(at[4].servers[1].host, "b.test");
    assert_int_equal(at[4].servers[1].port, 2);
    buf_init(&title, mem_pool_mem(p.pool));
    assert_string_equal(scenario_step_title(p.s, 0, &title),
                        "dns a.test: 10.0.0.3, _s._tcp.test: 0 servers");
    buf_fini(&title);
    parsed_free(&p);
}

static void test_the_name_of_a_member_is_in_its_peer_url_only(void **state)
{
    struct parsed p = parse("version: 2\nscenario: t\nmembers: {a: {name: a.test}}\nuntil: 1s\n");
    (void)state;
    assert_string_equal(buf_cstr(&p.mistakes), "");
    assert_string_equal(p.s->members[0].peer_url, "http://a.test:2380");
    assert_string_equal(p.s->members[0].listen_url, "http://10.0.0.1:2380");
    assert_string_equal(p.s->members[0].client_url, "http://10.0.0.1:2379");
    parsed_free(&p);
}

static void test_mistakes_are_reported(void **state)
{
    static const struct {
        const char *text;
        const char *mistake;
    } cases[] = {
        {HEAD "dns: n1\n", "`dns` is a map from names"},
        {HEAD "dns: {a.test: n9}\n", "known members: n1, n2, n3"},
        {HEAD "dns: {10.0.0.1: n1}\n", "\"10.0.0.1\" is not a valid DNS name"},
        {HEAD "dns: {_s._tcp.test: [a.test]}\n", "a server is a host name and a port"},
        {HEAD "timeline: [{at: 1s, dns: {a.test: n1}, for: 1s}]\n", "something that can be undone"},
        {HEAD "timeline: [{at: 1s, start: {member: n1, address: here}}]\n",
         "`address` is an IPv4 address"},
        {"version: 2\nscenario: t\nmembers: {a: {name: \"a:1\"}}\nuntil: 1s\n",
         "`name` is a host name"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct parsed p = parse(cases[i].text);
        if (strstr(buf_cstr(&p.mistakes), cases[i].mistake) == NULL) {
            fail_msg("\"%s\" is not in \"%s\"", cases[i].mistake, buf_cstr(&p.mistakes));
        }
        parsed_free(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names_have_addresses_or_servers),
        cmocka_unit_test(test_the_name_of_a_member_is_in_its_peer_url_only),
        cmocka_unit_test(test_mistakes_are_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
