/* The features of an x86-64 CPU, and CRC-32C with its instructions. */
#include "base/arch.h"
#include "base/hash.h"
#include "base/slice.h"

const char *arch_name(void)
{
    return ARCH_X86_64;
}

const char *arch_cpu_kind(void)
{
    return __builtin_cpu_supports("aes") ? "with AES" : "without AES";
}

/* Uses the CRC-32C instruction of processors with SSE 4.2. */
__attribute__((target("sse4.2"))) static uint32_t by_instruction(uint32_t c, const uint8_t *p,
                                                                 size_t len)
{
    uint64_t wide = c;
    for (; len >= 8; len -= 8, p += 8) {
        wide = __builtin_ia32_crc32di(wide, load_u64(p));
    }
    c = (uint32_t)wide;
    for (; len > 0; len--, p++) {
        c = __builtin_ia32_crc32qi(c, *p);
    }
    return c;
}

/* Each CRC instruction waits for the result of the one before, so three blocks are computed side by
 * side. Their CRCs are then combined: that of a block followed by n more bytes is its product with
 * x^(8n) modulo the polynomial. The constants are x^(8n - 33), bits reversed, because the
 * multiplication adds x^1 and the CRC instruction x^32. */
#define BLOCK_BYTES      256
#define SHIFT_ONE_BLOCK  UINT64_C(0xB9E02B86)
#define SHIFT_TWO_BLOCKS UINT64_C(0xDD7E3B0C)

__attribute__((target("sse4.2,pclmul"))) static uint64_t shift(uint64_t c, uint64_t by)
{
    typedef long long pair __attribute__((vector_size(16)));
    pair product = __builtin_ia32_pclmulqdq128((pair){(long long)c}, (pair){(long long)by}, 0);
    return __builtin_ia32_crc32di(0, (uint64_t)product[0]);
}

__attribute__((target("sse4.2,pclmul"))) static uint32_t by_blocks(uint32_t c, const uint8_t *p,
                                                                   size_t len)
{
    for (; len >= 3 * BLOCK_BYTES; len -= 3 * BLOCK_BYTES, p += 3 * BLOCK_BYTES) {
        uint64_t first = c;
        uint64_t second = 0;
        uint64_t third = 0;
        for (size_t i = 0; i < BLOCK_BYTES; i += 8) {
            first = __builtin_ia32_crc32di(first, load_u64(p + i));
            second = __builtin_ia32_crc32di(second, load_u64(p + BLOCK_BYTES + i));
            third = __builtin_ia32_crc32di(third, load_u64(p + 2 * BLOCK_BYTES + i));
        }
        c = (uint32_t)(shift(first, SHIFT_TWO_BLOCKS) ^ shift(second, SHIFT_ONE_BLOCK) ^ third);
    }
    return by_instruction(c, p, len);
}

uint32_t crc32c(uint32_t crc, const void *ptr, size_t len)
{
    if (__builtin_cpu_supports("pclmul") && __builtin_cpu_supports("sse4.2")) {
        return ~by_blocks(~crc, ptr, len);
    }
    return crc32c_portable(crc, ptr, len);
}
