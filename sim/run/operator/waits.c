/* Finds out for what a runbook waits that has not exited in time, and what one leaves running. */
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "timeline/instances.h"

#define RECENT_PROGRAMS ((size_t)40)
#define LOOP_SHOWN      6

void waits_note_exec(struct runbook *r, struct process *p)
{
    const bool is_listed = r->programs.count > 0 && r->programs.items[r->programs.count - 1] == p;
    if (!is_listed && (p->login != NULL || p->task == r->timeline->application->task)) {
        *PUSH(r->timeline, r->programs) = p;
    }
}

/* Returns the newest program that still runs, other than daemons that a login has left behind. */
static size_t find_blocked(const struct runbook *r)
{
    for (size_t i = r->programs.count; i-- > 0;) {
        const struct process *p = r->programs.items[i];
        if (!p->has_ended && (p->login == NULL || p->login->connection != NULL)) {
            return i;
        }
    }
    return SIZE_MAX;
}

static bool are_alike(const struct process *a, const struct process *b)
{
    return a->task == b->task && strcmp(a->text, b->text) == 0;
}

/* Appends the programs since the previous run of the blocked one, if there was one of late. */
static void add_loop(const struct runbook *r, size_t blocked, struct buf *out)
{
    struct process *const *programs = r->programs.items;
    size_t shown = 0;
    for (size_t back = 1; back <= MIN(blocked, RECENT_PROGRAMS) && shown == 0; back++) {
        if (!are_alike(programs[blocked - back], programs[blocked])) {
            continue;
        }
        for (size_t i = blocked - back + 1; i <= blocked && shown < LOOP_SHOWN; i++) {
            /* The text of an ssh has what it runs on the server. */
            if (programs[i]->login == NULL || programs[i]->login == programs[blocked]->login) {
                buf_printf(out, "%s`%s`", shown++ == 0 ? ", and repeats " : ", ",
                           programs[i]->text);
            }
        }
    }
}

const char *waits_describe(const struct runbook *r)
{
    const struct timeline *t = r->timeline;
    const size_t blocked = find_blocked(r);
    struct buf text = {.mem = t->mem};
    if (blocked == SIZE_MAX) {
        return NULL;
    }
    /* Between two retries of a task, Ansible itself sleeps. */
    const struct runbook_task *task = r->programs.items[r->programs.count - 1]->ansible_task;
    const struct process *p = r->programs.items[blocked];
    task = p->ansible_task != NULL ? p->ansible_task : task;
    if (task != NULL) {
        return text_printf(t->journal->mem, "its last task is [%s] %s", task->host, task->name);
    }
    buf_printf(&text, "it waits for `%s`", p->text);
    if (p->login != NULL) {
        buf_printf(&text, " on %s", t->members[p->login->member].spec->name);
    }
    buf_printf(&text, ", which has run for %llds",
               (long long)((journal_now(t->journal) - p->from_ns) / SEC_NS));
    add_loop(r, blocked, &text);
    return buf_cstr(&text);
}

void waits_note_leftover(const struct runbook *r)
{
    const struct timeline *t = r->timeline;
    for (size_t i = r->programs.count; i-- > 0;) {
        const struct process *p = r->programs.items[i];
        if (!p->has_ended && p->login != NULL && p->task->state == TASK_RUNNING) {
            const char *text =
                text_printf(t->journal->mem,
                            "`%s` still runs on %s, and what it does later is not tested; "
                            "let the runbook wait for it, or run it as a unit",
                            p->text, t->members[p->login->member].spec->name);
            journal_add_caveat(t->journal, CAVEAT_RUNBOOK_UNTESTED, text, 1);
            return;
        }
    }
}
