/* The course of the runs of `swarm: drills`. */
#include "support/played.h"

#define DRILLS HEAD "members: 1..5\nswarm: drills\nuntil: 30s\n"

static void run_seed(struct fixture *f, uint64_t seed)
{
    const struct run_options options = run_options_default(seed);
    setup(f, DRILLS, false);
    run_free(f->run);
    f->run = run_new(f->s, &options);
    go(f);
}

static bool has_command(const struct step *step, const char *words)
{
    const char *text = step->action.ctl.text;
    return step->action.kind == ACTION_CTL && text != NULL && strstr(text, words) != NULL;
}

static void test_sixteen_seeds_pass_and_have_each_kind_of_fault_and_change(void **state)
{
    static const char *const commands[] = {"member add",    "member remove", "member promote",
                                           "member update", "move-leader",   "compaction"};
    struct fixture f;
    uint64_t actions = 0;
    uint64_t succeeded = 0;
    size_t forced = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 16; seed++) {
        run_seed(&f, seed);
        const struct journal *journal = f.run->journal;
        assert_int_equal(journal->failures.count, 0);
        forced += journal->epochs.count > 1;
        for (size_t i = 0; i < f.run->s->step_count; i++) {
            size_t op = journal->steps[i].op;
            bool is_ok = op != SIZE_MAX && journal->ops.items[op].outcome == LOAD_OK;
            actions |= bit(f.run->s->steps[i].action.kind);
            for (size_t k = 0; k < COUNT(commands); k++) {
                succeeded |= is_ok && has_command(&f.run->s->steps[i], commands[k]) ? bit(k) : 0;
            }
        }
        teardown(&f);
    }
    const uint64_t faults = bit(ACTION_STOP) | bit(ACTION_CRASH) | bit(ACTION_POWER_OFF) |
                            bit(ACTION_PAUSE) | bit(ACTION_PARTITION) | bit(ACTION_LINK) |
                            bit(ACTION_DISK) | bit(ACTION_CLOCK) | bit(ACTION_CPU) |
                            bit(ACTION_TRAP);
    assert_int_equal(actions & faults, faults);
    assert_int_equal(succeeded, bit(COUNT(commands)) - 1);
    assert_in_range(forced, 0, 1);
}

/* A write could cure what keeps a read waiting. */
static void test_the_last_write_of_a_drill_waits_for_the_reads_at_all_voters(void **state)
{
    struct fixture f;
    size_t checked = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        run_seed(&f, seed);
        const struct step *steps = f.run->s->steps;
        const struct step_record *records = f.run->journal->steps;
        for (size_t i = 2; i < f.run->s->step_count; i++) {
            bool follows_reads = has_command(&steps[i - 2], "get ") &&
                                 has_command(&steps[i - 1], "get ") &&
                                 records[i - 2].fired_ns == records[i - 1].fired_ns;
            if (follows_reads && has_command(&steps[i], "put ")) {
                assert_true(records[i].fired_ns > records[i - 2].finished_ns);
                assert_true(records[i].fired_ns > records[i - 1].finished_ns);
                checked++;
            }
        }
        teardown(&f);
    }
    assert_in_range(checked, 30, 8 * 16);
}

static void test_reads_ask_for_keys_that_were_written(void **state)
{
    struct fixture f;
    size_t found = 0;
    (void)state;
    run_seed(&f, 1);
    for (size_t i = 0; i < f.run->s->step_count; i++) {
        size_t op = f.run->journal->steps[i].op;
        found += has_command(&f.run->s->steps[i], "get ") && op != SIZE_MAX &&
                 strstr(f.run->journal->ops.items[op].result, "drill-") != NULL;
    }
    assert_in_range(found, 10, 100);
    teardown(&f);
}

static void test_a_run_says_if_no_drill_fits(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, HEAD "members: 3\nswarm: drills\nuntil: 1s\n", false);
    go(&f);
    assert_non_null(strstr(run_summary(f.run).not_done, "no drill was carried out"));
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sixteen_seeds_pass_and_have_each_kind_of_fault_and_change),
        cmocka_unit_test(test_the_last_write_of_a_drill_waits_for_the_reads_at_all_voters),
        cmocka_unit_test(test_reads_ask_for_keys_that_were_written),
        cmocka_unit_test(test_a_run_says_if_no_drill_fits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
