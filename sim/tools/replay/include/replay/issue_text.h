/* `quorate report --markdown`: a failed run as the text of an issue. */
#ifndef REPLAY_ISSUE_TEXT_H
#define REPLAY_ISSUE_TEXT_H

#include "inputs/platforms.h"
#include "messages/messages.h"

/* Adds the text for a run of a results file to `output`, and returns an exit code. A simulated run
 * is repeated for its story. */
int issue_text_print(const char *db, const char *id, struct platforms *platforms, struct mem *mem,
                     const char *build, struct messages *output, struct messages *messages);

#endif
