/* Reads the databases of etcd that lie on simulated machines. The run is not influenced. */
#ifndef CLUSTER_BACKUP_FILES_H
#define CLUSTER_BACKUP_FILES_H

#include "cluster/cluster.h"
#include "journal/backups.h"
#include "journal/runbook.h"

#define BACKUP_BYTES_MAX ((size_t)1 << 30)
#define DATABASE_SUFFIX  "/member/snap/db" /* of a data directory */

/* database_content.c. A content lives as long as the journal. NULL: the file is no complete
 * database of etcd, or its checksum is wrong. */
struct database_content *content_of_bytes(struct journal *journal, struct slice file);
struct database_content *content_of_file(struct journal *journal, const struct machine *machine,
                                         const char *path);
/* True if the file is an intact database without the bucket of etcd's v3 keys. */
bool backup_lacks_keys(const struct machine *machine, const char *path);
/* Appends a file of the machine's disk, up to BACKUP_BYTES_MAX. */
void backup_copy_file(const struct machine *machine, const char *path, struct buf *out);
/* Adds the snapshot to the journal, with the content of the file. Returns false if that is none. */
bool backup_note_snapshot(struct journal *journal, struct snapshot_taken snapshot,
                          struct slice file);

/* backup_files.c */
/* Returns the files below the directory ("": all) that may be backups. `m` is the member of the
 * machine, or NULL. */
struct left_files backup_files_find(struct journal *journal, struct machine *machine,
                                    struct member *m, const char *directory);

#endif
