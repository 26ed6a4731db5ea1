/* Records the state in which a runbook or the pods have left the members. The phase only waits. */
#include "base/duration.h"
#include "base/text.h"
#include "cluster/scripts.h"
#include "fault/installed_files.h"
#include "journal/runbook.h"
#include "phases/phases.h"
#include "unknown_variables.h"

#define LOOK_AGAIN_NS  (250 * MS_NS)
#define LOG_OF_REMOVAL "permanently removed"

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

static bool has_logged(const struct member *m, const char *words)
{
    return m->node != NULL && text_find(task_output(m->node, ENV_STDERR), words) >= 0;
}

const char *survey_hindrance(const struct member *m)
{
    if (has_logged(m, LOG_OF_REMOVAL)) {
        return "its data is that of a removed member";
    }
    if (!has_logged(m, "cluster ID mismatch")) {
        return NULL;
    }
    /* Without a cluster that serves, there is none to join, and the data may be the only copy. */
    return (m->cluster->journal->survey.serving & ~bit(m->index)) == 0
               ? "it logs a cluster ID mismatch"
               : "it logs a cluster ID mismatch; a member joins with an empty data directory and "
                 "initial-cluster-state=existing";
}

/* True if a line of the member's log has "permission denied" for a path in this directory. */
static bool has_logged_denial(const struct member *m, const char *directory)
{
    const char *itself = text_printf(m->cluster->journal->mem, "%s: permission denied", directory);
    const char *below = text_printf(m->cluster->journal->mem, "%s/member", directory);
    for (struct slice rest = task_output(m->node, ENV_STDERR); rest.len > 0;) {
        const struct slice line = slice_cut(&rest, '\n');
        if (text_find(line, itself) >= 0 ||
            (text_find(line, below) >= 0 && text_find(line, "permission denied") >= 0)) {
            return true;
        }
    }
    return false;
}

/* Adds to runbook_record.wrong_settings if etcd has exited because it may not use its data. */
static void note_denied_data(struct journal *journal, const struct member *m)
{
    if (m->scripted == NULL || m->node == NULL || m->view->running || m->view->exit_code <= 0) {
        return;
    }
    const struct installed_files *files = member_installed_files(m);
    const char *path = member_flag(m->spec, &m->view->flags, "data-dir");
    if (files == NULL || files->member_user == 0 || path == NULL || *path == '\0') {
        return;
    }
    const char *directory = text_printf(journal->mem, "/%s", path);
    if (!has_logged_denial(m, directory)) {
        return;
    }
    const char *service = journal->s->hosts.user != NULL ? journal->s->hosts.user : "etcd";
    const char *user = files->member_user == files->data_user
                           ? service
                           : text_printf(journal->mem, "%u", files->member_user);
    const char *earlier = journal->runbook->wrong_settings;
    struct buf text = {.mem = journal->mem};
    if (earlier != NULL) {
        buf_printf(&text, "%s\n", earlier);
    }
    buf_printf(&text,
               "%s runs as the user %s, who may not use its data directory; before its start, "
               "run `chown -R %s ",
               m->spec->name, user, user);
    text_printable(&text, slice_str(directory));
    buf_add_str(&text, "`");
    journal->runbook->wrong_settings = buf_cstr(&text);
}

static void read_logs(const struct timeline *t)
{
    const char **all = mem_zalloc(t->mem, SCENARIO_MEMBERS_MAX, sizeof(all[0]));
    for (size_t i = 0; i < t->member_count; i++) {
        all[i] =
            (t->journal->survey.serving & bit(i)) == 0 ? survey_hindrance(&t->members[i]) : NULL;
        if (t->s->runbook && (t->journal->survey.serving & bit(i)) == 0) {
            t->journal->runbook->wrong_data[i] = has_logged(&t->members[i], LOG_OF_REMOVAL)
                                                     ? "on the data of a removed member"
                                                     : given_peers_wrong_data(&t->members[i]);
            t->journal->runbook->emptied |= given_peers_was_emptied(&t->members[i]) ? bit(i) : 0;
        }
    }
    t->journal->runbook->hindrances = all;
    if (t->s->runbook) {
        t->journal->runbook->wrong_settings =
            given_peers_explain(&t->cluster, ~t->journal->survey.serving);
        for (size_t i = 0; i < t->member_count; i++) {
            note_denied_data(t->journal, &t->members[i]);
        }
    }
    report_unknown_variables(t);
}

void phase_survey_members(const struct phase_host *host)
{
    struct journal *journal = host->timeline->journal;
    const int64_t until_ns = journal_now(journal) + settle_limit_ns(host->timeline);
    const index_t committed = journal->commit_max;
    const bool is_wanted =
        journal->s->runbook || (host->timeline->pods != NULL && journal->settle.done);
    while (is_wanted && journal_goes_on(journal)) {
        journal->survey = survey_of(journal, committed);
        if (!may_improve(journal) || journal_now(journal) >= until_ns ||
            host->timeline->platform->trouble != NULL) {
            break;
        }
        journal->stopping = false;
        phase_advance(host, journal_now(journal) + LOOK_AGAIN_NS);
    }
    if (journal->survey.is_taken) {
        /* A restart that the script has not waited for can come after the recovery. */
        settle_drop_if_misconfigured(host->timeline);
        read_logs(host->timeline);
    }
}
