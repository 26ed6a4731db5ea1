/* Says which calls of an application have given a figure a value that is too high. */
#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define LINES_SHOWN 4
#define LINES_MAX   64

/* Requests or losses of one instance that differ only in their time. */
struct line {
    const char *instance;
    const struct app_request *request;
    const char *result;
    size_t count;
};

struct lines {
    struct line items[LINES_MAX];
    size_t count;
};

static void count(struct lines *lines, const char *instance, const struct app_request *request,
                  const char *result)
{
    ARRAY_EACH (seen, *lines) {
        if (seen->instance == instance && seen->request->method == request->method &&
            strcmp(seen->request->member, request->member) == 0 &&
            strcmp(seen->result, result) == 0) {
            lines->items[seen - lines->items].count++;
            return;
        }
    }
    if (lines->count < LINES_MAX) {
        lines->items[lines->count++] = (struct line){instance, request, result, 1};
    }
}

static bool counts_for(enum figure_kind kind, const struct app_request *r,
                       const struct failure_origin *o)
{
    bool is_within = app_request_is_call(r) && r->sent_ns >= o->from_ns && r->sent_ns <= o->to_ns;
    bool was_slow = MIN(r->end_ns, o->to_ns) - MAX(r->sent_ns, o->from_ns) > SEC_NS;
    switch (kind) {
    case FIGURE_CALLS_FAILED: return is_within && r->result == APP_FAILED;
    case FIGURE_CALLS_REJECTED: return is_within && r->result == APP_REJECTED;
    case FIGURE_UNSERVED:
        if (app_request_got_service(r) || r->result == APP_PENDING) {
            return !app_request_waits(r) && (was_slow || (r->sent_ns <= o->from_ns + MS_NS &&
                                                          r->end_ns >= o->to_ns - MS_NS));
        }
        return r->sent_ns <= o->to_ns && r->end_ns >= o->from_ns;
    default: return false;
    }
}

static void gather(const struct instance_view *view, enum figure_kind kind,
                   const struct failure_origin *o, struct lines *lines)
{
    ARRAY_EACH (r, view->requests.list) {
        if (counts_for(kind, r, o)) {
            const char *waited = r->result == APP_PENDING ? "no response, and the call stayed open"
                                                          : "a late response";
            count(lines, view->name, r, r->error != NULL ? r->error : waited);
        }
    }
    ARRAY_EACH (loss, view->requests.losses) {
        bool is_meant = loss->kind == APP_LEASE_LOST
                            ? kind == FIGURE_LOST_LEASES
                            : loss->kind == APP_WATCH_CANCELED && kind == FIGURE_CANCELED_WATCHES;
        if (is_meant && loss->time_ns >= o->from_ns && loss->time_ns <= o->to_ns) {
            count(lines, view->name, &view->requests.list.items[loss->request], loss->why);
        }
    }
}

static uint64_t member_named(const struct journal *journal, const char *name)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        if (strcmp(journal->members[i].spec->name, name) == 0) {
            return bit(i);
        }
    }
    return 0;
}

/* Appends the line with the highest count, and removes it. */
static void write_most_frequent(struct lines *lines, struct buf *out)
{
    struct line *most = lines->items;
    for (size_t i = 1; i < lines->count; i++) {
        most = lines->items[i].count > most->count ? &lines->items[i] : most;
    }
    buf_printf(out, "%s%s: %s to %s", out->len > 0 ? "; " : "", most->instance,
               app_request_name(most->request), most->request->member);
    if (most->count > 1) {
        buf_printf(out, ", %zu times", most->count);
    }
    buf_printf(out, ": %s", most->result);
    most->count = 0;
}

void figures_explain_calls(const struct journal *journal, const struct figure *figure,
                           struct failure_origin *origin, struct buf *out)
{
    const struct measuring m = {
        .journal = journal, .from_ns = origin->from_ns, .to_ns = origin->to_ns};
    struct lines lines = {.count = 0};
    if (figure_types[figure->kind].scopes != OF_CALLS) {
        return;
    }
    if (figure->kind == FIGURE_WATCH_LAG || figure->kind == FIGURE_OPEN_CONNECTIONS) {
        *origin = (figure->kind == FIGURE_WATCH_LAG ? explain_watch_lag
                                                    : explain_app_connections)(&m, figure, out);
        return;
    }
    for (uint64_t rest = app_instances_behind(&m, figure); rest != 0; rest &= rest - 1) {
        size_t before = lines.count;
        gather(&journal->instances[__builtin_ctzll(rest)], figure->kind, origin, &lines);
        origin->instances |= lines.count > before ? rest & -rest : 0;
    }
    ARRAY_EACH (line, lines) {
        origin->members |= member_named(journal, line->request->member);
    }
    for (size_t i = 0; i < MIN(lines.count, LINES_SHOWN); i++) {
        write_most_frequent(&lines, out);
    }
    if (lines.count > LINES_SHOWN) {
        buf_add_str(out, "; and others");
    }
    canary_explain(&m, figure, origin, out);
}
