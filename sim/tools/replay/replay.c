/* Repeats a stored run as far as the options ask, and tells its story, trace, calls or state. */

#include "base/fmt.h"
#include "base/text.h"
#include "impl.h"
#include "journal/journal.h"
#include "messages/exit_codes.h"
#include "output/conclude.h"
#include "output/output.h"
#include "resultdb/causes.h"
#include "runner/inspection.h"
#include "runner/moments.h"
#include "scenario/added_flags.h"

#define EXIT_TIMED_OUT 124 /* as of timeout(1) */

int replay_list_calls(const struct replay *r, const struct run_calls *calls)
{
    struct buf out = {.mem = r->mem};
    struct call_filter filter = r->filter;
    filter.names = r->only;
    filter.from_ns = r->from_given ? r->from_ns : INT64_MIN;
    filter.until_ns = r->until_ns;
    if (call_list_write(calls, &filter, r->json, &out) == 0) {
        messages_error(r->messages, "none of the %zu calls matches the options",
                       calls->log->calls.count);
    }
    messages_add(r->output, "%s", buf_cstr(&out));
    return verdict_exit(saved_run_verdict(&r->kept));
}

/* Repeats the whole run, because a call before --until may be answered after it. */
static int repeat_for_calls(const struct replay *r)
{
    struct run_options options = saved_run_options(&r->kept);
    /* Only a recorded run reads the calls of applications. */
    options.record = options.apps.beside != NULL || r->kept.s->app_count > 0;
    struct run *run = run_new(r->kept.s, &options);
    char hash[17];
    run_go(run);
    const struct run_calls calls = run_calls(run);
    int code = replay_list_calls(r, &calls);
    fmt(hash, sizeof(hash), "%016llx", (unsigned long long)run_summary(run).trace_hash);
    if (strcmp(hash, r->kept.run.trace_hash) != 0) {
        messages_warn(
            r->messages,
            "these are NOT the calls of the recorded run: trace-hash %s with build %s, %s now",
            r->kept.run.trace_hash, r->kept.run.build, hash);
    }
    run_free(run);
    return code;
}

/* The conclusion has the cause that was found for the recorded run. If the replay is another run,
 * the lines that say so come last instead. */
static int tell_page(const struct replay *r, struct run *run)
{
    const struct print_options options = {.build = r->kept.build, .story = r->verbose};
    struct buf text = {.mem = r->mem};
    struct buf identifier = {.mem = r->mem};
    char hash[17];
    if (r->kept.same_build) {
        run_saved(run, r->db, r->kept.run.id);
    }
    const struct run_summary sum = run_summary(run);
    struct conclusion conclusion = output_conclusion(run_journal(run), r->mem);
    fmt(hash, sizeof(hash), "%016llx", (unsigned long long)sum.trace_hash);
    const bool is_same = strcmp(hash, r->kept.run.trace_hash) == 0;
    int code = 0;
    output_print_course(run_journal(run), &options, &text);
    messages_add(r->output, "%s", buf_cstr(&text));
    if (is_same) {
        code = replay_compare(r, run);
        messages_add(r->output, "\n");
        run_identifier(sum.fingerprint, &sum.cause, &identifier);
        conclusion_set(&conclusion, LINE_EXPERIMENT,
                       resultdb_read_cause(r->db, &r->kept.run, buf_cstr(&identifier), r->mem));
    }
    buf_clear(&text);
    output_print_conclusion(&conclusion, &options, sum.verdict, sum.target, &text);
    messages_add(r->output, "%s", buf_cstr(&text));
    return is_same ? code : replay_compare(r, run);
}

static int tell(const struct replay *r, struct run *run)
{
    struct buf text;
    buf_init(&text, r->mem);
    if (r->state != NULL) {
        if (!run_tell_state(run, r->state, &text)) {
            messages_error(r->messages, "no member \"%s\"; there are %s", r->state,
                           buf_cstr(&text));
            return EXIT_INVALID;
        }
        messages_add(r->output, "%s", buf_cstr(&text));
    } else if (!r->trace) {
        return tell_page(r, run);
    }
    return replay_compare(r, run);
}

static const char *time_text(const struct replay *r, const struct journal *journal, int64_t ns)
{
    struct buf text = {.mem = r->mem};
    format_time(journal, ns, &text);
    return buf_cstr(&text);
}

void replay_warn_of_end(const struct replay *r, const struct journal *journal, int64_t end_ns)
{
    messages_warn(r->messages, "the run ends at %ss, before --until",
                  time_text(r, journal, end_ns));
}

bool replay_needs_live_run(const struct replay *r)
{
    return r->state != NULL || r->files != NULL || r->break_event != 0 || r->exec != NULL ||
           r->debug != NULL;
}

/* Runs as far as the options ask. Returns 0, or an error after a message. */
static int advance(const struct replay *r, struct run *run)
{
    const struct journal *journal = run_journal(run);
    if (r->debug != NULL) {
        const struct debug_options options = {
            r->debug, r->gdb_script, r->until_ns != INT64_MAX ? r->until_ns : DEBUG_FROM_START};
        struct buf why = {.mem = r->mem};
        int err = run_debug(run, &options, &why);
        if (err != 0) {
            messages_error(r->messages, "--debug: %s", buf_cstr(&why));
        }
        return err;
    }
    if (r->exec != NULL) {
        if (run_go_until(run, r->until_ns)) {
            return 0;
        }
        messages_error(r->messages, "the run ends at %ss; --exec needs an earlier --until",
                       time_text(r, journal, journal_now(journal)));
        return ERR_USAGE;
    }
    if (r->until_ns < r->kept.run.until_ns) {
        run_cut_at(run, r->until_ns);
    }
    run_go(run);
    if (r->until_ns != INT64_MAX && run_summary(run).until_ns != r->until_ns) {
        replay_warn_of_end(r, journal, journal_now(journal));
    }
    return 0;
}

/* With --exec, the output belongs to the command, so the line is a message. */
static void tell_added_flags(const struct replay *r)
{
    struct added_flags added = {0};
    struct buf line = {.mem = r->mem};
    added_flags_find(&added, r->kept.target, r->kept.s, &r->kept.apps);
    added_flags_write_for_run(&added, &line);
    messages_show(r->messages, &line);
}

/* Returns the exit code of the command of --exec. */
static int execute(struct replay *r, struct run *run)
{
    buf_init(&r->exec_error, r->mem);
    replay_compare_beginning(r, run);
    int code = run_exec(run, r->exec, r->show_exec_line, &r->exec_error);
    if (code >= 0) {
        return code;
    }
    r->has_exec_failed = true;
    return code == ERR_TIMEOUT ? EXIT_TIMED_OUT : EXIT_INVALID;
}

int replay_run(struct replay *r)
{
    struct buf scratch;
    struct line_printer print = {.sink = {line_print},
                                 .scratch = &scratch,
                                 .output = r->output,
                                 .only = r->only,
                                 .kinds = r->kinds,
                                 .timed = r->from_given,
                                 .from_ns = r->from_ns};
    buf_init(&scratch, r->mem);
    if (r->platforms.given.on != NULL &&
        (r->kept.run.inputs.on == NULL || saved_run_is_real(&r->kept) ||
         !slice_starts_with(slice_str(r->platforms.given.on), "sim:"))) {
        messages_error(r->messages,
                       "--on can only set the binary for a run on sim:etcd or sim:quorated; use "
                       "`quorate run` to try the scenario on another platform");
        return EXIT_INVALID;
    }
    if (saved_run_is_real(&r->kept)) {
        return replay_show_stored(r, &print);
    }
    if (saved_run_is_foreign(&r->kept) && replay_can_show_stored_trace(r)) {
        return replay_show_foreign_trace(r, &print);
    }
    struct stored_selection stored;
    const bool is_stored = stored_selection_find(r, &stored);
    if (is_stored && replay_inputs_seem_unchanged(r)) {
        return stored_selection_print(r, &stored, &print);
    }
    resultdb_keep_open(false);
    if (saved_run_choose_platform(&r->kept, &r->platforms, r->mem, r->messages) != 0) {
        return EXIT_INVALID;
    }
    if (is_stored && replay_opened_inputs_are_unchanged(r)) {
        return stored_selection_print(r, &stored, &print);
    }
    if (r->calls) {
        return repeat_for_calls(r);
    }
    struct call_printer both = call_printer_of(&print, r->mem);
    struct run_options options = saved_run_options(&r->kept);
    if (r->kept.run.inputs.events_limit != 0) {
        options.events_limit = r->kept.run.inputs.events_limit;
    }
    options.stacks_of = r->state;
    options.files = r->files;
    if (messages_report(r->messages, run_check_files(r->kept.s, options.target, r->files, &scratch),
                        &scratch) != 0) {
        return EXIT_INVALID;
    }
    options.record = true;
    options.break_event = r->break_event;
    options.at_break = r->at_break;
    options.sink = r->trace ? &both.sink : NULL;
    if (!r->kept.same_build) {
        messages_add(
            r->exec != NULL ? r->messages : r->output,
            "recorded with build %s, this is %s: the seed may now produce a different run.\n",
            r->kept.run.build, r->kept.build);
    }
    if (r->exec != NULL) {
        tell_added_flags(r);
    }
    options.stands_alone = true;
    struct run *run = run_new(r->kept.s, &options);
    both.run = r->trace ? run : NULL;
    if (advance(r, run) != 0) {
        run_free(run);
        return EXIT_INVALID;
    }
    call_printer_flush(&both, INT64_MAX);
    line_warn_unmatched(&print, r->messages);
    bool is_whole = r->exec == NULL && run_summary(run).until_ns == r->kept.run.until_ns;
    saved_run_compare_files(&r->kept, run, is_whole, r->mem);
    int code = r->exec != NULL ? execute(r, run) : tell(r, run);
    run_free(run);
    return code;
}
