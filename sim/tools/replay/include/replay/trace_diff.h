/* Finds the first line that differs in the traces of two stored runs, times included, and the first
 * decision that differs. Decisions are changes of roles, votes, configurations and steps. They are
 * compared for each member separately and without their times, because a message that is only
 * slower changes no decision. */
#ifndef REPLAY_TRACE_DIFF_H
#define REPLAY_TRACE_DIFF_H

#include "messages/messages.h"
#include "scenario/target.h"

enum diff_exit {
    DIFF_SAME = 0,
    DIFF_OTHER = 1
};

/* Returns an enum diff_exit, or EXIT_INVALID after a message. */
int trace_diff(const char *db, const char *first, const char *second,
               const struct app_commands *apps, struct mem *mem, const char *build,
               struct messages *output, struct messages *messages);

#endif
