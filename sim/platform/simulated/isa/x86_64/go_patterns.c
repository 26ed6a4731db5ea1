/* The byte patterns that Go's compiler writes for x86-64. */
#include <string.h>

#include "isa/isa.h"

#define CALL 0xe8
#define LOCK 0xf0

static bool has_at(const struct isa_function *f, size_t at, const char *bytes)
{
    return slice_starts_with(slice_from(f->code, at), bytes);
}

/* Returns the offset of the next byte with this value that `room` more bytes follow. */
static size_t find_byte(const struct isa_function *f, size_t from, uint8_t byte, size_t room)
{
    const uint8_t *found = from + room < f->code.len
                               ? memchr(f->code.ptr + from, byte, f->code.len - room - from)
                               : NULL;
    return found != NULL ? (size_t)(found - f->code.ptr) : ISA_NONE;
}

/* Returns the target of an instruction that ends at `end` with a distance of four bytes. */
static uint32_t target_of(const struct isa_function *f, size_t end)
{
    return f->address + (uint32_t)end + load_u32(f->code.ptr + end - 4);
}

size_t isa_next_call(const struct isa_function *f, size_t from)
{
    return find_byte(f, from, CALL, isa.call_bytes - 1U);
}

uint32_t isa_call_target(const struct isa_function *f, size_t call)
{
    return target_of(f, call + isa.call_bytes);
}

/* The stub replaces the call itself. */
uint32_t isa_grow_address(const struct isa_function *f, size_t call)
{
    return f->address + (uint32_t)call;
}

/* Returns the length of the instructions that compute the end of a large frame in r12. */
static size_t frame_bytes(const struct isa_function *f)
{
    if (has_at(f, 0, "\x49\x89\xe4\x49\x81\xec")) { /* mov, sub, and a short or long jb */
        return has_at(f, 10, "\x72") ? 12 : 16;
    }
    return has_at(f, 0, "\x4c\x8d\xa4\x24") ? 8 : has_at(f, 0, "\x4c\x8d\x64\x24") ? 5 : 0;
}

/* The check is a `cmp` and a `jbe`. */
bool isa_find_stack_check(const struct isa_function *f, struct isa_stack_check *check)
{
    size_t at = frame_bytes(f);
    bool is_short = has_at(f, at + 4, "\x76");
    size_t end = at + (is_short ? 6 : 10);
    if (end > f->code.len || !has_at(f, at, at > 0 ? "\x4d\x3b\x66\x10" : "\x49\x3b\x66\x10") ||
        (!is_short && !has_at(f, at + 4, "\x0f\x86"))) {
        return false;
    }
    uint32_t next = f->address + (uint32_t)end;
    *check = (struct isa_stack_check){.address = f->address + (uint32_t)at,
                                      .len = (uint32_t)(end - at),
                                      .next = next,
                                      .spill = is_short ? next + f->code.ptr[end - 1]
                                                        : target_of(f, end)};
    return true;
}

/* Returns the length of a `lock cmpxchg` of 32 bits that `sete` follows; 0: there is none. */
static size_t exchange_bytes(const struct isa_function *f, size_t at)
{
    const uint8_t *c = f->code.ptr;
    size_t end = at + 1 + ((c[at + 1] & 0xf8) == 0x40);
    if (!has_at(f, end, "\x0f\xb1")) {
        return 0;
    }
    unsigned mode = c[end + 2] >> 6;
    unsigned base = c[end + 2] & 7;
    end += 3 + (base == 4) + (mode == 1 ? 1 : mode == 2 || base == 5 ? 4 : 0);
    return has_at(f, end + ((c[end] & 0xf0) == 0x40), "\x0f\x94") ? end - at : 0;
}

size_t isa_next_exchange(const struct isa_function *f, size_t from, size_t *len)
{
    const size_t room = 12;
    size_t at = find_byte(f, from, LOCK, room);
    while (at != ISA_NONE && (*len = exchange_bytes(f, at)) == 0) {
        at = find_byte(f, at + 1, LOCK, room);
    }
    return at;
}

/* The load is `mov offset(%rip), register`. */
size_t isa_next_variable(const struct isa_function *f, size_t from, uint64_t *address)
{
    const size_t len = 7;
    for (size_t i = from; i + len <= f->code.len; i++) {
        const uint8_t *at = f->code.ptr + i;
        if ((at[0] == 0x48 || at[0] == 0x4c) && at[1] == 0x8b && (at[2] & 0xc7) == 0x05) {
            *address = target_of(f, i + len);
            return i;
        }
    }
    return ISA_NONE;
}
