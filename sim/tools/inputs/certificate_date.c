#define _DEFAULT_SOURCE
#include "inputs/certificate_date.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "base/array.h"
#include "base/macros.h"
#include "base/text.h"
#include "certificates/verification.h"
#include "scenario/date.h"

#define PATHS_MAX      20000
#define FILES_MAX      500
#define FILE_BYTES_MAX 32768 /* a larger file is a bundle of public CAs */

/* It goes by breadth, so that the limits leave out the deepest files. */
struct search {
    struct mem *mem;
    ARRAY(const char *) paths;
    size_t files;
    int64_t now;
    int64_t latest;
};

static bool is_certificate_name(const char *path)
{
    static const char *const suffixes[] = {".pem", ".crt", ".cert", ".cer"};
    const char *suffix = strrchr(path, '.');
    return suffix != NULL && text_is_among(suffix, suffixes, COUNT(suffixes));
}

static int is_searched(const struct dirent *entry)
{
    return entry->d_name[0] != '.' && (entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN ||
                                       is_certificate_name(entry->d_name));
}

static void add_entries(struct search *search, const char *directory)
{
    struct dirent **entries = NULL;
    const int count =
        search->paths.count < PATHS_MAX ? scandir(directory, &entries, is_searched, alphasort) : 0;
    for (int i = 0; i < count; i++) {
        if (search->paths.count < PATHS_MAX) {
            const char *path = text_printf(search->mem, "%s/%s", directory, entries[i]->d_name);
            *ARRAY_PUSH(search->mem, search->paths) = path;
        }
        free(entries[i]);
    }
    free(entries);
}

static void read_certificates(struct search *search, const char *path)
{
    char text[FILE_BYTES_MAX];
    FILE *stream = fopen(path, "re");
    if (stream == NULL) {
        return;
    }
    const size_t len = fread(text, 1, sizeof(text), stream);
    (void)fclose(stream);
    struct certificate_file *file = certificate_file_new(slice_of(text, len), search->mem);
    const int64_t last = certificate_last_change(file, search->now);
    certificate_file_free(file);
    search->latest = MAX(search->latest, last);
    search->files++;
}

void certificate_date_choose(struct app_commands *apps, struct mem *mem)
{
    if (apps->date != NULL) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct search search = {.mem = mem_pool_mem(pool), .now = time(NULL)};
    *ARRAY_PUSH(search.mem, search.paths) = ".";
    for (size_t i = 0; i < apps->host_files.count; i++) {
        *ARRAY_PUSH(search.mem, search.paths) = apps->host_files.items[i];
    }
    for (size_t i = 0; i < search.paths.count && search.files < FILES_MAX; i++) {
        const char *path = search.paths.items[i];
        struct stat status;
        if (stat(path, &status) != 0) {
            continue;
        }
        if (S_ISDIR(status.st_mode)) {
            add_entries(&search, path);
        } else if (S_ISREG(status.st_mode) && status.st_size <= FILE_BYTES_MAX &&
                   is_certificate_name(path)) {
            read_certificates(&search, path);
        }
    }
    if (search.latest > date_seconds(DATE_USUAL)) {
        apps->date = date_text(search.latest, mem);
    }
    mem_pool_free(pool);
}
