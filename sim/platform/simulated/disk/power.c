/* What remains of unsynced changes after the end of a process and after a power failure. */
#include <string.h>

#include "base/assert.h"
#include "env/env.h"
#include "impl.h"

static bool is_change(const struct disk_req *req)
{
    switch (req->op) {
    case DISK_WRITE:
    case DISK_ALLOCATE:
    case DISK_TRUNCATE:
    case DISK_RENAME:
    case DISK_REMOVE:
    case DISK_MAKE_DIR: return true;
    case DISK_OPEN: return (req->flags & (ENV_OPEN_CREATE | ENV_OPEN_TRUNCATE)) != 0;
    default: return false;
    }
}

/* Decides what remains of an outstanding request of a killed process: all, nothing, or the first
 * pages of a write. If the power fails too, the request is carried out, and disk_power_off decides
 * what remains. */
static void settle(struct disk_req *req, bool power)
{
    if (!is_change(req)) {
        return;
    }
    if (!power) {
        struct rng draw = draw_from(req->key, DRAW_CRASH, 0);
        uint64_t fate = rng_below(&draw, 3);
        if (fate == 0) {
            return;
        }
        if (fate == 1 && req->op == DISK_WRITE && req->len > 0) {
            /* Linux looks for a fatal signal only between pages. */
            req->offset = req->appends ? req->handle->inode->size : req->offset;
            uint64_t end = (req->offset + rng_below(&draw, req->len)) / PAGE_BYTES * PAGE_BYTES;
            if (end <= req->offset) {
                return;
            }
            uint64_t keep = end - req->offset;
            engine_trace(req->disk->engine, req->node, "damage",
                         "the crash tears a write to %s at offset %llu: %llu of %llu bytes remain",
                         disk_request_path(req), (unsigned long long)req->offset,
                         (unsigned long long)keep, (unsigned long long)req->len);
            req_shorten(req, keep);
        }
    }
    int status = disk_perform(req);
    if (status == 0 && req->op == DISK_OPEN) {
        disk_handle_close(req->opened);
    }
}

static void end_requests(struct list *list, uint32_t node, bool power)
{
    list_each_safe (it, list) {
        struct disk_req *req = container_of(it, struct disk_req, link);
        if (req->node == node) {
            settle(req, power);
            req_free(req);
        }
    }
}

void disk_process_end(struct disk *disk, uint32_t node, bool power)
{
    end_requests(&disk->waiting, node, power);
    end_requests(&disk->outstanding, node, power);
    list_each_safe (it, &disk->handles) {
        struct disk_handle *handle = container_of(it, struct disk_handle, link);
        if (handle->node == node) {
            disk_handle_close(handle);
        }
    }
    list_each (it, &disk->inodes) {
        struct inode *inode = container_of(it, struct inode, link);
        if (inode->locked_by == node) {
            inode->locked_by = 0;
        }
    }
    damage_reveal(disk);
}

void power_tear(struct inode *file, const struct pending *p, struct rng *draw, bool trash)
{
    uint64_t end = p->offset + p->len;
    uint8_t bytes[DISK_SECTOR];
    for (uint64_t at = p->offset; at < end;) {
        uint64_t next = (at / DISK_SECTOR + 1) * DISK_SECTOR;
        next = next < end ? next : end;
        bool there = rng_chance(draw, 500000);
        size_t held = inode_read_durable(file, at, bytes, (size_t)(next - at));
        for (uint64_t i = 0; trash && !there && i < next - at; i++) {
            /* Bytes that the write did not change are not replaced by random ones. */
            uint8_t other = (uint8_t)rng_u64(draw);
            bytes[i] = i < held && bytes[i] == p->bytes[at - p->offset + i] ? bytes[i] : other;
        }
        if (there || trash) {
            platter_write(file, at, there ? p->bytes + (at - p->offset) : bytes,
                          (size_t)(next - at));
        }
        at = next;
    }
    if (rng_chance(draw, 500000) && end > file->durable_size) {
        file->durable_size = end;
    }
}

static void decide(struct inode *file, const struct pending *p, const struct disk_options *shares)
{
    struct disk *disk = file->disk;
    struct rng draw = draw_from(p->key, DRAW_POWER, disk->counts.power_failures);
    uint64_t fate = rng_below(&draw, 1000000);
    uint64_t drop = shares->drop_ppm;
    uint64_t tears = drop + shares->tear_ppm;
    uint64_t trash = tears + shares->trash_ppm;
    bool is_kept = fate >= trash || (fate >= drop && p->change != CHANGE_WRITE);
    if (is_kept || (p->false_sync != 0 && disk->keep_false_syncs)) {
        disk->counts.writes_kept++;
        inode_apply(file, p);
        return;
    }
    disk->counts.false_syncs_lost += p->false_sync != 0;
    file->was_damaged |= p->false_sync != 0;
    file->lost_first_write |= p->change == CHANGE_WRITE && !file->has_durable_write;
    if (fate < drop) {
        disk->counts.writes_dropped++;
    } else if (fate < tears) {
        disk->counts.writes_torn++;
        power_tear(file, p, &draw, false);
    } else {
        disk->counts.writes_trashed++;
        power_tear(file, p, &draw, true);
    }
}

void disk_flush(struct disk *disk)
{
    list_each (it, &disk->inodes) {
        inode_sync(container_of(it, struct inode, link), disk->serial);
    }
    journal_commit(disk, disk->serial);
}

void power_trace_losses(const struct inode *file, const struct disk_counts *before, uint64_t from,
                        const char *suffix)
{
    struct disk *disk = file->disk;
    const struct disk_counts *now = &disk->counts;
    unsigned long long kept = now->writes_kept - before->writes_kept;
    unsigned long long dropped = now->writes_dropped - before->writes_dropped;
    unsigned long long torn =
        now->writes_torn - before->writes_torn + now->writes_trashed - before->writes_trashed;
    if (dropped + torn > 0 && engine_traced(disk->engine)) {
        engine_trace(disk->engine, disk->user, "damage",
                     "%s: %llu torn and %llu lost of %llu %s writes, from offset %llu%s",
                     names_of_file(file), torn, dropped, kept + dropped + torn,
                     now->false_syncs_lost > before->false_syncs_lost
                         ? "acknowledged but not persisted"
                         : "unsynced",
                     (unsigned long long)from, suffix);
    }
}

/* Decides on each unsynced change by itself. */
static void decide_all(struct disk *disk)
{
    struct disk_options shares = fault_power(disk);
    list_each (it, &disk->inodes) {
        struct inode *file = container_of(it, struct inode, link);
        const struct disk_counts before = disk->counts;
        uint64_t from = UINT64_MAX;
        while (!list_empty(&file->pending)) {
            struct pending *p = container_of(file->pending.next, struct pending, link);
            from = p->offset < from ? p->offset : from;
            decide(file, p, &shares);
            inode_drop(file, p);
        }
        power_trace_losses(file, &before, from, "");
        cache_lose_failed(file, "");
        if (!file->is_directory) {
            inode_set_size(file, file->durable_size);
        }
    }
    names_power_off(disk);
}

void disk_power_off(struct disk *disk)
{
    ASSERT(list_empty(&disk->outstanding) && list_empty(&disk->waiting));
    ASSERT(list_empty(&disk->handles));
    disk->counts.power_failures++;
    if (disk->is_mounted) {
        recovery_run(disk);
    } else {
        decide_all(disk);
    }
    disk->keep_false_syncs = disk->is_power_off_random = false;
}

void disk_randomize_power_off(struct disk *disk)
{
    disk->is_power_off_random = true;
}
