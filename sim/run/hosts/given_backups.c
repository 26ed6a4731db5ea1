/* Gives all machines the files of `backup` steps. They lie below the disks, so they also survive a
 * step that empties one. */
#include "base/each.h"
#include "impl.h"
#include "journal/backups.h"
#include "journal/runbook.h"

static void give(struct host *host, const struct snapshot_taken *snapshot)
{
    files_add(host, snapshot->given_path, INSTALLED_TEXT, (const char *)snapshot->bytes.ptr)->size =
        snapshot->bytes.len;
}

void backups_install(struct hosts *hosts)
{
    const struct backup_record *record = hosts->timeline->journal->runbook->backups;
    while (hosts->snapshots_seen < record->snapshots.count) {
        const struct snapshot_taken *snapshot = &record->snapshots.items[hosts->snapshots_seen++];
        if (snapshot->given_path == NULL) {
            continue;
        }
        give(hosts->operator_host, snapshot);
        ARRAY_EACH (host, hosts->members) {
            give(*host, snapshot);
        }
    }
}
