/* The input of responses_check as text, so that a run which cannot be repeated can be checked
 * again, also by a later version. It has one cluster epoch and no faults of clocks. Of a simulated
 * run, such a text has only the calls, which `replay` lists. */
#ifndef RESPONSES_SERIALIZED_CALLS_H
#define RESPONSES_SERIALIZED_CALLS_H

#include "responses/known.h"

void responses_store(const struct call_log *log, const struct responses_facts *facts,
                     struct buf *out);
/* Returns ERR_FORMAT if the text is not a complete one of responses_store. `mem` is a pool. */
int answers_check_stored(struct slice text, const struct known_bugs *bugs, struct mem *mem,
                         struct responses_findings *found) MUST_CHECK;
/* Returns the calls of the text, and when its timeline begins; NULL if the text is damaged. `mem`
 * is a pool. */
const struct call_log *responses_stored_calls(struct slice text, struct mem *mem, int64_t *zero_ns);
/* Appends the fewest of these calls that prove an answer wrong, as contradiction_write does;
 * nothing if no answer is wrong or the text is damaged. The memory of `out` is a pool. */
void responses_stored_contradiction(struct slice text, struct buf *out);

/* True if the fingerprint is one that comes from checking answers. */
bool responses_own(const char *fingerprint);

#endif
