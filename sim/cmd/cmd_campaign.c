/* The command `quorate campaign SCENARIO|DIR...`: options, progress and output files.
 * sim/tools/campaign does the runs. */
#define _DEFAULT_SOURCE
#include "cmd.h"
#include "command.h"

#include <stdio.h>

#include "base/duration.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "blame_option.h"
#include "build.h"
#include "campaign/baseline.h"
#include "campaign_causes/campaign_causes.h"
#include "campaign_line.h"
#include "common_options.h"
#include "early_signals.h"
#include "inputs/campaign_command.h"
#include "inputs/installed.h"
#include "inputs/platform_choice.h"
#include "known_option.h"

#define BRIEF_PROGRESS_NS (10 * MIN_NS)

static int take_unreached(void *into, const char *value, struct messages *messages)
{
    struct campaign_command *c = into;
    c->line.options.unreached_path = value;
    return list_option_read(value, &c->unreached, messages);
}

static int take_rows(void *into, const char *value, struct messages *messages)
{
    struct campaign_command *c = into;
    struct mem *mem = c->unreached.mem;
    (void)messages;
    text_list_add(&c->each_call.rows, text_copy(mem, value), mem);
    return 0;
}

/* Returns the annotations, which are printed before the summary. */
static struct annotations write_ci_reports(struct campaign_command *running, struct campaign *c,
                                           struct mem *mem)
{
    struct annotations annotations = {
        .directory = cmd_directory(), .github.mem = mem, .gitlab.mem = mem};
    struct buf suite = {.mem = mem};
    campaign_junit(c, &suite);
    annotations_add_campaign(&annotations, c);
    if (ci_reports_write(&running->reports, &suite, &annotations, campaign_has_output_error(c),
                         cmd_messages()) != 0) {
        campaign_note_output_error(c);
    }
    return annotations;
}

static void run_baseline(struct campaign_command *running, struct campaign *c, struct mem *mem)
{
    struct buf why = {.mem = mem};
    if (baseline_load(c, &why) != 0) {
        cmd_warn("the baseline's earlier runs are not used: %s", buf_cstr(&why));
        buf_clear(&why);
    }
    if (baseline_needs_runs(c)) {
        running->meter->begin(running->meter, "baseline");
        if (baseline_repeat(c, &running->baseline, &why) != 0) {
            running->meter->end(running->meter);
            cmd_say(stderr, "quorate: --baseline: %s\n", buf_cstr(&why));
        }
    }
    buf_clear(&why);
    running->meter->begin(running->meter, "comparing");
    int err = baseline_compare(c, running->baseline != NULL ? running->baseline : c, &why);
    running->meter->end(running->meter);
    if (err != 0) {
        cmd_say(stderr, "quorate: --baseline: %s\n", buf_cstr(&why));
    }
}

/* Without --seeds, only the time limit ends a campaign, so its list is an estimate. */
static int list_runs(const struct campaign_command *running, struct campaign *c, struct buf *line)
{
    const bool is_estimate = !running->line.seeds_given && running->line.options.is_weighted;
    const int64_t run_ns = is_estimate ? campaign_typical_run_ns(c) : 0;
    if (is_estimate) {
        cmd_say(stderr,
                "quorate: these runs fit into --time if each takes %lld ms; with --seeds, all "
                "are listed\n",
                (long long)(run_ns / MS_NS));
    }
    buf_clear(line);
    campaign_tell_misfits(c, line);
    cmd_show(stderr, line);
    for (buf_clear(line); campaign_list_next(c, run_ns, line); buf_clear(line)) {
        cmd_write(stdout, SECRETS_TEXT, line);
        if (putchar('\n') == EOF) {
            return EXIT_PASS;
        }
    }
    return campaign_unfinished(c) ? EXIT_UNFINISHED : EXIT_PASS;
}

/* A signal ends only the search. SIGKILL may follow it, so the complete reports then stay as they
 * are. Appends the items of a JSON array. */
static void add_causes(struct campaign_command *running, struct campaign *c, struct buf *json)
{
    struct buf junit = {.mem = json->mem};
    running->blame.is_interrupted = campaign_totals(c).is_interrupted;
    cause_hold_signals();
    campaign_causes_find(c, &(struct campaign_search){&running->blame, 0, campaign_time_left_ns(c),
                                                      cmd_messages(), json});
    if (json->len > 0 && !running->blame.is_interrupted) {
        campaign_junit(c, &junit);
        ci_reports_write_interim(&running->reports, &junit, cmd_messages());
    }
    cause_release_signals();
}

static void write_json(const struct campaign *c, const struct buf *causes, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    campaign_json_keys(c, &j);
    if (causes->len > 0) {
        buf_printf(out, ",\"blame\":[%.*s]", (int)causes->len, (const char *)causes->ptr);
    }
    json_object_end(&j);
    buf_add_u8(out, '\n');
}

/* `tables` may be NULL. Each of their cases has a single fault, so they need no search. */
static void tell_summary(struct campaign_command *running, struct campaign *c,
                         const struct call_tables *tables, struct mem *mem)
{
    struct buf out = {.mem = mem};
    struct buf causes = {.mem = mem};
    if (tables == NULL && (!running->json || running->blame.is_given)) {
        add_causes(running, c, &causes);
    }
    if (running->json) {
        write_json(c, &causes, &out);
        cmd_json(&out);
    } else {
        if (tables != NULL) {
            each_call_text(tables, &out);
        }
        campaign_tell(c, running->verbose, &out);
        cmd_show(stdout, &out);
    }
    (void)fflush(stdout);
}

static int go(struct campaign_command *running, struct campaign *c, int count, char **paths,
              struct mem *mem)
{
    struct buf out;
    struct buf why;
    struct buf mistakes;
    struct buf found;
    int err = 0;
    bool lacks_failpoints = false;
    buf_init(&out, mem);
    buf_init(&found, mem);
    buf_init(&why, mem);
    buf_init(&mistakes, mem);
    for (int i = 0; i < count; i++) {
        int one = installed_find(paths[i], &found, cmd_messages());
        if (one == 0) {
            one = campaign_command_add(c, buf_cstr(&found), &mistakes);
        }
        if (one == ERR_UNIMPLEMENTED) {
            lacks_failpoints = true;
        } else if (err == 0) {
            err = one;
        }
    }
    err = err != 0 ? err : campaign_add_included(c, &mistakes);
    int lists = campaign_check_unreached(c, &mistakes);
    err = err != 0 ? err : lists;
    if (err == 0 && running->each_call.is_given) {
        err = each_call_check(c, &mistakes);
    }
    cmd_show(stderr, &mistakes);
    uint64_t used = 0;
    for (size_t i = 0; campaign_scenario(c, i) != NULL; i++) {
        used |= app_options_used(&running->platforms.given.apps, campaign_scenario(c, i));
    }
    app_options_warn(&running->platforms.given.apps,
                     err == 0 && !lacks_failpoints ? used : UINT64_MAX, cmd_messages());
    if (!running->lists) {
        campaign_junit(c, &out);
        ci_reports_write_interim(&running->reports, &out, cmd_messages());
        buf_clear(&out);
    }
    if (err != 0 || lacks_failpoints) {
        cmd_say(stderr, "%s", running->lists ? "" : "nothing was run\n");
        const bool skips = err == 0 && running->baseline_name != NULL && !running->lists;
        return skips ? BASELINE_UNTESTED : EXIT_INVALID;
    }
    struct call_tables *tables = NULL;
    running->each_call.only_lists = running->lists;
    running->each_call.meter = running->meter;
    if (running->each_call.is_given &&
        (err = each_call_begin(c, &running->each_call, mem, &tables, &why)) != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
        return err == ERR_CANCELED ? EXIT_UNFINISHED : EXIT_INVALID;
    }
    if (running->lists) {
        return list_runs(running, c, &out);
    }
    running->meter->begin(running->meter, NULL);
    err = campaign_go(c, &why);
    running->meter->end(running->meter);
    if (err != 0 && !campaign_ran(c)) {
        cmd_say(stderr, "quorate: %s\nnothing was run\n", buf_cstr(&why));
        bool skips = running->baseline_name != NULL && campaign_scenario(c, 0) == NULL;
        return skips ? BASELINE_UNTESTED : EXIT_INVALID;
    }
    if (running->baseline_name != NULL) {
        run_baseline(running, c, mem);
    }
    if (tables != NULL && each_call_end(tables, &out) != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&out));
        campaign_note_output_error(c);
    }
    const struct annotations annotations = write_ci_reports(running, c, mem);
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
    }
    print_annotations(&running->reports, &annotations, running->json);
    (void)fflush(stdout);
    tell_summary(running, c, tables, mem);
    return campaign_exit(c);
}

/* Returns an error after a message. */
static int check_options(const struct command *command, const struct campaign_command *r)
{
    if (r->lists && r->json) {
        cmd_say(stderr,
                "quorate: give either --list or --json; each line of the list is a command\n");
        return ERR_USAGE;
    }
    if (r->line.options.resumes && r->line.options.db == NULL) {
        cmd_say(stderr, "quorate: --resume needs the --db of the interrupted campaign\n");
        return ERR_USAGE;
    }
    if (r->line.options.target == NULL && !r->line.seeds_given && r->line.options.time_ns == 0 &&
        !r->each_call.is_given) {
        cmd_say(stderr, "quorate: `campaign` needs --seeds A..B, or --time\n");
        command_usage(command, stderr);
        return ERR_USAGE;
    }
    return 0;
}

/* The tables come first, because the other reports may be in their directory. */
static int withdraw_reports(struct campaign_command *r, int count, char **operands, struct mem *mem)
{
    struct buf why = {.mem = mem};
    int err = 0;
    if (r->lists) {
        return 0;
    }
    if (r->each_call.is_given) {
        err = each_call_withdraw(installed_find_all(count, operands, mem), &r->each_call,
                                 r->line.options.shards > 1, &why);
        (void)messages_report(cmd_messages(), err, &why);
    }
    ci_reports_choose(&r->reports);
    return ci_reports_withdraw(&r->reports, mem, cmd_messages()) != 0 ? ERR_IO : err;
}

static int run(const struct command *command, int count, char **words)
{
    struct campaign_command running;
    struct mem_pool *pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct mem *mem = mem_pool_mem(pool);
    int code = EXIT_INVALID;
    campaign_command_init(&running, BUILD_ID, mem);
    running.blame = blame_budget(CAUSE_BUDGET_NS);
    bool is_refused = false;
    int paths = app_options_parse_all(command, &running, &running.platforms.given.apps, count,
                                      words, &is_refused);
    const int64_t interval_ns = running.brief ? BRIEF_PROGRESS_NS : 0;
    running.meter = progress_meter_new(interval_ns, interval_ns, mem);
    int err = paths >= 0 ? withdraw_reports(&running, paths, words, mem) : ERR_USAGE;
    early_signals_deliver();
    err = is_refused ? ERR_USAGE : err;
    err = err == 0
              ? platforms_follow_operands(&running.platforms, paths, words, mem, cmd_messages())
              : err;
    err = err == 0 ? campaign_command_open(&running, mem, cmd_messages()) : err;
    err = err == 0 ? check_options(command, &running) : err;
    if (err == 0) {
        running.line.options.repeats_open_failures = true;
        running.line.options.is_resumable = true;
        running.line.options.owes_all_seeds = running.line.seeds_given;
        running.meter->begin(running.meter, NULL);
        struct campaign *c = campaign_new(mem, &running.line.options);
        code = go(&running, c, paths, words, mem);
        conclude_ci_reports(&running.reports, code);
        campaign_free(running.baseline);
        campaign_free(c);
    }
    if (running.baseline_name != NULL && code == EXIT_INVALID) {
        code = err == ERR_NOT_FOUND ? BASELINE_UNTESTED : BASELINE_MISTAKE;
    }
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--seeds",
     .value = "A..B",
     .take = campaign_take_seeds,
     .text = "run every scenario with each of these seeds. The default is as many seeds as fit "
             "into --time, or with --each-call and on other platforms than sim, seed 1"},
    {.name = "--time",
     .value = "TIME",
     .time = true,
     .at = offsetof(struct campaign_command, line.options.time_ns),
     .text = "do not start new runs after this much time, such as 10m. With --baseline, its "
             "runs take about as long again unless --db has them, and comparing failures at most "
             "as long"},
    {.name = "--jobs",
     .value = "N",
     .take = campaign_take_jobs,
     .text = "number of worker processes (default: one per available CPU, or 2 on real processes)"},
    {.name = "--db",
     .value = "FILE",
     .at = offsetof(struct campaign_command, line.options.db),
     .text = "add the runs to this results file: a summary of each pass, and the first 5 failures "
             "per fingerprint in full. Failures that are still open in the file run again, also "
             "with fresh seeds, and count until enough of those pass. If the disk fills up, later "
             "runs are not saved, and a campaign without a failure exits with code 2"},
    KNOWN_OPTION(struct campaign_command, known, "campaign"),
    BLAME_OPTION(struct campaign_command, blame, "on, or off with --json"),
    {.name = "--each-call",
     .at = offsetof(struct campaign_command, each_call.is_given),
     .text = "replace the random faults with a table: list the distinct calls of the applications, "
             "and run each fault at each of them"},
    {.name = "--max-calls",
     .value = "N",
     .max = EACH_CALL_CALLS_MAX,
     .at = offsetof(struct campaign_command, each_call.calls_max),
     .text = "test at most this many calls with --each-call, and accept that further ones are left "
             "out (default: 40, and further ones make the campaign undecided)"},
    {.name = "--rows",
     .value = "WORDS",
     .repeats = true,
     .take = take_rows,
     .text = "with --each-call, test only the rows that contain all of these words, such as "
             "'recovery Put /workers/'; repeat it for further rows"},
    {.name = "--table-dir",
     .value = "DIR",
     .at = offsetof(struct campaign_command, each_call.dir),
     .text =
         "the directory for the cases and the page of --each-call (default: " EACH_CALL_DIR ")"},
    {.name = "--baseline",
     .value = "PLATFORM",
     .at = offsetof(struct campaign_command, baseline_name),
     .text = "compare with this baseline build: first how many runs have each failure, including "
             "accepted ones, and then by rerunning the recordings of new failures on both builds "
             "with fresh seeds. --db keeps the baseline's runs for later campaigns. The exit code "
             "then suits `git bisect run`: 1 if a failure is significantly more frequent on the "
             "--on binary, 0 if all are pre-existing, 125 if that is undecided or the binary "
             "cannot be tested, and 128 for a usage error. For hunt/hunt-requests, also list how "
             "the responses differ"},
    PLATFORM_OPTIONS(struct campaign_command, platforms),
    {.name = "--shard",
     .value = "I/N",
     .take = campaign_take_shard,
     .text = "split the campaign into N shards, and run shard I"},
    {.name = "--max-events",
     .value = "N",
     .max = UINT64_MAX,
     .at = offsetof(struct campaign_command, line.options.events_limit),
     .text = MAX_EVENTS_TEXT},
    {.name = "--max-failures",
     .value = "N",
     .max = UINT64_MAX,
     .at = offsetof(struct campaign_command, line.options.failures_max),
     .text = "stop the campaign after this many failures"},
    {.name = "--resume",
     .at = offsetof(struct campaign_command, line.options.resumes),
     .text =
         "continue the same campaign where it was interrupted, with the runs that --db has of it; "
         "--time includes the time that those took"},
    {.name = "--list",
     .at = offsetof(struct campaign_command, lists),
     .text = "run nothing, and print the command of each run in the order of the campaign. With "
             "--time and without --seeds, print about as many as fit"},
    CI_REPORT_OPTIONS(struct campaign_command, reports),
    {.name = "--unreached",
     .value = "FILE",
     .take = take_unreached,
     .repeats = true,
     .text = "fail if no run reaches some instrumented branch of the built-in server, unless this "
             "file lists that branch with a reason"},
    {.name = "--probes",
     .at = offsetof(struct campaign_command, line.options.probes),
     .text = "print how often each instrumented branch of the built-in server was reached"},
    {.name = "--rules",
     .at = offsetof(struct campaign_command, line.options.rules),
     .text = "for each rule, print in how many runs it passed, was exempted or was not checked; "
             "with --db, save these counts for `merge --rules`"},
    {.name = "--json",
     .at = offsetof(struct campaign_command, json),
     .text = "print the summary as one JSON object"},
    {.name = "--brief",
     .at = offsetof(struct campaign_command, brief),
     .text = "print progress to a pipe or CI log only every 10 minutes"},
    {.name = "--verbose",
     .at = offsetof(struct campaign_command, verbose),
     .text = "also print the table of scenarios, the coverage, and the fingerprint, seeds and run "
             "ID of every failure"},
    {.name = NULL}};

const struct command command_campaign = {
    .name = "campaign",
    .summary = "run many scenarios with many seeds",
    .operands = "SCENARIO|DIR...",
    .operands_min = 1,
    .operands_max = SIZE_MAX,
    .text = "Runs every scenario with every seed in parallel, and groups the failures by\n"
            "fingerprint. Directories are searched recursively for .yaml and .yml files. One\n"
            "run in a hundred is repeated to detect nondeterminism. The worst verdict sets\n"
            "the exit code. A command after `--` runs alongside each scenario. The shipped\n"
            "directory `raft` searches for consensus bugs. `hunt` includes it, and also\n"
            "searches the rest of etcd.\n\n"
            "Without --on, all scenarios run on the platform that some of them state with `on`.\n"
            "A scenario that cannot run there makes the campaign undecided. If it only came\n"
            "with a shipped directory, it is listed as not run.",
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate campaign my-scenarios --seeds 1..100 --db night.db --junit night.xml\n"
                "quorate campaign ordinary --on sim:etcd --config-file etcd.yml --seeds 1..200\n"
                "quorate campaign service --each-call --app service=./app --holds watch=/jobs/\n"
                "quorate campaign chart-basics --on sim:etcd --manifest etcd.yaml\n"
                "quorate campaign raft --on sim:etcd=bin/etcd --time 2m\n"
                "quorate campaign hunt --on sim:etcd=bin/etcd --time 20m",
    .writes_reports = true,
    .run = run};
