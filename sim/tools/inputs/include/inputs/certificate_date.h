/* The default of --date for scripts that bring certificates. */
#ifndef INPUTS_CERTIFICATE_DATE_H
#define INPUTS_CERTIFICATE_DATE_H

#include "scenario/scenario.h"

/* Sets apps->date, unless it is given or the usual one will do, to the earliest time from which
 * each certificate in the working directory and in --host-file has been as valid as it is today.
 * So runs stay the same from day to day, until one of those certificates expires. */
void certificate_date_choose(struct app_commands *apps, struct mem *mem);

#endif
