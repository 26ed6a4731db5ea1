/* What the program learns about its machine, its process and its user: the same everywhere. */
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include "base/duration.h"
#include "parts.h"

#define MEMORY_BYTES (UINT64_C(8) << 30)

static long get_names(struct utsname *names)
{
    static const struct utsname fixed = {
        .sysname = "Linux", .release = "6.1.0", .version = "#1", .machine = "x86_64"};
    memcpy(names, &fixed, sizeof(fixed));
    memcpy(names->nodename, SHARED->start.host_name, sizeof(SHARED->start.host_name));
    return 0;
}

static long get_system(struct sysinfo *system)
{
    memset(system, 0, sizeof(*system));
    system->uptime = SHARED->clock_ns / SEC_NS;
    system->totalram = MEMORY_BYTES;
    system->freeram = MEMORY_BYTES / 2;
    system->procs = 1;
    system->mem_unit = 1;
    return 0;
}

static long get_limit(int resource, struct rlimit *limit)
{
    if (limit != NULL) {
        limit->rlim_max = resource == RLIMIT_STACK    ? STACK_BYTES
                          : resource == RLIMIT_NOFILE ? STUB_FILES_MAX
                                                      : RLIM_INFINITY;
        limit->rlim_cur = limit->rlim_max;
    }
    return 0;
}

static long get_random(void *bytes, size_t len)
{
    len = MIN(len, STUB_PAYLOAD_MAX);
    random_fill(bytes, len);
    return (long)len;
}

long machine_call(long number, const long *args)
{
    switch (number) {
    case SYS_getrandom: return get_random((void *)args[0], (size_t)args[1]);
    case SYS_getpid:
    case SYS_getpgrp:
    case SYS_getpgid:
    case SYS_getsid: return PID;
    case SYS_getppid: return 1;
    case SYS_getuid:
    case SYS_geteuid:
    case SYS_getgid:
    case SYS_getegid: return USER;
    case SYS_getpriority: return 20; /* stands for a nice value of 0 */
    case SYS_uname: return get_names((void *)args[0]);
    case SYS_sysinfo: return get_system((void *)args[0]);
    case SYS_getrusage: memset((void *)args[1], 0, sizeof(struct rusage)); return 0;
    case SYS_getrlimit: return get_limit((int)args[0], (void *)args[1]);
    case SYS_prlimit64: return get_limit((int)args[1], (void *)args[3]);
    case SYS_prctl: return args[0] == PR_SET_NAME || args[0] == PR_SET_PDEATHSIG ? 0 : -EINVAL;
    case SYS_getgroups:
    case SYS_setpriority:
    case SYS_setrlimit: return 0;
    default: return CALL_UNKNOWN;
    }
}
