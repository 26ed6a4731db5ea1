/* Makes calls on files in the working directory and prints their results, which have to be the same
 * on Linux and in the simulator. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

static long show(const char *call, long result)
{
    printf("%s: %ld %s\n", call, result, result < 0 ? strerror(errno) : "");
    return result;
}
#define SHOW(call) show(#call, (long)(call))

static void print_file(int fd)
{
    char bytes[64];
    struct stat status;
    long len = SHOW(pread(fd, bytes, sizeof(bytes), 0));
    for (long i = 0; i < len; i++) {
        putchar(bytes[i] != 0 ? bytes[i] : '_');
    }
    SHOW(fstat(fd, &status) == 0 ? status.st_size : -1);
}

static void print_dir(const char *path)
{
    struct dirent **entries;
    long count = SHOW(scandir(path, &entries, NULL, alphasort));
    for (long i = 0; i < count; i++) {
        printf("%s\n", entries[i]->d_name);
    }
}

static void positions(void)
{
    char first[2];
    char second[9] = "";
    char text[] = "ab";
    int fd = open("data", O_RDWR | O_CREAT | O_EXCL, 0600);
    SHOW(write(fd, "0123456789", 10));
    SHOW(lseek(dup(fd), -7, SEEK_CUR));
    SHOW(writev(fd, (struct iovec[]){{text, 2}, {text, 1}}, 2));
    SHOW(pwrite(fd, "far", 3, 14));
    SHOW(readv(fd, (struct iovec[]){{first, 2}, {second, 2}}, 2));
    puts(second);
    SHOW(preadv(fd, (struct iovec[]){{second, 4}}, 1, 1));
    puts(second);
    SHOW(lseek(fd, -1, SEEK_END));
    SHOW(read(fd, second, 8));
    SHOW(read(fd, second, 8));
    SHOW(lseek(fd, -99, SEEK_CUR));
    SHOW(pread(fd, second, 1, -1));
    SHOW(write(open("data", O_WRONLY | O_APPEND | O_DSYNC), "end", 3));
    SHOW(fcntl(fd, F_SETFL, O_APPEND) + write(fd, "!", 1));
    print_file(fd);
    SHOW(ftruncate(fd, 4));
    SHOW(posix_fallocate(fd, 0, 8));
    print_file(fd);
    SHOW(write(open("data", O_RDONLY), "x", 1));
    SHOW(ftruncate(open("data", O_RDONLY), 0));
    SHOW(read(open("data", O_WRONLY | O_TRUNC), second, 1));
    print_file(fd);
}

static void names(void)
{
    struct stat before;
    struct stat after;
    char byte;
    SHOW(mkdir("a/b", 0700));
    SHOW(mkdir("a", 0700));
    SHOW(mkdir("a", 0700));
    SHOW(mkdir("data/x", 0700));
    SHOW(open("data", O_RDWR | O_CREAT | O_EXCL, 0600));
    SHOW(open("data/x", O_RDONLY));
    SHOW(open("data", O_RDONLY | O_DIRECTORY));
    SHOW(open("a", O_WRONLY));
    SHOW(open("", O_RDONLY));
    SHOW(open("none/x", O_WRONLY | O_CREAT, 0600));
    int dir = open("a", O_RDONLY | O_DIRECTORY);
    int fd = openat(dir, "file", O_RDWR | O_CREAT, 0600);
    SHOW(read(dir, &byte, 1));
    SHOW(openat(fd, "x", O_RDONLY));
    SHOW(rename("a", "moved"));
    SHOW(mkdirat(dir, "sub", 0700));
    SHOW(fsync(dir));
    SHOW(fstat(fd, &before) + stat("./moved//sub/../file", &after));
    SHOW(before.st_ino == after.st_ino);
    SHOW(rename("moved", "moved/sub/self"));
    SHOW(rename("data", "moved"));
    SHOW(rename("moved/sub", "data"));
    SHOW(rename("none", "data"));
    SHOW(rmdir("moved"));
    SHOW(rmdir("data"));
    SHOW(unlink("moved"));
    print_dir("moved");
    SHOW(rename("data", "moved/file"));
    SHOW(write(fd, "no name", 7) + fdatasync(fd));
    print_file(fd);
    SHOW(stat("moved/file", &after) == 0 && before.st_ino != after.st_ino);
    SHOW(chdir("moved/sub") + access("../file", R_OK | W_OK) + chdir("../.."));
    SHOW(readlink("moved", &byte, 1));
    print_dir(".");
}

static void *unlock_later(void *fd)
{
    usleep(20000);
    puts("unlocks");
    close(*(int *)fd);
    return NULL;
}

static void locks(void)
{
    struct flock lock = {.l_type = F_WRLCK};
    pthread_t thread;
    int first = open("lock", O_RDWR | O_CREAT, 0600);
    int second = open("lock", O_RDWR);
    SHOW(flock(first, LOCK_SH) + flock(second, LOCK_SH));
    SHOW(flock(second, LOCK_EX | LOCK_NB));
    SHOW(flock(first, LOCK_UN) + flock(second, LOCK_EX | LOCK_NB) + flock(second, LOCK_UN));
    SHOW(fcntl(first, F_OFD_SETLK, &lock));
    SHOW(fcntl(second, F_OFD_SETLK, &lock));
    SHOW(fcntl(second, F_OFD_GETLK, &lock) + lock.l_type);
    lock.l_pid = 0;
    pthread_create(&thread, NULL, unlock_later, &first);
    SHOW(fcntl(second, F_OFD_SETLKW, &lock));
    pthread_join(thread, NULL);
}

static void mappings(void)
{
    int fd = open("mapped", O_RDWR | O_CREAT, 0600);
    SHOW(write(fd, "before", 6) + flock(fd, LOCK_EX));
    char *map = mmap(NULL, (size_t)10 << 30, PROT_READ, MAP_SHARED | MAP_POPULATE, fd, 0);
    SHOW(pwrite(fd, "BE", 2, 0) + pwrite(fd, "grown", 5, 8192));
    printf("%s %s\n", map, map + 8192);
    SHOW(ftruncate(fd, 3) + close(fd));
    puts(map);
    fd = open("mapped", O_WRONLY);
    SHOW(mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0));
    SHOW(pwrite(fd, "other", 5, 0));
    puts(map);
    SHOW(flock(fd, LOCK_EX | LOCK_NB));
    SHOW(munmap(map, (size_t)10 << 30) + flock(fd, LOCK_EX | LOCK_NB));
}

static void *write_lines(void *fd)
{
    for (int i = 0; i < 50; i++) {
        if (write(*(int *)fd, "line\n", 5) != 5) {
            abort();
        }
    }
    return NULL;
}

static void shared_position(void)
{
    pthread_t thread;
    int fd = open("lines", O_WRONLY | O_CREAT, 0600);
    pthread_create(&thread, NULL, write_lines, &fd);
    write_lines(&fd);
    pthread_join(thread, NULL);
    SHOW(lseek(fd, 0, SEEK_END));
}

int main(void)
{
    positions();
    names();
    locks();
    mappings();
    shared_position();
    return 0;
}
