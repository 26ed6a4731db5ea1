/* What the seeds of `swarm: consensus` draw. */
#include "support/played.h"

#define SWARM HEAD "members: 1..5\nswarm: consensus\nuntil: 6s\n"
#define SEEDS 400

/* Creates the run of a seed, which has drawn its plan but not begun. */
static void draw(struct fixture *f, const char *text, uint64_t seed)
{
    const struct run_options options = run_options_default(seed);
    setup(f, text, false);
    run_free(f->run);
    f->run = run_new(f->s, &options);
}

/* A row that is left out on purpose has its reason in consensus.c. */
static void test_each_kind_and_variant_of_fault_takes_part_or_is_known_not_to(void **state)
{
    struct fixture f;
    uint32_t drawn[NEMESIS_KINDS] = {0};
    uint64_t kinds = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        draw(&f, SWARM, seed);
        for (size_t i = 0; i < NEMESIS_KINDS; i++) {
            kinds |= f.run->s->nemesis[i].mean_ns != 0 ? bit(i) : 0;
            drawn[i] |= f.run->s->nemesis[i].variants;
        }
        teardown(&f);
    }
    assert_int_equal(kinds, (bit(NEMESIS_KINDS) - 1) & ~bit(NEMESIS_RECOVERY));
    setup(&f, SWARM, false);
    assert_int_equal(f.s->nemesis[NEMESIS_MEMBERSHIP].variants, bit(DRAW_CHANGES) - 1);
    drawn[NEMESIS_COMMANDS] ^= 1U << DRAW_AUTHENTICATION;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        assert_int_equal(drawn[i], i != NEMESIS_RECOVERY ? f.s->nemesis[i].variants : 0);
    }
    teardown(&f);
}

/* Likewise, in consensus_load.c. */
static void test_each_workload_takes_part_or_is_known_not_to(void **state)
{
    struct fixture f;
    uint64_t sent = 0;
    uint64_t held = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        draw(&f, SWARM, seed);
        for (size_t i = 0; i < f.run->s->load_count; i++) {
            sent |= scenario_workloads_of(&f.run->s->loads[i]);
            held |= bit(f.run->s->loads[i].hold);
        }
        teardown(&f);
    }
    assert_int_equal(held, bit(HOLD_KINDS) - 1);
    assert_int_equal((bit(LOAD_OPS) - 1) & ~sent,
                     workloads_with(WORK_NOT_IN_ALL | WORK_BUILT_IN_ONLY) |
                         bit(LOAD_OP_RANDOM_AUTH) | bit(LOAD_OP_RANDOM_LOGIN) |
                         bit(LOAD_OP_RANDOM_MAINTENANCE) | bit(LOAD_OP_RANDOM_RESET));
}

static void test_each_dozen_of_seeds_has_each_size_and_both_strict_settings(void **state)
{
    struct fixture f;
    (void)state;
    for (uint64_t first = 1; first < 60; first += 12) {
        uint64_t voters = 0;
        size_t learners = 0;
        size_t strict = 0;
        size_t quiet = 0;
        for (uint64_t seed = first; seed < first + 12; seed++) {
            draw(&f, SWARM, seed);
            const struct scenario *s = f.run->s;
            voters |= bit(s->listed_count);
            learners += s->members[s->listed_count].learner;
            strict += strstr(f.run->journal->drawn.flags, "--strict-reconfig-check=true") != NULL;
            quiet += s->loads[0].silent_ns > 0;
            teardown(&f);
        }
        assert_int_equal(voters, bit(6) - bit(1));
        assert_in_range(learners, 1, 11);
        assert_in_range(strict, 1, 4);
        assert_in_range(quiet, 4, 11);
    }
}

static void test_the_file_fixes_the_size_and_the_pace(void **state)
{
    struct fixture f;
    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        draw(&f,
             HEAD "members: 3..4\nswarm: consensus\nuntil: 6s\nflags: {election-timeout: 1500}\n",
             seed);
        assert_in_range(f.run->s->listed_count, 3, 4);
        assert_in_range(f.run->s->until_ns, 9 * 1500 * MS_NS, 240 * 1500 * MS_NS);
        teardown(&f);
    }
}

static void test_runs_pass_and_have_graceful_stops_and_short_and_long_faults(void **state)
{
    struct fixture f;
    int64_t shortest_ns = INT64_MAX;
    int64_t longest_ns = 0;
    size_t stops = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 16; seed++) {
        draw(&f, SWARM, seed);
        go(&f);
        assert_int_equal(f.run->journal->failures.count, 0);
        for (size_t i = 0; i < f.run->s->step_count; i++) {
            const struct step *step = &f.run->s->steps[i];
            int64_t length_ns = f.run->journal->steps[i].length_ns;
            stops += step->action.kind == ACTION_STOP;
            shortest_ns = length_ns > 0 && length_ns < shortest_ns ? length_ns : shortest_ns;
            longest_ns = length_ns > longest_ns ? length_ns : longest_ns;
        }
        teardown(&f);
    }
    assert_true(stops > 0);
    assert_true(shortest_ns < 5 * MS_NS && longest_ns > 2 * SEC_NS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_kind_and_variant_of_fault_takes_part_or_is_known_not_to),
        cmocka_unit_test(test_each_workload_takes_part_or_is_known_not_to),
        cmocka_unit_test(test_each_dozen_of_seeds_has_each_size_and_both_strict_settings),
        cmocka_unit_test(test_the_file_fixes_the_size_and_the_pace),
        cmocka_unit_test(test_runs_pass_and_have_graceful_stops_and_short_and_long_faults),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
