/* Chooses the process, and writes the commands that prepare gdb for it. The kernel knows only the
 * stub as the binary of that process, so gdb has to be told what the stub has loaded, and where. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/array.h"
#include "base/fmt.h"
#include "child/roles.h"
#include "impl.h"
#include "isa/isa.h"
#include "symbols/debug_info.h"

/* The stub gets system calls, failpoints and emulated instructions as signals. */
static const char stub_settings[] =
    "set exec-file-mismatch off\n"
    "set displaced-stepping off\n"
    "set print inferior-events off\n"
    "pipe handle SIGSYS SIGSEGV SIGBUS SIGILL SIGFPE SIGVTALRM nostop noprint pass | cat "
    ">/dev/null\n";

/* The format gets isa.gdb_is_fault. A signal at the stub's own addresses is no fault either. */
#define CATCH_FAULTS                                                        \
    "    pipe catch signal SIGSEGV SIGBUS SIGILL SIGFPE | cat >/dev/null\n" \
    "    with language c -- condition $bpnum (unsigned long)$pc >> 28 != 7 && (%s)\n"

struct loaded_file {
    const char *path;
    uint64_t at; /* the address of its first byte */
};

/* The binary comes first, because the stub loads it below its libraries. */
struct loaded_files {
    struct mem *mem;
    ARRAY(struct loaded_file) list;
};

static struct loaded_files loaded_files_of(int pid, struct mem *mem)
{
    struct loaded_files files = {.mem = mem};
    struct loaded_file candidate = {0};
    char line[4352];
    fmt(line, sizeof(line), "/proc/%d/maps", pid);
    FILE *maps = fopen(line, "re");
    while (maps != NULL && fgets(line, sizeof(line), maps) != NULL) {
        const char *path = strchr(line, '/');
        const char *access = strchr(line, ' '); /* " r-xp OFFSET" */
        if (path == NULL || access == NULL || strstr(path, " (deleted)\n") != NULL) {
            continue;
        }
        if (strtoull(access + strlen(" r-xp"), NULL, 16) == 0) {
            candidate.path = mem_strdup(mem, path, strcspn(path, "\n"));
            candidate.at = strtoull(line, NULL, 16);
        }
        if (access[3] == 'x' && candidate.path != NULL) {
            *ARRAY_PUSH(mem, files.list) = candidate;
            candidate.path = NULL;
        }
    }
    if (maps != NULL) {
        (void)fclose(maps);
    }
    return files;
}

static bool is_wanted(const struct debugger *debugger, const char *path)
{
    if (debugger->binary != NULL) {
        return strcmp(strrchr(path, '/') + 1, debugger->binary) == 0;
    }
    return program_role_of(path) != PROGRAM_SHELL && !program_is_filter(path) &&
           !program_is_among(path, "chmod cp env hostname ln mkdir mv rm seq sleep touch ");
}

/* Appends text for `echo` or between double quotes. */
static void add_escaped(struct buf *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '\\' || *text == '"') {
            buf_add_u8(out, '\\');
        }
        buf_add_u8(out, (uint8_t)*text);
    }
}

/* `pipe` hides the output of a command. Its usual delimiter, a bar, may occur in a path. */
static void add_load(const char *command, const struct loaded_file *file, const char *symbols_path,
                     struct buf *out)
{
    uint64_t offset = symbols_is_position_independent(file->path) ? file->at : 0;
    buf_printf(out, "pipe -d @@@ %s -o 0x%llx \"", command, (unsigned long long)offset);
    add_escaped(out, symbols_path);
    buf_add_str(out, "\" @@@ cat >/dev/null\n");
}

/* Returns the descriptor of the file that was made for a stripped Go binary, or -1. */
static int add_binary(const struct loaded_file *binary, struct buf *out)
{
    struct buf elf = {.mem = out->mem};
    char path[64];
    if (symbols_has_debug_info(binary->path)) {
        add_load("symbol-file", binary, binary->path, out);
        return -1;
    }
    int fd = symbols_write_go_debug_info(binary->path, &elf) ? session_file(buf_slice(&elf)) : -1;
    if (fd < 0) {
        add_load("symbol-file", binary, binary->path, out);
        buf_add_str(
            out,
            "echo The binary has no debug information. Install its -dbgsym or debuginfo package, "
            "or build it with -g.\\n\n");
        return -1;
    }
    fmt(path, sizeof(path), "/proc/self/fd/%d", fd);
    add_load("symbol-file", binary, path, out);
    buf_add_str(
        out,
        "echo The binary is stripped: functions, lines and backtraces come from Go's runtime "
        "tables.\\n"
        "For variables, install its -dbgsym package or build it without -ldflags=-w and -s.\\n\n");
    return fd;
}

static bool has_file(const struct loaded_files *files, const char *name)
{
    for (size_t i = 0; i < files->list.count; i++) {
        if (slice_starts_with(slice_str(strrchr(files->list.items[i].path, '/') + 1), name)) {
            return true;
        }
    }
    return false;
}

static void add_break(const char *function, struct buf *out)
{
    buf_printf(out, "    pipe with breakpoint pending on -- break -qualified %s | cat >/dev/null\n",
               function);
}

/* The first `continue` sets the stops at crashes, so that the user's breakpoints get the low
 * numbers. Abort and Go's panic end a process without a real signal. Java's virtual machine handles
 * many faults itself, and aborts after the others. */
static void add_crash_stops(const struct loaded_files *files, struct buf *out)
{
    struct buf elf = {.mem = files->mem};
    buf_add_str(out, "set $quorate_armed = 0\n"
                     "define hook-continue\n"
                     "  if $quorate_armed == 0\n"
                     "    set $quorate_armed = 1\n");
    if (!has_file(files, "libjvm.") && !has_file(files, "libjli.")) {
        buf_printf(out, CATCH_FAULTS, isa.gdb_is_fault);
    }
    if (symbols_write_go_debug_info(files->list.items[0].path, &elf)) {
        add_break("runtime.fatalpanic", out);
        add_break("runtime.fatalthrow", out);
    } else {
        add_break("abort", out);
    }
    buf_add_str(out, "  end\nend\n");
}

static int attach_to(struct debugger *debugger, int pid, const struct loaded_files *files,
                     const char *title, struct buf *why)
{
    struct buf commands = {.mem = why->mem};
    buf_printf(&commands, "%s%sexec-file /proc/%d/exe\nattach %d\nquorate-pass-steps\necho %s: ",
               stub_settings, isa.gdb_pass_steps, pid, pid, title);
    add_escaped(&commands, files->list.items[0].path);
    buf_add_str(&commands, "\\n\n");
    int fd = add_binary(&files->list.items[0], &commands);
    for (size_t i = 1; i < files->list.count; i++) {
        add_load("add-symbol-file", &files->list.items[i], files->list.items[i].path, &commands);
    }
    add_crash_stops(files, &commands);
    buf_add_str(&commands, "echo Set breakpoints, then `continue`; it also stops at a crash. After "
                           "`quit` the replay runs to its end.\\n\n");
    int err = session_start(debugger, pid, &commands, why);
    if (fd >= 0) {
        close(fd);
    }
    return err;
}

int debugger_attach(struct debugger *debugger, const int *pids, size_t count, const char *title,
                    struct buf *why)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    int err = ERR_NOT_FOUND;
    debugger->has_searched = true;
    for (size_t i = 0; i < count && err == ERR_NOT_FOUND; i++) {
        const struct loaded_files files = loaded_files_of(pids[i], mem_pool_mem(pool));
        /* gdb learns of no later library, and `abort` is in this one. */
        bool awaits_libc = has_file(&files, "ld-linux") && !has_file(&files, "libc.so") &&
                           !has_file(&files, "libc-");
        if (files.list.count > 0 && !awaits_libc && is_wanted(debugger, files.list.items[0].path)) {
            err = attach_to(debugger, pids[i], &files, title, why);
        }
    }
    mem_pool_free(pool);
    return err;
}

int debugger_attach_to_self(struct debugger *debugger, const uint32_t *running, uint32_t node,
                            const char *title, struct buf *why)
{
    struct buf commands = {.mem = why->mem};
    debugger->is_on_self = true;
    (void)prctl(PR_SET_PTRACER, getpid());
    buf_printf(&commands,
               "set print inferior-events off\nattach %d\n"
               "macro define MEMBER (*(unsigned *)0x%llx == %u)\n"
               "echo %s: all built-in members share this process.\\n"
               "To stop only in this one, use `break FUNCTION if MEMBER`, then `continue`.\\n\n",
               (int)getpid(), (unsigned long long)(uintptr_t)running, node, title);
    if (!symbols_has_debug_info("/proc/self/exe")) {
        buf_add_str(
            &commands,
            "echo This quorate has no debug information; `./dev build debug` builds one.\\n\n");
    }
    return session_start(debugger, getpid(), &commands, why);
}
