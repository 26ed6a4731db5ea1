/* Reads the assertions and histories that the user's programs write.
 *
 * Each process with an SDK truncates the file of assertions and writes at its own offset, so
 * several would overwrite each other's lines. A pipe would not do, because the SDK for Go refuses
 * one. So each open gets a file of its own: the path names an empty file with a lease (fcntl(2)),
 * which holds up a writer until the runner has put the next empty file in its place. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"

#define PIECE_BYTES 65536
#define LOOK_MS     10
#define WAITERS_MAX 256
#define ROUNDS_MAX  4
#define STOP_LOOKS  1000

void reports_path(const struct real_machine *m, enum task_report_kind kind, char path[PATH_MAX])
{
    fmt(path, PATH_MAX, "%s-%s", m->dir, kind == REPORT_HISTORY ? "history" : "assertions");
}

/* Passes on the new bytes of a file; from its start, if the last piece is no longer there. */
static void read_file(struct real_task *t, enum task_report_kind kind, struct report_file *file)
{
    uint8_t piece[PIECE_BYTES];
    ssize_t len = pread(file->fd, piece, (size_t)file->last_len, file->offset - file->last_len);
    if (len != file->last_len || hash64(piece, (size_t)len, 0) != file->last_hash) {
        file->offset = file->last_len = 0;
    }
    for (off_t end = lseek(file->fd, 0, SEEK_END);
         file->offset < end && (len = pread(file->fd, piece, sizeof(piece), file->offset)) > 0;) {
        file->offset += len;
        file->last_len = len;
        file->last_hash = hash64(piece, (size_t)len, 0);
        loop_enter(processes_of(t->task.machine));
        t->task.reported(&t->task,
                         &(struct task_report){.kind = kind,
                                               .number = file->writer,
                                               .text = slice_of(piece, (size_t)len)},
                         t->task.data);
    }
}

/* Reads the file that has the path now: the history, and the assertions if there are no leases. */
static void read_named(struct real_task *t, enum task_report_kind kind, const char *path)
{
    struct report_file *file = &t->reports[kind];
    file->fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file->fd >= 0) {
        read_file(t, kind, file);
        (void)close(file->fd);
    } else if (errno != ENOENT) {
        loop_check(processes_of(t->task.machine), -errno, "read a file in TMPDIR");
    }
}

/* Fails while the file is open for writing. A writer causes SIGURG, which does nothing. */
static bool take_lease(int fd)
{
    return fcntl(fd, F_SETSIG, SIGURG) == 0 && fcntl(fd, F_SETLEASE, F_RDLCK) == 0;
}

/* Puts an empty file with a lease at the path of the assertions. */
static void offer_file(struct real_task *t)
{
    char path[PATH_MAX];
    char next[PATH_MAX];
    reports_path(machine_of(t), REPORT_ASSERTIONS, path);
    fmt(next, sizeof(next), "%s-next", path);
    t->offered = open(next, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
    t->has_offer = t->offered >= 0 && take_lease(t->offered);
    loop_check(processes_of(t->task.machine),
               t->offered >= 0 && rename(next, path) == 0 ? 0 : -errno, "create a file in TMPDIR");
    if (t->offered >= 0 && !t->has_offer) {
        (void)close(t->offered);
    }
}

/* Leaves one process waiting for a file that has lost its name. The others are stopped and
 * continued, which makes Linux begin their opens again. Each has to stop first: SIGCONT cancels a
 * pending stop, and Linux leaves a waiter out of its list for a moment when the one before it goes.
 * Returns true if there were others. */
static bool turn_others_away(const struct real_task *t, int fd)
{
    pid_t waiters[WAITERS_MAX];
    size_t count = procfs_lease_waiters(fd, waiters, WAITERS_MAX);
    for (size_t i = 1; i < count; i++) {
        (void)kill(waiters[i], SIGSTOP);
    }
    for (size_t i = 1; i < count; i++) {
        for (int looks = 0; looks < STOP_LOOKS && !procfs_is_stopped(waiters[i]); looks++) {
            (void)poll(NULL, 0, 1);
        }
    }
    for (size_t i = 1; i < count && !machine_of(t)->paused; i++) {
        (void)kill(waiters[i], SIGCONT);
    }
    return count > 1;
}

static void admit_writers(uv_timer_t *timer)
{
    struct processes *p = container_of(timer, struct processes, lease_timer);
    list_each (it, &p->children) {
        struct real_task *t = container_of(it, struct real_task, link);
        int fd = t->offered;
        if (t->has_offer && fcntl(fd, F_GETLEASE) == F_UNLCK) {
            offer_file(t);
            for (int round = 0; round < ROUNDS_MAX && turn_others_away(t, fd); round++) {
            }
            (void)fcntl(fd, F_SETLEASE, F_UNLCK);
            *ARRAY_PUSH(p->platform.mem, t->given) =
                (struct report_file){.fd = fd, .writer = ++t->writers};
            t->task.reported(&t->task, &(struct task_report){.kind = REPORT_ASSERTIONS},
                             t->task.data);
        }
    }
}

void reports_begin(struct real_task *t)
{
    offer_file(t);
    uv_timer_start(&processes_of(t->task.machine)->lease_timer, admit_writers, LOOK_MS, LOOK_MS);
}

/* Reads the files that writers have got, and closes those that have none left. */
static void read_given(struct real_task *t, bool has_ended)
{
    size_t kept = 0;
    for (size_t i = 0; i < t->given.count; i++) {
        struct report_file *file = &t->given.items[i];
        bool is_complete = has_ended || take_lease(file->fd);
        if (!processes_of(t->task.machine)->finished) {
            read_file(t, REPORT_ASSERTIONS, file);
        }
        if (is_complete) {
            (void)close(file->fd);
        } else {
            t->given.items[kept++] = *file;
        }
    }
    t->given.count = kept;
}

void reports_read(struct real_task *t, bool has_ended)
{
    read_given(t, has_ended);
    if (has_ended && t->has_offer) {
        (void)close(t->offered);
        t->has_offer = false;
    }
    for (enum task_report_kind kind = 0; kind <= REPORT_HISTORY && t->task.reported != NULL &&
                                         !processes_of(t->task.machine)->finished;
         kind++) {
        char path[PATH_MAX];
        reports_path(machine_of(t), kind, path);
        read_named(t, kind, path);
        if (has_ended) {
            (void)unlink(path);
            t->reports[kind] = (struct report_file){0};
        }
    }
}
