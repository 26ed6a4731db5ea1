/* The content of the user's files: which of them applications have used, and their checksums.
 *
 * A compiled module of Python holds the time of its source, and is compiled again if the source has
 * another one. All sources have one time here, so a module that is up to date shows that time, too.
 */
#include <fcntl.h>
#include <limits.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/hash.h"
#include "base/text.h"
#include "impl.h"

/* The header of a compiled module (PEP 552). */
#define MODULE_FLAGS_AT     4
#define MODULE_TIME_AT      8
#define MODULE_HEADER_BYTES 16
#define MODULE_FOLDER       "/__pycache__/"

void user_file_use(struct user_files *files, struct user_file *file)
{
    if (!file->is_used) {
        file->is_used = true;
        *ARRAY_PUSH(files->mem, files->used) = file;
    }
}

/* Returns the place of MODULE_FOLDER in the real path; NULL if the file is no compiled module. */
static const char *module_folder(const struct user_file *file)
{
    const char *suffix = strrchr(file->real, '.');
    return suffix != NULL && strcmp(suffix, ".pyc") == 0 && file->size >= MODULE_HEADER_BYTES
               ? strstr(file->real, MODULE_FOLDER)
               : NULL;
}

void user_file_adapt(const struct user_files *files, const struct user_file *file, int64_t offset,
                     uint8_t *bytes, size_t len)
{
    const char *folder = module_folder(file);
    char source[PATH_MAX];
    struct stat status;
    if (folder == NULL || offset != 0 || len < MODULE_HEADER_BYTES ||
        load_u32(bytes + MODULE_FLAGS_AT) != 0) {
        return;
    }
    const char *name = folder + strlen(MODULE_FOLDER);
    fmt(source, sizeof(source), "%.*s/%.*s.py", (int)(folder - file->real), file->real,
        (int)strcspn(name, "."), name);
    int err = files->root != NULL ? lstat(source, &status) : stat(source, &status);
    bool is_current = err == 0 && S_ISREG(status.st_mode) &&
                      load_u32(bytes + MODULE_TIME_AT) == (uint32_t)status.st_mtime;
    store_u32(bytes + MODULE_TIME_AT, is_current ? FILE_SECONDS : 0);
}

/* Python's import keeps the list of each folder that it searches. A further name there would move
 * all later objects in memory, and change the order of sets. This line, which Python runs at its
 * start, has it ask for single names instead, except in folders of installed modules. */
int python_hook_find(const char *path, struct object *object)
{
    static const char hook[] =
        "import sys, os; "
        "F = getattr(sys.modules.get('_frozen_importlib_external'), 'FileFinder', None); "
        "F and setattr(F, '_fill_cache', lambda f, fill=F._fill_cache, Names=type('Names', (str,), "
        "{'__contains__': lambda d, name, has=os.access: has(d + '/' + name, 0)}): "
        "fill(f) if '/lib/python' in f.path else setattr(f, '_path_cache', Names(f.path)))\n";
    const char *end = strrchr(path, '/');
    const struct slice folder = slice_of(path, (size_t)(end - path));
    const struct slice name = slice_from(folder, folder.len - strlen("/site-packages"));
    if (strcmp(end + 1, PYTHON_HOOK) != 0 ||
        !(slice_eq_str(name, "/site-packages") || slice_eq_str(name, "/dist-packages"))) {
        return -ENOENT;
    }
    *object = (struct object){.source = SOURCE_TEXT,
                              .type = S_IFREG,
                              .inode = hash64(hook, strlen(hook), 0) >> 16,
                              .size = strlen(hook),
                              .text = hook,
                              .can_be_copied = true};
    return 0;
}

/* Returns 0 for a file that is empty or cannot be read. */
static uint64_t checksum_of(const struct user_file *file)
{
    struct stat status;
    uint8_t *bytes = MAP_FAILED;
    uint64_t checksum = 0;
    size_t skipped = module_folder(file) != NULL ? MODULE_HEADER_BYTES : 0;
    int fd = open(file->real, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd >= 0 && fstat(fd, &status) == 0 && (size_t)status.st_size > skipped) {
        bytes = mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    }
    if (bytes != MAP_FAILED) {
        checksum = hash64(bytes + skipped, (size_t)status.st_size - skipped, 0);
        (void)munmap(bytes, (size_t)status.st_size);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return checksum;
}

static void add_used(const struct user_files *files, struct buf *out)
{
    for (size_t i = 0; i < files->used.count; i++) {
        const struct user_file *file = files->used.items[i];
        uint64_t checksum = file->listing;
        if (file->type == S_IFLNK) {
            checksum = hash64(file->target, strlen(file->target), S_IFLNK);
        } else if (file->type == S_IFREG) {
            const bool is_usual = file->permissions == 0644 || file->permissions == 0755;
            checksum = checksum_of(file) + file->user +
                       (files->root != NULL || !is_usual ? file->permissions : 0);
        }
        buf_printf(out, "%016llx ", (unsigned long long)checksum);
        user_file_title(files, file, out);
        buf_add_str(out, file->listing != 0 ? "/\n" : "\n");
    }
}

void user_files_checksums(const struct user_files *files, struct buf *out)
{
    add_used(files, out);
    for (const struct user_files *one = files->next; one != NULL; one = one->next) {
        add_used(one, out);
    }
    if (files->listed_text.len > 0) {
        buf_add_slice(out, buf_slice(&files->listed_text));
        buf_add_str(out, " " USER_LISTED "\n");
    }
    buf_printf(out, "%016llx PATH/\n",
               (unsigned long long)hash64(files->search_path, strlen(files->search_path), 0));
}

/* False for an installed file that a script has renamed, such as the backup of a binary. */
static bool is_as_installed(struct filesystem *fs, const char *path)
{
    struct object object;
    return installed_file_find(fs, path, &object) == 0;
}

static int find_program(struct filesystem *fs, int64_t dir, const char *name, bool is_noted,
                        struct filesystem_program *program)
{
    struct object object;
    char *path;
    char *spelled;
    const struct open_file *from = open_file_numbered(fs, dir);
    int err = path_resolve(fs, from, slice_str(name), false, 0, &path, &spelled);
    if (err == 0 && from != NULL && name[0] == '\0') {
        object = object_of_file(from); /* which may have no name */
    } else if (err == 0) {
        err = path_find(fs, path, &object);
    }
    *program = (struct filesystem_program){0};
    if (err == 0 && (object.source == SOURCE_DISK || object.is_installed_program)) {
        fmt(program->disk_path, sizeof(program->disk_path), "%s", path);
    }
    if (err == -ENOENT) {
        image_file_note(fs, path, true);
        hidden_files_note(fs, path);
    }
    if (err == 0 && object.user_file != NULL) {
        bool has_moved = name[0] != '\0' && strcmp(object.user_file->seen, path) != 0;
        object.user_file = user_file_spelled(fs->options.user_files, object.user_file, spelled);
        program->name = has_moved ? text_copy(fs->mem, path) : object.user_file->name;
    }
    mem_free(fs->mem, path);
    mem_free(fs->mem, spelled);
    if (err != 0) {
        return err;
    }
    if (object.is_installed_program) {
        program->follows = is_as_installed(fs, program->disk_path) ? object.follows : NULL;
        program->real = object.text;
        return object.source == SOURCE_TEXT ? code_file_find_agent(fs, &program->real) : 0;
    }
    struct user_file *file = object.user_file;
    if (object.type != S_IFREG || !object_allows(fs, &object, X_OK) ||
        (file == NULL && object.source != SOURCE_DISK)) {
        return -EACCES;
    }
    if (file == NULL) {
        err = code_file_find(fs, &object.on_disk, &program->real);
        (void)disk_read_start(&object.on_disk, program->start, sizeof(program->start) - 1);
        return err;
    }
    if (is_noted) {
        user_file_use(fs->options.user_files, file);
    }
    program->real = file->real;
    int fd = open(file->real, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        err = read(fd, program->start, sizeof(program->start) - 1) < 0 ? -EIO : 0;
        (void)close(fd);
    }
    return err;
}

int filesystem_find_program(struct filesystem *fs, uint32_t user, uint32_t sandbox, int64_t dir,
                            const char *name, struct filesystem_program *program)
{
    struct filesystem_program followed;
    fs->user = has_root_user(fs) ? user : 0;
    fs->sandbox = sandbox;
    const int err = find_program(fs, dir, name, true, program);
    /* A script in place of the followed binary may be a wrapper that executes this one. */
    if (err == 0 && program->follows != NULL &&
        find_program(fs, 0, program->follows, true, &followed) == 0 && followed.start[0] != '#') {
        *program = followed;
    }
    const char *slash = strrchr(name, '/');
    if (err == 0 && slash != NULL && setup_of(fs) != NULL && fs->options.lacks != NULL) {
        /* A search of PATH may have tried the system's directories first. */
        const struct lack lack = lack_of(LACK_COMMAND, slash + 1, 0);
        lacks_forget(fs->options.lacks, &lack);
    }
    fs->user = fs->sandbox = 0;
    return err;
}

/* The loader of the real machine changes only with its C library, which is among the checksums.
 * That of a root directory is noted on the way to it. */
int filesystem_find_loader(struct filesystem *fs, int64_t dir, const char *name,
                           struct filesystem_program *program)
{
    return find_program(fs, dir, name, false, program);
}
