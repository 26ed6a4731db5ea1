/* Records the state in which a runbook has left the members. The phase only waits. */
#include "base/duration.h"
#include "phases/phases.h"

#define LOOK_AGAIN_NS (250 * MS_NS)

struct member_survey survey_of(const struct journal *journal, index_t committed)
{
    struct member_survey survey = {.is_taken = true,
                                   .time_ns = journal_now(journal),
                                   .config = journal->newest,
                                   .running = journal_running(journal)};
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        survey.ids[i] = m->id;
        if (m->running && (m->foreign || m->epoch != journal->epoch)) {
            survey.foreign |= bit(i);
        } else if (m->running && m->published && m->leader != 0 && !m->deaf_to_clients &&
                   !m->lost_directory && config_has(&journal->newest, m->id) &&
                   member_reached(m) >= committed) {
            survey.serving |= bit(i);
        }
    }
    return survey;
}

/* True if a member that does not serve may still begin to. */
static bool may_improve(const struct journal *journal)
{
    const struct member_survey *survey = &journal->survey;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        const bool restarts = !m->kept_down && config_has(&journal->newest, m->id);
        if ((m->running || restarts) && ((survey->serving | survey->foreign) & bit(i)) == 0) {
            return true;
        }
    }
    return false;
}

void phase_survey_members(const struct phase_host *host)
{
    struct journal *journal = host->timeline->journal;
    const int64_t until_ns = journal_now(journal) + settle_limit_ns(host->timeline);
    const index_t committed = journal->commit_max;
    while (journal->s->runbook && journal_goes_on(journal)) {
        journal->survey = survey_of(journal, committed);
        if (!may_improve(journal) || journal_now(journal) >= until_ns ||
            host->timeline->platform->trouble != NULL) {
            return;
        }
        journal->stopping = false;
        phase_advance(host, journal_now(journal) + LOOK_AGAIN_NS);
    }
}
