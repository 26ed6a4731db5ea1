/* The causes of failures. A case differs from a plain one by a single fault, so the table has
 * already made the experiment. */
#include "base/text.h"
#include "campaign/new_failures.h"
#include "impl.h"
#include "runner/interruption.h"

void table_note_run(struct call_table *table, const struct call_case *c,
                    const struct campaign_run *run)
{
    const struct run_summary *sum = run->summary;
    const struct run_failure worst = run_worst_failure(sum);
    const size_t count = sum->rule != NULL ? 1 + sum->further_count + sum->secondary_count : 0;
    const bool is_missed = description_has_miss(run->description) ||
                           description_other_hit(table, c, run->description) != NULL;
    struct case_run noted = {c, run->seed, is_missed, {0}};
    for (size_t i = 0; i < count; i++) {
        const struct run_failure *failure = i == 0 ? &worst : &sum->further[i - 1];
        struct buf identifier = {.mem = table->mem};
        run_identifier(failure->fingerprint, &failure->cause, &identifier);
        text_list_add(&noted.failures, buf_cstr(&identifier), table->mem);
    }
    if (count > 0 || c == &table->plain[PLAIN_NO_FAULTS] || c == &table->plain[PLAIN_OUTAGE]) {
        *ARRAY_PUSH(table->mem, table->runs) = noted;
    }
}

/* With the first seed, a plain case has passed when the calls were listed. */
static bool has_run(const struct call_table *table, const struct call_case *plain, uint64_t seed)
{
    bool found = seed == table->campaign->seed_first;
    ARRAY_EACH (run, table->runs) {
        found |= run->c == plain && run->seed == seed;
    }
    return found;
}

/* Runs a plain case for the comparison only. Another shard counts it. */
static void run_plain_case(const struct campaign *c, struct call_table *table,
                           const struct call_case *plain, const struct run_options *options)
{
    const struct scenario *s;
    for (size_t i = 0; (s = campaign_scenario(c, i)) != NULL; i++) {
        if (strcmp(s->path, table->path) != 0 || !is_same_text(s->case_name, plain->name)) {
            continue;
        }
        struct run *run = run_new(s, options);
        if (run_go_until_signal(run, &(struct buf){.mem = table->mem})) {
            const struct run_summary summary = run_summary(run);
            table_note_run(
                table, plain,
                &(struct campaign_run){.s = s, .seed = options->seed, .summary = &summary});
        }
        run_free(run);
    }
}

/* True if the plain case has run with this seed, and no seed has the failure in it. */
static bool lacks_failure(const struct campaign *c, struct call_table *table,
                          const struct call_case *plain, const struct new_failure *failure)
{
    if (table->campaign->shards > 1 && !has_run(table, plain, failure->options.seed)) {
        run_plain_case(c, table, plain, &failure->options);
    }
    ARRAY_EACH (run, table->runs) {
        if (run->c == plain &&
            text_is_among(failure->identifier, run->failures.items, run->failures.count)) {
            return false;
        }
    }
    return has_run(table, plain, failure->options.seed);
}

static const char *fault_at_call(const struct call_table *table, const struct call_case *c)
{
    static const char *const stages[STAGES] = {[STAGE_START] = "during the start",
                                               [STAGE_STEADY] = "in the steady state",
                                               [STAGE_TAKEOVER] = "during an outage",
                                               [STAGE_RECOVERY] = "after an outage"};
    const struct column *column = &call_columns[c->column];
    const bool is_only_delay = c->script == SCRIPT_NONE && c->delay_ns > 0;
    return text_printf(table->mem, "%s, %s `%s`%s%s", stages[c->row->stage], column->cause[0],
                       c->row->text, column->cause[1],
                       is_only_delay ? text_printf(table->mem,
                                                   " by %s, with the later calls on its connection",
                                                   duration_text(c->delay_ns, table->mem))
                                     : "");
}

/* Returns the fault of the case in words, and sets the plain case that lacks only this fault. NULL:
 * it has none. */
static const char *fault_of(const struct call_table *table, const struct call_case *c,
                            enum plain_case *without)
{
    *without = c->row != NULL && c->row->stage >= STAGE_TAKEOVER ? PLAIN_OUTAGE : PLAIN_NO_FAULTS;
    if (c->row != NULL) {
        return fault_at_call(table, c);
    }
    if (c->title != NULL || c == &table->plain[PLAIN_NO_FAULTS]) {
        return c->title;
    }
    return text_printf(table->mem, "%s, which cuts instances off from etcd", case_title(table, c));
}

/* Returns NULL if the fault of the failure's case has missed its call. */
static const struct call_case *case_of(const struct call_table *table,
                                       const struct new_failure *failure)
{
    ARRAY_EACH (run, table->runs) {
        if (is_same_text(run->c->name, failure->s->case_name) &&
            run->seed == failure->options.seed && !run->is_missed) {
            return run->c;
        }
    }
    return NULL;
}

static void name_cause(const struct campaign *c, struct call_table *table,
                       const struct new_failure *failure, struct conclusion *conclusion)
{
    const struct call_case *failed = case_of(table, failure);
    enum plain_case without = PLAIN_NO_FAULTS;
    const char *fault = failed != NULL ? fault_of(table, failed, &without) : NULL;
    if (fault != NULL && lacks_failure(c, table, &table->plain[without], failure)) {
        conclusion_set(
            conclusion, LINE_EXPERIMENT,
            text_printf(table->mem,
                        "%s; without this injected fault, the run does not fail in this way",
                        fault));
    }
}

/* `is_shown`: the summary of the campaign shows this case of the failure. */
static int revise(struct call_tables *tables, const struct new_failure *failure, bool is_shown,
                  struct buf *why)
{
    struct conclusion conclusion = conclusion_unpack(slice_str(failure->conclusion), tables->mem);
    for (size_t k = 0; k < tables->list.count; k++) {
        struct call_table *table = &tables->list.items[k];
        if (strcmp(table->path, failure->s->path) != 0) {
            continue;
        }
        name_cause(tables->campaign, table, failure, &conclusion);
        if (is_shown) {
            *ARRAY_PUSH(table->mem, table->conclusions) =
                (struct table_conclusion){failure->identifier, failure->s->case_name, conclusion};
        }
    }
    return campaign_revise_failure(tables->campaign, failure, &conclusion, "", why);
}

int tables_name_causes(struct call_tables *tables, struct buf *why)
{
    int err = 0;
    for (size_t i = 0; i < campaign_count_new_failures(tables->campaign); i++) {
        const struct scenario *shown = campaign_new_failure(tables->campaign, i, tables->mem).s;
        struct new_failure failure;
        for (size_t k = 0; campaign_new_failure_in(tables->campaign, i, k, tables->mem, &failure);
             k++) {
            struct buf message = {.mem = tables->mem};
            const int stored = revise(tables, &failure, failure.s == shown, &message);
            if (stored != 0 && err == 0) {
                err = stored;
                buf_add_slice(why, buf_slice(&message));
            }
        }
    }
    return err;
}
