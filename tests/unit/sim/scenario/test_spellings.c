/* Other spellings mean the usual one, text stays text, and advice can be pasted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "parse.h"

#define STEP(keys)   "timeline: [{at: 1s, " keys "}]\n"
#define EXPECT(keys) "load: {}\nexpect: [{" keys "}]\n"
/* A command after one with the label `g`, and one whose label is a hexadecimal number. */
#define LATER(keys) \
    "timeline: [{ctl: lease grant 9, as: g}, {ctl: lease grant 9, as: a}, {" keys "}]\n"
#define CTL(line) LATER("ctl: \"" line "\"")

static struct parsed parse_valid(const char *body)
{
    char text[1024];
    fmt(text, sizeof(text), HEAD "%s", body);
    struct parsed p = parse(text);
    if (p.s == NULL) {
        fail_msg("%s%s", body, buf_cstr(&p.mistakes));
    }
    return p;
}

/* Returns the file as `record` writes it. */
static const char *written(struct parsed *p)
{
    struct buf out = {.mem = mem_pool_mem(p->pool)};
    scenario_write(p->s, NULL, &out);
    return buf_cstr(&out);
}

static void test_optional_tls_stays_optional_in_a_written_file(void **state)
{
    (void)state;
    struct parsed p = parse_valid("tls: where-possible\ntimeline: [{ctl: put a 1}]\n");
    assert_non_null(strstr(written(&p), "\ntls: where-possible\n"));
    parsed_free(&p);
}

static void test_other_spellings_mean_the_usual_one(void **state)
{
    static const char *const cases[][2] = {
        {CTL("member remove n3"), CTL("member remove ${n3.id}")},
        {CTL("member promote ${n3}"), CTL("member promote ${n3.id}")},
        {CTL("-w json move-leader follower"), CTL("-w json move-leader ${follower.id}")},
        {CTL("member add n4 --learner"), CTL("member add n4 --learner --peer-urls=${n4.peer}")},
        {CTL("member add n4 --peer-urls n4"), CTL("member add n4 --peer-urls ${n4.peer}")},
        {"spares: [s]\n" CTL("member add s"),
         "spares: [s]\n" CTL("member add s --peer-urls=${s.peer}")},
        {CTL("get n1 --endpoints=n2,10.0.0.3:2379"),
         CTL("get n1 --endpoints=${n2.client},10.0.0.3:2379")},
        {CTL("get k --endpoints leader,n2"), LATER("ctl: get k, via: [leader, n2]")},
        {CTL("put g g --lease g"), CTL("put g g --lease ${g.lease}")},
        {CTL("put k v --lease=${g}"), CTL("put k v --lease=${g.lease}")},
        {CTL("lease keep-alive $a --once"), CTL("lease keep-alive ${a.lease} --once")},
        {CTL("get g --rev=a"), CTL("get g --rev=${a.revision}")},
        {CTL("compaction g"), CTL("compaction ${g.revision}")},
        {CTL("snapshot restore b --initial-cluster n1,n2"),
         CTL("snapshot restore b --initial-cluster n1=${n1.peer},n2=${n2.peer}")},
        {LATER("ctl: [lease, revoke, g], host: n1"),
         LATER("ctl: \"lease revoke ${g.lease}\", host: n1")},
        {LATER("ctl: member remove n3, expect: {error: unhealthy}"),
         LATER("ctl: \"member remove ${n3.id}\", expect: {error: unhealthy}")},
        {LATER("ctl: member remove n3, expect: {outcome: refused}"),
         LATER("ctl: \"member remove ${n3.id}\", expect: {outcome: refused}")},
        {LATER("ctl: lease revoke g, expect: {error: lease}"),
         LATER("ctl: \"lease revoke ${g.lease}\", expect: {error: lease}")},
        {CTL("etcdctl put a b"), CTL("put a b")},
        {STEP("etcdctl: get k, endpoint: n1"), STEP("ctl: get k, via: n1")},
        {STEP("remove-member: n3"), STEP("ctl: member remove n3")},
        {STEP("defrag: leader"), STEP("ctl: defrag, via: leader")},
        {STEP("kill: n1, duration: 2s, name: k"), STEP("crash: n1, for: 2s, as: k")},
        {STEP("crash: {members: [n1, n2], for: 2s}"), STEP("crash: [n1, n2], for: 2s")},
        {STEP("stop: 'n1, n2', down: 2s"), STEP("stop: [n1, n2], for: 2s")},
        {STEP("freeze: n1, until: 3500ms"), STEP("pause: n1, for: 2500ms")},
        {STEP("isolate: n1"), STEP("partition: {isolate: n1}")},
        {STEP("partition: leader"), STEP("partition: {isolate: leader}")},
        {STEP("link: n1 -> n2, latency: 1s, bandwidth: 1Mbit"),
         STEP("link: n1 -> n2, delay: 1s, rate: 1Mbit/s")},
        {STEP("disk: n1, latency: 1s"), STEP("disk: {member: n1, slow: 1s}")},
        {STEP("disk: n1, ignore-fsync: true"), STEP("disk: {member: n1, lie: true}")},
        {STEP("wipe: n1"), STEP("disk: {member: n1, wipe: true}")},
        {STEP("clock: {members: n1, skew: 1s, for: 2s}"),
         STEP("clock: {member: n1, offset: 1s}, for: 2s")},
        {STEP("restart: n1, for: 2s"), STEP("restart: {member: n1, down: 2s}")},
        {STEP("rolling-restart: true, pause: 2s"),
         STEP("rolling-restart: {member: all, pause: 2s}")},
        {STEP("start: n1, dir: empty"), STEP("start: {member: n1, dir: empty}")},
        {LATER("at: g + 1s, heal: all"), LATER("after: g + 1s, heal: ")},
        {LATER("sleep: 2s"), LATER("after: 2s")},
        {"steps: [{crash: n1}]\ndescription: d\n", "timeline: [{crash: n1}]\nabout: d\n"},
        {"workload: {rate: 5, value-size: 9B, mix: {read: 80%, write: 20%}}\n",
         "load: {rate: 5/s, values: 9B, mix: {get: 80, put: 20}}\n"},
        {"flags: [--pre-vote, --snapshot-count=5]\n",
         "flags: {pre-vote: true, snapshot-count: 5}\n"},
        {"flags: {ETCD_PRE_VOTE: true}\nsnapshot-count: 5\n",
         "flags: {pre-vote: true, snapshot-count: 5}\n"},
        {"load: {}\nexpect: {availability: 100%, leader-changes: 0}\n",
         EXPECT("served: 100%, elections: 0, at: end")},
        {EXPECT("at: end, p99: <= 1s"), EXPECT("at: end, latency: {p99: <= 1s}")},
        {"load: {at: 2s, duration: 3s}\n", "load: {from: 2s, until: 5s}\n"},
        {EXPECT("reads: ok, writes: fail, after: 2s"),
         EXPECT("linearizable-reads: must, writes: cannot, during: 2s .. end")},
        {EXPECT("errors: < 0.5%"), EXPECT("served: '> 99.50%'")},
        {EXPECT("failed: 0"), EXPECT("served: 100%")},
        {EXPECT("lost-writes: 0, consistent: true"), EXPECT("lost: 0")},
        {EXPECT("verdict: pass, linearizable: true"), "load: {}\n"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct parsed other = parse_valid(cases[i][0]);
        struct parsed usual = parse_valid(cases[i][1]);
        assert_string_equal(written(&other), written(&usual));
        parsed_free(&other);
        parsed_free(&usual);
    }
}

static void test_words_that_only_look_like_names_stay_text(void **state)
{
    static const char *const cases[][2] = {
        {"put n1 leader", "ok"},
        {"put g $g", "ok"},
        {"get n1 n2", "ok"},
        {"user add n1", "ok"},
        {"lease revoke a", "ok"},
        {"put k v --lease=a", "ok"},
        {"put -- --lease=g v", "ok"},
        {"member remove n3", "{error: bad member ID}"},
        {"member remove n3", "{exit: 128}"},
        {"lease revoke g", "{error: [other, invalid syntax]}"},
        {"member add n4", "{error: peer urls not provided}"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        char body[256];
        fmt(body, sizeof(body), LATER("ctl: %s, expect: %s"), cases[i][0], cases[i][1]);
        struct parsed p = parse_valid(body);
        assert_string_equal(p.s->steps[2].action.ctl.text, cases[i][0]);
        parsed_free(&p);
    }
}

static void test_every_stands_for_a_step_at_each_time(void **state)
{
    static const struct {
        const char *keys;
        size_t count;
        int64_t first_s;
    } cases[] = {{"at: 1s, times: 3", 3, 1},
                 {"count: 2", 2, 2},
                 {"repeat: 4", 4, 2},
                 {"at: 2s", 4, 2},
                 {"at: 0s, until: 5s", 3, 0}};
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        char body[256];
        fmt(body, sizeof(body),
            "timeline: [{every: 2s, %s, pause: n1, for: 1s, as: p}]\n"
            "expect: [{during: p, writes: may}]\n",
            cases[i].keys);
        struct parsed p = parse_valid(body);
        assert_int_equal(p.s->step_count, cases[i].count);
        assert_int_equal(p.s->interval_count, cases[i].count);
        for (size_t k = 0; k < cases[i].count; k++) {
            assert_int_equal(p.s->steps[k].trigger.kind, TRIGGER_AT);
            assert_int_equal(p.s->steps[k].trigger.point.offset_ns,
                             (cases[i].first_s + 2 * (int64_t)k) * SEC_NS);
        }
        parsed_free(&p);
    }
}

static void test_time_alone_is_a_limit_and_sizes_have_units(void **state)
{
    struct parsed p = parse_valid(EXPECT("time-without-leader: 3s, db-size: < 2KiB"));
    const struct figure_expect *e = p.s->ends[0].figures.items;
    (void)state;
    assert_int_equal(e[0].compare.op, COMPARE_LE);
    assert_int_equal(e[0].compare.value, 3 * SEC_NS);
    assert_int_equal(e[1].compare.op, COMPARE_LT);
    assert_int_equal(e[1].compare.value, 2048);
    parsed_free(&p);
}

static void test_two_meanings_are_refused(void **state)
{
    static const char *const cases[][2] = {
        {STEP("crash: n1, for: 1s, duration: 2s"), "`duration` means `for`, which is given too"},
        {STEP("disk: {member: n1, slow: 1s}, slow: 2s"), "\"slow\" is given twice"},
        {STEP("ctl: get k --endpoints=leader, via: n1"), "keep one"},
        {CTL("put k ${g}"), "`${g}` needs a property here"},
        {CTL("put k v --lease=${h}"), "`${h}` names nothing"},
        {LATER("ctl: lease revoke a, expect: error"), "write $a"},
        {STEP("ctl: get k --endpoints=n9, expect: timeout"), "neither a member nor an address"},
        {STEP("ctl: gett k, expect: error"), "quoratectl refuses this line"},
        {STEP("ctl: get k --endpoints=n1,n2"), "a value with a comma needs quotes"},
        {"timeline: [{crash: n1}, {heal: all}]\n", "not the fault of line 5"},
        {STEP("crash: n1, every: 1s..2s, times: 2"), "`every` is one duration"},
        {STEP("crash: n1, every: 1s, times: 2, until: 5s"), "either one `times` or `until`"},
        {STEP("crash: n1, every: 5s, times: 3"), "never reached"},
        {STEP("crash: n1, every: 1ms"), "at most 1000 times"},
        {STEP("crash: n1, until: 1s"), "ends before it begins"},
        {"load: {mix: {put: 50%, get: 1}}\n", "a share of `mix`"},
        {"load: {from: 2s, until: 1s}\n", "ends before it begins"},
        {"load: {for: 2s, until: 3s}\n", "keep one"},
        {"load: {hold: lock, until: 3s}\n", "runs for the whole timeline"},
        {"load: {name: a}\n" STEP("pause: a"), "write isolate: a"},
        {STEP("restart: all, expect: error"), "about one member"},
        {EXPECT("errors: < 5"), "unknown key"},
        {EXPECT("verdict: unmet"), "only with verdict: pass"},
        {"audit: none\n" EXPECT("consistent: true"), "turn this check off"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        char text[512];
        fmt(text, sizeof(text), HEAD "%s", cases[i][0]);
        struct parsed p = parse(text);
        if (strstr(buf_cstr(&p.mistakes), cases[i][1]) == NULL) {
            fail_msg("%s%s", cases[i][0], buf_cstr(&p.mistakes));
        }
        parsed_free(&p);
    }
}

static void test_advice_can_be_pasted(void **state)
{
    /* The text before a wrong key, the key, and the text after it. */
    static const char *const cases[][3] = {
        {"sites: {a: n1, b: [n2, n3]}\n", "latency", "\n"},
        {"", "app", "\n"},
        {"timeline: [{", "reboot", "}]"},
        {"timeline: [{pause: n1, ", "until", "}]"},
        {"timeline: [{pause: n1, ", "wait", "}]"},
        {"timeline: [{ctl: get k, ", "times", "}]"},
        {"timeline: [{rolling-restart: all, ", "interval", "}]"},
        {"timeline: [{", "resume", "}]"},
        {"timeline: [{link: n1 -> n2, ", "jitter", "}]"},
        {"timeline: [{", "firewall", "}]"},
        {"timeline: [{", "mtu", "}]"},
        {"timeline: [{", "slow-disk", "}]"},
        {"tls: true\ntimeline: [{", "certificate", "}]"},
        {"timeline: [{", "corrupt", "}]"},
        {"timeline: [{", "put", "}]"},
        {"timeline: [{ctl: defrag, ", "on", "}]"},
        {"timeline: [{", "add-member", "}]"},
        {"timeline: [{", "remove", "}]"},
        {"timeline: [{disk: {member: n1, ", "fsync", "}}]"},
        {"timeline: [{disk: {member: n1, ", "read-only", "}}]"},
        {"load: {", "lock", "}"},
        {"load: {", "serializable", "}"},
        {"expect: [{at: end, ", "downtime", "}]"},
        {"expect: [{at: end, ", "errors", "}]"},
        {"expect: [{at: end, ", "members", "}]"},
        {"timeline: [{", "clock-skew", "}]"},
        {"timeline: [{ctl: get k, expect: {", "value", "}}]"},
        {"timeline: [{ctl: get k, expect: {", "ok", "}}]"},
        {"load: {mix: {", "range", "}}"},
        {"expect: [{at: end, ", "data-loss", "}]"},
        {"expect: [{at: end, ", "term", "}]"},
        {"expect: [{at: end, ", "leases-expired", "}]"},
        {"expect: [{at: end, ", "longest-read-outage", "}]"},
        {"expect: [{at: end, ", "metrics", "}]"},
        {"expect: [{at: end, ", "outcome", "}]"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        char text[512];
        fmt(text, sizeof(text), "version: 2\nscenario: t\nmembers: 3\nuntil: 60s\n%s%s: 1s%s",
            cases[i][0], cases[i][1], cases[i][2]);
        struct parsed wrong = parse(text);
        const char *message = strstr(buf_cstr(&wrong.mistakes), "unknown key");
        assert_non_null(message);
        const char *advice = strstr(message, " write ");
        assert_non_null(advice);
        advice += strlen(" write ");
        fmt(text, sizeof(text), "version: 2\nscenario: t\nmembers: 3\nuntil: 60s\n%s%.*s%s",
            cases[i][0], (int)strcspn(advice, "\n"), advice, cases[i][2]);
        struct parsed pasted = parse(text);
        assert_string_equal(buf_cstr(&pasted.mistakes), "");
        parsed_free(&wrong);
        parsed_free(&pasted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_optional_tls_stays_optional_in_a_written_file),
        cmocka_unit_test(test_other_spellings_mean_the_usual_one),
        cmocka_unit_test(test_words_that_only_look_like_names_stay_text),
        cmocka_unit_test(test_every_stands_for_a_step_at_each_time),
        cmocka_unit_test(test_time_alone_is_a_limit_and_sizes_have_units),
        cmocka_unit_test(test_two_meanings_are_refused),
        cmocka_unit_test(test_advice_can_be_pasted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
