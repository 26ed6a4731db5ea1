/* Finds in /proc what processes would share with their forks, and saves and restores the files
 * among that. Asking the kernel means that no module has to register its files. */
#define _GNU_SOURCE /* for SEEK_DATA and O_TMPFILE */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/macros.h"
#include "impl.h"

#define SAVED_BYTES_MAX (UINT64_C(1) << 30)
#define WINDOW          "/memfd:quorate-window"

struct extent {
    off_t offset;
    size_t len;
    uint8_t *bytes;
};

struct saved_file {
    int fd;
    struct stat status;
    ARRAY(struct extent) extents;
};

static bool is_saved(const struct saved_files *files, const struct stat *status)
{
    for (size_t i = 0; i < files->list.count; i++) {
        if (files->list.items[i].status.st_ino == status->st_ino) {
            return true;
        }
    }
    return false;
}

static bool save_file(struct saved_files *files, const char *path)
{
    struct stat status;
    if (stat(path, &status) != 0) {
        return false;
    }
    if (is_saved(files, &status)) {
        return true;
    }
    struct saved_file *file = ARRAY_PUSH(files->mem, files->list);
    *file = (struct saved_file){.fd = open(path, O_RDWR | O_CLOEXEC), .status = status};
    if (file->fd < 0) {
        return false;
    }
    for (off_t from, to = 0; (from = lseek(file->fd, to, SEEK_DATA)) >= 0;) {
        to = lseek(file->fd, from, SEEK_HOLE);
        size_t len = (size_t)(to - from);
        files->bytes += len;
        if (to < from || files->bytes > SAVED_BYTES_MAX) {
            return false;
        }
        const struct extent extent = {from, len, mem_alloc(files->mem, len)};
        if (pread(file->fd, extent.bytes, len, from) != (ssize_t)len) {
            return false;
        }
        *ARRAY_PUSH(files->mem, file->extents) = extent;
    }
    return errno == ENXIO;
}

int process_descriptors_end(pid_t pid)
{
    char path[64];
    int end = 0;
    fmt(path, sizeof(path), "/proc/%d/fd", (int)pid);
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return -1;
    }
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        int fd = (int)strtol(entry->d_name, NULL, 10);
        end = MAX(end, fd + 1);
    }
    closedir(dir);
    return end;
}

/* See disk/spill.c. A descriptor that came from the user's shell is not closed on exec. */
static bool is_spill_file(int fd)
{
    return (fcntl(fd, F_GETFL) & O_TMPFILE) == O_TMPFILE && (fcntl(fd, F_GETFD) & FD_CLOEXEC) != 0;
}

bool saved_files_add(struct saved_files *files, pid_t pid, bool is_open[STUB_CHECKPOINT_FDS])
{
    int end = process_descriptors_end(pid);
    bool is_stub = is_open != NULL;
    bool saved = end >= 0 && end <= STUB_CHECKPOINT_FDS;
    for (int fd = 0; fd < end && saved; fd++) {
        char path[64];
        char target[64] = "";
        fmt(path, sizeof(path), "/proc/%d/fd/%d", (int)pid, fd);
        if (readlink(path, target, sizeof(target) - 1) < 0) {
            saved = errno == ENOENT;
        } else if (is_stub) {
            is_open[fd] = true;
            saved = slice_starts_with(slice_str(target), "/memfd:") && save_file(files, path);
        } else if (slice_starts_with(slice_str(target), WINDOW)) {
            saved = save_file(files, path);
        } else {
            saved = !is_spill_file(fd);
        }
    }
    return saved;
}

bool saved_files_restore(const struct saved_files *files)
{
    bool restored = true;
    for (size_t i = 0; i < files->list.count && restored; i++) {
        const struct saved_file *file = &files->list.items[i];
        restored = ftruncate(file->fd, 0) == 0 && ftruncate(file->fd, file->status.st_size) == 0;
        for (size_t k = 0; k < file->extents.count && restored; k++) {
            const struct extent *e = &file->extents.items[k];
            restored = pwrite(file->fd, e->bytes, e->len, e->offset) == (ssize_t)e->len;
        }
    }
    return restored;
}

void saved_files_close(const struct saved_files *files)
{
    for (size_t i = 0; i < files->list.count; i++) {
        (void)close(files->list.items[i].fd);
    }
}

/* An entry of /proc/PID/smaps. */
struct mapped {
    bool is_shared;
    bool is_window;
};

static bool is_nonzero(const char *line, const char *field)
{
    return slice_starts_with(slice_str(line), field) && strtol(line + strlen(field), NULL, 10) != 0;
}

static bool forbids_fork(const struct mapped *mapped, const char *line)
{
    /* The stub has saved only the resident pages of shared memory. Restoring a file discards what
     * the program has stored to a private mapping of it. */
    return ((mapped->is_shared || mapped->is_window) && is_nonzero(line, "Swap:")) ||
           (mapped->is_window && is_nonzero(line, "Anonymous:"));
}

bool process_memory_can_fork(pid_t pid)
{
    char line[STUB_PATH_MAX + 128];
    struct mapped mapped = {0};
    bool can_fork = true;
    fmt(line, sizeof(line), "/proc/%d/smaps", (int)pid);
    FILE *smaps = fopen(line, "re");
    if (smaps == NULL) {
        return false;
    }
    while (can_fork && fgets(line, sizeof(line), smaps) != NULL) {
        char *end;
        (void)strtoull(line, &end, 16);
        if (*end == '-') { /* "FROM-TO rwxs ..." begins an entry */
            mapped = (struct mapped){.is_shared = end[strcspn(end, " ") + strlen(" rwx")] == 's',
                                     .is_window = strstr(line, WINDOW) != NULL};
        } else {
            can_fork = !forbids_fork(&mapped, line);
        }
    }
    (void)fclose(smaps);
    return can_fork;
}
