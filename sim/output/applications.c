/* What the output and the results file say about the user's own programs. */
#include "base/each.h"
#include "base/json.h"
#include "base/macros.h"
#include "base/text.h"
#include "figures/app_calls.h"
#include "impl.h"
#include "journal/canary.h"
#include "journal/held_spans.h"

#define GOALS_SHOWN 5
#define CALL_SLOTS  400 /* into which a results file divides the timeline */

static const char *const states[] = {"down", "starting", "ready", "leader", "paused"};

static void print_goals(const struct journal *journal, bool story, struct buf *out)
{
    size_t reached = 0;
    for (size_t i = 0; i < journal->goals.count; i++) {
        reached += journal->goals.items[i].reached;
    }
    struct buf text = {.mem = journal->mem};
    buf_printf(&text, "%zu of %zu seen in this run; a campaign has to see each", reached,
               journal->goals.count);
    for (size_t i = 0, shown = 0; i < journal->goals.count; i++) {
        if (!journal->goals.items[i].reached && (story || shown++ < GOALS_SHOWN)) {
            buf_printf(&text, "\nnot seen: %s", journal->goals.items[i].name);
        }
    }
    print_titled("sometimes", buf_cstr(&text), out);
    buf_fini(&text);
}

/* `figures` has those of the group's calls. */
static void describe_calls(const struct figures *figures, size_t group, struct buf *text)
{
    static const struct {
        enum figure_kind kind;
        bool is_shown_if_zero;
        const char *before;
        const char *after;
    } parts[] = {{FIGURE_CALLS_SERVED, true, "", " served"},
                 {FIGURE_CALLS_FAILED, true, ", ", " failed"},
                 {FIGURE_CALLS_REJECTED, false, ", ", " rejected"},
                 {FIGURE_CALLS_IN_FAULTS, true, "; ", " overlapped a fault"},
                 {FIGURE_LOST_LEASES, false, "; leases lost: ", ""},
                 {FIGURE_CANCELED_WATCHES, false, "; watches canceled: ", ""},
                 {FIGURE_UNSERVED, false, "; longest wait while the cluster could serve: ", ""}};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        const struct figure *f = figures_find(figures, parts[i].kind, group);
        if (f == NULL) {
            continue;
        }
        const bool is_in_flight = f->bounds.unseen == UNSEEN_IN_FLIGHT;
        const bool is_range = f->bounds.upper > f->value && f->bounds.upper != FIGURE_UNBOUNDED;
        if (f->value > 0 || (is_range && !is_in_flight) || parts[i].is_shown_if_zero) {
            buf_add_str(text, parts[i].before);
            figure_write_summary(f, text);
            buf_add_str(text, parts[i].after);
        }
        if (f->kind == FIGURE_CALLS_SERVED && is_in_flight) {
            buf_printf(text, " (%lld more in flight)", (long long)(f->bounds.upper - f->value));
        }
    }
}

/* Appends the figure as each instance has it. */
static void describe_instances(const struct figures *figures, const struct figure *of_app,
                               struct buf *text)
{
    size_t count = 0;
    ARRAY_EACH (f, figures->of_instances) {
        if (f->figure.group != of_app->group || f->figure.kind != of_app->kind) {
            continue;
        }
        buf_printf(text, "%s%s ", text_comma(count++), f->name);
        if (f->figure.bounds.unseen == UNSEEN_CHANGE) {
            figure_write(f->figure.kind, f->figure.value, text);
        } else {
            figure_write_summary(&f->figure, text);
        }
    }
}

static void print_calls(const struct journal *journal, struct buf *out)
{
    struct figures figures = figures_of_run(journal);
    struct buf text = {.mem = journal->mem};
    ARRAY_EACH (f, figures.list) {
        buf_clear(&text);
        if (f->kind == FIGURE_CALLS_SERVED) {
            buf_printf(&text, "%s: ", scenario_group_name(journal->s, f->group));
            describe_calls(&figures, f->group, &text);
            print_titled("calls", buf_cstr(&text), out);
        } else if (f->kind == FIGURE_OPEN_CONNECTIONS) {
            buf_add_str(&text, "most open connections to members: ");
            describe_instances(&figures, f, &text);
            print_titled("sockets", buf_cstr(&text), out);
        } else if (f->kind == FIGURE_WATCH_LAG) {
            describe_instances(&figures, f, &text);
            print_titled("watch lag", buf_cstr(&text), out);
        }
    }
    buf_fini(&text);
    figures_fini(&figures);
}

void print_applications(const struct journal *journal, bool story, struct buf *out)
{
    uint64_t hidden = 0;
    bool dropped = false;
    for (size_t i = 0; i < journal->instance_count; i++) {
        const struct instance_view *v = &journal->instances[i];
        hidden += i < journal->s->instance_count ? v->lines - v->lines_shown : 0;
        dropped = dropped || v->lines > INSTANCE_LINES_KEPT;
    }
    if (journal->instance_count > 0) {
        print_canaries(journal, out);
        print_calls(journal, out);
    }
    if (journal->app_history != NULL) {
        print_titled("history", journal->app_history, out);
    }
    if (journal->goals.count > 0) {
        print_goals(journal, story, out);
    }
    if (dropped) {
        buf_printf(out, "%-*sall lines were checked; --verbose has the first %d of each instance\n",
                   TITLE_COLUMNS, "apps", INSTANCE_LINES_KEPT);
    } else if (hidden > 0 && !story) {
        buf_printf(out, "%-*s", TITLE_COLUMNS, "apps");
        print_count(out, hidden);
        buf_printf(out, " more line%s of the instances: --verbose shows them\n",
                   text_plural(hidden));
    }
}

const struct instance_view *command_with_output(const struct journal *journal)
{
    size_t index = journal->s->instance_count;
    return index < journal->instance_count && journal->instances[index].output != NULL
               ? &journal->instances[index]
               : NULL;
}

void print_command_output(const struct journal *journal, struct buf *out)
{
    const struct instance_view *command = command_with_output(journal);
    if (command != NULL) {
        buf_printf(out, "---- output of %s ----\n", journal->options.apps.beside[0]);
        buf_add_str(out, command->output);
        buf_add_str(out, "---- end of its output ----\n");
    }
}

void print_instance_state(const struct journal *journal, const struct instance_view *v,
                          struct buf *out)
{
    buf_printf(out, "%s at ", v->name);
    format_time(journal, journal_now(journal), out);
    buf_printf(out,
               "s, after event %llu\n  process    %s, starts %llu\n  role       %s%s\n  disk       "
               "%s\n  links      ",
               (unsigned long long)journal->engine->event, v->process,
               (unsigned long long)v->starts, states[v->state],
               journal_now(journal) > journal->end_ns ? ", at the end of the timeline" : "",
               v->disk);
    text_wrap(out, v->links, 13, PRINT_WIDTH - 13);
    buf_printf(out, "  last lines, of %llu\n    ", (unsigned long long)v->lines);
    text_wrap(out, *v->tail != '\0' ? v->tail : "none", 4, PRINT_WIDTH - 4);
    if (journal->platform.stacks != NULL) {
        buf_printf(out, "  what it prints on SIGQUIT\n%s", journal->platform.stacks);
    }
}

void json_goals(const struct journal *journal, struct json *j)
{
    if (journal->goals.count == 0) {
        return;
    }
    json_key_array(j, "sometimes");
    for (size_t i = 0; i < journal->goals.count; i++) {
        json_object(j);
        json_key_cstr(j, "name", journal->goals.items[i].name);
        json_key_bool(j, "seen", journal->goals.items[i].reached);
        json_object_end(j);
    }
    json_array_end(j);
}

/* Stores each series of slots that are equal in the marks of `mask`, unless they have none. */
static void save_marks(const struct journal *journal, size_t instance, const char *source,
                       unsigned mask, struct resultdb *store, int64_t number)
{
    int64_t length_ns = journal->end_ns - journal->zero_ns;
    int64_t slot_ns = length_ns / CALL_SLOTS + 1;
    uint8_t marks[CALL_SLOTS];
    if (length_ns <= 0 || !app_marks_of(journal, instance, slot_ns, marks, CALL_SLOTS)) {
        return;
    }
    for (int64_t from = 0, to = 0; from < CALL_SLOTS; from = to) {
        unsigned set = marks[from] & mask;
        while (to < CALL_SLOTS && (marks[to] & mask) == set) {
            to++;
        }
        if (set != 0) {
            RESULTDB_ROW(store, RESULTDB_AVAILABILITY, resultdb_int(number),
                         resultdb_text(journal->instances[instance].name), resultdb_text(source),
                         resultdb_int(from * slot_ns), resultdb_int(MIN(to * slot_ns, length_ns)),
                         resultdb_text(set == MARK_SERVED ? "served" : "failed"),
                         resultdb_text(set == (MARK_SERVED | MARK_UNSERVED) ? "some failed" : ""));
        }
    }
}

static void save_canary(const struct journal *journal, size_t instance, struct resultdb *store,
                        int64_t number)
{
    const struct canary_spans spans = canary_spans_of(journal, instance);
    ARRAY_EACH (span, spans) {
        RESULTDB_ROW(store, RESULTDB_AVAILABILITY, resultdb_int(number),
                     resultdb_text(journal->instances[instance].name), resultdb_text("canary"),
                     resultdb_int(journal_time(journal, span->from_ns)),
                     resultdb_int(journal_time(journal, span->to_ns)),
                     resultdb_text(span->failure == NULL ? "served" : "failed"),
                     resultdb_text(span->failure != NULL ? span->failure : ""));
    }
    mem_free(journal->mem, spans.items);
}

static void save_holdings(const struct journal *journal, size_t instance, struct resultdb *store,
                          int64_t number)
{
    static const char *const words[] = {
        [HELD_YES] = "held", [HELD_SKIPPED] = "skipped", [HELD_LOST] = "lost"};
    const struct held_lines lines = held_lines_of(journal, instance);
    ARRAY_EACH (line, lines) {
        ARRAY_EACH (span, line->spans) {
            RESULTDB_ROW(store, RESULTDB_AVAILABILITY, resultdb_int(number),
                         resultdb_text(journal->instances[instance].name),
                         resultdb_text(line->name),
                         resultdb_int(journal_time(journal, span->from_ns)),
                         resultdb_int(journal_time(journal, span->to_ns)),
                         resultdb_text(span->state == HELD_YES ? "served" : "failed"),
                         resultdb_text(words[span->state]));
        }
    }
}

/* A report shows the lines of an instance in the order in which they are stored. */
void save_instances(const struct journal *journal, struct resultdb *store, int64_t number)
{
    for (size_t i = 0; i < journal->instance_count; i++) {
        save_canary(journal, i, store, number);
        save_holdings(journal, i, store, number);
        save_marks(journal, i, "calls", MARK_SERVED | MARK_UNSERVED, store, number);
        save_marks(journal, i, "lost leases", MARK_LOST_LEASE, store, number);
        save_marks(journal, i, "canceled watches", MARK_CANCELED_WATCH, store, number);
    }
    for (size_t i = 0; i < journal->instance_events.count; i++) {
        const struct instance_event *e = &journal->instance_events.items[i];
        RESULTDB_ROW(store, RESULTDB_INSTANCE, resultdb_int(number),
                     resultdb_int(journal_time(journal, e->time_ns)),
                     resultdb_text(journal->instances[e->instance].name),
                     resultdb_text(states[e->state]),
                     e->line != NULL ? resultdb_text(e->line) : resultdb_null());
    }
}
