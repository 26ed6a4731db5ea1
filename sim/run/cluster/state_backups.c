/* Reads the usable backups of a state. */
#include "base/each.h"
#include "base/text.h"
#include "journal/backup_grade.h"
#include "journal/runbook.h"
#include "platform/scripted_member.h"
#include "state_reading.h"

/* Of several databases at one path, as in an archive, the first one counts. */
static void add_backup(struct state_reading *r, size_t member, const char *path,
                       const struct database_content *content)
{
    const char *name = state_key_text(r->mem, slice_str(path));
    for (size_t i = r->state->facts.count; i-- > 0;) {
        const struct state_fact *earlier = &r->state->facts.items[i];
        if (earlier->topic != TOPIC_BACKUPS) {
            break;
        }
        if (earlier->member == member && strcmp(earlier->name, name) == 0) {
            return;
        }
    }
    reading_add_fact(r, TOPIC_BACKUPS, member, name,
                     text_printf(r->mem, "revision %lld, %zu key%s",
                                 (long long)content->revision + content->bump, content->key_count,
                                 text_plural(content->key_count)));
}

/* These files lie below the disks. With a NULL `of_operator`, no script has touched them yet. */
static void add_given(struct state_reading *r, const struct machine *of_operator)
{
    const struct backup_record *record = r->journal->runbook->backups;
    const struct cluster *cluster = r->cluster;
    for (size_t k = record->snapshots.count; k-- > 0;) {
        const struct snapshot_taken *snapshot = &record->snapshots.items[k];
        const char *path = snapshot->given_path;
        if (path == NULL || snapshot->to_ns > r->journal->runbook->states->before.keys_ns) {
            continue;
        }
        for (size_t i = 0; i < cluster->member_count; i++) {
            const struct machine *machine = cluster->members[i].host;
            if (machine != NULL &&
                (of_operator == NULL || machine_shows_installed(machine, path))) {
                add_backup(r, i, path, snapshot->content);
            }
        }
        if (of_operator == NULL || machine_shows_installed(of_operator, path)) {
            add_backup(r, STATE_CLUSTER, path, snapshot->content);
        }
    }
}

void reading_add_given_backups(struct state_reading *r)
{
    add_given(r, NULL);
}

static bool is_usable(const struct journal *journal, const struct left_file *file)
{
    const enum file_grade grade = backup_grade(journal, file, 0);
    /* A snapshot of the cluster of before stays usable, however often that was restored since. */
    return grade == GRADE_GOOD || (grade == GRADE_FOREIGN && file->content->file_hash != 0 &&
                                   file->content->epoch == journal->runbook->states->before.epoch);
}

void reading_add_backups(struct state_reading *r, const struct machine *of_operator)
{
    const struct runbook_record *record = r->journal->runbook;
    if (!record->backups->is_surveyed && record->attempts.count > 0) {
        reading_add_gap(r, TOPIC_BACKUPS, STATE_CLUSTER, NULL,
                        "the run has ended before the machines were searched for backups");
    }
    /* A reboot may have removed a file since the survey. */
    ARRAY_EACH (file, record->backups->files) {
        if (is_usable(r->journal, file) &&
            (file->member == SIZE_MAX ||
             machine_disk_inode(r->cluster->members[file->member].host, file->path + 1) != 0)) {
            add_backup(r, file->member, file->path, file->content);
        }
    }
    add_given(r, of_operator);
}
