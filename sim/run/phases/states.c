/* Records the state of the cluster after a runbook, or after the upgrade of a chart. */
#include "cluster/states.h"
#include "base/duration.h"
#include "journal/runbook.h"
#include "phases/phases.h"

#define COMMIT_NS (110 * MS_NS) /* etcd commits its database every 100 ms */
#define READS_MAX 4

void phase_read_state(const struct phase_host *host, struct cluster_state *state, uint64_t serving)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    const struct machine *of_operator = t->command_host != NULL ? t->command_host : t->client_host;
    for (int reads = 1; !cluster_read_state_after(&t->cluster, of_operator, serving, state);
         reads++) {
        if (reads == READS_MAX || !journal_goes_on(journal) || t->platform->trouble != NULL) {
            return;
        }
        journal->stopping = false;
        phase_advance(host, journal_now(journal) + COMMIT_NS);
    }
}

void phase_read_state_after(const struct phase_host *host)
{
    struct journal *journal = host->timeline->journal;
    struct cluster_states *states = journal->runbook->states;
    if (states->before.is_taken) {
        const struct member_survey survey =
            journal->survey.is_taken ? journal->survey : survey_of(journal, 0);
        phase_read_state(host, &states->after, survey.serving);
    }
}
