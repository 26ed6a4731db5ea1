/* Runs commands in the container of a pod, and keeps their output. */
#include <ctype.h>

#include "base/each.h"
#include "base/text.h"
#include "impl.h"
#include "journal/exit_output.h"
#include "pods/container.h"
#include "timeline/instances.h"

#define TAIL_LINES 8
#define TAIL_BYTES 16384
#define LINES_KEPT 1000
#define TASKS_MAX  16 /* of one command */

struct pod_task {
    struct task *task;
    struct app_decoder decoder;
};

/* Appends the line without the escape sequences that colour it. */
static void add_plain(struct buf *out, struct slice line)
{
    for (size_t i = 0; i < line.len; i++) {
        size_t end = i + 2;
        if (slice_starts_with(slice_from(line, i), "\x1b[")) {
            while (end < line.len && (isdigit(line.ptr[end]) || line.ptr[end] == ';')) {
                end++;
            }
            i = end;
        } else {
            buf_add_u8(out, line.ptr[i]);
        }
    }
}

static void on_line(struct task *task, struct slice line, void *data)
{
    struct pod_command *command = data;
    struct pod *pod = command->pod;
    struct journal *journal = pod->t->journal;
    if (journal->phase == RUN_OVER || line.len == 0 || task != command->task) {
        return;
    }
    buf_clear(&command->last_line);
    add_plain(&command->last_line, line);
    if (command->is_quiet) {
        return;
    }
    const char *shown = app_shown(pod->t, buf_slice(&command->last_line));
    if (pod->tail.len > (size_t)2 * TAIL_BYTES) {
        buf_consume(&pod->tail, TAIL_BYTES);
    }
    buf_printf(&pod->tail, "%s\n", shown);
    if (pod->lines++ < LINES_KEPT) {
        journal_add_row(journal, ROW_STORY, task->name, shown);
    }
}

const char *pod_tail(struct pod *pod)
{
    return text_copy_slice(pod->t->journal->mem,
                           last_lines_of(slice_str(buf_cstr(&pod->tail)), TAIL_LINES));
}

static struct pod_task *make_task(struct pod_command *command)
{
    const struct pod *pod = command->pod;
    struct timeline *t = pod->t;
    struct instance_view *view = mem_zalloc(t->mem, 1, sizeof(*view));
    view->name = text_printf(t->journal->mem, "%s %s", pod->m->spec->name, command->role);
    *PUSH(t, t->journal->pod_commands) = view;
    struct pod_task *made = mem_zalloc(t->mem, 1, sizeof(*made));
    made->task = task_new(pod->m->host, view->name);
    app_decoder_init(&made->decoder, t->journal, view);
    *PUSH(t, command->tasks) = made;
    return made;
}

static struct pod_task *idle_task(struct pod_command *command)
{
    struct timeline *t = command->pod->t;
    ARRAY_EACH (one, command->tasks) {
        if ((*one)->task->state != TASK_RUNNING) {
            return *one;
        }
    }
    if (command->tasks.count < TASKS_MAX) {
        return make_task(command);
    }
    pods_omit(
        t->pods, "processes",
        text_printf(t->journal->mem,
                    "%d runs of the %s have left processes behind; let it wait for its children",
                    TASKS_MAX, command->role));
    command->task = NULL;
    pod_command_signal(command, SIGNAL_KILL);
    return command->tasks.items[0];
}

void pod_command_init(struct pod_command *command, struct pod *pod, const char *role)
{
    *command = (struct pod_command){.pod = pod, .role = role, .last_line.mem = pod->t->mem};
}

bool pod_command_run(struct pod_command *command, struct text_list args, struct task_start start)
{
    struct pod *pod = command->pod;
    struct pod_task *idle = idle_task(command);
    command->task = idle->task;
    buf_clear(&command->last_line);
    start.external = true;
    start.args = args.items;
    start.arg_count = args.count;
    start.vars = pod->vars.items;
    start.var_count = pod->vars.count;
    start.listener = app_decoder_begin(&idle->decoder, SOURCE_UNCHECKED);
    start.printed = on_line;
    start.data = command;
    container_enter(pod, pod_container(pod), &start);
    return task_start(command->task, &start);
}

void pod_command_signal(struct pod_command *command, enum task_signal signal)
{
    ARRAY_EACH (one, command->tasks) {
        task_signal((*one)->task, signal);
    }
}

void pod_command_note_end(struct pod_command *command, const struct task *task)
{
    ARRAY_EACH (one, command->tasks) {
        if ((*one)->task == task) {
            app_decoder_end(&(*one)->decoder);
        }
    }
}

const char *pod_exit_words(const struct pod *pod, int code)
{
    return text_printf(pod->t->journal->mem, code >= 0 ? "with code %d" : "by signal %d",
                       code >= 0 ? code : -code);
}
