/* Follows the processes of all machines, to know for each its login and its task of Ansible. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "child/process_events.h"
#include "impl.h"
#include "timeline/instances.h"

static uint64_t key_of(const struct task *task, uint32_t id)
{
    return (uint64_t)task->number << 32 | id;
}

static struct process *process_new(struct runbook *r, const struct task *task, uint32_t id)
{
    struct process *p = mem_alloc(r->timeline->mem, sizeof(*p));
    *p = (struct process){.task = task,
                          .id = id,
                          .text = "",
                          .from_ns = journal_now(r->timeline->journal),
                          .command = NO_COMMAND};
    (void)map_put(&r->processes, key_of(task, id), p);
    return p;
}

struct process *runbook_process_of(struct runbook *r, const struct task *task, uint32_t id)
{
    struct process *p = map_get(&r->processes, key_of(task, id));
    return p != NULL ? p : process_new(r, task, id);
}

static void note_fork(struct runbook *r, struct process *parent, uint32_t id)
{
    struct process *child = process_new(r, parent->task, id);
    parent->has_forked = true;
    child->parent = parent;
    child->text = parent->text;
    child->ansible_task = parent->ansible_task;
    child->login = parent->login;
    child->tool = parent->tool;
    child->is_module = parent->is_module;
    if (child->login != NULL) {
        *PUSH(r->timeline, child->login->processes) = child;
    }
}

/* True for the programs that are one command to an operator, however many processes they need. */
static bool is_tool(struct slice program)
{
    static const char *const tools[] = {"scp", "sftp",    "rsync", "systemctl", "service",
                                        "apt", "apt-get", "dpkg",  "tar",       "find"};
    for (size_t i = 0; i < COUNT(tools); i++) {
        if (slice_eq_str(program, tools[i])) {
            return true;
        }
    }
    return false;
}

/* Leaves out the options -o of ssh and scp, which scripts pass by the dozen. */
static const char *line_of(struct timeline *t, struct slice program, struct slice arguments)
{
    const bool logs_in = slice_eq_str(program, "ssh") || slice_eq_str(program, "scp") ||
                         slice_eq_str(program, "sftp");
    struct buf line = {.mem = t->mem};
    buf_add_slice(&line, program);
    while (arguments.len > 0) {
        const struct slice word = slice_cut(&arguments, '\0');
        if (logs_in && slice_eq_str(word, "-o")) {
            (void)slice_cut(&arguments, '\0');
        } else {
            buf_add_u8(&line, ' ');
            buf_add_slice(&line, word);
        }
    }
    const char *text = app_shown(t, buf_slice(&line));
    buf_fini(&line);
    return text;
}

static void note_exec(struct runbook *r, struct process *p, struct slice arguments)
{
    struct slice program = slice_cut(&arguments, '\0');
    if (p->tool != NULL) {
        return;
    }
    while (slice_find(program, '/') >= 0) {
        (void)slice_cut(&program, '/');
    }
    /* Ansible passes a module to Python in a temporary file, or as its input. */
    p->is_module = p->ansible_task != NULL && slice_starts_with(program, "python");
    p->text = p->is_module ? p->ansible_task->module : line_of(r->timeline, program, arguments);
    p->tool = is_tool(program) ? p : NULL;
    p->is_systemctl = slice_eq_str(program, "systemctl");
    p->is_restore = snapshot_is_restore(program, arguments);
    waits_note_exec(r, p);
    logins_note_exec(r, p);
}

static void note_session(const struct runbook *r, struct process *p, uint64_t connection)
{
    ARRAY_EACH (login, r->logins) {
        if ((*login)->connection->number == connection) {
            p->login = *login;
            p->ansible_task = (*login)->client->ansible_task;
        }
    }
}

/* Reads a record of hosts/ansible_plugin.py. */
static void note_task(struct runbook *r, struct process *p, struct slice fields)
{
    struct timeline *t = r->timeline;
    const struct runbook_record *record = t->journal->runbook;
    const struct slice kind = slice_cut(&fields, '\0');
    const char *name = app_shown(t, slice_cut(&fields, '\0'));
    const char *host = app_shown(t, slice_cut(&fields, '\0'));
    const char *last = app_shown(t, fields);
    if (slice_eq_str(kind, "start")) {
        struct runbook_task *task = mem_alloc(t->mem, sizeof(*task));
        *task = (struct runbook_task){name, host, last};
        p->ansible_task = task;
    } else if (record->attempts.count > 0) {
        record->attempts.items[record->attempts.count - 1].task_error =
            slice_eq_str(kind, "failure")
                ? text_printf(t->journal->mem, "[%s] %s: %s", host, name, last)
                : NULL;
    }
}

static void note_control(struct runbook *r, struct process *p)
{
    if (p->login != NULL && !p->has_ended) {
        r->controllers[p->login->member] = p;
    }
}

void runbook_note_order(struct timeline *t, const struct task *task, int process)
{
    if (runbook_is_recording(t->runbook)) {
        note_control(t->runbook, runbook_process_of(t->runbook, task, (uint32_t)process));
    }
}

void runbook_on_process(struct program_watch *watch, const struct process_event *event)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    if (!runbook_is_recording(r)) {
        return;
    }
    /* After a reboot, and in a second attempt, the IDs begin anew. */
    struct process *p = event->kind == PROCESS_EXECUTED && event->number != 0
                            ? process_new(r, event->task, event->process)
                            : runbook_process_of(r, event->task, event->process);
    switch ((enum process_event_kind)event->kind) {
    case PROCESS_BRANCHES: logins_note_branch(r, p, event->text); break;
    case PROCESS_FORKED: note_fork(r, p, (uint32_t)event->number); break;
    case PROCESS_EXECUTED: note_exec(r, p, event->text); break;
    case PROCESS_SERVES_LOGIN: note_session(r, p, event->number); break;
    case PROCESS_DESCRIBES_TASK: note_task(r, p, event->text); break;
    case PROCESS_SIGNALS_ETCD: note_control(r, p); break;
    case PROCESS_BECOMES_ETCD:
        note_control(r, p);
        p->has_ended = true;
        break;
    case PROCESS_EXITED:
        if (p->is_restore) {
            snapshot_note_restore(r, p, (int)event->number);
        }
        p->has_ended = true;
        command_end(r, p->command);
        break;
    }
}
