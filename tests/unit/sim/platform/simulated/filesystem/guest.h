/* One host on which a test runs the programs of this folder, unmodified. */
#ifndef TEST_FILESYSTEM_GUEST_H
#define TEST_FILESYSTEM_GUEST_H

/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include "base/duration.h"
#include "disk/fault.h"
#include "native/native.h"

struct guest {
    struct world *world;
    struct host *host;
    struct disk *disk;
    struct node *node;
    struct native_program *program;
    struct buf output;
};

struct guest guest_new(const char *path, uint64_t seed);
void guest_free(struct guest *guest);
/* Starts the program with the steps of guest_steps.c, which are separated by ", ". */
void guest_start(struct guest *guest, const char *steps);
/* Lets time pass, and returns all that the latest process has printed. */
const char *guest_wait(struct guest *guest, int64_t ns);
/* Starts the program, and returns its output after it has ended with code 0. */
const char *guest_run(struct guest *guest, const char *steps);
void guest_power_cycle(struct guest *guest);
/* Begins a fault, for all requests unless it has a count. */
uint32_t guest_fault(struct guest *guest, struct disk_fault fault);

/* The state of such a test is a guest with guest_steps.c. */
int guest_setup(void **state);
int guest_teardown(void **state);
#define CASE(name) cmocka_unit_test_setup_teardown(name, guest_setup, guest_teardown)

#endif
