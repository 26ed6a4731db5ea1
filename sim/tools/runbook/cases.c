/* Chooses the cases from the commands of the run without faults, and writes them as a scenario. */
#include "scenario/cases.h"
#include "base/text.h"
#include "impl.h"
#include "journal/cluster_state.h"
#include "journal/runbook.h"
#include "output/listed_origin.h"
#include "runner/moments.h"
#include "scenario/printed_command.h"
#include "scenario/runbook_effect.h"
#include "secrets/secrets.h"

#define CHANGES_SHOWN 3
/* The time until the operator runs an interrupted script again. */
#define RERUN_AFTER "10s"
/* The crashed member should still be down at the next command of a careless script. */
#define DOWN_FOR "15s"

const char *const fault_column_names[FAULT_COLUMNS] = {[COLUMN_INTERRUPT] = "interrupt",
                                                       [COLUMN_LOSE_RESPONSE] = "lose-response",
                                                       [COLUMN_FAIL_START] = "fail-start",
                                                       [COLUMN_SLOW_START] = "slow-start",
                                                       [COLUMN_CRASH] = "crash"};

static void add_row(struct runbook_table *table, const struct journal *journal,
                    const struct runbook_command *command)
{
    struct buf changes = {.mem = table->mem};
    const int64_t reached_ns = journal->runbook->reached_ns.items[table->rows.count];
    struct buf text = {.mem = table->mem};
    size_t files = 0;
    /* The table breaks a long word, and puts its cells between the parts. */
    secrets_hide(SECRETS_TEXT, slice_str(command->text), &text);
    ARRAY_EACH (change, command->changes) {
        if (change->kind != CHANGE_FILE || ++files <= CHANGES_SHOWN) {
            buf_printf(&changes, "%s%s", text_comma(changes.len), change->what);
            buf_add_str(&changes, change->is_uncertain ? " (no result)" : "");
        }
    }
    buf_add_str(&changes, files > CHANGES_SHOWN ? ", and changes further files" : "");
    *ARRAY_PUSH(table->mem, table->rows) = (struct table_row){
        .text = buf_cstr(&text),
        .host = command->host != SIZE_MAX
                    ? text_copy(table->mem, journal->s->members[command->host].name)
                    : NULL,
        .task = command->task != NULL ? text_copy(table->mem, command->task->name) : NULL,
        .task_host = command->task != NULL ? text_copy(table->mem, command->task->host) : NULL,
        .changes = buf_cstr(&changes),
        .shared_ns = journal_time(journal, reached_ns)};
}

/* `victim` is the number of a member from 1, which makes a short name; 0: none. */
static void add_case(struct runbook_table *table, const struct journal *journal, size_t command,
                     enum fault_column column, size_t victim)
{
    struct buf name = {.mem = table->mem};
    if (!table_has_column(table, column)) {
        return;
    }
    buf_printf(&name, "%s-%zu", fault_column_names[column], command);
    if (victim != 0 && table->options.crashes_all) {
        buf_printf(&name, "-%zu", victim);
    }
    *ARRAY_PUSH(table->mem, table->cases) = (struct table_case){
        .name = buf_cstr(&name),
        .command = command,
        .column = column,
        .victim = victim != 0 ? text_copy(table->mem, journal->s->members[victim - 1].name) : NULL,
        .rating = RATING_NOT_RUN,
        .fingerprint = "",
        .text = "",
        .culprit = "",
        .down = "",
        .versions = "",
        .exit_code = -1,
        .outage_ns = NOT_MEASURED};
}

/* Returns the members that the command with this number concerns. */
static uint64_t concerned(const struct runbook_record *record, size_t number)
{
    uint64_t set = 0;
    if (number == 0 || number > record->commands.count) {
        return 0;
    }
    ARRAY_EACH (change, record->commands.items[number - 1].changes) {
        set |= change->member != SIZE_MAX ? bit(change->member) : 0;
    }
    return set;
}

/* A crash tests the most if it takes a voter on which the next commands rely, so the members that
 * they work on come last. Among the others, the leader comes first. */
static uint64_t choose_victim(const struct runbook_record *record, size_t number, uint64_t voters,
                              size_t leader)
{
    const size_t spared[] = {number + 1, number, number + 2};
    for (size_t i = 0; i < sizeof(spared) / sizeof(spared[0]); i++) {
        const uint64_t others = voters & ~concerned(record, spared[i]);
        voters = others != 0 ? others : voters;
    }
    return leader != SIZE_MAX && (voters & bit(leader)) != 0 ? bit(leader) : voters & -voters;
}

static void add_crashes(struct runbook_table *table, const struct journal *journal, size_t number,
                        uint64_t voters, size_t leader)
{
    uint64_t victims = table->options.crashes_all
                           ? voters
                           : choose_victim(journal->runbook, number, voters, leader);
    for (; victims != 0; victims &= victims - 1) {
        add_case(table, journal, number, COLUMN_CRASH, (size_t)__builtin_ctzll(victims) + 1);
    }
}

static void add_cases_of(struct runbook_table *table, const struct journal *journal, size_t number)
{
    const struct runbook_command *command = &journal->runbook->commands.items[number - 1];
    uint64_t voters = command->voters;
    bool starts = false;
    bool only_files = true;
    ARRAY_EACH (change, command->changes) {
        only_files &= change->kind == CHANGE_FILE;
        starts |= change->kind == CHANGE_START;
        /* Polling has not shown the removal yet. */
        voters &= change->kind == CHANGE_REMOVE && change->member != SIZE_MAX ? ~bit(change->member)
                                                                              : UINT64_MAX;
    }
    add_case(table, journal, number, COLUMN_INTERRUPT, 0);
    if (command->has_response) {
        add_case(table, journal, number, COLUMN_LOSE_RESPONSE, 0);
    }
    if (starts) {
        add_case(table, journal, number, COLUMN_FAIL_START, 0);
        add_case(table, journal, number, COLUMN_SLOW_START, 0);
    }
    /* For the cluster, an edit and the change that follows it at once are one step. */
    if (!only_files || !command->is_continued) {
        add_crashes(table, journal, number, voters, command->leader);
    }
}

static void add_fault_cases(struct runbook_table *table, const struct run *run)
{
    const struct journal *journal = run_journal(run);
    if (journal->runbook->attempts.count == 0) {
        return;
    }
    const struct run_past start =
        run_past(run, journal_time(journal, journal->runbook->attempts.items[0].from_ns));
    add_crashes(table, journal, 0, start.voters & ~journal->runbook->start.down, start.leader);
    for (size_t number = 1; number <= table->rows.count; number++) {
        const size_t before = table->cases.count;
        add_cases_of(table, journal, number);
        if (table->cases.count > SCENARIO_CASES_MAX || number > RUNBOOK_COMMANDS_MAX) {
            table->gap = text_printf(
                table->mem,
                "The commands from %zu on are not tested, because a table has at most %d "
                "cases. Choose fewer --faults, or test the runbook in parts.",
                number, SCENARIO_CASES_MAX);
            table->cases.count = before;
            return;
        }
    }
}

static bool has_case(const struct runbook_table *table, enum fault_column column)
{
    ARRAY_EACH (c, table->cases) {
        if (c->column == column) {
            return true;
        }
    }
    return false;
}

static void note_unused_faults(struct runbook_table *table)
{
    struct text_list unused = {0};
    for (enum fault_column column = 0; column < FAULT_COLUMNS; column++) {
        if (table_has_column(table, column) && !has_case(table, column)) {
            text_list_add(&unused, fault_column_names[column], table->mem);
        }
    }
    if (unused.count > 0 && table->options.are_columns_named && table->gap == NULL) {
        table->gap = text_printf(table->mem,
                                 "Not tested: %s. The runbook has no command to which such a fault "
                                 "applies. Choose other --faults, or none.",
                                 text_list_join(unused, ", ", table->mem));
    }
}

/* True if the run has shown all commands of the runbook. */
static bool is_whole(enum verdict verdict)
{
    return verdict == VERDICT_PASS || verdict == VERDICT_UNMET || verdict == VERDICT_STALLED ||
           verdict == VERDICT_UNSAFE;
}

/* An effect says which members may change, but it need not name those of a first cluster. */
static bool effect_fixes_voters(const struct journal *journal)
{
    const struct text_list texts = runbook_effect_texts(journal->s, &journal->options.apps);
    return texts.count > 0 && journal->runbook->states->before.members != 0;
}

static void add_first_case(struct runbook_table *table, const struct run *run)
{
    const struct figures figures = run_figures(run, 0, INT64_MAX);
    const struct run_outcome outcome = outcome_of_run(run_journal(run), &figures);
    struct run_summary summary = run_summary(run);
    struct buf description = {.mem = table->mem};
    struct buf reason = {.mem = table->mem};
    table_describe_run(run, &description);
    run_reason(run, &reason);
    summary.reason = buf_cstr(&reason);
    for (size_t i = 0; i < summary.further_count + summary.secondary_count; i++) {
        summary.further[i].reason = output_listed_reason(run_journal(run), &summary.further[i]);
    }
    struct table_case *first = ARRAY_PUSH(table->mem, table->cases);
    *first = (struct table_case){.name = CASE_WITHOUT_FAULTS, .column = FAULT_COLUMNS};
    case_take_result(table, first,
                     &(struct campaign_run){.s = run_journal(run)->given,
                                            .summary = &summary,
                                            .outcome = &outcome,
                                            .description = buf_slice(&description)});
    table->is_backup = run_journal(run)->runbook->is_backup;
    const bool needs_voters = first->exit_code == 0 && !effect_fixes_voters(run_journal(run));
    table->voters = needs_voters ? run_journal(run)->survey.config.voter_count : 0;
}

struct runbook_table *table_new(struct mem *mem, const struct table_options *options,
                                const struct run *run)
{
    const struct journal *journal = run_journal(run);
    struct runbook_table *table = mem_zalloc(mem, 1, sizeof(*table));
    struct buf title = {.mem = mem};
    table->mem = mem;
    table->options = *options;
    for (const char *const *word = options->apps->beside; *word != NULL; word++) {
        buf_add_str(&title, title.len > 0 ? " " : "");
        secrets_shell_word(&title, title.len > 0 ? word[-1] : "", *word);
    }
    table->title = buf_cstr(&title);
    added_flags_find(&table->added_flags, options->target, run_journal(run)->s, options->apps);
    ARRAY_EACH (command, journal->runbook->commands) {
        add_row(table, journal, command);
    }
    add_first_case(table, run);
    table->coverage = coverage_of_run(journal, mem);
    if (options->columns != 0 && is_whole(table->cases.items[0].own_verdict)) {
        add_fault_cases(table, run);
        note_unused_faults(table);
    } else if (options->columns != 0) {
        table->gap = "No fault was injected, because the run without faults has no clear result.";
    }
    return table;
}

/* The scenario ----------------------------------------------------------------------------------*/

static void write_steps(const struct table_case *c, struct buf *out)
{
    buf_printf(out, "  - {if: case == %s, at: 0s, ", c->name);
    if (c->column != COLUMN_CRASH) {
        buf_printf(out, "%s: %zu%s}\n", fault_column_names[c->column], c->command,
                   c->column == COLUMN_INTERRUPT ? ", for: " RERUN_AFTER : "");
        return;
    }
    buf_printf(out, "await-command: %zu}\n  - {if: case == %s, ", c->command, c->name);
    buf_printf(out, "crash: \"%s\", for: " DOWN_FOR "}\n", c->victim);
}

void table_write_scenario(const struct runbook_table *table, const struct scenario *s,
                          struct buf *out)
{
    struct scenario base = *s;
    struct buf steps = {.mem = table->mem};
    base.runbook_effect = runbook_effect_texts(s, table->options.apps);
    base.runbook_voters = s->runbook_voters != 0 ? s->runbook_voters : table->voters;
    base.runbook_backup |= table->is_backup;
    /* The case without faults has shown that the script reaches the cluster. */
    base.runbook_may_decline |= table_fault_cases(table) > 0 && table->rows.count > 0;
    ARRAY_EACH (c, table->cases) {
        if (c->column != FAULT_COLUMNS) {
            write_steps(c, &steps);
        }
    }
    scenario_write_extended(&base, buf_slice(&steps), CASE_WITHOUT_FAULTS, out);
    buf_add_str(out, "vary:\n  case:\n");
    ARRAY_EACH (c, table->cases) {
        buf_printf(out, "    - %s\n", c->name);
    }
}

/* Finding and naming cases ----------------------------------------------------------------------*/

size_t table_fault_cases(const struct runbook_table *table)
{
    return table->cases.count - 1;
}

bool table_has_column(const struct runbook_table *table, enum fault_column column)
{
    return (table->options.columns & 1U << column) != 0;
}

const char *row_command(const struct runbook_table *table, const struct table_row *row)
{
    struct buf text = {.mem = table->mem};
    if (row->host != NULL && (row->task == NULL || strcmp(row->host, row->task_host) != 0)) {
        buf_printf(&text, "on %s: ", row->host);
    }
    buf_add_str(&text, row->text);
    return buf_cstr(&text);
}

const char *row_title(const struct runbook_table *table, const struct table_row *row)
{
    if (row->task == NULL) {
        return row_command(table, row);
    }
    return text_printf(table->mem, "[%s] %s", row->task_host, row->task);
}

const struct table_case *table_find(const struct runbook_table *table, size_t command,
                                    enum fault_column column, const struct table_case *from)
{
    const struct table_case *end = table->cases.items + table->cases.count;
    for (const struct table_case *c = from != NULL ? from : table->cases.items; c < end; c++) {
        if (c->command == command && c->column == column) {
            return c;
        }
    }
    return NULL;
}

void case_write_fault(const struct table_case *c, struct buf *out)
{
    switch (c->column) {
    case COLUMN_INTERRUPT:
        buf_printf(out, "interrupted after command %zu, and run again", c->command);
        break;
    case COLUMN_LOSE_RESPONSE:
        buf_printf(out, "the response to command %zu is lost", c->command);
        break;
    case COLUMN_FAIL_START: buf_printf(out, "the start by command %zu fails", c->command); break;
    case COLUMN_SLOW_START:
        buf_printf(out, "the start by command %zu takes 10s", c->command);
        break;
    case COLUMN_CRASH:
        if (c->command == 0) {
            buf_printf(out, "%s crashes before the runbook begins", c->victim);
        } else {
            buf_printf(out, "%s crashes after command %zu", c->victim, c->command);
        }
        break;
    case FAULT_COLUMNS: buf_add_str(out, "without faults"); break;
    }
}

void case_write_replay(const struct runbook_table *table, const char *name, struct buf *out)
{
    const struct printed_command command = {.verb = "run",
                                            .scenario = table->options.path,
                                            .seed = table->options.seed != 1 ? &table->options.seed
                                                                             : NULL,
                                            .case_name = name,
                                            .target = table->options.target,
                                            .apps = table->options.apps,
                                            .known = table->options.known_values};
    printed_command_write(&command, out);
}

struct added_flags table_added_flags(const struct runbook_table *table)
{
    return table->added_flags;
}
