/* Backup files: reads what a backup contains, and creates a data directory from one. For programs
 * that are not members: this uses env's disk and the file formats of members, but no server. */
#ifndef BACKUP_FILES_H
#define BACKUP_FILES_H

#include "backup/backup.h"
#include "base/types.h"
#include "env/env.h"

struct backup_status {
    uint32_t hash; /* CRC-32C of the key space: the same for the same keys and revisions */
    revision_t revision;
    uint64_t keys; /* number of existing keys */
    uint64_t size; /* length of the file without its hash */
};

/* Reads the whole file and restores a store in memory from it, which shows that the backup can be
 * restored. As in etcd, the hash is not compared here. done is called once, in a later turn: with 0
 * and the status, or with an error and its text. */
void backup_status(struct env *env, const char *path,
                   void (*done)(void *data, int err, const char *words,
                                const struct backup_status *status),
                   void *data);

struct backup_restore {
    const char *path;
    const char *name;
    const char *data_dir;
    const char *wal_dir; /* directory for the log; empty: the log is in data_dir */
    const char *initial_cluster;
    const char *initial_token;
    struct slice advertise_peer_urls;
    bool skip_hash;
    /* Added to the revision of the backup; the sum is also the compacted revision. 0: no change. */
    revision_t bump_revision;
};

struct backup_restored {
    uint64_t cluster_id;
    member_id_t member_id;
    index_t index; /* log index of the last entry that the snapshot contains */
    revision_t revision;
    size_t member_count;
};

/* Creates a data directory from which a member of a new cluster can start. It has the key space of
 * the backup with its revisions, and a log whose first entries begin a new cluster epoch: they
 * remove the members of the old cluster and add those of initial_cluster. Every new member has to
 * restore the same backup with the same cluster and token; their logs then differ only in their log
 * IDs.
 *
 * The directory is created under a temporary name, and renamed when it is complete and durable.
 * Errors in the options are returned at once, with a text in `why`: ERR_INVALID and those of
 * membership_parse. Otherwise returns 0, and calls `done` once, in a later turn; the options are
 * borrowed until then. */
int backup_restore(struct env *env, const struct backup_restore *options,
                   void (*done)(void *data, int err, const char *words,
                                const struct backup_restored *restored),
                   void *data, struct buf *why) MUST_CHECK;

#endif
