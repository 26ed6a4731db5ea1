/* Program files: whether they can run, what they have loaded, and why one of them was given up. */
#include <elf.h>
#include <errno.h>
#include <seccomp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/text.h"
#include "impl.h"
#include "isa/isa.h"
#include "native/processes.h"
#include "symbols/symbols.h"

#define STUCK_NS (10 * SEC_NS)

static void explain_broken(const struct stub_shared *shared, struct buf *out)
{
    buf_printf(out, "%.*s", (int)sizeof(shared->why), shared->why);
    if (shared->code < 0) {
        buf_printf(out, ": %s", strerror((int)-shared->code));
    }
}

/* Starts a stub without a program, and appends the reason if that fails. */
static void try_stub(struct buf *why)
{
    struct child child;
    int error = child_prepare(&child);
    error = error != 0 ? error : child_spawn(&child);
    if (error != 0) {
        buf_printf(
            why,
            "no process can be started from memory (memfd_create, /proc): %s\n"
            "mount /proc, and check that neither vm.memfd_noexec nor a security policy forbids it",
            strerror(error));
    } else if (child_await(&child, STUCK_NS) != TURN_RETURNED) {
        buf_printf(why, "the simulator's process exits at once (signal %d)", child.signal);
        /* Linux kills a new process whose variables exceed this limit. */
        struct rlimit data;
        if (getrlimit(RLIMIT_DATA, &data) == 0 && data.rlim_cur != RLIM_INFINITY) {
            buf_printf(why, "; if the real machine refuses memory, raise `ulimit -d`");
        }
    } else if (child.shared->state != STUB_EXITED) {
        explain_broken(child.shared, why);
    }
    child_end(&child);
}

const char *native_unavailable(void)
{
    static char why[256];
    static bool is_known;
    if (&stub_image[0] == &stub_image_end[0]) {
        return "unmodified programs run in the simulator only on x86-64 and arm64, in a build with "
               "QUORATE_NATIVE";
    }
    if (!is_known) {
        struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
        struct buf text = {.mem = mem_pool_mem(pool)};
        try_stub(&text);
        fmt(why, sizeof(why), "%s", buf_cstr(&text));
        mem_pool_free(pool);
        is_known = true;
    }
    return why[0] != '\0' ? why : NULL;
}

/* Returns NULL if the file is a program that the stub can load; otherwise the reason. */
static const char *check_file(const char *path)
{
    Elf64_Ehdr header;
    if (strlen(path) >= STUB_PATH_MAX) {
        return strerror(ENAMETOOLONG);
    }
    FILE *file = fopen(path, "rb");
    if (file == NULL) {
        return strerror(errno);
    }
    bool is_whole = fread(&header, sizeof(header), 1, file) == 1;
    (void)fclose(file);
    if (!is_whole || memcmp(header.e_ident, ELFMAG, SELFMAG) != 0) {
        return "it is not an ELF binary; scripts cannot run as members in the simulator";
    }
    bool fits = header.e_ident[EI_CLASS] == ELFCLASS64 && header.e_machine == isa.elf_machine &&
                (header.e_type == ET_EXEC || header.e_type == ET_DYN);
    static char foreign[80];
    fmt(foreign, sizeof(foreign), "it is not a binary for %s; use its build for linux-%s", isa.name,
        isa.download_name);
    return fits ? NULL : foreign;
}

static bool omits_points;

void native_omit_points(bool omit)
{
    omits_points = omit;
}

static void find_go_functions(struct stub_program *file, const struct native_options *options)
{
    /* Only the first is left out of a program that does not use it. */
    static const char *const names[] = {"runtime.selectgo", "runtime.chansend", "runtime.chanrecv"};
    const struct symbols *symbols = symbols_of(file->path);
    const struct native_tap *tap = options->tap;
    bool needs_points =
        symbols != NULL && symbols_go_version(symbols) != 0 && !options->is_query && !omits_points;
    file->points_needed = needs_points ? 2 + (symbols_address(symbols, names[0]) != 0) : 0;
    if (symbols == NULL || symbols_go_format(symbols) == 0) {
        return;
    }
    file->is_go = true;
    symbols_go_range(symbols, &file->go_code, &file->go_code_end);
    file->go_ticks = symbols_address(symbols, "runtime.cputicks");
    if (tap != NULL && tap->keyring != NULL) {
        file->go_key_log = symbols_address(symbols, "crypto/tls.(*Config).writeKeyLog");
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && !omits_points; i++) {
        uint64_t address = symbols_address(symbols, names[i]);
        if (address != 0) {
            file->points[file->point_count++] = address;
        }
    }
}

const struct stub_program *program_file(struct native_program *program, const char *path,
                                        const char *disk_path)
{
    for (size_t i = 0; i < program->files.count; i++) {
        const struct stub_program *known = program->files.items[i];
        if (strcmp(known->path, path) == 0 && strcmp(known->name, disk_path) == 0) {
            return known;
        }
    }
    if (check_file(path) != NULL) {
        return NULL;
    }
    struct stub_program *file = mem_zalloc(program->mem, 1, sizeof(*file));
    fmt(file->path, sizeof(file->path), "%s", path);
    fmt(file->name, sizeof(file->name), "%s", disk_path);
    file->number = (uint32_t)program->files.count;
    find_go_functions(file, &program->options);
    if (program->user_files != NULL || isa.patches_counter) {
        file->cpu_reads.count =
            symbols_find_cpu_reads(path, file->cpu_reads.offsets, STUB_CPU_READS_MAX);
    }
    if (program->user_files != NULL && file->is_go) { /* each release has another module path */
        file->is_server = symbols_have_suffix(symbols_of(path), "/etcdmain.Main");
        file->is_etcdctl = symbols_have_suffix(symbols_of(path), "/ctlv3/command.NewPutCommand");
    }
    *ARRAY_PUSH(program->mem, program->files) = file;
    return file;
}

const char *program_title(const struct stub_program *file)
{
    return file->name[0] != '\0' ? file->name : file->path;
}

/* An emulated machine computes far more slowly, and counts the time in which its host is busy. */
static int64_t default_stuck_ns(void)
{
    const char *text = getenv("QUORATE_TEST_STUCK_SECONDS");
    long seconds = text != NULL ? strtol(text, NULL, 10) : 0;
    return seconds > 0 && seconds <= INT32_MAX ? seconds * SEC_NS : STUCK_NS;
}

static struct native_program *program_new(struct mem *mem, const struct native_options *options)
{
    struct native_program *program = mem_zalloc(mem, 1, sizeof(*program));
    program->mem = mem;
    program->options = *options;
    program->options.stuck_ns = options->stuck_ns != 0 ? options->stuck_ns : default_stuck_ns();
    return program;
}

struct native_program *native_program_open(struct mem *mem, const char *path,
                                           const struct native_options *options, char *why,
                                           size_t why_size)
{
    const char *reason = native_unavailable() != NULL ? native_unavailable() : check_file(path);
    if (reason != NULL) {
        fmt(why, why_size, "%s", reason);
        return NULL;
    }
    struct native_program *program = program_new(mem, options);
    program_note_input(program, slice_str(path));
    if (program_file(program, path, "") == NULL) {
        fmt(why, why_size, "it has changed while it was read");
        native_program_free(program);
        return NULL;
    }
    return program;
}

struct native_program *native_applications_open(struct mem *mem,
                                                const struct native_options *options, char *why,
                                                size_t why_size)
{
    if (native_unavailable() != NULL) {
        fmt(why, why_size, "%s", native_unavailable());
        return NULL;
    }
    struct native_program *program = program_new(mem, options);
    program->user_files = user_files_new();
    user_files_provide(program->user_files, options->host_files);
    if (options->recorded_files != NULL) {
        user_files_repeat(program->user_files, options->recorded_files);
    }
    return program;
}

void native_applications_checksums(const struct native_program *applications, struct buf *out)
{
    user_files_checksums(applications->user_files, out);
}

void native_program_free(struct native_program *program)
{
    for (size_t i = 0; i < program->input_count; i++) {
        mem_free(program->mem, program->inputs[i]);
    }
    for (size_t i = 0; i < program->files.count; i++) {
        mem_free(program->mem, program->files.items[i]);
    }
    if (program->user_files != NULL) {
        user_files_free(program->user_files);
    }
    mem_free(program->mem, program->inputs);
    mem_free(program->mem, program->files.items);
    mem_free(program->mem, program);
}

void program_note_input(struct native_program *program, struct slice path)
{
    for (size_t i = 0; i < program->input_count; i++) {
        if (slice_eq_str(path, program->inputs[i])) {
            return;
        }
    }
    ARRAY_ROOM(program->mem, program->inputs, program->input_count, program->input_cap);
    program->inputs[program->input_count++] = text_copy_slice(program->mem, path);
}

size_t native_program_inputs(const struct native_program *program, const char *const **paths)
{
    *paths = (const char *const *)program->inputs;
    return program->input_count;
}

bool native_machine_failed(const struct native_program *program)
{
    return program->machine_failed;
}

const struct stub_program *program_running(const struct native_program *program,
                                           const struct stub_running *running)
{
    static const struct stub_program unknown;
    return running->program < program->files.count ? program->files.items[running->program]
                                                   : &unknown;
}

static void explain_place(const struct native_program *program, const struct stub_shared *shared,
                          struct buf *out)
{
    const struct stub_running *running = &shared->running;
    const struct stub_program *file = program_running(program, running);
    const struct symbols *symbols = symbols_of(file->path);
    const char *name =
        symbols != NULL ? symbols_name(symbols, shared->place - running->base) : NULL;
    if (name != NULL) {
        buf_printf(out, ", in %s", name);
    } else {
        buf_printf(out, ", at the address 0x%llx", (unsigned long long)shared->place);
    }
    if (program->user_files != NULL) {
        buf_printf(out, " of %s", program_title(file));
    }
}

void program_add_call_name(int64_t number, struct buf *out)
{
    char *name = seccomp_syscall_resolve_num_arch(SCMP_ARCH_NATIVE, (int)number);
    if (name != NULL) {
        buf_add_str(out, name);
    } else {
        buf_printf(out, "number %lld", (long long)number);
    }
    free(name);
}

static void explain_missing(const struct stub_shared *shared, struct buf *out)
{
    buf_add_str(out, "the simulator lacks the system call ");
    program_add_call_name(shared->code, out);
    if (shared->why[0] != '\0') {
        buf_printf(out, " (%.*s)", (int)sizeof(shared->why), shared->why);
    }
}

void program_explain(const struct native_program *program, const struct child *child,
                     enum turn_result result, struct buf *out)
{
    const struct stub_shared *shared = child->shared;
    if (result == TURN_DIED) {
        buf_printf(out, "the real process was ended from outside, by signal %d", child->signal);
    } else if (result == TURN_STUCK) {
        buf_printf(out, "a thread has computed for %lld ms without a system call or a clock",
                   (long long)(program->options.stuck_ns / MS_NS));
        explain_place(program, shared, out);
    } else if (shared->state == STUB_SPINS) {
        buf_add_str(out, "a thread has waited for a minute in a loop without a system call");
        explain_place(program, shared, out);
    } else if (shared->state == STUB_LACKS_POINTS) {
        buf_printf(out,
                   "cannot put preemption points into %s, because Quorate does not recognise its "
                   "functions for channels; " REPORT_GO_VERSION,
                   program_title(program_running(program, &shared->running)));
    } else if (shared->state == STUB_MISSING) {
        explain_missing(shared, out);
        explain_place(program, shared, out);
    } else {
        explain_broken(shared, out);
    }
}
