/* Single steps. A program on arm64 cannot step itself, so each step runs a copy of its instructions
 * up to the next one that depends on its own address, and a trap follows the copy. That instruction
 * is carried out here. The program's own memory does not change. */
#include "impl.h"

#define COPY_AT    (STUB_END - STUB_STACK_BYTES - 3 * PAGE)
#define PAGE_WORDS (PAGE / sizeof(uint32_t))

static uint64_t original; /* the address of the instruction that was copied to COPY_AT */

void steps_start(void)
{
    memory_at(COPY_AT, 2 * PAGE);
}

/* Returns a signed field of an instruction. */
static int64_t field(uint32_t word, int lowest, int bits)
{
    return (int64_t)((uint64_t)word << (64 - lowest - bits)) >> (64 - bits);
}

static bool loads_literal(uint32_t word)
{
    return (word & 0x3b000000) == 0x18000000;
}

static bool computes_address(uint32_t word) /* adr and adrp */
{
    return (word & 0x1f000000) == 0x10000000;
}

static bool can_be_copied(uint32_t word)
{
    bool is_system = (word & 0xffc00000) == 0xd5000000; /* hints, barriers, mrs and msr */
    bool leaves = (word & 0x1c000000) == 0x14000000 && !is_system;
    /* A trap after an exclusive load makes its store fail, which would look like a cycle. */
    bool is_pair_swap = (word & 0x80200000) == 0x00200000;
    bool is_exclusive = (word & 0x3f800000) == 0x08000000 && !is_pair_swap;
    bool is_trap = word >> 16 == 0;
    return !leaves && !is_exclusive && !is_trap && !loads_literal(word) && !computes_address(word);
}

static bool condition_holds(uint32_t condition, register_word flags)
{
    bool n = (flags >> 31 & 1) != 0;
    bool z = (flags >> 30 & 1) != 0;
    bool c = (flags >> 29 & 1) != 0;
    bool v = (flags >> 28 & 1) != 0;
    /* Each odd condition is the opposite of the one before it, except the last. */
    const bool even[] = {z, c, n, v, c && !z, n == v, n == v && !z, true};
    return condition == 15 || even[condition / 2] == (condition % 2 == 0);
}

static uint64_t operand(const register_word *registers, uint32_t number)
{
    return (number & REGISTER_BITS) != ZERO_REGISTER ? (uint64_t)registers[number & REGISTER_BITS]
                                                     : 0;
}

/* Carries out a branch, adr or adrp. Returns false for any other instruction. */
static bool emulate(uint32_t word, register_word *registers)
{
    const register_word pc = registers[REG_PC];
    const uint64_t value = operand(registers, word);
    const bool if_set = (word >> 24 & 1) != 0;
    const bool top_bit = word >> 31 != 0;
    register_word next = pc + 4;
    bool links = false;
    if ((word & 0x7c000000) == BRANCH) {
        next = pc + 4 * field(word, 0, 26);
        links = top_bit;
    } else if ((word & 0xff000000) == 0x54000000) { /* b.cond */
        next =
            condition_holds(word & 15, registers[REG_FLAGS]) ? pc + 4 * field(word, 5, 19) : next;
    } else if ((word & 0x7e000000) == 0x34000000) { /* cbz and cbnz */
        bool is_set = (top_bit ? value : (uint32_t)value) != 0;
        next = is_set == if_set ? pc + 4 * field(word, 5, 19) : next;
    } else if ((word & 0x7e000000) == 0x36000000) { /* tbz and tbnz */
        bool is_set = (value >> ((word >> 19 & 31) + (top_bit ? 32 : 0)) & 1) != 0;
        next = is_set == if_set ? pc + 4 * field(word, 5, 14) : next;
    } else if ((word & 0xff9ffc1f) == 0xd61f0000) { /* br, blr and ret */
        next = (register_word)operand(registers, word >> 5);
        links = (word >> 21 & 3) == 1;
    } else if (computes_address(word) && (word & REGISTER_BITS) != ZERO_REGISTER) {
        int64_t distance = 4 * field(word, 5, 19) + (word >> 29 & 3);
        registers[word & REGISTER_BITS] = top_bit ? (pc & -PAGE) + distance * PAGE : pc + distance;
    } else {
        return false;
    }
    registers[REG_LINK] = links ? pc + 4 : registers[REG_LINK];
    registers[REG_PC] = next;
    return true;
}

/* Puts the address of a literal into the register that is to be loaded, and returns a load from
 * there. Returns 0 unless that is a general register. */
static uint32_t rewrite_literal(uint32_t word, register_word *registers)
{
    static const uint32_t loads[] = {0xb9400000, 0xf9400000, 0xb9800000, 0}; /* w, x, signed w */
    uint32_t target = word & REGISTER_BITS;
    bool is_vector = (word >> 26 & 1) != 0;
    if (is_vector || loads[word >> 30] == 0 || target == ZERO_REGISTER) {
        return 0;
    }
    registers[target] = registers[REG_PC] + 4 * field(word, 5, 19);
    return loads[word >> 30] | target << 5 | target;
}

bool steps_take(ucontext_t *context)
{
    register_word *registers = context_registers(context);
    uint32_t copy[PAGE_WORDS + 1];
    size_t count = 0;
    const register_word before = registers[REG_PC];
    if (before % 4 != 0 || (before % PAGE == 0 && !memory_is_mapped((uint64_t)before, 4))) {
        return false;
    }
    const uint32_t first = *(const uint32_t *)before;
    if (loads_literal(first)) {
        copy[count++] = rewrite_literal(first, registers);
        if (copy[0] == 0) {
            return false;
        }
    } else if (!can_be_copied(first) && !emulate(first, registers)) {
        return false;
    }
    original = (uint64_t)registers[REG_PC];
    if (original < LOWEST || original % 4 != 0 ||
        (original / PAGE != (uint64_t)before / PAGE && !memory_is_mapped(original, 4))) {
        return false;
    }
    /* The next page may not be mapped. */
    const uint32_t *code = (const uint32_t *)original;
    for (; count < (PAGE - original % PAGE) / 4 && can_be_copied(code[count]); count++) {
        copy[count] = code[count];
    }
    copy[count++] = TRAP_STEP;
    code_write((const void *)COPY_AT, copy, count * sizeof(copy[0]));
    registers[REG_PC] = COPY_AT;
    return true;
}

void steps_end(ucontext_t *context)
{
    (void)context; /* between two steps, the thread is in its own code */
}

bool steps_note_trap(int signal, const siginfo_t *info, ucontext_t *context)
{
    register_word *pc = &context_registers(context)[REG_PC];
    uint64_t offset = (uint64_t)*pc - COPY_AT;
    (void)info;
    if (offset > PAGE) {
        return false;
    }
    bool is_end = signal == SIGILL && *(const uint32_t *)*pc == TRAP_STEP;
    *pc = (register_word)(original + offset);
    return is_end;
}
