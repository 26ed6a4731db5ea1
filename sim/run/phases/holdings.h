/* The part of the applications' last phase that is about `holds`. */
#ifndef PHASES_HOLDINGS_H
#define PHASES_HOLDINGS_H

#include "phases/phases.h"

/* Lists the checks in the journal, so that the settle phase keeps the instances running. */
void holdings_plan(struct timeline *t);
/* Notes what the applications that still run were seen to hold. */
void holdings_survey(struct timeline *t);
/* Waits until the instances hold what they declare, or the further time from `began_ns` is over. If
 * they do, those with `final-outage` lose it once more, and get that time again. */
void holdings_await(const struct phase_host *host, int64_t began_ns);

/* applications.c */
bool applications_go_on(const struct timeline *t);

#endif
