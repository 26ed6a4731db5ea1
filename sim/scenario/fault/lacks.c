#include "fault/lacks.h"

#include "base/duration.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"

#define ASKED_MAX 512
#define MET_MAX   64
#define RECENT_NS (10 * SEC_NS)

struct lacks *lacks_new(struct mem *mem)
{
    struct lacks *lacks = mem_zalloc(mem, 1, sizeof(*lacks));
    lacks->mem = mem;
    return lacks;
}

struct lack lack_of(enum lack_kind kind, const char *name, int error)
{
    struct lack lack = {.kind = kind, .error = error};
    fmt(lack.name, sizeof(lack.name), "%s", name);
    return lack;
}

static bool is_same(const struct lack *a, const struct lack *b)
{
    return a->kind == b->kind && strcmp(a->name, b->name) == 0;
}

void lacks_forget(struct lacks *lacks, const struct lack *lack)
{
    struct lack **all = lacks->asked.items;
    for (size_t i = 0; i < lacks->asked.count; i++) {
        if (is_same(all[i], lack)) {
            mem_free(lacks->mem, all[i]);
            memmove(&all[i], &all[i + 1], (--lacks->asked.count - i) * sizeof(struct lack *));
            return;
        }
    }
}

void lacks_ask(struct lacks *lacks, const struct lack *lack)
{
    struct lack *copy = mem_alloc(lacks->mem, sizeof(*copy));
    *copy = *lack;
    lacks_forget(lacks, lack);
    if (lacks->asked.count == ASKED_MAX) {
        lacks_forget(lacks, lacks->asked.items[0]);
    }
    *ARRAY_PUSH(lacks->mem, lacks->asked) = copy;
}

struct met_lack *lacks_meet(struct lacks *lacks, const struct lack *lack, const char *program,
                            int64_t now_ns)
{
    struct met_lack *all = lacks->met.items;
    struct met_lack met = {.lack = *lack, .program = program, .first_ns = now_ns};
    size_t replaced = lacks->met.count == MET_MAX ? 0 : SIZE_MAX;
    for (size_t i = 0; i < lacks->met.count; i++) {
        if (all[i].program == program && is_same(&all[i].lack, lack)) {
            met = all[i];
            replaced = i;
        }
    }
    if (replaced < lacks->met.count) {
        memmove(&all[replaced], &all[replaced + 1], (--lacks->met.count - replaced) * sizeof(met));
    }
    met.last_ns = now_ns;
    met.lack.is_beside_member |= lack->is_beside_member;
    *ARRAY_PUSH(lacks->mem, lacks->met) = met;
    return &lacks->met.items[lacks->met.count - 1];
}

bool lack_is_recent(const struct met_lack *met, int64_t time_ns)
{
    return met->first_ns <= time_ns && time_ns <= met->last_ns + RECENT_NS;
}

void lacks_note_exit(struct lacks *lacks, const char *program, int64_t now_ns)
{
    for (size_t i = 0; i < lacks->met.count; i++) {
        struct met_lack *met = &lacks->met.items[i];
        if (met->program == program || met->program == NULL) {
            met->is_final = lack_is_recent(met, now_ns);
        }
    }
}

static bool has_word(const char *words, const char *word)
{
    for (struct slice rest = slice_str(words); rest.len > 0;) {
        if (slice_eq_str(text_word(&rest), word)) {
            return true;
        }
    }
    return false;
}

/* Returns what is wrong if a program of this name was looked for; NULL: it is not built in. */
static const char *built_in_words(const char *name)
{
    static const char of_sh[] =
        ". : alias bg break cd chdir command continue eval exec exit export "
        "fg getopts hash jobs local read readonly return set shift times "
        "trap type ulimit umask unalias unset wait";
    static const char of_bash[] = "[[ ]] bind builtin caller compgen complete compopt coproc "
                                  "declare dirs disown enable fc function help history let logout "
                                  "mapfile popd pushd readarray select shopt source suspend time "
                                  "typeset";
    if (has_word(of_sh, name)) {
        return " is built into the shell, and is no program; run it within `sh -c`";
    }
    return has_word(of_bash, name)
               ? " is built into bash, and neither `sh` nor another program can run it; start the "
                 "script with `#!/bin/bash`, or use `bash -c`"
               : NULL;
}

void lack_describe(const struct lack *lack, struct buf *out)
{
    const char *built_in = lack->kind == LACK_COMMAND ? built_in_words(lack->name) : NULL;
    if (built_in != NULL) {
        buf_printf(out, "`%s`%s", lack->name, built_in);
        return;
    }
    static const char *const words[][2] = {
        [LACK_COMMAND] = {"the command ", " is not installed; install it on this machine"},
        [LACK_TOOL] = {"Quorate does not support ", "; it simulates nothing for it to talk to"},
        [LACK_HIDDEN_FILE] = {"the simulator hides the file ", " of this machine"},
        [LACK_IMAGE_FILE] = {"a container that runs without its image needs ", ""},
        [LACK_KERNEL_FILE] = {"the simulated kernel has no ", ""},
        [LACK_OF_MEMBER] = {"the simulated kernel has no ", " for the process of etcd"},
        [LACK_FEATURE] = {"the simulated kernel does not support ", ""},
        [LACK_PROBE] = {"the simulated kernel does not support ", ""},
        [LACK_OTHER] = {"", ""}};
    buf_add_str(out, words[lack->kind][0]);
    text_printable(out, slice_str(lack->name));
    buf_add_str(out, words[lack->kind][1]);
}

bool is_usual_probe(const char *path)
{
    static const char *const beginnings[] = {"/etc/ld.so.",          "/etc/ld-musl-",
                                             "/etc/localtime",       "/etc/timezone",
                                             "/etc/locale.",         "/etc/gai.conf",
                                             "/etc/host.conf",       "/etc/hostname",
                                             "/etc/selinux",         "/etc/machine-id",
                                             "/var/lib/dbus",        "/run/systemd",
                                             "/etc/os-release",      "/etc/lsb-release",
                                             "/etc/debian_version",  "/etc/mime.types",
                                             "/etc/python",          "/etc/perl",
                                             "/etc/inputrc",         "/etc/terminfo",
                                             "/etc/bash.bashrc",     "/etc/profile",
                                             "/data/.bash",          "/data/.profile",
                                             "/data/.inputrc",       "/data/.python_history",
                                             "/etc/gnutls",          "/etc/mtab",
                                             "/etc/ssh/ssh_host_",   "/etc/gcrypt",
                                             "/etc/crypto-policies", "/proc/PID/",
                                             "/sys/fs/selinux",      "/dev/",
                                             "/var/run/log",         "/var/run/syslog"};
    for (size_t i = 0; i < COUNT(beginnings); i++) {
        if (slice_starts_with(slice_str(path), beginnings[i])) {
            return true;
        }
    }
    return false;
}
