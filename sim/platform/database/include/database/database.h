/* The database with which the members of a run begin: a user's backup of etcd, or generated data.
 *
 * Unless its keys are to be readable, only its size enters the run. The bytes then lie in a bucket
 * that etcd copies, sends and counts like any other, but shows to no client. */
#ifndef DATABASE_DATABASE_H
#define DATABASE_DATABASE_H

#include "base/array.h"
#include "base/err.h"
#include "base/slice.h"

#define DATABASE_BYTES_MAX (UINT64_C(256) << 20)

struct database_key {
    struct slice key;
    struct slice value;
    size_t order; /* in the backup */
    bool deleted;
};

/* All is allocated from `mem`, which the caller frees as a whole. */
struct database {
    struct mem *mem;
    bool readable;      /* false: `keys` stays empty */
    bool only_metadata; /* no run begins with it, so a backup may exceed DATABASE_BYTES_MAX */
    bool sampled;       /* it does: most of its records were not read */
    bool corrupt;       /* it was rejected, although it begins like a database */
    bool has_checksum;
    uint64_t bytes;
    ARRAY(struct database_key) keys; /* those that exist, sorted */
    /* What a backup says about its cluster. */
    uint64_t records;  /* of all revisions */
    uint64_t revision; /* of the last record that was read */
    uint64_t leases;
    uint64_t alarms;
    size_t voters;
    size_t learners;
    bool authentication;
    bool kubernetes;
    char version[16]; /* of the cluster, such as "3.5.0"; may be empty */
};

/* Reads and verifies a backup into a database that has `mem` and `readable`. Returns ERR_INVALID
 * and appends the cause to `why` if it cannot be used; the cause names no key. */
int database_read(struct database *db, const char *path, struct buf *why) MUST_CHECK;
/* Instead gives it this size, and if it is readable the keys /data/00000000 and so on. */
void database_generate(struct database *db, uint64_t bytes);
/* Writes a file for `snapshot restore`, without a hash. All keys have revision 2 and no lease. */
void database_write(const struct database *db, struct buf *out);

#endif
