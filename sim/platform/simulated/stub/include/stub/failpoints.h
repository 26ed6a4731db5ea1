/* The failpoints of a process, in the memory that the supervisor shares with the stub. */
#ifndef STUB_FAILPOINTS_H
#define STUB_FAILPOINTS_H

#include <stdint.h>

#define STUB_PATCHES_MAX (1 << 20) /* only the part in use takes memory */

enum stub_patch_kind {
    STUB_PATCH_CHECK,   /* a check of the stack goes through a counter */
    STUB_PATCH_CALL,    /* a call does */
    STUB_PATCH_EXCHANGE /* a compare-and-swap always fails */
};

/* symbols/go_code.h explains the addresses. */
struct stub_patch {
    uint16_t kind;
    uint16_t len;
    uint32_t counter;
    uint32_t address;
    uint32_t next;
    uint32_t spill;
    uint32_t grow;
};

struct stub_failpoints {
    uint32_t program; /* the number of the one program that gets the patches */
    uint32_t patch_count;
    uint32_t counter_count;
    uint32_t enter_call;
    uint32_t exit_call;
    uint32_t preempt_call;
    uint32_t preempt_frame_bytes;
    /* Each pass subtracts 1. The goroutine that makes a counter 0 is held. */
    uint64_t counters[STUB_PATCHES_MAX];
    struct stub_patch patches[STUB_PATCHES_MAX];
};

#endif
