/* A library that prints the CPU's random numbers when it is loaded. */
#include "instructions.h"

__attribute__((constructor)) static void print_at_load(void)
{
    print_random_instructions();
    (void)fflush(stdout);
}
