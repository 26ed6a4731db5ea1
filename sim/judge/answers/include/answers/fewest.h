/* Finds the fewest calls that prove an answer wrong. */
#ifndef ANSWERS_FEWEST_H
#define ANSWERS_FEWEST_H

#include "answers/answers.h"
#include "journal/contradiction.h"

/* `verdict` is that of answers_judge for this log and these facts, and names a call. The result is
 * allocated from `mem`. It takes as long as judging the log some dozen times. */
void answers_fewest(const struct call_log *log, const struct answers_facts *facts,
                    const struct answers_verdict *verdict, struct mem *mem,
                    struct contradiction *out);

#endif
