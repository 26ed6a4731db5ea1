/* Background work beside the log's own operations: removes old segments, the oldest first; prepares
 * the file that becomes the next segment (the spare); queries the free space of the disk. One
 * operation at a time, with its own disk request. Each function is one step, named after the
 * operation that has just ended.
 *
 * No acknowledged data depends on this work, so a failure is only logged. Without a spare the last
 * segment grows beyond its size, and a segment that cannot be removed stays until the next
 * start. */
#include "base/assert.h"
#include "base/probe.h"
#include "internal.h"

#define FILLING_BYTES (64u * 1024)

static void stale_closed(struct storage *s, int status);
static void segment_moved(struct storage *s, int status);
static void segment_gone(struct storage *s, int status);
static void spare_removed(struct storage *s, int status);
static void spare_opened(struct storage *s, int status);
static void spare_sized(struct storage *s, int status);
static void spare_allocated(struct storage *s, int status);
static void spare_synced(struct storage *s, int status);
static void spare_filled(struct storage *s, int status);
static void spare_given_up(struct storage *s, int status);
static void space_told(struct storage *s, int status);

static void request_done(struct env_disk_req *req, int status)
{
    struct storage *s = req->data;
    s->keeper_busy = false;
    if (s->state == STORAGE_CLOSING) {
        storage_close_rest(s);
    } else {
        s->keeper_next(s, status);
        storage_keep(s);
    }
}

static struct env_disk_req *begin(struct storage *s, void (*next)(struct storage *, int))
{
    ASSERT(!s->keeper_busy);
    s->keeper_busy = true;
    s->keeper_next = next;
    s->keeper_req = (struct env_disk_req){.done = request_done, .data = s};
    return &s->keeper_req;
}

/* Closes the file of the previous segment, because its handle is needed for the spare segment. */
static bool close_stale(struct storage *s)
{
    if (s->spare != SPARE_NONE || s->other->impl == NULL) {
        return false;
    }
    env_disk_close(s->env, begin(s, stale_closed), s->other);
    return true;
}

static void stale_closed(struct storage *s, int status)
{
    (void)s;
    (void)status; /* the file was synced, so a failed close loses nothing */
}

/* Old segments ---------------------------------------------------------------------------------*/

static bool purge(struct storage *s)
{
    struct storage_segment *oldest = &s->segments[0];
    if (s->purge_stuck || s->segment_count < 2 || oldest->max_index > s->compact_to) {
        return false;
    }
    PROBE("storage.segment_purged");
    s->purge_path = oldest->path;
    if (s->spare == SPARE_NONE && !s->spare_exists) {
        s->spare = SPARE_PREPARING;
        env_disk_rename(s->env, begin(s, segment_moved), s->purge_path, s->spare_path);
    } else {
        env_disk_remove(s->env, begin(s, segment_moved), s->purge_path);
    }
    return true;
}

/* Syncs the log's directory after its oldest segment was renamed or removed. Before that, the
 * renamed file may not be written to and the next segment may not be removed. */
static void segment_moved(struct storage *s, int status)
{
    if (status != 0) {
        segment_gone(s, status);
    } else {
        storage_directory_sync(&s->wal_syncs, begin(s, segment_gone));
    }
}

static void segment_gone(struct storage *s, int status)
{
    bool moved = s->spare == SPARE_PREPARING;
    if (status != 0) {
        s->purge_stuck = true;
        LOG_ABOUT(s->env, WARN, ABOUT_SEGMENT_NOT_REMOVED, "cannot remove an old segment",
                  log_str("path", s->purge_path), log_err(status));
        if (moved) {
            env_disk_remove(s->env, begin(s, spare_removed), s->spare_path);
        }
        return;
    }
    s->spare = moved ? SPARE_NONE : s->spare;
    s->spare_exists = moved || s->spare_exists;
    wal_marks_forget(&s->marks, s->segments[0].name.sequence);
    mem_free(s->env->mem, s->purge_path);
    s->purge_path = NULL;
    s->segment_count--;
    memmove(s->segments, s->segments + 1, s->segment_count * sizeof(*s->segments));
}

/* After a failed sync, a power failure may give the spare its old name back. So that file must not
 * become another segment. */
static void spare_removed(struct storage *s, int status)
{
    s->spare = SPARE_NONE;
    s->spare_retry = status == 0 || status == ERR_NOT_FOUND ? s->spare_retry : UINT64_MAX;
}

/* The next segment -----------------------------------------------------------------------------*/

static bool prepare_spare(struct storage *s)
{
    uint64_t tail = s->tail.offset;
    bool soon = s->copies || tail >= s->segment_bytes / 2;
    if (s->spare != SPARE_NONE || !soon || tail < s->spare_retry) {
        return false;
    }
    unsigned flags = ENV_OPEN_READ | ENV_OPEN_WRITE | ENV_OPEN_CREATE;
    s->spare = SPARE_PREPARING;
    env_disk_open(s->env, begin(s, spare_opened), s->other, s->spare_path, flags);
    return true;
}

/* Without a spare segment, the last segment grows beyond its size. */
static void spare_failed(struct storage *s, int status)
{
    PROBE("storage.no_spare");
    LOG_ABOUT(s->env, WARN, ABOUT_SEGMENT_NOT_PREPARED,
              "cannot prepare the next segment of the log", log_str("path", s->spare_path),
              log_err(status));
    s->spare_retry = s->tail.offset + s->segment_bytes / 8;
    if (status == ERR_NO_SPACE && s->events->space != NULL) {
        s->space_free = 0;
        s->events->space(s->data, 0);
    }
    if (s->other->impl != NULL) {
        env_disk_close(s->env, begin(s, spare_given_up), s->other);
    } else {
        s->spare = SPARE_NONE;
    }
}

static void spare_given_up(struct storage *s, int status)
{
    (void)status;
    s->spare = SPARE_NONE;
}

static void spare_opened(struct storage *s, int status)
{
    if (status != 0) {
        spare_failed(s, status);
        return;
    }
    env_disk_stat(s->env, begin(s, spare_sized), s->spare_path);
}

static void spare_sized(struct storage *s, int status)
{
    if (status != 0) {
        spare_failed(s, status);
        return;
    }
    s->spare_exists = true;
    s->spare_allocated = s->keeper_req.size;
    uint64_t want = 2 * storage_reserve(s);
    if (s->spare_allocated >= want || s->copies) {
        s->spare = SPARE_READY;
        return;
    }
    env_disk_allocate(s->env, begin(s, spare_allocated), s->other, 0, want);
}

/* Not every file system supports allocation, so only a full disk counts as a failure. */
static void spare_allocated(struct storage *s, int status)
{
    if (status == ERR_NO_SPACE) {
        spare_failed(s, status);
        return;
    }
    if (status == 0) {
        s->spare_allocated = 2 * storage_reserve(s);
    }
    env_disk_sync(s->env, begin(s, spare_synced), s->other);
}

static void spare_synced(struct storage *s, int status)
{
    if (status != 0) {
        spare_failed(s, status);
        return;
    }
    s->spare = SPARE_READY;
}

/* Fills the spare segment with bytes if the file system copies on write. Truncating it then gives
 * free space when the disk is full (see room.c). The bytes are random, so that the file system
 * cannot compress them. */
static bool fill_spare(struct storage *s)
{
    if (!s->copies || s->spare != SPARE_READY || s->spare_allocated >= STORAGE_FILLED_BYTES ||
        s->space_free < 2 * STORAGE_FILLED_BYTES) {
        return false;
    }
    struct slice bytes[STORAGE_FILLED_BYTES / FILLING_BYTES];
    struct rng random = env_random(s->env, "storage.filling");
    buf_clear(&s->filling);
    while (s->filling.len < FILLING_BYTES) {
        buf_add_u64(&s->filling, rng_u64(&random));
    }
    for (size_t i = 0; i < sizeof(bytes) / sizeof(bytes[0]); i++) {
        bytes[i] = buf_slice(&s->filling);
    }
    s->spare = SPARE_PREPARING;
    env_disk_write_sync(s->env, begin(s, spare_filled), s->other, 0, bytes,
                        sizeof(bytes) / sizeof(bytes[0]));
    return true;
}

static void spare_filled(struct storage *s, int status)
{
    buf_fini(&s->filling);
    buf_init(&s->filling, s->env->mem);
    if (status != 0) {
        spare_failed(s, status);
        return;
    }
    s->spare_allocated = STORAGE_FILLED_BYTES;
    s->spare = SPARE_READY;
}

/* Space ----------------------------------------------------------------------------------------*/

void storage_space_written(struct storage *s, uint64_t bytes)
{
    s->space_due = bytes < s->space_due ? s->space_due - bytes : 0;
}

void storage_query_space(struct storage *s)
{
    s->space_due = 0;
    storage_keep(s);
}

static bool ask_space(struct storage *s)
{
    if (s->space_due > 0 || s->events->space == NULL) {
        return false;
    }
    s->space_due = s->segment_bytes / 16;
    env_disk_space(s->env, begin(s, space_told), s->wal_dir);
    return true;
}

static void space_told(struct storage *s, int status)
{
    if (status == 0) {
        s->space_free = s->keeper_req.size;
        s->copies = s->keeper_req.copies;
        s->events->space(s->data, s->space_free);
    }
}

void storage_keep(struct storage *s)
{
    if (s->state != STORAGE_READY || s->keeper_busy) {
        return;
    }
    bool busy = close_stale(s) || purge(s) || prepare_spare(s) || fill_spare(s) || ask_space(s);
    ASSERT(busy == s->keeper_busy);
}
