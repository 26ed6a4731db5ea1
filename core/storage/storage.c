#include "base/array.h"
#include "base/assert.h"
#include "base/fmt.h"
#include "base/text.h"
#include "internal.h"

char *storage_join(struct storage *s, const char *dir, const char *name)
{
    struct buf path;
    buf_init(&path, s->env->mem);
    buf_add_str(&path, dir);
    buf_add_u8(&path, '/');
    buf_add_str(&path, name);
    char *text = text_copy_slice(s->env->mem, buf_slice(&path));
    buf_fini(&path);
    return text;
}

struct storage *storage_new(struct env *env, const char *dir, const struct storage_options *options,
                            const struct storage_events *events, void *data)
{
    static const struct storage_options usual = {0};
    options = options == NULL ? &usual : options;
    ASSERT(dir[0] != '\0');
    ASSERT(events->opened != NULL && events->persisted != NULL);
    ASSERT(events->failed != NULL && events->closed != NULL);
    struct storage *s = mem_zalloc(env->mem, 1, sizeof(*s));
    histogram_init_disk(&s->sync_times);
    s->env = env;
    s->events = events;
    s->data = data;
    s->segment_bytes = options->segment_bytes != 0 ? options->segment_bytes : STORAGE_SEGMENT_BYTES;
    ASSERT(s->segment_bytes >= STORAGE_SEGMENT_BYTES_MIN);
    s->spill.limit = options->payload_bytes;
    s->dir = text_copy(env->mem, dir);
    s->wal_dir = options->wal_dir == NULL ? storage_join(s, dir, "wal")
                                          : text_copy(env->mem, options->wal_dir);
    char *own = storage_join(s, dir, "wal");
    s->wal_elsewhere = strcmp(s->wal_dir, own) != 0;
    mem_free(env->mem, own);
    const char *told = options->wal_dir_later != NULL ? options->wal_dir_later : s->wal_dir;
    s->wal_dir_told = text_copy(env->mem, told);
    s->snap_dir = storage_join(s, dir, "snap");
    storage_directory_init(&s->wal_syncs, env, s->wal_dir);
    storage_directory_init(&s->snap_syncs, env, s->snap_dir);
    s->spare_path = storage_join(s, s->wal_dir, "spare.tmp");
    s->path = s->wal_dir; /* path for error messages until the first segment is known */
    s->file = &s->files[0];
    s->other = &s->files[1];
    s->space_free = UINT64_MAX;
    buf_init(&s->bytes, env->mem);
    buf_init(&s->filling, env->mem);
    buf_init(&s->whole.bytes, env->mem);
    buf_init(&s->place.bytes, env->mem);
    buf_init(&s->batches[0].bytes, env->mem);
    buf_init(&s->batches[1].bytes, env->mem);
    storage_search_init(s);
    list_init(&s->readers);
    storage_sink_init(&s->writer, s, false);
    storage_sink_init(&s->receiver, s, true);
    s->salts = env_random(env, "storage.salt");
    return s;
}

struct storage_segment *storage_push_segment(struct storage *s, const struct wal_name *name,
                                             const char *path)
{
    struct mem *mem = s->env->mem;
    ARRAY_ROOM(mem, s->segments, s->segment_count, s->segment_cap);
    struct storage_segment *segment = &s->segments[s->segment_count++];
    *segment = (struct storage_segment){.name = *name, .path = text_copy(mem, path)};
    buf_init(&segment->bytes, mem);
    return segment;
}

void storage_free(struct storage *s)
{
    if (s == NULL) {
        return;
    }
    ASSERT(s->state == STORAGE_NEW || s->state == STORAGE_CLOSED);
    struct mem *mem = s->env->mem;
    storage_drop_opening(s);
    buf_fini(&s->filling);
    for (int i = 0; i < 2; i++) {
        buf_fini(&s->batches[i].bytes);
        mem_free(mem, s->batches[i].tokens);
    }
    storage_search_fini(s);
    ASSERT(list_empty(&s->readers));
    storage_sink_fini(&s->writer);
    storage_sink_fini(&s->receiver);
    for (size_t i = 0; i < s->segment_count; i++) {
        mem_free(mem, s->segments[i].path);
    }
    mem_free(mem, s->segments);
    mem_free(mem, s->spill.hashes);
    mem_free(mem, s->snaps);
    mem_free(mem, s->snap_dir);
    mem_free(mem, s->dir);
    mem_free(mem, s->wal_dir);
    mem_free(mem, s->wal_dir_told);
    mem_free(mem, s->place.note.path);
    mem_free(mem, s->whole.path);
    buf_fini(&s->whole.bytes);
    buf_fini(&s->place.bytes);
    mem_free(mem, s->spare_path);
    mem_free(mem, s->roll_path);
    mem_free(mem, s);
}

static void go_on(struct storage *s, int status)
{
    void (*next)(struct storage *, int) = s->next;
    s->busy = false;
    s->next = NULL;
    /* A batch that is being written is completed before closing continues. */
    if (s->state == STORAGE_CLOSING && s->writing == NULL) {
        (void)storage_closing(s, status);
    } else {
        next(s, status);
    }
}

static void request_done(struct env_disk_req *req, int status)
{
    go_on(req->data, status);
}

static void soon_fired(struct env_timer *timer)
{
    go_on(timer->data, 0);
}

struct env_disk_req *storage_begin(struct storage *s, void (*next)(struct storage *, int))
{
    ASSERT(!s->busy);
    s->busy = true;
    s->next = next;
    s->req = (struct env_disk_req){.done = request_done, .data = s};
    return &s->req;
}

void storage_later(struct storage *s, void (*next)(struct storage *, int), int64_t wait_ns)
{
    ASSERT(!s->busy);
    s->busy = true;
    s->next = next;
    s->soon.fire = soon_fired;
    s->soon.data = s;
    env_timer_set(s->env, &s->soon, env_now_ns(s->env) + wait_ns);
}

void storage_say(struct storage *s, const char *doing, const char *path, int err)
{
    fmt(s->words, sizeof(s->words), "cannot %s %s: %s", doing, path, err_text(err));
}

uint64_t storage_bytes(const struct storage *s)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < s->segment_count; i++) {
        bytes += s->segments[i].end;
    }
    return bytes;
}

uint64_t storage_written_bytes(const struct storage *s)
{
    return s->written_bytes;
}

const struct histogram *storage_sync_times(const struct storage *s)
{
    return &s->sync_times;
}

uint64_t storage_syncs(const struct storage *s)
{
    return s->syncs;
}

const char *storage_words(const struct storage *s)
{
    return s->words;
}
