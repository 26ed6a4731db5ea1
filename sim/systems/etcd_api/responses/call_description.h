/* Puts one call of a proof into words. */
#ifndef RESPONSES_CALL_DESCRIPTION_H
#define RESPONSES_CALL_DESCRIPTION_H

#include "journal/contradiction.h"
#include "responses/known.h"

/* The call has its answers only up to the order `cut`. Texts are allocated from `mem`. */
struct contradicting_call proof_call(const struct responses_finding *finding, uint32_t index,
                                     uint32_t cut, struct mem *mem);

#endif
