/* Cases with a thread that makes no system call for a long time. */
#include <sched.h>

#include "guest.h"
#include "instructions.h"

static volatile int flag;

static void *set_flag_later(void *data)
{
    usleep(5000);
    flag = 1;
    return data;
}

static void report(int64_t start_ns)
{
    printf("%ld ms\n", (read_ns(CLOCK_MONOTONIC) - start_ns) / MS);
}

/* Computes for long enough to be single-stepped. */
static void compute(char **args)
{
    int64_t start_ns = read_ns(CLOCK_MONOTONIC);
    uint64_t x = 1;
    (void)args;
    for (int i = 0; i < 100000000; i++) {
        x = x * 6364136223846793005 + 1;
        __asm__ volatile("" : "+r"(x));
    }
    printf("%lx\n", x);
    report(start_ns);
}

static void wait_for_flag(char **args)
{
    bool reads_clock = strcmp(args[0], "clock") == 0;
    bool yields = strcmp(args[0], "yield") == 0;
    int64_t start_ns = read_ns(CLOCK_MONOTONIC);
    start_thread(set_flag_later, NULL);
    while (flag == 0) {
        if (reads_clock) {
            read_ns(CLOCK_MONOTONIC);
        } else if (yields) {
            sched_yield();
        }
    }
    report(start_ns);
}

/* Its registers repeat, and only its memory does not. */
static void count_in_memory(char **args)
{
    static uint64_t left = 200000000;
    int64_t start_ns = read_ns(CLOCK_MONOTONIC);
    (void)args;
    count_down(&left);
    report(start_ns);
}

__attribute__((noinline)) void count_until_flag(char **args)
{
    (void)args;
    start_thread(set_flag_later, NULL);
    for (uint64_t count = 0; flag == 0; count++) {
        __asm__ volatile("" : "+r"(count));
    }
}

__attribute__((noinline)) void wait_alone(char **args)
{
    (void)args;
    while (flag == 0) {
    }
}

static void *count_clock_reads(void *count)
{
    while (flag == 0) {
        read_ns(CLOCK_MONOTONIC);
        ++*(long *)count;
    }
    return NULL;
}

static void share_processor(char **args)
{
    long counts[4] = {0};
    pthread_t threads[4];
    (void)args;
    for (int i = 0; i < 4; i++) {
        threads[i] = start_thread(count_clock_reads, &counts[i]);
    }
    usleep(100000);
    flag = 1;
    for (int i = 0; i < 4; i++) {
        pthread_join(threads[i], NULL);
    }
    for (int i = 1; i < 4; i++) {
        CHECK(counts[i] > 0 && labs(counts[i] - counts[0]) < counts[0] / 10);
    }
}

const struct guest_case loop_cases[] = {
    {"compute", compute},
    {"wait", wait_for_flag},
    {"count-in-memory", count_in_memory},
    {"count", count_until_flag},
    {"wait-alone", wait_alone},
    {"share", share_processor},
    {NULL, NULL},
};
