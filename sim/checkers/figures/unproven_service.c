/* From the first fault on, service is in doubt wherever the oracle does not demand it. A served
 * request ends the doubt until the next change of faults or of the leader, unless the request after
 * it fails. */
#include "unproven_service.h"

#include "base/bisect.h"
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"
#include "journal/call_parts.h"
#include "journal/incident.h"
#include "pb/rpc.pb-c.h"
#include "scenario/effect.h"

bool query_has_request(const struct downtime_query *q, const struct op *op)
{
    return (q->service == SERVICE_COUNT || op->service == q->service) &&
           (q->group == GROUP_CLUSTER || request_group(q->journal, op) == q->group);
}

bool query_meets_alarm(const struct downtime_query *q, const struct call *call)
{
    return call->status == GRPC_DATA_LOSS ||
           (q->service == SERVICE_WRITES &&
            call_has_error(call, ERR_ETCD_NO_SPACE, q->journal->mem));
}

bool query_is_untried(const struct downtime_query *q, int64_t from_ns, int64_t to_ns)
{
    int64_t tried_until_ns = from_ns;
    if (to_ns - from_ns <= UNTRIED_NS) {
        return false;
    }
    ARRAY_EACH (op, q->journal->ops) {
        if (op->call_ns >= to_ns || !query_has_request(q, op)) {
            continue;
        }
        if (op->call_ns - UNTRIED_NS > tried_until_ns) {
            return true;
        }
        tried_until_ns = MAX(tried_until_ns, request_end_ns(q->journal, op));
    }
    return to_ns - tried_until_ns > UNTRIED_NS;
}

bool query_is_held_back(const struct downtime_query *q, int64_t from_ns, int64_t to_ns)
{
    const struct scenario *s = q->journal->s;
    if (q->group >= s->load_count || s->loads[q->group].open || s->loads[q->group].recorded) {
        return false;
    }
    int64_t sent_ns = from_ns;
    ARRAY_EACH (op, q->journal->ops) {
        if (op->call_ns < to_ns && query_has_request(q, op)) {
            if (op->call_ns - sent_ns > UNTRIED_NS) {
                return true;
            }
            sent_ns = MAX(sent_ns, op->call_ns);
        }
    }
    return to_ns - sent_ns > UNTRIED_NS;
}

/* Doubts ----------------------------------------------------------------------------------------*/

static void add_doubt(const struct journal *journal, int64_t from_ns, int64_t to_ns,
                      struct periods *doubts)
{
    to_ns = MIN(to_ns, journal->end_ns);
    if (from_ns < to_ns) {
        periods_add(doubts, journal->mem, from_ns, to_ns);
    }
}

/* Returns NOT_YET_NS if there was none. */
static int64_t first_fault_ns(const struct journal *journal)
{
    int64_t first_ns = NOT_YET_NS;
    ARRAY_EACH (fault, journal->faults) {
        first_ns = (fault->effects & ~(unsigned)STARTS_MEMBER) != 0 ? MIN(first_ns, fault->from_ns)
                                                                    : first_ns;
    }
    return first_ns;
}

/* The oracle speaks for the whole cluster, and not for one slow member or its links. */
static bool hinders_endpoint(const struct downtime_query *q, const struct endpoints *e,
                             const struct fault *fault)
{
    uint64_t hit = e->are_chosen || q->service == SERVICE_SERIALIZABLE ? fault->client_links : 0;
    if (e->are_chosen) {
        hit |= fault->victims | fault->link_ends[0] | fault->link_ends[1];
    }
    return !fault->once && (hit & e->members) != 0 &&
           (fault->effects & (DELAYS_MESSAGES | STRAINS_DISK | SLOWS_MEMBER)) != 0;
}

static struct periods find_doubts(const struct downtime_query *q, const struct endpoints *e)
{
    const struct journal *journal = q->journal;
    const struct oracle_track *track = q->service == SERVICE_SERIALIZABLE
                                           ? &journal->oracle.serializable
                                           : &journal->oracle.predicted;
    const int64_t first_ns = first_fault_ns(journal);
    struct periods doubts = {0};
    for (size_t i = 0; i < track->count; i++) {
        const struct oracle_span *span = &track->spans[i];
        if (span->state != ORACLE_MUST) {
            add_doubt(journal, MAX(span->from_ns, first_ns), span->to_ns, &doubts);
        }
    }
    ARRAY_EACH (fault, journal->faults) {
        if (hinders_endpoint(q, e, fault)) {
            add_doubt(journal, fault->from_ns, fault->to_ns != NEVER_NS ? fault->to_ns : NOT_YET_NS,
                      &doubts);
        }
    }
    periods_order(&doubts, journal->mem);
    return doubts;
}

/* True if the call lists an alarm that refuses the service, or was refused for one. */
static bool shows_alarm(const struct downtime_query *q, const struct call *call)
{
    struct mem *mem = q->journal->mem;
    const bool writes = q->service == SERVICE_WRITES;
    if (call->method != METHOD_ALARM) {
        return query_meets_alarm(q, call);
    }
    Etcdserverpb__AlarmResponse *list = call_response(call, mem);
    bool shows = false;
    if (list != NULL) {
        for (size_t i = 0; i < list->n_alarms; i++) {
            shows |= writes || list->alarms[i]->alarm == ETCDSERVERPB__ALARM_TYPE__CORRUPT;
        }
        pb_free(mem, &list->base);
    }
    return shows;
}

static bool has_logged_alarms(const struct journal *journal)
{
    bool has_any = false;
    ARRAY_EACH (incident, *journal->incidents) {
        has_any |= incident->kind == INCIDENT_CORRUPT || incident->kind == INCIDENT_NOSPACE;
    }
    return has_any;
}

void add_unseen_alarms(const struct downtime_query *q, struct periods *out)
{
    const struct journal *journal = q->journal;
    struct periods alarms = {0};
    int64_t since_ns = journal->zero_ns;
    if (q->service == SERVICE_SERIALIZABLE || has_logged_alarms(journal)) {
        return;
    }
    ARRAY_EACH (call, journal->calls.calls) {
        if ((call->method == METHOD_PUT && call->end == CALL_END_OK) ||
            call_raises_corrupt(call, journal->mem)) {
            since_ns = MAX(since_ns, call->queued_ns);
        } else if (shows_alarm(q, call)) {
            add_doubt(journal, since_ns, call->queued_ns, &alarms);
        }
    }
    periods_order(&alarms, journal->mem);
    ARRAY_EACH (alarm, alarms) {
        if (query_is_untried(q, alarm->from_ns, alarm->to_ns)) {
            periods_add(out, journal->mem, alarm->from_ns, alarm->to_ns);
        }
    }
    mem_free(journal->mem, alarms.items);
}

/* Evidence --------------------------------------------------------------------------------------*/

/* Returns the sorted times at which a fault or the leader has changed, and NOT_YET_NS. */
static struct times find_changes(const struct journal *journal)
{
    const struct reigns reigns = reigns_of(journal);
    struct times changes = {0};
    *ARRAY_PUSH(journal->mem, changes) = NOT_YET_NS;
    ARRAY_EACH (reign, reigns) {
        *ARRAY_PUSH(journal->mem, changes) = reign->time_ns;
    }
    ARRAY_EACH (fault, journal->faults) {
        if (fault->effects != 0) {
            *ARRAY_PUSH(journal->mem, changes) = fault->from_ns;
            *ARRAY_PUSH(journal->mem, changes) = fault->to_ns;
        }
    }
    times_sort(&changes, journal->mem);
    mem_free(journal->mem, reigns.items);
    return changes;
}

/* Returns the times for which a served request stands, which may be only that of its response. */
static struct periods find_evidence(const struct downtime_query *q)
{
    const struct journal *journal = q->journal;
    const struct times changes = find_changes(journal);
    struct periods evidence = {0};
    int64_t limit_ns = NOT_YET_NS; /* that the next request sets */
    for (size_t i = journal->ops.count; i-- > 0;) {
        const struct op *op = &journal->ops.items[i];
        if (!query_has_request(q, op) || op->call_ns >= journal->end_ns) {
            continue;
        }
        const bool is_served = request_is_served(journal, op);
        if (is_served) {
            size_t next;
            BISECT(next, changes.count, changes.items[next] <= op->call_ns);
            periods_add(&evidence, journal->mem, op->return_ns,
                        MAX(op->return_ns, MIN(limit_ns, changes.items[next])));
        }
        limit_ns = is_served ? op->call_ns : INT64_MIN;
    }
    periods_order(&evidence, journal->mem);
    mem_free(journal->mem, changes.items);
    return evidence;
}

struct periods unproven_service(const struct downtime_query *q, const struct endpoints *endpoints)
{
    struct mem *mem = q->journal->mem;
    const struct periods doubts = find_doubts(q, endpoints);
    const struct periods evidence = find_evidence(q);
    struct periods unproven = {0};
    ARRAY_EACH (doubt, doubts) {
        int64_t from_ns = doubt->from_ns;
        for (size_t i = periods_first_until(&evidence, from_ns); from_ns < doubt->to_ns; i++) {
            const struct period next =
                i < evidence.count ? evidence.items[i] : (struct period){NOT_YET_NS, NOT_YET_NS};
            const int64_t to_ns = MIN(next.from_ns, doubt->to_ns);
            if (query_is_untried(q, from_ns, to_ns)) {
                periods_add(&unproven, mem, from_ns, to_ns);
            }
            from_ns = next.to_ns;
        }
    }
    mem_free(mem, doubts.items);
    mem_free(mem, evidence.items);
    return unproven;
}
