#include "support/machine_code.h"

#include <string.h>

#define ZEROS 0xd2800000, 0xd2800001 /* mov x0, #0; mov x1, #0 */
#define RET   0xd65f03c0

size_t machine_code_return_zeros(uint8_t *code)
{
    const uint32_t words[] = {ZEROS, RET};
    memcpy(code, words, sizeof(words));
    return sizeof(words);
}

size_t machine_code_pass_zeros(uint8_t *code, uint64_t address, uint64_t other)
{
    const uint32_t branch = 0x14000000 | ((uint32_t)((other - address - 8) >> 2) & 0x3ffffff);
    const uint32_t words[] = {ZEROS, branch};
    memcpy(code, words, sizeof(words));
    return sizeof(words);
}

size_t machine_code_deny_once(uint8_t *code, uint64_t address, uint64_t counter, uint8_t nth)
{
    const uint32_t pages = (uint32_t)((counter >> 12) - (address >> 12));
    const uint32_t in_page = (uint32_t)(counter & 0xfff) / 4 << 10;
    const uint32_t words[] = {0x90000000 | (pages & 3) << 29 |
                                  (pages >> 2 & 0x7ffff) << 5,  /* adrp x0, COUNTER */
                              0xb9400001 | in_page,             /* ldr w1, [x0, IN_PAGE] */
                              0x11000421,                       /* add w1, w1, #1 */
                              0xb9000001 | in_page,             /* str w1, [x0, IN_PAGE] */
                              0x7100003f | (uint32_t)nth << 10, /* cmp w1, NTH */
                              0x1a9f07e0,                       /* cset w0, ne */
                              RET};
    memcpy(code, words, sizeof(words));
    return sizeof(words);
}

void machine_code_read_counter(void)
{
    __asm__ volatile("mrs x0, cntvct_el0" : : : "x0");
}
