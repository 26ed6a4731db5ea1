/* A run can be written as a scenario file. The file plays the same run, and removing one of its
 * steps does not change the others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "host/host.h"
#include "run.h"
#include "simulated/simulated.h"

#define HEAD "version: 2\nscenario: t\nuntil: 12s\n"

struct fixture {
    struct mem_pool *pool;
    struct scenario *s;
    struct run *run;
    struct buf text; /* the run as a file */
};

static void play(struct fixture *f, const char *text, uint64_t seed)
{
    struct buf mistakes;
    size_t count = 0;
    struct run_options options = run_options_default(seed);
    *f = (struct fixture){.pool = mem_pool_new(1 << 26, -1)};
    buf_init(&f->text, mem_pool_mem(f->pool));
    buf_init(&mistakes, mem_pool_mem(f->pool));
    int rv = scenario_parse(slice_str(text), "t.yaml", &f->s, &mistakes, &count);
    if (rv != 0) {
        print_error("%s\n%s", text, buf_cstr(&mistakes));
    }
    assert_int_equal(rv, 0);
    f->run = run_new(f->s, &options);
    run_go(f->run);
    run_write(f->run, "test", &f->text);
}

static void teardown(struct fixture *f)
{
    run_free(f->run);
    scenario_free(f->s);
    mem_pool_free(f->pool);
}

/* Checks that all requests have the same answers in both runs. */
static void assert_same_answers(const struct run *a, const struct run *b)
{
    assert_int_equal(a->journal->ops.count, b->journal->ops.count);
    for (size_t i = 0; i < a->journal->ops.count; i++) {
        const struct op *one = &a->journal->ops.items[i];
        const struct op *two = &b->journal->ops.items[i];
        assert_string_equal(one->kind, two->kind);
        assert_true(one->call_ns == two->call_ns && one->return_ns == two->return_ns);
        assert_string_equal(one->result, two->result);
    }
}

/* Steps without a label are named after their number. A fault whose name another one has would end
 * with that one. */
static void assert_names_differ(const struct scenario *s, struct mem *mem)
{
    for (size_t i = 0; i < s->step_count; i++) {
        struct buf name;
        buf_init(&name, mem);
        scenario_step_name(s, i, &name);
        for (size_t k = 0; k < s->step_count; k++) {
            const char *label = s->steps[k].label;
            assert_true(k == i || label == NULL || strcmp(label, buf_cstr(&name)) != 0);
        }
        buf_fini(&name);
    }
}

static void test_the_file_of_a_random_run_plays_the_same(void **state)
{
    static const char text[] =
        HEAD "members: 2..5\nswarm: true\n"
             "load: {clients: 3, rate: 40/s open, values: 10B..300B, mix: {put: 3, get: 3, txn: 2, "
             "list: 1, delete: 1, watch: 1, lock: 1, lease: 1}}\n"
             "flags: {snapshot-count: 60}\n"
             "nemesis: {crash: {mean-every: 2s, aim: [vote, change, snapshot]}, "
             "power-off: {mean-every: 3s, aim: commit}, pause: {mean-every: 4s}, "
             "partition: {mean-every: 2s, aim: election}, disk: {mean-every: 2s}, "
             "link: {mean-every: 3s, loss: 20%, delay: 1ms..90ms}, membership: {mean-every: 2s}}\n";
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct fixture a;
        struct fixture b;
        struct fixture c;
        play(&a, text, seed);
        play(&b, buf_cstr(&a.text), seed);
        assert_names_differ(b.s, mem_pool_mem(b.pool));
        assert_int_equal(run_summary(a.run).verdict, run_summary(b.run).verdict);
        assert_same_answers(a.run, b.run);
        /* The second run is written as a file again. This file differs only in the names of its
         * steps, and plays the same run. */
        play(&c, buf_cstr(&b.text), seed);
        assert_same_answers(a.run, c.run);
        teardown(&c);
        teardown(&b);
        teardown(&a);
    }
}

static void test_the_file_has_the_data_with_which_members_started(void **state)
{
    static const char text[] =
        HEAD "members: [n1, n2, n3, n4]\nload: {clients: 2, rate: 40/s}\n"
             "nemesis: {membership: {mean-every: 1s, kinds: [old-start, foreign-start, add-again, "
             "replace, remove]}}\n";
    bool old = false;
    bool foreign = false;
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct fixture a;
        struct fixture b;
        play(&a, text, seed);
        play(&b, buf_cstr(&a.text), seed);
        assert_int_equal(run_summary(a.run).verdict, VERDICT_PASS);
        assert_int_equal(run_summary(b.run).verdict, VERDICT_PASS);
        assert_same_answers(a.run, b.run);
        old = old || strstr(buf_cstr(&a.text), ", dir: step-") != NULL;
        foreign = foreign || strstr(buf_cstr(&a.text), ", dir: foreign}") != NULL;
        teardown(&b);
        teardown(&a);
    }
    assert_true(old && foreign);
}

static void test_written_steps_and_expectations_are_kept(void **state)
{
    static const char text[] = HEAD
        "members: {a: , b: {peer: 10.0.1.1:2380, flags: {pre-vote: false}}, c: }\nleader: a\n"
        "flags: {election-timeout: 500}\nprobe: {put: 200ms}\n"
        "timeline:\n"
        "  - {at: 1s, ctl: 'put \"a b\" 1', expect: ok}\n"
        "  - {crash: leader, for: 1s, as: cut}\n"
        "  - {when: leader != none and stable(1s), within: 5s}\n"
        "  - repeat: {times: 2, steps: [{after: 130ms, partition: b -> c, for: 300ms, as: p}]}\n"
        "  - {link: 'a, b -> c', loss: 0.5%, as: slow}\n"
        "  - {after: slow + 500ms, heal: slow}\n"
        "expect:\n  - {during: 0s .. cut, writes: must}\n  - {at: end, voters: 3}\n";
    struct fixture a;
    struct fixture b;
    (void)state;
    play(&a, text, 1);
    play(&b, buf_cstr(&a.text), 1);
    assert_int_equal(run_summary(a.run).verdict, VERDICT_PASS);
    assert_int_equal(run_summary(b.run).verdict, VERDICT_PASS);
    assert_int_equal(b.s->step_count, a.s->step_count);
    assert_int_equal(b.s->interval_count, 1);
    assert_same_answers(a.run, b.run);
    teardown(&b);
    teardown(&a);
}

/* Which messages a fault loses depends on the name of the fault (`as`), not on its position in the
 * file. */
static void test_removing_a_fault_changes_no_other(void **state)
{
    static const char with[] =
        HEAD "from: {seed: 1}\nmembers: [n1, n2, n3]\nleader: n1\ntimeline:\n"
             "  - {at: 11s, crash: n3, as: x}\n"
             "  - {at: 1s, link: n1 -> n2, loss: 30%, as: f}\n"
             "  - {at: 2s, ctl: put a b, as: put}\n";
    static const char without[] =
        HEAD "from: {seed: 1}\nmembers: [n1, n2, n3]\nleader: n1\ntimeline:\n"
             "  - {at: 1s, link: n1 -> n2, loss: 30%, as: f}\n"
             "  - {at: 2s, ctl: put a b, as: put}\n";
    struct fixture a;
    struct fixture b;
    (void)state;
    play(&a, with, 1);
    play(&b, without, 1);
    assert_true(net_counts(world_net(simulated_world(a.run->platform)))->records_lost > 0);
    assert_true(a.run->journal->ops.items[0].return_ns == b.run->journal->ops.items[0].return_ns);
    teardown(&b);
    teardown(&a);
}

/* The file of a run has to fit later versions of the program, whose elections happen at other
 * times. */
static void test_a_fault_that_was_aimed_at_an_election_waits_for_it(void **state)
{
    static const char text[] =
        HEAD "members: [n1, n2, n3]\nleader: n1\ntimeline:\n  - {at: 3s, crash: n1, for: 9s}\n"
             "nemesis: {pause: {mean-every: 2s, for: 100ms, aim: election}}\n";
    int aimed = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct fixture f;
        play(&f, text, seed);
        aimed += strstr(buf_cstr(&f.text), ", when: election(leader), ") != NULL ? 1 : 0;
        teardown(&f);
    }
    assert_true(aimed > 0);
}

static void test_a_fault_that_was_aimed_at_an_own_snapshot_keeps_its_time(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: 1\nflags: {snapshot-count: 5}\nprobe: {put: 100ms}\n"
              "nemesis: {pause: {mean-every: 1s, for: 10ms, aim: snapshot}}\n",
         1);
    assert_non_null(strstr(buf_cstr(&f.text), "pause: "));
    assert_null(strstr(buf_cstr(&f.text), "when: "));
    teardown(&f);
}

static void test_a_step_waits_for_its_event(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD
         "members: [n1, n2, n3]\nleader: n1\ntimeline:\n"
         "  - {at: 3s, crash: n1, for: 1s}\n"
         "  - {at: 2s, when: election(leader), after: 5ms, within: 9s, pause: leader, for: 1s}\n"
         "  - {at: 2s, when: vote(n2), within: 9s, ctl: put a b}\n",
         1);
    const struct step_record *steps = f.run->journal->steps;
    const struct member_actions *n2 = &f.run->timeline->notes[1];
    const struct member_actions *n3 = &f.run->timeline->notes[2];
    int64_t elected_ns = n2->event_ns[AIM_ELECTION] > n3->event_ns[AIM_ELECTION]
                             ? n2->event_ns[AIM_ELECTION]
                             : n3->event_ns[AIM_ELECTION];
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    assert_true(steps[1].fired_ns == elected_ns + 5 * MS_NS);
    assert_true(steps[2].fired_ns > steps[0].fired_ns && steps[2].fired_ns <= elected_ns);
    teardown(&f);
}

static void test_a_step_that_makes_no_sense_is_skipped(void **state)
{
    struct fixture f;
    struct buf told;
    (void)state;
    play(&f,
         HEAD "from: {seed: 1}\nmembers: [n1, n2, n3]\nspares: [n4]\ntimeline:\n"
              "  - {at: 1s, start: n4}\n  - {at: 2s, start: n1}\n  - {at: 3s, ctl: put a b}\n"
              "  - {at: 4s, when: election(leader), within: 1s, crash: leader, as: late}\n"
              "  - {after: late, ctl: put c d}\n",
         1);
    buf_init(&told, mem_pool_mem(f.pool));
    run_tell(f.run, "test", true, &told);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    assert_non_null(strstr(buf_cstr(&told), "skipped: start n4"));
    assert_non_null(strstr(buf_cstr(&told), "skipped: start n1"));
    assert_non_null(strstr(buf_cstr(&told), "skipped: crash leader"));
    assert_non_null(strstr(buf_cstr(&told), "put c d"));
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_file_of_a_random_run_plays_the_same),
        cmocka_unit_test(test_the_file_has_the_data_with_which_members_started),
        cmocka_unit_test(test_written_steps_and_expectations_are_kept),
        cmocka_unit_test(test_removing_a_fault_changes_no_other),
        cmocka_unit_test(test_a_fault_that_was_aimed_at_an_election_waits_for_it),
        cmocka_unit_test(test_a_fault_that_was_aimed_at_an_own_snapshot_keeps_its_time),
        cmocka_unit_test(test_a_step_waits_for_its_event),
        cmocka_unit_test(test_a_step_that_makes_no_sense_is_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
