/* The values of --date. */
#ifndef SCENARIO_DATE_H
#define SCENARIO_DATE_H

#include "base/slice.h"

#define DATE_USUAL "2026-01-01"

/* Returns the seconds since 1970 of YYYY-MM-DD or YYYY-MM-DDTHH:MM:SSZ. Returns 0 for NULL, for
 * another text, and outside of the years 2002 to 2098, in which Quorate's own certificates work. */
int64_t date_seconds(const char *text);
const char *date_text(int64_t seconds, struct mem *mem);

#endif
