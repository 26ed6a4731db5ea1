/* Translates between the paths that applications see and those of the real machine. */
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/hash.h"
#include "base/macros.h"
#include "impl.h"

#define NO_DIRECTORY "/none" /* takes a place in PATH, so that each search makes as many calls */

static const char *const levels[] = {USER_FOLDER, "/up/up/up", "/up/up", USER_PARENTS};
static const char *const hidden[] = {USER_HOME, "/etc", "/run", "/tmp", "/var"};
static const char *const forbidden[] = {"/dev", "/proc", "/sys"};

static bool is_within_any(const char *path, const char *const *dirs, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (path_is_within(path, dirs[i])) {
            return true;
        }
    }
    return false;
}

static bool has_name(const char *path, const char *name)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL && strcmp(slash + 1, name) == 0;
}

/* The root becomes "". */
static void cut_last_name(char *path)
{
    char *slash = strrchr(path, '/');
    *(slash != NULL ? slash : path) = '\0';
}

static const char *copy(struct user_files *files, const char *text)
{
    return mem_strdup(files->mem, text, strlen(text));
}

/* Shows a real file in a hidden directory, with the directory that holds it. If that is a `bin`,
 * the whole installation is shown. */
static void show(struct user_files *files, const char *real)
{
    char path[PATH_MAX];
    struct stat status;
    if (!is_within_any(real, hidden, COUNT(hidden)) || stat(real, &status) != 0) {
        return;
    }
    fmt(path, sizeof(path), "%s", real);
    for (bool widens = !S_ISDIR(status.st_mode); widens || has_name(path, "bin"); widens = false) {
        if (strchr(path + 1, '/') == strrchr(path, '/')) {
            break;
        }
        cut_last_name(path);
    }
    for (size_t i = 0; i < files->shown.count; i++) {
        if (path_is_within(path, files->shown.items[i])) {
            return;
        }
    }
    if (strchr(path + 1, '/') != NULL) {
        *ARRAY_PUSH(files->mem, files->shown) = copy(files, path);
    }
}

void user_files_show(struct user_files *files, const char *text)
{
    static const char separators[] = " \t\n\"'=:;,|&<>()";
    char path[PATH_MAX];
    while (*(text += strspn(text, separators)) != '\0') {
        size_t len = strcspn(text, separators);
        fmt(path, sizeof(path), "%.*s", (int)len, text);
        for (size_t end = strlen(path); end > 1 && path[end - 1] == '/'; end--) {
            path[end - 1] = '\0';
        }
        show(files, path);
        text += len;
    }
}

/* Returns the path by which applications reach a real one. */
static const char *seen_name(struct user_files *files, const char *real)
{
    char name[PATH_MAX];
    if (files->folder[0] != '\0' && path_is_within(real, files->folder)) {
        fmt(name, sizeof(name), "%s%s", USER_FOLDER, real + strlen(files->folder));
        return copy(files, name);
    }
    show(files, real);
    return copy(files, real);
}

/* PATH ------------------------------------------------------------------------------------------*/

/* Two kinds of directories keep their names. Python finds its virtual environment beside the path
 * by which it was started. The shims of pyenv and the like search PATH without their directory. */
static void read_search_path(struct user_files *files, const char *value)
{
    const char *environment = NULL;
    struct buf shims = {.mem = files->mem};
    char text[2 * PATH_MAX + 16];
    char dir[PATH_MAX];
    for (struct slice rest = slice_str(value); rest.len > 0;) {
        struct slice entry = slice_cut(&rest, ':');
        fmt(text, sizeof(text), "%.*s", (int)entry.len, (const char *)entry.ptr);
        if (realpath(entry.len > 0 ? text : ".", dir) == NULL) {
            continue;
        }
        fmt(text, sizeof(text), "%s/../pyvenv.cfg", dir);
        if (environment == NULL && access(text, F_OK) == 0) {
            environment = seen_name(files, dir);
        }
        if (!has_name(dir, "shims")) {
            *ARRAY_PUSH(files->mem, files->searched) = copy(files, dir);
        } else {
            buf_printf(&shims, "%s%s", shims.len > 0 ? ":" : "", seen_name(files, dir));
        }
    }
    fmt(text, sizeof(text), "%s:%s:%s", environment != NULL ? environment : NO_DIRECTORY,
        shims.len > 0 ? buf_cstr(&shims) : NO_DIRECTORY, USER_PROGRAMS);
    files->search_path = copy(files, text);
}

const char *user_files_search_path(const struct user_files *files)
{
    return files->search_path;
}

/* Sets `real` to "" if there is no such program. */
static void search(const struct user_files *files, const char *name, char real[PATH_MAX])
{
    struct stat status;
    for (size_t i = 0; i < files->searched.count; i++) {
        fmt(real, PATH_MAX, "%s/%s", files->searched.items[i], name);
        if (access(real, X_OK) == 0 && stat(real, &status) == 0 && S_ISREG(status.st_mode)) {
            return;
        }
    }
    real[0] = '\0';
}

struct user_files *user_files_new(void)
{
    char folder[PATH_MAX];
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct user_files *files = mem_zalloc(mem_pool_mem(pool), 1, sizeof(*files));
    const char *search_path = getenv("PATH");
    const char *home = getenv("HOME");
    files->pool = pool;
    files->mem = mem_pool_mem(pool);
    map_init(&files->known, files->mem);
    map_init(&files->listed, files->mem);
    map_init(&files->listed_then, files->mem);
    buf_init(&files->listed_text, files->mem);
    bool has_folder = getcwd(folder, sizeof(folder)) != NULL;
    files->folder = copy(files, !has_folder ? NO_DIRECTORY : folder[1] != '\0' ? folder : "");
    files->home = copy(files, home != NULL ? home : NO_DIRECTORY);
    read_search_path(files, search_path != NULL ? search_path : "/usr/local/bin:/usr/bin:/bin");
    show(files, "/etc/protocols");
    show(files, "/etc/services");
    return files;
}

void user_files_free(struct user_files *files)
{
    mem_pool_free(files->pool);
}

/* Finding files ---------------------------------------------------------------------------------*/

static void real_path(const struct user_files *files, const char *seen, char real[PATH_MAX])
{
    char dir[PATH_MAX];
    if (strcmp(seen, USER_PROGRAMS) == 0) {
        fmt(real, PATH_MAX, "/usr/bin");
        return;
    }
    if (path_is_within(seen, USER_PROGRAMS)) {
        search(files, seen + sizeof(USER_PROGRAMS), real);
        return;
    }
    if (path_is_within(seen, USER_PYTHON)) {
        fmt(real, PATH_MAX, "%s/.local%s", files->home, seen + strlen(USER_PYTHON));
        return;
    }
    fmt(dir, sizeof(dir), "%s", files->folder);
    for (size_t i = 0; i < COUNT(levels); i++, cut_last_name(dir)) {
        if (path_is_within(seen, levels[i])) {
            const char *rest = seen + strlen(levels[i]);
            fmt(real, PATH_MAX, "%s%s", dir, dir[0] == '\0' && rest[0] == '\0' ? "/" : rest);
            return;
        }
    }
    fmt(real, PATH_MAX, "%s", seen);
}

/* True for Python's compiled copies of the user's own modules, which a fresh clone lacks. */
static bool is_leftover(const char *seen)
{
    return path_is_within(seen, USER_PARENTS) && strstr(seen, "/__pycache__") != NULL &&
           strstr(seen, "-packages/") == NULL;
}

static void examine(struct user_files *files, struct user_file *file)
{
    char path[PATH_MAX];
    char real[PATH_MAX];
    struct stat link;
    struct stat status;
    real_path(files, file->seen, path);
    if (is_leftover(file->seen) || lstat(path, &link) != 0 || realpath(path, real) == NULL ||
        is_within_any(real, forbidden, COUNT(forbidden)) || stat(real, &status) != 0 ||
        !(S_ISREG(status.st_mode) || S_ISDIR(status.st_mode))) {
        return;
    }
    bool is_program = path_is_within(file->seen, USER_PROGRAMS) && S_ISREG(status.st_mode);
    file->real = copy(files, real);
    file->name = strcmp(path, real) == 0 && !is_program ? file->seen : seen_name(files, real);
    file->type = status.st_mode & S_IFMT;
    file->size = S_ISREG(status.st_mode) ? (uint64_t)status.st_size : 0;
    file->is_link = S_ISLNK(link.st_mode) || is_program;
    file->is_executable = (status.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) != 0;
}

/* Returns NULL if there is no such file. */
static struct user_file *user_file_at(struct user_files *files, const char *seen)
{
    uint64_t key = hash64(seen, strlen(seen), 0);
    struct user_file *file;
    while ((file = map_get(&files->known, key)) != NULL && strcmp(file->seen, seen) != 0) {
        key++;
    }
    if (file == NULL) {
        file = mem_zalloc(files->mem, 1, sizeof(*file));
        file->seen = copy(files, seen);
        examine(files, file);
        map_put(&files->known, key, file);
    }
    return file->real != NULL ? file : NULL;
}

static bool is_shown(const struct filesystem *fs, const char *path)
{
    const struct user_files *files = fs->options.user_files;
    struct disk_status status;
    for (size_t i = 0; i < files->shown.count; i++) {
        const char *shown = files->shown.items[i];
        if (path_is_within(path, shown) ||
            (path_is_within(shown, path) && !disk_status(fs->disk, path, &status))) {
            return true;
        }
    }
    return false;
}

bool is_hidden_path(const struct filesystem *fs, const char *path)
{
    return is_within_any(path, hidden, COUNT(hidden)) && !is_shown(fs, path);
}

bool is_user_path(struct filesystem *fs, const char *path)
{
    char top[NAME_MAX + 2];
    struct object fixed;
    struct disk_status status;
    if (fs->options.user_files == NULL || path[1] == '\0' || strlen(path) >= PATH_MAX) {
        return false;
    }
    if (is_within_any(path, hidden, COUNT(hidden))) {
        return is_shown(fs, path) && input_find(fs, path, &fixed) != 0;
    }
    fmt(top, sizeof(top), "%.*s", (int)(1 + strcspn(path + 1, "/")), path);
    return !disk_status(fs->disk, top, &status) &&
           user_file_at(fs->options.user_files, top) != NULL;
}

int user_path_find(struct filesystem *fs, const char *path, struct object *object)
{
    struct user_file *file = user_file_at(fs->options.user_files, path);
    if (file == NULL) {
        return python_hook_find(path, object);
    }
    *object = (struct object){.source = SOURCE_REAL,
                              .type = file->type,
                              .inode = hash64(file->name, strlen(file->name), 0) >> 16,
                              .size = file->size,
                              .text = file->real,
                              .user_file = file};
    return 0;
}

void user_file_title(const struct user_file *file, struct buf *out)
{
    static const char *const relative[] = {".", "..", "../..", "../../.."};
    for (size_t i = 0; i < COUNT(levels); i++) {
        if (path_is_within(file->seen, levels[i])) {
            buf_printf(out, "%s%s", relative[i], file->seen + strlen(levels[i]));
            return;
        }
    }
    bool is_program = path_is_within(file->seen, USER_PROGRAMS) && file->type == S_IFREG;
    buf_printf(out, "%s%s", file->seen + (is_program ? sizeof(USER_PROGRAMS) : 0),
               is_program ? " in PATH" : "");
}
