/* The user's application: a program that runs beside the timeline, on the machine of the commands.
 */
#include "base/duration.h"
#include "impl.h"
#include "journal/judging.h"

#define SHOWN_LINES 20

static void on_ended(struct task *task, void *data)
{
    struct timeline *t = data;
    const char *output =
        journal_copy(t->journal, last_lines_of(task_output(task, ENV_STDOUT), SHOWN_LINES));
    const char *how = task->exit_code >= 0
                          ? journal_text(t->journal, "with code %d", task->exit_code)
                          : journal_text(t->journal, "by signal %d", -task->exit_code);
    bool early = t->journal->phase == RUN_TIMELINE && t->steps_left > 0;
    struct row *row = journal_add_row(
        t->journal, ROW_PLAIN, task->name,
        journal_text(t->journal, "ends %s%s", how, early ? ", before the last step" : ""));
    if (task->exit_code != 0) {
        const char *text = journal_text(t->journal, "the application ended %s\n%s", how, output);
        rule_broken(t->journal, RULE_APPLICATION_EXIT, (struct breach){.text = text});
    } else {
        rule_held(t->journal, RULE_APPLICATION_EXIT);
        row->detail = *output != '\0' ? output : row->detail;
    }
    rule_held(t->journal, RULE_APPLICATION_ENDS);
    t->journal->stopping = t->journal->stopping || t->awaits_application;
}

void real_add_endpoints(const struct timeline *t, struct buf *out)
{
    for (size_t i = 0; i < t->s->listed_count; i++) {
        buf_printf(out, "%s%s", i > 0 ? "," : "", t->s->members[i].client_url);
    }
}

void application_begin(struct timeline *t)
{
    struct buf endpoints = {.mem = t->mem};
    real_add_endpoints(t, &endpoints);
    const struct env_var var = {"ETCDCTL_ENDPOINTS", buf_cstr(&endpoints)};
    struct task_start start = {.external = true,
                               .args = t->journal->options.application,
                               .vars = &var,
                               .var_count = 1,
                               .ended = on_ended,
                               .data = t};
    while (start.args[start.arg_count] != NULL) {
        start.arg_count++;
    }
    t->application = task_new(t->client_host, "app");
    if (task_start(t->application, &start)) {
        journal_add_row(t->journal, ROW_PLAIN, "app",
                        journal_text(t->journal, "starts: %s", start.args[0]));
    }
}

bool application_await(struct timeline *t)
{
    if (t->application == NULL || t->application->state != TASK_RUNNING) {
        return false;
    }
    /* The application may use any member, so all faults end. */
    t->journal->phase = RUN_SETTLING;
    t->awaits_application = true;
    loads_end(t);
    (void)platform_heal_links(t->platform, NULL);
    certificates_repair(t);
    for (size_t i = 0; i < t->member_count; i++) {
        if (t->journal->members[i].running) {
            member_heal(&t->members[i]);
        }
    }
    return true;
}

void application_judge(struct timeline *t)
{
    char limit[32];
    if (t->application->state == TASK_RUNNING && t->journal->failures.count == 0) {
        duration_format(limit, sizeof(limit), t->journal->options.application_wait_ns);
        const char *text = journal_text(
            t->journal, "the application still ran %s after the timeline; --wait allows more",
            limit);
        rule_broken(t->journal, RULE_APPLICATION_ENDS, (struct breach){.text = text});
    }
}
