/* The evidence for etcd's known bugs of reads, leases, locks and permissions. */
#include "base/duration.h"
#include "base/each.h"
#include "bug_candidates.h"
#include "fields.h"
#include "leases.h"

/* A member repeats its request for a read index after this time (etcd: readIndexRetryTime). */
#define READ_RETRY_NS (500 * MS_NS)
/* A leader proposes the ends of so many leases at a time (etcd: maxPendingRevokes). Each waits for
 * 5s and two election timeouts. */
#define REVOCATIONS_AT_ONCE 16

static int64_t request_timeout_ns(const struct verifier *a)
{
    return 5 * SEC_NS + 2 * a->facts->election_ns;
}

bool known_old_response(struct verifier *a, const struct exchange *x, enum bug_name bug,
                        const char *fact)
{
    if (a->facts->incidents == NULL) {
        return a->facts->etcd;
    }
    size_t member = verifier_member(a, x);
    return verifier_allows(a, bug, member, x->call->end_ns, "the %s that %s got at %s %s",
                           call_method_name(x->call->method), verifier_member_name(a, member),
                           verifier_seconds(a, x->call->sent_ns), fact);
}

/* Returns a linearizable read that was sent before `x` was answered, and had to wait. */
static const struct exchange *repeated_read(const struct verifier *a, const struct exchange *x)
{
    for (const struct exchange *read = a->exchanges + a->log->calls.count; read-- > a->exchanges;) {
        const struct call *call = read->call;
        if (read != x && is_kv(read) && read->role == ROLE_READER && call->method != METHOD_PUT &&
            call->method != METHOD_DELETE_RANGE && call->sent_ns < x->call->sent_ns &&
            call->end_ns - call->sent_ns >= READ_RETRY_NS &&
            call->end_ns >= x->call->sent_ns - request_timeout_ns(a)) {
            return read;
        }
    }
    return NULL;
}

bool known_stale_read(struct verifier *a, const struct exchange *x)
{
    if (a->facts->incidents == NULL || x->role != ROLE_READER ||
        (x->call->method != METHOD_RANGE && x->call->method != METHOD_TXN) ||
        revision_at(a, x->revision + 1)->seen > x->call->sent_order) {
        return false;
    }
    const struct exchange *newer = witness_of(a, x->revision + 1);
    const struct exchange *read = newer->term > x->term ? repeated_read(a, x) : NULL;
    size_t member = verifier_member(a, x);
    return read != NULL &&
           verifier_allows(
               a, BUG_STALE_READ, member, x->call->end_ns,
               "%s answered in term %u after term %u had begun, and the read through %s "
               "of %s had waited for long enough to be repeated",
               verifier_member_name(a, member), x->term, newer->term,
               verifier_member_name(a, verifier_member(a, read)),
               verifier_seconds(a, read->call->sent_ns));
}

bool known_omitted_leases(struct verifier *a, const struct exchange *x,
                          const Etcdserverpb__RequestOp *op, const void *result)
{
    const Etcdserverpb__RangeResponse *response = result;
    if (a->facts->incidents == NULL || op->request_case != OP_RANGE || result == NULL ||
        !op->request_range->keys_only || response->n_kvs == 0) {
        return false;
    }
    for (size_t i = 0; i < response->n_kvs; i++) {
        if (response->kvs[i]->lease != 0) {
            return false;
        }
    }
    size_t member = verifier_member(a, x);
    return verifier_allows(a, BUG_KEYS_ONLY, member, x->call->end_ns,
                           "%s showed no lease for any key of a range with keys_only",
                           verifier_member_name(a, member));
}

bool known_cached_range(struct verifier *a, const struct exchange *x,
                        const Etcdserverpb__ResponseHeader *header)
{
    const struct call *call = x->call;
    if (a->facts->incidents == NULL || call->method != METHOD_RANGE || header->cluster_id != 0 ||
        header->member_id != 0 || header->raft_term != 0 || header->revision < 1) {
        return false;
    }
    ARRAY_EACH (txn, a->log->calls) {
        if (txn->method == METHOD_TXN && txn->sent_ns < call->end_ns &&
            strcmp(txn->route->endpoint, call->route->endpoint) == 0) {
            return verifier_allows(a, BUG_PROXY_CACHES_TXN, NO_MEMBER, call->end_ns,
                                   "the proxy had passed on a transaction when it responded at %s "
                                   "with a header that has only a revision",
                                   verifier_seconds(a, call->end_ns));
        }
    }
    return false;
}

/* Leases ----------------------------------------------------------------------------------------*/

/* If the incident has stopped the Raft loop of a leader that was replaced meanwhile, returns until
 * when that leader did not know it; otherwise INT64_MIN. The loop waits for the disk, and for the
 * lock of the leases when the leader steps down. */
static int64_t unaware_until_ns(const struct verifier *a, const struct incident *trouble)
{
    const struct incidents *all = a->facts->incidents;
    if (trouble->kind != INCIDENT_PAUSE && trouble->kind != INCIDENT_DISK_FAULT &&
        trouble->kind != INCIDENT_LEASES_HELD) {
        return INT64_MIN;
    }
    const struct incident *office =
        incident_during(all, INCIDENT_LEADER, trouble->member, trouble->from_ns, trouble->to_ns);
    for (size_t i = 0; i < all->count && office != NULL; i++) {
        const struct incident *next = &all->items[i];
        if (next->kind == INCIDENT_LEADER && next->member != trouble->member &&
            next->from_ns > trouble->from_ns && next->from_ns > office->from_ns &&
            next->from_ns - 2 * a->facts->election_ns <= trouble->to_ns) {
            int64_t until_ns = office->to_ns > trouble->to_ns ? office->to_ns : trouble->to_ns;
            return until_ns < time_of(a, a->orders) ? until_ns : time_of(a, a->orders);
        }
    }
    return INT64_MIN;
}

static const char *trouble_words(const struct incident *trouble)
{
    switch (trouble->kind) {
    case INCIDENT_PAUSE: return "was paused";
    case INCIDENT_LEASES_HELD: return "was held in the code of leases";
    default: return "got a fault of its disk";
    }
}

/* Returns when the lease expires at the earliest on a leader that sees no renewal after this time.
 */
static int64_t expiry_without_later_ns(const struct verifier *a, const struct lease *lease,
                                       const struct grant *grant, int64_t time_ns)
{
    int64_t renewed_ns = grant->fact.by->call->sent_ns;
    for (size_t i = 0; i < lease->renewals.count; i++) {
        const struct span *span = &lease->renewals.items[i].span;
        if (time_of(a, span->to) < time_ns && time_of(a, span->from) > renewed_ns) {
            renewed_ns = time_of(a, span->from);
        }
    }
    return renewed_ns + lease_ttl_ns(grant->fact.ttl);
}

static void end_by_former_leader(struct verifier *a, const struct lease *lease, struct grant *grant)
{
    const struct incidents *all = a->facts->incidents;
    int64_t renewed_ns = grant->expires_ns - lease_ttl_ns(grant->fact.ttl);
    int64_t queue_ns =
        (int64_t)(1 + a->leases->most_at_once / REVOCATIONS_AT_ONCE) * request_timeout_ns(a);
    ARRAY_EACH (it, *all) {
        int64_t until_ns = unaware_until_ns(a, it);
        if (until_ns == INT64_MIN || renewed_ns > until_ns + queue_ns) {
            continue;
        }
        int64_t expiry_ns = expiry_without_later_ns(a, lease, grant, it->from_ns);
        if (expiry_ns <= until_ns && expiry_ns < grant->expires_ns &&
            verifier_allows(
                a, it->kind == INCIDENT_PAUSE ? BUG_LEASE_ENDS_AFTER_PAUSE : BUG_RENEWED_LEASE_ENDS,
                it->member, it->from_ns,
                "the leader %s %s at %s and was replaced; without the later renewals, the "
                "lease %llx expired there at %s",
                it->name, trouble_words(it), verifier_seconds(a, it->from_ns),
                (unsigned long long)lease->base.id, verifier_seconds(a, expiry_ns))) {
            grant->expires_ns = expiry_ns;
        }
    }
}

static void end_by_older_lease(struct verifier *a, const struct lease *lease, struct grant *grant)
{
    const struct call *call = grant->fact.by->call;
    int64_t renewed_ns = grant->expires_ns - lease_ttl_ns(grant->fact.ttl);
    if (renewed_ns - request_timeout_ns(a) > call->end_ns) {
        return;
    }
    for (const struct grant *old = lease->grants.items; old < grant; old++) {
        int64_t expiry_ns = expiry_without_later_ns(a, lease, old, call->sent_ns);
        if (expiry_ns <= call->end_ns && expiry_ns >= call->sent_ns - request_timeout_ns(a) &&
            expiry_ns <= time_of(a, old->over.span.to) &&
            verifier_allows(a, BUG_EXPIRY_ENDS_NEW_LEASE, verifier_member(a, grant->fact.by),
                            call->sent_ns,
                            "an earlier lease with the ID %llx could expire at %s, before the new "
                            "one was granted",
                            (unsigned long long)lease->base.id, verifier_seconds(a, expiry_ns))) {
            grant->expires_ns = call->sent_ns;
        }
    }
}

void known_early_end(struct verifier *a, const struct lease *lease, struct grant *grant)
{
    if (a->facts->incidents != NULL && !lease->anonymous) {
        end_by_former_leader(a, lease, grant);
        end_by_older_lease(a, lease, grant);
    }
}

/* etcd repeats the revocation of an expired lease after its request timeout, even if the first
 * attempt has failed at once (ExpiredLeasesRetryInterval). */
bool known_dropped_expiry(struct verifier *a, const struct grant *grant, int64_t id,
                          int64_t time_ns, int64_t ending_ns)
{
    const struct incidents *all = a->facts->incidents;
    if (all == NULL) {
        return false;
    }
    ARRAY_EACH (it, *all) {
        if (it->kind != INCIDENT_DROPS_EXPIRY || it->number != (uint64_t)id ||
            it->from_ns < grant->fact.by->call->sent_ns || it->from_ns > time_ns ||
            time_ns - it->from_ns >= request_timeout_ns(a) + ending_ns) {
            continue;
        }
        const struct incident *office =
            incident_during(all, INCIDENT_LEADER, it->member, it->from_ns, it->from_ns);
        if (office != NULL && office->to_ns >= time_ns) {
            return verifier_allows(
                a, BUG_DROPPED_EXPIRY, it->member, it->from_ns,
                "Raft dropped the revocation of the lease %llx on the leader %s at "
                "%s, which repeats it only after its request timeout",
                (unsigned long long)id, it->name, verifier_seconds(a, it->from_ns));
        }
    }
    return false;
}

bool known_late_renewal(struct verifier *a, const struct exchange *x, const struct grant *grant,
                        struct span span)
{
    const struct incidents *all = a->facts->incidents;
    const struct exchange *ender = grant->over.by;
    if (all == NULL || x->call->method != METHOD_LEASE_KEEP_ALIVE || ender == NULL) {
        return false;
    }
    size_t member = verifier_member(a, x);
    int64_t sent_ns = time_of(a, span.from);
    int64_t ended_ns = time_of(a, grant->over.span.to);
    ARRAY_EACH (it, *all) {
        if (it->from_ns < ended_ns && sent_ns <= unaware_until_ns(a, it) &&
            (it->member == member || x->term < ender->term) &&
            verifier_allows(a,
                            it->kind == INCIDENT_PAUSE ? BUG_PAUSED_LEADER_RENEWS
                                                       : BUG_STALLED_LEADER_RENEWS,
                            it->member, it->from_ns,
                            "the leader %s %s at %s and was replaced, which it did not know at the "
                            "renewal of %s",
                            it->name, trouble_words(it), verifier_seconds(a, it->from_ns),
                            verifier_seconds(a, sent_ns))) {
            return true;
        }
    }
    const struct incident *leader =
        incident_during(all, INCIDENT_LEADER, SIZE_MAX, sent_ns, sent_ns);
    return leader != NULL && ender->call->method == METHOD_LEASE_REVOKE &&
           verifier_member(a, ender) != leader->member && x->term >= ender->term &&
           sent_ns - ended_ns <= a->facts->election_ns &&
           verifier_allows(a, BUG_RENEWAL_AFTER_REVOCATION, leader->member, sent_ns,
                           "the renewal was sent %lld ms after a follower had answered the "
                           "revocation, in the same term",
                           (long long)((sent_ns - ended_ns) / MS_NS));
}

/* Returns the first leadership of another member that began after this one; NULL: there is none. */
static const struct incident *successor_of(const struct incidents *all,
                                           const struct incident *office)
{
    ARRAY_EACH (next, *all) {
        if (next->kind == INCIDENT_LEADER && next->member != office->member &&
            next->from_ns > office->from_ns) {
            return next;
        }
    }
    return NULL;
}

bool known_stale_lease(struct verifier *a, const struct exchange *x)
{
    const struct incidents *all = a->facts->incidents;
    const struct call *call = x->call;
    if (all == NULL) {
        return a->facts->etcd;
    }
    ARRAY_EACH (it, *all) {
        /* A member stops serving leases a little after Raft has made it a follower. */
        bool serves = it->kind == INCIDENT_LEADER && it->from_ns <= call->end_ns &&
                      it->to_ns >= call->sent_ns - a->facts->election_ns;
        const struct incident *next = serves ? successor_of(all, it) : NULL;
        if (next != NULL && next->from_ns <= call->end_ns) {
            return verifier_allows(a, BUG_STALE_TIME_TO_LIVE, it->member, it->from_ns,
                                   "%s still acted as the leader at the LeaseTimeToLive of %s, "
                                   "although %s had replaced it at %s",
                                   it->name, verifier_seconds(a, call->sent_ns), next->name,
                                   verifier_seconds(a, next->from_ns));
        }
    }
    return false;
}

/* Locks and permissions -------------------------------------------------------------------------*/

bool known_lost_key(struct verifier *a, const struct exchange *x, struct slice key,
                    int64_t revision)
{
    bool locks = x->call->method == METHOD_LOCK;
    return a->facts->incidents != NULL &&
           verifier_allows(a, locks ? BUG_LOCK_WITHOUT_LEASE : BUG_ELECTION_WITHOUT_LEASE,
                           verifier_member(a, x), x->call->end_ns,
                           "the call waited from %s to %s behind an older key; its own key %s was "
                           "gone after revision %lld",
                           verifier_seconds(a, x->call->sent_ns),
                           verifier_seconds(a, x->call->end_ns), fields_quoted(a->scratch, key),
                           (long long)revision);
}

/* True if members check the permission for the request when they apply its entry. */
static bool is_checked_in_log(struct verifier *a, const struct exchange *x)
{
    enum call_method method = x->call->method;
    struct model_steps steps = {0};
    if (method != METHOD_TXN) {
        return method == METHOD_PUT || method == METHOD_DELETE_RANGE ||
               method == METHOD_LEASE_REVOKE || method == METHOD_UNLOCK || is_claim(x) ||
               method == METHOD_PROCLAIM || method == METHOD_RESIGN || is_auth(x);
    }
    /* etcd takes a nested transaction for a write. */
    model_steps(a->scratch, model_op(a->scratch, call_request(x->call, a->scratch)), NULL, NULL,
                &steps);
    for (size_t i = 1; i < steps.count; i++) {
        if (steps.items[i]->request_case != OP_RANGE) {
            return true;
        }
    }
    return false;
}

static const char *user_words(struct verifier *a, const struct exchange *x)
{
    const char *user = x->call->route->user;
    return user != NULL ? fields_quoted(a->scratch, slice_str(user)) : "a client without a user";
}

const struct incident *verifier_alarm_during(struct verifier *a, const struct exchange *x)
{
    if (a->facts->incidents == NULL || !is_checked_in_log(a, x)) {
        return NULL;
    }
    size_t member = x->outcome == OUTCOME_UNKNOWN ? SIZE_MAX : verifier_member(a, x);
    return incident_during(a->facts->incidents, INCIDENT_ALARM, member, x->call->sent_ns,
                           x->call->end_ns);
}

bool known_unchecked(struct verifier *a, const struct exchange *x)
{
    const struct call *call = x->call;
    const struct incident *alarm = verifier_alarm_during(a, x);
    return alarm != NULL &&
           verifier_allows(a, BUG_ALARM_SKIPS_PERMISSIONS, alarm->member, alarm->from_ns,
                           "%s had an alarm since %s when it applied the %s of %s, which lacks "
                           "the permission for it",
                           alarm->name, verifier_seconds(a, alarm->from_ns),
                           call_method_name(call->method), user_words(a, x));
}

bool known_auth_differs(struct verifier *a, const struct exchange *change, int64_t time_ns)
{
    const struct incidents *all = a->facts->incidents;
    const struct call *call = change->call;
    if (all == NULL || call->sent_ns > time_ns ||
        (call->route->user != NULL && strcmp(call->route->user, "root") == 0)) {
        return false;
    }
    const struct incident *alarm =
        incident_during(all, INCIDENT_ALARM, SIZE_MAX, call->sent_ns, call->end_ns);
    const struct incident *checks =
        alarm != NULL ? incident_checks_again(all, SIZE_MAX, call->sent_ns, time_ns) : NULL;
    return checks != NULL && checks->member != alarm->member &&
           verifier_allows(
               a, BUG_ALARM_SKIPS_PERMISSIONS, alarm->member, alarm->from_ns,
               "users or roles can differ: the %s of %s at %s met an alarm on %s, which "
               "then checks no "
               "permission; %s does since its start or snapshot of %s",
               call_method_name(call->method), user_words(a, change),
               verifier_seconds(a, call->sent_ns), alarm->name, checks->name,
               verifier_seconds(a, checks->from_ns));
}
