/* Accepts or refuses links from peers, and handles their records and events. */
#include "links/links.h"
#include "base/probe.h"
#include "lease/leases.h"
#include "log/consensus.h"
#include "node.h"
#include "rpc/rpc.h"

/* Maximum number of log messages a minute about one peer's link coming up, and about it going
 * down. */
#define FLAPS_TOLD 10

bool links_is_instance_of(const struct server *server, member_id_t id, uint32_t instance)
{
    const struct member *member = membership_find(&server->members, id);
    return member == NULL || member->instance == 0 || member->instance == instance;
}

bool links_is_left_behind(const struct server *server, member_id_t id, uint64_t epoch)
{
    const struct member *member = membership_find(&server->members, id);
    uint64_t needed = member == NULL ? server->members.epoch : member->since;
    return membership_epoch_is_foreign(epoch, needed);
}

bool links_is_published(const struct server *server)
{
    const struct member *own = membership_find(&server->members, server->id);
    return own != NULL && own->instance == server->instance;
}

/* True if this member has yet to apply its own addition, or entries that begin its epoch. */
static bool is_joining(const struct server *server)
{
    return server->applied < server->begun.last ||
           (membership_find(&server->members, server->id) == NULL &&
            !membership_is_removed(&server->members, server->id));
}

/* True if this member is new, and its member list may be from before the peer's cluster epoch, or
 * from the middle of the entries that begin it. A new member first receives old entries. If they
 * say that the peer was removed or had another log, that is no reason to refuse it: the epoch may
 * have added it again. */
static bool knows_better(const struct server *server, uint64_t epoch)
{
    if (epoch != 0 && epoch == server->members.epoch) {
        return is_joining(server);
    }
    return membership_epoch_is_newer(epoch, server->members.epoch) && !links_is_published(server);
}

static enum peer_refusal judge_history(struct server *server, const struct peer_hello *hello)
{
    if (!links_is_instance_of(server, hello->from, hello->start.instance)) {
        PROBE("server.other_log");
        if (hello->epoch != 0 || server->members.epoch != 0) {
            /* Either the peer's disk was emptied, or it has the log of another cluster epoch. Both
             * look the same here. */
            links_tell_two_histories(server, hello->from, hello->epoch);
        } else {
            LOG_REPEATED_ABOUT(
                server->env, WARN, ABOUT_PEER_LOST_LOG, 1, hello->from,
                "refused a member that came back without its log: it no longer knows its "
                "votes and entries; remove it (member remove), add it again (member add), "
                "then start it with its own data directory empty and "
                "--initial-cluster-state existing",
                log_hex("member", hello->from));
        }
        return PEER_OTHER_LOG;
    }
    if (links_is_left_behind(server, hello->from, hello->epoch)) {
        PROBE("server.left_behind");
        links_tell_two_histories(server, hello->from, hello->epoch);
        return membership_find(&server->members, hello->from) != NULL ? PEER_LEFT_BEHIND
                                                                      : PEER_NOT_LISTED;
    }
    return PEER_ACCEPTED;
}

static enum peer_refusal judge(struct peers *peers, const struct peer_hello *hello)
{
    struct server *server = peers->data;
    if (hello->cluster != server->cluster_id) {
        PROBE("server.cluster_mismatch");
        LOG_REPEATED(server->env, ERROR, 1, 0, "request cluster ID mismatch",
                     log_hex("got", hello->cluster), log_hex("want", server->cluster_id),
                     log_hex("from", hello->from));
        return PEER_WRONG_CLUSTER;
    }
    bool newer = knows_better(server, hello->epoch);
    if (!newer && membership_is_removed(&server->members, hello->from)) {
        PROBE("server.removed_member_returns");
        return PEER_REMOVED;
    }
    if (hello->to != server->id || hello->from == server->id) {
        PROBE("server.wrong_member");
        return PEER_WRONG_MEMBER;
    }
    enum peer_refusal refusal = newer ? PEER_ACCEPTED : judge_history(server, hello);
    if (refusal != PEER_ACCEPTED) {
        return refusal;
    }
    if (peers_met_later(peers, hello->from, &hello->start)) {
        PROBE("server.log_went_back");
        LOG_REPEATED_ABOUT(
            server->env, WARN, ABOUT_PEER_OUTDATED, 1, hello->from,
            "refused a member that came back with an earlier state of its log, or runs "
            "twice; its own log says what to do",
            log_hex("member", hello->from), log_u64("boot", hello->start.boot));
        return PEER_WENT_BACK;
    }
    return level_accept(server, hello->from, hello->level) ? PEER_ACCEPTED : PEER_WRONG_VERSION;
}

static bool trusts(struct peers *peers, member_id_t id, const struct peer_start *start,
                   uint64_t epoch, uint8_t level)
{
    struct server *server = peers->data;
    bool fits = knows_better(server, epoch) || (links_is_instance_of(server, id, start->instance) &&
                                                !links_is_left_behind(server, id, epoch));
    return fits && !peers_met_later(peers, id, start) && level_accept(server, id, level);
}

/* True if this member handles the record although it was removed: it belongs to raft. */
static bool is_for_removed(uint8_t kind)
{
    return kind == RECORD_RAFT || kind == RECORD_SNAPSHOT_ASK || kind == RECORD_SNAPSHOT_END;
}

static void record(struct peers *peers, member_id_t from, struct slice bytes)
{
    struct server *server = peers->data;
    if (server->phase >= SERVER_STOPPING ||
        (server->phase == SERVER_REMOVED && !is_for_removed(bytes.ptr[0]))) {
        return;
    }
    switch (bytes.ptr[0]) {
    case RECORD_RAFT: consensus_receive(server, from, bytes); break;
    case RECORD_ASK: promote_asked(server, from, slice_from(bytes, 1)); break;
    case RECORD_ANSWER: promote_answered(server, slice_from(bytes, 1)); break;
    case RECORD_SNAPSHOT_ASK: snapshot_asked(server, from, slice_from(bytes, 1)); break;
    case RECORD_SNAPSHOT_PIECE: snapshot_piece_came(server, from, slice_from(bytes, 1)); break;
    case RECORD_SNAPSHOT_END: snapshot_end_came(server, from, slice_from(bytes, 1)); break;
    case RECORD_LEASE_ASK: lease_asked(server, from, slice_from(bytes, 1)); break;
    case RECORD_LEASE_ANSWER: lease_answered(server, slice_from(bytes, 1)); break;
    case RECORD_HASH_ASK: corruption_asked(server, from, slice_from(bytes, 1)); break;
    case RECORD_HASH_ANSWER: corruption_answered(server, from, slice_from(bytes, 1)); break;
    case RECORD_OVERLOAD: overload_reported(server, from, slice_from(bytes, 1)); break;
    default: PROBE("server.unknown_record"); break; /* a record of a newer version */
    }
}

/* Shortens the first election timeout after a start once a peer is connected (etcd:
 * --initial-election-tick-advance): all of it except two heartbeats counts as elapsed. */
static void fast_forward(struct server *server)
{
    struct raft_event event = {.type = RAFT_EVENT_FAST_FORWARD,
                               .elapsed_ns =
                                   server->config.election_ns - 2 * server->config.heartbeat_ns};
    if (server->config.tick_advance && !server->fast_forwarded && server->leader == 0) {
        server->fast_forwarded = true;
        consensus_step(server, &event);
    }
}

static void up(struct peers *peers, member_id_t id)
{
    struct server *server = peers->data;
    struct raft_event event = {.type = RAFT_EVENT_REACHABLE, .member = id};
    LOG_REPEATED(server->env, INFO, FLAPS_TOLD, id, "peer became active", log_hex("peer", id));
    snapshot_offer_again(server, id);
    consensus_step(server, &event);
    fast_forward(server);
    if (server->level < FEATURE_LEVEL) {
        /* Requests may be parked until the feature level of this peer is known. */
        requests_unpark(server);
    }
}

static void down(struct peers *peers, member_id_t id)
{
    struct server *server = peers->data;
    struct raft_event event = {.type = RAFT_EVENT_UNREACHABLE, .member = id};
    LOG_REPEATED_ABOUT(server->env, WARN, ABOUT_PEER_INACTIVE, FLAPS_TOLD, id,
                       "peer became inactive", log_hex("peer", id));
    snapshot_send_lost(server, id);
    late_drop(server, id);
    consensus_step(server, &event);
}

static void closed(struct peers *peers)
{
    stop_continue(peers->data);
}

const struct peer_events link_events = {
    .judge = judge,
    .trusts = trusts,
    .record = record,
    .up = up,
    .down = down,
    .refused = links_refused,
    .closed = closed,
};
