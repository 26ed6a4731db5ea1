/* The keys `nemesis` and `swarm`, and a range of `members`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/duration.h"
#include "parse.h"

static void assert_mistakes(const char *text, const char *expected)
{
    struct parsed p = parse(text);
    assert_null(p.s);
    assert_string_equal(buf_cstr(&p.mistakes), expected);
    parsed_free(&p);
}

static void test_each_kind_of_fault_has_its_rate_length_and_variants(void **state)
{
    (void)state;
    struct parsed p = parse(HEAD "nemesis:\n"
                                 "  crash: {mean-every: 3s, for: 1s..2s, aim: [election, change]}\n"
                                 "  partition: {mean-every: 5s, kinds: ring}\n"
                                 "  link: {mean-every: 1s, loss: 10%, delay: 1ms..5ms}\n"
                                 "  clock: {mean-every: 1s, drift: 200ppm, jump: -3s}\n"
                                 "  cpu: {mean-every: 1s, slow: 5ms}\n"
                                 "  membership: {mean-every: 4s}\n"
                                 "  commands: {mean-every: 4s, kinds: [compact, disarm]}\n");
    assert_non_null(p.s);
    const struct nemesis_spec *crash = &p.s->nemesis[NEMESIS_CRASH];
    assert_int_equal(crash->mean_ns, 3 * SEC_NS);
    assert_int_equal(crash->duration.high, 2 * SEC_NS);
    assert_int_equal(crash->aims, 1 << AIM_ELECTION | 1 << AIM_CHANGE);
    assert_int_equal(p.s->nemesis[NEMESIS_PARTITION].variants, 1 << PARTITION_RING);
    assert_int_equal(p.s->nemesis[NEMESIS_LINK].worst.loss_ppm, 100000);
    assert_int_equal(p.s->nemesis[NEMESIS_LINK].worst.delay_max_ns, 5 * MS_NS);
    assert_int_equal(p.s->nemesis[NEMESIS_MEMBERSHIP].variants, (1 << DRAW_CHANGES) - 1);
    assert_int_equal(p.s->nemesis[NEMESIS_COMMANDS].variants, 1 << DRAW_COMPACT | 1 << DRAW_DISARM);
    assert_int_equal(p.s->nemesis[NEMESIS_DISK].mean_ns, 0);
    assert_int_equal(p.s->nemesis[NEMESIS_CLOCK].clock.drift_ppm, 200);
    assert_int_equal(p.s->nemesis[NEMESIS_CLOCK].clock.jump_ns, -3 * SEC_NS);
    assert_int_equal(p.s->nemesis[NEMESIS_CPU].cpu_slow_ns, 5 * MS_NS);
    parsed_free(&p);
}

static void test_mistakes_in_nemesis_are_reported(void **state)
{
    (void)state;
    assert_mistakes(
        HEAD "nemesis:\n"
             "  crash: {for: 1s}\n"
             "  pause: {mean-every: 1ms}\n"
             "  partition: {mean-every: 1s, kinds: [halves]}\n"
             "  link: {mean-every: 1s}\n"
             "  membership: {mean-every: 1s, for: 1s}\n"
             "  clock: {mean-every: 1s}\n",
        "t.yaml:6:10: `crash` needs `mean-every`, for instance 10s\n"
        "t.yaml:7:23: `mean-every` must be at least 10ms\n"
        "t.yaml:8:39: unknown `kinds` \"halves\"; known here: isolate, majority, one-way, bridge, "
        "ring, flapping, staggered, held, burst\n"
        "t.yaml:9:9: `link` needs the upper limit of at least one fault: loss, delay, duplicate, "
        "reorder, "
        "rate, reset, hang, reject, port, larger-than or connections\n"
        "t.yaml:10:32: unknown key \"for\"; known here: mean-every, aim, kinds\n"
        "t.yaml:11:10: `clock` needs the upper limit of at least one fault: offset, drift, jump or "
        "forward\n");
}

static void test_mistakes_in_swarm_are_reported(void **state)
{
    (void)state;
    assert_mistakes(HEAD "swarm: {everything: 1}\n",
                    "t.yaml:5:9: unknown key \"everything\"; known here: wide, medium, narrow, "
                    "calm, storm, long, recovery\n");
    assert_mistakes(HEAD "swarm: consensus\nload: {rate: 1/s}\n",
                    "t.yaml:6:7: `swarm: consensus` picks all clients and faults itself; remove "
                    "`load`, or write `swarm: true`\n");
    assert_mistakes(HEAD "swarm: {wide: 0}\n", "t.yaml:5:8: `swarm` needs the weight of at least "
                                               "one profile, for instance {narrow: 3, storm: 1}\n");
    assert_mistakes(
        HEAD "swarm: {wide: 1}\ntimeline: [{at: 1s, crash: n1}]\n",
        "t.yaml:5:8: a swarm profile replaces the clients and the length of a run; with "
        "`timeline` or `expect`, write `swarm: true`\n");
}

static void test_a_step_can_only_name_members_that_exist_with_every_seed(void **state)
{
    static const char head[] = "version: 2\nscenario: t\nuntil: 10s\n";
    char text[256];
    (void)state;
    snprintf(text, sizeof(text), "%smembers: 2..4\ntimeline: [{at: 1s, crash: n2}]\n", head);
    struct parsed p = parse(text);
    assert_non_null(p.s);
    assert_int_equal(p.s->listed_least, 2);
    assert_int_equal(p.s->listed_count, 4);
    parsed_free(&p);
    snprintf(text, sizeof(text), "%smembers: 2..4\ntimeline: [{at: 1s, crash: n3}]\n", head);
    assert_mistakes(text, "t.yaml:5:28: \"n3\" does not exist with every seed: there may be only 2 "
                          "members\n");
    snprintf(text, sizeof(text), "%smembers: 0..4\n", head);
    assert_mistakes(text, "t.yaml:4:10: `members` is a list of names, or how many there are, from "
                          "1 to 9: 3..7\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_kind_of_fault_has_its_rate_length_and_variants),
        cmocka_unit_test(test_mistakes_in_nemesis_are_reported),
        cmocka_unit_test(test_mistakes_in_swarm_are_reported),
        cmocka_unit_test(test_a_step_can_only_name_members_that_exist_with_every_seed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
