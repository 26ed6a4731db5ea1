/* Reads a whole file into memory while the log is being opened. */
#include "base/text.h"
#include "internal.h"

static void opened(struct storage *s, int status);
static void sized(struct storage *s, int status);
static void was_read(struct storage *s, int status);
static void closed(struct storage *s, int status);

void storage_read_file(struct storage *s, const char *path, uint64_t bytes_max,
                       void (*after)(struct storage *, int))
{
    struct storage_whole *whole = &s->whole;
    buf_clear(&whole->bytes);
    whole->bytes_max = bytes_max;
    whole->after = after;
    whole->path = text_copy(s->env->mem, path);
    env_disk_open(s->env, storage_begin(s, opened), s->other, path, ENV_OPEN_READ);
}

static void end(struct storage *s, int status)
{
    if (status != 0) {
        storage_say(s, "read", s->whole.path, status);
    }
    mem_free(s->env->mem, s->whole.path);
    s->whole.path = NULL;
    s->whole.after(s, status);
}

static void opened(struct storage *s, int status)
{
    if (status != 0) {
        end(s, status);
        return;
    }
    env_disk_stat(s->env, storage_begin(s, sized), s->whole.path);
}

static void close_it(struct storage *s, int status)
{
    s->whole.status = status;
    env_disk_close(s->env, storage_begin(s, closed), s->other);
}

static void read_more(struct storage *s)
{
    struct buf *bytes = &s->whole.bytes;
    env_disk_read(s->env, storage_begin(s, was_read), s->other, bytes->len, bytes->ptr + bytes->len,
                  bytes->cap - bytes->len);
}

static void sized(struct storage *s, int status)
{
    if (status != 0 || s->req.size == 0 || s->req.size > s->whole.bytes_max) {
        close_it(s, status == 0 && s->req.size > 0 ? ERR_LIMIT : status);
        return;
    }
    buf_reserve(&s->whole.bytes, (size_t)s->req.size);
    read_more(s);
}

static void was_read(struct storage *s, int status)
{
    struct buf *bytes = &s->whole.bytes;
    bytes->len += status == 0 ? s->req.count : 0;
    if (status != 0 || s->req.count == 0 || bytes->len == bytes->cap) {
        close_it(s, status);
        return;
    }
    read_more(s);
}

static void closed(struct storage *s, int status)
{
    end(s, s->whole.status != 0 ? s->whole.status : status);
}
