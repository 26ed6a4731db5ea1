/* Cases for x86-64 alone. */
#include <cpuid.h>

#include "guest.h"

static void show_processor(char **args)
{
    unsigned eax, ebx, ecx, edx;
    (void)args;
    __cpuid(1, eax, ebx, ecx, edx);
    printf("%x %x %s\n", eax, ebx, (ecx & (bit_RDRND | bit_AVX)) != 0 ? "has more" : "plain");
}

static void call_32_bit(char **args)
{
    long result = 20; /* getpid */
    (void)args;
    __asm__ volatile("int $0x80" : "+a"(result) : : "memory");
    printf("result %ld\n", result);
}

const struct guest_case cpu_cases[] = {
    {"processor", show_processor},
    {"call-32", call_32_bit},
    {NULL, NULL},
};
