/* Calls that describe files and directories, without anything that depends on the real machine. */
#include <dirent.h>
#include <linux/magic.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"

#define OWNER       1000
#define TMPFS_BYTES (UINT64_C(4) << 30) /* half of the simulated memory, as on Linux */
/* stat looks for stores to a mapped file up to this size. Larger ones get their time later. */
#define COLLECTED_BYTES_MAX (UINT64_C(4) << 20)

/* The disk and the files that the simulator supplies both count their inodes from 1. */
static uint64_t inode_shown(const struct object *object)
{
    bool is_supplied = (object->can_be_copied || object->is_copy) && object->inode <= UINT32_MAX;
    return is_supplied ? object->inode | UINT64_C(1) << 48 : object->inode;
}

static struct timespec time_of(int64_t ns)
{
    int64_t rest = (ns % SEC_NS + SEC_NS) % SEC_NS;
    return (struct timespec){(ns - rest) / SEC_NS, rest};
}

static const char *path_of(const struct call *call)
{
    return call->path != NULL ? call->path : call->file->path;
}

static enum stub_device device_of(const struct call *call, const struct object *object)
{
    if (!object_can_change(object)) {
        return STUB_DEVICE_HOST;
    }
    return is_application(call->fs) ? stub_device_of(path_of(call)) : STUB_DEVICE_DISK;
}

static int64_t describe(struct call *call, struct disk_req *req)
{
    struct object object;
    struct stat status;
    bool keeps_link = call->message->args[STUB_KEEPS_LINK] != 0;
    int err = keeps_link ? call_find(call, &object) : call_find_or_refer(call, &object);
    (void)req;
    if (err != 0) {
        return err;
    }
    if (object.on_disk.inode != NULL && object.size <= COLLECTED_BYTES_MAX) {
        disk_collect(&object.on_disk, 0, object.size);
    }
    memset(&status, 0, sizeof(status));
    status.st_dev = device_of(call, &object);
    status.st_ino = inode_shown(&object);
    status.st_nlink = 1;
    status.st_mode = object.type | object_permissions(&object);
    status.st_uid = status.st_gid = object_can_change(&object) ? OWNER : 0;
    if (has_root_user(call->fs)) {
        const struct ownership own = object_ownership(call->fs, &object);
        status.st_mode = object.type | own.permissions;
        status.st_uid = own.user;
        status.st_gid = own.group;
    }
    status.st_size = object.type == S_IFDIR ? BLOCK_BYTES : (off_t)object.size;
    status.st_blksize = BLOCK_BYTES;
    status.st_blocks = (status.st_size + DISK_SECTOR - 1) / DISK_SECTOR;
    status.st_atime = status.st_mtime = status.st_ctime = object_seconds(call->fs, &object);
    if (object.modified_ns != 0) {
        status.st_atim = status.st_mtim = status.st_ctim = time_of(object.modified_ns);
    }
    if (object.source == SOURCE_DISK) {
        const struct disk_attributes *own = object.on_disk.attributes;
        if (is_merged(call->fs, &object)) {
            status.st_nlink = 1; /* tells find that the subdirectories are not counted */
        } else if (object.type == S_IFDIR) {
            status.st_nlink = own != NULL ? 2 + disk_count_subdirectories(&object.on_disk) : 0;
        } else {
            status.st_nlink = object.on_disk.links;
            status.st_blocks = (blkcnt_t)(object.on_disk.allocated / DISK_SECTOR);
        }
        if (own != NULL && own->mode != 0) {
            status.st_atim = time_of(own->access_ns);
            status.st_mtim = time_of(own->modify_ns);
            status.st_ctim = time_of(own->change_ns);
        }
    }
    buf_add(&call->payload, &status, sizeof(status));
    return 0;
}

int64_t call_stat(struct call *call)
{
    struct object object;
    if (call->message->len > 1 && call_find(call, &object) == 0 && object.source == SOURCE_DISK) {
        return call_submit(call, file_call_request(call, DISK_STAT), describe);
    }
    return describe(call, NULL);
}

/* `req` is NULL for a read-only directory, which has no free space. */
static int64_t describe_space(struct call *call, struct disk_req *req)
{
    struct statfs space;
    memset(&space, 0, sizeof(space));
    const struct disk_options *disk = disk_options(call->fs->disk);
    space.f_type = disk->file_system == FILE_SYSTEM_XFS ? XFS_SUPER_MAGIC : EXT4_SUPER_MAGIC;
    if (req != NULL && req->copies) {
        space.f_type = BTRFS_SUPER_MAGIC;
    }
    space.f_bsize = space.f_frsize = BLOCK_BYTES;
    space.f_blocks = (req != NULL ? req->capacity : disk->capacity) / BLOCK_BYTES;
    space.f_bfree = space.f_bavail = req != NULL ? req->size / BLOCK_BYTES : 0;
    space.f_namelen = NAME_MAX;
    buf_add(&call->payload, &space, sizeof(space));
    return 0;
}

/* Describes a file system that has no disk. Its files are not counted against its size. */
static int64_t describe_memory(struct call *call, long type, uint64_t bytes)
{
    struct statfs space;
    memset(&space, 0, sizeof(space));
    space.f_type = type;
    space.f_bsize = space.f_frsize = BLOCK_BYTES;
    space.f_blocks = space.f_bfree = space.f_bavail = bytes / BLOCK_BYTES;
    space.f_namelen = NAME_MAX;
    buf_add(&call->payload, &space, sizeof(space));
    return 0;
}

int64_t call_space(struct call *call)
{
    struct object object;
    int err = call_find(call, &object);
    if (err != 0) {
        return err;
    }
    if (device_of(call, &object) > STUB_DEVICE_HOST || path_is_within(path_of(call), "/dev")) {
        return describe_memory(call, TMPFS_MAGIC, TMPFS_BYTES);
    }
    if (path_is_within(path_of(call), "/sys")) {
        return describe_memory(call, SYSFS_MAGIC, 0);
    }
    if (!object_can_change(&object)) {
        return describe_space(call, NULL);
    }
    call->path[1] = '\0'; /* the root, which exists even if an open file has lost its name */
    return call_submit(call, file_call_request(call, DISK_SPACE), describe_space);
}

int64_t call_access(struct call *call)
{
    uint32_t wanted = (uint32_t)call->message->args[1];
    int err = (wanted & ~(R_OK | W_OK | X_OK)) != 0 ? -EINVAL
              : call->message->args[3] != 0         ? call_find_or_refer(call, &call->object)
                                                    : call_find(call, &call->object);
    call->fs->has_watches |= call->message->args[2] != 0;
    if (err == 0 && (wanted & W_OK) != 0 && path_is_read_only(call->fs, call->path)) {
        call->is_denied = true;
        return -EROFS;
    }
    if (err != 0 || object_allows(call->fs, &call->object, wanted)) {
        return err;
    }
    return (wanted & W_OK) != 0 && !object_can_change(&call->object) ? -EROFS : -EACCES;
}

int64_t call_read_link(struct call *call)
{
    struct object object;
    int err = call_find(call, &object);
    if (err != 0 || object.type != S_IFLNK) {
        return err != 0 ? err : -EINVAL;
    }
    link_read(&object, &call->payload);
    return (int64_t)call->payload.len;
}

/* Listings. The position of a directory is an offset into its records. */

static void add_record(struct open_file *dir, const char *name)
{
    char path[DEEP_PATH_MAX];
    struct object object;
    fmt(path, sizeof(path), "%s/%s", dir->path[1] != '\0' ? dir->path : "", name);
    for (size_t up = strcmp(name, "..") == 0 ? 2 : strcmp(name, ".") == 0; up > 0; up--) {
        char *slash = strrchr(path, '/');
        slash[slash == path] = '\0';
    }
    if (path_find(dir->fs, path, &object) == 0) {
        size_t len = (offsetof(struct dirent64, d_name) + strlen(name) + 8) & ~(size_t)7;
        struct dirent64 record;
        memset(&record, 0, sizeof(record));
        record.d_ino = inode_shown(&object);
        record.d_off = (off64_t)(dir->listing.len + len);
        record.d_reclen = (unsigned short)len;
        record.d_type = (unsigned char)IFTODT(object.type);
        fmt(record.d_name, sizeof(record.d_name), "%s", name);
        buf_add(&dir->listing, &record, len);
    }
}

static int64_t give_records(struct call *call)
{
    struct open_file *dir = call->file;
    uint64_t room = (uint64_t)call->message->args[1];
    room = room < STUB_PAYLOAD_MAX ? room : STUB_PAYLOAD_MAX;
    for (size_t at = 0; at < dir->listing.len;) {
        unsigned short len;
        memcpy(&len, dir->listing.ptr + at + offsetof(struct dirent64, d_reclen), sizeof(len));
        if (at >= (uint64_t)dir->position) {
            if (call->payload.len + len > room) {
                return call->payload.len > 0 ? (int64_t)call->payload.len : -EINVAL;
            }
            buf_add(&call->payload, dir->listing.ptr + at, len);
            dir->position = (int64_t)(at + len);
        }
        at += len;
    }
    return (int64_t)call->payload.len;
}

/* The parents of the working folder list it and each other only under their real names. */
static bool is_folder_name(const struct open_file *dir, const char *name)
{
    char path[DEEP_PATH_MAX];
    fmt(path, sizeof(path), "%s/%s", dir->path, name);
    return dir->object.is_copy && !has_root(dir->fs) && path_is_within(USER_FOLDER, path);
}

/* `req` is NULL for a directory that is not on the disk. */
static int64_t listed(struct call *call, struct disk_req *req)
{
    struct open_file *dir = call->file;
    buf_clear(&dir->listing);
    add_record(dir, ".");
    add_record(dir, "..");
    struct buf names = {.mem = dir->fs->mem};
    struct user_file *real = lower_list(dir->fs, dir->path, &names);
    for (struct slice rest = buf_slice(&names); rest.len > 0;) {
        add_record(dir, (const char *)slice_cut(&rest, '\0').ptr);
    }
    buf_fini(&names);
    if (real != NULL) {
        real->listing = hash64(dir->listing.ptr, dir->listing.len, 0);
        user_file_use(dir->fs->options.user_files, real);
    }
    for (size_t i = 0; req != NULL && i < req->count; i++) {
        if (!is_folder_name(dir, req->names[i])) {
            add_record(dir, req->names[i]);
        }
    }
    return give_records(call);
}

int64_t call_list(struct call *call)
{
    const struct open_file *dir = call->file;
    if (dir->object.type != S_IFDIR) {
        return -ENOTDIR;
    }
    if (dir->position > 0) {
        return give_records(call);
    }
    if (dir->object.source != SOURCE_DISK) {
        return listed(call, NULL);
    }
    struct disk_req *req = file_call_request(call, DISK_LIST);
    req->flags = DISK_HASHED;
    return call_submit(call, req, listed);
}
