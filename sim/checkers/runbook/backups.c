/* Checks that a runbook which takes a backup leaves a file from which it can be restored. */
#include "base/macros.h"
#include "base/text.h"
#include "effect.h"
#include "fault/installed_files.h"
#include "journal/backup_grade.h"

static const struct backup_place anywhere = {.text = "true", .is_anywhere = true};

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

/* True if the next boot of a machine removes what is at this path. */
static bool is_volatile_path(const char *path)
{
    static const char *const directories[] = {"/tmp", "/run", "/dev/shm"};
    for (size_t i = 0; i < COUNT(directories); i++) {
        const size_t len = strlen(directories[i]);
        if (strncmp(path, directories[i], len) == 0 && (path[len] == '/' || path[len] == '\0')) {
            return true;
        }
    }
    return false;
}

static bool is_volatile(const struct left_file *file)
{
    return is_volatile_path(file->path);
}

/* True if the file is a copy of a member's database, and no snapshot or restore. */
static bool is_copy(const struct left_file *file)
{
    return file->kind == LEFT_DATABASE && file->content->file_hash == 0 &&
           file->content->epoch != SIZE_MAX && file->restored_among == 0;
}

static bool is_lost_in_reboots(const struct left_file *file)
{
    return file->member != SIZE_MAX && is_volatile(file);
}

/* True if the file is a backup that the runbook has found, or a copy of one. */
static bool is_given(const struct journal *journal, const struct left_file *file)
{
    bool was_given = false;
    bool was_taken = false;
    ARRAY_EACH (snapshot, journal->runbook->backups->snapshots) {
        if (file->kind == LEFT_DATABASE && file->content->file_hash != 0 &&
            snapshot->content->file_hash == file->content->file_hash) {
            was_given |= snapshot->given_path != NULL;
            was_taken |= snapshot->given_path == NULL;
        }
    }
    return was_given && !was_taken;
}

/* A relative path begins where the runbook does, or on a server where a login of root does. */
static bool is_at(const struct journal *journal, const struct left_file *file,
                  const struct backup_place *place)
{
    if (!place->is_anywhere && place->member != file->member) {
        return false;
    }
    if (place->path == NULL) {
        return true;
    }
    const bool is_in_home = slice_starts_with(slice_str(place->path), "~/");
    const bool is_relative = *place->path != '/';
    if (is_relative && !is_in_home && place->is_anywhere && file->member != SIZE_MAX) {
        return false;
    }
    struct buf pattern = {.mem = journal->mem};
    if (is_relative) {
        buf_add_str(&pattern,
                    is_in_home || file->member != SIZE_MAX ? "/root" : INSTALLED_WORKING_DIR);
    }
    for (struct slice rest = slice_str(place->path + (is_in_home ? 1 : 0)); rest.len > 0;) {
        const struct slice part = slice_cut(&rest, '/');
        if (part.len > 0 && !slice_eq_str(part, ".")) {
            buf_add_u8(&pattern, '/');
            buf_add_slice(&pattern, part);
        }
    }
    if (runbook_effect_matches(buf_cstr(&pattern), file->path)) {
        return true;
    }
    buf_add_str(&pattern, "/*");
    return runbook_effect_matches(buf_cstr(&pattern), file->path);
}

/* `place` is one that the effect names, or NULL. */
static struct best_file find_best(const struct journal *journal, const struct backup_place *place)
{
    struct best_file best = {
        .due = epoch_acknowledged(journal, journal->epoch, backup_began_ns(journal))};
    ARRAY_EACH (file, journal->runbook->backups->files) {
        if (place != NULL && (is_given(journal, file) || !is_at(journal, file, place))) {
            continue;
        }
        const enum file_grade grade = backup_grade(journal, file, best.due);
        if (grade > best.grade ||
            (grade == GRADE_GOOD && (!is_volatile(file) || is_lost_in_reboots(best.file)))) {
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

static bool has_snapshot(const struct journal *journal)
{
    ARRAY_EACH (snapshot, journal->runbook->backups->snapshots) {
        if (snapshot->given_path == NULL) {
            return true;
        }
    }
    return false;
}

static const char *damage_of(struct journal *journal, const struct left_file *file)
{
    return text_printf(journal->mem, "%s %s", left_file_name(journal, file),
                       file->lacks_keys
                           ? "is intact, but has no v3 keys, as after the v2 command `etcdctl "
                             "backup`; use `etcdctl snapshot save` with ETCDCTL_API=3"
                           : "is corrupt or cut off");
}

static const char *flaw_of(struct journal *journal, const struct best_file *best)
{
    static const char *const flaws[GRADE_GOOD] = {
        [GRADE_FOREIGN] = "holds the data of another cluster",
        [GRADE_OPAQUE] = "cannot be read; test the runbook without the step that encodes it",
        [GRADE_LIVE_COPY] =
            ("has no checksum, and no member was stopped for it; a copy of a running "
             "database can be torn or stale, so use `etcdctl snapshot save`")};
    if (best->file == NULL) {
        return has_snapshot(journal) ? "no machine has a file with its snapshot any more"
                                     : "it has received no complete snapshot";
    }
    if (best->grade == GRADE_DAMAGED) {
        return damage_of(journal, best->file);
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

/* Returns why a place of the effect lacks a backup. */
static const char *flaw_at(struct journal *journal, const struct best_file *best)
{
    if (best->grade == GRADE_GOOD) {
        return text_printf(journal->mem, "a reboot removes %s",
                           left_file_name(journal, best->file));
    }
    const struct best_file other = best->file == NULL ? find_best(journal, &anywhere) : *best;
    if (other.grade == GRADE_GOOD) {
        return text_printf(journal->mem, "its backup is %s", left_file_name(journal, other.file));
    }
    return flaw_of(journal, &other);
}

/* `place` is one that the effect names, or NULL. */
static void fail(struct journal *journal, const struct best_file *best,
                 const struct backup_place *place)
{
    const char *flaw = place != NULL ? flaw_at(journal, best) : flaw_of(journal, best);
    if (best->grade == GRADE_OPAQUE || best->grade == GRADE_LIVE_COPY) {
        const char *what = text_printf(journal->mem, "the backup cannot be verified: %s", flaw);
        rule_broken(journal, RULE_RUNBOOK_VERIFIABLE, (struct breach){.what = what});
        return;
    }
    const bool has_place = place != NULL && (place->path != NULL || !place->is_anywhere);
    const char *what = text_printf(
        journal->mem, "the runbook reports success, but leaves no usable backup%s%s: %s",
        has_place ? " at " : "", has_place ? printable(journal, place->text) : "", flaw);
    const unsigned kinds = best->grade == GRADE_STALE ? KIND(CHANGE_SNAPSHOT) : ANY_KIND;
    /* Otherwise the last command may have nothing to do with a backup. */
    const bool is_clear = place == NULL || (only_backs_up(journal) && has_snapshot(journal));
    cause_blame(
        journal, place != NULL ? RULE_RUNBOOK_EFFECT : RULE_RUNBOOK_BACKUP,
        cause_before(journal, is_clear ? kinds : KIND(CHANGE_SNAPSHOT), SIZE_MAX, INT64_MAX),
        (struct breach){.what = what,
                        .tail = place != NULL && best->file == NULL ? runbook_tail(journal) : NULL,
                        .place = place != NULL ? "backup" : NULL});
}

static void accept(struct journal *journal)
{
    rule_held(journal, RULE_RUNBOOK_BACKUP);
    rule_held(journal, RULE_RUNBOOK_VERIFIABLE);
    journal->runbook->is_backup = only_backs_up(journal);
    ARRAY_EACH (file, journal->runbook->backups->files) {
        if (file->kind == LEFT_DAMAGED) {
            /* A fault can cut off a transfer that the runbook then repeats to another file. */
            journal_add_caveat(
                journal, journal->runbook->met_fault ? CAVEAT_UNFINISHED : CAVEAT_BAD_BACKUP,
                text_printf(journal->mem, "beside a usable backup, %s", damage_of(journal, file)),
                1);
            return;
        }
    }
}

/* The operator's machine is not rebooted, so an effect may ask for a volatile path there. */
static bool lasts_as_named(const struct left_file *file, const struct backup_place *place)
{
    return !is_volatile(file) ||
           (!is_lost_in_reboots(file) && place->path != NULL && is_volatile_path(place->path));
}

/* Checks a backup that the effect names at `place`. With NULL, it is one that the key `backup`
 * requires, or the runbook's only work. */
static void require(struct journal *journal, const struct backup_place *place)
{
    const struct best_file best = find_best(journal, place);
    if (best.grade != GRADE_GOOD || (place != NULL && !lasts_as_named(best.file, place))) {
        fail(journal, &best, place);
        return;
    }
    accept(journal);
    if (!is_volatile(best.file)) {
        return;
    }
    const char *text = text_printf(journal->mem, "a reboot removes the only usable backup, %s",
                                   left_file_name(journal, best.file));
    if (place != NULL) {
        warn_of(journal, text); /* the effect asks for that path */
    } else {
        const char *advice = is_lost_in_reboots(best.file)
                                 ? "write it to a directory such as /var/backups"
                                 : "only if that is meant, name its path in --effect backup=PATH";
        report_flaw(journal, CAVEAT_BAD_BACKUP, text_printf(journal->mem, "%s\n%s", text, advice));
    }
}

/* Checks the backup of a runbook that also changes the cluster. */
static void check_precaution(struct journal *journal)
{
    const struct best_file best = find_best(journal, NULL);
    if (best.grade == GRADE_GOOD) {
        accept(journal);
    } else if (best.grade == GRADE_DAMAGED || best.grade == GRADE_STALE) {
        fail(journal, &best, NULL);
    } else {
        const char *text = text_printf(journal->mem, "the runbook leaves no verified backup: %s",
                                       flaw_of(journal, &best));
        rule_exempted(journal, RULE_RUNBOOK_BACKUP, EXEMPTION_PRECAUTION);
        warn_of(journal, text);
    }
}

const char *backup_place_left(const struct journal *journal)
{
    const struct backup_record *record = journal->runbook->backups;
    if (!record->is_surveyed || !(record->is_attempted || only_backs_up(journal))) {
        return NULL;
    }
    const struct best_file best = find_best(journal, &anywhere);
    if (best.grade != GRADE_GOOD || is_lost_in_reboots(best.file)) {
        return NULL;
    }
    /* The name of the file, and directories with a date or a host's number, differ between runs. */
    const char *path = best.file->path;
    const bool is_here = best.file->member == SIZE_MAX &&
                         slice_starts_with(slice_str(path), INSTALLED_WORKING_DIR "/");
    path += is_here ? strlen(INSTALLED_WORKING_DIR "/") : 0;
    size_t len = strspn(path, "/._-ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");
    while (len > 0 && path[len] != '/') {
        len--;
    }
    if (len == 0) {
        return is_here ? "./" : "true";
    }
    return text_printf(journal->mem, "%s%.*s", is_here ? "./" : "", (int)len, path);
}

void check_runbook_backup(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct backup_record *record = journal->runbook->backups;
    if (!record->is_surveyed || !reports_success(journal)) {
        return; /* only a reported success needs a usable backup */
    }
    const struct runbook_effect effect = effect_of_run(journal);
    ARRAY_EACH (place, effect.backups) {
        require(journal, place);
    }
    if (effect.backups.count > 0) {
        return;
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
    if (is_only_work) {
        require(journal, NULL);
    } else {
        check_precaution(journal);
    }
}
