/* The verdicts after a violated rule, for a cluster that does not form, and for a member that ends
 * by itself. */
#include "told.h"

#include "base/duration.h"
#include "disk/fault.h"

/* Makes a member report that it leads a term that has another leader. */
static void forge_leader(struct engine_event *event)
{
    struct fixture *f = container_of(event, struct fixture, event);
    size_t leader = journal_leader(f->run->journal);
    struct member *m = &f->run->timeline->members[leader == 0 ? 1 : 0];
    const member_id_t votes[] = {m->view->id};
    struct obs_event forged;
    memset(&forged, 0, sizeof(forged));
    forged.kind = OBS_ROLE;
    forged.member = m->view->id;
    forged.role.role = OBS_LEADER;
    forged.role.term = f->run->timeline->members[leader].view->term;
    forged.role.leader = m->view->id;
    forged.role.votes = votes;
    forged.role.vote_count = 1;
    m->observer.event(&m->observer, &forged);
}

static void test_violated_rule_ends_the_run_as_unsafe(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, "version: 1\nscenario: t\nmembers: [n1, n2, n3]\nuntil: 10s\n", true);
    f.event.run = forge_leader;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 2 * SEC_NS);
    go(&f);
    struct run_summary sum = run_summary(f.run);
    assert_int_equal(sum.verdict, VERDICT_UNSAFE);
    assert_int_equal(verdict_exit(sum.verdict), 1);
    assert_int_equal(strncmp(sum.fingerprint, "election/", 9), 0);
    assert_int_equal(f.run->journal->end_ns, f.run->journal->zero_ns + 2 * SEC_NS);
    assert_told(&f, "\nFAIL  election: ");
    assert_told(
        &f, "    rule: at most one leader is elected in a term (thesis 3.4, election safety)\n");
    assert_told(&f, "\n  the last events that matter (");
    assert_told(&f, "\n  state at 2.000 ");
    assert_told(&f, "\nfingerprint: election/");
    assert_told(&f, "again:   quorate run t.yaml --seed 1\n");
    assert_told(&f, "verdict: unsafe\n");
    teardown(&f);
}

static void test_a_cluster_that_does_not_form_is_stalled(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f,
          "version: 1\nscenario: t\nmembers: [n1, n2, n3]\n"
          "flags: {initial-cluster-state: existing}\nuntil: 10s\n",
          true);
    go(&f);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_STALLED);
    assert_told(&f, "the cluster had not formed when the timeline was to begin");
    BROKEN(RULE_FORMED);
    teardown(&f);
}

/* Restarts a member with an invalid flag or a failing disk, so that its process ends by itself. */
static void start_again(struct fixture *f, const struct action *action)
{
    struct member *m = &f->run->timeline->members[1];
    m->view->stopping = true;
    node_crash(simulated_node(m->node));
    assert_true(timeline_start_member(f->run->timeline, m, action));
}

static void start_with_a_bad_flag(struct engine_event *event)
{
    struct flag flag = {.name = "election-timeout", .value = "1"};
    const struct action action = {.flags = {.items = &flag, .count = 1}};
    start_again(container_of(event, struct fixture, event), &action);
}

static void start_on_a_bad_disk(struct engine_event *event)
{
    struct fixture *f = container_of(event, struct fixture, event);
    disk_fail(host_disk(simulated_host(f->run->timeline->members[1].host)), DISK_READ, UINT64_MAX,
              ERR_IO, NULL);
    start_again(f, NULL);
}

static void test_member_that_ends_by_itself_is_aborted(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, "version: 1\nscenario: t\nmembers: [n1, n2, n3]\nuntil: 10s\n", true);
    f.event.run = start_with_a_bad_flag;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 2 * SEC_NS);
    go(&f);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_ABORTED);
    assert_int_equal(verdict_exit(VERDICT_ABORTED), 5);
    assert_told(&f, "FAIL  n2 ended by itself with code 1");
    BEYOND(EXCUSE_DISK_FAULT);
    BROKEN(RULE_NODE_EXIT);
    teardown(&f);
}

static void test_member_may_end_with_an_error_after_a_disk_fault(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, "version: 1\nscenario: t\nmembers: [n1, n2, n3]\nprobe: {put: 1s}\nuntil: 10s\n",
          true);
    f.event.run = start_on_a_bad_disk;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 2 * SEC_NS);
    go(&f);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    assert_told(&f, "n2       exits by itself, code 1");
    assert_told(&f, "input/output error");
    EXCUSED(EXCUSE_DISK_FAULT);
    teardown(&f);
}

static void test_the_page_has_the_lost_writes_of_only_the_members_that_it_names(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f,
          "version: 1\nscenario: t\nmembers: [n1, n2, n3, n4, n5]\nleader: n1\nuntil: 10s\n"
          "timeline:\n"
          "  - {at: 0s, disk: {member: [n2, n3], lie: true, drop: 100%}}\n"
          "  - {at: 100ms, via: n1, calls: [{Put: {key: a}, times: 20}]}\n"
          "  - {at: 1s, power-off: [n2, n3], for: 100ms}\n",
          true);
    f.event.run = forge_leader;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 2 * SEC_NS);
    go(&f);
    assert_told(&f, "\nin short: election: ");
    assert_told(&f, "1.000  n2 damage: ");
    assert_null(strstr(buf_cstr(&f.told), "n3 damage: "));
    teardown(&f);
}

static void (*observe_truly)(struct observer *observer, const struct obs_event *event);

static void observe_another_state(struct observer *observer, const struct obs_event *event)
{
    struct obs_event changed = *event;
    if (event->kind == OBS_APPLY && event->apply.revision >= 3) {
        changed.apply.state_hash++;
    }
    observe_truly(observer, &changed);
}

static void let_n3_diverge(struct engine_event *event)
{
    struct member *m = &container_of(event, struct fixture, event)->run->timeline->members[2];
    observe_truly = m->observer.event;
    m->observer.event = observe_another_state;
}

static void test_the_page_of_a_divergence_begins_with_the_call_of_the_entry(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f,
          "version: 1\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 10s\n"
          "timeline:\n"
          "  - {at: 1s, via: n1, calls: [{Put: {key: a}}, {Put: {key: b}}, {Put: {key: c}}]}\n",
          true);
    f.event.run = let_n3_diverge;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns);
    go(&f);
    assert_told(&f, "    cause: members diverge at revision 3: entry ");
    assert_told(&f, "call 4, ctl-1 to n1: Put {key: \"b\"}\n");
    assert_null(strstr(buf_cstr(&f.told), "call 3, ctl"));
    assert_null(strstr(buf_cstr(&f.told), "call 5, "));
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_page_has_the_lost_writes_of_only_the_members_that_it_names),
        cmocka_unit_test(test_the_page_of_a_divergence_begins_with_the_call_of_the_entry),
        cmocka_unit_test(test_violated_rule_ends_the_run_as_unsafe),
        cmocka_unit_test(test_a_cluster_that_does_not_form_is_stalled),
        cmocka_unit_test(test_member_that_ends_by_itself_is_aborted),
        cmocka_unit_test(test_member_may_end_with_an_error_after_a_disk_fault),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
