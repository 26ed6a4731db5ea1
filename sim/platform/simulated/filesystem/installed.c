/* The files that a run has installed on the machine (fault/installed_files.h). They are the top
 * layer of the tree below the disk. */
#include <limits.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"

#define READ_BYTES_MAX (1 << 20)

static size_t count_of(const struct filesystem *fs)
{
    return fs->options.installed != NULL && is_application(fs) ? fs->options.installed->list.count
                                                               : 0;
}

static const struct installed_file *file_at(const struct filesystem *fs, size_t index)
{
    return &fs->options.installed->list.items[index];
}

static struct object directory_at(const char *path)
{
    return (struct object){.source = SOURCE_TEXT,
                           .type = S_IFDIR,
                           .inode = hash64(path, strlen(path), 0) >> 16,
                           .text = "",
                           .can_be_copied = true};
}

static int describe(const struct installed_file *file, struct object *object)
{
    struct stat status;
    *object = directory_at(file->path);
    object->installed = (struct ownership){file->owner, file->owner, file->permissions};
    object->is_installed_program = file->kind == INSTALLED_AGENT || file->kind == INSTALLED_BINARY;
    object->type = file->kind == INSTALLED_DIRECTORY ? S_IFDIR : S_IFREG;
    if (file->kind == INSTALLED_AGENT) {
        object->text = (const char *)agent_image;
        object->size = (uint64_t)(agent_image_end - agent_image);
    } else if (file->kind == INSTALLED_BINARY) {
        if (stat(file->text, &status) != 0) {
            return -ENOENT;
        }
        object->source = SOURCE_REAL;
        object->follows = file->follows;
        object->text = file->text;
        object->size = (uint64_t)status.st_size;
    } else if (file->kind != INSTALLED_DIRECTORY) {
        object->type = file->kind == INSTALLED_LINK ? S_IFLNK : S_IFREG;
        object->text = file->text;
        object->size = file->size != 0 ? file->size : strlen(file->text);
    }
    return 0;
}

/* An interpreter looks up thousands of paths when it starts. The list only grows. */
static void update_index(struct filesystem *fs)
{
    struct installed_index *index = &fs->installed_index;
    index->files.mem = index->parents.mem = fs->mem;
    while (index->count < count_of(fs)) {
        const char *path = file_at(fs, index->count)->path;
        void *number = (void *)(uintptr_t)++index->count;
        if (has_root(fs) && file_at(fs, index->count - 1)->yields_to_image) {
            continue;
        }
        (void)map_put(&index->files, hash64(path, strlen(path), 0), number);
        for (const char *end = path; (end = strchr(end + 1, '/')) != NULL;) {
            (void)map_put(&index->parents, hash64(path, (size_t)(end - path), 0), number);
        }
    }
}

/* Returns the file that a map of the index has for the first bytes of the path; NULL: none. */
static const struct installed_file *look_up(const struct filesystem *fs, const struct map *map,
                                            const char *path, size_t len)
{
    const size_t number = (uintptr_t)map_get(map, hash64(path, len, 0));
    const struct installed_file *file = number != 0 ? file_at(fs, number - 1) : NULL;
    return file != NULL && strncmp(file->path, path, len) == 0 ? file : NULL;
}

int installed_file_find(struct filesystem *fs, const char *origin, struct object *object)
{
    const struct map *files = &fs->installed_index.files;
    if (count_of(fs) == 0) {
        return NOT_INSTALLED;
    }
    update_index(fs);
    const struct installed_file *file = look_up(fs, files, origin, strlen(origin));
    if (file != NULL) {
        return describe(file, object);
    }
    for (const char *end = origin; (end = strchr(end + 1, '/')) != NULL;) {
        const size_t len = (size_t)(end - origin);
        file = look_up(fs, files, origin, len);
        if (file != NULL) {
            return file->kind == INSTALLED_DIRECTORY ? -ENOENT : -ENOTDIR;
        }
        if (look_up(fs, &fs->installed_index.parents, origin, len) == NULL) {
            break;
        }
    }
    return NOT_INSTALLED;
}

int installed_find_parent(struct filesystem *fs, const char *origin, struct object *object)
{
    update_index(fs);
    if (look_up(fs, &fs->installed_index.parents, origin, strlen(origin)) == NULL) {
        return -ENOENT;
    }
    *object = directory_at(origin);
    return 0;
}

void installed_files_list(struct open_file *dir,
                          void (*each)(struct open_file *dir, const char *name))
{
    const char *above = dir->path[1] != '\0' ? dir->path : "";
    for (size_t i = 0; i < count_of(dir->fs); i++) {
        const char *path = file_at(dir->fs, i)->path;
        char name[NAME_MAX + 1];
        if (path_is_within(path, above) && strcmp(path, above) != 0) {
            path += strlen(above) + 1;
            fmt(name, sizeof(name), "%.*s", (int)strcspn(path, "/"), path);
            each(dir, name);
        }
    }
}

void installed_apply_edit(const struct filesystem *fs, const char *path, struct object *object)
{
    const struct installed_files *files = fs->options.installed;
    if (files != NULL && !is_application(fs) && files->edited_path != NULL &&
        strcmp(path, files->edited_path) == 0) {
        (void)describe(&(struct installed_file){.path = path,
                                                .kind = INSTALLED_TEXT,
                                                .text = files->edited_text},
                       object);
        object->can_be_copied = false;
    }
}

void installed_copy_to_disk(struct filesystem *fs)
{
    for (size_t i = 0; i < count_of(fs); i++) {
        const struct installed_file *file = file_at(fs, i);
        struct object object;
        if (file->is_on_disk && path_find(fs, file->path, &object) == 0) {
            (void)copy_up(fs, file->path, COPY_WHOLE, &object);
        }
    }
}

int filesystem_find_now(struct filesystem *fs, const char *name, bool keeps_link,
                        struct buf *resolved)
{
    struct object object;
    char *path;
    int err = path_resolve(fs, NULL, slice_str(name), keeps_link, 0, &path, NULL);
    err = err != 0 ? err : path_find(fs, path, &object);
    if (resolved != NULL) {
        buf_add_str(resolved, path);
    }
    mem_free(fs->mem, path);
    return err != 0 ? err : (int)(object.type | object_permissions(&object));
}

int filesystem_read_now(struct filesystem *fs, const char *name, struct buf *out)
{
    struct object object;
    char *path;
    const bool is_member = !is_application(fs);
    fs->user = is_member && has_root_user(fs) ? fs->options.installed->member_user : 0;
    fs->sandbox = is_member && has_root_user(fs) ? fs->options.installed->member_sandbox : 0;
    int err = path_resolve(fs, NULL, slice_str(name), false, 0, &path, NULL);
    err = err != 0 ? err : path_find(fs, path, &object);
    err = err == 0 && is_member && !object_allows(fs, &object, R_OK) ? -EACCES : err;
    fs->user = fs->sandbox = 0;
    mem_free(fs->mem, path);
    if (err != 0 || object.type == S_IFCHR) {
        return err;
    }
    if (object.type != S_IFREG || object.size > READ_BYTES_MAX) {
        return object.type != S_IFREG ? -EISDIR : -EFBIG;
    }
    uint8_t *into = buf_reserve(out, (size_t)object.size + 1);
    if (object.source == SOURCE_DISK) {
        out->len += disk_read_start(&object.on_disk, into, (size_t)object.size);
        return 0;
    }
    struct open_file file = {.fs = fs, .object = object};
    err = open_real(fs, &object, &file.fd);
    const int64_t got = err != 0 ? err : input_read(&file, 0, into, (size_t)object.size);
    if (file.fd >= 0) {
        (void)close(file.fd);
    }
    out->len += got > 0 ? (size_t)got : 0;
    return got < 0 ? (int)got : 0;
}
