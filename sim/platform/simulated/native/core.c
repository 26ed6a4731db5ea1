/* Keeps the supervisor and its stubs on one processor. Only one of them runs at a time, and handing
 * a turn to another processor costs several times as much as a switch on the same one.
 *
 * Now and then the supervisor is let loose for one turn. If the kernel then wakes it on another
 * processor, because that is idle, the stubs follow. So runs side by side spread out. */
#define _GNU_SOURCE /* for sched_getcpu and sched_setaffinity */
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"
#include "isa/isa.h"
#include "native/processes.h"

#define BOUND_TURNS 4096

static cpu_set_t allowed; /* before the supervisor was bound */
static int bound = -1;    /* its processor; -1: it is loose */
static uint32_t turns;
static bool has_run_generated_code;

/* Failures are ignored: they only cost time. */
static void bind_to(pid_t pid, int core)
{
    cpu_set_t set;
    CPU_ZERO(&set);
    CPU_SET(core, &set);
    sched_setaffinity(pid, sizeof(set), &set);
}

static void bind_all(const struct child *child)
{
    for (size_t i = 0; i <= STUB_PROCESSES_MAX; i++) {
        pid_t pid = child->shared->real_ids[i];
        if (pid > 0 && getpgid(pid) == child->pid) { /* the program can overwrite the list */
            bind_to(pid, bound);
        }
    }
}

void core_release(void)
{
    if (bound >= 0) {
        sched_setaffinity(0, sizeof(allowed), &allowed);
        bound = -1;
    }
}

void core_share(struct child *child)
{
    if (bound < 0) {
        if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0 || (bound = sched_getcpu()) < 0) {
            return;
        }
        bind_to(0, bound);
    }
    if (child->core != bound && child->pid != 0) {
        bind_all(child);
    }
    child->core = bound; /* a new process inherits it */
    if (child->pid != 0 && ++turns % BOUND_TURNS == 0) {
        core_release();
    }
}

static bool is_listed(const char *fields, const char *name)
{
    char field[40];
    fmt(field, sizeof(field), "|%s|", name);
    return strstr(fields, field) != NULL;
}

/* The first entry of /proc/cpuinfo gives the model, and a checksum of its features. */
void native_describe_model(struct buf *out)
{
    FILE *file = fopen("/proc/cpuinfo", "re");
    char *line = NULL;
    size_t size = 0;
    uint32_t features = 0;
    while (file != NULL && getline(&line, &size, file) > 1) {
        char name[32];
        int value = 0;
        line[strcspn(line, "\n")] = '\0';
        if (sscanf(line, "%31[^\t:]%*[\t:] %n", name, &value) != 1 || value == 0) {
            continue;
        }
        if (is_listed(isa.cpuinfo_names, name)) {
            buf_printf(out, "%s, ", line + value);
        } else if (is_listed(isa.cpuinfo_numbers, name)) {
            buf_printf(out, "%s %s, ", name, line + value);
        } else if (is_listed(isa.cpuinfo_features, name)) {
            features = (uint32_t)hash64(line, strlen(line), 0);
        }
    }
    if (features != 0) {
        buf_printf(out, "features %08x", features);
    }
    free(line);
    if (file != NULL) {
        (void)fclose(file);
    }
}

static cpu_set_t allowed_cores(void)
{
    cpu_set_t cores = allowed;
    if (bound < 0 && sched_getaffinity(0, sizeof(cores), &cores) != 0) {
        CPU_ZERO(&cores);
    }
    return cores;
}

void core_note_turn(const struct child *child)
{
    has_run_generated_code |= child->shared->generates_code;
}

bool native_may_show_core(void)
{
    const cpu_set_t cores = allowed_cores();
    return has_run_generated_code && CPU_COUNT(&cores) > 1;
}

void native_describe_cores(struct buf *out)
{
    const cpu_set_t cores = allowed_cores();
    buf_add_str(out, "cores");
    for (int core = 0; core < CPU_SETSIZE; core++) {
        int first = core;
        while (CPU_ISSET(core, &cores) && core + 1 < CPU_SETSIZE && CPU_ISSET(core + 1, &cores)) {
            core++;
        }
        if (CPU_ISSET(core, &cores)) {
            buf_printf(out, first == core ? " %d" : " %d-%d", first, core);
        }
    }
}
