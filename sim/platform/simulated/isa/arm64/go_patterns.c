/* The instructions that Go's compiler writes for arm64. */
#include "isa/isa.h"

#define LOAD_GUARD      0xf9400b90 /* ldr x16, [x28, 16] */
#define CHECK_BYTES_MAX 32         /* with a frame whose size takes several instructions */

/* Returns 0 beyond the end of the function. */
static uint32_t word_at(const struct isa_function *f, size_t at)
{
    return at + 4 <= f->code.len ? load_u32(f->code.ptr + at) : 0;
}

/* Returns a signed field of an instruction. */
static int64_t field(uint32_t word, int lowest, int bits)
{
    return (int64_t)((uint64_t)word << (64 - lowest - bits)) >> (64 - bits);
}

/* Returns the offset of the next instruction that has this value in the bits of the mask. */
static size_t find(const struct isa_function *f, size_t from, uint32_t mask, uint32_t value)
{
    for (size_t at = (from + 3) / 4 * 4; at + 4 <= f->code.len; at += 4) {
        if ((word_at(f, at) & mask) == value) {
            return at;
        }
    }
    return ISA_NONE;
}

size_t isa_next_call(const struct isa_function *f, size_t from)
{
    return find(f, from, 0xfc000000, 0x94000000); /* bl */
}

uint32_t isa_call_target(const struct isa_function *f, size_t call)
{
    return f->address + (uint32_t)call + (uint32_t)(4 * field(word_at(f, call), 0, 26));
}

/* The stub needs the branch back to the entry, after the arguments were loaded again. */
uint32_t isa_grow_address(const struct isa_function *f, size_t call)
{
    size_t back = find(f, call, 0xfc000000, 0x14000000); /* b */
    return back != ISA_NONE && isa_call_target(f, back) == f->address ? f->address + (uint32_t)back
                                                                      : 0;
}

/* The check begins with the load of the guard, and ends with `b.ls`. */
bool isa_find_stack_check(const struct isa_function *f, struct isa_stack_check *check)
{
    const struct isa_function start = {
        f->address,
        slice_of(f->code.ptr, f->code.len < CHECK_BYTES_MAX ? f->code.len : CHECK_BYTES_MAX)};
    size_t at = word_at(f, 0) == LOAD_GUARD ? find(&start, 0, 0xff00001f, 0x54000009) : ISA_NONE;
    if (at == ISA_NONE) {
        return false;
    }
    uint32_t address = f->address + (uint32_t)at;
    *check =
        (struct isa_stack_check){.address = address,
                                 .len = 4,
                                 .next = address + 4,
                                 .spill = address + (uint32_t)(4 * field(word_at(f, at), 5, 19))};
    return true;
}

/* Go also has a loop for CPUs without `casal`, which the simulated CPU never takes. */
size_t isa_next_exchange(const struct isa_function *f, size_t from, size_t *len)
{
    *len = 4;
    return find(f, from, 0xffe0fc00, 0x88e0fc00);
}

/* An `adrp` gives the page of the variable, and an `add` or `ldr` the rest of its address. */
size_t isa_next_variable(const struct isa_function *f, size_t from, uint64_t *address)
{
    size_t at = find(f, from, 0x9f000000, 0x90000000);
    if (at != ISA_NONE) {
        uint32_t first = word_at(f, at);
        uint32_t second = word_at(f, at + 4);
        bool counts_words = second >> 22 == 0x3e5; /* ldr x */
        int64_t pages = 4 * field(first, 5, 19) + (first >> 29 & 3);
        *address = ((f->address + at) & ~UINT64_C(0xfff)) + (uint64_t)pages * 4096 +
                   (uint64_t)(second >> 10 & 0xfff) * (counts_words ? 8 : 1);
    }
    return at;
}
