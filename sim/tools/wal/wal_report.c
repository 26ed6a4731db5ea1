#include "wal/wal_report.h"

#include "base/fmt.h"
#include "base/json.h"
#include "base/text.h"
#include "messages/exit_codes.h"

static const char *type_name(enum wal_type type)
{
    switch (type) {
    case WAL_BOOT: return "boot";
    case WAL_HARD: return "hard";
    case WAL_ENTRY:
    case WAL_ENTRY_LATER: return "entry";
    case WAL_CUT: return "cut";
    case WAL_SNAPSHOT: return "snapshot";
    case WAL_TAKEN: return "taken";
    case WAL_RECOVER: return "recover";
    }
    return "unknown";
}

/* Returns the names of the numbers in a record's payload, in their order; each has 8 bytes. */
static const char *const *field_names(enum wal_type type)
{
    static const char *const boot[] = {"number", NULL};
    static const char *const hard[] = {"term", "vote", "commit", NULL};
    static const char *const entry[] = {"term", "index", NULL};
    static const char *const cut[] = {"from", NULL};
    static const char *const snapshot[] = {"index", "term", NULL};
    static const char *const taken[] = {"index", "term", "compact_to", NULL};
    static const char *const recover[] = {"to", NULL};
    static const char *const none[] = {NULL};
    switch (type) {
    case WAL_BOOT: return boot;
    case WAL_HARD: return hard;
    case WAL_ENTRY:
    case WAL_ENTRY_LATER: return entry;
    case WAL_CUT: return cut;
    case WAL_SNAPSHOT: return snapshot;
    case WAL_TAKEN: return taken;
    case WAL_RECOVER: return recover;
    }
    return none;
}

static bool is_id(const char *name)
{
    return strcmp(name, "vote") == 0;
}

static void flush(struct wal_out *out)
{
    buf_add_str(&out->text, "\n");
    if (out->json) {
        out->show_json(&out->text);
    } else {
        messages_add(out->output, "%s", buf_cstr(&out->text));
    }
    buf_clear(&out->text);
}

static void record_as_json(struct wal_out *out, const char *file, uint64_t offset,
                           const struct wal_record *record, bool sound)
{
    struct json j;
    struct reader in = reader_of(record->payload);
    json_init(&j, &out->text);
    json_object(&j);
    json_key_cstr(&j, "file", file);
    json_key_u64(&j, "offset", offset);
    json_key_cstr(&j, "type", type_name(record->type));
    json_key_bool(&j, "ends", record->ends);
    json_key_u64(&j, "mark", record->mark);
    json_key_bool(&j, "sound", sound);
    for (const char *const *name = field_names(record->type); *name != NULL; name++) {
        json_key_u64(&j, *name, read_u64(&in));
    }
    if (record->type == WAL_ENTRY || record->type == WAL_ENTRY_LATER) {
        json_key_cstr(&j, "kind", read_u8(&in) == RAFT_ENTRY_CONF ? "conf" : "normal");
        json_key_u64(&j, "bytes", in.len);
    }
    json_object_end(&j);
    flush(out);
}

static void record_as_text(struct wal_out *out, uint64_t offset, const struct wal_record *record,
                           bool sound)
{
    struct reader in = reader_of(record->payload);
    buf_printf(&out->text, "  %10llu %c %-8s", (unsigned long long)offset, record->ends ? '.' : ' ',
               type_name(record->type));
    for (const char *const *name = field_names(record->type); *name != NULL; name++) {
        uint64_t value = read_u64(&in);
        buf_printf(&out->text, is_id(*name) ? " %s %llx" : " %s %llu", *name,
                   (unsigned long long)value);
    }
    if (record->type == WAL_ENTRY || record->type == WAL_ENTRY_LATER) {
        const char *kind = read_u8(&in) == RAFT_ENTRY_CONF ? "conf" : "normal";
        buf_printf(&out->text, " %s, %zu bytes", kind, in.len);
    }
    buf_add_str(&out->text, sound ? "" : "  CORRUPT");
    flush(out);
}

static void say_header(struct wal_out *out, const char *file, const struct wal_header *h)
{
    if (!out->json) {
        messages_add(
            out->output,
            "%s: version %u, cluster %llx, member %llx, instance %x, first %llu, boot %llu, "
            "term %llu, vote %llx, commit %llu\n",
            file, h->version, (unsigned long long)h->meta.cluster_id,
            (unsigned long long)h->meta.member_id, h->instance, (unsigned long long)h->first,
            (unsigned long long)h->boot, (unsigned long long)h->hard.term,
            (unsigned long long)h->hard.vote, (unsigned long long)h->hard.commit);
        return;
    }
    struct json j;
    json_init(&j, &out->text);
    json_object(&j);
    json_key_cstr(&j, "file", file);
    json_key_cstr(&j, "type", "segment");
    json_key_u64(&j, "version", h->version);
    json_key_u64(&j, "cluster", h->meta.cluster_id);
    json_key_u64(&j, "member", h->meta.member_id);
    json_key_u64(&j, "instance", h->instance);
    json_key_u64(&j, "sequence", h->sequence);
    json_key_u64(&j, "first", h->first);
    json_object_end(&j);
    flush(out);
}

/* Prints a line about a place in a file: that it is damaged, or that the file ends there. */
static void say(struct wal_out *out, const char *file, const char *type, uint64_t offset,
                const char *text)
{
    if (!out->json) {
        messages_add(out->output, "%s at offset %llu: %s\n", file, (unsigned long long)offset,
                     text);
        return;
    }
    struct json j;
    json_init(&j, &out->text);
    json_object(&j);
    json_key_cstr(&j, "file", file);
    json_key_cstr(&j, "type", type);
    json_key_u64(&j, "offset", offset);
    json_key_cstr(&j, "text", text);
    json_object_end(&j);
    flush(out);
}

/* The command `wal dump` ------------------------------------------------------------------------*/

static int dump_segment(struct wal_out *out, const char *name, struct slice file)
{
    struct wal_header header;
    struct wal_tail tail;
    struct wal_record record;
    const char *what;
    uint64_t where;
    if (wal_read_header(file, &header, &tail, &what, &where) != 0) {
        say(out, name, "damage", where, what);
        return EXIT_UNSAFE;
    }
    say_header(out, name, &header);
    for (;;) {
        uint64_t offset = tail.offset;
        enum wal_step step = wal_read_record(slice_from(file, tail.offset), &tail, &record);
        if (step == WAL_NONE) {
            char text[80];
            fmt(text, sizeof(text), "the last record ends; %llu bytes of the file follow",
                (unsigned long long)(file.len - tail.offset));
            say(out, name, "end", tail.offset, text);
            return EXIT_PASS;
        }
        if (out->json) {
            record_as_json(out, name, offset, &record, step == WAL_SOUND);
        } else {
            record_as_text(out, offset, &record, step == WAL_SOUND);
        }
    }
}

static void say_snapshot(struct wal_out *out, const char *name, const struct snapshot_head *head)
{
    if (!out->json) {
        messages_add(
            out->output,
            "%s: cluster %llx, written by %llx, epoch %llu, index %llu, term %llu, %u voters, "
            "%u learners\n",
            name, (unsigned long long)head->cluster_id, (unsigned long long)head->member_id,
            (unsigned long long)head->epoch, (unsigned long long)head->index,
            (unsigned long long)head->term, head->conf.voter_count, head->conf.learner_count);
        return;
    }
    struct json j;
    json_init(&j, &out->text);
    json_object(&j);
    json_key_cstr(&j, "file", name);
    json_key_cstr(&j, "type", "snapshot file");
    json_key_u64(&j, "cluster", head->cluster_id);
    json_key_u64(&j, "member", head->member_id);
    json_key_u64(&j, "epoch", head->epoch);
    json_key_u64(&j, "index", head->index);
    json_key_u64(&j, "term", head->term);
    json_object_end(&j);
    flush(out);
}

static void say_chunk(struct wal_out *out, const char *name, const struct snap_parser *parser)
{
    uint64_t offset = parser->tail.offset - SNAP_CHUNK_BYTES - parser->length;
    if (!out->json) {
        messages_add(out->output, "  %10llu   chunk    type %u, %u bytes\n",
                     (unsigned long long)offset, parser->type, parser->length);
        return;
    }
    struct json j;
    json_init(&j, &out->text);
    json_object(&j);
    json_key_cstr(&j, "file", name);
    json_key_cstr(&j, "type", "chunk");
    json_key_u64(&j, "offset", offset);
    json_key_u64(&j, "chunk_type", parser->type);
    json_key_u64(&j, "bytes", parser->length);
    json_object_end(&j);
    flush(out);
}

/* Checks a snapshot file; with `show`, also prints its chunks. Sets *head if the file is sound. */
static int read_snapshot(struct wal_out *out, const char *name, struct slice file, bool show,
                         struct snapshot_head *head)
{
    struct snap_parser parser = {0};
    while (file.len > 0) {
        enum snap_step step = snap_parse(&parser, &file);
        if (step == SNAP_BAD) {
            break;
        }
        if (step == SNAP_HEAD && show) {
            say_snapshot(out, name, &parser.head);
        } else if (step == SNAP_CHUNK && show) {
            say_chunk(out, name, &parser);
        }
    }
    if (snap_parse_end(&parser) != 0) {
        say(out, name, "damage", parser.where, parser.what);
        return EXIT_UNSAFE;
    }
    *head = parser.head;
    return EXIT_PASS;
}

/* Prints the content of all files, also those after a damaged file. Returns the worst exit code. */
int wal_report_dump(struct wal_dir *dir, struct wal_out *out)
{
    struct snapshot_head head;
    struct buf bytes;
    int code = EXIT_PASS;
    buf_init(&bytes, dir->mem);
    for (size_t i = 0; i < dir->segment_count && code != EXIT_INVALID; i++) {
        const char *name = dir->segments[i].name;
        int rv = wal_dir_read(dir, dir->wal, name, &bytes);
        rv = rv != 0 ? EXIT_INVALID : dump_segment(out, name, buf_slice(&bytes));
        code = rv > code ? rv : code;
    }
    for (size_t i = 0; i < dir->snap_count && code != EXIT_INVALID; i++) {
        const char *name = dir->snaps[i];
        int rv = wal_dir_read(dir, dir->snap, name, &bytes);
        rv = rv != 0 ? EXIT_INVALID : read_snapshot(out, name, buf_slice(&bytes), true, &head);
        code = rv > code ? rv : code;
    }
    buf_fini(&bytes);
    return code;
}

/* The command `wal verify` ----------------------------------------------------------------------*/

static int check_names(struct wal_dir *dir, struct wal_out *out)
{
    char text[120];
    int code = EXIT_PASS;
    if (dir->segment_count == 0) {
        say(out, dir->wal, "damage", 0, "there is no log");
        return EXIT_UNSAFE;
    }
    for (size_t i = 0; i < dir->segment_count; i++) {
        const struct wal_file *file = &dir->segments[i];
        if (!file->known) {
            say(out, file->name, "damage", 0,
                "not a WAL segment name that this version recognizes");
            code = EXIT_UNSAFE;
        } else if (i > 0 && file->is.sequence != dir->segments[i - 1].is.sequence + 1) {
            fmt(text, sizeof(text), "segment %016llx is missing before this one",
                (unsigned long long)dir->segments[i - 1].is.sequence + 1);
            say(out, file->name, "damage", 0, text);
            code = EXIT_UNSAFE;
        }
    }
    return code;
}

/* Replays the log as a member does at its start. `bytes` must stay allocated as long as `r` is
 * used. */
static int replay(struct wal_dir *dir, struct wal_out *out, struct wal_replay *r, struct buf *bytes)
{
    for (size_t i = 0; i < dir->segment_count; i++) {
        const struct wal_file *file = &dir->segments[i];
        if (wal_dir_read(dir, dir->wal, file->name, &bytes[i]) != 0) {
            return EXIT_INVALID;
        }
        bool last = i + 1 == dir->segment_count;
        if (wal_replay_segment(r, buf_slice(&bytes[i]), &file->is, last) != 0) {
            const struct wal_file *bad = r->in_segment_before ? file - 1 : file;
            say(out, bad->name, "damage", r->where, r->what);
            return EXIT_UNSAFE;
        }
    }
    return EXIT_PASS;
}

/* Checks all snapshots. Sets *newest to the highest index of a sound snapshot that fits the log. */
static int check_snapshots(struct wal_dir *dir, struct wal_out *out, const struct wal_replay *r,
                           index_t *newest)
{
    struct buf bytes;
    int code = EXIT_PASS;
    buf_init(&bytes, dir->mem);
    for (size_t i = 0; i < dir->snap_count && code != EXIT_INVALID; i++) {
        struct snapshot_head head;
        const char *name = dir->snaps[i];
        int rv = wal_dir_read(dir, dir->snap, name, &bytes);
        rv = rv != 0 ? EXIT_INVALID : read_snapshot(out, name, buf_slice(&bytes), false, &head);
        if (rv == EXIT_PASS && head.cluster_id != r->meta.cluster_id) {
            say(out, name, "damage", 16, "it belongs to another cluster than the log");
            rv = EXIT_UNSAFE;
        } else if (rv == EXIT_PASS && head.index >= r->snapshot_index &&
                   wal_replay_fits(r, head.index, head.term)) {
            *newest = head.index;
        }
        code = rv > code ? rv : code;
    }
    buf_fini(&bytes);
    return code;
}

/* The position of a record in the log. */
struct place {
    const char *file; /* name of the segment; NULL: there is no such record */
    uint64_t offset;
};

/* True if the intact record replaces or removes the entry at `index`. */
static bool replaces(const struct wal_record *record, index_t index)
{
    struct reader in = reader_of(record->payload);
    switch (record->type) {
    case WAL_ENTRY:
    case WAL_ENTRY_LATER: (void)read_u64(&in); return read_u64(&in) <= index;
    case WAL_CUT: return read_u64(&in) <= index;
    case WAL_SNAPSHOT: return true;
    default: return false;
    }
}

/* Searches a segment for the record that first_corrupt returns, and sets *first. */
static void search_segment(struct slice file, const char *name, index_t lost, struct place *first)
{
    struct wal_header header;
    struct wal_tail tail;
    struct wal_record record;
    const char *what;
    uint64_t where;
    if (wal_read_header(file, &header, &tail, &what, &where) != 0) {
        return;
    }
    for (;;) {
        uint64_t offset = tail.offset;
        enum wal_step step = wal_read_record(slice_from(file, offset), &tail, &record);
        if (step == WAL_NONE) {
            return;
        }
        bool is_entry = record.type == WAL_ENTRY || record.type == WAL_ENTRY_LATER;
        if (step == WAL_CORRUPT && first->file == NULL && (is_entry || lost == 0)) {
            *first = (struct place){name, offset};
        } else if (step == WAL_SOUND && lost != 0 && replaces(&record, lost)) {
            first->file = NULL;
        }
    }
}

/* Returns the place of the first corrupt record. If `lost` is not 0, entries from this index on are
 * corrupt, and corrupt entries that later records have replaced do not count. */
static struct place first_corrupt(const struct wal_dir *dir, const struct wal_replay *r,
                                  const struct buf *bytes, index_t lost)
{
    struct place first = {NULL, 0};
    for (size_t i = 0; i < dir->segment_count; i++) {
        struct slice file = buf_slice(&bytes[i]);
        if (i + 1 == dir->segment_count) {
            file.len = r->tail.offset; /* without the torn tail */
        }
        search_segment(file, dir->segments[i].name, lost, &first);
    }
    return first;
}

/* Reports corrupt records. Returns EXIT_UNSAFE if there are any. */
static int check_records(const struct wal_dir *dir, struct wal_out *out, const struct wal_replay *r,
                         const struct buf *bytes, index_t newest)
{
    index_t last = wal_replay_last(r);
    bool needed = r->lost_first != 0 && newest < r->lost_last;
    char text[200];
    if (r->corrupt_all == 0) {
        return EXIT_PASS;
    }
    if (!needed) {
        fmt(text, sizeof(text), "%zu record%s corrupt, but not needed any more", r->corrupt_all,
            r->corrupt_all == 1 ? " is" : "s are");
    } else if (r->lost_first == last) {
        fmt(text, sizeof(text),
            "entry %llu is corrupt; at its start the member gets it from the leader, if there are "
            "other voters",
            (unsigned long long)last);
    } else {
        fmt(text, sizeof(text),
            "entries %llu to %llu are corrupt; at its start the member gets them from the "
            "leader, if there are other voters",
            (unsigned long long)r->lost_first, (unsigned long long)last);
    }
    struct place place = first_corrupt(dir, r, bytes, needed ? r->lost_first : 0);
    say(out, place.file, "damage", place.offset, text);
    return EXIT_UNSAFE;
}

static int check(const struct wal_dir *dir, struct wal_out *out, const struct wal_replay *r,
                 const struct buf *bytes, index_t newest)
{
    char text[200];
    if (r->torn > 0) {
        fmt(text, sizeof(text), "a torn tail of %llu bytes, which is truncated at startup",
            (unsigned long long)r->torn);
        say(out, dir->segments[dir->segment_count - 1].name, "torn", r->tail.offset, text);
    }
    int code = check_records(dir, out, r, bytes, newest);
    if (r->snapshot_index > 0 && newest == 0) {
        fmt(text, sizeof(text), "the log begins after entry %llu, and there is no snapshot of it",
            (unsigned long long)r->snapshot_index);
        say(out, dir->segments[0].name, "damage", 0, text);
        code = EXIT_UNSAFE;
    }
    return code;
}

static void say_sound_text(const struct wal_dir *dir, struct wal_out *out,
                           const struct wal_replay *r, index_t newest)
{
    struct buf *text = &out->text;
    index_t first = r->snapshot_index + 1;
    index_t last = wal_replay_last(r);
    buf_printf(text, "sound: %zu segment%s", dir->segment_count, text_plural(dir->segment_count));
    if (first == last) {
        buf_printf(text, ", entry %llu", (unsigned long long)last);
    } else if (first < last) {
        buf_printf(text, ", entries %llu to %llu", (unsigned long long)first,
                   (unsigned long long)last);
    }
    buf_printf(text, ", committed %llu, term %llu, boot %llu", (unsigned long long)r->hard.commit,
               (unsigned long long)r->hard.term, (unsigned long long)r->boot);
    if (dir->snap_count > 0) {
        buf_printf(text, ", %zu snapshot%s", dir->snap_count, text_plural(dir->snap_count));
    }
    if (newest > 0) {
        buf_printf(text, ", %s entry %llu", dir->snap_count == 1 ? "of" : "the newest of",
                   (unsigned long long)newest);
    }
    flush(out);
}

static void say_sound(const struct wal_dir *dir, struct wal_out *out, const struct wal_replay *r,
                      index_t newest)
{
    if (!out->json) {
        say_sound_text(dir, out, r, newest);
        return;
    }
    struct json j;
    json_init(&j, &out->text);
    json_object(&j);
    json_key_cstr(&j, "type", "sound");
    json_key_u64(&j, "segments", dir->segment_count);
    json_key_u64(&j, "first", r->snapshot_index + 1);
    json_key_u64(&j, "last", wal_replay_last(r));
    json_key_u64(&j, "commit", r->hard.commit);
    json_key_u64(&j, "term", r->hard.term);
    json_key_u64(&j, "boot", r->boot);
    json_key_u64(&j, "snapshots", dir->snap_count);
    json_key_u64(&j, "newest", newest);
    json_object_end(&j);
    flush(out);
}

int wal_report_verify(struct wal_dir *dir, struct wal_out *out)
{
    index_t newest = 0;
    struct wal_replay r;
    int code = check_names(dir, out);
    if (code != EXIT_PASS) {
        return code;
    }
    struct buf *bytes = mem_zalloc(dir->mem, dir->segment_count, sizeof(*bytes));
    for (size_t i = 0; i < dir->segment_count; i++) {
        buf_init(&bytes[i], dir->mem);
    }
    wal_replay_init(&r, dir->mem);
    code = replay(dir, out, &r, bytes);
    if (code == EXIT_PASS) {
        code = check_snapshots(dir, out, &r, &newest);
        int rv = code == EXIT_INVALID ? code : check(dir, out, &r, bytes, newest);
        code = rv > code ? rv : code;
    }
    if (code == EXIT_PASS) {
        say_sound(dir, out, &r, newest);
    }
    wal_replay_fini(&r);
    for (size_t i = 0; i < dir->segment_count; i++) {
        buf_fini(&bytes[i]);
    }
    mem_free(dir->mem, bytes);
    return code;
}
