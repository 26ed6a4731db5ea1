#include "support/machine_code.h"

#include <string.h>

#define ZEROS 0x31, 0xc0, 0x31, 0xdb /* xor %eax, %eax; xor %ebx, %ebx */

/* Sets the 32-bit distance that ends at offset `end` of the code. */
static void set_distance(uint8_t *code, size_t end, uint64_t address, uint64_t to)
{
    const uint32_t distance = (uint32_t)(to - address - end);
    memcpy(code + end - sizeof(distance), &distance, sizeof(distance));
}

size_t machine_code_return_zeros(uint8_t *code)
{
    const uint8_t bytes[] = {ZEROS, 0xc3};
    memcpy(code, bytes, sizeof(bytes));
    return sizeof(bytes);
}

size_t machine_code_pass_zeros(uint8_t *code, uint64_t address, uint64_t other)
{
    const uint8_t bytes[] = {ZEROS, 0xe9, 0, 0, 0, 0};
    memcpy(code, bytes, sizeof(bytes));
    set_distance(code, sizeof(bytes), address, other);
    return sizeof(bytes);
}

size_t machine_code_deny_once(uint8_t *code, uint64_t address, uint64_t counter, uint8_t nth)
{
    /* lea COUNTER(%rip), %rax; incl (%rax); cmpl $NTH, (%rax); setne %al; ret */
    const uint8_t bytes[] = {0x48, 0x8d, 0x05, 0,   0,    0,    0,    0xff,
                             0x00, 0x83, 0x38, nth, 0x0f, 0x95, 0xc0, 0xc3};
    memcpy(code, bytes, sizeof(bytes));
    set_distance(code, 7, address, counter);
    return sizeof(bytes);
}

void machine_code_read_counter(void)
{
    (void)__builtin_ia32_rdtsc();
}
