/* Two hash functions, neither of them cryptographic. CRC-32C detects corrupt bytes on disks and
 * links (RFC 3720, appendix B.4). The 64-bit hash (XXH64) is for IDs and for digests of states. */
#ifndef BASE_HASH_H
#define BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

/* Returns the checksum of `len` bytes. To continue a checksum over several parts, pass that of the
 * earlier parts as `crc`; otherwise 0. */
uint32_t crc32c(uint32_t crc, const void *ptr, size_t len);
/* The same checksum from tables, which crc32c uses on processors without an instruction for it. */
uint32_t crc32c_portable(uint32_t crc, const void *ptr, size_t len);

uint64_t hash64(const void *ptr, size_t len, uint64_t seed);

/* Returns the digest h with the value v added. */
static inline uint64_t hash64_mix(uint64_t h, uint64_t v)
{
    h ^= v;
    h *= UINT64_C(0x9E3779B97F4A7C15);
    h ^= h >> 32;
    h *= UINT64_C(0xD6E8FEB86659FD93);
    h ^= h >> 32;
    return h;
}

#endif
