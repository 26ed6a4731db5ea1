/* Cluster epochs. --force-new-cluster and a restored backup may rightly lose committed entries:
 * they begin a new epoch, which continues the log of the surviving member. All checks apply within
 * one epoch. */
#include "impl.h"

static bool survives(void *disk, const char *path, uint64_t offset, uint64_t len)
{
    return machine_disk_keeps(disk, path, offset, len);
}

static void places_make(struct cluster *cluster, struct epoch *epoch)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        struct member *m = &cluster->members[i];
        if (m->host != NULL) {
            epoch->places[i] = check_place_new(epoch->check, m->spec->name, survives, m->host);
        }
    }
}

void epochs_init(struct cluster *cluster)
{
    struct epoch *first = PUSH(cluster, cluster->journal->epochs);
    first->member = SIZE_MAX;
    first->check = check_new(cluster->mem);
    places_make(cluster, first);
}

void epochs_fini(struct cluster *cluster)
{
    for (size_t i = cluster->journal->epochs.count; i > 0; i--) {
        check_free(cluster->journal->epochs.items[i - 1].check);
    }
    cluster->journal->epochs.count = 0;
}

static size_t find(const struct cluster *cluster, uint64_t id)
{
    for (size_t i = 0; i < cluster->journal->epochs.count; i++) {
        if (cluster->journal->epochs.items[i].id == id) {
            return i;
        }
    }
    return SIZE_MAX;
}

static void begin(struct member *m, const struct obs_event *e)
{
    struct cluster *cluster = m->cluster;
    size_t parent = find(cluster, e->epoch.parent);
    struct epoch *epoch = PUSH(cluster, cluster->journal->epochs);
    epoch->id = e->epoch.epoch;
    /* If no member has reported the parent epoch, the epoch to which the member last belonged is
     * taken as the parent. */
    epoch->parent = parent == SIZE_MAX ? m->view->epoch : parent;
    epoch->member = m->index;
    epoch->time_ns = cluster_now(cluster);
    epoch->kept = e->epoch.kept;
    epoch->check = check_fork(cluster->journal->epochs.items[epoch->parent].check, e->member,
                              e->epoch.kept, e->epoch.last);
    places_make(cluster, epoch);
    /* The configuration and commit index of the old epoch do not apply to the new one. */
    cluster->journal->newest = (struct oracle_config){0};
    cluster->journal->commit_max = e->epoch.last;
    cluster->changed = true;
}

static void move(struct member *m, member_id_t id, size_t epoch)
{
    struct cluster *cluster = m->cluster;
    m->view->epoch = epoch;
    m->epoch_id = id;
    *PUSH(cluster, cluster->journal->epoch_moves) =
        (struct epoch_move){id, m->index, cluster_now(cluster), epoch};
    cluster->changed = true;
}

void epoch_route(struct member *m, const struct obs_event *e)
{
    struct cluster *cluster = m->cluster;
    if (e->member == 0) {
        return;
    }
    if (e->kind == OBS_EPOCH) {
        if (find(cluster, e->epoch.epoch) == SIZE_MAX) {
            begin(m, e);
        }
        if (m->view->epoch != find(cluster, e->epoch.epoch) || m->epoch_id != e->member) {
            move(m, e->member, find(cluster, e->epoch.epoch));
        }
        return;
    }
    if (m->epoch_id == e->member) {
        return;
    }
    /* An unknown member ID belongs to the newest epoch whose configurations contain it. */
    size_t epoch = cluster->journal->epochs.count - 1;
    for (size_t i = cluster->journal->epochs.count; i > 0; i--) {
        if (check_names(cluster->journal->epochs.items[i - 1].check, e->member)) {
            epoch = i - 1;
            break;
        }
    }
    move(m, e->member, epoch);
}

void member_check_ended(struct member *m)
{
    for (size_t i = 0; i < m->cluster->journal->epochs.count; i++) {
        check_ended(m->cluster->journal->epochs.items[i].places[m->index]);
    }
}

void member_check_amnesia(struct member *m)
{
    for (size_t i = 0; i < m->cluster->journal->epochs.count; i++) {
        check_amnesia(m->cluster->journal->epochs.items[i].places[m->index]);
    }
}
