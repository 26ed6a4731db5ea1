/* Notices that this machine lacks something that a member needs. The member then stalls or ends,
 * which says nothing about the server. */
#include <signal.h>
#include <string.h>

#include "impl.h"

#define SHOWN_BYTES 300

#define SPACE       "has too little room in TMPDIR"
#define SIZE        "cannot write a file of the size that it needs (`ulimit -f`)"
#define FILES       "has too few file descriptors (`ulimit -n`)"
#define MEMORY      "has too little memory (`ulimit -v`, or the limit of a container)"
#define THREADS     "can start no thread (`ulimit -u`, or the limit of a container)"

/* What the servers, C and Go print. The texts of errno lack their first letter, whose case differs.
 */
static const struct {
    const char *words;
    const char *lack;
    bool by_sync; /* a step that makes syncs fail can cause it too */
} signs[] = {
    {"o space left on device", SPACE, true},
    {"the disk of the log is", SPACE, true},
    {"isk quota exceeded", SPACE, false},
    {"ead-only file system", "cannot write in TMPDIR", false},
    {"ile too large", SIZE, false},
    {"oo many open files", FILES, false},
    {"file descriptor limit", FILES, false},
    {"(ulimit -n", FILES, false},
    {"annot allocate memory", MEMORY, false},
    {"out of memory", MEMORY, false},
    {"failed to reserve page summary memory", MEMORY, false},
    {"failed to create new OS thread", THREADS, false},
    {"pthread_create failed", THREADS, false},
};

static void report(struct real_task *t, const char *lack, const char *sign)
{
    struct processes *p = processes_of(t->task.machine);
    struct buf text = {.mem = p->platform.mem};
    if (p->platform.trouble == NULL && !p->finished) {
        buf_printf(&text, "%s %s\n%.*s", t->task.name, lack, SHOWN_BYTES, sign);
        p->platform.trouble = buf_cstr(&text);
        loop_enter(p);
    }
}

void shortages_read(struct real_task *t, const char *line)
{
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++) {
        bool injected = signs[i].by_sync && machine_of(t)->syncs.failed > 0;
        if (!injected && strstr(line, signs[i].words) != NULL) {
            report(t, signs[i].lack, line);
        }
    }
}

void shortages_ended(struct real_task *t, int code)
{
    if (code == -SIGXFSZ) {
        report(t, SIZE, strsignal(-code));
    } else if (code == -SIGXCPU || (code == -SIGKILL && !t->killed)) {
        report(t, "was killed by this machine, as for a lack of memory or by `ulimit -t`",
               strsignal(-code));
    }
}
