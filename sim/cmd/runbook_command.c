#include "runbook_command.h"

#include <unistd.h>

#include "base/each.h"
#include "base/text.h"
#include "certificate_date.h"
#include "cmd.h"
#include "output_files.h"
#include "progress.h"
#include "resultdb/runbook_table.h"
#include "scenario/command_numbers.h"

#define ALL_COLUMNS ((1U << FAULT_COLUMNS) - 1)

int runbook_command_parse(struct runbook_command *c, int count, char **words, struct mem *mem)
{
    *c = (struct runbook_command){.line = campaign_line_default(),
                                  .cases.seed = 1,
                                  .known.list.mem = mem,
                                  .dir = RUNBOOK_OUTPUT_DIR,
                                  .mem = mem};
    const int operands =
        app_options_parse(&command_runbook, c, &c->platforms.given.apps, count, words);
    c->cases.known = c->line.options.known = buf_slice(&c->known.list);
    c->cases.known_values = c->known.values;
    return operands;
}

/* Returns false after a message. */
static bool read_faults(struct runbook_command *c)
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
            (void)option_refuse(
                "--faults",
                "none, or a list of interrupt, lose-response, fail-start, slow-start and crash",
                c->faults);
            return false;
        }
        c->cases.columns |= 1U << column;
    }
    return true;
}

static bool open_platform(struct runbook_command *c)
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
    certificate_date_choose(&given->apps, c->mem);
    c->cases.target = c->line.options.target = c->platforms.targets[0];
    c->cases.apps = &given->apps;
    c->line.options.apps = given->apps;
    return true;
}

int runbook_command_open(struct runbook_command *c)
{
    return read_faults(c) && open_platform(c) ? 0 : ERR_USAGE;
}

/* Returns false after a message if the options replace a flag on which the start state depends. */
static bool keeps_state(const struct runbook_command *c)
{
    ARRAY_EACH (own, c->s->flags) {
        ARRAY_EACH (given, c->cases.target->flags) {
            if (c->cluster.state != NULL && strcmp(own->name, given->name) == 0 &&
                strcmp(own->value, given->value) != 0) {
                cmd_say(stderr, "quorate: the state of --from needs --flag %s=%s\n", own->name,
                        own->value);
                return false;
            }
        }
    }
    return true;
}

int runbook_command_load(struct runbook_command *c, const char *path)
{
    c->s = runbook_scenario(&c->cluster, path, c->platforms.given.apps.beside, c->mem);
    return c->s != NULL && keeps_state(c) && platforms_accept(&c->platforms, c->s, c->mem)
               ? 0
               : ERR_USAGE;
}

static void run_without_faults(struct runbook_command *c, const struct scenario *s)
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
    const struct runbook_command *c = container_of(sink, struct runbook_command, meter.sink);
    return c->line.options.db != NULL || table_awaits(c->table, s);
}

static int64_t shared_ns(struct campaign_sink *sink, const struct scenario *s)
{
    return table_shared_ns(container_of(sink, struct runbook_command, meter.sink)->table, s);
}

static void on_counted(struct campaign_sink *sink, const struct campaign_run *run)
{
    table_add_run(container_of(sink, struct runbook_command, meter.sink)->table, run);
}

/* A run that fails on its own can be a mere warning in the table. */
static void on_progress(struct campaign_sink *sink, const struct campaign_progress *progress)
{
    const struct runbook_command *c = container_of(sink, struct runbook_command, meter.sink);
    struct campaign_progress rated = *progress;
    rated.failing = table_failing(c->table, &rated.kinds);
    c->show_progress(sink, &rated);
}

/* Returns false after a message. */
static bool store_table(const struct runbook_command *c, const struct campaign *campaign)
{
    struct buf text = {.mem = c->mem};
    struct buf why = {.mem = c->mem};
    struct resultdb *store = NULL;
    table_text(c->table, NULL, &text);
    int err = resultdb_open(c->line.options.db, c->mem, &store, &why);
    if (err == 0) {
        err = resultdb_runbook_table_write(store, c->cases.path, c->cases.seed, buf_slice(&text));
        const struct scenario *s;
        for (size_t i = 0; err == 0 && (s = campaign_scenario(campaign, i)) != NULL; i++) {
            const char *fingerprint = table_accepted_fingerprint(c->table, s);
            if (fingerprint != NULL) {
                err = resultdb_runbook_case_accept(store, s->name, c->cases.seed, fingerprint);
            }
        }
        buf_add_str(&why, resultdb_error(store));
        resultdb_close(store);
    }
    if (err != 0) {
        cmd_say(stderr, "quorate: the table was not stored: %s\n", buf_cstr(&why));
    }
    return err == 0;
}

/* Cases that an error or a signal keeps from running stay so in the table. */
static void run_cases(struct runbook_command *c)
{
    struct campaign_options *options = &c->line.options;
    struct buf why = {.mem = c->mem};
    campaign_meter_begin(&c->meter, c->mem, c->label != NULL ? c->label : "with faults:");
    c->show_progress = c->meter.sink.progress;
    c->meter.sink.progress = on_progress;
    c->meter.sink.wants = wants;
    c->meter.sink.shared_ns = shared_ns;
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
    c->is_interrupted = campaign_totals(campaign).is_interrupted;
    c->is_stored = options->db == NULL || store_table(c, campaign);
    campaign_free(campaign);
}

int runbook_command_run(struct runbook_command *c)
{
    struct buf text = {.mem = c->mem};
    const char *path = text_printf(c->mem, "%s/%s.cases.yaml", c->dir, c->s->name);
    const char *page = text_printf(c->mem, "%s/%s.html", c->dir, c->s->name);
    c->cases.path = path;
    if (cmd_make_directory(c->dir, c->mem) != 0 ||
        cmd_check_output(c->cases.path, OUTFILE_RUNBOOK_CASES, c->mem) != 0 ||
        cmd_check_output(page, OUTFILE_PAGE, c->mem) != 0) {
        return ERR_IO;
    }
    /* The steps of a scenario keep the numbers that `quorate run` gives to commands. */
    c->s->splits_logins |= !runbook_steps_name_commands(c->s);
    run_without_faults(c, c->s);
    table_write_scenario(c->table, c->s, &text);
    if (cmd_write_output(c->cases.path, OUTFILE_RUNBOOK_CASES, &text) != 0) {
        return ERR_IO;
    }
    c->is_stored = true;
    if (table_fault_cases(c->table) > 0 || c->line.options.db != NULL) {
        run_cases(c);
    }
    buf_clear(&text);
    table_page(c->table, &text);
    if (cmd_write_output(page, OUTFILE_PAGE, &text) == 0) {
        c->page = page;
    }
    return 0;
}
