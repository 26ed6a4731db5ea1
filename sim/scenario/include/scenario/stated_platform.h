/* The key `on`: the platform for which a scenario is written. It never names a binary, because a
 * scenario is not trusted to choose a program. */
#ifndef SCENARIO_STATED_PLATFORM_H
#define SCENARIO_STATED_PLATFORM_H

#include "scenario/scenario.h"

/* Returns `on` of a file's text without parsing its cases. A text with an error there has none;
 * scenario_parse reports it. */
struct stated_platform stated_platform_of_text(struct slice text);
/* True if the file states a platform, and that is another one. */
bool stated_platform_differs(const struct scenario *s, const char *platform);

#endif
