#define _DEFAULT_SOURCE
#include "replay/twice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"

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

void twice_answer(uint64_t hash, uint64_t events, const char *fingerprint, struct messages *output)
{
    messages_add(output, "%016llx %llu %d\n", (unsigned long long)hash, (unsigned long long)events,
                 strcmp(fingerprint, STUCK) == 0);
}

/* Returns the command line of a process that repeats the run. */
static char **arguments_of(const struct twice_run *a, bool other, uint64_t events, bool trace,
                           struct mem *mem)
{
    ARRAY(char *) words = {0};
    char *const first[] = {text_printf(mem, "quorate"), text_printf(mem, "run"),
                           text_printf(mem, "%s%s", a->path[0] == '-' ? "./" : "", a->path),
                           text_printf(mem, "--seed=%llu", (unsigned long long)a->seed),
                           text_printf(mem, "--answer=%llu,%d,%d", (unsigned long long)events,
                                       other ? SHIFT_BYTES : 0, other ? FILL : -1)};
    for (size_t i = 0; i < COUNT(first); i++) {
        *ARRAY_PUSH(mem, words) = first[i];
    }
    if (a->only != NULL) {
        *ARRAY_PUSH(mem, words) = text_printf(mem, "--case=%s", a->only);
    }
    if (trace) {
        *ARRAY_PUSH(mem, words) = text_printf(mem, "--trace");
    }
    if (a->inputs.on == NULL) { /* without --on, `run` rejects more scenarios */
        *ARRAY_PUSH(mem, words) = text_printf(mem, "--on=sim");
    }
    const struct text_list options = run_inputs_arguments(&a->inputs, mem);
    for (size_t i = 0; i < options.count; i++) {
        *ARRAY_PUSH(mem, words) = text_printf(mem, "%s", options.items[i]);
    }
    *ARRAY_PUSH(mem, words) = NULL;
    return words.items;
}

/* Starts this program again with these options, and returns its output. With `other`, the process
 * has other heap addresses and other bytes in fresh memory; that is its only difference from a
 * process without `other`. */
static FILE *spawn(const struct twice_run *a, bool other, uint64_t events, bool trace, pid_t *pid)
{
    int ends[2];
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    char **argv = arguments_of(a, other, events, trace, mem_pool_mem(pool));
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
