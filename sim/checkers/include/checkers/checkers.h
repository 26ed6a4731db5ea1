/* Calls the checkers of a run in their order. They read only the journal and the facts that follow
 * from it, and add their predictions and failures to the journal. */
#ifndef CHECKERS_CHECKERS_H
#define CHECKERS_CHECKERS_H

#include "expect/expect.h"
#include "service/service.h"

struct checkers {
    const struct checker *table;
    struct facts *facts;
    struct service_checkers *service;
};

struct checkers *checkers_new(struct journal *journal, const struct checker *table);

/* To be called with each event of a member. */
void checkers_observed(struct checkers *checkers, const struct member_view *m,
                       const struct obs_event *e);
/* To be called when the state of processes, disks, links or configurations has changed. */
void checkers_changed(struct checkers *checkers);
/* To be called otherwise, if facts_are_due. */
void checkers_due(struct checkers *checkers);
/* To be called when members lose their links for a moment, see facts_disturbed. */
void checkers_disturbance(struct checkers *checkers, uint64_t victims);
/* To be called when the timeline has ended. */
void checkers_timeline(struct checkers *checkers);
/* True if an expectation depends on requests of the timeline that may still end. */
bool checkers_await_requests(const struct checkers *checkers);
/* To be called when the run stops waiting for those, and when it has ended. */
void checkers_requests(struct checkers *checkers);
void checkers_run(struct checkers *checkers);

#endif
