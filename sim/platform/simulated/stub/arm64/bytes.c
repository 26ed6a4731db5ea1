/* Copies and fills memory. `volatile` keeps the compiler from turning a loop into a call of its own
 * function. */
#include "stub.h"

#define WORD sizeof(uint64_t)

void *memmove(void *to, const void *from, size_t len)
{
    volatile uint8_t *bytes = to;
    const uint8_t *source = from;
    size_t done = 0;
    if ((uintptr_t)to - (uintptr_t)from < len) {
        while (len-- > 0) {
            bytes[len] = source[len];
        }
        return to;
    }
    for (; len - done >= 2 * WORD; done += 2 * WORD) {
        uint64_t first = *(const uint64_t *)(source + done);
        uint64_t second = *(const uint64_t *)(source + done + WORD);
        __asm__ volatile("stp %0, %1, [%2]"
                         :
                         : "r"(first), "r"(second), "r"(bytes + done)
                         : "memory");
    }
    for (; done < len; done++) {
        bytes[done] = source[done];
    }
    return to;
}

void *memcpy(void *restrict to, const void *restrict from, size_t len)
{
    return memmove(to, from, len);
}

void *memset(void *to, int byte, size_t len)
{
    volatile uint8_t *bytes = to;
    uint64_t word = (uint8_t)byte * (UINT64_MAX / UINT8_MAX);
    size_t done = 0;
    for (; len - done >= 2 * WORD; done += 2 * WORD) {
        __asm__ volatile("stp %0, %0, [%1]" : : "r"(word), "r"(bytes + done) : "memory");
    }
    for (; done < len; done++) {
        bytes[done] = (uint8_t)byte;
    }
    return to;
}
