/* An application hides a broken etcd only by requests that can explain what etcd did. */
#define _DEFAULT_SOURCE
#include "on_etcd.h"

#include "base/duration.h"

#define FAST "leader: n1\nboot: quick\nflags: {heartbeat-interval: 30, election-timeout: 150}\n"
#define CALM HEAD "members: [n1, n2, n3]\n" FAST "until: 3s\nprobe: {get: 1s}\nsettle: none\n"

static void run_beside(const char *text, const char *platform, const char *script)
{
    const char *const words[] = {"sh", "-c", script, NULL};
    struct fixture f;
    setup(&f, text, false);
    go_beside(&f, platform, words);
    teardown(&f);
}

static void test_only_a_requested_removal_explains_a_leader_that_steps_down(void **state)
{
    char directory[] = "/tmp/quorate-broken-XXXXXX";
    char platform[64];
    struct fixture f;
    (void)state;
    assert_non_null(mkdtemp(directory));
    fmt(platform, sizeof(platform), "sim:etcd=%s/etcd", directory);
    const char *path = strchr(platform, '=') + 1;
    setup(&f, CALM, false);
    broken_etcd_write(find_target(&f, "sim:etcd")->path, "tracker.(*ProgressTracker).QuorumActive",
                      FUNCTION_DENIES_ONCE, path);
    go_on_broken(&f, platform);
    assert_failure(&f, "election/stable-leader/step-down", "steps down although a quorum");
    teardown(&f);

    run_beside(CALM, platform, "etcdctl put a 1");
    BROKEN(RULE_STABLE_LEADER);
    BEYOND(EXEMPTION_OTHER_CLIENT);
    run_beside(CALM, platform, "! etcdctl member remove 1234");
    EXEMPTED(EXEMPTION_OTHER_CLIENT);
    assert_int_equal(unlink(path) | rmdir(directory), 0);
}

static void test_the_first_read_counts_as_held_only_if_no_application_wrote(void **state)
{
    const struct rule_count *count = &evidence.runs[0].rules[RULE_EXAMINED_READ];
    (void)state;
    run_beside(HEAD "members: [n1]\n" FAST "until: 1s\n"
                    "timeline: [{at: 0s, crash: n1, for: 50ms}]\n",
               "sim:etcd", "sleep 2");
    assert_int_equal(count->held, 1);
    assert_int_equal(count->lacks, 0);
    /* The second Lock stays open while the timeline ends. */
    run_beside(HEAD "members: [n1]\n" FAST "until: 3s\n"
                    "timeline: [{at: 0s, crash: n1, for: 50ms}]\n",
               "sim:etcd",
               "sleep 1; lock() { curl -s -m 3 $ETCDCTL_ENDPOINTS/v3/lock/lock -d "
               "'{\"name\": \"YQ==\"}'; }; lock; lock; true");
    assert_int_equal(count->held, 0);
    UNCHECKED(RULE_EXAMINED_READ, NEEDS_NO_WRITERS);
}

/* Runs the built-in server beside the script, and calls `change` after 11 s of the timeline. */
static void change_beside(const char *script, void (*change)(struct engine_event *event))
{
    const char *const words[] = {"sh", "-c", script, NULL};
    struct run_options options = run_options_default(1);
    struct fixture f;
    setup(&f,
          HEAD "members: [n1, n2, n3]\nleader: n1\nuntil: 12s\n"
               "timeline: [{at: 0s, ctl: put a 1}, {at: 10s, ctl: get a}]\n",
          false);
    options.apps.beside = words;
    run_free(f.run);
    f.run = run_new(f.s, &options);
    f.event.run = change;
    engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + 11 * SEC_NS);
    go(&f);
    teardown(&f);
}

static void refuse_last_call(struct engine_event *event)
{
    struct call_log *log = &container_of(event, struct fixture, event)->run->journal->calls;
    struct call *call = &log->calls.items[log->calls.count - 1];
    call->end = CALL_END_ERROR;
    call->status = (uint8_t)err_grpc(ERR_ETCD_NO_SPACE);
    call->answer = call_bytes_keep(log, slice_str(err_text(ERR_ETCD_NO_SPACE)));
}

static void test_only_a_write_of_an_application_explains_an_alarm(void **state)
{
    (void)state;
    change_beside("etcdctl get b", refuse_last_call);
    BROKEN(RULE_REFUSAL);
    change_beside("etcdctl put b 1", refuse_last_call);
    assert_int_equal(evidence.runs[0].rules[RULE_REFUSAL].broken, 0);
}

static void warn_of_peer(struct engine_event *event)
{
    struct run *run = container_of(event, struct fixture, event)->run;
    struct observer *observer = &run->timeline->members[1].observer;
    observer->warned(observer, ABOUT_PEER_INACTIVE, "peer became inactive",
                     run->journal->members[2].id);
}

static void test_only_a_membership_change_of_an_application_explains_a_warning(void **state)
{
    (void)state;
    change_beside("etcdctl put b 1", warn_of_peer);
    BROKEN(RULE_WARNING);
    change_beside("! etcdctl member remove 1234", warn_of_peer);
    assert_int_equal(evidence.runs[0].rules[RULE_WARNING].broken, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_requested_removal_explains_a_leader_that_steps_down),
        cmocka_unit_test(test_the_first_read_counts_as_held_only_if_no_application_wrote),
        cmocka_unit_test(test_only_a_write_of_an_application_explains_an_alarm),
        cmocka_unit_test(test_only_a_membership_change_of_an_application_explains_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
