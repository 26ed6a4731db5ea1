/* Instructions that run as part of the program, on its stacks. They are written in assembly so that
 * no compiler decides what they leave in registers and below the stack pointer. */
#include "layout.h"

#define SLICE_END  (SLICE_END_AT - SHARED_AT)
#define WALL       (WALL_OFFSET_AT - SHARED_AT)
#define ENTRY      (ENTRY_AT - SHARED_AT)

/* Lets a read of the clock take its time, and enters the scheduler at the end of the time slice. It
 * changes only x16, x17, `scratch` and the flags. */
.macro read_clock scratch
    mov x16, SHARED_AT
    ldr \scratch, [x16]
    add \scratch, \scratch, CLOCK_READ_NS
    str \scratch, [x16]
    ldr x17, [x16, SLICE_END]
    cmp \scratch, x17
    b.lt 9f
    mov \scratch, x8
    mov x8, SYS_SLICE
    adr x17, 8f
    ldr x16, [x16, ENTRY]
    br x16
8:  mov x8, \scratch
9:
.endm

/* Divides x3 by the constant, into x4 and the remainder x3. */
.macro divide by
    movz x5, (\by) & 0xffff
    movk x5, (\by) >> 16, lsl 16
    udiv x4, x3, x5
    msub x3, x4, x5, x3
.endm

    .section .rodata
    .balign 4
    .globl vdso_code, vdso_gettimeofday, vdso_sigreturn, vdso_code_end
    .globl point_code, point_code_end, shortcut_code, shortcut_code_end

/* int clock_gettime(clock, time). Other clocks than those of layout.h are left to the system call. */
vdso_code:
    cmp w0, 31
    b.hi 2f
    mov w2, WALL_CLOCKS | MONOTONIC_CLOCKS
    lsr w2, w2, w0
    tbz w2, 0, 2f
    read_clock x3
    mov x16, SHARED_AT
    ldr x3, [x16]
    mov w2, WALL_CLOCKS
    lsr w2, w2, w0
    tbz w2, 0, 1f
    ldr x4, [x16, WALL]
    add x3, x3, x4
1:  divide 1000000000
    stp x4, x3, [x1]
    mov x0, 0
    ret
2:  mov x8, 113 /* clock_gettime */
    svc 0
    ret

/* int gettimeofday(time, zone) */
vdso_gettimeofday:
    read_clock x3
    cbz x0, 1f
    mov x16, SHARED_AT
    ldr x3, [x16]
    ldr x4, [x16, WALL]
    add x3, x3, x4
    divide 1000
    mov x3, x4
    divide 1000000
    stp x4, x3, [x0]
1:  mov x0, 0
    ret

/* Where a handler without SA_RESTORER returns to. Unwinders recognise a signal frame by these two
 * instructions. */
vdso_sigreturn:
    mov x8, 139 /* rt_sigreturn */
    svc 0
vdso_code_end:

/* A preemption point. At the entry of a Go function, x16, x17, x27 and the flags are free. */
point_code:
    read_clock x27
point_code_end:

/* The address at which the thread goes on follows this, in eight bytes. */
shortcut_code:
    mov x16, SHARED_AT
    ldr x16, [x16, ENTRY]
    ldr x17, 1f
    br x16
1:
shortcut_code_end:

    .section .note.GNU-stack, "", %progbits
