/* `quorate sweep`: crashes or holds a member at each call on a file that it makes during a step. It
 * records the run, counts the calls, and writes the recording with one case for each; then a
 * campaign plays that file. All cases are the same run up to their crash, so they are forked at the
 * step. */
#include <unistd.h>

#include "base/duration.h"
#include "build.h"
#include "campaign_line.h"
#include "cmd.h"
#include "command.h"
#include "common_options.h"
#include "journal/journal.h"
#include "replay/input_run.h"
#include "runner/failpoints.h"
#include "runner/moments.h"

#define CALLS_MAX      256    /* cases of one file */
#define RELAY_DELAY_NS SEC_NS /* in which the member recovers from its fault */
#define NEVER_NTH      "4294967295"

struct sweep {
    struct campaign_line line; /* must be the first field, see campaign_line.h */
    struct input_run subject;
    struct campaign_meter meter;
    const char *member;
    const char *step;
    const char *last_step;
    const char *out;
    const char *overlap;
    bool power_off;
    bool distinct;
    bool relay;
    bool json;
    int64_t down_ns;
    struct mem *mem;
    struct buf recording;
    int64_t from_ns;
    int64_t to_ns;
    int64_t end_ns;    /* of the recorded timeline */
    const char *files; /* a part of the paths of the data; NULL: all files */
};

/* Returns the index of the step with this label or number; SIZE_MAX after a message. */
static size_t find_step(const struct scenario *s, const char *name)
{
    uint64_t number = 0;
    if (slice_to_u64(slice_str(name), &number) == 0 && number >= 1 && number <= s->step_count) {
        return (size_t)number - 1;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        if (s->steps[i].label != NULL && strcmp(s->steps[i].label, name) == 0) {
            return i;
        }
    }
    cmd_say(stderr, "quorate: %s has no step \"%s\"; name its label (`as`) or its number\n",
            s->path, name);
    return SIZE_MAX;
}

static bool is_possible(const struct sweep *w)
{
    const struct scenario *s = w->subject.s;
    if (!target_can(w->subject.platforms.targets[0], HAS_FAILPOINTS)) {
        cmd_say(stderr, "quorate: %s\n", abilities[HAS_FAILPOINTS].refusal);
        return false;
    }
    if (w->overlap != NULL && w->power_off) {
        cmd_say(
            stderr,
            "quorate: --overlap pauses the member, so it cannot be combined with --power-off\n");
        return false;
    }
    for (size_t i = 0; i < s->member_count; i++) {
        if (strcmp(s->members[i].name, w->member) == 0) {
            return true;
        }
    }
    cmd_say(stderr, "quorate: %s has no member \"%s\"\n", s->path, w->member);
    return false;
}

/* Sets the recording and the times. Returns an exit code. */
static int record(struct sweep *w)
{
    const struct run_options options = input_run_options(&w->subject);
    size_t first = find_step(w->subject.s, w->step);
    size_t last = w->last_step != NULL ? find_step(w->subject.s, w->last_step) : first;
    int64_t unused_ns;
    if (first == SIZE_MAX || last == SIZE_MAX) {
        return EXIT_INVALID;
    }
    struct run *run = run_new(w->subject.s, &options);
    run_go(run);
    const struct run_summary sum = run_summary(run);
    int code = verdict_exit(sum.verdict);
    if (code != EXIT_PASS) {
        cmd_say(stderr, "quorate: the run fails without a crash, with %s; see `quorate run`\n",
                sum.fingerprint);
    } else if (!run_step_times(run, first, &w->from_ns, &unused_ns) ||
               !run_step_times(run, last, &unused_ns, &w->to_ns)) {
        cmd_say(stderr, "quorate: the step has not fired in this run\n");
        code = EXIT_INVALID;
    }
    w->end_ns = journal_time(run_journal(run), run_journal(run)->end_ns);
    w->files = run_journal(run)->system->data_files;
    run_write(run, BUILD_ID, &w->recording);
    run_free(run);
    return code;
}

static void add_fault(const struct sweep *w, const char *nth, struct buf *out)
{
    const char *kind = w->power_off ? "power-off" : "crash";
    char at[32];
    char down[32];
    duration_format(at, sizeof(at), w->from_ns);
    duration_format(down, sizeof(down), w->down_ns);
    buf_printf(out, "  - {at: %s, %s: {member: %s, op: any", at,
               w->overlap != NULL ? "pause" : kind, w->member);
    if (w->files != NULL) {
        buf_printf(out, ", file: %s", w->files);
    }
    buf_printf(out, "%s, nth: %s}, for: %s}\n", w->distinct ? ", distinct: true" : "", nth, down);
    if (w->overlap != NULL) {
        buf_printf(out, "  - {%s}\n", w->overlap);
    }
    if (w->relay) {
        duration_format(at, sizeof(at), w->end_ns + w->down_ns + RELAY_DELAY_NS);
        buf_printf(out, "  - {at: %s, relay: %s}\n", at, w->member);
    }
}

/* Returns the recording with the fault after its steps. The relay outlasts its `until`. */
static struct buf with_crash(struct sweep *w, const char *nth)
{
    struct buf out = {.mem = w->mem};
    bool is_in_timeline = false;
    for (struct slice rest = buf_slice(&w->recording); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        if (!w->relay || !slice_starts_with(line, "until: ")) {
            buf_add_slice(&out, line);
            buf_add_u8(&out, '\n');
        }
        is_in_timeline |= slice_eq_str(line, "timeline:");
        if (is_in_timeline && !slice_starts_with(rest, " ")) {
            is_in_timeline = false;
            add_fault(w, nth, &out);
        }
    }
    return out;
}

/* True if the step of --overlap fires while the call is held. Its own failpoint would be taken for
 * the swept one. */
static bool overlaps(const struct sweep *w, const struct scenario *s)
{
    size_t swept = scenario_swept_step(s);
    if (s->steps[swept].action.failpoint.nth != UINT32_MAX || swept + 1 == s->step_count) {
        return false;
    }
    const struct trigger *trigger = &s->steps[swept + 1].trigger;
    return trigger->kind == TRIGGER_AFTER && trigger->point.kind == POINT_STEP &&
           trigger->point.step == swept && trigger->point.offset_ns < w->down_ns;
}

/* Returns an exit code. */
static int count_calls(struct sweep *w, unsigned long long *calls)
{
    const struct buf text = with_crash(w, NEVER_NTH);
    struct run_options options = input_run_options(&w->subject);
    struct buf mistakes = {.mem = w->mem};
    struct scenario *s = NULL;
    size_t wrong = 0;
    if (w->to_ns <= w->from_ns) {
        return EXIT_PASS;
    }
    if (scenario_parse(buf_slice(&text), w->out, &s, &mistakes, &wrong) != 0 ||
        target_refusals(options.target, s, &mistakes).count > 0) {
        cmd_say(stderr, "quorate: the sweep cannot run with these options:\n");
        cmd_show(stderr, &mistakes);
        scenario_free(s);
        return EXIT_INVALID;
    }
    if (w->overlap != NULL && !overlaps(w, s)) {
        cmd_say(stderr,
                "quorate: the step of --overlap runs while the call is paused, so it takes no "
                "failpoint, and no trigger but an `after` that is shorter than --down\n");
        scenario_free(s);
        return EXIT_INVALID;
    }
    options.until_ns = w->to_ns;
    struct run *run = run_new(s, &options);
    run_go(run);
    *calls = run_step_passes(run, scenario_swept_step(s));
    run_free(run);
    scenario_free(s);
    return EXIT_PASS;
}

static int play(struct sweep *w)
{
    struct campaign_options *options = &w->line.options;
    struct buf why = {.mem = w->mem};
    struct buf out = {.mem = w->mem};
    campaign_meter_begin(&w->meter, w->mem, NULL);
    options->sink = &w->meter.sink;
    options->target = w->subject.platforms.targets[0];
    options->apps = w->subject.platforms.given.apps;
    options->is_sweep = true;
    options->seed_first = options->seed_last = w->subject.seed;
    struct campaign *c = campaign_new(w->mem, options);
    int err = campaign_add(c, w->out, &why);
    err = err != 0 ? err : campaign_go(c, &why);
    campaign_meter_end(&w->meter);
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
    }
    if (campaign_ran(c) && w->json) {
        campaign_json(c, &out);
        cmd_json(&out);
    } else if (campaign_ran(c) && isatty(STDOUT_FILENO) == 1) {
        campaign_digest(c, &out);
        cmd_show(stdout, &out);
    } else if (campaign_ran(c)) {
        campaign_tell(c, false, &out);
        cmd_show(stdout, &out);
    }
    int code = campaign_ran(c) ? campaign_exit(c) : EXIT_INVALID;
    campaign_free(c);
    return code;
}

static int sweep(struct sweep *w)
{
    int code = is_possible(w) ? record(w) : EXIT_INVALID;
    unsigned long long calls = 0;
    code = code == EXIT_PASS ? count_calls(w, &calls) : code;
    if (code != EXIT_PASS) {
        return code;
    }
    cmd_say(stderr, "%s makes %llu %scalls that change files in that time\n", w->member, calls,
            w->distinct ? "distinct " : "");
    if (calls == 0 || calls > CALLS_MAX) {
        cmd_say(stderr, "quorate: %s\n",
                calls == 0
                    ? "a step such as `start` ends at once; --to names a later one"
                    : "a sweep takes at most 256; use --distinct, a shorter step or less load");
        return EXIT_INVALID;
    }
    struct buf text = with_crash(w, "\"${call}\"");
    buf_printf(&text, "vary: {call: 1..%llu}\n", calls);
    return user_file_write(w->out, OUTFILE_ANY, &text, cmd_messages()) == 0 ? play(w)
                                                                            : EXIT_INVALID;
}

static int run(const struct command *command, int count, char **words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct sweep w = {.line = campaign_line_default(),
                      .down_ns = 100 * MS_NS,
                      .mem = mem,
                      .recording = {.mem = mem}};
    int named = app_options_parse(command, &w, &w.subject.platforms.given.apps, count, words);
    bool opened = named >= 0 && input_run_open(&w.subject, named > 0 ? words[0] : NULL, mem,
                                               BUILD_ID, cmd_output(), cmd_messages()) == 0;
    int code = opened && user_file_check(w.out, OUTFILE_ANY, mem, cmd_messages()) == 0
                   ? sweep(&w)
                   : EXIT_INVALID;
    input_run_close(&w.subject);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--member",
     .value = "NAME",
     .needed = true,
     .at = offsetof(struct sweep, member),
     .text = "the member to crash"},
    {.name = "--step",
     .value = "STEP",
     .needed = true,
     .at = offsetof(struct sweep, step),
     .text = "label or number of the step during which to crash it"},
    {.name = "-o",
     .value = "FILE",
     .needed = true,
     .at = offsetof(struct sweep, out),
     .text = "the scenario to write, with one case for each call"},
    {.name = "--to",
     .value = "STEP",
     .at = offsetof(struct sweep, last_step),
     .text = "continue until the end of this later step"},
    {.name = "--power-off",
     .at = offsetof(struct sweep, power_off),
     .text = "simulate power failures instead of crashes, so that unsynced writes are lost"},
    {.name = "--overlap",
     .value = "STEP",
     .at = offsetof(struct sweep, overlap),
     .text = "pause the call for --down instead of crashing, and run this step meanwhile, such as "
             "'transfer: n2'"},
    {.name = "--distinct",
     .at = offsetof(struct sweep, distinct),
     .text = "skip the calls that repeat a pattern, such as further writes of one file"},
    {.name = "--relay",
     .at = offsetof(struct sweep, relay),
     .text = "end each case with a relay, which checks that the member alone can carry writes from "
             "one quorum to the next"},
    {.name = "--down",
     .value = "TIME",
     .time = true,
     .at = offsetof(struct sweep, down_ns),
     .text = "restart the member after this time (default: 100ms)"},
    INPUT_RUN_OPTIONS(struct sweep, subject),
    {.name = "--jobs",
     .value = "N",
     .take = campaign_take_jobs,
     .text = "number of worker processes (default: one per available CPU)"},
    {.name = "--json",
     .at = offsetof(struct sweep, json),
     .text = "print the summary as one JSON object, as `campaign` does"},
    {.name = NULL}};

const struct command command_sweep = {
    .name = "sweep",
    .summary = "crash a member at every file operation during a step",
    .operands = "[SCENARIO|RUN]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Counts the system calls with which a member modifies files during a step, and\n"
            "repeats the run with a crash before each of them. It needs sim:etcd,\n"
            "sim:quorated or sim:store. The scenario's expectations still apply, so the\n"
            "interrupted step should not expect to succeed.",
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate sweep my.yaml --on sim:etcd --member n1 --step defrag -o sweep.yaml",
    .run = run};
