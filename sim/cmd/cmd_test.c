/* `quorate test [NAME...]`: finds a project's quorate.yaml, and runs the selected tests. */
#define _DEFAULT_SOURCE
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/each.h"
#include "base/json.h"
#include "base/text.h"
#include "candidates.h"
#include "cmd.h"
#include "scenario/diagnostics.h"
#include "suite.h"

/* Returns the file of the nearest directory that has one, or NULL. The file names programs to
 * execute, so the search ends at the top of a checkout, and takes no file of another user from
 * above the working directory. */
static const char *find_file(struct mem *mem)
{
    struct buf path = {.mem = mem};
    struct stat here;
    struct stat about;
    if (lstat(CAMPAIGN_SUITE_FILE, &about) == 0 || stat(".", &here) != 0) {
        return CAMPAIGN_SUITE_FILE;
    }
    for (size_t up = 0; up < PATH_MAX / 2; up += strlen("../")) {
        path.len = up;
        buf_add_str(&path, ".git");
        if (access(buf_cstr(&path), F_OK) == 0) {
            return NULL;
        }
        path.len = up;
        buf_add_str(&path, "../" CAMPAIGN_SUITE_FILE);
        if (lstat(buf_cstr(&path), &about) == 0) {
            return about.st_uid == here.st_uid ? buf_cstr(&path) : NULL;
        }
    }
    return NULL;
}

/* Returns an error after a message if there is no file. Errors in it are added to suite->errors. */
static int read_file(struct suite *suite)
{
    struct suite_file *file = &suite->file;
    struct buf text = {.mem = suite->mem};
    file->path = file->path != NULL ? file->path : find_file(suite->mem);
    if (file->path == NULL) {
        cmd_say(stderr, "quorate: there is no " CAMPAIGN_SUITE_FILE
                        " here or above; give its path with --file, or write one:\n"
                        "  on: sim:etcd\n"
                        "  tests:\n"
                        "    failover: {scenarios: [leader-crash], seeds: 1..5}\n");
        return ERR_NOT_FOUND;
    }
    const int err = cmd_read_file(file->path, SCENARIO_BYTES_MAX, &text);
    file->text = slice_of(buf_cstr(&text), text.len);
    if (err == 0 && suite_file_parse(file, &suite->errors) != 0) {
        file->entries.count = 0;
    }
    return err;
}

static void make_absolute(const char **path, struct mem *mem)
{
    char here[PATH_MAX];
    struct buf full = {.mem = mem};
    if (*path != NULL && **path != '/' && getcwd(here, sizeof(here)) != NULL) {
        buf_printf(&full, "%s/%s", here, *path);
        *path = buf_cstr(&full);
    }
}

/* Paths in the file are relative to it, and those on the command line to the caller's directory. */
static int enter_project(struct suite *suite)
{
    const char *path = suite->file.path;
    const char *slash = strrchr(path, '/');
    int err = 0;
    suite->file_name = slash != NULL ? slash + 1 : path;
    if (slash != NULL) {
        make_absolute(&suite->dir, suite->mem);
        make_absolute(&suite->line.options.db, suite->mem);
        make_absolute(&suite->reports.junit, suite->mem);
        make_absolute(&suite->reports.code_quality, suite->mem);
        err = cmd_change_directory(
            mem_strdup(suite->mem, path, slash > path ? (size_t)(slash - path) : 1));
    }
    suite->project = suite->annotations.directory = cmd_directory();
    return err;
}

/* Shards may run at the same time in one directory. */
static const char *default_directory(const struct suite *suite)
{
    const struct campaign_options *options = &suite->line.options;
    struct buf dir = {.mem = suite->mem};
    buf_add_str(&dir, CAMPAIGN_SUITE_RESULTS);
    if (options->shards > 1) {
        buf_printf(&dir, "/shard-%llu-of-%llu", (unsigned long long)options->shard,
                   (unsigned long long)options->shards);
    }
    return buf_cstr(&dir);
}

static void select_tests(struct suite *suite, const char *const *wanted, size_t count)
{
    const struct buf empty = {.mem = suite->mem};
    ARRAY(const char *) names = {0};
    ARRAY_EACH (entry, suite->file.entries) {
        *ARRAY_PUSH(suite->mem, names) = entry->name;
        if (count == 0 || text_is_among(entry->name, wanted, count)) {
            struct suite_test *test = ARRAY_PUSH(suite->mem, suite->tests);
            *test = (struct suite_test){.entry = entry,
                                        .verdict = VERDICT_UNFINISHED,
                                        .summary = empty,
                                        .details = empty,
                                        .junit = empty,
                                        .json = empty};
            buf_add_str(&test->summary,
                        "the suite was killed, could not begin, or is still running");
        } else {
            *ARRAY_PUSH(suite->mem, suite->unselected) = entry->name;
        }
    }
    for (size_t i = 0; i < count && names.count > 0; i++) {
        if (text_is_among(wanted[i], names.items, names.count)) {
            continue;
        }
        const char *similar = diagnostic_suggest(wanted[i], names.items, names.count);
        buf_printf(&suite->errors, "%s has no test \"%s\"; ", suite->file.path, wanted[i]);
        if (similar != NULL) {
            buf_printf(&suite->errors, "did you mean %s?\n", similar);
        } else {
            buf_add_str(&suite->errors, "--list shows the names\n");
        }
    }
}

static void list_tests(const struct suite *suite)
{
    struct buf out = {.mem = suite->mem};
    struct json j;
    json_init(&j, &out);
    json_array(&j);
    ARRAY_EACH (test, suite->tests) {
        json_cstr(&j, test->entry->name);
        if (!suite->json) {
            cmd_say(stdout, "%s\n", test->entry->name);
        }
    }
    json_array_end(&j);
    buf_add_u8(&out, '\n');
    if (suite->json) {
        cmd_json(&out);
    }
}

static int test(struct suite *suite)
{
    const bool is_parsed = suite->errors.len == 0;
    suite->keeps_results = suite->line.options.db != NULL;
    suite->has_default_dir = suite->dir == NULL;
    suite->dir = suite->has_default_dir ? default_directory(suite) : suite->dir;
    if (!suite->lists && suite_begin_outputs(suite) != 0) {
        return EXIT_INVALID;
    }
    for (size_t i = 0; i < suite->tests.count && is_parsed; i++) {
        suite_open_test(suite, &suite->tests.items[i]);
    }
    if (suite->errors.len == 0) {
        suite_check_applications(suite);
    }
    if (suite->errors.len > 0) {
        cmd_show(stderr, &suite->errors);
        cmd_say(stderr, "nothing was run\n");
    } else if (suite->lists) {
        list_tests(suite);
        return EXIT_PASS;
    } else {
        suite_run(suite);
    }
    return suite->lists ? EXIT_INVALID : suite_end_outputs(suite);
}

static int run(const struct command *command, int count, char **words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(8) << 30, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct suite suite = {.line = campaign_line_default(),
                          .mem = mem,
                          .errors.mem = mem,
                          .annotations = {.github.mem = mem, .gitlab.mem = mem}};
    int code = EXIT_INVALID;
    const int named = command_parse(command, &suite, count, words);
    ci_reports_choose(&suite.reports);
    if (named >= 0 && read_file(&suite) == 0 && enter_project(&suite) == 0) {
        select_tests(&suite, (const char *const *)words, (size_t)named);
        code = test(&suite);
    }
    for (size_t i = 0; i < suite.tests.count; i++) {
        suite_close_test(&suite.tests.items[i]);
    }
    mem_pool_free(pool);
    return code;
}

static void complete_names(struct candidates *c)
{
    struct suite suite = {.mem = c->lines.mem, .errors.mem = c->lines.mem};
    suite.file.path = find_file(suite.mem);
    if (suite.file.path != NULL && read_file(&suite) == 0) {
        ARRAY_EACH (entry, suite.file.entries) {
            candidates_add(c, entry->name, NULL);
        }
    }
}

static const struct option options[] = {
    {.name = "--file",
     .value = "FILE",
     .at = offsetof(struct suite, file.path),
     .text = "the file with the tests (default: " CAMPAIGN_SUITE_FILE
             " in this directory or the nearest above)"},
    {.name = "--seeds",
     .value = "A..B",
     .take = campaign_take_seeds,
     .text = "run all tests with these seeds instead of their own; a runbook uses the first"},
    {.name = "--time",
     .value = "TIME",
     .time = true,
     .at = offsetof(struct suite, line.options.time_ns),
     .text = "divide this time among the tests, and start no run after it. A test without seeds "
             "runs as many as fit"},
    {.name = "--shard",
     .value = "I/N",
     .take = campaign_take_shard,
     .text =
         "split the suite into N shards, and run shard I; `merge --verdict` joins their results"},
    {.name = "--jobs",
     .value = "N",
     .take = campaign_take_jobs,
     .text = "number of worker processes (default: one per available CPU)"},
    {.name = "-o",
     .value = "DIR",
     .at = offsetof(struct suite, dir),
     .text = "where to write results.db, junit.xml and the HTML report, in place of the earlier "
             "ones (default: " CAMPAIGN_SUITE_RESULTS
             " beside the file, or for a shard its subdirectory shard-I-of-N)"},
    {.name = "--db",
     .value = "FILE",
     .at = offsetof(struct suite, line.options.db),
     .text = "add the runs to this results file instead. Its open failures run again, and count "
             "until enough fresh seeds have passed"},
    CI_REPORT_OPTIONS(struct suite, reports),
    {.name = "--list",
     .at = offsetof(struct suite, lists),
     .text = "run nothing; check the tests, and print their names"},
    {.name = "--json",
     .at = offsetof(struct suite, json),
     .text = "print the summary as one JSON object, with that of each campaign and runbook"},
    {.name = "--verbose",
     .at = offsetof(struct suite, verbose),
     .text = "print the statistics of each campaign, and the table of each runbook"},
    {.name = NULL}};

const struct command command_test = {
    .name = "test",
    .summary = "run the tests of a project's " CAMPAIGN_SUITE_FILE,
    .operands = "[NAME...]",
    .operands_min = 0,
    .operands_max = SIZE_MAX,
    .complete = complete_names,
    .text = "Runs the named tests of a file like this, or all of them:\n\n"
            "  on: sim:etcd\n"
            "  tests:\n"
            "    failover: {scenarios: [failover.yaml], seeds: 1..50}\n"
            "    worker: {scenarios: [service, regress/worker], app: {service: ./worker}}\n"
            "    suite: {scenarios: [controlled], command: pytest tests}\n"
            "    replace: {runbook: ./replace.sh n3}\n\n"
            "The other keys are the long options of `quorate campaign`, or with `runbook`\n"
            "those of `quorate runbook`. At the top they are defaults. Paths are relative to\n"
            "the file. The worst verdict sets the exit code. A test does not pass if it, or\n"
            "one of your scenarios in it, cannot run or gets no time.",
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate test\n"
                "quorate test worker --seeds 1..500\n"
                "quorate test --time 25m --seeds 2000..2999 --db night.db",
    .run = run};
