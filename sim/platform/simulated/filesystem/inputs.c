/* The files that the simulator supplies: libraries of the real machine, fixed texts and
 * devices. */
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

static const char *const real_dirs[] = {"/lib", "/lib64", "/usr/lib", "/usr/lib64"};

#define CPU "/sys/devices/system/cpu"
#define DIRECTORY(path)                \
    {                                  \
        path, SOURCE_TEXT, S_IFDIR, "" \
    }
#define LINE(path, text)                      \
    {                                         \
        path, SOURCE_TEXT, S_IFREG, text "\n" \
    }
/* `mask` has the bit of core `n`. */
#define CORE(n, mask)                                                                          \
    DIRECTORY(CPU "/cpu" n), LINE(CPU "/cpu" n "/online", "1"),                                \
        DIRECTORY(CPU "/cpu" n "/topology"), LINE(CPU "/cpu" n "/topology/core_cpus_list", n), \
        LINE(CPU "/cpu" n "/topology/core_id", n),                                             \
        LINE(CPU "/cpu" n "/topology/core_siblings", "3"),                                     \
        LINE(CPU "/cpu" n "/topology/core_siblings_list", "0-1"),                              \
        LINE(CPU "/cpu" n "/topology/physical_package_id", "0"),                               \
        LINE(CPU "/cpu" n "/topology/thread_siblings", mask),                                  \
        LINE(CPU "/cpu" n "/topology/thread_siblings_list", n)
#define INTERFACE(name, index, mtu, state)                                             \
    DIRECTORY("/sys/class/net/" name), LINE("/sys/class/net/" name "/ifindex", index), \
        LINE("/sys/class/net/" name "/mtu", mtu), LINE("/sys/class/net/" name "/operstate", state)

/* Sorted by path. Everything else below these directories does not exist. */
static const struct {
    const char *path;
    enum source source;
    uint32_t type;
    const char *text;
} fixed[] = {
    {"/dev", SOURCE_TEXT, S_IFDIR, ""},
    {FULL_DEVICE, SOURCE_ZERO, S_IFCHR, ""},
    {"/dev/null", SOURCE_TEXT, S_IFCHR, ""},
    {"/dev/random", SOURCE_RANDOM, S_IFCHR, ""},
    {"/dev/urandom", SOURCE_RANDOM, S_IFCHR, ""},
    {"/dev/zero", SOURCE_ZERO, S_IFCHR, ""},
    {"/etc", SOURCE_TEXT, S_IFDIR, ""},
    {"/etc/group", SOURCE_TEXT, S_IFREG, "root:x:0:\nuser:x:1000:\nnogroup:x:65534:\n"},
    {"/etc/hosts", SOURCE_TEXT, S_IFREG, "127.0.0.1 localhost\n"},
    {"/etc/nsswitch.conf", SOURCE_TEXT, S_IFREG, "hosts: files dns\n"},
    {"/etc/passwd", SOURCE_TEXT, S_IFREG,
     "root:x:0:0::/:/bin/false\nuser:x:1000:1000::/:/bin/false\n"},
    {"/etc/resolv.conf", SOURCE_TEXT, S_IFREG, "nameserver 127.0.0.53\noptions use-vc\n"},
    {"/proc", SOURCE_TEXT, S_IFDIR, ""},
    {"/sys", SOURCE_TEXT, S_IFDIR, ""},
    DIRECTORY("/sys/class"),
    DIRECTORY("/sys/class/net"),
    INTERFACE("eth0", "2", "1500", "up"),
    INTERFACE("lo", "1", "65536", "unknown"),
    DIRECTORY("/sys/devices"),
    DIRECTORY("/sys/devices/system"),
    DIRECTORY(CPU),
    CORE("0", "1"),
    CORE("1", "2"),
    LINE(CPU "/isolated", ""),
    LINE(CPU "/kernel_max", "1"),
    LINE(CPU "/offline", ""),
    LINE(CPU "/online", "0-1"),
    LINE(CPU "/possible", "0-1"),
    LINE(CPU "/present", "0-1"),
    {"/usr", SOURCE_TEXT, S_IFDIR, ""},
};

static bool is_real(const char *path)
{
    for (size_t i = 0; i < COUNT(real_dirs); i++) {
        if (path_is_within(path, real_dirs[i])) {
            return true;
        }
    }
    return false;
}

bool is_input(const char *path)
{
    static const char *const tops[] = {"/dev", "/etc", "/proc", "/sys", "/usr"};
    for (size_t i = 0; i < COUNT(tops); i++) {
        if (path_is_within(path, tops[i])) {
            return true;
        }
    }
    return is_real(path);
}

/* Finds a file of the real machine. A link stands for its target, and does not exist if that lies
 * outside of the real directories. */
static int find_real(struct filesystem *fs, const char *path, struct object *object)
{
    char real[PATH_MAX];
    struct stat status;
    if (realpath(path, real) == NULL) {
        return errno == ENOTDIR ? -ENOTDIR : -ENOENT;
    }
    if (!is_real(real) || stat(real, &status) != 0 ||
        !(S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)) || (status.st_mode & S_IROTH) == 0) {
        return -ENOENT;
    }
    size_t n = 0;
    while (n < fs->real_paths.count && strcmp(fs->real_paths.items[n], real) != 0) {
        n++;
    }
    if (n == fs->real_paths.count) {
        *ARRAY_PUSH(fs->mem, fs->real_paths) = text_copy(fs->mem, real);
    }
    *object = (struct object){.source = SOURCE_REAL,
                              .type = status.st_mode & S_IFMT,
                              .inode = 1 + COUNT(fixed) + n,
                              .size = S_ISREG(status.st_mode) ? (uint64_t)status.st_size : 0,
                              .text = fs->real_paths.items[n]};
    return 0;
}

static const char *fixed_text(const struct filesystem *fs, size_t index)
{
    const char *own = NULL;
    if (strcmp(fixed[index].path, "/etc/hosts") == 0) {
        own = fs->options.hosts_text;
    } else if (strcmp(fixed[index].path, "/etc/resolv.conf") == 0) {
        own = fs->options.resolver_text;
    }
    return own != NULL ? own : fixed[index].text;
}

int input_find(struct filesystem *fs, const char *path, struct object *object)
{
    if (is_given_path(path)) {
        return given_find(fs, path, object);
    }
    for (size_t i = 0; i < COUNT(fixed); i++) {
        if (strcmp(path, fixed[i].path) == 0) {
            *object = (struct object){.source = fixed[i].source,
                                      .type = fixed[i].type,
                                      .inode = 1 + i,
                                      .size = strlen(fixed_text(fs, i)),
                                      .text = fixed_text(fs, i)};
            return 0;
        }
        if (fixed[i].type != S_IFDIR && path_is_within(path, fixed[i].path)) {
            return -ENOTDIR;
        }
    }
    return is_real(path) ? find_real(fs, path, object) : -ENOENT;
}

int open_real(struct filesystem *fs, const struct object *object, int *fd)
{
    *fd = object->source == SOURCE_REAL ? open(object->text, O_RDONLY | O_CLOEXEC) : -1;
    if (object->source == SOURCE_REAL && *fd < 0) {
        return errno == EACCES ? -EACCES : filesystem_refused(fs, "open a file");
    }
    return 0;
}

int64_t input_read(struct open_file *file, int64_t offset, uint8_t *into, size_t len)
{
    if (file->object.source == SOURCE_REAL) {
        ssize_t got = pread(file->fd, into, len, offset);
        if (got > 0 && file->object.user_file != NULL) {
            user_file_adapt(file->fs->options.user_files, file->object.user_file, offset, into,
                            (size_t)got);
        }
        return got >= 0 ? got : filesystem_refused(file->fs, "read a file");
    }
    if (file->object.source == SOURCE_TEXT) {
        struct slice rest =
            slice_from(slice_of(file->object.text, file->object.size), (size_t)offset);
        len = len < rest.len ? len : rest.len;
        if (len > 0) {
            memcpy(into, rest.ptr, len);
        }
        return (int64_t)len;
    }
    memset(into, 0, len);
    for (size_t i = 0; file->object.source == SOURCE_RANDOM && i < len; i++) {
        into[i] = (uint8_t)rng_u64(&file->fs->options.random);
    }
    return (int64_t)len;
}

static int by_name(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

/* The directories in which Quorate keeps its results must not change the next run. */
static int is_listed(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
           strcmp(entry->d_name, "quorate-failures") != 0 &&
           strcmp(entry->d_name, "quorate-results") != 0;
}

static void list_real(struct open_file *dir, void (*each)(struct open_file *dir, const char *name))
{
    struct dirent **entries = NULL;
    int count = scandir(dir->object.text, &entries, is_listed, by_name);
    if (count < 0 && errno != EACCES) {
        (void)filesystem_refused(dir->fs, "list a directory");
    }
    for (int i = 0; i < count; i++) {
        each(dir, entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    each(dir, PYTHON_HOOK); /* is left out where it does not exist */
}

void input_list(struct open_file *dir, void (*each)(struct open_file *dir, const char *name))
{
    if (dir->object.source == SOURCE_REAL) {
        list_real(dir, each);
        return;
    }
    for (size_t i = 0; i < COUNT(fixed); i++) {
        const char *slash = strrchr(fixed[i].path, '/');
        if (path_is_within(fixed[i].path, dir->path) &&
            (size_t)(slash - fixed[i].path) == strlen(dir->path)) {
            each(dir, slash + 1);
        }
    }
    given_list(dir, each);
}
