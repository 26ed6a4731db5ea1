/* Random faults of a run. A fault is drawn when its time has come, from the state of the cluster,
 * and becomes a step of the timeline, without expectations. */
#ifndef NEMESIS_NEMESIS_H
#define NEMESIS_NEMESIS_H

#include "timeline/timeline.h"

struct nemesis;

/* swarm.c */
bool scenario_draws(const struct scenario *s);
/* Gives the journal a copy of the scenario with what the seed has drawn. */
struct nemesis *nemesis_new(struct journal *journal, const struct scenario *s);
/* Returns the copy of the scenario to which steps can be added. */
struct scenario *nemesis_scenario(struct nemesis *nemesis);

/* nemesis.c */
/* Sets the timeline to which the nemesis adds its steps. */
void nemesis_attach(struct nemesis *nemesis, struct timeline *timeline);
void nemesis_begin(struct nemesis *nemesis);
/* To be called when a member's process has ended by itself. Starts it again after a while. */
void nemesis_ended(struct nemesis *nemesis, struct member *m);

/* event_triggers.c */
/* To be called for each event that the conditions of steps know, too. */
void nemesis_observed(struct nemesis *nemesis, const struct member *m, enum nemesis_aim event);
/* To be called for everything that a member reports. */
void nemesis_reported(struct nemesis *nemesis, const struct member *m, const struct obs_event *e);

#endif
