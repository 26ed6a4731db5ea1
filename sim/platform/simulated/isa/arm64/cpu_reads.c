/* Finds the `mrs` instructions that read the counter, random numbers or ID registers. Constants
 * between functions can look like them. */
#include <string.h>

#include "base/macros.h"
#include "isa/isa.h"

#define MRS_LAST_BYTE 0xd5
#define RETURN        0xd65f03c0
#define SHORT_WORDS   8

/* Without their target register. The first COUNTER_READS are those of the counter. */
#define COUNTER_READS 3
static const uint32_t reads[] = {
    0xd53be000, 0xd53be040, 0xd53be0c0, /* CNTFRQ, CNTVCT, CNTVCTSS */
    0xd53b2400, 0xd53b2420,             /* RNDR, RNDRRS */
    0xd5380000, 0xd53800a0, 0xd53800c0, /* MIDR, MPIDR, REVIDR */
    0xd5380400, 0xd5380420, 0xd5380480, /* ID_AA64PFR0, PFR1, ZFR0 */
    0xd5380600, 0xd5380620, 0xd5380640, /* ID_AA64ISAR0 to 2 */
    0xd5380700, 0xd5380720, 0xd5380740, /* ID_AA64MMFR0 to 2 */
};

static bool is_among(const uint8_t *at, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if ((load_u32(at) & ~0x1fU) == reads[i]) {
            return true;
        }
    }
    return false;
}

void isa_visit_cpu_reads(struct slice code, void (*visit)(void *data, const uint8_t *at),
                         void *data)
{
    /* The file is mapped at a page, so its instructions are aligned in memory. */
    for (struct slice rest = slice_from(code, 3); rest.len > 0;) {
        const uint8_t *last = memchr(rest.ptr, MRS_LAST_BYTE, rest.len);
        if (last == NULL) {
            return;
        }
        if ((uintptr_t)last % 4 == 3 && is_among(last - 3, COUNT(reads))) {
            visit(data, last - 3);
        }
        rest = slice_from(rest, (size_t)(last + 1 - rest.ptr));
    }
}

/* Libraries such as OpenSSL read the counter in short functions of assembly code, whose bounds no
 * table has. */
bool isa_is_cpu_read(struct slice function, struct slice rest)
{
    bool returns_soon = false;
    for (size_t i = 1; i <= SHORT_WORDS && 4 * i + 4 <= rest.len; i++) {
        returns_soon = returns_soon || load_u32(rest.ptr + 4 * i) == RETURN;
    }
    return function.len > 0 || (returns_soon && is_among(rest.ptr, COUNTER_READS));
}
