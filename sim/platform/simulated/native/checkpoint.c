#define _GNU_SOURCE /* for syscall */
#include "native/checkpoint.h"

#include <errno.h>
#include <linux/futex.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/duration.h"
#include "child/cpu_time.h"
#include "child/fork.h"
#include "impl.h"
#include "native/processes.h"

#define CHECK_NS (50 * MS_NS) /* between two looks for a process that has died */
/* About the CPU time that the copy of one process takes, with the pages that it then writes. */
#define FORK_NS (15 * MS_NS)
/* The same for a member that is lent to a short run. */
#define LENDING_NS (5 * MS_NS)

struct saved_bytes {
    void *at;
    void *bytes;
    size_t len;
};

struct parked_stub {
    struct child *child;
    pid_t ids[NATIVE_PROCESSES_MAX]; /* of its parked processes; 0: none */
    pid_t copies;                    /* the process group of their present copies; 0: none */
};

struct native_checkpoint {
    struct mem *mem;
    ARRAY(struct parked_stub) stubs;
    bool *is_released; /* for each stub, in memory that forks share */
    ARRAY(struct saved_bytes) mailboxes;
    struct saved_files files;
    bool is_used; /* a fork has changed the shared memory */
};

/* Orders for parked processes -------------------------------------------------------------------*/

static bool has_lost_process(const struct parked_stub *stub)
{
    for (size_t i = 0; i < NATIVE_PROCESSES_MAX; i++) {
        siginfo_t info = {0};
        if (stub->ids[i] != 0 &&
            (waitid(P_PID, (id_t)stub->ids[i], &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
             info.si_pid != 0)) {
            return true;
        }
    }
    return false;
}

static bool await_done(const struct parked_stub *stub, size_t index)
{
    struct stub_checkpoint *shared = &stub->child->shared->checkpoint;
    const struct timespec limit = {0, CHECK_NS};
    for (uint32_t order;
         (order = __atomic_load_n(&shared->orders[index], __ATOMIC_SEQ_CST)) != STUB_ORDER_DONE;) {
        if (syscall(SYS_futex, &shared->orders[index], FUTEX_WAIT, order, &limit, NULL, 0) != 0 &&
            (has_lost_process(stub) || stub->child->shared->state == STUB_BROKEN)) {
            return false;
        }
    }
    return !shared->has_failed;
}

/* Has one process after the other carry out the order. */
static bool order_all(const struct parked_stub *stub, enum stub_order order)
{
    uint32_t *orders = stub->child->shared->checkpoint.orders;
    bool done = true;
    for (size_t i = 0; i < NATIVE_PROCESSES_MAX && done; i++) {
        if (stub->ids[i] != 0) {
            __atomic_store_n(&orders[i], order, __ATOMIC_SEQ_CST);
            syscall(SYS_futex, &orders[i], FUTEX_WAKE, INT32_MAX, NULL, NULL, 0);
            done = await_done(stub, i);
        }
    }
    return done;
}

/* Taking the checkpoint -------------------------------------------------------------------------*/

static bool park(struct parked_stub *stub)
{
    struct stub_shared *shared = stub->child->shared;
    if (stub->child->pid == 0 || (shared->state != STUB_RUNS && shared->state != STUB_EXITED)) {
        return false;
    }
    for (size_t i = 0; i < NATIVE_PROCESSES_MAX; i++) {
        stub->ids[i] = shared->real_ids[i];
        shared->checkpoint.orders[i] = STUB_ORDER_PARK;
    }
    shared->start.allows_ptrace =
        true; /* a fork reads the stacks of copies, which are its siblings */
    shared->checkpoint.is_wanted = true;
    child_resume(stub->child);
    for (size_t i = 0; i < NATIVE_PROCESSES_MAX; i++) {
        if (stub->ids[i] != 0 && (!await_done(stub, i) || !process_memory_can_fork(stub->ids[i]))) {
            return false;
        }
    }
    shared->checkpoint.is_wanted = false;
    shared->turn = 0;
    return true;
}

static void save_bytes(struct native_checkpoint *checkpoint, void *from, const void *to)
{
    size_t len = (size_t)((const char *)to - (char *)from);
    void *bytes = memcpy(mem_alloc(checkpoint->mem, len + 1), from, len);
    *ARRAY_PUSH(checkpoint->mem, checkpoint->mailboxes) = (struct saved_bytes){from, bytes, len};
}

/* Between two turns the inbox is empty. The patches of failpoints are written only once. */
static void save_mailbox(struct native_checkpoint *checkpoint, struct stub_shared *shared)
{
    save_bytes(checkpoint, shared, shared->start.text + shared->start.text_len);
    save_bytes(checkpoint, shared->start.text + sizeof(shared->start.text), shared->inbox);
    save_bytes(checkpoint, shared->outbox, shared->outbox + shared->outbox_len);
    save_bytes(checkpoint, &shared->failpoints,
               shared->failpoints.counters + shared->failpoints.counter_count);
}

/* False if /proc belongs to another namespace, in which processes have other IDs. */
static bool is_proc_ours(void)
{
    char self[32] = "";
    return readlink("/proc/self", self, sizeof(self) - 1) > 0 && strtol(self, NULL, 10) == getpid();
}

struct native_checkpoint *native_checkpoint_take(struct mem *mem)
{
    struct native_checkpoint *checkpoint = mem_zalloc(mem, 1, sizeof(*checkpoint));
    checkpoint->mem = checkpoint->files.mem = mem;
    if (!is_proc_ours() || !saved_files_add(&checkpoint->files, getpid(), NULL)) {
        return NULL;
    }
    list_each (it, children_all()) {
        struct child *child = container_of(it, struct child, link);
        struct parked_stub *stub = ARRAY_PUSH(mem, checkpoint->stubs);
        *stub = (struct parked_stub){.child = child};
        if (!park(stub) ||
            !saved_files_add(&checkpoint->files, child->pid, child->shared->checkpoint.keeps_fd)) {
            return NULL;
        }
        save_mailbox(checkpoint, child->shared);
    }
    core_release();
    checkpoint->is_released = mmap(NULL, checkpoint->stubs.count + 1, PROT_READ | PROT_WRITE,
                                   MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return checkpoint->is_released != MAP_FAILED ? checkpoint : NULL;
}

static int64_t process_cpu_ns(pid_t pid)
{
    clockid_t clock;
    struct timespec used = {0};
    if (clock_getcpuclockid(pid, &clock) == 0) {
        clock_gettime(clock, &used);
    }
    return used.tv_sec * SEC_NS + used.tv_nsec;
}

static int64_t stub_cpu_ns(const pid_t ids[NATIVE_PROCESSES_MAX])
{
    int64_t sum_ns = 0;
    for (size_t i = 0; i < NATIVE_PROCESSES_MAX; i++) {
        sum_ns += ids[i] != 0 ? process_cpu_ns(ids[i]) : 0;
    }
    return sum_ns;
}

void native_keep_lendable(void)
{
    list_each_safe (it, children_all()) {
        struct child *child = container_of(it, struct child, link);
        if (turn_log_is_written(child)) {
            child->shared->checkpoint.has_short_forks = true;
        } else {
            child_end(child);
        }
    }
}

bool native_checkpoint_pays(bool lends_members)
{
    const int64_t fork_ns = lends_members ? LENDING_NS : FORK_NS;
    int64_t gain_ns = (lends_members ? 0 : cpu_time_ns()) - fork_ns;
    list_each (it, children_all()) {
        const pid_t *ids = container_of(it, struct child, link)->shared->real_ids;
        gain_ns += stub_cpu_ns(ids);
        for (size_t i = 0; i < NATIVE_PROCESSES_MAX; i++) {
            gain_ns -= ids[i] != 0 ? fork_ns : 0;
        }
    }
    return gain_ns > 0;
}

int64_t native_checkpoint_cpu_ns(const struct native_checkpoint *checkpoint)
{
    int64_t sum_ns = cpu_time_ns();
    for (size_t i = 0; i < checkpoint->stubs.count; i++) {
        sum_ns += stub_cpu_ns(checkpoint->stubs.items[i].ids);
    }
    return sum_ns;
}

/* Forking ---------------------------------------------------------------------------------------*/

static bool restore(const struct native_checkpoint *checkpoint)
{
    for (size_t i = 0; i < checkpoint->mailboxes.count; i++) {
        const struct saved_bytes *saved = &checkpoint->mailboxes.items[i];
        memcpy(saved->at, saved->bytes, saved->len);
    }
    for (size_t i = 0; i < checkpoint->stubs.count; i++) {
        const struct parked_stub *stub = &checkpoint->stubs.items[i];
        int fd_end = process_descriptors_end(stub->child->pid);
        stub->child->shared->checkpoint.fd_end = fd_end;
        if (fd_end < 0 || !order_all(stub, STUB_ORDER_RESTORE)) {
            return false;
        }
    }
    return saved_files_restore(&checkpoint->files);
}

/* The copies get a process group of their own. */
static bool copy_stub(struct parked_stub *stub)
{
    if (!order_all(stub, STUB_ORDER_FORK)) {
        return false;
    }
    for (size_t i = 0; i < NATIVE_PROCESSES_MAX; i++) {
        pid_t copy = stub->child->shared->real_ids[i];
        if (copy != 0 && setpgid(copy, stub->copies) != 0) {
            return false;
        }
        if (stub->copies == 0) {
            stub->copies = copy;
        }
    }
    return true;
}

/* Returns the result of fork. */
static pid_t fork_supervisor(const struct native_checkpoint *checkpoint)
{
    struct itimerval watchdog; /* a child does not inherit timers */
    getitimer(ITIMER_PROF, &watchdog);
    pid_t pid = fork_bound();
    if (pid != 0) {
        return pid;
    }
    setitimer(ITIMER_PROF, &watchdog, NULL);
    for (size_t i = 0; i < checkpoint->stubs.count; i++) {
        struct child *child = checkpoint->stubs.items[i].child;
        child->pid = checkpoint->stubs.items[i].copies;
        child->is_released = &checkpoint->is_released[i];
        child->core = -1;
    }
    return 0;
}

static bool was_released(const struct native_checkpoint *checkpoint, pid_t pid)
{
    pid_t group = getpgid(pid);
    for (size_t i = 0; i < checkpoint->stubs.count; i++) {
        if (checkpoint->stubs.items[i].copies == group) {
            return __atomic_load_n(&checkpoint->is_released[i], __ATOMIC_SEQ_CST);
        }
    }
    return false;
}

static void reap(pid_t pids)
{
    while (waitpid(pids, NULL, 0) > 0 || errno == EINTR) {
    }
}

/* Reaps copies until the fork has exited. Returns false if one of them has died or failed. */
static bool await_fork(const struct native_checkpoint *checkpoint, pid_t fork_pid)
{
    for (;;) {
        siginfo_t info = {0};
        if (waitid(P_ALL, 0, &info, WEXITED | WNOWAIT) != 0 && errno == EINTR) {
            continue;
        }
        bool has_exited = info.si_code == CLD_EXITED && info.si_status == 0;
        if (!has_exited && !was_released(checkpoint, info.si_pid)) {
            kill(fork_pid, SIGKILL);
            reap(fork_pid);
            return false;
        }
        reap(info.si_pid);
        if (info.si_pid == fork_pid) {
            return true;
        }
    }
}

static void end_copies(struct parked_stub *stub)
{
    siginfo_t info;
    /* If the group has no process left, its ID may belong to a stranger by now. */
    if (stub->copies != 0 &&
        waitid(P_PGID, (id_t)stub->copies, &info, WEXITED | WNOHANG | WNOWAIT) == 0) {
        kill(-stub->copies, SIGKILL);
        reap(-stub->copies);
    }
    stub->copies = 0;
}

enum native_fork native_checkpoint_fork(struct native_checkpoint *checkpoint)
{
    bool is_ready = !checkpoint->is_used || restore(checkpoint);
    checkpoint->is_used = true;
    for (size_t i = 0; i < checkpoint->stubs.count && is_ready; i++) {
        checkpoint->is_released[i] = false;
        is_ready = copy_stub(&checkpoint->stubs.items[i]);
    }
    pid_t pid = is_ready ? fork_supervisor(checkpoint) : -1;
    if (pid == 0) {
        return NATIVE_FORK_INSIDE;
    }
    bool has_exited = pid > 0 && await_fork(checkpoint, pid);
    for (size_t i = 0; i < checkpoint->stubs.count; i++) {
        end_copies(&checkpoint->stubs.items[i]);
    }
    return has_exited ? NATIVE_FORK_EXITED : NATIVE_FORK_FAILED;
}

bool native_checkpoint_resume(struct native_checkpoint *checkpoint)
{
    if (checkpoint->is_used && !restore(checkpoint)) {
        return false;
    }
    for (size_t i = 0; i < checkpoint->stubs.count; i++) {
        const struct parked_stub *stub = &checkpoint->stubs.items[i];
        struct stub_checkpoint *shared = &stub->child->shared->checkpoint;
        if (!order_all(stub, STUB_ORDER_RESUME)) {
            return false;
        }
        memset(shared->keeps_fd, 0, sizeof(shared->keeps_fd));
        stub->child->core = -1;
    }
    saved_files_close(&checkpoint->files);
    return munmap(checkpoint->is_released, checkpoint->stubs.count + 1) == 0;
}
