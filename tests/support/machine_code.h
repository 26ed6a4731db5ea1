/* The machine code that tests need outside of the simulated kernel's own. Each architecture has a
 * directory that defines it. */
#ifndef TESTS_SUPPORT_MACHINE_CODE_H
#define TESTS_SUPPORT_MACHINE_CODE_H

#include <stddef.h>
#include <stdint.h>

#define MACHINE_CODE_MAX 32

/* These write the body of a Go function that will lie at `address`, and return its length. */
/* It returns two words of zeros, which are a nil error. */
size_t machine_code_return_zeros(uint8_t *code);
/* It continues in another function, with two words of zeros as the arguments. */
size_t machine_code_pass_zeros(uint8_t *code, uint64_t address, uint64_t other);
/* It counts its calls in 32 bits at `counter`, and returns true except at call number `nth`. */
size_t machine_code_deny_once(uint8_t *code, uint64_t address, uint64_t counter, uint8_t nth);

/* Executes the instruction that reads the CPU's counter, which the simulator emulates. */
void machine_code_read_counter(void);

#endif
