/* The table as one JSON object. */
#include "base/text.h"
#include "impl.h"

/* Writes null for NULL. */
static void add_text(struct json *j, const char *key, const char *text)
{
    json_key(j, key);
    if (text != NULL) {
        json_cstr(j, text);
    } else {
        json_null(j);
    }
}

static void add_texts(struct json *j, const char *key, struct text_list texts)
{
    json_key_array(j, key);
    ARRAY_EACH (text, texts) {
        json_cstr(j, *text);
    }
    json_array_end(j);
}

static void add_case(const struct call_table *table, const struct call_case *c, struct json *j)
{
    if (c->name == NULL) {
        return;
    }
    json_object(j);
    json_key_cstr(j, "case", c->name);
    add_text(j, "fault", c->row != NULL ? call_columns[c->column].name : NULL);
    json_key_i64(j, "delay_ns", c->delay_ns);
    json_key_cstr(j, "result", case_result_names[c->result]);
    json_key_u64(j, "runs", c->runs);
    add_text(j, "verdict", c->runs > 0 ? verdict_name(c->verdict) : NULL);
    add_text(j, "identifier", c->failure);
    add_text(j, "reason", c->gap != NULL ? c->gap : c->reason);
    json_key_u64(j, "restarts", c->restarts);
    if (c->script == SCRIPT_BREAK_TWICE) {
        json_key_bool(j, "broke_once", c->broke_once);
    }
    if (c->script == SCRIPT_MEMBER_LAGS) {
        json_key_i64(j, "app_watch_lag_ns", c->stale_ns);
    }
    add_text(j, "trace_hash",
             c->runs > 0 ? text_printf(table->mem, "%016llx", (unsigned long long)c->trace_hash)
                         : NULL);
    json_key_cstr(j, "replay", case_command(table, c, "run"));
    json_object_end(j);
}

static void add_row(const struct call_table *table, const struct call_row *row, struct json *j)
{
    json_object(j);
    json_key_cstr(j, "stage", call_stage_names[row->stage]);
    json_key_cstr(j, "from", row->sender);
    json_key_cstr(j, "method", call_method_name(row->method));
    add_text(j, "operation", row->operation);
    add_text(j, "key", row->key != NULL ? key_text(row->key, table->mem) : NULL);
    add_texts(j, "similar", row->similar);
    json_key_bool(j, "left_out", row->is_left_out);
    json_key_array(j, "cases");
    for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
        add_case(table, &row->cases[column], j);
    }
    json_array_end(j);
    json_object_end(j);
}

void call_table_json(const struct call_table *table, struct json *j)
{
    json_object(j);
    json_key_cstr(j, "scenario", table->s->name);
    json_key_cstr(j, "path", table->path);
    add_text(j, "page", table->page);
    add_texts(j, "not_tested", table->gaps);
    add_texts(j, "notes", table->notes);
    json_key_array(j, "other_cases");
    for (enum plain_case plain = 0; plain < PLAIN_CASES; plain++) {
        add_case(table, &table->plain[plain], j);
    }
    ARRAY_EACH (c, table->further) {
        add_case(table, c, j);
    }
    json_array_end(j);
    json_key_array(j, "calls");
    ARRAY_EACH (row, table->rows) {
        add_row(table, row, j);
    }
    json_array_end(j);
    json_object_end(j);
}
