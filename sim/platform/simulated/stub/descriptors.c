/* The tables of descriptors, and the calls that work on every kind of file. */
#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "parts.h"
#include "thread.h"

#define CHANGEABLE_FLAGS (O_APPEND | O_NONBLOCK)

static struct file files[STUB_FILES_MAX];

static struct descriptor *descriptor_of(long fd)
{
    return &current->process->descriptors[(uint32_t)fd];
}

struct file *file_of(long fd)
{
    uint16_t file = (uint32_t)fd < STUB_FILES_MAX ? descriptor_of(fd)->file : 0;
    return file != 0 ? &files[file - 1] : NULL;
}

static long free_descriptor(long from)
{
    while (from < STUB_FILES_MAX && descriptor_of(from)->file != 0) {
        from++;
    }
    return from < STUB_FILES_MAX ? from : -EMFILE;
}

static long attach(long fd, struct file *file, bool close_on_exec)
{
    struct process *process = current->process;
    if (fd >= 0) {
        *descriptor_of(fd) = (struct descriptor){(uint16_t)(file->index + 1), close_on_exec};
        process->descriptors_end = MAX(process->descriptors_end, (uint32_t)fd + 1);
        file_hold(file);
    }
    return fd;
}

struct file *file_new(const struct file_ops *ops, int flags, void *data)
{
    struct file *file = files;
    while (file->ops != NULL) {
        if (++file == files + STUB_FILES_MAX) {
            return NULL;
        }
    }
    *file = (struct file){.ops = ops,
                          .flags = flags & ~(O_CLOEXEC | O_CREAT | O_EXCL | O_TRUNC),
                          .index = (uint32_t)(file - files),
                          .references = 1,
                          .changes = 1,
                          .data = data};
    return file;
}

void file_hold(struct file *file)
{
    if (file != NULL) {
        file->references++;
    }
}

void file_release(struct file *file)
{
    if (file != NULL && --file->references == 0) {
        polling_forget(file);
        if (file->ops->close != NULL) {
            file->ops->close(file);
        }
        file->ops = NULL;
    }
}

long file_open(const struct file_ops *ops, int flags, void *data)
{
    long fd = free_descriptor(0);
    struct file *file = fd >= 0 ? file_new(ops, flags, data) : NULL;
    if (file == NULL) {
        return fd < 0 ? fd : -ENFILE;
    }
    attach(fd, file, (flags & O_CLOEXEC) != 0);
    file_release(file);
    return fd;
}

long file_duplicate(long fd, int flags)
{
    struct file *file = file_of(fd);
    return file != NULL ? attach(free_descriptor(0), file, (flags & O_CLOEXEC) != 0) : -EBADF;
}

static void detach(const struct process *process, struct descriptor *descriptor)
{
    if (descriptor->file != 0) {
        range_locks_drop(process, &files[descriptor->file - 1]);
        file_release(&files[descriptor->file - 1]);
        descriptor->file = 0;
    }
}

long file_close(long fd)
{
    if (file_of(fd) == NULL) {
        return -EBADF;
    }
    detach(current->process, descriptor_of(fd));
    return 0;
}

static long close_between(uint32_t first, uint32_t last, int flags)
{
    for (uint32_t fd = first; fd <= last && fd < current->process->descriptors_end; fd++) {
        if ((flags & CLOSE_RANGE_CLOEXEC) != 0) {
            descriptor_of(fd)->close_on_exec = true;
        } else {
            detach(current->process, descriptor_of(fd));
        }
    }
    return first <= last ? 0 : -EINVAL;
}

void descriptors_inherit(struct process *child, const struct process *parent)
{
    child->descriptors_end = parent->descriptors_end;
    for (uint32_t fd = 0; fd < parent->descriptors_end; fd++) {
        child->descriptors[fd] = parent->descriptors[fd];
        if (child->descriptors[fd].file != 0) {
            file_hold(&files[child->descriptors[fd].file - 1]);
        }
    }
}

void descriptors_close(struct process *process, bool all)
{
    for (uint32_t fd = 0; fd < process->descriptors_end; fd++) {
        if (all || process->descriptors[fd].close_on_exec) {
            detach(process, &process->descriptors[fd]);
        }
    }
}

long file_would_block(const struct file *file, int flags)
{
    return (file->flags & O_NONBLOCK) || (flags & MSG_DONTWAIT) ? -EAGAIN : wait_for_files(-EAGAIN);
}

long file_wrote(const struct file *file, int flags, size_t len, size_t left)
{
    current->written += len;
    return len < left ? file_would_block(file, flags) : 0;
}

size_t parts_len(const struct iovec *parts, int count)
{
    size_t len = 0;
    for (int i = 0; i < count; i++) {
        len += MIN(parts[i].iov_len, STUB_PAYLOAD_MAX - len);
    }
    return len;
}

void parts_gather_from(void *to, const struct iovec *parts, size_t skipped, size_t len)
{
    for (size_t at = 0; at < len; parts++) {
        size_t start = MIN(skipped, parts->iov_len);
        size_t taken = MIN(parts->iov_len - start, len - at);
        memcpy((uint8_t *)to + at, (const uint8_t *)parts->iov_base + start, taken);
        skipped -= start;
        at += taken;
    }
}

void parts_gather(void *to, const struct iovec *parts, size_t len)
{
    parts_gather_from(to, parts, 0, len);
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
    case F_GETFD: return descriptor_of(fd)->close_on_exec ? FD_CLOEXEC : 0;
    case F_SETFD: descriptor_of(fd)->close_on_exec = (arg & FD_CLOEXEC) != 0; return 0;
    case F_GETFL: return file->flags;
    case F_SETFL:
        file->flags = (file->flags & ~CHANGEABLE_FLAGS) | ((int)arg & CHANGEABLE_FLAGS);
        return 0;
    default: return file->ops->control != NULL ? file->ops->control(file, command, arg) : -EINVAL;
    }
}

static long control_device(long fd, uint32_t request, int *arg)
{
    struct file *file = file_of(fd);
    if (file == NULL) {
        return -EBADF;
    }
    switch (request) {
    case FIONBIO:
        return control(fd, F_SETFL, (file->flags & ~O_NONBLOCK) | (*arg != 0 ? O_NONBLOCK : 0));
    case FIONREAD:
        if (file->ops->unread == NULL) {
            return -ENOTTY;
        }
        *arg = (int)file->ops->unread(file);
        return 0;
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
    case SYS_close_range: return close_between((uint32_t)args[0], (uint32_t)args[1], (int)args[2]);
    case SYS_dup: return file_duplicate(args[0], 0);
    case SYS_dup2: return duplicate_to(args[0], (int)args[1], 0);
    case SYS_dup3: return duplicate_to(args[0], (int)args[1], (int)args[2]);
    case SYS_fcntl: return control(args[0], (int)args[1], args[2]);
    case SYS_ioctl: return control_device(args[0], (uint32_t)args[1], (void *)args[2]);
    default: return CALL_UNKNOWN;
    }
}
