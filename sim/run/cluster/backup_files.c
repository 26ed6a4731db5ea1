/* Finds the files of a machine that may be backups, by their first bytes. */
#include "cluster/backup_files.h"

#include "base/macros.h"
#include "base/text.h"
#include "bolt/read.h"
#include "scripted.h"

#define HEAD_BYTES 512
/* A smaller file cannot hold a database, even if it is compressed. */
#define PACKED_BYTES_MIN 256

static const struct {
    size_t offset;
    const char *magic;
    const char *unpacker;
} archives[] = {{0, "\x1f\x8b", "gzip -dc"},   {0, "BZh", "bzip2 -dc"},
                {0, "\3757zXZ", "xz -dc"},     {0, "\x28\xb5\x2f\xfd", "zstd -dc"},
                {0, "PK\x03\x04", "unzip -q"}, {257, "ustar", "tar -xf"}};

struct search {
    struct journal *journal;
    const struct machine *machine;
    struct member *member;
    const char *directory;
    struct left_files found;
};

/* True for the files that a member works with. */
static bool is_in_use(const struct member *m, const char *path)
{
    return m != NULL && m->view->ever_started && slice_starts_with(slice_str(path + 1), m->data) &&
           slice_starts_with(slice_str(path + 1 + strlen(m->data)), "/member/");
}

/* True for binary data, and for text that is only Base64. */
static bool is_encoded(struct slice head)
{
    bool is_base64 = true;
    for (size_t i = 0; i < head.len; i++) {
        const uint8_t c = head.ptr[i];
        if (c < '\t') {
            return true;
        }
        is_base64 &= strchr(" \"_.:", c) == NULL;
    }
    return is_base64;
}

static size_t restored_among(const struct search *s, const char *path)
{
    if (s->member == NULL || !text_ends_with(path, DATABASE_SUFFIX)) {
        return 0;
    }
    const int len = (int)(strlen(path) - strlen("snap/db"));
    const struct raft_process_start start = {
        .host = member_raft_host(),
        .data = s->member,
        .wal_dir = text_printf(s->journal->mem, "%.*swal", len - 1, path + 1)};
    return wal_summarize(&start, false, &(struct wal_summary){0}).restored_among;
}

/* Sets the kind of the file, and returns false if it cannot be a backup. */
static bool classify(const struct search *s, struct left_file *file)
{
    uint8_t bytes[HEAD_BYTES];
    const struct slice head =
        slice_of(bytes, machine_disk_read(s->machine, file->path + 1, 0, bytes, sizeof(bytes)));
    if (bolt_is_database(head) && file->bytes < BACKUP_BYTES_MAX) {
        file->content = content_of_file(s->journal, s->machine, file->path + 1);
        file->kind = file->content != NULL ? LEFT_DATABASE : LEFT_DAMAGED;
        file->lacks_keys = file->content == NULL && backup_lacks_keys(s->machine, file->path + 1);
        file->restored_among = restored_among(s, file->path);
        return true;
    }
    for (size_t i = 0; i < COUNT(archives); i++) {
        if (slice_starts_with(slice_from(head, MIN(archives[i].offset, head.len)),
                              archives[i].magic)) {
            file->kind = LEFT_ARCHIVE;
            file->unpacker = archives[i].unpacker;
            return true;
        }
    }
    const bool is_known =
        slice_starts_with(head, "\177ELF") || text_ends_with(file->path, ".pyc") ||
        text_ends_with(file->path, ".wal") || strstr(file->path, "/member/") != NULL;
    file->kind = LEFT_OPAQUE;
    return file->bytes >= PACKED_BYTES_MIN && !is_known && is_encoded(head);
}

static int visit(void *data, const char *name, uint64_t offset, struct slice bytes)
{
    struct search *s = data;
    if (bytes.len > 0 || offset == 0) {
        return 0;
    }
    struct left_file file = {.member = s->member != NULL ? s->member->index : SIZE_MAX,
                             .path = text_printf(s->journal->mem, "%s/%s", s->directory, name),
                             .bytes = offset};
    if (!is_in_use(s->member, file.path) && classify(s, &file)) {
        *PUSH(s->journal, s->found) = file;
    }
    return 0;
}

struct left_files backup_files_find(struct journal *journal, struct machine *machine,
                                    struct member *m, const char *directory)
{
    struct search search = {
        .journal = journal, .machine = machine, .member = m, .directory = directory};
    (void)machine_read_files(machine, directory, visit, &search);
    return search.found;
}
