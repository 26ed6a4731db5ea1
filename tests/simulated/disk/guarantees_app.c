/* Runs the rows of the table in docs/reference/disk.md: guarantees_app ROUNDS ROW...
 *
 * Each start prints what the power failure has left of the previous row's change, makes the calls
 * of the next row, and waits for the next power failure. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define PAGE 4096L

struct call {
    char verb[32];
    char file[32];
    char more[32];
};

static _Alignas(PAGE) char page[PAGE];
static int fds[3]; /* of a, b and c; they stay open across a rename */
static char *map;

static long must(long result)
{
    if (result < 0) {
        perror("guarantees_app");
        exit(1);
    }
    return result;
}

static struct call parse(const char *text)
{
    struct call call = {0};
    (void)sscanf(text, " %31[^ ,*] %31[^ ,*] %31[^ ,*]", call.verb, call.file, call.more);
    return call;
}

static int descriptor(const char *name)
{
    if (strstr(name, "dir") != NULL) {
        return (int)must(open(strcmp(name, "dir") == 0 ? "." : "../other-dir", O_RDONLY));
    }
    return fds[name[0] - 'a'];
}

static long overwrite(const struct call *call)
{
    int flags = strcmp(call->more, "O_DSYNC") == 0 ? O_DSYNC : 0;
    flags |= strcmp(call->more, "O_DIRECT") == 0 ? O_DIRECT : 0;
    int fd = flags != 0 ? open(call->file, O_WRONLY | flags) : descriptor(call->file);
    return pwritev2(fd, &(struct iovec){page, PAGE}, 1, PAGE,
                    strcmp(call->more, "RWF_DSYNC") == 0 ? RWF_DSYNC : 0);
}

static long store(int fd)
{
    map = mmap(NULL, 2 * PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    memcpy(map + PAGE, page, PAGE);
    return 0;
}

static long make(const struct call *call)
{
#define VERB(name, result)               \
    if (strcmp(call->verb, name) == 0) { \
        return (result);                 \
    }
    VERB("sync", (sync(), 0))
    VERB("sleep", sleep((unsigned)strtol(call->file, NULL, 10)))
    VERB("create", fds[2] = creat(call->file, 0600))
    VERB("rename", rename(call->file, call->more))
    VERB("unlink", unlink(call->file))
    VERB("write", overwrite(call))
    VERB("msync", msync(map + PAGE * strtol(call->more, NULL, 10), PAGE, MS_SYNC))
    int fd = descriptor(call->file);
    VERB("append", pwrite(fd, page, PAGE, 2 * PAGE))
    VERB("truncate", ftruncate(fd, PAGE))
    VERB("punch", fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, PAGE, PAGE))
    VERB("chmod", fchmod(fd, 0700))
    VERB("store", store(fd))
    VERB("close", close(fd))
    VERB("fsync", fsync(fd))
    VERB("fdatasync", fdatasync(fd))
    VERB("sync_file_range",
         sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER))
    abort();
}

static bool has_page(const char *path, long index, int byte)
{
    static char expected[PAGE];
    memset(expected, byte, PAGE);
    return pread(open(path, O_RDONLY), page, PAGE, index * PAGE) == PAGE &&
           memcmp(page, expected, PAGE) == 0;
}

static bool is_kept(const struct call *change)
{
    struct stat a;
    bool has_a = stat("a", &a) == 0;
#undef VERB
#define VERB(name, result)                 \
    if (strcmp(change->verb, name) == 0) { \
        return (result);                   \
    }
    VERB("append", has_page("a", 2, 'n') || has_page("b", 2, 'n') || has_page("c", 2, 'n'))
    VERB("truncate", a.st_size == PAGE)
    VERB("punch", has_page("a", 1, 0))
    VERB("chmod", (a.st_mode & S_IXUSR) != 0)
    VERB("create", access("c", F_OK) == 0)
    VERB("rename", !has_a)
    VERB("unlink", !has_a)
    return has_page("a", 1, 'n');
}

static void reset_files(void)
{
    memset(page, 'o', PAGE);
    for (int i = 0; i < 3; i++) {
        const char name[] = {(char)('a' + i), '\0'};
        (void)unlink(name);
        if (i < 2) {
            fds[i] = (int)must(open(name, O_RDWR | O_CREAT, 0600));
            must(write(fds[i], page, PAGE));
            must(write(fds[i], page, PAGE));
        }
    }
    sync();
    memset(page, 'n', PAGE);
}

int main(int count, char **args)
{
    long rounds = strtol(args[1], NULL, 10);
    long done = 0;
    setlinebuf(stdout);
    must(chdir(getenv("QUORATE_DIR")));
    (void)mkdir("dir", 0700);
    (void)mkdir("other-dir", 0700);
    int counter = (int)must(open("counter", O_RDWR | O_CREAT, 0600));
    must(chdir("dir"));
    if (must(read(counter, &done, sizeof(done))) > 0) {
        const struct call change = parse(strstr(args[2 + done / rounds], "**") + 2);
        printf("row %ld: %s\n", done / rounds, is_kept(&change) ? "kept" : "lost");
        done++;
    }
    must(pwrite(counter, &done, sizeof(done), 0));
    reset_files();
    for (const char *at = done / rounds < count - 2 ? args[2 + done / rounds] : NULL; at != NULL;
         at = strchr(at + 1, ',')) {
        const struct call call = parse(at + strspn(at, ", *"));
        must(make(&call));
    }
    puts("armed");
    return pause();
}
