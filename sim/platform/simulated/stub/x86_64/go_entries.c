/* Runs code of ours at the entry of a Go function, by a detour around its first instructions. */
#include "impl.h"

/* The words that `secret_code` has pushed, and the return address of the function. */
enum {
    PUSHED_R11,
    PUSHED_RCX,
    PUSHED_RAX,
    RETURN_ADDRESS,
    STACK_ARGUMENTS
};

/* The first instructions that Go's compilers write, all part of the check of the stack's size. */
static const struct prologue {
    uint8_t start[4];
    uint8_t len;
    bool then_jumps; /* `jbe` follows, which has to move too because the instruction is short */
    bool has_stack_abi;
} prologues[] = {
    {{0x4c, 0x8d, 0xa4, 0x24}, 8, false, false}, /* lea -large(%rsp), %r12 */
    {{0x4c, 0x8d, 0x64, 0x24}, 5, false, false}, /* lea -small(%rsp), %r12 */
    {{0x49, 0x3b, 0x66, 0x10}, 4, true, false},  /* cmp 16(%r14), %rsp */
    {{0x64, 0x48, 0x8b, 0x0c}, 9, false, true},  /* mov %fs:-8, %rcx, before Go 1.17 */
    {{0x48, 0xc7, 0xc1, 0xf8}, 7, false, true},  /* mov $-8, %rcx, in a position-independent one */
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

/* Has the function run this code first. Returns false if its prologue is unknown. */
static bool add(const uint8_t *entry, const uint8_t *code, const uint8_t *code_end)
{
    const struct prologue *prologue = detour_reaches(entry) ? find_prologue(entry) : NULL;
    struct detour detour;
    if (prologue == NULL || !detour_begin(&detour)) {
        return false;
    }
    space->program.has_stack_abi = prologue->has_stack_abi;
    const uint8_t *rest = entry + prologue->len;
    detour_add(&detour, code, (size_t)(code_end - code));
    detour_add(&detour, entry, prologue->len);
    if (prologue->then_jumps) {
        bool is_short = rest[0] == 0x76;
        if (!is_short && (rest[0] != 0x0f || rest[1] != 0x86)) {
            return false;
        }
        int32_t distance = is_short ? (int32_t)(int8_t)rest[1] : *(const int32_t *)(rest + 2);
        rest += is_short ? 2 : 6;
        detour_add_relative(&detour, "\x0f\x86", rest + distance);
    }
    detour_add_relative(&detour, "\xe9", rest);
    detour_install(&detour, entry);
    return true;
}

bool go_entry_add_point(const uint8_t *entry)
{
    return add(entry, point_code, point_code_end);
}

void go_entry_add_secrets(const uint8_t *entry)
{
    (void)add(entry, secret_code, secret_code_end);
}

bool go_entry_take_secrets(void)
{
    const greg_t *r = current->registers;
    if (r[REG_RAX] != SYS_SECRET || !detour_contains((const uint8_t *)r[REG_RIP])) {
        return false;
    }
    const greg_t *stack = (const greg_t *)r[REG_RSP];
    if (space->program.has_stack_abi) {
        secrets_post_arguments(stack + STACK_ARGUMENTS);
    } else {
        secrets_post((const struct secret_field[]){
            {r[REG_RBX], stack[PUSHED_RCX]}, {r[REG_RDI], r[REG_RSI]}, {r[REG_R9], r[REG_R10]}});
    }
    return true;
}
