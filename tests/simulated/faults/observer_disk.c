/* What a machine can write and read, and what it finds on its disk when it starts.
 *
 * `fixed` is written once. `synced` and `unsynced` get the number of each round, in every word of
 * their two pages. `mark` is created at the end of each round, and its name is never synced. */
#include "observer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WORDS 2048
#define BYTES (WORDS * sizeof(uint32_t))
#define FIXED 77

static uint32_t words[WORDS];

static void report(const char *subject, bool has_worked)
{
    const char *error = errno == ENOSPC ? "no-space" : "other-error";
    say("%s %s", subject, has_worked ? "ok" : errno == EIO ? "io-error" : error);
}

static bool fill(int fd, uint32_t value, off_t offset)
{
    for (size_t i = 0; i < WORDS; i++) {
        words[i] = value;
    }
    ssize_t n = 0;
    for (size_t done = 0; done < BYTES && n >= 0; done += (size_t)n) {
        n = pwrite(fd, (char *)words + done, BYTES - done, offset + (off_t)done);
    }
    return n >= 0;
}

/* Describes the content of a file that should have this value in every word. */
static const char *content(int fd, uint32_t value)
{
    const ssize_t n = pread(fd, words, BYTES, 0);
    size_t right = 0;
    size_t older = 0;
    if (n != (ssize_t)BYTES) {
        return n < 0 ? "io-error" : "short";
    }
    for (size_t i = 0; i < WORDS; i++) {
        right += words[i] == value;
        older += value != FIXED && words[i] < value;
    }
    if (right + older < WORDS) {
        return "corrupt";
    }
    return older == 0 ? "ok" : right == 0 ? "older" : "torn";
}

/* Prints the range of the rounds that a file has, which only the reader of the log can check. */
static void say_found(const char *name)
{
    const int fd = open(name, O_RDONLY);
    uint32_t low = UINT32_MAX;
    uint32_t high = 0;
    if (fd < 0 || pread(fd, words, BYTES, 0) != (ssize_t)BYTES) {
        say("found/%s nothing", name);
    } else {
        for (size_t i = 0; i < WORDS; i++) {
            low = words[i] < low ? words[i] : low;
            high = words[i] > high ? words[i] : high;
        }
        say("found/%s %u %u", name, low, high);
    }
    close(fd);
}

static int create(const char *name, uint32_t value)
{
    int fd = open(name, O_RDWR);
    if (fd < 0) {
        fd = open(name, O_RDWR | O_CREAT, 0600);
        (void)fill(fd, value, 0);
        (void)fsync(fd);
    }
    return fd;
}

static void try_names(int directory, uint32_t round)
{
    const int fd = open("scratch", O_RDWR | O_CREAT, 0600);
    report("open", fd >= 0);
    if (fd >= 0) {
        report("append", fill(fd, round, 0));
        report("allocate", fallocate(fd, 0, 0, 2 * BYTES) == 0);
        report("truncate", ftruncate(fd, 0) == 0);
        close(fd);
        const bool is_renamed = rename("scratch", "moved") == 0;
        report("rename", is_renamed);
        report("remove", unlink(is_renamed ? "moved" : "scratch") == 0);
    }
    report("sync-dir", fsync(directory) == 0);
}

static void *use_disk(void *unused)
{
    const int directory = open(".", O_RDONLY | O_DIRECTORY);
    close(create("fixed", FIXED));
    const int synced = create("synced", 0);
    const int unsynced = create("unsynced", 0);
    for (uint32_t round = 1;; round++, sleep_ms(ROUND_MS)) {
        (void)unlink("mark");
        const int64_t before_us = clock_us(CLOCK_MONOTONIC);
        const bool is_written = fill(synced, round, 0);
        report("write", is_written);
        const bool is_synced = fsync(synced) == 0;
        report("sync", is_synced);
        say("sync-ms %lld", (long long)(clock_us(CLOCK_MONOTONIC) - before_us) / 1000);
        if (is_written && is_synced) {
            say("wrote/synced %u", round);
            say("read-back %s", content(synced, round));
        }
        const int fixed = open("fixed", O_RDONLY);
        if (fixed >= 0) {
            say("read %s", content(fixed, FIXED));
            close(fixed);
        }
        try_names(directory, round);
        if (fill(unsynced, round, 0)) {
            say("wrote/unsynced %u", round);
        }
        close(open("mark", O_RDWR | O_CREAT, 0600));
    }
    return unused;
}

void observe_disk(void)
{
    const char *directory = getenv("QUORATE_DIR");
    const char *own = getenv("QUORATE_HOST");
    char owner[20] = "nobody";
    if (directory == NULL || own == NULL || chdir(directory) != 0) {
        abort();
    }
    say_found("synced");
    say_found("unsynced");
    say("found/name %s", access("mark", F_OK) == 0 ? "kept" : "lost");
    const int fd = open("owner", O_RDWR | O_CREAT, 0600);
    if (read(fd, owner, sizeof(owner) - 1) == 0 && write(fd, own, strlen(own)) > 0) {
        (void)fsync(fd);
    }
    close(fd);
    say("found/owner %s", owner);
    start_thread(use_disk, NULL);
}
