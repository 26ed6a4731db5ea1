/* Checks the puts and reboots with which the cluster is tested after a runbook. */
#include "base/text.h"
#include "impl.h"

void fail_put(struct journal *journal, enum rule_name rule, const char *what)
{
    const struct runbook_trial *trial = &journal->runbook->trial;
    const bool lacks_space = strstr(trial->put_error, err_text(ERR_ETCD_NO_SPACE)) != NULL;
    const char *why = text_printf(journal->mem, "a put at %s: %s",
                                  journal->members[trial->refusing].spec->name, trial->put_error);
    rule_broken(journal, rule,
                (struct breach){.what = what,
                                .details = lacks_space
                                               ? "the alarm NOSPACE is active: compact, defragment "
                                                 "every member, and then disarm it"
                                               : NULL,
                                .why = failure_wrapped(journal, why),
                                .place = "put",
                                .members = bit(trial->refusing),
                                .origin.why = "the put at the end failed",
                                .origin.is_blank = true});
}

static void fail_reboot(struct journal *journal, const struct member_reboot *reboot)
{
    static const struct {
        const char *place;
        const char *what;
        const char *advice;
    } kinds[] = {
        [REBOOT_RETURNED] =
            {"not-loaded", "has other settings than after the runbook's start",
             "a change needs a restart, and that of a unit `systemctl daemon-reload` before it"},
        [REBOOT_NOT_ENABLED] = {"not-enabled", "stays down, because its unit is not enabled",
                                "`systemctl enable` lets a unit start at boot"},
        [REBOOT_RIVAL_UNIT] = {"old-unit", "is started by its former unit",
                               "`systemctl disable` the former unit, and enable the new one"},
        [REBOOT_DOWN] = {"down", "does not start", NULL},
        [REBOOT_FORCED] =
            {"forced", "forces a new cluster",
             "remove force-new-cluster from its settings once it has started with it"},
        [REBOOT_FOREIGN] = {"other-cluster", "runs in another cluster", NULL},
        [REBOOT_NOT_SERVING] = {"not-serving", "runs but does not serve", NULL}};
    struct buf why = {.mem = journal->mem};
    buf_printf(&why, "its unit is %s", reboot->unit);
    const char *log = NULL;
    if (reboot->error != NULL) {
        const char *error = failure_wrapped(journal, reboot->error);
        buf_printf(&why, "\n%s", error);
        log = unless_wrapped(reboot->log, error);
    }
    if (reboot->new_settings != NULL) {
        buf_printf(&why, "\n%s",
                   failure_wrapped(journal, text_printf(journal->mem, "the reboot has loaded %s",
                                                        reboot->new_settings)));
    }
    rule_broken(journal, RULE_RUNBOOK_REBOOT,
                (struct breach){.what = text_printf(journal->mem, "after a reboot, %s %s",
                                                    journal->members[reboot->member].spec->name,
                                                    kinds[reboot->result].what),
                                .details = kinds[reboot->result].advice,
                                .why = buf_cstr(&why),
                                .log = log,
                                .place = kinds[reboot->result].place,
                                .members = bit(reboot->member),
                                .origin.why = "the machine was rebooted after the runbook",
                                .origin.is_blank = true});
}

static bool was_started_after_its_changes(const struct journal *journal, size_t member)
{
    const struct cause last =
        cause_before(journal, KIND(CHANGE_FILE) | KIND(CHANGE_START), member, INT64_MAX);
    return last.change != NULL && last.change->kind == CHANGE_START;
}

void check_reboots(struct journal *journal)
{
    const struct runbook_trial *trial = &journal->runbook->trial;
    unsigned reported = 0; /* the results */
    ARRAY_EACH (reboot, trial->reboots) {
        const char *name = journal->members[reboot->member].spec->name;
        const bool has_returned = reboot->result == REBOOT_RETURNED;
        if (reboot->skipped_unit != NULL) {
            warn_of(journal,
                    text_printf(journal->mem,
                                "the reboot of %s has left out %s, which Quorate cannot run", name,
                                reboot->skipped_unit));
        }
        if (reboot->result == REBOOT_NO_UNIT) {
            rule_exempted_as(journal, RULE_RUNBOOK_REBOOT, EXEMPTION_NO_UNIT,
                             text_printf(journal->mem,
                                         "no unit has started %s, so a reboot may leave it down",
                                         name),
                             1);
        } else if (has_returned && reboot->new_settings == NULL) {
            rule_held(journal, RULE_RUNBOOK_REBOOT);
        } else if (has_returned && !reboot->had_stale_start &&
                   !was_started_after_its_changes(journal, reboot->member)) {
            rule_exempted_as(journal, RULE_RUNBOOK_REBOOT, EXEMPTION_NOT_RESTARTED,
                             text_printf(journal->mem, "only a reboot of %s has loaded %s", name,
                                         reboot->new_settings),
                             1);
        } else if ((reported & KIND(reboot->result)) == 0) {
            reported |= KIND(reboot->result);
            fail_reboot(journal, reboot);
        }
    }
    if (trial->put_error != NULL) {
        fail_put(journal, RULE_RUNBOOK_REBOOT,
                 "after a reboot of its members, the cluster refuses writes");
    }
}
