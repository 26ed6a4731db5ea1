/* Calls on open files: reads, writes, syncs, sizes, locks and listings. A call transfers at most
 * STUB_PAYLOAD_MAX bytes, and then returns a short count. */
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "file.h"

struct stub_message *file_post(uint32_t kind, long number, size_t len)
{
    struct stub_message *message = mail_post(kind, len);
    message->args[0] = number;
    return message;
}

void file_give(long to, const void *bytes, size_t len)
{
    if (!SHARED->start.is_application) {
        hash_add_bytes(bytes, len);
    }
    memcpy((void *)to, bytes, len);
}

long file_give_answer(const long *args, const struct stub_message *answer)
{
    (void)args;
    file_give(answer->args[STUB_ECHO], answer->payload, answer->len);
    return answer->args[0];
}

/* Reads and writes ------------------------------------------------------------------------------*/

static size_t total_bytes(const struct iovec *parts, int count)
{
    size_t total = 0;
    for (int i = 0; i < count; i++) {
        total += MIN(parts[i].iov_len, STUB_PAYLOAD_MAX - total);
    }
    return total;
}

static long give_vector(const long *args, const struct stub_message *answer)
{
    const struct iovec *parts = (const struct iovec *)args[1];
    size_t given = 0;
    for (int i = 0; i < (int)args[2] && given < answer->len; i++) {
        size_t len = MIN(parts[i].iov_len, answer->len - given);
        file_give((long)parts[i].iov_base, answer->payload + given, len);
        given += len;
    }
    return answer->args[0];
}

static long read_at(long number, const struct iovec *parts, int count, int64_t offset)
{
    size_t len = total_bytes(parts, count);
    struct stub_message *request = file_post(STUB_FILE_READ, number, 0);
    request->args[1] = offset;
    request->args[2] = (int64_t)len;
    request->args[STUB_ECHO] = count == 1 ? (long)parts[0].iov_base : 0;
    return mail_await(request, count == 1 ? file_give_answer : give_vector);
}

static long write_at(const struct file *file, const struct iovec *parts, int count, int64_t offset)
{
    struct stub_message *request =
        file_post(STUB_FILE_WRITE, file_number(file), total_bytes(parts, count));
    size_t taken = 0;
    request->args[1] = offset;
    request->args[2] = (file->flags & O_APPEND) != 0; /* fcntl may have changed it */
    for (int i = 0; i < count; i++) {
        size_t len = MIN(parts[i].iov_len, request->len - taken);
        memcpy(request->payload + taken, parts[i].iov_base, len);
        taken += len;
    }
    hash_add_bytes(request->payload, taken);
    /* A write to the kernel's cache takes much less time than the rest of a turn. */
    SHARED->horizon_ns = SHARED->clock_ns;
    return mail_await(request, NULL);
}

/* Carries out pread, pwrite, preadv or pwritev. */
static long transfer_at(const struct file *file, const long *args, bool writes, bool is_vector)
{
    const struct iovec one = {(void *)args[1], (size_t)args[2]};
    const struct iovec *parts = is_vector ? (const struct iovec *)args[1] : &one;
    int count = is_vector ? (int)args[2] : 1;
    if (args[3] < 0 || count < 0 || count > UIO_MAXIOV) {
        return -EINVAL;
    }
    return writes ? write_at(file, parts, count, args[3])
                  : read_at(file_number(file), parts, count, args[3]);
}

/* Locks -----------------------------------------------------------------------------------------*/

static long give_conflict(const long *args, const struct stub_message *answer)
{
    struct flock *lock = (struct flock *)args[2];
    lock->l_type = (short)answer->args[0];
    lock->l_pid = lock->l_type == F_UNLCK ? lock->l_pid : -1;
    hash_add((uint64_t)answer->args[0]);
    return 0;
}

static long lock_file(long number, int type, int flags)
{
    struct stub_message *request = file_post(STUB_FILE_LOCK, number, 0);
    request->args[1] = type;
    request->args[2] = flags;
    return mail_await(request, (flags & STUB_LOCK_TEST) != 0 ? give_conflict : NULL);
}

static long lock_by_flock(long number, int operation)
{
    int flags = (operation & LOCK_NB) != 0 ? 0 : STUB_LOCK_WAIT;
    switch (operation & ~LOCK_NB) {
    case LOCK_SH: return lock_file(number, F_RDLCK, flags);
    case LOCK_EX: return lock_file(number, F_WRLCK, flags);
    case LOCK_UN: return lock_file(number, F_UNLCK, flags);
    default: return -EINVAL;
    }
}

static long control(struct file *file, int command, long arg)
{
    struct flock *lock = (struct flock *)arg;
    int flags;
    switch (command) {
    case F_GETLK: flags = STUB_LOCK_BY_PROCESS | STUB_LOCK_TEST; break;
    case F_SETLK: flags = STUB_LOCK_BY_PROCESS; break;
    case F_SETLKW: flags = STUB_LOCK_BY_PROCESS | STUB_LOCK_WAIT; break;
    case F_OFD_GETLK: flags = STUB_LOCK_TEST; break;
    case F_OFD_SETLK: flags = 0; break;
    case F_OFD_SETLKW: flags = STUB_LOCK_WAIT; break;
    default: return -EINVAL;
    }
    if (lock->l_type != F_RDLCK && lock->l_type != F_WRLCK && lock->l_type != F_UNLCK) {
        return -EINVAL;
    }
    if (SHARED->start.is_application && (flags & STUB_LOCK_BY_PROCESS) != 0) {
        return range_lock(file, command, lock);
    }
    if (lock->l_whence != SEEK_SET || lock->l_start != 0 || lock->l_len != 0) {
        call_missing("a lock of a part of a file");
    }
    return lock_file(file_number(file), lock->l_type, flags);
}

/* Descriptors -----------------------------------------------------------------------------------*/

static long read_file(struct file *file, const struct iovec *parts, int count)
{
    return read_at(file_number(file), parts, count, STUB_AT_POSITION);
}

static long write_file(struct file *file, const struct iovec *parts, int count)
{
    return write_at(file, parts, count, STUB_AT_POSITION);
}

static void close_file(struct file *file)
{
    (void)file_post(STUB_FILE_CLOSE, file_number(file), 0);
}

/* The supervisor answers fstat for these files, so their mode does not matter. */
static const struct file_ops ops = {.mode = S_IFREG,
                                    .read = read_file,
                                    .write = write_file,
                                    .map = file_map,
                                    .control = control,
                                    .close = close_file};

long file_adopt(long number, int flags)
{
    long fd = file_open(&ops, flags, (void *)number);
    if (fd < 0) {
        (void)file_post(STUB_FILE_CLOSE, number, 0);
    }
    return fd;
}

struct file *file_adopt_unnamed(long number)
{
    struct file *file = file_new(&ops, O_RDONLY, (void *)number);
    if (file == NULL) {
        (void)file_post(STUB_FILE_CLOSE, number, 0);
    }
    return file;
}

void files_discard(const struct stub_message *answer)
{
    int64_t kind = answer->args[STUB_ASKED];
    if (answer->args[0] > 0 &&
        (kind == STUB_FILE_OPEN || kind == STUB_FILE_CHANGE_DIR || kind == STUB_FILE_MAP)) {
        (void)file_post(STUB_FILE_CLOSE, answer->args[0], 0);
    }
}

long file_number(const struct file *file)
{
    return file->ops == &ops ? (long)file->data : 0;
}

static long ask(uint32_t kind, long number, int64_t first, int64_t second, int64_t third)
{
    struct stub_message *request = file_post(kind, number, 0);
    request->args[1] = first;
    request->args[2] = second;
    request->args[3] = third;
    return mail_await(request, NULL);
}

static long list(long number, long buffer, uint32_t len)
{
    struct stub_message *request = file_post(STUB_FILE_LIST, number, 0);
    request->args[1] = len;
    request->args[STUB_ECHO] = buffer;
    return mail_await(request, file_give_answer);
}

/* Returns the error of a call on a socket, a pipe or the like. */
static long error_without_file(long call)
{
    switch (call) {
    case SYS_pread64:
    case SYS_pwrite64:
    case SYS_preadv:
    case SYS_pwritev:
    case SYS_lseek:
    case SYS_fadvise64:
    case SYS_fallocate: return -ESPIPE;
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_ftruncate:
    case SYS_flock: return -EINVAL;
    case SYS_getdents64: return -ENOTDIR;
    default: return CALL_UNKNOWN;
    }
}

long file_data_call(long call, const long *args)
{
    long error = error_without_file(call);
    if (error == CALL_UNKNOWN) {
        return error;
    }
    const struct file *file = file_of(args[0]);
    long number = file != NULL ? file_number(file) : 0;
    if (number == 0) {
        return file != NULL ? error : -EBADF;
    }
    switch (call) {
    case SYS_pread64: return transfer_at(file, args, false, false);
    case SYS_pwrite64: return transfer_at(file, args, true, false);
    case SYS_preadv: return transfer_at(file, args, false, true);
    case SYS_pwritev: return transfer_at(file, args, true, true);
    case SYS_lseek: return ask(STUB_FILE_SEEK, number, args[1], (int)args[2], 0);
    case SYS_fallocate: return ask(STUB_FILE_ALLOCATE, number, (int)args[1], args[2], args[3]);
    case SYS_fsync:
    case SYS_fdatasync: return ask(STUB_FILE_SYNC, number, 0, 0, 0);
    case SYS_ftruncate: return ask(STUB_FILE_TRUNCATE, number, args[1], 0, 0);
    case SYS_flock: return lock_by_flock(number, (int)args[1]);
    case SYS_getdents64: return list(number, args[1], (uint32_t)args[2]);
    default: return 0; /* fadvise */
    }
}
