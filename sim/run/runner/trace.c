/* Passes the lines of the engine's trace to the record and to the sink of the run's options. */
#include "run.h"

#define CAUSE_COLUMNS 40
/* The record has only the first lines of applications. Pages take their last ones from the journal.
 */
#define APP_LINES_BYTES (4 << 20)
#define LINE_BYTES      100 /* that a recorded line takes beside its text */

static void pass_on(struct run *run, struct run_line line)
{
    line.time_ns = journal_time(run->journal, line.time_ns);
    run->journal->options.sink->line(run->journal->options.sink, &line);
}

void trace_release(struct run *run)
{
    run->holds_lines = false;
    for (size_t i = 0; i < run->held.count; i++) {
        pass_on(run, run->held.items[i]);
    }
    run->held.count = 0;
}

/* The timer of an unmodified program fires for each of its turns, and says nothing of its cause. */
static bool is_noise(const struct run *run, const struct task *node, const struct engine_line *line)
{
    return node->hidden ||
           (journal_can(run->journal, RUNS_PROGRAM) && strcmp(line->kind, "timer") == 0);
}

/* Pages show only the beginning of a recorded line, so that of a log begins with its message. */
static void record(struct run *run, struct engine_line line)
{
    struct buf words = {.mem = run->mem};
    for (size_t i = run->journal->platform.node_names.count; i < line.node; i++) {
        *PUSH(run, run->journal->platform.node_names) = run->platform->tasks.items[i]->name;
    }
    if (journal_can(run->journal, RUNS_PROGRAM) && strcmp(line.kind, "log") == 0) {
        logged_line(slice_str(line.text), &words);
        line.text = buf_cstr(&words);
    }
    record_line(run->journal, &line);
    buf_fini(&words);
}

void trace_line(struct engine_sink *sink, const struct engine_line *line)
{
    struct run *run = container_of(sink, struct run, engine_sink);
    const struct task *node = line->node != 0 ? run->platform->tasks.items[line->node - 1] : NULL;
    struct buf text = {.mem = run->mem};
    struct buf cause = {.mem = run->mem};
    if (!journal_can(run->journal, HAS_VIRTUAL_TIME)) {
        real_keep_line(run, line);
        return;
    }
    if (node != NULL && is_noise(run, node, line)) {
        return;
    }
    bool of_app = node != NULL && node->external;
    run->app_line_bytes += of_app ? LINE_BYTES + strlen(line->text) : 0;
    if (run->journal->record != NULL && (!of_app || run->app_line_bytes <= APP_LINES_BYTES)) {
        record(run, *line);
    }
    if (run->journal->options.keeps_trace) {
        struct buf kept = {.mem = run->mem};
        format_names(run->journal, line->text, &kept);
        kept_add_line(run, &(struct resultdb_line){line->time_ns, line->event, line->cause,
                                                   node != NULL ? node->name : "", line->kind,
                                                   buf_cstr(&kept)});
    }
    if (run->journal->options.sink == NULL) {
        return;
    }
    format_names(run->journal, line->text, &text);
    record_words(run->journal, line->cause, line->node, CAUSE_COLUMNS, &cause);
    const struct run_line out = {.time_ns = line->time_ns,
                                 .event = line->event,
                                 .cause = line->cause,
                                 .node = node != NULL ? node->name : "",
                                 .kind = line->kind,
                                 .text = buf_cstr(&text),
                                 .cause_text = buf_cstr(&cause)};
    if (run->holds_lines) {
        *PUSH(run, run->held) = out;
        return;
    }
    pass_on(run, out);
    buf_fini(&cause);
    buf_fini(&text);
}
