/* What a seed draws with the kinds of focus of `swarm`. */
#include "support/played.h"

#include "base/probe.h"
#include "nemesis/nemesis.h"
#include "scenario/target.h"

#define FAULTS                                                                        \
    "nemesis: {crash: {mean-every: 3s, for: 1s}, pause: {mean-every: 3s, for: 1s},\n" \
    "          partition: {mean-every: 3s, for: 1s, kinds: [isolate]},\n"             \
    "          clock: {mean-every: 3s, offset: 1s}, cpu: {mean-every: 3s, slow: 1ms}}\n"
#define WITH(shares, mix) \
    HEAD "members: 3\nuntil: 20s\nswarm: " shares "\nload: {mix: " mix ", rate: 10/s}\n" FAULTS

/* Creates the run of a seed, which has drawn its focus but not begun. */
static void draw(struct fixture *f, const char *text, uint64_t seed)
{
    const struct run_options options = run_options_default(seed);
    setup(f, text, false);
    run_free(f->run);
    f->run = run_new(f->s, &options);
}

/* Those of `mix: all`. */
#define ALL_WORKLOADS ((bit(LOAD_OPS) - 1) & ~workloads_with(WORK_NOT_IN_ALL))

static uint64_t requests_of(const struct load_spec *load)
{
    uint64_t set = 0;
    for (size_t op = 0; op < LOAD_OPS; op++) {
        set |= load->mix[op] != 0 ? bit(op) : 0;
    }
    return set;
}

static uint64_t faults_of(const struct scenario *s)
{
    uint64_t set = 0;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        set |= s->nemesis[i].mean_ns != 0 ? bit(i) : 0;
    }
    return set;
}

static bool has_trait(const struct fixture *f, const char *name)
{
    return strstr(f->run->journal->drawn.text, name) != NULL;
}

static void test_medium_runs_soon_have_each_pair_of_random_requests_and_faults(void **state)
{
    struct fixture f;
    uint64_t requests[LOAD_OPS] = {0};
    uint64_t faults[LOAD_OPS] = {0};
    uint64_t given = 0;
    const int kinds = __builtin_popcountll(ALL_WORKLOADS);
    (void)state;
    for (uint64_t seed = 1; seed <= 250; seed++) {
        draw(&f, WITH("{medium: 1}", "all"), seed);
        uint64_t set = requests_of(&f.run->s->loads[0]);
        assert_in_range(__builtin_popcountll(set), kinds / 5, (kinds + 1) / 2);
        for (size_t op = 0; op < LOAD_OPS; op++) {
            requests[op] |= (set & bit(op)) != 0 ? set : 0;
            faults[op] |= (set & bit(op)) != 0 ? faults_of(f.run->s) : 0;
        }
        given = faults_of(f.s);
        teardown(&f);
    }
    const uint64_t seeded = workloads_with(WORK_SEEDED) & ALL_WORKLOADS;
    for (size_t op = 0; op < LOAD_OPS; op++) {
        if ((seeded & bit(op)) == 0) {
            continue;
        }
        assert_int_equal(requests[op] & seeded, seeded);
        assert_int_equal(faults[op], given);
    }
}

/* Counts the steps that began within 101 ms after one of another kind, at the same member. */
static size_t count_pairs(const struct journal *j)
{
    size_t pairs = 0;
    for (size_t i = 1; i < j->s->step_count; i++) {
        pairs += j->s->steps[i].action.kind != j->s->steps[i - 1].action.kind &&
                 (j->steps[i].victims & j->steps[i - 1].victims) != 0 &&
                 j->steps[i].fired_ns - j->steps[i - 1].fired_ns < 101 * MS_NS;
    }
    return pairs;
}

static void test_a_trait_has_faults_begin_in_pairs(void **state)
{
    struct fixture f;
    size_t pairs[2] = {0};
    size_t steps[2] = {0};
    (void)state;
    for (uint64_t seed = 1; seed <= 24; seed++) {
        draw(&f,
             HEAD "members: 5\nuntil: 20s\nswarm: {medium: 1}\nprobe: {put: 1s}\n"
                  "flags: {election-timeout: 1000}\n"
                  "nemesis: {pause: {mean-every: 3s, for: 10ms}, "
                  "clock: {mean-every: 3s, offset: 1s}}\n",
             seed);
        go(&f);
        pairs[has_trait(&f, "fault-pairs")] += count_pairs(f.run->journal);
        steps[has_trait(&f, "fault-pairs")] += f.run->s->step_count;
        teardown(&f);
    }
    assert_true(pairs[true] * 4 > steps[true]);
    assert_true(pairs[false] * 8 < steps[false]);
}

static void test_slow_turns_come_with_few_keys_in_a_turn(void **state)
{
    struct fixture f;
    size_t runs = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        draw(&f, WITH("{narrow: 1}", "{put: 1}"), seed);
        bool slow = has_trait(&f, "slow-turns");
        assert_int_equal(strstr(f.run->journal->drawn.flags, "--max-turn-keys=") != NULL, slow);
        assert_true(!slow || f.run->s->nemesis[NEMESIS_CPU].mean_ns != 0);
        runs += slow;
        teardown(&f);
    }
    assert_in_range(runs, 1, 10);
}

static uint64_t hits_of(const struct fixture *f, const char *probe)
{
    uint64_t hits = 0;
    for (size_t i = 0; i < probe_count(); i++) {
        bool is_it = strcmp(probe_sites()[i].name, probe) == 0;
        hits += is_it ? f->run->timeline->platform->probe_hits[i] : 0;
    }
    return hits;
}

#define CATCH_UP_FAULTS(disks)                                              \
    HEAD "members: 3\nuntil: 20s\nswarm: {narrow: 1}\n"                     \
         "load: {mix: {get: 1}, rate: 10/s}\n"                              \
         "nemesis: {crash: {mean-every: 1m, for: 1s},\n"                    \
         "          disk: {mean-every: 1m, for: 1s, kinds: [" disks "]},\n" \
         "          membership: {mean-every: 1m, kinds: [transfer]}}\n"

static void test_a_slow_catch_up_installs_snapshots_of_earlier_terms(void **state)
{
    struct fixture f;
    uint64_t hits = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 100 && hits == 0; seed++) {
        draw(&f, CATCH_UP_FAULTS("full"), seed);
        assert_false(has_trait(&f, "slow-catch-up"));
        teardown(&f);
        draw(&f, CATCH_UP_FAULTS("slow"), seed);
        if (has_trait(&f, "slow-catch-up")) {
            go(&f);
            assert_string_equal(run_summary(f.run).fingerprint, "");
            hits = hits_of(&f, "raft.snapshot_of_earlier_term");
        }
        teardown(&f);
    }
    assert_true(hits > 0);
}

/* Returns how many committed entries a slow member has not applied 0.2 s after a pause. */
static index_t unapplied_after_pause(const char *text)
{
    struct fixture f;
    play(&f, text);
    const struct member_view *m = &f.run->journal->members[2];
    index_t unapplied = m->commit - m->applied;
    teardown(&f);
    return unapplied;
}

#define RESUMED(keys)                                                                          \
    HEAD "members: [n1, n2, n3]\nleader: n1\nflags: {max-turn-keys: " keys "}\nsettle: none\n" \
         "load: {mix: {put: 1}, rate: 200/s open, endpoints: [n1]}\nuntil: 0.8s\n"             \
         "timeline: [{at: 0s, cpu: {member: n3, slow: 10ms}}, {at: 0s, pause: n3, for: 0.6s}]\n"

static void test_few_keys_in_a_turn_also_mean_few_entries(void **state)
{
    (void)state;
    assert_true(unapplied_after_pause(RESUMED("1")) > 30);
    assert_int_equal(unapplied_after_pause(RESUMED("4000")), 0);
}

static void test_some_calm_runs_stop_the_leader_once(void **state)
{
    struct fixture f;
    size_t runs = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 30 && runs == 0; seed++) {
        draw(&f, WITH("{calm: 1}", "{get: 1}"), seed);
        if (has_trait(&f, "stop-of-leader")) {
            go(&f);
            const struct journal *j = f.run->journal;
            assert_int_equal(j->s->steps[j->s->step_count - 1].action.kind, ACTION_STOP);
            assert_true(j->members[journal_leader(j)].term > 2);
            runs++;
        }
        teardown(&f);
    }
    assert_int_equal(runs, 1);
}

static void test_each_narrow_run_has_few_kinds_and_all_together_have_every_kind(void **state)
{
    struct fixture f;
    uint64_t requests = 0;
    uint64_t faults = 0;
    uint64_t given = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        draw(&f, WITH("{narrow: 1}", "all"), seed);
        const struct scenario *s = f.run->s;
        assert_in_range(__builtin_popcountll(requests_of(&s->loads[0])), 1, 6);
        assert_in_range(__builtin_popcountll(faults_of(s)), 1, has_trait(&f, "slow-turns") ? 4 : 3);
        assert_in_range(s->until_ns, 5 * SEC_NS, 12 * SEC_NS);
        requests |= requests_of(&s->loads[0]);
        faults |= faults_of(s);
        given = faults_of(f.s);
        teardown(&f);
    }
    assert_int_equal(requests, ALL_WORKLOADS);
    assert_int_equal(faults, given);
}

static void test_a_focus_sends_no_writes_that_the_scenario_lacks(void **state)
{
    struct fixture f;
    const uint64_t allowed = bit(LOAD_OP_GET) | bit(LOAD_OP_SERIALIZABLE) | bit(LOAD_OP_LIST);
    (void)state;
    for (uint64_t seed = 1; seed <= 30; seed++) {
        draw(&f, WITH("{narrow: 1, calm: 1, storm: 1, long: 1}", "{get: 1, list: 1}"), seed);
        for (size_t i = 0; i < f.run->s->load_count; i++) {
            assert_int_equal(requests_of(&f.run->s->loads[i]) & ~allowed, 0);
        }
        teardown(&f);
    }
}

static void test_each_client_has_time_for_two_requests_however_costly_they_are(void **state)
{
    struct fixture f;
    (void)state;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        draw(&f, WITH("{narrow: 1, storm: 1}", "{random-bulk: 1}"), seed);
        const struct load_spec *load = &f.run->s->loads[0];
        uint64_t requests = load->rate * (uint64_t)f.run->s->until_ns / (uint64_t)load->rate_ns;
        assert_true(requests >= 2 * load->clients);
        teardown(&f);
    }
}

static void test_seeds_draw_each_focus_by_its_share(void **state)
{
    struct fixture f;
    size_t runs[FOCUS_KINDS] = {0};
    (void)state;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        draw(&f, WITH("{calm: 1, storm: 3}", "{put: 1}"), seed);
        enum focus_kind focus = f.run->journal->drawn.focus;
        runs[focus]++;
        assert_true(focus != FOCUS_CALM || faults_of(f.run->s) == 0);
        teardown(&f);
    }
    assert_in_range(runs[FOCUS_CALM], 30, 70);
    assert_int_equal(runs[FOCUS_CALM] + runs[FOCUS_STORM], 200);
}

static void test_swarm_without_shares_keeps_the_clients_and_the_length(void **state)
{
    struct fixture f;
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        draw(&f, WITH("true", "{put: 1}"), seed);
        assert_int_equal(f.run->s->until_ns, 20 * SEC_NS);
        assert_int_equal(f.run->s->load_count, 1);
        assert_string_equal(f.run->s->loads[0].name, "load-1");
        teardown(&f);
    }
}

/* Returns the longest time in which the first group has sent nothing. */
static int64_t longest_silence_ns(const struct journal *journal)
{
    int64_t last_ns = journal->zero_ns;
    int64_t longest_ns = 0;
    for (size_t i = 0; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        if (op->load && op->group == 0) {
            longest_ns = op->call_ns - last_ns > longest_ns ? op->call_ns - last_ns : longest_ns;
            last_ns = op->call_ns;
        }
    }
    return longest_ns;
}

static void test_long_runs_have_long_faults_and_silent_clients(void **state)
{
    struct fixture f;
    int64_t fault_ns = 0;
    int64_t silence_ns = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        draw(&f, WITH("{long: 1}", "{put: 1}"), seed);
        go(&f);
        const struct journal *journal = f.run->journal;
        assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
        for (size_t i = 0; i < f.run->s->step_count; i++) {
            int64_t length_ns = journal->steps[i].length_ns;
            fault_ns = length_ns > fault_ns ? length_ns : fault_ns;
        }
        if (f.run->s->loads[0].open && longest_silence_ns(journal) > silence_ns) {
            silence_ns = longest_silence_ns(journal);
        }
        teardown(&f);
    }
    assert_true(fault_ns > 20 * SEC_NS);
    assert_true(silence_ns > 10 * SEC_NS);
}

static void test_some_calm_runs_restart_all_members_once(void **state)
{
    struct fixture f;
    size_t runs = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 20 && runs == 0; seed++) {
        draw(&f,
             HEAD "members: 3\nuntil: 10s\nswarm: {calm: 1}\nload: {rate: 10/s}\n"
                  "nemesis: {power-off: {mean-every: 1s}}\n",
             seed);
        go(&f);
        size_t restarts = 0;
        for (size_t i = 0; i < f.run->s->step_count; i++) {
            const struct action *a = &f.run->s->steps[i].action;
            restarts += a->kind == ACTION_POWER_OFF && a->who.count >= 3;
        }
        assert_int_equal(restarts, strstr(f.run->journal->drawn.text, "restart-of-all") != NULL);
        runs += restarts;
        teardown(&f);
    }
    assert_int_equal(runs, 1);
}

static void test_a_run_shows_its_focus_and_is_recorded_with_what_it_drew(void **state)
{
    struct fixture f;
    struct fixture again;
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        draw(&f, WITH("{narrow: 1}", "{put: 1}"), seed);
        go(&f);
        struct buf text = {.mem = mem_pool_mem(f.pool)};
        run_tell(f.run, "test", false, &text);
        assert_non_null(strstr(buf_cstr(&text), "\nfocus      narrow: length "));
        assert_non_null(strstr(buf_cstr(&text), "\nflags      --election-timeout="));
        buf_clear(&text);
        run_write(f.run, "test", &text);
        draw(&again, buf_cstr(&text), seed);
        go(&again);
        assert_int_equal(run_summary(again.run).timeline_ns, run_summary(f.run).timeline_ns);
        assert_int_equal(run_summary(again.run).ops_ok, run_summary(f.run).ops_ok);
        teardown(&again);
        teardown(&f);
    }
}

static void test_a_focus_of_their_own_has_all_recoveries(void **state)
{
    struct fixture f;
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        draw(&f,
             "version: 2\nscenario: t\nmembers: 3\nswarm: {medium: 1, recovery: 1}\nuntil: 20s\n"
             "nemesis: {crash: {mean-every: 3s, for: 1s}, recovery: {mean-every: 4s}}\n",
             seed);
        assert_int_equal(f.run->s->nemesis[NEMESIS_RECOVERY].mean_ns != 0,
                         f.run->journal->drawn.focus == FOCUS_RECOVERY);
        teardown(&f);
    }
}

static uint64_t requests_on(const char *version, const char *text)
{
    const struct target target = {.etcd = true, .version = version};
    struct fixture f;
    setup(&f, text, false);
    struct journal journal = *f.run->journal;
    journal.options.target = &target;
    uint64_t set = requests_of(&nemesis_scenario(nemesis_new(&journal, f.s))->loads[0]);
    teardown(&f);
    return set;
}

static void test_only_etcd_3_7_adds_the_newer_workloads_to_all(void **state)
{
    static const char all[] = HEAD "members: 3\nuntil: 20s\nload: {mix: all}\n" FAULTS;
    static const char plain[] = HEAD "members: 3\nuntil: 20s\nload: {mix: {put: 1}}\n" FAULTS;
    (void)state;
    assert_int_equal(requests_on("etcd 3.6.5", all), ALL_WORKLOADS);
    assert_int_equal(requests_on("etcd 3.7.1", all),
                     ALL_WORKLOADS | bit(LOAD_OP_RANDOM_STREAM) | bit(LOAD_OP_MEMBER_LIST));
    assert_int_equal(requests_on("etcd 3.7.1", plain), bit(LOAD_OP_PUT));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_narrow_run_has_few_kinds_and_all_together_have_every_kind),
        cmocka_unit_test(test_medium_runs_soon_have_each_pair_of_random_requests_and_faults),
        cmocka_unit_test(test_a_trait_has_faults_begin_in_pairs),
        cmocka_unit_test(test_slow_turns_come_with_few_keys_in_a_turn),
        cmocka_unit_test(test_a_slow_catch_up_installs_snapshots_of_earlier_terms),
        cmocka_unit_test(test_few_keys_in_a_turn_also_mean_few_entries),
        cmocka_unit_test(test_some_calm_runs_stop_the_leader_once),
        cmocka_unit_test(test_a_focus_sends_no_writes_that_the_scenario_lacks),
        cmocka_unit_test(test_each_client_has_time_for_two_requests_however_costly_they_are),
        cmocka_unit_test(test_seeds_draw_each_focus_by_its_share),
        cmocka_unit_test(test_swarm_without_shares_keeps_the_clients_and_the_length),
        cmocka_unit_test(test_long_runs_have_long_faults_and_silent_clients),
        cmocka_unit_test(test_some_calm_runs_restart_all_members_once),
        cmocka_unit_test(test_a_run_shows_its_focus_and_is_recorded_with_what_it_drew),
        cmocka_unit_test(test_a_focus_of_their_own_has_all_recoveries),
        cmocka_unit_test(test_only_etcd_3_7_adds_the_newer_workloads_to_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
