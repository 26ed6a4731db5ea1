/* The calls of the service Lease: what they tell about leases, and whether that is possible. */
#include "base/duration.h"
#include "base/ordered.h"
#include "deviation.h"
#include "keys.h"
#include "leases.h"
#include "pb/election.pb-c.h"

/* One request of a LeaseKeepAlive stream. */
struct renewal {
    struct lease_fact fact;
    int64_t id;
    const Etcdserverpb__LeaseKeepAliveResponse *response; /* NULL: there is none */
};

static struct lease *unprepared(struct verifier *a, int64_t id)
{
    return (struct lease *)model_lease(&a->model, id);
}

static void touch(struct verifier *a, struct lease *lease, const struct lease_fact *fact)
{
    int64_t time_ns = time_of(a, fact->span.to != CALL_NONE ? fact->span.to : fact->span.from);
    if (fact->span.to == CALL_NONE && a->facts->arrived_by != NULL) {
        time_ns = a->facts->arrived_by(a->facts->data, fact->by->call, time_ns);
    }
    lease->touched_ns = time_ns > lease->touched_ns ? time_ns : lease->touched_ns;
}

static const struct call_message *next_message(const struct verifier *a, const struct exchange *x,
                                               const struct call_message *m, bool received)
{
    do {
        m = verifier_message(a, x, m);
    } while (m != NULL && m->received != received);
    return m;
}

/* Visits the requests of a LeaseKeepAlive stream, each with its response. */
static void each_renewal(struct verifier *a, const struct exchange *x,
                         void (*visit)(struct verifier *a, const struct renewal *renewal))
{
    const struct call_message *out = NULL;
    const struct call_message *in = next_message(a, x, NULL, true);
    do {
        arena_empty(&a->arena);
        const Etcdserverpb__LeaseKeepAliveRequest *request =
            out != NULL ? call_message_unpack(a->log, out, a->scratch)
                        : call_request(x->call, a->scratch);
        struct renewal renewal = {.fact.by = x, .id = request->id};
        renewal.fact.span = verifier_span_between(a, out != NULL ? out->order : x->call->sent_order,
                                                  in != NULL ? in->order : CALL_NONE);
        if (in != NULL) {
            renewal.response = call_message_unpack(a->log, in, a->scratch);
            /* A gRPC proxy that cannot renew responds as LeaseTimeToLive does. */
            bool is_gone = x->call->route->proxied && renewal.response->ttl == -1;
            renewal.fact.ttl = is_gone ? 0 : renewal.response->ttl;
            in = next_message(a, x, in, true);
        }
        visit(a, &renewal);
    } while ((out = next_message(a, x, out, false)) != NULL);
    if (in != NULL) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "a stream has more responses than requests");
    }
}

/* True if a replaced leader of etcd may have answered. That it lacks a newer lease is checked, but
 * is no evidence against other answers. */
static bool may_not_know(struct verifier *a, const struct exchange *x, int64_t id)
{
    const struct lease *lease = unprepared(a, id);
    return a->facts->etcd && lease->grants.count > 0 &&
           x->term < lease->grants.items[lease->grants.count - 1].fact.by->term;
}

static void note_renewal(struct verifier *a, const struct renewal *renewal)
{
    struct lease *lease = unprepared(a, renewal->id);
    touch(a, lease, &renewal->fact);
    lease->unanswered += renewal->response == NULL;
    if (renewal->fact.ttl > 0) {
        *ARRAY_PUSH(a->mem, lease->renewals) = renewal->fact;
    } else if (renewal->response != NULL && !may_not_know(a, renewal->fact.by, renewal->id)) {
        *ARRAY_PUSH(a->mem, lease->absences) = renewal->fact;
    }
}

static void note_grant(struct verifier *a, int64_t id, struct lease_fact fact)
{
    if (id == 0) {
        *ARRAY_PUSH(a->mem, a->leases->anonymous) = fact;
        return;
    }
    struct lease *lease = unprepared(a, id);
    ARRAY_PUSH(a->mem, lease->grants)->fact = fact;
    touch(a, lease, &fact);
    if (fact.by->outcome == OUTCOME_OK) {
        *ARRAY_PUSH(a->mem, lease->absences) = fact; /* an earlier life has ended */
    }
}

static void note_call(struct verifier *a, const struct exchange *x)
{
    struct lease_fact fact = {.by = x, .span = verifier_span(a, x)};
    struct unpacked u;
    verifier_unpack(a, x, &u);
    if (x->call->method == METHOD_LEASE_GRANT && may_have_effect(x)) {
        const Etcdserverpb__LeaseGrantRequest *request = u.request;
        const Etcdserverpb__LeaseGrantResponse *response = call_response(x->call, a->scratch);
        fact.ttl = response != NULL ? response->ttl : request->ttl;
        note_grant(a, response != NULL ? response->id : request->id, fact);
    } else if (x->call->method == METHOD_LEASE_REVOKE) {
        struct lease *lease = unprepared(a, ((Etcdserverpb__LeaseRevokeRequest *)u.request)->id);
        if (may_have_effect(x)) {
            *ARRAY_PUSH(a->mem, lease->revokes) = fact;
        }
        if (x->outcome == OUTCOME_OK || x->error == ERR_ETCD_LEASE_NOT_FOUND) {
            *ARRAY_PUSH(a->mem, lease->absences) = fact;
        }
    } else if (x->call->method == METHOD_LEASE_TIME_TO_LIVE && u.response != NULL) {
        const Etcdserverpb__LeaseTimeToLiveResponse *response = u.response;
        struct lease *lease = unprepared(a, response->id);
        fact.span = verifier_span_between(a, x->call->sent_order, x->call->end_order);
        if (response->grantedttl == 0 && !may_not_know(a, x, response->id)) {
            *ARRAY_PUSH(a->mem, lease->absences) = fact;
        }
    } else if (is_claim(x) && may_have_effect(x)) {
        fact.ttl = MODEL_CLAIM_TTL;
        if (model_op(a->scratch, call_request(x->call, a->scratch))->request_put->lease == 0) {
            note_grant(a, u.op->request_put->lease, fact);
        }
        fact.span.to = CALL_NONE; /* etcd may renew the lease once, when the call begins */
        touch(a, unprepared(a, u.op->request_put->lease), &fact);
    } else if (is_claim(x) && u.op->request_put->lease == 0) {
        fact.ttl = MODEL_CLAIM_TTL; /* the server grants the lease before its put is refused */
        note_grant(a, 0, fact);
    } else if (x->call->method == METHOD_PUT) {
        struct lease *lease = unprepared(a, u.op->request_put->lease);
        *ARRAY_PUSH(a->mem, lease->absences) = fact;
    }
}

ORDER_BY(by_time, int64_t, *it)

/* Counts a lease from its grant until a minute after its time to live, for the times without a
 * leader. */
static size_t most_at_once(struct verifier *a)
{
    ARRAY(int64_t) begins = {0};
    ARRAY(int64_t) ends = {0};
    size_t most = 0;
    for (size_t i = 0; i < a->model.leases.count; i++) {
        const struct lease *lease = (const struct lease *)a->model.leases.items[i];
        if (lease->grants.count > 0) {
            const struct lease_fact *grant = &lease->grants.items[0].fact;
            int64_t ttl = grant->ttl < 0 ? 0 : grant->ttl < INT32_MAX ? grant->ttl : INT32_MAX;
            *ARRAY_PUSH(a->mem, begins) = grant->by->call->sent_ns;
            *ARRAY_PUSH(a->mem, ends) = lease->touched_ns + ttl * SEC_NS + MIN_NS;
        }
    }
    sort_stable(begins.items, begins.count, sizeof(int64_t), by_time, NULL, a->mem);
    sort_stable(ends.items, ends.count, sizeof(int64_t), by_time, NULL, a->mem);
    for (size_t i = 0, ended = 0; i < begins.count; i++) {
        while (ended < i && ends.items[ended] < begins.items[i]) {
            ended++;
        }
        most = i + 1 - ended > most ? i + 1 - ended : most;
    }
    return most;
}

/* etcd opens a session for Proclaim and Resign, and grants it a lease if the request names none. */
static void note_session(struct verifier *a, const struct exchange *x)
{
    /* Both requests begin with the leader key. */
    const V3electionpb__ResignRequest *request = call_request(x->call, a->scratch);
    if (request->leader != NULL && request->leader->lease == 0) {
        note_grant(
            a, 0,
            (struct lease_fact){.by = x, .span = verifier_span(a, x), .ttl = MODEL_CLAIM_TTL});
    }
}

void lease_book_fill(struct verifier *a)
{
    VERIFIER_EACH (x, a) {
        bool opens_session = x->call->method == METHOD_PROCLAIM || x->call->method == METHOD_RESIGN;
        if (opens_session && a->facts->etcd && x->outcome != OUTCOME_IGNORED) {
            note_session(a, x);
        }
        if (is_lease_call(x) && x->outcome == OUTCOME_STREAM) {
            each_renewal(a, x, note_renewal);
        } else if (x->outcome != OUTCOME_IGNORED &&
                   (is_lease_call(x) || is_claim(x) || x->error == ERR_ETCD_LEASE_NOT_FOUND)) {
            note_call(a, x);
        }
    }
    a->leases->most_at_once = most_at_once(a);
}

static void expect(struct verifier *a, const struct exchange *x, const char *field, int64_t got,
                   int64_t least, int64_t most)
{
    if (got < least || got > most) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "%s is %lld, and the model expects %s%lld",
                      field, (long long)got,
                      least == most ? ""
                      : got < least ? "at least "
                                    : "at most ",
                      (long long)(got < least ? least : most));
    }
}

/* Checks a granted time to live. Each member raises it to a minimum of its own. */
static void expect_granted(struct verifier *a, const struct exchange *x, int64_t id, int64_t ttl)
{
    const struct lease *lease = lease_of(a, id);
    int64_t longest = model_granted_ttl(0, a->facts->election_ns);
    bool possible = a->other_writers || lease->anonymous;
    /* A gRPC proxy whose own renewal has timed out responds with the remaining time. */
    bool may_be_less = x->call->route->proxied && x->call->method == METHOD_LEASE_KEEP_ALIVE;
    for (size_t i = 0; i < lease->grants.count; i++) {
        int64_t granted = lease->grants.items[i].fact.ttl;
        possible |= ttl == granted || (ttl > 0 && ttl <= longest && granted <= longest);
        possible |= may_be_less && ttl > 0 && ttl < granted;
    }
    if (!possible) {
        verifier_fail(a, RULE_WRONG_FIELD, x,
                      lease->grants.count > 0 ? lease->grants.items[0].fact.by : NULL,
                      "the lease was not granted for %lld s", (long long)ttl);
    }
}

/* A leader proposes the end of a lease so long after its expiry, and 100 ends in each pause
 * (core/server/lease/leases.c). */
#define GRACE_NS (300 * MS_NS)
#define PAUSE_NS (100 * MS_NS)

/* Without any fault, a renewal is answered within an election timeout, or its stream ends. That of
 * an expired lease waits for the end of the lease, and so do the later ones of its stream. */
static void check_renewal_time(struct verifier *a, const struct renewal *renewal)
{
    const struct exchange *x = renewal->fact.by;
    int64_t sent_ns = time_of(a, renewal->fact.span.from);
    int64_t end_ns =
        renewal->response != NULL ? time_of(a, renewal->fact.span.to) : x->call->end_ns;
    int64_t ending_ns = GRACE_NS + (1 + (int64_t)a->leases->most_at_once / 100) * PAUSE_NS;
    int64_t wait_ns = ending_ns > a->facts->election_ns ? ending_ns : a->facts->election_ns;
    int64_t due_ns = sent_ns + wait_ns + a->facts->delay_ns;
    const struct responses_calm *calm = verifier_calm_of(a, x, sent_ns);
    if (calm == NULL || calm->to_ns <= due_ns || (renewal->response == NULL && end_ns <= due_ns)) {
        return;
    }
    verifier_held(a, RULE_LEASE_SILENT);
    if (end_ns > due_ns) {
        verifier_fail(a, RULE_LEASE_SILENT, x, NULL,
                      "a renewal of the lease %llx got no response for over an election timeout "
                      "without any fault",
                      verifier_lease(a, renewal->id));
    }
}

static void check_renewal(struct verifier *a, const struct renewal *renewal)
{
    const struct exchange *x = renewal->fact.by;
    check_renewal_time(a, renewal);
    if (renewal->response == NULL) {
        return;
    }
    if (a->facts->auth_strict && !verifier_may_renew(a, x, renewal->id, renewal->fact.span.to)) {
        verifier_fail(a, RULE_AUTH_PERMITTED, x, NULL, "a client without %s has renewed a lease",
                      x->call->route->user == NULL ? "a user" : "write permission for its keys");
    }
    expect(a, x, "ID", renewal->response->id, renewal->id, renewal->id);
    if (renewal->fact.ttl != 0) {
        lease_exists(a, x, renewal->id, renewal->fact.span);
        expect_granted(a, x, renewal->id, renewal->fact.ttl);
    } else {
        lease_is_absent(a, x, renewal->id, renewal->fact.span);
    }
}

static void check_grant(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    const Etcdserverpb__LeaseGrantRequest *request = u->request;
    const Etcdserverpb__LeaseGrantResponse *response = u->response;
    lease_of(a, request->id)->base.exists =
        x->error != 0 && lease_may_exist(a, request->id, verifier_span(a, x));
    int err = model_grant_check(&a->model, request);
    if (err != x->error) {
        verifier_wrong_error(a, x, err);
    } else if (response != NULL) {
        bool chosen = request->id == 0;
        expect(a, x, "ID", response->id, chosen ? 1 : request->id,
               chosen ? INT64_MAX : request->id);
        expect(a, x, "TTL", response->ttl, model_granted_ttl(request->ttl, 1),
               model_granted_ttl(request->ttl, a->facts->election_ns));
        expect(a, x, "the length of error", (int64_t)strlen(response->error), 0, 0);
        lease_is_absent(a, x, response->id, verifier_span(a, x));
    }
}

static void check_keys(struct verifier *a, const struct exchange *x,
                       const Etcdserverpb__LeaseTimeToLiveResponse *response, struct span span)
{
    const struct model_lease *lease = model_lease(&a->model, response->id);
    size_t listed = ++a->pendings->ranks;
    for (size_t i = 0; i < response->n_keys; i++) {
        struct model_key *key = model_key(&a->model, pb_slice(response->keys[i]));
        if (key->rank == listed || !key_may_have_lease(a, key, lease->id, true, span)) {
            verifier_fail(a, RULE_LEASE_KEYS, x, NULL,
                          "%s is listed twice, or is not a key of the lease",
                          verifier_key(a, key->name));
        }
        key->rank = listed;
    }
    for (size_t i = 0; i < lease->keys.count; i++) {
        struct model_key *key = lease->keys.items[i];
        if (key->rank != listed && !key_may_have_lease(a, key, lease->id, false, span)) {
            verifier_fail(a, RULE_LEASE_KEYS, x,
                          writer_of(a, model_get(key, span.high / 2)->revision),
                          "the keys of the lease lack %s", verifier_key(a, key->name));
        }
    }
}

/* A new leader adds an election timeout to the remaining time. Seconds are rounded down. */
static void check_remaining(struct verifier *a, const struct exchange *x,
                            const Etcdserverpb__LeaseTimeToLiveResponse *response)
{
    const struct responses_facts *facts = a->facts;
    const struct lease *lease = lease_of(a, response->id);
    int64_t least = INT64_MIN;
    int64_t most = response->grantedttl + (facts->election_ns + SEC_NS - 1) / SEC_NS;
    if (lease->grants.count == 1 && !lease->anonymous && !a->other_writers) {
        int64_t from_ns = lease->grants.items[0].fact.by->call->sent_ns;
        int64_t to_ns = x->call->end_ns;
        to_ns += facts->early_ns != NULL ? facts->early_ns(facts->data, from_ns, to_ns) : 0;
        least = response->grantedttl - (to_ns - from_ns) / SEC_NS - 1;
    }
    const struct responses_calm *calm = verifier_calm_at(a, x->call->sent_ns);
    if (calm != NULL && calm->to_ns > x->call->end_ns && !lease->anonymous && !a->other_writers) {
        /* The time runs since the last request that may have renewed the lease, and since the last
         * election. */
        int64_t from_ns = lease->touched_ns > calm->from_ns ? lease->touched_ns : calm->from_ns;
        /* The leader's clock may be slow by a hundredth. */
        int64_t passed_ns = (x->call->sent_ns - from_ns) / 100 * 99 - 2 * verifier_patience_ns(a);
        if (passed_ns > 0) {
            int64_t left = response->grantedttl - passed_ns / SEC_NS - 1;
            most = left > 0 ? left : 0;
        }
    }
    expect(a, x, "TTL", response->ttl, least, most);
}

static void check_time_to_live(struct verifier *a, const struct exchange *x,
                               const struct unpacked *u)
{
    const Etcdserverpb__LeaseTimeToLiveRequest *request = u->request;
    const Etcdserverpb__LeaseTimeToLiveResponse *response = u->response;
    struct span span = verifier_span_between(a, x->call->sent_order, x->call->end_order);
    expect(a, x, "ID", response->id, request->id, request->id);
    if (!request->keys || response->grantedttl == 0) {
        expect(a, x, "the number of keys", (int64_t)response->n_keys, 0, 0);
    }
    if (response->grantedttl == 0) {
        expect(a, x, "TTL", response->ttl, -1, -1);
        lease_is_absent(a, x, request->id, span);
        return;
    }
    /* A follower's lease has an endless TTL, for which check_remaining fails the call. */
    if (response->ttl == INT64_MAX / SEC_NS ||
        deviation_is_tolerated(a, DEVIATION_OLD_LEASE_STATE, x, NULL)) {
        span.from = 0;
        span.low = 2 * (int64_t)x->member_floor;
    }
    lease_exists(a, x, request->id, span);
    expect_granted(a, x, request->id, response->grantedttl);
    check_remaining(a, x, response);
    if (request->keys) {
        check_keys(a, x, response, span);
    }
}

static void check_list(struct verifier *a, const struct exchange *x,
                       const Etcdserverpb__LeaseLeasesResponse *response)
{
    struct span span = verifier_span(a, x);
    struct map listed;
    /* etcd reads the revision and the leases at different moments. */
    span.to = x->call->end_order;
    span.high = 2 * verifier_ceiling(a, span.to) + 1;
    map_init(&listed, a->scratch);
    for (size_t i = 0; i < response->n_leases; i++) {
        lease_exists(a, x, response->leases[i]->id, span);
        if (map_put(&listed, (uint64_t)response->leases[i]->id, a) != NULL) {
            verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "a lease is listed twice");
        }
    }
    lease_others_are_absent(a, x, &listed, span);
}

static void check_call(struct verifier *a, const struct exchange *x)
{
    struct unpacked u;
    verifier_unpack(a, x, &u);
    enum call_method method = x->call->method;
    const Etcdserverpb__LeaseRevokeRequest *revoke = u.request;
    if (method == METHOD_LEASE_GRANT) {
        check_grant(a, x, &u);
    } else if (method == METHOD_LEASE_REVOKE && x->error == ERR_ETCD_LEASE_NOT_FOUND) {
        lease_is_absent(a, x, revoke->id, verifier_span(a, x));
    } else if (x->error != 0) {
        verifier_wrong_error(a, x, 0);
    } else if (method == METHOD_LEASE_REVOKE) {
        lease_exists(a, x, revoke->id, verifier_span(a, x));
    } else if (method == METHOD_LEASE_TIME_TO_LIVE) {
        check_time_to_live(a, x, &u);
    } else {
        check_list(a, x, u.response);
    }
}

void verifier_lease_calls(struct verifier *a)
{
    VERIFIER_EACH (x, a) {
        if (!is_lease_call(x) || verifier_is_auth_error(x->error)) {
            continue;
        }
        if (x->outcome == OUTCOME_STREAM) {
            each_renewal(a, x, check_renewal);
        } else if (x->outcome == OUTCOME_OK || x->outcome == OUTCOME_FAILED) {
            check_call(a, x);
        }
    }
}
