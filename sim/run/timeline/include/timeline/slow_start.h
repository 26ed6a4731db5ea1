/* The fault `slow-start` of runbooks and pods. etcd opens its ports before it reads its database,
 * so the process is suspended as soon as it listens. A script or probe that checks only the port
 * continues too early. */
#ifndef TIMELINE_SLOW_START_H
#define TIMELINE_SLOW_START_H

#include "base/duration.h"
#include "timeline/timeline.h"

#define SLOW_START_NS (10 * SEC_NS)

struct slow_start {
    struct timeline *timeline;
    struct member *member; /* NULL: it is over */
    /* Returns true to keep the process suspended beyond SLOW_START_NS. May be NULL. */
    bool (*goes_on)(struct slow_start *slow);
    struct engine_event end;
    int64_t since_ns; /* when the process was suspended; NEVER_NS: it was not */
    size_t fault;     /* index in journal.faults */
};

/* Slows down the member's process, which is about to start, by the newest fault of the journal. */
void slow_start_begin(struct slow_start *slow, struct timeline *t, struct member *m);
/* To be called after each event until it is over. */
void slow_start_look(struct slow_start *slow);

#endif
