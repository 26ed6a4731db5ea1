/* An application hides a broken etcd only by requests that can explain what etcd did. */
#define _DEFAULT_SOURCE
#include "on_etcd.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_requested_removal_explains_a_leader_that_steps_down),
        cmocka_unit_test(test_the_first_read_counts_as_held_only_if_no_application_wrote),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
