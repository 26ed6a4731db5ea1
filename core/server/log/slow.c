/* Transfers leadership when the leader's disk has stalled, or returns corrupt snapshots
 * (snapshot/replace.c).
 *
 * While a sync is outstanding, the leader's own copy of new entries does not count. Of three
 * members both others then have to acknowledge every entry, and one more failure stops the cluster.
 * So the leader transfers leadership when a sync takes as long as an election timeout, to the voter
 * with the longest log among those that respond. It does so at most once in ten election timeouts:
 * if all disks are slow, repeated transfers would make it worse. */
#include "base/probe.h"
#include "log/consensus.h"
#include "node.h"

#define REST 10 /* number of election timeouts between two leadership transfers */

void slow_disk_submitted(struct server *server, uint64_t token)
{
    struct slow_disk *disk = &server->disk;
    if (disk->done == disk->submitted) {
        disk->since_ns = env_now_ns(server->env);
    }
    disk->submitted = token;
}

void slow_disk_completed(struct server *server, uint64_t token)
{
    struct slow_disk *disk = &server->disk;
    disk->done = token;
    /* The disk works again, so the time of a sync that is still outstanding is counted from now. */
    disk->since_ns = env_now_ns(server->env);
}

member_id_t slow_disk_heir(const struct server *server, index_t needed)
{
    const struct slow_disk *disk = &server->disk;
    member_id_t best = 0;
    index_t best_match = 0;
    bool rests = disk->handed_on &&
                 env_now_ns(server->env) - disk->handed_on_ns < REST * server->config.election_ns;
    if (!consensus_is_leader(server) || server->phase != SERVER_RUNNING || rests ||
        raft_transferee(server->raft) != 0) {
        return 0;
    }
    const struct raft_conf *conf = raft_conf(server->raft);
    for (uint32_t i = 0; i < conf->voter_count; i++) {
        struct raft_progress progress;
        member_id_t id = conf->voters[i];
        if (id != server->id && raft_progress(server->raft, id, &progress) &&
            progress.recent_active && !progress.loading && progress.match > best_match &&
            progress.match >= needed && peers_up_since(&server->peers, id) >= 0) {
            best = id;
            best_match = progress.match;
        }
    }
    return best;
}

void slow_disk_hand_on(struct server *server, member_id_t heir)
{
    struct raft_event event = {.type = RAFT_EVENT_TRANSFER, .member = heir};
    server->disk.handed_on = true;
    server->disk.handed_on_ns = env_now_ns(server->env);
    consensus_step(server, &event);
}

void slow_disk_look(struct server *server)
{
    const struct slow_disk *disk = &server->disk;
    int64_t outstanding_ns = env_now_ns(server->env) - disk->since_ns;
    if (disk->done == disk->submitted || outstanding_ns < server->config.election_ns) {
        return;
    }
    member_id_t heir = slow_disk_heir(server, 0);
    if (heir != 0) {
        PROBE("server.slow_disk_hands_on");
        LOG_ABOUT(server->env, WARN, ABOUT_SLOW_SYNC,
                  "the disk has not finished a sync in time; transferring leadership",
                  log_duration("outstanding", outstanding_ns), log_hex("to", heir));
        slow_disk_hand_on(server, heir);
    }
}
