/* Instances after the timeline: their faults end, they print `finally`, and they get SIGTERM. */
#include "apps_impl.h"
#include "base/duration.h"
#include "base/text.h"
#include "clients/clients_impl.h"
#include "faults/faults_impl.h"
#include "journal/fault_ends.h"
#include "journal/rule_results.h"
#include "timeline/instances.h"

static bool apps_have_finally(const struct scenario *s)
{
    for (size_t k = 0; k < s->app_count; k++) {
        if (s->apps[k].checks[APP_FINALLY].count > 0) {
            return true;
        }
    }
    return false;
}

/* `never` counts only once a line has shown that the output of its application arrives. One that
 * logs rarely gets the time of `finally` for that. */
static bool first_line_is_owed(const struct timeline *t)
{
    for (size_t k = 0; k < t->s->app_count && t->s->settle; k++) {
        const struct app_spec *app = &t->s->apps[k];
        if (app->checks[APP_NEVER].count > 0 && !t->app_checks->patterns[k].has_read_line &&
            (app_instances(app) & instances_running(t)) != 0) {
            return true;
        }
    }
    return false;
}

bool apps_outlast_timeline(const struct timeline *t)
{
    return apps_have_finally(t->s) || first_line_is_owed(t) || scenario_tool_count(t->s) > 0 ||
           takeovers_are_pending(t) || recoveries_are_pending(t) ||
           t->journal->holding_checks.count > 0 || t->canaries != NULL;
}

static void heal(struct instance *instance)
{
    static const struct clock_action any = {.has_offset = true, .has_drift = true};
    if (journal_can(instance->process.timeline->journal, CAN_SLOW_PROCESSORS)) {
        machine_slow_cpu(instance->machine, CPU_NORMAL);
    }
    if (instance->process.view->clock_changed) {
        clock_fault_end(instance->machine, &any, &instance->wall_offset_ns);
    }
    machine_disk_heal(instance->machine, DISK_ALL_FAULTS);
    instance_end_faults(instance, FAULT_OF_CPU | FAULTS_OF_CLOCK | FAULT_OF_DISK);
    instance_resume(instance);
}

static void stop_all(struct timeline *t)
{
    for (size_t i = 0; i < t->s->instance_count; i++) {
        struct instance *instance = &t->instances[i];
        if (!instance->process.muted) {
            instance->process.muted = true;
            heal(instance);
            instance_shut_down(instance);
        }
    }
}

void instances_settle(struct timeline *t)
{
    takeovers_plan(t);
    /* An application without `finally` may serve one that has it, or the command after `--`. */
    if (!apps_outlast_timeline(t) && (t->member_count > 0 || t->application == NULL)) {
        stop_all(t);
        return;
    }
    if (t->member_count == 0) {
        (void)platform_heal_links(t->platform, NULL);
        faults_end_on_links(t->journal);
        journal_add_fault(t->journal, "settle", "settle", "");
    }
    for (size_t i = 0; i < t->s->instance_count; i++) {
        struct instance *instance = &t->instances[i];
        heal(instance);
        if (instance->doomed && instance->process.view->ever_started && instance->etcdctl == NULL &&
            !t->app_checks->prolongs_for_recovery) {
            journal_add_row(t->journal, ROW_PLAIN, "settle",
                            text_printf(t->journal->mem, "starts %s", instance->spec->name));
            instance_start(instance);
        }
    }
}

/* Returns the first instance that has yet to print a line of `finally`; NULL: none. */
static struct instance *first_late(const struct timeline *t)
{
    for (size_t i = 0; i < t->s->instance_count; i++) {
        if (t->instances[i].finally_left != 0) {
            return &t->instances[i];
        }
    }
    return NULL;
}

bool instances_owe_finally(const struct timeline *t)
{
    return first_late(t) != NULL;
}

void instances_look(struct timeline *t)
{
    if ((t->app_checks->awaits_finally && first_late(t) == NULL && !first_line_is_owed(t)) ||
        (t->app_checks->awaits_takeovers && !takeovers_are_pending(t)) ||
        (t->app_checks->awaits_tools && t->journal->system->tools->are_done(t)) ||
        (t->app_checks->awaits_ends && instances_running(t) == 0)) {
        t->journal->stopping = true;
    }
}

static void give_up_finally(struct timeline *t)
{
    app_checks_give_up(t, "finally",
                       t->s->settle
                           ? "`finally` cannot be checked, because the cluster cannot recover"
                           : "`finally` cannot be checked with `settle: none`",
                       t->s->settle ? NULL : "remove one of the two");
}

bool cluster_may_serve_instances(const struct timeline *t)
{
    return (t->journal->settle.done || rule_has_failed(t->journal, RULE_SETTLE)) &&
           (t->member_count == 0 || t->settle.set != 0);
}

bool instances_await_finally(struct timeline *t)
{
    if (!apps_have_finally(t->s)) {
        t->app_checks->awaits_finally = first_line_is_owed(t);
        return t->app_checks->awaits_finally;
    }
    if (!cluster_may_serve_instances(t)) {
        give_up_finally(t);
        return false;
    }
    for (size_t i = 0; i < t->s->instance_count; i++) {
        struct instance *instance = &t->instances[i];
        size_t count = instance->app->checks[APP_FINALLY].count;
        if (count > 0 && instance->process.view->ever_started) {
            instance->finally_left = UINT64_MAX >> (64 - count);
        }
    }
    journal_add_row(t->journal, ROW_PLAIN, "settle", "no fault is left; waits for `finally`");
    t->app_checks->awaits_finally = first_late(t) != NULL || first_line_is_owed(t);
    return t->app_checks->awaits_finally;
}

static void report_missing_line(struct timeline *t, struct instance *late, const char *pattern)
{
    struct journal *journal = t->journal;
    struct buf place = {.mem = t->mem};
    char waited[32];
    const char *tail = app_process_tail(&late->process);
    buf_printf(&place, "%s/", late->app->name);
    fingerprint_add_words(slice_str(pattern), &place);
    duration_format(waited, sizeof(waited), t->s->settle_ns);
    const char *text = text_printf(
        journal->mem,
        "%s did not print \"%s\" of `finally` after the cluster had recovered\n"
        "%s; `settle` is %s, and earlier lines do not count%s",
        late->spec->name, pattern, instance_runs(late) ? "it still runs" : "it has exited", waited,
        *tail != '\0' ? "" : "\nit has printed nothing");
    rule_broken(journal, RULE_APPLICATION_FINALLY,
                (struct breach){.text = text,
                                .instance = late->spec->name,
                                .tail = *tail != '\0' ? tail : NULL,
                                .place = buf_cstr(&place),
                                .origin = {.from_ns = journal->end_ns}});
}

void instances_check_finally(struct timeline *t)
{
    t->app_checks->awaits_finally = false;
    if (t->app_checks->has_ended_run) {
        return; /* `never` has ended the wait */
    }
    if (!t->journal->settle.done && first_late(t) != NULL) {
        give_up_finally(t); /* the stalled cluster may be why the line is missing */
        return;
    }
    for (size_t i = 0; i < t->s->instance_count && journal_goes_on(t->journal); i++) {
        struct instance *instance = &t->instances[i];
        const struct pattern_list *patterns = &instance->app->checks[APP_FINALLY];
        for (size_t k = 0; k < patterns->count; k++) {
            if ((instance->finally_left & bit(k)) != 0) {
                report_missing_line(t, instance, patterns->items[k]);
            }
        }
    }
}

bool instances_await_ends(struct timeline *t)
{
    if (instances_running(t) == 0) {
        return false;
    }
    if (t->journal->phase == RUN_TIMELINE) {
        t->journal->phase = RUN_SETTLING;
        loads_end(t);
    }
    stop_all(t);
    t->app_checks->awaits_ends = true;
    return true;
}
