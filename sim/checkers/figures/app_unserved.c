/* How long an instance of an application was not served.
 *
 * The lower bound is the longest outage in its requests and attempts to connect. Nothing shows
 * whether it waits between them, so the upper bound adds:
 *
 *   - the back-off of gRPC, from a failed attempt to connect until its process connects or exits;
 *   - the pause between two failed attempts, however long;
 *   - the time after its last attempt, if that has failed, until its program ends.
 *
 * A pause after which it is served at once is not added: that is how a slow poller recovers.
 *
 * Only time in which the cluster had a leader with a quorum counts, and none in which a call
 * blocks on purpose, as Lock does. A pause of more than 5 s between failed calls counts only for
 * the upper bound.
 *
 *   - An instance is unserved while its calls fail, or are refused because of its token,
 *     password or permissions. Any other rejection, such as that of a compacted revision, counts
 *     as service, because the program has asked for it.
 *   - It is also unserved while it waits for a connection, if the attempt fails or takes more
 *     than 200 ms. gRPC connects in the background, so its wait counts only while its process
 *     has no other connection.
 *   - A client that offers HTTP/1.1 connects only when it has a request, so its TLS handshake
 *     always counts as waiting. A failed handshake counts as a failed call about keys, although
 *     the request may have been for /health.
 *   - Some successful calls do not end an unserved period: an authentication; a Status or
 *     MemberList while calls about keys or leases fail; and a lease renewal while calls about
 *     keys fail. */
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define FAILOVER_NS (200 * MS_NS) /* in which a client turns from one endpoint to the next */

struct intervals serving_periods(const struct measuring *m)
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

struct periods serving_times(const struct measuring *m, struct mem *mem)
{
    const struct intervals serving = serving_periods(m);
    struct periods times = {0};
    ARRAY_EACH (period, serving) {
        periods_add(&times, mem, period->from_ns, period->to_ns);
    }
    mem_free(m->journal->mem, serving.items);
    return times;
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
    if (app_request_waits(r) && app_request_stopped_waiting(r)) {
        return false;
    }
    bool is_of_lease = r->method == METHOD_LEASE_GRANT || r->method == METHOD_LEASE_KEEP_ALIVE;
    switch (set) {
    case DATA_REQUESTS: return r->method == APP_CONNECT || app_request_uses_data(r);
    case KEY_REQUESTS: return r->is_for_request || (app_request_uses_data(r) && !is_of_lease);
    default: return true;
    }
}

static struct attempt_list seen_attempts(const struct measuring *m,
                                         const struct app_requests *requests, enum request_set set)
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
    return attempts;
}

/* True for an attempt to connect that has failed, unless the instance has got another connection at
 * once. */
static bool has_found_no_member(const struct app_requests *requests, const struct app_request *r)
{
    if (app_request_is_call(r) || r->result != APP_FAILED) {
        return false;
    }
    const struct app_request *end = requests->list.items + requests->list.count;
    for (const struct app_request *next = r + 1;
         next < end && next->sent_ns - r->end_ns < FAILOVER_NS; next++) {
        if (next->method != APP_CONNECT) {
            return false;
        }
    }
    ARRAY_EACH (backoff, requests->backoffs) {
        if (backoff->has_connected && backoff->to_ns >= r->end_ns &&
            backoff->to_ns - r->end_ns < FAILOVER_NS) {
            return false;
        }
    }
    return true;
}

bool app_may_have_unsent_calls(const struct measuring *m, const struct app_requests *requests)
{
    ARRAY_EACH (backoff, requests->backoffs) {
        if (figure_overlap_ns(m, backoff->from_ns, backoff->to_ns) > FAILOVER_NS) {
            return true;
        }
    }
    ARRAY_EACH (r, requests->list) {
        if (r->end_ns >= m->from_ns && r->sent_ns < m->to_ns && has_found_no_member(requests, r)) {
            return true;
        }
    }
    return false;
}

/* The attempts of one set of requests, with the times in which the instance may have waited. */
struct widening {
    const struct measuring *m;
    const struct app_requests *requests;
    struct attempt_list attempts;
    unsigned unseen;
};

static void add_wait(struct widening *w, int64_t from_ns, int64_t to_ns, enum unseen unseen)
{
    if (figure_overlap_ns(w->m, from_ns, to_ns) > 0) {
        *ARRAY_PUSH(w->m->journal->mem, w->attempts) =
            (struct attempt){from_ns, MIN(to_ns, w->m->to_ns), false, true};
        w->unseen |= unseen;
    }
}

/* Adds the pause after a failed attempt, until the next one; NULL: there is none. It ends earlier
 * if the program is stopped, or if gRPC connects and has nothing to send. */
static void add_pause(struct widening *w, const struct app_request *failed,
                      const struct app_request *next)
{
    const int64_t observed_ns = journal_observed_ns(w->m->journal);
    int64_t to_ns = next != NULL ? next->sent_ns : INT64_MAX;
    ARRAY_EACH (exit, w->requests->exits) {
        if (exit->time_ns >= failed->end_ns && exit->time_ns <= observed_ns &&
            (exit->is_stopped || next == NULL)) {
            to_ns = MIN(to_ns, exit->time_ns);
        }
    }
    ARRAY_EACH (backoff, w->requests->backoffs) {
        if (!app_request_is_call(failed) && backoff->has_connected &&
            backoff->to_ns >= failed->end_ns && backoff->to_ns <= observed_ns) {
            to_ns = MIN(to_ns, backoff->to_ns);
        }
    }
    add_wait(w, failed->end_ns, to_ns,
             to_ns == INT64_MAX || (next != NULL && next->end_ns > observed_ns) ? UNSEEN_RETRY
                                                                                : UNSEEN_BACKOFF);
}

static void add_pauses(struct widening *w, enum request_set set)
{
    const int64_t observed_ns = journal_observed_ns(w->m->journal);
    const struct app_request *failed = NULL;
    ARRAY_EACH (r, w->requests->list) {
        const bool has_ended = r->end_ns <= observed_ns;
        if (r->sent_ns > observed_ns || !is_attempt(r, set) ||
            (!app_request_is_call(r) && !(has_ended && has_found_no_member(w->requests, r)))) {
            continue;
        }
        const bool is_served = has_ended && app_request_got_service(r);
        if (failed != NULL && !is_served && r->sent_ns > failed->end_ns &&
            figure_overlap_ns(w->m, failed->end_ns, r->sent_ns) > 0) {
            add_pause(w, failed, r);
        }
        failed = has_ended && !is_served && r->result != APP_PENDING ? r : NULL;
    }
    /* Beside other requests that are served, only a refusal for credentials is likely to last. */
    if (failed != NULL && (set == ALL_REQUESTS || failed->is_denied)) {
        add_pause(w, failed, NULL);
    }
}

static struct widening waits_of(const struct measuring *m, const struct app_requests *requests,
                                enum request_set set)
{
    struct widening w = {.m = m, .requests = requests};
    add_pauses(&w, set);
    for (size_t i = 0; i < requests->backoffs.count && set != KEY_REQUESTS; i++) {
        const struct app_backoff *backoff = &requests->backoffs.items[i];
        add_wait(&w, backoff->from_ns, backoff->to_ns, UNSEEN_BACKOFF);
    }
    return w;
}

static void add_seen_attempts(struct widening *w, enum request_set set)
{
    const struct attempt_list seen = seen_attempts(w->m, w->requests, set);
    ARRAY_EACH (attempt, seen) {
        *ARRAY_PUSH(w->m->journal->mem, w->attempts) = *attempt;
    }
    mem_free(w->m->journal->mem, seen.items);
}

struct bounds app_unserved(const struct measuring *period, const struct app_requests *requests)
{
    struct bounds longest = {0};
    if (requests->has_unread_connection) {
        return (struct bounds){0, period->to_ns - period->from_ns, UNSEEN_TRAFFIC};
    }
    for (enum request_set set = 0; set < REQUEST_SETS; set++) {
        struct attempt_list seen = seen_attempts(period, requests, set);
        const struct outage least = longest_outage(period, &seen);
        struct widening w = waits_of(period, requests, set);
        longest.lower = MAX(longest.lower, outage_ns(&least));
        if (w.attempts.count == 0) {
            continue;
        }
        add_seen_attempts(&w, set);
        const struct outage most = longest_outage(period, &w.attempts);
        longest.upper = MAX(longest.upper, outage_ns(&most));
        longest.unseen |= outage_ns(&most) > outage_ns(&least) ? w.unseen : 0;
    }
    longest.upper = MAX(longest.upper, longest.lower);
    return longest;
}

/* An attempt to connect that still waits when the timeline ends is recorded up to then. Nothing
 * shows its end, so it lasts until the instance is served or exits. */
static void add_open_dials(struct widening *w, enum request_set set)
{
    const int64_t end_ns = w->m->journal->end_ns;
    int64_t exit_ns = INT64_MAX;
    ARRAY_EACH (exit, w->requests->exits) {
        exit_ns = exit->time_ns >= end_ns ? MIN(exit_ns, exit->time_ns) : exit_ns;
    }
    ARRAY_EACH (r, w->requests->list) {
        if (r->method == APP_CONNECT && r->result == APP_PENDING && r->end_ns == end_ns &&
            (set == ALL_REQUESTS || r->is_for_request)) {
            add_wait(w, r->sent_ns, exit_ns, UNSEEN_END);
        }
    }
}

void app_add_last_unserved(const struct measuring *period, const struct app_requests *requests,
                           struct bounds *b)
{
    const struct journal *journal = period->journal;
    const int64_t observed_ns = journal_observed_ns(journal);
    /* Attempts are clipped to this, so those that are open end after `observed_ns`. */
    const struct measuring longer = {
        .journal = journal, .from_ns = period->from_ns, .to_ns = observed_ns + 1};
    if (period->to_ns != journal->end_ns) {
        return;
    }
    if (requests->has_unread_connection) {
        b->upper = FIGURE_UNBOUNDED;
        return;
    }
    for (enum request_set set = 0; set < REQUEST_SETS; set++) {
        struct widening w = waits_of(&longer, requests, set);
        add_open_dials(&w, set);
        add_seen_attempts(&w, set);
        for (size_t i = 0; i < w.attempts.count; i++) {
            w.attempts.items[i].served &= w.attempts.items[i].to_ns <= observed_ns;
        }
        add_last_outage(period, &w.attempts, b);
    }
}
