/* Chooses the platform of a command that has no --on: that which its scenarios state with `on`.
 * A suite's `on` counts as the option. These functions are called before platforms_open, and return
 * 0, or ERR_USAGE after a message. */
#ifndef INPUTS_PLATFORM_CHOICE_H
#define INPUTS_PLATFORM_CHOICE_H

#include "inputs/platforms.h"

/* True if the user has named the platform, which then overrides `on` of all scenarios. */
bool platforms_are_named(const struct platforms *platforms);
/* True if only --on can select this platform, because it needs a driver, or confines nothing. */
bool platform_needs_option(const char *name);

int platforms_follow_scenario(struct platforms *platforms, const struct scenario *s,
                              struct mem *mem, struct messages *messages) MUST_CHECK;
/* Follows the scenarios of a campaign: those in these files and directories, and those that the
 * directories include. It ignores files that cannot be read, which the campaign reports. */
int platforms_follow_paths(struct platforms *platforms, struct text_list paths, struct mem *mem,
                           struct messages *messages) MUST_CHECK;
/* The same for the operands of a command, which may be names of shipped scenarios. */
int platforms_follow_operands(struct platforms *platforms, int count, char **operands,
                              struct mem *mem, struct messages *messages) MUST_CHECK;

#endif
