/* Reads a backup that is a database of etcd, with its hash or, if it was copied from a data
 * directory, without one. The file is read three times: to check the hash; to read leases, users
 * and the compacted revision, which come after the keys but are needed to load them; and to load
 * the keys. */
#include <nettle/sha2.h>

#include "accounts.h"
#include "base/assert.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/varint.h"
#include "bolt/read.h"
#include "mvcc/lease.h"
#include "source.h"
#include "state/entry.h"

/* Minimum number of bytes that are read from the disk at once; the reader may need only a part of
 * them. */
#define WINDOW_BYTES (256u * 1024)
/* Maximum log index. Greater ones are refused, so that later additions cannot overflow. */
#define INDEX_MAX (UINT64_C(1) << 62)

struct reading {
    struct backup_source *source;
    struct env_file file;
    struct env_disk_req req;
    uint64_t size;      /* length of the file */
    uint64_t data_size; /* length of the database, without the hash */
    struct buf window;  /* bytes of the file that begin at `from` */
    uint64_t from;
    size_t want; /* number of bytes that `window` will have when it is filled */
    void (*filled)(struct reading *reading);
    struct sha256_ctx sha;
    struct bolt_reader *bolt;
    bool keys; /* this is the third pass, which loads the keys */
    bool open;
    revision_t compacted;
    bool auth_enabled;
    int err;
};

static void closed(struct env_disk_req *req, int status)
{
    struct reading *reading = req->data;
    struct backup_source *source = reading->source;
    int err = reading->err;
    (void)status; /* an error of the close is ignored, because the file was only read */
    bolt_reader_free(reading->bolt);
    buf_fini(&reading->window);
    mem_free(source->env->mem, reading);
    source->ended(source, err);
}

static void end(struct reading *reading, int err)
{
    reading->err = err;
    reading->req.done = closed;
    env_disk_close(reading->source->env, &reading->req, &reading->file);
}

static void refuse(struct reading *reading, const char *what)
{
    buf_add_str(&reading->source->words, what);
    end(reading, ERR_CORRUPT);
}

static bool disk_failed(struct reading *reading, int status)
{
    if (status == 0) {
        return false;
    }
    buf_printf(&reading->source->words, "cannot read %s: %s", reading->source->path,
               err_text(status));
    if (reading->open) {
        end(reading, status);
    } else {
        reading->err = status;
        closed(&reading->req, status);
    }
    return true;
}

/* The window ----------------------------------------------------------------------------------- */

static void was_read(struct env_disk_req *req, int status);

static void read_more(struct reading *reading)
{
    struct buf *window = &reading->window;
    size_t rest = reading->want - window->len;
    reading->req.done = was_read;
    env_disk_read(reading->source->env, &reading->req, &reading->file, reading->from + window->len,
                  buf_reserve(window, rest), rest);
}

static void was_read(struct env_disk_req *req, int status)
{
    struct reading *reading = req->data;
    if (disk_failed(reading, status)) {
        return;
    }
    reading->window.len += req->count;
    if (req->count > 0 && reading->window.len < reading->want) {
        read_more(reading);
    } else {
        reading->filled(reading);
    }
}

/* Reads at least `len` bytes of the file into the window, from the offset `from` on, or what the
 * file has after that offset. Then calls `filled`. */
static void fill(struct reading *reading, uint64_t from, size_t len,
                 void (*filled)(struct reading *reading))
{
    uint64_t left = from < reading->size ? reading->size - from : 0;
    size_t want = len > WINDOW_BYTES ? len : WINDOW_BYTES;
    buf_clear(&reading->window);
    reading->from = from;
    reading->want = want < left ? want : (size_t)left;
    reading->filled = filled;
    read_more(reading);
}

/* The buckets ---------------------------------------------------------------------------------- */

static uint64_t big_endian(struct slice bytes)
{
    uint64_t v = 0;
    for (size_t i = 0; i < 8; i++) {
        v = v << 8 | bytes.ptr[i];
    }
    return v;
}

/* Reads the time to live from a Lease in protobuf; 0 if there is none. All fields are numbers. */
static int64_t lease_ttl(struct slice value)
{
    struct reader r = reader_of(value);
    while (r.len > 0 && !r.failed) {
        uint8_t tag = read_u8(&r);
        uint64_t number = read_varint(&r);
        if (tag == 2 << 3) {
            return (int64_t)number;
        }
    }
    return 0;
}

static const char *take_lease(struct reading *reading, struct slice key, struct slice value)
{
    struct lessor *lessor = &reading->source->content.state.leases;
    int64_t ttl = lease_ttl(value);
    if (key.len != 8 || big_endian(key) == 0 || ttl < 1 || ttl > LEASE_TTL_MAX ||
        lessor_find(lessor, (int64_t)big_endian(key)) != NULL) {
        return "the database has an invalid lease";
    }
    lessor_grant(lessor, (int64_t)big_endian(key), ttl, 0);
    return NULL;
}

static const char *take_meta(struct reading *reading, struct slice key, struct slice value)
{
    bool is_index = slice_eq_str(key, "consistent_index");
    bool is_compaction =
        slice_eq_str(key, "finishedCompactRev") || slice_eq_str(key, "scheduledCompactRev");
    if (!is_index && !is_compaction) {
        return NULL;
    }
    uint64_t number = value.len < 8 ? UINT64_MAX : big_endian(value);
    if (number > INDEX_MAX) {
        return "the database has an invalid index or compaction";
    }
    if (is_index) {
        reading->source->head.index = number > 0 ? number : 1;
    } else if ((revision_t)number > reading->compacted) {
        reading->compacted = (revision_t)number;
    }
    return NULL;
}

/* Processes an entry of a bucket other than `key`. Returns an error text if it is invalid, else
 * NULL. */
static const char *take_state(struct reading *reading, struct slice name, struct slice key,
                              struct slice value)
{
    if (slice_eq_str(name, "lease")) {
        return take_lease(reading, key, value);
    }
    if (slice_eq_str(name, "meta")) {
        return take_meta(reading, key, value);
    }
    if (slice_eq_str(name, "auth") && slice_eq_str(key, "authEnabled")) {
        reading->auth_enabled = value.len == 1 && value.ptr[0] == 1;
    }
    return accounts_take(&reading->source->content.state.auth, name, key, value);
}

/* Processes an entry of the database. Returns an error text if it is invalid, else NULL. */
static const char *take_entry(struct reading *reading)
{
    struct slice name = bolt_name(reading->bolt);
    struct slice key = bolt_key(reading->bolt);
    struct slice value = bolt_value(reading->bolt);
    struct backup_status *status = &reading->source->status;
    if (!reading->keys) {
        return take_state(reading, name, key, value);
    }
    status->hash = crc32c(status->hash, key.ptr, key.len);
    status->hash = crc32c(status->hash, value.ptr, value.len);
    status->keys++;
    if (!slice_eq_str(name, "key")) {
        return NULL;
    }
    if (mvcc_load_entry(reading->source->content.loader, key, value) != 0) {
        return "the database has a revision that is invalid, or impossible in its place";
    }
    /* As in etcdctl, the last revision that the database contains. */
    status->revision = (revision_t)big_endian(key);
    return NULL;
}

/* Returns true if the bucket contains state that a member restores in addition to the keys. */
static bool has_state(struct slice bucket)
{
    static const char *const names[] = {"auth", "authRoles", "authUsers", "lease", "meta"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (slice_eq_str(bucket, names[i])) {
            return true;
        }
    }
    return false;
}

static void begin_bucket(struct reading *reading)
{
    struct slice name = bolt_name(reading->bolt);
    struct backup_status *status = &reading->source->status;
    if (reading->keys) {
        status->hash = crc32c(status->hash, name.ptr, name.len);
    } else if (!has_state(name)) {
        bolt_skip(reading->bolt);
    }
}

/* The whole file ------------------------------------------------------------------------------- */

static void finish(struct reading *reading)
{
    struct backup_source *source = reading->source;
    struct backup_content *content = &source->content;
    int err = mvcc_load_end(content->loader, &content->mvcc);
    content->loader = NULL;
    if (err != 0) {
        refuse(reading, "the database has fewer revisions than were compacted");
        return;
    }
    list_each (it, &content->state.leases.all) {
        err = mvcc_lease_grant(content->mvcc, container_of(it, struct lease, link)->id);
        ASSERT(err == 0);
    }
    if (!mvcc_leases_are_whole(content->mvcc)) {
        refuse(reading, "the database has keys with leases that it does not contain");
        return;
    }
    const char *wrong = accounts_end(&content->state.auth, reading->auth_enabled);
    if (wrong != NULL) {
        refuse(reading, wrong);
        return;
    }
    if (content->state.leases.count > 0 || content->state.auth.revision > 1) {
        fmt(content->state.cluster_version, CLUSTER_VERSION_MAX, "3.4.0.%d", FEATURE_LEVEL);
    }
    source->status.size = bolt_bytes(reading->bolt);
    end(reading, 0);
}

static void read_on(struct reading *reading);

static void begin_pass(struct reading *reading, bool keys)
{
    struct mem *mem = reading->source->env->mem;
    reading->keys = keys;
    bolt_reader_free(reading->bolt);
    reading->bolt = bolt_reader_new(mem, reading->data_size);
    if (keys) {
        struct backup_content *content = &reading->source->content;
        mvcc_load_free(content->loader);
        content->loader = mvcc_load_etcd(mem, reading->compacted);
    }
    read_on(reading);
}

/* Passes the part of the file that the database reader wants to it. Returns false if that part is
 * not in the window and has to be read from the disk first. */
static bool give(struct reading *reading)
{
    struct bolt_part part = bolt_wanted(reading->bolt);
    uint64_t skip = part.offset - reading->from;
    if (part.offset < reading->from || skip > reading->window.len ||
        reading->window.len - skip < part.len) {
        return false;
    }
    bolt_take(reading->bolt, slice_of(reading->window.ptr + skip, part.len));
    return true;
}

static void filled(struct reading *reading)
{
    if (!give(reading)) {
        refuse(reading, "the file became shorter while it was read");
        return;
    }
    read_on(reading);
}

static void read_on(struct reading *reading)
{
    for (;;) {
        const char *wrong = NULL;
        switch (bolt_next(reading->bolt)) {
        case BOLT_READ:
            if (!give(reading)) {
                struct bolt_part part = bolt_wanted(reading->bolt);
                fill(reading, part.offset, part.len, filled);
                return;
            }
            break;
        case BOLT_BUCKET: begin_bucket(reading); break;
        case BOLT_ENTRY: wrong = take_entry(reading); break;
        case BOLT_END:
            if (reading->keys) {
                finish(reading);
            } else {
                begin_pass(reading, true);
            }
            return;
        case BOLT_BAD:
            bolt_words(reading->bolt, &reading->source->words);
            end(reading, ERR_CORRUPT);
            return;
        }
        if (wrong != NULL) {
            refuse(reading, wrong);
            return;
        }
    }
}

/* The hash ------------------------------------------------------------------------------------- */

static void check_hash(struct reading *reading)
{
    struct backup_source *source = reading->source;
    bool has_hash = reading->size > reading->data_size;
    sha256_digest(&reading->sha, sizeof(source->hash), source->hash);
    const uint8_t *told =
        has_hash ? reading->window.ptr + reading->window.len - BACKUP_HASH_BYTES : NULL;
    if (source->hash_wanted &&
        (told == NULL || memcmp(told, source->hash, sizeof(source->hash)) != 0)) {
        backup_hash_words(told, source->hash, &source->words);
        end(reading, ERR_INVALID);
        return;
    }
    begin_pass(reading, false);
}

static void digest(struct reading *reading)
{
    uint64_t left = reading->data_size - reading->from;
    size_t len = reading->window.len < left ? reading->window.len : (size_t)left;
    sha256_update(&reading->sha, len, reading->window.ptr);
    uint64_t next = reading->from + len;
    if (len < reading->window.len || reading->from + reading->window.len >= reading->size) {
        /* The window contains the whole hash, because each window ends at a multiple of 512 bytes
         * or at the end of the file. */
        check_hash(reading);
        return;
    }
    fill(reading, next, 0, digest);
}

static void opened(struct env_disk_req *req, int status)
{
    struct reading *reading = req->data;
    if (disk_failed(reading, status)) {
        return;
    }
    reading->open = true;
    fill(reading, 0, 0, digest);
}

static void measured(struct env_disk_req *req, int status)
{
    struct reading *reading = req->data;
    if (disk_failed(reading, status)) {
        return;
    }
    /* As in etcdctl, the length of the file shows whether it has a hash: pages are multiples of 512
     * bytes. */
    reading->size = req->size;
    reading->data_size = req->size % BACKUP_PAGE_BYTES == BACKUP_HASH_BYTES
                             ? req->size - BACKUP_HASH_BYTES
                             : req->size;
    req->done = opened;
    env_disk_open(reading->source->env, req, &reading->file, reading->source->path, ENV_OPEN_READ);
}

void backup_read_database(struct backup_source *source)
{
    struct reading *reading = mem_zalloc(source->env->mem, 1, sizeof(*reading));
    reading->source = source;
    reading->compacted = -1;
    reading->req.done = measured;
    reading->req.data = reading;
    source->head.index = 1;
    source->head.term = 1;
    buf_init(&reading->window, source->env->mem);
    sha256_init(&reading->sha);
    env_disk_stat(source->env, &reading->req, source->path);
}
