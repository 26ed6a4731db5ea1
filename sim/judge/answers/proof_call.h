/* Puts one call of a proof into words. */
#ifndef ANSWERS_PROOF_CALL_H
#define ANSWERS_PROOF_CALL_H

#include "answers/known.h"
#include "journal/contradiction.h"

/* The call has its answers only up to the order `cut`. Texts are allocated from `mem`. */
struct contradicting_call proof_call(const struct answers_finding *finding, uint32_t index,
                                     uint32_t cut, struct mem *mem);

#endif
