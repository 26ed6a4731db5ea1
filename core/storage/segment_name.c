/* Gives the last segment its name a second time, at a boot that cannot know whether that name is
 * durable; see the end of the comment in format.c. A copy replaces the segment in one rename, so a
 * crash leaves one of the two. Each function is one step, named after the operation that has just
 * ended. */
#include "base/probe.h"
#include "internal.h"

static void copy_opened(struct storage *s, int status);
static void copy_written(struct storage *s, int status);
static void copy_renamed(struct storage *s, int status);
static void copy_named(struct storage *s, int status);
static void other_closed(struct storage *s, int status);

void storage_renew_name(struct storage *s, void (*after)(struct storage *, int))
{
    s->after_dirs = after;
    if (s->replay.mark != WAL_HEADER_BYTES) {
        after(s, 0);
        return;
    }
    PROBE("storage.name_renewed");
    env_disk_open(s->env, storage_begin(s, copy_opened), s->other, s->spare_path,
                  ENV_OPEN_READ | ENV_OPEN_WRITE | ENV_OPEN_CREATE | ENV_OPEN_TRUNCATE);
}

static void close_other(struct storage *s)
{
    if (s->other->impl != NULL) {
        env_disk_close(s->env, storage_begin(s, other_closed), s->other);
    } else {
        other_closed(s, 0);
    }
}

/* Returns true if the previous step failed. A full disk must not keep a member from starting, so
 * the segment then stays as it is. */
static bool has_failed(struct storage *s, int status)
{
    if (status == ERR_NO_SPACE) {
        LOG(s->env, WARN, "no space to copy the newest segment of the log; its name is trusted",
            log_str("path", s->path));
        close_other(s);
    } else if (status != 0) {
        s->after_dirs(s, status);
    }
    return status != 0;
}

static void copy_opened(struct storage *s, int status)
{
    if (has_failed(s, status)) {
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
    if (!has_failed(s, status)) {
        env_disk_rename(s->env, storage_begin(s, copy_renamed), s->spare_path, s->path);
    }
}

static void copy_renamed(struct storage *s, int status)
{
    if (has_failed(s, status)) {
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
    if (status != 0) {
        s->after_dirs(s, status);
    } else {
        close_other(s);
    }
}

static void other_closed(struct storage *s, int status)
{
    (void)status; /* the log does not need that file, so a failed close loses nothing */
    s->after_dirs(s, 0);
}
