/* Ends of calls that only etcd's internals explain. Each test changes one call after a run of the
 * built-in server, and checks the calls again as if they were etcd's. */
#include "support/told.h"

#include "base/each.h"
#include "base/fmt.h"
#include "checkers/checkers.h"
#include "systems/checker.h"
#include "systems/systems.h"

struct ending {
    enum call_method method;
    const char *error; /* NULL: the call ends without one */
    bool bare;         /* it was sent without the client library */
};

/* The call is open from 1s to 2s, while the step runs. */
static void check(const char *step, struct ending ending)
{
    struct fixture f;
    char text[512];
    fmt(text, sizeof(text),
        "version: 2\nscenario: t\nmembers: [n1, n2, n3]\nleader: n1\nuntil: 6s\ntimeline: [%s]\n"
        "load: {endpoints: [n2], requests: [{at: 1s, put: 1}]}\n",
        step);
    setup(&f, text, false);
    go(&f);
    struct journal *journal = f.run->journal;
    const struct system *own = journal->system;
    for (struct call *call = journal->calls.calls.items;
         call < journal->calls.calls.items + journal->calls.calls.count; call++) {
        if (call->route->client->source == SOURCE_LOAD) {
            call->method = ending.method;
            call->bare = ending.bare;
            call->end = ending.error != NULL ? CALL_END_ERROR : CALL_END_OK;
            call->end_ns = journal->zero_ns + 2 * SEC_NS;
            call->status = ending.error != NULL ? GRPC_UNKNOWN : GRPC_OK;
            call->answer = call_bytes_keep(&journal->calls,
                                           slice_str(ending.error != NULL ? ending.error : ""));
        }
    }
    journal->system = system_of(&(struct target){.etcd = true});
    check_broken_calls(f.run->checkers->facts);
    journal->system = own;
    evidence_note(&journal->tally);
    teardown(&f);
}

static void test_a_proposal_is_dropped_only_during_a_transfer(void **state)
{
    const struct ending dropped = {METHOD_PUT, "raft proposal dropped", false};
    (void)state;
    check("{at: 1500ms, ctl: 'move-leader ${n3.id}', via: n1}", dropped);
    EXEMPTED(EXEMPTION_DROPPED_PROPOSAL);
    check("{at: 4s, ctl: 'move-leader ${n3.id}', via: n1}", dropped);
    BEYOND(EXEMPTION_DROPPED_PROPOSAL);
}

static void test_a_defragmentation_passes_on_only_errors_of_its_own_disk(void **state)
{
    const struct ending failed = {METHOD_DEFRAGMENT, "write db.tmp: input/output error", false};
    (void)state;
    check("{at: 1500ms, disk: {member: n2, stall: true}, for: 100ms}", failed);
    EXEMPTED(EXEMPTION_FAILED_DEFRAGMENT);
    check("{at: 4s, disk: {member: n2, stall: true}, for: 100ms}", failed);
    BEYOND(EXEMPTION_FAILED_DEFRAGMENT);
}

static void test_an_observation_may_end_without_an_error_but_no_watch(void **state)
{
    (void)state;
    check("", (struct ending){METHOD_OBSERVE, NULL, false});
    EXEMPTED(EXEMPTION_ENDED_OBSERVATION);
    check("", (struct ending){METHOD_WATCH, NULL, false});
    BEYOND(EXEMPTION_ENDED_OBSERVATION);
}

static void test_only_a_call_without_the_client_library_may_be_reset(void **state)
{
    (void)state;
    check("", (struct ending){METHOD_PUT, "transport is closing", true});
    EXEMPTED(EXEMPTION_JSON_RESET);
    check("", (struct ending){METHOD_PUT, "transport is closing", false});
    BEYOND(EXEMPTION_JSON_RESET);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_proposal_is_dropped_only_during_a_transfer),
        cmocka_unit_test(test_a_defragmentation_passes_on_only_errors_of_its_own_disk),
        cmocka_unit_test(test_an_observation_may_end_without_an_error_but_no_watch),
        cmocka_unit_test(test_only_a_call_without_the_client_library_may_be_reset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
