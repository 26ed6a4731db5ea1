/* Translates between the paths that applications see and those of the real machine. */
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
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
        *ARRAY_PUSH(files->mem, files->shown) = text_copy(files->mem, path);
    }
}

void user_files_show(struct user_files *files, const char *text)
{
    static const char separators[] = " \t\n\"'=:;,|&<>()";
    char path[PATH_MAX];
    char real[PATH_MAX];
    while (files->root == NULL && *(text += strspn(text, separators)) != '\0') {
        size_t len = strcspn(text, separators);
        fmt(path, sizeof(path), "%.*s", (int)len, text);
        for (size_t end = strlen(path); end > 1 && path[end - 1] == '/'; end--) {
            path[end - 1] = '\0';
        }
        show(files, path);
        if (is_within_any(path, hidden, COUNT(hidden)) && realpath(path, real) != NULL) {
            show(files, real); /* for example /run/NAME for /var/run/NAME */
        }
        text += len;
    }
}

/* Returns the path by which applications reach a real one. */
static const char *seen_name(struct user_files *files, const char *real)
{
    char name[PATH_MAX];
    if (files->folder[0] != '\0' && path_is_within(real, files->folder)) {
        fmt(name, sizeof(name), "%s%s", USER_FOLDER, real + strlen(files->folder));
        return text_copy(files->mem, name);
    }
    show(files, real);
    return text_copy(files->mem, real);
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
            *ARRAY_PUSH(files->mem, files->searched) = text_copy(files->mem, dir);
        } else {
            buf_printf(&shims, "%s%s", shims.len > 0 ? ":" : "", seen_name(files, dir));
        }
    }
    fmt(text, sizeof(text), "%s:%s:%s", environment != NULL ? environment : NO_DIRECTORY,
        shims.len > 0 ? buf_cstr(&shims) : NO_DIRECTORY, USER_PROGRAMS);
    files->search_path = text_copy(files->mem, text);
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

bool user_files_have_program(const struct user_files *files, const char *name)
{
    char real[PATH_MAX];
    search(files, name, real);
    return real[0] != '\0';
}

struct user_files *user_files_empty(struct mem *mem)
{
    struct user_files *files = mem_zalloc(mem, 1, sizeof(*files));
    files->mem = mem;
    map_init(&files->known, mem);
    map_init(&files->newest_of_size, mem);
    map_init(&files->linked, mem);
    map_init(&files->listed, mem);
    map_init(&files->listed_then, mem);
    buf_init(&files->listed_text, mem);
    return files;
}

struct user_files *user_files_new(void)
{
    char folder[PATH_MAX];
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct user_files *files = user_files_empty(mem_pool_mem(pool));
    const char *search_path = getenv("PATH");
    const char *home = getenv("HOME");
    files->pool = pool;
    bool has_folder = getcwd(folder, sizeof(folder)) != NULL;
    files->folder = text_copy(files->mem, !has_folder         ? NO_DIRECTORY
                                          : folder[1] != '\0' ? folder
                                                              : "");
    files->home = text_copy(files->mem, home != NULL ? home : NO_DIRECTORY);
    read_search_path(files, search_path != NULL ? search_path : "/usr/local/bin:/usr/bin:/bin");
    aliases_start(files);
    show(files, "/etc/protocols");
    show(files, "/etc/services");
    *ARRAY_PUSH(files->mem, files->shown) = "/etc/ssl/openssl.cnf";
    return files;
}

void user_files_free(struct user_files *files)
{
    struct mem_pool *pool = files->pool;
    for (const struct user_files *one = files; one != NULL; one = one->next) {
        code_files_close(one);
    }
    mem_pool_free(pool);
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

/* A relative link within the working folder keeps its text, so it can be moved with its target. Any
 * other link leads straight to the file at which the real one ends. */
static const char *target_of(struct user_files *files, const struct user_file *link,
                             const char *path)
{
    char text[PATH_MAX] = "";
    if (!path_is_within(link->seen, USER_FOLDER) || !path_is_within(link->name, USER_FOLDER) ||
        readlink(path, text, sizeof(text) - 1) <= 0 || text[0] == '/') {
        return link->name;
    }
    int depth = -1;
    for (const char *at = link->seen + strlen(USER_FOLDER); *at != '\0'; at++) {
        depth += *at == '/';
    }
    for (struct slice rest = slice_str(text); rest.len > 0;) {
        depth -= slice_eq_str(slice_cut(&rest, '/'), "..");
    }
    return depth >= 0 ? text_copy(files->mem, text) : link->name;
}

/* A link whose target does not exist, or is a file such as /dev/stdout, keeps its text. */
static void examine_loose_link(struct user_files *files, struct user_file *file, const char *path)
{
    char text[PATH_MAX] = "";
    if (is_users_own(file) && readlink(path, text, sizeof(text) - 1) > 0) {
        file->real = text_copy(files->mem, path);
        file->name = file->seen;
        file->type = S_IFLNK;
        file->target = seen_name(files, text);
    }
}

static void examine(struct user_files *files, struct user_file *file)
{
    char path[PATH_MAX];
    char real[PATH_MAX];
    struct stat link;
    struct stat status;
    real_path(files, file->seen, path);
    if (is_leftover(file->seen) || lstat(path, &link) != 0) {
        return;
    }
    if (realpath(path, real) == NULL || is_within_any(real, forbidden, COUNT(forbidden))) {
        if (!is_within_any(path, forbidden, COUNT(forbidden))) {
            examine_loose_link(files, file, path);
        }
        return;
    }
    if (stat(real, &status) != 0 || !(S_ISREG(status.st_mode) || S_ISDIR(status.st_mode))) {
        return;
    }
    bool is_program = path_is_within(file->seen, USER_PROGRAMS) && S_ISREG(status.st_mode);
    file->real = text_copy(files->mem, real);
    bool is_folder = strcmp(real, files->folder) == 0 && strcmp(file->seen, USER_PROGRAMS) != 0;
    bool keeps_name = strcmp(path, real) == 0 && !is_program && !is_folder;
    file->name = keeps_name ? file->seen : seen_name(files, real);
    user_file_describe(file, &status);
    if (S_ISLNK(link.st_mode) || is_program) {
        file->target = target_of(files, file, path);
    } else {
        aliases_note_hard_link(files, file, &status);
    }
}

// NOLINTNEXTLINE(misc-no-recursion): root_examine asks for the parent
struct user_file *user_file_at(struct user_files *files, const char *seen)
{
    uint64_t key = hash64(seen, strlen(seen), 0);
    struct user_file *file;
    while ((file = map_get(&files->known, key)) != NULL && strcmp(file->seen, seen) != 0) {
        key++;
    }
    if (file == NULL) {
        file = mem_zalloc(files->mem, 1, sizeof(*file));
        file->seen = text_copy(files->mem, seen);
        map_put(&files->known, key, file);
        (files->root != NULL ? root_examine : examine)(files, file);
    }
    return file->real != NULL ? file : NULL;
}

struct user_file *user_file_spelled(struct user_files *files, struct user_file *file,
                                    const char *spelled)
{
    struct user_file *named =
        files->root == NULL && strlen(spelled) < PATH_MAX ? user_file_at(files, spelled) : NULL;
    if (named == NULL || strcmp(named->real, file->real) != 0) {
        return file;
    }
    named->permissions = file->permissions; /* which depend on where the file really is */
    return named;
}

static bool is_shown(const struct user_files *files, const char *path)
{
    for (size_t i = 0; i < files->shown.count; i++) {
        const char *shown = files->shown.items[i];
        if (path_is_within(path, shown) || path_is_within(shown, path)) {
            return true;
        }
    }
    return false;
}

bool is_hidden_top(const char *path)
{
    return is_within_any(path, hidden, COUNT(hidden)) && strchr(path + 1, '/') == NULL;
}

bool is_hidden_path(const struct filesystem *fs, const char *path)
{
    return !has_root(fs) && is_within_any(path, hidden, COUNT(hidden)) &&
           !is_shown(fs->options.user_files, path);
}

/* Of this machine, a chart's container sees only the system. */
static bool is_personal(const struct user_files *files, const char *path)
{
    static const char *const personal[] = {"/root", "/home", USER_PROGRAMS, USER_PYTHON,
                                           USER_PARENTS};
    return is_within_any(path, personal, COUNT(personal)) ||
           (strlen(files->home) > 1 && path_is_within(path, files->home));
}

bool is_user_path(struct filesystem *fs, const char *path)
{
    char top[NAME_MAX + 2];
    struct object fixed;
    if (fs->options.user_files == NULL || strlen(path) >= PATH_MAX) {
        return false;
    }
    if (has_root(fs)) {
        return true;
    }
    if (is_within_any(path, hidden, COUNT(hidden))) {
        return is_shown(fs->options.user_files, path) && input_find(fs, path, &fixed) != 0;
    }
    if (setup_of(fs) != NULL && is_personal(fs->options.user_files, path)) {
        return is_shown(fs->options.user_files, path);
    }
    size_t len = 1 + strcspn(path + 1, "/");
    len = len < sizeof(top) ? len : sizeof(top) - 1;
    memcpy(top, path, len);
    top[len] = '\0';
    return user_file_at(fs->options.user_files, top) != NULL;
}

int user_path_find(struct filesystem *fs, const char *path, struct object *object)
{
    struct user_file *file = user_file_at(fs->options.user_files, path);
    if (file == NULL) {
        return python_hook_find(path, object);
    }
    ASSERT(file->name != NULL);
    if (file->target != NULL) {
        *object = (struct object){.source = SOURCE_TEXT,
                                  .type = S_IFLNK,
                                  .inode = hash64(file->seen, strlen(file->seen), 0) >> 16,
                                  .size = strlen(file->target),
                                  .text = file->target,
                                  .can_be_copied = true,
                                  .user_file = file};
        return 0;
    }
    *object = (struct object){.source = SOURCE_REAL,
                              .type = file->type,
                              .inode = hash64(file->name, strlen(file->name), 0) >> 16,
                              .size = file->size,
                              .text = file->real,
                              .can_be_copied = true,
                              .user_file = file};
    return 0;
}

void user_file_title(const struct user_files *files, const struct user_file *file, struct buf *out)
{
    static const char *const relative[] = {".", "..", "../..", "../../.."};
    if (files->root != NULL) {
        buf_printf(out, "%s in the root", file->seen);
        if (files->root_number > 1) {
            buf_printf(out, " number %u", files->root_number);
        }
        return;
    }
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
