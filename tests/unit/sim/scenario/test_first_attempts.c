/* What people type first is understood, or the message shows the right form. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/fmt.h"
#include "parse.h"
#include "scenario/name.h"

#define STEP(keys) "timeline: [{at: 1s, " keys "}]\n"
#define SITES      "sites: {east: [n1, n2], west: [n3]}\n"

static void test_message_shows_the_right_form(void **state)
{
    static const struct {
        const char *text;
        const char *words;
    } cases[] = {
        {"```\n", "Markdown code fence"},
        {"leader:\xC2\xA0n1\nboot: warm\n", "5:8: this is a no-break space"},
        {"  ~~~\n- a\n", "Markdown code fence"},
        {"until: 5s\u00A0\n", "5:10: this is a no-break space"},
        {"apps: {w: {never: 'lost\u00A0lock'}}\n", "5:24: this is a no-break space"},
        {"\u200Buntil: 5s\n", "zero-width space"},
        {"apps: {w: {never: \u201Clost\u201D}}\n", "typographic quotes"},
        {"timeline:\n  - {crash: n1}\n  \u2013 {crash: n2}\n", "write `-` instead"},
        {"about: `x` fails\n", "begins with this character needs quotes"},
        {STEP("expire-certificate: n1"), "needs `tls: true`"},
        {"tls: on\n", "members"},
        {"tls: members\n" STEP("renew-certificate: [n1, clients]"), "clients have no certificate"},
        {"tls: true\n" STEP("trust: new"), "{member: [all, clients], authorities: [old, new]}"},
        {"tls: true\n" STEP("trust: {member: n1, authorities: [old, next]}"), "new"},
        {"tls: true\n" STEP("renew-certificate: {authority: new}"), "needs `member`"},
        {"tls: true\n" STEP("renew-certificate: n1, for: 1s"), "expire-certificate"},
        {"tls: true\n" STEP("ctl: member add n4 --peer-urls=http://10.0.0.4:2380"),
         "6:26: with `tls`"},
        {"load: {hold: watch, ttl: 5s}\n", "a watch has no `ttl`"},
        {"load: {hold: lock, require-leader: true}\n", "belongs to `hold: watch`"},
        {"load: {hold: lock, renew-by: write, renew: 6s}\n", "at most a third of `ttl`"},
        {"load: {hold: lock, renew-by: stream, timeout: 1s}\n", "has no `timeout`"},
        {STEP("start: {member: n1, flags: {name: '${n1.id}'}}"), "${n1.id} is not filled in here"},
        {"flags: {initial-cluster: 'n1=${n9.peer}'}\n", "${n9.peer} is not filled in here"},
        {STEP("calls: {Put: {key: '${n1.id}'}}"), "but no ID"},
        {STEP("calls: {Put: {key: {hex: 0}}}"), "two hexadecimal digits"},
        {STEP("calls: {Put: {key: {txt: a}}}"), "did you mean \"text\""},
        {STEP("calls: [&a {Put: {key: {bytes: 4000000}}}, *a, *a, *a, *a, *a, *a, *a, *a]"),
         "at most 32 MiB"},
        {STEP("calls: {Put: {key: a}, via: leader}"), "that of its step can be a role"},
        {STEP("calls: {Put: {key: a}, user: root}"), "a name and a password"},
        {STEP("calls: {Put: {key: a}, wiat: false}"), "its other keys are times"},
        {STEP("calls: {Put: {key: a}, stream: 2}"), "is a unary call"},
        {STEP("calls: {Put: {key: a}, times: 101, wait: false}"), "at most 100"},
        {STEP("calls: {Watch: {}, timeout: 1s}"), "{Watch: close} ends it"},
        {STEP("calls: [{Watch: {}}, {Watch: stop}]"), "stall"},
        {STEP("calls: {Watch: close}"), "needs a request"},
        {"expect: [{at: end, keys: {'${a.value}': }}]\n", "${a.value} is not filled in here"},
        {"probe: 500ms\n", "{put: 500ms}"},
        {"load: {}\nexpect: [{at: end, served: 99.9%}]\n", "\">= 99.9%\""},
        {"expect: [{at: 5s, leader: n1}]\n", "when: leader == n1"},
        {"round-trip: 80ms\n", "name them: sites: {east: [n1, n2], west: [n3]}"},
        {"sites: [east, west]\n", "`sites` is a map"},
        {"sites: {east: [n1, n2]}\n", "member \"n3\" is in no site"},
        {"sites: {east: [n1, n2], west: [n3, n1]}\n", "\"n1\" is in site \"east\" already"},
        {"sites: {east: [n1, n2], west: [n3, n4]}\n", "unknown member \"n4\""},
        {"sites: {n1: [n1, n2, n3]}\n", "names a member and a site"},
        {"sites: {a: n1, b: n2, c: n3}\nround-trip: {a <-> b: 1ms, a <-> c: 1ms}\n",
         "lacks b <-> c"},
        {SITES "round-trip: {east -> west: 80ms}\n", "{east <-> west: 80ms}"},
        {SITES "round-trip: {east <-> wets: 80ms}\n", "unknown site \"wets\""},
        {SITES "round-trip: {east <-> west: 80}\n", "needs a unit"},
        {SITES "round-trip: {east <-> west: 1ms, west <-> east: 2ms}\n", "given twice"},
        {SITES STEP("crash: north"), "sites: east, west"},
        {"load: {site: west}\n", "name the sites first"},
        {"load: {ttl: 5s}\n", "{hold: lease, ttl: 10s}"},
        {"load: {hold: lock, rate: 1/s}\n", "`rate` into another group"},
        {"load: {hold: lease, ttl: 1500ms}\n", "whole seconds"},
        {"load: {hold: lease, ttl: 5s, renew: 5s}\n", "shorter than `ttl`"},
        {"learners: [a, b]\n", "flags: {max-learners: 2}"},
        {"learners: [a]\nboot: cold\n", "`boot: cold` skips"},
        {"learners: [a]\nleader: a\n", "name of a voter"},
        {"flags: {cert-file: a.pem}\n", "`tls: true`"},
        {"flags: {pre-vote: true, --pre-vote: false}\n", "given twice"},
        {"flags: {name: a}\n", "only the `flags` of a `start`"},
        {"vary: {t: [1/s, 1_s]}\n", "two cases would have the name"},
        {"vary: {a: 1..50, b: 1..50}\n", "more than 2048 cases"},
        {STEP("crash: folower"), "did you mean \"follower\""},
        {STEP("restart: {member: all, pause: 1s}"), "`rolling-restart`"},
        {STEP("when: n2 has joined, within: 1s"), "joined(n4)"},
        {STEP("start: {member: n1, peer: \"10.0.0.2:2380\"}"), "address of another machine"},
        {STEP("start: [n1, n2], expect: {exit: 1, within: 1s}"), "one member's name"},
        {STEP("ctl: \"lease revoke ${g.lease}\""), "needs a command above with `as: g`"},
        {"timeline: [{ctl: lease grant 5, as: g}, {ctl: \"lease revoke ${g.id}\"}]\n",
         "${g.lease}"},
        {"timeline: [{ctl: get a, as: g}, {calls: {Put: {key: \"${g.value}\"}}}]\n",
         "lease or revision"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[512];
        fmt(text, sizeof(text), HEAD "%s", cases[i].text);
        struct parsed p = parse(text);
        if (strstr(buf_cstr(&p.mistakes), cases[i].words) == NULL) {
            fail_msg("%s%s", cases[i].text, buf_cstr(&p.mistakes));
        }
        parsed_free(&p);
    }
}

static void test_rates_in_bits_and_bytes(void **state)
{
    static const struct {
        const char *text;
        uint64_t bytes;
    } cases[] = {{"4Mbit/s", 500000},  {"4 Mbit/s", 500000}, {"100Mbps", 12500000},
                 {"1.5MB/s", 1500000}, {"1GiB/s", 1 << 30},  {"64kbit/s", 8000},
                 {"1.5B/s", 0},        {"4Mb/s", 0},         {"999999999GiB/s", 0}};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[256];
        fmt(text, sizeof(text), HEAD STEP("link: n1 -> n2, rate: %s"), cases[i].text);
        struct parsed p = parse(text);
        assert_int_equal(p.s != NULL ? p.s->steps[0].action.link.fault.bytes_per_second : 0,
                         cases[i].bytes);
        parsed_free(&p);
    }
}

static void test_each_combination_of_lists_is_a_case(void **state)
{
    static const char *const names[] = {"t.3-0.5_s", "t.3-20_s", "t.4-0.5_s", "t.4-20_s"};
    struct parsed p = parse("version: 2\nscenario: t\nvary: {size: [3, 4], rate: [0.5/s, 20/s]}\n"
                            "members: \"${size}\"\nload: {rate: \"${rate}\"}\nuntil: 1s\n");
    const struct scenario *s = p.s;
    (void)state;
    for (size_t i = 0; i < 4; i++, s = s->next) {
        assert_string_equal(s->name, names[i]);
        assert_int_equal(s->listed_count, 3 + i / 2);
        assert_int_equal(s->loads[0].rate_ns / (int64_t)s->loads[0].rate,
                         i % 2 == 0 ? 2 * SEC_NS : 50 * MS_NS);
    }
    assert_null(s);
    parsed_free(&p);
}

static void test_flags_take_units(void **state)
{
    static const char *const values[] = {"2097152", "1500", "27", "5s"};
    struct parsed p = parse(HEAD "flags: {quota-backend-bytes: 2MiB, election-timeout: 1.5s,\n"
                                 "        max-request-bytes: 0x1B, grpc-keepalive-timeout: 5s}\n");
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(p.s->flags.items[i].value, values[i]);
    }
    parsed_free(&p);
}

static void test_case_is_found_by_its_value(void **state)
{
    (void)state;
    assert_true(scenario_case_has_name("3-4Mbit_s", "3-4Mbit/s"));
    assert_false(scenario_case_has_name("3-4Mbit_s", "3-4Mbit"));
}

static void test_interval_may_last_until_the_end(void **state)
{
    struct parsed p = parse(HEAD "expect: [{during: 5s .. end, writes: must}]\n");
    (void)state;
    assert_int_equal(p.s->intervals[0].to.offset_ns, 10 * SEC_NS);
    parsed_free(&p);
}

static void test_member_named_follower_keeps_its_name(void **state)
{
    struct parsed p =
        parse("version: 2\nscenario: t\nmembers: [a, follower]\n" STEP("crash: follower"));
    (void)state;
    assert_int_equal(p.s->steps[0].action.who.items[0].kind, WHO_MEMBER);
    parsed_free(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_message_shows_the_right_form),
        cmocka_unit_test(test_rates_in_bits_and_bytes),
        cmocka_unit_test(test_each_combination_of_lists_is_a_case),
        cmocka_unit_test(test_flags_take_units),
        cmocka_unit_test(test_case_is_found_by_its_value),
        cmocka_unit_test(test_interval_may_last_until_the_end),
        cmocka_unit_test(test_member_named_follower_keeps_its_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
