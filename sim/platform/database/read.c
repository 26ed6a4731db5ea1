/* Reads a backup of etcd. core/backup/database.c describes its buckets. */
#define _DEFAULT_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <nettle/sha2.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/macros.h"
#include "base/text.h"
#include "base/varint.h"
#include "bolt/read.h"
#include "database/database.h"

#define REVISION_BYTES 17 /* a deletion has one more */
#define SECTOR_BYTES   512
#define PIECE_BYTES    ((size_t)1 << 20)
/* Of a file over DATABASE_BYTES_MAX, only so many records are read. */
#define SAMPLE_RECORDS 100

struct source {
    int fd;
    uint64_t bytes;
    struct buf piece;
};

static struct slice copy(struct database *db, struct slice bytes)
{
    return slice_of(bytes.len > 0 ? text_copy_slice(db->mem, bytes) : "", bytes.len);
}

/* Returns false if the value is no KeyValue. */
static bool take_record(struct database *db, struct slice revision, struct slice value)
{
    struct database_key record = {.order = db->records++, .deleted = revision.len > REVISION_BYTES};
    struct reader r = reader_of(value);
    db->revision = 0;
    for (size_t i = 0; i < sizeof(db->revision) && i < revision.len; i++) {
        db->revision = db->revision << 8 | revision.ptr[i];
    }
    while (r.len > 0 && !r.failed) {
        uint64_t tag = read_varint(&r);
        uint64_t number = read_varint(&r);
        if ((tag & 7) == 2) {
            *(tag >> 3 == 1 ? &record.key : &record.value) = read_bytes(&r, number);
        }
    }
    db->kubernetes = db->kubernetes || slice_starts_with(record.key, "/registry/") ||
                     slice_starts_with(record.key, "/kubernetes.io/");
    if (db->readable) {
        record.key = copy(db, record.key);
        record.value = copy(db, record.value);
        *ARRAY_PUSH(db->mem, db->keys) = record;
    }
    return !r.failed && record.key.len > 0;
}

static bool take_entry(struct database *db, struct slice bucket, struct slice key,
                       struct slice value)
{
    if (slice_eq_str(bucket, "key")) {
        return take_record(db, key, value);
    }
    db->leases += slice_eq_str(bucket, "lease");
    db->alarms += slice_eq_str(bucket, "alarm");
    if (slice_eq_str(bucket, "members")) {
        ++*(text_find(value, "\"isLearner\":true") >= 0 ? &db->learners : &db->voters);
    } else if (slice_eq_str(bucket, "auth") && slice_eq_str(key, "authEnabled")) {
        db->authentication = slice_eq_str(value, "\1");
    } else if (slice_eq_str(bucket, "cluster") && slice_eq_str(key, "clusterVersion") &&
               value.len > 0 && value.len < sizeof(db->version)) {
        memcpy(db->version, value.ptr, value.len);
    }
    return true;
}

static int compare(const void *left, const void *right)
{
    const struct database_key *a = left;
    const struct database_key *b = right;
    int order = slice_cmp(a->key, b->key);
    return order != 0 ? order : (a->order > b->order) - (a->order < b->order);
}

static void keep_newest(struct database *db)
{
    struct database_key *keys = db->keys.items;
    size_t count = db->keys.count;
    if (count > 0) {
        qsort(keys, count, sizeof(*keys), compare);
    }
    db->keys.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (!keys[i].deleted && (i + 1 == count || !slice_eq(keys[i].key, keys[i + 1].key))) {
            keys[db->keys.count++] = keys[i];
        }
    }
}

/* Returns a part of the file, valid until the next call. It is shorter at the end or after an
 * error. */
static struct slice read_part(struct source *file, uint64_t offset, size_t len)
{
    len = offset < file->bytes ? MIN(len, file->bytes - offset) : 0;
    uint8_t *bytes = buf_reserve(&file->piece, len + 1);
    ssize_t count = pread(file->fd, bytes, len, (off_t)offset);
    return slice_of(bytes, count > 0 ? (size_t)count : 0);
}

static bool has_right_checksum(struct source *file)
{
    struct sha256_ctx sha;
    uint8_t hash[SHA256_DIGEST_SIZE];
    uint64_t end = file->bytes - sizeof(hash);
    sha256_init(&sha);
    for (uint64_t offset = 0; offset < end; offset += PIECE_BYTES) {
        struct slice part = read_part(file, offset, MIN(PIECE_BYTES, end - offset));
        sha256_update(&sha, part.len, part.ptr);
    }
    sha256_digest(&sha, sizeof(hash), hash);
    return slice_eq(read_part(file, end, sizeof(hash)), slice_of(hash, sizeof(hash)));
}

/* Returns NULL, or what is wrong with the file. */
static const char *read_source(struct database *db, struct source *file)
{
    if (!bolt_is_database(read_part(file, 0, BOLT_MAGIC_BYTES))) {
        return "it is not an etcd database; pass the unpacked file of `etcdctl snapshot save`";
    }
    db->sampled = file->bytes > DATABASE_BYTES_MAX;
    db->has_checksum = file->bytes % SECTOR_BYTES == SHA256_DIGEST_SIZE;
    if (db->has_checksum) {
        if (!has_right_checksum(file)) {
            db->corrupt = true;
            return "the backup is corrupt: its checksum is wrong; take a new one";
        }
        file->bytes -= SHA256_DIGEST_SIZE;
    }
    struct bolt_reader *reader = bolt_reader_new(db->mem, file->bytes);
    bool has_keys = false;
    for (enum bolt_step step; (step = bolt_next(reader)) != BOLT_END;) {
        if (step == BOLT_READ) {
            struct bolt_part part = bolt_wanted(reader);
            bolt_take(reader, read_part(file, part.offset, part.len));
        } else if (step == BOLT_BUCKET) {
            has_keys = has_keys || slice_eq_str(bolt_name(reader), "key");
        } else if (step == BOLT_BAD || file->bytes % SECTOR_BYTES != 0 ||
                   !take_entry(db, bolt_name(reader), bolt_key(reader), bolt_value(reader))) {
            db->corrupt = true;
            return "the backup is corrupt or cut off; take a new one";
        } else if (db->sampled && db->records >= SAMPLE_RECORDS &&
                   slice_eq_str(bolt_name(reader), "key")) {
            bolt_skip(reader);
        }
    }
    db->bytes = bolt_bytes(reader);
    keep_newest(db);
    return has_keys ? NULL : "it is a database, but not one of etcd";
}

int database_read(struct database *db, const char *path, struct buf *why)
{
    struct stat status;
    const char *mistake = NULL;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &status) != 0) {
        mistake = strerror(errno);
    } else if (!S_ISREG(status.st_mode) || status.st_size < SECTOR_BYTES) {
        mistake = "it is not a file from `etcdctl snapshot save`";
    } else if ((uint64_t)status.st_size > DATABASE_BYTES_MAX && !db->only_metadata) {
        mistake =
            "the backup is larger than 256MiB, and a run keeps all disks in memory; use generated "
            "data instead: `checkup` without --backup-keys, or `data: {size: 256MiB}`";
    } else {
        struct source file = {fd, (uint64_t)status.st_size, {.mem = db->mem}};
        mistake = read_source(db, &file);
        buf_fini(&file.piece);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    if (mistake != NULL) {
        buf_printf(why, "%s: %s", path, mistake);
    }
    return mistake != NULL ? ERR_INVALID : 0;
}
