/* Writes the user's scenario without its random faults, and with a case for each cell.
 *
 * The scenario's expectations may assume that random faults have ended by some time. So the faults
 * of the table end by then too. If they need longer, the rest of the timeline moves. */
#include "base/assert.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "scenario/amendment.h"
#include "scenario/app_call.h"
#include "scenario/cases.h"

#define LISTING_NS  (60 * SEC_NS) /* for the calls of the steady state, and of the recovery */
#define CATCH_UP_NS (20 * SEC_NS) /* after the last fault */
#define BREAK_LABEL "table-break"
#define BREAK_FOR   "2500ms" /* TCP tries to connect again after 1 s and 3 s */
#define WRITTEN_KEY "quorate-each-call"
/* A watch may begin at the compacted revision, and an instance may be one revision ahead. */
#define WRITES       3
#define ROOT_COMMAND "user add root:"

struct writer {
    const struct call_table *table;
    struct scenario *s;
    struct mem *mem;
    const char *login; /* a flag for commands, or "" */
    struct buf steps;
    bool has_break;
    bool has_final_outage;
};

/* Time ------------------------------------------------------------------------------------------*/

/* Returns the time by which all faults have ended, and the applications have had time to catch up.
 */
static int64_t needed_ns(const struct call_table *table)
{
    const bool has_outage = table->plain[PLAIN_OUTAGE].name != NULL;
    int64_t end_ns = LISTING_NS + (has_outage ? table->outage_at_ns + table->outage_ns : 0);
    ARRAY_EACH (row, table->rows) {
        for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
            const int64_t hit_ns = column >= COLUMN_BREAK_WATCH ? row->watch.time_ns : row->time_ns;
            if (row->cases[column].name != NULL) {
                end_ns = MAX(end_ns, hit_ns + row->cases[column].delay_ns + CATCH_UP_NS);
            }
        }
    }
    return (end_ns + SEC_NS - 1) / SEC_NS * SEC_NS;
}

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

static const char *moved_point(struct slice text, int64_t from_ns, int64_t by_ns, struct mem *mem)
{
    int64_t time_ns = 0;
    text = text_trim(text);
    return duration_parse(text, &time_ns) == 0 && time_ns >= from_ns
               ? duration_text(time_ns + by_ns, mem)
               : text_copy_slice(mem, text);
}

/* Expectations are written as they stand in the file, so their text changes. */
static void move_interval(struct tree *during, int64_t from_ns, int64_t by_ns, struct mem *mem)
{
    const struct slice text = slice_str(during->text);
    const ptrdiff_t dots = text_find(text, "..");
    if (dots >= 0) {
        const char *from = moved_point(slice_of(text.ptr, (size_t)dots), from_ns, by_ns, mem);
        const char *to = moved_point(slice_from(text, (size_t)dots + 2), from_ns, by_ns, mem);
        during->text = text_printf(mem, "%s .. %s", from, to);
        during->len = strlen(during->text);
    }
}

static void move_time(struct point *point, int64_t from_ns, int64_t by_ns)
{
    if (point->kind == POINT_ABSOLUTE && point->offset_ns >= from_ns) {
        point->offset_ns += by_ns;
    }
}

/* Returns how long the steps take if each waits for as long as it may. */
static int64_t steps_time_ns(const struct scenario *s)
{
    int64_t latest_ns = 0;
    int64_t waits_ns = 0;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct trigger *trigger = &s->steps[i].trigger;
        const bool is_absolute = trigger->point.kind == POINT_ABSOLUTE;
        latest_ns = MAX(latest_ns, is_absolute ? trigger->point.offset_ns : 0);
        waits_ns += is_absolute ? 0 : trigger->point.offset_ns;
        waits_ns += trigger->within_ns + trigger->delay_ns + s->steps[i].duration.high;
    }
    return latest_ns + waits_ns;
}

/* Returns the time by which the faults of the table are over. */
static int64_t make_time(struct writer *w)
{
    struct scenario *s = w->s;
    if (!s->until_given) {
        s->until_ns = needed_ns(w->table) + steps_time_ns(s);
        s->until_given = true;
        return s->until_ns;
    }
    const int64_t calm_from_ns = s->until_ns - s->plan.calm_ns;
    int64_t over_ns = s->until_ns;
    for (size_t i = 0; i < s->interval_count; i++) {
        const struct point *from = &s->intervals[i].from;
        if (from->kind == POINT_ABSOLUTE && from->offset_ns >= calm_from_ns) {
            over_ns = MIN(over_ns, from->offset_ns);
        }
    }
    const int64_t by_ns = MAX(0, needed_ns(w->table) - over_ns);
    for (size_t i = 0; i < s->step_count; i++) {
        struct trigger *trigger = &s->steps[i].trigger;
        if (trigger->kind == TRIGGER_AT || trigger->dated) {
            move_time(&trigger->point, calm_from_ns, by_ns);
        }
    }
    for (size_t i = 0; i < s->reach_count; i++) {
        move_time(&s->reaches[i].after, calm_from_ns, by_ns);
        move_time(&s->reaches[i].before, calm_from_ns, by_ns);
    }
    for (size_t i = 0; i < s->expect_count && by_ns > 0; i++) {
        struct tree *during = value_of(s->expects[i], "during");
        if (during != NULL) {
            move_interval(during, calm_from_ns, by_ns, w->mem);
        }
    }
    s->until_ns += by_ns;
    return over_ns + by_ns;
}

/* Steps -----------------------------------------------------------------------------------------*/

static const char *find_login(const struct scenario *s, struct mem *mem)
{
    for (size_t i = 0; i < s->step_count; i++) {
        const struct action *a = &s->steps[i].action;
        struct slice rest = slice_str(a->kind == ACTION_CTL ? a->ctl.text : "");
        if (slice_starts_with(rest, ROOT_COMMAND)) {
            rest = slice_from(rest, strlen(ROOT_COMMAND));
            return text_printf(mem, " --user=root:%s", text_copy_slice(mem, text_word(&rest)));
        }
    }
    for (size_t i = 0; i < s->load_count; i++) {
        if (s->loads[i].user != NULL) {
            return text_printf(mem, " --user=%s", s->loads[i].user);
        }
    }
    return "";
}

static void add_command(struct writer *w, const char *condition, const char *trigger,
                        const char *command)
{
    buf_printf(&w->steps, "  - {if: %s, %sctl: ", condition, trigger);
    write_text(&w->steps, text_printf(w->mem, "%s%s", command, w->login));
    buf_add_str(&w->steps, "}\n");
}

/* Writes other keys, beginning with the step of this label. */
static void add_writes(struct writer *w, const char *condition, const char *label)
{
    for (size_t i = 0; i < WRITES; i++) {
        add_command(w, condition, i == 0 ? text_printf(w->mem, "after: %s, ", label) : "",
                    "put " WRITTEN_KEY " 1");
    }
}

/* With roles it cuts off only the leader, so that another instance has to take over. The compaction
 * follows the expiry of the leases, whose events it then covers. */
static void add_outage(struct writer *w)
{
    const struct call_table *table = w->table;
    struct text_list isolated = {0};
    struct text_list all = {0};
    for (size_t i = 0; i < w->s->app_count; i++) {
        const struct app_spec *app = &w->s->apps[i];
        if ((table->tested & app_instances(app)) == 0) {
            continue;
        }
        const bool hits_leader = app_has_roles(app) && !table->outage_hits_all;
        text_list_add(&isolated,
                      text_printf(w->mem, "%s%s", app->name, hits_leader ? ".leader" : ""), w->mem);
        text_list_add(&all, app->name, w->mem);
    }
    buf_printf(&w->steps,
               "  - {if: outage == true, at: %s, partition: {isolate: [%s]}, for: %s, "
               "as: " OUTAGE_LABEL "}\n",
               duration_text(table->outage_at_ns, w->mem), text_list_join(isolated, ", ", w->mem),
               duration_text(table->outage_ns, w->mem));
    add_writes(w, "outage == true",
               text_printf(w->mem, OUTAGE_LABEL " + %s",
                           duration_text(table->outage_ns - 2 * SEC_NS, w->mem)));
    buf_add_str(&w->steps, "  - {if: outage == true, compact: newest}\n");
    buf_printf(&w->steps,
               "  - {if: outage == true, after: " OUTAGE_LABEL ".end, link: \"%s <-> members\", "
               "reset: true, as: " HEALED_LABEL "}\n",
               text_list_join(all, ", ", w->mem));
}

struct hit {
    enum call_fault fault;
    const char *sender;
    const char *method;
    uint64_t nth;
    int64_t delay_ns;
};

static struct hit hit_of(const struct call_row *row, enum call_column column)
{
    const int64_t delay_ns = row->cases[column].delay_ns;
    struct hit hit = {CALL_DELAY_RESPONSE, row->sender, call_method_name(row->method),
                      row->nth_response, delay_ns};
    if (column < COLUMN_LOSE_RESPONSE) {
        hit.fault = delay_ns > 0 ? CALL_DELAY_REQUEST : CALL_LOSE_REQUEST;
        hit.nth = row->nth_request;
    } else if (column == COLUMN_LOSE_RESPONSE) {
        hit.fault = CALL_LOSE_RESPONSE;
    } else if (column >= COLUMN_BREAK_WATCH && row->watch.nth_event > 0) {
        hit = (struct hit){CALL_LOSE_RESPONSE, row->watch.sender, APP_CALL_WATCH_EVENT,
                           row->watch.nth_event, 0};
    } else if (column >= COLUMN_BREAK_WATCH) {
        hit.delay_ns = MS_NS; /* the step only has to find the creation of the watch */
    }
    return hit;
}

/* `within` lets the later steps run, so that a call that does not come is only undecided. */
static void add_hit(struct writer *w, const struct call_row *row, enum call_column column,
                    int64_t over_ns)
{
    static const char *const triggers[STAGES] = {[STAGE_START] = "at: 0s",
                                                 [STAGE_STEADY] = "at: 0s",
                                                 [STAGE_TAKEOVER] = "after: " OUTAGE_LABEL,
                                                 [STAGE_RECOVERY] = "after: " HEALED_LABEL};
    const struct call_table *table = w->table;
    const struct hit hit = hit_of(row, column);
    const int64_t armed_ns = (row->stage >= STAGE_TAKEOVER ? table->outage_at_ns : 0) +
                             (row->stage == STAGE_RECOVERY ? table->outage_ns : 0);
    buf_printf(&w->steps, "  - {if: case == %s, %s,\n     %s: {from: %s, method: %s",
               row->cases[column].name, triggers[row->stage], call_fault_keys[hit.fault],
               hit.sender, hit.method);
    if (row->operation != NULL) {
        buf_printf(&w->steps, ", operation: %s", row->operation);
    }
    if (row->key != NULL) {
        buf_add_str(&w->steps, ", key: ");
        write_text(&w->steps, row->key);
    }
    if (hit.nth > 1) {
        buf_printf(&w->steps, ", nth: %llu", (unsigned long long)hit.nth);
    }
    buf_printf(&w->steps, ", within: %s}",
               duration_text(over_ns - armed_ns - hit.delay_ns / SEC_NS * SEC_NS - CATCH_UP_NS / 2,
                             w->mem));
    if (hit.delay_ns > 0) {
        buf_printf(&w->steps, ", for: %s", duration_text(hit.delay_ns, w->mem));
    }
    buf_add_str(&w->steps, ", as: " FAULT_LABEL "}\n");
}

static void add_break(struct writer *w, const struct call_row *row)
{
    const struct watch_break *watch = &row->watch;
    const char *both =
        text_printf(w->mem, "case == %s or case == %s", row->cases[COLUMN_BREAK_WATCH].name,
                    row->cases[COLUMN_COMPACT_WATCH].name);
    if (watch->nth_event == 0) {
        buf_printf(&w->steps,
                   "  - {if: %s,\n     after: " FAULT_LABEL ".end + %s, link: %s <-> members, "
                   "reset: true}\n",
                   both, duration_text(watch->wait_ns, w->mem), row->app->name);
    }
    buf_printf(&w->steps,
               "  - {if: %s,\n     partition: {isolate: %s}, for: " BREAK_FOR ", as: " BREAK_LABEL
               "}\n",
               both, row->app->name);
    if (watch->rewritten_key != NULL) {
        add_command(
            w, both, "",
            text_printf(w->mem, "put %s --ignore-value --ignore-lease", watch->rewritten_key));
    }
}

static void add_steps(struct writer *w, int64_t over_ns)
{
    if (w->table->plain[PLAIN_OUTAGE].name != NULL) {
        add_outage(w);
    }
    ARRAY_EACH (row, w->table->rows) {
        for (enum call_column column = 0; column < CALL_COLUMNS; column++) {
            if (row->cases[column].name != NULL) {
                add_hit(w, row, column, over_ns);
            }
        }
        if (row->cases[COLUMN_BREAK_WATCH].name != NULL) {
            add_break(w, row);
            w->has_break = true;
        }
    }
    if (w->has_break) {
        add_writes(w, "watch != kept", BREAK_LABEL " + 100ms");
        buf_add_str(&w->steps, "  - {if: watch == compacted, compact: newest}\n");
    }
}

/* The file --------------------------------------------------------------------------------------*/

static const char *truth(bool value)
{
    return value ? "true" : "false";
}

static const char *watch_word(enum call_column column)
{
    switch (column) {
    case COLUMN_BREAK_WATCH: return "broken";
    case COLUMN_COMPACT_WATCH: return "compacted";
    default: return "kept";
    }
}

static void add_column(const char *name, const char *value, bool is_used, struct buf *out)
{
    if (is_used) {
        buf_printf(out, "%s%s: %s", slice_ends_with(buf_slice(out), "{") ? "" : ", ", name, value);
    }
}

/* A watch is broken after the start, even if it was created during it. A file may have only the
 * columns that it uses. */
static void add_cases(const struct writer *w, struct buf *out)
{
    const struct call_table *table = w->table;
    const struct call_case *c;
    buf_add_str(out, "vary:\n  case:\n");
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        const size_t cell = i - PLAIN_CASES;
        const struct call_row *row =
            i >= PLAIN_CASES ? &table->rows.items[cell / CALL_COLUMNS] : NULL;
        const enum call_column column = row != NULL ? cell % CALL_COLUMNS : CALL_COLUMNS;
        const bool has_outage = row != NULL ? row->stage >= STAGE_TAKEOVER : i == PLAIN_OUTAGE;
        const bool is_in_start =
            row != NULL && row->stage == STAGE_START && column < COLUMN_BREAK_WATCH;
        if (c->name != NULL) {
            buf_printf(out, "    %s: {", c->name);
            add_column("outage", truth(has_outage), table->plain[PLAIN_OUTAGE].name != NULL, out);
            add_column("watch", watch_word(column), w->has_break, out);
            add_column("restart", truth(is_in_start), w->s->app_count > 0, out);
            add_column("final-outage", truth(i == PLAIN_FINAL_OUTAGE), w->has_final_outage, out);
            buf_add_str(out, "}\n");
        }
    }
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
            w->has_final_outage = true;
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

void scenario_file_write(const struct call_table *table, struct buf *out)
{
    struct writer w = {.table = table, .s = parse_again(table->s, out->mem)};
    w.mem = w.steps.mem = mem_pool_mem(w.s->pool);
    w.login = find_login(w.s, w.mem);
    w.s->name = table->name;
    w.s->about = "A fault at each call, written by `quorate campaign --each-call`.";
    w.s->from.given = false;
    w.s->checkpoint.seeds = 0;
    amend_applications(&w);
    add_steps(&w, make_time(&w));
    scenario_write_extended(w.s, buf_slice(&w.steps), table->plain[PLAIN_NO_FAULTS].name, out);
    add_cases(&w, out);
    scenario_free(w.s);
}
