/* Steps at failpoints. Such a step arms its failpoint when it fires. It finishes when a thread gets
 * there; then its fault begins, and its `for` counts. */
#ifndef TIMELINE_FAILPOINTS_H
#define TIMELINE_FAILPOINTS_H

#include "platform/failpoints.h"
#include "timeline/timeline.h"

/* The failpoint of a step in one member or instance. */
struct step_trap {
    struct failpoint_trap trap;
    struct timeline *timeline;
    size_t step;
    struct member *member; /* NULL: it is in `instance` */
    struct instance *instance;
    bool holds;
    struct step_trap *next; /* of the same step */
};

/* Begins the fault of a step that was added for a trap when a thread had reached that. */
void failpoint_step_adopt(struct step_trap *trap, int64_t armed_ns);
/* Lets all threads go on, and notes what was never reached. To be called when the timeline ends. */
void failpoint_steps_end(struct timeline *t);
/* Disarms a drawn step whose failpoint was not reached. It has had no effect, so it is not
 * recorded. */
void failpoint_step_withdraw(struct timeline *t, size_t index);

#endif
