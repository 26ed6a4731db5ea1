/* The known bugs of etcd that concern leases, locks and elections.
 *
 * renewal-after-revocation covers the whole first election timeout unless the leader has shown the
 * end of the lease, so a new bug in that time can be mistaken for it.
 *
 * etcd does not detect a jump of its monotonic clock, so a lease may expire early by the size of
 * the jump. */
#include "leases.h"
#include "evidence.h"
#include "fields.h"
#include "pb/rpc.pb-c.h"

/* A leader proposes the ends of so many leases at a time (etcd: maxPendingRevokes). Each waits for
 * 5s and two election timeouts. */
#define REVOCATIONS_AT_ONCE 16

/* Returns the first leadership of another member that began after this one and after the time;
 * NULL: there is none. */
static const struct incident *successor_of(const struct incidents *all,
                                           const struct incident *office, int64_t time_ns)
{
    ARRAY_EACH (next, *all) {
        if (next->kind == INCIDENT_LEADER && next->member != office->member &&
            next->from_ns > MAX(office->from_ns, time_ns)) {
            return next;
        }
    }
    return NULL;
}

/* If the incident has stopped the Raft loop of a leader that was replaced meanwhile, returns until
 * when that leader did not know it; otherwise INT64_MIN. The loop waits for the disk, and for the
 * lock of the leases when the leader steps down. Those two are issue 15247, and the other rows are
 * about a pause of the whole process. */
static int64_t unaware_until_ns(const struct bug *bug, const struct verifier *a,
                                const struct incident *it)
{
    const struct incidents *all = a->facts->incidents;
    bool stops = bug->issue == 15247
                     ? it->kind == INCIDENT_DISK_FAULT || it->kind == INCIDENT_LEASES_HELD
                     : it->kind == INCIDENT_PAUSE;
    const struct incident *office =
        stops ? incident_during(all, INCIDENT_LEADER, it->member, it->from_ns, it->to_ns) : NULL;
    const struct incident *next = office != NULL ? successor_of(all, office, it->from_ns) : NULL;
    if (next == NULL || next->from_ns - 2 * a->facts->election_ns > it->to_ns) {
        return INT64_MIN;
    }
    return MIN(MAX(office->to_ns, it->to_ns), time_of(a, a->orders));
}

static const char *trouble_words(const struct incident *trouble)
{
    switch (trouble->kind) {
    case INCIDENT_PAUSE: return "was paused";
    case INCIDENT_LEASES_HELD: return "was paused in the lease code";
    default: return "had a disk fault";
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

/* Lowers the time before which the grant cannot expire. */
static bool ended_by_former_leader(const struct bug *bug, struct verifier *a, struct deviation *d)
{
    const struct lease *lease = d->lease;
    const struct grant *grant = d->grant;
    const struct incidents *all = a->facts->incidents;
    int64_t renewed_ns = d->time_ns - lease_ttl_ns(grant->fact.ttl);
    int64_t queue_ns =
        (int64_t)(1 + a->leases->most_at_once / REVOCATIONS_AT_ONCE) * request_timeout_ns(a);
    ARRAY_EACH (it, *all) {
        int64_t until_ns = unaware_until_ns(bug, a, it);
        if (until_ns == INT64_MIN || renewed_ns > until_ns + queue_ns) {
            continue;
        }
        int64_t expiry_ns = expiry_without_later_ns(a, lease, grant, it->from_ns);
        if (expiry_ns <= until_ns && expiry_ns < grant->expires_ns &&
            verifier_allows(
                a, bug, it->member, it->from_ns,
                "the leader %s %s at %s and was replaced; without the later renewals, the "
                "lease %llx expired there at %s",
                it->name, trouble_words(it), verifier_seconds(a, it->from_ns),
                (unsigned long long)lease->base.id, verifier_seconds(a, expiry_ns))) {
            *d->expires_ns = expiry_ns;
        }
    }
    return false;
}

static bool ended_by_older_lease(const struct bug *bug, struct verifier *a, struct deviation *d)
{
    const struct lease *lease = d->lease;
    const struct grant *grant = d->grant;
    const struct call *call = grant->fact.by->call;
    int64_t renewed_ns = grant->expires_ns - lease_ttl_ns(grant->fact.ttl);
    if (renewed_ns - request_timeout_ns(a) > call->end_ns) {
        return false;
    }
    for (const struct grant *old = lease->grants.items; old < grant; old++) {
        int64_t expiry_ns = expiry_without_later_ns(a, lease, old, call->sent_ns);
        if (expiry_ns <= call->end_ns && expiry_ns >= call->sent_ns - request_timeout_ns(a) &&
            expiry_ns <= time_of(a, old->over.span.to) &&
            verifier_allows(a, bug, verifier_member(a, grant->fact.by), call->sent_ns,
                            "an earlier lease with the ID %llx could expire at %s, before the new "
                            "one was granted",
                            (unsigned long long)lease->base.id, verifier_seconds(a, expiry_ns))) {
            *d->expires_ns = call->sent_ns;
        }
    }
    return false;
}

/* True if the call is a renewal, and another call has shown the end of the lease. */
static bool is_late_renewal(const struct deviation *d)
{
    return d->x->call->method == METHOD_LEASE_KEEP_ALIVE && d->grant->over.by != NULL;
}

static bool renewed_by_former_leader(const struct bug *bug, struct verifier *a, struct deviation *d)
{
    if (!is_late_renewal(d)) {
        return false;
    }
    size_t member = verifier_member(a, d->x);
    int64_t sent_ns = time_of(a, d->order);
    int64_t ended_ns = time_of(a, d->grant->over.span.to);
    ARRAY_EACH (it, *a->facts->incidents) {
        if (it->from_ns < ended_ns && sent_ns <= unaware_until_ns(bug, a, it) &&
            (it->member == member || d->x->term < d->grant->over.by->term) &&
            verifier_allows(a, bug, it->member, it->from_ns,
                            "the leader %s %s at %s and was replaced, which it did not know at the "
                            "renewal of %s",
                            it->name, trouble_words(it), verifier_seconds(a, it->from_ns),
                            verifier_seconds(a, sent_ns))) {
            return true;
        }
    }
    return false;
}

/* True if the leader has made this response, even if a follower has passed it on. */
static bool is_from_leader(struct verifier *a, const struct exchange *x, size_t leader)
{
    return call_goes_to_leader(x->call) || verifier_member(a, x) == leader;
}

/* True if a revocation of this grant was sent before the renewal. */
static bool was_revoked(const struct deviation *d)
{
    ARRAY_EACH (revoke, d->lease->revokes) {
        if (revoke->span.from < d->order && !precedes(revoke->span, d->grant->fact.span)) {
            return true;
        }
    }
    return false;
}

/* Returns the revision that the leader had when it got the renewal; 0 if a follower got it. */
static int64_t revision_at_renewal(struct verifier *a, const struct deviation *d, size_t leader)
{
    const struct call_message *messages = a->log->messages.items;
    uint32_t i = verifier_member(a, d->x) == leader ? d->x->call->first_message : CALL_NONE;
    while (i != CALL_NONE && (!messages[i].received || messages[i].order < d->order)) {
        i = messages[i].next;
    }
    const Etcdserverpb__LeaseKeepAliveResponse *response =
        i != CALL_NONE ? call_message_unpack(a->log, &messages[i], a->scratch) : NULL;
    return response != NULL && response->header != NULL ? response->header->revision : 0;
}

/* True if a response of the leader from before the renewal lacks the lease, or has a revision at
 * which it was gone. The span of a response can end before that response, if others show its
 * revision first. */
static bool has_shown_end(struct verifier *a, const struct deviation *d, size_t leader)
{
    ARRAY_EACH (absence, d->lease->absences) {
        const struct call *call = absence->by->call;
        uint32_t order =
            call->method == METHOD_LEASE_KEEP_ALIVE ? absence->span.to : call->end_order;
        if (precedes(d->grant->fact.span, absence->span) && order < d->order &&
            is_from_leader(a, absence->by, leader)) {
            return true;
        }
    }
    for (const struct exchange *x = a->exchanges; x < a->exchanges + a->log->calls.count; x++) {
        if (x->outcome == OUTCOME_OK && x->call->end_order < d->order &&
            2 * (int64_t)x->revision >= d->grant->over.span.high &&
            verifier_member(a, x) == leader) {
            return true;
        }
    }
    return false;
}

/* True if the leader itself had got the revocation, and responded only after the renewal. A
 * revocation of an earlier grant, or one that was sent after the end, shows nothing. */
static bool is_revoking(struct verifier *a, const struct deviation *d, size_t leader)
{
    ARRAY_EACH (revoke, d->lease->revokes) {
        const struct call *call = revoke->by->call;
        if (call->sent_order < d->grant->over.span.to && call->end_order > d->order &&
            !precedes(revoke->span, d->grant->fact.span) &&
            verifier_member(a, revoke->by) == leader) {
            return true;
        }
    }
    return false;
}

/* True if a response had shown a later revision than this one by that time. */
static bool has_lacked_since(const struct verifier *a, int64_t revision, int64_t time_ns)
{
    for (const struct exchange *x = a->exchanges; x < a->exchanges + a->log->calls.count; x++) {
        if (x->outcome == OUTCOME_OK && !x->inherited && x->revision > revision &&
            x->call->end_ns <= time_ns) {
            return true;
        }
    }
    return false;
}

/* True if something has held up the leader without a break between the two times. */
static bool is_held_up(const struct incidents *all, size_t leader, int64_t from_ns, int64_t to_ns)
{
    int64_t since_ns = to_ns;
    ARRAY_EACH (it, *all) {
        bool holds = it->kind == INCIDENT_DEFRAGMENTING || it->kind == INCIDENT_DISK_FAULT ||
                     it->kind == INCIDENT_LEASES_HELD;
        if (holds && it->member == leader && it->to_ns >= to_ns) {
            since_ns = MIN(since_ns, it->from_ns);
        }
    }
    return since_ns < to_ns && (since_ns <= from_ns || is_held_up(all, leader, from_ns, since_ns));
}

/* The leader must not have shown that it has applied the revocation. After an election timeout, the
 * run also has to show that it has been behind since then, or what has held it up. A later write or
 * fault explains nothing. */
static bool renewed_before_applying(const struct bug *bug, struct verifier *a, struct deviation *d)
{
    const struct incidents *all = a->facts->incidents;
    int64_t sent_ns = time_of(a, d->order);
    const struct incident *office =
        incident_during(all, INCIDENT_LEADER, SIZE_MAX, sent_ns, sent_ns);
    if (!is_late_renewal(d) || office == NULL || !was_revoked(d) ||
        d->x->term < d->grant->over.by->term) {
        return false;
    }
    const size_t leader = office->member;
    const struct span end = d->grant->over.span;
    const int64_t revision = revision_at_renewal(a, d, leader);
    if (2 * revision >= end.high || has_shown_end(a, d, leader)) {
        return false;
    }
    int64_t ended_ns = time_of(a, end.to);
    int64_t due_ns = ended_ns + a->facts->election_ns;
    bool is_behind =
        (revision != 0 && has_lacked_since(a, revision, due_ns)) || is_revoking(a, d, leader);
    return (sent_ns <= due_ns || is_behind || is_held_up(all, leader, due_ns, sent_ns)) &&
           verifier_allows(a, bug, leader, sent_ns,
                           "the renewal was sent %lld ms after a follower had shown the "
                           "revocation, which the leader had not shown yet",
                           (long long)((sent_ns - ended_ns) / MS_NS));
}

/* etcd repeats the revocation of an expired lease after its request timeout, even if the first
 * attempt has failed at once (ExpiredLeasesRetryInterval). */
static bool dropped_expiry(const struct bug *bug, struct verifier *a, struct deviation *d)
{
    const struct incidents *all = a->facts->incidents;
    ARRAY_EACH (it, *all) {
        if (it->kind == INCIDENT_DROPS_EXPIRY && it->number == (uint64_t)d->lease_id &&
            it->from_ns >= d->grant->fact.by->call->sent_ns && it->from_ns <= d->time_ns &&
            d->time_ns - it->from_ns < request_timeout_ns(a) + d->ending_ns) {
            const struct incident *office =
                incident_during(all, INCIDENT_LEADER, it->member, it->from_ns, it->from_ns);
            if (office != NULL && office->to_ns >= d->time_ns) {
                return verifier_allows(a, bug, it->member, it->from_ns,
                                       "the leader %s could not propose the revocation of the "
                                       "lease %llx at %s, and repeats it after its request timeout",
                                       it->name, (unsigned long long)d->lease_id,
                                       verifier_seconds(a, it->from_ns));
            }
        }
    }
    return false;
}

static bool described_by_former_leader(const struct bug *bug, struct verifier *a,
                                       struct deviation *d)
{
    const struct incidents *all = a->facts->incidents;
    const struct call *call = d->x->call;
    ARRAY_EACH (it, *all) {
        /* A member stops serving leases a little after Raft has made it a follower. */
        bool serves = it->kind == INCIDENT_LEADER && it->from_ns <= call->end_ns &&
                      it->to_ns >= call->sent_ns - a->facts->election_ns;
        const struct incident *next = serves ? successor_of(all, it, INT64_MIN) : NULL;
        if (next != NULL && next->from_ns <= call->end_ns) {
            return verifier_allows(a, bug, it->member, it->from_ns,
                                   "%s still acted as the leader at the LeaseTimeToLive of %s, "
                                   "although %s had replaced it at %s",
                                   it->name, verifier_seconds(a, call->sent_ns), next->name,
                                   verifier_seconds(a, next->from_ns));
        }
    }
    return false;
}

static bool lost_key(const struct bug *bug, struct verifier *a, struct deviation *d)
{
    const struct exchange *x = d->x;
    return verifier_allows(a, bug, verifier_member(a, x), x->call->end_ns,
                           "the call waited from %s to %s behind an older key; its own key %s was "
                           "gone after revision %lld",
                           verifier_seconds(a, x->call->sent_ns),
                           verifier_seconds(a, x->call->end_ns), fields_quoted(a->scratch, d->key),
                           (long long)d->revision);
}

static bool newer_key(const struct bug *bug, struct verifier *a, struct deviation *d)
{
    const struct exchange *x = d->x;
    return verifier_allows(a, bug, verifier_member(a, x), x->call->end_ns,
                           "the call waited from %s to %s behind an older key; its own key %s was "
                           "deleted meanwhile, and a call at %s put it again",
                           verifier_seconds(a, x->call->sent_ns),
                           verifier_seconds(a, x->call->end_ns), fields_quoted(a->scratch, d->key),
                           verifier_seconds(a, d->time_ns));
}

static const struct bug rows[] = {
    {.name = "renewed-lease-ends",
     .issue = 15247,
     .fixed = {"3.4.31", "3.5.13"},
     .what = "a leader whose disk stalls revokes a lease that its successor has renewed",
     .scenario = "etcd-renewed-lease-ends",
     .evidence = "the lease ended after a leader with a stalled disk had been replaced, and that "
                 "leader had not seen the renewal",
     .impact = IMPACT_MISLEADS_CLIENTS,
     .needs = WITH_LEASES,
     .likely_with = WITH_LEASE_RENEWALS | WITH_SEVERAL_MEMBERS,
     .claims = CLAIMS(
         {.deviation = DEVIATION_EARLY_EXPIRY, .allows = ended_by_former_leader, .rank = 1})},
    {.name = "lease-ends-after-pause",
     .what = "a leader that was paused revokes a lease that its successor has renewed",
     .scenario = "etcd-lease-ends-after-pause",
     .evidence = "the lease ended after a paused leader had been replaced and had resumed, and "
                 "that leader had not seen the renewal",
     .impact = IMPACT_MISLEADS_CLIENTS,
     .needs = WITH_LEASES,
     .claims = CLAIMS({.deviation = DEVIATION_EARLY_EXPIRY, .allows = ended_by_former_leader})},
    {.name = "stalled-leader-renews-lease",
     .issue = 15247,
     .fixed = {"3.4.31", "3.5.13"},
     .what = "a leader whose disk stalls renews a lease that its successor has revoked",
     .scenario = "etcd-stalled-leader-renews-lease",
     .evidence = "the renewal was acknowledged in an older term than the end of the lease, by a "
                 "leader whose disk had stalled",
     .needs = WITH_LEASES,
     .claims = CLAIMS({.deviation = DEVIATION_LEASE_AFTER_ITS_END,
                       .allows = renewed_by_former_leader,
                       .rank = 1})},
    {.name = "paused-leader-renews-lease",
     .what = "a leader that was paused renews a lease that its successor has revoked",
     .scenario = "etcd-paused-leader-renews-lease",
     .evidence = "the renewal was acknowledged in an older term than the end of the lease, by a "
                 "leader that had been paused",
     .needs = WITH_LEASES,
     .claims = CLAIMS(
         {.deviation = DEVIATION_LEASE_AFTER_ITS_END, .allows = renewed_by_former_leader},
         /* As after a pause, the leader takes a recent tick for the proof that it still leads. */
         {.signature = {"lease/ended", .method = "LeaseKeepAlive", .during = {INCIDENT_LEADER, 0},
                        .replaced = true, .held = "raft."},
          .rank = 1})},
    {.name = "stale-time-to-live",
     .what = "a replaced leader serves LeaseTimeToLive from its old state, so a revoked lease "
             "looks alive",
     .scenario = "etcd-stale-time-to-live",
     .evidence = "a member still acted as the leader after the election of another one, and the "
                 "response is right for an earlier state of the lease",
     .needs = WITH_LEASES,
     .claims =
         CLAIMS({.deviation = DEVIATION_OLD_LEASE_STATE, .allows = described_by_former_leader})},
    {.name = "expiry-ends-new-lease",
     .what = "the expiry of a lease revokes a newer one with the same ID",
     .scenario = "etcd-expiry-ends-new-lease",
     .workaround = "Let etcd choose the ID of each lease.",
     .evidence =
         "an earlier lease with the same ID could expire while the new one was being granted",
     .needs = WITH_LEASES,
     .avoided_by = AVOIDING(LEASE_IDS),
     .claims =
         CLAIMS({.deviation = DEVIATION_EARLY_EXPIRY, .allows = ended_by_older_lease, .rank = 2})},
    {.name = "renewal-after-revocation",
     .hazard = true,
     .pull = 20589,
     .fixed = {"3.4.20", "3.5.3"},
     .since = {"3.7.0"},
     .what =
         "a leader renews a lease whose revocation it has not yet applied; 3.7 allows this again",
     .scenario = "etcd-renewal-after-revocation",
     .evidence = "only followers had shown the revocation or a later revision, in the same term; "
                 "after an election timeout, the leader also has to have lacked a revision, left "
                 "the revocation without a response, or been held up by its disk or a failpoint "
                 "ever since",
     .claims = CLAIMS({.deviation = DEVIATION_LEASE_AFTER_ITS_END,
                       .allows = renewed_before_applying,
                       .rank = 2})},
    {.name = "dropped-expiry-waits",
     .hazard = true,
     .pull = 10693,
     .what = "a lease that expires during a leadership transfer that fails lives for over 5 s more",
     .scenario = "etcd-dropped-expiry-waits",
     .evidence = "the leader has logged that it could not propose the revocation of this lease, "
                 "still leads, and has not had the time to repeat it",
     .needs = WITH_LEASES,
     .claims = CLAIMS({.deviation = DEVIATION_OVERDUE_LEASE, .allows = dropped_expiry})},
    {.name = "lock-without-lease",
     .issue = 11456,
     .fixed = {"3.5.0"},
     .what = "a lock is granted after the key of the waiting client has been deleted",
     .scenario = "etcd-lock-without-lease",
     .evidence = "the key existed during the call of Lock, behind an older key, and was gone "
                 "before the response",
     .unnamed = "later responses that lack the key, if it could have been created again",
     .impact = IMPACT_MISLEADS_CLIENTS,
     .needs = WITH_LEASES,
     .claims = CLAIMS({.deviation = DEVIATION_LOCK_WITHOUT_KEY, .allows = lost_key})},
    {.name = "lock-won-with-newer-key",
     .what = "two clients hold a lock if the key of a waiting client is deleted and created again, "
             "as after its lease was revoked and granted again",
     .scenario = "etcd-lock-won-with-newer-key",
     .evidence = "during the call of Lock, its key was deleted or its lease was granted again, "
                 "another call put that key, and all keys from before the call were deleted",
     .impact = IMPACT_MISLEADS_CLIENTS,
     .needs = WITH_LEASES,
     .claims = CLAIMS({.deviation = DEVIATION_LOCK_WITH_NEWER_KEY, .allows = newer_key})},
    {.name = "election-without-lease",
     .hazard = true,
     .issue = 19597,
     .what = "an election is won after the key of the waiting candidate has been deleted",
     .scenario = "etcd-election-without-lease",
     .workaround = "After a campaign, check that the key of the candidate still exists.",
     .evidence = "the key existed during the call of Campaign, behind an older key, and was gone "
                 "before the response",
     .needs = WITH_LEASES,
     .claims = CLAIMS({.deviation = DEVIATION_ELECTION_WITHOUT_KEY, .allows = lost_key})},
};

const struct bug_subject leases_bugs = {rows, COUNT(rows)};
