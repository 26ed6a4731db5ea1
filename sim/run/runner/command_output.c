#include "runner/command_output.h"

#include "base/macros.h"
#include "base/text.h"
#include "journal/journal.h"
#include "journal/rule_results.h"
#include "run.h"
#include "runner/junit_reader.h"
#include "scenario/encoding.h"
#include "scenario/report_files.h"
#include "simulated/inspection.h"
#include "timeline/instances.h"

#define POOL_BYTES_MAX   (UINT64_C(4) << 30)
#define UNFINISHED_BYTES 200

/* The last lines --------------------------------------------------------------------------------*/

/* A campaign's runs begin in many places, also in forks, so this is no option of a run. */
static void (*watcher)(struct slice lines);

void run_watch_commands(void (*show)(struct slice lines))
{
    watcher = show;
}

static struct slice unfinished_line(const struct run *run, bool is_stderr)
{
    const struct task *task = run->timeline->application->task;
    const bool may_have =
        task->state == TASK_RUNNING && journal_can(run->journal, HAS_VIRTUAL_TIME);
    return may_have ? simulated_unfinished_line(task, is_stderr) : slice_str("");
}

/* Test runners print the name of a test without a newline, and its result when it is over. */
void run_command_lines(const struct run *run, struct buf *out)
{
    struct app_process *process = run->timeline->application;
    struct buf all = {.mem = out->mem};
    if (process == NULL) {
        return;
    }
    buf_add_slice(&all, last_lines_of(buf_slice(&process->tail), COMMAND_LAST_LINES));
    for (int is_stderr = 0; is_stderr <= 1; is_stderr++) {
        const struct slice line = text_trim(unfinished_line(run, is_stderr));
        buf_add_str(&all, line.len > 0 && all.len > 0 ? "\n" : "");
        text_printable(&all, slice_from(line, line.len - MIN(line.len, UNFINISHED_BYTES)));
    }
    buf_add_slice(out, last_lines_of(buf_slice(&all), COMMAND_LAST_LINES));
    buf_fini(&all);
}

void command_output_look(struct run *run)
{
    const struct app_process *process = run->timeline->application;
    if (watcher == NULL || process == NULL) {
        return;
    }
    const size_t lengths[] = {process->tail.len, unfinished_line(run, false).len,
                              unfinished_line(run, true).len};
    if (memcmp(lengths, run->command.lengths, sizeof(lengths)) != 0) {
        struct buf lines = {.mem = run->mem};
        memcpy(run->command.lengths, lengths, sizeof(lengths));
        run_command_lines(run, &lines);
        watcher(buf_slice(&lines));
        buf_fini(&lines);
    }
}

/* JUnit files -----------------------------------------------------------------------------------*/

struct search {
    struct run *run;
    size_t bytes; /* of all files that were taken */
};

/* Returns the ASCII characters of UTF-16 or UTF-32, whatever its byte order. It stops early if they
 * are no XML, because many binary files begin with a NUL. */
static struct slice narrowed(struct slice bytes, struct buf *out)
{
    for (size_t i = 0; i < bytes.len && (out->len == 0 || out->ptr[0] == '<'); i++) {
        if (bytes.ptr[i] > ' ' && bytes.ptr[i] < 0x80) {
            buf_add_u8(out, bytes.ptr[i]);
        }
    }
    return buf_slice(out);
}

/* Each tool has its own options and defaults for these files, so only their content tells. One in
 * an encoding that is not read counts too, so that the user learns of it. */
static bool may_be_junit(struct slice bytes, struct mem *mem)
{
    struct buf scratch = {.mem = mem};
    const struct slice start = junit_has_other_encoding(bytes, mem)
                                   ? narrowed(bytes, &scratch)
                                   : text_decode_piece(&(struct text_stream){0}, bytes, &scratch);
    const bool may_be =
        slice_starts_with(text_trim(start), "<") && text_find(start, "<testsuite") >= 0;
    buf_fini(&scratch);
    return may_be;
}

/* `name` is absolute, but has no slash in front. */
static const char *path_for_user(struct run *run, const char *name)
{
    const char *const *words = run->journal->options.apps.beside;
    const char *path = text_printf(run->mem, "/%s", name);
    const char *directory = text_printf(run->mem, "%s/", simulated_working_directory());
    for (size_t i = 0; words[i] != NULL; i++) {
        if (report_file_path(words, i) != NULL &&
            strcmp(path,
                   text_printf(run->mem, TASK_OWN_DIR "/%s", report_file_name(i, run->mem))) == 0) {
            return report_file_path(words, i);
        }
    }
    return slice_starts_with(slice_str(path), directory) ? path + strlen(directory) : path;
}

static int take_piece(void *data, const char *name, uint64_t offset, struct slice bytes)
{
    struct search *search = data;
    struct run *run = search->run;
    if (offset == 0 && !may_be_junit(bytes, run->mem)) {
        return SIMULATED_SKIP_FILE;
    }
    if (offset == 0) {
        *ARRAY_PUSH(run->mem, run->command.junit) =
            (struct command_junit){.path = path_for_user(run, name), .text.mem = run->mem};
    }
    struct command_junit *file = &run->command.junit.items[run->command.junit.count - 1];
    if (search->bytes + bytes.len > COMMAND_JUNIT_BYTES_MAX) {
        search->bytes -= file->text.len;
        buf_fini(&file->text);
        *file = (struct command_junit){.path = file->path, .is_too_large = true};
        return SIMULATED_SKIP_FILE;
    }
    search->bytes += bytes.len;
    buf_add_slice(&file->text, bytes);
    return 0;
}

struct tally {
    size_t skipped;
    bool may_have_run; /* a case has run, or a file that may have one is malformed or too large */
    const char *other_encoding; /* the path of a file in an unsupported encoding, or NULL */
};

static struct tally tally_cases(const struct run *run)
{
    struct mem_pool *pool = mem_pool_new(POOL_BYTES_MAX, -1);
    struct junit_cases cases = {.mem = mem_pool_mem(pool)};
    struct buf why = {.mem = cases.mem};
    struct tally tally = {0};
    ARRAY_EACH (file, run->command.junit) {
        if (junit_has_other_encoding(buf_slice(&file->text), cases.mem)) {
            tally.other_encoding = file->path;
        } else {
            tally.may_have_run = tally.may_have_run || file->is_too_large ||
                                 junit_read(buf_slice(&file->text), &cases, &why) != 0;
        }
    }
    ARRAY_EACH (c, cases.list) {
        if (c->outcome == CASE_SKIPPED) {
            tally.skipped++;
        } else {
            tally.may_have_run = true;
        }
    }
    mem_pool_free(pool);
    return tally;
}

static void check_cases(struct run *run)
{
    if (run->command.junit.count == 0 || journal_was_disrupted(run->journal)) {
        return;
    }
    const struct tally tally = tally_cases(run);
    if (tally.may_have_run) {
        return;
    }
    if (tally.other_encoding != NULL) {
        struct buf text = {.mem = run->mem};
        struct slice path = slice_str(tally.other_encoding);
        buf_add_str(&text, "it is unknown whether the command has run a test case, because ");
        text_printable(&text, text_line(&path));
        buf_add_str(&text, " cannot be read: " JUNIT_OTHER_ENCODING);
        rule_broken(run->journal, RULE_EXPECT_TESTED,
                    (struct breach){.text = buf_cstr(&text),
                                    .advice = "let the command write that file as UTF-8"});
    } else if (tally.skipped > 0) {
        rule_broken(run->journal, RULE_EXPECT_TESTED,
                    (struct breach){.text = "the command has skipped all of its test cases",
                                    .advice =
                                        "give it what they need; it gets ETCDCTL_ENDPOINTS, and "
                                        "other variables only with `env`"});
    }
}

void command_output_keep_junit(struct run *run)
{
    const struct app_process *process = run->timeline->application;
    struct search search = {.run = run};
    if (process != NULL && !run->s->runbook && journal_can(run->journal, HAS_VIRTUAL_TIME)) {
        (void)simulated_read_tree(process->task->machine, "/", take_piece, &search);
        check_cases(run);
    }
}

const struct command_junit *run_command_junit(const struct run *run, size_t index)
{
    return index < run->command.junit.count ? &run->command.junit.items[index] : NULL;
}

bool run_command_has_succeeded(const struct run *run)
{
    const struct app_process *process = run->timeline->application;
    return process != NULL && process->view->has_succeeded;
}
