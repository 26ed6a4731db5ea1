/* Passes the events of the timeline to the checkers and the nemesis. */
#include "operator/runbook.h"
#include "pods/pods.h"
#include "run.h"

static void on_console_wanted(void *listener)
{
    struct run *run = listener;
    console_begin(run);
}

static void on_step_asked(void *listener, struct app_process *process, struct task_question *q)
{
    control_take(listener, process, q);
}

static void on_draws_begin(void *listener)
{
    struct run *run = listener;
    nemesis_begin(run->nemesis);
}

static void on_aim_reached(void *listener, const struct member *m, enum nemesis_aim event)
{
    struct run *run = listener;
    nemesis_observed(run->nemesis, m, event);
}

static void on_member_down(void *listener, struct member *m)
{
    struct run *run = listener;
    nemesis_ended(run->nemesis, m);
}

static void on_member_reported(void *listener, const struct member *m, const struct obs_event *e)
{
    struct run *run = listener;
    checkers_observed(run->checkers, m->view, e);
    if (run->nemesis != NULL) {
        nemesis_reported(run->nemesis, m, e);
    }
}

static void on_role_changed(void *listener, struct member *m)
{
    struct run *run = listener;
    step_down_end(run->checkers->service, m->view);
}

static void on_step_ended(void *listener, size_t index)
{
    struct run *run = listener;
    check_expected_step(run->journal, index);
}

static void on_key_read(void *listener, const struct key_expect *e, const char *got)
{
    struct run *run = listener;
    check_expected_key(run->journal, e, got);
}

static void on_clock_jumped(void *listener, uint64_t victims)
{
    struct run *run = listener;
    checkers_disturbance(run->checkers, victims);
}

static void on_member_exited(void *listener, const struct member *m, bool expected)
{
    struct run *run = listener;
    check_exit(run->journal, m->view, expected);
}

static void on_members_made(void *listener, struct timeline *t)
{
    (void)listener;
    pods_make(t);
    runbook_attach(t);
}

const struct timeline_events run_listener = {
    .members_made = on_members_made,
    .console_wanted = on_console_wanted,
    .step_asked = on_step_asked,
    .draws_begin = on_draws_begin,
    .aim_reached = on_aim_reached,
    .member_down = on_member_down,
    .member_reported = on_member_reported,
    .role_changed = on_role_changed,
    .step_ended = on_step_ended,
    .key_read = on_key_read,
    .clock_jumped = on_clock_jumped,
    .member_exited = on_member_exited,
};
