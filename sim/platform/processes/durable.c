#include "durable.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "workdir.h"

static void drop(struct durable *durable, size_t i)
{
    (void)close(durable->files.items[i].fd);
    buf_fini(&durable->files.items[i].data);
    durable->files.items[i] = durable->files.items[--durable->files.count];
}

void durable_clear(struct durable *durable)
{
    while (durable->files.count > 0) {
        drop(durable, 0);
    }
}

static void drop_removed(struct durable *durable)
{
    for (size_t i = durable->files.count; i-- > 0;) {
        struct stat info;
        if (fstat(durable->files.items[i].fd, &info) == 0 && info.st_nlink == 0) {
            drop(durable, i);
        }
    }
}

/* Returns the copy of a file, which is empty at first; NULL with errno: it cannot be opened. */
static struct durable_file *copy_of(struct durable *durable, const char *path, ino_t inode)
{
    for (size_t i = 0; i < durable->files.count; i++) {
        if (durable->files.items[i].inode == inode) {
            return &durable->files.items[i];
        }
    }
    drop_removed(durable);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0) {
        return NULL;
    }
    /* Preallocated blocks that were read ahead would count as data from then on. */
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    struct durable_file *file = ARRAY_PUSH(durable->mem, durable->files);
    *file = (struct durable_file){.fd = fd, .inode = inode, .data = {.mem = durable->mem}};
    return file;
}

int durable_sync(struct durable *durable, const char *path)
{
    struct stat info;
    if (stat(path, &info) != 0) {
        return -errno;
    }
    if (!S_ISREG(info.st_mode)) {
        return 0;
    }
    struct durable_file *file = copy_of(durable, path, info.st_ino);
    if (file == NULL) {
        return -errno;
    }
    size_t end = (size_t)file_data_end(file->fd);
    file->size = info.st_size;
    buf_clear(&file->data);
    while (file->data.len < end) {
        size_t rest = end - file->data.len;
        ssize_t len = pread(file->fd, buf_reserve(&file->data, rest), rest, (off_t)file->data.len);
        if (len <= 0) {
            return len < 0 ? -errno : 0;
        }
        file->data.len += (size_t)len;
    }
    return 0;
}

static int sync_file(void *durable, const char *path)
{
    int err = durable_sync(durable, path);
    return err == -ENOENT ? 0 : err; /* a running member may have removed the file */
}

int durable_sync_all(struct durable *durable)
{
    return tree_each_file(durable->dir, sync_file, durable);
}

static int restore_file(void *durable, const char *path)
{
    struct stat info;
    struct durable_file *file = stat(path, &info) == 0 ? copy_of(durable, path, info.st_ino) : NULL;
    /* The file is not truncated to nothing, after which ext4 would write it to the disk at once. */
    if (file == NULL || ftruncate(file->fd, (off_t)file->data.len) != 0 ||
        ftruncate(file->fd, file->size) != 0) {
        return -errno;
    }
    for (size_t at = 0; at < file->data.len;) {
        ssize_t len = pwrite(file->fd, file->data.ptr + at, file->data.len - at, (off_t)at);
        if (len < 0) {
            return -errno;
        }
        at += (size_t)len;
    }
    return 0;
}

int durable_restore(struct durable *durable)
{
    return tree_each_file(durable->dir, restore_file, durable);
}
