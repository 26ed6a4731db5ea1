/* The last phases of a run with applications. */
#include "run.h"

static bool goes_on(const struct run *run)
{
    return journal_goes_on(run->journal) && run->platform->trouble == NULL;
}

static void wait_until(struct run *run, int64_t until_ns)
{
    run->journal->stopping = false;
    if (until_ns > journal_now(run->journal)) {
        run_loop(run, until_ns);
    }
}

void applications_finish(struct run *run, int64_t settle_ns)
{
    struct journal *journal = run->journal;
    struct timeline *t = run->timeline;
    if (goes_on(run) && instances_await_finally(t)) {
        wait_until(run, journal->end_ns + settle_ns);
        instances_check_finally(t);
    }
    int64_t wait_ns = goes_on(run) ? etcd_tools_await(t) : 0;
    if (wait_ns > 0) {
        wait_until(run, journal_now(journal) + wait_ns);
        etcd_tools_check(t, wait_ns);
    }
    wait_ns = goes_on(run) ? application_await(t) : 0;
    if (wait_ns > 0) {
        wait_until(run, journal->end_ns + wait_ns);
    }
    application_end(t);
    while (goes_on(run) && instances_await_ends(t)) {
        wait_until(run, INT64_MAX); /* SIGKILL follows SIGTERM */
    }
    instances_survey(t);
}
