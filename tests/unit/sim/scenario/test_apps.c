/* `apps`, and the words for instances. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "parse.h"

#define APPS HEAD "apps: {job: , worker: {instances: 3, leads: '^leading'}}\n"

static void test_mistakes_say_what_to_write(void **state)
{
    static const char *const cases[][2] = {
        {HEAD "apps: [worker]", "`apps` is a map"},
        {HEAD "apps: {w: {command: ./w}}", "a scenario never names a binary"},
        {HEAD "apps: {w: {env: {LD_PRELOAD: x.so}}}", "a variable of `env` is APP_"},
        {HEAD "apps: {n2: }", "collides with a member"},
        {HEAD "apps: {w: }\nspares: [w.7]", "collides with a member"},
        {HEAD "apps: {east: }\nsites: {east: [n1, n2, n3]}", "collides with a site"},
        {HEAD "apps: {app: }\nload: {name: app}", "collides with a client group"},
        {HEAD "apps: {load-1: }\nload: {rate: 1/s}", "collides with a client group"},
        {HEAD "apps: {leader: }", "collides with a reserved word"},
        {HEAD "apps: {w.x: }", "not a valid name"},
        {HEAD "apps: {a: {instances: 60}, b: {instances: 5}}", "at most 64 instances"},
        {HEAD "apps: {w: {running: 2}}", "more than `instances`"},
        {HEAD "apps: {w: {yields: x}}", "`yields` needs `leads`"},
        {HEAD "apps: {w: {ready: '(x'}}", "as for `grep -E`"},
        {HEAD "apps: {w: {ready: 'x\\'}}", "as for `grep -E`"},
        {HEAD "apps: {w: {ready: 'port \\d+'}}", "write [0-9]"},
        {HEAD "apps: {w: {ready: '((a{99}){99}){99}'}}", "it has too many repetitions"},
        {HEAD "apps: {w: {endpoints: leader}}", "`endpoints` is `all`"},
        {HEAD "apps: {w: {endpoints: {2: n1}}}", "number of an instance"},
        {HEAD "apps: {w: {tool: etcdutl}}", "unknown `tool`"},
        {HEAD "apps: {w: {tool: etcdctl, commands: [put, defrag]}}", "compaction"},
        {HEAD "apps: {w: {tool: etcdctl, commands: []}}", "`commands` is empty"},
        {HEAD "apps: {w: {tool: gateway, commands: put}}", "`commands` needs `tool: etcdctl`"},
        {HEAD "apps: {w: {tool: etcdctl, user: ann}}", "`user` is NAME:PASSWORD"},
        {HEAD "apps: {w: {tool: gateway, user: 'a:b'}}", "`user` needs `tool: etcdctl`"},
        {HEAD "apps: {w: {tool: gateway, options: leasing}}", "`options` needs `tool: grpc-proxy`"},
        {HEAD "apps: {w: {tool: etcdctl, exit: any}}", "not for a `tool`"},
        {HEAD "apps: {p: {tool: gateway, endpoints: p}}", "`endpoints` is `all`"},
        {HEAD "apps: {w: {tool: etcdctl}}\nload: {endpoints: w}", "`endpoints` is `all`"},
        {APPS "sites: {a: [n1, worker], b: [n2, n3, worker.2]}", "is in site \"a\" already"},
        {APPS "sites: {a: [n1, n2, n3, worker.leader]}", "not by their roles"},
        {APPS "timeline: [{crash: worker.4}]", "a number up to 3"},
        {APPS "timeline: [{crash: job.leader}]", "give the application `leads`"},
        {APPS "timeline: [{disk: {member: worker.1, clone: n1}}]", "`clone` is for members"},
        {APPS "timeline: [{partition: {ring: [worker.1, all]}}]", "either members or instances"},
        {APPS "timeline: [{partition: {ring: machines}}]", "clients reach all of them"},
        {APPS "timeline: [{partition: {bridge: members}}]", "`members` names machines"},
        {APPS "timeline: [{crash: other-members}]", "name members here, or write `all`"},
        {APPS "timeline: [{partition: n1 -> other-member}]", "can have \"other-members\""},
        {APPS "timeline: [{partition: {isolate: other-members}}]", "need another end"},
        {APPS "timeline: [{partition: other-members -> other-machines}]", "need another end"},
        {APPS "timeline: [{partition: clients <-> clients}]", "`clients` is one end"},
        {APPS "timeline: [{partition: n1 -> machines, keep: clients}]", "contradicts"},
        {APPS "timeline: [{link: clients -> n1, clients: true}]", "remove `clients: true`"},
        {APPS "timeline: [{link: n1 -> machines, messages: all, loss: 1%}]", "between members"},
        {APPS "timeline: [{ctl: get a, via: worker}]", "only members are allowed"},
        {APPS "timeline: [{start: {member: job, dir: empty}}]", "starts without options"},
        {APPS "timeline: [{rolling-restart: [n1, job]}]", "not of both"},
        {APPS "timeline: [{when: leaders(n1) == 1, within: 1s}]", "an application of `apps`"},
        {APPS "timeline: [{when: term(job) == 1, within: 1s}]", "only members are allowed"},
        {APPS "timeline: [{when: worker.leader == n1, within: 1s}]", "an instance cannot be"},
        {APPS "nemesis: {crash: {mean-every: 1s, hits: n1}}", "`hits` takes `members`"},
        {APPS "expect: [{at: end, most-leaders: {job: 1}}]", "give the application `leads`"},
        {APPS "expect: [{at: end, served: {worker: 100%}}]", "not of an application"},
        {HEAD "expect: [{at: end, most-leaders: 1}]", "for the members write elections"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct parsed p = parse(cases[i][0]);
        if (strstr(buf_cstr(&p.mistakes), cases[i][1]) == NULL) {
            fail_msg("%s\ngives: %s", cases[i][0], buf_cstr(&p.mistakes));
        }
        parsed_free(&p);
    }
}

static void test_faults_of_instances_alone_have_no_effect_on_members(void **state)
{
    struct parsed p = parse(APPS "timeline:\n"
                                 "  - {pause: worker}\n"
                                 "  - {partition: {isolate: [job, worker.leader]}}\n"
                                 "  - {partition: [[job], [n1, n2]]}\n"
                                 "  - {link: worker.1 <-> all, delay: 10ms}\n"
                                 "  - {pause: [worker, n1]}\n"
                                 "  - {partition: {isolate: [job, n1]}}\n"
                                 "  - {partition: [[job, n3], [n1, n2]]}\n"
                                 "  - {link: 'worker.1, n1 -> n2', delay: 1ms}\n");
    (void)state;
    assert_string_equal(buf_cstr(&p.mistakes), "");
    for (size_t i = 0; i < p.s->step_count; i++) {
        assert_int_equal(action_effects(&p.s->steps[i].action) != 0, i >= 4);
    }
    assert_int_equal(p.s->known_delay_ns, 1000000);
    parsed_free(&p);
}

static void test_members_may_be_named_ready_and_leaders(void **state)
{
    struct parsed p = parse("version: 2\nscenario: t\nmembers: [ready, leaders]\n"
                            "timeline: [{when: leader == ready or leader == leaders, within: 1s}]");
    (void)state;
    assert_string_equal(buf_cstr(&p.mistakes), "");
    parsed_free(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_mistakes_say_what_to_write),
        cmocka_unit_test(test_faults_of_instances_alone_have_no_effect_on_members),
        cmocka_unit_test(test_members_may_be_named_ready_and_leaders),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
