/* The canaries of a run, which try the instances of applications from a machine of their own. */
#ifndef TIMELINE_CANARIES_H
#define TIMELINE_CANARIES_H

#include "timeline/timeline.h"

/* Adds their machine, and their records to the views of the instances. */
void canaries_make(struct timeline *t);
/* True for their machine, whose links no fault hits. */
bool canaries_have_machine(const struct timeline *t, const struct machine *machine);
/* The tries of the timeline lie between these two calls. */
void canaries_begin(struct timeline *t);
void canaries_end(struct timeline *t);

/* Begins the check after the faults. After a final outage, only the canaries that have passed the
 * first check are tried again, and a second call does nothing. */
void canaries_begin_check(struct timeline *t, bool follows_final_outage);
/* True until each record has the result of that check. */
bool canaries_are_pending(const struct timeline *t);

#endif
