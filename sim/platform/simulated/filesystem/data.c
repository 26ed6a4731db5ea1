/* Calls on the content of an open file: reads, writes, syncs, sizes and locks. */
#include <fcntl.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "impl.h"

static bool may_write(const struct open_file *file)
{
    return (file->flags & O_ACCMODE) != O_RDONLY;
}

static int64_t size_of(const struct open_file *file)
{
    return (int64_t)(file->handle != NULL ? disk_handle_status(file->handle).size
                                          : file->object.size);
}

/* Returns the offset of a read or write. Calls that use the position of one file take turns. */
static int64_t offset_of(struct call *call)
{
    if (call->message->args[1] != STUB_AT_POSITION) {
        return call->message->args[1] < 0 ? -EINVAL : call->message->args[1];
    }
    if (call->file->is_moving) {
        return CALL_AGAIN;
    }
    call->moves = call->file->is_moving = true;
    return call->file->position;
}

/* True if a read or write with these flags bypasses the page cache. */
static bool is_direct(const struct open_file *file, int64_t flags)
{
    return (flags & STUB_DIRECT) != 0 && !path_is_within(file->path, STUB_SHARED_MEMORY);
}

static int64_t refuse_size(const struct call *call)
{
    return call_refuse(call, -EFBIG, STUB_REFUSED_FEATURE, "a file of more than 64 GiB");
}

static bool is_misaligned(int64_t flags, int64_t offset, uint64_t len)
{
    return (flags & STUB_MISALIGNED) != 0 || offset % DISK_SECTOR != 0 || len % DISK_SECTOR != 0;
}

static int64_t transferred(struct call *call, uint64_t offset, uint64_t count)
{
    if (call->moves && call->message->args[3] == 0) {
        call->file->position = (int64_t)(offset + count);
    }
    return (int64_t)count;
}

static int64_t was_read(struct call *call, struct disk_req *req)
{
    call->payload.len = req->count;
    if (req->count > 0) {
        note_open_file_event(call->file, IN_ACCESS);
    }
    return transferred(call, req->offset, req->count);
}

int64_t call_read(struct call *call)
{
    struct open_file *file = call->file;
    uint64_t len = (uint64_t)call->message->args[2];
    if ((file->flags & O_ACCMODE) == O_WRONLY || file->object.type == S_IFDIR) {
        return file->object.type == S_IFDIR ? -EISDIR : -EBADF;
    }
    int64_t offset = offset_of(call);
    if (offset < 0 || len == 0) {
        return offset < 0 ? offset : 0;
    }
    len = len < STUB_PAYLOAD_MAX ? len : STUB_PAYLOAD_MAX;
    uint8_t *into = buf_reserve(&call->payload, (size_t)len);
    if (file->handle == NULL) {
        int64_t count = input_read(file, offset, into, (size_t)len);
        call->payload.len = count > 0 ? (size_t)count : 0;
        if (count > 0) {
            note_open_file_event(file, IN_ACCESS);
        }
        return count < 0 ? count : transferred(call, (uint64_t)offset, (uint64_t)count);
    }
    int64_t flags = call->message->args[STUB_READ_FLAGS];
    if (is_direct(file, flags) && offset < size_of(file) && is_misaligned(flags, offset, len)) {
        return -EINVAL;
    }
    struct disk_req *req = file_call_request(call, DISK_READ);
    req->flags = is_direct(file, flags) ? DISK_DIRECT : 0;
    req->offset = (uint64_t)offset;
    req->len = len;
    req->into = into;
    return call_submit(call, req, was_read);
}

static int64_t sync_range(struct call *call, uint64_t offset, uint64_t len, bool data_only,
                          int64_t (*then)(struct call *call, struct disk_req *req))
{
    disk_handle_collect(call->file->handle, offset, len != 0 ? len : (uint64_t)size_of(call->file));
    struct disk_req *req = file_call_request(call, DISK_SYNC);
    req->offset = offset;
    req->len = len;
    req->flags = data_only ? DISK_DATA_ONLY : 0;
    return call_submit(call, req, then);
}

static int64_t was_written_and_synced(struct call *call, struct disk_req *req)
{
    (void)req;
    return (int64_t)call->message->len;
}

static int64_t was_written(struct call *call, struct disk_req *req)
{
    int64_t count = transferred(call, req->offset, req->len);
    note_open_file_event(call->file, IN_MODIFY);
    int64_t flags = call->message->args[2];
    call->message->len = req->len;
    if ((flags & (STUB_SYNCS_DATA | STUB_SYNCS_ALL)) != 0) {
        return sync_range(call, req->offset, req->len, (flags & STUB_SYNCS_ALL) == 0,
                          was_written_and_synced);
    }
    return count;
}

int64_t call_write(struct call *call)
{
    struct open_file *file = call->file;
    struct slice bytes = slice_of(call->message->payload, (size_t)call->message->len);
    if (!may_write(file)) {
        return -EBADF;
    }
    if (file->handle == NULL || bytes.len == 0) {
        return strcmp(file->path, FULL_DEVICE) == 0 ? -ENOSPC : (int64_t)bytes.len;
    }
    int64_t offset = offset_of(call);
    if (offset < 0) {
        return offset;
    }
    int64_t flags = call->message->args[2];
    bool appends = (flags & STUB_APPENDS) != 0;
    int64_t start = appends ? size_of(file) : offset;
    int64_t room = call->message->args[STUB_SIZE_LIMIT] - start;
    if (room <= 0 || start > FILE_BYTES_MAX - (int64_t)bytes.len) {
        return room <= 0 ? -EFBIG : refuse_size(call);
    }
    call->message->len = bytes.len = (uint64_t)room < bytes.len ? (size_t)room : bytes.len;
    if (is_direct(file, flags) && is_misaligned(flags, start, bytes.len)) {
        return -EINVAL;
    }
    struct disk_req *req = file_call_request(call, DISK_WRITE);
    req->flags = is_direct(file, flags) ? DISK_DIRECT : DISK_PARTLY;
    req->is_cached = !is_direct(file, flags);
    req->offset = (uint64_t)offset;
    req->appends = appends;
    disk_slices(req, &bytes, 1);
    return call_submit(call, req, was_written);
}

/* Carries out SEEK_DATA or SEEK_HOLE. */
static int64_t find_data(const struct open_file *file, int64_t offset, bool hole)
{
    if (offset < 0 || offset >= size_of(file)) {
        return -ENXIO;
    }
    if (file->handle == NULL) {
        return hole ? size_of(file) : offset;
    }
    disk_handle_collect(file->handle, (uint64_t)offset, (uint64_t)size_of(file));
    const struct disk_status status = disk_handle_status(file->handle);
    int64_t found = (int64_t)disk_seek(&status, (uint64_t)offset, hole);
    return hole || found < size_of(file) ? found : -ENXIO;
}

int64_t call_seek(struct call *call)
{
    struct open_file *file = call->file;
    int64_t offset = call->message->args[1];
    int64_t whence = call->message->args[2];
    if (file->is_moving) {
        return CALL_AGAIN;
    }
    if (file->object.type == S_IFCHR) {
        return 0;
    }
    if (whence == SEEK_CUR || whence == SEEK_END) {
        offset += whence == SEEK_CUR ? file->position : size_of(file);
    } else if (whence == SEEK_DATA || whence == SEEK_HOLE) {
        offset = find_data(file, offset, whence == SEEK_HOLE);
        if (offset < 0) {
            return offset;
        }
    } else if (whence != SEEK_SET) {
        return -EINVAL;
    }
    if (offset < 0) {
        return -EINVAL;
    }
    file->position = call->message->args[3] == 0 ? offset : file->position;
    return offset;
}

int64_t call_sync(struct call *call)
{
    const struct open_file *file = call->file;
    struct disk_status status;
    if (file->handle != NULL) {
        const int64_t *args = call->message->args;
        return sync_range(call, (uint64_t)args[1], (uint64_t)args[2], args[3] != 0, NULL);
    }
    if (file->object.source == SOURCE_DISK && disk_status(call->fs->disk, file->path, &status)) {
        return call_submit(call, file_call_request(call, DISK_SYNC_DIR), NULL);
    }
    return file->object.type == S_IFCHR ? -EINVAL : 0;
}

int64_t call_write_out(struct call *call)
{
    const int64_t *args = call->message->args;
    if (call->file->handle != NULL) {
        disk_handle_write_out(call->file->handle, (uint64_t)args[1], (uint64_t)args[2],
                              args[3] != 0);
    }
    return 0;
}

int64_t call_evict(struct call *call)
{
    const int64_t *args = call->message->args;
    if (call->file->handle != NULL && args[1] >= 0 && args[1] < FILE_BYTES_MAX) {
        disk_handle_evict(call->file->handle, (uint64_t)args[1],
                          args[2] < FILE_BYTES_MAX ? (uint64_t)args[2] : 0);
    }
    return 0;
}

static int64_t all_synced(struct call *call, struct disk_req *req)
{
    (void)call;
    return disk_sync_files(req) != 0 ? -EIO : 0;
}

int64_t call_sync_all(struct call *call)
{
    (void)windows_collect(call->fs);
    return call_submit(call, file_call_request(call, DISK_SYNC_DIR), all_synced);
}

static int64_t was_resized(struct call *call, struct disk_req *req)
{
    (void)req;
    note_open_file_event(call->file, IN_MODIFY);
    return 0;
}

/* Returns the enum disk_flags for a mode of fallocate, or an error. */
static int allocation_flags(int64_t mode)
{
    switch (mode) {
    case 0: return 0;
    case FALLOC_FL_KEEP_SIZE: return DISK_KEEP_SIZE;
    case FALLOC_FL_ZERO_RANGE: return DISK_ZERO;
    case FALLOC_FL_ZERO_RANGE | FALLOC_FL_KEEP_SIZE: return DISK_ZERO | DISK_KEEP_SIZE;
    case FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE: return DISK_PUNCH | DISK_KEEP_SIZE;
    case FALLOC_FL_COLLAPSE_RANGE: return DISK_COLLAPSE;
    case FALLOC_FL_INSERT_RANGE: return DISK_INSERT;
    default:
        return (mode & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE)) != 0 ? -EINVAL
                                                                                 : -EOPNOTSUPP;
    }
}

int64_t call_allocate(struct call *call)
{
    int flags = allocation_flags(call->message->args[1]);
    int64_t offset = call->message->args[2];
    int64_t len = call->message->args[3];
    if (offset < 0 || len <= 0) {
        return -EINVAL;
    }
    if (!may_write(call->file) || call->file->handle == NULL) {
        return may_write(call->file) ? -ENODEV : -EBADF;
    }
    if (flags < 0) {
        return flags;
    }
    bool grows = (flags & DISK_KEEP_SIZE) == 0 && len > size_of(call->file) - offset;
    if (offset > FILE_BYTES_MAX - len ||
        (flags == DISK_INSERT && size_of(call->file) > FILE_BYTES_MAX - len)) {
        return refuse_size(call);
    }
    if (grows && offset + len > call->message->args[STUB_SIZE_LIMIT]) {
        return -EFBIG;
    }
    if ((flags & (DISK_COLLAPSE | DISK_INSERT)) != 0 && (offset | len) % BLOCK_BYTES != 0) {
        return -EINVAL;
    }
    struct disk_req *req = file_call_request(call, DISK_ALLOCATE);
    req->flags = (unsigned)flags;
    req->offset = (uint64_t)offset;
    req->len = (uint64_t)len;
    return call_submit(call, req, was_resized);
}

int64_t call_truncate(struct call *call)
{
    int64_t size = call->message->args[1];
    if (size < 0 || !may_write(call->file) || call->file->handle == NULL) {
        return -EINVAL;
    }
    if (size > size_of(call->file) && size > call->message->args[2]) {
        return -EFBIG;
    }
    if (size > FILE_BYTES_MAX) {
        return refuse_size(call);
    }
    struct disk_req *req = file_call_request(call, DISK_TRUNCATE);
    req->offset = (uint64_t)size;
    return call_submit(call, req, was_resized);
}

int64_t call_lock(struct call *call)
{
    struct disk_handle *handle = call->file->handle;
    int64_t type = call->message->args[1];
    int64_t flags = call->message->args[2];
    enum disk_lock wanted = type == F_WRLCK   ? DISK_EXCLUSIVE
                            : type == F_RDLCK ? DISK_SHARED
                                              : DISK_UNLOCKED;
    enum disk_lock held =
        handle != NULL ? disk_handle_conflict(handle, wanted, (flags & STUB_LOCK_BY_PROCESS) != 0)
                       : DISK_UNLOCKED;
    if ((flags & STUB_LOCK_TEST) != 0) {
        return held == DISK_EXCLUSIVE ? F_WRLCK : held == DISK_SHARED ? F_RDLCK : F_UNLCK;
    }
    if (held != DISK_UNLOCKED) {
        return (flags & STUB_LOCK_WAIT) != 0 ? CALL_AGAIN : -EAGAIN;
    }
    if (handle != NULL) {
        disk_handle_lock(handle, wanted);
    }
    return 0;
}
