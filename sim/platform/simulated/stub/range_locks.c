/* The POSIX locks of an application, by which its processes exclude each other from parts of files.
 * They are independent of flock, and of the locks of other programs on the same disk. */
#include <fcntl.h>

#include "file.h"
#include "thread.h"

#define LOCKS_MAX 1024

static struct lock {
    const struct process *owner;
    uint64_t inode;
    int64_t from;
    int64_t to;
    short type;
} locks[LOCKS_MAX];
static size_t lock_count;

static bool overlaps(const struct lock *a, const struct lock *b)
{
    return a->inode == b->inode && a->from < b->to && b->from < a->to;
}

static const struct lock *find_conflict(const struct lock *wanted)
{
    for (const struct lock *held = locks; held < locks + lock_count; held++) {
        if (overlaps(held, wanted) && held->owner != wanted->owner && wanted->type != F_UNLCK &&
            (held->type == F_WRLCK || wanted->type == F_WRLCK)) {
            return held;
        }
    }
    return NULL;
}

/* Adds the part of a lock between two offsets, unless that is empty. */
static void add(struct lock lock, int64_t from, int64_t to)
{
    if (from >= to || lock.type == F_UNLCK) {
        return;
    }
    if (lock_count == LOCKS_MAX) {
        stub_fail("the application holds more than 1024 locks of files", 0);
    }
    lock.from = from;
    lock.to = to;
    locks[lock_count++] = lock;
}

/* Replaces whatever the owner holds in the range. */
static void set(struct file *file, struct lock wanted)
{
    for (size_t i = lock_count; i-- > 0;) {
        const struct lock held = locks[i];
        if (held.owner == wanted.owner && overlaps(&held, &wanted)) {
            locks[i] = locks[--lock_count];
            add(held, held.from, wanted.from);
            add(held, wanted.to, held.to);
            file_changed(file);
        }
    }
    add(wanted, wanted.from, wanted.to);
}

void range_locks_drop(const struct process *owner, struct file *file)
{
    if (file->inode != 0) {
        set(file, (struct lock){owner, file->inode, 0, INT64_MAX, F_UNLCK});
    }
}

long range_lock(struct file *file, int command, struct flock *lock)
{
    if (lock->l_whence != SEEK_SET || lock->l_len < 0) {
        call_missing("a lock that is not counted from the start of its file");
    }
    if (lock->l_start < 0 || lock->l_len > INT64_MAX - lock->l_start) {
        return -EINVAL;
    }
    const struct lock wanted = {current->process, file->inode, lock->l_start,
                                lock->l_len != 0 ? lock->l_start + lock->l_len : INT64_MAX,
                                lock->l_type};
    const struct lock *held = find_conflict(&wanted);
    if (command == F_GETLK) {
        lock->l_type = F_UNLCK;
        if (held != NULL) {
            lock->l_type = held->type;
            lock->l_start = held->from;
            lock->l_len = held->to != INT64_MAX ? held->to - held->from : 0;
            lock->l_pid = (pid_t)held->owner->id;
        }
    } else if (held != NULL) {
        return command == F_SETLKW ? wait_for_files(0) : -EAGAIN;
    } else if (file->inode != 0) {
        set(file, wanted);
    }
    return 0;
}
