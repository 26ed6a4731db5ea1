/* Jepsen's registers, with read, write and compare-and-swap. */
#ifndef HISTORY_REGISTER_H
#define HISTORY_REGISTER_H

#include "search.h"

enum register_function {
    REGISTER_READ,
    REGISTER_WRITE,
    REGISTER_CAS
};

#define NO_VERSION (-1)

struct register_value {
    uint64_t hash;
    struct slice text;
};

struct register_op {
    struct search_op op;
    enum register_function function;
    bool failed;     /* true if it certainly had no effect */
    size_t line;     /* of the invocation */
    size_t end_line; /* of the completion; 0: there is none */
    struct slice process;
    struct slice written;           /* its :value in the file */
    uint64_t key;                   /* which register; 0 if there is only one */
    struct register_value expected; /* what a read returns, or a compare-and-swap compares with */
    struct register_value value;    /* what a write or a compare-and-swap stores */
    /* The number of writes that the register has had afterwards, or NO_VERSION. */
    int64_t version;
};

/* Checks each register on its own, and sets r->result. A failed request among `ops` is a
 * compare-and-swap that has found another value. */
void registers_check(struct recorded *r, struct search_op **ops, size_t count,
                     struct register_value initial);

#endif
