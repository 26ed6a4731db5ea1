/* Decides which members may lose their data, and which may be removed. */
#include "base/each.h"
#include "impl.h"

/* True if the member's disk may have lost or damaged durable data. */
static bool is_damaged(const struct member *m)
{
    return m->view->on_damaged_disk || !machine_disk_is(m->host, DISK_IS_SOUND) ||
           machine_disk_totals(m->host).losses != m->disk_losses;
}

/* The budget for members whose logs cannot be seen: a quorum of the other voters has undamaged
 * disks. These may still lack the newest entries. */
static bool others_are_undamaged(const struct cluster *cluster, size_t member, struct buf *who)
{
    const struct oracle_config *newest = &cluster->journal->newest;
    size_t good = 0;
    for (size_t i = 0; i < newest->voter_count; i++) {
        size_t k = journal_find_member(cluster->journal, newest->voters[i]);
        const struct member *m = k != SIZE_MAX && k != member ? &cluster->members[k] : NULL;
        good += m != NULL && m->host != NULL && !m->view->wiped && !is_damaged(m);
    }
    size_t quorum = oracle_quorum(newest->voter_count);
    if (who != NULL) {
        buf_printf(who, "%zu of the voters other than %s %s; quorum is %zu", good,
                   cluster->members[member].spec->name,
                   good == 1 ? "has an undamaged disk" : "have undamaged disks", quorum);
    }
    return good >= quorum;
}

/* Tells the checks of all epochs which disks may have lost or damaged durable data, and returns the
 * member's place in the check of the current epoch. */
static const struct invariants_place *with_damage(struct cluster *cluster, size_t member)
{
    const struct epoch *newest = &cluster->journal->epochs.items[cluster->journal->epoch];
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        for (size_t e = 0; e < cluster->journal->epochs.count && m->host != NULL; e++) {
            invariants_damaged(cluster->journal->epochs.items[e].places[i], is_damaged(m));
        }
    }
    return newest->places[member];
}

bool cluster_can_lose(struct cluster *cluster, size_t member, struct buf *who)
{
    if (!journal_can(cluster->journal, SEES_EVENTS)) {
        return others_are_undamaged(cluster, member, who);
    }
    return invariants_can_lose(with_damage(cluster, member), who);
}

bool cluster_can_forget(struct cluster *cluster, size_t member, struct buf *who)
{
    if (!journal_can(cluster->journal, SEES_EVENTS)) {
        return others_are_undamaged(cluster, member, who);
    }
    return invariants_can_forget(with_damage(cluster, member), who);
}

static bool is_known_to_all(const struct cluster *cluster, size_t member)
{
    index_t published_at = cluster->members[member].published_at;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *other = &cluster->members[i];
        if (i == member || other->host == NULL) {
            continue;
        }
        if (other->view->wiped || (other->view->running && !other->view->ever_booted) ||
            (other->view->ever_booted && other->commit_durable < published_at)) {
            return false;
        }
    }
    return published_at != 0;
}

/* True if a put that was sent after this time has been acknowledged. */
static bool has_written_since(const struct journal *journal, int64_t time_ns)
{
    ARRAY_EACH (call, journal->calls.calls) {
        if (call_is_own(call) && call->method == METHOD_PUT && call->end == CALL_END_OK &&
            call->sent_ns > time_ns) {
            return true;
        }
    }
    return false;
}

/* A member with an empty disk may vote for any candidate. That is safe once the others have
 * committed a write without it, because a quorum of them then has all earlier entries, unless a
 * candidate with an outdated configuration counts on it. For a running member, this says whether
 * the others could commit such a write. */
static bool can_rejoin_empty(const struct cluster *cluster, const struct member *m)
{
    const struct journal *journal = cluster->journal;
    size_t running = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *other = &cluster->members[i];
        running +=
            other != m && other->view->running && config_votes(&journal->newest, other->view->id);
        bool is_outdated = other->seen.index < journal->newest.index &&
                           config_votes(&other->seen, other->view->id) &&
                           config_votes(&other->seen, m->view->id);
        if (other->view->rejoining || (other != m && is_outdated)) {
            return false;
        }
    }
    return m->view->ever_booted && config_has(&journal->newest, m->view->id) &&
           others_are_undamaged(cluster, m->index, NULL) &&
           (m->view->running ? running >= oracle_quorum(journal->newest.voter_count)
                             : has_written_since(journal, m->ended_ns));
}

bool cluster_can_wipe(struct cluster *cluster, size_t member)
{
    const struct member *m = &cluster->members[member];
    if (cluster->journal->system->rejoins_after_wipe) {
        return can_rejoin_empty(cluster, m);
    }
    return m->view->ever_booted && !m->view->wiped &&
           config_has(&cluster->journal->newest, m->view->id) &&
           m->view->last <= cluster->journal->commit_max && is_known_to_all(cluster, member) &&
           cluster_can_forget(cluster, member, NULL);
}

/* Returns how many voters other than this one run or can run again. */
static size_t able_without(const struct cluster *cluster, member_id_t id)
{
    const struct oracle_config *newest = &cluster->journal->newest;
    size_t able = 0;
    for (size_t i = 0; i < newest->voter_count; i++) {
        size_t k = journal_find_member(cluster->journal, newest->voters[i]);
        able += newest->voters[i] != id && k != SIZE_MAX && !cluster->members[k].view->wiped &&
                !member_has_old_data(&cluster->members[k]);
    }
    return able;
}

bool cluster_can_remove(const struct cluster *cluster, member_id_t id)
{
    const struct oracle_config *newest = &cluster->journal->newest;
    size_t voters = newest->voter_count - (config_votes(newest, id) ? 1 : 0);
    return voters > 0 && able_without(cluster, id) >= voters / 2 + 1;
}

bool cluster_can_add(const struct cluster *cluster)
{
    size_t started = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        started += config_votes(&cluster->journal->newest, m->view->id) && m->view->ever_booted &&
                   !m->view->wiped && !member_has_old_data(m);
    }
    return started >= oracle_quorum(cluster->journal->newest.voter_count + 1);
}
