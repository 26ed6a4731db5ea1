/* Reads entries again that the caller no longer keeps in memory. A search goes to the last mark at
 * or before the first entry (marks.h), and reads the records from there in pieces. The segment
 * stays open, and the bytes that follow stay in memory, until an entry has been delivered and
 * the next one is not requested. */
#include "base/array.h"
#include "base/assert.h"
#include "base/probe.h"
#include "internal.h"
#include "record.h"

#define PIECE_BYTES (256u * 1024)

static void go_on(struct storage *s);
static void opened(struct storage *s, int status);
static void was_read(struct storage *s, int status);
static void closed(struct storage *s, int status);

static void request_done(struct env_disk_req *req, int status)
{
    struct storage *s = req->data;
    s->search.busy = false;
    if (s->state == STORAGE_CLOSING) {
        storage_close_rest(s);
    } else {
        s->search.next(s, status);
        go_on(s);
    }
}

static struct env_disk_req *begin(struct storage *s, void (*next)(struct storage *, int))
{
    struct storage_search *search = &s->search;
    ASSERT(!search->busy);
    search->busy = true;
    search->next = next;
    search->req = (struct env_disk_req){.done = request_done, .data = s};
    return &search->req;
}

static void deliver(struct storage *s, int status)
{
    struct storage_search *search = &s->search;
    void (*done)(void *, int, const struct raft_entry *) = search->done;
    const uint8_t *payload = search->payloads.ptr;
    for (size_t i = 0; i < search->found; i++) {
        search->entries[i].payload.ptr = payload;
        payload += search->entries[i].payload.len;
    }
    search->done = NULL;
    search->delivering = true;
    done(s->data, status, status == 0 ? search->entries : NULL);
    search->delivering = false;
}

static void fail(struct storage *s, int status)
{
    PROBE("storage.entry_unreadable");
    s->search.placed = false;
    buf_clear(&s->search.bytes);
    deliver(s, status);
}

static const char *path_of(const struct storage *s, uint64_t sequence)
{
    for (size_t i = 0; i < s->segment_count; i++) {
        if (s->segments[i].name.sequence == sequence) {
            return s->segments[i].path;
        }
    }
    return NULL;
}

/* Moves the position to the last mark at or before the wanted entry, unless it is already between
 * that mark and the entry. Returns false if the entry is not in the log. */
static bool place(struct storage *s, index_t wanted)
{
    struct storage_search *search = &s->search;
    const struct wal_mark *mark = wal_marks_find(&s->marks, wanted, &search->until);
    if (mark == NULL || path_of(s, mark->sequence) == NULL) {
        return false;
    }
    search->placed = true;
    bool before = search->sequence == mark->sequence && search->at.offset <= mark->at.offset;
    if (search->sequence == mark->sequence && !before && search->index <= wanted) {
        return true;
    }
    if (before && mark->at.offset - search->at.offset <= search->bytes.len) {
        buf_consume(&search->bytes, (size_t)(mark->at.offset - search->at.offset));
    } else {
        buf_clear(&search->bytes);
        search->fresh = true;
    }
    search->sequence = mark->sequence;
    search->index = mark->index;
    search->at = mark->at;
    return true;
}

/* Takes the record at the position if it is the wanted entry. Returns false if it is a corrupt
 * entry or out of order. Other records may be corrupt, as they may at a boot. */
static bool take(struct storage_search *search, struct mem *mem, const struct wal_record *record,
                 enum wal_step step)
{
    if (record->type != WAL_ENTRY && record->type != WAL_ENTRY_LATER) {
        return true;
    }
    struct reader in = reader_of(record->payload);
    struct raft_entry entry;
    entry.term = read_u64(&in);
    entry.index = read_u64(&in);
    entry.type = (enum raft_entry_type)read_u8(&in);
    entry.payload = slice_of(NULL, in.len);
    if (step == WAL_CORRUPT || in.failed || entry.index != search->index) {
        return false;
    }
    search->index++;
    if (entry.index == search->first + search->found) {
        buf_add(&search->payloads, in.ptr, in.len);
        ARRAY_ROOM(mem, search->entries, search->found, search->entry_cap);
        search->entries[search->found++] = entry;
    }
    return true;
}

/* Takes the records that are in memory, until the last wanted entry is found or more bytes are
 * needed. Returns 0, or ERR_AGAIN if more bytes are needed. */
static int scan(struct storage *s)
{
    struct storage_search *search = &s->search;
    size_t used = 0;
    int err = 0;
    while (err == 0 && search->found < search->count && search->index < search->until) {
        struct wal_record record;
        struct wal_tail at = search->at;
        struct slice rest = slice_from(buf_slice(&search->bytes), used);
        enum wal_step step = wal_read_record(rest, &at, &record);
        if (step == WAL_NONE) {
            err = ERR_AGAIN;
        } else if (!take(search, s->env->mem, &record, step)) {
            err = ERR_CORRUPT;
        } else {
            used += (size_t)(at.offset - search->at.offset);
            search->at = at;
        }
    }
    buf_consume(&search->bytes, used);
    return err;
}

static void read_more(struct storage *s)
{
    struct storage_search *search = &s->search;
    env_disk_read(s->env, begin(s, was_read), &search->file, search->at.offset + search->bytes.len,
                  buf_reserve(&search->bytes, PIECE_BYTES), PIECE_BYTES);
}

/* Continues the search at its position. */
static void search_on(struct storage *s)
{
    struct storage_search *search = &s->search;
    if (search->file.impl != NULL && search->open != search->sequence) {
        env_disk_close(s->env, begin(s, closed), &search->file);
        return;
    }
    if (search->file.impl == NULL) {
        search->open = search->sequence;
        env_disk_open(s->env, begin(s, opened), &search->file, path_of(s, search->sequence),
                      ENV_OPEN_READ);
        return;
    }
    int err = scan(s);
    if (err != 0 && !search->fresh) {
        /* The bytes were read for an earlier search. Since then more may have been written. */
        buf_clear(&search->bytes);
        search->fresh = true;
        err = ERR_AGAIN;
    }
    if (err == ERR_AGAIN && search->bytes.len < WAL_RECORD_BYTES + wal_padded(WAL_PAYLOAD_MAX)) {
        read_more(s);
    } else if (err != 0) {
        fail(s, ERR_CORRUPT);
    } else if (search->found == search->count) {
        deliver(s, 0);
    } else {
        search->placed = false;
    }
}

static void go_on(struct storage *s)
{
    struct storage_search *search = &s->search;
    while (!search->busy && search->done != NULL) {
        if (!search->placed && !place(s, search->first + search->found)) {
            fail(s, ERR_NOT_FOUND);
        } else {
            search_on(s);
        }
    }
    if (!search->busy && search->file.impl != NULL) {
        buf_fini(&search->bytes);
        buf_fini(&search->payloads);
        storage_search_init(s);
        search->sequence = 0;
        env_disk_close(s->env, begin(s, closed), &search->file);
    }
}

static void opened(struct storage *s, int status)
{
    if (status != 0) {
        fail(s, status);
    }
}

static void was_read(struct storage *s, int status)
{
    struct storage_search *search = &s->search;
    if (status == 0 && search->req.count == 0) {
        status = ERR_CORRUPT; /* the file ends before the entry */
    }
    if (status != 0) {
        fail(s, status);
        return;
    }
    search->bytes.len += search->req.count;
}

static void closed(struct storage *s, int status)
{
    (void)status; /* the file was only read, so a failed close loses nothing */
    if (path_of(s, s->search.sequence) == NULL) {
        s->search.placed = false; /* the next segment was removed meanwhile */
    }
}

void storage_read_entries(struct storage *s, index_t first, size_t count,
                          void (*done)(void *data, int status, const struct raft_entry *entries))
{
    struct storage_search *search = &s->search;
    ASSERT(search->done == NULL && count > 0);
    search->done = done;
    search->first = first;
    search->count = count;
    search->found = 0;
    search->placed = false;
    search->fresh = search->bytes.len == 0;
    buf_clear(&search->payloads);
    if (!search->delivering && !search->busy) {
        go_on(s);
    }
}

void storage_search_init(struct storage *s)
{
    buf_init(&s->search.bytes, s->env->mem);
    buf_init(&s->search.payloads, s->env->mem);
}

void storage_search_fini(struct storage *s)
{
    ASSERT(!s->search.busy && s->search.file.impl == NULL);
    buf_fini(&s->search.bytes);
    buf_fini(&s->search.payloads);
    mem_free(s->env->mem, s->search.entries);
    mem_free(s->env->mem, s->marks.items);
}
