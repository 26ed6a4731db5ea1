/* Calls that containers and older kernels refuse, so that the test lists their results. */
#include <linux/openat2.h>
#include <linux/sched.h>
#include <sched.h>
#include <sys/rseq.h>
#include <sys/syscall.h>

#include "cases.h"
#include "instructions.h"

SIMULATED(clone3)
{
    struct sigaction action;
    struct {
        struct clone_args known;
        uint64_t unknown;
    } a = {{.flags = CLONE_CLEAR_SIGHAND, .exit_signal = SIGCHLD}, 1};
    show("short", syscall(SYS_clone3, &a, 8));
    show("unknown field", syscall(SYS_clone3, &a, sizeof(a)));
    show("stack", syscall(SYS_clone3, &(struct clone_args){.stack = 4096}, sizeof(a.known)));
    handle(SIGUSR1, 0);
    if ((child = MUST(syscall(SYS_clone3, &a, sizeof(a.known)))) == 0) {
        DO(sigaction(SIGUSR1, NULL, &action));
        show("handler of the child", action.sa_handler != SIG_DFL);
        _exit(3);
    }
    show("status", status_of(child, 0));
    a.known.flags = CLONE_PIDFD;
    show("pidfd", syscall(SYS_clone3, &a, sizeof(a.known)));
}

static int open_with(int dir, const char *path, uint64_t resolve)
{
    return (int)syscall(SYS_openat2, dir, path, &(struct open_how){.resolve = resolve},
                        sizeof(struct open_how));
}

/* Prints the content of the file, or the error, under each of four rules. */
static void print_resolutions(int dir, const char *title, const char *path)
{
    static const uint64_t rules[] = {0, RESOLVE_BENEATH, RESOLVE_IN_ROOT, RESOLVE_NO_SYMLINKS};
    printf("%s", title);
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        char text[3] = "";
        int fd = open_with(dir, path, rules[i]);
        printf(" %s", fd >= 0 && read(fd, text, 2) == 2 ? text : strerrorname_np(errno));
    }
    putchar('\n');
}

SIMULATED(openat2)
{
    DO(mkdir("dir", 0700) | mkdir("dir/sub", 0700) | mkdir("dir/tmp", 0700));
    DO(create("file", "ok") | create("/tmp/file", "ok"));
    DO(create("dir/file", "in") | create("dir/tmp/file", "in"));
    DO(symlink("/tmp/file", "dir/absolute") | symlink("sub/../file", "dir/link"));
    int dir = MUST(open("dir", O_PATH));
    print_resolutions(dir, "up", "../file");
    print_resolutions(dir, "absolute", "absolute");
    print_resolutions(dir, "link", "link");
    print_resolutions(dir, "sub/../file", "sub/../file");
    show("mode", syscall(SYS_openat2, dir, "file", &(struct open_how){.mode = 0600},
                         sizeof(struct open_how)));
    show("magic link", open_with(dir, "/proc/self/cwd/file", RESOLVE_NO_MAGICLINKS));
    show("mount", open_with(dir, "/dev/null", RESOLVE_NO_XDEV));
}

SIMULATED(rseq)
{
    struct rseq *area = (struct rseq *)((char *)__builtin_thread_pointer() + __rseq_offset);
    const uint64_t second_core = 2;
    show("again", syscall(SYS_rseq, area, 32, 0, RSEQ_SIG));
    DO(syscall(SYS_sched_setaffinity, 0, sizeof(second_core), &second_core));
    show("core", area->cpu_id);
    handle(SIGSEGV, SA_RESETHAND);
    show("undisturbed", read_in_section(area, &(int){0}));
    show("aborted", read_in_section(area, NULL));
}
