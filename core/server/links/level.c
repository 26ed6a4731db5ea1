/* Feature levels: members of different versions may form one cluster, and none of them gets an
 * entry that it would not understand.
 *
 * Each kind of log entry has a level (entry_level). Members report their own level when a link is
 * made. Once all members are known to have a higher level than the cluster, an entry raises the
 * cluster's level: the cluster version with a fourth number. From that entry on, members with a
 * lower level are refused, and requests of the new kinds are proposed.
 *
 * A new cluster gets the highest level that its members have. Later the level rises only when a
 * request needs it, so that after an upgrade all members can return to the older version until one
 * has used what is new.
 *
 * The level only keeps older members able to follow. Even without it they would never skip an
 * entry: they refuse messages, logs and snapshots that need a higher level (RAFT_ENTRY_LATER,
 * STATE_VERSION_LATER). */
#include "base/fmt.h"
#include "base/probe.h"
#include "base/text.h"
#include "links/links.h"
#include "log/consensus.h"
#include "node.h"

/* Number of election timeouts that a new leader waits for members that were never started. After
 * that it chooses the feature level without them. */
#define PATIENCE 3

/* The version of a new cluster in which the level of some member was not known yet. */
#define VERSION_OPEN SERVER_CLUSTER_VERSION ".0"

/* Returns the feature level of the member, or -1 if this process has had no link with it. */
static int level_of(const struct server *server, const struct member *member)
{
    return member->id == server->id ? (int)server->config.feature_level
                                    : peers_level(&server->peers, member->id);
}

/* Returns the highest feature level that all members are known to have, or -1 if the level of one
 * is not known yet. */
static int common_level(const struct server *server)
{
    int lowest = FEATURE_LEVEL;
    int64_t leading_ns = env_now_ns(server->env) - server->leader_elected_ns;
    bool patient = leading_ns < PATIENCE * server->config.election_ns;
    for (size_t i = 0; i < server->members.count; i++) {
        const struct member *member = server->members.members[i];
        int level = level_of(server, member);
        if (level < 0 && member->instance == 0 && !patient) {
            PROBE("server.level_without_unstarted");
            continue;
        }
        lowest = level < lowest ? level : lowest;
    }
    return lowest;
}

/* Returns the feature level that this member has to propose, if all members have it. */
static unsigned wanted_level(const struct server *server)
{
    if (strcmp(server->cluster_version, VERSION_OPEN) == 0) {
        return consensus_is_leader(server) ? server->config.feature_level : 0;
    }
    /* The CORRUPT alarm refuses writes only in clusters with a level above 0. */
    bool corrupt = consensus_is_leader(server) && alarms_any(&server->alarms, ALARM_CORRUPT);
    return corrupt ? server->config.feature_level : server->level_wanted;
}

void level_consider(struct server *server)
{
    bool decided = server->cluster_version[0] != '\0';
    bool wanted = decided ? wanted_level(server) > server->level : consensus_is_leader(server);
    if (!server->published || server->leader == 0 || !wanted) {
        return;
    }
    /* An entry that was proposed is only lost with its leader, or on the way to it. */
    int64_t now_ns = env_now_ns(server->env);
    bool proposed = now_ns < server->version_due_ns;
    int common = common_level(server);
    unsigned level = common > 0 ? (unsigned)common : 0;
    if ((decided && level <= server->level) || (proposed && level <= server->level_proposed)) {
        return;
    }
    server->version_due_ns = now_ns + server_request_timeout_ns(server);
    server->level_proposed = level;
    struct request *request = request_new(server, ENTRY_CLUSTER_VERSION, NULL);
    buf_add_str(&request->payload, SERVER_CLUSTER_VERSION);
    if (common != 0) {
        buf_printf(&request->payload, ".%u", level);
    }
    request_submit(request, server->version_due_ns);
}

void level_want(struct server *server, unsigned level)
{
    server->level_wanted = level > server->level_wanted ? level : server->level_wanted;
    level_consider(server);
}

void level_decided(struct server *server, struct slice version)
{
    unsigned level = state_level(version);
    bool first = server->cluster_version[0] == '\0';
    memcpy(server->cluster_version, version.ptr, version.len);
    server->cluster_version[version.len] = '\0';
    if (level > server->config.feature_level && server->phase < SERVER_STOPPING) {
        PROBE("server.level_too_high");
        LOG(server->env, ERROR,
            "the cluster uses features that this member does not know or may not use; install the "
            "version of the other members, and remove --max-feature-level; the data directory can "
            "stay as it is",
            log_u64("feature level", level), log_u64("own", server->config.feature_level));
        stop_now(server, 1);
        return;
    }
    if (first || level > server->level) {
        /* Programs that start etcd wait for this message and for "published". */
        LOG(server->env, INFO, "enabled capabilities for version", log_slice("version", version),
            log_u64("feature level", level));
    }
    if (level <= server->level) {
        return;
    }
    server->level = level;
    peers_recheck(&server->peers);
    requests_unpark(server);
}

bool level_accept(struct server *server, member_id_t peer, uint8_t level)
{
    if (level >= server->level) {
        return true;
    }
    PROBE("server.older_member_refused");
    LOG_REPEATED(server->env, WARN, 1, peer,
                 "refused a member of an older version, because the cluster uses features that it "
                 "does not know; install the version of the other members on it; its data "
                 "directory can stay as it is",
                 log_hex("member", peer), log_u64("feature level", server->level),
                 log_u64("its level", level));
    return false;
}

bool level_missing(struct server *server, unsigned level, bool unknown_too)
{
    struct buf names;
    buf_init(&names, server->env->mem);
    for (size_t i = 0; i < server->members.count; i++) {
        const struct member *member = server->members.members[i];
        int its = level_of(server, member);
        if (its < (int)level && (its >= 0 || unknown_too)) {
            buf_printf(&names, "%s%.*s (%llx%s)", text_comma(names.len), (int)member->name.len,
                       (const char *)member->name.ptr, (unsigned long long)member->id,
                       its < 0 ? ", not connected" : "");
        }
    }
    bool missing = names.len > 0;
    if (missing) {
        LOG_REPEATED(server->env, WARN, 1, 0,
                     "refused a request because some members may not know it: install this version "
                     "on them",
                     log_slice("members", buf_slice(&names)), log_u64("feature level", level));
    }
    buf_fini(&names);
    return missing;
}
