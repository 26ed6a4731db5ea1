/* Finds what an application wants to run: a program, or the interpreter of a script. These
 * functions make real system calls. */
#define _GNU_SOURCE
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/turn.h"
#include "impl.h"

#define SCRIPTS_MAX 4   /* interpreters that are scripts themselves */
#define LINKER_MAX  256 /* bytes of its path, as in the stub */
#define BLANKS      " \t"
#define SHELL       "/bin/sh"

/* Returns the rest of the first line after "#!", without blanks at its ends; NULL if the file is no
 * script. */
static char *read_interpreter(char *line)
{
    if (line[0] != '#' || line[1] != '!') {
        return NULL;
    }
    size_t len = strcspn(line, "\n");
    while (strchr(BLANKS, line[len - 1]) != NULL) {
        len--;
    }
    line[len] = '\0';
    return line + 2 + strspn(line + 2, BLANKS);
}

static void add_word(struct exec *exec, const char *word)
{
    buf_add(&exec->words, word, strlen(word) + 1);
    exec->word_count++;
}

/* Copies the path of the dynamic linker that an ELF file names; "" if it has none. */
static void read_linker(const char *path, char *linker, size_t size)
{
    Elf64_Ehdr header = {0};
    Elf64_Phdr segment = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_read = pread(fd, &header, sizeof(header), 0) == sizeof(header);
    for (size_t i = 0; is_read && i < header.e_phnum && segment.p_type != PT_INTERP; i++) {
        off_t at = (off_t)(header.e_phoff + i * sizeof(segment));
        is_read = pread(fd, &segment, sizeof(segment), at) == sizeof(segment);
    }
    size_t len = segment.p_filesz < size ? (size_t)segment.p_filesz : size - 1;
    ssize_t got = segment.p_type == PT_INTERP ? pread(fd, linker, len, (off_t)segment.p_offset) : 0;
    linker[got > 0 ? got : 0] = '\0';
    if (fd >= 0) {
        (void)close(fd);
    }
}

static int find_linker(struct native *native, int64_t dir, struct exec *exec)
{
    char linker[LINKER_MAX];
    struct filesystem_program found;
    read_linker(exec->program->path, linker, sizeof(linker));
    if (linker[0] == '\0') {
        return 0;
    }
    user_files_show(native->user_files, linker);
    int err = filesystem_find_loader(native_filesystem(native), dir, linker, &found);
    if (err == 0 && (found.real == NULL || strncmp(found.start, ELFMAG, SELFMAG) != 0)) {
        err = -ELIBBAD;
    }
    if (err != 0) {
        fmt(exec->missing, sizeof(exec->missing), "its dynamic linker %s", linker);
        return err;
    }
    exec->linker = found.real;
    return 0;
}

/* `scripts` is the number of scripts that have led to this path. */
// NOLINTNEXTLINE(misc-no-recursion): at most SCRIPTS_MAX deep
static int find(struct native *native, int64_t dir, const char *path, int scripts,
                struct exec *exec)
{
    struct filesystem_program found;
    int err = filesystem_find_program(native_filesystem(native), exec->user, exec->sandbox, dir,
                                      path, &found);
    if (err != 0) {
        return err;
    }
    refusals_note_exec(native, path);
    char *interpreter = read_interpreter(found.start);
    if (interpreter == NULL && found.real == NULL) {
        return -ENOEXEC;
    }
    if (interpreter == NULL) {
        exec->program = program_file(native->program, found.real, found.disk_path);
        exec->name = found.name;
        exec->is_server = exec->program != NULL && stand_in_recognises(native, path, exec->program);
        if (scripts > 0) {
            add_word(exec, path);
        }
        return exec->program != NULL ? find_linker(native, dir, exec) : -ENOEXEC;
    }
    if (scripts == SCRIPTS_MAX || *interpreter == '\0') {
        return scripts == SCRIPTS_MAX ? -ELOOP : -ENOEXEC;
    }
    char *end = interpreter + strcspn(interpreter, BLANKS);
    const char *option = end + strspn(end, BLANKS);
    bool has_option = *option != '\0';
    *end = '\0';
    user_files_show(native->user_files, interpreter);
    err = find(native, dir, interpreter, scripts + 1, exec);
    if (err != 0 && exec->missing[0] == '\0') {
        fmt(exec->missing, sizeof(exec->missing), "its interpreter %s", interpreter);
    }
    if (has_option) {
        add_word(exec, option);
    }
    /* A script of PATH finds its neighbours only by its own name. */
    add_word(exec, found.name != NULL && slice_starts_with(slice_str(path), USER_PROGRAMS "/")
                       ? found.name
                       : path);
    return err;
}

static int find_in_path(struct native *native, const char *name, char *path, struct exec *exec)
{
    const char *own = env_var(native->env, "PATH");
    struct slice dirs = slice_str(own != NULL ? own : user_files_search_path(native->user_files));
    int err = -ENOENT;
    while (err == -ENOENT && dirs.len > 0) {
        struct slice dir = slice_cut(&dirs, ':');
        fmt(path, STUB_PATH_MAX, "%.*s/%s", (int)dir.len, (const char *)dir.ptr, name);
        buf_clear(&exec->words);
        exec->word_count = 0;
        err = find(native, 0, path, 0, exec);
    }
    return err;
}

int exec_find_first(struct native *native, struct exec *exec)
{
    const struct env *env = native->env;
    char path[STUB_PATH_MAX];
    const struct installed_files *files =
        native->installation != NULL ? native->installation->files : NULL;
    const bool is_in_pod = files != NULL && files->setup != NULL;
    exec->user = is_in_pod ? files->first_user : 0;
    for (size_t i = 0; i < env->arg_count && !is_in_pod; i++) {
        user_files_show(native->user_files, env->args[i]);
    }
    fmt(path, sizeof(path), "%s", env->args[0]);
    int err = strchr(path, '/') != NULL ? find(native, 0, path, 0, exec)
                                        : find_in_path(native, env->args[0], path, exec);
    if (err == -ENOEXEC && exec->word_count == 0) {
        err = find(native, 0, SHELL, 1, exec);
        add_word(exec, path);
    }
    native->is_after_lack &= err != 0; /* a later directory of PATH may have had it */
    return err;
}

void exec_describe(const struct exec *exec, struct stub_program *program)
{
    *program = *exec->program;
    program->is_server = exec->is_server;
    if (exec->name != NULL) {
        fmt(program->name, sizeof(program->name), "%s", exec->name);
    }
    fmt(program->linker, sizeof(program->linker), "%s", exec->linker != NULL ? exec->linker : "");
}

void exec_answer(struct native *native, const struct stub_message *request)
{
    struct exec exec = {
        .words = {.mem = native->env->mem},
        .sandbox = (uint8_t)(request->args[STUB_KEEPS_LINK] >> STUB_SANDBOX_SHIFT),
        .user = (uint32_t)((uint64_t)request->args[STUB_KEEPS_LINK] >> STUB_USER_SHIFT)};
    char path[STUB_PATH_MAX];
    fmt(path, sizeof(path), "%.*s", (int)request->len, (const char *)request->payload);
    struct turn *turn = turn_enter(NULL);
    int err = native->user_files != NULL ? find(native, request->args[0], path, 0, &exec) : -ENOSYS;
    turn_leave(turn);
    if (err != 0) {
        if (!native_files_post_trouble(native)) {
            native_answer(native, request->thread, err, 0);
        }
    } else {
        struct stub_message *answer = native_answer(native, request->thread, exec.word_count,
                                                    sizeof(struct stub_program) + exec.words.len);
        exec_describe(&exec, (struct stub_program *)answer->payload);
        failpoints_load(native, exec.program);
        if (exec.words.len > 0) {
            memcpy(answer->payload + sizeof(struct stub_program), exec.words.ptr, exec.words.len);
        }
    }
    native->rested_ns = 0;
    buf_fini(&exec.words);
}
