/* Calls with paths. The older calls become their variants with a directory. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "file.h"
#include "parts.h"
#include "thread.h"

#define PROGRAM_LINK "/proc/self/exe"

/* A path as the supervisor takes it. */
struct path {
    long error;
    long dir; /* number of the file from which it starts; 0: none */
    const char *text;
    size_t size;
};

static bool is_program_link(long text)
{
    return SHARED->start.is_application && strcmp((const char *)text, PROGRAM_LINK) == 0;
}

static long working_dir_number(void)
{
    const struct file *dir = current->process->heritage.working_dir;
    return dir != NULL ? file_number(dir) : 0;
}

static struct path path_at(long fd, long text)
{
    struct path path = {.dir = working_dir_number()};
    path.text = is_program_link(text) ? current->process->heritage.program : (const char *)text;
    path.size = strlen(path.text) + 1;
    if (!SHARED->start.is_application) { /* whose paths depend on where programs are installed */
        hash_add_bytes(path.text, path.size);
    }
    if (path.size == 1 || path.size > STUB_PATH_MAX) {
        path.error = path.size == 1 ? -ENOENT : -ENAMETOOLONG;
    } else if (path.text[0] != '/' && (int)fd != AT_FDCWD) {
        const struct file *dir = file_of((int)fd);
        path.dir = dir != NULL ? file_number(dir) : 0;
        path.error = dir == NULL ? -EBADF : path.dir == 0 ? -ENOTDIR : 0;
    }
    return path;
}

static struct path path_of(long text)
{
    return path_at(AT_FDCWD, text);
}

/* Returns the path that stands for an open file. */
static struct path path_of_fd(long fd)
{
    const struct file *file = file_of((int)fd);
    long number = file != NULL ? file_number(file) : 0;
    return (struct path){file == NULL ? -EBADF : number == 0 ? -EINVAL : 0, number, "", 1};
}

/* `arg` is the argument of the message, or the address for its answer. */
static struct stub_message *post_path(uint32_t kind, struct path path, int64_t arg)
{
    struct stub_message *request = file_post(kind, path.dir, path.size);
    request->args[1] = request->args[STUB_ECHO] = arg;
    memcpy(request->payload, path.text, path.size);
    return request;
}

static long ask(uint32_t kind, struct path path, int64_t arg,
                long (*finish)(const long *args, const struct stub_message *answer))
{
    return path.error != 0 ? path.error : mail_await(post_path(kind, path, arg), finish);
}

long file_ask_about_path(uint32_t kind, long text,
                         long (*finish)(const long *args, const struct stub_message *answer))
{
    return ask(kind, path_of(text), 0, finish);
}

static long opened(const long *args, const struct stub_message *answer)
{
    (void)args;
    long number = answer->args[0];
    long fd = number < 0 ? number : file_adopt(number, (int)answer->args[STUB_ECHO]);
    if (fd >= 0) {
        file_of(fd)->inode = (uint64_t)answer->args[STUB_INODE];
    }
    return fd;
}

/* Returns the descriptor that a path such as /dev/stderr or /dev/fd/63 stands for; -1: none. */
static long descriptor_named(const char *text)
{
    static const char *const streams[] = {"/dev/stdin", "/dev/stdout", "/dev/stderr"};
    static const char *const folders[] = {"/dev/fd/", "/proc/self/fd/"};
    for (long fd = 0; fd < 3; fd++) {
        if (strcmp(text, streams[fd]) == 0) {
            return fd;
        }
    }
    for (size_t i = 0; i < 2; i++) {
        const char *digit = text + strlen(folders[i]);
        if (text_begins(text, folders[i]) && *digit != '\0') {
            long fd = 0;
            for (; *digit >= '0' && *digit <= '9' && fd < STUB_FILES_MAX; digit++) {
                fd = fd * 10 + *digit - '0';
            }
            return *digit == '\0' && file_of(fd) != NULL ? fd : -1;
        }
    }
    return -1;
}

static long open_path(struct path path, int flags)
{
    long fd = descriptor_named(path.text);
    if ((flags & O_CREAT) != 0 && text_begins(path.text, "/dev/shm/")) {
        call_missing("for shared memory in /dev/shm");
    }
    return fd >= 0 ? file_duplicate(fd, flags) : ask(STUB_FILE_OPEN, path, flags, opened);
}

static long changed_dir(const long *args, const struct stub_message *answer)
{
    struct file **own = &current->process->heritage.working_dir;
    struct file *dir = answer->args[0] > 0 ? file_adopt_unnamed(answer->args[0]) : NULL;
    (void)args;
    if (dir == NULL) {
        return answer->args[0] > 0 ? -ENFILE : answer->args[0];
    }
    file_release(*own);
    *own = dir;
    return 0;
}

/* `args` are those of readlink. */
static long give_program(const long *args)
{
    const char *program = current->process->heritage.program;
    long len = MIN((long)strlen(program), (int)args[2]);
    if (len > 0) {
        memcpy((void *)args[1], program, (size_t)len);
    }
    return len > 0 ? len : -EINVAL;
}

static long give_link(const long *args, const struct stub_message *answer)
{
    if ((int)args[2] <= 0) {
        return -EINVAL;
    }
    long len = MIN((long)answer->len, (int)args[2]);
    file_give(args[1], answer->payload, (size_t)len);
    return MIN(answer->args[0], len);
}

static long give_link_at(const long *args, const struct stub_message *answer)
{
    return give_link(args + 1, answer);
}

static long give_working_dir(const long *args, const struct stub_message *answer)
{
    if (answer->len > (uint64_t)args[1]) {
        return -ERANGE;
    }
    file_give(args[0], answer->payload, answer->len);
    return answer->args[0];
}

/* `keeps_link`: a link stands for itself. */
static long ask_status(struct path path, long to, bool keeps_link)
{
    if (path.error != 0) {
        return path.error;
    }
    struct stub_message *request = post_path(STUB_FILE_STAT, path, to);
    request->args[2] = keeps_link;
    return mail_await(request, file_give_answer);
}

static long stat_fd(long fd, long to)
{
    const struct file *file = file_of((int)fd);
    if (file == NULL || file_number(file) != 0) {
        return ask_status(path_of_fd(fd), to, false);
    }
    struct stat status;
    memset(&status, 0, sizeof(status));
    status.st_ino = 1 + file->index;
    status.st_nlink = 1;
    status.st_mode = file->ops->mode | 0600;
    status.st_uid = status.st_gid = USER;
    status.st_blksize = PAGE;
    file_give(to, &status, sizeof(status));
    return 0;
}

static long stat_path(struct path path, long to, bool keeps_link)
{
    long fd = descriptor_named(path.text);
    return fd >= 0 ? stat_fd(fd, to) : ask_status(path, to, keeps_link);
}

static long stat_at(const long *args)
{
    if ((args[3] & AT_EMPTY_PATH) == 0 || *(const char *)args[1] != '\0') {
        return stat_path(path_at(args[0], args[1]), args[2], (args[3] & AT_SYMLINK_NOFOLLOW) != 0);
    }
    return (int)args[0] == AT_FDCWD ? stat_path(path_of((long)"."), args[2], false)
                                    : stat_fd(args[0], args[2]);
}

static long rename_path(struct path from, struct path to, uint32_t flags)
{
    if (from.error != 0 || to.error != 0) {
        return from.error != 0 ? from.error : to.error;
    }
    struct stub_message *request = file_post(STUB_FILE_RENAME, from.dir, from.size + to.size);
    request->args[1] = to.dir;
    request->args[2] = flags;
    memcpy(request->payload, from.text, from.size);
    memcpy(request->payload + from.size, to.text, to.size);
    return mail_await(request, NULL);
}

/* Files have no modes, owners or times, so a change of these only checks that it is allowed. */
static long change_attribute(struct path path)
{
    return ask(STUB_FILE_ACCESS, path, W_OK, NULL);
}

static long change_umask(long mask)
{
    long before = current->process->heritage.umask;
    current->process->heritage.umask = (int)(mask & 0777);
    return before;
}

void files_receive(const struct stub_message *message)
{
    stub_fail((const char *)message->payload, 0);
}

long files_call(long number, const long *args)
{
    const long *a = args;
    switch (number) {
    case SYS_open: return open_path(path_of(a[0]), (int)a[1]);
    case SYS_openat: return open_path(path_at(a[0], a[1]), (int)a[2]);
    case SYS_creat: return open_path(path_of(a[0]), O_CREAT | O_WRONLY | O_TRUNC);
    case SYS_stat:
    case SYS_lstat: return stat_path(path_of(a[0]), a[1], number == SYS_lstat);
    case SYS_fstat: return stat_fd(a[0], a[1]);
    case SYS_newfstatat: return stat_at(args);
    case SYS_statx: return -ENOSYS; /* libraries fall back to newfstatat */
    case SYS_statfs: return ask(STUB_FILE_SPACE, path_of(a[0]), a[1], file_give_answer);
    case SYS_fstatfs: return ask(STUB_FILE_SPACE, path_of_fd(a[0]), a[1], file_give_answer);
    case SYS_access: return ask(STUB_FILE_ACCESS, path_of(a[0]), (int)a[1], NULL);
    case SYS_faccessat:
    case SYS_faccessat2: return ask(STUB_FILE_ACCESS, path_at(a[0], a[1]), (int)a[2], NULL);
    case SYS_readlink:
        return is_program_link(a[0]) ? give_program(a)
                                     : ask(STUB_FILE_READ_LINK, path_of(a[0]), 0, give_link);
    case SYS_readlinkat:
        return is_program_link(a[1])
                   ? give_program(a + 1)
                   : ask(STUB_FILE_READ_LINK, path_at(a[0], a[1]), 0, give_link_at);
    case SYS_mkdir: return ask(STUB_FILE_MAKE_DIR, path_of(a[0]), 0, NULL);
    case SYS_mkdirat: return ask(STUB_FILE_MAKE_DIR, path_at(a[0], a[1]), 0, NULL);
    case SYS_unlink: return ask(STUB_FILE_REMOVE, path_of(a[0]), false, NULL);
    case SYS_rmdir: return ask(STUB_FILE_REMOVE, path_of(a[0]), true, NULL);
    case SYS_unlinkat: return ask(STUB_FILE_REMOVE, path_at(a[0], a[1]), a[2] & AT_REMOVEDIR, NULL);
    case SYS_rename:
    case SYS_renameat:
    case SYS_renameat2: {
        bool has_dirs = number != SYS_rename;
        struct path from = has_dirs ? path_at(a[0], a[1]) : path_of(a[0]);
        struct path to = has_dirs ? path_at(a[2], a[3]) : path_of(a[1]);
        return rename_path(from, to, number == SYS_renameat2 ? (uint32_t)a[4] : 0);
    }
    case SYS_chdir: return ask(STUB_FILE_CHANGE_DIR, path_of(a[0]), 0, changed_dir);
    case SYS_fchdir: return ask(STUB_FILE_CHANGE_DIR, path_of_fd(a[0]), 0, changed_dir);
    case SYS_getcwd:
        return mail_await(file_post(STUB_FILE_WORKING_DIR, working_dir_number(), 0),
                          give_working_dir);
    case SYS_chmod:
    case SYS_chown:
    case SYS_lchown: return change_attribute(path_of(a[0]));
    case SYS_fchmod:
    case SYS_fchown: return change_attribute(path_of_fd(a[0]));
    case SYS_fchmodat:
    case SYS_fchownat: return change_attribute(path_at(a[0], a[1]));
    case SYS_utimensat: return change_attribute(a[1] != 0 ? path_at(a[0], a[1]) : path_of_fd(a[0]));
    case SYS_getxattr:
    case SYS_lgetxattr:
    case SYS_fgetxattr:
    case SYS_setxattr:
    case SYS_lsetxattr:
    case SYS_fsetxattr:
    case SYS_listxattr:
    case SYS_llistxattr:
    case SYS_flistxattr: return -EOPNOTSUPP;
    case SYS_umask: return change_umask(a[0]);
    default: return file_data_call(number, args);
    }
}
