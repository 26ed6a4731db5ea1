/* `quorate record SCENARIO`: writes a run as a scenario file without random faults and requests. */
#include "cmd.h"
#include "command.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "build.h"
#include "common_options.h"
#include "replay/input_run.h"
#include "rules/table.h"
#include "scenario/printed_command.h"

#define REAL_RUNS 3 /* of the file on real processes, where each run has another timing */

struct recording {
    struct input_run subject;
    const char *out;
    bool json;
    struct mem *mem;
};

/* How a run ended, and how many steps and requests it had. */
struct result {
    enum verdict verdict;
    const char *fingerprint;
    uint64_t ops;
    size_t steps;
};

static bool is_gap(const struct result *result)
{
    return strcmp(result->fingerprint, rule_at(RULE_NO_GAP)->id) == 0;
}

/* Runs the scenario. If `text` is not NULL, also writes the run to it as a scenario file. */
static struct result play(struct recording *r, const struct scenario *s, struct buf *text)
{
    struct run_options options = input_run_options(&r->subject);
    options.stands_alone = true;
    struct run *run = run_new(s, &options);
    run_go(run);
    struct run_summary sum = run_summary(run);
    struct result outcome = {.verdict = sum.verdict, .ops = sum.ops};
    outcome.fingerprint = text_copy(r->mem, sum.fingerprint);
    if (text != NULL) {
        run_write(run, BUILD_ID, text);
    }
    run_free(run);
    return outcome;
}

/* Takes the recording that a run on real processes has left. */
static struct result stored(const struct recording *r, struct buf *text)
{
    const struct scenario *s = r->subject.s;
    buf_add_slice(text, s->text);
    return (struct result){.verdict = saved_run_verdict(&r->subject.kept),
                           .fingerprint = s->from.fails != NULL ? s->from.fails : ""};
}

/* Runs the scenario file that was written. Returns true if this run ends in the same way as the
 * recorded run. */
static bool replays(struct recording *r, const struct buf *text, const struct result *was,
                    struct result *now)
{
    struct scenario *s = NULL;
    struct buf mistakes;
    size_t wrong = 0;
    const char *path = r->out != NULL ? r->out : "recorded";
    buf_init(&mistakes, r->mem);
    if (scenario_parse(buf_slice(text), path, &s, &mistakes, &wrong) != 0) {
        cmd_say(stderr, "%squorate: the recorded file has errors\n", buf_cstr(&mistakes));
        return false;
    }
    *now = play(r, s, NULL);
    now->steps = s->step_count;
    scenario_free(s);
    if (now->verdict != was->verdict || !run_fails_alike(was->fingerprint, now->fingerprint)) {
        cmd_say(stderr, "quorate: the file does not reproduce the run: %s %s, recorded %s %s\n",
                verdict_name(now->verdict), now->fingerprint, verdict_name(was->verdict),
                was->fingerprint);
        return false;
    }
    return true;
}

static void tell(const struct recording *r, const struct result *o, bool same)
{
    struct buf out;
    struct json j;
    buf_init(&out, r->mem);
    if (!r->json) {
        added_flags_write(&r->subject.added_flags, &out);
        cmd_show(stderr, &out);
        buf_clear(&out);
        cmd_say(stderr, "recorded: %s%s%s, %zu steps, %llu requests; %s\n",
                verdict_name(o->verdict), *o->fingerprint != '\0' ? " " : "", o->fingerprint,
                o->steps, (unsigned long long)o->ops,
                same ? "the file reproduces the run" : "the file does not reproduce the run");
        if (same && *o->fingerprint != '\0' && !is_gap(o) && r->out != NULL) {
            printed_command_write(
                &(struct printed_command){.verb = "shrink",
                                          .scenario = r->out,
                                          .target = r->subject.platforms.targets[0],
                                          .apps = &r->subject.platforms.given.apps,
                                          .s = r->subject.s},
                &out);
            cmd_say(stderr, "%s    # minimizes it\n", buf_cstr(&out));
        }
        return;
    }
    json_init(&j, &out);
    json_object(&j);
    json_key_cstr(&j, "verdict", verdict_name(o->verdict));
    json_key_cstr(&j, "fingerprint", o->fingerprint);
    json_key_u64(&j, "steps", o->steps);
    json_key_u64(&j, "ops", o->ops);
    json_key_bool(&j, "same", same);
    added_flags_json(&r->subject.added_flags, &j);
    json_object_end(&j);
    buf_add_str(&out, "\n");
    cmd_json(&out);
}

static int record(struct recording *r)
{
    struct buf text;
    struct result again = {0};
    buf_init(&text, r->mem);
    struct result was = r->subject.stored ? stored(r, &text) : play(r, r->subject.s, &text);
    bool real = !target_can(r->subject.platforms.targets[0], HAS_VIRTUAL_TIME);
    int alike = 0;
    for (int i = 0; i < (real ? REAL_RUNS : 1); i++) {
        alike += replays(r, &text, &was, &again);
    }
    if (real) {
        cmd_say(stderr, "%d of %d runs of the file end like the recorded one\n", alike, REAL_RUNS);
    }
    bool same = alike > 0;
    if (!same && is_gap(&was)) {
        cmd_say(stderr, "quorate: a recording would hide the gap, so nothing was written; "
                        "`quorate run` explains it\n");
        return EXIT_UNDECIDED;
    }
    was.steps = again.steps;
    was.ops = r->subject.stored ? again.ops : was.ops;
    if (r->out != NULL && user_file_write(r->out, OUTFILE_ANY, &text, cmd_messages()) != 0) {
        return EXIT_INVALID;
    }
    if (r->out == NULL) {
        cmd_scenario(&text);
    }
    tell(r, &was, same);
    return same ? EXIT_PASS : EXIT_UNMET;
}

static int run(const struct command *command, int count, char **words)
{
    struct recording r = {0};
    int code = EXIT_INVALID;
    int named = app_options_parse(command, &r, &r.subject.platforms.given.apps, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    if (r.json && r.out == NULL) {
        cmd_say(stderr,
                "quorate: --json needs -o FILE, because the summary uses standard output\n");
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    r.mem = mem_pool_mem(pool);
    if (input_run_open(&r.subject, named > 0 ? words[0] : NULL, r.mem, BUILD_ID, cmd_output(),
                       cmd_messages()) == 0 &&
        user_file_check(r.out, OUTFILE_ANY, r.mem, cmd_messages()) == 0) {
        code = record(&r);
    }
    input_run_close(&r.subject);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    INPUT_RUN_OPTIONS(struct recording, subject),
    {.name = "-o",
     .value = "FILE",
     .at = offsetof(struct recording, out),
     .text = "write the scenario to this file (default: standard output)"},
    {.name = "--json",
     .at = offsetof(struct recording, json),
     .text = "print a summary of the run as one JSON object; needs -o"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "the file was written and reproduces the run, whatever its verdict"},
    {EXIT_INVALID, "an error in the command or the scenario"},
    {EXIT_UNDECIDED, "the run has a gap that the file would not have; nothing was written"},
    {EXIT_UNMET, "the file was written, but gives a different result"},
    {0, NULL}};

const struct command command_record = {
    .name = "record",
    .summary = "write a run as a scenario file without random faults",
    .operands = "[SCENARIO]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Runs the scenario and writes a file that reproduces the run. Every random choice\n"
            "of `nemesis`, `swarm` and `load` is written out explicitly, with times and\n"
            "labels. You can edit the file: removing one fault does not change the random\n"
            "choices of the others. A step that can no longer be executed is reported and\n"
            "skipped. Use `quorate shrink` to minimize the file.",
    .options = options,
    .exits = exits,
    .examples = "quorate record scenarios/nightly.yaml --seed 88 -o night-88.yaml\n"
                "quorate record --db night.db nightly/88 -o night-88.yaml",
    .run = run};
