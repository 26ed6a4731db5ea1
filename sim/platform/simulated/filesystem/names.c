/* Calls that open, create, remove and rename files. The disk has fewer errors than Linux, so each
 * call first looks for the others itself. */
#include <fcntl.h>
#include <stdio.h>

#include "env/env.h"
#include "impl.h"

static int64_t opened(struct call *call, struct disk_req *req)
{
    const struct object object = {.source = SOURCE_DISK, .type = S_IFREG};
    struct open_file *file =
        open_file_add(call->fs, call->path, (int)call->message->args[1], &object);
    file->handle = req->opened;
    call->inode = disk_handle_status(file->handle).number;
    return file->number;
}

static int64_t open_on_disk(struct call *call, int flags)
{
    struct disk_req *req = file_call_request(call, DISK_OPEN);
    req->flags = ENV_OPEN_READ | ((flags & O_ACCMODE) != O_RDONLY ? ENV_OPEN_WRITE : 0) |
                 ((flags & O_CREAT) != 0 ? ENV_OPEN_CREATE : 0) |
                 ((flags & O_EXCL) != 0 ? ENV_OPEN_EXCLUSIVE : 0) |
                 ((flags & O_TRUNC) != 0 ? ENV_OPEN_TRUNCATE : 0);
    return call_submit(call, req, opened);
}

/* Returns the error with which these flags cannot open an existing file; 0 if they can. */
static int open_error(const struct object *object, int flags)
{
    bool writes = (flags & O_ACCMODE) != O_RDONLY || (flags & O_TRUNC) != 0;
    if ((flags & O_CREAT) != 0 && (flags & O_EXCL) != 0) {
        return -EEXIST;
    }
    if (object->type == S_IFDIR) {
        return writes || (flags & O_CREAT) != 0 ? -EISDIR : 0;
    }
    if ((flags & O_DIRECTORY) != 0) {
        return -ENOTDIR;
    }
    return writes && object->source != SOURCE_DISK && object->type == S_IFREG ? -EROFS : 0;
}

int64_t call_open(struct call *call)
{
    int flags = (int)call->message->args[1];
    struct object object;
    if ((flags & O_TMPFILE) == O_TMPFILE) {
        return -EOPNOTSUPP;
    }
    int err = path_find(call->fs, call->path, &object);
    if (err == -ENOENT && (flags & O_CREAT) != 0) {
        err = path_check_parent(call->fs, call->path);
        return err != 0 ? err : open_on_disk(call, flags);
    }
    err = err != 0 ? err : open_error(&object, flags);
    if (err != 0) {
        return err;
    }
    if (object.source == SOURCE_DISK && object.type == S_IFREG) {
        return open_on_disk(call, flags);
    }
    int fd = object.source == SOURCE_REAL ? open(object.text, O_RDONLY | O_CLOEXEC) : -1;
    if (object.source == SOURCE_REAL && fd < 0) {
        return errno == EACCES ? -EACCES : filesystem_refused(call->fs, "open a file");
    }
    struct open_file *file = open_file_add(call->fs, call->path, flags, &object);
    file->fd = fd;
    if (object.user_file != NULL) {
        user_file_use(call->fs->options.user_files, object.user_file);
    }
    return file->number;
}

int64_t call_make_dir(struct call *call)
{
    struct object object;
    int err = path_find(call->fs, call->path, &object) == 0
                  ? -EEXIST
                  : path_check_parent(call->fs, call->path);
    return err != 0 ? err : call_submit(call, file_call_request(call, DISK_MAKE_DIR), NULL);
}

/* Finds a file that is to lose its name. */
static int find_removable(struct filesystem *fs, const char *path, struct object *object)
{
    int err = path_find(fs, path, object);
    return err != 0 ? err : object->source != SOURCE_DISK ? -EROFS : path[1] == '\0' ? -EBUSY : 0;
}

int64_t call_remove(struct call *call)
{
    bool is_directory = call->message->args[1] != 0;
    struct object object;
    int err = find_removable(call->fs, call->path, &object);
    if (err == 0 && is_directory != (object.type == S_IFDIR)) {
        err = is_directory ? -ENOTDIR : -EISDIR;
    }
    return err != 0 ? err : call_submit(call, file_call_request(call, DISK_REMOVE), NULL);
}

static int64_t renamed(struct call *call, struct disk_req *req)
{
    (void)req;
    paths_move(call->fs, call->path, call->path_to);
    return 0;
}

int64_t call_rename(struct call *call)
{
    int64_t flags = call->message->args[2];
    struct object from;
    struct object to;
    int err =
        (flags & ~RENAME_NOREPLACE) != 0 ? -EINVAL : find_removable(call->fs, call->path, &from);
    err = err != 0 ? err : path_check_parent(call->fs, call->path_to);
    if (err != 0) {
        return err;
    }
    if (path_find(call->fs, call->path_to, &to) == 0) {
        if (flags != 0) {
            return -EEXIST;
        }
        if (from.type != to.type) {
            return to.type == S_IFDIR ? -EISDIR : -ENOTDIR;
        }
    }
    if (path_is_within(call->path_to, call->path)) {
        return strcmp(call->path, call->path_to) == 0 ? 0 : -EINVAL;
    }
    return call_submit(call, file_call_request(call, DISK_RENAME), renamed);
}

int64_t call_change_dir(struct call *call)
{
    struct object object;
    int err = path_find(call->fs, call->path, &object);
    if (err != 0 || object.type != S_IFDIR) {
        return err != 0 ? err : -ENOTDIR;
    }
    return open_file_add(call->fs, call->path, O_RDONLY, &object)->number;
}

int64_t call_working_dir(struct call *call)
{
    const char *path = call->file != NULL ? call->file->path : call->fs->first_dir;
    buf_add(&call->payload, path, strlen(path) + 1);
    return (int64_t)call->payload.len;
}
