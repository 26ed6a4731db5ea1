/* The instructions of arm64 that the guests need. */
#ifndef GUEST_INSTRUCTIONS_H
#define GUEST_INSTRUCTIONS_H

#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/rseq.h>

#define INLINE  __attribute__((always_inline)) static inline
#define MAP_LOW 0

/* See go_guest.c. */
#define GO_TABLE_SIZES "0x08040000"
#define GO_FUNCTIONS                                                                  \
    "go_function runtime.chansend\n"                                                  \
    "ldr x16, [x28, 16]; cmp sp, x16; cset x0, hi; ret\n"                             \
    "go_function runtime.chanrecv\n"                                                  \
    "ldr x1, [x28, 16]; ret\n"                                                        \
    "go_function runtime.selectgo\n"                                                  \
    "ldr x16, [x28, 16]; sub x17, sp, 200; cmp x17, x16; cset x0, hi; ret\n"          \
    "go_function runtime.cputicks\n"                                                  \
    "mrs x0, cntvct_el0; ret\n"                                                       \
    ".balign 64\n"                                                                    \
    "call_go: stp x27, x28, [sp, -32]!; stp x1, x30, [sp, 16]; mov x28, sp; blr x0\n" \
    "ldr x30, [sp, 24]; ldp x27, x28, [sp], 32; ret\n"                                \
    "read_ticks: b runtime.cputicks\n"                                                \
    "yield_with: fmov d31, x0; mov x9, x0; mov x8, 124; svc 0\n"                      \
    "fmov x1, d31; add x0, x0, x1; add x0, x0, x9; ret\n"

#define READ_SYSTEM_REGISTER(name)                                \
    __extension__({                                               \
        uint64_t value;                                           \
        __asm__ volatile("mrs %0, " name : "=r"(value) : : "cc"); \
        value;                                                    \
    })

INLINE uint64_t read_counter(void)
{
    return READ_SYSTEM_REGISTER("cntvct_el0");
}

INLINE uint64_t read_counter_and_core(unsigned *core)
{
    *core = 0; /* no register has it */
    return read_counter();
}

/* Stores the registers that a read of the clock may change. */
#define read_scratch_registers(left) \
    __asm__ volatile("stp x16, x17, [%0]; stp x3, x8, [%0, 16]" : : "r"(left) : "memory")

INLINE long raw_call(long number)
{
    __asm__ volatile("mov x8, %0; svc 0; mov %0, x0" : "+r"(number) : : "x0", "x8", "memory");
    return number;
}

/* Its registers repeat at its last branch. */
#define count_down(left)                                                                       \
    __asm__ volatile("1: ldr x0, %0; sub x0, x0, 1; str x0, %0; cmp x0, 0; mov x0, 0; b.ne 1b" \
                     : "+Q"(*(left))                                                           \
                     :                                                                         \
                     : "x0", "cc")

/* Keeps the value in a vector register during sched_yield, and returns it. */
INLINE intptr_t yield_keeping(intptr_t value)
{
    __asm__ volatile("fmov d7, %0; mov %0, 0; mov x8, 124; svc 0; fmov %0, d7"
                     : "+r"(value)
                     :
                     : "x0", "x8", "v7", "memory");
    return value;
}

/* Reads *word in a critical section. Returns 1 if that is aborted. */
static inline int read_in_section(struct rseq *area, const int *word)
{
    int aborted = 0;
    __asm__ volatile(".pushsection .data\n.balign 32\n"
                     "3: .long 0, 0\n.quad 1f, 2f - 1f, 4f\n.popsection\n"
                     "adrp x9, 3b; add x9, x9, :lo12:3b; str x9, %[section]\n"
                     "1: ldr w9, [%[word]]\n"
                     "2: b 5f\n.inst %c[signature]\n"
                     "4: mov %w[aborted], 1\n5:"
                     : [aborted] "+r"(aborted), [section] "=m"(area->rseq_cs)
                     : [word] "r"(word), [signature] "i"(RSEQ_SIG)
                     : "x9", "memory");
    return aborted;
}

/* Prints how many of two instructions have given a random number, and the numbers. */
static inline void print_random_instructions(void)
{
    uint64_t first, second;
    int has_first, has_second;
    __asm__ volatile("mrs %0, s3_3_c2_c4_0; cset %w1, ne" : "=r"(first), "=r"(has_first) : : "cc");
    __asm__ volatile("mrs %0, s3_3_c2_c4_1; cset %w1, ne"
                     : "=r"(second), "=r"(has_second)
                     :
                     : "cc");
    printf("%d %lx %lx\n", has_first + has_second, first, second);
}

/* Prints the number of the core as getcpu and MPIDR give it. Linux shows one MPIDR on all cores. */
static inline void print_core(void)
{
    printf("%d %lx\n", sched_getcpu(), READ_SYSTEM_REGISTER("mpidr_el1"));
}

/* What print_core prints on the first core and on the second. */
#define CORES_SHOWN "0 80000000\n1 80000000\n"

#endif
