/* Hides the real CPU. A program learns its features from AT_HWCAP, which is fixed. Its reads of the
 * counter, of random numbers and of ID registers are patched to fault, and are answered here. Code
 * that a program generates is not patched; since Linux 6.12 its reads of the counter trap anyway.
 */
#include <sys/prctl.h>

#include "impl.h"

#define HAS_SVE            (1L << 22) /* in AT_HWCAP */
#define HAS_POINTER_SIGNS  (1L << 30)
#define ALL_POINTER_KEYS   (PR_PAC_APIAKEY | PR_PAC_APIBKEY | PR_PAC_APDAKEY | PR_PAC_APDBKEY)
#define SHORTEST_SVE_BYTES 16

/* The `mrs` of each register, without its target. A trap has the index in its bits 5 to 14. */
enum read {
    FREQUENCY,
    COUNTER,
    SYNCHRONIZED_COUNTER,
    RANDOM,
    RESEEDED_RANDOM,
    MAIN_ID,
    AFFINITY,
    PROCESSOR_FEATURES,
    INSTRUCTION_FEATURES,
    OTHER_ID /* any other ID register, which is 0 */
};

static const struct {
    uint32_t instruction;
    uint64_t value; /* if that is fixed */
} reads[OTHER_ID + 1] = {
    [FREQUENCY] = {0xd53be000, TICKS_PER_NS *SEC_NS},
    [COUNTER] = {0xd53be040, 0},
    [SYNCHRONIZED_COUNTER] = {0xd53be0c0, 0},
    [RANDOM] = {0xd53b2400, 0},
    [RESEEDED_RANDOM] = {0xd53b2420, 0},
    [MAIN_ID] = {0xd5380000, 0x000f0000},  /* the implementer 0 is reserved for software */
    [AFFINITY] = {0xd53800a0, 0x80000000}, /* as Linux shows it for every core */
    [PROCESSOR_FEATURES] = {0xd5380400, 0x11},
    [INSTRUCTION_FEATURES] = {0xd5380600, 0x211120}, /* those of CPU_FEATURES */
};

void processor_require(long features, long more_features)
{
    (void)more_features;
    if ((features & CPU_FEATURES) != CPU_FEATURES) {
        stub_fail("this CPU lacks the atomics of ARMv8.1 or the extensions for cryptography; use a "
                  "newer arm64 machine",
                  0);
    }
    /* The keys are random, and would reach the program's stacks in signed return addresses. */
    if ((features & HAS_POINTER_SIGNS) != 0 &&
        REAL(prctl, PR_PAC_SET_ENABLED_KEYS, ALL_POINTER_KEYS, 0) != 0) {
        stub_fail("the kernel cannot turn off pointer authentication; use Linux 5.13 or later", 0);
    }
    /* context.c refuses a program that uses SVE, but older kernels do not always show that. */
    if ((features & HAS_SVE) != 0) {
        REAL(prctl, PR_SVE_SET_VL, SHORTEST_SVE_BYTES);
    }
    steps_start();
}

void processor_hide(void)
{
    if (!SHARED->start.real_cpuid) {
        REAL(prctl, PR_SET_TSC, PR_TSC_SIGSEGV); /* fails before Linux 6.12 */
    }
}

void processor_replace_ticks(const uint8_t *function)
{
    (void)function; /* it reads the clock, or the counter like any other code */
}

void processor_end_traps(void)
{
    /* Unlike those of x86-64, they cost nothing until they happen. */
}

static enum read read_of(uint32_t instruction)
{
    enum read read = FREQUENCY;
    while (read < OTHER_ID && reads[read].instruction != (instruction & ~REGISTER_BITS)) {
        read++;
    }
    return read;
}

void processor_trap_cpu_read(const uint8_t *code)
{
    uint32_t word = *(const uint32_t *)code;
    bool is_mrs = word >> 20 == 0xd53;
    if (is_mrs) {
        code_write(code, &(uint32_t){TRAP_CPU_READ | read_of(word) << 5 | (word & REGISTER_BITS)},
                   sizeof(word));
    }
}

static void answer(enum read read, uint32_t target)
{
    uint64_t value = reads[read].value;
    SHARED->clock_ns += CLOCK_READ_NS;
    if (read == COUNTER || read == SYNCHRONIZED_COUNTER) {
        value = (uint64_t)SHARED->clock_ns * TICKS_PER_NS;
    } else if (read == RANDOM || read == RESEEDED_RANDOM) {
        random_fill(&value, sizeof(value));
        current->registers[REG_FLAGS] = 0; /* success */
    }
    if (target != ZERO_REGISTER) {
        current->registers[target] = (register_word)value;
    }
    current->registers[REG_PC] += 4;
}

bool processor_emulate_patched(void)
{
    uint32_t word = present_instruction();
    uint32_t read = (word - TRAP_CPU_READ) >> 5;
    if (read > OTHER_ID) {
        return false;
    }
    answer(read, word & REGISTER_BITS);
    return true;
}

bool processor_emulate(void)
{
    uint32_t word = present_instruction();
    if (read_of(word) > SYNCHRONIZED_COUNTER) {
        return false;
    }
    answer(read_of(word), word & REGISTER_BITS);
    if (SHARED->clock_ns >= SHARED->slice_end_ns) {
        schedule(true);
    }
    return true;
}

/* The sequence of the Arm Architecture Reference Manual for modified instructions. Its maintenance
 * reaches all cores, and Linux synchronises a thread that moves to another one. */
void processor_flush_code(const void *code, size_t len)
{
    static uint64_t line_bytes;
    if (line_bytes == 0) { /* the shortest line of any cache, which Linux may have to emulate */
        uint64_t types;
        __asm__ volatile("mrs %0, ctr_el0" : "=r"(types));
        line_bytes = UINT64_C(4) << MIN(types & 15, types >> 16 & 15);
    }
    uint64_t first = (uint64_t)code & -line_bytes;
    for (uint64_t at = first; at < (uint64_t)code + len; at += line_bytes) {
        __asm__ volatile("dc cvau, %0" : : "r"(at) : "memory");
    }
    __asm__ volatile("dsb ish" : : : "memory");
    for (uint64_t at = first; at < (uint64_t)code + len; at += line_bytes) {
        __asm__ volatile("ic ivau, %0" : : "r"(at) : "memory");
    }
    __asm__ volatile("dsb ish" : : : "memory");
    __asm__ volatile("isb" : : : "memory");
}
