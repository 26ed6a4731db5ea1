/* Points: entries of Go functions that count as a read of the clock. A loop through one takes time,
 * and its thread can lose the processor there, so seeds vary the order of goroutines at channels.
 *
 * In memory only, the first instructions of the function are replaced by a jump to `point_code`, a
 * copy of these instructions, and a jump back. */
#include <sys/mman.h>

#include "parts.h"

#define JUMP_BYTES 5

/* The first instructions that Go's compilers write, all part of the check of the stack's size. */
static const struct prologue {
    uint8_t start[4];
    uint8_t len;
    bool then_jumps; /* `jbe` follows, which has to move too because the instruction is short */
} prologues[] = {
    {{0x4c, 0x8d, 0xa4, 0x24}, 8, false}, /* lea -large(%rsp), %r12 */
    {{0x4c, 0x8d, 0x64, 0x24}, 5, false}, /* lea -small(%rsp), %r12 */
    {{0x49, 0x3b, 0x66, 0x10}, 4, true},  /* cmp 16(%r14), %rsp */
    {{0x64, 0x48, 0x8b, 0x0c}, 9, false}, /* mov %fs:-8, %rcx, before Go 1.17 */
};

static const struct prologue *find_prologue(const uint8_t *entry)
{
    for (size_t i = 0; i < sizeof(prologues) / sizeof(prologues[0]); i++) {
        if (memcmp(entry, prologues[i].start, sizeof(prologues[i].start)) == 0) {
            return &prologues[i];
        }
    }
    return NULL;
}

static uint8_t *put(uint8_t *at, const void *bytes, size_t len)
{
    return (uint8_t *)memcpy(at, bytes, len) + len;
}

static uint8_t *put_jump(uint8_t *at, const char *opcode, const uint8_t *target)
{
    at = put(at, opcode, strlen(opcode));
    int32_t distance = (int32_t)(target - (at + sizeof(distance)));
    return put(at, &distance, sizeof(distance));
}

/* Returns the end of the code that it has written. An unknown prologue gets no point. */
static uint8_t *install(uint8_t *entry, uint8_t *code)
{
    const struct prologue *prologue = find_prologue(entry);
    if (prologue == NULL) {
        return code;
    }
    const uint8_t *rest = entry + prologue->len;
    uint8_t *at = put(code, point_code, (size_t)(point_code_end - point_code));
    at = put(at, entry, prologue->len);
    if (prologue->then_jumps) {
        bool is_short = rest[0] == 0x76;
        if (!is_short && (rest[0] != 0x0f || rest[1] != 0x86)) {
            return code;
        }
        int32_t distance = is_short ? (int32_t)(int8_t)rest[1] : *(const int32_t *)(rest + 2);
        rest += is_short ? 2 : 6;
        at = put_jump(at, "\x0f\x86", rest + distance);
    }
    at = put_jump(at, "\xe9", rest);
    uint8_t jump[JUMP_BYTES] = {0xe9};
    *(int32_t *)(jump + 1) = (int32_t)(code - (entry + JUMP_BYTES));
    memory_patch(entry, jump, sizeof(jump));
    return at;
}

void points_install(uint64_t base, uint64_t code_at)
{
    uint8_t *code = memory_at(code_at, PAGE);
    for (uint32_t i = 0; i < SHARED->start.point_count; i++) {
        code = install((uint8_t *)(base + SHARED->start.points[i]), code);
    }
    REAL(mprotect, code_at, PAGE, PROT_READ | PROT_EXEC);
}
