/* A boot cannot know whether the last renames in the log's directory are durable; see the end of
 * the comment in format.c. So it removes a spare that may have been a segment, and gives a new last
 * segment its name a second time: by a copy, or on a full disk by renaming it there and back. Each
 * function is one step, named after the operation that has just ended. */
#include "base/fmt.h"
#include "base/probe.h"
#include "internal.h"

static void spare_removed(struct storage *s, int status);
static void copy_opened(struct storage *s, int status);
static void copy_written(struct storage *s, int status);
static void copy_renamed(struct storage *s, int status);
static void copy_named(struct storage *s, int status);
static void other_closed(struct storage *s, int status);
static void failed_copy_closed(struct storage *s, int status);
static void failed_copy_removed(struct storage *s, int status);
static void rename_away(struct storage *s);
static void renamed_away(struct storage *s, int status);
static void renamed_back(struct storage *s, int status);

static bool is_name_durable(const struct storage *s)
{
    return s->replay.mark != WAL_HEADER_BYTES;
}

static void copy_segment(struct storage *s)
{
    if (is_name_durable(s)) {
        s->after_dirs(s, 0);
        return;
    }
    PROBE("storage.name_renewed");
    env_disk_open(s->env, storage_begin(s, copy_opened), s->other, s->spare_path,
                  ENV_OPEN_READ | ENV_OPEN_WRITE | ENV_OPEN_CREATE | ENV_OPEN_TRUNCATE);
}

void storage_renew_name(struct storage *s, void (*after)(struct storage *, int))
{
    bool has_removed_segments = s->segments[0].name.sequence > 1;
    s->after_dirs = after;
    if (s->spare_exists && (has_removed_segments || s->replay.has_renewed_name)) {
        env_disk_remove(s->env, storage_begin(s, spare_removed), s->spare_path);
    } else {
        copy_segment(s);
    }
}

static void spare_removed(struct storage *s, int status)
{
    if (status == 0 || status == ERR_NOT_FOUND) {
        s->spare_exists = false;
        copy_segment(s);
        return;
    }
    /* Without a spare, the last segment grows until the next start. */
    LOG_ABOUT(s->env, WARN, ABOUT_SEGMENT_NOT_PREPARED,
              "cannot prepare the next segment of the log", log_str("path", s->spare_path),
              log_err(status));
    s->spare_retry = UINT64_MAX;
    if (is_name_durable(s)) {
        s->after_dirs(s, 0);
    } else {
        rename_away(s);
    }
}

/* Returns true if the previous step failed, which ends the boot. */
static bool has_failed(struct storage *s, int status)
{
    if (status != 0) {
        s->after_dirs(s, status);
    }
    return status != 0;
}

/* By a copy ------------------------------------------------------------------------------------*/

/* Like has_failed, but on a full disk the boot continues without the copy. */
static bool has_copy_failed(struct storage *s, int status)
{
    if (status != ERR_NO_SPACE) {
        return has_failed(s, status);
    }
    if (s->other->impl != NULL) {
        env_disk_close(s->env, storage_begin(s, failed_copy_closed), s->other);
    } else {
        rename_away(s);
    }
    return true;
}

static void copy_opened(struct storage *s, int status)
{
    if (has_copy_failed(s, status)) {
        return;
    }
    s->spare_exists = true;
    const struct slice bytes[2] = {
        slice_of(storage_last_segment(s)->bytes.ptr, (size_t)s->replay.tail.offset),
        buf_slice(&s->bytes)};
    env_disk_write_sync(s->env, storage_begin(s, copy_written), s->other, 0, bytes, 2);
}

static void copy_written(struct storage *s, int status)
{
    if (!has_copy_failed(s, status)) {
        env_disk_rename(s->env, storage_begin(s, copy_renamed), s->spare_path, s->path);
    }
}

static void copy_renamed(struct storage *s, int status)
{
    if (has_copy_failed(s, status)) {
        return;
    }
    struct env_file *replaced = s->file;
    s->file = s->other;
    s->other = replaced;
    s->spare_exists = false;
    s->allocated = s->tail.offset;
    env_disk_sync_dir(s->env, storage_begin(s, copy_named), s->wal_dir);
}

static void copy_named(struct storage *s, int status)
{
    if (!has_failed(s, status)) {
        env_disk_close(s->env, storage_begin(s, other_closed), s->other);
    }
}

static void other_closed(struct storage *s, int status)
{
    (void)status; /* the log does not need that file, so a failed close loses nothing */
    s->after_dirs(s, 0);
}

/* Frees the space that a part of the copy has taken. */
static void failed_copy_closed(struct storage *s, int status)
{
    (void)status;
    env_disk_remove(s->env, storage_begin(s, failed_copy_removed), s->spare_path);
}

static void failed_copy_removed(struct storage *s, int status)
{
    s->spare_exists = status != 0; /* a file that stays is an ordinary spare */
    rename_away(s);
}

/* By two renames -------------------------------------------------------------------------------*/

/* Returns the temporary path of the last segment, which the caller frees. */
static char *temporary_path(struct storage *s)
{
    size_t size = strlen(s->path) + sizeof(WAL_RENAMING);
    char *path = mem_alloc(s->env->mem, size);
    fmt(path, size, "%s" WAL_RENAMING, s->path);
    return path;
}

static void rename_away(struct storage *s)
{
    char *temporary = temporary_path(s);
    env_disk_rename(s->env, storage_begin(s, renamed_away), s->path, temporary);
    mem_free(s->env->mem, temporary);
}

static void renamed_away(struct storage *s, int status)
{
    if (!has_failed(s, status)) {
        char *temporary = temporary_path(s);
        env_disk_rename(s->env, storage_begin(s, renamed_back), temporary, s->path);
        mem_free(s->env->mem, temporary);
    }
}

static void renamed_back(struct storage *s, int status)
{
    if (!has_failed(s, status)) {
        env_disk_sync_dir(s->env, storage_begin(s, s->after_dirs), s->wal_dir);
    }
}

/* A temporary name beside the segment's own name was brought back by a power failure, and a copy
 * may have replaced its file since. */
static bool is_outdated(const struct env_disk_req *listed, size_t index, uint64_t sequence)
{
    struct wal_name name;
    for (size_t i = 0; i < listed->count; i++) {
        if (i != index && wal_parse_name(listed->names[i], &name) && name.sequence == sequence) {
            return true;
        }
    }
    return false;
}

bool storage_finish_renaming(struct storage *s, void (*after)(struct storage *, int))
{
    struct wal_name name;
    for (size_t i = 0; i < s->req.count; i++) {
        const char *text = s->req.names[i];
        if (!wal_parse_name(text, &name) || !wal_name_is_temporary(text)) {
            continue;
        }
        bool outdated = is_outdated(&s->req, i, name.sequence);
        char *temporary = storage_join(s, s->wal_dir, text);
        char *path = mem_strdup(s->env->mem, temporary, strlen(temporary) - strlen(WAL_RENAMING));
        env_disk_names_free(s->env, &s->req);
        if (outdated) {
            env_disk_remove(s->env, storage_begin(s, after), temporary);
        } else {
            env_disk_rename(s->env, storage_begin(s, after), temporary, path);
        }
        mem_free(s->env->mem, path);
        mem_free(s->env->mem, temporary);
        return true;
    }
    return false;
}
