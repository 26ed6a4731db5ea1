/* Keeps the leases of a member and ends those that expire.
 *
 * Every member knows all leases, but only the leader measures their time: it proposes an entry that
 * ends each expired lease. The entry contains the leader's term, so that it has no effect if
 * another leader follows, which may have renewed the lease.
 *
 * No lease ends before its time to live, although a clock may be fast or jump forward, as after the
 * pause of a virtual machine. So the leader looks at its clock at least every LOOK_NS while there
 * are leases. If more than GRACE_NS seem to have passed, none of it counts, because the clock may
 * have jumped right after the last look. If that happens SLOW_LOOKS times, each before half of
 * LOOK_NS has counted since the last, the process is slow, and LOOK_NS count, so that leases end on
 * a busy machine too. Of other times, one part in DRIFT_PART does not count, because the clock may
 * be that fast. Expired leases live for another GRACE_NS, which covers one jump that is too short
 * to be noticed.
 *
 * So no lease ends early as long as the clock is at most 0.1 % fast, jumps below GRACE_NS add up to
 * less than GRACE_NS, and fewer than SLOW_LOOKS larger ones come in quick succession. A lease may
 * end late by 0.5 s plus 0.1 % of its time to live. Each larger jump adds LOOK_NS to that, and a
 * pause of the process adds its duration. */

#include "lease/leases.h"
#include "base/assert.h"
#include "base/probe.h"
#include "log/consensus.h"
#include "mvcc/lease.h"
#include "rpc/rpc.h"

/* Maximum number of leases that end in one turn, and the pause between two such turns. */
#define EXPIRIES_MAX      100
#define EXPIRIES_PAUSE_NS (100 * MS_NS)

#define EXPIRY_BYTES      (ENTRY_HEAD_BYTES + 2 * sizeof(uint64_t))
/* Time after which an expired lease is looked at again, because its end may not have been proposed.
 */
#define AGAIN_NS (500 * MS_NS)

#define LOOK_NS  (200 * MS_NS)
/* Longest time between two looks at the clock that counts in full. */
#define GRACE_NS   (300 * MS_NS)
#define DRIFT_PART 1000
#define SLOW_LOOKS 8

struct leases *leases_of(const struct server *server)
{
    return server->features[FEATURE_leases];
}

bool leases_leads(const struct server *server)
{
    return leases_of(server)->leads_in != 0;
}

int64_t leases_now_ns(struct server *server)
{
    struct leases *leases = leases_of(server);
    int64_t now_ns = env_now_ns(server->env);
    int64_t passed_ns = now_ns - leases->looked_ns;
    bool late = passed_ns > GRACE_NS;
    if (late && heap_min(&leases->lessor.expiries) == NULL) {
        /* Without leases the timer does not run, so this is no sign of a slow process. */
        late = false;
        passed_ns = 0;
    } else if (late) {
        PROBE("server.lease_clock_jumped");
        bool again = leases->lease_ns - leases->late_ns < LOOK_NS / 2;
        leases->late_looks = again ? leases->late_looks + 1 : 1;
        passed_ns = leases->late_looks >= SLOW_LOOKS ? LOOK_NS : 0;
    }
    leases->lease_ns += passed_ns - passed_ns / DRIFT_PART;
    leases->late_ns = late ? leases->lease_ns : leases->late_ns;
    leases->looked_ns = now_ns;
    return leases->lease_ns;
}

/* Sets the timer for the next look at the leases, which is not before earliest_ns. */
static void expect_expiry(struct server *server, int64_t earliest_ns)
{
    struct leases *leases = leases_of(server);
    const struct heap_item *first = heap_min(&leases->lessor.expiries);
    if (first == NULL) {
        env_timer_stop(server->env, &leases->expiry);
        return;
    }
    int64_t left_ns = first->key - leases_now_ns(server);
    left_ns = left_ns < -GRACE_NS ? 0 : left_ns < LOOK_NS - GRACE_NS ? left_ns + GRACE_NS : LOOK_NS;
    int64_t at_ns = env_now_ns(server->env) + left_ns;
    at_ns = at_ns > earliest_ns ? at_ns : earliest_ns;
    if (!env_timer_is_set(&leases->expiry) || leases->expiry.item.key > at_ns) {
        env_timer_set(server->env, &leases->expiry, at_ns);
    }
}

/* Returns the ID in the body of a grant; 0 if that is malformed. */
static uint64_t granted_id(struct mem *mem, struct slice body)
{
    ProtobufCMessage *message = NULL;
    int err = pb_unpack(mem, &etcdserverpb__lease_grant_request__descriptor, body,
                        &pb_limits_request, &message);
    int64_t id = err == 0 ? ((const Etcdserverpb__LeaseGrantRequest *)message)->id : 0;
    pb_free(mem, message);
    return (uint64_t)id;
}

void leases_find_ending(struct server *server, struct map *ids)
{
    struct map revoked;
    map_init(&revoked, server->env->mem);
    for (index_t i = server->applied + 1; i <= raft_last(server->raft); i++) {
        const struct raft_entry *entry = raft_log_entry(server->raft, i);
        struct entry_head head;
        struct slice body;
        if (entry->type == RAFT_ENTRY_CONF || entry_get(entry->payload, &head, &body) != 0) {
            continue;
        }
        if (head.kind == ENTRY_LEASE_GRANT) {
            uint64_t id = granted_id(server->env->mem, body);
            if (map_get(&revoked, id) != NULL) {
                (void)map_put(ids, id, server);
            }
        } else if ((head.kind == ENTRY_LEASE_REVOKE || head.kind == ENTRY_LEASE_EXPIRE) &&
                   body.len >= sizeof(uint64_t)) {
            (void)map_put(head.kind == ENTRY_LEASE_EXPIRE ? ids : &revoked, load_u64(body.ptr),
                          server);
        }
    }
    map_fini(&revoked);
}

bool leases_is_revoking(struct server *server, int64_t id)
{
    struct leases *leases = leases_of(server);
    if (leases->revoking_from != server->applied) {
        map_fini(&leases->revoking);
        map_init(&leases->revoking, server->env->mem);
        leases->revoking_from = server->applied;
        leases->revoking_to = server->applied;
    }
    while (leases->revoking_to < server->commit) {
        const struct raft_entry *entry = raft_log_entry(server->raft, ++leases->revoking_to);
        struct entry_head head;
        struct slice body;
        if (entry->type != RAFT_ENTRY_CONF && entry_get(entry->payload, &head, &body) == 0 &&
            (head.kind == ENTRY_LEASE_REVOKE || head.kind == ENTRY_LEASE_EXPIRE) &&
            body.len >= sizeof(uint64_t)) {
            (void)map_put(&leases->revoking, load_u64(body.ptr), server);
        }
    }
    return map_get(&leases->revoking, (uint64_t)id) != NULL;
}

void leases_put_head(struct server *server, enum entry_kind kind, struct buf *out)
{
    const struct entry_head head = {
        .kind = kind, .origin = server->id, .boot = server->entry_boot, .seq = ++server->seq};
    entry_put_head(out, &head);
}

/* Proposes the ends of expired leases, and returns their number. An entry names a lease only by its
 * ID. So a lease is left out while other entries may end it and grant a new one with that ID. For
 * the same reason the entries never wait in a queue. A lease that still exists later is looked at
 * again. */
static size_t propose_expiries(struct server *server)
{
    struct leases *leases = leases_of(server);
    int64_t lease_ns = leases_now_ns(server) - GRACE_NS;
    const struct heap_item *first = heap_min(&leases->lessor.expiries);
    if (first == NULL || first->key > lease_ns) {
        return 0;
    }
    struct buf entries = {.mem = server->env->mem};
    struct slice payloads[EXPIRIES_MAX];
    const struct lease *lease;
    size_t count = 0;
    struct map ending;
    map_init(&ending, server->env->mem);
    leases_find_ending(server, &ending);
    while (count < EXPIRIES_MAX &&
           (lease = lessor_next_expired(&leases->lessor, lease_ns, lease_ns + AGAIN_NS)) != NULL) {
        if (map_get(&ending, (uint64_t)lease->id) != NULL) {
            PROBE("server.lease_ends_already");
            continue;
        }
        PROBE("server.lease_expired");
        leases_put_head(server, ENTRY_LEASE_EXPIRE, &entries);
        buf_add_u64(&entries, (uint64_t)lease->id);
        buf_add_u64(&entries, leases->leads_in);
        count++;
    }
    for (size_t i = 0; i < count; i++) {
        payloads[i] = slice_of(entries.ptr + i * EXPIRY_BYTES, EXPIRY_BYTES);
    }
    int dropped;
    if (count > 0) {
        (void)consensus_propose(server, RAFT_ENTRY_LATER, payloads, count, &dropped);
    }
    map_fini(&ending);
    buf_fini(&entries);
    return count;
}

static void on_expiry(struct env_timer *timer)
{
    struct server *server = timer->data;
    int64_t now_ns = env_now_ns(server->env);
    lease_asks_prolong(server);
    /* During the alarm CORRUPT the entries would be refused. */
    bool pauses = alarms_any(&server->alarms, ALARM_CORRUPT) || propose_expiries(server) > 0;
    expect_expiry(server, pauses ? now_ns + EXPIRIES_PAUSE_NS : now_ns);
}

static void lead(struct server *server)
{
    struct leases *leases = leases_of(server);
    leases->leads_in = server->term;
    /* Clients could not renew their leases during the election, so all leases live an election
     * timeout longer. */
    lessor_lead(&leases->lessor, leases_now_ns(server), server->config.election_ns);
    expect_expiry(server, 0);
    checkpoints_expect(server);
}

static void follow(struct server *server)
{
    struct leases *leases = leases_of(server);
    leases->leads_in = 0;
    lessor_follow(&leases->lessor);
    env_timer_stop(server->env, &leases->expiry);
    env_timer_stop(server->env, &leases->checkpoint);
}

/* A new leader begins to measure leases when it has applied an entry of its own term. After that no
 * entry of an earlier leader can end a lease that this one has renewed. */
static void applied(struct server *server)
{
    if (!leases_leads(server) && consensus_is_leader(server) &&
        server->applied_term == server->term) {
        lead(server);
    }
    lease_asks_retry(server, false);
}

static void leader_changed(struct server *server)
{
    if (leases_leads(server) &&
        (!consensus_is_leader(server) || leases_of(server)->leads_in != server->term)) {
        follow(server);
    }
    lease_asks_retry(server, true);
}

static int grant(struct server *server, const Etcdserverpb__LeaseGrantRequest *pb)
{
    struct lessor *lessor = &leases_of(server)->lessor;
    if (alarms_any(&server->alarms, ALARM_NOSPACE)) {
        return ERR_ETCD_NO_SPACE;
    }
    if (pb->id == 0 || pb->ttl < 1 || pb->ttl > LEASE_TTL_MAX) {
        return ERR_PROTO;
    }
    if (lessor->count == LEASES_MAX) {
        PROBE("server.too_many_leases");
        return ERR_ETCD_TOO_MANY;
    }
    int rv = mvcc_lease_grant(server->mvcc, pb->id);
    if (rv == 0) {
        lessor_grant(lessor, pb->id, pb->ttl, leases_now_ns(server));
        server->counts.leases_granted++;
        expect_expiry(server, 0);
        checkpoints_expect(server);
    }
    return rv;
}

void leases_apply_grant(struct server *server, struct request *request, struct slice body)
{
    ProtobufCMessage *message = NULL;
    struct mem *mem = server->env->mem;
    int err = pb_unpack(mem, &etcdserverpb__lease_grant_request__descriptor, body,
                        &pb_limits_request, &message);
    const Etcdserverpb__LeaseGrantRequest *pb = (const Etcdserverpb__LeaseGrantRequest *)message;
    if (err == 0) {
        err = grant(server, pb);
    }
    if (request != NULL && err == ERR_ETCD_TOO_MANY) {
        rpc_fail_at_limit(request, err, LEASES_MAX, "leases; revoke some");
    }
    struct grpc_call *call = request == NULL ? NULL : rpc_take_call(request, err);
    if (call != NULL) {
        Etcdserverpb__ResponseHeader header;
        Etcdserverpb__LeaseGrantResponse response;
        rpc_header(server, &header);
        etcdserverpb__lease_grant_response__init(&response);
        response.header = &header;
        response.id = pb->id;
        response.ttl = pb->ttl;
        rpc_answer(call, &response.base);
    }
    pb_free(mem, message);
}

void lease_answer_revoke(struct grpc_call *call)
{
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__LeaseRevokeResponse response;
    rpc_header(rpc_server(call), &header);
    etcdserverpb__lease_revoke_response__init(&response);
    response.header = &header;
    rpc_answer(call, &response.base);
}

int64_t leases_revoked(struct server *server, bool expired, term_t term, struct slice body)
{
    struct reader r = reader_of(body);
    int64_t id = (int64_t)read_u64(&r);
    term_t of = expired ? read_u64(&r) : term;
    if (r.failed || r.len > 0 || of != term) {
        PROBE("server.expiry_outdated");
        return 0;
    }
    if (lessor_find(&leases_of(server)->lessor, id) != NULL) {
        lessor_revoke(&leases_of(server)->lessor, id);
        server->counts.leases_revoked++;
        server->counts.leases_expired += expired;
        if (expired) {
            env_observe_note(server->env,
                             (struct obs_note){.kind = OBS_NOTE_LEASE_EXPIRED, .lease = id});
        }
    }
    return id;
}

void leases_adopt(struct server *server, struct lessor *lessor)
{
    follow(server);
    lessor_move(&leases_of(server)->lessor, lessor);
}

static void init(struct server *server)
{
    struct leases *leases = leases_of(server);
    lessor_init(&leases->lessor, server->env->mem);
    map_init(&leases->revoking, server->env->mem);
    map_init(&leases->by_token, server->env->mem);
    leases->late_ns = -LOOK_NS;
    leases->ids = env_random(server->env, "server.lease");
    leases->expiry.fire = on_expiry;
    leases->expiry.data = server;
    checkpoints_init(server);
    lease_asks_init(server);
}

static void stop(struct server *server)
{
    follow(server);
    lease_asks_fail(server, ERR_ETCD_STOPPED);
}

static void fini(struct server *server)
{
    lessor_fini(&leases_of(server)->lessor);
    map_fini(&leases_of(server)->revoking);
    map_fini(&leases_of(server)->by_token);
}

const struct feature feature_leases = {.state_bytes = sizeof(struct leases),
                                       .init = init,
                                       .fini = fini,
                                       .applied = applied,
                                       .leader_changed = leader_changed,
                                       .stop = stop};
