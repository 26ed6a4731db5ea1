/* `quorate replay --db FILE [RUN]`: repeats a recorded run from the scenario text and the seed in
 * its results file. Prints the story, chosen lines of the trace, the calls, or the whole state of
 * one member. It can also run a command inside of the run, or attach a debugger. */
#define _DEFAULT_SOURCE
#include "candidates.h"
#include "cmd.h"
#include "command.h"
#include "etcd_bugs/table.h"
#include "rules/table.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/text.h"
#include "build.h"
#include "journal/exit_output.h"
#include "journal/journal.h"
#include "journal/known.h"
#include "output/output.h"
#include "output_files.h"
#include "replay.h"
#include "responses/serialized_calls.h"
#include "runner/inspection.h"
#include "runner/moments.h"
#include "trace_printer.h"

#define EXIT_TIMED_OUT  124 /* as of timeout(1) */
#define COMPARISON_ROWS 2   /* that follow the page of a run */

static void at_break(const struct run *run)
{
    struct run_summary sum = run_summary(run);
    (void)fflush(stdout);
    cmd_say(stderr,
            "stopped before event #%llu (SIGTRAP; without a debugger this ends the program: "
            "gdb --args quorate replay ...)\n",
            (unsigned long long)sum.events + 1);
    (void)raise(SIGTRAP);
}

/* Parses a time on the scenario's timeline: with a unit, or a number of seconds. */
static int parse_time(const char *name, const char *value, int64_t *ns)
{
    char seconds[64];
    fmt(seconds, sizeof(seconds), "%ss", value);
    if (duration_parse(slice_str(value), ns) != 0 && duration_parse(slice_str(seconds), ns) != 0) {
        cmd_say(stderr,
                "quorate: %s must be a time on the timeline, for instance 5.919s, not \"%s\"\n",
                name, value);
        return ERR_USAGE;
    }
    return 0;
}

static int take_from(void *into, const char *value)
{
    struct replay *r = into;
    r->from_given = true;
    return parse_time("--from", value, &r->from_ns);
}

static int take_until(void *into, const char *value)
{
    struct replay *r = into;
    int err = parse_time("--until", value, &r->until_ns);
    if (err == 0 && r->until_ns < 0) {
        cmd_say(stderr, "quorate: --until is before the start of the timeline\n");
        err = ERR_USAGE;
    }
    return err;
}

static int take_break(void *into, const char *value)
{
    struct replay *r = into;
    const char *digits = *value == '#' ? value + 1 : value;
    if (slice_to_u64(slice_str(digits), &r->break_event) != 0 || r->break_event == 0) {
        cmd_say(stderr, "quorate: --break must be an event number, not \"%s\"\n", value);
        return ERR_USAGE;
    }
    return 0;
}

static int take_lease(void *into, const char *value)
{
    struct replay *r = into;
    uint64_t id = 0;
    if (slice_hex_to_u64(slice_str(value), &id) != 0 || id == 0) {
        cmd_say(stderr, "quorate: --lease must be a hexadecimal ID, such as 4b21, not \"%s\"\n",
                value);
        return ERR_USAGE;
    }
    r->filter.lease = (int64_t)id;
    return 0;
}

static int list_calls(const struct replay *r, const struct run_calls *calls)
{
    struct buf out = {.mem = r->mem};
    struct call_filter filter = r->filter;
    filter.names = r->only;
    filter.from_ns = r->from_given ? r->from_ns : INT64_MIN;
    filter.until_ns = r->until_ns;
    if (call_list_write(calls, &filter, r->json, &out) == 0) {
        cmd_say(stderr, "quorate: none of the %zu calls matches the options\n",
                call_list_count(calls));
    }
    cmd_say(stdout, "%s", buf_cstr(&out));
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
    int code = list_calls(r, &calls);
    fmt(hash, sizeof(hash), "%016llx", (unsigned long long)run_summary(run).trace_hash);
    if (strcmp(hash, r->kept.run.trace_hash) != 0) {
        cmd_warn("these are NOT the calls of the recorded run: trace-hash %s with build %s, %s now",
                 r->kept.run.trace_hash, r->kept.run.build, hash);
    }
    run_free(run);
    return code;
}

/* A terminal gets the short page of a failure, as from `quorate run`. */
static bool is_concise(const struct replay *r)
{
    return !r->verbose && isatty(STDOUT_FILENO) == 1;
}

static int tell(const struct replay *r, struct run *run)
{
    struct buf text;
    buf_init(&text, r->mem);
    if (r->state != NULL) {
        if (!run_tell_state(run, r->state, &text)) {
            cmd_say(stderr, "quorate: no member \"%s\"; there are %s\n", r->state, buf_cstr(&text));
            return EXIT_INVALID;
        }
        cmd_say(stdout, "%s", buf_cstr(&text));
    } else if (!r->trace) {
        if (r->kept.same_build) {
            run_saved(run, r->db, r->kept.run.id);
        }
        const bool concise = is_concise(r) && journal_worst_failure(run_journal(run)) != NULL;
        const struct print_options options = {.build = BUILD_ID,
                                              .story = !concise,
                                              .concise = concise,
                                              .without_answer = concise,
                                              .rows_after = COMPARISON_ROWS};
        output_print(run_journal(run), &options, &text);
        cmd_say(stdout, "%s", buf_cstr(&text));
    }
    return replay_compare(r, run);
}

/* The result has no log if the calls are damaged or not stored. */
static struct run_calls stored_calls(const struct replay *r)
{
    struct run_calls calls = {.s = r->kept.s};
    struct slice text = resultdb_read_artifact(r->db, &r->kept.run, "journal", r->mem);
    calls.log = responses_stored_calls(text, r->mem, &calls.zero_ns);
    if (calls.log == NULL) {
        cmd_say(stderr, "quorate: the calls of this run are %s\n",
                text.len > 0 ? "corrupt, or written by a later version"
                             : "not stored: it is a summary, has several cluster epochs, or "
                               "exceeds --keep-bytes");
    }
    return calls;
}

static int print_stored_lines(const struct replay *r, struct line_printer *print)
{
    struct call_printer both = call_printer_of(print, r->mem);
    if (saved_run_is_real(&r->kept)) {
        both.calls = stored_calls(r);
    }
    struct resultdb_line *lines = NULL;
    size_t count = 0;
    int err = resultdb_read_lines(r->db, &r->kept.run, r->mem, &lines, &count);
    for (const struct resultdb_line *l = lines; l < lines + count && l->time_ns <= r->until_ns;
         l++) {
        const struct run_line line = {l->time_ns, l->event, 0, l->node, l->kind, l->text, ""};
        both.sink.line(&both.sink, &line);
    }
    call_printer_flush(&both, r->until_ns);
    return err;
}

/* Lists the stored failures that do not come from the answers, and returns their worst verdict.
 * They rest on what polling and the steps have shown at each moment, which is not stored. */
static enum verdict other_verdicts(const struct replay *r, enum verdict stored, struct buf *out)
{
    struct slice lines = resultdb_read_artifact(r->db, &r->kept.run, "verdicts", r->mem);
    enum verdict worst = stored == VERDICT_STOPPED ? stored : VERDICT_PASS;
    if (lines.len == 0) {
        return stored; /* nothing failed, or the file is of an earlier version */
    }
    while (lines.len > 0) {
        struct slice line = slice_cut(&lines, '\n');
        struct slice name = slice_cut(&line, ' ');
        const char *fingerprint = text_copy_slice(r->mem, line);
        for (enum verdict v = VERDICT_PASS; v < VERDICT_COUNT && !responses_own(fingerprint); v++) {
            if (slice_eq_str(name, verdict_name(v))) {
                buf_printf(out, "         as stored: %s, %s\n", verdict_name(v), fingerprint);
                worst = v > worst ? v : worst;
            }
        }
    }
    return worst;
}

/* True if the stored run has broken this rule, whose ID is a whole fingerprint. */
static bool had_broken(const struct replay *r, const struct rule *rule)
{
    struct slice lines = resultdb_read_artifact(r->db, &r->kept.run, "verdicts", r->mem);
    bool had = false;
    while (lines.len > 0 && !had) {
        struct slice line = slice_cut(&lines, '\n');
        (void)slice_cut(&line, ' '); /* the verdict */
        had = slice_eq_str(line, rule->id);
    }
    return had;
}

/* Prints a broken rule, with its details and its known bug unless the stored page has them. */
static void add_broken(const struct replay *r, const struct responses_finding *f, struct buf *out)
{
    buf_printf(out, "         checked again: unsafe, %s\n", f->rule->id);
    if (!had_broken(r, f->rule)) {
        buf_printf(out, "%s\n", f->text);
    }
    const char *known =
        text_printf(r->mem, "known:   %s, ", f->match.bug != NULL ? f->match.bug->name : "");
    if (strstr(buf_cstr(out), known) == NULL) {
        bug_match_write(&f->match, 9, out);
    }
}

/* True if the stored run has blamed the machine for what these answers show: for anything after an
 * error of the machine, and for a late lease after a wait for a processor. */
static bool is_exempted(const struct replay *r, const struct responses_findings *now)
{
    return had_broken(r, rule_at(RULE_MACHINE_WORKS)) ||
           (had_broken(r, rule_at(RULE_MACHINE_PROMPT)) && now->list.count == 1 &&
            now->list.items->rule->timing == TIMING_MATTERS);
}

static bool was_accepted(const struct replay *r, const struct responses_finding *f)
{
    const struct run_failure failure = {
        .rule = f->rule, .fingerprint = rule_fingerprint(f->rule), .match = f->match};
    return known_has(r->kept.known, r->kept.s, &failure);
}

/* Checks the stored answers of a run on real processes, and returns the verdict of the run. */
static enum verdict check_again(const struct replay *r, enum verdict stored, struct buf *out)
{
    struct slice text = resultdb_read_artifact(r->db, &r->kept.run, "journal", r->mem);
    const char *version = r->kept.run.inputs.programs.count == 0 ? r->kept.run.server : NULL;
    struct responses_findings now;
    enum verdict verdict = VERDICT_PASS;
    if (answers_check_stored(text, version, &etcd_known_bugs, r->mem, &now) != 0) {
        buf_printf(out, "         not checked again: its calls are %s\n",
                   text.len > 0 ? "corrupt, or written by a later version"
                                : "not stored; see --keep-bytes");
        return stored;
    }
    if (now.list.count > 0 && is_exempted(r, &now)) {
        buf_printf(out, "         checked again: %s, which the machine can explain\n",
                   now.list.items->rule->id);
    } else if (now.list.count > 0) {
        for (size_t i = 0; i < now.list.count; i++) {
            enum verdict own = now.list.items[i].rule->verdict;
            verdict = own > verdict && !was_accepted(r, &now.list.items[i]) ? own : verdict;
            add_broken(r, &now.list.items[i], out);
        }
    } else if (now.verdict->skipped[RESPONSES_REVISIONS] != NULL) {
        verdict = VERDICT_UNDECIDED;
        buf_printf(out, "         checked again: undecided, %s\n",
                   now.verdict->skipped[RESPONSES_REVISIONS]);
    } else {
        buf_printf(out, "         checked again: no contradiction in %zu responses\n",
                   now.verdict->checked);
    }
    enum verdict others = other_verdicts(r, stored, out);
    verdict = others > verdict ? others : verdict;
    if (verdict != stored) {
        buf_printf(out, "         the verdict was %s, and is now %s\n", verdict_name(stored),
                   verdict_name(verdict));
    }
    return verdict;
}

/* The stored page of an earlier release may have only the end of a panic's stack. */
static void add_panics(const struct replay *r, struct buf *out)
{
    struct resultdb_line *lines = NULL;
    size_t count = 0;
    if (strstr(buf_cstr(out), "panic: ") != NULL ||
        resultdb_read_lines(r->db, &r->kept.run, r->mem, &lines, &count) != 0) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(lines[i].kind, "log") == 0 &&
            last_words_panic(slice_str(lines[i].text)).len > 0) {
            buf_printf(out, "log:     %s: %s\n", lines[i].node, lines[i].text);
        }
    }
}

/* Shows a run on real processes as it was stored, because it cannot be repeated. */
static int show_stored(const struct replay *r, struct line_printer *print)
{
    const struct resultdb_run *run = &r->kept.run;
    struct buf out = {.mem = r->mem};
    enum verdict verdict = saved_run_verdict(&r->kept);
    if (r->state != NULL || r->files != NULL || r->break_event != 0 || r->exec != NULL ||
        r->debug != NULL) {
        cmd_say(stderr,
                "quorate: --exec, --debug, --files, --state and --break need a simulated run; this "
                "one was on %s\n",
                run->server);
        return EXIT_INVALID;
    }
    if (r->calls) {
        const struct run_calls calls = stored_calls(r);
        return calls.log != NULL ? list_calls(r, &calls) : EXIT_INVALID;
    }
    if (r->trace && print_stored_lines(r, print) != 0) {
        cmd_say(stderr, "quorate: %s: the trace cannot be read\n", r->db);
        return EXIT_INVALID;
    }
    if (!r->trace && is_concise(r)) {
        buf_add_slice(&out, resultdb_read_artifact(r->db, run, "terminal", r->mem));
    }
    if (!r->trace && out.len == 0) {
        buf_add_slice(&out, resultdb_read_artifact(r->db, run, "story", r->mem));
    }
    if (!r->trace && verdict == VERDICT_ABORTED) {
        add_panics(r, &out);
    }
    buf_printf(&out, "replay:  the stored run on %s; no process was started\n", run->server);
    verdict = check_again(r, verdict, &out);
    cmd_show(stdout, &out);
    return verdict_exit(verdict);
}

/* True if the options only ask for lines of the trace, and the results file has them. */
static bool can_show_stored_trace(const struct replay *r)
{
    return r->trace && r->kept.run.events > 0 && r->state == NULL && r->files == NULL &&
           r->break_event == 0 && r->exec == NULL && r->debug == NULL;
}

static int show_foreign_trace(const struct replay *r, struct line_printer *print)
{
    if (print_stored_lines(r, print) != 0) {
        cmd_say(stderr, "quorate: %s: the trace cannot be read\n", r->db);
        return EXIT_INVALID;
    }
    cmd_say(stdout, "replay:  the stored trace; this run can only be repeated on %s\n",
            saved_run_architecture(&r->kept));
    return verdict_exit(saved_run_verdict(&r->kept));
}

static const char *end_time(const struct replay *r, const struct run *run)
{
    struct buf text = {.mem = r->mem};
    format_time(run_journal(run), journal_now(run_journal(run)), &text);
    return buf_cstr(&text);
}

/* Runs as far as the options ask. Returns 0, or an error after a message. */
static int advance(const struct replay *r, struct run *run)
{
    if (r->debug != NULL) {
        const struct debug_options options = {
            r->debug, r->gdb_script, r->until_ns != INT64_MAX ? r->until_ns : DEBUG_FROM_START};
        struct buf why = {.mem = r->mem};
        int err = run_debug(run, &options, &why);
        if (err != 0) {
            cmd_say(stderr, "quorate: --debug: %s\n", buf_cstr(&why));
        }
        return err;
    }
    if (r->exec != NULL) {
        if (run_go_until(run, r->until_ns)) {
            return 0;
        }
        cmd_say(stderr, "quorate: the run ends at %ss; --exec needs an earlier --until\n",
                end_time(r, run));
        return ERR_USAGE;
    }
    if (r->until_ns < r->kept.run.until_ns) {
        run_cut_at(run, r->until_ns);
    }
    run_go(run);
    if (r->until_ns != INT64_MAX && run_summary(run).until_ns != r->until_ns) {
        cmd_warn("the run ends at %ss, before --until", end_time(r, run));
    }
    return 0;
}

static void print_line(struct slice line)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct buf text = {.mem = mem_pool_mem(pool)};
    buf_add_slice(&text, line);
    buf_add_u8(&text, '\n');
    cmd_show(stdout, &text);
    mem_pool_free(pool);
}

/* Returns the exit code of the command of --exec. */
static int execute(const struct replay *r, struct run *run)
{
    struct buf why = {.mem = r->mem};
    replay_compare_beginning(r, run);
    int code = run_exec(run, r->exec, print_line, &why);
    if (code >= 0) {
        return code;
    }
    (void)fflush(stdout);
    cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
    return code == ERR_TIMEOUT ? EXIT_TIMED_OUT : EXIT_INVALID;
}

static int replay(struct replay *r)
{
    struct buf scratch;
    struct line_printer print = {.sink = {line_print},
                                 .scratch = &scratch,
                                 .only = r->only,
                                 .kinds = r->kinds,
                                 .timed = r->from_given,
                                 .from_ns = r->from_ns};
    buf_init(&scratch, r->mem);
    if (r->platforms.given.on != NULL &&
        (r->kept.run.inputs.on == NULL || saved_run_is_real(&r->kept) ||
         !slice_starts_with(slice_str(r->platforms.given.on), "sim:"))) {
        cmd_say(stderr,
                "quorate: --on can only set the binary for a run on sim:etcd or sim:quorated; use "
                "`quorate run` to try the scenario on another platform\n");
        return EXIT_INVALID;
    }
    if (saved_run_is_real(&r->kept)) {
        return show_stored(r, &print);
    }
    if (saved_run_is_foreign(&r->kept) && can_show_stored_trace(r)) {
        return show_foreign_trace(r, &print);
    }
    if (saved_run_choose_platform(&r->kept, &r->platforms, r->mem) != 0) {
        return EXIT_INVALID;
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
    if (cmd_tell_error(run_check_files(r->kept.s, options.target, r->files, &scratch), &scratch) !=
        0) {
        return EXIT_INVALID;
    }
    options.record = true;
    options.break_event = r->break_event;
    options.at_break = at_break;
    options.sink = r->trace ? &both.sink : NULL;
    if (!r->kept.same_build) {
        cmd_say(r->exec != NULL ? stderr : stdout,
                "recorded with build %s, this is %s: the seed may now produce a different run.\n",
                r->kept.run.build, BUILD_ID);
    }
    struct run *run = run_new(r->kept.s, &options);
    both.run = r->trace ? run : NULL;
    if (advance(r, run) != 0) {
        run_free(run);
        return EXIT_INVALID;
    }
    call_printer_flush(&both, INT64_MAX);
    line_warn_unseen(&print);
    if (print.seen > 0 && print.printed == 0) {
        cmd_say(stderr, "quorate: none of the %llu lines matches these members, kinds and times\n",
                (unsigned long long)print.seen);
    }
    bool is_whole = r->exec == NULL && run_summary(run).until_ns == r->kept.run.until_ns;
    saved_run_compare_files(&r->kept, run, is_whole, r->mem);
    int code = r->exec != NULL ? execute(r, run) : tell(r, run);
    run_free(run);
    return code;
}

/* Returns why the options do not fit together; NULL: they do. */
static const char *conflict(const struct replay *r)
{
    if (r->exec != NULL && r->until_ns == INT64_MAX) {
        return "--exec needs --until, the time at which the command starts";
    }
    if (r->exec != NULL && (r->debug != NULL || r->state != NULL || r->calls)) {
        return "--exec cannot be combined with --debug, --state or a list of calls";
    }
    if (r->debug != NULL && (r->files != NULL || r->state != NULL || r->calls)) {
        return "--debug cannot be combined with --files, --state or a list of calls";
    }
    if (r->gdb_script != NULL && r->debug == NULL) {
        return "--gdb-script needs --debug NAME";
    }
    return NULL;
}

static int run(const struct command *command, int count, char **words)
{
    struct replay r = {.until_ns = INT64_MAX};
    int code = EXIT_INVALID;
    int named = app_options_parse(command, &r, &r.platforms.given.apps, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    r.calls = r.calls || r.json || r.filter.number != 0 || r.filter.key != NULL ||
              r.filter.lease != 0 || r.filter.methods != NULL;
    struct slice unknown =
        call_list_unknown_method(r.filter.methods != NULL ? r.filter.methods : "");
    if (unknown.len > 0) {
        cmd_say(stderr,
                "quorate: --method: etcd's API has no \"%.*s\"; write Put, Txn, LeaseGrant, ...\n",
                (int)unknown.len, (const char *)unknown.ptr);
        return EXIT_INVALID;
    }
    if (r.calls && (r.trace || r.kinds != NULL || r.state != NULL || r.break_event != 0)) {
        cmd_say(stderr, "quorate: a list of calls (--calls, --call, --key, --lease, --method, "
                        "--json) cannot be combined with --trace, --kinds, --state or --break\n");
        return EXIT_INVALID;
    }
    if (conflict(&r) != NULL) {
        cmd_say(stderr, "quorate: %s\n", conflict(&r));
        return EXIT_INVALID;
    }
    r.trace = r.trace || r.only != NULL || r.kinds != NULL || r.from_given;
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 32, -1);
    r.mem = mem_pool_mem(pool);
    if (saved_run_open(r.db, named > 0 ? words[0] : NULL, r.mem, &r.kept) == 0) {
        code = replay(&r);
    }
    saved_run_close(&r.kept);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--db",
     .value = "FILE",
     .needed = true,
     .at = offsetof(struct replay, db),
     .text = "the results file"},
    {.name = "--on",
     .value = "sim:etcd=PATH",
     .choices = "sim:etcd= sim:quorated=",
     .is_input = true,
     .at = offsetof(struct replay, platforms.given),
     .text = "current path of the server binary, for a run on sim:etcd or sim:quorated"},
    {.name = "--program",
     .value = "NAME=PATH",
     .list = true,
     .is_input = true,
     .at = offsetof(struct replay, platforms.given),
     .text = "current path of an additional server binary that the run used"},
    APP_OPTIONS(struct replay, platforms.given),
    {.name = "--verbose",
     .at = offsetof(struct replay, verbose),
     .text = "print all the evidence for a failure on a terminal too, as in a pipe"},
    {.name = "--trace",
     .at = offsetof(struct replay, trace),
     .text = "print every event with its cause, and every call and reply with its fields"},
    {.name = "--only",
     .value = "NAME,...",
     .list = true,
     .at = offsetof(struct replay, only),
     .text = "print the events of these members or clients; \"world\" has the steps and faults"},
    {.name = "--kinds",
     .value = "KIND,...",
     .list = true,
     .at = offsetof(struct replay, kinds),
     .text = "print events of these kinds, for instance role,commit"},
    {.name = "--from",
     .value = "TIME",
     .take = take_from,
     .text = "print events starting at this time, such as 5.9s"},
    {.name = "--until",
     .value = "TIME",
     .take = take_until,
     .text = "stop at this time, which may be after the timeline"},
    {.name = "--exec",
     .value = "COMMAND",
     .at = offsetof(struct replay, exec),
     .text = "run this shell command inside the simulation at --until, and exit with its\n"
             "code; active faults remain, later steps do not fire, and the load is paused"},
    {.name = "--debug",
     .value = "NAME",
     .at = offsetof(struct replay, debug),
     .text = "attach gdb to this member or instance at --until, or else when it starts,\n"
             "and run on; NAME:BINARY chooses one of an instance's processes"},
    {.name = "--gdb-script",
     .value = "FILE",
     .at = offsetof(struct replay, gdb_script),
     .text = "with --debug: run these gdb commands instead of showing a prompt"},
    {.name = "--calls",
     .at = offsetof(struct replay, calls),
     .text = "list the calls with their responses; --only, --from, --until and the next four "
             "options filter the list"},
    {.name = "--call",
     .value = "NUMBER",
     .at = offsetof(struct replay, filter.number),
     .max = UINT32_MAX,
     .text = "list the call with this number"},
    {.name = "--key",
     .value = "KEY",
     .at = offsetof(struct replay, filter.key),
     .text = "list the calls on this key or on a range that contains it; \\xHH is a byte"},
    {.name = "--lease",
     .value = "ID",
     .take = take_lease,
     .text = "list the calls that use this lease ID (hexadecimal)"},
    {.name = "--method",
     .complete = candidates_of_methods,
     .value = "NAME,...",
     .list = true,
     .at = offsetof(struct replay, filter.methods),
     .text = "list the calls of these methods, for instance Txn,Compact"},
    {.name = "--json",
     .at = offsetof(struct replay, json),
     .text =
         "list the calls as one JSON object, with messages in the format of etcd's gRPC gateway"},
    FILES_OPTION(struct replay, files),
    {.name = "--state",
     .value = "MEMBER",
     .at = offsetof(struct replay, state),
     .text = "print the state of this member or instance at the end, or at --until;\n"
             "on sim:etcd with the stacks of its goroutines"},
    {.name = "--break",
     .value = "EVENT",
     .take = take_break,
     .text = "raise SIGTRAP before the event with this number, for a debugger"},
    {.name = NULL}};

const struct command command_replay = {
    .name = "replay",
    .summary = "reproduce a saved run and inspect it",
    .operands = "[RUN]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Reproduces a run from the scenario and seed in a results file, and prints its\n"
            "timeline or the details that the options select. RUN is a run ID\n"
            "(scenario/seed@build), a prefix of one, or the run's number in the file. You can\n"
            "omit it if the file has only one run. A different Quorate commit or different\n"
            "libraries may produce a different run, which replay reports. A run with\n"
            "etcd, a store or an application replays only on its own architecture, x86-64 or\n"
            "arm64; on the other one, --trace prints its stored trace.\n\n"
            "A run on real processes is not executed again. Its stored responses are\n"
            "rechecked, and its verdicts on steps, expectations and availability are kept.",
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate replay --db night.db two-member-stall/7 --trace --only n2 --from 5.9s\n"
                "quorate replay --db night.db two-member-stall/7 --state n2 --until 5.919s\n"
                "quorate replay --db night.db nightly/12 --key a --from 6s --until 7s\n"
                "quorate replay --db night.db nightly/12 --until 5.2s --exec 'etcdctl get a'\n"
                "quorate replay --db night.db nightly/12 --until 5.2s --debug n2\n"
                "gdb --args quorate replay --db night.db two-member-stall/7 --break 4711",
    .run = run};
