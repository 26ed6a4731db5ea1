/* `quorate runbook -- COMMAND`: runs a script that operates the cluster once without faults, writes
 * a scenario with a case for each fault at each of its commands, and has a campaign run those. */
#include <unistd.h>

#include "campaign_line.h"
#include "cmd.h"
#include "command.h"
#include "input_run.h"
#include "known_option.h"
#include "output_files.h"
#include "progress.h"
#include "resultdb/runbook_table.h"
#include "runbook/table.h"
#include "runbook_scenario.h"

#define OUTPUT_DIR  "quorate-runbook"
#define ALL_COLUMNS ((1U << FAULT_COLUMNS) - 1)

struct testing {
    struct campaign_line line; /* must be the first field, see campaign_line.h */
    struct platforms platforms;
    struct cluster_options cluster;
    struct table_options cases;
    struct known_option known;
    const char *faults;
    const char *dir;
    bool json;
    struct mem *mem;
    struct campaign_meter meter;
    void (*show_progress)(struct campaign_sink *sink, const struct campaign_progress *progress);
    struct runbook_table *table;
};

static int take_seed(void *into, const char *value)
{
    return slice_to_u64(slice_str(value), into) == 0 ? 0
                                                     : option_refuse("--seed", "a number", value);
}

/* Returns false after a message. */
static bool read_faults(struct testing *c)
{
    c->cases.columns = c->faults != NULL ? 0 : ALL_COLUMNS;
    if (c->faults == NULL || strcmp(c->faults, "none") == 0) {
        return true;
    }
    for (struct slice rest = slice_str(c->faults); rest.len > 0 || c->cases.columns == 0;) {
        const struct slice word = slice_cut(&rest, ',');
        enum fault_column column = 0;
        while (column < FAULT_COLUMNS && !slice_eq_str(word, fault_column_names[column])) {
            column++;
        }
        if (column == FAULT_COLUMNS) {
            (void)option_refuse("--faults",
                                "none, or a list of interrupt, lose-response, fail-start and crash",
                                c->faults);
            return false;
        }
        c->cases.columns |= 1U << column;
    }
    return true;
}

static bool open_platform(struct testing *c)
{
    struct run_inputs *given = &c->platforms.given;
    given->on = given->on != NULL ? given->on : "sim:etcd";
    if (platforms_open(&c->platforms, 1, c->mem) != 0) {
        return false;
    }
    if (!target_can(c->platforms.targets[0], RUNS_RUNBOOKS)) {
        cmd_say(stderr, "quorate: %s\n", abilities[RUNS_RUNBOOKS].refusal);
        return false;
    }
    if (given->apps.beside == NULL) {
        cmd_say(stderr, "quorate: `runbook` needs an executable script after --, as in\n"
                        "  quorate runbook -- ./rolling-restart.sh\n");
        return false;
    }
    c->cases.target = c->line.options.target = c->platforms.targets[0];
    c->cases.apps = &given->apps;
    c->line.options.apps = given->apps;
    return true;
}

static void run_without_faults(struct testing *c, const struct scenario *s)
{
    struct run_options options = run_options_default(c->cases.seed);
    struct run_meter meter;
    run_meter_begin(&meter, c->mem, "without faults: ");
    options.target = c->cases.target;
    options.apps = *c->cases.apps;
    options.progress = isatty(STDERR_FILENO) == 1 ? &meter.progress : NULL;
    struct run *run = run_new(s, &options);
    run_go(run);
    run_meter_end(&meter);
    c->table = table_new(c->mem, &c->cases, run);
    run_free(run);
}

/* The case without faults runs again if it has to be stored. */
static bool wants(struct campaign_sink *sink, const struct scenario *s)
{
    const struct testing *c = container_of(sink, struct testing, meter.sink);
    return c->line.options.db != NULL || table_awaits(c->table, s);
}

static void on_counted(struct campaign_sink *sink, const struct campaign_run *run)
{
    table_add_run(container_of(sink, struct testing, meter.sink)->table, run);
}

/* A run that fails on its own can be a mere warning in the table. */
static void on_progress(struct campaign_sink *sink, const struct campaign_progress *progress)
{
    const struct testing *c = container_of(sink, struct testing, meter.sink);
    struct campaign_progress rated = *progress;
    rated.failing = table_failing(c->table, &rated.kinds);
    c->show_progress(sink, &rated);
}

/* Cases that an error or a signal keeps from running stay so in the table. */
static void run_cases(struct testing *c)
{
    struct campaign_options *options = &c->line.options;
    struct buf why = {.mem = c->mem};
    campaign_meter_begin(&c->meter, c->mem, "with faults:");
    c->show_progress = c->meter.sink.progress;
    c->meter.sink.progress = on_progress;
    c->meter.sink.wants = wants;
    c->meter.sink.describe = table_describe_run;
    c->meter.sink.counted = on_counted;
    options->sink = &c->meter.sink;
    options->seed_first = options->seed_last = c->cases.seed;
    options->only_summaries = options->db == NULL;
    struct campaign *campaign = campaign_new(c->mem, options);
    int err = campaign_add(campaign, c->cases.path, &why);
    err = err != 0 ? err : campaign_go(campaign, &why);
    campaign_meter_end(&c->meter);
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
    }
    campaign_free(campaign);
}

/* Returns false after a message. */
static bool store_table(const struct testing *c)
{
    struct buf text = {.mem = c->mem};
    struct buf why = {.mem = c->mem};
    struct resultdb *store = NULL;
    table_text(c->table, NULL, &text);
    int err = resultdb_open(c->line.options.db, c->mem, &store, &why);
    if (err == 0) {
        err = resultdb_runbook_table_write(store, c->cases.path, c->cases.seed, buf_slice(&text));
        buf_add_str(&why, resultdb_error(store));
        resultdb_close(store);
    }
    if (err != 0) {
        cmd_say(stderr, "quorate: the table was not stored: %s\n", buf_cstr(&why));
    }
    return err == 0;
}

static int tell(struct testing *c, const char *page)
{
    struct buf out = {.mem = c->mem};
    const int code = verdict_exit(table_verdict(c->table));
    table_page(c->table, &out);
    const bool has_page = cmd_write_output(page, OUTFILE_PAGE, &out) == 0;
    const bool is_stored = c->line.options.db == NULL || store_table(c);
    buf_clear(&out);
    if (c->json) {
        table_json(c->table, &out);
        cmd_json(&out);
    } else {
        table_text(c->table, has_page ? page : NULL, &out);
        cmd_show(stdout, &out);
    }
    return (has_page && is_stored) || code != EXIT_PASS ? code : EXIT_INVALID;
}

static int test(struct testing *c, const struct scenario *s)
{
    const char *dir = c->dir != NULL ? c->dir : OUTPUT_DIR;
    struct buf page = {.mem = c->mem};
    struct buf path = {.mem = c->mem};
    struct buf text = {.mem = c->mem};
    if (!platforms_accept(&c->platforms, s, c->mem) || cmd_make_directory(dir, c->mem) != 0) {
        return EXIT_INVALID;
    }
    buf_printf(&path, "%s/%s.cases.yaml", dir, s->name);
    c->cases.path = buf_cstr(&path);
    buf_printf(&page, "%s/%s.html", dir, s->name);
    if (cmd_check_output(c->cases.path, OUTFILE_RUNBOOK_CASES, c->mem) != 0 ||
        cmd_check_output(buf_cstr(&page), OUTFILE_PAGE, c->mem) != 0) {
        return EXIT_INVALID;
    }
    run_without_faults(c, s);
    table_write_scenario(c->table, s, &text);
    if (cmd_write_output(c->cases.path, OUTFILE_RUNBOOK_CASES, &text) != 0) {
        return EXIT_INVALID;
    }
    if (table_fault_cases(c->table) > 0 || c->line.options.db != NULL) {
        run_cases(c);
    }
    return tell(c, buf_cstr(&page));
}

static int run(const struct command *command, int count, char **words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct testing c = {
        .line = campaign_line_default(), .cases = {.seed = 1}, .mem = mem_pool_mem(pool)};
    struct app_commands *apps = &c.platforms.given.apps;
    struct scenario *s = NULL;
    c.known = (struct known_option){.list.mem = c.mem};
    const int named = app_options_parse(command, &c, apps, count, words);
    c.cases.known = c.line.options.known = buf_slice(&c.known.list);
    c.cases.known_values = c.known.values;
    if (named >= 0 && read_faults(&c) && open_platform(&c)) {
        s = runbook_scenario(&c.cluster, named > 0 ? words[0] : NULL, apps->beside, c.mem);
    }
    const int code = s != NULL ? test(&c, s) : EXIT_INVALID;
    scenario_free(s);
    mem_pool_free(pool);
    return code;
}

#define CLUSTER(field) offsetof(struct testing, cluster.field)

static const struct option options[] = {
    {.name = "--members",
     .value = "N|LIST",
     .at = CLUSTER(members),
     .text = "the members at the start: a number (default: 3, named n1 to n3 at 10.0.0.1 to "
             "10.0.0.3), or a list of NAME, ADDRESS, NAME=ADDRESS or NAME=HOST. HOST is a name in "
             "the member's peer URL"},
    {.name = "--spares",
     .value = "N|LIST",
     .at = CLUSTER(spares),
     .text = "further machines, on which etcd is installed and does not run (default: none)"},
    {.name = "--data-dir",
     .value = "PATH",
     .at = CLUSTER(data_dir),
     .text = "etcd's data directory on the machines (default: /var/lib/etcd/default)"},
    {.name = "--env-file",
     .value = "PATH",
     .at = CLUSTER(env_file),
     .text = "the environment file of its unit (default: /etc/default/etcd)"},
    {.name = "--etcd-config",
     .value = "PATH",
     .at = CLUSTER(etcd_config),
     .text = "let the unit start etcd with this configuration file on the machines"},
    {.name = "--unit",
     .value = "NAME",
     .at = CLUSTER(unit),
     .text = "the name of that unit (default: etcd)"},
    {.name = "--user",
     .value = "NAME",
     .at = CLUSTER(user),
     .text = "the user as which it runs etcd (default: etcd)"},
    {.name = "--bin-dir",
     .value = "PATH",
     .at = CLUSTER(bin_dir),
     .text = "a further directory with etcd and its tools on the servers"},
    {.name = "--provisioned",
     .at = CLUSTER(provisioned),
     .text = "give each machine, also a spare, its own name, data directory and URLs in a drop-in "
             "of the unit"},
    {.name = "--other-units",
     .value = "LIST",
     .list = true,
     .at = CLUSTER(other_units),
     .text = "further units of each server, which start and stop but run nothing"},
    {.name = "--ca-file",
     .value = "PATHS",
     .list = true,
     .at = CLUSTER(ca_files),
     .text = "with --tls, where the machines have the CA's certificate. etcd uses the first "
             "absolute path; a relative one exists only on the operator's machine (default: "
             "/etc/tls/ca.pem)"},
    {.name = "--cert-file",
     .value = "PATHS",
     .list = true,
     .at = CLUSTER(cert_files),
     .text = "likewise for each machine's own certificate (default: /etc/tls/cert.pem)"},
    {.name = "--key-file",
     .value = "PATHS",
     .list = true,
     .at = CLUSTER(key_files),
     .text = "likewise for its private key (default: /etc/tls/key.pem)"},
    {.name = "--plaintext-loopback",
     .at = CLUSTER(plaintext_loopback),
     .text = "with --tls, let members serve clients on 127.0.0.1 without TLS"},
    {.name = "--faults",
     .value = "LIST",
     .list = true,
     .choices = "interrupt lose-response fail-start crash none",
     .at = offsetof(struct testing, faults),
     .text = "inject only these of interrupt, lose-response, fail-start and crash, or none "
             "(default: all)"},
    {.name = "--crash-each",
     .at = offsetof(struct testing, cases.crashes_all),
     .text = "crash each running voter in turn, not only one that the next command relies on"},
    {.name = "--until",
     .value = "TIME",
     .time = true,
     .at = CLUSTER(until_ns),
     .text = "the simulated time in which the runbook has to end (default: 10m)"},
    {.name = "--seed",
     .value = "N",
     .take = take_seed,
     .at = offsetof(struct testing, cases.seed),
     .text = "seed of all runs (default: 1)"},
    KNOWN_OPTION(struct testing, known, "runbook"),
    PLATFORM_OPTIONS(struct testing, platforms),
    {.name = "--jobs",
     .value = "N",
     .take = campaign_take_jobs,
     .text = "number of worker processes (default: one per available CPU)"},
    {.name = "-o",
     .value = "DIR",
     .at = offsetof(struct testing, dir),
     .text = "where to write the scenario with the cases, and the HTML report (default: " OUTPUT_DIR
             ")"},
    {.name = "--db",
     .value = "FILE",
     .at = offsetof(struct testing, line.options.db),
     .text = "add the runs and the table to this results file, for `report`"},
    {.name = "--json",
     .at = offsetof(struct testing, json),
     .text = "print one JSON object instead of the table"},
    {.name = NULL}};

const struct command command_runbook = {
    .name = "runbook",
    .summary = "test a script that operates a cluster, with a fault at each step",
    .operands = "[SCENARIO]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Runs the command after `--` on an operator's machine, from which ssh and scp\n"
            "reach the members' simulated machines. The first run has no faults, and shows\n"
            "the commands that change the membership, a key, a file on a member's machine,\n"
            "or whether a member runs. Each further run has one fault at one of them:\n\n"
            "  interrupt      kills the script after the command, and runs it again 10s later\n"
            "  lose-response  lets the command take effect, and resets its connection\n"
            "  fail-start     fails the start of etcd that the command asks for\n"
            "  crash          kills a voter after the command, for 15s\n\n"
            "The result is a table of commands against faults, and the worst verdict sets the\n"
            "exit code. The platform is sim:etcd. SCENARIO describes the cluster in place of\n"
            "--members and --spares, and may have steps of its own.",
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate runbook -- ./rolling-restart.sh\n"
                "quorate runbook --members 1 --spares 2 -- ./grow.sh\n"
                "quorate runbook --members a=10.1.0.5,b=10.1.0.6,c=10.1.0.7 -- ./replace.sh c",
    .run = run};
