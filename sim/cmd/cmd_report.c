/* `quorate report --db FILE [RUN] -o DIR`: writes the figure of a run, the gnuplot script that
 * draws it, and a page about the run. */
#include "cmd.h"
#include "command.h"
#include "etcd_bugs/table.h"
#include "gnuplot_files.h"
#include "issue_text.h"

#include "base/mem.h"
#include "report/report.h"
#include "responses/serialized_calls.h"

static void write_contradiction(struct slice calls, struct buf *out)
{
    responses_stored_contradiction(calls, &etcd_known_bugs, out);
}

struct reporting {
    const char *db;
    const char *run; /* ID of the run; NULL: the newest run */
    bool campaign;
    bool markdown;
    struct platforms platforms;
    struct drawing drawing;
};

static int load(struct report_file *file, int64_t run, struct report **report, struct buf *why)
{
    report_find_calls_with(file, write_contradiction);
    return report_load(file, run, report, why);
}

static int write_page(struct drawing *c, const struct report *report, bool drawn)
{
    struct buf svg = {.mem = c->mem};
    struct buf page = {.mem = c->mem};
    if (drawn && drawing_read_svg(c, report_name(report), &svg) != 0) {
        return ERR_IO;
    }
    if (report_wrong_answer(report, &page) &&
        drawing_write(c, report_name(report), "-calls.svg", &page) != 0) {
        return ERR_IO;
    }
    buf_clear(&page);
    report_page(report, buf_slice(&svg), &page);
    return drawing_write(c, "index", ".html", &page);
}

static int write_timeline(struct drawing *c, struct report_file *file, const struct report *report)
{
    struct buf page = {.mem = c->mem};
    report_timeline(file, report, &page);
    return drawing_write(c, "timeline", ".html", &page);
}

/* Writes the page of a run to which the campaign page links. It has no figure if the run is only a
 * summary, or if gnuplot is missing. */
static int make_linked(const struct reporting *overview, int64_t run)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(2) << 30, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct buf dir = {.mem = mem};
    struct buf script = {.mem = mem};
    struct report_file *file = NULL;
    struct report *report = NULL;
    buf_printf(&dir, "%s/run-%lld", overview->drawing.dir, (long long)run);
    struct drawing c = {.dir = buf_cstr(&dir), .list = stdout, .mem = mem, .why = {.mem = mem}};
    int err = report_open(overview->db, mem, &file, &c.why);
    err = err == 0 ? load(file, run, &report, &c.why) : err;
    if (err == 0) {
        report_script(report, &script);
    } else if (err == ERR_NOT_FOUND && file != NULL) {
        err = report_load_summary(file, run, &report, &c.why);
    }
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c.why));
    }
    err = err == 0 ? drawing_make_folder(c.dir) : err;
    bool drawn = err == 0 && script.len > 0 && drawing_draw(&c, report_name(report), &script) == 0;
    err = err == 0 && script.len > 0 ? write_timeline(&c, file, report) : err;
    err = err == 0 ? write_page(&c, report, drawn) : err;
    report_close(file);
    mem_pool_free(pool);
    return err;
}

static int make_overview(struct reporting *r, struct report_file *file)
{
    struct drawing *c = &r->drawing;
    struct buf page;
    buf_init(&page, c->mem);
    if (report_campaign(file, &page, &c->why) != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c->why));
        return EXIT_INVALID;
    }
    int64_t runs[REPORT_FAILURES_MAX];
    size_t count = report_linked_runs(file, runs);
    bool written =
        drawing_make_folder(c->dir) == 0 && drawing_write(c, "index", ".html", &page) == 0;
    for (size_t i = 0; i < count && written; i++) {
        written = make_linked(r, runs[i]) == 0;
    }
    return written ? EXIT_PASS : EXIT_INVALID;
}

static int make_report(struct reporting *r, struct report_file *file)
{
    struct drawing *c = &r->drawing;
    struct report *report = NULL;
    struct buf script;
    int64_t run = 0;
    buf_init(&script, c->mem);
    if (report_pick(file, r->run, &run, &c->why) != 0 || load(file, run, &report, &c->why) != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c->why));
        return EXIT_INVALID;
    }
    if (drawing_make_folder(c->dir) != 0) {
        return EXIT_INVALID;
    }
    cmd_say(stdout, "run %s\n", report_id(report));
    report_script(report, &script);
    int err = drawing_draw(c, report_name(report), &script);
    if (write_timeline(c, file, report) != 0 || write_page(c, report, err == 0) != 0 ||
        (err != 0 && err != ERR_NOT_FOUND)) {
        return EXIT_INVALID;
    }
    return EXIT_PASS;
}

static int run(const struct command *command, int count, char **words)
{
    struct reporting c = {.drawing = {.list = stdout}};
    struct report_file *file = NULL;
    int code = EXIT_INVALID;
    int named = command_parse(command, &c, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    c.run = named > 0 ? words[0] : NULL;
    if (c.drawing.dir == NULL && !c.markdown) {
        cmd_say(stderr, "quorate: `report` needs -o DIR, or --markdown\n");
        command_usage(command, stderr);
        return EXIT_INVALID;
    }
    if (c.campaign && c.run != NULL) {
        cmd_say(stderr, "quorate: --campaign covers all runs; omit \"%s\"\n", c.run);
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(2) << 30, -1);
    c.drawing.mem = mem_pool_mem(pool);
    buf_init(&c.drawing.why, c.drawing.mem);
    if (c.markdown) {
        code = issue_text_print(c.db, c.run, &c.platforms, c.drawing.mem);
    } else if (report_open(c.db, c.drawing.mem, &file, &c.drawing.why) == 0) {
        code = c.campaign ? make_overview(&c, file) : make_report(&c, file);
    } else {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c.drawing.why));
    }
    report_close(file);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--db",
     .value = "FILE",
     .needed = true,
     .at = offsetof(struct reporting, db),
     .text = "the results file"},
    {.name = "-o",
     .value = "DIR",
     .ignored_with = "--markdown",
     .at = offsetof(struct reporting, drawing.dir),
     .text = "output directory; created if it does not exist"},
    {.name = "--campaign",
     .ignored_with = "--markdown",
     .at = offsetof(struct reporting, campaign),
     .text = "report on all runs: a page per failure, the builds, scenarios that got slower, and "
             "how likely it is that a bug is fixed"},
    {.name = "--markdown",
     .at = offsetof(struct reporting, markdown),
     .text = "instead, print a failed run as Markdown for a bug report, with the relevant calls "
             "and log lines, versions, scenario and command"},
    APP_OPTIONS(struct reporting, platforms.given.apps),
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "the report is in DIR"},
    {EXIT_INVALID,
     "an error in the command, no such run, or a file that cannot be read or written"},
    {0, NULL}};

const struct command command_report = {
    .name = "report",
    .summary = "write an HTML report with a chart of a run",
    .operands = "[RUN]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Writes a self-contained DIR/index.html, plus the chart as SVG, PNG and a gnuplot\n"
            "script. DIR/timeline.html has calls, Raft messages, fsyncs and log lines to zoom\n"
            "into. If a response was wrong, NAME-calls.svg shows the conflicting calls. RUN\n"
            "is a run ID, a prefix of one, or the run's number (default: the newest run).",
    .options = options,
    .exits = exits,
    .examples = "quorate run scenarios/two-member-stall.yaml --db results.db\n"
                "quorate report --db results.db -o report\n"
                "quorate report --markdown --db small.db >issue.md\n"
                "quorate report --campaign --db night.db -o night",
    .run = run};
