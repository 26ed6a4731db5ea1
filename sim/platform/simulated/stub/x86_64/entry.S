/* The instructions of the stub that C cannot express. */
    .text

    .globl _start
_start:
    mov %rsp, %rdi
    call boot

/* long gate(number, a, b, c, d, e, f). The filter lets only this `syscall` reach the kernel. */
    .globl gate, gate_return
gate:
    mov %rdi, %rax
    mov %rsi, %rdi
    mov %rdx, %rsi
    mov %rcx, %rdx
    mov %r8, %r10
    mov %r9, %r8
    mov 8(%rsp), %r9
1:  syscall
gate_return:
    ret

/* Where real signal handlers return to. */
    .globl handler_return
handler_return:
    mov $15, %eax /* rt_sigreturn */
    jmp 1b

/* enter_thread(registers, vectors, components). The registers are in the order of gregset_t. This
 * leaves a signal handler at half the cost of rt_sigreturn, which is not needed because the handler
 * blocks no signal. */
    .globl enter_thread
enter_thread:
    mov %edx, %eax
    xor %edx, %edx
    xrstor64 (%rsi)
    mov 128(%rdi), %rax
    mov %rax, next_instruction(%rip)
    pushq 136(%rdi)
    popfq
    mov 0(%rdi), %r8
    mov 8(%rdi), %r9
    mov 16(%rdi), %r10
    mov 24(%rdi), %r11
    mov 32(%rdi), %r12
    mov 40(%rdi), %r13
    mov 48(%rdi), %r14
    mov 56(%rdi), %r15
    mov 72(%rdi), %rsi
    mov 80(%rdi), %rbp
    mov 88(%rdi), %rbx
    mov 96(%rdi), %rdx
    mov 104(%rdi), %rax
    mov 112(%rdi), %rcx
    mov 120(%rdi), %rsp
    mov 64(%rdi), %rdi
    jmp *next_instruction(%rip)

/* The registers are pushed in the reverse order of gregset_t. */
    .globl enter_stub
enter_stub:
    mov %rsp, %r11
    mov trap_stack_end(%rip), %rsp
    pushfq
    push %rcx
    push %r11
    push %rcx
    push %rax
    push %rdx
    push %rbx
    push %rbp
    push %rsi
    push %rdi
    push %r15
    push %r14
    push %r13
    push %r12
    push %r11
    push %r10
    push %r9
    push %r8
    mov %rsp, %rdi
    call context_entered

    .lcomm next_instruction, 8

    .section .note.GNU-stack, "", @progbits
