/* Files: their modes, times, links, locks and mappings. */
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>

#include "cases.h"

static struct stat status_at(const char *path)
{
    struct stat status;
    DO(lstat(path, &status));
    return status;
}

static bool is_recent(time_t seconds)
{
    return labs(time(NULL) - seconds) < 1000;
}

CASE(times)
{
    const struct timespec old[2] = {{5, 0}, {7, 0}};
    int fd = create("file", "");
    SHOW(is_recent(status_at("file").st_mtime));
    DO(futimens(fd, old) | utimensat(AT_FDCWD, ".", old, 0));
    DO(futimens(fd, (struct timespec[]){{9, 0}, {0, UTIME_OMIT}}));
    DO(rename("file", "other"));
    SHOW(status_at("other").st_atime);
    SHOW(status_at("other").st_mtime);
    SHOW(is_recent(status_at("other").st_ctime));
    SHOW(is_recent(status_at(".").st_mtime));
    DO(write(fd, "x", 1));
    SHOW(is_recent(status_at("other").st_mtime));
    DO(futimens(fd, old));
    DO(truncate("other", 9));
    SHOW(is_recent(status_at("other").st_mtime) ? status_at("other").st_size : 0);
}

CASE(modes)
{
    umask(027);
    DO(mkdir("dir", 0777));
    int fd = create("dir/file", "");
    SHOW(status_at("dir").st_mode & ~S_ISGID);
    SHOW(status_at("dir/file").st_mode);
    SHOW(access("dir/file", X_OK));
    DO(fchmod(fd, 0400) | chmod("dir", 0500));
    SHOW(open("dir/file", O_WRONLY));
    SHOW(unlink("dir/file"));
    SHOW(mkdir("dir/new", 0700));
    SHOW(fchown(fd, 0, 0));
    DO(chmod("dir", 0600));
    SHOW(access("dir/file", F_OK));
    SHOW(chdir("dir"));
    DO(chmod("dir", 0700));
}

CASE(symbolic_links)
{
    DO(mkdir("a", 0700));
    DO(mkdir("a/b", 0700));
    DO(symlink("a/b", "link") | symlink("loop", "loop") | symlink("../made", "a/b/dangling"));
    SHOW(symlink("x", "link"));
    SHOW(readlink("link", bytes, 2));
    SHOW(status_at("link").st_mode);
    SHOW(S_ISDIR(status_at("link/").st_mode));
    SHOW(open("loop", O_RDONLY));
    SHOW(open("link", O_RDONLY | O_NOFOLLOW));
    SHOW(open("link/dangling", O_CREAT | O_EXCL | O_RDWR, 0600));
    create("link/dangling", "abc");
    SHOW(status_at("link/../made").st_size);
    SHOW(access("absent/../a", F_OK));
    SHOW(access("a/made/", F_OK));
    SHOW(rmdir("link"));
    SHOW(rename("loop", "a/made"));
    SHOW(unlink("link"));
    SHOW(access("a/b", F_OK));
}

CASE(hard_links)
{
    struct stat status;
    int fd = create("one", "abc");
    SHOW(link("one", "two"));
    SHOW(link("one", "two"));
    SHOW(rename("one", "two"));
    SHOW(status_at("one").st_nlink);
    DO(unlink("one") | unlink("two"));
    DO(fstat(fd, &status) | dup2(fd, 50));
    SHOW(status.st_nlink);
    SHOW(read(MUST(open("/proc/self/fd/50", O_RDONLY)), bytes, 9));
}

CASE(one_process_makes_a_directory)
{
    int winners = 0;
    int gate[2];
    DO(pipe(gate));
    for (int i = 0; i < 4; i++) {
        IN_CHILD(DO(read(gate[0], bytes, 1)); _exit(mkdir("lock", 0700) != 0));
    }
    let_others_wait();
    DO(write(gate[1], "1234", 4));
    for (int i = 0; i < 4; i++) {
        winners += status_of(-1, 0) == 0;
    }
    SHOW(winners);
}

CASE(removed_working_directory)
{
    DO(mkdir("dir", 0700));
    int parent = MUST(open(".", O_PATH));
    DO(chdir("dir"));
    SHOW(rmdir("."));
    SHOW(unlinkat(parent, "dir", AT_REMOVEDIR));
    SHOW(getcwd(bytes, sizeof(bytes)) != NULL ? 0 : -1);
    SHOW(fsync(parent));
}

CASE(large_transfers)
{
    const size_t len = 6 << 20;
    char *large = map_shared(-1, len);
    int fd = create("file", "");
    int unread = 0;
    SHOW(write(fd, large, len));
    SHOW(pwrite(fd, "x", 1, (off_t)len - 1));
    SHOW(pread(fd, large, len, 0));
    SHOW(large[len - 1]);
    DO(lseek(fd, -5, SEEK_END));
    DO(ioctl(fd, FIONREAD, &unread));
    SHOW(unread);
}

CASE(whole_locks)
{
    static const char *const paths[] = {"file", ".", "/proc/self/exe"};
    create("file", "");
    for (int i = 0; i < 3; i++) {
        int one = MUST(open(paths[i], O_RDONLY));
        int other = MUST(open(paths[i], O_RDONLY));
        SHOW(flock(one, LOCK_SH) | flock(other, LOCK_SH));
        int copy = dup(one);
        close(one);
        SHOW(flock(other, LOCK_EX | LOCK_NB));
        close(copy);
        SHOW(flock(other, LOCK_EX));
        close(other);
    }
}

CASE(wait_for_a_lock_ends)
{
    int fd = create("file", "");
    int other = create("file", "");
    DO(flock(fd, LOCK_EX));
    handle(SIGALRM, 0);
    ualarm(5000, 5000);
    int result = flock(other, LOCK_EX);
    block(SIGALRM);
    SHOW(result);
    IN_CHILD(flock(create("file", ""), LOCK_EX));
    let_others_wait();
    kill(child, SIGKILL);
    DO(status_of(child, 0));
    close(fd);
    SHOW(flock(other, LOCK_EX | LOCK_NB));
}

CASE(locks_of_ranges)
{
    int fd = create("file", "abcdef");
    int other = MUST(open("file", O_RDONLY));
    struct flock lock = {.l_type = F_RDLCK};
    SHOW(lockf(fd, F_TLOCK, -2));
    SHOW(lockf(other, F_TLOCK, 1));
    SHOW(flock(other, LOCK_EX | LOCK_NB));
    SHOW(fcntl(other, F_OFD_SETLK, &lock));
    DO(fcntl(other, F_OFD_GETLK, &lock));
    SHOW(lock.l_pid == getpid() ? 10 * lock.l_start + lock.l_len : 0);
    close(other);
    IN_CHILD(SHOW(lockf(fd, F_TLOCK, -2)));
    DO(status_of(child, 0));
}

CASE(deadlock)
{
    int fd = create("file", "a");
    int ready[2];
    DO(pipe(ready) | lockf(fd, F_LOCK, 1));
    IN_CHILD(DO(lockf(fd, F_LOCK, -1)); DO(write(ready[1], "x", 1));
             _exit(lockf(fd, F_LOCK, 1) < 0 ? errno : 0));
    DO(read(ready[0], bytes, 1));
    int error = lockf(fd, F_LOCK, -1) < 0 ? errno : 0;
    close(fd);
    SHOW(error | status_of(child, 0) >> 8);
}

CASE(shared_mapping)
{
    int fd = create("file", "abcd");
    char *shared = map_shared(fd, 8192);
    char *own = mmap(NULL, 4, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
    IN_CHILD(((char *)map_shared(create("file", ""), 4))[0] = 'A'; shared[4096] = 1);
    SHOW(status_of(child, 0));
    DO(pwrite(fd, "B", 1, 1));
    own[2] = 'C';
    DO(pread(fd, bytes, 4, 0));
    printf("%s %s %s\n", shared, own, bytes);
    SHOW(msync(shared, 4, MS_SYNC));
    shared[3] = 'D';
    DO(munmap(shared, 8192) | munmap(own, 4) | close(fd));
    fd = MUST(open("file", O_RDONLY));
    shared = mmap(NULL, 4, PROT_READ, MAP_SHARED, fd, 0);
    puts(shared);
    SHOW(mprotect(shared, 4, PROT_WRITE));
}

CASE(file_in_memory)
{
    int fd = MUST(memfd_create("name", 0));
    DO(ftruncate(fd, 8192));
    char *grown = mremap(map_shared(fd, 1), 4096, 8192, MREMAP_MAYMOVE);
    grown[5000] = 7;
    DO(pread(fd, bytes, 1, 5000));
    SHOW(bytes[0]);
    SHOW(*(char *)map_shared(MUST(open("/dev/zero", O_RDWR)), 1));
}

/* dqlite switches between a shared and a private view of its WAL index in this way. */
CASE(mapping_moved_over_another)
{
    const long fixed = MREMAP_MAYMOVE | MREMAP_FIXED;
    int fd = MUST(memfd_create("name", 0));
    DO(ftruncate(fd, 8192));
    char *view = map_shared(fd, 8192);
    view[0] = 1;
    char *own = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
    SHOW(syscall(SYS_mremap, own, 4096L, 4096L, (long)MREMAP_FIXED, view));
    SHOW(syscall(SYS_mremap, own, 4096L, 4096L, fixed, own));
    SHOW(syscall(SYS_mremap, own, 4096L, 4096L, fixed, view + 1));
    SHOW(mremap(own, 4096, 4096, fixed, view) == view);
    SHOW(msync(own, 4096, MS_ASYNC));
    view[0] += 1;
    view[4096] = 3;
    DO(pread(fd, bytes, 1, 0) + pread(fd, bytes + 1, 1, 4096));
    printf("%d %d %d\n", view[0], bytes[0], bytes[1]);
    SHOW(mremap(map_shared(fd, 4096), 4096, 8192, fixed, view) == view);
    view[0] += 4;
    DO(munmap(view, 8192));
    DO(pread(fd, bytes, 1, 0));
    SHOW(bytes[0]);
}

CASE(notices)
{
    int fd = inotify_init1(IN_NONBLOCK);
    SHOW(inotify_add_watch(fd, "absent", IN_CREATE));
    SHOW(inotify_add_watch(fd, ".", IN_CREATE | IN_MODIFY | IN_CLOSE_WRITE | IN_MOVE | IN_DELETE));
    close(create("one", "x"));
    DO(rename("one", "two"));
    DO(unlink("two"));
    DO(mkdir("dir", 0700));
    SHOW(inotify_rm_watch(fd, 1));
    for (long at = 0, len = read(fd, bytes, sizeof(bytes)); at < len;) {
        const struct inotify_event *event = (const void *)(bytes + at);
        printf("%x %u %.*s\n", event->mask, event->len, (int)event->len, event->name);
        at += (long)sizeof(*event) + event->len;
    }
}
