#define _DEFAULT_SOURCE
#include "twice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/fmt.h"
#include "cmd.h"

#define SHIFT_BYTES 1234567
#define FILL        0xA7
#define STUCK       "simulator/stuck"

/* What another process has printed about its run. */
struct answer {
    unsigned long long hash;
    unsigned long long events;
    int is_stuck;
    char last_event[1024]; /* its trace line, if the trace was asked for */
};

int twice_take(struct twice_part *part, const char *value)
{
    unsigned long long events = 0;
    unsigned long long shift = 0;
    if (sscanf(value, "%llu,%llu,%d", &events, &shift, &part->fill) != 3) {
        return ERR_USAGE;
    }
    part->asked = true;
    part->events_max = events;
    part->shift = shift;
    return 0;
}

void *twice_shift(const struct twice_part *part)
{
    return part->shift > 0 ? malloc(part->shift) : NULL;
}

void twice_unshift(void *shift)
{
    free(shift);
}

void twice_answer(uint64_t hash, uint64_t events, const char *fingerprint)
{
    cmd_say(stdout, "%016llx %llu %d\n", (unsigned long long)hash, (unsigned long long)events,
            strcmp(fingerprint, STUCK) == 0);
}

__attribute__((format(printf, 2, 3))) static char *word_of(struct mem *mem, const char *format, ...)
{
    struct buf text = {.mem = mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    (void)buf_cstr(&text);
    return (char *)text.ptr;
}

/* Writes the last words: the scenario and its programs. */
static void add_programs(const struct twice_run *a, struct mem *mem, char **argv)
{
    const struct app_commands *apps = a->apps;
    for (const struct app_command *c = apps->named; c < apps->named + apps->count; c++) {
        *argv++ =
            word_of(mem, "--app=%.*s=%s", (int)c->name.len, (const char *)c->name.ptr, c->line);
    }
    if (apps->wait_ns != 0) {
        *argv++ = word_of(mem, "--wait=%lldns", (long long)apps->wait_ns);
    }
    *argv++ = word_of(mem, "%s%s", a->path[0] == '-' ? "./" : "", a->path);
    *argv++ = apps->beside != NULL ? word_of(mem, "--") : NULL;
    for (size_t i = 0; apps->beside != NULL && apps->beside[i] != NULL; i++) {
        *argv++ = word_of(mem, "%s", apps->beside[i]);
    }
}

/* Starts this program again with these options, and returns its output. With `other`, the process
 * has other heap addresses and other bytes in fresh memory; that is its only difference from a
 * process without `other`. */
static FILE *spawn(const struct twice_run *a, bool other, uint64_t events, bool trace, pid_t *pid)
{
    char seed[32];
    char until[48];
    char answer[64];
    int ends[2];
    char limit[48];
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    size_t beside = 0;
    while (a->apps->beside != NULL && a->apps->beside[beside] != NULL) {
        beside++;
    }
    char **argv = mem_zalloc(mem_pool_mem(pool), 64 + beside, sizeof(argv[0]));
    char only[128];
    int n = 0;
    fmt(seed, sizeof(seed), "--seed=%llu", (unsigned long long)a->seed);
    fmt(until, sizeof(until), "--until=%lldns", (long long)a->until_ns);
    fmt(answer, sizeof(answer), "--answer=%llu,%d,%d", (unsigned long long)events,
        other ? SHIFT_BYTES : 0, other ? FILL : -1);
    char *const words[] = {"quorate", "run", seed, answer};
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        argv[n++] = words[i];
    }
    if (a->until_ns != INT64_MAX) {
        argv[n++] = until;
    }
    fmt(limit, sizeof(limit), "--max-events=%llu", (unsigned long long)a->events_limit);
    if (a->events_limit != 0) {
        argv[n++] = limit;
    }
    (void)snprintf(only, sizeof(only), "--case=%s", a->only != NULL ? a->only : "");
    if (a->only != NULL) {
        argv[n++] = only;
    }
    char *on = strdup(a->on != NULL ? a->on : "sim");
    char *flags = a->on != NULL && a->flags != NULL ? strdup(a->flags) : NULL;
    argv[n++] = "--on";
    argv[n++] = on;
    if (flags != NULL) {
        argv[n++] = "--flag";
        argv[n++] = flags;
    }
    if (a->on != NULL && a->env != NULL) {
        argv[n++] = "--env";
        argv[n++] = mem_strdup(mem_pool_mem(pool), a->env, strlen(a->env));
    }
    if (a->tls) {
        argv[n++] = "--tls";
    }
    char *programs = a->on != NULL && a->programs != NULL ? strdup(a->programs) : NULL;
    if (programs != NULL) {
        argv[n++] = "--program";
        argv[n++] = programs;
    }
    char trace_word[] = "--trace";
    if (trace) {
        argv[n++] = trace_word;
    }
    add_programs(a, mem_pool_mem(pool), argv + n);
    FILE *out = NULL;
    (void)fflush(NULL);
    if (pipe(ends) == 0) {
        *pid = fork();
        if (*pid == 0) {
            dup2(ends[1], STDOUT_FILENO);
            close(ends[0]);
            close(ends[1]);
            execv("/proc/self/exe", argv);
            _exit(127);
        }
        close(ends[1]);
        out = *pid > 0 ? fdopen(ends[0], "r") : NULL;
    }
    free(programs);
    free(flags);
    free(on);
    mem_pool_free(pool);
    return out;
}

/* Runs the scenario in another process, and reads the last two lines of its output. */
static int ask(const struct twice_run *a, bool other, uint64_t events, bool trace,
               struct answer *got)
{
    char text[2][sizeof(got->last_event)] = {"", ""};
    int at = 0;
    int status = 0;
    pid_t pid = -1;
    FILE *out = spawn(a, other, events, trace, &pid);
    if (out == NULL) {
        return ERR_IO;
    }
    while (fgets(text[at], sizeof(text[at]), out) != NULL) {
        at ^= 1;
    }
    (void)fclose(out);
    waitpid(pid, &status, 0);
    if (sscanf(text[at ^ 1], "%llx %llu %d", &got->hash, &got->events, &got->is_stuck) != 3) {
        return ERR_IO;
    }
    fmt(got->last_event, sizeof(got->last_event), "%s", text[at]);
    return 0;
}

static bool agree_after(const struct twice_run *a, uint64_t events)
{
    struct answer got[2];
    for (int i = 0; i < 2; i++) {
        if (ask(a, i == 1, events, false, &got[i]) != 0) {
            return false;
        }
    }
    return got[0].hash == got[1].hash && got[0].events == got[1].events;
}

static void tell_difference(const struct twice_run *a, uint64_t events, struct buf *out)
{
    /* Binary search: the two runs agree after `low` events and differ after `high`. */
    uint64_t low = 0;
    uint64_t high = events;
    while (high - low > 1) {
        uint64_t middle = low + (high - low) / 2;
        if (agree_after(a, middle)) {
            low = middle;
        } else {
            high = middle;
        }
    }
    buf_printf(out, "the first event that differs is #%llu\n", (unsigned long long)high);
    for (int i = 0; i < 2; i++) {
        struct answer got;
        if (ask(a, i == 1, high, true, &got) == 0) {
            buf_printf(out, "  %s %016llx  %s", i == 0 ? "once: " : "again:", got.hash,
                       got.last_event);
        }
    }
}

int twice_compare(const struct twice_run *a, uint64_t hash, uint64_t events, struct buf *out)
{
    struct answer other;
    if (ask(a, true, 0, false, &other) != 0) {
        buf_add_str(out, "the second run could not be started\n");
        return ERR_IO;
    }
    if (other.hash == hash && other.events == events) {
        buf_printf(out, "twice:   the same in another process, %llu events\n",
                   (unsigned long long)events);
        return 0;
    }
    buf_printf(out, "trace-hash %016llx in this process, %016llx in another\n",
               (unsigned long long)hash, other.hash);
    const bool is_stuck = a->fingerprint != NULL && strcmp(a->fingerprint, STUCK) == 0;
    const uint64_t shared = is_stuck && !other.is_stuck ? events : other.events;
    if ((is_stuck || other.is_stuck) && (shared < 2 || agree_after(a, shared - 1))) {
        buf_printf(out,
                   "the %s run ended as " STUCK ", and no earlier event differs\n"
                   "that limit is real CPU time, so try again on an idle or faster machine\n",
                   other.is_stuck ? "second" : "first");
    } else {
        tell_difference(a, events > other.events ? events : other.events, out);
    }
    return ERR_CORRUPT;
}
