/* Cases with several processes, which only an application can have. */
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include "guest.h"

static int status_of(pid_t child, int options)
{
    int status = -1;
    CHECK(waitpid(child, &status, options) > 0);
    return status;
}

static void fork_memory(char **args)
{
    static volatile int own = 1;
    volatile int *shared = mmap(NULL, 4, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    pid_t parent = getpid();
    (void)args;
    pid_t child = fork();
    if (child == 0) {
        own = *shared = 2;
        _exit(getppid() == parent && gettid() == getpid() ? 7 : 0);
    }
    CHECK(WEXITSTATUS(status_of(child, 0)) == 7 && own == 1 && *shared == 2);
    CHECK(wait(NULL) == -1 && errno == ECHILD);
}

/* posix_spawn learns of a failed exec through the memory that the child has borrowed. */
static void spawn(char **args)
{
    char name[] = "sh";
    char option[] = "-c";
    char line[] = "echo >&7 && ! echo 2>/dev/null >&8 && exit $X";
    char variable[] = "X=5";
    char *const words[] = {name, option, line, NULL};
    char *const variables[] = {variable, NULL};
    pid_t child;
    (void)args;
    CHECK(dup2(open("/dev/null", O_WRONLY), 7) == 7 && dup3(7, 8, O_CLOEXEC) == 8);
    CHECK(posix_spawn(&child, "/no/such", NULL, NULL, words, variables) == ENOENT);
    CHECK(posix_spawn(&child, "/etc/hosts", NULL, NULL, words, variables) == EACCES);
    CHECK(posix_spawn(&child, "/bin/sh", NULL, NULL, words, variables) == 0);
    CHECK(WEXITSTATUS(status_of(child, 0)) == 5 && fcntl(8, F_GETFD) == FD_CLOEXEC);
}

static void note_signal(int signal)
{
    (void)signal;
}

static void signal_children(char **args)
{
    sigset_t set;
    sigset_t none;
    siginfo_t info;
    (void)args;
    CHECK(sigemptyset(&none) == 0 && sigemptyset(&set) == 0 && sigaddset(&set, SIGCHLD) == 0);
    CHECK(sigaddset(&set, SIGALRM) == 0 && sigprocmask(SIG_BLOCK, &set, NULL) == 0);
    pid_t child = fork();
    if (child == 0) {
        _exit((int)sleep(1));
    }
    CHECK(setpgid(child, child) == 0 && kill(-child, SIGSTOP) == 0);
    CHECK(WIFSTOPPED(status_of(child, WUNTRACED)) && sigwaitinfo(&set, &info) == SIGCHLD);
    CHECK(sleep(5) == 0 && waitpid(child, NULL, WNOHANG) == 0);
    CHECK(kill(child, SIGKILL) == 0 && sigwaitinfo(&set, &info) == SIGCHLD);
    CHECK(info.si_pid == child && info.si_code == CLD_KILLED && info.si_status == SIGKILL);
    CHECK(WTERMSIG(status_of(child, 0)) == SIGKILL && kill(child, 0) == -1 && errno == ESRCH);

    int64_t before_ns = read_ns(CLOCK_MONOTONIC);
    CHECK(signal(SIGALRM, note_signal) != SIG_ERR && alarm(3) == 0);
    CHECK(sigsuspend(&none) == -1 && errno == EINTR);
    CHECK((read_ns(CLOCK_MONOTONIC) - before_ns) / MS == 3000);
    CHECK(sigprocmask(SIG_BLOCK, NULL, &none) == 0 && sigismember(&none, SIGALRM) == 1);
}

static void talk_over_a_pair(char **args)
{
    int ends[2];
    char text[8] = "";
    fd_set readable;
    (void)args;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    if (fork() == 0) {
        CHECK(sleep(2) == 0 && send(ends[1], "hi", 2, 0) == 2 && shutdown(ends[1], SHUT_WR) == 0);
        _exit((int)recv(ends[1], text, sizeof(text), 0));
    }
    for (int seconds = 1; seconds <= 3; seconds += 2) {
        FD_ZERO(&readable);
        FD_SET(ends[0], &readable);
        int ready = select(ends[0] + 1, &readable, NULL, NULL, &(struct timeval){seconds, 0});
        CHECK(ready == (seconds == 3) && (FD_ISSET(ends[0], &readable) != 0) == ready);
    }
    CHECK(recv(ends[0], text, sizeof(text), 0) == 2);
    CHECK(recv(ends[0], text, sizeof(text), 0) == 0);
    int status = 0;
    CHECK(send(ends[0], "bye", 3, 0) == 3 && wait(&status) > 0 && WEXITSTATUS(status) == 3);
}

static void write_more_than_a_pipe_holds(char **args)
{
    static uint32_t words[100000];
    int ends[2];
    (void)args;
    CHECK(pipe(ends) == 0);
    if (fork() == 0) {
        for (uint32_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
            words[i] = i;
        }
        const struct iovec parts[] = {{words, 70000}, {(char *)words + 70000, 330000}};
        _exit(writev(ends[1], parts, 2) != sizeof(words));
    }
    CHECK(close(ends[1]) == 0 && fread(words, sizeof(words), 1, fdopen(ends[0], "r")) == 1);
    for (uint32_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        CHECK(words[i] == i);
    }
    CHECK(status_of(-1, 0) == 0);
}

static int lock(int fd, int command, short type, off_t from, off_t len)
{
    return fcntl(fd, command, &(struct flock){.l_type = type, .l_start = from, .l_len = len});
}

static void lock_ranges(char **args)
{
    int fd = open("/tmp/file", O_RDWR | O_CREAT, 0600);
    (void)args;
    CHECK(lock(fd, F_SETLK, F_WRLCK, 0, 30) == 0 && lock(fd, F_SETLK, F_UNLCK, 10, 10) == 0);
    if (fork() == 0) {
        int64_t before_ns = read_ns(CLOCK_MONOTONIC);
        CHECK(lock(fd, F_SETLK, F_WRLCK, 10, 10) == 0 && lock(fd, F_SETLK, F_RDLCK, 9, 1) == -1);
        CHECK(lock(fd, F_SETLK, F_RDLCK, 29, 0) == -1 && lock(fd, F_SETLKW, F_WRLCK, 0, 0) == 0);
        _exit((read_ns(CLOCK_MONOTONIC) - before_ns + 500 * MS) / (1000 * MS) != 2);
    }
    CHECK(sleep(2) == 0 && close(open("/tmp/file", O_RDONLY)) == 0); /* which ends its locks */
    CHECK(status_of(-1, 0) == 0 && lock(fd, F_SETLK, F_WRLCK, 0, 0) == 0);
}

const struct guest_case process_cases[] = {
    {"fork-memory", fork_memory},
    {"spawn", spawn},
    {"signal-children", signal_children},
    {"pair", talk_over_a_pair},
    {"long-write", write_more_than_a_pipe_holds},
    {"locks", lock_ranges},
    {NULL, NULL},
};
