/* Shortcuts: a system call of a Go program enters the stub by a jump, at a tenth of the cost of a
 * trap. The program sees no difference.
 *
 * When a `syscall` has trapped and the instruction before it is one of the known ones, that is
 * replaced by a jump to a copy of it, which `shortcut_code` follows. The `syscall` itself stays,
 * for calls that are repeated after a signal. */
#include "impl.h"

#define MOVE_TO_EAX 0xb8

/* Returns the length of the instructions before the `syscall`, if they are known; otherwise 0. */
static size_t known_before(const uint8_t *call, long number)
{
    static const uint8_t from_registers[] = {0x48, 0x89, 0xce, 0x48, 0x89, 0xdf}; /* Go 1.19 on */
    static const uint8_t from_stack[] = {0x48, 0x8b, 0x44, 0x24, 0x08}; /* mov 8(%rsp), %rax */
    if (call[-5] == MOVE_TO_EAX && *(const uint32_t *)(call - 4) == number) {
        return 5;
    }
    if (memcmp(call - sizeof(from_registers), from_registers, sizeof(from_registers)) == 0) {
        return sizeof(from_registers);
    }
    return memcmp(call - sizeof(from_stack), from_stack, sizeof(from_stack)) == 0
               ? sizeof(from_stack)
               : 0;
}

void shortcut_add(const uint8_t *after, long number)
{
    const uint8_t *call = after - SYSCALL_BYTES;
    bool is_syscall = detour_reaches(call) && call[0] == 0x0f && call[1] == 0x05;
    size_t len = is_syscall ? known_before(call, number) : 0;
    struct detour detour;
    if (len > 0 && detour_begin(&detour)) {
        detour_add(&detour, call - len, len);
        detour_add_relative(&detour, "\x48\x8d\x0d", after); /* lea after(%rip), %rcx */
        detour_add(&detour, shortcut_code, (size_t)(shortcut_code_end - shortcut_code));
        detour_install(&detour, call - len);
    }
}
