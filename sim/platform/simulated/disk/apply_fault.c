/* Applies faults to single requests, and corrupts durable bytes.
 *
 * Faults of reads (`flip`, `stale`, `short-reads`) do not reach a memory mapping such as etcd's
 * database, whereas corruption of stored data (`rot`) shows there at once. */
#include <string.h>

#include "base/assert.h"
#include "impl.h"

/* Returns the random stream for what this fault does to the request with this key. */
static struct rng draw_of(const struct fault *fault, uint64_t key)
{
    return draw_from(key, DRAW_FAULT, fault->what.key);
}

static bool fails_op(const struct disk_fault *fault, enum disk_op op)
{
    return fault->op == DISK_ANY_OP ? op <= DISK_SYNC_DIR && op != DISK_CLOSE : fault->op == op;
}

static struct fault *failure_of(struct disk *disk, const struct disk_req *req)
{
    const char *path = disk_request_path(req);
    list_each (it, &disk->faults) {
        struct fault *fault = container_of(it, struct fault, link);
        if (fault->what.kind == DISK_FAULT_FAIL && fails_op(&fault->what, req->op) &&
            (fault->what.file == NULL || strstr(path, fault->what.file) != NULL)) {
            return fault;
        }
    }
    return NULL;
}

/* An open file may have been renamed since it was opened. */
static const char *present_name(const struct disk_req *req)
{
    return req->handle != NULL && req->handle->inode != NULL ? names_of_file(req->handle->inode)
                                                             : disk_request_path(req);
}

int strike_fail(struct disk_req *req)
{
    struct disk *disk = req->disk;
    struct fault *fault = failure_of(disk, req);
    if (fault == NULL) {
        return 0;
    }
    int err = fault->what.err;
    engine_trace(disk->engine, req->node, "damage", "%s %s fails: %s", disk_op_name(req->op),
                 present_name(req), err_text(err));
    fault_met(disk, fault);
    if (req->op == DISK_SYNC) {
        cache_fail(req);
        struct inode *file = req->handle->inode;
        file->error = err;
        file->is_error_unseen = false;
        req->handle->errors_seen = ++file->errors;
    } else if (req->op == DISK_SYNC_DIR && !disk->is_mounted) { /* a journal never has a gap */
        struct inode *dir = names_find(disk, req->path);
        if (dir != NULL) {
            names_lose(disk, dir, req->mark);
        }
    }
    return err;
}

bool strike_sync(struct disk_req *req)
{
    struct disk *disk = req->disk;
    struct fault *fault = fault_of(disk, DISK_FAULT_FALSE_SYNC, disk_request_path(req));
    if (fault == NULL) {
        return false;
    }
    disk->counts.false_syncs++;
    struct inode *synced = req->op == DISK_SYNC ? req->handle->inode : names_find(disk, req->path);
    names_sync_falsely(disk, NULL, journal_end(req, synced), fault->number);
    if (req->op == DISK_SYNC) {
        inode_sync_falsely(synced, req->mark, fault->number);
    } else if (!disk->is_mounted) {
        names_sync_falsely(disk, synced, req->mark, fault->number);
    }
    fault_met(disk, fault);
    return true;
}

void strike_write(struct disk_req *req)
{
    struct disk *disk = req->disk;
    struct fault *fault = fault_of(disk, DISK_FAULT_MISDIRECT, disk_request_path(req));
    if (fault == NULL || req->len == 0) {
        return;
    }
    engine_trace(disk->engine, req->node, "damage", "a write to %s at offset %llu is misdirected",
                 present_name(req), (unsigned long long)req->offset);
    disk->counts.misdirected++;
    container_of(req->handle->inode->pending.prev, struct pending, link)->misdirected =
        fault->number;
    fault_met(disk, fault);
}

/* Faults of reads -------------------------------------------------------------------------------*/

static void read_stale(const struct fault *fault, struct disk_req *req)
{
    const struct old_copy *copy = NULL;
    list_each (it, &fault->copies) {
        const struct old_copy *at = container_of(it, struct old_copy, link);
        copy = at->inode == req->handle->inode ? at : copy;
    }
    memset(req->into, 0, req->count);
    if (copy != NULL && req->offset < copy->size) {
        uint64_t there = copy->size - req->offset;
        memcpy(req->into, copy->bytes + req->offset, there < req->count ? there : req->count);
    }
}

static void read_flipped(const struct fault *fault, struct disk_req *req)
{
    struct rng draw = draw_of(fault, req->key);
    for (uint64_t i = 0; i < fault->what.bytes; i++) {
        uint64_t at = rng_below(&draw, req->count);
        uint64_t bit = rng_below(&draw, 8);
        req->into[at] ^= (uint8_t)(1U << bit);
    }
}

static void read_short(const struct fault *fault, struct disk_req *req)
{
    struct rng draw = draw_of(fault, req->key);
    req->count = 1 + (size_t)rng_below(&draw, req->count);
}

void strike_read(struct disk_req *req)
{
    static const struct {
        enum disk_fault_kind kind;
        void (*strike)(const struct fault *fault, struct disk_req *req);
    } strikes[] = {{DISK_FAULT_STALE, read_stale},
                   {DISK_FAULT_FLIP, read_flipped},
                   {DISK_FAULT_SHORT, read_short}};
    struct disk *disk = req->disk;
    for (size_t i = 0; i < sizeof(strikes) / sizeof(strikes[0]); i++) {
        struct fault *fault = fault_of(disk, strikes[i].kind, disk_request_path(req));
        if (fault != NULL && req->count > 0) {
            strikes[i].strike(fault, req);
            disk->counts.reads_bad++;
            req->handle->inode->was_damaged |= strikes[i].kind != DISK_FAULT_SHORT;
            fault_met(disk, fault);
        }
    }
}

/* Corruption of durable bytes -------------------------------------------------------------------*/

/* A search for the place to corrupt, among the durable bytes of the files that the fault affects,
 * in the order of the tree. */
struct search {
    const struct fault *fault;
    /* number of the randomly chosen place, counted over all files that the fault affects */
    uint64_t nth;
    bool skips_blank; /* files that have only zeros, such as etcd's preallocated next WAL file */
    struct inode *file;
    uint64_t offset;
};

/* Returns the offset after the last durable byte that is not zero. */
static uint64_t written_end(const struct inode *file)
{
    for (size_t page = file->page_count; page-- > 0;) {
        for (size_t at = PAGE_BYTES; file->pages[page] != NULL && at > 0; at--) {
            if (file->pages[page][at - 1] != 0) {
                return (uint64_t)page * PAGE_BYTES + at;
            }
        }
    }
    return 0;
}

static uint64_t corruptible(const struct search *s, const struct inode *file)
{
    const struct disk_fault *what = &s->fault->what;
    uint64_t end = file->durable_size < what->below ? file->durable_size : what->below;
    if (what->offset != DISK_ANYWHERE) {
        bool is_skipped = s->skips_blank && written_end(file) == 0;
        return !is_skipped && what->offset < end && what->bytes <= end - what->offset ? 1 : 0;
    }
    end = what->below == DISK_ANYWHERE ? written_end(file) : end;
    return what->bytes <= end ? end - what->bytes + 1 : 0;
}

/* Returns the number of places below the directory that the fault could corrupt. With `seek`, stops
 * at the drawn place and sets `file` and `offset` of the search. */
static uint64_t walk(struct search *s, const struct inode *dir, struct buf *path, bool seek)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < dir->entry_count && s->file == NULL; i++) {
        struct inode *inode = dir->entries[i]->durable;
        size_t len = path->len;
        if (inode == NULL || inode->attributes.is_in_memory) {
            continue;
        }
        buf_printf(path, "%s%s", len > 0 ? "/" : "", dir->entries[i]->name);
        if (inode->is_directory) {
            sum += walk(s, inode, path, seek);
        } else if (s->fault->what.file == NULL ||
                   strstr(buf_cstr(path), s->fault->what.file) != NULL) {
            uint64_t places = corruptible(s, inode);
            if (seek && s->nth < places) {
                bool drawn = s->fault->what.offset == DISK_ANYWHERE;
                s->file = inode;
                s->offset = drawn ? s->nth : s->fault->what.offset;
            } else if (seek) {
                s->nth -= places;
            }
            sum += places;
        }
        path->len = len;
    }
    return sum;
}

bool strike_corrupt(struct disk *disk, struct fault *fault)
{
    struct search s = {.fault = fault, .skips_blank = true};
    struct rng draw = draw_from(disk->key, DRAW_FAULT, fault->what.key);
    struct buf path;
    buf_init(&path, disk->mem);
    uint64_t places = walk(&s, disk->root, &path, false);
    if (places == 0) {
        s.skips_blank = false;
        places = walk(&s, disk->root, &path, false);
    }
    if (places > 0 && fault->what.bytes > 0) {
        s.nth = rng_below(&draw, places);
        walk(&s, disk->root, &path, true);
        ASSERT(s.file != NULL);
        size_t len = (size_t)fault->what.bytes;
        uint8_t *bytes = mem_alloc(disk->mem, len);
        size_t got = inode_read_durable(s.file, s.offset, bytes, len);
        ASSERT(got == len);
        damage_show(s.file, s.offset, bytes, len, true);
        for (size_t i = 0; i < len; i++) {
            bytes[i] ^= (uint8_t)(1 + rng_below(&draw, 255));
        }
        damage_add(s.file, fault->number, false, s.offset, bytes, len);
        mirrors_fill(s.file);
        engine_trace(disk->engine, disk->user, "damage",
                     "%zu bytes of %s at offset %llu are corrupt", len, names_of_file(s.file),
                     (unsigned long long)s.offset);
        mem_free(disk->mem, bytes);
    }
    buf_fini(&path);
    return s.file != NULL;
}
