/* `quorate report --db FILE [RUN] -o DIR`: writes the figure of a run, the gnuplot script that
 * draws it, and a page about the run. */
#define _DEFAULT_SOURCE
#include "cmd.h"
#include "command.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "report/report.h"

#define SVG_BYTES_MAX ((size_t)256 << 20)

struct drawing {
    const char *db;
    const char *run; /* ID of the run; NULL: the newest run */
    const char *dir;
    bool campaign;
    struct mem *mem;
    struct buf why;
};

static int write_file(struct drawing *c, const char *name, const char *ending,
                      const struct buf *text)
{
    struct buf path;
    buf_init(&path, c->mem);
    buf_printf(&path, "%s/%s%s", c->dir, name, ending);
    FILE *file = fopen(buf_cstr(&path), "wb");
    bool ok = file != NULL && fwrite(text->ptr, 1, text->len, file) == text->len;
    if (file != NULL && fclose(file) != 0) {
        ok = false;
    }
    if (!ok) {
        cmd_say(stderr, "quorate: %s: %s\n", buf_cstr(&path), strerror(errno));
        return ERR_IO;
    }
    cmd_say(stdout, "%s\n", buf_cstr(&path));
    return 0;
}

static int draw(struct drawing *c, const char *name)
{
    struct buf script;
    buf_init(&script, c->mem);
    buf_printf(&script, "./%s.gp", name);
    int err = report_draw(c->dir, buf_cstr(&script), &c->why);
    if (err == ERR_NOT_FOUND) {
        cmd_say(stderr,
                "quorate: there is no gnuplot (Debian: apt-get install gnuplot-nox); the script "
                "%s/%s.gp draws the figure once there is\n",
                c->dir, name);
    } else if (err != 0) {
        cmd_say(stderr, "quorate: gnuplot %s/%s.gp failed\n%s", c->dir, name, buf_cstr(&c->why));
    } else {
        cmd_say(stdout, "%s/%s.svg\n%s/%s.png\n", c->dir, name, c->dir, name);
    }
    return err;
}

static int write_page(struct drawing *c, const struct report *report, bool drawn)
{
    struct buf path;
    struct buf svg;
    struct buf page;
    buf_init(&path, c->mem);
    buf_init(&svg, c->mem);
    buf_init(&page, c->mem);
    if (drawn) {
        buf_printf(&path, "%s/%s.svg", c->dir, report_name(report));
        if (cmd_read_file(buf_cstr(&path), SVG_BYTES_MAX, &svg) != 0) {
            return ERR_IO;
        }
    }
    report_page(report, buf_slice(&svg), &page);
    return write_file(c, "index", ".html", &page);
}

static int make_folder(const struct drawing *c)
{
    if (mkdir(c->dir, 0777) != 0 && errno != EEXIST) {
        cmd_say(stderr, "quorate: %s: %s\n", c->dir, strerror(errno));
        return ERR_IO;
    }
    return 0;
}

/* Writes the page of a run to which the campaign page links. It has no figure if the run is only a
 * summary, or if gnuplot is missing. */
static int make_linked(const struct drawing *overview, int64_t run)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(2) << 30, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct buf dir = {.mem = mem};
    struct buf script = {.mem = mem};
    struct report_file *file = NULL;
    struct report *report = NULL;
    buf_printf(&dir, "%s/run-%lld", overview->dir, (long long)run);
    struct drawing c = {.dir = buf_cstr(&dir), .mem = mem, .why = {.mem = mem}};
    int err = report_open(overview->db, mem, &file, &c.why);
    err = err == 0 ? report_load(file, run, &report, &c.why) : err;
    if (err == 0) {
        report_script(report, &script);
    } else if (err == ERR_NOT_FOUND && file != NULL) {
        err = report_load_summary(file, run, &report, &c.why);
    }
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c.why));
    }
    err = err == 0 ? make_folder(&c) : err;
    bool drawn = err == 0 && script.len > 0 &&
                 write_file(&c, report_name(report), ".gp", &script) == 0 &&
                 draw(&c, report_name(report)) == 0;
    err = err == 0 ? write_page(&c, report, drawn) : err;
    report_close(file);
    mem_pool_free(pool);
    return err;
}

static int make_overview(struct drawing *c, struct report_file *file)
{
    struct buf page;
    buf_init(&page, c->mem);
    if (report_campaign(file, &page, &c->why) != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c->why));
        return EXIT_INVALID;
    }
    int64_t runs[REPORT_FAILURES_MAX];
    size_t count = report_linked_runs(file, runs);
    bool written = make_folder(c) == 0 && write_file(c, "index", ".html", &page) == 0;
    for (size_t i = 0; i < count && written; i++) {
        written = make_linked(c, runs[i]) == 0;
    }
    return written ? EXIT_PASS : EXIT_INVALID;
}

static int make_report(struct drawing *c, struct report_file *file)
{
    struct report *report = NULL;
    struct buf script;
    int64_t run = 0;
    buf_init(&script, c->mem);
    if (report_pick(file, c->run, &run, &c->why) != 0 ||
        report_load(file, run, &report, &c->why) != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c->why));
        return EXIT_INVALID;
    }
    if (make_folder(c) != 0) {
        return EXIT_INVALID;
    }
    cmd_say(stdout, "run %s\n", report_id(report));
    report_script(report, &script);
    if (write_file(c, report_name(report), ".gp", &script) != 0 ||
        draw(c, report_name(report)) != 0 || write_page(c, report, true) != 0) {
        return EXIT_INVALID;
    }
    return EXIT_PASS;
}

static int run(const struct command *command, int count, char **words)
{
    struct drawing c = {.db = NULL};
    struct report_file *file = NULL;
    int code = EXIT_INVALID;
    int named = command_parse(command, &c, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    c.run = named > 0 ? words[0] : NULL;
    if (c.campaign && c.run != NULL) {
        cmd_say(stderr, "quorate: --campaign draws all runs, not one: leave out \"%s\"\n", c.run);
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(2) << 30, -1);
    c.mem = mem_pool_mem(pool);
    buf_init(&c.why, c.mem);
    if (report_open(c.db, c.mem, &file, &c.why) == 0) {
        code = c.campaign ? make_overview(&c, file) : make_report(&c, file);
    } else {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c.why));
    }
    report_close(file);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--db",
     .value = "FILE",
     .needed = true,
     .at = offsetof(struct drawing, db),
     .text = "the results file"},
    {.name = "-o",
     .value = "DIR",
     .needed = true,
     .at = offsetof(struct drawing, dir),
     .text = "the folder for the report; it is made if it does not exist"},
    {.name = "--campaign",
     .at = offsetof(struct drawing, campaign),
     .text = "write a page about all runs: failures with a page each, builds, slower scenarios, "
             "and how "
             "likely a fault is fixed"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "the report is in DIR"},
    {EXIT_INVALID,
     "a mistake in the command, no such run, or a file that cannot be read or written"},
    {0, NULL}};

const struct command command_report = {
    .name = "report",
    .summary = "draw a run as a figure and a page",
    .operands = "[RUN]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Writes DIR/index.html, a page that needs no other file, and beside it the figure\n"
            "as SVG and PNG with the gnuplot script that draws it. RUN is a run's id, its\n"
            "number, or the beginning of its id; without it the newest run is drawn.",
    .options = options,
    .exits = exits,
    .examples = "quorate run scenarios/two-member-stall.yaml --db results.db\n"
                "quorate report --db results.db -o report\n"
                "quorate report --campaign --db night.db -o night",
    .run = run};
