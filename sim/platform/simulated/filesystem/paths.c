/* Makes paths absolute, and finds what they refer to. ".." is resolved in the text, also
 * after a link. */
#include <limits.h>

#include "impl.h"

static int add_component(struct buf *path, struct slice name)
{
    if (slice_eq_str(name, "..")) {
        while (path->len > 0 && path->ptr[--path->len] != '/') {
        }
    } else if (name.len > 0 && !slice_eq_str(name, ".")) {
        buf_add_str(path, "/");
        buf_add_slice(path, name);
    }
    return name.len > NAME_MAX || path->len >= STUB_PATH_MAX ? -ENAMETOOLONG : 0;
}

int path_resolve(struct filesystem *fs, const struct open_file *dir, struct slice name, char **path)
{
    struct buf whole = {.mem = fs->mem};
    int err = 0;
    if (!slice_starts_with(name, "/")) {
        const char *start = dir != NULL ? dir->path : fs->first_dir;
        err = dir != NULL && dir->object.type != S_IFDIR && name.len > 0 ? -ENOTDIR : 0;
        buf_add_str(&whole, start[1] != '\0' ? start : "");
    }
    while (err == 0 && name.len > 0) {
        err = add_component(&whole, slice_cut(&name, '/'));
    }
    if (whole.len == 0) {
        buf_add_str(&whole, "/");
    }
    *path = mem_strdup(fs->mem, (const char *)whole.ptr, whole.len);
    buf_fini(&whole);
    return err;
}

bool path_is_within(const char *path, const char *dir)
{
    size_t len = strlen(dir);
    return strncmp(path, dir, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

/* Returns 0 if the directory of the path exists on the disk. */
static int find_parent(const struct filesystem *fs, const char *path)
{
    char parent[STUB_PATH_MAX];
    struct disk_status status;
    size_t len = strnlen(path, sizeof(parent) - 1);
    memcpy(parent, path, len);
    parent[len] = '\0';
    for (int err = 0;; err = -ENOENT) {
        *strrchr(parent, '/') = '\0';
        if (disk_status(fs->disk, parent, &status)) {
            return status.is_directory ? err : -ENOTDIR;
        }
    }
}

int path_find(struct filesystem *fs, const char *path, struct object *object)
{
    struct disk_status status;
    if (is_user_path(fs, path)) {
        return user_path_find(fs, path, object);
    }
    if (is_input(path)) {
        return input_find(fs, path, object);
    }
    if (!disk_status(fs->disk, path, &status)) {
        return find_parent(fs, path) == -ENOTDIR ? -ENOTDIR : -ENOENT;
    }
    *object = (struct object){.source = SOURCE_DISK,
                              .type = status.is_directory ? S_IFDIR : S_IFREG,
                              .inode = status.number,
                              .size = status.size};
    return 0;
}

int path_check_parent(struct filesystem *fs, const char *path)
{
    return is_user_path(fs, path) || is_input(path) ? -EROFS : find_parent(fs, path);
}

/* Returns false if the path is not within `from`. */
static bool move(struct mem *mem, char **path, const char *from, const char *to)
{
    if (!path_is_within(*path, from)) {
        return false;
    }
    struct buf moved = {.mem = mem};
    buf_printf(&moved, "%s%s", to, *path + strlen(from));
    mem_free(mem, *path);
    *path = mem_strdup(mem, (const char *)moved.ptr, moved.len);
    buf_fini(&moved);
    return true;
}

void paths_move(struct filesystem *fs, const char *from, const char *to)
{
    for (size_t i = 0; i < fs->files.count; i++) {
        struct open_file *file = fs->files.items[i];
        if (file != NULL && move(fs->mem, &file->path, from, to) && file->handle != NULL) {
            disk_handle_rename(file->handle, file->path + 1);
        }
    }
}
