#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/text.h"
#include "child/child.h"
#include "impl.h"

#define SIMULATED "sim:"
#define ANSWER_NS (30 * SEC_NS) /* time limit for --version */

/* Flags that scenarios set to reach rare code of quorated sooner. A scenario keeps its meaning
 * without them, so they are left out for a server that does not have them. */
static const char *const tuning[] = {"experimental-snapshot-catchup-entries",
                                     "experimental-compaction-batch-limit",
                                     "experimental-corrupt-check-time",
                                     "experimental-lease-checkpoint-interval",
                                     "log-memory-bytes",
                                     "max-append-entries",
                                     "max-learners",
                                     "max-turn-keys",
                                     "self-check",
                                     "wal-segment-bytes"};
#define TUNING_COUNT (sizeof(tuning) / sizeof(tuning[0]))

/* Returns the absolute path of the program in this directory; NULL: it is not there. */
static const char *program_in(struct mem *mem, struct slice dir, const char *name)
{
    char here[PATH_MAX];
    struct buf path = {.mem = mem};
    bool absolute = dir.len > 0 ? dir.ptr[0] == '/' : name[0] == '/';
    if (!absolute && getcwd(here, sizeof(here)) != NULL) {
        buf_printf(&path, "%s/", here);
    }
    buf_add_slice(&path, dir);
    buf_printf(&path, "%s%s", dir.len > 0 ? "/" : "", name);
    return access(buf_cstr(&path), X_OK) == 0 ? buf_cstr(&path) : NULL;
}

/* quorated is first looked for beside this program. */
static const char *search(struct mem *mem, const char *name)
{
    char self[PATH_MAX];
    const char *dirs = getenv("PATH");
    const char *found = NULL;
    if (strcmp(name, "quorated") == 0 && realpath("/proc/self/exe", self) != NULL) {
        found = program_in(mem, slice_of(self, (size_t)(strrchr(self, '/') - self)), name);
    }
    for (struct slice rest = slice_str(dirs != NULL ? dirs : ""); found == NULL && rest.len > 0;) {
        found = program_in(mem, slice_cut(&rest, ':'), name);
    }
    return found;
}

static int ask_real(const char *path, const char *const *args, struct buf *output,
                    struct buf *files)
{
    const char *const words[] = {path, args[1], args[2], NULL};
    (void)files;
    return child_run(words, "ETCD_", ANSWER_NS, output);
}

static const char *kind_of(const struct target *target)
{
    return target->etcd ? "etcd" : "quorated";
}

/* Runs the program with one or two arguments. Returns its exit code, and its output in *text. */
static int ask(const struct target *target, const char *first, const char *second,
               struct buf *files, struct mem *mem, const char **text)
{
    const char *const args[] = {kind_of(target), first, second, NULL};
    struct buf output = {.mem = mem};
    int code = target->ask(target->path, args, &output, files);
    *text = buf_cstr(&output);
    return code;
}

static int read_version(struct target *target, const char *kind, struct buf *why)
{
    const char *mark = target->etcd ? "etcd Version: " : "quorated (Quorate) ";
    struct buf version = {.mem = why->mem};
    const char *text = NULL;
    struct buf files = {.mem = why->mem};
    int code = ask(target, "--version", NULL, &files, why->mem, &text);
    const char *number = strstr(text, mark);
    if (code == TARGET_CANNOT_RUN) {
        buf_printf(why, "%s cannot run in the simulator: %s\n--on %s runs it on real processes",
                   target->path, text, target->name + strlen(SIMULATED));
        return ERR_NOT_FOUND;
    }
    if (code != 0 || number == NULL) {
        buf_printf(why, "%s is not %s: --version ends with code %d and prints \"%.*s\"",
                   target->path, kind, code, (int)strcspn(text, "\n"), text);
        buf_add_str(why, code != 0
                             ? "\nif it is, a limit of this machine may stop it: see `ulimit -a`"
                             : "");
        return ERR_NOT_FOUND;
    }
    number += strlen(mark);
    buf_printf(&version, "simulated %s %.*s", kind, (int)strcspn(number, "\n"), number);
    target->version = strchr(buf_cstr(&version), ' ') + 1;
    target->title = target->simulated ? buf_cstr(&version) : target->version;
    target->checksums = checksums_of(buf_slice(&files), why->mem);
    if (target->etcd && strverscmp(target->version, "etcd 3.4") < 0) {
        buf_printf(why, "%s is %s, which does not report its applied index; use 3.4 or later",
                   target->path, target->version);
        return ERR_NOT_FOUND;
    }
    return 0;
}

bool target_names_simulator(const char *name)
{
    return strcmp(name, "sim") == 0 || slice_starts_with(slice_str(name), SIMULATED);
}

int target_find(const char *name, target_ask_fn *ask_simulated, struct target *target,
                struct buf *why)
{
    bool simulated = slice_starts_with(slice_str(name), SIMULATED);
    const char *program = simulated ? name + strlen(SIMULATED) : name;
    const char *given = strchr(name, '=');
    const char *kind = mem_strdup(why->mem, program, strcspn(program, "="));
    *target = (struct target){.name = name,
                              .etcd = strcmp(kind, "etcd") == 0,
                              .simulated = simulated,
                              .ask = simulated ? ask_simulated : ask_real,
                              .accepted = mem_alloc(why->mem, sizeof(struct buf))};
    buf_init(target->accepted, why->mem);
    if (!target->etcd && strcmp(kind, "quorated") != 0) {
        buf_printf(why,
                   "\"%s\" is no platform; use sim, sim:etcd, sim:quorated, etcd or quorated\n"
                   "all but sim can name the program, as in sim:etcd=PATH",
                   name);
        return ERR_NOT_FOUND;
    }
    target->path =
        given != NULL ? program_in(why->mem, slice_str(""), given + 1) : search(why->mem, kind);
    if (target->path == NULL && given != NULL) {
        buf_printf(why, "cannot run %s: %s", given + 1, strerror(errno));
    } else if (target->path == NULL) {
        buf_printf(why, "there is no %s in PATH; install it, or name the program: --on %s=PATH",
                   kind, name);
    }
    if (target->path == NULL || read_version(target, kind, why) != 0) {
        return ERR_NOT_FOUND;
    }
    if (target->etcd) {
        const char *help = NULL;
        (void)ask(target, "--help", NULL, NULL, why->mem, &help);
        for (size_t i = 0; i < TUNING_COUNT; i++) {
            const char *at = strstr(help, tuning[i]);
            bool known = at != NULL && at >= help + 2 && at[-2] == '-';
            target->ignored |= known ? 0 : UINT32_C(1) << i;
        }
    }
    return 0;
}

bool target_ignores(const struct target *target, struct slice flag)
{
    for (size_t i = 0; i < TUNING_COUNT; i++) {
        if (slice_eq_str(flag, tuning[i])) {
            return (target->ignored >> i & 1) != 0;
        }
    }
    return false;
}

const char **target_arguments(const struct target *target, const char *const *args,
                              size_t arg_count, struct mem *mem, size_t *count)
{
    const char **own = mem_zalloc(mem, arg_count + 3, sizeof(own[0]));
    *count = 0;
    own[(*count)++] = kind_of(target);
    if (target->etcd) {
        /* Scenarios assume the defaults of quorated and etcd 3.5. A later flag overrides these. */
        own[(*count)++] = "--pre-vote=true";
        own[(*count)++] = "--logger=zap";
    }
    for (size_t i = 1; i < arg_count; i++) {
        /* The log is all that such a member tells of its reasons, so it logs as by default. */
        if (strcmp(args[i], "--log-level=error") != 0 &&
            !target_ignores(target, slice_of(args[i] + 2, strcspn(args[i] + 2, "=")))) {
            own[(*count)++] = args[i];
        }
    }
    return own;
}

/* True if the flag could lead a server to an address or a file outside of the run. */
static bool leads_outside(const char *name)
{
    static const char *const parts[] = {"url", "addr", "discovery", "proxy",      "tracing",
                                        "tls", "file", "-dir",      "log-output", "="};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        if (strstr(name, parts[i]) != NULL) {
            return true;
        }
    }
    return false;
}

bool target_accepts(const struct target *target, const struct flag *flag, struct buf *why)
{
    struct buf arg = {.mem = why->mem};
    const char *text = NULL;
    if (!target->simulated && leads_outside(flag->name)) {
        buf_printf(why, "--%s: the run itself chooses the addresses and files of members",
                   flag->name);
        return false;
    }
    if (strstr(flag->name, "auto-tls") != NULL) {
        buf_printf(why, "--%s: a member with TLS cannot be polled", flag->name);
        return false;
    }
    if (strcmp(flag->name, "force-new-cluster") == 0) {
        buf_add_str(why, "--force-new-cluster: polling does not show which writes it keeps");
        return false;
    }
    buf_printf(&arg, "\n--%s=%s\n", flag->name, flag->value);
    if (target_ignores(target, slice_str(flag->name)) ||
        strstr(buf_cstr(target->accepted), buf_cstr(&arg)) != NULL) {
        return true;
    }
    const char *word = mem_strdup(why->mem, buf_cstr(&arg) + 1, arg.len - 2);
    if (ask(target, "--version", word, NULL, why->mem, &text) == 0) {
        buf_add_slice(target->accepted, buf_slice(&arg));
        return true;
    }
    buf_printf(why, "%s refuses the flag: %.*s", target->version, (int)strcspn(text, "\n"), text);
    return false;
}
