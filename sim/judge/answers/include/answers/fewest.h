/* Finds the fewest calls that prove an answer wrong. */
#ifndef ANSWERS_FEWEST_H
#define ANSWERS_FEWEST_H

#include "answers/known.h"
#include "journal/contradiction.h"

/* The finding names a call. The result is allocated from `mem`. It takes as long as judging the log
 * some dozen times. */
void answers_fewest(const struct answers_finding *finding, struct mem *mem,
                    struct contradiction *out);

#endif
