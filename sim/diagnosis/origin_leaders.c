/* The origin of several leaders among the instances of an application: either the earlier one has
 * led for too long, or the later one has begun too early. */
#include "base/text.h"
#include "journal/call_parts.h"
#include "origin.h"
#include "pb/rpc.pb-c.h"
#include "rules/remedy.h"

#define OVERLAP_SHOWN_NS (2 * SEC_NS) /* the cause of a longer overlap is at its beginning */

/* Returns when the instance last began to lead, up to the beginning of the overlap. */
static int64_t leads_since_ns(const struct inquiry *q, size_t instance)
{
    int64_t since_ns = NEVER_NS;
    bool leads = false;
    ARRAY_EACH (e, q->journal->instance_events) {
        if (e->instance == instance && e->time_ns <= q->origin.from_ns &&
            e->state != INSTANCE_PAUSED) {
            since_ns = e->state == INSTANCE_LEADING && !leads ? e->time_ns : since_ns;
            leads = e->state == INSTANCE_LEADING;
        }
    }
    return since_ns;
}

/* Returns until when the instance was told that any of its leases lives, by a grant or a renewal
 * before the overlap; NEVER_NS: it has had none. */
static int64_t lease_end_ns(const struct inquiry *q, const char *name, int64_t since_ns)
{
    const struct call_log *log = &q->journal->calls;
    int64_t end_ns = NEVER_NS;
    ARRAY_EACH (call, log->calls) {
        const Etcdserverpb__LeaseGrantResponse *grant =
            call->method == METHOD_LEASE_GRANT && call->end_ns <= since_ns &&
                    strcmp(call->route->client->name, name) == 0
                ? call_response(call, q->scene->mem)
                : NULL;
        end_ns = grant != NULL ? MAX(end_ns, call->end_ns + MIN(grant->ttl, INT32_MAX) * SEC_NS)
                               : end_ns;
    }
    ARRAY_EACH (message, log->messages) {
        const struct call *call = &log->calls.items[message->call];
        const Etcdserverpb__LeaseKeepAliveResponse *renewal =
            call->method == METHOD_LEASE_KEEP_ALIVE && message->received &&
                    message->at_ns <= q->origin.from_ns &&
                    strcmp(call->route->client->name, name) == 0
                ? call_message_unpack(log, message, q->scene->mem)
                : NULL;
        if (renewal != NULL && renewal->ttl > 0) {
            end_ns = MAX(end_ns, message->at_ns + MIN(renewal->ttl, INT32_MAX) * SEC_NS);
        }
    }
    return end_ns;
}

/* Returns the last call by which another instance deleted a key with which this one began to lead;
 * NULL: there is none. */
static const struct call *foreign_deletion(const struct inquiry *q, const char *name,
                                           int64_t since_ns)
{
    const struct subjects keys = instance_last_keys(q->scene, name, since_ns);
    const struct call *last = NULL;
    ARRAY_EACH (call, q->journal->calls.calls) {
        const Etcdserverpb__DeleteRangeResponse *response =
            call->method == METHOD_DELETE_RANGE && !call_is_own(call) && call->end_ns > since_ns &&
                    call->end_ns <= q->origin.from_ns &&
                    strcmp(call->route->client->name, name) != 0
                ? call_response(call, q->scene->mem)
                : NULL;
        if (response != NULL && response->deleted > 0 &&
            instance_call_writes(q->scene, call, &keys)) {
            last = call;
        }
    }
    return last;
}

void inquire_leaders(struct inquiry *q)
{
    struct failure_origin *o = &q->origin;
    size_t old = (size_t)__builtin_ctzll(o->instances);
    size_t new = old;
    for (uint64_t rest = o->instances; rest != 0; rest &= rest - 1) {
        const size_t i = (size_t)__builtin_ctzll(rest);
        old = leads_since_ns(q, i) < leads_since_ns(q, old) ? i : old;
        new = leads_since_ns(q, i) >= leads_since_ns(q, new) ? i : new;
    }
    const char *old_name = q->journal->instances[old].name;
    const char *new_name = q->journal->instances[new].name;
    const int64_t since_ns = leads_since_ns(q, old);
    const int64_t lease_ns = lease_end_ns(q, old_name, since_ns);
    const int64_t new_lease_ns = lease_end_ns(q, new_name, o->from_ns);
    const struct call *deletion = foreign_deletion(q, old_name, since_ns);
    o->acted_ns = o->from_ns;
    o->to_ns = MIN(o->to_ns, o->from_ns + OVERLAP_SHOWN_NS);
    if (deletion != NULL && (lease_ns == NEVER_NS || lease_ns > deletion->end_ns)) {
        o->culprit = deletion->route->client->name;
        o->from_ns = deletion->sent_ns;
        o->to_ns = MIN(o->to_ns, o->from_ns + OVERLAP_SHOWN_NS);
        o->why = text_printf(q->scene->mem, "deleted the key of the leader %s at %s; %s took over",
                             old_name, scene_time(q->scene, deletion->end_ns), new_name);
        o->advice = REMEDY_FOREIGN_DELETE;
    } else if (lease_ns != NEVER_NS &&
               lease_ns <= o->from_ns + q->journal->oracle.timeouts.election_ns / 10) {
        o->culprit = old_name;
        o->why = text_printf(q->scene->mem,
                             "kept leading after its lease had expired at about %s; %s took over",
                             scene_time(q->scene, lease_ns), new_name);
        o->advice = REMEDY_STALE_LEADER;
        o->from_ns = MIN(o->from_ns, MAX(lease_ns, o->from_ns - CLOSE_NS));
    } else if (new_lease_ns != NEVER_NS && new_lease_ns < o->from_ns - SEC_NS) {
        o->culprit = new_name;
        o->why = text_printf(
            q->scene->mem,
            "began to lead beside %s, although its lease had not been renewed beyond %s", old_name,
            scene_time(q->scene, new_lease_ns));
        o->advice = REMEDY_UNCHECKED_LEASE;
    }
}
