/* Calls that open, create, remove and rename files. The disk has fewer errors than Linux, so each
 * call first looks for the others itself. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "env/env.h"
#include "impl.h"

static int64_t opened(struct call *call, struct disk_req *req)
{
    int flags = (int)call->message->args[1];
    bool is_new = call->object.type == 0;
    call->object = object_on_disk(disk_handle_status(req->opened));
    struct open_file *file = open_file_add(call->fs, call->path, flags, &call->object);
    file->handle = req->opened;
    if (is_new) {
        object_begin(call->fs, &call->object, S_IFREG | (uint32_t)call->message->args[2]);
        object_inherit_group(call->fs, call->path, &call->object);
        note_name_event(call->fs, call->path, &call->object, IN_CREATE);
    }
    note_open_file_event(file, IN_OPEN);
    if (!is_new && (flags & O_TRUNC) != 0) {
        note_open_file_event(file, IN_MODIFY);
    }
    return file->number;
}

/* Opens the file of the call without a request, so that it need not have a name. */
static struct open_file *open_at_once(struct call *call, const char *path, int flags)
{
    struct open_file *file = open_file_add(call->fs, path, flags, &call->object);
    file->handle = disk_handle_new(&call->object.on_disk, call->fs->options.node, path + 1);
    return file;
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

static bool opens_for_writing(int flags)
{
    return (flags & O_ACCMODE) != O_RDONLY || (flags & O_TRUNC) != 0;
}

/* Returns the error with which these flags cannot open an existing file; 0 if they can. */
static int open_error(const struct filesystem *fs, const struct object *object, int flags)
{
    bool writes = opens_for_writing(flags);
    if ((flags & O_CREAT) != 0 && (flags & O_EXCL) != 0) {
        return -EEXIST;
    }
    if ((flags & O_DIRECTORY) != 0 && object->type != S_IFDIR) {
        return -ENOTDIR;
    }
    if ((flags & O_PATH) != 0) {
        return 0;
    }
    if (object->type == S_IFDIR && (writes || (flags & O_CREAT) != 0)) {
        return -EISDIR;
    }
    if (object->type == S_IFLNK || object->type == S_IFSOCK) {
        return object->type == S_IFLNK ? -ELOOP : -ENXIO;
    }
    if (writes && object->type == S_IFREG && !object_can_change(object)) {
        return -EROFS;
    }
    if (!object_allows(fs, object,
                       (writes ? W_OK : 0) | ((flags & O_ACCMODE) != O_WRONLY ? R_OK : 0))) {
        return -EACCES;
    }
    return writes && object_is_running(fs, object) ? -ETXTBSY : 0;
}

static int64_t open_without_handle(struct call *call, int flags)
{
    struct user_files *files = call->fs->options.user_files;
    int fd;
    int err = open_real(call->fs, &call->object, &fd);
    if (err != 0) {
        return err;
    }
    if (call->object.user_file != NULL && call->object.type == S_IFREG) {
        call->object.user_file = user_file_spelled(files, call->object.user_file, call->spelled);
        user_file_use(files, call->object.user_file);
    }
    struct open_file *file = open_file_add(call->fs, call->path, flags, &call->object);
    file->fd = fd;
    note_open_file_event(file, IN_OPEN);
    return file->number;
}

int64_t call_open(struct call *call)
{
    int flags = (int)call->message->args[1];
    struct object object;
    if ((flags & O_TMPFILE) == O_TMPFILE) {
        return call_refuse(call, -EOPNOTSUPP, STUB_REFUSED_FEATURE, "open (with O_TMPFILE)");
    }
    bool is_confined = call->message->args[3] != 0;
    int err = is_confined ? call_find(call, &object) : call_find_or_refer(call, &object);
    if (err == -ENOENT && (flags & O_CREAT) != 0) {
        err = path_prepare_parent(call->fs, call->path);
        return err != 0 ? err : open_on_disk(call, flags);
    }
    err = err != 0 ? err : open_error(call->fs, &object, flags);
    if (err == 0 && object.type == S_IFREG && opens_for_writing(flags)) {
        err = copy_up(call->fs, call->path, COPY_WHOLE, &object);
    }
    if (err != 0) {
        return err;
    }
    installed_apply_edit(call->fs, call->path, &object);
    call->object = object;
    if (object.type == S_IFIFO && (flags & O_PATH) == 0) {
        return 0;
    }
    if (object.source == SOURCE_DISK && object.type == S_IFREG) {
        return object.on_disk.links > 0 ? open_on_disk(call, flags)
                                        : open_at_once(call, call->path, flags)->number;
    }
    return open_without_handle(call, flags);
}

int64_t call_cut(struct call *call)
{
    int err = call_find(call, &call->object);
    err = err != 0 ? err : open_error(call->fs, &call->object, O_WRONLY);
    err = err == 0 && call->object.type != S_IFREG ? -EINVAL : err;
    err = err != 0 ? err : copy_up(call->fs, call->path, COPY_WHOLE, &call->object);
    if (err != 0) {
        return err;
    }
    struct open_file *dir = call->file;
    call->file = open_at_once(call, call->path, O_WRONLY);
    open_file_release(dir);
    mem_free(call->fs->mem, call->path);
    call->path = NULL;
    return call_truncate(call);
}

/* Returns 0 if the path can become a new name. */
static int check_free(struct filesystem *fs, const char *path)
{
    struct object object;
    return path_find(fs, path, &object) == 0 ? -EEXIST : path_prepare_parent(fs, path);
}

static int64_t made_dir(struct call *call, struct disk_req *req)
{
    struct disk_status status;
    (void)req;
    if (disk_status(call->fs->disk, call->path, &status)) {
        struct object parent;
        uint32_t inherited = path_find_parent(call->fs, call->path, &parent) == 0
                                 ? object_permissions(&parent) & S_ISGID
                                 : 0;
        call->object = object_on_disk(status);
        object_begin(call->fs, &call->object,
                     S_IFDIR | inherited | (uint32_t)call->message->args[1]);
        object_inherit_group(call->fs, call->path, &call->object);
        note_name_event(call->fs, call->path, &call->object, IN_CREATE);
    }
    return 0;
}

int64_t call_make_dir(struct call *call)
{
    int err = check_free(call->fs, call->path);
    return err != 0 ? err : call_submit(call, file_call_request(call, DISK_MAKE_DIR), made_dir);
}

/* On the disk, a symbolic link is a file that holds its target. */
int64_t call_make_node(struct call *call)
{
    struct slice rest = slice_of(call->message->payload, (size_t)call->message->len);
    int err = check_free(call->fs, call->path);
    if (err == 0) {
        (void)slice_cut(&rest, '\0');
        call->object = object_on_disk(disk_create(call->fs->disk, slice_cut(&rest, '\0')));
        disk_link(&call->object.on_disk, call->path);
        object_begin(call->fs, &call->object, (uint32_t)call->message->args[1]);
        object_inherit_group(call->fs, call->path, &call->object);
        note_name_event(call->fs, call->path, &call->object, IN_CREATE);
    }
    return err;
}

int64_t call_make_memory(struct call *call)
{
    call->object = object_on_disk(disk_create(call->fs->disk, slice_str("")));
    object_begin(call->fs, &call->object, S_IFREG | ACCESSPERMS);
    call->object.on_disk.attributes->is_in_memory = true;
    return open_at_once(call, STUB_MEMFD, O_RDWR)->number;
}

static bool crosses_mounts(const struct call *call)
{
    return stub_device_of(call->path) != stub_device_of(call->path_to);
}

int64_t call_link(struct call *call)
{
    struct object object;
    int err = call_find(call, &object);
    err = err != 0 ? err : check_free(call->fs, call->path_to);
    if (err != 0 || !object_can_change(&object) || crosses_mounts(call)) {
        return err != 0 ? err : -EXDEV;
    }
    err = object.type == S_IFDIR ? -EPERM : copy_up(call->fs, call->path, COPY_WHOLE, &object);
    if (err != 0 || object.on_disk.links == 0) {
        return err != 0 ? err : -ENOENT;
    }
    disk_link(&object.on_disk, call->path_to);
    note_file_event(call->fs, NULL, &object, IN_ATTRIB);
    note_name_event(call->fs, call->path_to, &object, IN_CREATE);
    return 0;
}

/* Finds a file that is to lose its name. */
static int find_removable(struct call *call, struct object *object)
{
    struct filesystem *fs = call->fs;
    const char *path = call->path;
    int err = path_find(fs, path, object);
    if (err == 0 && call->wants_directory && object->type != S_IFDIR) {
        return -ENOTDIR;
    }
    return err != 0                     ? err
           : !object_can_change(object) ? -EROFS
           : path[1] == '\0'            ? -EBUSY
                                        : path_prepare_parent(fs, path);
}

/* Prepares a file for losing its last name. The disk sees only its own entries of a directory. */
static int prepare_removal(struct filesystem *fs, const char *path, struct object *object)
{
    struct buf names = {.mem = fs->mem};
    if (object->type == S_IFDIR) {
        (void)lower_list(fs, path, &names);
    }
    bool is_empty = names.len == 0;
    buf_fini(&names);
    return is_empty ? copy_up(fs, path, COPY_NAME, object) : -ENOTEMPTY;
}

static int64_t removed(struct call *call, struct disk_req *req)
{
    (void)req;
    note_unlinked(call->fs, &call->object);
    note_name_event(call->fs, call->path, &call->object, IN_DELETE);
    return 0;
}

int64_t call_remove(struct call *call)
{
    bool is_directory = call->message->args[1] != 0;
    int err = find_removable(call, &call->object);
    if (err == 0 && is_directory != (call->object.type == S_IFDIR)) {
        err = is_directory ? -ENOTDIR : -EISDIR;
    }
    err = err != 0 ? err : prepare_removal(call->fs, call->path, &call->object);
    return err != 0 ? err : call_submit(call, file_call_request(call, DISK_REMOVE), removed);
}

static int64_t renamed(struct call *call, struct disk_req *req)
{
    struct filesystem *fs = call->fs;
    struct object moved;
    bool exchanges = (req->flags & DISK_EXCHANGE) != 0;
    paths_move(fs, call->path, call->path_to, exchanges);
    fs->renames++;
    if (path_find(fs, call->path_to, &moved) == 0) {
        note_name_event(fs, call->path, &moved, IN_MOVED_FROM);
        note_name_event(fs, call->path_to, &moved, IN_MOVED_TO);
        note_file_event(fs, NULL, &moved, IN_MOVE_SELF);
    }
    if (exchanges) {
        fs->renames++;
        note_name_event(fs, call->path_to, &call->object, IN_MOVED_FROM);
        note_name_event(fs, call->path, &call->object, IN_MOVED_TO);
    } else if (call->object.type != 0) {
        note_unlinked(fs, &call->object);
    }
    return 0;
}

/* Carries out RENAME_EXCHANGE. */
static int64_t exchange(struct call *call, struct object *from)
{
    int err = path_find(call->fs, call->path_to, &call->object);
    if (err != 0 || object_key(from) == object_key(&call->object)) {
        return err;
    }
    if (path_is_within(call->path_to, call->path) || path_is_within(call->path, call->path_to)) {
        return -EINVAL;
    }
    err = copy_up(call->fs, call->path, COPY_WHOLE, from);
    err = err != 0 ? err : copy_up(call->fs, call->path_to, COPY_WHOLE, &call->object);
    if (err != 0) {
        return err;
    }
    struct disk_req *req = file_call_request(call, DISK_RENAME);
    req->flags = DISK_EXCHANGE;
    return call_submit(call, req, renamed);
}

int64_t call_rename(struct call *call)
{
    int64_t flags = call->message->args[2];
    struct object from;
    struct object to;
    if (flags != 0 && flags != RENAME_NOREPLACE && flags != RENAME_EXCHANGE) {
        return -EINVAL;
    }
    int err = crosses_mounts(call) ? -EXDEV : find_removable(call, &from);
    err = err != 0 ? err : path_prepare_parent(call->fs, call->path_to);
    if (err != 0) {
        return err;
    }
    if (flags == RENAME_EXCHANGE) {
        return exchange(call, &from);
    }
    if (path_find(call->fs, call->path_to, &to) == 0) {
        if (flags != 0) {
            return -EEXIST;
        }
        if (object_key(&from) == object_key(&to)) {
            return 0;
        }
        call->object = to;
        if ((from.type == S_IFDIR) != (to.type == S_IFDIR)) {
            return to.type == S_IFDIR ? -EISDIR : -ENOTDIR;
        }
    }
    if (path_is_within(call->path_to, call->path)) {
        return -EINVAL;
    }
    err = call->object.type != 0 ? prepare_removal(call->fs, call->path_to, &call->object) : 0;
    err = err != 0 ? err : copy_up(call->fs, call->path, COPY_WHOLE, &from);
    return err != 0 ? err : call_submit(call, file_call_request(call, DISK_RENAME), renamed);
}

int64_t call_change_dir(struct call *call)
{
    struct object object;
    int err = path_find(call->fs, call->path, &object);
    if (err != 0 || object.type != S_IFDIR) {
        return err != 0 ? err : -ENOTDIR;
    }
    if (!object_allows(call->fs, &object, X_OK)) {
        return -EACCES;
    }
    return open_file_add(call->fs, call->path, O_RDONLY, &object)->number;
}

int64_t call_working_dir(struct call *call)
{
    const char *path = call->file != NULL ? call->file->path : call->fs->first_dir;
    if (call->file != NULL && call->file->object.source == SOURCE_DISK &&
        object_of_file(call->file).on_disk.inode == NULL) {
        return -ENOENT;
    }
    if (strlen(path) >= STUB_PATH_MAX) {
        return -ENAMETOOLONG;
    }
    buf_add(&call->payload, path, strlen(path) + 1);
    return (int64_t)call->payload.len;
}
