/* Writes the user's scenario without its random faults, and with a case for each cell. */
#include "base/assert.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "scenario/amendment.h"
#include "scenario/cases.h"

struct writer {
    const struct call_table *table;
    struct scenario *s;
    struct mem *mem;
    struct late_times late;
    const char *body;  /* the file before its cases */
    struct buf values; /* of the case that is being written */
    bool has_short_case;
};

/* The variables of a case -----------------------------------------------------------------------*/

static const char *truth(bool value)
{
    return value ? "true" : "false";
}

/* A file may have only the variables that it uses. */
static void add_value(struct writer *w, const char *name, const char *value)
{
    const char *const uses[] = {"${%s}", " %s == ", " %s != "};
    bool is_used = false;
    for (size_t i = 0; i < COUNT(uses) && !is_used; i++) {
        is_used = strstr(w->body, scenario_replace(w->mem, uses[i], "%s", name)) != NULL;
    }
    if (is_used) {
        buf_printf(&w->values, "%s%s: %s", text_comma(w->values.len), name, value);
    }
}

/* Returns "none" for NULL. */
static const char *quoted(const struct writer *w, const char *text)
{
    struct buf out = {.mem = w->mem};
    write_text(&out, text != NULL ? text : "none");
    return buf_cstr(&out);
}

static const char *call_of(const struct writer *w, const struct call_case *c)
{
    const struct call_row *row = c->row;
    const bool is_response = call_fault_hits_response(case_fault(c));
    uint64_t nth = is_response ? row->nth_response : row->nth_request;
    struct buf text = {.mem = w->mem};
    if (call_columns[c->column].group == GROUP_WATCHES && !case_breaks_idle_watch(c)) {
        nth = row->watch.nth_event;
        buf_printf(&text, "{from: %s, method: " APP_CALL_WATCH_EVENT, row->watch.sender);
    } else {
        buf_printf(&text, "{from: %s, method: %s", row->sender, call_method_name(row->method));
    }
    if (row->operation != NULL) {
        buf_printf(&text, ", operation: %s", row->operation);
    }
    if (row->key != NULL) {
        buf_printf(&text, ", key: %s", quoted(w, key_text(row->key, w->mem)));
    }
    if (is_response && row->method == METHOD_TXN && row->has_succeeded) {
        buf_add_str(&text, ", succeeded: true");
    }
    if (nth > 1) {
        buf_printf(&text, ", nth: %llu", (unsigned long long)nth);
    }
    buf_printf(&text, ", within: %s}",
               duration_text(case_within_ns(w->table, &w->late, c), w->mem));
    return buf_cstr(&text);
}

static void add_call_values(struct writer *w, const struct call_case *c)
{
    static const char *const triggers[STAGES] = {[STAGE_START] = "0s",
                                                 [STAGE_STEADY] = "0s",
                                                 [STAGE_TAKEOVER] = OUTAGE_LABEL,
                                                 [STAGE_RECOVERY] = HEALED_LABEL};
    const struct call_row *row = c->row;
    const bool is_idle = row != NULL && case_breaks_idle_watch(c);
    const char *key = is_idle ? row->watch.rewritten_key : NULL;
    add_value(w, "fault", row != NULL ? call_fault_keys[case_fault(c)] : "none");
    add_value(w, "call", row != NULL ? call_of(w, c) : "none");
    add_value(w, "armed", row != NULL ? triggers[row->stage] : "none");
    add_value(w, "delay", duration_text(c->delay_ns, w->mem));
    add_value(w, "then", script_name(c->script));
    add_value(w, "app", row != NULL ? row->app->name : "none");
    add_value(w, "down", duration_text(case_downtime_ns(w->table, c), w->mem));
    add_value(w, "wait", is_idle ? duration_text(row->watch.wait_ns, w->mem) : "none");
    add_value(w, "rewrites", truth(key != NULL));
    add_value(w, "key", quoted(w, key));
}

/* A watch is broken after the start, even if it was created during it. */
static void add_case(struct writer *w, const struct call_case *c, struct buf *out)
{
    const struct call_row *row = c->row;
    const int64_t shift_ns = case_shift_ns(w->table, &w->late, c);
    w->has_short_case |= shift_ns < 0;
    buf_clear(&w->values);
    add_call_values(w, c);
    add_value(w, "who", quoted(w, c->who));
    add_value(w, "others", quoted(w, c->others));
    add_value(
        w, "outage",
        truth(row != NULL ? row->stage >= STAGE_TAKEOVER : c == &w->table->plain[PLAIN_OUTAGE]));
    add_value(w, "restart",
              truth(row != NULL && row->stage == STAGE_START &&
                    call_columns[c->column].group != GROUP_WATCHES));
    add_value(w, "final-outage", truth(c == &w->table->plain[PLAIN_FINAL_OUTAGE]));
    for (size_t i = 0; i < w->late.times.count; i++) {
        add_value(w, text_printf(w->mem, "time-%zu", i + 1),
                  duration_text(w->late.times.items[i] + shift_ns, w->mem));
    }
    add_value(w, "until", duration_text(w->late.until_ns + shift_ns, w->mem));
    buf_printf(out, "    %s:\n      {%s}\n", c->name, buf_cstr(&w->values));
}

/* A campaign runs the cases in this order, so a limit on its time leaves out the reads. */
static void add_cases(struct writer *w, struct buf *out)
{
    const struct call_case *c;
    buf_add_str(out, "vary:\n  case:\n");
    for (enum row_priority priority = 0; priority < ROW_PRIORITIES; priority++) {
        for (size_t i = 0; (c = case_at(w->table, i)) != NULL; i++) {
            if (c->name != NULL && (c->row != NULL ? c->row->priority : 0) == priority) {
                add_case(w, c, out);
            }
        }
    }
}

/* The user's scenario ---------------------------------------------------------------------------*/

static void set_key(struct tree *map, const char *key, const char *value, struct mem *mem)
{
    struct tree *name = tree_text(mem, map->at, key);
    struct tree *item = tree_text(mem, map->at, value);
    map->kind = TREE_MAP;
    amendment_take(map, &(struct tree){.keys = &name, .items = &item}, 0, mem);
}

/* Returns NULL if the map lacks the key. */
static struct tree *value_of(const struct tree *map, const char *key)
{
    for (size_t i = 0; i < map->count; i++) {
        if (strcmp(map->keys[i]->text, key) == 0) {
            return map->items[i];
        }
    }
    return NULL;
}

/* The final outage would be a second fault, so it is a case of its own. */
static void amend_applications(struct writer *w)
{
    const struct tree *apps = tree_get(w->s->root, "apps");
    for (size_t i = 0; i < w->s->app_count; i++) {
        struct tree *app = value_of(apps, w->s->apps[i].name);
        set_key(app, "restart-during-start", "${restart}", w->mem);
        if (w->table->campaign->apps.canaries.count > 0 && tree_get(app, "sparse-canary") == NULL) {
            set_key(app, "sparse-canary", "true", w->mem);
        }
        if (w->s->apps[i].has_final_outage) {
            set_key(app, "final-outage", "${final-outage}", w->mem);
        }
    }
}

/* Returns the scenario as its file has it, in a copy that may be changed. */
static struct scenario *parse_again(const struct scenario *s, struct mem *mem)
{
    struct scenario *cases = NULL;
    struct buf mistakes = {.mem = mem};
    size_t count = 0;
    const int err = scenario_parse(s->text, s->path, &cases, &mistakes, &count);
    ASSERT(err == 0);
    return scenario_take(cases, slice_str(s->name));
}

bool scenario_file_write(const struct call_table *table, struct buf *out)
{
    struct writer w = {.table = table, .s = parse_again(table->s, out->mem)};
    w.mem = w.values.mem = mem_pool_mem(w.s->pool);
    struct buf steps = {.mem = w.mem};
    struct buf body = {.mem = w.mem};
    w.s->name = table->name;
    w.s->about = "A fault at each call, written by `quorate campaign --each-call`.";
    w.s->from.given = false;
    w.s->checkpoint.seeds = 0;
    w.late = late_times_take(table, w.s, w.mem);
    amend_applications(&w);
    case_steps_write(table, w.s, &steps);
    scenario_write_extended(w.s, buf_slice(&steps), table->plain[PLAIN_NO_FAULTS].name, &body);
    buf_add_str(&body, "until: \"${until}\"\n");
    w.body = buf_cstr(&body);
    buf_add_str(out, w.body);
    add_cases(&w, out);
    scenario_free(w.s);
    return w.has_short_case;
}
