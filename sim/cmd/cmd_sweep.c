/* `quorate sweep`: crashes a member at each call on a file that it makes during a step. It records
 * the run, counts the calls, and writes the recording with one case for each; then a campaign plays
 * that file. All cases are the same run up to their crash, so they are forked at the step. */
#include <unistd.h>

#include "base/duration.h"
#include "build.h"
#include "campaign_line.h"
#include "cmd.h"
#include "command.h"
#include "input_run.h"
#include "runner/failpoints.h"

#define CALLS_MAX 256 /* cases of one file */
#define NEVER_NTH "4294967295"

struct sweep {
    struct campaign_line line; /* must be the first field, see campaign_line.h */
    struct input_run subject;
    struct campaign_meter meter;
    const char *member;
    const char *step;
    const char *last_step;
    const char *out;
    bool power_off;
    bool json;
    int64_t down_ns;
    struct mem *mem;
    struct buf recording;
    int64_t from_ns;
    int64_t to_ns;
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
    run_write(run, BUILD_ID, &w->recording);
    run_free(run);
    return code;
}

/* Returns the recording with the crash as its last step. */
static struct buf with_crash(struct sweep *w, const char *nth)
{
    const char *text = buf_cstr(&w->recording);
    const char *end = strstr(text, "\ntimeline:\n") + 1;
    struct buf out = {.mem = w->mem};
    char at[32];
    char down[32];
    do {
        end = strchr(end, '\n') + 1;
    } while (*end == ' ');
    duration_format(at, sizeof(at), w->from_ns);
    duration_format(down, sizeof(down), w->down_ns);
    buf_add(&out, text, (size_t)(end - text));
    buf_printf(&out, "  - {at: %s, %s: {member: %s, op: any, nth: %s}, for: %s}\n%s", at,
               w->power_off ? "power-off" : "crash", w->member, nth, down, end);
    return out;
}

static uint64_t count_calls(struct sweep *w)
{
    const struct buf text = with_crash(w, NEVER_NTH);
    struct run_options options = input_run_options(&w->subject);
    struct buf mistakes = {.mem = w->mem};
    struct scenario *s = NULL;
    size_t wrong = 0;
    if (w->to_ns <= w->from_ns ||
        scenario_parse(buf_slice(&text), w->out, &s, &mistakes, &wrong) != 0) {
        cmd_show(stderr, &mistakes);
        return 0;
    }
    options.until_ns = w->to_ns;
    struct run *run = run_new(s, &options);
    run_go(run);
    uint64_t calls = run_step_passes(run, s->step_count - 1);
    run_free(run);
    scenario_free(s);
    return calls;
}

static int play(struct sweep *w)
{
    struct campaign_options *options = &w->line.options;
    struct buf why = {.mem = w->mem};
    struct buf out = {.mem = w->mem};
    campaign_meter_begin(&w->meter, w->mem, NULL);
    options->sink = &w->meter.sink;
    options->target = w->subject.platforms.targets[0];
    options->apps = w->subject.platforms.apps;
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
    if (code != EXIT_PASS) {
        return code;
    }
    unsigned long long calls = count_calls(w);
    cmd_say(stderr, "%s makes %llu calls that change files in that time\n", w->member, calls);
    if (calls == 0 || calls > CALLS_MAX) {
        cmd_say(stderr, "quorate: %s\n",
                calls == 0 ? "a step such as `start` ends at once; --to names a later one"
                           : "a sweep takes at most 256; use a shorter step or less load");
        return EXIT_INVALID;
    }
    struct buf text = with_crash(w, "\"${call}\"");
    buf_printf(&text, "vary: {call: 1..%llu}\n", calls);
    return input_run_write(w->out, &text) == 0 ? play(w) : EXIT_INVALID;
}

static int run(const struct command *command, int count, char **words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct sweep w = {.line = campaign_line_default(),
                      .down_ns = 100 * MS_NS,
                      .mem = mem,
                      .recording = {.mem = mem}};
    int named = app_options_parse(command, &w, &w.subject.platforms.apps, count, words);
    bool opened = named >= 0 && input_run_open(&w.subject, named > 0 ? words[0] : NULL, mem) == 0;
    int code = opened ? sweep(&w) : EXIT_INVALID;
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
            "repeats the run with a crash before each of them. It needs sim:etcd or\n"
            "sim:quorated. The scenario's expectations still apply, so the interrupted step\n"
            "should not expect to succeed.",
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate sweep my.yaml --on sim:etcd --member n1 --step defrag -o sweep.yaml",
    .run = run};
