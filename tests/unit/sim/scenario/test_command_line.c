#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macros.h"
#include "parse.h"
#include "scenario/command.h"
#include "scenario/etcd_differs.h"

/* Parses a scenario in which the command follows the addition of the learner n4. */
static struct parsed parse_command(const char *command)
{
    char text[512];
    (void)snprintf(text, sizeof(text),
                   HEAD "timeline:\n"
                        "  - {ctl: 'member add n4 --learner=1 --peer-urls ${n4.peer}', as: add}\n"
                        "  - ctl: |-\n      %s\n",
                   command);
    struct parsed p = parse(text);
    assert_string_equal(buf_cstr(&p.mistakes), "");
    return p;
}

static void test_commands_are_parsed_as_etcdctl_does(void **state)
{
    static const struct {
        const char *text, *name, *subcommand, *argument, *flag, *value;
    } rows[] = {
        {"put member add", "put", "", "member", "user", ""},
        {"--user member put k v", "put", "", "k", "user", "member"},
        {"--debug member -w json list", "member", "list", "", "write-out", "json"},
        {"-wjson mem l", "member", "list", "", "write-out", "json"},
        {"get -w=json --prefix k -w fields", "get", "", "k", "write-out", "fields"},
        {"put -- --user=a v", "put", "", "--user=a", "user", ""},
        {"put 'a --user=b' \"c d\"", "put", "", "a --user=b", "user", ""},
        {"get --password --endpoints k", "get", "", "k", "endpoints", ""},
        {"get --rev ${add.revision} k", "get", "", "k", "rev", "1"},
        {"make-mirror --prefix p host", "make-mirror", "", "host", "prefix", "p"},
        {"member add --help", "", "", "", "user", ""},
        {"snapshot restore --initial-memory-map-size 9 f --name n", "snapshot", "restore", "f",
         "name", "n"},
        {"migrate --force --data-dir d", "migrate", "", "", "data-dir", "d"},
        {"downgrade enable 3.5", "downgrade", "", "enable", "user", ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct parsed p = parse_command(rows[i].text);
        const struct ctl_action *ctl = &p.s->steps[1].action.ctl;
        assert_true(ctl_action_is(ctl, rows[i].name, rows[i].subcommand));
        assert_string_equal(ctl_action_argument(ctl), rows[i].argument);
        assert_string_equal(ctl_action_value(ctl, rows[i].flag), rows[i].value);
        parsed_free(&p);
    }
}

static void test_only_the_command_and_its_flags_have_effects(void **state)
{
    static const struct {
        const char *text;
        enum tool_command tool;
        bool stays_learner;
        bool differs_on_etcd;
    } rows[] = {
        {"put promote restore", TOOL_NONE, true, false},
        {"put defrag -- --data-dir", TOOL_NONE, true, false},
        {"role add n4", TOOL_NONE, true, false},
        {"--debug member prom ${n4.id}", TOOL_NONE, false, false},
        {"member add n4 --learner --learner=false", TOOL_NONE, false, false},
        {"member add n4 --learner --auto-promote", TOOL_NONE, false, false},
        {"snapshot save restore", TOOL_NONE, true, false},
        {"-w json snapshot restore f", TOOL_RESTORE, false, false},
        {"--command-timeout 9s defrag", TOOL_NONE, true, true},
        {"--data-dir d defrag", TOOL_DEFRAG, true, true},
        {"-w json hashkv f", TOOL_HASHKV, true, false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct parsed p = parse_command(rows[i].text);
        assert_int_equal(scenario_tool_command(&p.s->steps[1].action.ctl), rows[i].tool);
        assert_int_equal(scenario_stays_learner(p.s, 3), rows[i].stays_learner);
        assert_int_equal(etcd_differences(p.s) != 0, rows[i].differs_on_etcd);
        parsed_free(&p);
    }
}

static void test_prepended_flag_changes_only_the_copy(void **state)
{
    (void)state;
    struct parsed p = parse_command("member list");
    const struct ctl_action *original = &p.s->steps[1].action.ctl;
    struct ctl_action copy = *original;
    ctl_action_prepend(&copy, "--command-timeout=1s", mem_pool_mem(p.pool));
    assert_string_equal(copy.text, "--command-timeout=1s member list");
    assert_string_equal(ctl_action_value(&copy, "command-timeout"), "1s");
    assert_string_equal(ctl_action_value(original, "command-timeout"), "");
    assert_true(ctl_actions_are_alike(&copy, original));
    assert_false(ctl_actions_are_alike(&copy, &p.s->steps[0].action.ctl));
    parsed_free(&p);
}

static void assert_same_words(const struct ctl_action *a, const struct ctl_action *b)
{
    assert_int_equal(a->word_count, b->word_count);
    for (size_t i = 0; i < a->word_count; i++) {
        assert_int_equal(a->words[i].count, b->words[i].count);
        for (size_t k = 0; k < a->words[i].count; k++) {
            assert_string_equal(a->words[i].parts[k].text, b->words[i].parts[k].text);
        }
    }
    assert_string_equal(ctl_action_value(a, "peer-urls"), ctl_action_value(b, "peer-urls"));
}

/* A recording has the text, so it must say the same as the words. */
static void test_tls_changes_only_urls_of_the_cluster(void **state)
{
    static const char *const rows[][2] = {
        {"put cfg/peer-urls http://example.test", NULL},
        {"put -- --peer-urls http://example.test", NULL},
        {"put k 'member add --peer-urls=http://example.test'", NULL},
        {"put k http://10.0.0.1:23800", NULL},
        {"snapshot restore f --initial-cluster default=http://localhost:2380", NULL},
        {"--endpoints http://a:1 member update ${n1.id} --peer-urls http://a:1,${n1.peer}",
         "--endpoints http://a:1 member update ${n1.id} --peer-urls https://a:1,${n1.peer}"},
        {"snapshot restore http://f --initial-cluster=a=http://a:1 "
         "--initial-advertise-peer-urls=http://a:1",
         "snapshot restore http://f --initial-cluster=a=https://a:1 "
         "--initial-advertise-peer-urls=https://a:1"},
        {"put '' 'http://10.0.0.1:2380 \"${n2.id}'${add.output} --endpoints=${n1.client}",
         "put \"\" \"https://10.0.0.1:2380 \\\"\\${n2.id}${add.output}\" --endpoints=${n1.client}"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct parsed p = parse_command(rows[i][0]);
        struct parsed wanted = parse_command(rows[i][1] != NULL ? rows[i][1] : rows[i][0]);
        struct scenario s = *p.s;
        scenario_set_tls(&s, TLS_MEMBERS, mem_pool_mem(p.pool));
        assert_string_equal(s.steps[1].action.ctl.text, wanted.s->steps[1].action.ctl.text);
        assert_same_words(&s.steps[1].action.ctl, &wanted.s->steps[1].action.ctl);
        parsed_free(&wanted);
        parsed_free(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_commands_are_parsed_as_etcdctl_does),
        cmocka_unit_test(test_only_the_command_and_its_flags_have_effects),
        cmocka_unit_test(test_prepended_flag_changes_only_the_copy),
        cmocka_unit_test(test_tls_changes_only_urls_of_the_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
