/* The checksum covers the files that the commands name, and those that these name or import if they
 * are scripts. The files that a run opens would not do: they vary between the seeds of one build.
 */
#define _GNU_SOURCE /* for SEEK_DATA */
#include "app_checksum.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/text.h"
#include "manifest/chart.h"
#include "outfile/outfile.h"
#include "scenario/canary.h"
#include "scenario/inputs.h"
#include "scenario/report_files.h"

#define FILES_MAX    200
#define SCRIPT_BYTES (256 << 10)
#define PATH_BYTES   1024
#define CHUNK_BYTES  (64 << 10)

struct files {
    struct mem *mem;
    ARRAY(struct named_file {
        char *path;
        ino_t inode;
        bool is_installed; /* it was found in PATH, so the files that it names are the system's */
    })
    list;
    struct buf checksums; /* as in app_commands.files */
    struct map tried;     /* hashes of the words that were looked up, each with its directory */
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
        *ARRAY_PUSH(all->mem, all->list) =
            (struct named_file){text_copy(all->mem, path), about.st_ino, is_installed};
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
        buf_printf(&all->checksums, "%016llx %s\n",
                   (unsigned long long)hash64(text.ptr, text.len, 0), file.path);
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

void app_checksum(struct app_commands *apps, const struct target *target, struct mem *mem)
{
    struct files all = {.mem = mem, .checksums.mem = mem};
    const struct slice here = slice_str(".");
    uint64_t hash = 0;
    map_init(&all.tried, mem);
    for (size_t i = 0; i < apps->count; i++) {
        if (app_commands_image(apps, apps->named[i].name) == NULL) {
            add_words(&all, slice_str(apps->named[i].line), here, true);
        }
    }
    ARRAY_EACH (text, apps->canaries) {
        struct canary canary;
        if (canary_parse(*text, &canary) && canary.port == 0) {
            add_words(&all, slice_str(canary.request), here, true);
        }
    }
    const struct run_input_values values =
        run_inputs_values(&(struct run_inputs){.apps = *apps}, mem);
    ARRAY_EACH (given, values) {
        if (given->input->type == RUN_INPUT_POD_LINE &&
            app_commands_image(apps, slice_str(POD_IMAGE_NAME)) == NULL) {
            add_words(&all, slice_str(given->value), here, true);
        }
    }
    for (size_t i = 0; i < apps->image_count; i++) {
        hash = hash64_mix(hash, apps->images[i].checksum);
    }
    if (apps->member.chart != NULL) {
        const uint64_t checksum = chart_checksum(apps->member.chart);
        hash = hash64_mix(hash, checksum);
        buf_printf(&all.checksums, "%016llx the manifest\n", (unsigned long long)checksum);
    }
    const bool is_on_host = apps->beside != NULL && app_commands_image(apps, slice_str("")) == NULL;
    for (size_t i = 0; is_on_host && apps->beside[i] != NULL; i++) {
        if (report_file_path(apps->beside, i) == NULL) {
            add_words(&all, slice_str(apps->beside[i]), here, true);
        }
    }
    if (target != NULL && target->driver != NULL) {
        (void)add_file(&all, target->path, false);
        add_words(&all, slice_str(text_list_join(target->env, " ", mem)), here, false);
    }
    for (size_t i = 0; i < all.list.count; i++) {
        outfile_protect(all.list.items[i].path); /* not those that a script merely mentions */
    }
    for (size_t i = 0; i < all.list.count; i++) {
        hash = hash_file(&all, all.list.items[i], hash);
        mem_free(mem, all.list.items[i].path);
    }
    mem_free(mem, all.list.items);
    map_fini(&all.tried);
    apps->checksum = hash;
    apps->files = all.checksums.len > 0 ? buf_cstr(&all.checksums) : NULL;
}

static uint64_t hash_text(const char *text, uint64_t hash)
{
    return hash64(text, strlen(text) + 1, hash);
}

/* Returns the start of the first chunk from `at` on that is not a hole; -1: there is none. */
static off_t next_chunk(int fd, off_t at)
{
    const off_t data = lseek(fd, at, SEEK_DATA);
    if (data < 0) {
        return errno == ENXIO ? -1 : at;
    }
    return data - data % CHUNK_BYTES;
}

/* Chunks of zeros are left out, so a sparse file is cheap, and equals a copy without holes. Of a
 * file that this user cannot read, and so neither can the program, nothing is added. */
static uint64_t hash_content(const char *path, uint64_t hash)
{
    uint8_t chunk[CHUNK_BYTES];
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return hash;
    }
    for (off_t at = next_chunk(fd, 0); at >= 0; at = next_chunk(fd, at + CHUNK_BYTES)) {
        const ssize_t got = pread(fd, chunk, sizeof(chunk), at);
        if (got <= 0) {
            break;
        }
        if (chunk[0] != 0 || memcmp(chunk, chunk + 1, (size_t)got - 1) != 0) {
            hash = hash64(chunk, (size_t)got, hash64_mix(hash, (uint64_t)at));
        }
    }
    close(fd);
    return hash;
}

/* Returns 0 for devices, which only root can unpack, and which the simulator does not show. */
static uint64_t hash_entry(const FTSENT *entry, uint64_t parent)
{
    const uint64_t name = hash_text(entry->fts_name, parent);
    char target[PATH_MAX];
    switch (entry->fts_info) {
    case FTS_D: return name;
    case FTS_F: {
        const bool is_executable = (entry->fts_statp->st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) != 0;
        const uint64_t size = (uint64_t)entry->fts_statp->st_size;
        return hash_content(entry->fts_accpath, hash64_mix(name + is_executable, size));
    }
    case FTS_SL:
    case FTS_SLNONE: {
        const ssize_t len = readlink(entry->fts_accpath, target, sizeof(target));
        return hash64(target, len > 0 ? (size_t)len : 0, name);
    }
    default: return 0;
    }
}

/* The hashes of the entries are added, so that their order does not matter. */
static uint64_t hash_tree(const char *root)
{
    char *const roots[] = {(char *)(uintptr_t)root, NULL};
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_XDEV, NULL);
    uint64_t sum = 0;
    if (tree == NULL) {
        return 0;
    }
    for (FTSENT *entry; (entry = fts_read(tree)) != NULL;) {
        if (entry->fts_level > FTS_ROOTLEVEL) {
            const uint64_t hash = hash_entry(entry, (uint64_t)entry->fts_parent->fts_number);
            entry->fts_number = (long)hash;
            sum += hash;
        }
    }
    fts_close(tree);
    return sum;
}

uint64_t app_image_checksum(const struct app_image *image)
{
    uint64_t hash = hash_text(image->directory, hash_tree(image->root));
    for (size_t i = 0; image->args != NULL && image->args[i] != NULL; i++) {
        hash = hash_text(image->args[i], hash);
    }
    ARRAY_EACH (variable, image->env) {
        hash = hash_text(variable->value, hash_text(variable->name, hash + 1));
    }
    return hash;
}
