/* Changes of files that were there before the program, which the simulator copies on write. */
#include <dirent.h>
#include <sys/file.h>
#include <sys/inotify.h>

#include "cases.h"

SIMULATED(make_tree)
{
    static const char *const dirs[] = {"dir", "dir/inner", "empty", "full", "left", "right"};
    static const char *const files[] = {
        "append", "cut",    "dir/a",  "dir/b", "dir/inner/c", "from",    "full/d", "gone", "left/l",
        "linked", "locked", "mapped", "mode",  "over",        "right/r", "same",   "to"};
    for (size_t i = 0; i < sizeof(dirs) / sizeof(dirs[0]); i++) {
        DO(mkdir(dirs[i], 0777));
    }
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        close(create(files[i], files[i]));
    }
    DO(symlink("a", "dir/link") | symlink("dir", "dirlink") | symlink("same", "samelink"));
}

static void print_content(int fd, const char *label)
{
    long len = pread(fd, bytes, 99, 0);
    printf("%s: %.*s\n", label, len > 0 ? (int)len : 0, bytes);
}

static void print_file(const char *path)
{
    print_content(open(path, O_RDONLY), path);
}

static void print_names(const char *path)
{
    struct dirent **entries;
    int count = MUST(scandir(path, &entries, NULL, alphasort));
    for (int i = 0; i < count; i++) {
        printf("%s(%d) ", entries[i]->d_name, entries[i]->d_type);
    }
    printf("\n");
}

static struct stat status_at(const char *path)
{
    struct stat status;
    DO(lstat(path, &status));
    return status;
}

static void change_contents(void)
{
    int early = MUST(open("over", O_RDONLY));
    const struct stat before = status_at("over");
    SHOW(access("over", W_OK));
    SHOW(write(open("over", O_WRONLY | O_TRUNC), "new", 3));
    print_content(early, "opened before");
    SHOW(status_at("over").st_ino == before.st_ino && status_at("over").st_dev == before.st_dev);
    SHOW(write(open("append", O_WRONLY | O_APPEND), "ed", 2));
    SHOW(truncate("cut", 1));
    char *memory = map_shared(MUST(open("mapped", O_RDWR)), 6);
    memory[0] = 'z';
    SHOW(write(open("samelink", O_WRONLY), "t", 1));
    SHOW(open("same", O_CREAT | O_EXCL | O_WRONLY, 0666));
    SHOW(open("samelink", O_RDONLY | O_NOFOLLOW));
    SHOW(open("same/below", O_CREAT | O_WRONLY, 0666));
    SHOW(open("absent/below", O_CREAT | O_WRONLY, 0666));
    print_file("append");
    print_file("cut");
    print_file("mapped");
    print_file("same");
    SHOW(flock(open("locked", O_RDONLY), LOCK_EX));
    SHOW(flock(open("locked", O_RDWR), LOCK_EX | LOCK_NB));
}

static void change_attributes(void)
{
    const struct stat before = status_at("mode");
    SHOW(before.st_uid == getuid());
    SHOW(fchmod(open("mode", O_RDONLY), 0400));
    SHOW(status_at("mode").st_mode);
    SHOW(status_at("mode").st_mtime == before.st_mtime);
    SHOW(open("mode", O_WRONLY));
    SHOW(utimensat(AT_FDCWD, "dir/b", (struct timespec[]){{5, 0}, {7, 0}}, 0));
    SHOW(status_at("dir/b").st_mtime);
    SHOW(link("linked", "dir/second"));
    SHOW(write(open("dir/second", O_WRONLY), "w", 1));
    SHOW(status_at("linked").st_nlink);
    print_file("linked");
    print_file("mode");
}

static void change_names(void)
{
    int watches = MUST(inotify_init1(IN_NONBLOCK));
    int full = MUST(open("full", O_RDONLY));
    int gone = MUST(open("gone", O_RDONLY));
    DO(inotify_add_watch(watches, "full", IN_DELETE));
    SHOW(unlink("gone"));
    SHOW(unlink("gone"));
    print_content(gone, "removed");
    SHOW(mkdir("gone", 0777));
    SHOW(rename("from", "to"));
    SHOW(access("from", F_OK));
    print_file("to");
    SHOW(mkdir("full", 0777));
    SHOW(rmdir("full"));
    SHOW(rename("empty", "full"));
    SHOW(unlinkat(full, "d", 0));
    SHOW(read(watches, bytes, 999));
    SHOW(fsync(full));
    SHOW(rmdir("full"));
    SHOW(openat(full, "new", O_CREAT | O_WRONLY, 0666));
    SHOW(mkdir("full", 0777));
    print_names("full");
    SHOW(rename("dir", "empty"));
    SHOW(access("dirlink/a", F_OK));
    print_file("empty/link");
    print_file("empty/inner/../inner/c");
    SHOW(rename("empty/link", "empty/inner/link"));
    SHOW(readlink("empty/inner/link", bytes, 99));
    SHOW(unlink("samelink"));
    SHOW(renameat2(AT_FDCWD, "left", AT_FDCWD, "right", RENAME_EXCHANGE));
    print_names("left");
    print_names("empty");
    print_names("empty/inner");
    print_names(".");
}

SIMULATED(change_tree)
{
    change_contents();
    change_attributes();
    change_names();
}
