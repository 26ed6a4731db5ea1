/* Values without pointers, which a process passes to its forks and gets back from them. Both run
 * the same binary, so the bytes need no encoding, and too few of them are a bug. */
#ifndef CHILD_RAW_VALUES_H
#define CHILD_RAW_VALUES_H

#include <string.h>

#include "base/assert.h"
#include "base/slice.h"

static inline void raw_value_read(struct reader *r, void *value, size_t size)
{
    const struct slice bytes = read_bytes(r, size);
    ASSERT(bytes.ptr != NULL);
    memcpy(value, bytes.ptr, size);
}

#endif
