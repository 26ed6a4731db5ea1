/* Notes the files that an application has looked for in vain although the real machine has them,
 * and shows those that the user asks for. No answer to a call depends on the notes. */
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define NOTED_MAX 64 /* a further file replaces the one that was looked for longest ago */

static size_t index_of(const struct hidden_files *noted, const char *seen)
{
    size_t at = 0;
    while (at < noted->list.count && strcmp(noted->list.items[at].seen, seen) != 0) {
        at++;
    }
    return at;
}

static struct hidden_file take_out(struct hidden_files *noted, size_t at)
{
    struct hidden_file *items = noted->list.items;
    const struct hidden_file file = items[at];
    memmove(&items[at], &items[at + 1], (--noted->list.count - at) * sizeof(file));
    return file;
}

static void forget(struct hidden_files *noted, size_t at)
{
    const struct hidden_file file = take_out(noted, at);
    mem_free(noted->mem, file.seen);
    mem_free(noted->mem, file.real);
}

/* Returns the type in st_mode; 0 if applications could not be shown the file. */
static uint32_t real_type(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)) &&
                   access(path, R_OK) == 0
               ? status.st_mode & S_IFMT
               : 0;
}

static void note_lack(struct filesystem *fs, enum lack_kind kind, const char *name, int error)
{
    if (fs->options.lacks != NULL) {
        const struct lack lack = lack_of(kind, name, error);
        fs->options.lacked(fs->options.data, &lack);
    }
}

static const char *const directories[] = {USER_PROGRAMS, "/usr/bin",       "/usr/sbin",      "/bin",
                                          "/sbin",       "/usr/local/bin", "/usr/local/sbin"};

bool is_program_directory(struct slice path)
{
    for (size_t i = 0; i < COUNT(directories); i++) {
        if (slice_eq_str(path, directories[i])) {
            return true;
        }
    }
    return false;
}

static bool has_command(struct filesystem *fs, const char *name)
{
    char path[PATH_MAX];
    if (setup_of(fs) == NULL) {
        return user_files_have_program(fs->options.user_files, name);
    }
    for (size_t i = 0; i < COUNT(directories); i++) {
        fmt(path, sizeof(path), "%s/%s", directories[i], name);
        const struct user_file *file =
            is_user_path(fs, path) ? user_file_at(fs->options.user_files, path) : NULL;
        if (file != NULL && is_user_path(fs, file->name)) {
            return true;
        }
    }
    return false;
}

/* A command that is missing in an image is missing in production, too. One that the program has
 * removed still lies below the disk. */
static void note_command(struct filesystem *fs, const char *path)
{
    const char *slash = strrchr(path, '/');
    char in_path[PATH_MAX];
    struct object object;
    if (slash == NULL || has_root(fs) ||
        !is_program_directory(slice_of(path, (size_t)(slash - path)))) {
        return;
    }
    fmt(in_path, sizeof(in_path), USER_PROGRAMS "%s", slash);
    if (mounts_hide_program(fs, path)) {
        note_lack(fs, LACK_COMMAND, slash + 1, ENOENT); /* the error says that the image lacks it */
    } else if (!has_command(fs, slash + 1) && installed_file_find(fs, in_path, &object) != 0) {
        const bool is_tool = installed_files_refuse(fs->options.installed, slash + 1);
        note_lack(fs, is_tool ? LACK_TOOL : LACK_COMMAND, slash + 1, 0);
    }
}

/* Programs look for many files that they can do without, so only programs and scripts count. */
void image_file_note(struct filesystem *fs, const char *path, bool is_executed)
{
    const char *suffix = strrchr(path, '.');
    const bool is_script = suffix != NULL && strcmp(suffix, ".sh") == 0;
    if (setup_of(fs) != NULL && !has_root(fs) && disk_bind_at(fs->disk, path) == NULL &&
        (is_executed || is_script)) {
        note_lack(fs, LACK_IMAGE_FILE, path, 0);
    }
}

void hidden_files_note(struct filesystem *fs, const char *path)
{
    struct hidden_files *noted = fs->options.hidden_files;
    char real[PATH_MAX];
    if (noted == NULL || !is_application(fs) || disk_bind_at(fs->disk, path) != NULL) {
        return;
    }
    if (!is_hidden_path(fs, path)) {
        note_command(fs, path);
        return;
    }
    if (setup_of(fs) != NULL) {
        return; /* a real pod does not have the files of this machine either */
    }
    if (installed_file_find(fs, path, &(struct object){0}) != NOT_INSTALLED) {
        return; /* --host-file would not show it */
    }
    const size_t at = index_of(noted, path);
    if (at < noted->list.count) {
        const struct hidden_file file = take_out(noted, at);
        *ARRAY_PUSH(noted->mem, noted->list) = file;
        note_lack(fs, LACK_HIDDEN_FILE, path, 0);
        return;
    }
    const char *home = fs->options.user_files->home;
    size_t home_len = 0;
    fmt(real, sizeof(real), "%s", path);
    if (real_type(real) == 0) {
        if (!path_is_within(path, USER_HOME)) {
            return;
        }
        fmt(real, sizeof(real), "%s%s", home, path + strlen(USER_HOME));
        home_len = strlen(home);
        if (real_type(real) != S_IFREG) {
            return;
        }
    }
    if (noted->list.count == NOTED_MAX) {
        forget(noted, 0);
    }
    struct hidden_file *file = ARRAY_PUSH(noted->mem, noted->list);
    file->seen = text_copy(noted->mem, path);
    file->real = text_copy(noted->mem, real);
    file->home_len = home_len;
    note_lack(fs, LACK_HIDDEN_FILE, path, 0);
}

void hidden_files_note_call(const struct call *call, int64_t result)
{
    struct hidden_files *noted = call->fs->options.hidden_files;
    if (noted == NULL || call->path == NULL) {
        return;
    }
    if (result >= 0) { /* the program has made a file of its own */
        const size_t at = index_of(noted, call->path_to != NULL ? call->path_to : call->path);
        if (at < noted->list.count && call->fs->options.lacks != NULL) {
            const struct lack lack = lack_of(LACK_HIDDEN_FILE, noted->list.items[at].seen, 0);
            lacks_forget(call->fs->options.lacks, &lack);
        }
        if (at < noted->list.count) {
            forget(noted, at);
        }
    } else if (result == -ENOENT && call->message->kind != STUB_FILE_REMOVE) {
        char path[PATH_MAX];
        fmt(path, sizeof(path), "%s", call->path);
        if (call->message->kind == STUB_FILE_OPEN && (call->message->args[1] & O_CREAT) != 0) {
            *strrchr(path, '/') = '\0'; /* its directory is missing */
        }
        image_file_note(call->fs, path, false);
        hidden_files_note(call->fs, path);
    }
}

void user_files_provide(struct user_files *files, struct text_list paths)
{
    for (size_t i = 0; i < paths.count; i++) {
        const char *own = text_copy(files->mem, paths.items[i]);
        char real[PATH_MAX];
        *ARRAY_PUSH(files->mem, files->shown) = own;
        if (realpath(own, real) != NULL && strcmp(real, own) != 0 &&
            strchr(real + 1, '/') != NULL) {
            *ARRAY_PUSH(files->mem, files->shown) = text_copy(files->mem, real);
        }
    }
}
