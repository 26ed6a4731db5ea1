/* The figures of the calls of applications, which journal/app_requests.h has decoded. */
#include "figures/app_calls.h"

#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define LASTING_FAILURES 3 /* fewer may each have met a failover of its own */

static bool has_known_calls(struct instances all)
{
    bool has_calls = false;
    ARRAY_EACH (view, all) {
        ARRAY_EACH (request, view->requests.list) {
            /* A program that gets pages, such as those of the v2 API, may only seem unserved. */
            has_calls = has_calls || request->method != APP_CONNECT || !view->requests.got_page;
        }
    }
    return has_calls;
}

struct instances all_instances_of(const struct journal *journal, size_t group)
{
    const struct app_spec *app = scenario_group_app(journal->s, group);
    size_t first = app != NULL ? app->first : journal->s->instance_count;
    size_t count = app != NULL ? app->count : journal->instance_count - first;
    if (first + count > journal->instance_count || count == 0) {
        return (struct instances){0};
    }
    return (struct instances){&journal->instances[first], count};
}

struct instances known_instances_of(const struct journal *journal, size_t group)
{
    const struct instances all = all_instances_of(journal, group);
    return has_known_calls(all) ? all : (struct instances){0};
}

static bool is_proxy(const struct app_spec *app)
{
    return app != NULL && (app->tool == APP_GRPC_PROXY || app->tool == APP_GATEWAY);
}

/* True if the instance has an application as an endpoint, or uses no member although the scenario
 * has a proxy of etcd. */
static bool may_use_proxy(const struct journal *journal, const struct instance_view *view)
{
    const struct scenario *s = journal->s;
    const size_t instance = (size_t)(view - journal->instances);
    for (size_t i = 0; i < s->app_count && view->reached_instance; i++) {
        if ((is_proxy(&s->apps[i]) && !view->connected) ||
            (instance < s->instance_count &&
             app_mentions(s, i, &s->instances[instance].endpoints) > 0)) {
            return true;
        }
    }
    return false;
}

const struct instance_view *app_unseen_instance(const struct journal *journal, size_t group,
                                                bool has_figure)
{
    const struct app_spec *app = scenario_group_app(journal->s, group);
    const struct instances all = all_instances_of(journal, group);
    ARRAY_EACH (view, all) {
        const struct app_requests *requests = &view->requests;
        /* The bounds of a figure allow for unread connections. */
        const bool is_unread = requests->has_unread_connection
                                   ? !has_figure
                                   : (requests->got_page || requests->was_refused_page) &&
                                         !has_known_calls((struct instances){view, 1});
        if (is_unread || (!is_proxy(app) && may_use_proxy(journal, view))) {
            return view;
        }
    }
    return NULL;
}

static bool has_met_fault(const struct journal *journal, const struct app_request *request)
{
    ARRAY_EACH (fault, journal->faults) {
        int64_t open_ns = fault->once ? fault->from_ns : INT64_MAX;
        if (fault->from_ns <= request->end_ns &&
            request->sent_ns <= (fault->to_ns != NEVER_NS ? fault->to_ns : open_ns) &&
            fault_harms(fault)) {
            return true;
        }
    }
    return false;
}

uint64_t app_instances_behind(const struct measuring *m, const struct figure *figure)
{
    const struct instances all = known_instances_of(m->journal, figure->group);
    struct intervals periods = serving_periods(m);
    uint64_t set = 0;
    ARRAY_EACH (view, all) {
        size_t index = (size_t)(view - m->journal->instances);
        bool is_behind = figure->kind != FIGURE_UNSERVED;
        for (size_t i = 0; i < periods.count && !is_behind; i++) {
            is_behind = app_unserved(&periods.items[i], &view->requests).lower >= figure->value;
        }
        set |= is_behind && index < SCENARIO_INSTANCES_MAX ? bit(index) : 0;
    }
    mem_free(m->journal->mem, periods.items);
    return set;
}

/* With `has_rest`, the upper bound includes the rest of a wait that outlasts the timeline. */
static struct bounds longest_unserved(const struct measuring *m, size_t group, bool has_rest)
{
    const struct instances all = known_instances_of(m->journal, group);
    struct intervals periods = serving_periods(m);
    struct bounds longest = {0};
    ARRAY_EACH (view, all) {
        ARRAY_EACH (period, periods) {
            const struct bounds one = app_unserved(period, &view->requests);
            longest.lower = MAX(longest.lower, one.lower);
            longest.upper = MAX(longest.upper, one.upper);
            longest.unseen |= one.unseen;
        }
    }
    for (size_t i = 0; i < all.count && has_rest && periods.count > 0; i++) {
        app_add_last_unserved(&periods.items[periods.count - 1], &all.items[i].requests, &longest);
    }
    mem_free(m->journal->mem, periods.items);
    canary_add_unserved(m, group, has_rest, &longest);
    return longest;
}

int64_t app_most_unserved_ns(const struct journal *journal, size_t group)
{
    const struct measuring whole = {
        .journal = journal, .from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    return longest_unserved(&whole, group, false).upper;
}

/* What the instances of an application have done within an interval. */
struct call_counts {
    int64_t sent;
    int64_t open;
    int64_t waited_ns; /* by the oldest open call */
    int64_t results[APP_FAILED + 1];
    int64_t in_faults;
    int64_t losses[APP_WATCH_CLOSED + 1];
    int64_t overdue_leases;
    bool has_unsent;
    bool has_unread;
};

static void count_calls(const struct measuring *m, const struct app_requests *requests,
                        struct call_counts *counts)
{
    ARRAY_EACH (r, requests->list) {
        if (app_request_is_call(r) && r->sent_ns >= m->from_ns && r->sent_ns < m->to_ns) {
            const bool has_ended = r->end_ns <= journal_observed_ns(m->journal);
            counts->sent++;
            if (!has_ended && !app_request_waits(r)) {
                counts->open++;
                counts->waited_ns =
                    MAX(counts->waited_ns, journal_observed_ns(m->journal) - r->sent_ns);
            }
            counts->results[has_ended ? r->result : APP_PENDING]++;
            counts->in_faults += has_met_fault(m->journal, r);
        }
    }
    ARRAY_EACH (loss, requests->losses) {
        counts->losses[loss->kind] += loss->time_ns >= m->from_ns && loss->time_ns < m->to_ns;
    }
    counts->overdue_leases += app_overdue_leases(requests, m->from_ns, m->to_ns);
    counts->has_unsent |= app_may_have_unsent_calls(m, requests);
    counts->has_unread |= requests->has_unread_connection;
}

static struct bounds bounds_of(const struct call_counts *c, enum figure_kind kind)
{
    const int64_t *results = c->results;
    struct bounds b = {.unseen = unseen_after(c->waited_ns, UNSEEN_RESPONSE)};
    int64_t more = c->open;
    switch (kind) {
    case FIGURE_CALLS_SERVED: b.lower = results[APP_SERVED]; break;
    case FIGURE_CALLS_FAILED: b.lower = results[APP_FAILED]; break;
    case FIGURE_CALLS_REJECTED: b.lower = results[APP_REJECTED]; break;
    case FIGURE_CALLS_IN_FAULTS:
        b.lower = c->in_faults;
        more = 0;
        break;
    case FIGURE_LOST_LEASES:
        b = (struct bounds){.lower = c->losses[APP_LEASE_LOST], .unseen = UNSEEN_RENEWAL};
        more = c->overdue_leases;
        break;
    default:
        b.lower = c->losses[APP_WATCH_CANCELED];
        more = 0;
        break;
    }
    b.unseen = more > 0 ? b.unseen : 0;
    b.unseen |= kind == FIGURE_CALLS_FAILED && c->has_unsent ? UNSEEN_CALLS : 0;
    b.unseen |= c->has_unread ? UNSEEN_TRAFFIC : 0;
    b.upper = (b.unseen & (UNSEEN_CALLS | UNSEEN_TRAFFIC)) != 0 ? FIGURE_UNBOUNDED : b.lower + more;
    return b;
}

void measure_app_calls(struct measuring *m, size_t group)
{
    const struct instances all = known_instances_of(m->journal, group);
    struct call_counts counts = {0};
    if (all.count == 0 && !group_has_canary(m->journal, group)) {
        return;
    }
    ARRAY_EACH (view, all) {
        count_calls(m, &view->requests, &counts);
    }
    for (enum figure_kind kind = FIGURE_CALLS_SERVED;
         kind <= FIGURE_CANCELED_WATCHES && all.count > 0; kind++) {
        const struct bounds bounds = bounds_of(&counts, kind);
        if (counts.sent > 0 || (kind != FIGURE_CALLS_FAILED && kind != FIGURE_CALLS_REJECTED)) {
            figure_add_bounded(m, kind, group, bounds.lower, bounds);
        }
    }
    const struct bounds unserved = longest_unserved(m, group, true);
    figure_add_bounded(m, FIGURE_UNSERVED, group, unserved.lower, unserved);
}

int64_t app_denied_calls(const struct journal *journal, size_t group)
{
    const struct instances all = known_instances_of(journal, group);
    int64_t count = 0;
    ARRAY_EACH (view, all) {
        ARRAY_EACH (r, view->requests.list) {
            count += r->is_denied && r->result == APP_REJECTED &&
                     r->end_ns <= journal_observed_ns(journal);
        }
    }
    return count;
}

bool app_calls_keep_failing(const struct journal *journal, size_t group, int64_t harmless_ns)
{
    const struct measuring whole = {
        .journal = journal, .from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    const struct instances all = known_instances_of(journal, group);
    struct intervals periods = serving_periods(&whole);
    bool keeps_failing = false;
    ARRAY_EACH (period, periods) {
        int64_t first_ns = INT64_MAX;
        int64_t last_ns = 0;
        size_t failed = 0;
        ARRAY_EACH (view, all) {
            ARRAY_EACH (r, view->requests.list) {
                if ((r->result == APP_FAILED || r->is_denied) && app_request_is_call(r) &&
                    r->sent_ns >= period->from_ns && r->end_ns < period->to_ns &&
                    !app_watch_has_moved(&view->requests, (size_t)(r - view->requests.list.items),
                                         r->error, r->end_ns, r->end_ns + harmless_ns)) {
                    first_ns = MIN(first_ns, r->sent_ns);
                    last_ns = MAX(last_ns, r->sent_ns);
                    failed++;
                }
            }
        }
        keeps_failing |= failed >= LASTING_FAILURES && last_ns - first_ns > harmless_ns;
    }
    mem_free(journal->mem, periods.items);
    return keeps_failing;
}

bool keep_harms_of_applications(const struct figures *figures, struct run_outcome *o)
{
    static const enum harm of_others[] = {
        HARM_LOST_WRITES, HARM_LOST_CHANGES,     HARM_MISSED_EVENTS,
        HARM_LOST_LOCKS,  HARM_LOST_LEADERSHIPS, HARM_EXITS,
        HARM_OUTAGE,      HARM_FAILED_REQUESTS,  HARM_STALE_WATCH};
    bool has_calls = false;
    int64_t lost_leases = 0;
    ARRAY_EACH (f, figures->list) {
        has_calls |= f->kind == FIGURE_CALLS_SERVED && f->value > 0;
        lost_leases += f->kind == FIGURE_LOST_LEASES ? f->value : 0;
    }
    if (!has_calls || o->harms[HARM_UNSAFE] != 0) {
        return false;
    }
    for (size_t i = 0; i < COUNT(of_others); i++) {
        o->harms[of_others[i]] = 0;
    }
    o->harms[HARM_LOST_WRITES] = o->lost_app_writes;
    o->harms[HARM_LOST_LEASES] = lost_leases;
    return true;
}

bool app_marks_of(const struct journal *journal, size_t instance, int64_t slot_ns, uint8_t *marks,
                  size_t count)
{
    const struct instance_view *view = &journal->instances[instance];
    memset(marks, 0, count);
    ARRAY_EACH (r, view->requests.list) {
        bool has_failed = (r->result == APP_FAILED || r->is_denied) && r->end_ns <= journal->end_ns;
        bool has_response = app_request_got_service(r) && r->method != METHOD_AUTHENTICATE;
        int64_t first = journal_time(journal, r->sent_ns) / slot_ns;
        int64_t last = journal_time(journal, MIN(r->end_ns, journal->end_ns)) / slot_ns;
        for (int64_t i = MAX(first, 0); i <= last && i < (int64_t)count; i++) {
            bool waits_throughout = i > first && i < last && !app_request_waits(r);
            marks[i] |= has_failed || waits_throughout ? MARK_UNSERVED : 0;
            marks[i] |= i == last && has_response && r->end_ns <= journal->end_ns ? MARK_SERVED : 0;
        }
    }
    ARRAY_EACH (loss, view->requests.losses) {
        size_t i = (size_t)(journal_time(journal, loss->time_ns) / slot_ns);
        if (i < count && loss->time_ns < journal->end_ns && loss->kind != APP_WATCH_CLOSED) {
            marks[i] |= loss->kind == APP_LEASE_LOST ? MARK_LOST_LEASE : MARK_CANCELED_WATCH;
        }
    }
    return !view->requests.has_unread_connection && has_known_calls((struct instances){view, 1});
}
