/* The table on a terminal. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "output/output.h"

#define COLUMNS         100
#define NUMBER_COLUMNS  4
#define COMMAND_COLUMNS 36
#define CELL_COLUMNS    14
#define LABEL_COLUMNS   11
#define COMMAND_LINES   3
#define REASON_LINES    12
#define REASON_INDENT   4

static const char *const cell_words[RATINGS] = {
    [RATING_OK] = "ok",           [RATING_WARNING] = "warn",        [RATING_KNOWN] = "known",
    [RATING_NOT_RUN] = "not run", [RATING_UNDECIDED] = "undecided", [RATING_FAILED] = "FAIL"};

/* Appends blanks up to this column of the last line, and at least one. */
static void pad_to(struct buf *out, size_t column)
{
    size_t width = 0;
    for (size_t i = out->len; i > 0 && out->ptr[i - 1] != '\n'; i--) {
        width += (out->ptr[i - 1] & 0xC0) != 0x80;
    }
    do {
        buf_add_u8(out, ' ');
    } while (++width < column);
}

static size_t cell_at(enum fault_column column)
{
    return NUMBER_COLUMNS + COMMAND_COLUMNS + 2 + (size_t)column * CELL_COLUMNS;
}

static void add_cell(const struct table_case *c, struct buf *out)
{
    buf_printf(out, "%s%s", cell_words[c->rating], c->bugs.count > 0 ? "*" : "");
    if (c->rating != RATING_NOT_RUN && c->rating != RATING_UNDECIDED) {
        buf_add_u8(out, ' ');
        case_write_outage(c, out);
    }
    if (c->victim != NULL && strlen(c->victim) > strlen("node1")) {
        buf_add_u8(out, '\n');
        pad_to(out, cell_at(COLUMN_CRASH));
        buf_printf(out, "(%.*s)", CELL_COLUMNS, c->victim);
    } else if (c->victim != NULL) {
        buf_printf(out, " (%s)", c->victim);
    }
}

/* Appends the next line of the command's text, and returns the rest; NULL: there is none. */
static const char *add_command_line(const char *text, bool is_last, struct buf *out)
{
    size_t bytes = 0;
    const char *rest = text_break(text, COMMAND_COLUMNS, &bytes);
    const bool is_cut = rest != NULL && is_last;
    if (bytes > COMMAND_COLUMNS || is_cut) { /* a long word, such as a URL, is cut too */
        const size_t most = COMMAND_COLUMNS - (is_last ? strlen("...") : 0);
        for (bytes = MIN(strlen(text), most); bytes > 0 && (text[bytes] & 0xC0) == 0x80;) {
            bytes--;
        }
        rest = text[bytes] != '\0' ? text + bytes : NULL;
    }
    buf_add(out, text, bytes);
    buf_add_str(out, rest != NULL && is_last ? "..." : "");
    return is_last ? NULL : rest;
}

/* A row has further lines for a long command, and for further crashes. */
static void add_row(const struct runbook_table *table, size_t number, const char *text,
                    struct buf *out)
{
    const struct table_case *crash = table_find(table, number, COLUMN_CRASH, NULL);
    buf_printf(out, "%*zu", NUMBER_COLUMNS - 2, number);
    for (size_t line = 1; text != NULL || crash != NULL; line++) {
        pad_to(out, NUMBER_COLUMNS);
        text = text != NULL ? add_command_line(text, line == COMMAND_LINES, out) : NULL;
        for (enum fault_column column = 0; column < COLUMN_CRASH && line == 1; column++) {
            const struct table_case *c = table_find(table, number, column, NULL);
            pad_to(out, cell_at(column));
            if (c != NULL) {
                add_cell(c, out);
            } else {
                buf_add_u8(out, '-');
            }
        }
        if (crash != NULL) {
            pad_to(out, cell_at(COLUMN_CRASH));
            add_cell(crash, out);
            crash = table_find(table, number, COLUMN_CRASH, crash + 1);
        } else if (line == 1) {
            pad_to(out, cell_at(COLUMN_CRASH));
            buf_add_u8(out, '-');
        }
        buf_add_u8(out, '\n');
    }
}

static void add_indented(const char *text, size_t indent, struct buf *out)
{
    buf_printf(out, "%*s", (int)indent, "");
    text_wrap(out, text, indent, COLUMNS - indent);
}

static const char *command_text(const struct runbook_table *table, const struct table_row *row)
{
    struct buf text = {.mem = table->mem};
    if (row->host != NULL) {
        buf_printf(&text, "on %s: ", row->host);
    }
    buf_add_str(&text, row->text);
    return buf_cstr(&text);
}

/* True if a cell reads "FAIL 0s". */
static bool fails_without_outage(const struct runbook_table *table)
{
    struct buf outage = {.mem = table->mem};
    for (size_t i = 0; i < table->cases.count; i++) {
        buf_clear(&outage);
        case_write_outage(&table->cases.items[i], &outage);
        if (table->cases.items[i].rating == RATING_FAILED &&
            slice_eq_str(buf_slice(&outage), "0s")) {
            return true;
        }
    }
    return false;
}

static void add_grid(const struct runbook_table *table, struct buf *out)
{
    struct buf changes = {.mem = table->mem};
    buf_printf(out, "\n%*scommand", NUMBER_COLUMNS, "");
    for (enum fault_column column = 0; column < FAULT_COLUMNS; column++) {
        pad_to(out, cell_at(column));
        buf_add_str(out, fault_column_names[column]);
    }
    buf_add_u8(out, '\n');
    if (table_find(table, 0, COLUMN_CRASH, NULL) != NULL) {
        add_row(table, 0, "(before the runbook begins)", out);
    }
    for (size_t i = 0; i < table->rows.count; i++) {
        add_row(table, i + 1, command_text(table, &table->rows.items[i]), out);
        buf_clear(&changes);
        buf_printf(&changes, "-> %s", table->rows.items[i].changes);
        add_indented(buf_cstr(&changes), NUMBER_COLUMNS, out);
    }
    buf_add_str(out, "\nThe time is the longest outage of writes; down: it lasted until the end. "
                     "warn: the runbook\nfailed, and left a cluster that serves.");
    buf_add_str(out, table->bugs.count > 0 ? " *: etcd has also shown a known bug.\n" : "\n");
    if (fails_without_outage(table)) {
        buf_add_str(out, "FAIL 0s: the probe's writes saw no outage, but the run failed for the "
                         "reason below.\n");
    }
}

static void add_commands(const struct runbook_table *table, struct buf *out)
{
    struct buf line = {.mem = table->mem};
    buf_add_str(out, table->rows.count > 0 ? "\n" : "");
    for (size_t i = 0; i < table->rows.count; i++) {
        buf_printf(out, "%*zu  %s\n", NUMBER_COLUMNS - 2, i + 1,
                   command_text(table, &table->rows.items[i]));
        buf_clear(&line);
        buf_printf(&line, "-> %s", table->rows.items[i].changes);
        add_indented(buf_cstr(&line), NUMBER_COLUMNS, out);
    }
}

static void add_reason(const struct runbook_table *table, const char *reason, struct buf *out)
{
    struct buf text = {.mem = table->mem};
    struct slice rest = slice_str(reason);
    for (size_t i = 0; i < REASON_LINES && rest.len > 0; i++) {
        buf_clear(&text);
        buf_add_slice(&text, slice_cut(&rest, '\n'));
        const size_t indent = strspn(buf_cstr(&text), " ");
        add_indented(buf_cstr(&text) + indent, MIN(indent + REASON_INDENT, COLUMNS / 2), out);
    }
}

static void add_bug(const struct runbook_table *table, size_t index, struct buf *out)
{
    const struct table_bug *bug = &table->bugs.items[index];
    struct buf text = {.mem = table->mem};
    buf_printf(out, "\n%-*s%s\n", LABEL_COLUMNS, "etcd bug", bug->name);
    add_reason(table, bug->text, out);
    ARRAY_EACH (c, table->cases) {
        if (case_has_bug(c, index)) {
            buf_printf(&text, "%s%s", text.len == 0 ? "in: " : ", ", c->name);
        }
    }
    add_indented(buf_cstr(&text), REASON_INDENT, out);
    buf_printf(out, "%*s", REASON_INDENT, "");
    if (bug->counts) {
        buf_printf(out, "the verdict counts it, unless you pass --known %s\n", bug->name);
    } else {
        buf_add_str(out, "the verdict leaves it out\n");
    }
}

static void add_exit(const struct runbook_table *table, const struct table_case *c, struct buf *out)
{
    struct buf text = {.mem = table->mem};
    if (c->exit_code > 0) {
        buf_printf(&text, "the runbook exited with %d%s%s", c->exit_code,
                   *c->last_line != '\0' ? "; its last line: " : "", c->last_line);
        add_indented(buf_cstr(&text), REASON_INDENT, out);
    }
}

/* Explains the first case of a kind, and lists the others. */
static void add_finding(const struct runbook_table *table, const struct table_case *first,
                        struct buf *out)
{
    struct buf text = {.mem = table->mem};
    buf_printf(out, "\n%-*s", LABEL_COLUMNS - 1,
               first->own_verdict == VERDICT_PASS ? rating_names[first->rating]
                                                  : verdict_name(first->own_verdict));
    buf_printf(out, " %s%s", first->fingerprint, *first->fingerprint != '\0' ? ": " : "");
    case_write_fault(first, out);
    buf_add_u8(out, '\n');
    add_reason(table, first->text, out);
    add_exit(table, first, out);
    ARRAY_EACH (c, table->cases) {
        if (c != first && cases_are_alike(c, first)) {
            buf_printf(&text, "%s%s", text.len == 0 ? "also in: " : ", ", c->name);
        }
    }
    if (text.len > 0) {
        add_indented(buf_cstr(&text), REASON_INDENT, out);
    }
    buf_printf(out, "%*s", REASON_INDENT, "");
    case_write_replay(table, first->name, out);
    buf_add_u8(out, '\n');
}

static void add_first_case(const struct table_case *c, struct buf *out)
{
    buf_printf(out, "%-*s%s", LABEL_COLUMNS, "no faults", cell_words[c->rating]);
    if (c->exit_code >= 0) {
        buf_printf(out, "; it exits with %d", c->exit_code);
    }
    if (c->stays_down) {
        buf_add_str(out, "; the cluster stays down");
    } else if (c->outage_ns != NOT_MEASURED) {
        buf_add_str(out, "; the longest outage is ");
        case_write_outage(c, out);
    }
    buf_add_str(out, c->bugs.count > 0 ? "; etcd shows a known bug\n" : "\n");
}

void table_write_findings(const struct runbook_table *table, struct buf *out)
{
    for (enum case_rating rating = RATINGS; rating-- > 0;) {
        ARRAY_EACH (c, table->cases) {
            if (c->rating == rating && case_is_first_of_kind(table, c)) {
                add_finding(table, c, out);
            }
        }
    }
    for (size_t i = 0; i < table->bugs.count; i++) {
        add_bug(table, i, out);
    }
    buf_add_u8(out, '\n');
    if (table->gap != NULL) {
        add_indented(table->gap, 0, out);
    }
}

void table_text(const struct runbook_table *table, const char *page, struct buf *out)
{
    buf_printf(out, "%-*s%s\n", LABEL_COLUMNS, "runbook", table->title);
    buf_printf(out, "%-*s%s, seed %llu\n", LABEL_COLUMNS, "on",
               output_server(table->options.target), (unsigned long long)table->options.seed);
    add_first_case(&table->cases.items[0], out);
    if (table_fault_cases(table) > 0) {
        add_grid(table, out);
    } else {
        add_commands(table, out);
    }
    table_write_findings(table, out);
    if (table_fault_cases(table) > 0) {
        buf_printf(out, "%-*sany case by its column and row, as in\n%*s", LABEL_COLUMNS, "replay",
                   LABEL_COLUMNS, "");
        case_write_replay(table, table->cases.items[table->cases.count - 1].name, out);
        buf_add_u8(out, '\n');
    }
    if (page != NULL) {
        buf_printf(out, "%-*s%s\n", LABEL_COLUMNS, "report", page);
    }
    table_write_totals(table, out);
    buf_printf(out, "\nverdict: %s\n", verdict_name(table_verdict(table)));
}
