/* The backups and restores of a run with a runbook.
 *
 * A backup is known by its content, so it does not matter how its file was moved, packed or copied.
 * Times are engine times. A `member` of SIZE_MAX stands for the operator's machine. */
#ifndef JOURNAL_BACKUPS_H
#define JOURNAL_BACKUPS_H

#include "journal/journal.h"

/* A put in the history of a database. */
struct stored_put {
    uint64_t hash;     /* put_hash */
    uint64_t key_hash; /* put_key_hash */
    revision_t revision;
    const char *key; /* its printable beginning; NULL: it was overwritten or deleted later */
};

/* The keys that a database of etcd holds. */
struct database_content {
    revision_t revision; /* without `bump` */
    revision_t compacted;
    revision_t bump; /* what `snapshot restore --bump-revision` has added */
    size_t key_count;
    uint64_t hash;                 /* of the present keys, with their values and revisions */
    ARRAY(struct stored_put) puts; /* sorted by hash */
    /* Of the bytes of a file that ends with a checksum, as a snapshot does; otherwise 0. */
    uint64_t file_hash;
    size_t epoch; /* the cluster epoch whose data it is; SIZE_MAX: a cluster outside of the run */
};

/* A snapshot that a member has sent completely. */
struct snapshot_taken {
    const struct database_content *content;
    size_t source; /* that member */
    int64_t from_ns;
    int64_t to_ns;
    /* Of a `backup` step: where all machines have the file, and its bytes. NULL: of the runbook. */
    const char *given_path;
    struct slice bytes;
};

/* The start of a member on a directory that was restored, or copied back. */
struct restored_start {
    const struct database_content *content;
    size_t member;
    size_t epoch;
    size_t among;       /* the number of members that the restore has listed; 0: it is a copy */
    const char *file;   /* a snapshot with that content on its machine; NULL: none, or several */
    uint64_t file_hash; /* of that file */
    int64_t written_ns; /* when a program last wrote a data directory there */
    int64_t time_ns;
};

/* The start of a member on a backup as its database, beside the WAL that it had before. etcd then
 * applies all later entries again. */
struct replayed_start {
    const struct database_content *content;
    size_t member;
    size_t epoch;
    const char *wal_dir;
    bool has_unused_wal; /* `snapshot restore` has written another WAL, which etcd does not use */
    int64_t time_ns;
};

/* A process of `snapshot restore` that has exited. */
struct restore_process {
    size_t member;
    const char *text;
    int exit_code;
    bool is_offline; /* the member of its machine did not run */
    int64_t time_ns;
};

enum left_kind {
    LEFT_DATABASE,
    LEFT_DAMAGED, /* a database or an archive that is corrupt or cut off, or lacks_keys */
    LEFT_ARCHIVE,
    LEFT_OPAQUE /* Quorate cannot tell what it holds */
};

/* A file outside of the members' data directories that may be a backup. */
struct left_file {
    enum left_kind kind;
    size_t member;
    const char *path; /* for a part of an archive, that of the archive */
    uint64_t bytes;
    const struct database_content *content; /* LEFT_DATABASE */
    size_t restored_among;                  /* it is in a restored directory that was never used */
    const char *unpacker;                   /* LEFT_ARCHIVE: a command that prints its content */
    bool lacks_keys; /* it is an intact database without the bucket of etcd's v3 keys */
};

struct left_files {
    struct left_file *items;
    size_t count;
    size_t cap;
};

struct backup_record {
    ARRAY(struct snapshot_taken) snapshots;
    bool is_attempted; /* the runbook has tried to take a snapshot */
    ARRAY(struct restored_start) starts;
    ARRAY(struct replayed_start) replays;
    ARRAY(struct restore_process) restores;
    int64_t written_ns[SCENARIO_MEMBERS_MAX]; /* as in struct restored_start */
    int64_t touched_ns[SCENARIO_MEMBERS_MAX]; /* when a program last changed a file or its name */
    /* At the end of the run: */
    bool is_surveyed;
    int64_t undone_ns;   /* of the first of the replays that have undone a restore; 0: none has */
    bool is_new_cluster; /* the runbook has left another cluster epoch than the first */
    struct left_files files; /* archives are replaced by their content */
    /* The database of each member that serves, in a new cluster. */
    const struct database_content *members[SCENARIO_MEMBERS_MAX];
};

uint64_t put_key_hash(struct slice key);
uint64_t put_hash(struct slice key, struct slice value);
/* True if the history has this put at the revision; with 0, at any revision. */
bool content_has(const struct database_content *content, uint64_t hash, revision_t revision);
/* Returns content.epoch, by the acknowledged puts that the database has. */
size_t content_epoch(const struct journal *journal, const struct database_content *content);
/* Returns the first snapshot with the same keys; NULL: there is none. */
const struct snapshot_taken *snapshot_with(const struct journal *journal,
                                           const struct database_content *content);

/* True if the epoch was restored only on machines that the other one has never used. */
bool epoch_is_beside(const struct journal *journal, size_t epoch, size_t other);
/* True if it was restored beside the cluster, and has not taken its place. */
bool epoch_is_trial(const struct journal *journal, size_t epoch);

/* polled_epochs.c: returns the last write that the epoch has acknowledged before this time. */
revision_t epoch_acknowledged(const struct journal *journal, size_t epoch, int64_t time_ns);

#endif
