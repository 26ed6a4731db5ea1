/* The instructions of the stub that C cannot express. */

/* Places in a thread's registers and in its struct fpsimd_context. */
#define LINK_AT    240
#define PC_AT      256
#define FLAGS_AT   264
#define STATUS_AT  8
#define VECTORS_AT 16

/* Loads or stores all general registers except x16, x17 and x30. */
.macro general op, base
    \op x0, x1, [\base]
    \op x2, x3, [\base, 16]
    \op x4, x5, [\base, 32]
    \op x6, x7, [\base, 48]
    \op x8, x9, [\base, 64]
    \op x10, x11, [\base, 80]
    \op x12, x13, [\base, 96]
    \op x14, x15, [\base, 112]
    \op x18, x19, [\base, 144]
    \op x20, x21, [\base, 160]
    \op x22, x23, [\base, 176]
    \op x24, x25, [\base, 192]
    \op x26, x27, [\base, 208]
    \op x28, x29, [\base, 224]
.endm

/* Likewise all vector registers. It advances `base`. */
.macro vectors op, base
    add \base, \base, VECTORS_AT
    .irp list, v0.16b-v3.16b, v4.16b-v7.16b, v8.16b-v11.16b, v12.16b-v15.16b, \
               v16.16b-v19.16b, v20.16b-v23.16b, v24.16b-v27.16b, v28.16b-v31.16b
    \op {\list}, [\base], 64
    .endr
.endm

.macro variable register, name
    adrp \register, \name
    ldr \register, [\register, :lo12:\name]
.endm

    .text

    .globl _start
_start:
    mov x0, sp
    bl boot

/* long gate(number, a, b, c, d, e, f). The filter lets only this `svc` reach the kernel. */
    .globl gate, gate_return
gate:
    mov x8, x0
    mov x0, x1
    mov x1, x2
    mov x2, x3
    mov x3, x4
    mov x4, x5
    mov x5, x6
1:  svc 0
gate_return:
    ret

    .globl enter_by_kernel, handler_return
enter_by_kernel:
    mov sp, x0
handler_return:
    mov x8, 139 /* rt_sigreturn */
    b 1b

    .globl enter_by_jump
enter_by_jump:
    ldp w2, w3, [x1, STATUS_AT]
    msr fpsr, x2
    msr fpcr, x3
    vectors ld1, x1
    ldr x1, [x0, FLAGS_AT]
    msr nzcv, x1
    ldp x30, x1, [x0, LINK_AT]
    mov sp, x1
    mov x16, x0
    general ldp, x16
    ldp x16, x17, [x16, 128]
    br x17

    .globl enter_stub
enter_stub:
    variable x16, running_registers
    general stp, x16
    stp xzr, x17, [x16, 128]
    mov x0, sp
    stp x30, x0, [x16, LINK_AT]
    mrs x0, nzcv
    stp x17, x0, [x16, PC_AT]
    variable x0, trap_stack_end
    mov sp, x0
    variable x1, running_vectors
    mrs x2, fpsr
    mrs x3, fpcr
    stp w2, w3, [x1, STATUS_AT]
    vectors st1, x1
    bl context_entered

    .section .note.GNU-stack, "", %progbits
