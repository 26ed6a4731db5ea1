/* The modes and times that the files of the real machine show. They must not depend on when the
 * files were checked out or installed, nor on whether the umask was 002 or 022. */
#include "impl.h"

#define USUAL_FILE    0644
#define USUAL_PROGRAM 0755

bool is_users_own(const struct user_file *file)
{
    const char *path = file->seen;
    if (path_is_within(path, USER_PARENTS)) {
        return !path_is_within(USER_FOLDER, path) && strstr(path, "-packages/") == NULL;
    }
    return !path_is_within(path, "/usr") && !path_is_within(path, USER_PROGRAMS) &&
           !slice_starts_with(slice_str(path), "/lib") && strstr(path, "/lib/python") == NULL &&
           strstr(path, "bin/") == NULL && strstr(path, ".so") == NULL;
}

void user_file_describe(struct user_file *file, const struct stat *status)
{
    const bool is_executable = (status->st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) != 0;
    file->type = status->st_mode & S_IFMT;
    file->size = S_ISREG(status->st_mode) ? (uint64_t)status->st_size : 0;
    file->permissions = is_executable || S_ISDIR(status->st_mode) ? USUAL_PROGRAM : USUAL_FILE;
    if (is_users_own(file) && S_ISREG(status->st_mode)) {
        file->permissions &= status->st_mode | S_IRUSR | S_IXUSR;
    } else if (is_users_own(file) && path_is_within(file->seen, USER_PARENTS)) {
        file->permissions &= status->st_mode | S_IRWXU;
    }
}

/* user_content.c relies on the time of a module that has a compiled copy, and a class
 * archive of Java on that of its jars. */
static bool may_be_compiled(const struct user_file *file)
{
    const char *suffix = strrchr(file->seen, '.');
    return suffix != NULL &&
           (strcmp(suffix, ".jar") == 0 ||
            (strcmp(suffix, ".py") == 0 && !path_is_within(file->seen, USER_PARENTS)));
}

/* rsync takes files of equal size and mtime for equal, and make rebuilds a target that is older
 * than a source. So only files of equal size differ, in the order in which programs ask. */
int64_t object_seconds(struct filesystem *fs, const struct object *object)
{
    struct user_files *files = fs->options.user_files;
    if (object->user_file == NULL || object->type != S_IFREG) {
        return FILE_SECONDS;
    }
    /* An open file has the name by which it was asked for, which may lead through links. */
    struct user_file *file = user_file_at(files, object->user_file->name);
    if (file == NULL || !is_users_own(file) || may_be_compiled(file)) {
        return FILE_SECONDS;
    }
    if (file->seconds == 0) {
        const struct user_file *newest = map_remove(&files->newest_of_size, file->size);
        file->seconds = (newest != NULL && file->size > 0 ? newest->seconds : FILE_SECONDS) + 1;
        map_put(&files->newest_of_size, file->size, file);
    }
    return file->seconds;
}
