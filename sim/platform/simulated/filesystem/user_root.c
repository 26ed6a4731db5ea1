/* The root directories of applications. The real machine never follows a link in one: a file is
 * looked at only if its parent is a directory itself, and paths.c follows the links. */
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/text.h"
#include "impl.h"

#define ROOT_SEARCH_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct user_files *user_files_of_root(struct user_files *files, const char *root)
{
    char real[PATH_MAX];
    if (realpath(root, real) == NULL) {
        fmt(real, sizeof(real), "%s", root);
    }
    for (; files->next != NULL; files = files->next) {
        if (strcmp(files->next->root, real) == 0) {
            return files->next;
        }
    }
    files->next = user_files_empty(files->mem);
    files->next->root = text_copy(files->mem, real);
    files->next->root_number = files->root_number + 1;
    files->next->search_path = ROOT_SEARCH_PATH;
    return files->next;
}

// NOLINTNEXTLINE(misc-no-recursion): each call has a shorter path
static bool has_parent(struct user_files *files, const char *seen)
{
    size_t len = (size_t)(strrchr(seen, '/') - seen);
    char *above = mem_strdup(files->mem, seen, len > 0 ? len : 1);
    const struct user_file *parent = user_file_at(files, above);
    mem_free(files->mem, above);
    return parent != NULL && parent->type == S_IFDIR;
}

/* Returns NULL if the link cannot be read. */
static const char *read_link(struct mem *mem, const char *path, size_t len)
{
    char *target = mem_zalloc(mem, 1, len + 1);
    return len > 0 && readlink(path, target, len) == (ssize_t)len ? target : NULL;
}

// NOLINTNEXTLINE(misc-no-recursion): see has_parent
void root_examine(struct user_files *files, struct user_file *file)
{
    struct buf path = {.mem = files->mem};
    struct stat status;
    if (file->seen[1] != '\0' && !has_parent(files, file->seen)) {
        return;
    }
    buf_printf(&path, "%s%s", files->root, file->seen);
    bool is_found = lstat(buf_cstr(&path), &status) == 0;
    if (is_found && S_ISLNK(status.st_mode)) {
        file->target = read_link(files->mem, buf_cstr(&path), (size_t)status.st_size);
    }
    if (is_found && (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode) || file->target != NULL)) {
        file->real = mem_strdup(files->mem, buf_cstr(&path), path.len);
        file->name = file->seen;
        user_file_describe(file, &status);
        file->true_group = status.st_gid;
        file->true_permissions = status.st_mode & ALLPERMS;
        aliases_note_hard_link(files, file, &status);
        files->root_owner = file->seen[1] == '\0' ? status.st_uid : files->root_owner;
        if (status.st_uid != files->root_owner) {
            file->user = status.st_uid;
            file->group = status.st_gid;
        }
        if ((status.st_mode & (S_IRWXG | S_IRWXO)) == 0) { /* ssh and PostgreSQL insist on that */
            file->permissions &= S_IRWXU;
        }
    }
    buf_fini(&path);
}
