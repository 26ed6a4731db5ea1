/* Lets the timeline of one scenario continue as that of another. It then has exactly the events
 * that the other scenario has when it runs alone. */
#ifndef TIMELINE_ADOPTION_H
#define TIMELINE_ADOPTION_H

#include "timeline/timeline.h"

/* A timeline has room for so many more steps than the scenario with which it begins. */
#define ADOPTED_STEPS_MAX 64

/* Returns the engine time before which the run so far, or the finished run, is also a run of the
 * other scenario; 0 if they may differ from the start. */
int64_t timeline_shared_ns(const struct timeline *t, const struct scenario *other);

/* Before the run begins: gives `own`, which is t->s, the arrays that timeline_adopt changes. */
void timeline_prepare_adoption(struct timeline *t, struct scenario *own);
/* To be called between two events, before timeline_shared_ns is reached. `steps` are those of
 * `other`, as the platform runs them. */
void timeline_adopt(struct timeline *t, struct scenario *own, const struct scenario *other,
                    const struct step *steps);

#endif
