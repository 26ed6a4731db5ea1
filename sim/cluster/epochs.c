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
    struct epoch *first = PUSH(cluster, cluster->epochs);
    first->member = SIZE_MAX;
    first->check = check_new(cluster->mem);
    places_make(cluster, first);
}

void epochs_fini(struct cluster *cluster)
{
    for (size_t i = cluster->epochs.count; i > 0; i--) {
        check_free(cluster->epochs.items[i - 1].check);
    }
    cluster->epochs.count = 0;
}

static size_t find(const struct cluster *cluster, uint64_t id)
{
    for (size_t i = 0; i < cluster->epochs.count; i++) {
        if (cluster->epochs.items[i].id == id) {
            return i;
        }
    }
    return SIZE_MAX;
}

static void begin(struct member *m, const struct obs_event *e)
{
    struct cluster *cluster = m->cluster;
    size_t parent = find(cluster, e->epoch.parent);
    struct epoch *epoch = PUSH(cluster, cluster->epochs);
    epoch->id = e->epoch.epoch;
    /* If no member has reported the parent epoch, the epoch to which the member last belonged is
     * taken as the parent. */
    epoch->parent = parent == SIZE_MAX ? m->epoch : parent;
    epoch->member = m->index;
    epoch->time_ns = cluster_now(cluster);
    epoch->kept = e->epoch.kept;
    epoch->check = check_fork(cluster->epochs.items[epoch->parent].check, e->member, e->epoch.kept,
                              e->epoch.last);
    places_make(cluster, epoch);
    /* The configuration and commit index of the old epoch do not apply to the new one. */
    cluster->newest = (struct oracle_config){0};
    cluster->commit_max = e->epoch.last;
    cluster->changed = true;
}

static void move(struct member *m, member_id_t id, size_t epoch)
{
    struct cluster *cluster = m->cluster;
    m->epoch = epoch;
    m->epoch_id = id;
    *PUSH(cluster, cluster->epoch_moves) =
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
        if (m->epoch != find(cluster, e->epoch.epoch) || m->epoch_id != e->member) {
            move(m, e->member, find(cluster, e->epoch.epoch));
        }
        return;
    }
    if (m->epoch_id == e->member) {
        return;
    }
    /* An unknown member ID belongs to the newest epoch whose configurations contain it. */
    size_t epoch = cluster->epochs.count - 1;
    for (size_t i = cluster->epochs.count; i > 0; i--) {
        if (check_names(cluster->epochs.items[i - 1].check, e->member)) {
            epoch = i - 1;
            break;
        }
    }
    move(m, e->member, epoch);
}

size_t epoch_of_answer(const struct cluster *cluster, member_id_t member, int64_t time_ns)
{
    for (size_t i = cluster->epoch_moves.count; i > 0; i--) {
        const struct epoch_move *move = &cluster->epoch_moves.items[i - 1];
        if (move->member == member && move->time_ns <= time_ns) {
            return move->epoch;
        }
    }
    return 0;
}

static revision_t shared(const struct cluster *cluster, size_t epoch)
{
    const struct epoch *e = &cluster->epochs.items[epoch];
    revision_t here = check_revision(e->check, e->kept);
    return here != 0 ? here : check_revision(cluster->epochs.items[e->parent].check, e->kept);
}

revision_t epoch_shares(const struct cluster *cluster, size_t epoch, size_t other)
{
    revision_t most = INT64_MAX;
    while (epoch != other) {
        if (epoch == 0) {
            return 0;
        }
        revision_t own = shared(cluster, epoch);
        most = own < most ? own : most;
        epoch = cluster->epochs.items[epoch].parent;
    }
    return most;
}

static revision_t written(const struct cluster *cluster, size_t epoch)
{
    return check_revision(cluster->epochs.items[cluster->epochs.items[epoch].parent].check,
                          UINT64_MAX);
}

uint64_t epoch_lost(const struct cluster *cluster, size_t epoch)
{
    revision_t kept = shared(cluster, epoch);
    revision_t last = written(cluster, epoch);
    return last > kept ? (uint64_t)(last - kept) : 0;
}

void epoch_words_lost(const struct cluster *cluster, size_t epoch, struct buf *out)
{
    uint64_t lost = epoch_lost(cluster, epoch);
    if (lost == 0) {
        buf_add_str(out, "nothing");
        return;
    }
    revision_t last = written(cluster, epoch);
    buf_printf(out, "%llu write%s (revision", (unsigned long long)lost, lost == 1 ? "" : "s");
    if (lost > 1) {
        buf_printf(out, "s %lld to", (long long)shared(cluster, epoch) + 1);
    }
    buf_printf(out, " %lld)", (long long)last);
}

void member_check_ended(struct member *m)
{
    for (size_t i = 0; i < m->cluster->epochs.count; i++) {
        check_ended(m->cluster->epochs.items[i].places[m->index]);
    }
}

void member_check_amnesia(struct member *m)
{
    for (size_t i = 0; i < m->cluster->epochs.count; i++) {
        check_amnesia(m->cluster->epochs.items[i].places[m->index]);
    }
}
