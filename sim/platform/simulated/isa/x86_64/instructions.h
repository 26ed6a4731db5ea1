#ifndef ISA_INSTRUCTIONS_H
#define ISA_INSTRUCTIONS_H

#include "base/slice.h"

/* Returns the length of the first instruction; 0 if it is cut short. */
size_t instruction_length(struct slice code);

#endif
