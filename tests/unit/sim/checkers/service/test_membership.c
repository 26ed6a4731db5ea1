/* Rules about what members do by themselves to the membership. Each test changes what the checkers
 * know of a correct run; tests/planted has members that really break these rules. */
#include "support/told.h"

#include "base/duration.h"
#include "base/fmt.h"
#include "checkers/service/impl.h"

static void expect(const char *scenario, int64_t at_ns, void (*forge)(struct engine_event *event),
                   const char *fingerprint, const char *words)
{
    struct fixture f;
    char text[1024];
    fmt(text, sizeof(text), "version: 2\nscenario: t\nuntil: 8s\n%s", scenario);
    setup(&f, text, false);
    if (forge != NULL) {
        f.event.run = forge;
        engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + at_ns);
    }
    go(&f);
    assert_string_equal(run_summary(f.run).fingerprint, fingerprint);
    assert_told(&f, words);
    teardown(&f);
}

static struct run *run_of(struct engine_event *event)
{
    return container_of(event, struct fixture, event)->run;
}

#define LEARNER(option, steps)                                                              \
    "members: [n1]\ntimeline: [{at: 0s, ctl: 'member add n2 --peer-urls=${n2.peer} " option \
    "'},\n  {at: 500ms, start: n2}, " steps " {at: 6s, crash: n2}]\n"

/* The promotion seems to have been proposed now. */
static void delay_promotion(struct engine_event *event)
{
    struct run *run = run_of(event);
    assert_int_equal(run->checkers->service->promotions.count, 1);
    run->checkers->service->promotions.items[0].by.time_ns = journal_now(run->journal);
}

/* The leader seems to have a long log until its next sync. */
static void lengthen_log(struct engine_event *event)
{
    run_of(event)->checkers->service->notes[0].durable = 1000;
}

static void test_a_learner_is_promoted_automatically_only_while_it_has_a_link(void **state)
{
    (void)state;
    expect(LEARNER("--auto-promote", ""), 6001 * MS_NS, delay_promotion, "", "");
    expect(LEARNER("--auto-promote", ""), 6100 * MS_NS, delay_promotion, "config/promotion",
           "n1 promoted n2 automatically at 6.100, although it had no link to it");
    BROKEN(RULE_PROMOTION);
    BEYOND(EXEMPTION_EARLIER_DECISION);
    expect(LEARNER("--auto-promote", "{at: 200ms, restart: n1},"), 6100 * MS_NS, delay_promotion,
           "", "");
    EXEMPTED(EXEMPTION_EARLIER_DECISION);
    expect(LEARNER("--learner", "{at: 2s, ctl: 'member promote ${n2.id}', expect: ok},"),
           6100 * MS_NS, delay_promotion, "", "");
}

static void test_a_learner_is_promoted_automatically_only_with_most_of_the_log(void **state)
{
    (void)state;
    expect(LEARNER("--auto-promote", ""), 1500 * MS_NS, lengthen_log, "config/promotion",
           "had a much longer log");
}

/* The learner seems to install a snapshot whose keys it never loads. */
static void begin_load(struct engine_event *event)
{
    struct run *run = run_of(event);
    struct member_facts *learner = &run->checkers->facts->members[1];
    int64_t now_ns = journal_now(run->journal);
    periods_add(&learner->installs, run->journal->mem, now_ns, now_ns);
    periods_note(&learner->without_keys, run->journal->mem, now_ns, true);
}

static void begin_load_with_one_entry(struct engine_event *event)
{
    begin_load(event);
    run_of(event)->checkers->service->notes[1].longest_with_keys = 1;
}

static void begin_first_load(struct engine_event *event)
{
    begin_load(event);
    run_of(event)->checkers->service->notes[1].longest_with_keys = 0;
}

static void begin_load_of_compacted_entries(struct engine_event *event)
{
    struct checked_member *notes = run_of(event)->checkers->service->notes;
    begin_load(event);
    notes[0].upkeep.first = notes[1].longest_with_keys + 2;
}

static void test_a_learner_is_promoted_only_with_its_keys(void **state)
{
    (void)state;
#define ASKED(steps) \
    LEARNER("--learner", steps "{at: 2s, ctl: 'member promote ${n2.id}', expect: ok},")
#define WITH_KEYS "config/promoted-with-keys"
    expect(LEARNER("--auto-promote", ""), 1500 * MS_NS, begin_first_load, WITH_KEYS,
           "had not loaded the keys");
    BROKEN(RULE_PROMOTED_WITH_KEYS);
    expect(ASKED(""), 1500 * MS_NS, begin_load, "", "");
    EXEMPTED(EXEMPTION_EARLIER_SNAPSHOT);
    expect(ASKED(""), 1500 * MS_NS, begin_load_with_one_entry, WITH_KEYS, "n1 promoted n2 at 2.0");
    expect(ASKED(""), 1500 * MS_NS, begin_load_of_compacted_entries, WITH_KEYS, "");
    BEYOND(EXEMPTION_EARLIER_SNAPSHOT);
    expect(ASKED("{at: 600ms, restart: n1},"), 1900 * MS_NS, begin_load_with_one_entry, "", "");
    EXEMPTED(EXEMPTION_DECIDED_BEFORE_LOAD);
    expect(ASKED("{at: 600ms, restart: n1},"), 1900 * MS_NS, begin_first_load, WITH_KEYS, "");
    BEYOND(EXEMPTION_DECIDED_BEFORE_LOAD);
}

static void (*observe)(struct observer *observer, const struct obs_event *event);
static struct run *observed_run;

/* Shows the checkers, but not Raft's rules, a first start with an empty log after the real one. */
static void observe_as_emptied(struct observer *observer, const struct obs_event *e)
{
    observe(observer, e);
    if (e->kind == OBS_BOOT) {
        const struct obs_event first = {.kind = OBS_BOOT, .member = e->member, .boot.boot = 1};
        checkers_observed(observed_run->checkers, &observed_run->journal->members[2], &first);
    }
}

static void empty_disk(struct engine_event *event)
{
    observed_run = run_of(event);
    struct observer *observer_of_n3 = &observed_run->timeline->members[2].observer;
    observe = observer_of_n3->event;
    observer_of_n3->event = observe_as_emptied;
}

static void test_a_member_with_an_emptied_disk_does_not_serve_again(void **state)
{
    (void)state;
#define THREE "members: [n1, n2, n3]\nleader: n1\n"
    expect(THREE "timeline: [{at: 1s, crash: n3, for: 1s}]\n", SEC_NS, empty_disk,
           "config/emptied-disk", "n3 has started with an empty log and serves clients");
    BROKEN(RULE_EMPTIED_DISK);
    expect(THREE "timeline: [{at: 1s, crash: n3}, {at: 2s, start: {member: n3, dir: empty}, "
                 "expect: {exit: 1, within: 5s}}]\n",
           0, NULL, "", "the log of this member is gone");
}

/* The process that has just started seems to have the flag. */
static void force(struct engine_event *event)
{
    run_of(event)->journal->members[0].forced = true;
}

static void test_a_forced_cluster_has_one_member(void **state)
{
    (void)state;
#define SURVIVOR(flags) \
    THREE "timeline: [{at: 1s, crash: all}, {at: 2s, start: {member: n1, flags: {" flags "}}}]\n"
    expect(SURVIVOR("force-new-cluster: true"), 0, NULL, "", "begins a new cluster epoch");
    expect(SURVIVOR("force-new-cluster: false"), 2 * SEC_NS + 1, force, "config/forced-alone",
           "has 3 voters and 0 learners");
    BROKEN(RULE_FORCED_ALONE);
    expect(THREE "flags: {force-new-cluster: true}\n", 0, NULL, "", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_learner_is_promoted_automatically_only_while_it_has_a_link),
        cmocka_unit_test(test_a_learner_is_promoted_automatically_only_with_most_of_the_log),
        cmocka_unit_test(test_a_learner_is_promoted_only_with_its_keys),
        cmocka_unit_test(test_a_member_with_an_emptied_disk_does_not_serve_again),
        cmocka_unit_test(test_a_forced_cluster_has_one_member),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
