/* Real files in memory with the content of binaries and libraries that lie on a simulated disk. The
 * stub loads a binary from such a file, and `symbols` reads it like one of the host. Like
 * `symbols`, this keeps each content once, and until the process ends. */
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/fmt.h"
#include "impl.h"

#define CODE_FILES_MAX 512
#define CODE_BYTES_MAX (UINT64_C(4) << 30) /* of all files */

static struct code_file {
    const uint8_t *bytes;
    size_t size;
    int fd;
    char path[64];
} code_files[CODE_FILES_MAX + 1]; /* the one after the last is compared with the others */
static size_t code_file_count;
static uint64_t code_bytes;

/* Returns false, with errno, if the real machine refuses the memory. */
static bool copy_content(const struct disk_status *from, struct code_file *to)
{
    char name[32];
    char process[32] = "";
    fmt(name, sizeof(name), CODE_FILE_NAME "-%zu", code_file_count);
    to->size = (size_t)from->size;
    to->fd = memfd_create(name, MFD_CLOEXEC);
    if (to->fd < 0) {
        return false;
    }
    bool is_ready = readlink("/proc/self", process, sizeof(process) - 1) > 0 &&
                    fallocate(to->fd, 0, 0, (off_t)to->size) == 0;
    void *bytes =
        is_ready ? mmap(NULL, to->size, PROT_READ | PROT_WRITE, MAP_SHARED, to->fd, 0) : MAP_FAILED;
    if (bytes == MAP_FAILED) {
        (void)close(to->fd);
        return false;
    }
    (void)disk_read_start(from, bytes, to->size);
    to->bytes = bytes;
    fmt(to->path, sizeof(to->path), "/proc/%s/fd/%d", process, to->fd);
    return true;
}

/* Returns NULL, with errno, if there is no room. */
static const char *keep_content(const struct disk_status *from)
{
    struct code_file *copy = &code_files[code_file_count];
    errno = EFBIG;
    if (from->size > CODE_BYTES_MAX || !copy_content(from, copy)) {
        return NULL;
    }
    const struct code_file *same = code_files;
    while (same < copy &&
           (same->size != copy->size || memcmp(same->bytes, copy->bytes, copy->size) != 0)) {
        same++;
    }
    if (same == copy && code_file_count < CODE_FILES_MAX &&
        copy->size <= CODE_BYTES_MAX - code_bytes) {
        code_file_count++;
        code_bytes += copy->size;
        return copy->path;
    }
    (void)munmap((void *)(uintptr_t)copy->bytes, copy->size);
    (void)close(copy->fd);
    errno = ENOSPC;
    return same < copy ? same->path : NULL;
}

int code_file_find(struct filesystem *fs, const struct disk_status *file, const char **real)
{
    char magic[4] = "";
    *real = NULL;
    disk_collect(file, 0, file->size);
    (void)disk_read_start(file, magic, sizeof(magic));
    if (memcmp(magic, "\177ELF", sizeof(magic)) != 0) {
        return 0;
    }
    *real = keep_content(file);
    return *real != NULL ? 0
                         : filesystem_refused(fs, "keep the binaries of the simulated disk in "
                                                  "memory (at most 512, with 4 GiB)");
}
