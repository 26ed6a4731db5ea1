/* Prints a number each second, and exits with an error after the third. Before that it spins until
 * another thread sets a flag, so that the stub has to single-step it. With the argument
 * "segv", "wild" or "abort", it crashes instead; with a second argument at once. */
#define _DEFAULT_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "support/machine_code.h"

static volatile int is_set;

static void *set_later(void *unused)
{
    usleep(100);
    is_set = 1;
    return unused;
}

__attribute__((noinline)) void tick(int second)
{
    printf("second %d\n", second);
    (void)fflush(stdout);
}

__attribute__((noinline)) static void crash(const char *how)
{
    /* The first address is not canonical, so its fault looks like one of an emulated instruction.
     */
    volatile unsigned long address = strcmp(how, "wild") == 0 ? 1UL << 63 : 8;
    if (strcmp(how, "abort") == 0) {
        abort();
    }
    *(volatile int *)address = 1;
}

int main(int count, char **words)
{
    pthread_t thread;
    for (int second = 1; second <= 3 && count < 3; second++) {
        sleep(1);
        tick(second);
    }
    if (count > 1) {
        machine_code_read_counter();
        crash(words[1]);
    }
    if (pthread_create(&thread, NULL, set_later, NULL) != 0) {
        return 2;
    }
    while (!is_set) {
    }
    return 1;
}
