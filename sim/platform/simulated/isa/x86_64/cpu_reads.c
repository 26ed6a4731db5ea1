/* Finds the instructions that read random numbers or the number of the core, which a kernel cannot
 * trap on every CPU. A place is the byte after 0x0f. Such bytes also occur inside other
 * instructions, so each place is confirmed by decoding its whole function. */
#include <string.h>

#include "base/macros.h"
#include "instructions.h"
#include "isa/isa.h"

/* Each opcode is 0x0f and this byte. */
static const struct instruction {
    uint8_t opcode;
    uint8_t least_operand; /* of the next byte: ModRM, which has to name a register */
} instructions[] = {
    {0xc7, 0xf0}, /* rdrand, rdseed and rdpid */
    {0x03, 0xc0}, /* lsl */
    {0xa2, 0},    /* cpuid */
};

void isa_visit_cpu_reads(struct slice code, void (*visit)(void *data, const uint8_t *at),
                         void *data)
{
    for (const struct instruction *wanted = instructions;
         wanted < instructions + COUNT(instructions); wanted++) {
        struct slice rest = code;
        for (const uint8_t *at;
             rest.len > 2 && (at = memchr(rest.ptr + 1, wanted->opcode, rest.len - 2)) != NULL;
             rest = slice_from(rest, (size_t)(at - rest.ptr))) {
            if (at[-1] == 0x0f && at[1] >= wanted->least_operand) {
                visit(data, at);
            }
        }
    }
}

/* An instruction of the function must have its opcode there, after at most one prefix and REX. */
bool isa_is_cpu_read(struct slice function, struct slice rest)
{
    const uint8_t *opcode = rest.ptr - 1;
    bool is_found = false;
    for (size_t len; function.ptr != NULL && (len = instruction_length(function)) > 0;
         function = slice_from(function, len)) {
        const uint8_t *at = function.ptr + (function.ptr[0] == 0x66 || function.ptr[0] == 0xf3);
        is_found = is_found || at + ((*at & 0xf0) == 0x40) == opcode;
    }
    return is_found && function.len == 0;
}
