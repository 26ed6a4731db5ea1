/* Makes the table of each scenario, and connects the tables with the campaign of their cases. */
#include "base/macros.h"
#include "base/text.h"
#include "campaign/progress_meter.h"
#include "campaign/stored_table.h"
#include "impl.h"
#include "messages/user_files.h"
#include "runner/interruption.h"
#include "runner/moments.h"
#include "runner/runner.h"
#include "scenario/canary.h"
#include "scenario/holdings.h"
#include "scenario/tree.h"

static bool has_check(const struct scenario *s, const struct app_spec *app,
                      const struct app_commands *commands, struct mem *mem)
{
    bool found = app->history || app->patterns[SIGN_LEADS] != NULL ||
                 canary_of(s, app, commands, &(struct canary){0}) ||
                 holdings_of(s, app, commands, mem).count > 0;
    for (enum app_check check = 0; check < APP_CHECKS; check++) {
        found |= app->checks[check].count > 0;
    }
    return found;
}

/* Returns why the calls of this application get no faults; NULL: they do. As for --holds, the one
 * named `service` is the subject of a scenario with several. */
static const char *exclusion_of(const struct scenario *s, size_t index,
                                const struct app_commands *commands, struct mem *mem)
{
    const struct app_spec *app = &s->apps[index];
    const struct app_spec *subject = holdings_owner(s, slice_str(""));
    if (app->tool != APP_NO_TOOL || app_serves_load(s, index)) {
        return "it is a `tool` or a load balancer";
    }
    if (subject != NULL && subject != app && !has_check(s, app, commands, mem)) {
        return "it is not `service`, and has no check of its own";
    }
    return NULL;
}

/* Returns why the scenario cannot have a table; NULL: it can. */
static const char *refusal_of(const struct scenario *s, const struct campaign_options *options,
                              struct mem *mem)
{
    if (!target_can(options->target, SEES_CALLS)) {
        return abilities[SEES_CALLS].refusal;
    }
    if (members_are_pods(&options->apps.member)) {
        return "it cannot run members as pods; use the plain --on sim:etcd";
    }
    for (size_t i = 0; i < s->app_count && s->member_count > 0; i++) {
        if (exclusion_of(s, i, &options->apps, mem) == NULL) {
            return NULL;
        }
    }
    return "it needs `members`, and a program of yours under `apps`, as the scenario `service` has";
}

int each_call_check(const struct campaign *c, struct buf *mistakes)
{
    int err = 0;
    const struct scenario *s;
    for (size_t i = 0; (s = campaign_scenario(c, i)) != NULL; i++) {
        const char *refusal = refusal_of(s, campaign_options_of(c), mistakes->mem);
        if (refusal != NULL) {
            buf_printf(mistakes, "%s: --each-call: %s\n", s->name, refusal);
            err = ERR_INVALID;
        }
    }
    return err;
}

/* The runs that list the calls ------------------------------------------------------------------*/

static void add_gap(struct call_table *table, const char *text)
{
    text_list_add(&table->gaps, text, table->mem);
}

static bool has_passed(const struct call_table *table, const struct run *run)
{
    const struct run_summary summary = run_summary(run);
    struct call_case result = {0};
    case_add_run(table, &result,
                 &(struct campaign_run){.s = run_journal(run)->given, .summary = &summary});
    return result.result <= RESULT_KNOWN;
}

static void note_unread_calls(struct call_table *table, const struct journal *journal)
{
    for (size_t i = 0; i < table->s->instance_count; i++) {
        if ((table->tested & bit(i)) != 0 && journal->instances[i].requests.has_unread_connection) {
            add_gap(table,
                    text_printf(table->mem, "%s has a connection whose calls Quorate cannot read.",
                                journal->instances[i].name));
        }
    }
}

static bool has_proxy(const struct scenario *s)
{
    bool found = false;
    for (size_t i = 0; i < s->app_count; i++) {
        found |= app_is_proxy(&s->apps[i]) || app_serves_load(s, i);
    }
    return found;
}

/* A program may talk only to another one. But calls through a proxy are not seen, and a table
 * without any row tests nothing. */
static void note_silent_applications(struct call_table *table)
{
    for (size_t i = 0; i < table->s->app_count; i++) {
        const struct app_spec *app = &table->s->apps[i];
        if ((table->tested & ~table->callers & app_instances(app)) == 0) {
            continue;
        }
        if (table->callers == 0 || has_proxy(table->s)) {
            add_gap(table, text_printf(table->mem, "%s has made no call that Quorate could read.",
                                       app->name));
        } else {
            text_list_add(&table->notes,
                          text_printf(table->mem,
                                      "%s does not call etcd, so it has no rows. Its checks apply "
                                      "in each case.",
                                      app->name),
                          table->mem);
        }
    }
}

static void note_random_events(struct call_table *table)
{
    for (size_t i = 0; i < table->s->reach_count; i++) {
        const struct reach_spec *reach = &table->s->reaches[i];
        if (reach->moment == REACH_AT_RANDOM_FAILPOINT && !reach->may_be_missed) {
            add_gap(table, text_printf(table->mem,
                                       "Line %d needs a random failpoint, which no case has. Give "
                                       "that item of `reaches` `optional: true`.",
                                       reach->at.line));
        }
    }
}

/* A failure of this run would repeat in each case of its calls, and hide what the case tests. */
static void take_calls(struct call_table *table, enum plain_case plain, const struct run *run)
{
    const bool is_good = has_passed(table, run);
    if (plain == PLAIN_OUTAGE) {
        list_recovery_calls(table, run_journal(run), is_good);
        note_silent_applications(table);
        if (!is_good) {
            add_gap(table,
                    "The calls of its recovery get no faults until the outage alone passes.");
        }
    } else if (!is_good) {
        add_gap(table, "Its calls get no faults until the run without faults passes.");
    } else {
        list_first_calls(table, run_journal(run));
        note_unread_calls(table, run_journal(run));
        if (table->callers == 0) {
            note_silent_applications(table);
        }
        note_random_events(table);
    }
}

/* Adds the case, and runs it. */
static int list_calls(struct call_table *table, enum plain_case plain, const char *name,
                      struct progress_meter *meter, struct buf *why)
{
    struct buf text = {.mem = table->mem};
    struct scenario *s = NULL;
    size_t mistakes = 0;
    table->plain[plain] = (struct call_case){.name = name, .result = RESULT_NOT_RUN};
    scenario_file_write(table, &text);
    if (scenario_parse(buf_slice(&text), table->path, &s, why, &mistakes) != 0) {
        return ERR_INVALID;
    }
    s = scenario_take(s, slice_str(text_printf(table->mem, "%s.%s", table->name, name)));
    struct run_options options = run_options_default(table->campaign->seed_first);
    options.target = table->campaign->target;
    options.apps = table->campaign->apps;
    options.events_limit = table->campaign->events_limit;
    options.record = true;
    options.progress = meter->begin_run(
        meter, text_printf(table->mem, "listing the calls of %s, case %s: ", table->title, name));
    struct run *run = run_new(s, &options);
    struct buf lines = {.mem = table->mem};
    const bool is_whole = run_go_until_signal(run, &lines);
    meter->end(meter);
    const bool lacked_leader =
        is_whole && !table->outage_hits_all && outage_has_missed(run_journal(run));
    if (!is_whole) {
        buf_printf(why, "a signal has stopped the run that lists the calls of %s", table->s->name);
    } else if (!lacked_leader) {
        take_calls(table, plain, run);
    }
    run_free(run);
    scenario_free(s);
    buf_fini(&lines);
    buf_fini(&text);
    if (lacked_leader) {
        table->outage_hits_all = true;
        text_list_add(&table->notes,
                      "No instance leads when the outage begins, so it cuts off all of them.",
                      table->mem);
        return list_calls(table, plain, name, meter, why);
    }
    return is_whole ? 0 : ERR_CANCELED;
}

static bool has_final_outage(const struct call_table *table)
{
    const struct scenario *s = table->s;
    for (size_t i = 0; i < s->app_count; i++) {
        if (s->apps[i].has_final_outage &&
            holdings_of(s, &s->apps[i], &table->campaign->apps, table->mem).count > 0) {
            return true;
        }
    }
    return false;
}

static const char *page_path(const struct call_table *table)
{
    return text_printf(table->mem, "%.*s.html", (int)(strlen(table->path) - strlen(".cases.yaml")),
                       table->path);
}

static void choose_applications(struct call_table *table)
{
    const struct scenario *s = table->s;
    for (size_t i = 0; i < s->app_count; i++) {
        const char *why = exclusion_of(s, i, &table->campaign->apps, table->mem);
        if (why == NULL) {
            table->tested |= app_instances(&s->apps[i]);
        } else {
            text_list_add(
                &table->notes,
                text_printf(table->mem, "The calls of %s get no faults: %s.", s->apps[i].name, why),
                table->mem);
        }
    }
}

static void note_sparse_canary(struct call_table *table)
{
    bool found = false;
    for (size_t i = 0; i < table->s->app_count; i++) {
        const struct app_spec *app = &table->s->apps[i];
        const struct tree *keys = tree_get(tree_get(table->s->root, "apps"), app->name);
        struct canary canary;
        found |= canary_of(table->s, app, &table->campaign->apps, &canary) && canary.port == 0 &&
                 (app->has_sparse_canary || tree_get(keys, "sparse-canary") == NULL);
    }
    if (found) {
        text_list_add(&table->notes,
                      "The canary's command runs only six times in the minute after a fault. To "
                      "catch brief failures, use :PORT/PATH or `sparse-canary: false`.",
                      table->mem);
    }
}

static const char *directory_of(const struct each_call_options *options)
{
    return options->dir != NULL ? options->dir : EACH_CALL_DIR;
}

static void name_table(struct call_table *table, const struct each_call_options *options)
{
    table->name = scenario_replace(table->mem, table->s->name, ".", "-");
    table->path = text_printf(table->mem, "%s/%s.cases.yaml", directory_of(options), table->name);
}

/* Returns NULL if the file has errors, which the campaign reports, or can be read only once. */
static struct scenario *peek_at(const char *path, struct mem *mem)
{
    struct messages ignored = {.prefix = "", .text.mem = mem};
    struct buf text = {.mem = mem};
    struct scenario *cases = NULL;
    size_t mistakes = 0;
    const bool is_valid =
        strcmp(path, "-") != 0 && !outfile_is_stream(path) &&
        user_file_read(path, SCENARIO_BYTES_MAX, &text, &ignored) == 0 &&
        scenario_parse(buf_slice(&text), path, &cases, &ignored.text, &mistakes) == 0;
    return is_valid ? cases : NULL;
}

int each_call_withdraw(struct text_list paths, const struct each_call_options *options,
                       bool is_shard, struct buf *why)
{
    const struct text_list files = campaign_list_files(paths, why->mem);
    struct call_table table = {.mem = why->mem};
    int err = outfile_make_directory(directory_of(options), why);
    for (size_t i = 0; i < files.count && err == 0; i++) {
        struct scenario *cases = peek_at(files.items[i], why->mem);
        for (table.s = cases; table.s != NULL && err == 0; table.s = table.s->next) {
            name_table(&table, options);
            err = is_shard ? 0 : outfile_lock(page_path(&table), why);
            if (err == 0) {
                outfile_remove(page_path(&table), OUTFILE_TABLE_PAGE, why->mem);
            }
        }
        scenario_free(cases);
    }
    return err;
}

static int make_table(struct call_table *table, const struct each_call_options *options,
                      struct buf *why)
{
    struct buf text = {.mem = table->mem};
    outfile_remove(page_path(table), OUTFILE_TABLE_PAGE, table->mem); /* of a scenario in a pipe */
    table->plain = mem_zalloc(table->mem, PLAIN_CASES, sizeof(table->plain[0]));
    choose_applications(table);
    note_sparse_canary(table);
    int err = outfile_make_directory(directory_of(options), why);
    err = err != 0 ? err : outfile_check(table->path, OUTFILE_CASES, why);
    err = err != 0 ? err : outfile_check(page_path(table), OUTFILE_TABLE_PAGE, why);
    err = err != 0 ? err : list_calls(table, PLAIN_NO_FAULTS, "no-faults", options->meter, why);
    if (err == 0 && table->listed.count > 0) {
        err = list_calls(table, PLAIN_OUTAGE, "outage", options->meter, why);
    }
    if (err != 0) {
        return err;
    }
    if (table->listed.count > 0 && has_final_outage(table)) {
        table->plain[PLAIN_FINAL_OUTAGE] =
            (struct call_case){.name = "final-outage", .result = RESULT_NOT_RUN};
    }
    cases_choose(table, options);
    if (scenario_file_write(table, &text)) {
        text_list_add(&table->notes,
                      "Cases end 40s after their fault, some before `until`. A check of your own, "
                      "such as `never`, keeps the whole timeline.",
                      table->mem);
    }
    return outfile_write(table->path, OUTFILE_CASES, buf_slice(&text), why);
}

/* The campaign ----------------------------------------------------------------------------------*/

static struct call_tables *tables_of(struct campaign_sink *sink)
{
    return container_of(sink, struct call_tables, sink);
}

static void on_progress(struct campaign_sink *sink, const struct campaign_progress *progress)
{
    struct campaign_sink *next = tables_of(sink)->progress;
    if (next != NULL) {
        next->progress(next, progress);
    }
}

/* By itself, a partition that hits no instance only gets a warning. */
static void note_missed_outage(struct campaign *c, struct call_table *table,
                               const struct campaign_run *run)
{
    if (!table->has_missed_outage && description_has_missed_outage(run->description)) {
        table->has_missed_outage = true;
        campaign_add_gap(
            c, table->s,
            text_printf(
                table->mem,
                "With seed %llu, the outage cuts off no instance, so no recovery is tested.",
                (unsigned long long)run->seed));
    }
}

static void note_other_hit(struct campaign *c, struct call_table *table,
                           const struct call_case *own, const struct campaign_run *run)
{
    const char *key = description_other_hit(table, own, run->description);
    if (key != NULL && !table->has_other_hit) {
        table->has_other_hit = true;
        campaign_add_gap(c, table->s,
                         text_printf(table->mem,
                                     "With seed %llu, the case %s hits a call of %s in place of "
                                     "its own.",
                                     (unsigned long long)run->seed, own->name,
                                     key_text(key, table->mem)));
    }
}

static void on_counted(struct campaign_sink *sink, const struct campaign_run *run)
{
    for (size_t k = 0; k < tables_of(sink)->list.count; k++) {
        struct call_table *table = &tables_of(sink)->list.items[k];
        struct call_case *c;
        for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
            if (c->name != NULL && run->s->case_name != NULL &&
                strcmp(c->name, run->s->case_name) == 0 && strcmp(table->path, run->s->path) == 0) {
                case_add_run(table, c, run);
                table_note_run(table, c, run);
                note_missed_outage(tables_of(sink)->campaign, table, run);
                note_other_hit(tables_of(sink)->campaign, table, c, run);
            }
        }
    }
}

static void add_json(struct campaign_sink *sink, struct json *j)
{
    json_key_array(j, "call_tables");
    ARRAY_EACH (table, tables_of(sink)->list) {
        call_table_json(table, j);
    }
    json_array_end(j);
}

static void pack(struct campaign_sink *sink, struct buf *out)
{
    call_tables_pack(tables_of(sink), out);
}

int each_call_begin(struct campaign *c, const struct each_call_options *options, struct mem *mem,
                    struct call_tables **out, struct buf *why)
{
    struct call_tables *tables = *out = mem_zalloc(mem, 1, sizeof(*tables));
    const struct scenario *s;
    int err = 0;
    tables->mem = mem;
    tables->campaign = c;
    tables->progress = campaign_options_of(c)->sink;
    tables->sink = (struct campaign_sink){.progress = on_progress,
                                          .counted = on_counted,
                                          .describe = case_describe_run,
                                          .add_json = add_json,
                                          .pack = pack};
    for (size_t i = 0; err == 0 && (s = campaign_scenario(c, i)) != NULL; i++) {
        struct call_table *table = ARRAY_PUSH(mem, tables->list);
        *table = (struct call_table){
            .mem = mem, .campaign = campaign_options_of(c), .s = s, .title = s->name};
        name_table(table, options);
        err = options->only_lists ? 0 : stored_table_begin(table->campaign, table->path, why);
    }
    for (size_t i = 0; err == 0 && i < tables->list.count; i++) {
        err = make_table(&tables->list.items[i], options, why);
    }
    if (err != 0) {
        return err;
    }
    campaign_become_table(c, &tables->sink);
    ARRAY_EACH (table, tables->list) {
        err = err != 0 ? err : campaign_add(c, table->path, why);
        ARRAY_EACH (gap, table->gaps) {
            campaign_add_gap(c, table->s, *gap);
        }
    }
    return err;
}

/* The report of the results file shows the table as it is on a terminal. */
static int store_table(const struct call_table *table, struct buf *why)
{
    struct buf text = {.mem = table->mem};
    call_table_text(table, &text);
    return stored_table_end(table->campaign, table->path, false, buf_slice(&text), why);
}

int each_call_end(struct call_tables *tables, struct buf *why)
{
    const struct campaign_sums *sums = campaign_sums(tables->campaign, tables->mem);
    int err = tables_name_causes(tables, why);
    for (size_t i = 0; i < tables->list.count; i++) {
        struct call_table *table = &tables->list.items[i];
        struct buf page = {.mem = table->mem};
        table_take_gaps(table, sums);
        cases_set_commands(table);
        if (err == 0 && table->campaign->db != NULL) {
            err = store_table(table, why);
        }
        call_table_page(table, &page);
        err = err != 0 ? err
                       : outfile_write(page_path(table), OUTFILE_TABLE_PAGE, buf_slice(&page), why);
        table->page = err == 0 ? page_path(table) : NULL;
    }
    return err;
}

void each_call_text(const struct call_tables *tables, struct buf *out)
{
    ARRAY_EACH (table, tables->list) {
        call_table_text(table, out);
        buf_add_u8(out, '\n');
    }
}
