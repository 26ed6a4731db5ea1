/* Random faults of a run: they depend only on the seed, and are reported like steps of the
 * scenario's timeline. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "nemesis/impl.h"
#include "run.h"

#define HEAD "version: 2\nscenario: t\nprobe: {put: 100ms}\nuntil: 20s\n"

struct fixture {
    struct mem_pool *pool;
    struct scenario *s;
    struct run *run;
    struct buf told;
};

static void play(struct fixture *f, const char *text, uint64_t seed)
{
    size_t count = 0;
    struct run_options options = run_options_default(seed);
    *f = (struct fixture){.pool = mem_pool_new(1 << 24, -1)};
    buf_init(&f->told, mem_pool_mem(f->pool));
    int rv = scenario_parse(slice_str(text), "t.yaml", &f->s, &f->told, &count);
    if (rv != 0) {
        print_error("%s", buf_cstr(&f->told));
    }
    assert_int_equal(rv, 0);
    f->run = run_new(f->s, &options);
    run_go(f->run);
    run_tell(f->run, "test", true, &f->told);
    if (run_summary(f->run).verdict != VERDICT_PASS) {
        print_error("%s\n", buf_cstr(&f->told));
    }
    assert_int_equal(run_summary(f->run).verdict, VERDICT_PASS);
}

static void teardown(struct fixture *f)
{
    run_free(f->run);
    scenario_free(f->s);
    mem_pool_free(f->pool);
}

static uint64_t hash_of(const char *text, uint64_t seed)
{
    struct fixture f;
    play(&f, text, seed);
    uint64_t hash = run_summary(f.run).trace_hash;
    teardown(&f);
    return hash;
}

static void test_a_seed_draws_the_same_faults_again(void **state)
{
    static const char text[] =
        HEAD "members: 1..5\nswarm: true\n"
             "nemesis: {crash: {mean-every: 3s}, partition: {mean-every: 3s}}\n";
    (void)state;
    assert_true(hash_of(text, 1) == hash_of(text, 1));
    assert_true(hash_of(text, 1) != hash_of(text, 2));
}

static void test_drawn_faults_are_told_like_written_steps(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "members: [n1, n2, n3]\nnemesis: {crash: {mean-every: 2s, for: 1s}}\n", 1);
    assert_int_equal(f.s->step_count, 0);
    assert_true(f.run->s->step_count > 3);
    assert_non_null(strstr(buf_cstr(&f.told), "step     crash n"));
    assert_non_null(strstr(buf_cstr(&f.told), "step     start n"));
    assert_int_equal(
        f.run->journal->faults.items[0].to_ns - f.run->journal->faults.items[0].from_ns, SEC_NS);
    teardown(&f);
}

/* Returns the number of members that have taken part in the cluster. */
static size_t members_seen(const struct run *run)
{
    size_t count = 0;
    for (size_t i = 0; i < run->journal->member_count; i++) {
        count += run->timeline->members[i].published_at != 0;
    }
    return count;
}

static void test_members_are_added_started_and_removed(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nnemesis: {membership: {mean-every: 2s, kinds: replace}}\n",
         1);
    assert_true(members_seen(f.run) > 4);
    /* A replacement may be unfinished when the run ends, so there are 2 to 4 voters. */
    assert_in_range(f.run->journal->newest.voter_count, 2, 4);
    teardown(&f);
}

static void test_members_start_with_the_wrong_data(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\n"
              "nemesis: {membership: {mean-every: 2s, kinds: foreign-start}}\n",
         3);
    assert_non_null(strstr(buf_cstr(&f.told), "start n4 with the directory of another cluster"));
    assert_true(f.run->timeline->members[3].published_at != 0);
    teardown(&f);
    play(&f,
         HEAD "members: [n1, n2, n3]\nnemesis: {membership: {mean-every: 2s, kinds: old-start}}\n",
         3);
    assert_non_null(strstr(buf_cstr(&f.told), " with the directory step-"));
    teardown(&f);
}

/* Returns the number of machines whose members have had two IDs. */
static size_t machines_with_two_members(const struct run *run)
{
    size_t count = 0;
    for (size_t i = 0; i < run->journal->member_count; i++) {
        member_id_t first = 0;
        bool two = false;
        for (size_t k = 0; k < run->journal->epoch_moves.count; k++) {
            const struct epoch_move *move = &run->journal->epoch_moves.items[k];
            first = move->index == i && first == 0 ? move->member : first;
            two = two || (move->index == i && move->member != first);
        }
        count += two;
    }
    return count;
}

static void test_urls_are_added_again(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3, n4, n5]\n"
              "nemesis: {membership: {mean-every: 1s, kinds: [add-again, remove]}}\n",
         1);
    assert_non_null(strstr(buf_cstr(&f.told), "Peer URLs already exists"));
    assert_true(machines_with_two_members(f.run) > 0);
    teardown(&f);
}

/* By default a cluster accepts one learner, so a second one is refused. */
static void test_swarm_adds_learners_without_other_faults(void **state)
{
    struct fixture f;
    (void)state;
    uint64_t seed = 0;
    size_t added = 0;
    while (added == 0 && seed < 10) {
        play(&f, HEAD "members: [n1, n2, n3]\nswarm: true\n", ++seed);
        added = f.run->nemesis->learners;
        assert_int_equal(f.run->journal->newest.learner_count, added > 0 ? 1 : 0);
        teardown(&f);
    }
    assert_true(added > 0);
}

/* Returns the value of a flag that all members have; NULL: none. */
static const char *flag_of(const struct fixture *f, const char *name)
{
    return member_flag(&f->run->s->members[0], &f->run->s->flags, name);
}

static void test_swarm_draws_flags_that_the_scenario_leaves_open(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nswarm: true\nflags: {election-timeout: 700, pre-vote: true}\n"
              "nemesis: {pause: {mean-every: 5s, for: 1s}}\n",
         1);
    assert_string_equal(flag_of(&f, "election-timeout"), "700");
    assert_string_equal(flag_of(&f, "pre-vote"), "true");
    assert_null(flag_of(&f, "heartbeat-interval"));
    assert_non_null(flag_of(&f, "snapshot-count"));
    assert_int_equal(f.run->s->nemesis[NEMESIS_PAUSE].duration.low, SEC_NS);
    teardown(&f);
}

/* The nemesis draws many disk faults that lose data. The run must skip those that could lose a
 * committed entry. */
static void test_damage_stays_within_the_budget(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\n"
              "nemesis: {power-off: {mean-every: 1s, for: 100ms}, "
              "disk: {mean-every: 500ms, for: 3s, kinds: [rot, lie]}}\n",
         1);
    assert_false(f.run->timeline->beyond_budget);
    assert_non_null(strstr(buf_cstr(&f.told), ", rot"));
    assert_non_null(strstr(buf_cstr(&f.told), ", lie"));
    teardown(&f);
}

/* Returns how often the text occurs in the output of the run. */
static size_t times(struct fixture *f, const char *text)
{
    size_t count = 0;
    for (const char *at = strstr(buf_cstr(&f->told), text); at != NULL; at = strstr(at + 1, text)) {
        count++;
    }
    return count;
}

static void test_members_crash_again_and_again_or_at_a_place_in_the_code(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "members: [n1, n2, n3]\nnemesis: {crash: {mean-every: 3s, kinds: loop}}\n", 1);
    assert_true(times(&f, "step     crash n") > 10);
    teardown(&f);
    play(&f,
         HEAD "members: [n1, n2, n3]\n"
              "nemesis: {crash: {mean-every: 1s, for: 1s, kinds: [call, probe]}}\n",
         1);
    assert_true(times(&f, " at call ") > 0 && times(&f, " at raft.") > 0);
    assert_true(times(&f, "crashes at the point that a step asked for") > 3);
    teardown(&f);
}

static void test_clocks_and_processors_disturb_no_client_for_long(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\n"
              "nemesis:\n"
              "  clock: {mean-every: 1s, drift: 500ppm, offset: 1h, jump: 10s, forward: 5s}\n"
              "  cpu: {mean-every: 2s, slow: 20ms}\n",
         1);
    assert_true(times(&f, "step     clock of n") > 5 && times(&f, "step     cpu of n") > 3);
    assert_true(times(&f, ", forward ") > 0 && times(&f, ", drift ") > 0);
    teardown(&f);
}

static void test_partitions_flap_or_begin_link_by_link(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nnemesis: {partition: {mean-every: 4s, kinds: flapping}}\n",
         1);
    assert_true(times(&f, "step     partition ") > 8);
    teardown(&f);
    play(&f,
         HEAD "members: [n1, n2, n3]\nnemesis: {partition: {mean-every: 4s, kinds: staggered}}\n",
         1);
    assert_true(times(&f, "step     partition n") > 4);
    teardown(&f);
}

static void test_held_links_begin_together_and_end_apart(void **state)
{
    struct fixture f;
    (void)state;
    play(&f, HEAD "members: [n1, n2, n3]\nnemesis: {partition: {mean-every: 4s, kinds: held}}\n",
         1);
    const struct fault *faults = f.run->journal->faults.items;
    assert_true(times(&f, ", hang") > 4);
    assert_int_equal(faults[0].from_ns, faults[1].from_ns);
    assert_int_not_equal(faults[0].to_ns, faults[1].to_ns);
    teardown(&f);
}

static void test_a_leader_that_is_cut_off_gets_writes_that_it_cannot_commit(void **state)
{
    struct fixture f;
    size_t unanswered = 0;
    (void)state;
    play(&f,
         HEAD
         "members: [n1, n2, n3]\nnemesis: {partition: {mean-every: 6s, for: 3s, kinds: burst}}\n",
         1);
    for (size_t i = 0; i < f.run->journal->ops.count; i++) {
        const struct op *op = &f.run->journal->ops.items[i];
        unanswered += strstr(op->arg, "put burst-") != NULL && op->outcome != LOAD_OK;
    }
    assert_true(unanswered > 4);
    teardown(&f);
}

static void test_members_get_a_second_url(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nnemesis: {membership: {mean-every: 1s, kinds: other-url}, "
              "crash: {mean-every: 5s}}\n",
         1);
    assert_true(times(&f, ":2390") > 4);
    teardown(&f);
}

/* Commands are so rare that a crash at a random time would hardly ever follow one within 20 ms. */
static void test_faults_are_aimed_at_commands(void **state)
{
    struct fixture f;
    size_t hits = 0;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nnemesis:\n  commands: {mean-every: 1s, kinds: defragment}\n"
              "  pause: {mean-every: 1s, for: 10ms, aim: command}\n",
         1);
    for (size_t i = 1; i < f.run->s->step_count; i++) {
        const struct step_record *step = &f.run->journal->steps[i];
        hits += f.run->s->steps[i].action.kind == ACTION_PAUSE &&
                f.run->s->steps[i - 1].action.kind == ACTION_CTL &&
                step->fired_ns - step[-1].fired_ns < 20 * MS_NS;
    }
    assert_true(hits > 4);
    teardown(&f);
}

static void test_links_lose_their_connections(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nnemesis: {link: {mean-every: 1s, for: 1s, reset: true}}\n",
         1);
    assert_true(times(&f, ", reset") > 2);
    teardown(&f);
}

/* The probes are served all the time, but the clients of `load` are not. */
static void test_links_of_clients_hang_while_those_of_members_work(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nload: {clients: 2, rate: 20/s open}\n"
              "timeline: [{at: 2s, link: all <-> all, clients: true, hang: true, for: 18s}]\n"
              "expect: [{during: 0s .. 20s, writes: must},\n"
              "         {during: 3s .. 14s, served: {load-1: 0%}}]\n",
         1);
    teardown(&f);
    play(&f,
         HEAD "members: [n1, n2, n3]\nload: {clients: 2, rate: 20/s open}\n"
              "nemesis: {link: {mean-every: 1s, for: 2s, hang: true, clients: true}}\n",
         1);
    assert_true(times(&f, ", clients") > 2);
    teardown(&f);
}

static void test_an_operator_compacts_defragments_and_changes_users(void **state)
{
    static const char *const commands[] = {"compaction ", "defrag",       "role ",
                                           "auth enable", "auth disable", "alarm disarm"};
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nflags: {bcrypt-cost: 4}\n"
              "nemesis: {commands: {mean-every: 200ms, for: 100ms..500ms}}\n",
         1);
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        assert_true(times(&f, commands[i]) > 0);
    }
    teardown(&f);
}

/* The quota is reached soon, so that the write of the settle phase must not be a put. */
static void test_a_cluster_without_space_settles(void **state)
{
    struct fixture f;
    (void)state;
    play(&f,
         HEAD "members: [n1, n2, n3]\nflags: {quota-backend-bytes: 4096}\n"
              "nemesis: {commands: {mean-every: 30s, kinds: disarm}}\n",
         1);
    const struct op *last = &f.run->journal->ops.items[f.run->journal->ops.count - 1];
    while (last->settling) {
        last--;
    }
    assert_non_null(strstr(last->result, "database space exceeded"));
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_seed_draws_the_same_faults_again),
        cmocka_unit_test(test_drawn_faults_are_told_like_written_steps),
        cmocka_unit_test(test_members_are_added_started_and_removed),
        cmocka_unit_test(test_members_start_with_the_wrong_data),
        cmocka_unit_test(test_urls_are_added_again),
        cmocka_unit_test(test_swarm_adds_learners_without_other_faults),
        cmocka_unit_test(test_swarm_draws_flags_that_the_scenario_leaves_open),
        cmocka_unit_test(test_damage_stays_within_the_budget),
        cmocka_unit_test(test_members_crash_again_and_again_or_at_a_place_in_the_code),
        cmocka_unit_test(test_clocks_and_processors_disturb_no_client_for_long),
        cmocka_unit_test(test_partitions_flap_or_begin_link_by_link),
        cmocka_unit_test(test_held_links_begin_together_and_end_apart),
        cmocka_unit_test(test_a_leader_that_is_cut_off_gets_writes_that_it_cannot_commit),
        cmocka_unit_test(test_members_get_a_second_url),
        cmocka_unit_test(test_faults_are_aimed_at_commands),
        cmocka_unit_test(test_links_lose_their_connections),
        cmocka_unit_test(test_links_of_clients_hang_while_those_of_members_work),
        cmocka_unit_test(test_an_operator_compacts_defragments_and_changes_users),
        cmocka_unit_test(test_a_cluster_without_space_settles),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
