/* The limits and settings of a process, and rare flags of its memory and signals. */
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <sys/time.h>

#include "cases.h"
#include "instructions.h"

#define MIB      ((size_t)1 << 20)
#define WRITABLE (PROT_READ | PROT_WRITE)

static void limit(int resource, rlim_t soft)
{
    DO(setrlimit((__rlimit_resource_t)resource, &(struct rlimit){soft, soft + 9}));
}

static char *map(size_t len, int prot, int flags)
{
    return mmap(NULL, len, prot, flags | MAP_ANONYMOUS, -1, 0);
}

CASE(limit_of_files)
{
    int fd = create("file", "12345678");
    limit(RLIMIT_FSIZE, 10);
    (void)signal(SIGXFSZ, SIG_DFL);
    SHOW(write(fd, bytes, 5));
    IN_CHILD(SHOW(write(fd, bytes, 5)));
    SHOW(status_of(child, 0));
    handle(SIGXFSZ, 0);
    SHOW(write(fd, bytes, 5));
    SHOW(pwrite(fd, bytes, 5, 0));
    SHOW(ftruncate(fd, 11));
    SHOW(truncate("file", 11));
    SHOW(truncate("file", 10));
    SHOW(write(MUST(open("/dev/null", O_WRONLY)), bytes, 99));
    SHOW(handled);
}

CASE(limit_of_addresses)
{
    limit(RLIMIT_AS, 100 * MIB);
    char *first = (char *)DO(map(60 * MIB, PROT_NONE, MAP_PRIVATE));
    SHOW(map(60 * MIB, PROT_NONE, MAP_SHARED));
    SHOW(sbrk(60 * MIB));
    SHOW(mremap(first, 60 * MIB, 120 * MIB, MREMAP_MAYMOVE));
    SHOW(mmap(first, 60 * MIB, WRITABLE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == first);
    DO(munmap(first, 60 * MIB));
    SHOW(map(60 * MIB, WRITABLE, MAP_PRIVATE) != MAP_FAILED);
}

CASE(limit_of_data)
{
    limit(RLIMIT_DATA, 5 * MIB);
    char *reserved = (char *)DO(map(9 * MIB, PROT_NONE, MAP_PRIVATE));
    SHOW(map(9 * MIB, WRITABLE, MAP_SHARED) != MAP_FAILED);
    SHOW(mprotect(reserved, 9 * MIB, WRITABLE));
    SHOW(mprotect(reserved, 3 * MIB, WRITABLE));
    SHOW(map(3 * MIB, WRITABLE, MAP_PRIVATE));
}

CASE(limits_of_time_stack_and_signals)
{
    IN_CHILD(limit(RLIMIT_CPU, 0); while (getppid() > 0){});
    SHOW(status_of(child, 0));
    IN_CHILD(limit(RLIMIT_STACK, MIB);
             *((volatile char *)__builtin_frame_address(0) - 2 * MIB) = 1);
    SHOW(status_of(child, 0));
    limit(RLIMIT_SIGPENDING, 0);
    SHOW(sigqueue(getpid(), SIGRTMIN, (union sigval){0}));
}

CASE(long_arguments)
{
    static char word[140000];
    memset(word, 'x', sizeof(word) - 1);
    SHOW(execl("/bin/sh", "sh", "-c", ":", word, NULL));
    word[100000] = '\0';
    DO(execl("/bin/sh", "other", "-c", "read name </proc/$$/comm; echo $name ${#0} $#", word, word,
             word, NULL));
}

static void *lower_priority(void *unused)
{
    DO(setpriority(PRIO_PROCESS, 0, 19));
    return unused;
}

CASE(priorities)
{
    pthread_t thread;
    int before = getpriority(PRIO_PROCESS, 0);
    DO(-pthread_create(&thread, NULL, lower_priority, NULL));
    pthread_join(thread, NULL);
    SHOW(getpriority(PRIO_PROCESS, 0) == before);
    DO(setpgid(0, 0));
    SHOW(setpriority(PRIO_PGRP, 0, 19));
    SHOW(getpriority(PRIO_PGRP, 0));
    SHOW(syscall(SYS_getpriority, 9, 0));
    SHOW(sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){0}));
    SHOW(sched_setscheduler(0, SCHED_IDLE, &(struct sched_param){0}));
    SHOW(sched_getscheduler(0));
}

CASE(options_of_a_process)
{
    static const int pairs[][2] = {
        {PR_SET_KEEPCAPS, PR_GET_KEEPCAPS},     {PR_SET_DUMPABLE, PR_GET_DUMPABLE},
        {PR_SET_TIMERSLACK, PR_GET_TIMERSLACK}, {PR_SET_NO_NEW_PRIVS, PR_GET_NO_NEW_PRIVS},
        {PR_SET_TIMING, PR_GET_TIMING},         {9999, 9999}};
    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        SHOW(prctl(pairs[i][0], 2L, 0L, 0L, 0L));
        SHOW(prctl(pairs[i][0], 1L, 0L, 0L, 0L));
        SHOW(prctl(pairs[i][1], 0L, 0L, 0L, 0L));
    }
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0L, 0L, 0L));
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, 1L, 0L, 0L));
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, 64L, 0L, 0L));
}

CASE(rare_mappings)
{
    char *shared = map_shared(-1, 1);
    SHOW((uintptr_t)map(1, WRITABLE, MAP_PRIVATE | MAP_LOW) >> 31 == 0);
    SHOW(*map(MIB, WRITABLE, MAP_PRIVATE | MAP_GROWSDOWN));
    *shared = 1;
    SHOW(madvise(shared, 1, MADV_FREE));
    SHOW(madvise(shared, 1, MADV_REMOVE));
    SHOW(*shared);
    DO(munmap(shared, 1));
    SHOW(madvise(shared, 1, MADV_WILLNEED));
    int id = MUST(shmget(IPC_PRIVATE, 1, 0400));
    SHOW(shmat(id, NULL, 0));
    DO(shmctl(id, IPC_RMID, NULL));
}

static void show_signal_stack(int signal)
{
    stack_t stack = {0};
    (void)signal;
    DO(sigaltstack(NULL, &stack));
    SHOW((unsigned)stack.ss_flags);
}

CASE(signal_stack_is_disarmed)
{
    SHOW(sigaltstack(&(stack_t){bytes, 4, sizeof(bytes)}, NULL));
    DO(sigaltstack(&(stack_t){bytes, INT32_MIN, sizeof(bytes)}, NULL));
    DO(sigaction(SIGUSR1,
                 &(struct sigaction){.sa_handler = show_signal_stack, .sa_flags = SA_ONSTACK},
                 NULL));
    DO(raise(SIGUSR1));
    show_signal_stack(0);
}

CASE(ready_descriptor_leaves_a_signal_pending)
{
    const sigset_t none = {0};
    handle(SIGUSR1, 0);
    block(SIGUSR1);
    DO(raise(SIGUSR1));
    SHOW(ppoll(&(struct pollfd){create("file", ""), POLLIN, 0}, 1, NULL, &none));
    SHOW(handled);
}

CASE(disarmed_timer)
{
    struct itimerval timer = {{5, 0}, {5, 0}};
    DO(setitimer(ITIMER_REAL, &(struct itimerval){.it_interval = {5, 0}}, NULL));
    DO(getitimer(ITIMER_REAL, &timer));
    SHOW(timer.it_interval.tv_sec);
}

CASE(child_without_sigchld)
{
    child = MUST(syscall(SYS_clone, 0L, 0L, 0L, 0L, 0L));
    if (child == 0) {
        _exit(3);
    }
    SHOW(status_of(child, 0));
    SHOW(status_of(child, __WALL));
}

CASE(stopped_orphan_is_hung_up)
{
    DO(prctl(PR_SET_CHILD_SUBREAPER, 1));
    (void)signal(SIGHUP, SIG_DFL);
    IN_CHILD(setsid(); IN_CHILD(setpgid(0, 0); (void)raise(SIGSTOP)); status_of(child, WUNTRACED));
    DO(status_of(child, 0));
    SHOW(status_of(-1, 0));
}
