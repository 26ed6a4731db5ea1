/* The last phases of a run with applications. */
#include "base/duration.h"
#include "holdings.h"
#include "timeline/canaries.h"
#include "timeline/instances.h"

#define LOOK_AGAIN_NS (500 * MS_NS)

bool applications_go_on(const struct timeline *t)
{
    return journal_goes_on(t->journal) && t->platform->trouble == NULL &&
           !t->app_checks->has_ended_run;
}

static void wait_until(const struct phase_host *host, int64_t until_ns)
{
    const struct timeline *t = host->timeline;
    t->journal->stopping = false;
    if (until_ns > journal_now(t->journal)) {
        phase_advance(host, until_ns);
    }
}

/* A stalled cluster has used up the time to settle, so the applications get it again, and once
 * more if the cluster settles meanwhile. */
static void await_finally(const struct phase_host *host)
{
    const struct timeline *t = host->timeline;
    const struct journal *journal = t->journal;
    bool is_stalled = !journal->settle.done;
    phase_await_recovery(host, is_stalled ? journal_now(journal) : journal_observed_ns(journal));
    if (is_stalled && journal->settle.done && applications_go_on(t) && instances_owe_finally(t)) {
        phase_await_recovery(host, journal_now(journal));
    }
}

void phase_find_cut_off_instances(const struct phase_host *host)
{
    canaries_end(host->timeline);
    if (applications_go_on(host->timeline)) {
        holdings_plan(host->timeline);
        recoveries_plan(host->timeline);
        holdings_survey(host->timeline);
    }
}

static void await_recoveries(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    const int64_t began_ns = journal_now(t->journal);
    for (int64_t waited_ns = 0; applications_go_on(t) && recoveries_await(t, waited_ns);) {
        waited_ns += LOOK_AGAIN_NS;
        wait_until(host, began_ns + waited_ns);
    }
    if (applications_go_on(t)) {
        holdings_survey(t);
        holdings_await(host, began_ns);
    }
    if (applications_go_on(t) && t->journal->holding_checks.count > 0) {
        holdings_survey(t); /* the final outage also takes what is not declared */
    }
}

static bool has_final_outage(const struct scenario *s)
{
    for (size_t i = 0; i < s->app_count; i++) {
        if (s->apps[i].has_final_outage) {
            return true;
        }
    }
    return false;
}

static void await_canaries(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    while (applications_go_on(t) && canaries_are_pending(t)) {
        wait_until(host, journal_now(t->journal) + LOOK_AGAIN_NS);
    }
}

void phase_finish_applications(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    if (applications_go_on(t) && instances_await_finally(t)) {
        await_finally(host);
        instances_check_finally(t);
    }
    const struct app_tools *tools = journal->system->tools;
    int64_t wait_ns = applications_go_on(t) && tools != NULL ? tools->await(t) : 0;
    if (wait_ns > 0) {
        wait_until(host, journal_now(journal) + wait_ns);
        tools->check(t, wait_ns);
    }
    wait_ns = applications_go_on(t) ? application_await(t) : 0;
    if (wait_ns > 0) {
        wait_until(host, journal_observed_ns(journal) + wait_ns);
    }
    application_end(t);
    if (applications_go_on(t)) {
        canaries_begin_check(t, false);
    }
    /* A final outage can break a service, but it can also wake one that the faults have broken. */
    if (journal->holding_checks.count > 0 && has_final_outage(t->s)) {
        await_canaries(host);
    }
    const size_t fault_count = journal->faults.count;
    await_recoveries(host);
    if (applications_go_on(t) && journal->faults.count > fault_count) {
        canaries_begin_check(t, true);
    }
    await_canaries(host);
    wait_ns = applications_go_on(t) ? takeovers_await(t) : 0;
    if (wait_ns > 0) {
        wait_until(host, journal_now(journal) + wait_ns);
        takeovers_check(t);
    }
    while (applications_go_on(t) && instances_await_ends(t)) {
        wait_until(host, INT64_MAX); /* SIGKILL follows SIGTERM */
    }
    instances_survey(t);
}
