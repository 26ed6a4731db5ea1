/* The instructions of a Go program at which failpoints can be put, for Go 1.18 and later.
 *
 * A function has none if the compiler has inlined it, or has left out its check of the stack, as it
 * does for small functions without calls. Nor do the runtime and generated wrappers have any. */
#ifndef SYMBOLS_GO_CODE_H
#define SYMBOLS_GO_CODE_H

#include "base/slice.h"

enum go_spot_kind {
    GO_STACK_CHECK, /* at the entry */
    GO_LOCK_CALL,   /* a call that takes a mutex */
    GO_FAST_LOCK    /* the compare-and-swap by which an inlined Mutex.Lock avoids such a call */
};

/* Addresses are those of the file. */
struct go_spot {
    enum go_spot_kind kind;
    uint32_t address;
    uint32_t len;
    uint32_t next; /* where the program goes on: after the check, or in the called function */
    /* Of the function that is entered: where it begins to save its arguments, and the place
     * after that of isa_grow_address. `grow` is 0 in a closure, whose context only morestack keeps
     * alive. */
    uint32_t spill;
    uint32_t grow;
    uint32_t lock; /* GO_LOCK_CALL: its number in the function, from 1 */
};

struct go_function {
    const char *name; /* without the path of its package: "mvcc.(*store).restore" */
    bool is_own;      /* it belongs to etcd's server, and is neither generated nor a mere helper */
    uint32_t locks;
    uint32_t spot_count;
    const struct go_spot *spots; /* the first is its GO_STACK_CHECK */
};

struct go_code {
    /* Sorted by name. The instances of a generic function have the same name. */
    const struct go_function *functions;
    size_t count;
    /* NULL unless the file is of Go 1.18 or later, and yet has no functions here. Then it names
     * what was not recognised. */
    const char *unrecognised;
    uint32_t enter_call; /* runtime.entersyscallblock */
    uint32_t exit_call;  /* runtime.exitsyscall */
    /* With a link register: the call in runtime.asyncPreempt, and the size of its frame there. */
    uint32_t preempt_call;
    uint32_t preempt_frame_bytes;
};

/* Any other file has no functions. The result is valid until this process ends. */
const struct go_code *go_code_of(const char *path);
/* Returns the first function with this name; NULL: there is none. The name may have the path of its
 * package, and may lack the "(*" and ")" of a method. */
const struct go_function *go_code_find(const struct go_code *code, const char *name);
/* Appends the names that are most like this one, each after a newline and two blanks. */
void go_code_nearest(const struct go_code *code, const char *name, struct buf *out);

#endif
