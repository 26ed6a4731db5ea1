/* Copies a file from below the disk onto it before an application changes it, as overlayfs does.
 *
 * A copy is durable at once and takes space. It keeps the inode number, mode and times of its
 * original. A directory is copied without its entries, which still show through it. */
#include <fcntl.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "impl.h"

#define PIECE_BYTES (1 << 20)

void open_file_follow_copy(struct open_file *file)
{
    struct filesystem *fs = file->fs;
    struct disk_status status;
    if (!file->object.can_be_copied || !disk_status(fs->disk, file->path, &status) ||
        status.attributes->original_inode != file->object.inode ||
        (status.origin != NULL && !status.is_directory)) {
        return;
    }
    if (file->fd >= 0) {
        (void)close(file->fd);
        file->fd = -1;
    }
    file->object = object_on_disk(status);
    file->object.on_disk = (struct disk_status){0};
    if (file->object.type == S_IFREG) {
        file->handle = disk_handle_new(&status, fs->options.node, file->path + 1);
    }
}

static int append_pieces(struct open_file *from, const struct disk_status *copy)
{
    struct filesystem *fs = from->fs;
    size_t room = from->object.size < PIECE_BYTES ? (size_t)from->object.size : PIECE_BYTES;
    uint8_t *piece = mem_alloc(fs->mem, room + 1);
    for (uint64_t at = 0; at < from->object.size && filesystem_trouble(fs) == NULL;) {
        int64_t count = input_read(from, (int64_t)at, piece, room);
        if (count <= 0) {
            break;
        }
        disk_append_original(copy, slice_of(piece, (size_t)count));
        filesystem_limit_memory(fs);
        at += (uint64_t)count;
    }
    mem_free(fs->mem, piece);
    return filesystem_trouble(fs) != NULL ? -EIO : 0;
}

static int copy_content(struct filesystem *fs, const struct object *original,
                        struct disk_status *copy)
{
    struct open_file from = {.fs = fs, .object = *original, .fd = -1};
    if (original->type == S_IFREG &&
        (original->size > FILE_BYTES_MAX || !disk_has_room(copy, original->size))) {
        disk_count_refusal(fs->disk);
        return -ENOSPC;
    }
    int err = open_real(fs, original, &from.fd);
    err = err != 0 ? err : append_pieces(&from, copy);
    if (from.fd >= 0) {
        (void)close(from.fd);
    }
    if (err == 0) {
        disk_end_copy(copy);
    }
    if (err == 0 && original->user_file != NULL && original->type == S_IFREG) {
        user_file_use(fs->options.user_files, original->user_file);
    }
    return err;
}

/* The directory that holds the path is on the disk. */
static int copy_one(struct filesystem *fs, const char *path, enum copy_depth depth,
                    struct object *object)
{
    char origin[DEEP_PATH_MAX];
    struct disk_status status;
    if (object->source == SOURCE_DISK || !object->can_be_copied) {
        return object->source == SOURCE_DISK ? 0 : -EROFS;
    }
    int err = path_locate(fs, path, &status, origin);
    if (err == 0 && disk_take_over(fs->disk, path, object->type == S_IFDIR, origin, &status)) {
        struct disk_attributes *own = status.attributes;
        own->mode = object->type | object_ownership(fs, object).permissions;
        own->access_ns = own->modify_ns = own->change_ns = object_seconds(fs, object) * SEC_NS;
        own->user = object_ownership(fs, object).user;
        own->group = object_ownership(fs, object).group;
        own->original_inode = object->inode;
    }
    if (err == 0 && (object->type == S_IFLNK || (object->type == S_IFREG && depth == COPY_WHOLE))) {
        err = copy_content(fs, object, &status);
    }
    if (err != 0) {
        return err;
    }
    *object = object_on_disk(status);
    for (size_t i = 0; i < fs->files.count; i++) {
        if (fs->files.items[i] != NULL) {
            open_file_follow_copy(fs->files.items[i]);
        }
    }
    return 0;
}

int copy_parents(struct filesystem *fs, const char *path)
{
    char above[DEEP_PATH_MAX];
    int err = 0;
    fmt(above, sizeof(above), "%s", path);
    for (char *slash = above; err == 0 && (slash = strchr(slash + 1, '/')) != NULL;) {
        struct object dir;
        *slash = '\0';
        if (strcmp(above, "/dev") != 0) { /* which is on the disk only to hold /dev/shm */
            err = path_find(fs, above, &dir);
            err = err == 0 && dir.type != S_IFDIR ? -ENOTDIR : err;
            err = err != 0 ? err : copy_one(fs, above, COPY_NAME, &dir);
        }
        *slash = '/';
    }
    return err;
}

int copy_up(struct filesystem *fs, const char *path, enum copy_depth depth, struct object *object)
{
    struct object named;
    if (object->source == SOURCE_DISK || !object->can_be_copied) {
        return object->source == SOURCE_DISK ? 0 : -EROFS;
    }
    if (path_find(fs, path, &named) != 0 || object_key(&named) != object_key(object)) {
        return -ENOENT; /* an open file has lost its name */
    }
    *object = named;
    int err = copy_parents(fs, path);
    return err != 0 ? err : copy_one(fs, path, depth, object);
}
