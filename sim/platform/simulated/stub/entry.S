/* The instructions of the stub that C cannot express. */
    .text

    .globl _start
_start:
    hlt

/* long gate(number, a, b, c, d, e, f). The filter lets only this `syscall` reach the kernel. */
    .globl gate
gate:
    mov %rdi, %rax
    mov %rsi, %rdi
    mov %rdx, %rsi
    mov %rcx, %rdx
    mov %r8, %r10
    mov %r9, %r8
    mov 8(%rsp), %r9
    syscall
    ret

    .section .note.GNU-stack, "", @progbits
