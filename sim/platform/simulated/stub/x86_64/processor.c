/* Hides the real processor: its time stamp counter always, and its features where the kernel can
 * trap `cpuid`. The program then sees one model everywhere, without AVX and `rdrand`. The
 * supervisor also turns these features off by environment variables, for processors without that
 * trap.
 *
 * In a virtual machine, these traps make each switch between processes five times as slow. So they
 * end when the program opens its first socket, by which time libraries have chosen their code. The
 * counter stays trapped unless the program's only reader of it, that of Go, was replaced.
 *
 * In the files of an application, the instructions that read random numbers or the number of the
 * core are also patched to fault. A patched `cpuid` shows what an unpatched one did at the start,
 * but never the real core. Code that a program generates is not patched. */
#include <asm/prctl.h>
#include <cpuid.h>
#include <sys/prctl.h>

#include "impl.h"

#define FEATURES_ECX                                                                             \
    (bit_SSE3 | bit_PCLMUL | bit_SSSE3 | bit_CMPXCHG16B | bit_SSE4_1 | bit_SSE4_2 | bit_POPCNT | \
     bit_AES)
#define FEATURES_EDX 0x078bfbff /* those of every x86-64 processor */

#define HAS_FSGSBASE 2  /* in AT_HWCAP2 */
#define TICKS_SEARCH 48 /* bytes of runtime.cputicks that contain its `rdtsc` */

/* After 0x0f, the first byte of each pair is patched into the second, which is invalid. */
#define RANDOM_OPCODE    0xc7 /* rdrand, rdseed and rdpid */
#define RANDOM_TRAP      0xb9
#define LSL_OPCODE       0x03
#define LSL_TRAP         0x0a
#define CPUID_OPCODE     0xa2
#define CPUID_TRAP       0x04

#define CORE_SELECTOR    0x7b /* Linux keeps the number of the core in the limit of this segment */
#define ARITHMETIC_FLAGS 0x8d5
#define CARRY_FLAG       1
#define ZERO_FLAG        0x40

static bool can_trap_cpuid;
static uint32_t real_features;

void processor_require(long features, long more_features)
{
    uint32_t unused[3];
    (void)features;
    __cpuid(1, unused[0], unused[1], real_features, unused[2]);
    if ((real_features & bit_OSXSAVE) == 0) {
        stub_fail("this CPU lacks XSAVE; in a VM, choose the CPU model of its host", 0);
    }
    context_start((more_features & HAS_FSGSBASE) != 0);
}

void processor_hide(void)
{
    long result = REAL(prctl, PR_SET_TSC, PR_TSC_SIGSEGV);
    if (result != 0) {
        stub_fail("the kernel cannot trap the time stamp counter", result);
    }
    if (!SHARED->start.real_cpuid) {
        can_trap_cpuid = REAL(arch_prctl, ARCH_SET_CPUID, 0) == 0;
    }
}

void processor_replace_ticks(const uint8_t *function)
{
    for (size_t i = 0; i < TICKS_SEARCH && !space->program.has_replaced_ticks; i++) {
        if (function[i] == 0x0f && function[i + 1] == 0x31) {
            code_write(function, ticks_code, (size_t)(ticks_code_end - ticks_code));
            space->program.has_replaced_ticks = true;
        }
    }
}

void processor_end_traps(void)
{
    if (!space->program.have_traps_ended) {
        space->program.have_traps_ended = true;
        REAL(arch_prctl, ARCH_SET_CPUID, 1);
        REAL(prctl, PR_SET_TSC, space->program.has_replaced_ticks ? PR_TSC_ENABLE : PR_TSC_SIGSEGV);
    }
}

void processor_trap_cpu_read(const uint8_t *code)
{
    switch (*code) {
    case RANDOM_OPCODE: code_write(code, &(uint8_t){RANDOM_TRAP}, 1); break;
    case LSL_OPCODE: code_write(code, &(uint8_t){LSL_TRAP}, 1); break;
    case CPUID_OPCODE: code_write(code, &(uint8_t){CPUID_TRAP}, 1); break;
    default: break;
    }
}

void processor_flush_code(const void *code, size_t len)
{
    /* The CPU keeps its caches of instructions and data coherent by itself. */
    (void)code;
    (void)len;
}

static void answer_cpuid(greg_t *registers)
{
    static const struct {
        uint32_t leaf, eax, ebx, ecx, edx;
    } leaves[] = {
        {0, 1, signature_AMD_ebx, signature_AMD_ecx, signature_AMD_edx},
        {1, 0x00100f00, 0x00000800, FEATURES_ECX, FEATURES_EDX},
        {0x80000000, 0x80000008, 0, 0, 0},
        {0x80000001, 0, 0, bit_LAHF_LM, bit_LM | 0x00100800}, /* and NX and `syscall` */
        {0x80000005, 0, 0, 0x20080140, 0x20080140},           /* first caches of 32 KiB */
        {0x80000006, 0, 0, 0x02006140, 0x00808140},           /* 512 KiB, then 16 MiB */
        {0x80000008, 0x3030, 0, 0, 0},                        /* addresses of 48 bits */
    };
    uint32_t leaf = (uint32_t)registers[REG_RAX];
    registers[REG_RAX] = registers[REG_RBX] = registers[REG_RCX] = registers[REG_RDX] = 0;
    for (size_t i = 0; i < sizeof(leaves) / sizeof(leaves[0]); i++) {
        if (leaves[i].leaf == leaf) {
            registers[REG_RAX] = leaves[i].eax;
            registers[REG_RBX] = leaves[i].ebx;
            registers[REG_RCX] = leaf == 1 ? leaves[i].ecx & real_features : leaves[i].ecx;
            registers[REG_RDX] = leaves[i].edx;
        }
    }
}

/* Answers with the real features, and with the simulated core in place of the real one's IDs. */
static void answer_real_cpuid(greg_t *registers)
{
    uint32_t leaf = (uint32_t)registers[REG_RAX];
    uint32_t a, b, c, d;
    __cpuid_count(leaf, (uint32_t)registers[REG_RCX], a, b, c, d);
    if (leaf == 1) {
        b = (b & 0xffffff) | thread_core() << 24;
    } else if (leaf == 0xb || leaf == 0x1f || leaf == 0x80000026) { /* levels of the topology */
        d = thread_core();
    } else if (leaf == 0x8000001e) {
        a = thread_core();
        b = (b & ~0xffU) | thread_core();
        c &= ~0xffU;
    }
    registers[REG_RAX] = a;
    registers[REG_RBX] = b;
    registers[REG_RCX] = c;
    registers[REG_RDX] = d;
}

/* `number` is that of a ModRM byte, and `is_high` its bit in the prefix REX. */
static greg_t *register_at(int number, bool is_high)
{
    static const uint8_t by_number[] = {REG_RAX, REG_RCX, REG_RDX, REG_RBX, REG_RSP, REG_RBP,
                                        REG_RSI, REG_RDI, REG_R8,  REG_R9,  REG_R10, REG_R11,
                                        REG_R12, REG_R13, REG_R14, REG_R15};
    return &current->registers[by_number[(number & 7) + (is_high ? 8 : 0)]];
}

static void load_segment_limit(greg_t *target, uint32_t selector, bool is_short)
{
    uint32_t limit = thread_core();
    bool is_valid = true;
    if (((uint16_t)selector | 3) != CORE_SELECTOR) {
        __asm__("lsl %2, %0" : "+r"(limit), "=@ccz"(is_valid) : "r"(selector));
    }
    current->registers[REG_EFL] &= ~ZERO_FLAG;
    if (is_valid) {
        current->registers[REG_EFL] |= ZERO_FLAG;
        *target = is_short ? (*target & ~0xffff) | (uint16_t)limit : limit;
    }
}

bool processor_emulate_patched(void)
{
    greg_t *registers = current->registers;
    const uint8_t *code = (const uint8_t *)registers[REG_RIP];
    uint8_t prefix = *code == 0x66 || *code == 0xf3 ? *code++ : 0;
    uint8_t rex = (*code & 0xf0) == 0x40 ? *code++ : 0;
    if (code[0] != 0x0f) {
        return false;
    }
    if (code[1] == CPUID_TRAP) {
        (can_trap_cpuid ? answer_cpuid : answer_real_cpuid)(registers);
        registers[REG_RIP] = (greg_t)(code + 2);
        context_resume(current); /* like the unpatched one, it takes no time and ends no slice */
    }
    if (!(code[1] == LSL_TRAP && code[2] >= 0xc0) && !(code[1] == RANDOM_TRAP && code[2] >= 0xf0)) {
        return false;
    }
    greg_t *operand = register_at(code[2], (rex & 1) != 0);
    if (code[1] == LSL_TRAP) {
        load_segment_limit(register_at(code[2] >> 3, (rex & 4) != 0), (uint32_t)*operand,
                           prefix == 0x66);
    } else if (prefix == 0xf3) { /* rdpid */
        *operand = thread_core();
    } else {
        *operand = prefix == 0x66 ? *operand : 0;
        random_fill(operand, (rex & 8) != 0 ? 8 : prefix == 0x66 ? 2 : 4);
        registers[REG_EFL] = (registers[REG_EFL] & ~ARITHMETIC_FLAGS) | CARRY_FLAG;
    }
    registers[REG_RIP] = (greg_t)(code + 3);
    SHARED->clock_ns += CALL_NS;
    return true;
}

bool processor_emulate(void)
{
    greg_t *registers = current->registers;
    const uint8_t *code = (const uint8_t *)registers[REG_RIP];
    if (code[0] != 0x0f) {
        return false;
    }
    if (code[1] == CPUID_OPCODE) {
        /* It takes no time and ends no slice, as on a processor that cannot trap it. */
        answer_cpuid(registers);
        registers[REG_RIP] += 2;
        return true;
    }
    bool with_core = code[1] == 0x01 && code[2] == 0xf9; /* rdtscp */
    if (code[1] != 0x31 && !with_core) {
        return false;
    }
    SHARED->clock_ns += CLOCK_READ_NS;
    uint64_t ticks = (uint64_t)SHARED->clock_ns * TICKS_PER_NS;
    registers[REG_RAX] = (uint32_t)ticks;
    registers[REG_RDX] = (uint32_t)(ticks >> 32);
    registers[REG_RCX] = with_core ? thread_core() : registers[REG_RCX];
    registers[REG_RIP] += with_core ? 3 : 2;
    if (SHARED->clock_ns >= SHARED->slice_end_ns) {
        schedule(true);
    }
    return true;
}
