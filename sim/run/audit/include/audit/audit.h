/* The final audit. During faults almost any delay is legal; after they have ended, none is. So the
 * audit demands everything then, with one generous deadline. It is an ordinary client, so the model
 * checks its responses. It reports stalls itself, and writes differences into journal.audit. */
#ifndef AUDIT_AUDIT_H
#define AUDIT_AUDIT_H

#include "timeline/timeline.h"

struct audit_host {
    struct timeline *timeline;
    /* Runs the world until this time, or until journal.stopping is set. */
    void (*advance)(void *data, int64_t until_ns);
    void *data;
};

/* To be called after the settle phase, when the applications have exited. Does nothing unless the
 * cluster has accepted a write there. Only the end of the platform may follow. */
void final_audit(const struct audit_host *driver);

#endif
