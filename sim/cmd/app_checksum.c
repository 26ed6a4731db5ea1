/* The checksum covers the files that the commands name, and those that these name or import if they
 * are scripts. The files that a run opens would not do: they vary between the seeds of one build.
 */
#define _DEFAULT_SOURCE
#include "app_checksum.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/map.h"
#include "scenario/report_files.h"

#define FILES_MAX    200
#define SCRIPT_BYTES (256 << 10)
#define PATH_BYTES   1024

struct files {
    struct mem *mem;
    ARRAY(struct named_file {
        char *path;
        ino_t inode;
        bool is_installed; /* it was found in PATH, so the files that it names are the system's */
    })
    list;
    struct map tried; /* hashes of the words that were looked up, each with its directory */
};

static bool add_file(struct files *all, const char *path, bool is_installed)
{
    struct stat about;
    if (stat(path, &about) != 0 || !S_ISREG(about.st_mode) || about.st_size == 0) {
        return false;
    }
    for (size_t i = 0; i < all->list.count; i++) {
        if (all->list.items[i].inode == about.st_ino) {
            return true;
        }
    }
    if (all->list.count < FILES_MAX) {
        *ARRAY_PUSH(all->mem, all->list) = (struct named_file){
            mem_strdup(all->mem, path, strlen(path)), about.st_ino, is_installed};
    }
    return true;
}

static bool add_in(struct files *all, struct slice directory, struct slice word, const char *ending,
                   bool is_installed)
{
    char path[PATH_BYTES];
    fmt(path, sizeof(path), "%.*s/%.*s%s", (int)directory.len, (const char *)directory.ptr,
        (int)word.len, (const char *)word.ptr, ending);
    return add_file(all, path, is_installed);
}

/* A word may be a path, or a module of Python or Node. */
static void add_word(struct files *all, struct slice word, struct slice directory)
{
    uint64_t key = hash64(word.ptr, word.len, hash64(directory.ptr, directory.len, 0));
    if (map_get(&all->tried, key) != NULL) {
        return;
    }
    map_put(&all->tried, key, all);
    char module[PATH_BYTES];
    fmt(module, sizeof(module), "%.*s", (int)word.len, (const char *)word.ptr);
    if (add_file(all, module, false) || add_in(all, directory, word, "", false) ||
        add_in(all, directory, word, ".js", false)) {
        return;
    }
    for (char *dot = strchr(module, '.'); dot != NULL; dot = strchr(dot, '.')) {
        *dot = '/';
    }
    (void)add_in(all, directory, slice_str(module), ".py", false);
    (void)add_in(all, directory, slice_str(module), "/__init__.py", false);
}

static void add_from_path(struct files *all, struct slice word)
{
    const char *variable = getenv("PATH");
    struct slice rest = slice_str(variable != NULL ? variable : "");
    while (rest.len > 0 && !add_in(all, slice_cut(&rest, ':'), word, "", true)) {
    }
}

static bool is_separator(uint8_t c)
{
    return c <= ' ' || strchr("\"'`=;:,()[]{}<>|&$", c) != NULL;
}

static void add_words(struct files *all, struct slice text, struct slice directory, bool is_command)
{
    for (size_t from = 0, to = 0; to <= text.len; to++) {
        if (to < text.len && !is_separator(text.ptr[to])) {
            continue;
        }
        if (to > from) {
            add_word(all, slice_of(text.ptr + from, to - from), directory);
        }
        if (to > from && is_command) {
            add_from_path(all, slice_of(text.ptr + from, to - from));
        }
        from = to + 1;
    }
}

static uint64_t hash_file(struct files *all, struct named_file file, uint64_t hash)
{
    struct stat about;
    int fd = open(file.path, O_RDONLY | O_CLOEXEC);
    void *bytes = fd >= 0 && fstat(fd, &about) == 0
                      ? mmap(NULL, (size_t)about.st_size, PROT_READ, MAP_PRIVATE, fd, 0)
                      : MAP_FAILED;
    if (bytes != MAP_FAILED) {
        const struct slice text = slice_of(bytes, (size_t)about.st_size);
        const char *slash = strrchr(file.path, '/');
        hash = hash64(text.ptr, text.len, hash);
        if (!file.is_installed && text.len <= SCRIPT_BYTES && slice_find(text, '\0') < 0) {
            add_words(all, text,
                      slash != NULL ? slice_of(file.path, (size_t)(slash - file.path))
                                    : slice_str("."),
                      false);
        }
        munmap(bytes, text.len);
    }
    if (fd >= 0) {
        close(fd);
    }
    return hash;
}

uint64_t app_checksum(const struct app_commands *apps, const struct target *target, struct mem *mem)
{
    struct files all = {.mem = mem};
    const struct slice here = slice_str(".");
    uint64_t hash = 0;
    map_init(&all.tried, mem);
    for (size_t i = 0; i < apps->count; i++) {
        add_words(&all, slice_str(apps->named[i].line), here, true);
    }
    for (size_t i = 0; apps->beside != NULL && apps->beside[i] != NULL; i++) {
        if (report_file_path(apps->beside, i) == NULL) {
            add_words(&all, slice_str(apps->beside[i]), here, true);
        }
    }
    if (target != NULL && target->driver != NULL) {
        (void)add_file(&all, target->path, false);
        add_words(&all, slice_str(target->env != NULL ? target->env : ""), here, false);
    }
    for (size_t i = 0; i < all.list.count; i++) {
        hash = hash_file(&all, all.list.items[i], hash);
        mem_free(mem, all.list.items[i].path);
    }
    mem_free(mem, all.list.items);
    map_fini(&all.tried);
    return hash;
}
