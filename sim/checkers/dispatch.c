/* Passes the events of a run to the online checks, and starts the checkers after it. */
#include "checkers/checkers.h"

#include "impl.h"

struct checkers *checkers_new(struct journal *journal)
{
    struct checkers *check = mem_zalloc(journal->mem, 1, sizeof(*check));
    check->facts = facts_new(journal);
    check->service = service_new(check->facts);
    return check;
}

void checkers_observed(struct checkers *check, const struct member_view *m,
                       const struct obs_event *e)
{
    facts_observed(check->facts, m, e);
    if (facts_follow_leader(check->facts)) {
        service_observed(check->service, m, e);
    }
    if (journal_can(check->facts->journal, SEES_EVENTS)) {
        upkeep_observed(check->service, m, e);
    }
    if (e->kind == OBS_ROLE) {
        check_epochs_apart(check->facts->journal, m);
    }
}

void checkers_changed(struct checkers *check)
{
    step_down_update(check->service);
    facts_survey(check->facts);
    service_look(check->service, true);
    check_polled_forces(check->service);
}

void checkers_due(struct checkers *check)
{
    service_look(check->service, false);
}

void checkers_disturbance(struct checkers *check, uint64_t victims)
{
    step_down_update(check->service);
    facts_disturbed(check->facts, victims);
}

void checkers_timeline(struct checkers *check)
{
    check_step_downs(check->service);
    facts_end_timeline(check->facts);
    check_find_epoch_starts(check->facts->journal);
    checkers_after_timeline(check->facts);
}

void checkers_run(struct checkers *check)
{
    facts_finish(check->facts);
    check_find_epoch_starts(check->facts->journal);
    check_promotions(check->service);
    if (journal_is_etcd(check->facts->journal)) {
        etcd_add_incidents(check->facts);
        check->facts->journal->split = etcd_split(check->facts);
        etcd_name_failures(check->facts->journal, 0);
    }
    checkers_after_run(check->facts);
    check_upkeep(check->service);
    size_t named = check->facts->journal->failures.count;
    journal_add_deferred(check->facts->journal);
    etcd_name_failures(check->facts->journal, named);
    journal_join_failures(check->facts->journal);
    rules_end(check->facts->journal);
}
