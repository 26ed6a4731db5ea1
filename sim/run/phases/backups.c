/* Records the backups that a runbook has left on all machines, and what the members hold.
 *
 * Archives are unpacked on their machine by its own tools. Only that takes time. */
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "cluster/backup_files.h"
#include "phases/phases.h"

#define UNPACK_NS    MIN_NS
#define ARCHIVES_MAX 32
/* A larger archive is unpacked only if the runbook has asked for a snapshot. */
#define ANY_ARCHIVE_BYTES (UINT64_C(4) << 20)
#define EXIT_DAMAGED      3

/* $1 is the archive, $2 a new directory, and $3 the unpacker. Preallocated WAL files stay packed.
 */
static const char unpack_script[] =
    "command -v ${3%% *} && mkdir -p \"$2\" && cd \"$2\" || exit 1\n"
    "tar -xf \"$1\" --exclude '*.wal' --exclude '[01].tmp' || $3 \"$1\" >content || exit 3\n";

struct unpacking {
    const struct phase_host *host;
    struct machine *machine;
    struct member *member;
    size_t count; /* of archives, on all machines */
};

static void on_unpacked(struct task *task, void *journal)
{
    (void)task;
    ((struct journal *)journal)->stopping = true;
}

/* Returns the exit code of the script; -1: it has not ended. */
static int unpack(const struct unpacking *u, const struct left_file *archive, const char *directory)
{
    struct timeline *t = u->host->timeline;
    struct journal *journal = t->journal;
    static const struct env_var path = {"PATH", "/usr/local/bin:/usr/bin:/bin:/path"};
    const char *args[] = {"/bin/sh",     "-c",      unpack_script,    "unpack",
                          archive->path, directory, archive->unpacker};
    struct task *task = task_new(u->machine, text_printf(journal->mem, "unpack-%zu", u->count));
    const int64_t until_ns = journal_now(journal) + UNPACK_NS;
    (void)task_start(task, &(struct task_start){.external = true,
                                                .args = args,
                                                .arg_count = sizeof(args) / sizeof(args[0]),
                                                .vars = &path,
                                                .var_count = 1,
                                                .ended = on_unpacked,
                                                .data = journal});
    while (task->state == TASK_RUNNING && journal_now(journal) < until_ns &&
           journal_goes_on(journal) && t->platform->trouble == NULL) {
        journal->stopping = false;
        phase_advance(u->host, until_ns);
    }
    task_signal(task, SIGNAL_KILL);
    return task->state == TASK_EXITED ? task->exit_code : -1;
}

/* `archive` is the file that the directory was unpacked from, or NULL. */
static void record_files(struct unpacking *u, const char *directory, const char *archive)
{
    struct journal *journal = u->host->timeline->journal;
    struct backup_record *record = journal->runbook->backups;
    const struct left_files files = backup_files_find(journal, u->machine, u->member, directory);
    ARRAY_EACH (found, files) {
        struct left_file file = *found;
        file.path = archive != NULL ? archive : file.path;
        file.kind = file.kind == LEFT_ARCHIVE ? LEFT_OPAQUE : file.kind;
        if (found->kind == LEFT_ARCHIVE && u->count < ARCHIVES_MAX &&
            (record->is_attempted || file.bytes <= ANY_ARCHIVE_BYTES ||
             slice_starts_with(slice_str(file.unpacker), "tar"))) {
            const char *below = text_printf(journal->mem, "/tmp/.quorate-unpacked-%zu", ++u->count);
            const int code = unpack(u, found, below);
            if (code == 0) {
                record_files(u, below, file.path);
                continue;
            }
            file.kind = code == EXIT_DAMAGED ? LEFT_DAMAGED : LEFT_OPAQUE;
        }
        *PUSH(journal, record->files) = file;
    }
}

void phase_survey_backups(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    struct backup_record *record = journal->runbook->backups;
    if (!journal->survey.is_taken || journal->runbook->attempts.count == 0) {
        return;
    }
    struct unpacking u = {.host = host,
                          .machine = t->command_host != NULL ? t->command_host : t->client_host};
    record->is_new_cluster = journal->epoch != 0;
    record_files(&u, "", NULL);
    for (struct member *m = t->members; m < t->members + t->member_count; m++) {
        if (m->host == NULL) {
            continue;
        }
        if (record->is_new_cluster && (journal->survey.serving & bit(m->index)) != 0) {
            record->members[m->index] = content_of_file(
                journal, m->host, text_printf(journal->mem, "%s" DATABASE_SUFFIX, m->data));
        }
        u.machine = m->host;
        u.member = m;
        record_files(&u, "", NULL);
    }
    record->is_surveyed = true;
}
