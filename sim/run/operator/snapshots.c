/* Records the snapshots that a runbook takes or tries to take, and when it writes data directories.
 */
#include "base/text.h"
#include "client/event.h"
#include "cluster/backup_files.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

static void take_part(struct timeline *t, struct open_request *request, struct slice bytes)
{
    ProtobufCMessage *message;
    if (pb_unpack(t->mem, client_snapshot.response, bytes, &pb_limits_response, &message) != 0) {
        return;
    }
    const Etcdserverpb__SnapshotResponse *part = (const void *)message;
    request->snapshot.mem = t->mem;
    if (request->snapshot.len + part->blob.len < BACKUP_BYTES_MAX) {
        buf_add_slice(&request->snapshot, pb_slice(part->blob));
    }
    pb_free(t->mem, message);
}

void snapshot_note_event(struct runbook *r, const struct client_event *event)
{
    struct journal *journal = r->timeline->journal;
    for (size_t i = 0; i < r->requests.count; i++) {
        struct open_request *request = &r->requests.items[i];
        if (request->call != event->call || request->change.kind != CHANGE_SNAPSHOT) {
            continue;
        }
        journal->runbook->backups->is_attempted = true;
        if (event->kind == CLIENT_MESSAGE_IN) {
            take_part(r->timeline, request, event->bytes);
            return;
        }
        if (event->kind == CLIENT_FINISHED && event->status == GRPC_OK &&
            request->change.member != SIZE_MAX) {
            const struct snapshot_taken snapshot = {.source = request->change.member,
                                                    .from_ns = request->change.time_ns};
            (void)backup_note_snapshot(journal, snapshot, buf_slice(&request->snapshot));
        }
        if (request->snapshot.len > 0) {
            buf_fini(&request->snapshot);
        }
    }
}

/* True for any database, and for the directories above that of the member. */
static bool may_replace_database(const struct member *m, const char *path)
{
    return text_ends_with(path, "/snap/db") || text_ends_with(path, "/snap") ||
           text_ends_with(path, "/member") || slice_starts_with(slice_str(m->data), path + 1);
}

void snapshot_note_file(struct runbook *r, const struct task *task, size_t member, const char *path)
{
    struct journal *journal = r->timeline->journal;
    if (text_ends_with(path, ".part")) {
        r->saving = task;
    }
    if (member != SIZE_MAX && may_replace_database(&r->timeline->members[member], path)) {
        journal->runbook->backups->touched_ns[member] = journal_now(journal);
    }
    if (member != SIZE_MAX && text_ends_with(path, DATABASE_SUFFIX)) {
        const uint64_t inode = machine_disk_inode(task->machine, path + 1);
        if (inode > r->database_inodes[member]) {
            r->database_inodes[member] = inode;
            journal->runbook->backups->written_ns[member] = journal_now(journal);
        }
    }
}

bool snapshot_is_restore(struct slice program, struct slice arguments)
{
    bool restores = false;
    for (struct slice before = {0}; arguments.len > 0;) {
        const struct slice word = slice_cut(&arguments, '\0');
        if (slice_eq_str(word, "--help") || slice_eq_str(word, "-h")) {
            return false;
        }
        restores |= slice_eq_str(before, "snapshot") && slice_eq_str(word, "restore");
        before = word;
    }
    return restores && (slice_eq_str(program, "etcdctl") || slice_eq_str(program, "etcdutl"));
}

void snapshot_note_restore(struct runbook *r, const struct process *p, int code)
{
    struct journal *journal = r->timeline->journal;
    const size_t member = runbook_member_on(r->timeline, p->task->machine);
    *PUSH(journal, journal->runbook->backups->restores) = (struct restore_process){
        .member = member,
        .text = p->text,
        .exit_code = code,
        .is_offline =
            member != SIZE_MAX ? !journal->members[member].running : journal_running(journal) == 0,
        .time_ns = journal_now(journal)};
}

/* etcd's client creates FILE.part before it connects. That shows an attempt that reaches no member.
 */
void snapshot_note_exit(struct runbook *r, const struct task *task, int code)
{
    if (r->saving == task) {
        r->timeline->journal->runbook->backups->is_attempted |= code != 0;
        r->saving = NULL;
    }
}
