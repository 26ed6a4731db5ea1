/* The table of descriptors, and the calls that work on every kind of file. */
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "parts.h"
#include "thread.h"

#define CHANGEABLE_FLAGS (O_APPEND | O_NONBLOCK)

static struct file files[STUB_FILES_MAX];
static struct {
    struct file *file; /* NULL: the descriptor is not open */
    bool close_on_exec;
} descriptors[STUB_FILES_MAX];

struct file *file_of(long fd)
{
    return (uint32_t)fd < STUB_FILES_MAX ? descriptors[(uint32_t)fd].file : NULL;
}

static long free_descriptor(long from)
{
    while (from < STUB_FILES_MAX && descriptors[from].file != NULL) {
        from++;
    }
    return from < STUB_FILES_MAX ? from : -EMFILE;
}

static long attach(long fd, struct file *file, bool close_on_exec)
{
    if (fd >= 0) {
        descriptors[fd].file = file;
        descriptors[fd].close_on_exec = close_on_exec;
        file->references++;
    }
    return fd;
}

long file_open(const struct file_ops *ops, int flags, void *data)
{
    long fd = free_descriptor(0);
    if (fd < 0) {
        return fd;
    }
    struct file *file = files;
    while (file->ops != NULL) {
        file++;
    }
    *file = (struct file){.ops = ops,
                          .flags = flags & ~(O_CLOEXEC | O_CREAT | O_EXCL | O_TRUNC),
                          .index = (uint32_t)(file - files),
                          .changes = 1,
                          .data = data};
    return attach(fd, file, (flags & O_CLOEXEC) != 0);
}

long file_close(long fd)
{
    struct file *file = file_of(fd);
    if (file == NULL) {
        return -EBADF;
    }
    descriptors[(uint32_t)fd].file = NULL;
    if (--file->references == 0) {
        polling_forget(file);
        if (file->ops->close != NULL) {
            file->ops->close(file);
        }
        file->ops = NULL;
    }
    return 0;
}

long file_would_block(const struct file *file, int flags)
{
    return (file->flags & O_NONBLOCK) || (flags & MSG_DONTWAIT) ? -EAGAIN : wait_for_files(0);
}

size_t parts_len(const struct iovec *parts, int count)
{
    size_t len = 0;
    for (int i = 0; i < count; i++) {
        len += MIN(parts[i].iov_len, STUB_PAYLOAD_MAX - len);
    }
    return len;
}

void parts_gather(void *to, const struct iovec *parts, size_t len)
{
    for (size_t at = 0; at < len; at += parts++->iov_len) {
        memcpy((uint8_t *)to + at, parts->iov_base, MIN(parts->iov_len, len - at));
    }
}

void parts_scatter(const struct iovec *parts, const void *from, size_t len)
{
    for (size_t at = 0; at < len; at += parts++->iov_len) {
        memcpy(parts->iov_base, (const uint8_t *)from + at, MIN(parts->iov_len, len - at));
    }
}

static long transfer(long fd, bool writes, const struct iovec *parts, int count)
{
    struct file *file = file_of(fd);
    if (file == NULL || (file->flags & O_ACCMODE) == (writes ? O_RDONLY : O_WRONLY)) {
        return -EBADF;
    }
    if (count < 0 || count > UIO_MAXIOV || (writes ? file->ops->write : file->ops->read) == NULL) {
        return -EINVAL;
    }
    return (writes ? file->ops->write : file->ops->read)(file, parts, count);
}

static long duplicate_to(long fd, int to, int flags)
{
    struct file *file = file_of(fd);
    if (file == NULL || to < 0 || to >= STUB_FILES_MAX) {
        return -EBADF;
    }
    if (to == (int)fd) {
        return to;
    }
    file_close(to);
    return attach(to, file, (flags & O_CLOEXEC) != 0);
}

static long control(long fd, int command, long arg)
{
    struct file *file = file_of(fd);
    if (file == NULL) {
        return -EBADF;
    }
    switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
        return attach(free_descriptor((uint32_t)arg), file, command == F_DUPFD_CLOEXEC);
    case F_GETFD: return descriptors[(uint32_t)fd].close_on_exec ? FD_CLOEXEC : 0;
    case F_SETFD: descriptors[(uint32_t)fd].close_on_exec = (arg & FD_CLOEXEC) != 0; return 0;
    case F_GETFL: return file->flags;
    case F_SETFL:
        file->flags = (file->flags & ~CHANGEABLE_FLAGS) | ((int)arg & CHANGEABLE_FLAGS);
        return 0;
    default: return file->ops->control != NULL ? file->ops->control(file, command, arg) : -EINVAL;
    }
}

static long control_device(long fd, uint32_t request, const int *arg)
{
    const struct file *file = file_of(fd);
    if (file == NULL) {
        return -EBADF;
    }
    switch (request) {
    case FIONBIO:
        return control(fd, F_SETFL, (file->flags & ~O_NONBLOCK) | (*arg != 0 ? O_NONBLOCK : 0));
    case FIOCLEX: return control(fd, F_SETFD, FD_CLOEXEC);
    case FIONCLEX: return control(fd, F_SETFD, 0);
    default: return -ENOTTY;
    }
}

long descriptors_call(long number, const long *args)
{
    const struct iovec one = {(void *)args[1], (size_t)args[2]};
    switch (number) {
    case SYS_read: return transfer(args[0], false, &one, 1);
    case SYS_write: return transfer(args[0], true, &one, 1);
    case SYS_readv: return transfer(args[0], false, (void *)args[1], (int)args[2]);
    case SYS_writev: return transfer(args[0], true, (void *)args[1], (int)args[2]);
    case SYS_close: return file_close(args[0]);
    case SYS_dup: return control(args[0], F_DUPFD, 0);
    case SYS_dup2: return duplicate_to(args[0], (int)args[1], 0);
    case SYS_dup3: return duplicate_to(args[0], (int)args[1], (int)args[2]);
    case SYS_fcntl: return control(args[0], (int)args[1], args[2]);
    case SYS_ioctl: return control_device(args[0], (uint32_t)args[1], (void *)args[2]);
    default: return CALL_UNKNOWN;
    }
}
