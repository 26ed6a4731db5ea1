#include "leases.h"

#include "base/duration.h"
#include "base/ordered.h"
#include "deviation.h"
#include "keys.h"

/* Time in which a leader without faults notices, commits and applies the end of a lease. */
#define EXPIRY_NS (2 * SEC_NS)
/* A leader ends at most so many leases in a second, as in etcd. */
#define EXPIRIES_A_SECOND 1000
/* quorated ends them in steps. */
#define EXPIRIES_AT_ONCE  100
#define EXPIRIES_PAUSE_NS (100 * MS_NS)
/* Longer times to live are cut to this, so that sums of times fit 64 bits. */
#define TTL_LONGEST INT64_C(1000000000)

int64_t lease_ttl_ns(int64_t ttl)
{
    return (ttl < 1 ? 1 : ttl < TTL_LONGEST ? ttl : TTL_LONGEST) * SEC_NS;
}

static bool is_answered(const struct lease_fact *fact)
{
    return fact->by->outcome == OUTCOME_OK;
}

static void renew(const struct verifier *a, struct grant *grant, const struct lease_fact *fact)
{
    const struct responses_facts *facts = a->facts;
    int64_t from_ns = fact == &grant->fact ? fact->by->call->sent_ns : time_of(a, fact->span.from);
    int64_t to_ns = from_ns + lease_ttl_ns(fact->ttl);
    int64_t lost_ns = facts->early_ns != NULL ? facts->early_ns(facts->data, from_ns, to_ns) : 0;
    to_ns -= lost_ns > facts->grace_ns ? lost_ns - facts->grace_ns : 0;
    if (grant->renewer == NULL || to_ns > grant->expires_ns) {
        grant->expires_ns = to_ns;
        grant->renewer = fact->by;
    }
}

/* Notes that the lease did not exist at some moment of the fact. */
static void end_grants(struct lease *lease, const struct lease_fact *fact)
{
    for (size_t i = 0; i < lease->grants.count; i++) {
        struct lease_fact *over = &lease->grants.items[i].over;
        if (!precedes(lease->grants.items[i].fact.span, fact->span)) {
            continue;
        }
        over->by = fact->span.to < over->span.to ? fact->by : over->by;
        over->span.to = fact->span.to < over->span.to ? fact->span.to : over->span.to;
        over->span.high = fact->span.high < over->span.high ? fact->span.high : over->span.high;
    }
}

static bool overlaps(const struct grant *grant, struct span from, struct span to)
{
    return !precedes(to, grant->fact.span) && !precedes(grant->over.span, from);
}

/* Returns the only life of the lease that can overlap the span, or NULL. */
static struct grant *only_grant(struct lease *lease, struct span span)
{
    struct grant *found = NULL;
    for (size_t i = 0; i < lease->grants.count; i++) {
        if (overlaps(&lease->grants.items[i], span, span)) {
            if (found != NULL) {
                return NULL;
            }
            found = &lease->grants.items[i];
        }
    }
    return found;
}

static int64_t doubtful_after(const struct verifier *a, const struct lease *lease,
                              const struct grant *grant)
{
    int64_t time_ns = grant->expires_ns;
    for (size_t i = 0; i < lease->revokes.count; i++) {
        struct span revoke = lease->revokes.items[i].span;
        if (time_of(a, revoke.to) < time_ns && !precedes(revoke, grant->fact.span)) {
            time_ns = time_of(a, revoke.to);
        }
    }
    return time_ns;
}

static void prepare(struct verifier *a, struct lease *lease)
{
    lease->prepared = true;
    if (lease->grants.count == 0 && a->leases->anonymous.count > 0 && lease->base.id != 0) {
        lease->anonymous = true;
        struct grant *grant = ARRAY_PUSH(a->mem, lease->grants);
        grant->fact.by = a->leases->anonymous.items[0].by;
        grant->fact.span = verifier_span_between(a, 0, CALL_NONE);
    }
    for (size_t i = 0; i < lease->grants.count; i++) {
        struct grant *grant = &lease->grants.items[i];
        grant->over.span = (struct span){.to = CALL_NONE, .high = INT64_MAX};
        renew(a, grant, &grant->fact);
    }
    for (size_t i = 0; i < lease->absences.count; i++) {
        end_grants(lease, &lease->absences.items[i]);
    }
    for (size_t i = 0; i < lease->renewals.count; i++) {
        struct grant *grant = only_grant(lease, lease->renewals.items[i].span);
        if (grant != NULL) {
            renew(a, grant, &lease->renewals.items[i]);
        }
    }
    for (size_t i = 0; i < lease->grants.count && !lease->anonymous; i++) {
        struct grant *grant = &lease->grants.items[i];
        (void)deviation_is_claimed(
            a, &(struct deviation){DEVIATION_EARLY_EXPIRY, .lease = lease, .grant = grant,
                                   .time_ns = grant->expires_ns, .expires_ns = &grant->expires_ns});
    }
    /* A lease that was revoked has not expired. */
    for (size_t i = 0; i < lease->revokes.count && !a->other_writers; i++) {
        const struct lease_fact *revoke = &lease->revokes.items[i];
        struct grant *grant = is_answered(revoke) ? only_grant(lease, revoke->span) : NULL;
        if (grant != NULL && grant->expires_ns == INT64_MAX) {
            verifier_fail(a, RULE_LEASE_ENDED, revoke->by, grant->renewer,
                          "a lease was revoked twice");
        } else if (grant != NULL) {
            grant->expires_ns = INT64_MAX;
            grant->renewer = revoke->by;
        }
    }
    for (size_t i = 0; i < lease->grants.count; i++) {
        lease->grants.items[i].doubtful_ns = doubtful_after(a, lease, &lease->grants.items[i]);
    }
}

struct lease *lease_of(struct verifier *a, int64_t id)
{
    struct lease *lease = (struct lease *)model_lease(&a->model, id);
    if (!lease->prepared) {
        prepare(a, lease);
    }
    return lease;
}

bool lease_is_unique(struct verifier *a, int64_t id)
{
    return lease_of(a, id)->grants.count == 1;
}

/* Returns the time in which a leader ends a lease that is not renewed. A new one adds an election
 * timeout. */
static int64_t longest_life_ns(const struct verifier *a, const struct grant *grant)
{
    return lease_ttl_ns(model_granted_ttl(grant->fact.ttl, a->facts->election_ns)) + EXPIRY_NS +
           verifier_patience_ns(a);
}

static struct responses_lease seen_at(const struct verifier *a, const struct lease *lease,
                                      const struct grant *grant, int64_t now_ns)
{
    return (struct responses_lease){
        .touched_ns = lease->touched_ns,
        .ttl_ns = lease_ttl_ns(model_granted_ttl(grant->fact.ttl, a->facts->election_ns)),
        .queue_ns = (int64_t)(a->leases->most_at_once / EXPIRIES_AT_ONCE) * EXPIRIES_PAUSE_NS,
        .seen_ns = now_ns};
}

/* True if the lease has lived for longer than it would without faults. */
static bool is_late(const struct verifier *a, const struct lease *lease, const struct grant *grant,
                    int64_t now_ns)
{
    const struct responses_facts *facts = a->facts;
    const struct responses_lease seen = seen_at(a, lease, grant, now_ns);
    if (lease->anonymous || now_ns < seen.touched_ns || now_ns - seen.ttl_ns < seen.touched_ns) {
        return false;
    }
    return facts->lease_is_late != NULL ? facts->lease_is_late(facts->data, seen)
                                        : now_ns - longest_life_ns(a, grant) >= seen.touched_ns;
}

/* True if a leader had the time and the quorum to end the lease. A renewal without a response may
 * arrive just before the lease expires, so each can add a whole time to live. A grant without one
 * may take effect at any time. */
static bool leader_had_time(const struct verifier *a, const struct lease *lease,
                            const struct grant *grant, int64_t now_ns)
{
    const struct responses_facts *facts = a->facts;
    struct responses_lease seen = seen_at(a, lease, grant, now_ns);
    if (facts->lease_is_overdue == NULL || !is_answered(&grant->fact) || now_ns < seen.touched_ns ||
        (now_ns - seen.touched_ns) / seen.ttl_ns <= (int64_t)lease->unanswered) {
        return false;
    }
    seen.ttl_ns += (int64_t)lease->unanswered * (seen.ttl_ns + facts->grace_ns);
    return facts->lease_is_overdue(facts->data, seen);
}

/* True if the lease had to have ended by this time. */
static bool is_overdue(const struct verifier *a, const struct lease *lease,
                       const struct grant *grant, int64_t now_ns)
{
    const struct responses_facts *facts = a->facts;
    int64_t queue_ns = (int64_t)(a->leases->most_at_once / EXPIRIES_A_SECOND) * SEC_NS;
    if (lease->anonymous || a->epoch + 1 + facts->later_epochs != facts->epoch_count) {
        return false;
    }
    for (size_t i = 0; i < facts->calm_count; i++) {
        const struct responses_calm *calm = &facts->calms[i];
        int64_t from_ns = calm->from_ns > lease->touched_ns ? calm->from_ns : lease->touched_ns;
        from_ns = facts->current_since_ns > from_ns ? facts->current_since_ns : from_ns;
        int64_t due_ns = from_ns + longest_life_ns(a, grant) + queue_ns;
        if (due_ns <= calm->to_ns && due_ns <= now_ns) {
            return true;
        }
    }
    return leader_had_time(a, lease, grant, now_ns);
}

bool lease_may_exist(struct verifier *a, int64_t id, struct span span)
{
    const struct lease *lease = lease_of(a, id);
    int64_t now_ns = time_of(a, span.from);
    ARRAY_EACH (grant, lease->grants) {
        if (overlaps(grant, span, span) &&
            (!is_overdue(a, lease, grant, now_ns) ||
             deviation_is_claimed(a, &(struct deviation){DEVIATION_OVERDUE_LEASE, .grant = grant,
                                                         .lease_id = id, .time_ns = now_ns,
                                                         .ending_ns = EXPIRY_NS}))) {
            return true;
        }
    }
    return a->other_writers;
}

static bool may_be_revoked(const struct lease *lease, struct span from, struct span to)
{
    for (size_t i = 0; i < lease->revokes.count; i++) {
        struct span revoke = lease->revokes.items[i].span;
        if (!precedes(revoke, from) && !precedes(to, revoke)) {
            return true;
        }
    }
    return false;
}

/* Returns a grant that is certainly in force during the span, or NULL. */
static const struct grant *grant_in_force(struct verifier *a, int64_t id, struct span span)
{
    const struct lease *lease = lease_of(a, id);
    for (size_t i = 0; i < lease->grants.count && !a->other_writers; i++) {
        const struct grant *grant = &lease->grants.items[i];
        if (grant->doubtful_ns >= time_of(a, span.from) && precedes(grant->fact.span, span) &&
            grant->expires_ns > time_of(a, span.to) &&
            !may_be_revoked(lease, grant->fact.span, span)) {
            return grant;
        }
    }
    return NULL;
}

bool lease_may_be_absent(struct verifier *a, int64_t id, struct span span)
{
    return grant_in_force(a, id, span) == NULL;
}

bool lease_may_delete(struct verifier *a, int64_t id, int64_t after, int64_t until)
{
    const struct lease *lease = lease_of(a, id);
    after = lease->grants.count == 1 && lease->with_key > after ? lease->with_key : after;
    if (after >= until) {
        return false;
    }
    struct span from = verifier_span_of_revision(a, after + 1);
    struct span to = verifier_span_of_revision(a, until);
    ARRAY_EACH (grant, lease->grants) {
        if (overlaps(grant, from, to) && grant->expires_ns <= time_of(a, to.to)) {
            return true;
        }
    }
    return may_be_revoked(lease, from, to);
}

/* Returns the last grant that may precede the span, or NULL. */
static const struct grant *last_grant(const struct lease *lease, struct span span)
{
    for (size_t i = lease->grants.count; i-- > 0;) {
        if (!precedes(span, lease->grants.items[i].fact.span)) {
            return &lease->grants.items[i];
        }
    }
    return NULL;
}

/* True if each life of the lease that can overlap the span is late. */
static bool all_are_late(const struct verifier *a, const struct lease *lease, struct span span)
{
    ARRAY_EACH (grant, lease->grants) {
        if (overlaps(grant, span, span) && !is_late(a, lease, grant, time_of(a, span.from))) {
            return false;
        }
    }
    return true;
}

/* Returns the LeaseTimeToLive by which the grant is taken as ended, if the grant cannot have ended
 * by then; otherwise NULL. etcd answers that call without Raft, so the mistake is in that response,
 * and not in the later ones that show the lease. */
static const struct lease_fact *false_end(struct verifier *a, const struct lease *lease,
                                          const struct grant *grant)
{
    ARRAY_EACH (absence, lease->absences) {
        if (a->facts->etcd && absence->by == grant->over.by &&
            absence->by->call->method == METHOD_LEASE_TIME_TO_LIVE &&
            grant_in_force(a, lease->base.id, absence->span) == grant) {
            return absence;
        }
    }
    return NULL;
}

void lease_exists(struct verifier *a, const struct exchange *x, int64_t id, struct span span)
{
    const struct lease *lease = lease_of(a, id);
    const struct grant *grant = last_grant(lease, span);
    if (lease_may_exist(a, id, span)) {
        verifier_held(a, RULE_LEASE_ENDED);
        a->verdict->late_lease |= !a->other_writers && all_are_late(a, lease, span);
        return;
    }
    const struct lease_fact *end = grant != NULL ? false_end(a, lease, grant) : NULL;
    if (grant == NULL) {
        verifier_fail(a, RULE_PHANTOM, x, NULL,
                      "a response refers to the lease %llx, which was never granted",
                      verifier_lease(a, id));
    } else if (overlaps(grant, span, span)) {
        verifier_fail(a, RULE_LEASE_LATE, x, grant->renewer,
                      "the lease %llx or its key still exists after the lease must have expired",
                      verifier_lease(a, id));
    } else if (end != NULL) {
        lease_is_absent(a, end->by, id, end->span);
    } else if (!deviation_is_claimed(a, &(struct deviation){DEVIATION_LEASE_AFTER_ITS_END, .x = x,
                                                            .lease = lease, .grant = grant,
                                                            .order = span.from})) {
        verifier_fail(
            a, RULE_LEASE_ENDED, x, grant->over.by,
            "the lease %llx or its key still exists after the lease has expired or was revoked",
            verifier_lease(a, id));
    }
}

static void fail_early(struct verifier *a, const struct exchange *x, const struct grant *grant,
                       const char *what, uint32_t order)
{
    if (grant->expires_ns == INT64_MAX) {
        verifier_fail(a, RULE_LEASE_EARLY, x, grant->renewer,
                      "%s was gone before the lease was revoked", what);
        return;
    }
    verifier_fail(a, RULE_LEASE_EARLY, x, grant->renewer,
                  "%s was gone %lld ms before the lease could expire", what,
                  (long long)((grant->expires_ns - time_of(a, order) + MS_NS - 1) / MS_NS));
}

void lease_is_absent(struct verifier *a, const struct exchange *x, int64_t id, struct span span)
{
    const struct grant *grant = grant_in_force(a, id, span);
    if (grant != NULL) {
        fail_early(a, x, grant, "a lease", span.to);
    } else if (lease_of(a, id)->grants.count > 0 && !a->other_writers) {
        verifier_held(a, RULE_LEASE_EARLY);
        if (lease_of(a, id)->revokes.count == 0) {
            verifier_held(a, RULE_LEASE_LATE);
        }
    }
}

ORDER_BY(by_first_grant, struct lease *, (*it)->grants.items[0].fact.span.from)

static void sort_by_grant(struct verifier *a, struct lease_book *book)
{
    for (size_t i = 0; i < a->model.leases.count; i++) {
        struct lease *lease = lease_of(a, a->model.leases.items[i]->id);
        if (lease->grants.count > 0) {
            *ARRAY_PUSH(a->mem, book->by_grant) = lease;
        }
    }
    sort_stable(book->by_grant.items, book->by_grant.count, sizeof(void *), by_first_grant, NULL,
                a->mem);
}

void lease_others_are_absent(struct verifier *a, const struct exchange *x, const struct map *ids,
                             struct span span)
{
    struct lease_book *book = a->leases;
    if (book->by_grant.count == 0) {
        sort_by_grant(a, book);
    }
    struct lease **leases = book->by_grant.items;
    while (book->begun < book->by_grant.count &&
           leases[book->begun]->grants.items[0].fact.span.from <= span.to) {
        book->begun++;
    }
    for (size_t i = book->over; i < book->begun; i++) {
        struct lease *lease = leases[i];
        size_t doubtful = 0;
        if (map_get(ids, (uint64_t)lease->base.id) == NULL) {
            lease_is_absent(a, x, lease->base.id, span);
        }
        while (doubtful < lease->grants.count &&
               lease->grants.items[doubtful].doubtful_ns < x->call->queued_ns) {
            doubtful++;
        }
        if (doubtful == lease->grants.count) {
            leases[i] = leases[book->over];
            leases[book->over++] = lease;
        }
    }
}

void lease_has_key(struct verifier *a, const struct exchange *x, int64_t id, int64_t revision,
                   struct span span)
{
    if (id != 0) {
        struct lease *lease = lease_of(a, id);
        lease->with_key = revision > lease->with_key ? revision : lease->with_key;
        lease_exists(a, x, id, span);
    }
}

void lease_deleted_key(struct verifier *a, const struct exchange *x, int64_t id, int64_t first,
                       int64_t last)
{
    struct span span = {0, revision_at(a, last)->seen, 2 * first, 2 * last};
    verifier_held(a, RULE_LEASE_KEYS);
    end_grants(lease_of(a, id), &(struct lease_fact){.by = x, .span = span});
}

/* Returns the first response, from before the call of `x`, which says too early that the grant has
 * ended; NULL: there is none. */
static const struct lease_fact *first_early_absence(struct verifier *a, const struct exchange *x,
                                                    int64_t id, const struct grant *grant)
{
    const struct lease_fact *first = NULL;
    ARRAY_EACH (absence, lease_of(a, id)->absences) {
        if (absence->span.to < (first != NULL ? first->span.to : x->call->sent_order) &&
            grant_in_force(a, id, absence->span) == grant) {
            first = absence;
        }
    }
    return first;
}

void lease_fail_key_gone(struct verifier *a, const struct exchange *x,
                         const struct model_version *v, int64_t gap)
{
    const char *name = verifier_key(a, v->key->name);
    struct span span = verifier_span_of_revision(a, gap);
    const struct grant *grant = grant_in_force(a, v->lease, span);
    const struct lease_fact *told =
        grant != NULL ? first_early_absence(a, x, v->lease, grant) : NULL;
    if (told != NULL) {
        fail_early(a, told->by, grant, "a lease", told->span.to);
    } else if (grant != NULL) {
        fail_early(a, x, grant, name, span.to);
    } else {
        verifier_fail(a, RULE_LEASE_KEYS, x, writer_of(a, v->revision),
                      "%s was deleted while its lease %llx still had keys", name,
                      verifier_lease(a, v->lease));
    }
}

void lease_book_add_causes(struct verifier *a)
{
    for (size_t i = 0; i < a->leases->anonymous.count; i++) {
        const struct exchange *x = a->leases->anonymous.items[i].by;
        if (is_claim(x) && may_have_effect(x)) {
            *ARRAY_PUSH(a->mem, a->pendings->causes_ns) = x->call->sent_ns;
        }
    }
    for (size_t i = 0; i < a->model.leases.count; i++) {
        const struct lease *lease = lease_of(a, a->model.leases.items[i]->id);
        int64_t revoked_ns = INT64_MAX;
        ARRAY_EACH (revoke, lease->revokes) {
            if (!is_answered(revoke) && revoke->by->call->sent_ns < revoked_ns) {
                revoked_ns = revoke->by->call->sent_ns;
            }
        }
        for (size_t k = 0; lease->base.keys.count > 0 && k < lease->grants.count; k++) {
            int64_t expires_ns = lease->grants.items[k].expires_ns;
            if (expires_ns != INT64_MAX) {
                *ARRAY_PUSH(a->mem, a->pendings->causes_ns) =
                    revoked_ns < expires_ns ? revoked_ns : expires_ns;
            }
        }
    }
}
