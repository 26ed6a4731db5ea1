/* The user's application: a program that runs beside the timeline, on the machine of the commands.
 */
#include "base/duration.h"
#include "run.h"

#define SHOWN_LINES 20

static void on_ended(struct task *task, void *data)
{
    struct run *run = data;
    const char *output = run_copy(run, ctl_last_lines(task_output(task, ENV_STDOUT), SHOWN_LINES));
    const char *how = task->exit_code >= 0 ? run_text(run, "with code %d", task->exit_code)
                                           : run_text(run, "by signal %d", -task->exit_code);
    bool early = run->phase == RUN_TIMELINE && run->steps_left > 0;
    struct row *row =
        row_add(run, ROW_PLAIN, task->name,
                run_text(run, "ends %s%s", how, early ? ", before the last step" : ""));
    if (task->exit_code != 0) {
        run_fail(run, VERDICT_UNMET, "application", "exit", "",
                 run_text(run, "the application ended %s\n%s", how, output));
    } else if (*output != '\0') {
        row->detail = output;
    }
    run->stopping = run->stopping || run->real.awaits_application;
}

void real_add_endpoints(const struct run *run, struct buf *out)
{
    for (size_t i = 0; i < run->s->listed_count; i++) {
        buf_printf(out, "%s%s", i > 0 ? "," : "", run->s->members[i].client_url);
    }
}

void application_begin(struct run *run)
{
    struct buf endpoints = {.mem = run->mem};
    real_add_endpoints(run, &endpoints);
    const struct env_var var = {"ETCDCTL_ENDPOINTS", buf_cstr(&endpoints)};
    struct task_start start = {.external = true,
                               .args = run->options.application,
                               .vars = &var,
                               .var_count = 1,
                               .ended = on_ended,
                               .data = run};
    while (start.args[start.arg_count] != NULL) {
        start.arg_count++;
    }
    run->real.application = task_new(run->client_host, "app");
    if (task_start(run->real.application, &start)) {
        row_add(run, ROW_PLAIN, "app", run_text(run, "starts: %s", start.args[0]));
    }
}

bool application_await(struct run *run)
{
    if (run->real.application == NULL || run->real.application->state != TASK_RUNNING) {
        return false;
    }
    /* The application may use any member, so all faults end. */
    run->phase = RUN_SETTLING;
    run->real.awaits_application = true;
    loads_end(run);
    (void)platform_heal_links(run->platform, NULL);
    for (size_t i = 0; i < run->member_count; i++) {
        if (run->members[i].running) {
            member_heal(&run->members[i]);
        }
    }
    return true;
}

void application_judge(struct run *run)
{
    char limit[32];
    if (run->real.application->state == TASK_RUNNING && run->failures.count == 0) {
        duration_format(limit, sizeof(limit), run->options.application_wait_ns);
        run_fail(run, VERDICT_UNFINISHED, "application", "running", "",
                 run_text(run,
                          "the application still ran %s after the timeline; --wait allows more",
                          limit));
    }
}
