/* The real processes of a stub: the start of the first, the handing over of turns, and their end.
 * All are children of this process, in one group. */
#define _GNU_SOURCE /* for memfd_create and syscall */
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/duration.h"
#include "impl.h"
#include "native/checkpoint.h"
#include "native/processes.h"

#define IMAGE_FD   4 /* in the new process */
#define IMAGE_PATH "/proc/self/fd/4"
#define FD_MIN     5            /* descriptors below this are replaced in the new process */
#define CHECK_NS   (50 * MS_NS) /* between two looks at a process that keeps its turn */
#ifndef MFD_EXEC
#define MFD_EXEC 0x10 /* since Linux 6.3 */
#endif

static_assert(NATIVE_PROCESSES_MAX == STUB_PROCESSES_MAX + 1);

static bool allows_ptrace;
static struct list children = {&children, &children};
static int64_t copies_cpu_ns;

struct list *children_all(void)
{
    return &children;
}

int64_t native_copies_cpu_ns(void)
{
    return copies_cpu_ns;
}

void native_allow_ptrace(void)
{
    allows_ptrace = true;
}

size_t native_process_ids(struct node *node, int pids[NATIVE_PROCESSES_MAX])
{
    const struct native *native = node_attached(node);
    size_t count = 0;
    for (size_t i = 0; native != NULL && native->child.pid != 0 && i < NATIVE_PROCESSES_MAX; i++) {
        pid_t pid = native->child.shared->real_ids[i];
        if (pid > 0 && getpgid(pid) == native->child.pid) { /* the program can overwrite the list */
            pids[count++] = pid;
        }
    }
    return count;
}

/* Returns the descriptor of a file in memory, or -1. */
static int memory_file(const char *name, unsigned flags, size_t size)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < size) {
        errno = EFBIG; /* instead of the signal that ftruncate would send */
        return -1;
    }
    int low = memfd_create(name, MFD_CLOEXEC | flags);
    if (low < 0 && errno == EINVAL) {
        low = memfd_create(name, MFD_CLOEXEC);
    }
    if (low < 0) {
        return -1;
    }
    int fd = ftruncate(low, (off_t)size) == 0 ? fcntl(low, F_DUPFD_CLOEXEC, FD_MIN) : -1;
    int error = errno;
    close(low);
    errno = error;
    return fd;
}

int child_prepare(struct child *child)
{
    *child = (struct child){.core = -1};
    int fd = memory_file("quorate-shared", 0, sizeof(*child->shared));
    if (fd < 0) {
        return errno;
    }
    child->shared_fd = fd;
    void *shared = mmap(NULL, sizeof(*child->shared), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (shared == MAP_FAILED) {
        return errno;
    }
    child->shared = shared;
    list_push_back(&children, &child->link);
    return 0;
}

/* The process gets a group of its own, so that signals from the terminal reach only its
 * supervisor. */
static int spawn(struct child *child, int image)
{
    static char name[] = "quorate-stub";
    char *const args[] = {name, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, child->shared_fd, STUB_SHARED_FD);
    posix_spawn_file_actions_adddup2(&actions, image, IMAGE_FD);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    int error = posix_spawn(&child->pid, IMAGE_PATH, &actions, &attributes, args, args + 1);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

int child_spawn(struct child *child)
{
    size_t size = (size_t)(stub_image_end - stub_image);
    int image = memory_file("quorate-stub", MFD_EXEC, size);
    if (image < 0) {
        return errno;
    }
    core_share(child);
    child->shared->start.supervisor = getpid();
    child->shared->start.allows_ptrace = allows_ptrace;
    child->shared->turn = 1;
    int error = write(image, stub_image, size) == (ssize_t)size ? spawn(child, image) : ENOMEM;
    child->pid = error == 0 ? child->pid : 0;
    close(image);
    close(child->shared_fd);
    child->shared_fd = 0;
    return error;
}

void child_resume(struct child *child)
{
    core_share(child);
    __atomic_store_n(&child->shared->turn, 1, __ATOMIC_SEQ_CST);
    syscall(SYS_futex, &child->shared->turn, FUTEX_WAKE, 1, NULL, NULL, 0);
}

static int64_t cpu_ns(pid_t pid)
{
    clockid_t clock;
    struct timespec used;
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0) {
        return 0;
    }
    return used.tv_sec * SEC_NS + used.tv_nsec;
}

/* Reaps the processes that the stub has told to exit. Returns true if one has ended in another way.
 * That one is left for child_end, so that the ID of the group stays in use. */
static bool has_died(struct child *child)
{
    if (child->is_released != NULL) {
        return false; /* if a copy dies, its parent kills this process */
    }
    for (;;) {
        siginfo_t info = {0};
        if (waitid(P_PGID, (id_t)child->pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0) {
            child->pid = 0; /* SIGCHLD is ignored, and none is left */
            return true;
        }
        if (info.si_pid == 0) {
            return false;
        }
        if (info.si_code != CLD_EXITED || info.si_status != 0 || info.si_pid == child->pid) {
            child->signal = info.si_code != CLD_EXITED ? info.si_status : 0;
            return true;
        }
        (void)waitpid(info.si_pid, NULL, 0);
        child->reaped++;
    }
}

enum turn_result child_await(struct child *child, int64_t stuck_ns)
{
    struct stub_shared *shared = child->shared;
    int64_t seen_clock_ns = -1;
    int64_t seen_cpu_ns = 0;
    pid_t seen_id = 0;
    while (__atomic_load_n(&shared->turn, __ATOMIC_SEQ_CST) != 0) {
        const struct timespec limit = {0, CHECK_NS};
        if (syscall(SYS_futex, &shared->turn, FUTEX_WAIT, 1, &limit, NULL, 0) == 0 ||
            errno == EAGAIN) {
            continue;
        }
        if (has_died(child)) {
            return TURN_DIED;
        }
        int64_t clock_ns = __atomic_load_n(&shared->clock_ns, __ATOMIC_RELAXED);
        /* Another process of an application can take over while the clock stands still. */
        pid_t id = __atomic_load_n(&shared->running.real_id, __ATOMIC_RELAXED);
        if (clock_ns != seen_clock_ns || id != seen_id) {
            seen_clock_ns = clock_ns;
            seen_id = id;
            seen_cpu_ns = cpu_ns(id);
        } else if (cpu_ns(id) - seen_cpu_ns > stuck_ns) {
            return TURN_STUCK;
        }
    }
    return child->reaped < shared->real_exits && has_died(child) ? TURN_DIED : TURN_RETURNED;
}

static void release_copies(const struct child *child)
{
    for (size_t i = 0; i < NATIVE_PROCESSES_MAX; i++) {
        if (child->shared->real_ids[i] > 0) {
            copies_cpu_ns += cpu_ns(child->shared->real_ids[i]);
        }
    }
    __atomic_store_n(child->is_released, true, __ATOMIC_SEQ_CST);
    kill(-child->pid, SIGKILL);
}

void child_end(struct child *child)
{
    if (child->is_released != NULL) {
        release_copies(child);
    } else if (child->pid != 0) {
        kill(-child->pid, SIGKILL);
        while (waitpid(-child->pid, NULL, 0) > 0 || errno == EINTR) {
        }
    }
    core_release();
    if (child->shared != NULL) {
        list_remove(&child->link);
        munmap(child->shared, sizeof(*child->shared));
    }
    if (child->shared_fd != 0) {
        close(child->shared_fd);
    }
    *child = (struct child){.core = -1};
}

void child_move(struct child *to, struct child *from)
{
    child_end(to);
    list_remove(&from->link);
    *to = *from;
    list_push_back(&children, &to->link);
    *from = (struct child){.core = -1};
}

void native_end_all(void)
{
    list_each_safe (it, &children) {
        child_end(container_of(it, struct child, link));
    }
}
