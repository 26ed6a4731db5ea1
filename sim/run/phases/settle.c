/* The phases with which every run follows its timeline. */
#include "base/macros.h"
#include "base/text.h"
#include "cluster/scripts.h"
#include "journal/rule_results.h"
#include "phases/phases.h"

void phase_read_expected_keys(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    if (journal_goes_on(t->journal) && !t->journal->timeline_incomplete && keys_begin(t)) {
        t->journal->stopping = false;
        phase_advance(host, journal_observed_ns(t->journal) + 2 * OP_TIMEOUT_NS);
    }
}

int64_t settle_limit_ns(const struct timeline *t)
{
    const struct oracle_timeouts *timeouts = &t->journal->oracle.timeouts;
    if (t->journal->system->declares_recovery_time && t->s->settle_ns == SCENARIO_SETTLE_NS) {
        return t->journal->oracle.bound_ns + OP_TIMEOUT_NS;
    }
    bool grows = t->s->settle_ns == SCENARIO_SETTLE_NS && timeouts->distance_ns > 0;
    return t->s->settle_ns + (grows ? oracle_election_limit_ns(timeouts) : 0);
}

static int64_t deadline_ns(const struct timeline *t, int64_t began_ns)
{
    const struct journal *journal = t->journal;
    int64_t silent_ns = journal->tcp.obstructs ? journal_now(journal) : journal->tcp.obstructed_ns;
    return MAX(began_ns, MIN(silent_ns, began_ns + TCP_RTO_MAX_NS)) + settle_limit_ns(t);
}

void phase_await_recovery(const struct phase_host *host, int64_t began_ns)
{
    const struct timeline *t = host->timeline;
    int64_t until_ns = journal_now(t->journal);
    t->journal->stopping = false;
    while (!t->journal->stopping && journal_goes_on(t->journal) &&
           until_ns < deadline_ns(t, began_ns)) {
        until_ns = deadline_ns(t, began_ns);
        phase_advance(host, until_ns);
    }
}

void settle_drop_if_misconfigured(struct timeline *t)
{
    if (t->s->runbook && t->s->settle && journal_goes_on(t->journal) &&
        journal_leader(t->journal) == SIZE_MAX && given_peers_cannot_meet(&t->cluster)) {
        t->settle.set = 0;
        t->settle.stage = SETTLE_EXEMPTED;
        t->journal->settle.done = true;
    }
}

void phase_settle(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    if (!journal_goes_on(journal) || !t->s->settle) {
        return;
    }
    journal->stopping = false;
    settle_begin(t);
    if (journal->member_count > 0) {
        phase_await_recovery(host, journal_now(journal));
    }
    if (!journal->settle.done) {
        settle_drop_if_misconfigured(t);
    }
    journal->settle.timed_out = !journal->settle.done && journal_goes_on(journal);
    bool exempted = t->s->unbounded && t->beyond_budget;
    if (journal->settle.timed_out && !exempted) {
        const char *text =
            text_printf(journal->mem,
                        "the cluster did not recover within %llds after all faults had ended\n"
                        "%s",
                        (long long)(settle_limit_ns(t) / SEC_NS), settle_awaited(t));
        rule_broken(journal, RULE_SETTLE, (struct breach){.text = text});
    }
}
