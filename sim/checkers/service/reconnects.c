/* Checks that the clients of `load` connect again after an outage. The other checkers see only
 * calls that were sent, and the oracle's bound is only for new clients, which have no back-off. */
#include "base/text.h"
#include "impl.h"

struct reconnecting {
    const struct facts *facts;
    uint64_t *endpoints; /* for each client, the members to which it has sent a call */
    struct periods connected[SCENARIO_MEMBERS_MAX];
    int64_t limit_ns; /* for which a call may wait during these periods */
};

static void find_endpoints(struct reconnecting *r)
{
    const struct journal *journal = r->facts->journal;
    const struct call_route *last = NULL;
    r->endpoints = mem_zalloc(journal->mem, journal->calls.clients.count + 1, sizeof(uint64_t));
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call_route *route = journal->calls.calls.items[i].route;
        if (route != last && route->endpoint != NULL && route->client->source == SOURCE_LOAD) {
            size_t member = journal_find_endpoint(journal, route->endpoint);
            r->endpoints[route->client->number] |= member != SIZE_MAX ? bit(member) : 0;
        }
        last = route;
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        r->connected[i] = facts_connected(r->facts, i);
    }
}

/* True if the client had a login open between the times, for which its other calls wait. */
static bool was_logging_in(const struct call_log *log, const struct call_client *client,
                           int64_t from_ns, int64_t to_ns)
{
    for (size_t i = 0; i < log->calls.count && log->calls.items[i].queued_ns <= to_ns; i++) {
        const struct call *call = &log->calls.items[i];
        if (call->method == METHOD_AUTHENTICATE && call->route->client == client &&
            call->sent_ns <= to_ns && call->end_ns >= from_ns) {
            return true;
        }
    }
    return false;
}

static void fail(struct journal *journal, const struct call *call, size_t member,
                 const struct period *connected)
{
    const char *text =
        text_printf(journal->mem,
                    "%s: %s has waited for a connection since %s, although it should have had one "
                    "to %s since %s",
                    call->route->client->name, call_method_name(call->method),
                    failure_time(journal, call->queued_ns), journal->members[member].spec->name,
                    failure_time(journal, connected->from_ns));
    rule_broken(journal, RULE_RECONNECTS,
                (struct breach){.details = text,
                                .members = bit(member),
                                .op = op_of_call(journal, call),
                                .call = call});
}

/* Checks a call that has waited until this time. Returns false if it fails the run. */
static bool check_wait(const struct reconnecting *r, const struct call *call, int64_t until_ns)
{
    struct journal *journal = r->facts->journal;
    const struct call_client *client = call->route->client;
    bool has_deadline = false;
    for (size_t m = 0; m < journal->member_count; m++) {
        const struct periods *p = &r->connected[m];
        for (size_t i = periods_first_until(p, call->queued_ns);
             (r->endpoints[client->number] & bit(m)) != 0 && i < p->count; i++) {
            const struct period *time = &p->items[i];
            int64_t from_ns = time->from_ns > call->queued_ns ? time->from_ns : call->queued_ns;
            int64_t to_ns = time->to_ns < until_ns ? time->to_ns : until_ns;
            has_deadline = true;
            if (to_ns - from_ns > r->limit_ns &&
                !was_logging_in(&journal->calls, client, from_ns, to_ns)) {
                fail(journal, call, m, time);
                return false;
            }
        }
    }
    if (has_deadline && call->sent_order != CALL_NONE) {
        rule_held(journal, RULE_RECONNECTS);
    }
    return true;
}

void check_reconnects(const struct facts *facts)
{
    const struct journal *journal = facts->journal;
    struct reconnecting r = {.facts = facts, .limit_ns = journal->oracle.bound_local_ns};
    for (size_t i = 0; i < journal->s->load_count; i++) {
        const char *balancer = journal->s->loads[i].balancer;
        if (balancer != NULL && strcmp(balancer, "single") == 0) {
            r.limit_ns = journal->oracle.bound_local_ns + facts->limits.unhealthy_ns;
        }
    }
    ARRAY_EACH (call, journal->calls.calls) {
        int64_t until_ns = call->sent_ns < call->end_ns ? call->sent_ns : call->end_ns;
        if (until_ns - call->queued_ns <= r.limit_ns || call->own_endpoints ||
            call->route->client->source != SOURCE_LOAD) {
            continue;
        }
        if (r.endpoints == NULL) {
            find_endpoints(&r);
        }
        if (!check_wait(&r, call, until_ns)) {
            return;
        }
    }
}
