/* Sets of up to 64 small numbers, as the bits of a uint64_t. */
#ifndef BASE_BITS_H
#define BASE_BITS_H

#include <stddef.h>
#include <stdint.h>

static inline uint64_t bit(size_t i)
{
    return UINT64_C(1) << i;
}

#endif
