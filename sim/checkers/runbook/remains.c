/* Says what is wrong with the cluster that a runbook or the pods have left. */
#include "base/text.h"
#include "effect.h"
#include "journal/member_sets.h"
#include "pod_history.h"

#define LIFE_CYCLE (KIND(CHANGE_START) | KIND(CHANGE_STOP) | KIND(CHANGE_REMOVE))

void remains_add(struct remains *remains, const char *clause)
{
    buf_printf(&remains->words, "%s%s", remains->words.len > 0 ? "; " : "", clause);
}

bool survey_lists(const struct member_survey *survey, size_t member)
{
    return config_has(&survey->config, survey->ids[member]);
}

bool survey_votes(const struct member_survey *survey, size_t member)
{
    return config_votes(&survey->config, survey->ids[member]);
}

/* True if the runbook has started etcd on the machine, and has not stopped or removed it since. */
static bool was_left_started(const struct journal *journal, size_t member)
{
    const struct cause last = cause_before(journal, LIFE_CYCLE, member, INT64_MAX);
    return last.change != NULL && last.change->kind == CHANGE_START;
}

static const char *why_not_serving(const struct journal *journal, size_t member)
{
    const struct member_survey *survey = &journal->survey;
    const struct member_view *m = &journal->members[member];
    if (journal->pods->events.count > 0 &&
        (pod_replicas_at(journal, INT64_MAX) & bit(member)) == 0) {
        return "has no pod";
    }
    if (m->tls_problem != NULL) {
        return m->tls_problem;
    }
    if ((survey->running & bit(member)) == 0) {
        return "does not run";
    }
    if ((survey->foreign & bit(member)) != 0) {
        return "runs in another cluster";
    }
    if (m->lost_directory) {
        return "runs on a deleted data directory";
    }
    return m->deaf_to_clients ? "does not listen at its client URL" : "runs but does not serve";
}

struct remains remains_of_absent(struct journal *journal, uint64_t omitted)
{
    const struct member_survey *survey = &journal->survey;
    struct remains remains = {.words.mem = journal->mem};
    size_t machines = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const char *name = journal->members[i].spec->name;
        machines += survey_lists(survey, i);
        if (((survey->serving | omitted) & bit(i)) != 0) {
            continue;
        }
        if (survey_lists(survey, i)) {
            remains_add(&remains, text_printf(journal->mem, "the %s %s %s",
                                              survey_votes(survey, i) ? "voter" : "learner", name,
                                              why_not_serving(journal, i)));
            remains.members |= bit(i);
        } else if (survey->config.voter_count == 0 && journal->members[i].spec->listed) {
            remains_add(&remains,
                        text_printf(journal->mem, "%s %s", name, why_not_serving(journal, i)));
            remains.members |= bit(i);
        } else if (was_left_started(journal, i)) {
            remains_add(&remains,
                        text_printf(journal->mem, "%s was started, but is no member", name));
            machines++; /* it may be at the peer URL of a member that has never joined */
            remains.members |= bit(i);
        }
    }
    if (machines < survey->config.voter_count + survey->config.learner_count) {
        remains_add(&remains,
                    text_printf(journal->mem, "a member has a peer URL at which there is no %s",
                                host_noun(journal)));
    }
    return remains;
}

uint64_t unnamed_learners(const struct journal *journal)
{
    uint64_t learners = 0;
    EACH_MEMBER (i, journal->survey.serving) {
        learners |= survey_votes(&journal->survey, i) ? 0 : bit(i);
    }
    return learners & ~effect_of_run(journal).learners;
}

void remains_add_learners(struct journal *journal, struct remains *remains)
{
    EACH_MEMBER (i, unnamed_learners(journal)) {
        remains_add(remains, text_printf(journal->mem, "%s is still a learner",
                                         journal->members[i].spec->name));
    }
}

/* Clients that follow the member list cannot reach such a member from another machine. A connection
 * to the unspecified address goes to loopback, too. */
static bool advertises_only_loopback(const struct member_view *m)
{
    const char *urls = member_view_flag(m, NULL, "advertise-client-urls");
    for (struct slice rest = slice_str(urls != NULL ? urls : ""); rest.len > 0;) {
        const struct slice url = slice_cut(&rest, ',');
        if (text_find(url, "//localhost:") < 0 && text_find(url, "//127.") < 0 &&
            text_find(url, "//[::1]:") < 0 && text_find(url, "//0.0.0.0:") < 0) {
            return false;
        }
    }
    return urls != NULL;
}

/* The only member on a machine may be meant for the clients there, but a pod has no such clients.
 * An effect that names the URLs states that they are meant. */
static bool needs_remote_clients(const struct journal *journal)
{
    const struct runbook_effect effect = effect_of_run(journal);
    return (members_are_pods(&journal->options.apps.member) ||
            journal->survey.config.voter_count > 1) &&
           !effect_names_setting(&effect, "client-urls") &&
           !effect_names_setting(&effect, "advertise-client-urls");
}

/* A member that the others cannot dial serves over its own connections, but gets no snapshot. */
void remains_add_wrong_urls(struct journal *journal, struct remains *remains)
{
    const struct oracle_config *config = &journal->survey.config;
    const bool has_peers = config->voter_count + config->learner_count > 1;
    EACH_MEMBER (i, journal->survey.serving) {
        const struct member_view *m = &journal->members[i];
        if (advertises_only_loopback(m) && needs_remote_clients(journal)) {
            remains_add(remains, text_printf(journal->mem,
                                             "%s advertises only a loopback address to clients",
                                             m->spec->name));
        }
        if (m->misaddressed && has_peers) {
            remains_add(remains, text_printf(journal->mem, "%s does not listen at its peer URL %s",
                                             m->spec->name, m->peer_urls));
        }
    }
}
