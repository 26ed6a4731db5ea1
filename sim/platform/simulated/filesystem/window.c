/* Mappings of files. The stub maps a real file that it opens for reading.
 *
 * For a file on the disk this is its window: a file in memory, of the same size, which the disk
 * keeps equal to what reads would return. The stub opens it through this process's entry in /proc.
 * So an access beyond the end of the file raises SIGBUS, as on Linux. */
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "impl.h"

/* After filesystem_drop, the disk may still finish requests; the window is closed then. */
static void resize(struct disk_mirror *mirror, uint64_t size)
{
    struct open_file *file = container_of(mirror, struct open_file, mirror);
    if (file->fd >= 0 && size != file->mirror_size && ftruncate(file->fd, (off_t)size) != 0) {
        (void)filesystem_refused(file->fs, "resize the memory of a mapped file");
    }
    file->mirror_size = size;
}

static void copy(struct disk_mirror *mirror, uint64_t offset, struct slice bytes)
{
    struct open_file *file = container_of(mirror, struct open_file, mirror);
    while (file->fd >= 0 && bytes.len > 0) {
        ssize_t count = pwrite(file->fd, bytes.ptr, bytes.len, (off_t)offset);
        if (count <= 0) {
            (void)filesystem_refused(file->fs, "write to the memory of a mapped file");
            return;
        }
        offset += (uint64_t)count;
        bytes = slice_from(bytes, (size_t)count);
    }
}

int64_t call_map(struct call *call)
{
    struct open_file *file = call->file;
    if ((file->flags & O_ACCMODE) == O_WRONLY) {
        return -EACCES;
    }
    if (file->object.source == SOURCE_REAL && file->object.type == S_IFREG) {
        buf_add(&call->payload, file->object.text, strlen(file->object.text) + 1);
        return 0;
    }
    if (file->handle == NULL) {
        return -ENODEV;
    }
    char process[32] = "";
    if (readlink("/proc/self", process, sizeof(process) - 1) < 0) {
        return filesystem_refused(call->fs, "read /proc/self");
    }
    if (file->fd < 0) {
        file->fd = memfd_create("quorate-window", MFD_CLOEXEC);
        if (file->fd < 0) {
            return filesystem_refused(call->fs, "create the memory of a mapped file");
        }
        file->mirror = (struct disk_mirror){resize, copy};
        disk_handle_mirror(file->handle, &file->mirror);
    }
    buf_printf(&call->payload, "/proc/%s/fd/%d", process, file->fd);
    buf_add_u8(&call->payload, 0);
    file->references++;
    return file->number;
}
