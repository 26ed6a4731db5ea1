#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "parse.h"

/* Checks that the text has exactly these mistakes, in this order. */
static void assert_mistakes(const char *text, const char *expected)
{
    struct parsed p = parse(text);
    assert_null(p.s);
    assert_string_equal(buf_cstr(&p.mistakes), expected);
    parsed_free(&p);
}

static void test_all_mistakes_of_a_file_are_reported_together(void **state)
{
    (void)state;
    assert_mistakes("version: 2\n"
                    "scenario: broken\n"
                    "members: {node01: {peer: 192.168.0.61:2380}}\n"
                    "timeline:\n"
                    "  - {at: 1s, ctl: \"member add infra2 --peer-urls=http://10.0.1.11:2380\"}\n"
                    "  - {at: 2s, start: infra3}\n"
                    "  - {at: 3s, after: 5s, pause: node01}\n"
                    "  - {at: 5, ctl: put x 1}\n"
                    "until: 20s\n"
                    "expects:\n"
                    "  - {at: end, voters: 2}\n",
                    "t.yaml:6:21: unknown member \"infra3\"; known here: node01, infra2 (added by "
                    "step at line 5)\n"
                    "t.yaml:7:21: step has both `at` and `after`; choose one\n"
                    "t.yaml:8:10: \"5\" needs a unit, for instance 5s or 5ms\n"
                    "t.yaml:10:1: unknown key \"expects\"; did you mean \"expect\"?\n");
}

static void test_limit_as_long_as_the_interval_is_refused(void **state)
{
    (void)state;
    assert_mistakes(
        HEAD "expect:\n"
             "  - {during: 1s .. 2s, writes: {must: 1s}}\n"
             "  - {during: 1s .. 2s, writes: {must: 0}}\n"
             "  - {during: 1s .. 2s, writes: {must: 5}}\n"
             "  - {during: 1s .. 2s, writes: {cannot: 5s}}\n",
        "t.yaml:6:32: this limit is as long as the interval, so no late response could be detected"
        "\n"
        "t.yaml:7:39: `must: 0` leaves no time to respond; for instance {must: 1s}\n"
        "t.yaml:8:39: \"5\" needs a unit, for instance 5s or 5ms\n"
        "t.yaml:9:33: unknown key \"cannot\"; known here: must\n");
}

static void assert_accepted(const char *text)
{
    struct parsed p = parse(text);
    assert_string_equal(buf_cstr(&p.mistakes), "");
    parsed_free(&p);
}

static void test_variable_that_nothing_uses_is_refused(void **state)
{
    (void)state;
#define TABLE HEAD "vary: {v: {a: {x: 1, y: 1}, b: {x: 2, y: 2}}}\n"
    assert_mistakes(
        HEAD "vary: {v: 1..3}\n",
        "t.yaml:5:8: nothing uses \"v\", so its cases test the same; write \"${v}\" where the "
        "value belongs, or remove it and repeat the run with `campaign --seeds`\n");
    assert_mistakes(HEAD "vary: {v: {a: {x: 1, y: 1}, b: {x: 2, y: 1}, c: {x: 1, y: 2}}}\nabout: "
                         "${y}\nweight: ${x}\n",
                    "t.yaml:5:22: nothing uses \"y\", so the cases a and c test the same; write "
                    "\"${y}\" where the value belongs, or remove a case\n");
    assert_accepted(TABLE "about: ${y}\nweight: ${x}\n");
#define NO_Y \
    "t.yaml:5:22: nothing uses \"y\"; write \"${y}\" where the value belongs, or remove it\n"
    assert_mistakes(TABLE "weight: ${x}\n", NO_Y);
    assert_mistakes(TABLE "expect: [{at: end, if: v == a, voters: '${x}'}]\n", NO_Y);
    assert_mistakes(HEAD "vary: {v: {a: {x: 1, y: 1}}}\nweight: ${x}\n", NO_Y);
    assert_accepted(HEAD "vary: {v: {a: {}, b: {}}}\nexpect: [{at: end, if: v == a, voters: 3}]\n");
    assert_accepted(TABLE "expect: [{at: end, if: y == 1, voters: '${x}'}]\n");
    assert_accepted(HEAD "vary: {v: [1, 2]}\nexpect: [{at: end, if: v != 1, voters: 3}]\n");
}

static void test_pasted_text_gets_only_its_cause(void **state)
{
    (void)state;
    assert_mistakes(HEAD "```\n", "t.yaml:5:1: this is a Markdown code fence; remove the line\n");
    assert_accepted(HEAD "about: \"a\\u00A0b\" # a\u00A0comment\n");
    assert_accepted(HEAD "about: |\n  ```\n  code\n  ```\n");
}

static void test_limit_that_no_case_can_exceed_is_refused(void **state)
{
    (void)state;
#define TOO_LONG(limit, in_case)                                                                  \
    "a limit of " limit " cannot be exceeded" in_case                                             \
    ", because the run lasts at most 2m40s (`until: 10s` and the wait for open requests); lower " \
    "it, or raise `until`\n"
#define TEN "version: 2\nscenario: t\nmembers: 3\nuntil: 10s\n"
#define FAULT(length)                                               \
    TEN "timeline: [{at: 1s, crash: n1, for: " length ", as: f}]\n" \
        "expect: [{during: f, time-without-leader: 3s}]\n"
    assert_mistakes(TEN "expect: [{at: end, time-without-leader: 500m}]\n",
                    "t.yaml:5:41: " TOO_LONG("8h20m0s", ""));
    assert_accepted(TEN "expect: [{at: end, time-without-leader: 20s, latency: {max: 20s}}]\n");
    assert_mistakes(TEN "expect: [{at: end, latency: {max: 5m}}]\n",
                    "t.yaml:5:35: " TOO_LONG("5m0s", ""));
    assert_mistakes(TEN "timeline: [{ctl: get a, expect: {took: <= 5m}}]\n",
                    "t.yaml:5:40: " TOO_LONG("5m0s", ""));
    assert_mistakes(FAULT("2s"), "t.yaml:6:43: a limit of 3s cannot be exceeded, because its "
                                 "interval lasts at most 2s; lower it, or widen `during`\n");
    assert_accepted(TEN "timeline: [{ctl: get a, expect: {took: <= 10s}}]\n");
    assert_mistakes(TEN "timeline: [{ctl: get a, expect: {took: '<= ${most}'}}]\n"
                        "vary: {net: {wan: {most: 1s}, lan: {most: 500m}}}\n",
                    "t.yaml:5:40: " TOO_LONG("8h20m0s", " in the case lan"));
    assert_accepted(FAULT("'${down}'") "vary: {down: [2s, 5s]}\n");
}

static void test_the_nearest_keys_of_a_long_list_come_first(void **state)
{
    (void)state;
    struct parsed p = parse(HEAD "expect: [{at: end, db-used: 1}]\n");
    assert_non_null(strstr(
        buf_cstr(&p.mistakes),
        "unknown key \"db-used\"; nearest: database-used-bytes; also known here: during, at, "));
    parsed_free(&p);
}

static void test_a_negated_leader_gets_a_step_as_advice(void **state)
{
    (void)state;
    assert_mistakes(HEAD "expect:\n"
                         "  - {leader: '!= n1'}\n"
                         "  - {leader: not n2}\n"
                         "  - {leader: not none}\n",
                    "t.yaml:6:14: to expect that another member leads, add the step {when: 'leader "
                    "!= none and leader != n1', within: 10s} after the fault\n"
                    "t.yaml:7:14: to expect that another member leads, add the step {when: 'leader "
                    "!= none and leader != n2', within: 10s} after the fault\n"
                    "t.yaml:8:14: to expect that some member leads, add the step {when: 'leader != "
                    "none', within: 10s} after the fault\n");
}

static void test_missing_keys_are_reported_with_their_meaning(void **state)
{
    (void)state;
    assert_mistakes("about: x\n",
                    "t.yaml:1:1: `version: 2` is missing\n"
                    "t.yaml:1:1: `scenario` is missing: the scenario's name\n"
                    "t.yaml:1:1: `members` is missing: a list of names, or a map\n"
                    "t.yaml:1:1: `until` is missing: the time at which the timeline ends\n");
    assert_mistakes(HEAD "timeline:\n  - {when: leader == none}\n",
                    "t.yaml:6:12: `when` needs `within`: how long may it take (`within: 5s`)?\n");
}

static void test_until_is_required_for_an_empty_timeline_but_not_for_a_rejected_step(void **state)
{
    (void)state;
    assert_mistakes("version: 2\nscenario: t\nmembers: 4\ntimeline: []\n",
                    "t.yaml:1:1: `until` is missing: the time at which the timeline ends\n");
    assert_mistakes("version: 2\nscenario: t\nmembers: 4\ntimeline: [{relay: n1}]\n",
                    "t.yaml:4:20: `relay` needs an odd number of `members`: two quorums of 4 "
                    "voters always share more than one\n");
}

static void test_unsupported_yaml_is_refused(void **state)
{
    (void)state;
    assert_mistakes(
        "a: 1\na: 2\n",
        "t.yaml:1:1: unknown key \"a\"; known here: version, scenario, on, about, answer, "
        "symptoms, members, flags, optional-flags, configuration, dns, pods, leader, boot, gc, "
        "probe, timeline, until, control, runbook, hosts, localhost, outcome, known-stalls, "
        "settle, audit, expect, reaches, sweep, vary, load, apps, nemesis, swarm, avoid, budget, "
        "discovery, tls, "
        "from, needs, data, checkpoint, weight, rounds, machines, spares, sites, round-trip, "
        "learners\n"
        "t.yaml:1:1: `version: 2` is missing\n"
        "t.yaml:1:1: `scenario` is missing: the scenario's name\n"
        "t.yaml:1:1: `members` is missing: a list of names, or a map\n"
        "t.yaml:1:1: `until` is missing: the time at which the timeline "
        "ends\n"
        "t.yaml:2:1: key \"a\" is given twice\n");
    assert_mistakes(HEAD "about: !!str text\n", "t.yaml:5:8: YAML tags are not supported; "
                                                "write the value alone\n");
    assert_mistakes(HEAD "about: *x\n", "t.yaml:5:8: no value above is marked with &x\n"
                                        "t.yaml:5:8: `about` is text, not nothing\n");
    assert_mistakes("", "t.yaml:1:1: the file is empty; a scenario is a map of keys\n");
    assert_mistakes("[1, 2\n", "t.yaml:2:1: not YAML: did not find expected ',' or ']' (while "
                               "parsing a flow sequence)\n");
}

static void test_deep_nesting_and_long_files_are_refused(void **state)
{
    char deep[200];
    (void)state;
    memset(deep, '[', sizeof(deep) - 1);
    deep[sizeof(deep) - 1] = '\0';
    assert_mistakes(deep, "t.yaml:1:33: nested deeper than 32 levels\n");
    char *longer = malloc(SCENARIO_BYTES_MAX + 2);
    assert_non_null(longer);
    memset(longer, '#', SCENARIO_BYTES_MAX + 1);
    longer[SCENARIO_BYTES_MAX + 1] = '\0';
    assert_mistakes(longer, "t.yaml:1:1: longer than 1 MiB\n");
    free(longer);
}

static void test_a_label_is_known_only_below_its_step(void **state)
{
    (void)state;
    assert_mistakes(HEAD "timeline:\n"
                         "  - {at: 1s, stop: n1, as: stopped}\n"
                         "  - {after: stoped + 1s, start: n1}\n"
                         "  - {after: later, stop: n2}\n"
                         "  - {after: stopped.end, stop: n2, as: later}\n",
                    "t.yaml:7:13: unknown label \"stoped\"; did you mean \"stopped\"?\n"
                    "t.yaml:8:13: unknown label \"later\"; known here: stopped\n"
                    "t.yaml:9:13: \"stopped\" has no end: its step has no `for`\n");
}

static void test_a_predicate_is_checked_with_its_column(void **state)
{
    (void)state;
    assert_mistakes(HEAD "timeline:\n"
                         "  - {when: leader == n4, within: 1s}\n"
                         "  - {when: leader = n1, within: 1s}\n"
                         "  - {when: role(n1) == n2, within: 1s}\n"
                         "  - {when: term(n1) > , within: 1s}\n"
                         "  - {when: leader < n1, within: 1s}\n"
                         "  - {when: leader, within: 1s}\n"
                         "  - {when: stable(2) and leader == n1, within: 1s}\n",
                    "t.yaml:6:22: unknown member \"n4\"; known here: n1, n2, n3\n"
                    "t.yaml:7:19: did you mean \"==\"?\n"
                    "t.yaml:8:23: a role cannot be compared with a member\n"
                    "t.yaml:9:22: the condition ends too early: a name or a number is missing\n"
                    "t.yaml:10:20: members and roles can only be compared with == or !=\n"
                    "t.yaml:11:12: a comparison is missing after this, for instance \"== none\"\n"
                    "t.yaml:12:19: \"2\" needs a unit, for instance 2s or 2ms\n");
}

static void test_contradictory_keys_of_a_step_are_refused(void **state)
{
    (void)state;
    assert_mistakes(
        HEAD "timeline:\n"
             "  - {at: 1s, stop: n1, start: n2}\n"
             "  - {at: 1s, within: 5s, stop: n1}\n"
             "  - {at: 1s, stop: n1, via: n2}\n"
             "  - {at: 1s, stop: n1, expect: ok}\n"
             "  - {at: 20s, stop: n1}\n"
             "  - {}\n"
             "  - {at: 2s, ctl: put x 1, expect: {took: 5s, outcome: maybe}}\n",
        "t.yaml:6:31: step has both `stop` and `start`; a step can have only one action\n"
        "t.yaml:7:22: `within` belongs to `when`; for what a step should take there "
        "is `expect: {took: ..}`\n"
        "t.yaml:8:29: `via` belongs to `ctl`\n"
        "t.yaml:9:32: `expect` belongs to `ctl`, `transfer`, `compact`, `start` or "
        "`exit`; expectations about an interval go "
        "under the scenario's own `expect`\n"
        "t.yaml:10:10: this step is never reached, because the timeline ends earlier (`until`)\n"
        "t.yaml:11:5: this step has neither a trigger nor an action\n"
        "t.yaml:12:43: `took` must be a range, for instance 4.9s..5.1s or \"<= 5s\", because no "
        "time is met exactly\n"
        "t.yaml:12:56: unknown outcome \"maybe\"; known here: ok, refused, unknown\n");
}

static void test_a_compaction_takes_a_revision(void **state)
{
    (void)state;
    assert_mistakes(HEAD "timeline:\n"
                         "  - {at: 1s, compact: newest}\n"
                         "  - {at: 2s, compact: newest - 10, expect: ok}\n"
                         "  - {at: 3s, compact: 40}\n"
                         "  - {at: 4s, compact: newest + 1}\n"
                         "  - {at: 5s, compact: newest - }\n"
                         "  - {at: 6s, compact: -3}\n",
                    "t.yaml:9:23: `compact` takes a revision, `newest`, or how far behind it, for "
                    "instance `newest - 100`; not \"newest + 1\"\n"
                    "t.yaml:10:23: `compact` takes a revision, `newest`, or how far behind it, for "
                    "instance `newest - 100`; not \"newest -\"\n"
                    "t.yaml:11:23: `compact` takes a revision, `newest`, or how far behind it, for "
                    "instance `newest - 100`; not \"-3\"\n");
}

static void test_references_are_checked(void **state)
{
    (void)state;
    assert_mistakes(HEAD "timeline:\n"
                         "  - {at: 1s, ctl: \"member remove ${n4.id}\"}\n"
                         "  - {at: 1s, ctl: \"member remove ${n1.idd}\"}\n"
                         "  - {at: 1s, ctl: \"put 'x\"}\n",
                    "t.yaml:6:36: unknown member \"n4\"; known here: n1, n2, n3\n"
                    "t.yaml:7:39: unknown property \"idd\"; did you mean \"id\"?\n"
                    "t.yaml:8:24: this quote is not closed\n");
}

static void test_two_members_at_one_address_are_refused(void **state)
{
    (void)state;
    assert_mistakes("version: 2\nscenario: t\nuntil: 1s\n"
                    "members: {a: {peer: 10.0.0.2:2380}, b: , c: {peer: nowhere}}\n",
                    "t.yaml:4:37: \"b\" and \"a\" would both be at 10.0.0.2\n"
                    "t.yaml:4:52: `peer` is an address and a port, for instance 10.0.0.1:2380, "
                    "not \"nowhere\"\n");
}

static void test_an_ipv6_address_has_one_spelling(void **state)
{
    (void)state;
    assert_mistakes("version: 2\nscenario: t\nuntil: 1s\nmembers:\n  a: {peer: '[fd00::1]:2380'}\n"
                    "  b: {peer: '[FD00:0::01]:2380'}\n  c: {peer: '[fd00::1::2]:2380'}\n",
                    "t.yaml:6:13: write this IPv6 address in its shortest form, [fd00::1]\n"
                    "t.yaml:7:13: `peer` is an address and a port, for instance [fd00::1]:2380, "
                    "not \"[fd00::1::2]:2380\"\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_mistakes_of_a_file_are_reported_together),
        cmocka_unit_test(test_variable_that_nothing_uses_is_refused),
        cmocka_unit_test(test_pasted_text_gets_only_its_cause),
        cmocka_unit_test(test_limit_that_no_case_can_exceed_is_refused),
        cmocka_unit_test(test_limit_as_long_as_the_interval_is_refused),
        cmocka_unit_test(test_the_nearest_keys_of_a_long_list_come_first),
        cmocka_unit_test(test_a_negated_leader_gets_a_step_as_advice),
        cmocka_unit_test(test_missing_keys_are_reported_with_their_meaning),
        cmocka_unit_test(test_until_is_required_for_an_empty_timeline_but_not_for_a_rejected_step),
        cmocka_unit_test(test_unsupported_yaml_is_refused),
        cmocka_unit_test(test_deep_nesting_and_long_files_are_refused),
        cmocka_unit_test(test_a_label_is_known_only_below_its_step),
        cmocka_unit_test(test_a_predicate_is_checked_with_its_column),
        cmocka_unit_test(test_contradictory_keys_of_a_step_are_refused),
        cmocka_unit_test(test_a_compaction_takes_a_revision),
        cmocka_unit_test(test_references_are_checked),
        cmocka_unit_test(test_two_members_at_one_address_are_refused),
        cmocka_unit_test(test_an_ipv6_address_has_one_spelling),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
