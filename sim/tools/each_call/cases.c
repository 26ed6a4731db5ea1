/* Gives the table its cases, with their names and commands. */
#include <ctype.h>

#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "scenario/printed_command.h"

#define NAME_BYTES 45 /* of a case's name, without its hash and its fault */

const char *const call_stage_names[STAGES] = {[STAGE_START] = "start",
                                              [STAGE_STEADY] = "steady",
                                              [STAGE_TAKEOVER] = "takeover",
                                              [STAGE_RECOVERY] = "recovery"};

/* Texts -----------------------------------------------------------------------------------------*/

const char *key_text(const char *pattern, struct mem *mem)
{
    struct buf text = {.mem = mem};
    call_key_show(&text, slice_str(pattern));
    return buf_cstr(&text);
}

const char *duration_text(int64_t ns, struct mem *mem)
{
    char text[48];
    if (ns % SEC_NS == 0) {
        return text_printf(mem, "%llds", (long long)(ns / SEC_NS));
    }
    duration_format(text, sizeof(text), ns);
    return text_copy(mem, text);
}

const char *case_command(const struct call_table *table, const struct call_case *c,
                         const char *verb)
{
    struct buf text = {.mem = table->mem};
    const uint64_t seed = c->runs > 0 ? c->seed : table->campaign->seed_first;
    const struct printed_command command = {.verb = verb,
                                            .scenario = table->path,
                                            .seed = seed != 1 ? &seed : NULL,
                                            .case_name = c->name,
                                            .target = table->campaign->target,
                                            .apps = &table->campaign->apps,
                                            .s = table->s};
    printed_command_write(&command, &text);
    return buf_cstr(&text);
}

void cases_set_commands(struct call_table *table)
{
    struct call_case *c;
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        c->command = c->name != NULL ? case_command(table, c, "run") : NULL;
    }
}

/* Names -----------------------------------------------------------------------------------------*/

/* Returns the stage and the words of the row, such as "start-Put-workers". */
static const char *words_of(const struct call_table *table, const struct call_row *row)
{
    struct buf words = {.mem = table->mem};
    bool is_in_word = false;
    buf_add_str(&words, call_stage_names[row->stage]);
    for (const char *c = row->text; *c != '\0'; c++) {
        const bool is_letter = isalnum((unsigned char)*c) != 0;
        buf_add_str(&words, is_letter && !is_in_word ? "-" : "");
        buf_add(&words, c, is_letter ? 1 : 0);
        is_in_word = is_letter;
    }
    return buf_cstr(&words);
}

static bool is_ascii(const char *text)
{
    while (*text != '\0' && (uint8_t)*text <= INT8_MAX) {
        text++;
    }
    return *text == '\0';
}

/* A hash of the row's text follows words that are too long, that lack a part of the text, or that
 * another row has too. `names` has those of the earlier rows. */
static const char *name_of(const struct call_table *table, const char *const *words,
                           const char *const *names, size_t index)
{
    const char *text = table->rows.items[index].text;
    bool is_unique = strlen(words[index]) <= NAME_BYTES + strlen("-0000") && is_ascii(text);
    for (size_t i = 0; i < table->rows.count; i++) {
        is_unique &= i == index || strcmp(words[i], words[index]) != 0;
    }
    const char *name = words[index];
    for (uint64_t seed = 0; !is_unique || text_is_among(name, names, index); seed++) {
        name = text_printf(table->mem, "%.*s-%04x", NAME_BYTES, words[index],
                           (unsigned)(hash64(text, strlen(text), seed) & 0xffff));
        is_unique = true;
    }
    return name;
}

/* Cases -----------------------------------------------------------------------------------------*/

/* A value that Quorate made up could break a correct program, so it creates no watched key. */
static void note_idle_watches(struct call_table *table)
{
    struct text_list keys = {0};
    ARRAY_EACH (row, table->rows) {
        const char *key = row->key != NULL ? row->key : "**";
        bool is_idle = row->cases[COLUMN_BREAK_WATCH].name != NULL;
        ARRAY_EACH (other, table->rows) {
            is_idle &= other->watch.sender == NULL ||
                       strcmp(other->key != NULL ? other->key : "**", key) != 0 ||
                       (other->watch.nth_event == 0 && other->watch.rewritten_key == NULL);
        }
        if (is_idle && !text_is_among(key, keys.items, keys.count)) {
            text_list_add(&keys, key, table->mem);
        }
    }
    if (keys.count > 0) {
        text_list_add(&table->notes,
                      text_printf(table->mem,
                                  "Nothing writes to %s, so only other keys change while the watch "
                                  "is broken. To test its events, add an application that writes.",
                                  key_text(text_list_join(keys, ", ", table->mem), table->mem)),
                      table->mem);
    }
}

static bool selects_any(const struct call_table *table, struct text_list selection)
{
    bool found = false;
    ARRAY_EACH (row, table->listed) {
        const char *text =
            text_printf(table->mem, "%s %s", call_stage_names[row->stage], row->text);
        found |= selection_has(selection, text, table->mem);
    }
    for (size_t i = 0; i < PLAIN_CASES + table->further.count; i++) {
        const struct call_case *c = case_at(table, i);
        found |= c->name != NULL && case_is_selected(table, c, selection);
    }
    return found;
}

/* A selector that has outlived its call must not turn the table into a pass. */
static void note_selection(struct call_table *table, struct text_list selection)
{
    text_list_add(&table->notes, "The table has only the rows that --rows selects.", table->mem);
    for (size_t i = 0; i < selection.count; i++) {
        if (!selects_any(table, (struct text_list){.items = &selection.items[i], .count = 1})) {
            text_list_add(
                &table->gaps,
                text_printf(table->mem,
                            "No row has all of the words `%s` of --rows. Take them from the stage "
                            "and the call of a row, as the table shows them without that option.",
                            selection.items[i]),
                table->mem);
        }
    }
}

void cases_choose(struct call_table *table, const struct each_call_options *options)
{
    rows_choose(table, options);
    const char **words = mem_zalloc(table->mem, table->rows.count + 1, sizeof(words[0]));
    const char **names = mem_zalloc(table->mem, table->rows.count + 1, sizeof(names[0]));
    for (size_t i = 0; i < table->rows.count; i++) {
        words[i] = words_of(table, &table->rows.items[i]);
    }
    for (size_t i = 0; i < table->rows.count; i++) {
        struct call_row *row = &table->rows.items[i];
        names[i] = row->is_left_out ? "" : name_of(table, words, names, i);
        row->cases = mem_zalloc(table->mem, CALL_COLUMNS, sizeof(row->cases[0]));
        for (enum call_column column = 0; column < CALL_COLUMNS && !row->is_left_out; column++) {
            if (column_applies(table, row, column)) {
                row->cases[column] = (struct call_case){
                    .name = text_printf(table->mem, "%s-%s", names[i], call_columns[column].name),
                    .row = row,
                    .column = column,
                    .script = call_columns[column].script,
                    .delay_ns = column_delay_ns(table, row, column),
                    .result = RESULT_NOT_RUN};
            }
        }
    }
    struct call_case *final = &table->plain[PLAIN_FINAL_OUTAGE];
    if (final->name != NULL && !case_is_selected(table, final, options->rows)) {
        final->name = NULL;
    }
    if (table->listed.count > 0) {
        further_cases_choose(table, options->rows);
    }
    if (options->rows.count > 0 && table->listed.count > 0) {
        note_selection(table, options->rows);
    }
    note_idle_watches(table);
}

struct call_case *case_at(const struct call_table *table, size_t index)
{
    if (index < PLAIN_CASES) {
        return &table->plain[index];
    }
    index -= PLAIN_CASES;
    if (index < table->further.count) {
        return &table->further.items[index];
    }
    index -= table->further.count;
    return index < table->rows.count * CALL_COLUMNS
               ? &table->rows.items[index / CALL_COLUMNS].cases[index % CALL_COLUMNS]
               : NULL;
}
