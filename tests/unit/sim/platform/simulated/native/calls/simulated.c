/* Cases that need faults or exact times, and the calls that differ from Linux. */
#include <linux/membarrier.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/xattr.h>

#include "cases.h"
#include "instructions.h"

#define AT                                                                              \
    (struct sockaddr *)&(struct sockaddr_in){                                           \
        .sin_family = AF_INET, .sin_port = htons(80), .sin_addr = {htonl(0x0a000002)}}, \
        sizeof(struct sockaddr_in)

static long now_ms(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Prints the error of a call, and the seconds that it has taken. */
#define TIMED(call)                                                                           \
    do {                                                                                      \
        long start_ms = now_ms(CLOCK_MONOTONIC);                                              \
        const char *error = (call) < 0 ? strerrorname_np(errno) : "done";                     \
        printf("%s after %ld s\n", error, (now_ms(CLOCK_MONOTONIC) - start_ms + 500) / 1000); \
    } while (0)

SIMULATED(serve)
{
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    int echo = socket(AF_INET, SOCK_DGRAM, 0);
    DO(bind(listener, AT) | bind(echo, AT));
    DO(listen(listener, 9));
    for (struct sockaddr from;;) {
        long len = DO(recvfrom(echo, bytes, 9, 0, &from, &(socklen_t){sizeof(from)}));
        DO(sendto(echo, bytes, (size_t)len, 0, &from, sizeof(from)));
    }
}

SIMULATED(take_port)
{
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    must("bind", bind(listener, AT));
    DO(listen(listener, 1));
    DO(connect(socket(AF_INET, SOCK_STREAM, 0), AT));
    close(MUST(accept(listener, NULL, NULL)));
    let_others_wait();
}

static int sharing_listener(uint32_t address)
{
    const struct sockaddr_in at = {
        .sin_family = AF_INET, .sin_port = htons(80), .sin_addr = {htonl(address)}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    DO(set_option(fd, SOL_SOCKET, SO_REUSEPORT, 1));
    DO(bind(fd, (const struct sockaddr *)&at, sizeof(at)));
    must("listen", listen(fd, 1));
    return fd;
}

SIMULATED(share_port)
{
    int wildcard = sharing_listener(INADDR_ANY);
    int own = sharing_listener(0x0a000002);
    (void)sharing_listener(INADDR_LOOPBACK);
    DO(accept(own, NULL, NULL));
    close(own);
    DO(accept(wildcard, NULL, NULL));
    puts("own address, then wildcard");
}

SIMULATED(dial_twice)
{
    for (int i = 0; i < 2; i++) {
        DO(connect(socket(AF_INET, SOCK_STREAM, 0), AT));
        sleep(1);
    }
}

static int connected(int name, int value)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    DO(set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1) | set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, 10) |
       set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, 2) | set_option(fd, IPPROTO_TCP, name, value));
    DO(connect(fd, AT));
    return fd;
}

static void write_late(int fd)
{
    sleep(2);
    DO(write(fd, "x", 1));
    TIMED(read(fd, bytes, 1));
}

/* The link is cut after a second. */
SIMULATED(timeouts)
{
    IN_CHILD(write_late(connected(TCP_USER_TIMEOUT, 7000)));
    IN_CHILD(TIMED(read(connected(TCP_KEEPCNT, 3), bytes, 1)));
    IN_CHILD(TIMED(read(connected(TCP_USER_TIMEOUT, 39000), bytes, 1)));
    IN_CHILD(sleep(2); TIMED(connect(socket(AF_INET, SOCK_STREAM, 0), AT)));
    write_late(connected(TCP_KEEPCNT, 3));
}

SIMULATED(ping)
{
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    DO(connect(fd, AT));
    for (int i = 0; i < 3; i++) {
        DO(write(fd, "ping", 4));
        sleep(1);
        show("echo", read(fd, bytes, 9));
    }
}

SIMULATED(deadlines)
{
    struct itimerspec end = {0};
    sem_t never;
    timer_t timer;
    int fd = timerfd_create(CLOCK_REALTIME, 0);
    const sigset_t set = block(SIGALRM);
    sem_init(&never, 0, 0);
    clock_gettime(CLOCK_REALTIME, &end.it_value);
    end.it_value.tv_sec += 10;
    DO(timerfd_settime(fd, TFD_TIMER_ABSTIME, &end, NULL) |
       timer_create(CLOCK_REALTIME, NULL, &timer));
    DO(timer_settime(timer, TIMER_ABSTIME, &end, NULL));
    IN_CHILD(TIMED(clock_nanosleep(CLOCK_REALTIME, 0, &(struct timespec){10, 0}, NULL)));
    IN_CHILD(TIMED(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &end.it_value, NULL)));
    IN_CHILD(TIMED(sem_timedwait(&never, &end.it_value) + 1));
    IN_CHILD(TIMED(read(fd, bytes, 8)));
    TIMED(sigwaitinfo(&set, NULL));
    pause();
}

SIMULATED(stores)
{
    int fd = create("file", "old old\n");
    char *memory = map_shared(fd, 8);
    memset(memory, 'A', 3);
    DO(msync(memory, 8, MS_SYNC));
    memset(memory + 4, 'B', 3);
    DO(fsync(create("/dev/shm/memory", "")));
    pause();
}

static int ends[2];

static void *close_and_write(void *unused)
{
    let_others_wait();
    close(ends[0]);
    DO(write(ends[1], "x", 1));
    return unused;
}

SIMULATED(waits)
{
    DO(pipe(ends));
    in_thread(close_and_write);
    show("read of a closed descriptor", read(ends[0], bytes, 1));
    DO(setitimer(ITIMER_PROF, &(struct itimerval){.it_value = {1, 0}}, NULL));
    sleep(5);
    show("seconds of CPU time", now_ms(CLOCK_PROCESS_CPUTIME_ID) / 1000);
}

SIMULATED(random)
{
    print_random_instructions();
}

SIMULATED(core)
{
    DO(socket(AF_INET, SOCK_STREAM, 0));
    print_core();
    DO(sched_setaffinity(0, sizeof(unsigned long), (const cpu_set_t *)&(unsigned long[16]){2}));
    print_core();
}

SIMULATED(newer_calls)
{
    uint32_t attributes[14];
    show("unregistered", syscall(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0));
    DO(syscall(SYS_membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0));
    show("barrier", syscall(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0));
    show("attributes", syscall(SYS_sched_getattr, 1, attributes, sizeof(attributes), 0));
    DO(syscall(SYS_sched_setattr, 0, attributes, 0));
    int64_t before_ms = now_ms(CLOCK_MONOTONIC);
    DO(syscall(SYS_epoll_pwait2, epoll_create1(0), bytes, 1, &(struct timespec){2, 0}, NULL, 8));
    show("seconds", (now_ms(CLOCK_MONOTONIC) - before_ms) / 1000);
    DO(read(open("/sys/devices/system/cpu/possible", O_RDONLY), memset(bytes, 0, 9), 8));
    (void)fputs(bytes, stdout);
}

SIMULATED(socket_option)
{
    DO(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends));
    DO(set_option(ends[0], SOL_SOCKET, SO_TIMESTAMP, 1) | write(ends[1], "x", 1));
    DO(recv(ends[0], bytes, 1, MSG_PEEK));
    DO(recvmsg(ends[0], &(struct msghdr){.msg_control = bytes, .msg_controllen = 99}, 0));
}

SIMULATED(urgent)
{
    send(socket(AF_INET, SOCK_STREAM, 0), "x", 1, MSG_OOB);
}

SIMULATED(seal)
{
    fcntl(memfd_create("file", MFD_ALLOW_SEALING), F_ADD_SEALS, F_SEAL_GROW);
}

SIMULATED(unacknowledged)
{
    int fd = connected(TCP_KEEPCNT, 3);
    for (int i = 0, count = -1; i < 2; i++) {
        DO(write(fd, "abc", 3));
        sleep(2);
        DO(ioctl(fd, TIOCOUTQ, &count));
        SHOW(count);
    }
}

/* Prints the reason of a listed difference that no longer exists. */
static void differs(bool does, const char *reason)
{
    if (!does) {
        puts(reason);
    }
}

#define FAILS(call, error) ((call) < 0 && errno == (error))

/* Each of these is what some Linux does, so a portable program has to allow for it. */
SIMULATED(differences)
{
    static const long newer[] = {SYS_io_uring_setup, SYS_pidfd_open,    SYS_statx,
                                 SYS_get_mempolicy,  SYS_set_mempolicy, SYS_mbind};
    struct stat status;
    int fd = create("file", "text");
    int stream = socket(AF_INET, SOCK_STREAM, 0);
    for (size_t i = 0; i < sizeof(newer) / sizeof(newer[0]); i++) {
        differs(FAILS(syscall(newer[i], 0, 0, 0), ENOSYS), "some kernels lack the call");
    }
    differs(FAILS(pkey_alloc(0, 0), ENOSPC), "as on a CPU without protection keys");
    differs(FAILS(set_option(stream, IPPROTO_TCP, TCP_INQ, 1), ENOPROTOOPT),
            "older kernels lack the option");
    differs(FAILS(fcntl(fd, F_SETLEASE, F_WRLCK), EINVAL), "as with fs.leases-enable = 0");
    differs(FAILS(prctl(PR_SET_SECCOMP, 1), EINVAL), "as without CONFIG_SECCOMP");
    differs(FAILS(socket(AF_INET6, SOCK_STREAM, 0), EAFNOSUPPORT), "as with ipv6.disable=1");
    differs(FAILS(open(".", O_TMPFILE | O_RDWR, 0600), EOPNOTSUPP), "NFS has no O_TMPFILE");
    differs(FAILS(fsetxattr(fd, "user.a", "", 0, 0), EOPNOTSUPP), "NFS 3 has no attributes");
    DO(futimens(fd, (struct timespec[]){{5, 0}, {5, 0}}));
    DO(pread(fd, bytes, 1, 0));
    differs(fstat(fd, &status) == 0 && status.st_atime == 5, "as with the mount option noatime");
    differs(setrlimit(RLIMIT_NOFILE, &(struct rlimit){65536, 65536}) == 0,
            "as with CAP_SYS_RESOURCE");
    differs(setpriority(PRIO_PROCESS, 0, -5) == 0, "as with a high RLIMIT_NICE");
    DO(pipe(ends));
    differs(FAILS(fcntl(ends[0], F_SETPIPE_SZ, 1 << 20), EPERM), "as with a low fs.pipe-max-size");
}
