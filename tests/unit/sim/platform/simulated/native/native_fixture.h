/* A world with two hosts, 10.0.0.1 and 10.0.0.2, on which tests run the cases of guest.h. */
#ifndef NATIVE_FIXTURE_H
#define NATIVE_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>

#include <cmocka.h>

#include "base/duration.h"
#include "native/native.h"

/* The command of the guest that makes a system call, such as SYS_acct. */
#define TEXT_OF(number) #number
#define CALL(number)    "call " TEXT_OF(number)

struct setup {
    uint64_t seed;
    const char *path; /* NULL: GUEST */
    struct native_options options;
    bool is_application; /* a command is then a line for /bin/sh, in which $GUEST is GUEST */
};

struct fixture {
    struct world *world;
    struct mem_pool *pool;
    struct native_program *program;
    struct host *hosts[2];
    bool is_application;
};

/* What a case has done that ran alone until its end. */
struct outcome {
    int exit_code;
    enum node_fault fault;
    char fault_text[512];
    char output[2048];
    uint64_t hash;
};

void fixture_init(struct fixture *f, struct setup setup);
void fixture_fini(struct fixture *f);
/* Starts a case on a new node; `command` has its name and arguments, separated by spaces. Its
 * standard input is "some input". */
struct node *start_guest(struct fixture *f, struct host *host, const char *command);
void run_for(struct fixture *f, int64_t ns);
void assert_printed(const struct node *node, const char *text);

/* Returns a hundredth of the machine's default for `stuck_ns`. That default is longer in an
 * emulated machine, where the time in which the host is busy counts as CPU time. */
int64_t short_stuck_ns(void);

struct outcome run_alone(struct setup setup, const char *command);
/* Runs a line of the shell as an application, which has to print the text and to exit with 0. */
void assert_line_prints(const char *line, const char *text);
/* For cases that check their results themselves. */
void assert_passes(const char *command);

#endif
