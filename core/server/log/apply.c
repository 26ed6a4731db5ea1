/* Applies committed entries to the state, and answers the requests that wait for them.
 *
 * The state depends on the log alone, so it is the same on every member. A malformed entry changes
 * nothing, on any member. */
#include "auth/access.h"
#include "base/assert.h"
#include "base/probe.h"
#include "boot/boot.h"
#include "lease/leases.h"
#include "links/links.h"
#include "log/consensus.h"
#include "node.h"
#include "observe.h"
#include "rpc/rpc.h"
#include "rpc/txn.h"

/* Work that one turn may do, in units of about a microsecond: entries, which count more if they are
 * long, and deleted keys. */
#define TURN_WORK      5000
#define BYTES_PER_WORK 4096

static const struct pb_limits applied_limits = {
    .depth_max = 16, .fields_max = UINT32_MAX, .bytes_base = 65536, .bytes_per_byte = 64};

/* Returns NULL if the body is malformed. Members check a request with stricter limits before they
 * propose it, so no entry of this version has such a body. */
static ProtobufCMessage *unpack(struct server *server, const ProtobufCMessageDescriptor *type,
                                struct slice body)
{
    ProtobufCMessage *message = NULL;
    if (pb_unpack(server->env->mem, type, body, &applied_limits, &message) != 0) {
        PROBE("server.applied_malformed");
        return NULL;
    }
    return message;
}

static void apply_put(struct server *server, struct request *request, const struct auth_who *who,
                      struct slice body)
{
    ProtobufCMessage *message = unpack(server, &etcdserverpb__put_request__descriptor, body);
    struct mvcc_put_result result = {0};
    int err = ERR_PROTO;
    bool with_prev = false;
    if (message != NULL) {
        const struct mvcc_put put = kv_put((const Etcdserverpb__PutRequest *)message);
        with_prev = put.prev_kv;
        /* Alarms and users are replicated through the log, so every member decides the same. */
        err = alarms_any(&server->alarms, ALARM_NOSPACE) ? ERR_ETCD_NO_SPACE
                                                         : permit_put(server, who, &put);
        err = err != 0 ? err : mvcc_put(server->mvcc, &put, &result);
        server->counts.puts += err == 0;
        server->counts.put_bytes += err == 0 ? put.key.len + put.value.len : 0;
    }
    if (err == 0) {
        quota_applied(server);
    }
    if (request != NULL) {
        kv_answer_put(request, err, &result, with_prev);
    }
    pb_free(server->env->mem, message);
}

static void apply_delete(struct server *server, struct request *request, const struct auth_who *who,
                         struct slice body)
{
    ProtobufCMessage *message =
        unpack(server, &etcdserverpb__delete_range_request__descriptor, body);
    struct mvcc_delete_result result = {0};
    struct mvcc_delete deletion = {.key = {NULL, 0}};
    int err = ERR_PROTO;
    bool with_prev = false;
    if (message != NULL) {
        const Etcdserverpb__DeleteRangeRequest *pb =
            (const Etcdserverpb__DeleteRangeRequest *)message;
        deletion = kv_delete(pb);
        with_prev = pb->prev_kv;
        err = permit_delete(server, who, &deletion, with_prev);
        err = err != 0 ? err : mvcc_delete(server->mvcc, &deletion, &result);
        server->counts.deletions += err == 0;
    }
    if (request != NULL) {
        kv_answer_delete(request, err, &deletion, &result, with_prev);
    }
    pb_free(server->env->mem, message);
}

static void apply_compact(struct server *server, struct request *request, struct slice body)
{
    ProtobufCMessage *message = unpack(server, &etcdserverpb__compaction_request__descriptor, body);
    int err = ERR_PROTO;
    if (message != NULL) {
        const Etcdserverpb__CompactionRequest *pb =
            (const Etcdserverpb__CompactionRequest *)message;
        err = mvcc_compact(server->mvcc, pb->revision);
        if (request != NULL) {
            compaction_answer(request, err, pb->revision, pb->physical);
        }
    } else if (request != NULL) {
        compaction_answer(request, err, 0, false);
    }
    pb_free(server->env->mem, message);
}

/* Returns true if the entry publishes the attributes of this member, and has the ID of its present
 * log. */
static bool apply_publish(struct server *server, struct slice body)
{
    struct membership_publish publish;
    if (membership_publish_decode(body, &publish) != 0) {
        PROBE("server.publish_malformed");
        return false;
    }
    int rv = membership_publish_apply(&server->members, &publish);
    server->members_hash = membership_hash(&server->members);
    if (rv != 0) {
        PROBE("server.publish_refused");
        if (rv == ERR_PERMISSION && publish.id == server->id &&
            publish.instance == server->instance) {
            links_log_is_gone(server);
        }
        return false;
    }
    LOG(server->env, INFO, "updated member attributes", log_hex("member", publish.id),
        log_slice("name", publish.name));
    peers_recheck(&server->peers);
    return publish.id == server->id && publish.instance == server->instance;
}

static void apply_cluster_version(struct server *server, struct slice body)
{
    if (!state_is_version(body)) {
        PROBE("server.version_malformed");
        return; /* malformed cluster version: a snapshot that contains it could not be read */
    }
    level_decided(server, body);
}

/* True if the CORRUPT alarm refuses the entry: as in etcd, nothing writes keys or leases until it
 * is disarmed. The rule needs a feature level above 0. */
static bool is_refused(const struct server *server, enum entry_kind kind)
{
    if (server->level == 0 || !alarms_any(&server->alarms, ALARM_CORRUPT)) {
        return false;
    }
    return kind == ENTRY_PUT || kind == ENTRY_DELETE || kind == ENTRY_COMPACT ||
           kind == ENTRY_LEASE_GRANT || txn_is(kind);
}

static void apply_normal(struct server *server, struct slice payload, term_t term)
{
    struct entry_head head;
    struct slice body;
    if (payload.len == 0) {
        /* The first entry of a leader's term and the replacement of a refused membership change
         * have no payload. */
        return;
    }
    if (entry_get(payload, &head, &body) != 0) {
        PROBE("server.entry_malformed");
        return;
    }
    if (is_refused(server, head.kind)) {
        struct request *refused = request_take(server, &head);
        if (refused != NULL) {
            rpc_fail(refused, ERR_ETCD_CORRUPT);
            request_free(refused);
        }
        return;
    }
    if (txn_is(head.kind)) {
        txn_begin(server, &head, body, term);
        return;
    }
    struct request *request = request_take(server, &head);
    bool published = false;
    switch (head.kind) {
    case ENTRY_PUT: apply_put(server, request, &head.who, body); break;
    case ENTRY_DELETE: apply_delete(server, request, &head.who, body); break;
    case ENTRY_COMPACT: apply_compact(server, request, body); break;
    case ENTRY_LEASE_GRANT: leases_apply_grant(server, request, body); break;
    case ENTRY_LEASE_CHECKPOINT: checkpoint_apply(server, term, body); break;
    case ENTRY_AUTH: change_apply(server, request, &head, body); break;
    case ENTRY_ALARM: apply_alarm(server, request, body); break;
    case ENTRY_PUBLISH: published = apply_publish(server, body); break;
    case ENTRY_CLUSTER_VERSION: apply_cluster_version(server, body); break;
    case ENTRY_CONF: /* this kind is only valid in a configuration entry */
    case ENTRY_TXN:
    case ENTRY_LEASE_REVOKE:
    case ENTRY_LEASE_EXPIRE: break;
    }
    if (request != NULL) {
        request_free(request);
    }
    if (published && head.origin == server->id && head.boot == server->entry_boot) {
        publish_applied(server);
    }
}

static void tell_applied(struct server *server)
{
    if (server->applied_told < server->applied) {
        struct raft_event event = {.type = RAFT_EVENT_APPLIED, .index = server->applied};
        server->applied_told = server->applied;
        consensus_step(server, &event);
    }
}

static void log_change(struct server *server, const struct membership_change *change, int err)
{
    static const char *const names[] = {"?",
                                        "added member",
                                        "added learner",
                                        "promoted member",
                                        "removed member",
                                        "updated member"};
    if (err != 0) {
        LOG_REPEATED(server->env, INFO, 10, 0, "refused a membership change",
                     log_hex("member", change->id), log_str("change", names[change->type]),
                     log_err(err));
    } else {
        LOG(server->env, INFO, names[change->type], log_hex("member", change->id),
            log_hex("cluster", server->cluster_id));
    }
}

bool apply_read_change(const struct raft_conf_change *conf, struct entry_head *head,
                       struct membership_change *change)
{
    struct slice body;
    return entry_get(conf->context, head, &body) == 0 && head->kind == ENTRY_CONF &&
           membership_change_decode(body, change) == 0 && change->id == conf->member &&
           (int)change->type == (int)conf->type;
}

/* Returns the change that took effect; RAFT_CONF_NONE if it was refused or malformed. */
static enum raft_conf_type apply_change(struct server *server, const struct raft_conf_change *conf,
                                        struct request **request)
{
    struct entry_head head;
    struct membership_change change;
    if (!apply_read_change(conf, &head, &change)) {
        PROBE("server.conf_malformed");
        return RAFT_CONF_NONE;
    }
    *request = request_take(server, &head);
    int err = membership_apply(&server->members, &change);
    server->members_hash = membership_hash(&server->members);
    peers_enter_epoch(&server->peers, server->members.epoch);
    log_change(server, &change, err);
    server->counts.promotions +=
        err == 0 && conf->type == RAFT_CONF_PROMOTE && consensus_is_leader(server);
    if (*request != NULL) {
        (*request)->member = change.id;
        cluster_answer(*request, err);
    }
    return err == 0 ? conf->type : RAFT_CONF_NONE;
}

static void apply_conf(struct server *server, index_t index, term_t term, struct slice payload)
{
    struct raft_conf_change conf = {0};
    struct request *request = NULL;
    enum raft_conf_type done = RAFT_CONF_NONE;
    if (raft_conf_change_decode(payload, &conf) == 0) {
        done = apply_change(server, &conf, &request);
    }
    member_id_t member = conf.member;
    /* The payload belongs to raft and must not be used after this step. */
    struct raft_event event = {
        .type = RAFT_EVENT_CONF_APPLIED, .index = index, .conf_type = done, .member = member};
    tell_applied(server);
    server->applied = index;
    server->applied_told = index;
    server->applied_term = term;
    server->applied_in_turn = true;
    server->conf_index = index;
    consensus_step(server, &event);
    server->conf_index = 0;
    if (index >= server->bootstrap_count) {
        members_check_conf(server);
    }
    if (request != NULL) {
        request_free(request);
    }
    members_sync_peers(server);
    /* From its own addition on, or from the end of the entries that begin its cluster epoch, this
     * member may lead. It must then have no link with a member of an earlier or rival epoch. */
    bool is_added = done == RAFT_CONF_ADD_VOTER || done == RAFT_CONF_ADD_LEARNER;
    if (index == server->begun.last || (is_added && member == server->id)) {
        peers_recheck(&server->peers);
    }
    /* If a cluster epoch begins in this log, its first entries may remove this member and add it
     * again. */
    bool comes_back = index < server->begun.last;
    if (done == RAFT_CONF_REMOVE && member == server->id && !comes_back &&
        server->phase < SERVER_REMOVED) {
        links_removed(server);
    }
}

/* Returns the work units of one deleted key. They are chosen so that a turn writes at most a
 * quarter as many tombstones as it may read keys. */
static uint64_t key_price(const struct server *server)
{
    uint64_t keys = server->config.turn_keys_max / 4;
    uint64_t price = TURN_WORK / (keys > 0 ? keys : 1);
    return price > 0 ? price : 1;
}

/* Returns the least work units of an entry, so that a turn applies about as many entries as it may
 * read keys. */
static uint64_t least_entry_price(const struct server *server)
{
    return TURN_WORK / server->config.turn_keys_max;
}

/* If the newest applied entry is a deletion, writes its tombstones, as many as the remaining work
 * of this turn allows. Later entries wait for the last tombstone. Reads do not wait: they no longer
 * find the keys once the entry is applied. */
static void finish_deletion(struct server *server, uint64_t *work)
{
    uint64_t before = mvcc_deleting(server->mvcc);
    uint64_t price = key_price(server);
    if (mvcc_delete_step(server->mvcc, *work / price)) {
        PROBE("server.deletion_in_pieces");
        *work = 0;
        return;
    }
    *work -= before * price;
    server->applied_in_turn = true;
    observe_apply(server, server->applied, server->applied_term);
}

/* Finishes the entry that follows the last applied one. Stops if it is a transaction that needs
 * more work than this turn has left. */
static void finish_entry(struct server *server, term_t term, uint64_t *work)
{
    uint64_t price = key_price(server);
    size_t keys = (size_t)(*work / price);
    if (server->txn != NULL) {
        size_t left = keys;
        bool ended = txn_step(server, &left);
        *work -= (keys - left) * price;
        if (!ended) {
            PROBE("server.txn_in_pieces");
            *work = 0;
            return;
        }
    }
    /* Membership changes wait for the first entry of a leader's term. */
    if (term != server->applied_term && consensus_is_leader(server)) {
        requests_unpark(server);
    }
    server->applied++;
    server->applied_term = term;
    finish_deletion(server, work);
}

static void on_more(struct env_timer *timer)
{
    struct server *server = timer->data;
    uint64_t work = TURN_WORK;
    if (server->txn != NULL) {
        term_t term = raft_log_term(server->raft, server->applied + 1);
        finish_entry(server, term, &work);
    } else if (mvcc_deleting(server->mvcc) > 0) {
        finish_deletion(server, &work);
    }
    /* Further entries are applied at the end of the turn. */
}

/* Returns the entry to apply next; NULL if none is committed, or it cannot be applied now. */
static const struct raft_entry *next_entry(const struct server *server)
{
    if (server->applied >= server->commit || server->halted || server->raft == NULL ||
        server->phase >= SERVER_REMOVED || snapshot_is_loading(server)) {
        return NULL;
    }
    return replay_next(server);
}

void apply_committed(struct server *server)
{
    bool unfinished = server->txn != NULL || mvcc_deleting(server->mvcc) > 0;
    uint64_t work = unfinished ? 0 : TURN_WORK;
    const struct raft_entry *entry;
    while (work > 0 && (entry = next_entry(server)) != NULL) {
        index_t index = server->applied + 1;
        ASSERT(entry->index == index);
        server->snapshots.log_bytes += entry->payload.len;
        uint64_t cost = 1 + entry->payload.len / BYTES_PER_WORK;
        cost = cost > least_entry_price(server) ? cost : least_entry_price(server);
        work -= cost < work ? cost : work;
        if (entry->type == RAFT_ENTRY_CONF) {
            apply_conf(server, index, entry->term, entry->payload);
            continue;
        }
        term_t term = entry->term;
        apply_normal(server, entry->payload, term);
        finish_entry(server, term, &work);
    }
    if (server->raft != NULL) {
        tell_applied(server);
    }
    bool more =
        next_entry(server) != NULL || server->txn != NULL || mvcc_deleting(server->mvcc) > 0;
    if (more && !server->halted && server->phase < SERVER_REMOVED &&
        !env_timer_is_set(&server->apply_timer)) {
        server->apply_timer.fire = on_more;
        server->apply_timer.data = server;
        env_timer_set(server->env, &server->apply_timer, env_now_ns(server->env));
    }
}
