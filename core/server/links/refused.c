/* Refusals of this member's links by its peers.
 *
 * A refusal may be justified: the member was removed, or its log was emptied or replaced by an old
 * copy. The member then logs what to do and stops, because it can never work again. Or the peer
 * belongs to another cluster epoch, which began when a backup was restored or --force-new-cluster
 * was used while the old cluster still ran. Each side then knows the other's members as removed or
 * by other logs, and neither can know which side the operator wants to keep. The member then only
 * logs a warning. */
#include "base/duration.h"
#include "base/probe.h"
#include "links/links.h"
#include "node.h"

/* Election timeouts that newly restored members have to find a leader. During that time, refusals
 * by peers from an earlier restore of the same backup do not stop them. */
#define PATIENCE 3
/* Election timeouts for which a new member waits for a peer that has applied its addition. */
#define UNLISTED_PATIENCE 10

void links_tell_two_histories(struct server *server, member_id_t peer, uint64_t epoch)
{
    uint64_t own = server->members.epoch;
    const char *age = membership_epoch_is_newer(epoch, own)   ? "newer"
                      : membership_epoch_is_newer(own, epoch) ? "older"
                                                              : "as old";
    LOG_REPEATED_ABOUT(
        server->env, WARN, ABOUT_OTHER_EPOCH, 1, peer,
        "this member and a peer have different histories of the cluster and do not talk to "
        "each other: a backup was restored, or --force-new-cluster used, on some of the "
        "members only; decide which history to keep, and leave the data directories of its "
        "members alone; stop each of the other members, remove it (member remove) and add "
        "it (member add) on the side that stays, and start it with its own data directory "
        "empty and --initial-cluster-state existing",
        log_hex("peer", peer), log_str("history of the peer", age),
        log_str("leader here", server->leader != 0 ? "yes" : "no"));
}

void links_log_is_gone(struct server *server)
{
    LOG(server->env, ERROR,
        "the log of this member is gone: the cluster knows it by another one, with votes and "
        "acknowledged entries that are missing here; remove it (member remove) and add it again "
        "(member add), then start it with an empty data directory and --initial-cluster-state "
        "existing",
        log_hex("member", server->id), log_str("data-dir", server->config.data_dir));
    stop_now(server, 1);
}

void links_log_went_back(struct server *server)
{
    LOG(server->env, ERROR,
        "this member has an earlier state of its log, or another process runs with a copy of it: a "
        "peer has seen a later start, whose votes and entries are missing here; remove it (member "
        "remove) and add it again (member add), then start it with an empty data directory and "
        "--initial-cluster-state existing",
        log_hex("member", server->id), log_str("data-dir", server->config.data_dir),
        log_u64("boot", server->boot));
    stop_now(server, 1);
}

void links_removed(struct server *server)
{
    LOG(server->env, ERROR, "the member has been permanently removed from the cluster",
        log_hex("member", server->id));
    LOG(server->env, INFO, "the data-dir used by this member must be removed.",
        log_str("data-dir", server->config.data_dir));
    stop_removed(server);
}

/* Stops the member because it was removed by a cluster that was restored from a backup or started
 * with --force-new-cluster. The message names both ways out, because only the operator knows which
 * cluster is to stay. */
static void removed_by_newer(struct server *server, member_id_t by)
{
    PROBE("server.removed_by_newer_history");
    LOG(server->env, ERROR,
        "the member has been permanently removed from the cluster: a peer that was started from a "
        "backup or with --force-new-cluster has begun a new one without it; if that was a mistake, "
        "keep this data-dir, stop that peer and start this member again; if not, add this member "
        "(member add) and start it with an empty data-dir",
        log_hex("member", server->id), log_hex("peer", by),
        log_str("data-dir", server->config.data_dir));
    stop_now(server, 0);
}

/* The cluster was restored from a backup and expects this member's ID with a log made from that
 * backup, but this member has an empty log or one of its own. */
static void was_not_restored(struct server *server, member_id_t by)
{
    PROBE("server.not_restored");
    LOG_REPEATED(
        server->env, ERROR, 1, 0,
        "the cluster was restored from a backup, and this member was not: make its data "
        "directory from the same backup (quoratectl snapshot restore), or remove the member "
        "(member remove), add it again (member add) and start it with an empty data "
        "directory and --initial-cluster-state existing",
        log_hex("peer", by), log_str("data-dir", server->config.data_dir));
    if (server->members.count == 0) {
        stop_now(server, 1); /* no leader will ever send entries to this member */
    }
}

/* A peer of a restored or forced cluster does not list this new member. The peer may only be
 * behind, so the member stops only if no leader has reached it for some time. */
static void is_not_listed(struct server *server, member_id_t by)
{
    int64_t now_ns = env_now_ns(server->env);
    if (server->unlisted_ns == 0 || server->leader != 0) {
        server->unlisted_ns = now_ns;
    }
    if (now_ns - server->unlisted_ns < UNLISTED_PATIENCE * server->config.election_ns) {
        return;
    }
    LOG_REPEATED(server->env, ERROR, 1, 0,
                 "the cluster was restored from a backup or started with --force-new-cluster, and "
                 "does not list this member: if `member list` lacks it, add it again (member add) "
                 "and start it with an empty data directory and --initial-cluster-state existing",
                 log_hex("peer", by), log_str("data-dir", server->config.data_dir));
    if (server->members.count == 0) {
        stop_now(server, 1);
    }
}

/* True if this member's cluster seems to work: it has a leader, or was restored recently and may
 * still elect one. Then a refusal by a peer of another cluster epoch is no reason to stop. */
static bool goes_on(const struct server *server, uint64_t peer_epoch)
{
    /* A learner never campaigns, and so keeps the name of a leader that has removed it. */
    if (peer_epoch == server->members.epoch && members_is_learner(server) &&
        peers_up_since(&server->peers, server->leader) < 0) {
        return false;
    }
    int64_t leaderless_ns = env_now_ns(server->env) - server->leaderless_since_ns;
    bool begins = server->members.epoch != 0 && !links_is_published(server);
    return server->leader != 0 || (begins && leaderless_ns < PATIENCE * server->config.election_ns);
}

static bool is_learner(const struct server *server, member_id_t id)
{
    const struct member *m = membership_find(&server->members, id);
    return m != NULL && m->is_learner;
}

/* Handles a refusal by a peer that knows this member as removed, or with another log ID. */
static void is_unknown_to(struct server *server, member_id_t by, enum peer_refusal why,
                          uint64_t epoch)
{
    bool newer = membership_epoch_is_newer(epoch, server->members.epoch);
    if (why == PEER_OTHER_LOG && links_is_published(server)) {
        /* The member list has this member with its present log, so no log was lost. */
        links_tell_two_histories(server, by, epoch);
    } else if (epoch != 0 && goes_on(server, epoch)) {
        PROBE("server.refused_but_goes_on");
        if (newer) {
            links_tell_two_histories(server, by, epoch);
        }
    } else if (why == PEER_OTHER_LOG) {
        links_log_is_gone(server);
    } else if (newer) {
        removed_by_newer(server, by);
    } else if (is_learner(server, by)) {
        /* After a power failure of the voters, a learner may be the only member that knows that the
         * removal is committed. The voters then still need this member's vote. */
        PROBE("server.removed_says_learner");
        LOG_REPEATED(
            server->env, WARN, 1, by,
            "a learner reports that this member was removed; this member stops when a voter "
            "reports it, too",
            log_hex("says", by));
    } else {
        LOG(server->env, WARN, "a peer reports that this member was removed", log_hex("says", by));
        links_removed(server);
    }
}

#define OTHER_CLUSTER                                                                        \
    "request sent was ignored: cluster ID mismatch: a member of another cluster answers at " \
    "this peer's URLs"

/* Logs that a peer belongs to another cluster. The usual reason is a member that was added and then
 * started without --initial-cluster-state existing. If this member or the peer has never published
 * itself in this cluster, it may be that member, and the text says what to do. */
static void is_of_other_cluster(struct server *server, member_id_t by, uint64_t other)
{
    const struct member *peer = membership_find(&server->members, by);
    const char *text = OTHER_CLUSTER;
    if (!links_is_published(server)) {
        text = OTHER_CLUSTER
            "; if this member was added to that cluster (member add), it has founded one of its "
            "own instead: stop it, remove its data directory, and start it with "
            "--initial-cluster-state existing and the settings that `member add` printed";
    } else if (peer != NULL && peer->instance == 0) {
        text = OTHER_CLUSTER
            "; if the peer is a new member, stop it, and start it with an empty data directory, "
            "--initial-cluster-state existing and the settings that `member add` printed";
    }
    LOG_REPEATED(server->env, ERROR, 1, by, text, log_hex("peer", by),
                 log_hex("its cluster", other), log_hex("own cluster", server->cluster_id));
}

void links_refused(struct peers *peers, member_id_t by, enum peer_refusal why, uint64_t other,
                   uint64_t epoch)
{
    struct server *server = peers->data;
    struct env *env = server->env;
    if (server->phase == SERVER_REMOVED) {
        /* A refusal by a foreign process does not show that the member at its address has applied
         * the removal. */
        if (why != PEER_WRONG_CLUSTER && why != PEER_WRONG_MEMBER) {
            stop_refused(server, by);
        }
        return;
    }
    bool knows_less =
        other == server->cluster_id && membership_epoch_is_foreign(epoch, server->members.epoch);
    if (knows_less && links_is_left_behind(server, by, epoch)) {
        PROBE("server.refused_by_left_behind");
        links_tell_two_histories(server, by, epoch);
        return;
    }
    if (knows_less && why != PEER_WRONG_MEMBER) {
        return; /* the peer is a new member that has not received the first entries of this epoch */
    }
    switch (why) {
    case PEER_REMOVED:
    case PEER_OTHER_LOG: is_unknown_to(server, by, why, epoch); break;
    case PEER_WENT_BACK:
        if (server->forced == NULL) {
            /* Each start has a higher boot number, so the peers would accept one of the next
             * starts. With --force-new-cluster the log begins an epoch without these peers. */
            storage_outdated(server->storage);
        }
        links_log_went_back(server);
        break;
    case PEER_LEFT_BEHIND:
    case PEER_NOT_LISTED:
        if (links_is_published(server)) {
            links_tell_two_histories(server, by, epoch);
        } else if (why == PEER_LEFT_BEHIND) {
            was_not_restored(server, by);
        } else {
            is_not_listed(server, by);
        }
        break;
    case PEER_WRONG_CLUSTER: is_of_other_cluster(server, by, other); break;
    case PEER_WRONG_MEMBER:
        LOG_REPEATED(env, ERROR, 1, by,
                     "request sent was ignored: another member answers at its URLs",
                     log_hex("peer", by));
        break;
    case PEER_WRONG_VERSION:
        LOG_REPEATED(
            env, ERROR, 1, by,
            "request sent was ignored: the peer does not support the version of this member; "
            "install the version of the other members",
            log_hex("peer", by));
        break;
    case PEER_ACCEPTED: break;
    }
}
