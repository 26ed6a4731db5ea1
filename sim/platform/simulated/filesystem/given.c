/* The directory of the files that the run gives to the machine. It is read-only, like a mounted
 * secret. An update looks as if a tool had written NAME.new and renamed it to NAME, which is what
 * happens on real processes. */
#include <limits.h>
#include <sys/inotify.h>

#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"

void given_start(struct filesystem *fs)
{
    if (fs->options.given == NULL) {
        fs->options.given = fs->given;
    }
    memmove(fs->given, fs->options.given, sizeof(fs->given));
}

bool is_given_path(const char *path)
{
    return path_is_within(path, GIVEN_DIRECTORY);
}

static size_t file_count(const struct filesystem *fs)
{
    size_t count = 0;
    while (count < GIVEN_FILES_MAX && fs->options.given[count].name != NULL) {
        count++;
    }
    return count;
}

static struct object object_of(const struct given_file *file)
{
    return (struct object){.source = SOURCE_TEXT,
                           .type = S_IFREG,
                           .inode = hash64(file->bytes.ptr, file->bytes.len, file->updates) >> 1,
                           .size = file->bytes.len,
                           .text = (const char *)file->bytes.ptr,
                           .modified_ns = file->modified_ns};
}

static struct object directory_of(const struct filesystem *fs)
{
    struct object dir = {.source = SOURCE_TEXT,
                         .type = S_IFDIR,
                         .inode = hash64(GIVEN_DIRECTORY, strlen(GIVEN_DIRECTORY), 0) >> 1,
                         .text = ""};
    for (size_t i = 0; i < file_count(fs); i++) {
        const int64_t modified_ns = fs->options.given[i].modified_ns;
        dir.modified_ns = modified_ns > dir.modified_ns ? modified_ns : dir.modified_ns;
    }
    return dir;
}

int given_find(const struct filesystem *fs, const char *path, struct object *object)
{
    const char *name = path + strlen(GIVEN_DIRECTORY);
    if (*name == '\0' && file_count(fs) > 0) {
        *object = directory_of(fs);
        return 0;
    }
    for (size_t i = 0; i < file_count(fs); i++) {
        const struct given_file *file = &fs->options.given[i];
        if (path_is_within(name + 1, file->name)) {
            *object = object_of(file);
            return strcmp(name + 1, file->name) == 0 ? 0 : -ENOTDIR;
        }
    }
    return -ENOENT;
}

void given_list(struct open_file *dir, void (*each)(struct open_file *dir, const char *name))
{
    if (strcmp(dir->path, "/etc") == 0) {
        each(dir, strrchr(GIVEN_DIRECTORY, '/') + 1); /* is left out where it does not exist */
    }
    for (size_t i = 0; i < file_count(dir->fs) && is_given_path(dir->path); i++) {
        each(dir, dir->fs->options.given[i].name);
    }
}

/* Events ----------------------------------------------------------------------------------------*/

/* Linux deletes a replaced file, and ends its watches, when its last descriptor is closed. */
static void note_if_deleted(struct filesystem *fs, const struct object *replaced)
{
    for (size_t i = 0; i < fs->files.count; i++) {
        const struct open_file *file = fs->files.items[i];
        if (file != NULL && file->references > 0 &&
            object_key(&file->object) == object_key(replaced)) {
            return;
        }
    }
    note_notice(fs, replaced, IN_DELETE_SELF, "");
}

void given_note_event(struct filesystem *fs, const char *path, const struct object *object,
                      uint32_t event)
{
    const struct object dir = directory_of(fs);
    struct object present;
    const bool is_replaced = given_find(fs, path, &present) != 0 || present.inode != object->inode;
    if (object->type != S_IFDIR) {
        note_notice(fs, &dir, event | (is_replaced ? IN_EXCL_UNLINK : 0), strrchr(path, '/') + 1);
    }
    note_notice(fs, object, event, "");
    if (is_replaced) {
        note_if_deleted(fs, object);
    }
}

static void note_update(struct filesystem *fs, const struct given_file *old)
{
    static const uint32_t draft_events[] = {IN_CREATE, IN_OPEN, IN_MODIFY, IN_CLOSE_WRITE,
                                            IN_MOVED_FROM};
    const struct object dir = directory_of(fs);
    const struct object replaced = object_of(old);
    char draft[NAME_MAX + 1];
    fmt(draft, sizeof(draft), "%s.new", old->name);
    fs->renames++;
    for (size_t i = 0; i < sizeof(draft_events) / sizeof(draft_events[0]); i++) {
        note_notice(fs, &dir, draft_events[i], draft);
    }
    note_notice(fs, &dir, IN_MOVED_TO, old->name);
    note_notice(fs, &replaced, IN_ATTRIB, "");
    note_if_deleted(fs, &replaced);
}

void filesystem_note_updates(struct filesystem *fs)
{
    for (size_t i = 0; i < file_count(fs); i++) {
        if (fs->given[i].name != NULL && fs->given[i].updates != fs->options.given[i].updates) {
            note_update(fs, &fs->given[i]);
        }
        fs->given[i] = fs->options.given[i];
    }
}
