/* Calls the judges of a run in their order. They read only the journal and the facts that follow
 * from it, and add their predictions and failures to the journal. */
#ifndef JUDGE_JUDGE_H
#define JUDGE_JUDGE_H

#include "expect/expect.h"
#include "service/service.h"

struct judge {
    struct facts *facts;
    struct service_judges *service;
};

struct judge *judge_new(struct journal *journal);

/* To be called with each event of a member. */
void judge_observed(struct judge *judge, const struct member_view *m, const struct obs_event *e);
/* To be called when the state of processes, disks, links or configurations has changed. */
void judge_changed(struct judge *judge);
/* To be called otherwise, if facts_are_due. */
void judge_due(struct judge *judge);
/* To be called when members lose their links for a moment, see facts_disturbed. */
void judge_disturbance(struct judge *judge, uint64_t victims);
/* To be called when the timeline has ended, and when the run has. */
void judge_timeline(struct judge *judge);
void judge_run(struct judge *judge);

#endif
