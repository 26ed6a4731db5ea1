/* Tasks that run a tool of the server, such as etcdutl, in the directory of their machine. */
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "impl.h"

#define OUTPUT_MAX ((size_t)1 << 20)

/* Runs in the child. Steps compare the standard output, so the log must not be mixed into it. */
static int part_errors(void)
{
    int file = memfd_create("errors", MFD_CLOEXEC);
    return file >= 0 && dup2(file, STDERR_FILENO) >= 0 ? file : -errno;
}

static void on_output(void *data, struct slice text)
{
    struct real_task *t = data;
    if (t->line.len < OUTPUT_MAX) {
        buf_add_slice(&t->line, text);
    }
}

static void on_ended(void *data, int code, int64_t cpu_ns)
{
    struct real_task *t = data;
    struct processes *p = processes_of(t->task.machine);
    (void)cpu_ns;
    addresses_to_scenario(&p->addresses, buf_slice(&t->line), &t->output[0]);
    buf_clear(&t->line);
    ssize_t len = pread(t->errors, buf_reserve(&t->line, OUTPUT_MAX), OUTPUT_MAX, 0);
    t->line.len = len > 0 ? (size_t)len : 0;
    addresses_to_scenario(&p->addresses, buf_slice(&t->line), &t->output[1]);
    buf_fini(&t->line);
    buf_init(&t->line, p->platform.mem);
    (void)close(t->errors);
    t->child = NULL;
    list_remove(&t->link);
    if (p->finished) {
        return;
    }
    if (code == 0) {
        machine_disk_flush(t->task.machine); /* its syncs are not intercepted */
    }
    loop_enter(p);
    task_ended(&t->task, t->killed ? TASK_KILLED : TASK_EXITED, code);
}

/* Returns the length of the flag with which a word begins, if its value has addresses; else 0. */
static size_t address_flag(const char *word)
{
    static const char *const flags[] = {"--endpoints", "--initial-advertise-peer-urls",
                                        "--initial-cluster"};
    struct slice name = slice_of(word, strcspn(word, "="));
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        if (slice_eq_str(name, flags[i])) {
            return name.len;
        }
    }
    return 0;
}

/* Returns the arguments with real addresses. */
static const char *const *real_args(struct processes *p, const struct task_start *start)
{
    const char **args = mem_zalloc(p->platform.mem, start->arg_count + 1, sizeof(args[0]));
    args[0] = start->tool;
    for (size_t i = 1; i < start->arg_count; i++) {
        const char *word = start->args[i];
        const char *before = start->args[i - 1];
        size_t flag = address_flag(word);
        size_t kept = flag > 0 && word[flag] == '=' ? flag + 1 : strlen(word);
        struct buf arg = {.mem = p->platform.mem};
        kept = address_flag(before) > 0 && strchr(before, '=') == NULL ? 0 : kept;
        buf_add(&arg, word, kept);
        addresses_to_real(&p->addresses, slice_str(word + kept), SIDE_OUTER, &arg);
        args[i] = buf_cstr(&arg);
    }
    return args;
}

bool tool_start(struct real_task *t, const struct task_start *start)
{
    struct processes *p = processes_of(t->task.machine);
    const char *vars[TLS_VARS + 1] = {NULL};
    (void)program_tls_vars(p, p->platform.mem, vars);
    const struct child_options options = {.args = real_args(p, start),
                                          .vars = vars,
                                          .hidden = "ETCD", /* also ETCDCTL_ENDPOINTS */
                                          .dir = machine_of(t)->dir,
                                          .prepare = part_errors,
                                          .held = p->workdir.in_use,
                                          .output = on_output,
                                          .ended = on_ended,
                                          .data = t};
    t->external = true;
    t->killed = false;
    t->waits = mem_zalloc(p->platform.mem, 1, sizeof(*t->waits));
    if (!loop_check(p, p->addresses.err, "reserve a port on " LOOPBACK) ||
        !loop_check(p, child_start(p->loop, &options, &t->child), "start a process")) {
        return false;
    }
    t->errors = child_take_descriptor(t->child);
    list_push_back(&p->children, &t->link);
    return true;
}
