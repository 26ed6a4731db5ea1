/* Checks that a runbook which takes a backup leaves a file from which it can be restored. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/backup_grade.h"

struct best_file {
    enum file_grade grade;
    const struct left_file *file;
    revision_t due; /* the last write that a backup has to have */
};

/* Returns when the last attempt with a snapshot began its first one; without any snapshot, when the
 * runbook began. */
static int64_t backup_began_ns(const struct journal *journal)
{
    int64_t began_ns = journal->runbook->attempts.items[0].from_ns;
    ARRAY_EACH (attempt, journal->runbook->attempts) {
        ARRAY_EACH (snapshot, journal->runbook->backups->snapshots) {
            if (snapshot->given_path == NULL && snapshot->from_ns >= attempt->from_ns) {
                began_ns = MAX(attempt->from_ns, snapshot->from_ns - FOLLOWER_LAG_NS);
                break;
            }
        }
    }
    return began_ns;
}

/* True if the runbook has only taken snapshots, changed files, and used machines outside of the
 * cluster. */
static bool only_backs_up(const struct journal *journal)
{
    const uint64_t members = journal->epochs.items[journal->epoch].published;
    ARRAY_EACH (command, journal->runbook->commands) {
        ARRAY_EACH (change, command->changes) {
            const bool is_outside = (change->kind == CHANGE_START || change->kind == CHANGE_STOP) &&
                                    (members & bit(change->member)) == 0;
            if (change->kind != CHANGE_SNAPSHOT && change->kind != CHANGE_FILE && !is_outside) {
                return false;
            }
        }
    }
    return true;
}

/* True if the next boot of its machine removes the file. */
static bool is_volatile(const struct left_file *file)
{
    const struct slice path = slice_str(file->path);
    return slice_starts_with(path, "/tmp/") || slice_starts_with(path, "/run/") ||
           slice_starts_with(path, "/dev/shm/");
}

/* True if the file is a copy of a member's database, and no snapshot or restore. */
static bool is_copy(const struct left_file *file)
{
    return file->kind == LEFT_DATABASE && file->content->file_hash == 0 &&
           file->content->epoch != SIZE_MAX && file->restored_among == 0;
}

static struct best_file find_best(const struct journal *journal)
{
    struct best_file best = {
        .due = epoch_acknowledged(journal, journal->epoch, backup_began_ns(journal))};
    ARRAY_EACH (file, journal->runbook->backups->files) {
        const enum file_grade grade = backup_grade(journal, file, best.due);
        if (grade > best.grade || (grade == GRADE_GOOD && !is_volatile(file))) {
            best.grade = grade;
            best.file = file;
        }
    }
    return best;
}

const char *left_file_name(struct journal *journal, const struct left_file *file)
{
    return text_printf(journal->mem, "%s on %s", printable(journal, file->path),
                       file->member != SIZE_MAX ? journal->members[file->member].spec->name
                                                : "the operator's machine");
}

static const char *flaw_of(struct journal *journal, const struct best_file *best)
{
    static const char *const flaws[GRADE_GOOD] = {
        [GRADE_FOREIGN] = "holds the data of another cluster",
        [GRADE_DAMAGED] = "is corrupt or cut off",
        [GRADE_OPAQUE] = "cannot be read; test the runbook without the step that encodes it",
        [GRADE_LIVE_COPY] =
            ("has no checksum, and no member was stopped for it; a copy of a running "
             "database can be torn or stale, so use `etcdctl snapshot save`")};
    if (best->file == NULL) {
        ARRAY_EACH (snapshot, journal->runbook->backups->snapshots) {
            if (snapshot->given_path == NULL) {
                return "no machine has a file with its snapshot any more";
            }
        }
        return "it has received no complete snapshot";
    }
    const char *name = left_file_name(journal, best->file);
    if (best->grade != GRADE_STALE) {
        return text_printf(journal->mem, "%s %s", name, flaws[best->grade]);
    }
    return text_printf(journal->mem,
                       "%s ends at revision %lld, and revision %lld was acknowledged before the "
                       "backup began",
                       name, (long long)best->file->content->revision, (long long)best->due);
}

static void fail(struct journal *journal, const struct best_file *best)
{
    const char *flaw = flaw_of(journal, best);
    if (best->grade >= GRADE_OPAQUE) {
        const char *what = text_printf(journal->mem, "the backup cannot be verified: %s", flaw);
        rule_broken(journal, RULE_RUNBOOK_VERIFIABLE, (struct breach){.what = what});
        return;
    }
    const char *what = text_printf(
        journal->mem, "the runbook reports success, but leaves no usable backup: %s", flaw);
    const unsigned kinds = best->grade == GRADE_STALE ? KIND(CHANGE_SNAPSHOT) : ANY_KIND;
    cause_blame(journal, RULE_RUNBOOK_BACKUP, cause_before(journal, kinds, SIZE_MAX, INT64_MAX),
                (struct breach){.what = what});
}

static void accept(struct journal *journal)
{
    rule_held(journal, RULE_RUNBOOK_BACKUP);
    rule_held(journal, RULE_RUNBOOK_VERIFIABLE);
    journal->runbook->is_backup = only_backs_up(journal);
    ARRAY_EACH (file, journal->runbook->backups->files) {
        if (file->kind == LEFT_DAMAGED) {
            warn_of(journal,
                    text_printf(journal->mem, "beside a usable backup, %s is corrupt or cut off",
                                left_file_name(journal, file)));
            return;
        }
    }
}

void check_runbook_backup(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct backup_record *record = journal->runbook->backups;
    if (!record->is_surveyed || !reports_success(journal)) {
        return; /* only a reported success needs a usable backup */
    }
    const bool is_only_work = journal->s->runbook_backup || only_backs_up(journal);
    bool is_due = record->is_attempted || journal->s->runbook_backup;
    ARRAY_EACH (file, record->files) {
        is_due |= is_only_work &&
                  (is_copy(file) || (file->kind == LEFT_DAMAGED &&
                                     !slice_starts_with(slice_str(file->path), "/var/log/")));
    }
    if (!is_due || (!is_only_work && record->is_new_cluster)) {
        return; /* it takes no backup, or the new cluster is compared with that */
    }
    const struct best_file best = find_best(journal);
    if (best.grade == GRADE_GOOD) {
        accept(journal);
        if (is_only_work && is_volatile(best.file)) {
            warn_of(journal,
                    text_printf(journal->mem, "a reboot removes the only usable backup, %s",
                                left_file_name(journal, best.file)));
        }
    } else if (is_only_work || best.grade == GRADE_DAMAGED || best.grade == GRADE_STALE) {
        fail(journal, &best);
    } else {
        const char *text = text_printf(journal->mem, "the runbook leaves no verified backup: %s",
                                       flaw_of(journal, &best));
        rule_exempted(journal, RULE_RUNBOOK_BACKUP, EXEMPTION_PRECAUTION);
        warn_of(journal, text);
    }
}
