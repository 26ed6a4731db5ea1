/* Makes the embedded files look like a directory tree beside the real ones. */
#define _DEFAULT_SOURCE
#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sort.h"
#include "base/text.h"
#include "embedded.h"
#include "shipped/shipped.h"

const char *shipped_embedded_text(const char *path)
{
    for (const struct embedded_file *file = embedded_files; file->path != NULL; file++) {
        if (strcmp(file->path, path) == 0) {
            return file->text;
        }
    }
    return NULL;
}

/* Returns the entry of the directory that is or contains the file; empty if there is none. */
static struct slice entry_towards(const char *directory, const struct embedded_file *file)
{
    size_t len = strlen(directory);
    while (len > 0 && directory[len - 1] == '/') {
        len--;
    }
    if (strncmp(file->path, directory, len) != 0 || file->path[len] != '/') {
        return slice_str("");
    }
    struct slice rest = slice_str(file->path + len + 1);
    return slice_cut(&rest, '/');
}

static bool is_embedded_directory(const char *path)
{
    for (const struct embedded_file *file = embedded_files; file->path != NULL; file++) {
        if (entry_towards(path, file).len > 0) {
            return true;
        }
    }
    return false;
}

bool shipped_path_is_directory(const char *path)
{
    struct stat about;
    return is_embedded_directory(path) || (stat(path, &about) == 0 && S_ISDIR(about.st_mode));
}

bool shipped_path_exists(const char *path)
{
    return shipped_embedded_text(path) != NULL || is_embedded_directory(path) ||
           access(path, F_OK) == 0;
}

static void add_name(struct directory_names *list, struct slice name)
{
    char *copy = text_copy_slice(list->mem, name);
    *ARRAY_PUSH(list->mem, list->names) = copy;
}

static void list_embedded(const char *path, struct directory_names *list)
{
    struct slice previous = slice_str("");
    for (const struct embedded_file *file = embedded_files; file->path != NULL; file++) {
        struct slice name = entry_towards(path, file);
        if (name.len > 0 && !slice_eq(name, previous)) {
            add_name(list, name);
            previous = name;
        }
    }
}

static bool list_real(const char *path, struct directory_names *list)
{
    DIR *directory = opendir(path);
    if (directory == NULL) {
        return false;
    }
    for (struct dirent *entry = readdir(directory); entry != NULL; entry = readdir(directory)) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            add_name(list, slice_str(entry->d_name));
        }
    }
    closedir(directory);
    return true;
}

static int compare_names(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    return strcmp(*(char *const *)a, *(char *const *)b);
}

bool shipped_list(const char *path, struct mem *mem, struct directory_names *list)
{
    *list = (struct directory_names){.mem = mem};
    if (is_embedded_directory(path)) {
        list_embedded(path, list);
    } else if (!list_real(path, list)) {
        return false;
    }
    sort_stable(list->names.items, list->names.count, sizeof(char *), compare_names, NULL, mem);
    return true;
}

void shipped_list_fini(struct directory_names *list)
{
    for (size_t i = 0; i < list->names.count; i++) {
        mem_free(list->mem, list->names.items[i]);
    }
    mem_free(list->mem, list->names.items);
}
