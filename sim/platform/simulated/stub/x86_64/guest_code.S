/* Instructions that run as part of the program, on its stacks. They are written in assembly so that
 * no compiler decides what they leave in registers and below the stack pointer. */
#include "layout.h"

/* Makes a call that only the stub has, and keeps all registers except the flags. */
.macro call_stub number
    push %rax
    push %rcx
    push %r11
    mov $\number, %eax
    lea 8f(%rip), %rcx
    jmp *ENTRY_AT
8:  pop %r11
    pop %rcx
    pop %rax
.endm

/* Lets a read of the clock take its time, and enters the scheduler at the end of the time slice. It
 * changes only `scratch` and the flags. */
.macro read_clock scratch
    addq $CLOCK_READ_NS, CLOCK_AT
    mov CLOCK_AT, \scratch
    cmp SLICE_END_AT, \scratch
    jl 9f
    call_stub SYS_SLICE
9:
.endm

    .section .rodata
    .globl vdso_code, vdso_gettimeofday, vdso_code_end, point_code, point_code_end
    .globl ticks_code, ticks_code_end, shortcut_code, shortcut_code_end, secret_code, secret_code_end

/* int clock_gettime(clock, time). Other clocks than those of layout.h are left to the system call. */
vdso_code:
    cmp $31, %edi
    ja 2f
    mov $(WALL_CLOCKS | MONOTONIC_CLOCKS), %eax
    bt %edi, %eax
    jnc 2f
    read_clock %rax
    mov CLOCK_AT, %rax
    mov $WALL_CLOCKS, %ecx
    bt %edi, %ecx
    jnc 1f
    add WALL_OFFSET_AT, %rax
1:  xor %edx, %edx
    mov $1000000000, %ecx
    div %rcx
    mov %rax, (%rsi)
    mov %rdx, 8(%rsi)
    xor %eax, %eax
    ret
2:  mov $228, %eax /* clock_gettime */
    syscall
    ret

/* int gettimeofday(time, zone) */
vdso_gettimeofday:
    read_clock %rax
    test %rdi, %rdi
    jz 1f
    mov CLOCK_AT, %rax
    add WALL_OFFSET_AT, %rax
    xor %edx, %edx
    mov $1000, %ecx
    div %rcx
    xor %edx, %edx
    mov $1000000, %ecx
    div %rcx
    mov %rax, (%rdi)
    mov %rdx, 8(%rdi)
1:  xor %eax, %eax
    ret
vdso_code_end:

/* A preemption point. At the entry of a Go function, r12 and the flags are free. */
point_code:
    read_clock %r12
point_code_end:

/* See tls_secrets.c. */
secret_code:
    call_stub SYS_SECRET
secret_code_end:

/* Replaces runtime.cputicks of Go, which returns the time stamp counter on the stack. */
ticks_code:
    addq $CLOCK_READ_NS, CLOCK_AT
    imul $TICKS_PER_NS, CLOCK_AT, %rax
    mov %rax, 8(%rsp)
    ret
ticks_code_end:

shortcut_code:
    jmp *ENTRY_AT
shortcut_code_end:

    .section .note.GNU-stack, "", @progbits
