/* The instructions of x86-64 that the guests need. */
#ifndef GUEST_INSTRUCTIONS_H
#define GUEST_INSTRUCTIONS_H

#include <cpuid.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/rseq.h>

#define INLINE  __attribute__((always_inline)) static inline
#define MAP_LOW MAP_32BIT

/* See go_guest.c. */
#define GO_TABLE_SIZES "0x08010000"
#define GO_FUNCTIONS                                                              \
    "go_function runtime.chansend\n"                                              \
    "cmp 16(%r14), %rsp; jbe 1f; mov $1, %eax; ret; 1: xor %eax, %eax; ret\n"     \
    "go_function runtime.chanrecv\n"                                              \
    "mov $-8, %rcx; ret\n"                                                        \
    "go_function runtime.selectgo\n"                                              \
    "lea -200(%rsp), %r12; cmp 16(%r14), %r12; seta %al; movzbl %al, %eax; ret\n" \
    "go_function runtime.cputicks\n"                                              \
    "rdtsc; shl $32, %rdx; add %rdx, %rax; mov %rax, 8(%rsp); ret\n"              \
    ".balign 64\n"                                                                \
    "call_go: push %r12; push %r14; push %rsi; lea -16(%rsp), %r14; call *%rdi\n" \
    "pop %rsi; pop %r14; pop %r12; ret\n"                                         \
    "read_ticks: push %rax; call runtime.cputicks; pop %rax; ret\n"               \
    "yield_with: movq %rdi, %xmm15; mov %rdi, %r9; mov $24, %eax; syscall\n"      \
    "movq %xmm15, %rdx; add %rdx, %rax; add %r9, %rax; ret\n"

INLINE uint64_t read_counter(void)
{
    return __builtin_ia32_rdtsc();
}

INLINE uint64_t read_counter_and_core(unsigned *core)
{
    return __builtin_ia32_rdtscp(core);
}

/* Stores the registers that a read of the clock may change. */
#define read_scratch_registers(left)                                             \
    __asm__ volatile("mov %%rcx, %0; mov %%r8, %1; mov %%r10, %2; mov %%r11, %3" \
                     : "=m"((left)[0]), "=m"((left)[1]), "=m"((left)[2]), "=m"((left)[3]))

INLINE long raw_call(long number)
{
    __asm__ volatile("syscall" : "+a"(number) : : "rcx", "r11", "memory");
    return number;
}

/* Its registers repeat in each pass. */
#define count_down(left)                                               \
    __asm__ volatile("1: decq %0; jz 2f; xor %%eax, %%eax; jmp 1b; 2:" \
                     : "+m"(*(left))                                   \
                     :                                                 \
                     : "rax", "cc")

/* Keeps the value in a vector register during sched_yield, and returns it. */
INLINE intptr_t yield_keeping(intptr_t value)
{
    long call = 24;
    intptr_t kept;
    __asm__ volatile("movq %2, %%xmm7; syscall; movq %%xmm7, %1"
                     : "+a"(call), "=r"(kept)
                     : "r"(value)
                     : "rcx", "r11", "xmm7", "memory");
    return kept;
}

/* Reads *word in a critical section. Returns 1 if that is aborted. */
static inline int read_in_section(struct rseq *area, const int *word)
{
    int aborted = 0;
    __asm__ volatile(".pushsection .data\n.balign 32\n"
                     "3: .long 0, 0\n.quad 1f, 2f - 1f, 4f\n.popsection\n"
                     "lea 3b(%%rip), %%rax\nmov %%rax, %[section]\n"
                     "1: mov (%[word]), %%eax\n"
                     "2: jmp 5f\n.long %c[signature]\n"
                     "4: inc %[aborted]\n5:"
                     : [aborted] "+r"(aborted), [section] "=m"(area->rseq_cs)
                     : [word] "r"(word), [signature] "i"(RSEQ_SIG)
                     : "rax", "cc", "memory");
    return aborted;
}

/* Prints how many of two instructions have given a random number, and the numbers. */
static inline void print_random_instructions(void)
{
    uint64_t wide = 0;
    uint32_t narrow = 0;
    _Bool has_wide, has_narrow;
    __asm__ volatile("rdrand %0" : "=r"(wide), "=@ccc"(has_wide));
    __asm__ volatile("rdseed %0" : "=r"(narrow), "=@ccc"(has_narrow));
    printf("%d %lx %x\n", has_wide + has_narrow, wide, narrow);
}

/* Prints the number of the core as getcpu, cpuid, lsl and rdpid give it. */
static inline void print_core(void)
{
    unsigned id, unused[3];
    unsigned limit = 99;
    unsigned long pid = 99;
    __cpuid(1, unused[0], id, unused[1], unused[2]);
    __asm__ volatile("lsl %1, %0" : "+r"(limit) : "r"(0x7b) : "cc");
    __asm__ volatile("rdpid %0" : "=r"(pid));
    printf("%d %d %u %lu\n", sched_getcpu(), id >> 24 <= (unsigned)sched_getcpu(), limit, pid);
}

/* What print_core prints on the first core and on the second. */
#define CORES_SHOWN "0 1 0 0\n1 1 1 1\n"

#endif
