#define _DEFAULT_SOURCE
#include "disk/volumes.h"

#include <string.h>
#include <sys/stat.h>

#include "base/each.h"
#include "base/fmt.h"
#include "base/slice.h"
#include "impl.h"

enum place {
    PLACE_OUTSIDE,
    PLACE_ABOVE, /* a volume lies below it */
    PLACE_VOLUME
};

static enum place place_of(struct slice path, const char *const *directories, size_t count)
{
    enum place place = PLACE_OUTSIDE;
    for (size_t i = 0; i < count; i++) {
        if (slice_eq_str(path, directories[i])) {
            return PLACE_VOLUME;
        }
        if (strncmp(directories[i], (const char *)path.ptr, path.len) == 0 &&
            directories[i][path.len] == '/') {
            place = PLACE_ABOVE;
        }
    }
    return place;
}

/* The loop runs backwards because it removes entries. */
// NOLINTNEXTLINE(misc-no-recursion): at most as deep as the path of a volume
static void prune(struct inode *dir, struct buf *path, const char *const *directories, size_t count)
{
    const size_t len = path->len;
    for (size_t i = dir->entry_count; i > 0; i--) {
        struct entry *entry = dir->entries[i - 1];
        buf_printf(path, "/%s", entry->name);
        const enum place place = place_of(buf_slice(path), directories, count);
        if (place == PLACE_OUTSIDE || entry->now == NULL || !entry->now->is_directory) {
            names_drop(dir, entry);
        } else if (place == PLACE_ABOVE) {
            prune(entry->now, path, directories, count);
        }
        path->len = len;
    }
}

/* A volume hides what the tree below has at its path; the directories above it do not. */
static void add_volume(struct disk *disk, const char *directory, struct buf *path)
{
    struct disk_status status;
    buf_clear(path);
    for (struct slice rest = slice_str(directory + 1); rest.len > 0;) {
        buf_add_u8(path, '/');
        buf_add_slice(path, slice_cut(&rest, '/'));
        const char *name = buf_cstr(path);
        (void)disk_take_over(disk, name, true, rest.len > 0 ? name : NULL, &status);
    }
}

void disk_keep_only(struct disk *disk, const char *const *directories, size_t count)
{
    struct buf path = {.mem = disk->mem};
    journal_commit(disk, disk->serial); /* a pending change would bring its name back */
    binds_clear(disk);
    prune(disk->root, &path, directories, count);
    for (size_t i = 0; i < count; i++) {
        add_volume(disk, directories[i], &path);
    }
    buf_fini(&path);
}

/* The volumes of a chart ------------------------------------------------------------------------*/

/* A new directory is like its parent, as the kubelet makes it for a subPath. The last name gets
 * `file` instead, unless that is NULL. */
static struct inode *descend(struct inode *at, const char *path, const struct volume_file *file)
{
    char name[NAME_BYTES_MAX + 1];
    for (struct slice rest = slice_str(path); rest.len > 0;) {
        const struct slice part = slice_cut(&rest, '/');
        if (part.len == 0 || slice_eq_str(part, ".")) {
            continue;
        }
        if (at == NULL || !at->is_directory || part.len > NAME_BYTES_MAX ||
            slice_eq_str(part, "..")) {
            return NULL;
        }
        fmt(name, sizeof(name), "%.*s", (int)part.len, (const char *)part.ptr);
        const struct entry *entry = names_entry(at, name, true);
        const bool is_file = file != NULL && rest.len == 0;
        if (entry->now == NULL || is_file) {
            struct inode *made = is_file && !S_ISDIR(file->mode)
                                     ? disk_create(at->disk, file->bytes).inode
                                     : inode_new(at->disk, true);
            made->attributes = at->attributes;
            made->attributes.mode = is_file ? file->mode : at->attributes.mode;
            made->attributes.user = 0;
            names_add_durable(at, name, made);
        }
        at = entry->now;
    }
    return at;
}

struct inode *volume_find(struct disk *disk, const char *volume, const char *path)
{
    return descend(descend(descend(disk->root, VOLUMES_DIRECTORY, NULL), volume, NULL), path, NULL);
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the tree
static void give_to_group(struct inode *inode, uint32_t group, uint32_t permissions)
{
    if (inode == NULL || inode->attributes.mode == 0) {
        return;
    }
    inode->attributes.group = group;
    inode->attributes.mode |= permissions | (inode->is_directory ? S_ISGID | 0110 : 0);
    for (size_t i = 0; i < inode->entry_count; i++) {
        give_to_group(inode->entries[i]->now, group, permissions);
    }
}

void disk_provide_volume(struct disk *disk, const struct volume *volume)
{
    struct inode *all = descend(disk->root, VOLUMES_DIRECTORY, NULL);
    const bool is_new = names_entry(all, volume->name, false) == NULL;
    struct inode *root = descend(all, volume->name, NULL);
    if (root == NULL) {
        return;
    }
    if (is_new) {
        root->attributes = (struct disk_attributes){.mode = S_IFDIR | volume->permissions,
                                                    .is_in_memory = volume->is_in_memory};
    }
    if (volume->has_given_files) {
        names_clear(root);
    }
    /* Other volumes get their files only when they are new. */
    for (size_t i = 0; i < volume->files.count && (is_new || volume->has_given_files); i++) {
        (void)descend(root, volume->files.items[i].path, &volume->files.items[i]);
    }
    if (volume->group != VOLUME_NO_GROUP && (is_new || !volume->keeps_groups)) {
        give_to_group(root, volume->group, volume->has_given_files ? 0440 : 0660);
    }
}

void disk_drop_volume(struct disk *disk, const char *name)
{
    struct inode *all = descend(disk->root, VOLUMES_DIRECTORY, NULL);
    names_drop(all, names_entry(all, name, true));
}
