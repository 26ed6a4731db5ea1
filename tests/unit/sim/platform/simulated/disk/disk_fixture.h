/* A disk with its own engine. Requests are executed before the functions return. */
#ifndef TEST_DISK_FIXTURE_H
#define TEST_DISK_FIXTURE_H

/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include <string.h>

#include "base/duration.h"
#include "disk/fault.h"
#include "env/env.h"

struct fixture {
    struct mem_pool *pool;
    struct engine engine;
    struct disk *disk;
    int status; /* status of the last request; 1: not complete yet */
    struct disk_handle *opened;
    uint64_t size;
    size_t count;
    char names[128]; /* names in the listed directory, with a space after each */
};

int setup(void **state);
int teardown(void **state);
#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

/* ask() returns a request to be filled in; submit() executes it and returns its status, 1 if it is
 * still outstanding. */
struct disk_req *ask(struct fixture *f, enum disk_op op);
int submit(struct fixture *f, struct disk_req *req);
int on_path(struct fixture *f, enum disk_op op, const char *path, const char *to);
struct disk_handle *open_file(struct fixture *f, const char *path);
int on_file(struct fixture *f, enum disk_op op, struct disk_handle *handle, uint64_t offset,
            uint64_t len);
int write_at(struct fixture *f, struct disk_handle *handle, uint64_t offset, const void *bytes,
             size_t len);
size_t read_at(struct fixture *f, struct disk_handle *handle, uint64_t offset, char *into,
               size_t len);
/* Ends the process with a power failure. */
void power_cycle(struct fixture *f);
/* Sets the probabilities for the next power failure. */
void fate(struct fixture *f, uint32_t drop_ppm, uint32_t tear_ppm, uint32_t name_drop_ppm);
/* Creates the file "log" with this text and makes both durable. */
struct disk_handle *synced_file(struct fixture *f, const char *text);
/* Checks the durable content of a file. */
void expect_durable(struct fixture *f, const char *path, const char *text);

#endif
