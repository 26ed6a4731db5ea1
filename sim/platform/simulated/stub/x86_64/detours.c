/* Detours: instructions of the program are replaced, in memory only, by a jump to code of ours.
 * That code lies just below the program, so that a jump of five bytes reaches it. */
#include "impl.h"

#define AREA_BYTES (2 * PAGE)
#define JUMP_BYTES 5

void detours_allow(void)
{
    struct space_program *program = &space->program;
    program->code_end = MIN(program->code_end, program->code + INT32_MAX / 2);
    program->next_detour = memory_at((uint64_t)program->code - AREA_BYTES, AREA_BYTES);
}

void detours_trap(int signal, const siginfo_t *info)
{
    if (signal == SIGSEGV && info->si_code == SI_KERNEL) {
        holds_trap();
    }
}

bool detour_reaches(const uint8_t *code)
{
    return code >= space->program.code && code < space->program.code_end;
}

bool detour_contains(const uint8_t *code)
{
    return code < space->program.code && code + AREA_BYTES >= space->program.code;
}

bool detour_begin(struct detour *detour)
{
    const uint8_t *next = space->program.next_detour;
    detour->len = 0;
    return next != NULL && next + sizeof(detour->code) <= space->program.code;
}

void detour_add(struct detour *detour, const void *code, size_t len)
{
    memcpy(detour->code + detour->len, code, len);
    detour->len += len;
}

void detour_add_relative(struct detour *detour, const char *opcode, const uint8_t *target)
{
    const uint8_t *next = space->program.next_detour;
    detour_add(detour, opcode, strlen(opcode));
    int32_t distance = (int32_t)(target - (next + detour->len + sizeof(distance)));
    detour_add(detour, &distance, sizeof(distance));
}

void detour_install(const struct detour *detour, const uint8_t *at)
{
    const uint8_t *next = space->program.next_detour;
    uint8_t jump[JUMP_BYTES] = {0xe9};
    *(int32_t *)(jump + 1) = (int32_t)(next - (at + JUMP_BYTES));
    code_write(next, detour->code, detour->len);
    code_write(at, jump, sizeof(jump));
    space->program.next_detour += detour->len;
}
