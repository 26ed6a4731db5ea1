/* Opens the log in a directory: locks the directory, reads the segments, judges the tail and
 * increments the boot number. Each function is one step, named after the operation that has just
 * ended. */
#include "base/assert.h"
#include "base/fmt.h"
#include "base/probe.h"
#include "internal.h"

#define READ_BYTES (1024u * 1024)
/* Limits the allocation that a damaged directory could cause. A log that is compacted after
 * snapshots stays far below it. */
#define LOG_BYTES_MAX (UINT64_C(16) << 30)

static void directory_made(struct storage *s, int status);
static void locked(struct storage *s, int status);
static void member_listed(struct storage *s, int status);
static void list_log(struct storage *s, int status);
static void listed(struct storage *s, int status);
static void renaming_finished(struct storage *s, int status);
static void open_segment(struct storage *s);
static void opened(struct storage *s, int status);
static void sized(struct storage *s, int status);
static void read_more(struct storage *s);
static void was_read(struct storage *s, int status);
static void judge(struct storage *s);
static void segment_closed(struct storage *s, int status);
static void place_checked(struct storage *s, int status);
static void snap_directory_made(struct storage *s, int status);
static void snaps_found(struct storage *s, int status);
static void tail_cut(struct storage *s, int status);
static void cut_synced(struct storage *s, int status);
static void write_boot(struct storage *s);
static void write_boot_bytes(struct storage *s, int status);
static void boot_written(struct storage *s, int status);
static void dirs_synced(struct storage *s, int status);
static void name_renewed(struct storage *s, int status);
static void place_noted(struct storage *s, int status);

void storage_open(struct storage *s)
{
    ASSERT(s->state == STORAGE_NEW);
    s->state = STORAGE_OPENING;
    env_disk_make_dir(s->env, storage_begin(s, directory_made), s->dir);
}

void storage_drop_opening(struct storage *s)
{
    buf_fini(&s->bytes);
    buf_init(&s->bytes, s->env->mem);
    for (size_t i = 0; i < s->segment_count; i++) {
        buf_fini(&s->segments[i].bytes);
        buf_init(&s->segments[i].bytes, s->env->mem);
    }
    if (s->replay.mem != NULL) {
        wal_replay_fini(&s->replay);
    }
    mem_free(s->env->mem, s->spill.payloads);
    s->spill.payloads = NULL;
    mem_free(s->env->mem, s->sync_path);
    s->sync_path = NULL;
}

void storage_open_failed(struct storage *s, int err)
{
    s->state = STORAGE_FAILED;
    storage_drop_opening(s);
    s->events->opened(s->data, err, NULL);
}

/* Returns true if the previous step failed. Then opening the log has ended with an error. */
static bool stumbled(struct storage *s, int status, const char *doing, const char *path)
{
    if (status == 0) {
        return false;
    }
    storage_say(s, doing, path, status);
    /* ERR_NOT_FOUND is reserved for a missing log. */
    storage_open_failed(s, status == ERR_NOT_FOUND ? ERR_IO : status);
    return true;
}

static void directory_made(struct storage *s, int status)
{
    char path[1024];
    if (stumbled(s, status, "create the directory", s->dir)) {
        return;
    }
    if (fmt(path, sizeof(path), "%s/lock", s->dir) >= sizeof(path)) {
        (void)stumbled(s, ERR_LIMIT, "use the directory", s->dir);
        return;
    }
    env_disk_lock(s->env, storage_begin(s, locked), path);
}

static void locked(struct storage *s, int status)
{
    if (!stumbled(s, status, "lock the directory", s->dir)) {
        env_disk_list(s->env, storage_begin(s, member_listed), s->dir);
    }
}

/* Refuses a data directory of etcd, which keeps its log in `member`. An empty member started beside
 * that log would not know its earlier votes. */
static void member_listed(struct storage *s, int status)
{
    if (stumbled(s, status, "list", s->dir)) {
        return;
    }
    bool etcd = false;
    for (size_t i = 0; i < s->req.count; i++) {
        const char *name = s->req.names[i];
        etcd = etcd || strcmp(name, "member") == 0;
        s->place.has_wal = s->place.has_wal || strcmp(name, "wal") == 0;
        s->place.has_snap = s->place.has_snap || strcmp(name, "snap") == 0;
        s->place.has_note = s->place.has_note || strcmp(name, STORAGE_NOTE) == 0;
    }
    env_disk_names_free(s->env, &s->req);
    if (etcd && (s->place.has_wal || s->place.has_snap || s->place.has_note)) {
        fmt(s->words, sizeof(s->words),
            "etcd was started on %s, and has begun a new database in its folder `member`; this "
            "member's own data is still there: stop etcd, move `member` away, and start again",
            s->dir);
        storage_open_failed(s, ERR_FOREIGN);
        return;
    }
    if (etcd) {
        PROBE("storage.etcd_directory");
        fmt(s->words, sizeof(s->words),
            "%s holds the data of an etcd member; `quoratectl snapshot restore --skip-hash-check` "
            "makes a data directory for this program from its file member/snap/db",
            s->dir);
        storage_open_failed(s, ERR_FOREIGN);
        return;
    }
    storage_place_read(s, list_log);
}

static void list_log(struct storage *s, int status)
{
    if (status != 0) {
        storage_open_failed(s, status);
        return;
    }
    env_disk_list(s->env, storage_begin(s, listed), s->wal_dir);
}

static bool take_name(struct storage *s, const char *text)
{
    struct wal_name name;
    if (strcmp(text, "spare.tmp") == 0) {
        s->spare_exists = true;
        return true;
    }
    if (wal_name_is_foreign(text)) {
        return true;
    }
    if (strcmp(text, STORAGE_WAL_LOCK) == 0 || strcmp(text, "lock") == 0) {
        return true; /* left by a member whose log was outside of its data directory */
    }
    if (!wal_parse_name(text, &name)) {
        PROBE("storage.unknown_file");
        fmt(s->words, sizeof(s->words), "%s holds %.64s, which this version does not know",
            s->wal_dir, text);
        return false;
    }
    char *path = storage_join(s, s->wal_dir, text);
    storage_push_segment(s, &name, path);
    mem_free(s->env->mem, path);
    return true;
}

/* Returns the number of segments before the last gap; 0 if no segment is missing. Names are sorted,
 * so the segments are in order. */
static size_t find_gap(const struct storage *s)
{
    size_t before = 0;
    for (size_t i = 1; i < s->segment_count; i++) {
        if (s->segments[i].name.sequence != s->segments[i - 1].name.sequence + 1) {
            before = i;
        }
    }
    return before;
}

static void listed(struct storage *s, int status)
{
    bool absent = status == ERR_NOT_FOUND && (s->wal_elsewhere || !s->place.has_wal);
    if (!absent && stumbled(s, status, "list", s->wal_dir)) {
        return;
    }
    if (s->wal_elsewhere && !s->place.locked && storage_has_log(&s->req)) {
        env_disk_names_free(s->env, &s->req);
        /* Lists the directory again, because it may have changed before it was locked. */
        storage_place_lock(s, list_log);
        return;
    }
    if (storage_finish_renaming(s, renaming_finished)) {
        return;
    }
    bool known = true;
    for (size_t i = 0; i < s->req.count && known; i++) {
        known = take_name(s, s->req.names[i]);
    }
    env_disk_names_free(s->env, &s->req);
    if (!known) {
        storage_open_failed(s, ERR_FORMAT);
    } else if (s->segment_count == 0) {
        storage_place_absent(s);
    } else {
        /* A header says all that is needed to read the log from there. Segments before a gap are
         * removed as old ones if the log can be used without them. */
        wal_replay_init(&s->replay, s->env->mem);
        s->before_gap = find_gap(s);
        s->reading = s->before_gap;
        open_segment(s);
    }
}

static void renaming_finished(struct storage *s, int status)
{
    if (!stumbled(s, status, "rename or remove the file *" WAL_RENAMING " in", s->wal_dir)) {
        list_log(s, 0);
    }
}

static void open_segment(struct storage *s)
{
    env_disk_open(s->env, storage_begin(s, opened), s->file, s->segments[s->reading].path,
                  ENV_OPEN_READ | ENV_OPEN_WRITE);
}

static void opened(struct storage *s, int status)
{
    const char *path = s->segments[s->reading].path;
    if (!stumbled(s, status, "open", path)) {
        env_disk_stat(s->env, storage_begin(s, sized), path);
    }
}

static void sized(struct storage *s, int status)
{
    struct storage_segment *segment = &s->segments[s->reading];
    if (stumbled(s, status, "look at", segment->path)) {
        return;
    }
    s->total += s->req.size;
    if (s->total > LOG_BYTES_MAX) {
        (void)stumbled(s, ERR_LIMIT, "read", segment->path);
        return;
    }
    buf_reserve(&segment->bytes, (size_t)s->req.size);
    s->left = s->req.size;
    s->allocated = s->req.size;
    read_more(s);
}

static void read_more(struct storage *s)
{
    struct storage_segment *segment = &s->segments[s->reading];
    size_t want = s->left < READ_BYTES ? (size_t)s->left : READ_BYTES;
    if (want == 0) {
        judge(s);
        return;
    }
    env_disk_read(s->env, storage_begin(s, was_read), s->file, segment->bytes.len,
                  segment->bytes.ptr + segment->bytes.len, want);
}

static void was_read(struct storage *s, int status)
{
    struct storage_segment *segment = &s->segments[s->reading];
    if (stumbled(s, status, "read", segment->path)) {
        return;
    }
    ASSERT(s->req.count <= s->left);
    segment->bytes.len += s->req.count;
    s->left = s->req.count == 0 ? 0 : s->left - s->req.count;
    read_more(s);
}

/* Returns what the operator can do about the error. */
static const char *advice(int err)
{
    switch (err) {
    case ERR_CORRUPT:
        return "; restore the member from the others (member remove, member add), or from a backup "
               "if there are none";
    case ERR_FOREIGN: return "; put it back where it came from";
    default: return "";
    }
}

static void judge(struct storage *s)
{
    size_t reading = s->reading;
    struct storage_segment *segment = &s->segments[reading];
    bool last = reading + 1 == s->segment_count;
    int err = wal_replay_segment(&s->replay, buf_slice(&segment->bytes), &segment->name, last);
    if (err != 0) {
        const char *path =
            s->replay.in_segment_before ? s->segments[reading - 1].path : segment->path;
        fmt(s->words, sizeof(s->words), "%s at offset %llu: %s%s", path,
            (unsigned long long)s->replay.where, s->replay.what, advice(err));
        storage_open_failed(s, err);
        return;
    }
    segment->max_index = s->replay.segment_max;
    segment->end = s->replay.tail.offset;
    storage_spill(s);
    if (!last) {
        env_disk_close(s->env, storage_begin(s, segment_closed), s->file);
        return;
    }
    s->path = segment->path;
    s->meta = s->replay.meta;
    s->instance = s->replay.instance;
    s->recover_to = s->replay.recover_to;
    s->cut_bytes = s->replay.torn;
    storage_place_check(s, place_checked);
}

static void place_checked(struct storage *s, int status)
{
    if (status != 0) {
        storage_open_failed(s, status);
        return;
    }
    env_disk_make_dir(s->env, storage_begin(s, snap_directory_made), s->snap_dir);
}

static void snap_directory_made(struct storage *s, int status)
{
    if (!stumbled(s, status, "create the directory", s->snap_dir)) {
        storage_snaps_open(s, snaps_found);
    }
}

static void segment_closed(struct storage *s, int status)
{
    if (!stumbled(s, status, "close", s->segments[s->reading].path)) {
        s->reading++;
        open_segment(s);
    }
}

/* Handles corrupt entries in a log that is intact otherwise. If the snapshot covers them, nothing
 * is missing. Else the log is cut before the first lost entry, and the member gets the entries
 * again from a leader; see format.c. */
static void repair(struct storage *s)
{
    struct wal_replay *r = &s->replay;
    index_t last = wal_replay_last(r);
    if (r->corrupt_all == 0) {
        return;
    }
    PROBE("storage.rotten_entries");
    LOG_ABOUT(s->env, ERROR, ABOUT_CORRUPT_RECORDS, "records of the log are corrupt",
              log_str("directory", s->wal_dir), log_u64("records", r->corrupt_all),
              log_u64("first", r->lost_first), log_u64("last", r->lost_last));
    if (r->lost_first != 0 && s->snap_newest >= r->lost_first) {
        wal_replay_forget(r, r->lost_last < s->snap_newest ? r->lost_last : s->snap_newest);
    }
    if (r->lost_first == 0) {
        return;
    }
    PROBE("storage.repair");
    s->repair_from = r->lost_first;
    r->entry_count = (size_t)(r->lost_first - r->snapshot_index - 1);
    if (r->hard.commit >= r->lost_first) {
        r->hard.commit = r->lost_first - 1;
    }
    r->gaps = 0;
    r->lost_first = 0;
    r->lost_last = 0;
    s->recover_to = last > s->recover_to ? last : s->recover_to;
    LOG_ABOUT(s->env, ERROR, ABOUT_LOST_ENTRIES,
              "entries were lost; this member does not vote until it has them again from a leader",
              log_u64("from", s->repair_from), log_u64("through", s->recover_to));
}

/* Called when segments are missing and the snapshots are known. A snapshot that covers all entries
 * before the segment after the gap makes up for them; else `status` is an error. */
static void judge_gap(struct storage *s, int status)
{
    const struct storage_segment *before = &s->segments[s->before_gap - 1];
    const struct storage_segment *after = &s->segments[s->before_gap];
    unsigned long long missing = before->name.sequence + 1;
    if (status == 0) {
        char name[17];
        PROBE("storage.segment_not_needed");
        fmt(name, sizeof(name), "%016llx", missing);
        LOG_ABOUT(s->env, WARN, ABOUT_MISSING_SEGMENT,
                  "a segment of the log is missing; a snapshot covers all of its entries",
                  log_str("directory", s->wal_dir), log_str("segment", name),
                  log_u64("snapshot", s->snap_newest));
    } else if (status == ERR_CORRUPT) {
        PROBE("storage.segment_missing");
        fmt(s->words, sizeof(s->words),
            "segment %016llx of the log is missing: %s is there, and %s; put it back, or "
            "restore the member from the others (member remove, member add), or from a backup "
            "if there are none",
            missing, before->path, after->path);
    }
}

static void snaps_found(struct storage *s, int status)
{
    if (s->before_gap != 0) {
        judge_gap(s, status);
    }
    if (status != 0) {
        storage_open_failed(s, status);
        return;
    }
    repair(s);
    uint64_t end = s->replay.tail.offset;
    if (s->cut_bytes == 0) {
        write_boot(s);
        return;
    }
    LOG_ABOUT(s->env, WARN, ABOUT_TORN_TAIL, "cut a torn tail off the log",
              log_str("path", s->path), log_u64("offset", end), log_u64("bytes", s->cut_bytes));
    storage_last_segment(s)->bytes.len = (size_t)end;
    s->allocated = end;
    env_disk_truncate(s->env, storage_begin(s, tail_cut), s->file, end);
}

static void tail_cut(struct storage *s, int status)
{
    if (!stumbled(s, status, "cut", s->path)) {
        env_disk_sync(s->env, storage_begin(s, cut_synced), s->file);
    }
}

static void cut_synced(struct storage *s, int status)
{
    if (!stumbled(s, status, "sync", s->path)) {
        write_boot(s);
    }
}

/* Writes the records after the last mark again, in place, because they may not be durable although
 * they were readable; see the end of the comment in format.c. */
static void write_boot(struct storage *s)
{
    const struct wal_replay *r = &s->replay;
    struct slice rest = slice_of(storage_last_segment(s)->bytes.ptr, (size_t)r->tail.offset);
    s->boot = r->boot + 1;
    s->tail = r->tail;
    ASSERT(s->bytes.len == 0);
    s->boot_rest = slice_from(rest, (size_t)r->mark);
    wal_write_boot(&s->bytes, &s->tail, r->mark, s->boot);
    s->allocated = s->allocated < s->tail.offset ? s->tail.offset : s->allocated;
    write_boot_bytes(s, 0);
}

static void write_boot_bytes(struct storage *s, int status)
{
    const struct slice bytes[2] = {s->boot_rest, buf_slice(&s->bytes)};
    (void)status; /* status of freeing space after a failed write; the next write shows whether it
                     was enough */
    env_disk_write_sync(s->env, storage_begin(s, boot_written), s->file, s->replay.mark, bytes, 2);
}

static void boot_written(struct storage *s, int status)
{
    bool sync_failed = s->req.sync_failed;
    if (!sync_failed && storage_make_room(s, status, write_boot_bytes)) {
        return;
    }
    s->room_until_ns = 0;
    if (!stumbled(s, status, sync_failed ? "sync" : "write", s->path)) {
        storage_sync_dirs(s, dirs_synced);
    }
}

static void dirs_synced(struct storage *s, int status)
{
    if (!stumbled(s, status, "sync the directories of", s->path)) {
        storage_renew_name(s, name_renewed);
    }
}

static void name_renewed(struct storage *s, int status)
{
    if (!stumbled(s, status, "renew the name of", s->path)) {
        storage_place_note(s, place_noted);
    }
}

/* Failing to write the file wal-dir, which notes where the log is, is only logged: the file guards
 * against later mistakes, and a full disk must not keep a member from starting. */
static void place_noted(struct storage *s, int status)
{
    if (status != 0) {
        PROBE("storage.note_not_written");
        LOG(s->env, WARN, "cannot write the name of the log's directory to the data directory",
            log_str("directory", s->dir), log_str("log", s->wal_dir), log_err(status));
    }
    storage_ready(s);
}

static void observe_boot(struct storage *s)
{
    if (s->env->observer == NULL) {
        return;
    }
    struct obs_event event = {.kind = OBS_PERSISTED, .member = s->meta.member_id};
    event.persisted.index = s->gathering->last_index;
    event.persisted.term = s->gathering->last_term;
    event.persisted.hard_term = s->replay.hard.term;
    event.persisted.hard_vote = s->replay.hard.vote;
    event.persisted.file = s->path;
    event.persisted.offset = 0;
    event.persisted.length = s->tail.offset;
    env_observe(s->env, &event);
}

void storage_ready(struct storage *s)
{
    struct wal_replay *r = &s->replay;
    bool recovers = s->recover_to > r->hard.commit;
    storage_batches_init(s, r);
    storage_last_segment(s)->end = s->tail.offset;
    s->tail_sequence = storage_last_segment(s)->name.sequence;
    s->marks = r->marks;
    r->marks = (struct wal_marks){0};
    s->state = STORAGE_READY;
    observe_boot(s);
    const struct storage_boot boot = {
        .meta = s->meta,
        .boot = s->boot,
        .instance = s->instance,
        .hard = r->hard,
        .snapshot_index = s->snap_newest,
        .snapshot_term = s->snap_newest != 0 ? s->boot_head.term : 0,
        .snapshot_conf = s->snap_newest != 0 ? &s->boot_head.conf : NULL,
        .snapshot = s->snap_newest != 0 ? &s->boot_head : NULL,
        .entries = r->entries,
        .entry_count = r->entry_count,
        .cut_bytes = s->cut_bytes,
        .adopted = s->wal_elsewhere && !s->place.has_note && !s->place.has_snap && s->boot > 1,
        .recover_to = recovers ? s->recover_to : 0,
    };
    s->events->opened(s->data, 0, &boot);
    storage_drop_opening(s);
    storage_snaps_purge(s);
    storage_keep(s);
}
