/* Real members are assigned to their clusters by their flags and directories. */
#include "unit/sim/cmd/program.h"

#define PATIENT "--command-timeout=60s"
#define HEAD    "version: 2\nscenario: s\nflags: {election-timeout: 500, heartbeat-interval: 50}\n"

static void test_cluster_that_is_founded_again_has_its_own_history(void **state)
{
    (void)state;
    write_file("again.yaml", HEAD "members: 1\ntimeline:\n"
                                  "  - {ctl: put a 1 " PATIENT ", expect: ok}\n"
                                  "  - {after: 500ms, crash: n1}\n"
                                  "  - {start: {member: n1, dir: empty}, expect: {lost: 1}}\n"
                                  "  - {when: joined(n1), within: 30s}\n"
                                  "  - {ctl: get a " PATIENT ", expect: {exit: 0, stdout: ''}}\n");
    assert_int_equal(quorate("run again.yaml --on quorated"), 0);
    assert_says("another cluster, bootstrapped by n1; lost: 1 write");
}

static void test_added_member_that_founds_its_own_cluster_is_a_split_brain(void **state)
{
    (void)state;
    write_file("split.yaml",
               HEAD "members: 1\ntimeline:\n"
                    "  - {ctl: 'member add n2 --learner --peer-urls=${n2.peer} " PATIENT
                    "', expect: ok}\n"
                    "  - start: {member: n2, flags: {initial-cluster-state: new, "
                    "initial-cluster: 'n2=${n2.peer}'}}\n"
                    "    expect: {lost: 1}\n"
                    "  - {when: role(n2) == leader, within: 30s}\n"
                    "  - {ctl: put a left " PATIENT ", via: n2, expect: ok}\n"
                    "  - {ctl: put a right " PATIENT ", via: n1, expect: ok}\n"
                    "  - {after: 500ms}\n");
    assert_int_equal(quorate("run split.yaml --on quorated"), 0);
    assert_says("caveat     split brain");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cluster_that_is_founded_again_has_its_own_history),
        cmocka_unit_test(test_added_member_that_founds_its_own_cluster_is_a_split_brain),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}
