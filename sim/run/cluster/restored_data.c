/* Records from which backup a runbook has started each member, and finds the cluster epochs that
 * begin when it puts the data of a quorum back. */
#include "base/each.h"
#include "cluster/backup_files.h"
#include "scripted.h"

static bool has_given_data(const struct member *m)
{
    return m->scripted != NULL && m->cluster->journal->s->runbook && m->view->wiped &&
           m->scripted->given != NULL;
}

const struct database_content *restored_backup(const struct member *m)
{
    const struct journal *journal = m->cluster->journal;
    /* A script that moves the data, and copies it before the stop, has lost writes by mistake. */
    if (!has_given_data(m) || m->scripted->is_live_copy) {
        return NULL;
    }
    /* With --skip-hash-check, an empty file restores to an empty database. */
    const struct database_content *content = m->scripted->given;
    const bool is_backup = content->key_count > 0 || snapshot_with(journal, content) != NULL;
    return is_backup ? content : NULL;
}

static void find_file(struct member *m, struct restored_start *start)
{
    const struct left_files files = backup_files_find(m->cluster->journal, m->host, m, "");
    const struct left_file *found = NULL;
    ARRAY_EACH (file, files) {
        if (file->kind != LEFT_DATABASE || file->content->file_hash == 0 ||
            file->content->hash != start->content->hash) {
            continue;
        }
        if (found != NULL && found->content->file_hash != file->content->file_hash) {
            return;
        }
        found = file;
    }
    if (found != NULL) {
        start->file = found->path;
        start->file_hash = found->content->file_hash;
    }
}

/* Returns the running members of the epoch, if a restore or an older copy has replaced the data of
 * each, and they are a quorum; otherwise 0. */
static uint64_t rolled_back_quorum(const struct cluster *cluster, size_t index)
{
    const struct epoch *epoch = epoch_at(cluster, index);
    uint64_t set = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        if (!m->view->running || m->view->epoch != index) {
            continue;
        }
        if (!has_given_data(m) || (m->restored_as == 0 && m->source != i)) {
            return 0;
        }
        set |= bit(i);
    }
    const bool is_quorum =
        (size_t)__builtin_popcountll(set) >= oracle_quorum(epoch->newest.voter_count);
    return epoch->served && is_quorum ? set : 0;
}

static void move_to(struct member *m, size_t epoch)
{
    struct backup_record *record = m->cluster->journal->runbook->backups;
    epoch_move_process(m, epoch);
    for (size_t i = 0; i < record->starts.count; i++) {
        struct restored_start *start = &record->starts.items[i];
        if (start->member == m->index && start->time_ns >= m->loaded_ns) {
            start->epoch = epoch;
        }
    }
}

/* A copy has the IDs of its cluster, so its member stays there until a quorum has gone back. */
static void follow_rollback(struct member *m)
{
    const struct database_content *given = m->scripted->given;
    struct cluster *cluster = m->cluster;
    const struct epoch *own = epoch_at(cluster, m->view->epoch);
    const struct epoch *current = epoch_at(cluster, cluster->journal->epoch);
    if (current > own && current->polled && current->cluster == own->cluster) {
        move_to(m, cluster->journal->epoch);
    }
    uint64_t set = rolled_back_quorum(cluster, m->view->epoch);
    if (set == 0) {
        return;
    }
    const size_t index = epoch_begin(
        m, (struct epoch){.origin = EPOCH_RECOVERED,
                          .cluster = own->cluster,
                          .id = cluster->journal->epochs.count,
                          .parent = given->epoch != SIZE_MAX ? given->epoch : m->view->epoch,
                          .polled = true,
                          .bump = m->restored_as != 0 ? given->bump : 0,
                          .backup = restored_backup(m),
                          .check = invariants_new()});
    for (; set != 0; set &= set - 1) {
        move_to(&cluster->members[__builtin_ctzll(set)], index);
    }
}

void restored_note_start(struct member *m)
{
    struct journal *journal = m->cluster->journal;
    struct backup_record *record = journal->runbook->backups;
    if (m->scripted->overrun != NULL) {
        *PUSH(journal, record->replays) =
            (struct replayed_start){.content = m->scripted->overrun,
                                    .member = m->index,
                                    .epoch = m->view->epoch,
                                    .wal_dir = m->scripted->wal_dir,
                                    .has_unused_wal = m->scripted->has_unused_wal,
                                    .time_ns = journal_now(journal)};
    }
    if (!has_given_data(m)) {
        return;
    }
    struct restored_start start = {.content = m->scripted->given,
                                   .member = m->index,
                                   .epoch = m->view->epoch,
                                   .among = m->restored_as != 0 ? m->restored_among : 0,
                                   .written_ns = record->written_ns[m->index],
                                   .time_ns = journal_now(journal)};
    find_file(m, &start);
    *PUSH(journal, record->starts) = start;
    struct epoch *epoch = epoch_at(m->cluster, m->view->epoch);
    if (epoch->backup != NULL && !epoch->led && epoch->member == m->index) {
        epoch->backup = restored_backup(m); /* a second attempt may use another file */
    }
    follow_rollback(m);
}
