/* The judges of a run: expectations, availability and the answers of clients. They read only the
 * journal, and add their predictions and failures to it. `struct judge` is the state of those that
 * follow a run while it goes on. */
#ifndef JUDGE_JUDGE_H
#define JUDGE_JUDGE_H

#include "journal/journal.h"

struct judge;

/* oracle_input.c */
void oracle_input_begin(struct judge *judge);
void oracle_input_update(struct judge *judge);

/* leader_deadline.c */
/* Asks the oracle again. `faults` is true if a fault may have begun or ended. */
void deadline_update(struct judge *judge, bool faults);

/* step_down.c */
/* To be called when the member stops being leader. */
void step_down_end(struct judge *judge, struct member_view *m);

/* steps.c */
void judge_step(struct journal *journal, size_t index);

/* end_state.c */
/* `got` is NULL if the key has the expected value. */
void judge_key(struct journal *journal, const struct key_expect *e, const char *got);

/* vacuous.c */
bool judge_is_idle(const struct journal *journal);

/* judge.c */
struct judge *judge_new(struct journal *journal);
/* These call the judges in their order: with each event of a member, when the timeline has ended,
 * and when the run has. */
void judge_observed(struct judge *judge, const struct member_view *m, const struct obs_event *e);
void judge_timeline(struct judge *judge);
void judge_run(struct judge *judge);
/* True if deadline_update has to be called although no fault has begun or ended. */
bool deadline_is_due(const struct judge *judge);
/* To be called when members lose their links for a moment, as by a jump of their monotonic clock.
 * That can depose a leader, so the oracle's bound begins again. */
void judge_disturbance(struct judge *judge, uint64_t victims);

/* exits.c */
void judge_exit(struct journal *journal, const struct member_view *m, bool expected);

#endif
