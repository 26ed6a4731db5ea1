/* A program that looks like one of Go to the stub, so that the tests need no Go compiler: it has a
 * function table, and functions with the names and first instructions of those in Go's runtime. */
#include "guest.h"

__asm__(".section .gopclntab, \"a\"\n"
        ".balign 8\n"
        "1: .long 0xfffffffb, 0x08010000\n"
        ".quad 1, 0x10, 2f - 1b, 0x20\n"
        "2: .quad 0x10\n"
        ".long 3f - 1b\n"
        "3: .asciz \"runtime.nothing\"\n"
        ".zero 64\n"
        ".text\n"
        ".macro go_function name\n"
        ".type \\name, @function\n"
        ".size \\name, 64\n"
        ".balign 64\n"
        "\\name:\n"
        ".endm\n"
        /* Both return 1 if the stack is above the limit at 16(%r14); otherwise 0. */
        "go_function runtime.chansend\n"
        "cmp 16(%r14), %rsp; jbe 1f; mov $1, %eax; ret; 1: xor %eax, %eax; ret\n"
        "go_function runtime.selectgo\n"
        "lea -200(%rsp), %r12; cmp 16(%r14), %r12; seta %al; movzbl %al, %eax; ret\n"
        "go_function runtime.cputicks\n"
        "rdtsc; shl $32, %rdx; add %rdx, %rax; mov %rax, 8(%rsp); ret\n"
        ".balign 64\n"
        /* long call_go(function, limit) */
        "call_go: push %r12; push %r14; push %rsi; lea -16(%rsp), %r14; call *%rdi\n"
        "pop %rsi; pop %r14; pop %r12; ret\n"
        "read_ticks: push %rax; call runtime.cputicks; pop %rax; ret\n"
        /* long yield_with(value): keeps it in two registers during sched_yield, and adds them. */
        "yield_with: movq %rdi, %xmm15; mov %rdi, %r9; mov $24, %eax; syscall\n"
        "movq %xmm15, %rdx; add %rdx, %rax; add %r9, %rax; ret\n");

void go_send(void) __asm__("runtime.chansend");
void go_select(void) __asm__("runtime.selectgo");
long call_go(void (*function)(void), uint64_t limit);
long read_ticks(void);
long yield_with(long value);

static volatile int flag;
static char order[64];
static int taken;

static void *set_flag_later(void *data)
{
    usleep(5000);
    flag = 1;
    return data;
}

/* Passes points and makes no call. */
static void *take_turns(void *letter)
{
    while (flag == 0) {
        call_go(go_select, 0);
    }
    for (int i = 0; i < 5; i++) {
        for (int k = 0; k < 10; k++) {
            CHECK(call_go(go_send, 0) == 1 && call_go(go_send, UINT64_MAX) == 0);
        }
        order[__atomic_fetch_add(&taken, 1, __ATOMIC_SEQ_CST)] = *(char *)letter;
    }
    for (long i = 0; i < 20; i++) {
        CHECK(yield_with(*(char *)letter + i) == 2 * (*(char *)letter + i));
    }
    return NULL;
}

int main(void)
{
    static char letters[] = "abc";
    pthread_t threads[3];
    long ticks = read_ticks();
    start_thread(set_flag_later, NULL);
    for (int i = 0; i < 3; i++) {
        threads[i] = start_thread(take_turns, &letters[i]);
    }
    for (int i = 0; i < 3; i++) {
        pthread_join(threads[i], NULL);
    }
    CHECK(call_go(go_select, 0) == 1 && call_go(go_select, UINT64_MAX) == 0);
    CHECK(read_ticks() - ticks > 10 * MS && read_ticks() - ticks < 40 * MS);
    printf("%s\n", order);
    return 0;
}
