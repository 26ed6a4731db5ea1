/* A program that looks like one of Go to the stub, so that the tests need no Go compiler: it has a
 * function table, and functions with the names and first instructions of those in Go's runtime. */
#include "guest.h"
#include "instructions.h"

/* GO_FUNCTIONS defines runtime.chansend, runtime.chanrecv, runtime.selectgo and runtime.cputicks,
 * and the three functions of C below. The table has one function that covers them all. */
__asm__(".section .gopclntab, \"a\"\n"
        ".balign 8\n"
        "1: .long 0xfffffffb, " GO_TABLE_SIZES "\n"
        ".quad 1, go_start, 2f - 1b, go_end\n"
        "2: .quad go_start\n"
        ".long 3f - 1b\n"
        "3: .asciz \"runtime.nothing\"\n"
        ".zero 64\n"
        ".section .go.buildinfo, \"aw\"\n"
        ".ascii \"\\377 Go buildinf:\\10\\2\"\n"
        ".zero 16\n"
        ".ascii \"\\10go1.15.1\"\n"
        ".text\n"
        ".macro go_function name\n"
        ".globl \\name\n"
        ".type \\name, @function\n"
        ".size \\name, 64\n"
        ".balign 64\n"
        "\\name:\n"
        ".endm\n"
        "go_start: nop\n"
        "go_function runtime.nothing_\n"
        "ret\n" GO_FUNCTIONS "go_end:\n");

void go_send(void) __asm__("runtime.chansend");
void go_select(void) __asm__("runtime.selectgo");
/* Returns 1 if the stack is above the limit of the goroutine; otherwise 0. */
long call_go(void (*function)(void), uint64_t limit);
long read_ticks(void);
/* Keeps the value in two registers during sched_yield, and adds them. */
long yield_with(long value);

#ifdef UNUSED_BYTES
char unused_memory[UNUSED_BYTES];
#endif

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
