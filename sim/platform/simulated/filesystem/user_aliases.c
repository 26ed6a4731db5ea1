/* Files of the real machine that have several paths: hard links, and the entries of the working
 * folder's parents. The first change copies such a file to the disk, and its other paths then have
 * to lead to that copy.
 *
 * A new file in a parent is listed only under the path by which it was created. A hard link misses
 * a write through another name if that name is renamed or removed before the link is next used. */
#include "base/each.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/text.h"
#include "impl.h"

#define LEVELS 3 /* of USER_PARENTS in USER_FOLDER */

/* Returns the length of the path of a parent; 0 for the root. */
static int parent_len(const char *path, size_t level)
{
    size_t len = strlen(path);
    while (level > 0 && len > 0) {
        level -= path[--len] == '/';
    }
    return (int)len;
}

static void add_parent_path(struct user_files *files, size_t level, const char *path)
{
    const char *seen = text_copy(files->mem, path);
    *ARRAY_PUSH(files->mem, files->parent_paths) = (struct parent_path){seen, level};
}

void aliases_start(struct user_files *files)
{
    const char *folder = files->folder;
    char path[DEEP_PATH_MAX];
    for (size_t level = 1; level <= LEVELS && parent_len(folder, level) > 0; level++) {
        const int len = parent_len(folder, level);
        for (size_t from = level; from <= LEVELS; from++) {
            const int skipped = parent_len(folder, from);
            fmt(path, sizeof(path), "%.*s%.*s", parent_len(USER_FOLDER, from), USER_FOLDER,
                len - skipped, folder + skipped);
            add_parent_path(files, level, path);
        }
        fmt(path, sizeof(path), "%.*s", len, folder);
        if (!is_hidden_top(path)) { /* the machine has its own */
            add_parent_path(files, level, path);
        }
    }
}

/* Returns 0 if the path leads to no parent. */
static size_t level_of(const struct user_files *files, struct slice path)
{
    ARRAY_EACH (parent, files->parent_paths) {
        if (slice_eq_str(path, parent->seen)) {
            return parent->level;
        }
    }
    return 0;
}

/* True also for a name that was removed. */
static bool is_changed(const struct filesystem *fs, const char *path)
{
    struct disk_status status;
    const char *rest = disk_find_nearest(fs->disk, path, &status);
    return rest == NULL || *rest == '\0';
}

void aliases_redirect(const struct filesystem *fs, struct buf *path)
{
    const struct user_files *files = fs->options.user_files;
    const char *own = buf_cstr(path);
    const size_t len = (size_t)parent_len(own, 1);
    const size_t level = files != NULL ? level_of(files, slice_of(own, len)) : 0;
    char other[DEEP_PATH_MAX];
    if (level == 0 || level_of(files, slice_str(own)) != 0 || is_changed(fs, own)) {
        return;
    }
    ARRAY_EACH (parent, files->parent_paths) {
        fmt(other, sizeof(other), "%s%s", parent->seen, own + len);
        if (parent->level == level && !path_is_within(USER_FOLDER, other) &&
            is_changed(fs, other)) {
            buf_clear(path);
            buf_add_str(path, other);
            return;
        }
    }
}

void aliases_note_hard_link(struct user_files *files, struct user_file *file,
                            const struct stat *status)
{
    if (!S_ISREG(status->st_mode) || status->st_nlink < 2 || !is_users_own(file)) {
        return;
    }
    const uint64_t key = hash64(&status->st_ino, sizeof(status->st_ino), status->st_dev);
    struct user_file *first = map_get(&files->linked, key);
    if (first == NULL) {
        map_put(&files->linked, key, file);
        file->next_name = file;
    } else {
        file->next_name = first->next_name;
        first->next_name = file;
    }
}

void aliases_link_copy(struct filesystem *fs, const char *path, const struct user_file *file)
{
    for (const struct user_file *other = file->next_name; other != NULL && other != file;
         other = other->next_name) {
        struct object original;
        struct disk_status copy;
        if (disk_status(fs->disk, other->seen, &copy) && copy.origin == NULL &&
            user_path_find(fs, other->seen, &original) == 0 &&
            copy.attributes->original_inode == original.inode && copy_parents(fs, path) == 0) {
            disk_take_over_link(&copy, path);
            return;
        }
    }
}
