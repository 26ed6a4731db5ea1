/* Finds out what scripts have done to the data directory of a member.
 *
 * A script may remove, move, copy or restore it with any tool, so only the WAL tells. If that
 * continues where the last process has left it, the member has its own data, under whatever path.
 * Anything else counts like a disk that a step has replaced. */
#include "base/each.h"
#include "base/text.h"
#include "cluster/backup_files.h"
#include "journal/runbook.h"
#include "listed.h"
#include "scripted.h"

#define FIRST_ENTRIES_BYTES 16384

static struct wal_summary summarize(struct member *m, bool durable)
{
    const struct raft_process_start start = {
        .host = member_raft_host(), .data = m, .wal_dir = m->scripted->wal_dir};
    return wal_summarize(&start, durable, &m->scripted->left);
}

struct segment_search {
    const struct member *member;
    const char *newest; /* its path; NULL: there is none */
};

static void visit_segment(void *data, const char *name, bool durable)
{
    struct segment_search *search = data;
    const char *suffix = strrchr(name, '.');
    (void)durable;
    if (suffix != NULL && strcmp(suffix, ".wal") == 0) {
        search->newest = text_printf(search->member->cluster->journal->mem, "%s/%s",
                                     search->member->scripted->wal_dir, name);
    }
}

static const char *newest_segment(const struct member *m)
{
    struct segment_search search = {m, NULL};
    machine_disk_visit(m->host, m->scripted->wal_dir, visit_segment, &search);
    return search.newest;
}

bool member_has_wal(const struct member *m)
{
    return newest_segment(m) != NULL;
}

static void note_no_data(struct member *m, const struct flag_list *flags)
{
    m->scripted->given = NULL;
    m->scripted->initial_flags = *flags;
    m->scripted->restored_url = NULL;
    if (m->scripted->left.member != 0 || m->data_id != 0) {
        member_forget_data(m, true);
    }
    const char *urls = flag_value_or(flags, "initial-advertise-peer-urls", "");
    if (strcmp(flag_value_or(flags, "initial-cluster-state", ""), "new") == 0 &&
        !member_is_new(m) && strchr(urls, ',') == NULL) {
        m->view->id = listed_member_id(urls, flag_value_or(flags, "initial-cluster-token", ""));
    }
    if (member_is_new(m)) {
        member_become_new(m);
    }
}

/* A copy belongs to the cluster in which its member has run last. */
static void note_origin(struct member *m, member_id_t id)
{
    struct journal *journal = m->cluster->journal;
    for (size_t i = journal->epoch_moves.count; i-- > 0;) {
        const struct epoch_move *move = &journal->epoch_moves.items[i];
        if (move->member == id && move->log != 0) {
            m->source = move->index;
            m->source_ns = move->time_ns;
            m->view->copied |= move->index != m->index;
            journal->members[move->index].copied |= move->index != m->index;
            return;
        }
    }
}

/* True if a process of some member has left exactly this WAL. */
static bool was_left(const struct cluster *cluster, const struct wal_summary *wal)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        if (cluster->members[i].scripted == NULL) {
            continue;
        }
        ARRAY_EACH (end, cluster->members[i].scripted->ends) {
            if (end->member == wal->member && end->offset == wal->offset && end->crc == wal->crc) {
                return true;
            }
        }
    }
    return false;
}

/* A restored WAL begins with the entries that add the members, each of which is in JSON. No poll
 * shows them if the member is not reachable. Returns NULL unless the member has one peer URL. */
static const char *url_in_wal(const struct member *m, member_id_t id)
{
    struct journal *journal = m->cluster->journal;
    uint8_t bytes[FIRST_ENTRIES_BYTES];
    const struct slice head =
        slice_of(bytes, machine_disk_read(m->host, newest_segment(m), 0, bytes, sizeof(bytes)));
    const char *before =
        text_printf(journal->mem, "{\"id\":%llu,\"peerURLs\":[\"", (unsigned long long)id);
    const ptrdiff_t at = text_find(head, before);
    if (at < 0) {
        return NULL;
    }
    struct slice rest = slice_from(head, (size_t)at + strlen(before));
    const struct slice url = slice_cut(&rest, '"');
    return slice_starts_with(rest, "]") ? text_copy_slice(journal->mem, url) : NULL;
}

static void note_other_data(struct member *m, const struct wal_summary *wal)
{
    member_forget_data(m, false);
    m->scripted->initial_flags = (struct flag_list){0};
    m->scripted->restored_url = wal->restored_among != 0 ? url_in_wal(m, wal->member) : NULL;
    m->scripted->given = content_of_file(m->cluster->journal, m->host, m->scripted->database);
    m->scripted->is_live_copy = wal->restored_among == 0 && !was_left(m->cluster, wal);
    if (wal->restored_among == 0) {
        note_origin(m, wal->member);
        return;
    }
    m->restored_as = wal->cluster;
    m->restored_among = wal->restored_among;
    m->added_id = 0;
}

/* True if a step or a fault of the disk explains why the WAL is not as it was left. */
static bool was_changed_by_run(const struct member *m, const struct wal_summary *wal)
{
    const bool was_loaded = m->loaded_ns > m->started_ns && m->data_id == UINT64_MAX;
    const bool is_damaged = m->view->on_damaged_disk || !machine_disk_is(m->host, DISK_IS_SOUND) ||
                            machine_disk_totals(m->host).losses != m->disk_losses;
    return was_loaded ||
           (is_damaged && (wal->member == 0 || wal->member == m->scripted->left.member));
}

/* Finds out whether a runbook has put a backup in place of the database that belongs to the WAL. */
static void note_overrun(struct member *m)
{
    struct journal *journal = m->cluster->journal;
    struct scripted *s = m->scripted;
    if (!journal->s->runbook || journal->runbook->backups->touched_ns[m->index] <= m->started_ns) {
        return;
    }
    const struct database_content *content = content_of_file(journal, m->host, s->database);
    if (content == NULL) {
        return;
    }
    const struct raft_process_start beside = {
        .host = member_raft_host(),
        .data = m,
        .wal_dir = text_printf(journal->mem, "%s/member/wal", m->data)};
    s->has_unused_wal = wal_summarize(&beside, false, &(struct wal_summary){0}).restored_among != 0;
    const bool is_snapshot = s->has_unused_wal || content->file_hash != 0;
    /* After a crash, the member's own database lacks its last writes. */
    const bool is_older = is_snapshot ? content->revision < s->revision
                                      : s->was_stopped && content->key_count > 0 &&
                                            content->revision + content->bump < s->revision;
    s->overrun = is_older || (is_snapshot && content->epoch == SIZE_MAX) ? content : NULL;
}

static void note_owner(struct member *m, member_id_t id)
{
    if (id != 0) {
        m->data_id = id;
        m->joined = m->joined || id == m->added_id;
        m->view->id = member_is_new(m) ? m->view->id : id;
    }
}

void given_data_examine(struct member *m, const struct flag_list *flags)
{
    struct journal *journal = m->cluster->journal;
    struct scripted *s = m->scripted;
    m->data = flag_value_or(flags, "data-dir", "");
    s->wal_dir = flag_value_or(flags, "wal-dir", "");
    if (*s->wal_dir == '\0') {
        s->wal_dir = text_printf(journal->mem, "%s/member/wal", m->data);
    }
    s->database = text_printf(journal->mem, "%s/member/snap/db", m->data);
    s->has_database = false;
    s->segment = NULL;
    s->overrun = NULL;
    m->view->lost_directory = false;
    if (!member_has_wal(m)) {
        note_no_data(m, flags);
        return;
    }
    const struct wal_summary wal = summarize(m, false);
    /* The first cluster may begin with any data. */
    const bool is_first = !m->view->ever_started && !journal->epochs.items[0].served;
    s->began_restored |= is_first && wal.restored_among != 0;
    /* Two restores with the same flags write the same WAL, whatever their backups are. */
    const bool is_restored = wal.restored_among != 0 && journal->runbook->attempts.count > 0;
    if (is_restored || (!wal.continues && !is_first && !was_changed_by_run(m, &wal))) {
        note_other_data(m, &wal);
    } else if (wal.continues && !is_first) {
        note_overrun(m);
    }
    note_owner(m, wal.member);
}

bool cluster_began_restored(const struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        if (cluster->members[i].scripted != NULL && cluster->members[i].scripted->began_restored) {
            return true;
        }
    }
    return false;
}

void given_data_note_end(struct member *m)
{
    struct scripted *s = m->scripted;
    given_data_watch(m);
    const struct wal_summary visible = summarize(m, false);
    *PUSH(m->cluster, s->ends) = visible;
    s->left = summarize(m, true);
    s->left.member = visible.member;
    s->left.cluster = visible.cluster;
    s->revision = m->view->revision;
    s->was_stopped = m->node->state == TASK_EXITED && m->view->stopping;
    if (m->view->lost_directory) {
        /* Whatever the next process finds, it lacks the last writes of this one. */
        s->left.member = m->view->id;
        s->left.cluster = 0;
    }
    note_owner(m, visible.member);
}

static bool has_lost_wal(struct member *m)
{
    struct scripted *s = m->scripted;
    if (s->segment != NULL && machine_disk_inode(m->host, s->segment) == s->segment_inode) {
        return false;
    }
    /* etcd itself removes a segment only when it has later ones. */
    const char *newest = newest_segment(m);
    if (s->segment != NULL && (newest == NULL || strcmp(newest, s->segment) <= 0)) {
        return true;
    }
    s->segment = newest;
    s->segment_inode = newest != NULL ? machine_disk_inode(m->host, newest) : 0;
    return false;
}

/* etcd itself replaces its database only by a rename, so the name always exists. */
static bool has_lost_database(struct member *m)
{
    struct scripted *s = m->scripted;
    const bool had_database = s->has_database;
    s->has_database = machine_disk_inode(m->host, s->database) != 0;
    return had_database && !s->has_database;
}

void given_data_watch(struct member *m)
{
    struct journal *journal = m->cluster->journal;
    if (!m->view->running || m->view->lost_directory || m->node->state != TASK_RUNNING) {
        return;
    }
    const bool lacks_wal = has_lost_wal(m);
    if (lacks_wal || has_lost_database(m)) {
        m->view->lost_directory = true;
        journal_add_row(journal, ROW_PLAIN, m->spec->name,
                        text_printf(journal->mem, "runs on, although its %s was removed or moved",
                                    lacks_wal ? "WAL" : "database"));
    }
}
