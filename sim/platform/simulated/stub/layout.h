/* Addresses and numbers that C and assembly share. The stub chooses every address that the program
 * sees, away from all places where the kernel puts something at random. */
#ifndef STUB_LAYOUT_H
#define STUB_LAYOUT_H

/* From SHARED_AT to STUB_END the memory is the stub's. CMakeLists.txt links it to STUB_AT, and its
 * variables to VARIABLES_AT. */
#define SHARED_AT        0x60000000
#define STUB_AT          0x70000000
#define VARIABLES_AT     0x71000000
#define STUB_END         0x80000000

#define LOWEST           0x10000        /* many kernels refuse lower addresses */
#define HINTS_END        0x100000000000 /* below this, the program gets the addresses that it suggests */
#define LARGE_AT         HINTS_END      /* for mappings of more than 1 TiB */
#define PROGRAM_AT       0x300000000000 /* for a position-independent program */
#define LINKER_AT        0x304000000000
#define VDSO_AT          0x308000000000
#define STACK_END        0x30c000000000
#define HEAP_AT          0x310000000000 /* for brk */
#define MAPS_AT          0x320000000000
#define OWN_AT           0x400000000000 /* from here on the memory is the stub's again */

#define STACK_BYTES      (8 << 20)
#define STUB_STACK_BYTES (256 << 10) /* below STUB_END */

/* Fields of struct stub_shared. */
#define CLOCK_AT       SHARED_AT
#define SLICE_END_AT   (SHARED_AT + 8)
#define WALL_OFFSET_AT (SHARED_AT + 16)
#define ENTRY_AT       (SHARED_AT + 24)

/* The clocks that the vDSO reads, as sets of their IDs. */
#define WALL_CLOCKS      0x821 /* REALTIME, REALTIME_COARSE, TAI */
#define MONOTONIC_CLOCKS 0x0d2 /* MONOTONIC, MONOTONIC_RAW, MONOTONIC_COARSE, BOOTTIME */

/* Computing takes no time. Calls and reads of the clock do, so that loops around them end. */
#define CALL_NS       2000
#define CLOCK_READ_NS 200

#define TICKS_PER_NS  2 /* of the time stamp counter */

/* Calls that Linux does not have. */
#define SYS_SLICE  1023 /* the thread's time slice is over */
#define SYS_SECRET 1022 /* the thread is about to log a secret of TLS */

#endif
