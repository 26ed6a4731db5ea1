/* The numbers and names of arm64; see arch.h. */
#ifndef STUB_CONSTANTS_H
#define STUB_CONSTANTS_H

typedef long long register_word;

/* As in mcontext_t: x0 to x30, sp, pc and pstate. */
#define REGISTERS         34
#define REG_GOROUTINE     28
#define REG_FRAME         29
#define REG_LINK          30
#define REG_SP            31
#define REG_PC            32
#define REG_FLAGS         33
#define REG_NUMBER        8
#define REG_ARGUMENTS     0, 1, 2, 3, 4, 5
#define REG_RESULT        0

#define STATUS_FLAGS      0xf0000000 /* N, Z, C and V */
#define VECTOR_BYTES      528        /* struct fpsimd_context */
#define VECTOR_WORDS      64

#define SYSCALL_BYTES     4
#define HOLD_DETOUR_BYTES 44
#define LAP_STEPS_MAX     200 /* of a cycle; each ends at a branch */

#define RED_ZONE          16 /* Go keeps its caller's frame pointer below the stack pointer */
#define SIGNAL_STACK_MIN  5120

#define ARCHITECTURE      "arm64"
#define UNAME_MACHINE     "aarch64"
#define ELF_MACHINE       EM_AARCH64
#define AUDIT_MACHINE     AUDIT_ARCH_AARCH64
#define LINUX_END         (UINT64_C(1) << 48) /* of the addresses that a program has on Linux */
#define LARGE_FILE        0400000             /* O_LARGEFILE, which the C library defines as 0 */
#define MAP_LOW           0                   /* there is no MAP_32BIT */
#define CLONE_CHILD_ID_AT 4                   /* among the arguments of clone */
#define CLONE_TLS_AT      3
/* The calls on an open socket have consecutive numbers, except the recent ones. */
#define FIRST_SOCKET_CALL SYS_bind
#define LAST_SOCKET_CALL  SYS_recvmsg

#define OWN_REAL_CALLS(each)
/* The least number of bytes between the strings on the stack and its end. As an int, an address
 * among the last 516 can be a code for a restart, and context_repair_call cannot restore it. */
#define STACK_END_ZEROS 516
/* AT_HWCAP has the features that CPUINFO lists. So libraries use no SVE, BTI, pointer
 * authentication, ID registers or hardware random numbers. */
#define CPU_FEATURES 0x1fb
#define CPU_AUXILIARY                   \
    {AT_MINSIGSTKSZ, SIGNAL_STACK_MIN}, \
    {                                   \
        AT_HWCAP, CPU_FEATURES          \
    }

#define VDSO_PREFIX       "__kernel_"
#define VDSO_VERSION      "LINUX_2.6.39"
#define VDSO_VERSION_HASH 0x75fcb89

/* The entry of a core in /proc/cpuinfo. */
#define CPUINFO(n)                                                                              \
    "processor\t: " #n                                                                          \
    "\nBogoMIPS\t: 4000.00\nFeatures\t: fp asimd aes pmull sha1 sha2 crc32 atomics\n"           \
    "CPU implementer\t: 0x00\nCPU architecture: 8\nCPU variant\t: 0x0\nCPU part\t: 0x000\nCPU " \
    "revision\t: 0\n\n"

/* arm64 has only the successors of these calls. Their numbers here are beyond those of Linux, and
 * let the stub's parts name them on every architecture. */
#define ABSENT_CALL(n)   ((1L << 32) + (n))
#define SYS_access       ABSENT_CALL(0)
#define SYS_alarm        ABSENT_CALL(1)
#define SYS_chmod        ABSENT_CALL(2)
#define SYS_chown        ABSENT_CALL(3)
#define SYS_creat        ABSENT_CALL(4)
#define SYS_dup2         ABSENT_CALL(5)
#define SYS_epoll_create ABSENT_CALL(6)
#define SYS_epoll_wait   ABSENT_CALL(7)
#define SYS_eventfd      ABSENT_CALL(8)
#define SYS_fork         ABSENT_CALL(9)
#define SYS_futimesat    ABSENT_CALL(10)
#define SYS_getpgrp      ABSENT_CALL(11)
#define SYS_inotify_init ABSENT_CALL(12)
#define SYS_lchown       ABSENT_CALL(13)
#define SYS_link         ABSENT_CALL(14)
#define SYS_lstat        ABSENT_CALL(15)
#define SYS_mkdir        ABSENT_CALL(16)
#define SYS_mknod        ABSENT_CALL(17)
#define SYS_modify_ldt   ABSENT_CALL(18)
#define SYS_open         ABSENT_CALL(19)
#define SYS_pause        ABSENT_CALL(20)
#define SYS_pipe         ABSENT_CALL(21)
#define SYS_poll         ABSENT_CALL(22)
#define SYS_readlink     ABSENT_CALL(23)
#define SYS_rename       ABSENT_CALL(24)
#define SYS_rmdir        ABSENT_CALL(25)
#define SYS_select       ABSENT_CALL(26)
#define SYS_signalfd     ABSENT_CALL(27)
#define SYS_stat         ABSENT_CALL(28)
#define SYS_symlink      ABSENT_CALL(29)
#define SYS_time         ABSENT_CALL(30)
#define SYS_unlink       ABSENT_CALL(31)
#define SYS_utime        ABSENT_CALL(32)
#define SYS_utimes       ABSENT_CALL(33)
#define SYS_vfork        ABSENT_CALL(34)

#endif
