/* Processes, their signals and timers, and the memory that they share. */
#include <semaphore.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/time.h>

#include "cases.h"

static pthread_mutex_t *mutex;
static sem_t *semaphore;

static void share_both(void)
{
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(mutex = map_shared(-1, sizeof(pthread_mutex_t)), &kind);
    sem_init(semaphore = map_shared(-1, sizeof(sem_t)), 1, 0);
}

static void *lock_and_tell(void *unused)
{
    pthread_mutex_lock(mutex);
    sem_post(semaphore);
    let_others_wait();
    return unused;
}

CASE(shared_mutex)
{
    share_both();
    IN_CHILD(let_others_wait(); lock_and_tell(NULL); pthread_mutex_unlock(mutex));
    SHOW(sem_wait(semaphore));
    SHOW(pthread_mutex_lock(mutex));
}

CASE(owner_of_a_mutex_ends)
{
    share_both();
    in_thread(lock_and_tell);
    DO(sem_wait(semaphore));
    SHOW(pthread_mutex_lock(mutex));
    share_both();
    IN_CHILD(lock_and_tell(NULL); pause());
    DO(sem_wait(semaphore));
    kill(child, SIGKILL);
    SHOW(pthread_mutex_lock(mutex));
}

CASE(semaphore_at_two_addresses)
{
    int fd = create("file", "");
    DO(ftruncate(fd, 4096));
    sem_init(semaphore = map_shared(fd, 4096), 1, 0);
    IN_CHILD(let_others_wait(); sem_post(map_shared(create("file", ""), 4096)));
    SHOW(sem_wait(semaphore));
}

CASE(segment)
{
    struct shmid_ds status = {0};
    int id = MUST(shmget(IPC_PRIVATE, 100, 0600));
    char *memory = shmat(id, NULL, 0);
    DO(shmctl(id, IPC_RMID, NULL));
    IN_CHILD(shmctl(id, IPC_STAT, &status); *memory = (char)status.shm_nattch);
    DO(status_of(child, 0));
    SHOW(*memory);
    SHOW(shmdt(memory));
    SHOW(shmctl(id, IPC_STAT, &status));
}

CASE(advice)
{
    char *page = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    *page = 1;
    SHOW(madvise(page, 1, -1));
    SHOW(madvise(page, 1, MADV_WIPEONFORK));
    IN_CHILD(_exit(*page));
    SHOW(status_of(child, 0));
}

CASE(orphan_is_killed_and_adopted)
{
    share_both();
    DO(prctl(PR_SET_CHILD_SUBREAPER, 1));
    IN_CHILD(IN_CHILD(prctl(PR_SET_PDEATHSIG, SIGUSR1); sem_post(semaphore); pause());
             sem_wait(semaphore));
    SHOW(status_of(child, 0));
    SHOW(status_of(-1, 0));
}

CASE(stop_and_continue)
{
    (void)signal(SIGTSTP, SIG_DFL);
    IN_CHILD(pause());
    DO(setpgid(child, child));
    kill(child, SIGTSTP);
    SHOW(status_of(child, WUNTRACED));
    kill(child, SIGCONT);
    SHOW(status_of(child, WCONTINUED));
    kill(child, SIGSTOP);
    SHOW(status_of(child, WUNTRACED));
    kill(child, SIGTERM);
    SHOW(waitpid(child, NULL, WNOHANG));
    kill(child, SIGCONT);
    SHOW(status_of(child, 0));
}

CASE(ends_of_children)
{
    static char name[] = "./absent";
    SHOW(posix_spawn(&child, name, NULL, NULL, (char *[]){name, NULL}, environ));
    IN_CHILD(abort());
    SHOW(waitpid(child, NULL, WEXITED));
    SHOW(status_of(child, 0));
    (void)signal(SIGCHLD, SIG_IGN);
    IN_CHILD(let_others_wait());
    SHOW(wait(NULL));
}

CASE(queued_signals)
{
    siginfo_t info = {0};
    const sigset_t set = block(SIGRTMIN);
    handle(SIGRTMIN, 0);
    for (int i = 1; i <= 5; i++) {
        DO(sigqueue(getpid(), SIGRTMIN, (union sigval){i}));
    }
    for (int i = 0; i < 2; i++) {
        DO(sigwaitinfo(&set, &info));
        SHOW(info.si_int);
    }
    sigprocmask(SIG_UNBLOCK, &set, NULL);
    SHOW(handled);
}

CASE(ignored_signal_is_dropped)
{
    const sigset_t set = block(SIGUSR1);
    DO(raise(SIGUSR1));
    (void)signal(SIGUSR1, SIG_IGN);
    SHOW(sigtimedwait(&set, NULL, &(struct timespec){0}));
    SHOW(sigaltstack(&(stack_t){.ss_sp = bytes, .ss_size = 10}, NULL));
}

static void post(union sigval value)
{
    sem_post(value.sival_ptr);
}

CASE(timer_with_a_thread)
{
    timer_t timer;
    share_both();
    struct sigevent event = {.sigev_notify = SIGEV_THREAD,
                             .sigev_value.sival_ptr = semaphore,
                             .sigev_notify_function = post};
    DO(timer_create(CLOCK_MONOTONIC, &event, &timer));
    DO(timer_settime(timer, 0, &(struct itimerspec){{0, 1000000}, {0, 1000000}}, NULL));
    DO(sem_wait(semaphore));
    SHOW(sem_wait(semaphore));
    SHOW(clock_gettime(99, &(struct timespec){0}));
}

CASE(timers_of_cpu_time)
{
    timer_t timer;
    handle(SIGUSR1, 0);
    handle(SIGPROF, 0);
    DO(timer_create(CLOCK_THREAD_CPUTIME_ID, &(struct sigevent){.sigev_signo = SIGUSR1}, &timer));
    DO(timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, 1000000}}, NULL));
    DO(setitimer(ITIMER_PROF, &(struct itimerval){.it_value = {0, 2000}}, NULL));
    while (handled < 2) {
        DO(getppid());
    }
    SHOW(handled);
}

CASE(limits)
{
    struct rlimit limit = {9, 8};
    SHOW(setrlimit(RLIMIT_NOFILE, &limit));
    DO(setrlimit(RLIMIT_NOFILE, &(struct rlimit){30, 40}));
    DO(getrlimit(RLIMIT_NOFILE, &limit));
    SHOW(limit.rlim_cur);
    SHOW(dup2(1, 29));
    SHOW(dup2(1, 30));
    SHOW(fcntl(1, F_DUPFD, 29));
    DO(setpriority(PRIO_PROCESS, 0, 25));
    SHOW(getpriority(PRIO_PROCESS, 0));
    DO(setrlimit(RLIMIT_NPROC, &(struct rlimit){0, 0}));
    SHOW(fork());
}

CASE(proc)
{
    pthread_attr_t attributes;
    char start[80];
    DO(prctl(PR_SET_NAME, "a name that is too long"));
    DO(read(MUST(open("/proc/self/stat", O_RDONLY)), bytes, sizeof(bytes)));
    (void)snprintf(start, sizeof(start), "%d (a name that is ) R %d ", getpid(), getppid());
    SHOW(strstr(bytes, start) == bytes);
    SHOW(pthread_getattr_np(pthread_self(), &attributes));
    DO(dup2(create("file", ""), 50));
    bytes[DO(readlink("/proc/self/fd/50", bytes, sizeof(bytes) - 1))] = '\0';
    puts(strrchr(bytes, '/'));
    SHOW(access("/proc/self/fd/51", F_OK));
}

CASE(binary_in_memory_runs)
{
    char *const words[] = {(char[]){"sh"}, (char[]){"-c"}, (char[]){"exit 3"}, NULL};
    int from = MUST(open("/bin/sh", O_RDONLY));
    int fd = MUST(memfd_create("sh", MFD_CLOEXEC));
    SHOW(fexecve(fd, words, environ));
    for (long len; (len = DO(read(from, bytes, sizeof(bytes)))) > 0;) {
        DO(write(fd, bytes, (size_t)len));
    }
    IN_CHILD(DO(fexecve(fd, words, environ)));
    SHOW(status_of(child, 0));
}
