/* Finds the fewest calls that prove an answer wrong. */
#ifndef RESPONSES_MINIMAL_HISTORY_H
#define RESPONSES_MINIMAL_HISTORY_H

#include "journal/contradiction.h"
#include "responses/known.h"

/* The finding names a call. The result is allocated from `mem`. It takes as long as checking the
 * log some dozen times. */
void responses_fewest(const struct responses_finding *finding, struct mem *mem,
                      struct contradiction *out);

#endif
