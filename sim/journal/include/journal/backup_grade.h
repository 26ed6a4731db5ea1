/* Tells whether a cluster could be restored from a file that a machine of a runbook has. */
#ifndef JOURNAL_BACKUP_GRADE_H
#define JOURNAL_BACKUP_GRADE_H

#include "base/duration.h"
#include "journal/backups.h"

/* A snapshot is no linearizable read, so even a healthy follower may lack the newest writes. */
#define FOLLOWER_LAG_NS (500 * MS_NS)

/* From the least to the most useful. */
enum file_grade {
    GRADE_NONE,
    GRADE_FOREIGN,
    GRADE_DAMAGED,
    GRADE_STALE,
    GRADE_OPAQUE,
    GRADE_LIVE_COPY,
    GRADE_GOOD
};

/* `due` is the revision that the file has to have. */
enum file_grade backup_grade(const struct journal *journal, const struct left_file *file,
                             revision_t due);

#endif
