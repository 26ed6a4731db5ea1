/* The command `quorate compare SCENARIO...`: one campaign for each platform, whose figures
 * sim/tools/comparison puts side by side. */
#include "campaign_line.h"
#include "cmd.h"
#include "command.h"
#include "pages/report_dir.h"

#include "base/duration.h"
#include "base/list.h"
#include "base/macros.h"
#include "base/text.h"
#include "build.h"
#include "common_options.h"
#include "comparison/comparison.h"
#include "inputs/installed.h"
#include "inputs/platforms.h"
#include "output/output.h"
#include "scenario/etcd_differs.h"
#include "scenario/printed_command.h"

#define SIMULATED_SEEDS  100
#define UNMODIFIED_SEEDS 10
#define FILE_NAME        "compare"

struct comparing {
    struct campaign_line line; /* must be the first field, see campaign_line.h */
    struct platforms platforms;
    const char *during;
    const char *dir;
    struct report_dir files;
    uint64_t real_runs; /* 0: one for each seed */
    bool json;
    bool csv;
    struct mem *mem;
    struct campaign_meter meter;
    struct comparison *comparison;
    struct campaign *campaigns[PLATFORMS_MAX];
};

static int take_during(void *into, const char *value, struct messages *messages)
{
    struct comparing *c = into;
    struct campaign_options *o = &c->line.options;
    struct slice text = slice_str(value);
    ptrdiff_t dots = text_find(text, "..");
    c->during = value;
    if (dots < 0 ||
        duration_parse(text_trim(slice_of(value, (size_t)dots)), &o->figures_from_ns) != 0 ||
        duration_parse(text_trim(slice_from(text, (size_t)dots + 2)), &o->figures_to_ns) != 0 ||
        o->figures_from_ns < 0 || o->figures_to_ns <= o->figures_from_ns) {
        return option_refuse("--during", "an interval like 10s..30s", value, messages);
    }
    return 0;
}

static void on_counted(struct campaign_sink *sink, const struct campaign_run *run)
{
    comparison_add_run(container_of(sink, struct comparing, meter.sink)->comparison, run);
}

static void choose_seeds(struct comparing *c)
{
    bool real = false;
    bool unmodified = false;
    for (size_t i = 0; i < c->platforms.count; i++) {
        real = real || !target_can(c->platforms.targets[i], HAS_VIRTUAL_TIME);
        unmodified = unmodified || c->platforms.targets[i] != NULL;
    }
    if (!c->line.seeds_given) {
        c->line.options.seed_first = 1;
        c->line.options.seed_last = real         ? AGREEMENT_SEEDS
                                    : unmodified ? UNMODIFIED_SEEDS
                                                 : SIMULATED_SEEDS;
    }
}

static uint64_t last_seed_on(const struct comparing *c, size_t platform)
{
    const struct campaign_options *o = &c->line.options;
    const bool has_fewer = c->real_runs != 0 && c->real_runs <= o->seed_last - o->seed_first &&
                           !target_can(c->platforms.targets[platform], HAS_VIRTUAL_TIME);
    return has_fewer ? o->seed_first + c->real_runs - 1 : o->seed_last;
}

/* Creates the campaign of one platform. Returns false after a message if a scenario cannot run. */
static bool prepare(struct comparing *c, size_t platform, int count, char **paths)
{
    struct campaign_options options = c->line.options;
    struct buf mistakes = {.mem = c->mem};
    struct buf found = {.mem = c->mem};
    bool good = true;
    options.target = c->platforms.targets[platform];
    options.seed_last = last_seed_on(c, platform);
    options.apps = c->platforms.given.apps;
    options.sink = &c->meter.sink;
    options.only_summaries = options.db == NULL;
    c->campaigns[platform] = campaign_new(c->mem, &options);
    for (int i = 0; i < count; i++) {
        good = installed_find(paths[i], &found, cmd_messages()) == 0 &&
               campaign_add(c->campaigns[platform], buf_cstr(&found), &mistakes) == 0 && good;
    }
    size_t before = mistakes.len;
    campaign_tell_not_run(c->campaigns[platform], &mistakes);
    cmd_show(stderr, &mistakes);
    return good && mistakes.len == before;
}

/* The sides are ordered by scenario, so that the platforms of one case stand together. */
static void add_sides(struct comparing *c, int count, char **paths)
{
    struct buf title = {.mem = c->mem};
    for (int i = 0; i < count; i++) {
        buf_printf(&title, "%s%s", i > 0 ? " " : "", paths[i]);
    }
    buf_printf(&title, "   seeds %llu..%llu", (unsigned long long)c->line.options.seed_first,
               (unsigned long long)c->line.options.seed_last);
    if (c->during != NULL) {
        buf_printf(&title, "   during %s", c->during);
    }
    buf_printf(&title, "   build %s", BUILD_ID);
    for (size_t k = 0; k < c->platforms.count; k++) {
        buf_printf(&title, "%s%s", k == 0 ? "   on " : ", ",
                   output_server(c->platforms.targets[k]));
        if (last_seed_on(c, k) != c->line.options.seed_last) {
            buf_printf(&title, " (%llu..%llu)", (unsigned long long)c->line.options.seed_first,
                       (unsigned long long)last_seed_on(c, k));
        }
    }
    c->comparison =
        comparison_new(c->mem, buf_cstr(&title), c->during != NULL, &c->platforms.given.apps);
    uint32_t used = 0;
    for (size_t i = 0; campaign_scenario(c->campaigns[0], i) != NULL; i++) {
        for (size_t k = 0; k < c->platforms.count; k++) {
            comparison_add_side(c->comparison, campaign_scenario(c->campaigns[k], i),
                                c->platforms.targets[k]);
        }
        used |= app_options_used(&c->platforms.given.apps, campaign_scenario(c->campaigns[0], i));
    }
    app_options_warn(&c->platforms.given.apps, used, cmd_messages());
}

/* Runs the campaigns, until a signal or an error ends one. Returns the worst verdict. */
static enum verdict run_campaigns(struct comparing *c)
{
    enum verdict worst = VERDICT_PASS;
    for (size_t i = 0; i < c->platforms.count; i++) {
        const struct target *target = c->platforms.targets[i];
        struct buf why = {.mem = c->mem};
        campaign_meter_begin(&c->meter, c->mem, target != NULL ? target->title : NULL);
        c->meter.sink.counted = on_counted;
        int err = campaign_go(c->campaigns[i], &why);
        campaign_meter_end(&c->meter);
        if (err != 0) {
            cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
        }
        worst = campaign_worst(c->campaigns[i]) > worst ? campaign_worst(c->campaigns[i]) : worst;
        if (campaign_unfinished(c->campaigns[i])) {
            cmd_warn("some runs did not finish; the metrics cover only those that did");
            break;
        }
    }
    return worst;
}

static int open_files(struct comparing *c)
{
    static const char *const endings[] = {".csv", ".gp", ".svg", ".png"};
    int err = report_dir_open(&c->files, c->dir, c->mem, cmd_messages());
    for (size_t i = 0; i < COUNT(endings) && err == 0; i++) {
        err = report_dir_check(&c->files, FILE_NAME, endings[i]);
    }
    return err;
}

static int write_files(struct comparing *c, const char *notes)
{
    struct buf csv = {.mem = c->mem};
    struct buf script = {.mem = c->mem};
    struct buf svg = {.mem = c->mem};
    struct buf page = {.mem = c->mem};
    comparison_csv(c->comparison, &csv);
    comparison_script(c->comparison, FILE_NAME, &script);
    int err = report_dir_write(&c->files, FILE_NAME, ".csv", &csv);
    const int chart_err = err == 0 ? report_dir_draw(&c->files, FILE_NAME, &script, &svg) : err;
    comparison_page(c->comparison, buf_slice(&svg), notes, &page);
    err = err == 0 ? report_dir_write(&c->files, "index", ".html", &page) : err;
    return report_dir_close(&c->files, err, cmd_messages()) != 0 ? ERR_IO : chart_err;
}

/* Says which figures are not those of etcd, or mean nothing. */
static void add_notes(const struct comparing *c, int count, char **paths, struct buf *out)
{
    unsigned differences = 0;
    bool etcd = false;
    bool built_in = false;
    bool simulated = false;
    for (size_t i = 0; i < c->platforms.count; i++) {
        const struct target *target = c->platforms.targets[i];
        etcd = etcd || (target != NULL && target->etcd);
        built_in = built_in || target == NULL;
        simulated = simulated || (target != NULL && target->simulated);
    }
    for (size_t i = 0; campaign_scenario(c->campaigns[0], i) != NULL && built_in && !etcd; i++) {
        differences |= etcd_differences(campaign_scenario(c->campaigns[0], i));
    }
    if (simulated) {
        output_computing_note(out);
    }
    if (differences != 0) {
        output_etcd_note(differences, out);
        struct buf words = {.mem = c->mem};
        for (int i = 0; i < count; i++) {
            buf_add_u8(&words, ' ');
            text_shell_path(&words, paths[i]);
        }
        if (c->during != NULL) {
            buf_add_str(&words, " --during ");
            text_shell_word(&words, c->during);
        }
        buf_add_str(&words, " --on sim:etcd");
        printed_command_write(&(struct printed_command){.verb = "compare",
                                                        .options = buf_cstr(&words),
                                                        .apps = &c->platforms.given.apps},
                              out);
        buf_add_str(out, "\n");
    }
}

static int go(struct comparing *c, int count, char **paths)
{
    struct buf out = {.mem = c->mem};
    struct buf notes = {.mem = c->mem};
    bool good = true;
    choose_seeds(c);
    for (size_t i = 0; i < c->platforms.count && good; i++) {
        good = prepare(c, i, count, paths);
    }
    if (!good || (c->dir != NULL && open_files(c) != 0)) {
        cmd_say(stderr, "nothing was run\n");
        return EXIT_INVALID;
    }
    add_sides(c, count, paths);
    int code = verdict_exit(run_campaigns(c));
    if (!campaign_ran(c->campaigns[0])) {
        cmd_say(stderr, "nothing was run\n");
        return EXIT_INVALID;
    }
    comparison_finish(c->comparison);
    add_notes(c, count, paths, &notes);
    if (c->json) {
        comparison_json(c->comparison, &out);
        cmd_json(&out);
    } else if (c->csv) {
        comparison_csv(c->comparison, &out);
        (void)fwrite(out.ptr, 1, out.len, stdout);
    } else {
        comparison_table(c->comparison, &out);
        buf_add_str(&out, buf_cstr(&notes));
        cmd_show(stdout, &out);
    }
    (void)fflush(stdout);
    bool written = c->dir == NULL || write_files(c, buf_cstr(&notes)) == 0;
    return written || code != EXIT_PASS ? code : EXIT_INVALID;
}

static int run(const struct command *command, int count, char **words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct comparing c = {.line = campaign_line_default(), .mem = mem_pool_mem(pool)};
    int code = EXIT_INVALID;
    int paths = app_options_parse(command, &c, &c.platforms.given.apps, count, words);
    if (paths >= 0 && platforms_open(&c.platforms, PLATFORMS_MAX, c.mem, cmd_messages()) == 0) {
        code = go(&c, paths, words);
    }
    for (size_t i = 0; i < PLATFORMS_MAX; i++) {
        campaign_free(c.campaigns[i]);
    }
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--seeds",
     .value = "A..B",
     .take = campaign_take_seeds,
     .text = "run every case with each of these seeds (default: 1..100; 1..10 on sim:etcd; 1..5 if "
             "any platform uses real processes)"},
    {.name = "--real-runs",
     .value = "N",
     .at = offsetof(struct comparing, real_runs),
     .max = UINT32_MAX,
     .text = "on real processes, run only the first N seeds (default: all)"},
    PLATFORM_OPTIONS(struct comparing, platforms),
    {.name = "--during",
     .value = "A..B",
     .take = take_during,
     .text = "measure only this part of the timeline, such as 10s..30s"},
    {.name = "--jobs",
     .value = "N",
     .take = campaign_take_jobs,
     .text = "number of worker processes (default: one per available CPU)"},
    {.name = "--json",
     .at = offsetof(struct comparing, json),
     .text = "print one JSON object instead of the table"},
    {.name = "--csv",
     .at = offsetof(struct comparing, csv),
     .ignored_with = "--json",
     .text = "print CSV instead of the table, with one row per case and metric"},
    {.name = "-o",
     .value = "DIR",
     .at = offsetof(struct comparing, dir),
     .text = "also write index.html, compare.csv and a chart of all runs (compare.svg, compare.png "
             "and their gnuplot script) to this directory"},
    {.name = "--db",
     .value = "FILE",
     .at = offsetof(struct comparing, line.options.db),
     .text = "add the runs to this results file, as `campaign` does"},
    {.name = NULL}};

const struct command command_compare = {
    .name = "compare",
    .summary = "compare metrics across settings or platforms",
    .operands = "SCENARIO|DIR...",
    .operands_min = 1,
    .operands_max = SIZE_MAX,
    .text = "Runs every case (`vary`) of the scenarios with every seed, on each platform in\n"
            "--on. It reports write outages, elections, time without a leader, success rate\n"
            "and latency. For each metric, it shows the median, p99 and worst value across\n"
            "seeds, and the seed of the worst run. p99 is the value that 99% of runs match or\n"
            "beat. The worst verdict sets the exit code.\n\n"
            "If one server runs both in the simulator and on real processes, it also says\n"
            "whether the two agree on the outage, the elections and the time until every\n"
            "member serves.",
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate compare timeouts.yaml --seeds 1..200 -o timeouts\n"
                "quorate compare failover.yaml --on sim,quorated,etcd --seeds 1..10\n"
                "quorate compare failover.yaml --on sim:etcd,etcd --real-runs 3",
    .run = run};
