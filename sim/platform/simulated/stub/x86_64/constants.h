/* The numbers and names of x86-64; see arch.h. */
#ifndef STUB_CONSTANTS_H
#define STUB_CONSTANTS_H

#include <ucontext.h>

typedef greg_t register_word;

#define REGISTERS         (REG_EFL + 1)
#define REG_PC            REG_RIP
#define REG_SP            REG_RSP
#define REG_FLAGS         REG_EFL
#define REG_GOROUTINE     REG_R14
#define REG_NUMBER        REG_RAX
#define REG_ARGUMENTS     REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9
#define REG_RESULT        REG_RAX

#define STATUS_FLAGS      0xcd5 /* the flags that instructions of a program change */
#define VECTOR_BYTES      2688  /* the area of `xsave` for x87, SSE, AVX and AVX-512 */
#define VECTOR_WORDS      32

#define SYSCALL_BYTES     2
#define HOLD_DETOUR_BYTES 32
#define LAP_STEPS_MAX     600 /* of a cycle; each is one instruction */

#define RED_ZONE          128 /* bytes below the stack pointer that a signal leaves alone */
#define SIGNAL_STACK_MIN  2048

#define ARCHITECTURE      "x86-64"
#define UNAME_MACHINE     "x86_64"
#define ELF_MACHINE       EM_X86_64
#define AUDIT_MACHINE     AUDIT_ARCH_X86_64
#define LINUX_END         (UINT64_C(1) << 47) /* of the addresses that a program has on Linux */
#define LARGE_FILE        0100000             /* O_LARGEFILE, which the C library defines as 0 */
#define MAP_LOW           MAP_32BIT
#define CLONE_CHILD_ID_AT 3 /* among the arguments of clone */
#define CLONE_TLS_AT      4
/* The calls on an open socket have consecutive numbers, except the recent ones. */
#define FIRST_SOCKET_CALL SYS_connect
#define LAST_SOCKET_CALL  SYS_getsockopt

/* The real calls that only this architecture needs. */
#define OWN_REAL_CALLS(each) each(arch_prctl),
/* The least number of bytes between the strings on the stack and its end. */
#define STACK_END_ZEROS 1
/* The rows of the auxiliary vector that describe the CPU. */
#define CPU_AUXILIARY        \
    {                        \
        AT_MINSIGSTKSZ, PAGE \
    }

#define VDSO_PREFIX       "__vdso_"
#define VDSO_VERSION      "LINUX_2.6"
#define VDSO_VERSION_HASH 0x3ae75f6

/* The entry of a core in /proc/cpuinfo. */
#define CPUINFO(n)                                                                             \
    "processor\t: " #n                                                                         \
    "\nvendor_id\t: AuthenticAMD\nmodel name\t: simulated\ncpu MHz\t\t: 2000.000\n"            \
    "physical id\t: 0\ncore id\t\t: " #n "\ncpu cores\t: 2\n"                                  \
    "flags\t\t: fpu tsc cx8 cmov mmx fxsr sse sse2 lm pni pclmulqdq ssse3 cx16 sse4_1 sse4_2 " \
    "popcnt aes\n\n"

#endif
