/* The cluster epochs that polled members begin by --force-new-cluster or from a backup.
 *
 * Such a member does not report how much of its log it keeps. Its flags and the commands of the
 * run tell that an epoch begins, and its first poll tells the revision at which that is. */
#include "base/duration.h"
#include "journal/backups.h"
#include "scripted.h"

/* etcd commits its database every 100 ms. */
#define WRITTEN_NS (500 * MS_NS)

/* Returns the newest epoch that was restored with these flags, unless the member has served in it
 * and no member runs there any more: then the cluster is restored a second time. */
static size_t restored_with(const struct member *m, uint64_t signature)
{
    const struct cluster *cluster = m->cluster;
    size_t index = cluster->journal->epochs.count - 1;
    while (index > 0 && (epoch_at(cluster, index)->origin != EPOCH_RECOVERED ||
                         epoch_at(cluster, index)->cluster != signature)) {
        index--;
    }
    bool joins = (epoch_at(cluster, index)->published & bit(m->index)) == 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member_view *other = cluster->members[i].view;
        joins = joins || (i != m->index && other->running && other->epoch == index);
    }
    return index > 0 && joins ? index : SIZE_MAX;
}

size_t recovery_epoch(struct member *m, size_t used_in)
{
    struct cluster *cluster = m->cluster;
    const struct backup_command *restore = used_in == SIZE_MAX ? restore_of(m) : NULL;
    const bool is_restored = restore != NULL || (used_in == SIZE_MAX && m->restored_as != 0);
    if (!is_restored && (used_in == SIZE_MAX || !m->view->forced)) {
        return SIZE_MAX;
    }
    /* The epoch of a member that begins alone gets a unique signature. */
    uint64_t id = cluster->journal->epochs.count;
    uint64_t signature = m->restored_as | 1;
    size_t parent = is_restored ? cluster->journal->epoch : used_in;
    if (restore != NULL) {
        signature = epoch_signature(restore->token, restore->initial_cluster);
        parent = backup_epoch(m, restore);
    }
    const struct database_content *backup = restored_backup(m);
    if (backup != NULL && backup->epoch != SIZE_MAX) {
        parent = backup->epoch;
    }
    const bool is_alone = m->view->forced || (m->restored_as != 0 && m->restored_among == 1);
    signature = is_alone ? 2 * id : signature;
    size_t index = restored_with(m, signature);
    if (index != SIZE_MAX) {
        return index;
    }
    revision_t bump = restore != NULL ? restore->bump : 0;
    if (is_restored && restore == NULL && m->scripted->given != NULL) {
        bump = m->scripted->given->bump;
    }
    return epoch_begin(
        m, (struct epoch){
               .origin = EPOCH_RECOVERED,
               .cluster = signature,
               .id = id,
               .parent = parent,
               .polled = true,
               .least = !is_restored && !m->view->wiped && !m->view->on_damaged_disk ? m->left : 0,
               .saved_by = restore != NULL ? backup_saved_by(m, restore) : 0,
               .bump = bump,
               .backup = backup,
               .check = invariants_new()});
}

void recovery_note_end(struct member *m)
{
    bool written = m->cluster->journal->system->persists_revision && !m->booting &&
                   !m->view->paused && machine_disk_is(m->host, DISK_IS_WELL) &&
                   cluster_now(m->cluster) - m->shown_ns >= WRITTEN_NS;
    m->left = written ? m->shown : 0;
}

void recovery_observed(struct member *m, struct epoch *epoch)
{
    if (m->view->revision != m->shown) {
        m->shown = m->view->revision;
        m->shown_ns = cluster_now(m->cluster);
    }
    bool replayed = m->cluster->journal->system->serves_after_replay ||
                    (m->view->applied > 0 && m->view->applied >= m->view->commit);
    if (epoch->polled && epoch->first == 0 && replayed) {
        epoch->first = m->view->revision;
        /* Nothing is written before there is a leader. */
        epoch->first_ns = epoch->led ? cluster_now(m->cluster) : epoch->time_ns;
    }
}
