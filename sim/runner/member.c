/* The members of a run: starting their processes, and what the end of a process means for the steps
 * that wait for it. */
#include "run.h"

bool run_start(struct run *run, struct member *m, const struct action *action)
{
    disk_starts(run, m);
    bool started = member_start(m, action != NULL ? &action->flags : NULL);
    run->changed = run->changed || started;
    return started;
}

/* Adds each line that the member printed to the trace. */
static void trace_printed(struct run *run, const struct member *m, struct slice text)
{
    while (engine_traced(run->engine) && text.len > 0) {
        struct slice line = slice_cut(&text, '\n');
        engine_trace(run->engine, m->node->number, "stderr", "%.*s", (int)line.len,
                     (const char *)line.ptr);
    }
}

/* True if the member will refuse its log at each start: the log is an earlier state, or it is
 * corrupt because an earlier process read wrong data from the disk and wrote after it. */
static bool rejects_log(const struct member *m, const char *why)
{
    bool misled = m->on_damaged_disk && machine_disk_is(m->host, DISK_IS_SOUND);
    return strstr(why, "this member has an earlier state of its log") != NULL ||
           (misled && strstr(why, err_text(ERR_CORRUPT)) != NULL);
}

/* Records a failure if a member exited by itself without a valid reason. Exit code 0 is always
 * valid, for example after the member was removed. An error is valid if the member has never booted
 * (it could not join), if a step expects the exit, or if its disk had a fault and the member
 * printed an error message. */
static void exited(struct run *run, struct member *m)
{
    int code = m->node->exit_code;
    const char *why = logged_last(run->mem, m, PRINTED_LINES);
    struct row *row =
        row_add(run, ROW_PLAIN, m->spec->name, run_text(run, "exits by itself, code %d", code));
    row->detail = *why != '\0' ? why : NULL;
    trace_printed(run, m, ctl_last_lines(task_output(m->node, ENV_STDERR), PRINTED_LINES));
    m->rejects_log = m->rejects_log || rejects_log(m, why);
    /* A random fault may replace a member's disk by an empty one, or start another member with a
     * copy of its directory. The other members then refuse the member. */
    bool refused = run->nemesis != NULL && (m->wiped || run->notes[m->index].copied);
    bool explained = refused || (*why != '\0' && member_disk_explains_end(m));
    if (m->ever_booted && code != 0 && run->notes[m->index].waiting_exit == SIZE_MAX &&
        !explained) {
        run_fail(run, VERDICT_ABORTED, "node", "exit", "",
                 run_text(run, "%s ended by itself with code %d\n%s", m->spec->name, code, why));
    }
}

static void on_ended(struct cluster *cluster, struct member *m)
{
    struct run *run = container_of(cluster, struct run, cluster);
    struct note *note = &run->notes[m->index];
    size_t stop = note->waiting_stop;
    size_t exit = note->waiting_exit;
    if (run->phase == RUN_OVER) {
        return; /* the run is being freed, so the end of the process is not judged */
    }
    role_record(run, m, true);
    if (m->node->state == TASK_ABORTED) {
        run->stopping = true; /* the event loop (run.c) reports why the process was aborted */
    } else if (!m->stopping && m->node->state == TASK_KILLED) {
        row_add(run, ROW_PLAIN, m->spec->name, "crashes at the place that a step has named");
    } else if (!m->stopping) {
        exited(run, m);
        if (run->nemesis != NULL && scenario_draws(run->given)) {
            nemesis_ended(run, m);
        }
    }
    note->waiting_stop = SIZE_MAX;
    if (stop != SIZE_MAX && --run->steps[stop].pending == 0) {
        step_finish(run, stop);
    }
    note->waiting_exit = SIZE_MAX;
    if (exit != SIZE_MAX) {
        step_finish(run, exit); /* does nothing for a `start` step, which has already finished */
        judge_step(run, exit);
    }
}

void members_make(struct run *run)
{
    cluster_init(&run->cluster, run->mem, run->platform, run->s->members, run->s->member_count,
                 &run->s->flags);
    run->cluster.observed = run_observed;
    run->cluster.ended = on_ended;
    run->members = run->cluster.members;
    run->member_count = run->cluster.member_count;
    for (size_t i = 0; i < run->member_count; i++) {
        run->notes[i].waiting_stop = SIZE_MAX;
        run->notes[i].waiting_exit = SIZE_MAX;
    }
}
