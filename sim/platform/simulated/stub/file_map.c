/* Mappings of files. The supervisor names a real file with the right content: a library, or the
 * window of a file on the simulated disk. */
#include <fcntl.h>
#include <sys/mman.h>

#include "file.h"
#include "process.h"

#define MAPPINGS_MAX 1024

/* The mappings of files on the disk. Each keeps its file open until it is unmapped as a whole, in
 * the space that has made it. */
static struct {
    uint64_t at;
    uint64_t len;
    long number;
    const struct space *owner;
} mappings[MAPPINGS_MAX];
static size_t mapping_count;

static void unmap_in(const struct space *owner, uint64_t at, uint64_t len)
{
    for (size_t i = mapping_count; i-- > 0;) {
        if (mappings[i].owner == owner && mappings[i].at >= at &&
            mappings[i].at + mappings[i].len <= at + page_up(len)) {
            (void)file_post(STUB_FILE_CLOSE, mappings[i].number, 0);
            mappings[i] = mappings[--mapping_count];
        }
    }
}

void files_unmap(uint64_t at, uint64_t len)
{
    unmap_in(space, at, len);
}

void files_unmap_space(const struct space *owner)
{
    unmap_in(owner, 0, OWN_AT);
}

static long map_real(const char *path, uint64_t at, const long *args)
{
    /* Other flags are left out: etcd's MAP_POPULATE would only cost time. */
    long flags = MAP_FIXED | MAP_NORESERVE | (args[3] & MAP_TYPE);
    long fd = REAL(openat, AT_FDCWD, path, O_RDONLY);
    if (fd < 0) {
        stub_fail("cannot open a file to map it", fd);
    }
    long result = REAL(mmap, at, args[1], args[2], flags, fd, args[5]);
    (void)REAL(close, fd);
    if (result == -ENOMEM) {
        stub_fail("cannot map a file", result);
    }
    return result;
}

static long map_answered(const long *args, const struct stub_message *answer)
{
    uint64_t at = (uint64_t)answer->args[STUB_ECHO];
    long number = answer->args[0];
    if (number < 0) {
        return number;
    }
    if (mapping_count == MAPPINGS_MAX) {
        stub_fail("the program maps too many files", 0);
    }
    long result = map_real((const char *)answer->payload, at, args);
    if (number == 0) {
        size_t len = answer->len - 1;
        memcpy(mail_post(STUB_INPUT, len)->payload, answer->payload, len);
    } else if (result < 0) {
        (void)file_post(STUB_FILE_CLOSE, number, 0);
    } else {
        mappings[mapping_count].owner = space;
        mappings[mapping_count].at = at;
        mappings[mapping_count].len = (uint64_t)args[1];
        mappings[mapping_count++].number = number;
    }
    return result;
}

long file_map(struct file *file, uint64_t at, uint64_t len, int prot, int flags, int64_t offset)
{
    (void)len;
    (void)offset;
    if ((flags & MAP_TYPE) != MAP_PRIVATE && (prot & PROT_WRITE) != 0) {
        if ((file->flags & O_ACCMODE) != O_RDWR) {
            return -EACCES;
        }
        call_missing("a shared mapping of a file that can be written");
    }
    struct stub_message *request = file_post(STUB_FILE_MAP, file_number(file), 0);
    request->args[STUB_ECHO] = (int64_t)at;
    return mail_await(request, map_answered);
}
