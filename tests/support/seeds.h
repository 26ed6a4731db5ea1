/* How many seeds a test runs. */
#ifndef TESTS_SUPPORT_SEEDS_H
#define TESTS_SUPPORT_SEEDS_H

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

/* Sanitizers take several times as long, and find little in further runs of the same code. The
 * plain build checks the results of all runs. */
#ifdef QUORATE_SANITIZE
#define FEWER_IF_SANITIZED(usual, fewer) fewer
#else
#define FEWER_IF_SANITIZED(usual, fewer) usual
#endif

/* Returns the number of seeds that a test runs: all of them if the environment has QUORATE_FULL, a
 * fixed share with QUORATE_ALL, and otherwise a quarter of that share. With sanitizers, QUORATE_ALL
 * runs the quarter too. Prints the number. */
static inline uint64_t seeds_to_run(uint64_t share, uint64_t full)
{
    uint64_t count = (share + 3) / 4;
#ifndef QUORATE_SANITIZE
    count = getenv("QUORATE_ALL") != NULL ? share : count;
#endif
    count = getenv("QUORATE_FULL") != NULL ? full : count;
    printf("seeds 1..%llu of %llu\n", (unsigned long long)count, (unsigned long long)full);
    return count;
}

#endif
