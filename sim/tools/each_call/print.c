/* The table on a terminal. The summary of the campaign follows it, and explains the failures. */
#define _GNU_SOURCE /* for uselocale and wcwidth */
#include <locale.h>
#include <wchar.h>

#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define WIDTH          100
#define STAGE_COLUMNS  10
#define CELL_COLUMNS   7
#define LEFT_OUT_SHOWN 40 /* the page and JSON have all */

const char *const cell_texts[CASE_RESULTS] = {
    [RESULT_OK] = "ok",         [RESULT_KNOWN] = "known", [RESULT_NOT_RUN] = ".",
    [RESULT_MISSED] = "missed", [RESULT_UNDECIDED] = "?", [RESULT_FAILED] = "FAIL"};

/* Words that the page has too -------------------------------------------------------------------*/

bool call_table_has_column(const struct call_table *table, enum call_column column)
{
    ARRAY_EACH (row, table->rows) {
        if (row->cases[column].name != NULL) {
            return true;
        }
    }
    return false;
}

const char *case_title(const struct call_table *table, const struct call_case *c)
{
    if (c == &table->plain[PLAIN_OUTAGE]) {
        return text_printf(table->mem, "an outage of %s",
                           duration_text(table->outage_ns, table->mem));
    }
    if (c == &table->plain[PLAIN_FINAL_OUTAGE]) {
        return "the final outage";
    }
    return c->title != NULL ? c->title : "without faults";
}

const char *table_legend(const struct call_table *table)
{
    static const char *const meanings[CASE_RESULTS] = {
        [RESULT_KNOWN] = " known: --known accepts its failure.",
        [RESULT_NOT_RUN] = " A dot: the case has not run.",
        [RESULT_MISSED] = " missed: the fault did not hit its call, or the outage hit no instance.",
        [RESULT_UNDECIDED] = " ?: the case is undecided."};
    struct buf text = {.mem = table->mem};
    bool has_result[CASE_RESULTS] = {0};
    bool has_restart = false;
    bool has_single_break = false;
    int64_t late_ns = 0;
    const struct call_case *c;
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        has_result[c->result] |= c->name != NULL;
        has_restart |= c->restarts > 0;
        has_single_break |= c->result == RESULT_OK && c->broke_once;
    }
    ARRAY_EACH (row, table->rows) {
        late_ns = MAX(late_ns, row->cases[COLUMN_LATE_REQUEST].delay_ns);
    }
    buf_printf(&text, "slow: delayed %s. late: by %s.",
               table->ttl_ns > 0 ? "just within the lease" : "by less than 5s",
               duration_text(late_ns, table->mem));
    for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
        if (call_columns[column].legend != NULL && call_table_has_column(table, column)) {
            buf_printf(&text, " %s", call_columns[column].legend);
        }
    }
    for (enum case_result result = 0; result < CASE_RESULTS; result++) {
        buf_add_str(&text, has_result[result] && meanings[result] != NULL ? meanings[result] : "");
    }
    if (has_single_break) {
        buf_add_str(&text, " once: ok, but no event came for the second break.");
    }
    if (has_restart) {
        buf_add_str(&text, " *: the program exited during its start, and was started again.");
    }
    return buf_cstr(&text);
}

/* The grid --------------------------------------------------------------------------------------*/

static void end_line(struct buf *out)
{
    while (out->len > 0 && out->ptr[out->len - 1] == ' ') {
        out->len--;
    }
    buf_add_u8(out, '\n');
}

static const char *cell_of(const struct call_table *table, const struct call_case *c)
{
    if (c->result == RESULT_OK && c->broke_once) {
        return "once";
    }
    return c->name == NULL
               ? "-"
               : text_printf(table->mem, "%s%s", cell_texts[c->result], c->restarts > 0 ? "*" : "");
}

static const char *label_of(const struct call_table *table, const struct call_row *row)
{
    return row->similar.count == 0
               ? row->text
               : text_printf(table->mem, "%s and %zu similar", row->text, row->similar.count);
}

/* Returns the beginning of the text that fits into `room` columns, and removes it from *rest. Sets
 * the columns that it takes. */
static struct slice take_line(struct slice *rest, int room, int *width)
{
    const struct slice text = *rest;
    struct slice after_break = {0}; /* the last slash or blank that is not early in the line */
    int break_width = 0;
    *width = 0;
    while (rest->len > 0) {
        const size_t bytes = MAX(slice_utf8_length(*rest), (size_t)1);
        wchar_t character = L'?';
        (void)mbrtowc(&character, (const char *)rest->ptr, bytes, &(mbstate_t){0});
        const int own = wcwidth(character) >= 0 ? wcwidth(character) : 1;
        if (*width + own > room) {
            *rest = break_width > 0 ? after_break : *rest;
            *width = break_width > 0 ? break_width : *width;
            break;
        }
        *width += own;
        *rest = slice_from(*rest, bytes);
        if ((character == L'/' || character == L' ') && *width > room / 3) {
            after_break = *rest;
            break_width = *width;
        }
    }
    return slice_of(text.ptr, text.len - rest->len);
}

struct grid {
    const struct call_table *table;
    int widths[CALL_COLUMNS]; /* 0: the grid lacks that column */
    int call_width;
};

static bool grid_has_row(const struct grid *grid, const struct call_row *row)
{
    bool found = false;
    for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
        found |= grid->widths[column] > 0 && row->cases[column].name != NULL;
    }
    return found;
}

static struct grid grid_of(const struct call_table *table, enum column_group group)
{
    struct grid grid = {.table = table};
    int room = WIDTH - STAGE_COLUMNS;
    for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
        const char *const *headings = call_columns[column].headings;
        if (call_columns[column].group == group && call_table_has_column(table, column)) {
            const size_t longest = MAX(strlen(headings[0]), strlen(headings[1]));
            grid.widths[column] = MAX(CELL_COLUMNS, (int)longest + 1);
            room -= grid.widths[column];
        }
    }
    ARRAY_EACH (row, table->rows) {
        struct slice label = slice_str(label_of(table, row));
        int width = 0;
        (void)take_line(&label, room - 2, &width);
        width = label.len > 0 ? room - 2 : width;
        grid.call_width = MAX(grid.call_width, grid_has_row(&grid, row) ? width + 2 : 0);
    }
    return grid;
}

static void add_headings(const struct grid *grid, struct buf *out)
{
    for (size_t line = 0; line < 2; line++) {
        buf_printf(out, "%*s%-*s", STAGE_COLUMNS, "", grid->call_width, line == 1 ? "call" : "");
        for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
            if (grid->widths[column] > 0) {
                buf_printf(out, "%-*s", grid->widths[column], call_columns[column].headings[line]);
            }
        }
        end_line(out);
    }
}

/* A long call continues on further lines. */
static void add_row(const struct grid *grid, const struct call_row *row, const char *stage,
                    struct buf *out)
{
    struct slice rest = slice_str(label_of(grid->table, row));
    int width = 0;
    buf_printf(out, "%-*s", STAGE_COLUMNS, stage);
    buf_add_slice(out, take_line(&rest, grid->call_width - 2, &width));
    buf_printf(out, "%*s", grid->call_width - width, "");
    for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
        if (grid->widths[column] > 0) {
            buf_printf(out, "%-*s", grid->widths[column],
                       cell_of(grid->table, &row->cases[column]));
        }
    }
    end_line(out);
    while (rest.len > 0) {
        buf_printf(out, "%*s", STAGE_COLUMNS + 1, "");
        buf_add_slice(out, take_line(&rest, grid->call_width - 2, &width));
        end_line(out);
    }
}

static void add_grid(const struct call_table *table, enum column_group group, struct buf *out)
{
    const struct grid grid = grid_of(table, group);
    enum call_stage stage = STAGES;
    if (grid.call_width == 0) {
        return;
    }
    add_headings(&grid, out);
    ARRAY_EACH (row, table->rows) {
        if (grid_has_row(&grid, row)) {
            add_row(&grid, row, row->stage != stage ? call_stage_names[row->stage] : "", out);
            stage = row->stage;
        }
    }
    buf_add_u8(out, '\n');
}

/* Only a locale of UTF-8 knows which characters take two columns. */
static void add_grids(const struct call_table *table, struct buf *out)
{
    locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    locale_t before = uselocale(utf8);
    for (enum column_group group = 0; group < COLUMN_GROUPS; group++) {
        add_grid(table, group, out);
    }
    (void)uselocale(before);
    if (utf8 != (locale_t)0) {
        freelocale(utf8);
    }
    text_wrap(out, table_legend(table), 0, WIDTH);
}

/* The lines below it ----------------------------------------------------------------------------*/

static void add_labelled(const char *label, const char *text, struct buf *out)
{
    buf_printf(out, "%-*s", STAGE_COLUMNS, label);
    text_wrap(out, text, STAGE_COLUMNS, WIDTH - STAGE_COLUMNS);
}

static void add_cases_without_call(const struct call_table *table, struct buf *out)
{
    for (size_t i = 0; i < PLAIN_CASES + table->further.count; i++) {
        const struct call_case *c = case_at(table, i);
        if (c->name != NULL) {
            const char *word = c->result == RESULT_FAILED ? "FAIL" : case_result_names[c->result];
            add_labelled(i == 0 ? "also" : "",
                         text_printf(table->mem, "%s: %s%s", case_title(table, c), word,
                                     case_remark(table, c)),
                         out);
        }
    }
}

static void add_left_out(const struct call_table *table, struct buf *out)
{
    size_t count = 0;
    ARRAY_EACH (row, table->rows) {
        if (row->is_left_out && count++ < LEFT_OUT_SHOWN) {
            add_labelled(count == 1 ? "left out" : "",
                         text_printf(table->mem, "%s: %s", call_stage_names[row->stage], row->text),
                         out);
        }
    }
    if (count > LEFT_OUT_SHOWN) {
        add_labelled("",
                     text_printf(table->mem, "and %zu more, which the page and --json list",
                                 count - LEFT_OUT_SHOWN),
                     out);
    }
}

/* Returns the first case with the worst result; if all are ok, the last one. */
static const struct call_case *example_of(const struct call_table *table)
{
    const struct call_case *example = table->plain;
    const struct call_case *c;
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        if (c->name != NULL && (c->result > example->result || example->result == RESULT_OK)) {
            example = c;
        }
    }
    return example;
}

void call_table_text(const struct call_table *table, struct buf *out)
{
    buf_printf(out, "A fault at each call of %s\n", table->title);
    if (table->rows.count > 0) {
        add_grids(table, out);
    }
    add_cases_without_call(table, out);
    ARRAY_EACH (gap, table->gaps) {
        add_labelled("untested", *gap, out);
    }
    ARRAY_EACH (note, table->notes) {
        add_labelled("note", *note, out);
    }
    add_left_out(table, out);
    const struct call_case *example = example_of(table);
    /* The block of a failure has the command of its own case. */
    if (example->result != RESULT_FAILED) {
        buf_printf(out, "%-*s%s\n", STAGE_COLUMNS,
                   example->result == RESULT_OK ? "example" : "replay", example->command);
    }
    if (table->page != NULL) {
        add_labelled("page", table->page, out);
    }
    buf_printf(out, "%s\n", table_totals(table));
}
