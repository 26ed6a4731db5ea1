/* Tests the cluster that a runbook has left, with a put at each voter and a reboot of each member.
 * That of pods gets only the puts. The results are in journal.runbook. */
#include "base/duration.h"
#include "base/text.h"
#include "hosts/reboot.h"
#include "journal/cluster_state.h"
#include "journal/exit_output.h"
#include "journal/incident.h"
#include "journal/runbook.h"
#include "phases/phases.h"
#include "phases/request.h"
#include "scenario/etcd_settings.h"

#define LOOK_AGAIN_NS (100 * MS_NS)
#define REMOVAL_NS    (500 * MS_NS)
#define CATCH_UP_NS   (5 * SEC_NS)
#define SHUTDOWN_NS   (5 * MIN_NS)

/* Lets time pass. Returns false if the run cannot go on. */
static bool wait_for(const struct phase_host *host, int64_t wait_ns)
{
    struct journal *journal = host->timeline->journal;
    journal->stopping = false;
    phase_advance(host, journal_now(journal) + wait_ns);
    return journal_goes_on(journal) && host->timeline->platform->trouble == NULL;
}

static bool put_at_each_voter(const struct phase_host *host, struct final_request *request)
{
    struct journal *journal = host->timeline->journal;
    const struct member_survey *survey = &journal->survey;
    struct runbook_trial *trial = &journal->runbook->trial;
    for (size_t i = 0; i < journal->member_count; i++) {
        if ((survey->serving & bit(i)) == 0 || !config_votes(&survey->config, survey->ids[i]) ||
            final_request_repeat(host, request, bit(i))) {
            continue;
        }
        if (journal_goes_on(journal) && host->timeline->platform->trouble == NULL) {
            trial->refusing = i;
            trial->put_error = request->error != NULL ? request->error : "no response";
        }
        return false;
    }
    return true;
}

/* Settings --------------------------------------------------------------------------------------*/

/* Returns NULL if the flag is not set. */
static const char *value_of(const struct flag_list *flags, const char *name)
{
    static const struct member_spec nobody;
    return member_flag(&nobody, flags, name);
}

/* Returns NULL if they are the same. Unlike the difference of two states, this compares what the
 * processes were given: a misspelt or needless line shows too that a start has not loaded a file.
 */
static const char *changed_settings(struct mem *mem, const struct flag_list *before,
                                    const struct flag_list *after)
{
    struct buf text = {.mem = mem};
    for (const struct flag *f = after->items; f < after->items + after->count; f++) {
        const char *earlier = value_of(before, f->name);
        if (!etcd_setting_is_for_one_start(f->name) &&
            (earlier == NULL || strcmp(earlier, f->value) != 0)) {
            buf_printf(&text, "%s%s=%s", text_comma(text.len), f->name, f->value);
        }
    }
    for (const struct flag *f = before->items; f < before->items + before->count; f++) {
        if (!etcd_setting_is_for_one_start(f->name) && value_of(after, f->name) == NULL) {
            buf_printf(&text, "%sthe default of %s", text_comma(text.len), f->name);
        }
    }
    return text.len > 0 ? buf_cstr(&text) : NULL;
}

static const char *version_of(const struct timeline *t, size_t member)
{
    return incident_version(t->journal->incidents, member, INT64_MAX);
}

/* Reboots ---------------------------------------------------------------------------------------*/

static bool await_idle(const struct phase_host *host, const struct host *machine)
{
    const struct journal *journal = host->timeline->journal;
    const int64_t until_ns = journal_now(journal) + SHUTDOWN_NS;
    while (!reboot_is_idle(machine) && journal_now(journal) < until_ns) {
        if (!wait_for(host, LOOK_AGAIN_NS)) {
            return false;
        }
    }
    return true;
}

/* Returns false if the run cannot go on. */
static bool restart_machine(const struct phase_host *host, struct host *machine)
{
    /* etcd would refuse a hook's membership change so soon after the previous reboot. */
    if (reboot_runs_hooks(machine) && !wait_for(host, LINKS_OLD_NS)) {
        return false;
    }
    reboot_stop_units(machine);
    if (!await_idle(host, machine)) {
        return false;
    }
    reboot_remove_volatile(machine);
    if (!wait_for(host, REMOVAL_NS)) {
        return false;
    }
    reboot_cycle_power(machine);
    return await_idle(host, machine);
}

/* `before` is the member's view before the reboot. */
static enum reboot_result present_result(const struct journal *journal,
                                         const struct member_view *before)
{
    const struct member_view *m = &journal->members[before->index];
    const struct member_survey survey = survey_of(journal, member_reached(before));
    if (!m->running) {
        return REBOOT_DOWN;
    }
    if (m->forced) {
        return REBOOT_FORCED;
    }
    if (m->published && (m->foreign || m->epoch != before->epoch || m->id != before->id)) {
        return REBOOT_FOREIGN;
    }
    return (survey.serving & bit(m->index)) != 0 ? REBOOT_RETURNED : REBOOT_NOT_SERVING;
}

/* Returns false if the run has ended before the result was known. */
static bool reboot(const struct phase_host *host, struct host *machine, struct member_reboot *r)
{
    struct journal *journal = host->timeline->journal;
    const struct member_view *m = &journal->members[r->member];
    const struct member_view before = *m;
    const char *version = version_of(host->timeline, r->member);
    r->had_stale_start = reboot_had_stale_start(machine);
    journal_add_row(journal, ROW_PLAIN, m->spec->name, "its machine is rebooted");
    if (!restart_machine(host, machine)) {
        return false;
    }
    const int64_t until_ns = journal_now(journal) + settle_limit_ns(host->timeline);
    const size_t exits = journal->exits.count;
    const struct booted_units booted = reboot_start_units(machine);
    r->skipped_unit = booted.skipped;
    bool may_improve = true;
    while (may_improve && journal_now(journal) < until_ns) {
        if (!wait_for(host, LOOK_AGAIN_NS)) {
            return false;
        }
        r->result = present_result(journal, &before);
        may_improve = r->result == REBOOT_NOT_SERVING ||
                      (r->result == REBOOT_DOWN && !reboot_is_idle(machine));
    }
    if (booted.rival != NULL) {
        r->result = REBOOT_RIVAL_UNIT;
        r->error = text_printf(journal->mem, "%s is enabled", booted.rival);
    } else if (r->result == REBOOT_DOWN && !booted.has_member) {
        r->result = REBOOT_NOT_ENABLED;
    } else if (journal->exits.count > exits) {
        const char *cause = survey_hindrance(&host->timeline->members[r->member]);
        r->log = cause != NULL ? NULL : logged_last(journal->mem, m, 1);
        r->error = text_printf(journal->mem, "etcd exits with code %d: %s", m->exit_code,
                               cause != NULL ? cause : r->log);
    } else if (r->result == REBOOT_DOWN) {
        r->error = "the unit fails before it executes etcd";
    }
    r->new_settings = changed_settings(journal->mem, &before.flags, &m->flags);
    if (strcmp(version, version_of(host->timeline, r->member)) != 0) {
        r->new_settings = text_printf(journal->mem, "%s in place of %s",
                                      version_of(host->timeline, r->member), version);
    }
    return true;
}

/* Returns true if all have returned. */
static bool reboot_members(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    struct runbook_trial *trial = &t->journal->runbook->trial;
    for (uint64_t rest = t->journal->survey.serving; rest != 0 && !trial->has_failed;
         rest &= rest - 1) {
        const size_t member = (size_t)__builtin_ctzll(rest);
        struct host *machine = reboot_host(t->hosts, member);
        struct member_reboot r = {
            .member = member, .result = REBOOT_NO_UNIT, .unit = reboot_unit(machine)};
        if (r.unit != NULL && !reboot(host, machine, &r)) {
            trial->is_cut = true;
            return false;
        }
        trial->has_failed = r.result != REBOOT_RETURNED && r.result != REBOOT_NO_UNIT;
        *PUSH(t, trial->reboots) = r;
    }
    return !trial->has_failed;
}

/* Returns the members that serve and have these entries. A poll may show that a moment late. */
static uint64_t await_caught_up(const struct phase_host *host, index_t committed)
{
    const struct journal *journal = host->timeline->journal;
    const int64_t until_ns = journal_now(journal) + CATCH_UP_NS;
    while ((journal->survey.serving & ~survey_of(journal, committed).serving) != 0 &&
           journal_now(journal) < until_ns && wait_for(host, LOOK_AGAIN_NS)) {
    }
    return survey_of(journal, committed).serving;
}

static bool has_succeeded(const struct runbook_record *record)
{
    const struct runbook_attempt *last = &record->attempts.items[record->attempts.count - 1];
    return last->end == ATTEMPT_EXITED && last->exit_code == 0;
}

void phase_try_runbook_result(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    struct runbook_trial *trial = &journal->runbook->trial;
    if ((journal->runbook->commands.count == 0 && t->pods == NULL) || !journal_goes_on(journal) ||
        !journal->settle.done || t->settle.set == 0 || journal->survey.foreign != 0) {
        return;
    }
    const char *key = t->pods != NULL ? "after-pods" : "after-runbook";
    struct final_request *request = final_request_new(t, key);
    request->kind = FINAL_PUT;
    request->key = key;
    if (!put_at_each_voter(host, request) || t->pods != NULL || !has_succeeded(journal->runbook)) {
        return;
    }
    /* Writes to a member that returns in another cluster would bury that cause under its effects.
     */
    probes_end(t);
    trial->has_rebooted = trial->is_rebooting = true;
    const bool have_returned = reboot_members(host);
    trial->is_rebooting = false;
    if (have_returned) {
        const index_t committed = journal->commit_max;
        (void)put_at_each_voter(host, request);
        phase_read_state(host, &journal->runbook->states->rebooted,
                         await_caught_up(host, committed));
    }
}
