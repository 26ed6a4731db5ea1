/* The instances of applications on a run's page: a lane for each, and their lines between the
 * faults. */
#include "base/each.h"
#include "base/macros.h"
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"

#define LANES_MAX 65
#define LINES_MAX 400 /* on the page; then only those that change a state are shown */
#define ROWS_MAX  4000

struct told {
    int64_t time_ns;
    const char *who;
    const char *state; /* "" if it stays */
    const char *text;
    bool fault;
};

struct telling {
    struct told *items;
    size_t count;
    size_t cap;
};

const struct lane *instance_lane(const struct report *r, struct slice name)
{
    for (size_t i = 0; i < r->instances.count; i++) {
        if (slice_eq_str(name, r->instances.items[i].name)) {
            return &r->instances.items[i];
        }
    }
    return NULL;
}

static enum lane_state state_named(const char *name)
{
    return strcmp(name, "starting") == 0 ? LANE_STARTING
           : strcmp(name, "ready") == 0  ? LANE_FOLLOWER
           : strcmp(name, "leader") == 0 ? LANE_LEADER
           : strcmp(name, "paused") == 0 ? LANE_PAUSED
                                         : LANE_DOWN;
}

/* Returns true if the state is a new one for the instance. */
static bool add_span(struct report *r, const char *name, int64_t time_ns, enum lane_state state)
{
    const struct lane *known = instance_lane(r, slice_str(name));
    if (known == NULL && r->instances.count == LANES_MAX) {
        return false;
    }
    struct lane *lane = known != NULL ? &r->instances.items[known - r->instances.items]
                                      : ARRAY_PUSH(r->mem, r->instances);
    size_t count = lane->spans.count;
    lane->name = name;
    if (count > 0 && lane->spans.items[count - 1].state == state) {
        return false;
    }
    time_ns = time_ns < r->from_ns ? r->from_ns : time_ns > r->to_ns ? r->to_ns : time_ns;
    if (count > 0) {
        lane->spans.items[count - 1].to_ns = time_ns;
    }
    *ARRAY_PUSH(r->mem, lane->spans) = (struct lane_span){time_ns, r->to_ns, state, 0};
    return true;
}

static void add_faults(struct report *r, struct telling *all)
{
    ARRAY_EACH (b, r->boundaries) {
        *ARRAY_PUSH(r->mem, *all) = (struct told){b->at_ns, "", "", b->text, true};
    }
    for (size_t i = 0; i < r->faults.count && all->count < ROWS_MAX; i++) {
        const struct fault_row *f = &r->faults.items[i];
        struct buf text = {.mem = r->mem};
        if (f->from_ns == NEVER_NS || strcmp(f->kind, "settle") == 0) {
            continue;
        }
        if (f->title != NULL) {
            buf_printf(&text, "end of %s", f->title);
        } else {
            buf_printf(&text, "end of %s %s", f->kind, f->target);
        }
        *ARRAY_PUSH(r->mem, *all) =
            (struct told){f->from_ns, "fault", "", buf_cstr(&text) + strlen("end of "), true};
        if (f->to_ns != NEVER_NS && f->to_ns != f->from_ns) {
            *ARRAY_PUSH(r->mem, *all) = (struct told){f->to_ns, "fault", "", buf_cstr(&text), true};
        }
    }
}

static int by_time(const void *a, const void *b, void *ctx)
{
    const struct told *x = a;
    const struct told *y = b;
    (void)ctx;
    return (x->time_ns > y->time_ns) - (x->time_ns < y->time_ns);
}

static void write_row(const struct told *row, struct buf *out)
{
    buf_printf(out, "<tr%s><td class=\"n\">", row->fault ? " class=\"no\"" : "");
    text_seconds(out, row->time_ns);
    out->len -= 3; /* the microseconds */
    page_say(out, "</td><td class=\"w\">", row->who);
    page_say(out, "</td><td class=\"w\">", row->state);
    page_say(out, "</td><td><code>", row->text);
    buf_add_str(out, "</code></td></tr>\n");
}

static void write_section(struct report *r, struct telling *all, size_t left_out)
{
    struct buf *out = &r->instance_lines;
    sort_stable(all->items, all->count, sizeof(all->items[0]), by_time, NULL, r->mem);
    buf_add_str(out, "<h2>Lines of the applications</h2>\n<div class=\"wide lines\" "
                     "tabindex=\"0\"><table>\n<tr><th "
                     "class=\"n\">at, s</th><th>who</th><th>becomes</th>"
                     "<th style=\"width:70%\">line</th></tr>\n");
    for (size_t i = 0; i < all->count; i++) {
        write_row(&all->items[i], out);
    }
    buf_add_str(out, "</table></div>\n");
    if (left_out > 0) {
        buf_printf(out,
                   "<p class=\"quiet\">%zu later lines are left out. <code>quorate replay --kinds "
                   "log</code> prints all.</p>\n",
                   left_out);
    }
}

static void read_bands(struct report_file *file, struct report *r)
{
    struct band *band = NULL;
    static const char sql[] =
        "SELECT service, source, max(from_ns, 0), min(to_ns, 1 << 60), state = 'served', "
        "reason FROM availability WHERE run = ? AND source NOT IN ('predicted', "
        "'observed') AND to_ns > max(from_ns, 0) ORDER BY rowid LIMIT 100000";
    for (sqlite3_stmt *query = rows_of(file, sql, r->number); rows_next(query);) {
        const char *name = rows_copy(query, 0, r->mem);
        const char *source = rows_copy(query, 1, r->mem);
        const char *words = rows_copy(query, 5, r->mem);
        if (band == NULL || strcmp(band->service, name) != 0 || strcmp(band->source, source) != 0) {
            band = ARRAY_PUSH(r->mem, r->instance_bands);
            *band = (struct band){.service = name, .source = source};
        }
        const struct band_span span = {
            sqlite3_column_int64(query, 2), MIN(sqlite3_column_int64(query, 3), r->to_ns),
            sqlite3_column_int(query, 4) != 0 ? "served" : "failed", *words != '\0' ? words : NULL};
        if (span.from_ns < span.to_ns) {
            *ARRAY_PUSH(r->mem, band->spans) = span;
        }
    }
}

void instances_read(struct report_file *file, struct report *r)
{
    struct telling all = {0};
    size_t left_out = 0;
    buf_init(&r->instance_lines, r->mem);
    add_faults(r, &all);
    size_t faults = all.count;
    static const char sql[] = "SELECT max(min(time_ns, 1 << 60), -(1 << 60)), name, state, line "
                              "FROM instance WHERE run = ? ORDER BY rowid LIMIT 1000000";
    for (sqlite3_stmt *query = rows_of(file, sql, r->number); rows_next(query);) {
        struct told row = {sqlite3_column_int64(query, 0), rows_copy(query, 1, r->mem),
                           rows_copy(query, 2, r->mem), rows_copy(query, 3, r->mem), false};
        bool changes = add_span(r, row.who, row.time_ns, state_named(row.state));
        row.state = changes ? row.state : "";
        if (all.count - faults < (changes ? ROWS_MAX : LINES_MAX)) {
            *ARRAY_PUSH(r->mem, all) = row;
        } else {
            left_out++;
        }
    }
    if (r->instances.count > 0) {
        write_section(r, &all, left_out);
        read_bands(file, r);
    }
}
