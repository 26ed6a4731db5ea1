/* Cases that ask the machine about itself, and that need what the stub does not have. */
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/utsname.h>

#include "guest.h"
#include "instructions.h"

static void print_random(void)
{
    uint64_t bytes;
    memcpy(&bytes, (const void *)getauxval(AT_RANDOM), sizeof(bytes));
    printf("at-random %lx\n", bytes);
    CHECK(getentropy(&bytes, sizeof(bytes)) == 0);
    printf("getrandom %lx\n", bytes);
}

static void print_addresses(void)
{
    void *small = malloc(1);
    void *large = malloc(1 << 20);
    printf("addresses %p %p %p %p %p %lx\n", (void *)&small, small, large, (void *)stdout,
           (const void *)machine_cases, getauxval(AT_SYSINFO_EHDR));
    free(small);
    free(large);
}

static void print_clocks(void)
{
    unsigned core;
    printf("clocks %ld %ld %ld\n", read_ns(CLOCK_MONOTONIC), read_ns(CLOCK_REALTIME),
           read_ns(CLOCK_PROCESS_CPUTIME_ID));
    uint64_t before = read_counter();
    printf("counter %lu %lu\n", before, read_counter_and_core(&core) - before);
    printf("core %u %d\n", core, sched_getcpu());
}

static void print_process(void)
{
    struct utsname names;
    struct sysinfo system;
    struct rlimit files;
    struct rlimit stack;
    struct sigaction action;
    sigset_t blocked;
    cpu_set_t cores;
    CHECK(uname(&names) == 0 && sysinfo(&system) == 0);
    CHECK(getrlimit(RLIMIT_NOFILE, &files) == 0 && getrlimit(RLIMIT_STACK, &stack) == 0);
    CHECK(sigaction(SIGINT, NULL, &action) == 0 && sigprocmask(SIG_BLOCK, NULL, &blocked) == 0);
    CHECK(sched_getaffinity(0, sizeof(cores), &cores) == 0);
    printf("ids %d %d %d %d\n", getpid(), getppid(), getuid(), getgid());
    printf("system %s %s %lu %d\n", names.nodename, names.release, system.totalram,
           CPU_COUNT(&cores));
    printf("limits %lu %lu\n", files.rlim_cur, stack.rlim_cur);
    printf("signals %d %d\n", action.sa_handler == SIG_IGN, sigismember(&blocked, SIGSEGV));
    printf("descriptor %d\n", dup(0));
    printf("path %s\n", getenv("PATH") != NULL ? "set" : "none");
}

static void describe(char **args)
{
    (void)args;
    print_random();
    print_addresses();
    print_clocks();
    print_process();
}

static void free_pages(char **args)
{
    (void)args;
    volatile char *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANON, -1, 0);
    page[0] = 1;
    CHECK(madvise((void *)(uintptr_t)page, 4096, MADV_FREE) == 0);
    CHECK(page[0] == 0);
}

/* Prints the registers that a read of the clock may change. */
static void show_registers(char **args)
{
    static uint64_t left[4];
    struct timespec now;
    (void)args;
    clock_gettime(CLOCK_MONOTONIC, &now);
    read_scratch_registers(left);
    for (int i = 0; i < 4; i++) {
        CHECK(left[i] >> 28 != 7); /* the stub's own addresses */
    }
}

static void pass_bad_pointers(char **args)
{
    void *volatile nowhere = (void *)8;
    void *stub = (void *)0x70000000;
    (void)args;
    CHECK(write(1, nowhere, 5) == -1 && errno == EFAULT);
    CHECK(read(0, nowhere, 5) == -1 && errno == EFAULT);
    CHECK(syscall(SYS_uname, nowhere) == -1 && errno == EFAULT);
    CHECK(munmap(stub, 4096) == -1 && mprotect(stub, 4096, PROT_NONE) == -1);
    CHECK(mmap(stub, 4096, PROT_READ, MAP_PRIVATE | MAP_ANON | MAP_FIXED, -1, 0) == MAP_FAILED);
    printf("alive\n");
}

static void open_other_sockets(char **args)
{
    (void)args;
    CHECK(socket(AF_INET6, SOCK_STREAM, 0) == -1 && errno == EAFNOSUPPORT);
    CHECK(socket(AF_PACKET, SOCK_RAW, 0) == -1 && errno == EAFNOSUPPORT);
    CHECK(socket(AF_INET, SOCK_RAW, 1) == -1 && errno == EPERM);
}

static void copy_input(char **args)
{
    (void)args;
    for (int c; (c = getchar()) != EOF;) {
        CHECK(fputc(c, stderr) == c);
    }
    exit(7);
}

__attribute__((noinline)) void call_by_number(char **args)
{
    printf("result %ld\n", raw_call(strtol(args[0], NULL, 0)));
}

static void fork_child(char **args)
{
    (void)args;
    printf("result %d\n", fork());
}

const struct guest_case machine_cases[] = {
    {"describe", describe},
    {"free-pages", free_pages},
    {"registers", show_registers},
    {"bad-pointers", pass_bad_pointers},
    {"other-sockets", open_other_sockets},
    {"copy-input", copy_input},
    {"call", call_by_number},
    {"fork", fork_child},
    {NULL, NULL},
};
