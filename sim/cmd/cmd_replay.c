/* `quorate replay --db FILE [RUN]`: repeats a recorded run from the scenario text and the seed in
 * its results file. Prints the story, chosen lines of the trace, or the whole state of one member.
 * It can also stop for a debugger before an event. */
#define _DEFAULT_SOURCE
#include "cmd.h"
#include "command.h"

#include <signal.h>
#include <stdio.h>

#include "answers/stored.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "build.h"
#include "kept.h"
#include "line.h"

struct replay {
    const char *db;
    bool trace;
    const char *only;
    const char *kinds;
    bool from_given;
    int64_t from_ns;
    /* --until: the time of the timeline at which the repetition ends; INT64_MAX: at the end of the
     * recorded run */
    int64_t until_ns;
    const char *state;
    uint64_t break_event;
    struct mem *mem;
    struct kept kept;
    struct platforms platforms;
};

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
        cmd_say(stderr, "quorate: %s is a time of the timeline, for instance 5.919s, not \"%s\"\n",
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
    if (err == 0 && r->until_ns <= 0) {
        cmd_say(stderr, "quorate: --until lies before the timeline\n");
        err = ERR_USAGE;
    }
    return err;
}

static int take_break(void *into, const char *value)
{
    struct replay *r = into;
    const char *digits = *value == '#' ? value + 1 : value;
    if (slice_to_u64(slice_str(digits), &r->break_event) != 0 || r->break_event == 0) {
        cmd_say(stderr, "quorate: --break is the number of an event, not \"%s\"\n", value);
        return ERR_USAGE;
    }
    return 0;
}

/* Compares the trace hash of the repetition with the recorded one, and returns the exit code. If
 * --until ended the repetition earlier, the hashes cannot be compared. */
static int compare(const struct replay *r, const struct run *run)
{
    struct run_summary sum = run_summary(run);
    char hash[17];
    fmt(hash, sizeof(hash), "%016llx", (unsigned long long)sum.trace_hash);
    if (r->until_ns != INT64_MAX && r->until_ns != r->kept.run.until_ns) {
        if (r->kept.target != NULL || r->kept.has_other_files) {
            kept_tell_libraries(&r->kept);
        }
        return verdict_exit(sum.verdict);
    }
    if (strcmp(hash, r->kept.run.trace_hash) == 0) {
        cmd_say(stdout, "replay:  the same run as recorded, %s\n", r->kept.run.id);
        if ((r->kept.target != NULL || r->kept.has_other_files) &&
            r->kept.run.changed_libraries != NULL) {
            cmd_say(stdout, "although these differ:\n%s\n", r->kept.run.changed_libraries);
        }
        return verdict_exit(sum.verdict);
    }
    cmd_say(stdout, "replay:  NOT the run that was recorded: %s, trace-hash %s then, %s now\n",
            r->kept.run.verdict, r->kept.run.trace_hash, hash);
    if (r->kept.run.changed_libraries != NULL) {
        kept_tell_libraries(&r->kept);
        return verdict_exit(sum.verdict);
    }
    struct buf apps = {.mem = r->mem};
    app_commands_add_options(&r->kept.apps, r->kept.s, &apps);
    if (strcmp(buf_cstr(&apps), r->kept.run.apps) != 0) {
        cmd_say(stdout, "recorded with other programs:%s\n",
                *r->kept.run.apps != '\0' ? r->kept.run.apps : " none");
        return verdict_exit(sum.verdict);
    }
    return r->kept.same_build ? verdict_exit(VERDICT_NONDETERMINISTIC) : verdict_exit(sum.verdict);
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
        run_tell(run, BUILD_ID, true, &text);
        cmd_say(stdout, "%s", buf_cstr(&text));
    }
    return compare(r, run);
}

static int print_stored_lines(const struct replay *r, struct line_printer *print)
{
    struct store_line *lines = NULL;
    size_t count = 0;
    int err = store_read_lines(r->db, &r->kept.run, r->mem, &lines, &count);
    for (const struct store_line *l = lines; l < lines + count && l->time_ns <= r->until_ns; l++) {
        const struct run_line line = {l->time_ns, l->event, 0, l->node, l->kind, l->text, ""};
        line_print(&print->sink, &line);
    }
    return err;
}

/* Lists the stored failures that do not come from the answers, and returns their worst verdict.
 * They rest on what polling and the steps have shown at each moment, which is not stored. */
static enum verdict other_verdicts(const struct replay *r, enum verdict stored, struct buf *out)
{
    struct slice lines = store_read_artifact(r->db, &r->kept.run, "verdicts", r->mem);
    enum verdict worst = stored == VERDICT_STOPPED ? stored : VERDICT_PASS;
    if (lines.len == 0) {
        return stored; /* nothing failed, or the file is of an earlier version */
    }
    while (lines.len > 0) {
        struct slice line = slice_cut(&lines, '\n');
        struct slice name = slice_cut(&line, ' ');
        const char *fingerprint = mem_strdup(r->mem, (const char *)line.ptr, line.len);
        for (enum verdict v = VERDICT_PASS; v < VERDICT_COUNT && !answers_own(fingerprint); v++) {
            if (slice_eq_str(name, verdict_name(v))) {
                buf_printf(out, "         as stored: %s, %s\n", verdict_name(v), fingerprint);
                worst = v > worst ? v : worst;
            }
        }
    }
    return worst;
}

/* Prints a broken rule, with its details if the stored story does not have them. */
static void add_broken(const struct rule *rule, const char *text, struct buf *out)
{
    char title[96];
    const struct rule_parts parts = rule_parts(rule);
    fmt(title, sizeof(title), "  %.*s: %.*s", (int)parts.group.len, (const char *)parts.group.ptr,
        (int)parts.name.len, (const char *)parts.name.ptr);
    bool told = strstr(buf_cstr(out), title) != NULL;
    buf_printf(out, "         judged again: unsafe, %s\n", rule->id);
    if (!told) {
        buf_printf(out, "%s\n", text);
    }
}

/* True if the stored run has blamed the machine for what these answers show: for anything after an
 * error of the machine, and for a late lease after a wait for a processor. */
static bool is_excused(const struct replay *r, const struct answers_verdict *now)
{
    struct buf lines = {.mem = r->mem};
    buf_add_slice(&lines, store_read_artifact(r->db, &r->kept.run, "verdicts", r->mem));
    return strstr(buf_cstr(&lines), " machine/error") != NULL ||
           (strstr(buf_cstr(&lines), " machine/starved") != NULL && now->further_count == 0 &&
            now->rule->timing == TIMING_MATTERS);
}

/* Judges the stored answers of a run on real processes, and returns the verdict of the run. */
static enum verdict judge_again(const struct replay *r, enum verdict stored, struct buf *out)
{
    struct slice text = store_read_artifact(r->db, &r->kept.run, "journal", r->mem);
    struct answers_verdict now;
    enum verdict verdict = VERDICT_PASS;
    if (answers_judge_stored(text, r->mem, &now) != 0) {
        buf_printf(out, "         not judged again: its calls are %s\n",
                   text.len > 0 ? "damaged, or of a later version"
                                : "not stored; see --keep-bytes");
        return stored;
    }
    if (now.rule != NULL && is_excused(r, &now)) {
        buf_printf(out, "         judged again: %s, which the machine can explain\n", now.rule->id);
    } else if (now.rule != NULL) {
        verdict = VERDICT_UNSAFE;
        add_broken(now.rule, now.text, out);
    } else if (now.skipped[ANSWERS_REVISIONS] != NULL) {
        verdict = VERDICT_UNDECIDED;
        buf_printf(out, "         judged again: undecided, %s\n", now.skipped[ANSWERS_REVISIONS]);
    } else {
        buf_printf(out, "         judged again: no contradiction in %zu answers\n", now.judged);
    }
    for (size_t i = 0; i < now.further_count; i++) {
        add_broken(now.further[i].rule, now.further[i].text, out);
    }
    enum verdict others = other_verdicts(r, stored, out);
    verdict = others > verdict ? others : verdict;
    if (verdict != stored) {
        buf_printf(out, "         the verdict was %s, and is now %s\n", verdict_name(stored),
                   verdict_name(verdict));
    }
    return verdict;
}

/* Shows a run on real processes as it was stored, because it cannot be repeated. */
static int show_stored(const struct replay *r, struct line_printer *print)
{
    const struct store_run *run = &r->kept.run;
    struct buf out = {.mem = r->mem};
    enum verdict verdict = kept_verdict(&r->kept);
    if (r->state != NULL || r->break_event != 0) {
        cmd_say(stderr, "quorate: --state and --break need a simulated run; this one was on %s\n",
                run->server);
        return EXIT_INVALID;
    }
    if (r->trace && print_stored_lines(r, print) != 0) {
        cmd_say(stderr, "quorate: %s: the trace cannot be read\n", r->db);
        return EXIT_INVALID;
    }
    if (!r->trace) {
        buf_add_slice(&out, store_read_artifact(r->db, run, "story", r->mem));
    }
    buf_printf(&out, "replay:  the stored run on %s; no process was started\n", run->server);
    verdict = judge_again(r, verdict, &out);
    cmd_show(stdout, &out);
    return verdict_exit(verdict);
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
    if (r->platforms.on != NULL && (*r->kept.run.platform == '\0' || kept_is_real(&r->kept) ||
                                    !slice_starts_with(slice_str(r->platforms.on), "sim:"))) {
        cmd_say(stderr,
                "quorate: --on only names the program of a run on sim:etcd or sim:quorated; "
                "`quorate run` plays a scenario elsewhere\n");
        return EXIT_INVALID;
    }
    if (kept_is_real(&r->kept)) {
        return show_stored(r, &print);
    }
    if (kept_choose_platform(&r->kept, &r->platforms, r->mem) != 0) {
        return EXIT_INVALID;
    }
    struct run_options options = kept_options(&r->kept);
    options.stacks_of = r->state;
    options.record = true;
    options.break_event = r->break_event;
    options.at_break = at_break;
    options.until_ns = r->until_ns < options.until_ns ? r->until_ns : options.until_ns;
    options.sink = r->trace ? &print.sink : NULL;
    if (!r->kept.same_build) {
        cmd_say(
            stdout,
            "recorded with build %s, this is %s: the seed may not mean the same run any more.\n",
            r->kept.run.build, BUILD_ID);
    }
    struct run *run = run_new(r->kept.s, &options);
    run_go(run);
    line_warn_unseen(&print);
    if (print.seen > 0 && print.printed == 0) {
        cmd_say(stderr, "quorate: none of the %llu lines is of these members, kinds and times\n",
                (unsigned long long)print.seen);
    }
    kept_compare_files(&r->kept, r->db, run, options.until_ns == r->kept.run.until_ns, r->mem);
    int code = tell(r, run);
    run_free(run);
    return code;
}

static int run(const struct command *command, int count, char **words)
{
    struct replay r = {.until_ns = INT64_MAX};
    int code = EXIT_INVALID;
    int named = app_options_parse(command, &r, &r.platforms.apps, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    r.trace = r.trace || r.only != NULL || r.kinds != NULL || r.from_given;
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 32, -1);
    r.mem = mem_pool_mem(pool);
    if (kept_open(r.db, named > 0 ? words[0] : NULL, r.mem, &r.kept) == 0) {
        code = replay(&r);
    }
    kept_close(&r.kept);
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
     .at = offsetof(struct replay, platforms.on),
     .text = "where the program of a run on sim:etcd or sim:quorated is now"},
    {.name = "--program",
     .value = "NAME=PATH",
     .list = true,
     .at = offsetof(struct replay, platforms.programs),
     .text = "likewise for its further servers"},
    APP_OPTIONS(struct replay, platforms.apps),
    {.name = "--trace",
     .at = offsetof(struct replay, trace),
     .text = "print every event with its cause"},
    {.name = "--only",
     .value = "NAME,...",
     .list = true,
     .at = offsetof(struct replay, only),
     .text =
         "print the events of these members or clients; \"world\" is the simulated world itself"},
    {.name = "--kinds",
     .value = "KIND,...",
     .list = true,
     .at = offsetof(struct replay, kinds),
     .text = "print events of these kinds, for instance role,commit"},
    {.name = "--from",
     .value = "TIME",
     .take = take_from,
     .text = "print events from this time of the timeline on, for instance 5.9s"},
    {.name = "--until", .value = "TIME", .take = take_until, .text = "end the run at this time"},
    {.name = "--state",
     .value = "MEMBER",
     .at = offsetof(struct replay, state),
     .text = "print the whole state of this member at the end, or at the time of --until;\n"
             "on sim:etcd with the stacks of its goroutines"},
    {.name = "--break",
     .value = "EVENT",
     .take = take_break,
     .text = "raise SIGTRAP before the event with this number, for a debugger"},
    {.name = NULL}};

const struct command command_replay = {
    .name = "replay",
    .summary = "run a recorded run again and show more of it",
    .operands = "[RUN]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Runs a run of a results file again, from the scenario text and the seed that\n"
            "the file keeps, and prints its story or what the options ask for. RUN is a\n"
            "run's id, scenario/seed@build, the beginning of one, or its number in the file;\n"
            "it may be left out if the file has a single run. A program of another commit, or\n"
            "with other libraries, may come to another run, and says so. A run on real\n"
            "processes is shown as it was stored. Its answers are judged again; the verdicts\n"
            "on steps, expectations and availability stay.",
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate replay --db night.db two-member-stall/7 --trace --only n2 --from 5.9s\n"
                "quorate replay --db night.db two-member-stall/7 --state n2 --until 5.919s\n"
                "gdb --args quorate replay --db night.db two-member-stall/7 --break 4711",
    .run = run};
