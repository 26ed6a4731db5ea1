/* Gives instances that have not been seen to recover further time after the timeline. A run whose
 * instances have all recovered by then goes on as if this file did not exist. */
#include "apps_impl.h"
#include "base/duration.h"
#include "base/macros.h"
#include "timeline/instances.h"

/* An instance that fails so often with a working cluster is not slow, and only gets `settle`. */
#define TRIES_MAX 20

bool instance_goes_on(const struct instance *instance)
{
    return !instance->doomed && (instance_runs(instance) || engine_is_set(&instance->due));
}

/* The calls of tools and of load balancers are those of built-in clients, which end with the
 * timeline. An instance that has exited for good, or that a step has left down, is no service. */
static bool has_to_recover(const struct instance *instance)
{
    const struct app_spec *app = instance->app;
    return app->checks_recovery && app->checks[APP_FINALLY].count == 0 &&
           app->tool == APP_NO_TOOL && !instance_serves_load(instance) &&
           instance_goes_on(instance);
}

static void look_at(struct timeline *t, struct instance *instance)
{
    struct instance_view *view = instance->process.view;
    struct task *task = instance->process.task;
    for (size_t i = 0; i < instance->app->count; i++) { /* another one may have its watch now */
        const struct instance *other = &t->instances[instance->app->first + i];
        if (other == instance || instance_runs(other)) {
            task_report_broken_connections(other->process.task);
        }
    }
    view->connected = task->connections > 0;
    view->recovery = app_recovery_of(t->journal, view);
    bool may_use_proxy = !view->connected && task->reached_other_host;
    if (may_use_proxy && journal_first_fault_ns(t->journal) != INT64_MAX) {
        view->recovery.state = APP_CALLS_UNREAD;
    }
}

void recoveries_plan(struct timeline *t)
{
    bool outlast_anyway = apps_outlast_timeline(t);
    for (size_t i = 0; i < t->s->instance_count && t->member_count > 0; i++) {
        if (has_to_recover(&t->instances[i])) {
            look_at(t, &t->instances[i]);
        }
    }
    t->app_checks->prolongs_for_recovery = !outlast_anyway && recoveries_are_pending(t);
}

bool recoveries_are_pending(const struct timeline *t)
{
    for (size_t i = 0; i < t->s->instance_count; i++) {
        if (app_recovery_is_missing(&t->journal->instances[i].recovery)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the instance has yet to recover, and has time left. */
static bool look_again(struct timeline *t, struct instance *instance, int64_t waited_ns)
{
    struct app_recovery *recovery = &instance->process.view->recovery;
    look_at(t, instance);
    bool may_be_down = instance->doomed || instance->app->exit.op != COMPARE_NONE;
    if (recovery->state == APP_NOT_CUT_OFF) {
        recovery->state = APP_RECOVERED;
    } else if (!instance_goes_on(instance) && may_be_down) {
        recovery->state = APP_NOT_CUT_OFF;
    }
    int64_t limit_ns =
        MAX(recovery->late_tries < TRIES_MAX ? RECOVERY_FURTHER_NS : 0, t->s->settle_ns);
    recovery->waited_ns = waited_ns;
    recovery->is_final = waited_ns >= limit_ns || !instance_goes_on(instance);
    return app_recovery_is_missing(recovery) && !recovery->is_final;
}

bool recoveries_await(struct timeline *t, int64_t waited_ns)
{
    bool is_working = t->journal->settle.done && cluster_may_serve_instances(t);
    bool waits = false;
    for (size_t i = 0; i < t->s->instance_count; i++) {
        struct app_recovery *recovery = &t->journal->instances[i].recovery;
        if (app_recovery_is_missing(recovery) && !recovery->is_final) {
            waits |= look_again(t, &t->instances[i], waited_ns);
            recovery->is_final &= is_working;
        }
    }
    if (waits && is_working && waited_ns == 0) {
        journal_add_row(t->journal, ROW_PLAIN, "settle",
                        "no fault is left; waits for instances to recover");
    }
    return waits && is_working;
}
