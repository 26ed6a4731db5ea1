/* Mappings of files. The stub maps a real file that it opens for reading.
 *
 * For a file on the disk this is its window: a file in memory, of the same size, which the disk
 * keeps equal to what reads would return. So an access beyond the end of the file raises SIGBUS, as
 * on Linux. The stub can open no file for writing. That of a member opens the window through this
 * process's entry in /proc. That of an application makes the window itself, so it can store to it.
 */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/macros.h"
#include "impl.h"
#include "symbols/symbols.h"

#define HOLE_MIN 65536
/* Stores are found by comparing a window with its file. So that they age like other writes, that is
 * also done at this interval, and less often for many bytes. */
#define COLLECTION_NS    (5 * SEC_NS)
#define COLLECTION_BYTES (UINT64_C(16) << 20)

static void note_change(const struct open_file *file, uint64_t offset, struct slice bytes)
{
    uint64_t *hash = &file->fs->windows_hash;
    if (!is_application(file->fs)) {
        *hash = hash64(bytes.ptr, bytes.len, hash64_mix(hash64_mix(*hash, file->number), offset));
    }
}

uint64_t filesystem_windows_hash(const struct filesystem *fs)
{
    return fs->windows_hash;
}

/* After filesystem_drop, the disk may still finish requests; the window is closed then. */
static void resize(struct disk_mirror *mirror, uint64_t size)
{
    struct open_file *file = container_of(mirror, struct open_file, mirror);
    if (file->fd >= 0 && size != file->mirror_size && ftruncate(file->fd, (off_t)size) != 0) {
        (void)filesystem_refused(file->fs, "resize the memory of a mapped file");
    }
    file->mirror_size = size;
    note_change(file, size, slice_str(""));
}

static void copy(struct disk_mirror *mirror, uint64_t offset, struct slice bytes)
{
    struct open_file *file = container_of(mirror, struct open_file, mirror);
    note_change(file, offset, bytes);
    /* The holes of a sparse file take no memory. */
    if (bytes.len >= HOLE_MIN && bytes.ptr[0] == 0 &&
        memcmp(bytes.ptr, bytes.ptr + 1, bytes.len - 1) == 0 &&
        fallocate(file->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
                  (off_t)bytes.len) == 0) {
        return;
    }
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

static size_t read_stores(struct disk_mirror *mirror, uint64_t *offset, uint8_t *into, size_t len)
{
    struct open_file *file = container_of(mirror, struct open_file, mirror);
    off_t start = lseek(file->fd, (off_t)*offset, SEEK_DATA);
    if (start < 0) {
        return 0;
    }
    ssize_t count = pread(file->fd, into, len, start);
    if (count < 0) {
        (void)filesystem_refused(file->fs, "read the memory of a mapped file");
    }
    *offset = (uint64_t)start;
    return count > 0 ? (size_t)count : 0;
}

static void stored(struct disk_mirror *mirror)
{
    const struct open_file *file = container_of(mirror, struct open_file, mirror);
    struct disk_attributes *own = disk_handle_status(file->handle).attributes;
    own->modify_ns = own->change_ns = file->fs->options.wall_ns(file->fs->options.data);
}

uint64_t windows_collect(struct filesystem *fs)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < fs->files.count; i++) {
        const struct open_file *file = fs->files.items[i];
        if (file != NULL && file->mirror.read != NULL) {
            disk_handle_collect(file->handle, 0, file->mirror_size);
            bytes += file->mirror_size;
        }
    }
    return bytes;
}

static void collect_later(struct filesystem *fs, uint64_t bytes);

static void collect(struct engine_event *event)
{
    struct filesystem *fs = container_of(event, struct filesystem, collection);
    collect_later(fs, windows_collect(fs));
}

static void collect_later(struct filesystem *fs, uint64_t bytes)
{
    struct engine *engine = disk_engine(fs->disk);
    fs->collection =
        (struct engine_event){.run = collect, .node = fs->options.node, .kind = ENGINE_DISK};
    engine_set(engine, &fs->collection,
               engine->now_ns + COLLECTION_NS * (int64_t)(1 + bytes / COLLECTION_BYTES));
}

/* Lists the holes of the mapped files, except of those that lie in memory. */
static void list_holes(const struct filesystem *fs, struct buf *out)
{
    for (size_t i = 0; i < fs->files.count; i++) {
        const struct open_file *file = fs->files.items[i];
        if (file == NULL || file->mirror.write == NULL ||
            disk_handle_status(file->handle).attributes->is_in_memory) {
            continue;
        }
        const struct disk_status status = disk_handle_status(file->handle);
        for (uint64_t at = 0; (at = disk_seek(&status, at, true)) < status.size &&
                              out->len < STUB_HOLES_MAX * sizeof(struct stub_hole);) {
            uint64_t end = disk_seek(&status, at, false);
            const struct stub_hole hole = {file->number, at,
                                           (end + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES};
            buf_add(out, &hole, sizeof(hole));
            at = end;
        }
    }
}

bool filesystem_renew_holes(struct filesystem *fs, struct slice *holes)
{
    struct buf now = {.mem = fs->mem};
    if (disk_is_full(fs->disk)) {
        list_holes(fs, &now);
    }
    bool has_changed = !slice_eq(buf_slice(&now), buf_slice(&fs->holes));
    buf_clear(&fs->holes);
    if (has_changed && now.len > 0) {
        (void)windows_collect(fs); /* the stores so far have found space */
        list_holes(fs, &fs->holes);
    } else {
        buf_add_slice(&fs->holes, buf_slice(&now));
    }
    buf_fini(&now);
    *holes = buf_slice(&fs->holes);
    return has_changed;
}

static void begin_mirror(struct open_file *file)
{
    file->mirror = (struct disk_mirror){.resize = resize, .write = copy, .stored = stored};
    disk_handle_mirror(file->handle, &file->mirror);
}

/* Makes the file `to` equal to `from`. Holes stay holes. */
static bool copy_window(int from, int to, off_t size)
{
    if (ftruncate(to, 0) != 0 || ftruncate(to, size) != 0) {
        return false;
    }
    for (off_t at = 0; (at = lseek(from, at, SEEK_DATA)) >= 0;) {
        const off_t end = lseek(from, at, SEEK_HOLE);
        if (lseek(to, at, SEEK_SET) != at || sendfile(to, from, &at, (size_t)(end - at)) <= 0) {
            return false;
        }
    }
    return errno == ENXIO;
}

static bool has_window(const struct open_file *file)
{
    return file != NULL && file->mirror.write != NULL && file->fd >= 0;
}

void filesystem_take_windows(struct filesystem *fs, const struct filesystem *other)
{
    for (size_t i = 0; i < MIN(fs->files.count, other->files.count); i++) {
        const struct open_file *own = fs->files.items[i];
        const struct open_file *mapped = other->files.items[i];
        if (has_window(own) && has_window(mapped) &&
            (!copy_window(own->fd, mapped->fd, (off_t)own->mirror_size) ||
             dup3(mapped->fd, own->fd, O_CLOEXEC) < 0)) {
            (void)filesystem_refused(fs, "copy the memory of a mapped file");
        }
    }
}

/* Returns a descriptor for writing, or -1. The program can overwrite both numbers, so this opens
 * nothing but a window. */
static int open_window(int process, int descriptor)
{
    char path[64];
    char target[64] = "";
    fmt(path, sizeof(path), "/proc/%d/fd/%d", process, descriptor);
    int found = open(path, O_PATH | O_CLOEXEC);
    if (found < 0) {
        return -1;
    }
    fmt(path, sizeof(path), "/proc/self/fd/%d", found);
    errno = EBADF;
    bool is_window = readlink(path, target, sizeof(target) - 1) > 0 &&
                     slice_starts_with(slice_str(target), "/memfd:quorate-window");
    int fd = is_window ? open(path, O_RDWR | O_CLOEXEC) : -1;
    (void)close(found);
    return fd;
}

/* Appends the answer to STUB_WINDOW_OPEN. Returns 0 or an error. */
static int describe_window(struct call *call)
{
    const struct open_file *file = call->file;
    struct stub_cpu_reads cpu_reads = {0};
    const char *real = NULL;
    int err = 0;
    if (call->message->args[STUB_WINDOW_IS_CODE] != 0 && file->handle != NULL) {
        const struct disk_status status = disk_handle_status(file->handle);
        err = code_file_find(call->fs, &status, &real);
    }
    if (real != NULL) {
        cpu_reads.count = symbols_find_cpu_reads(real, cpu_reads.offsets, STUB_CPU_READS_MAX);
    }
    buf_add(&call->payload, &cpu_reads, sizeof(cpu_reads));
    buf_add(&call->payload, file->path, strlen(file->path) + 1);
    return err;
}

int64_t call_window(struct call *call)
{
    struct open_file *file = call->file;
    int64_t action = call->message->args[1];
    int err = action == STUB_WINDOW_OPEN ? describe_window(call) : 0;
    if (err != 0) {
        return err;
    }
    if (action == STUB_WINDOW_OPEN && file->fd < 0 && file->handle != NULL) {
        int fd = open_window((int)call->message->args[2], (int)call->message->args[3]);
        if (fd < 0) {
            return filesystem_refused(call->fs, "open the memory of a mapped file");
        }
        file->fd = fd;
        file->references++;
        begin_mirror(file);
    } else if (action == STUB_WINDOW_STORES && file->mirror.write != NULL) {
        file->mirror.read = read_stores;
        if (!call->fs->is_collecting) {
            call->fs->is_collecting = true;
            collect_later(call->fs, 0);
        }
    } else if (action == STUB_WINDOW_REFUSED) {
        disk_count_refusal(call->fs->disk);
    } else if (action == STUB_WINDOW_CLOSE && file->mirror.write != NULL) {
        disk_handle_mirror(file->handle, NULL);
        resize(&file->mirror, 0); /* the stub uses it again */
        (void)close(file->fd);
        file->fd = -1;
        file->mirror = (struct disk_mirror){0};
        open_file_release(file);
    }
    return 0;
}

int64_t call_map(struct call *call)
{
    struct open_file *file = call->file;
    if ((file->flags & O_ACCMODE) == O_WRONLY) {
        return -EACCES;
    }
    struct stub_cpu_reads cpu_reads = {0};
    if (file->object.user_file != NULL && call->message->args[1] != 0) {
        cpu_reads.count =
            symbols_find_cpu_reads(file->object.text, cpu_reads.offsets, STUB_CPU_READS_MAX);
    }
    buf_add(&call->payload, &cpu_reads, sizeof(cpu_reads));
    if ((file->object.source == SOURCE_REAL && file->object.type == S_IFREG) ||
        file->object.source == SOURCE_ZERO) {
        buf_add(&call->payload, file->object.text, strlen(file->object.text) + 1);
        const struct user_file *own = file->object.user_file;
        const char *name = own != NULL ? own->seen : file->path;
        buf_add(&call->payload, name, strlen(name) + 1);
        call->object = file->object;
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
        begin_mirror(file);
    }
    buf_printf(&call->payload, "/proc/%s/fd/%d", process, file->fd);
    buf_add_u8(&call->payload, 0);
    file->references++;
    return file->number;
}
