/* Who may make the lease and maintenance calls once authentication is enabled. The member that gets
 * such a call checks it against its own state. */
#include "base/macros.h"
#include "permission_query.h"

#define EARLIER_EVENTS_MAX \
    1000U /* requests and responses that are searched for the member's state */

enum caller {
    ANYBODY,
    USER,
    ROOT
};

/* The least that a successful call needs: on quorated with --auth-strict=false, and on the newest
 * etcd or quorated. */
struct demand {
    enum caller lax;
    enum caller strict;
};

static struct demand demand_of(const struct permission_query *q)
{
    const Etcdserverpb__AlarmRequest *alarm = q->u.request;
    const Etcdserverpb__LeaseTimeToLiveRequest *look = q->u.request;
    switch (q->x->call->method) {
    case METHOD_MEMBER_LIST:
    case METHOD_STATUS:
    case METHOD_LEASE_KEEP_ALIVE: return (struct demand){ANYBODY, USER};
    case METHOD_LEASE_TIME_TO_LIVE: return (struct demand){look->keys ? USER : ANYBODY, USER};
    case METHOD_LEASE_GRANT:
    case METHOD_LEASE_REVOKE:
    case METHOD_LEASE_LEASES: return (struct demand){USER, USER};
    case METHOD_COMPACT:
    case METHOD_MOVE_LEADER: return (struct demand){USER, ROOT};
    case METHOD_SNAPSHOT:
    case METHOD_DEFRAGMENT: return (struct demand){ROOT, ROOT};
    case METHOD_ALARM:
        if (alarm->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__GET) {
            return (struct demand){ANYBODY, USER};
        }
        return (struct demand){USER, ROOT};
    default: return (struct demand){ANYBODY, ANYBODY};
    }
}

bool caller_is_checked(const struct permission_query *q)
{
    return demand_of(q).strict != ANYBODY;
}

enum deviation_kind caller_deviation(const struct verifier *a, const struct permission_query *q)
{
    const struct call *call = q->x->call;
    if (!a->facts->etcd || q->error != 0 || demand_of(q).lax != USER) {
        return DEVIATION_NONE;
    }
    if (call->method == METHOD_LEASE_TIME_TO_LIVE) {
        return DEVIATION_UNCHECKED_LEASE_KEYS;
    }
    return call->route->user == NULL ? DEVIATION_UNCHECKED_CALLER : DEVIATION_NONE;
}

/* Checks the permissions for the keys of the leases that the call reads or changes. */
static int permit_keys(struct verifier *a, const struct permission_query *q,
                       const struct model_auth *auth)
{
    const Etcdserverpb__LeaseRevokeRequest *revoke = q->u.request;
    const Etcdserverpb__LeaseTimeToLiveRequest *look = q->u.request;
    const Etcdserverpb__LeaseLeasesResponse *list = q->u.response;
    int err = 0;
    switch (q->x->call->method) {
    case METHOD_LEASE_REVOKE:
        return permission_query_permit_lease(a, q, auth, revoke->id, ACCESS_WRITE);
    case METHOD_LEASE_TIME_TO_LIVE:
        return look->keys && !q->unguarded
                   ? permission_query_permit_lease(a, q, auth, look->id, ACCESS_READ)
                   : 0;
    case METHOD_LEASE_KEEP_ALIVE:
        return a->facts->auth_strict
                   ? permission_query_permit_lease(a, q, auth, q->renewed, ACCESS_WRITE)
                   : 0;
    case METHOD_LEASE_LEASES:
        for (size_t i = 0; a->facts->auth_strict && err == 0 && i < list->n_leases; i++) {
            err = permission_query_permit_lease(a, q, auth, list->leases[i]->id, ACCESS_READ);
        }
        return err;
    default: return 0;
    }
}

int caller_permit(struct verifier *a, const struct permission_query *q,
                  const struct model_auth *auth)
{
    const struct call *call = q->x->call;
    bool has_user = call->route->user != NULL;
    int not_root = model_permit_root(auth, call->route->user);
    if (q->error == 0) {
        enum caller needed = a->facts->auth_strict ? demand_of(q).strict : demand_of(q).lax;
        bool is_refused = needed == ROOT || (needed == USER && !has_user);
        return is_refused && !q->unguarded ? not_root : permit_keys(a, q, auth);
    }
    if (call->method >= METHOD_LEASE_GRANT && call->method <= METHOD_LEASE_TIME_TO_LIVE) {
        return has_user ? permit_keys(a, q, auth) : not_root;
    }
    /* Some releases of etcd permit the other methods only to root. */
    return q->error == ERR_ETCD_DENIED ? q->error : not_root;
}

/* True if the member has acknowledged the call after applying its entry of the log. */
static bool was_applied(const struct exchange *x)
{
    return x->outcome == OUTCOME_OK && !x->inherited &&
           (x->call->method == METHOD_PUT || x->call->method == METHOD_AUTHENTICATE ||
            (is_auth(x) && call_may_change(x->call)));
}

static bool any_member_started(const struct responses_facts *facts, int64_t from_ns, int64_t to_ns)
{
    for (size_t i = 0; i < facts->start_count; i++) {
        if (facts->starts[i].time_ns >= from_ns && facts->starts[i].time_ns <= to_ns) {
            return true;
        }
    }
    return false;
}

struct span caller_span(const struct verifier *a, const struct exchange *x)
{
    const struct call *call = x->call;
    struct span span = verifier_span_of_member(a, x);
    uint32_t first = call->sent_order - MIN(call->sent_order, EARLIER_EVENTS_MAX);
    for (uint32_t order = call->sent_order - 1; order > MAX(first, span.from); order--) {
        const struct exchange *other = exchange_at(a, a->call_at[order]);
        const struct call *earlier = other->call;
        if (!was_applied(other) || earlier->end_order != order ||
            strcmp(earlier->route->endpoint, call->route->endpoint) != 0) {
            continue;
        }
        if (!any_member_started(a->facts, earlier->sent_ns, call->end_ns)) {
            span.from = MAX(span.from, earlier->sent_order);
            span.low = 2 * verifier_floor(a, span.from);
        }
        break;
    }
    return span;
}

bool caller_has_applied(const struct verifier *a, const struct exchange *x,
                        const struct exchange *change)
{
    return caller_had_applied(a, x, x->call->sent_order, change);
}

bool caller_had_applied(const struct verifier *a, const struct exchange *x, uint32_t sent,
                        const struct exchange *change)
{
    const struct call *call = x->call;
    const struct call *earlier = change->call;
    if (!was_applied(change) || earlier->end_order > sent || call->route->proxied) {
        return false;
    }
    bool has_served_it = strcmp(earlier->route->endpoint, call->route->endpoint) == 0 &&
                         !any_member_started(a->facts, earlier->sent_ns, call->end_ns);
    return has_served_it || earlier->end_order <= caller_span(a, x).from;
}
