/* Copies and fills memory. */
#include "stub.h"

void *memcpy(void *restrict to, const void *restrict from, size_t len)
{
    void *at = to;
    __asm__ volatile("rep movsb" : "+D"(at), "+S"(from), "+c"(len) : : "memory");
    return to;
}

void *memmove(void *to, const void *from, size_t len)
{
    if ((uintptr_t)to - (uintptr_t)from >= len) {
        void *at = to;
        __asm__ volatile("rep movsb" : "+D"(at), "+S"(from), "+c"(len) : : "memory");
        return to;
    }
    /* volatile, or the compiler would turn the loop into a call of this function */
    volatile uint8_t *bytes = to;
    while (len-- > 0) {
        bytes[len] = ((const uint8_t *)from)[len];
    }
    return to;
}

void *memset(void *to, int byte, size_t len)
{
    void *at = to;
    __asm__ volatile("rep stosb" : "+D"(at), "+c"(len) : "a"(byte) : "memory");
    return to;
}
