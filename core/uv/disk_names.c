/* Disk requests on names: directories, renames, kinds and sizes of files, free space, and locks. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h> /* declares rename() */
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/sort.h"
#include "base/text.h"
#include "disk.h"

#define LINKS_MAX 40 /* maximum number of symbolic links to follow in a row, as in Linux */

static void simple(struct env *env, struct env_disk_req *req, int (*run)(struct file_op *op),
                   const char *path)
{
    file_op_start(file_op_new(env, req, run, path, NULL));
}

static int run_rename(struct file_op *op)
{
    return rename(op->path, op->other) < 0 ? -errno : 0;
}

void file_rename(struct env *env, struct env_disk_req *req, const char *from, const char *to)
{
    file_op_start(file_op_new(env, req, run_rename, from, to));
}

static int run_remove(struct file_op *op)
{
    if (unlink(op->path) == 0) {
        return 0;
    }
    if (errno == EISDIR || errno == EPERM) {
        return rmdir(op->path) < 0 ? -errno : 0;
    }
    return -errno;
}

void file_remove(struct env *env, struct env_disk_req *req, const char *path)
{
    simple(env, req, run_remove, path);
}

static int make_one(const char *path)
{
    struct stat st;
    if (mkdir(path, 0700) == 0) {
        return 0;
    }
    int err = errno;
    if (err == EEXIST && stat(path, &st) == 0 && S_ISDIR(st.st_mode)) {
        return 0;
    }
    return -err;
}

static int run_make_dir(struct file_op *op)
{
    for (char *at = op->path + 1; op->path[0] != '\0' && *at != '\0'; at++) {
        if (*at != '/') {
            continue;
        }
        *at = '\0';
        int rc = make_one(op->path);
        *at = '/';
        if (rc < 0) {
            return rc;
        }
    }
    return make_one(op->path);
}

void file_make_dir(struct env *env, struct env_disk_req *req, const char *path)
{
    simple(env, req, run_make_dir, path);
}

/* Syncs a directory. Some file systems (squashfs, autofs, many in user space) report that they do
 * not support this. That counts as success, because there is nothing to wait for. */
static int run_sync_dir(struct file_op *op)
{
    int fd = file_open_fd(op->path, O_RDONLY | O_DIRECTORY);
    if (fd < 0) {
        return fd;
    }
    int rc = fsync(fd) < 0 ? -errno : 0;
    close(fd);
    return rc == -EINVAL || rc == -EOPNOTSUPP || rc == -ENOSYS ? 0 : rc;
}

void file_sync_dir(struct env *env, struct env_disk_req *req, const char *path)
{
    simple(env, req, run_sync_dir, path);
}

/* Lists a directory: a thread collects the names, then the loop sorts them and copies them into the
 * node's memory. */

static int add_name(struct file_op *op, const char *name)
{
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        return 0;
    }
    if ((op->count & (op->count - 1)) == 0) {
        size_t cap = op->count == 0 ? 1 : op->count * 2;
        char **grown = realloc(op->names, cap * sizeof(char *));
        if (grown == NULL) {
            return -ENOMEM;
        }
        op->names = grown;
    }
    char *copy = strdup(name);
    if (copy == NULL) {
        return -ENOMEM;
    }
    op->names[op->count++] = copy;
    return 0;
}

static int run_list(struct file_op *op)
{
    int fd = file_open_fd(op->path, O_RDONLY | O_DIRECTORY);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    int rc = 0;
    if (fd < 0) {
        return fd;
    }
    if (dir == NULL) {
        rc = -errno;
        close(fd);
        return rc;
    }
    while (rc == 0) {
        errno = 0;
        const struct dirent *entry = readdir(dir);
        if (entry == NULL) {
            rc = -errno;
            break;
        }
        rc = add_name(op, entry->d_name);
    }
    closedir(dir);
    return rc;
}

static int by_bytes(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void give_names(struct file_op *op)
{
    struct env_disk_req *req = op->req;
    struct mem *mem = op->node->env.mem;
    req->names = NULL;
    req->count = 0;
    if (op->count == 0) {
        return;
    }
    req->names = mem_alloc(mem, op->count * sizeof(char *));
    req->count = op->count;
    for (size_t i = 0; i < op->count; i++) {
        req->names[i] = text_copy(mem, op->names[i]);
    }
}

static void finish_list(struct file_op *op)
{
    if (op->status < 0) {
        op->req->names = NULL;
        op->req->count = 0;
        return;
    }
    if (op->count > 0) {
        sort_stable(op->names, op->count, sizeof(char *), by_bytes, NULL, op->node->own);
    }
    give_names(op);
}

void file_list(struct env *env, struct env_disk_req *req, const char *path)
{
    struct file_op *op = file_op_new(env, req, run_list, path, NULL);
    op->finish = finish_list;
    file_op_start(op);
}

/* Replaces `path` by the target of the symbolic link at it, and repeats that while the target is a
 * link too. Returns false if `path` is no link. */
static bool follow(char *path, size_t size)
{
    char target[PATH_MAX];
    bool followed = false;
    for (int i = 0; i < LINKS_MAX; i++) {
        ssize_t len = readlink(path, target, sizeof(target));
        const char *slash = strrchr(path, '/');
        size_t dir = slash == NULL || target[0] == '/' ? 0 : (size_t)(slash - path) + 1;
        if (len <= 0 || dir + (size_t)len >= size) {
            break;
        }
        memcpy(path + dir, target, (size_t)len);
        path[dir + (size_t)len] = '\0';
        followed = true;
    }
    return followed;
}

static int run_look(struct file_op *op)
{
    char path[PATH_MAX];
    struct stat st;
    if (strlen(op->path) >= sizeof(path)) {
        return -ENAMETOOLONG;
    }
    memcpy(path, op->path, strlen(op->path) + 1);
    if (follow(path, sizeof(path))) {
        int rc = add_name(op, path);
        if (rc < 0) {
            return rc;
        }
    }
    if (stat(op->path, &st) < 0) {
        return -errno;
    }
    op->kind = S_ISREG(st.st_mode)    ? ENV_KIND_FILE
               : S_ISDIR(st.st_mode)  ? ENV_KIND_DIRECTORY
               : S_ISFIFO(st.st_mode) ? ENV_KIND_PIPE
                                      : ENV_KIND_OTHER;
    return 0;
}

static void finish_look(struct file_op *op)
{
    op->req->kind = op->kind;
    give_names(op);
}

void file_look(struct env *env, struct env_disk_req *req, const char *path)
{
    struct file_op *op = file_op_new(env, req, run_look, path, NULL);
    op->finish = finish_look;
    file_op_start(op);
}

static int run_stat(struct file_op *op)
{
    struct stat st;
    if (stat(op->path, &st) < 0) {
        return -errno;
    }
    op->is_directory = S_ISDIR(st.st_mode);
    op->size = op->is_directory ? 0 : (uint64_t)st.st_size;
    return 0;
}

/* True unless the file system is known to overwrite allocated blocks in place. btrfs and ZFS copy
 * them, and below a network or overlay file system there may be either kind. */
static bool copies_on_write(const struct statfs *fs)
{
    switch ((unsigned long)fs->f_type) {
    case EXT4_SUPER_MAGIC: /* ext2 and ext3 have the same magic number */
    case XFS_SUPER_MAGIC:
    case TMPFS_MAGIC:
    case RAMFS_MAGIC: return false;
    default: return true;
    }
}

/* File systems without a limit (ramfs, tmpfs with size=0) report 0 blocks. */
static int run_space(struct file_op *op)
{
    struct statfs fs;
    if (statfs(op->path, &fs) < 0) {
        return -errno;
    }
    op->size = fs.f_blocks == 0 ? UINT64_MAX : (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize;
    op->copies = copies_on_write(&fs);
    return 0;
}

static void finish_size(struct file_op *op)
{
    op->req->size = op->size;
    op->req->is_directory = op->is_directory;
    op->req->copies = op->copies;
}

void file_stat(struct env *env, struct env_disk_req *req, const char *path)
{
    struct file_op *op = file_op_new(env, req, run_stat, path, NULL);
    op->finish = finish_size;
    file_op_start(op);
}

void file_space(struct env *env, struct env_disk_req *req, const char *path)
{
    struct file_op *op = file_op_new(env, req, run_space, path, NULL);
    op->finish = finish_size;
    file_op_start(op);
}

/* Takes a lock with flock. Such a lock belongs to the open file, not to the process, so two nodes
 * in one process exclude each other like two processes. It is released when the descriptor is
 * closed. */
static int run_lock(struct file_op *op)
{
    int fd = file_open_fd(op->path, O_RDWR | O_CREAT);
    if (fd < 0) {
        return fd;
    }
    if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
        int err = errno;
        close(fd);
        return -err;
    }
    op->file->fd = fd; /* stays open until the node ends, because closing releases the lock */
    return 0;
}

void file_lock(struct env *env, struct env_disk_req *req, const char *path)
{
    struct file_op *op = file_op_new(env, req, run_lock, path, NULL);
    op->file = open_file_new(op->node);
    file_op_start(op);
}
