/* The figures of the calls of applications, which journal/app_requests.h has decoded. */
#include "figures/app_calls.h"

#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define LASTING_FAILURES 3 /* fewer may each have met a failover of its own */

struct instances {
    const struct instance_view *items;
    size_t count;
};

static bool has_known_calls(struct instances all)
{
    bool has_calls = false;
    ARRAY_EACH (view, all) {
        if (view->requests.has_unread_connection) {
            return false;
        }
        ARRAY_EACH (request, view->requests.list) {
            /* A program that gets pages, such as those of the v2 API, may only seem unserved. */
            has_calls = has_calls || request->method != APP_CONNECT || !view->requests.got_page;
        }
    }
    return has_calls;
}

/* Returns none if their calls are not known. */
static struct instances instances_of(const struct journal *journal, size_t group)
{
    const struct app_spec *app = scenario_group_app(journal->s, group);
    size_t first = app != NULL ? app->first : journal->s->instance_count;
    size_t count = app != NULL ? app->count : journal->instance_count - first;
    if (first + count > journal->instance_count || count == 0) {
        return (struct instances){0};
    }
    struct instances all = {&journal->instances[first], count};
    return has_known_calls(all) ? all : (struct instances){0};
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

struct intervals {
    struct measuring *items;
    size_t count;
    size_t cap;
};

/* Returns the parts of the interval in which a leader had a quorum. The caller frees the items. */
static struct intervals serving_periods(const struct measuring *m)
{
    struct reigns reigns = reigns_of(m->journal);
    struct intervals periods = {0};
    for (size_t i = 0; i < reigns.count; i++) {
        int64_t from_ns = MAX(reigns.items[i].time_ns, m->from_ns);
        if (reigns.items[i].leader == SIZE_MAX) {
            continue;
        }
        while (i + 1 < reigns.count && reigns.items[i + 1].leader != SIZE_MAX) {
            i++;
        }
        int64_t to_ns =
            MIN(i + 1 < reigns.count ? reigns.items[i + 1].time_ns : INT64_MAX, m->to_ns);
        if (from_ns < to_ns) {
            *ARRAY_PUSH(m->journal->mem, periods) =
                (struct measuring){.journal = m->journal, .from_ns = from_ns, .to_ns = to_ns};
        }
    }
    mem_free(m->journal->mem, reigns.items);
    return periods;
}

/* True if a request that waits for another client has ended because its own had enough. */
static bool has_stopped_waiting(const struct app_request *r)
{
    return r->result == APP_PENDING ||
           (r->error != NULL && (strstr(r->error, "deadline exceeded") != NULL ||
                                 strstr(r->error, "canceled") != NULL));
}

/* The success of some requests says nothing about others, so each of these sets is taken alone. */
enum request_set {
    ALL_REQUESTS,
    DATA_REQUESTS, /* a member without a quorum still tells its status */
    KEY_REQUESTS,  /* a member renews a lease for a client whose token has expired */
    REQUEST_SETS
};

/* A login is of no use by itself, so one that succeeds ends no outage. */
static bool is_attempt(const struct app_request *r, enum request_set set)
{
    if (r->method == METHOD_AUTHENTICATE) {
        return !app_request_got_service(r);
    }
    if (app_request_waits(r) && has_stopped_waiting(r)) {
        return false;
    }
    bool is_of_lease = r->method == METHOD_LEASE_GRANT || r->method == METHOD_LEASE_KEEP_ALIVE;
    switch (set) {
    case DATA_REQUESTS: return r->method == APP_CONNECT || app_request_uses_data(r);
    case KEY_REQUESTS: return r->is_for_request || (app_request_uses_data(r) && !is_of_lease);
    default: return true;
    }
}

static int64_t longest_outage_of(const struct measuring *m, const struct app_requests *requests,
                                 enum request_set set)
{
    struct attempt_list attempts = {0};
    for (size_t i = 0; i < requests->list.count; i++) {
        const struct app_request *r = &requests->list.items[i];
        bool has_failed_dial = !app_request_is_call(r) && r->result == APP_FAILED;
        /* A client that cannot connect stays unserved for its whole back-off. */
        bool dials_again =
            has_failed_dial && i + 1 < requests->list.count && r[1].method == APP_CONNECT;
        int64_t from_ns = app_request_waits(r) ? r->end_ns : r->sent_ns;
        int64_t to_ns = MIN(dials_again ? MAX(r[1].sent_ns, r->end_ns) : r->end_ns, m->to_ns);
        if (is_attempt(r, set) && from_ns < m->to_ns) {
            *ARRAY_PUSH(m->journal->mem, attempts) =
                (struct attempt){from_ns, to_ns, app_request_got_service(r), true};
        }
    }
    const struct outage outage = longest_outage(m, &attempts);
    return outage_ns(&outage);
}

static int64_t longest_unserved_ns(const struct measuring *m, const struct app_requests *requests)
{
    int64_t longest_ns = 0;
    for (enum request_set set = 0; set < REQUEST_SETS; set++) {
        int64_t of_set_ns = longest_outage_of(m, requests, set);
        longest_ns = MAX(longest_ns, of_set_ns);
    }
    return longest_ns;
}

uint64_t app_instances_behind(const struct measuring *m, const struct figure *figure)
{
    const struct instances all = instances_of(m->journal, figure->group);
    struct intervals periods = serving_periods(m);
    uint64_t set = 0;
    ARRAY_EACH (view, all) {
        size_t index = (size_t)(view - m->journal->instances);
        bool is_behind = figure->kind != FIGURE_UNSERVED;
        for (size_t i = 0; i < periods.count && !is_behind; i++) {
            is_behind = longest_unserved_ns(&periods.items[i], &view->requests) >= figure->value;
        }
        set |= is_behind && index < SCENARIO_INSTANCES_MAX ? bit(index) : 0;
    }
    mem_free(m->journal->mem, periods.items);
    return set;
}

void measure_app_calls(struct measuring *m, size_t group)
{
    const struct instances all = instances_of(m->journal, group);
    int64_t results[APP_FAILED + 1] = {0};
    int64_t losses[APP_WATCH_CLOSED + 1] = {0};
    int64_t sent = 0;
    int64_t in_faults = 0;
    int64_t unserved_ns = 0;
    if (all.count == 0) {
        return;
    }
    struct intervals periods = serving_periods(m);
    ARRAY_EACH (view, all) {
        ARRAY_EACH (r, view->requests.list) {
            if (app_request_is_call(r) && r->sent_ns >= m->from_ns && r->sent_ns < m->to_ns) {
                sent++;
                results[r->end_ns <= m->journal->end_ns ? r->result : APP_PENDING]++;
                in_faults += has_met_fault(m->journal, r);
            }
        }
        ARRAY_EACH (loss, view->requests.losses) {
            losses[loss->kind] += loss->time_ns >= m->from_ns && loss->time_ns < m->to_ns;
        }
        ARRAY_EACH (period, periods) {
            int64_t longest_ns = longest_unserved_ns(period, &view->requests);
            unserved_ns = MAX(unserved_ns, longest_ns);
        }
    }
    mem_free(m->journal->mem, periods.items);
    figure_add(m, FIGURE_CALLS_SERVED, group, results[APP_SERVED]);
    if (sent > 0) {
        figure_add(m, FIGURE_CALLS_FAILED, group, results[APP_FAILED]);
        figure_add(m, FIGURE_CALLS_REJECTED, group, results[APP_REJECTED]);
    }
    figure_add(m, FIGURE_CALLS_IN_FAULTS, group, in_faults);
    figure_add(m, FIGURE_LOST_LEASES, group, losses[APP_LEASE_LOST]);
    figure_add(m, FIGURE_CANCELED_WATCHES, group, losses[APP_WATCH_CANCELED]);
    figure_add(m, FIGURE_UNSERVED, group, unserved_ns);
}

int64_t app_denied_calls(const struct journal *journal, size_t group)
{
    const struct instances all = instances_of(journal, group);
    int64_t count = 0;
    ARRAY_EACH (view, all) {
        ARRAY_EACH (r, view->requests.list) {
            count += r->is_denied && r->result == APP_REJECTED && r->end_ns <= journal->end_ns;
        }
    }
    return count;
}

bool app_calls_keep_failing(const struct journal *journal, size_t group, int64_t harmless_ns)
{
    const struct measuring whole = {
        .journal = journal, .from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    const struct instances all = instances_of(journal, group);
    struct intervals periods = serving_periods(&whole);
    bool keeps_failing = false;
    ARRAY_EACH (period, periods) {
        int64_t first_ns = INT64_MAX;
        int64_t last_ns = 0;
        size_t failed = 0;
        ARRAY_EACH (view, all) {
            ARRAY_EACH (r, view->requests.list) {
                if ((r->result == APP_FAILED || r->is_denied) && app_request_is_call(r) &&
                    r->sent_ns >= period->from_ns && r->end_ns < period->to_ns) {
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
    return has_known_calls((struct instances){view, 1});
}
