/* Runs the tests of a suite one after the other, each with all workers.
 *
 * Under --time, the smallest test goes first, and each gets an equal share of the time that is
 * left, so that later tests inherit what earlier ones did not need. A test exceeds its share if it
 * could not pass otherwise: a runbook needs all of its cases, and a scenario one run. */
#include "base/macros.h"
#include "base/sort.h"
#include "base/text.h"
#include "campaign/added_flags.h"
#include "campaign/clock.h"
#include "campaign/command_cases.h"
#include "campaign/headline.h"
#include "impl.h"
#include "output/output.h"

struct turn {
    const char *label; /* of the progress line */
    int64_t left_ns;   /* of --time; 0: there is no limit */
    size_t tests_left; /* with this one */
    bool begins_night;
};

static void end_tables(struct suite *suite, struct suite_test *test, struct call_tables *tables)
{
    struct buf why = {.mem = suite->mem};
    if (each_call_end(tables, &why) != 0) {
        messages_error(suite->messages, "%s", buf_cstr(&why));
        test->lacks_results = true;
    }
    if (suite->verbose || test->verdict != VERDICT_PASS) {
        each_call_text(tables, &test->details);
    }
}

static void annotate(struct suite *suite, struct suite_test *test)
{
    struct annotations *all = &suite->annotations;
    const size_t errors = all->errors;
    all->test = test->entry->name;
    all->test_file = suite->file_name;
    all->test_line = (uint64_t)test->entry->at.line;
    annotations_add_campaign(all, test->campaign);
    test->is_annotated = all->errors > errors;
}

void suite_describe_campaign(const struct suite *suite, struct suite_test *test)
{
    test->details.len = test->campaign_details;
    buf_clear(&test->junit);
    buf_clear(&test->json);
    campaign_tell_details(test->campaign, suite->verbose, &test->details);
    campaign_junit(test->campaign, &test->junit);
    campaign_json(test->campaign, &test->json);
}

/* Returns false after a signal. */
static bool run_campaign(struct suite *suite, struct suite_test *test, struct turn *turn)
{
    struct campaign_command *command = test->command;
    struct campaign *c = test->campaign;
    struct buf why = {.mem = suite->mem};
    const int64_t own_ns = command->line.options.time_ns;
    const int64_t share_ns = MAX(turn->left_ns / (int64_t)turn->tests_left, 1);
    test->limit_ns = own_ns;
    campaign_schedule(c, turn->left_ns > 0 ? MIN(own_ns, share_ns) : own_ns,
                      MIN(own_ns, turn->left_ns), turn->begins_night);
    struct call_tables *tables = NULL;
    command->each_call.meter = command->meter;
    int err = command->each_call.is_given
                  ? each_call_begin(c, &command->each_call, mem_pool_mem(test->pool), &tables, &why)
                  : 0;
    if (err != 0) {
        buf_add_str(&test->summary, err == ERR_CANCELED
                                        ? "stopped by a signal"
                                        : "not run: its cases could not be written");
        buf_printf(&test->details, "%s\n", buf_cstr(&why));
        return err != ERR_CANCELED;
    }
    command->meter->begin(command->meter, turn->label);
    err = campaign_go(c, &why);
    command->meter->end(command->meter);
    const struct campaign_totals totals = campaign_totals(c);
    const bool can_run = campaign_scenario(c, 0) != NULL;
    turn->begins_night = turn->begins_night && !can_run;
    test->is_refused = !can_run;
    test->verdict = campaign_worst(c);
    const struct headline headline = campaign_headline(c, suite->mem);
    const struct target *target = command->line.options.target;
    test->result = (struct resultdb_test_result){
        .server = text_copy(suite->mem, output_server(target)),
        .lacks_on = totals.runs > 0 && target == NULL && command->platforms.given.on == NULL,
        .runs = totals.runs,
        .failed_runs = totals.failed,
        .headline = headline.text,
        .identifier = headline.identifier,
        .cases = campaign_cases(c, suite->mem)};
    test->added_flags = campaign_added_flags(c);
    test->is_elsewhere =
        totals.runs == 0 && test->verdict == VERDICT_PASS && suite->line.options.shards > 1;
    campaign_tell_totals(&totals, test->result.server, test->verdict, &test->summary);
    if (tables != NULL) {
        end_tables(suite, test, tables);
    }
    if (err != 0 && can_run) {
        buf_printf(&test->details, "%s\n", buf_cstr(&why));
        test->lacks_results |= err == ERR_IO;
    }
    test->campaign_details = test->details.len;
    suite_describe_campaign(suite, test);
    annotate(suite, test);
    return !totals.is_interrupted;
}

/* Returns false after a signal. */
static bool run_runbook(struct suite *suite, struct suite_test *test, struct turn *turn)
{
    struct runbook_command *c = test->runbook;
    c->label = turn->label;
    c->line.options.time_ns = turn->left_ns;
    c->line.options.begins_night = turn->begins_night;
    const int err = runbook_command_run(c);
    if (err == ERR_CANCELED) {
        buf_add_str(&test->summary, "stopped by a signal");
        buf_add_slice(&test->details, buf_slice(&c->stopped));
        return false;
    }
    if (err != 0) {
        buf_add_str(&test->summary, "not run: its files could not be written");
        return true;
    }
    turn->begins_night = false;
    test->verdict = table_verdict(c->table);
    test->result.runs = table_runs(c->table);
    test->result.server = text_copy(suite->mem, output_server(c->line.options.target));
    test->added_flags = table_added_flags(c->table);
    table_write_totals(c->table, &test->summary);
    buf_printf(&test->summary, ", on %s", test->result.server);
    if (test->verdict == VERDICT_PASS && !table_has_effect(c->table)) {
        buf_add_str(&test->summary, "; without `effect`, its job was not checked");
    }
    test->lacks_results = !c->is_stored || c->page == NULL;
    if (suite->verbose) {
        table_text(c->table, NULL, &test->details);
    } else {
        table_write_digest(c->table, &test->details);
    }
    buf_add_slice(&test->details, buf_slice(&c->stopped));
    table_json(c->table, &test->json);
    return !c->is_interrupted;
}

/* Returns false after a signal. */
static bool run_test(struct suite *suite, struct suite_test *test, struct turn *turn)
{
    if (!suite_resume_test(suite, test)) {
        buf_add_str(&test->summary, "not run: its files have changed since the suite began");
        return true;
    }
    return test->runbook != NULL ? run_runbook(suite, test, turn) : run_campaign(suite, test, turn);
}

static int compare_sizes(const void *a, const void *b, void *ctx)
{
    const struct suite_test *one = a;
    const struct suite_test *other = b;
    (void)ctx;
    return (one->size > other->size) - (one->size < other->size);
}

/* The verdict of a runbook needs its whole table, so the shards take the runbooks in turn. */
static void assign_runbooks(struct suite *suite)
{
    const struct campaign_options *options = &suite->line.options;
    uint64_t runbooks = 0;
    for (size_t i = 0; i < suite->tests.count; i++) {
        struct suite_test *test = &suite->tests.items[i];
        if (test->entry->is_runbook &&
            options->shards - runbooks++ % options->shards != options->shard) {
            test->is_elsewhere = true;
            test->verdict = VERDICT_PASS;
        }
    }
}

void suite_run(struct suite *suite)
{
    const int64_t limit_ns = suite->line.options.time_ns;
    const int64_t start_ns = campaign_clock_ns();
    struct turn turn = {.begins_night = true};
    bool goes_on = true;
    suite->began_ns = start_ns;
    assign_runbooks(suite);
    if (limit_ns > 0) {
        sort_stable(suite->tests.items, suite->tests.count, sizeof(struct suite_test),
                    compare_sizes, NULL, suite->mem);
    }
    for (size_t i = 0; i < suite->tests.count; i++) {
        struct suite_test *test = &suite->tests.items[i];
        const int64_t now_ns = campaign_clock_ns();
        turn.label =
            text_printf(suite->mem, "[%zu/%zu] %s", i + 1, suite->tests.count, test->entry->name);
        turn.left_ns = limit_ns > 0 ? limit_ns - (now_ns - start_ns) : 0;
        turn.tests_left = suite->tests.count - i;
        if (!goes_on) {
            buf_add_str(&test->summary, "not run: a signal has stopped the suite");
        } else if (limit_ns > 0 && turn.left_ns <= 0) {
            buf_add_str(&test->summary, "not run: --time was over; allow more, or use shards");
        } else if (!test->is_elsewhere) {
            goes_on = run_test(suite, test, &turn);
        }
        if (test->is_elsewhere) {
            buf_clear(&test->summary);
            buf_add_str(&test->summary, "runs in another shard");
        }
        test->wall_ns = campaign_clock_ns() - now_ns;
        if (test->result.runs == 0 || suite_count_new_failures(suite, test) == 0) {
            suite_close_test(test);
        }
        suite->has_output_error |= test->lacks_results;
        test->is_over = true;
        suite_save_test(suite, test);
        suite->on_result(suite, test);
    }
    suite->blame.is_interrupted = !goes_on;
}
