/* Starts a process of one of the user's programs, and writes its lines into the journal. */
#include "base/text.h"
#include "instances.h"
#include "journal/last_words.h"

#define LINE_BYTES  4096 /* the rest of a longer line is only in the trace */
#define SHOWN_BYTES 400
#define TAIL_LINES  20
#define TAIL_BYTES  ((size_t)TAIL_LINES * (4 * SHOWN_BYTES + 4))
#define KEPT_LINES  10000 /* of each instance; then only those that change its state are kept */

void app_process_init(struct app_process *process, struct timeline *t, size_t index,
                      struct machine *machine, const char *name)
{
    *process = (struct app_process){.timeline = t,
                                    .view = &t->journal->instances[index],
                                    .task = task_new(machine, name),
                                    .line = {.mem = t->mem},
                                    .tail = {.mem = t->mem}};
    *process->view = (struct instance_view){.name = name, .ended_ns = NEVER_NS};
}

void app_process_note(struct app_process *process, const char *line)
{
    struct journal *journal = process->timeline->journal;
    *PUSH(journal, journal->instance_events) =
        (struct instance_event){journal_now(journal), (size_t)(process->view - journal->instances),
                                process->view->state, line};
}

/* Adds the line to the tail, fit for a terminal, and returns it. */
static struct slice add_to_tail(struct app_process *process, struct slice line)
{
    struct buf *tail = &process->tail;
    if (tail->len > 2 * TAIL_BYTES) {
        buf_consume(tail, tail->len - TAIL_BYTES);
    }
    size_t from = tail->len;
    size_t len = line.len < SHOWN_BYTES ? line.len : SHOWN_BYTES;
    while (len < line.len && len > 0 && (line.ptr[len] & 0xC0) == 0x80) {
        len--;
    }
    for (struct slice rest = slice_of(line.ptr, len); rest.len > 0;) {
        text_printable(tail, slice_cut(&rest, '\t'));
        buf_add_str(tail, rest.len > 0 ? " " : "");
    }
    buf_add_str(tail, len < line.len ? " ...\n" : "\n");
    return slice_of(tail->ptr + from, tail->len - from - 1);
}

static void on_line(struct task *task, struct slice line, void *data)
{
    struct app_process *process = data;
    struct journal *journal = process->timeline->journal;
    struct instance_view *view = process->view;
    (void)task;
    if (journal->phase == RUN_OVER || (process->read != NULL && journal->phase != RUN_TIMELINE)) {
        return;
    }
    line.len -= line.len > 0 && line.ptr[line.len - 1] == '\r';
    buf_clear(&process->line);
    buf_add(&process->line, line.ptr, line.len < LINE_BYTES ? line.len : LINE_BYTES);
    struct slice shown = add_to_tail(process, line);
    bool changes = process->read != NULL && process->read(process, buf_cstr(&process->line));
    if (changes || (shown.len > 0 && view->lines < KEPT_LINES)) {
        const char *text = journal_shared(journal, shown);
        app_process_note(process, text);
        journal_add_row(journal, changes ? ROW_PLAIN : ROW_STORY, view->name, text);
    }
    view->lines += changes || shown.len > 0;
    view->lines_shown += changes;
}

static void on_slowed(struct task *task, void *data)
{
    struct app_process *process = data;
    struct journal *journal = process->timeline->journal;
    struct instance_view *view = process->view;
    (void)task;
    if (journal->phase == RUN_OVER) {
        return;
    }
    journal_add_row(journal, ROW_PLAIN, view->name, "never sleeps, so the simulator slows it down");
    if (!view->ever_slowed && journal->options.warn != NULL) {
        struct buf text = {.mem = journal->mem};
        buf_printf(&text, "%s is busy at ", view->name);
        format_time(journal, journal_now(journal), &text);
        buf_add_str(&text, "s");
        if (journal->until_ns != INT64_MAX) {
            buf_add_str(&text, " of ");
            format_time(journal, journal->until_ns, &text);
            buf_add_str(&text, "s");
        }
        buf_add_str(&text,
                    ": it never sleeps, as in a loop of retries. The run continues, but takes "
                    "longer, and the instance is slowed down until it sleeps. Add a pause "
                    "to that loop, or run it on real processes with --on etcd.");
        journal->options.warn(buf_cstr(&text));
        buf_fini(&text);
    }
    view->ever_slowed = true;
}

static void on_ended(struct task *task, void *data)
{
    struct app_process *process = data;
    (void)task;
    if (process->timeline->journal->phase != RUN_OVER) {
        process->ended(process);
    }
}

bool app_process_start(struct app_process *process, const char *const *args,
                       const struct who_list *endpoints, const struct env_var *vars,
                       size_t var_count)
{
    struct timeline *t = process->timeline;
    struct buf listed = {.mem = t->mem};
    ARRAY(struct env_var) all = {0};
    real_add_endpoints(t, &listed);
    *PUSH(t, all) = (struct env_var){
        "ETCDCTL_ENDPOINTS", endpoints != NULL ? endpoints_of(t, endpoints) : buf_cstr(&listed)};
    /* Otherwise Python keeps its lines in a buffer, because the output is no terminal. */
    *PUSH(t, all) = (struct env_var){"PYTHONUNBUFFERED", "1"};
    for (size_t i = 0; i < var_count; i++) {
        *PUSH(t, all) = vars[i];
    }
    struct task_start start = {.external = true,
                               .args = args,
                               .vars = all.items,
                               .var_count = all.count,
                               .printed = on_line,
                               .slowed = on_slowed,
                               .ended = on_ended,
                               .data = process};
    while (args[start.arg_count] != NULL) {
        start.arg_count++;
    }
    buf_clear(&process->tail);
    process->view->ever_started = true;
    process->view->ended_ns = NEVER_NS;
    return task_start(process->task, &start);
}

const char *app_process_tail(struct app_process *process)
{
    struct slice shown = last_lines_of(buf_slice(&process->tail), TAIL_LINES);
    struct slice panic = last_words_panic(buf_slice(&process->tail));
    /* Go prints the message of a panic before its stacks. Other languages end with it. */
    if (process->task->exit_code == 2 && panic.len > 0 && panic.ptr < shown.ptr) {
        struct slice rest = panic;
        for (size_t i = 0; i < TAIL_LINES; i++) {
            (void)slice_cut(&rest, '\n');
        }
        shown = last_lines_of(slice_of(panic.ptr, panic.len - rest.len), TAIL_LINES);
    }
    return journal_copy(process->timeline->journal, shown);
}

const char *app_process_end_words(struct app_process *process)
{
    int code = process->task->exit_code;
    return journal_text(process->timeline->journal, code >= 0 ? "with code %d" : "by signal %d",
                        code >= 0 ? code : -code);
}
